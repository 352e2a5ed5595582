using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// The systems of VMs, as their QEMU guest agents name them; no command runs in a VM for that. One is asked after its start, and then once
/// a day. What it has said stays while it is stopped or silent. Not for use from two places at once.
/// </summary>
internal sealed class VmSystems(PveCalls calls, TimeProvider clock)
{
    private const int OutputLimit = 64 << 10;
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StandsFor = TimeSpan.FromDays(1);

    private readonly Dictionary<Vmid, Known> known = [];

    /// <summary>Asks those whose turn it is, as far as the round has commands left.</summary>
    /// <param name="answering">The VMs whose guest agent has answered its last question: a silent one would cost seconds.</param>
    /// <param name="present">All guests of this host.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public async Task Look(IEnumerable<VmAddresses.Running> answering, IReadOnlySet<Vmid> present, CancellationToken cancellationToken)
    {
        foreach (var vmid in known.Keys.Where(vmid => !present.Contains(vmid)))
        {
            known.Remove(vmid);
        }

        foreach (var vm in answering.Where(IsDue))
        {
            string[] arguments = ["guest", "cmd", vm.Vmid.ToString(), "get-osinfo"];
            if (await calls.Run("qm", arguments, AskLimit, OutputLimit, cancellationToken) is not { } end)
            {
                return;
            }

            var said = QemuAgent.SystemOf(end.Output);
            var failures = said is null ? (known.GetValueOrDefault(vm.Vmid)?.Failures ?? 0) + 1 : 0;
            known[vm.Vmid] = new(said ?? Of(vm.Vmid, vm.Conf), vm.Conf.SmbiosUuid, vm.Process, clock.GetTimestamp(), failures);
            if (end.Problem is not null)
            {
                return;
            }
        }
    }

    /// <summary>The system of a VM; null when it is not known. A new VM with an old number has another uuid.</summary>
    public OsRelease? Of(Vmid vmid, GuestConf conf) =>
        known.TryGetValue(vmid, out var last) && last.Uuid == conf.SmbiosUuid ? last.System : null;

    /// <summary>Has a VM asked again, or all.</summary>
    public void Forget(Vmid? vmid)
    {
        foreach (var (number, last) in known.Where(entry => vmid is null || entry.Key == vmid).ToArray())
        {
            known[number] = last with { AskedAt = null };
        }
    }

    private bool IsDue(VmAddresses.Running vm)
    {
        if (known.GetValueOrDefault(vm.Vmid) is not { AskedAt: { } askedAt } last)
        {
            return true;
        }

        var hasStartedAgain = last.Process?.Pid != vm.Process?.Pid || last.Process?.StartTime != vm.Process?.StartTime;
        return hasStartedAgain || clock.GetElapsedTime(askedAt) >= (last.Failures is 0 ? StandsFor : VmAddresses.RetryAfter(last.Failures));
    }

    private sealed record Known(OsRelease? System, string? Uuid, ProcessStat? Process, long? AskedAt, int Failures);
}
