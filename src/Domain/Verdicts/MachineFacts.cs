using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>All that the verdict of one machine follows from.</summary>
/// <param name="Packages">What it lacks.</param>
/// <param name="Restart">What runs there.</param>
/// <param name="Release">Until when its release gets updates; null when its system is not known.</param>
/// <param name="PaidUntil">The last day of paid support that a person has recorded; null for none.</param>
public sealed record MachineFacts(PackageFacts Packages, RestartFacts Restart, ReleaseSupport? Release, DateOnly? PaidUntil = null)
{
    /// <summary>Its images and applications.</summary>
    public ApplicationFacts Applications { get; init; } = ApplicationFacts.NotLookedFor;

    /// <summary>Its open vulnerabilities; null while advisories are off.</summary>
    public MachineFindings? Holes { get; init; }

    /// <summary>The last day with updates, paid or not; null when none is known.</summary>
    public DateOnly? LastDayOn(DateOnly today)
    {
        var release = Release?.On(today);
        if (release is not ({ Term: ReleaseTerm.Dated or ReleaseTerm.Unknown } or { IsNewerThanTable: true }))
        {
            return null;
        }

        return release.LastDay is null || PaidUntil > release.LastDay ? PaidUntil : release.LastDay;
    }
}

/// <summary>What a machine lacks.</summary>
/// <param name="Pending">Its pending packages; null when that is not known now.</param>
/// <param name="WhyUnknown">Why not, as a sentence without its full stop that begins with "it" or "its"; null when it is known.</param>
public sealed record PackageFacts(int? Pending, string? WhyUnknown = null)
{
    /// <summary>How many of them are for security; null when not known.</summary>
    public int? Security { get; init; }

    /// <summary>How many of them are held because they were rolled back.</summary>
    public int HeldAfterRollback { get; init; }

    /// <summary>True when the count is Proxmox VE's own, from package lists that no check has renewed yet.</summary>
    public bool IsBeforeFirstCheck { get; init; }

    /// <summary>Why fixes can't arrive; empty when they can.</summary>
    public IReadOnlyList<Refusal> Gaps { get; init; } = [];

    /// <summary>What fails since an update; null when nothing does.</summary>
    public string? Unhealthy { get; init; }
}

/// <summary>What runs on a machine.</summary>
/// <param name="Runs">Whether the machine does; null when nobody says so now.</param>
/// <param name="RebootRequired">Whether all of it has to be restarted; null when not known.</param>
/// <param name="OldCode">What runs old code; null when not known.</param>
public sealed record RestartFacts(bool? Runs, bool? RebootRequired, OldCode? OldCode)
{
    /// <summary>Why it has to be restarted, or why that is not known; null when nobody said.</summary>
    public string? RebootReason { get; init; }

    /// <summary>True for a Proxmox VE host, whose services are never restarted one by one.</summary>
    public bool IsHost { get; init; }

    /// <summary>What a node's boot loader will start; null for any other machine, and when its agent doesn't say.</summary>
    public BootSeen? Boot { get; init; }

    /// <summary>When the machine started, by its host's clock; null when not known.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>
    /// Since when the oldest code runs that has been replaced: what was installed later may not be in effect. Null when none is known to
    /// run, or its start is not known.
    /// </summary>
    public DateTimeOffset? OldSince
    {
        get
        {
            if (Runs is not true)
            {
                return null;
            }

            if (RebootRequired is true)
            {
                return StartedAt;
            }

            return OldCode is null or { Services: [], Others: [] } ? null : OldCode.StartedAt ?? StartedAt;
        }
    }
}
