using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Whether a campaign will restart a node, as far as that can be told beforehand.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<RebootOutlook>))]
public enum RebootOutlook
{
    /// <summary>Nobody can tell.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    /// <summary>It needs one already, an update brings the need, or each node is to restart.</summary>
    [JsonStringEnumMemberName("expected")]
    Expected,

    /// <summary>An update replaces libraries, and only the node can tell afterwards who uses them.</summary>
    [JsonStringEnumMemberName("possible")]
    Possible,

    /// <summary>None of its updates is known to need one.</summary>
    [JsonStringEnumMemberName("not-expected")]
    NotExpected,

    /// <summary>The campaign does not restart it.</summary>
    [JsonStringEnumMemberName("none")]
    None,
}

/// <summary>Whether a campaign will restart a node, and why.</summary>
/// <param name="Outlook">How likely it is.</param>
/// <param name="Reasons">Why, each in a few words.</param>
/// <param name="Text">Both for a person, such as "Restart expected (new kernel)".</param>
public sealed record RebootForecast(RebootOutlook Outlook, IReadOnlyList<string> Reasons, string Text)
{
    private const string NewCeph = "new Ceph";

    /// <summary>Foresees the restart of a node.</summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="plan">The node's plan.</param>
    /// <param name="seen">Its last report; null when there is none.</param>
    /// <param name="packages">The packages that are known to be installed by this order.</param>
    /// <param name="areAllKnown">False when it may get others, too.</param>
    public static RebootForecast Of(CampaignOrder order, NodePlan plan, NodePicture? seen, IReadOnlyList<string> packages,
        bool areAllKnown)
    {
        if (order.ByHand)
        {
            return new(RebootOutlook.Expected, ["by hand"], "You upgrade and reboot it");
        }

        if (order.RemoveKernel is not null)
        {
            return KernelReverts.NeedsReboot(order, seen)
                ? Said(RebootOutlook.Expected, "Reboot expected", [$"into kernel {KernelReverts.FindPrevious(order, seen)}"])
                : new(RebootOutlook.None, [], "No reboot");
        }

        if (order.Mode is PatchMode.DryRun || order.Reboot is RebootPolicy.Never)
        {
            return order.MayStopCeph()
                ? Said(RebootOutlook.None, "No reboot", ["Ceph's daemons restart one by one if they run an outdated version"])
                : new(RebootOutlook.None, [], "No reboot");
        }

        if (plan.Gates.Any(gate => gate is { Name: "votes", Verdict: GateVerdict.Never }))
        {
            return Said(RebootOutlook.None, "No reboot", ["the cluster would lose quorum"]);
        }

        var reasons = packages.Select(package => ReasonOf(package, seen)).OfType<string>().Distinct().ToList();
        if (KernelSeries.FindNew(seen, packages) is { } series)
        {
            reasons.Remove("new kernel");
            reasons.Insert(0, $"new kernel series {series}");
        }

        var spareHost = order.Reboot is RebootPolicy.IfNeeded && seen is { KnowsCephDaemons: true };
        var restartsCeph = spareHost && (reasons.Remove(NewCeph) || plan.NeedsOnlyCeph);
        if (plan.RebootRequired is true && !(spareHost && plan.NeedsOnlyCeph))
        {
            reasons.Add(plan.RebootReason ?? "it needs one already");
        }

        if (order.Reboot is RebootPolicy.Always && reasons is [])
        {
            reasons.Add("every node is to reboot");
        }

        if (reasons is not [])
        {
            return Said(RebootOutlook.Expected, "Reboot expected", reasons);
        }

        if (plan.RebootRequired is null)
        {
            return Said(RebootOutlook.Unknown, "Reboot not known", ["the node hasn't reported whether it needs one"]);
        }

        if (!areAllKnown)
        {
            return Said(RebootOutlook.Unknown, "Reboot not known", ["check the node for updates first"]);
        }

        string[] daemons = restartsCeph ? ["Ceph's daemons restart one by one"] : [];
        if (packages.Any(package => package.StartsWith("lib", StringComparison.Ordinal)))
        {
            return Said(RebootOutlook.Possible, "Reboot possible", ["if QEMU or LXC use an updated library", .. daemons]);
        }

        return restartsCeph
            ? Said(RebootOutlook.NotExpected, "No reboot expected", daemons)
            : new(RebootOutlook.NotExpected, [], "No reboot expected");
    }

    private static RebootForecast Said(RebootOutlook outlook, string words, IReadOnlyList<string> reasons) =>
        new(outlook, reasons, $"{words} ({string.Join(", ", reasons)})");

    /// <summary>Says why a package needs a reboot, as the agent would once it is installed; null when it needs none.</summary>
    internal static string? ReasonOf(string package, NodePicture? seen)
    {
        var name = package.Split(':')[0];
        var mayRunVms = seen?.Guests?.Any(guest => guest is { Type: GuestType.Qemu, Status: not GuestStatus.Stopped }) is not false;
        return name switch
        {
            _ when IsKernel(name) => "new kernel",
            "intel-microcode" or "amd64-microcode" => "new microcode",
            "libc6" => "new C library",
            "dbus" => "new D-Bus",
            "lxc-pve" or "lxcfs" or "pve-lxc-syscalld" => "new LXC",
            "pve-qemu-kvm" when mayRunVms => "new QEMU",
            "librbd1" or "librados2" when mayRunVms => "QEMU uses Ceph's libraries",
            "ceph-mon" or "ceph-mgr" or "ceph-osd" or "ceph-mds" when seen?.Sees?.Ceph is not null => NewCeph,
            _ => null,
        };
    }

    private static bool IsKernel(string name)
    {
        string[] beginnings = ["proxmox-kernel-", "pve-kernel-"];
        return name is "proxmox-default-kernel" || beginnings.Any(HasVersionAfter);

        // Not proxmox-kernel-helper.
        bool HasVersionAfter(string beginning) =>
            name.Length > beginning.Length && name.StartsWith(beginning, StringComparison.Ordinal)
                && char.IsAsciiDigit(name[beginning.Length]);
    }
}
