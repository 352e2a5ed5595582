using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Drains;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Peers;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Hosts;

/// <summary>
/// Collects what this host says about itself. Files wherever a file says it: each Proxmox command costs most of a CPU second, and a round has at
/// most <see cref="PveCalls.MostInRound"/> of them, none once all is known. Not for use from two places at once.
/// </summary>
internal sealed class InventoryCollector(Host host, NodeName node, BoundedReads reads, AgentConfig config, string agentVersion, TimeProvider clock) : IInventories
{
    private readonly PveCalls calls = new(host);
    private readonly HostTexts texts = new(host);
    private readonly RunningGuests running = new(host);
    private readonly StartTimes starts = new(clock);
    private readonly ProtectionFacts protection = new(host, clock);
    private readonly ProtectionNotes notes = new(host, clock);
    private readonly OldCodeSearch oldCode = new(host, config.GuestDiscoveryInterval, clock);
    private readonly BackupJobs backupJobs = new(host, node, reads, clock);
    private readonly OwnGuests own = new(host, node);
    private readonly PeerDiscovery peers = new(host, config.ContainerProbe, config.GuestDiscoveryInterval, clock);
    private ContainerProbes? containers;
    private VmAddresses? vms;
    private VmSystems? systems;
    private ClusterFacts? cluster;
    private PveHostFacts? facts;
    private TakeDownLook? takeDown;
    private (DateTime DpkgChanged, string Text)? pveVersion;

    private ContainerProbes Containers => containers ??= new(host, config.ContainerProbe, starts, clock);

    private VmAddresses Vms => vms ??= new(host, calls, clock);

    private VmSystems Systems => systems ??= new(calls, clock);

    /// <inheritdoc/>
    public async Task<CollectedInventory> Collect(CancellationToken cancellationToken)
    {
        var problems = new List<string>();
        calls.BeginRound();
        var (files, places, guests) = await Guests(problems, cancellationToken);
        var hidden = own.Copies(files.Lxc);
        places = hidden.Count is 0 ? places : places?.Where(place => !hidden.Contains(place.Key)).ToDictionary();
        guests = guests?.Where(guest => !hidden.Contains(guest.Vmid)).ToList();
        var identity = await Identity(files, problems, cancellationToken);
        var ha = new HaFiles(files.HaResources, files.HaManager, files.HaUnread || files.Members is null, clock.GetUtcNow(), problems, files.HaCommands, files.Lrms, files.HaGroups);
        var version = await PveVersion(problems, cancellationToken);
        var seen = await (cluster ??= new(host, calls)).Read(files, ha, places, problems, cancellationToken);
        var machine = await (facts ??= new(host, calls, clock)).Read(node, problems, cancellationToken);
        var described = guests is null ? null : await Describe(guests, files, ha, machine, problems, cancellationToken);
        described = described?.Select(own.WithoutFalseTrial).ToList();
        (machine, described) = await WithOldCode(machine, described, cancellationToken);
        var storages = Storages.Read(files, node, texts, problems);
        var dueBackup = await backupJobs.DueDuringReboot([.. (guests ?? []).Select(guest => guest.Vmid)], cancellationToken);
        var drain = ReadDrain(problems);
        var whole = new Inventory(
            clock.GetUtcNow(), agentVersion, Hostname(problems), version, host.BootId(), seen, described, Shortened(problems))
        {
            IntervalSeconds = (int)config.GuestDiscoveryInterval.TotalSeconds,
            Node = identity?.Node,
            ClusterId = identity?.Cluster,
            Host = machine with { ProtectionNotes = notes.Alerts(), DueBackup = dueBackup, Drain = drain },
            Storages = storages,
        };
        return new(whole, places);
    }

    /// <inheritdoc/>
    public Task<TakeDownSeen?> TakeDown(CancellationToken cancellationToken)
    {
        takeDown ??= new(host, node, reads, clock)
        {
            Probe = config.ContainerProbe,
            OurSnapshots = (type, text) => PointRemoval.BeforeMove(new(type, text), clock.GetUtcNow()),
        };
        return takeDown.Read(cluster?.HasCeph is not false, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<string?> Outline(CancellationToken cancellationToken)
    {
        try
        {
            var outline = await reads.Read(host.At("/etc/pve"), () => PveOutline.Read(host, node), cancellationToken);

            // A round asks one guest agent. While others wait for their first question, the next round comes soon.
            var unasked = Vms.Unasked > 0 ? $" {Vms.Unasked} unasked" : null;
            return outline is null ? null : outline + notes.Outline + unasked;
        }
        catch (UnreadableException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public void Forget(Vmid? vmid)
    {
        Containers.Forget(vmid);
        Vms.Forget(vmid);
        Systems.Forget(vmid);
        oldCode.Forget(vmid);
        peers.Forget(vmid);
    }

    /// <inheritdoc/>
    public void NoteWork(Vmid vmid)
    {
        oldCode.Forget(vmid);
        peers.NoteWork(vmid);
        Containers.ReadSystemAgain(vmid);
    }

    private async Task<(HostSeen Machine, IReadOnlyList<GuestSeen>? Guests)> WithOldCode(
        HostSeen machine, IReadOnlyList<GuestSeen>? guests, CancellationToken cancellationToken)
    {
        var runningContainers = new List<RunningGuest>();
        var runningVms = new List<RunningGuest>();
        foreach (var guest in guests ?? [])
        {
            if (guest is { Type: GuestType.Lxc, Status: GuestStatus.Running })
            {
                runningContainers.Add(new(guest.Vmid, Containers.Init(guest.Vmid)));
            }
            else if (guest is { Type: GuestType.Qemu, Status: GuestStatus.Running or GuestStatus.Paused })
            {
                runningVms.Add(new(guest.Vmid, starts.ProcessIn(host.At($"/var/run/qemu-server/{guest.Vmid}.pid"))));
            }
        }

        var seen = await oldCode.LookAtHost(machine, runningContainers, runningVms, cancellationToken);
        return (seen, guests?.Select(guest => guest with { OldCode = oldCode.Of(guest.Vmid) }).ToList());
    }

    private async Task<(PveFiles Files, IReadOnlyDictionary<Vmid, GuestPlace>? Places, IReadOnlyList<GuestFile>? Guests)> Guests(
        List<string> problems, CancellationToken cancellationToken)
    {
        for (var again = false; ; again = true)
        {
            var found = new List<string>();
            var files = await ReadFiles(cancellationToken);
            found.AddRange(files.Problems);
            var places = GuestList.Places(files, found);
            var guests = GuestList.Of(files, node, places, found);
            if (guests is not null || files.Lxc is null || files.Qemu is null || again)
            {
                problems.AddRange(found);
                return (files, places, guests);
            }

            // The list and the files are read one after the other: a guest that came in between shows in one of them only, once.
        }
    }

    private async Task<PveFiles> ReadFiles(CancellationToken cancellationToken)
    {
        try
        {
            return await reads.Read(host.At("/etc/pve"), () => PveFiles.Read(host, node), cancellationToken);
        }
        catch (UnreadableException e)
        {
            return new(null, null, null, [e.Message]);
        }
    }

    private async Task<HostIdentity?> Identity(PveFiles files, List<string> problems, CancellationToken cancellationToken)
    {
        if (files.Members is null)
        {
            return null; // why is said already
        }

        try
        {
            return await new PveHost(host, reads).Identity(cancellationToken);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problems.Add(e.Message);
            return null;
        }
    }

    private async Task<IReadOnlyList<GuestSeen>> Describe(
        IReadOnlyList<GuestFile> guests, PveFiles files, HaFiles ha, HostSeen machine, List<string> problems, CancellationToken cancellationToken)
    {
        var (lxc, qemu) = (Set(GuestType.Lxc, running.Containers), Set(GuestType.Qemu, running.Vms));
        var figures = files.Rrd is null ? null : RrdFile.Guests(files.Rrd);
        var looks = new List<Look>();
        var (enter, ask, present) = (new List<ContainerProbes.Enterable>(), new List<VmAddresses.Running>(), new HashSet<Vmid>());
        foreach (var file in guests)
        {
            var conf = file.Text is null ? null : GuestConf.Parse(file.Type, file.Text);
            var (status, problem) = (file.Type is GuestType.Lxc ? lxc : qemu)!.Of(file.Vmid);
            ProcessStat? process = null;
            if (file.Type is GuestType.Lxc && conf is { Template: false })
            {
                enter.Add(new(file.Vmid, status, file.Text!) { IsImage = conf.Entrypoint is not null });
            }
            else if (file.Type is GuestType.Qemu && status is GuestStatus.Running)
            {
                process = starts.ProcessIn(host.At($"/var/run/qemu-server/{file.Vmid}.pid"));
                status = figures?.GetValueOrDefault(file.Vmid)?.Status is "paused" ? GuestStatus.Paused : status;
                if (conf is not null)
                {
                    ask.Add(new(file.Vmid, process, conf));
                }
            }

            looks.Add(new(file, conf, status, problem, process));
            present.Add(file.Vmid);
        }

        await Containers.Look(enter, cancellationToken);
        await Vms.Look(ask, problems, cancellationToken);
        await Systems.Look(ask.Where(Vms.Answers), present, cancellationToken);
        starts.Keep(present);
        var around = new Surroundings(
            ha,
            machine,
            files.Storage is null ? null : StorageCfg.Parse(files.Storage, node),
            files.PciMappings is null ? null : [.. ConfigSection.Parse(files.PciMappings).Where(device => device.IsOn("live-migration-capable")).Select(device => device.Id)],
            UserCfg.Pools(files.Users ?? string.Empty));
        var readable = looks.Where(look => look.Conf is not null).DistinctBy(look => look.File.Vmid)
            .ToDictionary(look => look.File.Vmid, look => new GuestSnapshots(look.File.Type, look.File.Text!, look.Conf));
        var room = Storages.Read(files, node, texts, []) ?? [];
        var confs = looks.Where(look => look.Conf is not null).DistinctBy(look => look.File.Vmid)
            .ToDictionary(look => look.File.Vmid, look => look.Conf!);
        var connected = await peers.AddPeers(
            looks.ConvertAll(look => Describe(look, around)), confs, around.Storages ?? [], Containers.Init, cancellationToken);
        var seen = await protection.AddBackupTargets([.. connected], around.Storages, backupJobs, cancellationToken);
        return await protection.Add(seen, readable, around.Storages, room, cancellationToken);

        RunningSet? Set(GuestType type, Func<RunningSet> find)
        {
            var set = guests.Any(guest => guest.Type == type) ? find() : null;
            if (set?.Problem is { } problem)
            {
                problems.Add(problem);
            }

            return set;
        }
    }

    private GuestSeen Describe(Look look, Surroundings around)
    {
        var (file, conf, status, problem, vm) = look;
        var (ha, machine, storages, movable, pools) = around;
        var (vmid, type) = (file.Vmid, file.Type);
        var isOn = status is GuestStatus.Running or GuestStatus.Paused;
        var process = type is GuestType.Lxc ? Containers.Init(vmid) : vm;
        var seen = new GuestSeen(vmid, type, GuestConf.ShownName(conf?.Name, type, vmid), status, conf?.OsType, null, conf?.Lock, conf?.Template ?? false, null)
        {
            HaManaged = ha.Manages(type, vmid),
            HaState = ha.StateOf(type, vmid),
            HaFailback = ha.BringsBack(type, vmid),
            Pool = pools.GetValueOrDefault(vmid),
            StartedAt = isOn && process is { } one ? starts.Of(vmid, one) : null,
        };
        if (conf is null)
        {
            return seen with { Problem = Joined(file.Problem, problem, "its configuration could not be read") };
        }

        var addresses = !isOn ? null : type is GuestType.Lxc ? Containers.Addresses(vmid) : Vms.Of(vmid);
        return seen with
        {
            Os = type is GuestType.Lxc ? Containers.Os(vmid) : Systems.Of(vmid, conf),
            Cores = conf.Cores ?? (type is GuestType.Lxc && !conf.HasWrongCores ? machine.Cores : null),
            MemoryBytes = conf.MemoryBytes,
            SwapBytes = conf.SwapBytes,
            Disks = conf.Disks,
            Networks = conf.Networks,
            Addresses = addresses,
            PrimaryAddress = addresses is [var first, ..] ? first : isOn ? null : conf.Networks.FirstOrDefault(network => network.Address is not null)?.Address,
            Tags = conf.Tags,
            Unprivileged = conf.Unprivileged,
            OnBoot = conf.OnBoot,
            SmbiosUuid = conf.SmbiosUuid,
            Uid = conf.Uid,
            QemuAgent = conf.QemuAgent,
            Entrypoint = conf.Entrypoint,
            HasNoShell = Containers.HasNoShell(vmid),
            Pinned = conf.Pins.Reason(storages, movable),
            Problem = Joined(
                file.Problem, problem, conf.Problems.Count > 0 ? $"its configuration cannot be understood: {string.Join(", ", conf.Problems)}" : null,
                type is GuestType.Lxc ? Containers.Problem(vmid) : null),
        };
    }

    private DrainSeen? ReadDrain(List<string> problems)
    {
        try
        {
            return new DrainJournal(host).Read().ToReport();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problems.Add(e.Message);
            return null;
        }
    }

    private string Hostname(List<string> problems)
    {
        try
        {
            return PlainText.Of(host.Hostname(), 200);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problems.Add(e.Message);
            return node.Value; // the name it was registered with
        }
    }

    private async Task<string?> PveVersion(List<string> problems, CancellationToken cancellationToken)
    {
        // Another half CPU second of Perl; the answer can only change with dpkg's status file.
        var changed = File.GetLastWriteTimeUtc(host.At("/var/lib/dpkg/status"));
        if (pveVersion is { } known && known.DpkgChanged == changed)
        {
            return known.Text;
        }

        if (await calls.Run("pveversion", [], TimeSpan.FromSeconds(30), 4096, cancellationToken) is not { Problem: null } end)
        {
            problems.Add("the Proxmox VE version is not known: pveversion failed");
            return null;
        }

        var text = PlainText.Of(end.Output.Split((char[]?)null, 2, StringSplitOptions.RemoveEmptyEntries).FirstOrDefault(string.Empty), 200);
        pveVersion = (changed, text);
        return text;
    }

    private static List<string> Shortened(List<string> problems)
    {
        var distinct = problems.Distinct().ToList();
        var shown = distinct.Take(MostProblems).Select(problem => PlainText.Of(problem, 1000)).ToList();
        if (distinct.Count > MostProblems)
        {
            shown.Add($"and {distinct.Count - MostProblems} further problems");
        }

        return shown;
    }

    private static string? Joined(params ReadOnlySpan<string?> parts)
    {
        string? joined = null;
        foreach (var part in parts)
        {
            joined = part is null ? joined : joined is null ? part : $"{joined}; {part}";
        }

        return joined is null ? null : PlainText.Of(joined);
    }

    private const int MostProblems = 200;

    /// <summary>A guest as far as it is known from outside.</summary>
    private sealed record Look(GuestFile File, GuestConf? Conf, GuestStatus Status, string? Problem, ProcessStat? Vm);

    /// <summary>What more there is to know for all guests.</summary>
    private sealed record Surroundings(
        HaFiles Ha, HostSeen Machine, IReadOnlyList<StorageCfg>? Storages, IReadOnlyCollection<string>? MovableDevices, IReadOnlyDictionary<Vmid, string> Pools);
}
