using NannyOrleans.Domain.Servers;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.FeatureLevels;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Fleet;

/// <summary>What a server process says about itself every few seconds.</summary>
/// <param name="Member">Who it is.</param>
/// <param name="Version">Its version.</param>
/// <param name="DatabaseAddresses">Where it reaches PostgreSQL; null on SQLite.</param>
public sealed record MemberReport(ServerMember Member, string Version, IReadOnlyList<string>? DatabaseAddresses);

/// <summary>A server of this installation, as it is now.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Role">Its role.</param>
/// <param name="Status"><c>online</c>, <c>missing</c>, or <c>unknown</c> until its first report after a restart of the others.</param>
/// <param name="Version">Its version; null when not known.</param>
/// <param name="LastSeenAt">Its last report; null when not known.</param>
public sealed record MemberStatus(string Name, string Role, string Status, string? Version, DateTimeOffset? LastSeenAt);

/// <summary>The servers of this installation. There is one, key 0. It calls no other grain.</summary>
[GrainInterfaceType("server-members")]
public interface IServerMembersGrain : IGrainWithIntegerKey
{
    /// <summary>Takes a report, and notes which of the other servers have gone silent.</summary>
    [Alias("Report")]
    Task Report(MemberReport report);

    /// <summary>Returns what is stored.</summary>
    [AlwaysInterleave]
    [Alias("Get")]
    Task<ServerMembers> Get();

    /// <summary>Lists the servers.</summary>
    [AlwaysInterleave]
    [Alias("List")]
    Task<IReadOnlyList<MemberStatus>> List();

    /// <inheritdoc cref="ServerMembers.Without"/>
    [Alias("Forget")]
    Task Forget(string name);
}

/// <summary>Finds the <see cref="IServerMembersGrain"/>.</summary>
public static class ServerMembersReading
{
    /// <summary>The one of the installation. A silo of an older release does not have it.</summary>
    public static IServerMembersGrain Servers(this IGrainFactory grains) => grains.GetGrain<IServerMembersGrain>(0);

    /// <inheritdoc cref="ServerMembers.AreIn"/>
    public static async Task<bool> HoldsServer(this IGrainFactory grains, Target target) =>
        await grains.AreAllSilosUpgraded() && (await grains.Servers().Get()).AreIn(target);
}

[GrainType("server-members")]
internal sealed class ServerMembersGrain([PersistentState("members")] IPersistentState<ServerMembers> stored, TimeProvider clock)
    : Grain, IServerMembersGrain
{
    private readonly long activatedAt = clock.GetTimestamp();
    private readonly Dictionary<string, (long At, string Version)> heard = [];

    public Task Report(MemberReport report)
    {
        var now = clock.GetUtcNow();
        heard[report.Member.Name] = (clock.GetTimestamp(), report.Version);
        var next = stored.State.Hear(report.Member, report.DatabaseAddresses ?? [], now);
        foreach (var member in next.All)
        {
            var isHeard = heard.TryGetValue(member.Name, out var last);
            var silence = clock.GetElapsedTime(isHeard ? last.At : activatedAt);
            var isOnline = isHeard && silence < ServerMembers.MissingAfter;
            if (report.DatabaseAddresses is null && member.Name != report.Member.Name)
            {
                next = next.Without(member.Name); // SQLite data is on one machine, so this is an earlier name of it.
            }
            else if (!isOnline && next.IsRenamed(member, now - silence))
            {
                next = next.Without(member.Name);
            }
            else if (silence >= ServerMembers.MissingAfter)
            {
                next = next.Miss(member, now - silence);
            }
        }

        return stored.Replace(next, this);
    }

    public Task<ServerMembers> Get() => Task.FromResult(stored.State);

    public Task<IReadOnlyList<MemberStatus>> List() =>
        Task.FromResult<IReadOnlyList<MemberStatus>>([.. stored.State.All.Select(Describe)]);

    public Task Forget(string name) => stored.Replace(stored.State.Without(name), this);

    private MemberStatus Describe(ServerMember member)
    {
        if (!heard.TryGetValue(member.Name, out var last))
        {
            return new(member.Name, member.Role, member.LastSeenAt is null ? "unknown" : "missing", null, member.LastSeenAt);
        }

        var silence = clock.GetElapsedTime(last.At);
        var status = silence < ServerMembers.MissingAfter ? "online" : "missing";
        return new(member.Name, member.Role, status, last.Version, clock.GetUtcNow() - silence);
    }
}
