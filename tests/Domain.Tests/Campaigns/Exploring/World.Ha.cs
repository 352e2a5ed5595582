using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>HA's part: it moves its container by itself, in its own time, as PVE::HA::Manager does.</summary>
internal sealed partial record World
{
    private const string Mount = "mp0 is a bind mount";

    /// <summary>Whether HA is moving the container, or trying to: it is stopped meanwhile.</summary>
    public bool HaMoves { get; init; }

    /// <summary>Whether HA was asked to keep it stopped.</summary>
    public bool HaIsToStop { get; init; }

    public bool IsHas => Model.Guest && Model.HaGuest is not HaGuest.None;

    /// <summary>Whether it can leave the first node at all.</summary>
    public bool IsBound => Model.HaGuest is HaGuest.Cannot or HaGuest.CannotUnforeseen;

    private string HaKey => $"{(HaMoves ? 'm' : '-')}{(HaIsToStop ? 's' : '-')}";

    private bool IsInMaintenance(int node) => (Maintenance & (1 << node)) is not 0;

    private IEnumerable<(string, Func<World>)> HaWorks()
    {
        if (!IsHas || HaIsToStop || !IsQuorate || !Nodes[GuestAt].Up)
        {
            yield break;
        }

        if (!HaMoves)
        {
            if (IsInMaintenance(GuestAt))
            {
                yield return ("HA stops the guest to move it", () => this with { HaMoves = true, GuestRuns = false, Answered = false });
            }

            yield break;
        }

        if (IsInMaintenance(GuestAt) && !IsBound)
        {
            // Which node HA chooses matters only where releases differ.
            var targets = Enumerable.Range(0, Nodes.Length).Where(node => Nodes[node].Up && !IsInMaintenance(node));
            foreach (var target in Model.Releases is null ? targets.Take(1) : targets)
            {
                yield return (
                    "HA has moved the guest", () => MoveGuest(target) with { HaMoves = false, GuestRuns = true, Answered = false });
            }
        }
        else if (!IsInMaintenance(GuestAt))
        {
            // It was away, or never got away: in both it runs on its own node again.
            yield return ("HA has the guest at home", () => MoveGuest(0) with { HaMoves = false, GuestRuns = true, Answered = false });
        }
    }

    // In the same round in which the node is back for HA it begins to bring its services home.
    internal World AfterMaintenance(int node)
    {
        var world = this with { Maintenance = Maintenance & ~(1 << node) };
        return IsHas && node is 0 && GuestAt is not 0 && Model.HaGuest is not HaGuest.MovesForGood && !HaMoves
            ? world with { HaMoves = true, GuestRuns = false, Answered = false }
            : world;
    }

    private Dictionary<string, int> ActiveServices() => IsHas && !HaIsToStop ? new() { [Model.Name(GuestAt).Value] = 1 } : [];

    private GuestPicture Guest()
    {
        var guest = new GuestPicture(new(100), GuestType.Lxc, "web-01", GuestRuns ? GuestStatus.Running : GuestStatus.Stopped)
        {
            HaManaged = IsHas,
            HaState = !IsHas ? null : HaIsToStop ? "stopped" : HaMoves ? "relocate" : "started",
            HaFailback = IsHas ? Model.HaGuest is not HaGuest.MovesForGood : null,
            MemoryBytes = 1 << 30,
            Pinned = Model.HaGuest is HaGuest.Cannot ? Mount : null,
        };
        var barred = Enumerable.Range(0, Nodes.Length).Where(IsBarred).ToDictionary(Model.Name, _ => Mount);
        return Answered && GuestRuns ? guest.WithRoute(new(new(100), barred) { Refusals = ListRefusals() }) : guest;
    }

    private bool IsBarred(int node) => node != GuestAt && ((Model.Barred & (1 << node)) is not 0 || Model.HaGuest is HaGuest.Cannot);
}
