using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Gathers the facts of a node or guest, and gives it the answers that follow from them.</summary>
public static class ViewVerdicts
{
    /// <summary>Why the updates of a stopped guest are not known.</summary>
    public const string NotRunning = "it does not run";

    private static readonly Facets OfImage = MachineVerdict.NotCovered(
        "made from an image", "It was made from an image, so its packages are not updated. Replace the image, or allow its updates.");

    /// <summary>Judges a host, or a machine with an agent of its own.</summary>
    /// <param name="node">The node.</param>
    /// <param name="isMachine">True outside Proxmox VE.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="standsFor">For how long what a check has seen stands.</param>
    /// <param name="findings">The advisories; null to judge no vulnerabilities.</param>
    public static NodeView Judge(NodeView node, bool isMachine, DateTimeOffset now, TimeSpan standsFor, FindingMatcher? findings = null)
    {
        if (UpdateStatuses.Of(node, now, standsFor) is not { } found)
        {
            return node.Agent is null ? node : Ignore(node);
        }

        node = node with { OtherSources = MachineSources.Present(node.Updates, node.Access) };
        var packages = found is UpdateStatus.Unknown ? new PackageFacts(null, WhyUnknown(node)) : new(UpdateStatuses.PendingOn(node));
        packages = packages with
        {
            Unhealthy = FindHealthProblem(node.Patches),
            Security = UpdateStatuses.SecurityOn(node),
            HeldAfterRollback = node.Patches?.HeldAfterRollback ?? 0,
            Gaps = node.Gaps,
            IsBeforeFirstCheck = node.Patches is null,
        };
        var pveVersion = isMachine ? null : node.PveVersion ?? string.Empty;
        var release = SystemSeen.ReleaseOf(node.Host, pveVersion, node.Patches?.System);
        var restart = RestartOf(node, isMachine, now, standsFor);
        var facts = new MachineFacts(packages, restart, release, node.PaidSupportUntil)
        {
            Holes = findings?.Of(new ViewFindings(now, standsFor).Of(node, restart), now),
            Applications = ViewApplications.Of(node, isMachine, now, standsFor).Facts(),
        };
        var judged = MachineStatus.Of(facts, DateOnly.FromDateTime(now.UtcDateTime));
        return node with { UpdateStatus = Honest(found, judged), MachineStatus = judged };
    }

    /// <summary>Judges a guest.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="standsFor">For how long what a check has seen stands.</param>
    /// <param name="findings">The advisories; null to judge no vulnerabilities.</param>
    public static GuestView Judge(GuestView guest, DateTimeOffset now, TimeSpan standsFor, FindingMatcher? findings = null)
    {
        if (UpdateStatuses.Of(guest, now, standsFor) is not { } found)
        {
            // A VM with an agent is judged as that agent's machine.
            var isInUse = guest is { DeletedAt: null, Template: false, ReplacedBy: null, Agent: null };
            if (isInUse && guest.Policy is UpdatePolicy.Ignored)
            {
                return guest with { MachineStatus = new(MachineVerdict.Ignored) };
            }

            return isInUse ? guest with { MachineStatus = new(guest.IsImage ? OfImage : GuestAgents.NotCovered(guest)) } : guest;
        }

        guest = guest with { OtherSources = MachineSources.Present(guest.Updates, guest.Access) };
        var packages = found is UpdateStatus.Unknown ? new PackageFacts(null, WhyUnknown(guest)) : new(guest.Patches!.Pending);
        packages = packages with
        {
            Unhealthy = FindHealthProblem(guest.Patches),
            Security = guest.Patches?.Security,
            HeldAfterRollback = guest.Patches?.HeldAfterRollback ?? 0,
            Gaps = guest.Patches?.Gaps ?? [],
        };
        var release = SystemSeen.ReleaseOf(guest.Seen, guest.Patches?.System);
        var restart = RestartOf(guest, now, standsFor);
        var facts = new MachineFacts(packages, restart, release, guest.PaidSupportUntil)
        {
            Holes = findings?.Of(new ViewFindings(now, standsFor).Of(guest, restart), now),
            Applications = ViewApplications.Of(guest, now, standsFor).Facts(),
        };
        var judged = MachineStatus.Of(facts, DateOnly.FromDateTime(now.UtcDateTime));
        return guest with { UpdateStatus = Honest(found, judged), MachineStatus = judged };
    }

    /// <summary>Gives a node the status of an ignored machine.</summary>
    public static NodeView Ignore(NodeView node) => node with { UpdateStatus = null, MachineStatus = new(MachineVerdict.Ignored) };

    /// <summary>Why the updates of a node are not known.</summary>
    public static string WhyUnknown(NodeView node) =>
        node.Status is NodeStatus.Offline ? "its agent does not report" : WhyUnknown(node.Patches);

    /// <summary>Why the updates of a guest are not known.</summary>
    public static string WhyUnknown(GuestView guest) => guest switch
    {
        { ClaimedBy: not null } => $"it {FailureAdvice.Of(NumberClaims.Code).Cause}",
        { Status: GuestStatus.Stopped } => NotRunning,
        _ => GuestAgents.WhyUnknown(guest) ?? WhyUnknown(guest.Patches),
    };

    /// <summary>Gives a node the answers that it had before its newest sample; null when it must be judged again.</summary>
    internal static NodeView? Keep(NodeView node, NodeView? earlier)
    {
        if (earlier is null || earlier.Status != node.Status || !AreAlike(earlier.Access, node.Access))
        {
            return null;
        }

        return node with
        {
            OtherSources = earlier.OtherSources,
            UpdateStatus = earlier.UpdateStatus,
            MachineStatus = earlier.MachineStatus,
        };
    }

    /// <summary>
    /// The same for a guest. A sample can say that it has started or stopped, and can move it into a group with other settings.
    /// </summary>
    internal static GuestView? Keep(GuestView guest, GuestView? earlier)
    {
        if (earlier is null || earlier.Status != guest.Status || earlier.ReplacedBy != guest.ReplacedBy
            || !AreAlike(earlier.Access, guest.Access))
        {
            return null;
        }

        return guest with
        {
            OtherSources = earlier.OtherSources,
            UpdateStatus = earlier.UpdateStatus,
            MachineStatus = earlier.MachineStatus,
        };
    }

    private static bool AreAlike(GuestAccess? one, GuestAccess? other)
    {
        if (one is null || other is null)
        {
            return one == other;
        }

        return one with { Applications = other.Applications } == other && one.Applications.SequenceEqual(other.Applications);
    }

    /// <summary>What fails since an update of one source; null when nothing does.</summary>
    internal static string? FindHealthProblem(PatchState? summary) =>
        summary?.Watch?.Problem ?? UpdateLedger.ServiceLeftDown(summary)?.Failure.Message;

    private static string WhyUnknown(PatchState? known) => known switch
    {
        null => "it was never checked",
        { Failure: { } failure } => $"it {FailureAdvice.Of(failure.Code).Cause}",
        _ => "it was not checked lately",
    };

    // An empty list from the wrong or from dead sources is no answer.
    private static UpdateStatus Honest(UpdateStatus found, MachineStatus judged) =>
        found is UpdateStatus.UpToDate && judged.IsCutOff ? UpdateStatus.Unknown : found;

    internal static RestartFacts RestartOf(NodeView node, bool isMachine, DateTimeOffset now, TimeSpan standsFor)
    {
        var host = node.Host;
        var check = StillTrue(node.Patches, host?.BootedAt, now, standsFor);
        var required = host?.RebootRequired;
        if (isMachine && required is not true && check?.RebootRequired is { } ofCheck)
        {
            required = ofCheck; // only Debian and its kin tell their agent
        }

        return new(node.IsReporting ? true : null, required, host?.OldCode ?? OldCodeOf(check))
        {
            RebootReason = required == host?.RebootRequired ? host?.RebootReason : null,
            IsHost = !isMachine,
            StartedAt = host?.BootedAt,
            Boot = host?.Boot,
        };
    }

    internal static RestartFacts RestartOf(GuestView guest, DateTimeOffset now, TimeSpan standsFor)
    {
        bool? runs = guest.Status switch
        {
            GuestStatus.Unknown => null,
            GuestStatus.Stopped => false,
            _ => true,
        };
        var required = guest.RebootRequired;
        if (guest.Type is GuestType.Lxc)
        {
            required ??= false; // it has no kernel, and its init is among the processes
        }

        var check = StillTrue(guest.Patches, guest.Seen.StartedAt, now, standsFor);
        return new(runs, required, guest.Seen.OldCode ?? OldCodeOf(check)) { StartedAt = guest.Seen.StartedAt };
    }

    // What a check has seen of processes says nothing of a later start.
    private static PatchState? StillTrue(PatchState? check, DateTimeOffset? startedAt, DateTimeOffset now, TimeSpan standsFor) =>
        check is null || check.RestartedBy is not null || startedAt > check.At || now - check.At > standsFor ? null : check;

    // For VMs, and for agents that do not look by themselves.
    private static OldCode? OldCodeOf(PatchState? check) => check?.OldServices is { } services ? new(services, []) : null;
}
