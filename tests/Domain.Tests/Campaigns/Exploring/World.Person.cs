using NannyOrleans.Domain.Campaigns;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>The part of a person who upgrades a node from Proxmox VE 8 to 9, or leaves it at 8.</summary>
internal sealed partial record World
{
    /// <summary>Whether the guest has ever moved to an older release.</summary>
    public bool GuestWentDown { get; init; }

    /// <summary>Whether a person has resumed a halt while the guest could not come home. The host's turn then begins without it.</summary>
    public bool WasResumedWithoutGuest { get; init; }

    private bool IsHaltedWithoutGuest => Campaign.Status is CampaignStatus.Halted && Nodes[GuestAt].Release > Nodes[0].Release;

    private bool IsToldToUpgrade =>
        Campaign.Current?.WaitsFor?.Any(gate => gate.Reason.Contains("Upgrade n", StringComparison.Ordinal)) is true;

    private bool WasToldToUpgrade => Campaign.Current?.WaitsFor?.Any(gate => gate.Name is ReleaseMoves.UpgradeGate) is true;

    private string PersonKey => Model.Releases is null
        ? string.Empty
        : $"{string.Concat(Nodes.Select(UpgradeKey))}{IsToldToUpgrade}{WasToldToUpgrade}{GuestWentDown}{WasResumedWithoutGuest}";

    private static string UpgradeKey(WorldNode node) =>
        node.Release is null ? string.Empty : $"{node.Release}{(node.IsHalfDone ? 'h' : '-')}";

    private World MoveGuest(int target) =>
        this with { GuestAt = target, GuestWentDown = GuestWentDown || Nodes[target].Release < Nodes[GuestAt].Release };

    private IEnumerable<(string, Func<World>)> PersonWorks()
    {
        if (!Model.Order.ByHand || Campaign.Current is not { } current || Nodes[Index(current.Node)] is not { Up: true } node)
        {
            yield break;
        }

        var index = Index(current.Node);
        var isHeld = current.Step is NodeStep.Approval;
        if (node.IsHalfDone)
        {
            yield return (
                "a user finishes the upgrade", () => With(index, node with { IsHalfDone = false, Release = 9, NeedsReboot = true }));
        }
        else if (node.Release is 8 && isHeld && !current.Approved && Campaign.Status is not CampaignStatus.Aborting)
        {
            yield return ("a user begins the upgrade", () => With(index, node with { IsHalfDone = true }));
        }
        else if (node.Release is 8 && IsToldToUpgrade)
        {
            yield return ("a user upgrades it after all", () => With(index, node with { Release = 9, IsHalfDone = true }));
        }
        else if (node.NeedsReboot)
        {
            yield return ("a user restarts the node", () => Down(index));
        }
    }
}
