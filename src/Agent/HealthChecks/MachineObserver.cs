using System.Net;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Observes a guest, or without one the machine that the agent runs on.</summary>
internal sealed class MachineObserver(Host host, PveGuest? guest, ProtectionOrder order, TimeProvider clock, CancellationToken stopping)
{
    private readonly IReadOnlyList<Probe> configured = order.Policy.Probes ?? [];
    private readonly GuestChannel? channel = guest is null ? null : new(host, guest.Vmid, clock);

    /// <summary>False for the copy of a rehearsal.</summary>
    public bool HasNetwork { get; init; } = true;

    /// <summary>The checks of a Proxmox VE node; null when another kind of machine is observed.</summary>
    public NodeChecks? OfNode { get; init; }

    /// <summary>How long somebody's backup has kept the VM frozen while it was being observed.</summary>
    public TimeSpan FrozenTime => channel?.Frozen ?? TimeSpan.Zero;

    /// <summary>Runs all health checks once.</summary>
    /// <param name="before">The results whose requests are repeated; null to find out what can be checked.</param>
    public async Task<MachineObservation> Observe(IReadOnlyList<HealthResult>? before)
    {
        try
        {
            var observed = await ObserveOrThrow(before);
            if (OfNode is null)
            {
                return observed;
            }

            return observed with { Results = [.. observed.Results.UnionBy(await OfNode.Run(before), result => result.Id)] };
        }
        catch (Exception failure) when (failure is StepException || (failure is IOException && OfNode is not null))
        {
            return MachineObservation.CreateSilent(CheckText.ReadFailure(PlainText.Of(failure.Message, 600)));
        }
    }

    /// <summary>Runs a script that prints facts.</summary>
    public async Task<FactSheet> ReadFacts(string[] script, int seconds)
    {
        try
        {
            return FactSheet.Parse(await RunInside(script, seconds));
        }
        catch (FormatException incomplete)
        {
            throw new StepException(incomplete.Message);
        }
    }

    /// <summary>Runs a command inside the machine, and returns its output.</summary>
    public async Task<string> RunInside(string[] script, int seconds)
    {
        GuestType? type = guest is null ? null : (await guest.Read()).Type;
        string[] command = type switch
        {
            GuestType.Lxc => [.. guest!.Node.Entry.BuildPrefix(guest.Vmid), .. script],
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
        return problem is null ? output! : throw new StepException(problem.Text);
    }

    // A VM reports its address itself, and must not send its host to the host's own services.
    private static IPAddress[] ParseRoutable(string? text)
    {
        var isRoutable = IPAddress.TryParse(text, out var address)
            && !address.IsIPv6LinkLocal && address.GetAddressBytes() is not ([0 or 127, ..] or [169, 254, _, _]);
        return isRoutable ? [address!] : [];
    }

    private async Task<MachineObservation> ObserveOrThrow(IReadOnlyList<HealthResult>? before)
    {
        IPAddress[]? vmAddresses = null;
        int? process = null;
        if (guest is not null)
        {
            var file = await guest.Read();
            var running = await guest.Process();
            if (running.First is null)
            {
                var failure = running.Status is GuestStatus.Stopped ? FailureType.Stopped : FailureType.StateUnknown;
                return MachineObservation.CreateSilent(new(failure));
            }

            if (file.Type is GuestType.Qemu)
            {
                var reported = ParseRoutable(VmAddress.Find(order, before));
                vmAddresses = Array.FindAll(reported, address => VmAddress.MayBeOfVm(host, address, file.Conf.Networks));
            }
            else
            {
                process = running.First?.Pid;
            }
        }

        var observed = order.FromOutside ? new([new(CheckId.Machine)]) : await ObserveInside(isFirst: before is null);
        if (before is null && vmAddresses is [var vmAddress])
        {
            observed = observed with { Results = VmAddress.Note(observed.Results, vmAddress) };
        }

        var network =
            new MachineNetwork(vmAddresses ?? [IPAddress.Loopback, IPAddress.IPv6Loopback, .. ParseRoutable(order.Address)], process);
        var owners = Task.WhenAll(configured.Where(probe => probe.Command is null).Select(probe => network.Run(probe, stopping)));
        var checks = new ClientChecks(observed, order.Policy, process, vmAddresses, stopping);
        var requests = SendRequests(checks, before);
        await Task.WhenAll(owners, requests);
        var inside = checks.Limits.NoteOmitted(observed.Results);
        return observed with { Results = [.. inside, .. (await owners).SelectMany(some => some).ToChecks(), .. await requests] };
    }

    private async Task<HealthResult[]> SendRequests(ClientChecks checks, IReadOnlyList<HealthResult>? before)
    {
        // Only units count for an update without protection, so nothing is sent.
        if (order.OnlyRestartedServices)
        {
            return [];
        }

        return before is null ? await checks.Discover() : await checks.Repeat(before);
    }

    private async Task<MachineObservation> ObserveInside(bool isFirst)
    {
        Probe[] commands = [.. configured.Where(probe => probe.Command is not null)];
        var lines = commands.Select(probe => probe.Command!);
        var script = OfNode is null ? HealthScripts.Observe(lines, isFirst, HasNetwork) : HealthScripts.ObserveNode(lines);
        return ObservationReader.Read(await ReadFacts(script, seconds: 180 + (11 * commands.Length)), commands);
    }
}
