using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Protocol.Protections;

/// <summary>All that an agent remembers of rollbacks. A server that was restored from a backup learns from it what it has lost.</summary>
/// <param name="Rollbacks">Those whose ends a server has answered, the oldest first.</param>
/// <param name="Unsettled">The jobs that may still become one of them.</param>
public sealed record RollbackReport(IReadOnlyList<RollbackSeen> Rollbacks, IReadOnlyList<UnsettledJob> Unsettled)
{
    /// <summary>The most rollbacks that an agent remembers.</summary>
    public const int MaxRollbacks = 200;

    /// <summary>True when no part is missing or too long. An agent may say anything.</summary>
    public bool IsSound() => Rollbacks.Count <= MaxRollbacks && Unsettled.Count <= Inventory.MaxItems
        && Rollbacks.All(rollback => rollback?.IsSound() is true) && Unsettled.All(job => job is not null);
}

/// <summary>A protected update or a rollback whose end no server has answered yet.</summary>
/// <param name="Job">The job.</param>
/// <param name="Vmid">Its guest; null for the machine that the agent runs on.</param>
public sealed record UnsettledJob(JobId Job, Vmid? Vmid);

/// <summary>A rollback, a restore, or an update that left its guest worse.</summary>
/// <param name="Job">The job that did it.</param>
/// <param name="Vmid">Its guest; null for the machine that the agent runs on.</param>
/// <param name="Undone">The packages that are to be held; null when that is not known.</param>
public sealed record RollbackSeen(JobId Job, Vmid? Vmid, UndonePackages? Undone)
{
    /// <summary>The number of the guest that was restored from a backup; null for a rollback.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Vmid? RestoredAs { get; init; }

    /// <summary>True for an update whose guest stayed as it was, with probes that fail.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyName("stayed_worse")]
    public bool StayedUnhealthy { get; init; }

    /// <summary>The result of a rollback that was a task of its own; null for an update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RollbackResult? Result { get; init; }

    /// <summary>True when no part is missing or too long.</summary>
    public bool IsSound() => Undone?.IsSound() is not false && (Vmid is not null || RestoredAs is null);
}

/// <summary>How a rollback ended. A server that has rolled back its own guest has no other record of the task.</summary>
/// <param name="Update">The update whose restore point was used; null when that is not known.</param>
/// <param name="At">When the rollback ended.</param>
/// <param name="StillFailing">The first health checks that failed afterwards.</param>
public sealed record RollbackResult(JobId? Update, DateTimeOffset? At, IReadOnlyList<ProbeResult>? StillFailing);

/// <summary>The packages that a rollback takes back.</summary>
/// <param name="Hold">The id of their hold.</param>
/// <param name="Type">The guest's type; null for the machine that the agent runs on.</param>
/// <param name="Versions">Their versions by name, empty text where one is not known. Null when they are too many to name.</param>
public sealed record UndonePackages(ExceptionId Hold, GuestType? Type, IReadOnlyDictionary<string, string>? Versions)
{
    /// <summary>The most packages that are named.</summary>
    public const int MaxNamed = 200;

    /// <summary>The machine inside the VM, where a VM's own agent has installed them; else null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MachineInside? Inside { get; init; }

    /// <summary>True for a package that a hold can name.</summary>
    public static bool CanName(string? name, string? version) =>
        PackagePattern.IsItem(name) && version is { Length: <= PackagePattern.MaxLength };

    /// <summary>True when no part is missing or too long.</summary>
    public bool IsSound()
    {
        if (Inside is { Machine.IsMachine: false })
        {
            return false;
        }

        if (Versions is null)
        {
            return true;
        }

        foreach (var (name, version) in Versions)
        {
            if (!CanName(name, version))
            {
                return false;
            }
        }

        return Versions.Count <= MaxNamed;
    }
}

/// <summary>The machine that a VM is to the agent inside it.</summary>
/// <param name="Machine">Its id.</param>
/// <param name="Node">The name that it was registered with.</param>
public sealed record MachineInside(ClusterId Machine, NodeName Node);
