using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>A campaign's words, as the API and nannyctl spell them, and how they are meant.</summary>
internal static partial class CampaignWords
{
    /// <summary>True for the update of a node that is alone, so that quorum, migration and order mean nothing.</summary>
    public static bool IsStandalone(VotesView? votes, int nodes) => nodes is 1 && votes is { Expected: 1 };

    /// <summary>The word of a status, step, verdict or choice.</summary>
    public static string Of<T>(T value)
        where T : struct, Enum => JsonSerializer.Serialize(value).Trim('"');

    /// <summary>A campaign's status for a person.</summary>
    public static string Status(CampaignView campaign) => campaign.Status switch
    {
        CampaignStatus.Running when campaign.Order.ByHand && CampaignWaits.Awaiting(campaign) is not null => "Waits for you",
        CampaignStatus.Running => CampaignWaits.Awaiting(campaign) is null ? "Running" : "Needs approval",
        CampaignStatus.Completed when campaign.Nodes.Any(node => node.Step is not NodeStep.Done) => "Completed in part",
        var status => Wording.Capital(status.Word()!),
    };

    /// <summary>What happens now, or how it has ended.</summary>
    public static string Headline(CampaignView campaign)
    {
        if (campaign.Nodes.FirstOrDefault(node => node.Node == campaign.Current) is not { } current)
        {
            return Progress(campaign);
        }

        var host = current.Node;
        return HostLine.PhaseOf(current.Step) switch
        {
            _ when campaign.Status is CampaignStatus.Halted => $"Halted at {host}",
            _ when campaign.Status is CampaignStatus.Paused && current.Step.IsGate() => $"Paused at {host}",
            _ when campaign.HeldHost is { } held => CampaignWaits.Headline(held),
            _ when campaign.Order.ByHand && current.Step is NodeStep.Ready or NodeStep.LastLook or NodeStep.Approval => $"Checking {host}",
            _ when current is { Step: NodeStep.Approval, RestartedDaemons: not null } => $"The restart of Ceph on {host} needs approval",
            _ when current.Step is NodeStep.Approval => $"The reboot of {host} needs approval",
            _ when current is { RestartedDaemons: not null, Step: not NodeStep.Settle } => $"Restarting Ceph's daemons on {host}",
            _ when current.Step is NodeStep.Ready or NodeStep.LastLook => $"Checking before the reboot of {host}",
            _ when campaign.Order.Mode is PatchMode.DryRun => $"Checking {host} for updates",
            HostPhase.UpdateGuests => $"Updating the guests of {host}",
            HostPhase.UpdateHost => $"Updating {host}",
            HostPhase.MoveGuests => $"Migrating the guests off {host}",
            HostPhase.Restart => current.Step is NodeStep.Reboot ? $"Rebooting {host}" : $"Waiting for {host} to report",
            HostPhase.MoveBack => $"Migrating the guests back to {host}",
            HostPhase.Verify => $"Verifying {host}",
            _ => $"Checking {host}",
        };
    }

    /// <summary>Why it is paused, halted or ended, without the host's name in front; null when it just runs.</summary>
    public static string? Cause(CampaignView campaign)
    {
        var host = $"{campaign.Current}: ";
        if (campaign.Reason is not { } reason)
        {
            return null;
        }

        return WithoutIds(reason.StartsWith(host, StringComparison.Ordinal) ? reason[host.Length..] : reason);
    }

    /// <summary>A sentence without the ids of tasks, which a page has links for.</summary>
    public static string WithoutIds(string text) => TaskId().Replace(text, string.Empty);

    /// <summary>The main options in one line.</summary>
    public static string Options(CampaignOrder order)
    {
        if (order.ByHand)
        {
            return "Drain each node and wait for a user";
        }

        var what = order.Guests is GuestsFirst.None ? "Nodes only" : "Guests first";
        if (order.Mode is PatchMode.DryRun)
        {
            return $"{what} · only check for updates";
        }

        string?[] parts =
        [
            what,
            order.RemoveKernel is { } kernel ? $"revert kernel {kernel}" : null,
            order.DebianSecurity ? "only Debian's security fixes" : order.SecurityOnly ? "only security updates" : null,
            order.Reboot is RebootPolicy.Never ? "no reboots" : $"reboot {Of(order.Reboot).Replace('-', ' ')}",
            order.ApproveReboots ? "ask before each reboot" : null,
            order.OnFailure is FailurePolicy.Stop ? "halt if a node fails" : "skip a node that fails",
        ];
        return string.Join(" · ", parts.OfType<string>());
    }

    /// <summary>What became of guests' updates, such as "9 updated, 1 skipped".</summary>
    public static string Guests(IReadOnlyList<GuestTally> hosts, PatchMode mode)
    {
        var (failed, skipped) = (hosts.Sum(host => host.Failed), hosts.Sum(host => host.Skipped.Count));
        string?[] parts =
        [
            $"{Show.Number(hosts.Sum(host => host.Updated))} {(mode is PatchMode.DryRun ? "checked" : "updated")}",
            failed > 0 ? $"{Show.Number(failed)} failed" : null,
            skipped > 0 ? $"{Show.Number(skipped)} skipped" : null,
        ];
        return string.Join(", ", parts.OfType<string>());
    }

    /// <summary>How a guest leaves its host.</summary>
    public static string How(GuestMove move) => (move.Way, move.Type) switch
    {
        (GuestWay.ShutDown, _) => "Shut down, start afterwards",
        (GuestWay.Leave, _) => "Goes down with its host",
        (_, GuestType.Qemu) => "Live, keeps running",
        _ => "Stop, migrate, start",
    };

    /// <summary>A guest's kind and number, as Proxmox VE writes them.</summary>
    public static string Number(GuestType type, Vmid vmid) => $"{(type is GuestType.Lxc ? "CT" : "VM")} {vmid.Value}";

    /// <summary>A condition's name for a person.</summary>
    public static string Check(string name) => name switch
    {
        "nodes" => "Nodes",
        "ha" => "HA",
        Gates.HaPinned => "HA services",
        "qdevice" => "QDevice",
        [var first, .. var rest] => char.ToUpperInvariant(first) + rest.Replace('-', ' '),
        _ => name,
    };

    /// <summary>A span of time, as exact as a person needs it.</summary>
    public static string Time(TimeSpan span) => span is { TotalMinutes: >= 1 and < 60 } ? $"{span.Minutes} min" : Show.Span(span);

    /// <summary>A moment by the reader's clock: "at 03:00" on the day of <paramref name="now"/>, else "on Sat 9 Jan 2027, 03:00".</summary>
    public static string Clock(DateTimeOffset at, DateTimeOffset now, TimeZoneInfo? zone)
    {
        var local = TimeZoneInfo.ConvertTime(at, zone ?? TimeZoneInfo.Utc);
        var isToday = local.Date == TimeZoneInfo.ConvertTime(now, zone ?? TimeZoneInfo.Utc).Date;
        return isToday ? local.ToString("'at' HH:mm", CultureInfo.InvariantCulture) : $"on {LocalTime.Moment(at, zone)}";
    }

    /// <summary>How a campaign's status is meant.</summary>
    public static Mood MoodOf(CampaignView campaign) => campaign.Status switch
    {
        CampaignStatus.Running => CampaignWaits.Awaiting(campaign) is null ? Mood.Busy : Mood.Warning,
        CampaignStatus.Paused => Mood.Waiting,
        CampaignStatus.Halted => Mood.Bad,
        CampaignStatus.Aborting => Mood.Warning,
        CampaignStatus.Aborted => Mood.Neutral,
        CampaignStatus.Completed => campaign.Nodes.All(node => node.Step is NodeStep.Done) ? Mood.Good : Mood.Warning,
        _ => Mood.Unknown,
    };

    /// <summary>How a node's step is meant.</summary>
    public static Mood MoodOf(NodeProgress node) => node.Step switch
    {
        NodeStep.Done => node.Note is null ? Mood.Good : Mood.Warning,
        NodeStep.Failed => Mood.Bad,
        NodeStep.Skipped or NodeStep.Pending => Mood.Neutral,
        NodeStep.Approval => Mood.Waiting,
        _ => node.WaitsFor is { Count: > 0 } ? Mood.Waiting : Mood.Busy,
    };

    /// <summary>How a condition's verdict is meant.</summary>
    public static Mood MoodOf(GateVerdict verdict) => verdict switch
    {
        GateVerdict.Pass => Mood.Good,
        GateVerdict.Wait => Mood.Waiting,
        GateVerdict.Never => Mood.Bad,
        _ => Mood.Unknown,
    };

    /// <summary>A verdict for a person.</summary>
    public static string Verdict(GateVerdict verdict) => verdict switch
    {
        GateVerdict.Pass => "Passed",
        GateVerdict.Wait => "Waits",
        GateVerdict.Never => "Blocked",
        _ => Show.Unknown,
    };

    /// <summary>What it waits for at the moment; null when it waits for nothing.</summary>
    public static string? WaitsFor(CampaignView campaign) => campaign.Status is CampaignStatus.Running
        && campaign.Nodes.FirstOrDefault(node => node.Node == campaign.Current)?.WaitsFor is { Count: > 0 } gates
            ? Show.Line(string.Join(" ", gates.Select(gate => gate.Reason).Distinct(StringComparer.Ordinal)), 300)
            : null;

    /// <summary>How it stands, in one line: what it waits for, or what happens where.</summary>
    public static string Now(CampaignView campaign) => (campaign, WaitsFor(campaign)) switch
    {
        ({ HeldHost: { } held }, _) => CampaignWaits.Headline(held),
        (_, { } waits) => $"waiting at {campaign.Current}: {waits}",
        ({ Status: CampaignStatus.Running, Current: { } node }, _) =>
            $"{campaign.Nodes.Count(one => one.Step is NodeStep.Done)} of {campaign.Nodes.Count} done, now {node}: "
            + Doing(campaign.Nodes.First(one => one.Node == node).Step, campaign.Order.Mode),
        ({ Reason: { } reason }, _) => $"{Status(campaign).ToLowerInvariant()}: {Show.Line(reason, 300)}",
        _ => Status(campaign).ToLowerInvariant(),
    };

    /// <summary>What happens in a step, in a word or two.</summary>
    public static string Doing(NodeStep step, PatchMode mode) => step switch
    {
        NodeStep.PatchGuests when mode is PatchMode.DryRun => "checking guests for updates",
        NodeStep.Patch when mode is PatchMode.DryRun => "checking for updates",
        NodeStep.Pending => "waiting",
        NodeStep.Preflight => "checking",
        NodeStep.PatchGuests => "updating guests",
        NodeStep.Patch => "updating",
        NodeStep.Assess => "reboot required?",
        NodeStep.Approval => "waiting for approval",
        NodeStep.Ready or NodeStep.LastLook => "checking before the reboot",
        NodeStep.CephFlagsOn => "preparing Ceph",
        NodeStep.MaintenanceOn or NodeStep.Drain => "migrating guests",
        NodeStep.Reboot => "restarting",
        NodeStep.RemoveKernel => "removing a kernel",
        NodeStep.CephRestart => "restarting a daemon of Ceph",
        NodeStep.Back => "waiting for it to come back",
        NodeStep.MaintenanceOff or NodeStep.GuestsHome => "migrating guests back",
        NodeStep.CephFlagsOff => "clearing Ceph's noout",
        NodeStep.Settle => "verifying",
        NodeStep.Done => "done",
        NodeStep.Failed => "failed",
        NodeStep.Skipped => "skipped",
        _ => Show.Unknown,
    };

    /// <summary>Whether nothing more comes of it.</summary>
    public static bool IsOver(CampaignView campaign) => campaign.Status is CampaignStatus.Completed or CampaignStatus.Aborted;

    /// <summary>How many of its nodes have ended, and how.</summary>
    public static string Progress(CampaignView campaign)
    {
        var (ended, failed, skipped) = (campaign.Nodes.Count(node => node.Step.IsEnd()), campaign.Nodes.Count(node => node.Step is NodeStep.Failed), campaign.Nodes.Count(node => node.Step is NodeStep.Skipped));
        return $"{ended - failed - skipped} of {Show.Count(campaign.Nodes.Count, "node")} done"
            + $"{(failed > 0 ? $", {failed} failed" : string.Empty)}{(skipped > 0 ? $", {skipped} skipped" : string.Empty)}";
    }

    [GeneratedRegex(@" \(task [0-9A-Z]{26}\)")]
    private static partial Regex TaskId();
}
