using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>A rolling update in a terminal's words. A status or step of a newer server keeps the server's word.</summary>
internal static class CampaignWords
{
    public static string StatusOf(Answer<CampaignView> campaign) => campaign.Value.Status.Word() ?? campaign.Text(view => view.Status)!;

    public static string? StepOf(Answer<NodeProgress> host) => WordOf(host.Value.Step) ?? host.Text(node => node.Step);

    public static string? StepOf(Answer<CampaignEvent> happened) => WordOf(happened.Value.Step) ?? happened.Text(entry => entry.Step);

    /// <summary>The command that ends the wait for a person; null when the person has given it.</summary>
    public static string? NextCommand(this HeldHost host, string cluster) => host.State switch
    {
        HeldHost.GoingOn => null,
        HeldHost.Ending => $"To end without putting anything back: nannyctl rolling-update skip-host {cluster} {host.Node}",
        _ => $"When you are done: nannyctl rolling-update approve {cluster} {host.Node}",
    };

    // The lines of a watch have 13 columns for a step.
    private static string? WordOf(NodeStep? step) => step switch
    {
        NodeStep.Pending => "waiting",
        NodeStep.Preflight or NodeStep.Assess or NodeStep.Ready or NodeStep.LastLook => "check",
        NodeStep.PatchGuests => "update guests",
        NodeStep.Patch => "update node",
        NodeStep.CephFlagsOn or NodeStep.MaintenanceOn or NodeStep.Drain => "drain",
        NodeStep.Reboot or NodeStep.Back => "reboot",
        NodeStep.RemoveKernel => "remove kernel",
        NodeStep.CephRestart => "restart Ceph",
        NodeStep.MaintenanceOff or NodeStep.CephFlagsOff or NodeStep.GuestsHome => "guests return",
        NodeStep.Settle => "verify",
        _ => null,
    };
}
