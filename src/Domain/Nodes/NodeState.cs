using System.Text.Json.Serialization;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Nodes;

/// <summary>What is stored of one PVE host.</summary>
public sealed record NodeState
{
    /// <summary>The agent a person approved for this node; null when there is none. A newer approval replaces it.</summary>
    public AgentId? Agent { get; init; }

    /// <summary>The host's name as the agent gave it when it registered.</summary>
    public string? Hostname { get; init; }

    /// <summary>
    /// Counts the agent's sessions; jobs go down the newest alone. 0 before the first. What an older connection still says is taken all
    /// the same: a result is one, whichever way it came.
    /// </summary>
    public long Epoch { get; init; }

    /// <summary>When its last agent was revoked; null if none was, or an older release did it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RevokedAt { get; init; }

    /// <summary>Jobs sent or to be sent and not known to have ended, oldest first.</summary>
    public IReadOnlyList<OutboxEntry> Outbox { get; init; } = [];
}

/// <summary>One job on its way.</summary>
/// <param name="Job">What is sent.</param>
/// <param name="Operation">The operation as it was when the job was queued.</param>
/// <param name="LastOutcome">What the agent last said of it; null until it has said anything.</param>
/// <param name="Agent">The agent it was first sent to, stored before it was; null until then. Another agent can't answer for it.</param>
public sealed record OutboxEntry(Job Job, OperationRecord Operation, JobOutcome? LastOutcome, AgentId? Agent)
{
    /// <summary>Whether a person wants it ended. Stored before anybody is told; one that was not sent by then never is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CancelRequested { get; init; }

    /// <summary>When the agent's <see cref="LastOutcome"/> came, by the server's clock; null before, and where it was not noted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? HeardAt { get; init; }

    /// <summary>Where in which trace it was asked for (W3C traceparent); null when nobody recorded that. It says nothing about the job.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Trace { get; init; }

    /// <summary>What was asked for, while holds and protection are still to be read at its turn; null from then on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AskedFor? Asked { get; init; }

    /// <summary>The host's part in the update of a VM by its own agent; null where there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VmProtection? Vm { get; init; }

    /// <summary>Of a later look by a VM's own agent: the VM, whose host has the snapshots; null for other work.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VmProtection? Around { get; init; }

    /// <summary>The hold that a rollback by hand leaves when it succeeds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExceptionRecord? Hold { get; init; }

    /// <summary>Whether it is not sent before somebody has looked at its conditions: a restart that others depend on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHeld { get; init; }

    /// <summary>Whether the agent has it and only waits: for a lock before it starts, or for its services to settle afterwards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Waits { get; init; }

    /// <summary>Where its guest has gone, and the job goes after it; null while it is this node's.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeName? MovedTo { get; init; }

    /// <summary>The same work with another origin.</summary>
    public OutboxEntry From(OperationOrigin origin) => this with { Operation = Operation with { Origin = origin } };

    /// <summary>The work as it was asked for, without the holds, the protection and the commands of that time.</summary>
    public OutboxEntry AsAsked() => this with
    {
        Job = (PatchJob)Job with
        {
            Exclusions = Asked!.Exclusions,
            HeldVersions = null,
            BlockedVersions = null,
            UsesPackageBlacklist = false,
            Protection = null,
            DownloadsFirst = false,
            SaveDays = null,
            SaveUntilBootDays = null,
            AllowsCommands = false,
            CommandBefore = null,
            CommandAfter = null,
        },
        Operation = Operation with { Exclusions = Asked.Exclusions, Exceptions = null, Protection = Asked.Protection },
        Vm = null,
        Asked = null,
    };
}

/// <summary>An agent as a person approved it.</summary>
/// <param name="Agent">The agent.</param>
/// <param name="Hostname">The host's name.</param>
/// <param name="ClusterName">The cluster's name.</param>
public sealed record Enrolment(AgentId Agent, string Hostname, string ClusterName);

/// <summary>The parts of a request that holds and protection are added to.</summary>
/// <param name="Exclusions">The packages that the request itself leaves out.</param>
/// <param name="Protection">The protection that the request itself names; null for none.</param>
public sealed record AskedFor(IReadOnlyList<string> Exclusions, Protection? Protection);
