using System.Net;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Reboots;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Runs all probes of a guest, or without one of this machine.</summary>
internal sealed class Prober(Host host, PveGuest? guest, ProtectionOrder order, TimeProvider clock, CancellationToken stopping)
{
    public const string Stopped = "it is stopped";
    public const string Unknown = "its host cannot tell whether it runs";

    private const int LaterTries = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    private readonly IReadOnlyList<Probe> configured = order.Policy.Probes ?? [];
    private readonly GuestChannel? channel = guest is null ? null : new(host, guest.Vmid, clock);

    /// <summary>True for the copy of a rehearsal.</summary>
    public bool HasNoNetwork { get; init; }

    // A VM that another's backup has frozen has had no time to become well.
    private TimeSpan Frozen => channel?.Frozen ?? TimeSpan.Zero;

    /// <summary>Runs all probes once.</summary>
    /// <param name="before">The probes that the look is compared with; null for the first look.</param>
    public async Task<GuestLook> Look(IReadOnlyList<ProbeResult>? before = null)
    {
        try
        {
            GuestType? type = null;
            GuestProcess? process = null;
            var addresses = Routable(order.Address);
            if (guest is not null)
            {
                var file = await guest.Read();
                type = file.Type;
                if (type is GuestType.Qemu)
                {
                    addresses = Array.FindAll(
                        Routable(VmAddress.Of(order, before)), address => VmAddress.MayBeOfVm(host, address, file.Conf.Networks));
                }

                process = await guest.Process();
            }

            if (process is { First: null })
            {
                throw new StepException(process.Status is GuestStatus.Stopped ? Stopped : Unknown);
            }

            var network = Network(type, process?.First?.Pid, addresses);
            var inside = GuestLook.Of(new ProbeResult(ProbeResult.Guest));
            if (!order.FromOutside)
            {
                inside = await Inside(type);
            }

            if (type is GuestType.Qemu && before is null && addresses is [var ofVm])
            {
                inside = inside with { Probes = VmAddress.Noted(inside.Probes, ofVm) };
            }

            var overNetwork = configured.Where(probe => probe.Command is null);
            var answers = Answers(process?.First?.Pid, type is GuestType.Qemu ? addresses : null, inside, before);
            var results = await Task.WhenAll(overNetwork.Select(probe => network.Run(probe, stopping)).Append(answers));
            return inside with { Probes = [.. inside.Probes, .. results.SelectMany(some => some)] };
        }
        catch (StepException failure)
        {
            return GuestLook.Of(new ProbeResult(ProbeResult.Guest, PlainText.Of(failure.Message, 600)));
        }
    }

    /// <summary>Looks, after the time to settle, until the guest is known to stay well or to be worse than before.</summary>
    /// <param name="before">The probes before.</param>
    /// <param name="boots">True when the guest is booting.</param>
    /// <param name="only">The probes that count; null for all.</param>
    /// <param name="dropped">What <see cref="DroppedUnits.Find"/> has named after a release upgrade.</param>
    public async Task<ProbeOutcome> Watch(
        IReadOnlyList<ProbeResult> before, bool boots = false, IReadOnlySet<string>? only = null, string dropped = "")
    {
        var began = clock.GetTimestamp();
        var frozenBefore = Frozen;
        var watch = new ProbeWatch(before, order, boots, only, dropped);
        await Task.Delay(TimeSpan.FromSeconds(order.Policy.SettleSeconds ?? 2), clock, stopping);
        while (true)
        {
            var look = await Look(before);
            if (watch.Take(look, clock.GetElapsedTime(began) - (Frozen - frozenBefore)) is { } outcome)
            {
                return outcome;
            }

            await Task.Delay(Pause, clock, stopping);
        }
    }

    /// <summary>Lists what is worse than before.</summary>
    public async Task<ProbeResult[]> Worse(IReadOnlyList<ProbeResult> before, bool boots = false) =>
        [.. (await Watch(before, boots)).Failed];

    /// <summary>Takes the order's later look. A guest that was well gets a few tries: a person may be restarting a service.</summary>
    public async Task<ProbeOutcome> LookLater()
    {
        var triesLeft = order.Look!.IsWorse ? 1 : LaterTries;
        while (true)
        {
            var outcome = LaterVerdict.Of(order, await Look(order.Before ?? []));
            triesLeft--;
            if (outcome.Failed is [] || triesLeft is 0)
            {
                return outcome;
            }

            await Task.Delay(Pause, clock, stopping);
        }
    }

    /// <summary>Notes in the guest that these services do not come back by themselves. <c>service-kinds.sh</c> reads that.</summary>
    public async Task NeverRestartAgain(IReadOnlyList<string> services)
    {
        const string Note = """mkdir -p /var/lib/nanny-patch && printf '%s\n' "$@" >>/var/lib/nanny-patch/did-not-come-back""";
        if (services is not [])
        {
            await RunInside((await guest!.Read()).Type, ["sh", "-c", Note, "note", .. services], seconds: 30);
        }
    }

    /// <summary>Says what a restart would end for good; null for nothing.</summary>
    public async Task<Cause?> FindRestartObstacle(RestartCheck check)
    {
        GuestType? type = guest is null ? null : (await guest.Read()).Type;
        return RestartObstacles.Of(await RunInside(type, RestartObstacles.Command(check, type is GuestType.Lxc), seconds: 180));
    }

    private static NetworkProbes Network(GuestType? type, int? firstProcess, IPAddress[] addresses)
    {
        if (type is GuestType.Qemu)
        {
            return new NetworkProbes(addresses, null);
        }

        return new NetworkProbes([IPAddress.Loopback, IPAddress.IPv6Loopback, .. addresses], firstProcess);
    }

    private async Task<ProbeResult[]> Answers(int? firstProcess, IPAddress[]? ofVm, GuestLook inside, IReadOnlyList<ProbeResult>? before)
    {
        // Only units count then, so nothing is sent.
        if (order.OnlyRestartedServices)
        {
            return [];
        }

        var answers = new AnswerProbes(order.Policy, ofVm is null ? firstProcess : null, ofVm, stopping);
        return before is null ? await answers.First(inside) : await answers.Again(inside, before);
    }

    private static IPAddress[] Routable(string? text) => IPAddress.TryParse(text, out var address) && IsRoutable(address) ? [address] : [];

    // A VM says its address itself, and must not send its host to the host's own services.
    private static bool IsRoutable(IPAddress address) =>
        !address.IsIPv6LinkLocal && address.GetAddressBytes() is not ([0 or 127, ..] or [169, 254, _, _]);

    private async Task<GuestLook> Inside(GuestType? type)
    {
        Probe[] commands = [.. configured.Where(probe => probe.Command is not null)];
        var seconds = 130 + (11 * commands.Length);
        var text = HasNoNetwork ? ProbeScript.WithoutNetwork : ProbeScript.Text;
        string[] script = ["sh", "-c", text, "probes", .. commands.Select(probe => probe.Command!)];
        return GuestLook.Parse(await RunInside(type, script, seconds), commands);
    }

    private async Task<string> RunInside(GuestType? type, string[] script, int seconds)
    {
        string[] command = type switch
        {
            GuestType.Lxc => ["pct", "exec", $"{guest!.Vmid}", "--", .. script],
            GuestType.Qemu => ["qm", "guest", "exec", $"{guest!.Vmid}", "--timeout", $"{seconds}", "--", .. script],
            _ => script,
        };
        Task<ProgramEnd> Run() =>
            new Programs(host).RunApart(command[0], command[1..], TimeSpan.FromSeconds(seconds), 512 << 10, stopping, "probes");
        if (type is not GuestType.Qemu)
        {
            var end = await Run();
            return end.Problem is { } reason ? throw new StepException(reason) : end.Output;
        }

        var (output, problem) = await channel!.Exec(Run, stopping);
        if (problem is not null)
        {
            throw new StepException(problem.Text);
        }

        return output!;
    }
}
