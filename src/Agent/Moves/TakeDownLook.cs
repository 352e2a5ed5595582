using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Moves;

/// <summary>
/// Finds out what taking this host down would mean. Proxmox VE is asked about each VM that runs, which costs most of a CPU second: a few side by
/// side, in bounded time, and not again for as long as nothing has changed. Not for use from two places at once.
/// </summary>
internal sealed class TakeDownLook(Host host, NodeName node, BoundedReads reads, TimeProvider clock)
{
    private const int MostOlderKernels = 3;

    private readonly Programs programs = new(host);
    private readonly RunningGuests running = new(host);
    private readonly Dictionary<Vmid, (string Of, long At, string Answer)> known = [];

    /// <summary>How containers are looked into.</summary>
    public ContainerProbe Probe { get; init; }

    /// <summary>Finds our snapshots in a guest's file, and why they are not removed for its move. Without it there are none.</summary>
    public Func<GuestType, string, (string[] Names, string? Obstacle)>? OurSnapshots { get; init; }

    /// <summary>What it would mean; null when the guests cannot be listed. What could not be found out of one is its problem.</summary>
    /// <param name="hasCeph">Whether this node has Ceph.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public async Task<TakeDownSeen?> Read(bool hasCeph, CancellationToken cancellationToken)
    {
        MoveFiles files;
        try
        {
            files = await reads.Read(host.At("/etc/pve"), () => MoveFiles.Read(host, node, clock.GetUtcNow()), cancellationToken);
        }
        catch (UnreadableException)
        {
            return null; // the inventory says why
        }

        if (files.Guests is not { } guests)
        {
            return null;
        }

        var asking = hasCeph ? new CephStop(new(programs), node).Look(cancellationToken) : null;
        var routes = await Routes(files, guests, cancellationToken);
        var busy = await new ContainerBackupServers(host, Probe, clock).Obstacles(cancellationToken);
        var ceph = asking is null ? default : await asking;
        var unfit = await new ZfsFeatures(host).FindUnfit(ListOlderKernels(), cancellationToken);
        return new([.. routes.Select(route => route with { BackupServerProblem = busy.GetValueOrDefault(route.Vmid) })])
        {
            CephProblem = ceph.Problem,
            Ceph = ceph.Seen,
            UnfitKernels = unfit.Count is 0 ? null : unfit,
        };
    }

    // The agent checks any other one itself, before it stops a guest.
    private string[] ListOlderKernels()
    {
        var running = new HostTexts(host).Value("/proc/sys/kernel/osrelease", []) ?? string.Empty;
        var older = new PveKernels(host).List()
            .Where(kernel => kernel.IsComplete && DebianVersion.Order.Compare(kernel.Release, running) < 0);
        return [.. older.Select(kernel => kernel.Release).TakeLast(MostOlderKernels)];
    }

    private async Task<IReadOnlyList<GuestRoute>> Routes(MoveFiles files, IReadOnlyList<GuestFile> guests, CancellationToken cancellationToken)
    {
        foreach (var gone in known.Keys.Except(guests.Select(guest => guest.Vmid)).ToList())
        {
            known.Remove(gone);
        }

        var (containers, vms) = (running.Containers(), running.Vms());
        var datasets = guests.Where(guest => guest.Type is GuestType.Lxc)
            .SelectMany(guest => ContainerRoute.Datasets(guest.Text ?? string.Empty, files.Rules)).ToHashSet();
        files = files with { Rules = files.Rules with { ZfsSizes = await ZfsSize.Ask(programs, datasets, cancellationToken) } };
        var routes = new GuestRoute?[guests.Count];
        using var time = new CancellationTokenSource(RoundLimit, clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(time.Token, cancellationToken);
        await Parallel.ForAsync(0, guests.Count, new ParallelOptions { MaxDegreeOfParallelism = SideBySide, CancellationToken = cancellationToken }, async (i, _) =>
        {
            var guest = guests[i];
            var (status, unclear) = (guest.Type is GuestType.Lxc ? containers : vms).Of(guest.Vmid);
            if (status is GuestStatus.Stopped)
            {
                return;
            }

            try
            {
                routes[i] = unclear is null ? await Route(guest, files, limit.Token) : Unknown(guest.Vmid, unclear);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                routes[i] = Unknown(guest.Vmid, "Proxmox VE has not been asked yet, because this report ran out of time. The next report continues here");
            }
            catch (Exception e) when (e is JsonException or UnreadableException)
            {
                routes[i] = Unknown(guest.Vmid, e.Message);
            }
        });
        return [.. routes.OfType<GuestRoute>()];
    }

    private async Task<GuestRoute> Route(GuestFile guest, MoveFiles files, CancellationToken cancellationToken)
    {
        var (vmid, type, rules) = (guest.Vmid, guest.Type, files.Rules);
        if (files.Problem is { } problem || guest.Text is not { } text)
        {
            return Unknown(vmid, files.Problem ?? "its configuration could not be read");
        }

        var conf = GuestConf.Parse(type, text);
        if (rules.Others.Count is 0)
        {
            return new(vmid, new Dictionary<NodeName, string>());
        }

        if (conf.Lock is { } held)
        {
            return Unknown(vmid, $"it is locked ({held})"); // Proxmox VE does not answer then
        }

        if (type is GuestType.Qemu)
        {
            var answer = await Asked(guest, files, "qemu", cancellationToken);
            var onZfs = await ZfsSnapshots(conf, rules, cancellationToken);
            return WithAndWithoutOurSnapshots(type, text, without => VmRoute.Read(vmid, answer, conf, rules, onZfs, without));
        }

        // The answer about a container only covers HA's rules and the nodes' versions. Outside HA, a migration that is refused for a
        // version fails before the container stops, so that isn't worth the time of asking.
        var isAsked = rules.Ha.Manages(type, vmid) is not false && (conf.Uid is not null || rules.Affinity.DependsOnOthers(type, vmid));
        var others = isAsked ? await Asked(guest, files, "lxc", cancellationToken) : null;
        return WithAndWithoutOurSnapshots(type, text, without => ContainerRoute.Read(vmid, text, rules, others, without));
    }

    private GuestRoute WithAndWithoutOurSnapshots(GuestType type, string text, Func<string[], GuestRoute> routeWithout)
    {
        var route = routeWithout([]);
        ExpireRefusal(route);
        if (route.Barred.Count is 0 || OurSnapshots?.Invoke(type, text) is not ({ Length: > 0 } names, var obstacle))
        {
            return route;
        }

        var freed = routeWithout(names);
        if (freed.Barred.Count == route.Barred.Count)
        {
            return route;
        }

        return route with
        {
            WithoutOurSnapshots = new(names, freed.Barred)
            {
                CopiedBytes = freed.CopiedBytes,
                Replicas = freed.Replicas,
                Obstacle = obstacle,
            },
        };
    }

    // The update of another node ends a refusal without changing any file here.
    private void ExpireRefusal(GuestRoute route)
    {
        lock (known)
        {
            if (route.Refusals is not null && clock.GetElapsedTime(known.GetValueOrDefault(route.Vmid).At) >= RefusalLasts)
            {
                known.Remove(route.Vmid);
            }
        }
    }

    // Asked each time: a snapshot of another tool changes no file of Proxmox VE.
    private async Task<ILookup<string, string>?> ZfsSnapshots(GuestConf conf, MoveRules rules, CancellationToken cancellationToken)
    {
        var volumes = conf.Disks.Select(disk => disk.Volume);
        var datasets = volumes.Select(volume => rules.Storage(volume.Split(':')[0])?.DatasetOf(volume)).OfType<string>().ToArray();
        if (datasets is [])
        {
            return null;
        }

        // The agent's own unit has no /dev/zfs.
        var end = await programs.RunApart("zfs", ZfsList.Arguments(datasets), CallLimit, OutputLimit, cancellationToken, "zfs list");
        if (end.Problem is { } problem)
        {
            throw new UnreadableException($"its ZFS snapshots cannot be listed: {problem}");
        }

        return ZfsList.Snapshots(end);
    }

    private async Task<string> Asked(GuestFile guest, MoveFiles files, string kind, CancellationToken cancellationToken)
    {
        var of = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{files.Around}\n{guest.Text}")));
        lock (known)
        {
            if (known.TryGetValue(guest.Vmid, out var earlier) && earlier.Of == of && clock.GetElapsedTime(earlier.At) < Lasts)
            {
                return earlier.Answer;
            }
        }

        var end = await programs.Run("pvesh", ["get", $"/nodes/{node}/{kind}/{guest.Vmid}/migrate", "--output-format", "json"], CallLimit, OutputLimit, cancellationToken);
        if (end.Problem is { } problem)
        {
            throw new UnreadableException(problem);
        }

        lock (known)
        {
            known[guest.Vmid] = (of, clock.GetTimestamp(), end.Output);
        }

        return end.Output;
    }

    private static GuestRoute Unknown(Vmid vmid, string problem) => new(vmid, new Dictionary<NodeName, string>()) { Problem = PlainText.Of(problem) };

    private const int SideBySide = 2; // each takes 150 MB, and the agent's unit has half a gigabyte for all
    private const int OutputLimit = 1024 * 1024;
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RoundLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Lasts = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RefusalLasts = TimeSpan.FromSeconds(30);
}
