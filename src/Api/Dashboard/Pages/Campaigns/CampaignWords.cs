using System.Text.Json;
using NannyOrleans.Api.Campaigns;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>A campaign's words, as the API and nannyctl spell them, and how they are meant.</summary>
internal static class CampaignWords
{
    /// <summary>The word of a status, step, verdict or choice.</summary>
    public static string Of<T>(T value)
        where T : struct, Enum => JsonSerializer.Serialize(value).Trim('"');

    /// <summary>How a campaign's status is meant.</summary>
    public static Mood MoodOf(CampaignView campaign) => campaign.Status switch
    {
        CampaignStatus.Running => Mood.Busy,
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
        GateVerdict.Pass => "pass",
        GateVerdict.Wait => "wait",
        GateVerdict.Never => "fail: never holds",
        _ => Show.Unknown,
    };

    /// <summary>The node whose restart awaits somebody's approval; null when none does.</summary>
    public static NodeProgress? Awaiting(CampaignView campaign) =>
        campaign.Nodes.FirstOrDefault(
            node => node.Node == campaign.Current && node is { Step: NodeStep.Approval, Approved: false } && !IsOver(campaign));

    /// <summary>What it waits for at the moment; null when it waits for nothing.</summary>
    public static string? WaitsFor(CampaignView campaign) => campaign.Status is CampaignStatus.Running
        && campaign.Nodes.FirstOrDefault(node => node.Node == campaign.Current)?.WaitsFor is { Count: > 0 } gates
            ? Show.Line(string.Join(" ", gates.Select(gate => gate.Reason).Distinct(StringComparer.Ordinal)), 300)
            : null;

    /// <summary>How it stands, in one line: what it waits for, or what happens where.</summary>
    public static string Now(CampaignView campaign) => (campaign, WaitsFor(campaign)) switch
    {
        (_, { } waits) => $"waiting at {campaign.Current}: {waits}",
        ({ Status: CampaignStatus.Running, Current: { } node }, _) =>
            $"{campaign.Nodes.Count(one => one.Step is NodeStep.Done)} of {campaign.Nodes.Count} done, now {node}: "
            + Doing(campaign.Nodes.First(one => one.Node == node).Step, campaign.Order.Mode),
        ({ Reason: { } reason }, _) => $"{Of(campaign.Status)}: {Show.Line(reason, 300)}",
        _ => Of(campaign.Status),
    };

    /// <summary>What happens in a step, in a word or two.</summary>
    public static string Doing(NodeStep step, PatchMode mode) => step switch
    {
        NodeStep.PatchGuests when mode is PatchMode.DryRun => "checking containers for updates",
        NodeStep.Patch when mode is PatchMode.DryRun => "checking for updates",
        NodeStep.Pending => "not begun",
        NodeStep.Preflight => "checking",
        NodeStep.PatchGuests => "updating containers",
        NodeStep.Patch => "updating",
        NodeStep.Assess => "restart needed?",
        NodeStep.Approval => "waiting for approval",
        NodeStep.Ready or NodeStep.LastLook => "checking before the restart",
        NodeStep.CephFlagsOn => "preparing Ceph",
        NodeStep.MaintenanceOn or NodeStep.Drain => "moving guests",
        NodeStep.Reboot => "restarting",
        NodeStep.Back => "waiting for it to come back",
        NodeStep.MaintenanceOff or NodeStep.GuestsHome => "moving guests back",
        NodeStep.CephFlagsOff => "clearing Ceph's noout",
        NodeStep.Settle => "done, pausing before the next",
        NodeStep.Done => "done",
        NodeStep.Failed => "failed",
        NodeStep.Skipped => "left out",
        _ => Show.Unknown,
    };

    /// <summary>Whether nothing more comes of it.</summary>
    public static bool IsOver(CampaignView campaign) => campaign.Status is CampaignStatus.Completed or CampaignStatus.Aborted;

    /// <summary>How many of its nodes have ended, and how.</summary>
    public static string Progress(CampaignView campaign)
    {
        var (ended, failed, skipped) = (campaign.Nodes.Count(node => node.Step.IsEnd()), campaign.Nodes.Count(node => node.Step is NodeStep.Failed), campaign.Nodes.Count(node => node.Step is NodeStep.Skipped));
        return $"{ended - failed - skipped} of {Show.Count(campaign.Nodes.Count, "host")} done"
            + $"{(failed > 0 ? $", {failed} failed" : string.Empty)}{(skipped > 0 ? $", {skipped} skipped" : string.Empty)}";
    }
}
