using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Upgrades;

/// <summary>The upgrades of a cluster's agents that have not ended: one node at a time.</summary>
public sealed record AgentUpgrades
{
    /// <summary>How long an upgrade waits for its host's other jobs, and how long it may then run.</summary>
    public static readonly TimeSpan UpgradeTimeout = TimeSpan.FromMinutes(15);

    /// <summary>In their order. The first one has its turn from when its job has a <see cref="Job.StartBy"/>.</summary>
    public IReadOnlyList<OutboxEntry> Waiting { get; init; } = [];

    /// <summary>Whether the first one has its turn with no campaign beside it, and so may be at its node.</summary>
    public bool IsCleared { get; init; }

    /// <summary>Whether an agent of this version knows the job: a package's version has a revision.</summary>
    public static bool IsPackaged(string? version) => version?.Contains('-', StringComparison.Ordinal) is true;

    /// <summary>Whether an agent's version is older than the server's. An unknown version is never up to date.</summary>
    public static bool IsOlder(string? agent, string? server) =>
        agent is null || server is null || DebianVersion.Order.Compare(agent, server) < 0;

    /// <summary>The upgrade of a host's agent to the server's version, or why there is none.</summary>
    public static Outcome<OutboxEntry> Prepare(JobId id, Target target, string? version, string requestedBy, DateTimeOffset now)
    {
        var (name, has) = (target.Node.Name, target.Node.AgentVersion);
        return version switch
        {
            _ when target.Guest is not null => new Refusal("no-agent", $"{target.Guest.Name} is a guest. Name its host, {name}."),
            null => new Refusal("not-packaged", "This server was not installed as a package, so it can't upgrade agents."),
            _ when !IsOlder(has, version) => new Refusal("up-to-date", $"The agent of {name} has version {has} already."),
            _ when target.Node.WatchesOnly => new Refusal(JobCode.WatchOnly,
                $"{name} is set to watch only, so the server can't upgrade its agent. Run the install line there again."),
            _ when !target.Node.IsReporting => new Refusal("agent-offline", $"{name} does not report. Start its agent first."),
            _ when !IsPackaged(has) => new Refusal("not-packaged",
                $"The agent of {name} was not installed as a package. Run the install line there once."),
            _ => OperationTarget.Of(target).Value!.Upgrade(new(id, (int)UpgradeTimeout.TotalSeconds, version), requestedBy, now),
        };
    }

    /// <summary>Gives the first one its turn, or with null takes that back.</summary>
    public AgentUpgrades Claim(DateTimeOffset? now) =>
        new() { Waiting = [Waiting[0] with { Job = Waiting[0].Job with { StartBy = now + UpgradeTimeout } }, .. Waiting.Skip(1)] };
}
