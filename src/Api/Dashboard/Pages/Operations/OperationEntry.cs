using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Dashboard.Pages.Operations;

/// <summary>
/// The heading of any task, read from the view of its kind. A patch has the rest in its <c>PatchView</c>.
/// </summary>
public sealed record OperationEntry
{
    /// <summary>A patch's id.</summary>
    public string? OperationId { get; init; }

    /// <summary>Another's id.</summary>
    public string? Id { get; init; }

    /// <summary>Its id, whatever it is.</summary>
    public string Key => OperationId ?? Id ?? string.Empty;

    /// <summary>What is patched, restarted or looked at.</summary>
    public string AgentId { get; init; } = string.Empty;

    /// <summary>Its cluster, or the machine that it is.</summary>
    public string? Cluster { get; init; }

    /// <summary>Its name then.</summary>
    public string? Name { get; init; }

    /// <summary>The node whose agent does it.</summary>
    public string? Node { get; init; }

    /// <summary>dry-run or apply.</summary>
    public string? Mode { get; init; }

    /// <summary>The source of a patch's updates.</summary>
    public string? Source { get; init; }

    /// <summary>What it does.</summary>
    public WorkKind Work { get; init; }

    /// <summary>The bytes that the machine keeps of that download; null when not known.</summary>
    public long? DownloadBytes { get; init; }

    /// <summary>The details of a release upgrade; null for other work.</summary>
    public ReleaseFindings? Release { get; init; }

    /// <summary>What the update did to a copy; null when none was tried.</summary>
    public RehearsalReport? Rehearsal { get; init; }

    /// <summary>Its steps; null when it has none.</summary>
    public StepProgress? Steps { get; init; }

    /// <summary>How far it is.</summary>
    public string Status { get; init; } = string.Empty;

    /// <summary>Whether a person wants it ended.</summary>
    public bool CancelRequested { get; init; }

    /// <summary>What it waits for.</summary>
    public string? WaitingFor { get; init; }

    /// <summary>Why it did not succeed.</summary>
    public Refusal? Failure { get; init; }

    /// <summary>Who asked.</summary>
    public string? RequestedBy { get; init; }

    /// <summary>When it was asked for.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>When it began.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>When it ended.</summary>
    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>The batch it is part of.</summary>
    public string? Batch { get; init; }

    /// <summary>The campaign it is part of.</summary>
    public string? Campaign { get; init; }

    /// <summary>Why a restart was asked for, or what a campaign does.</summary>
    public string? Reason { get; init; }

    /// <summary>What its agent said too late.</summary>
    public LateAnswer? LateAnswer { get; init; }

    /// <summary>What a step of a campaign wrote to standard output.</summary>
    public string? Stdout { get; init; }

    /// <summary>What a step of a campaign wrote to standard error.</summary>
    public string? Stderr { get; init; }

    /// <summary>What a diagnosis found.</summary>
    public IReadOnlyList<Check>? Checks { get; init; }

    /// <summary>What its protection did and found.</summary>
    public Evidence? Evidence { get; init; }

    /// <summary>How the commands before and after it have ended; null when none was due.</summary>
    public IReadOnlyList<CommandRun>? Commands { get; init; }

    /// <summary>Of a check: the images and applications that it could not compare; null for none.</summary>
    public IReadOnlyList<string>? NotChecked { get; init; }

    /// <summary>Its kind, where its view says one.</summary>
    public string? Kind { get; init; }

    /// <summary>Its exit code.</summary>
    public int? ExitCode { get; init; }

    /// <summary>Packages that were, or would be, upgraded or newly installed; null when not known.</summary>
    public IReadOnlyList<PackageChange>? Packages { get; init; }

    /// <summary>Services that were restarted; null when that was not done.</summary>
    public IReadOnlyList<string>? ServicesRestarted { get; init; }

    /// <summary>Why fixes can't arrive; null for no such reason.</summary>
    public IReadOnlyList<Refusal>? Gaps { get; init; }

    /// <summary>Security updates that can't be installed; null for none.</summary>
    public IReadOnlyList<string>? SecurityLeftOpen { get; init; }

    /// <summary>What its agent could not do or check. A patch has that among its warnings.</summary>
    public string? Warning { get; init; }

    /// <summary>Its machine's name, else its id.</summary>
    public string Called => string.IsNullOrEmpty(Name) ? AgentId : Name;

    /// <summary>The address of its machine's page; null where that is not known.</summary>
    public string? MachinePage
    {
        get
        {
            if (AgentId.Contains("-lxc-", StringComparison.Ordinal) || AgentId.Contains("-qemu-", StringComparison.Ordinal))
            {
                return $"/guests/{Uri.EscapeDataString(AgentId)}";
            }

            return Cluster is null || Node is null ? null : $"/nodes/{Uri.EscapeDataString(Cluster)}/{Uri.EscapeDataString(Node)}";
        }
    }

    /// <summary>Whether nothing more comes of it.</summary>
    public bool IsOver => Status is not ("pending" or "running");
}
