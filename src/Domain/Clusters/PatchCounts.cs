using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Clusters;

/// <summary>
/// How far hosts and guests are patched: each that can be is in one of the first three. Counted are hosts with an agent, containers, and VMs that may be
/// patched through their guest agent; a VM with an agent of its own is a machine and counted as that.
/// </summary>
/// <param name="UpToDate">Nothing is pending, as somebody has seen lately.</param>
/// <param name="Pending">At least one update is.</param>
/// <param name="Unknown">Nobody has looked, or not lately, or whoever looked could not tell.</param>
/// <param name="Unmanaged">VMs that can't be patched, since no agent is inside.</param>
/// <param name="Updates">All pending updates together.</param>
/// <param name="RebootRequired">Hosts and guests known to need a restart.</param>
public sealed record PatchCounts(int UpToDate, int Pending, int Unknown, int Unmanaged, long Updates, int RebootRequired)
{
    /// <summary>Those with an update pending that lack security updates; null from a server of an older release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Security { get; init; }

    /// <summary>Containers that were made from images, and are left alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Images { get; init; }

    /// <summary>Several together; null when one of them is not known: a sum with a gap is no sum.</summary>
    public static PatchCounts? Sum(IEnumerable<PatchCounts?> all) =>
        all.Aggregate((PatchCounts?)new(0, 0, 0, 0, 0, 0) { Security = 0 }, (sum, one) => sum is null || one is null ? null : new(
        sum.UpToDate + one.UpToDate, sum.Pending + one.Pending, sum.Unknown + one.Unknown, sum.Unmanaged + one.Unmanaged,
        sum.Updates + one.Updates, sum.RebootRequired + one.RebootRequired)
        {
            Security = sum.Security + one.Security,
            Images = sum.Images + one.Images,
        });

    /// <summary>The counts of some nodes and their guests.</summary>
    public static PatchCounts Of(IEnumerable<NodeView> nodes)
    {
        var (upToDate, pending, unknown, unmanaged, updates, reboots, security) = (0, 0, 0, 0, 0L, 0, 0);
        var images = 0;
        foreach (var node in nodes)
        {
            Count(node.UpdateStatus, UpdateStatuses.PendingOn(node), UpdateStatuses.SecurityOn(node),
                node.Status is NodeStatus.Offline ? null : node.RebootRequired);
            foreach (var guest in node.Guests ?? [])
            {
                Count(guest.UpdateStatus, guest.Patches?.Pending, guest.Patches?.Security, guest.RebootRequired);
                images += guest is { IsImage: true, MachineStatus: not null } ? 1 : 0;
                unmanaged += guest is { DeletedAt: null, Template: false, Agent: null } && !GuestAgents.IsCovered(guest) ? 1 : 0;
            }
        }

        return new(upToDate, pending, unknown, unmanaged, updates, reboots) { Security = security, Images = images };

        void Count(UpdateStatus? status, int? found, int? urgent, bool? reboot)
        {
            upToDate += status is UpdateStatus.UpToDate ? 1 : 0;
            unknown += status is UpdateStatus.Unknown ? 1 : 0;
            reboots += status is not null && reboot is true ? 1 : 0;
            if (status is UpdateStatus.Pending)
            {
                pending++;
                updates += found ?? 0;
                security += urgent > 0 ? 1 : 0;
            }
        }
    }
}
