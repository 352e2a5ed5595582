using System.Net;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Protections;

/// <summary>Runs all probes of a guest, or without one of this machine.</summary>
internal sealed class Prober(Host host, PveGuest? guest, ProtectionOrder order, TimeProvider clock, CancellationToken stopping)
{
    public const string Stopped = "it is stopped";
    public const string Unknown = "its host cannot tell whether it runs";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Boot = TimeSpan.FromMinutes(3);

    private readonly IReadOnlyList<Probe> configured = order.Policy.Probes ?? [];

    public async Task<ProbeResult[]> Look()
    {
        try
        {
            GuestType? type = guest is null ? null : (await guest.Read()).Type;
            var process = guest is null ? null : await guest.Process();
            if (process is { First: null })
            {
                throw new StepException(process.Status is GuestStatus.Stopped ? Stopped : Unknown);
            }

            IPAddress[] addresses = IPAddress.TryParse(order.Address, out var own) && IsRoutable(own) ? [own] : [];
            var network = type is GuestType.Qemu
                ? new NetworkProbes(addresses, null)
                : new NetworkProbes([IPAddress.Loopback, IPAddress.IPv6Loopback, .. addresses], process?.First.Pid);
            var inside = order.FromOutside ? [new(ProbeResult.Guest)] : await Inside(type);
            var answers = await Task.WhenAll(configured.Where(one => one.Command is null).Select(one => network.Run(one, stopping)));
            return [.. inside, .. answers.SelectMany(some => some)];
        }
        catch (StepException failure)
        {
            return [new(ProbeResult.Guest, PlainText.Of(failure.Message, 600))];
        }
    }

    /// <summary>
    /// Lists what is worse than before, after the time to settle and all tries. A guest that boots has three minutes to answer.
    /// </summary>
    public async Task<ProbeResult[]> Worse(IReadOnlyList<ProbeResult> before, bool boots = false)
    {
        var (policy, began) = (order.Policy, clock.GetTimestamp());
        await Task.Delay(TimeSpan.FromSeconds(policy.SettleSeconds ?? 2), clock, stopping);
        for (var left = policy.Tries ?? 20; ; await Task.Delay(Pause, clock, stopping))
        {
            var worse = ProbeResult.Worse(before, await Look()).Where(one => policy.Ignore?.Contains(one.Name) is not true).ToArray();
            var mayBoot = boots && (order.FromOutside || worse is [{ Name: ProbeResult.Guest }]) && clock.GetElapsedTime(began) < Boot;
            if (worse is [] || (!mayBoot && (--left is 0 || clock.GetElapsedTime(began) > policy.ProbeTime() + (boots ? Boot : default))))
            {
                return worse;
            }
        }
    }

    // A VM says its address itself, and must not send its host to the host's own services.
    private static bool IsRoutable(IPAddress address) =>
        !address.IsIPv6LinkLocal && address.GetAddressBytes() is not ([0 or 127, ..] or [169, 254, _, _]);

    private async Task<IEnumerable<ProbeResult>> Inside(GuestType? type)
    {
        Probe[] commands = [.. configured.Where(one => one.Command is not null)];
        var seconds = 60 + (11 * commands.Length);
        string[] script = ["sh", "-c", ProbeScript.Text, "probes", .. commands.Select(one => one.Command!)];
        string[] command = type switch
        {
            GuestType.Lxc => ["pct", "exec", $"{guest!.Vmid}", "--", .. script],
            GuestType.Qemu => ["qm", "guest", "exec", $"{guest!.Vmid}", "--timeout", $"{seconds}", "--", .. script],
            _ => script,
        };
        var end = await new Programs(host).RunApart(command[0], command[1..], TimeSpan.FromSeconds(seconds), 128 << 10, stopping, "probes");
        var (output, problem) = type is GuestType.Qemu ? GuestExec.Read(end.Output) : (end.Output, null);
        return (end.Problem ?? problem?.Text) is { } reason ? throw new StepException(reason) : ProbeScript.Parse(output!, commands);
    }
}
