using System.Text.Json.Nodes;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.RealCeph;

/// <summary>A lab's real Ceph as a whole: its first start, and the client that judges what is done to it.</summary>
internal sealed class CephCluster(LabDirectory directory, LabPlan plan)
{
    /// <summary>The <c>fsid</c> of every lab's Ceph.</summary>
    public const string Id = "00000000-1111-2222-3333-444444444444";

    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    private readonly CephSystem system = new(directory);
    private readonly CephServices services = new(directory, plan);

    private string ClientFile => $"{directory.Ceph}/client";

    /// <summary>Makes the cluster where it is not made yet, and starts what does not run.</summary>
    /// <param name="layers">The Debian with Ceph, as overlayfs takes it.</param>
    public void Up(string layers)
    {
        var isNew = !File.Exists(directory.CephMadeMark);
        if (isNew && Directory.Exists(directory.Ceph))
        {
            services.Stop(services.All, isClean: false);
            system.KillAll();
            Directory.Delete(directory.Ceph, recursive: true);
        }

        if (!system.IsRunning) { system.Start(layers, Of("mon").Select(monitor => monitor.Host.Ip)); }
        if (isNew) { Make(); }
        foreach (var daemon in services.All) { services.Start(daemon); }
        if (isNew) { Await("to be healthy", IsHealthy); }
        if (RunningProcess.Read(ClientFile) is null)
        {
            RunningProcess.Write(ClientFile, system.Spawn("client", "python3", "/lab/client.py", "run"));
        }

        Await("to take its client's first writes", () => HasWritten("rados") && HasWritten("cephfs"));
        LabDirectory.Replace(directory.CephMadeMark, "");
    }

    /// <summary>Prints what came of the client's writes; true when it was not harmed.</summary>
    public bool Judge(TextWriter output)
    {
        if (RunningProcess.Read(ClientFile) is null) { throw new LabFailure($"Ceph's client has ended: see {directory.Ceph}/client.out"); }
        var verdict = system.Try("python3", "/lab/client.py", "judge");
        output.Write(verdict.StandardOutput + verdict.StandardError);
        return verdict.ExitCode is 0;
    }

    /// <summary>Each start and stop of a daemon, and each change that the client saw, by their times.</summary>
    public IEnumerable<string> Log() =>
        Processes.Lines(services.LogFile).Concat(Processes.Lines($"{system.Shared}/seen.log"))
            .OrderBy(line => line.Split(' ')[0], StringComparer.Ordinal);

    private void Make()
    {
        File.WriteAllText($"{system.Shared}/ceph.conf", Conf());
        File.WriteAllText($"{system.Shared}/client.py", Resource.Text("ceph/client.py"));
        var addresses = Of("mon").SelectMany(monitor => new[] { "--addv", monitor.Id, $"[v2:{monitor.Host.Ip}:3300]" });
        system.Must(["monmaptool", "--create", "--fsid", Id, "--set-min-mon-release", "reef", .. addresses, "/lab/monmap"]);
        system.Must(["mkdir", "-p", .. services.All.Select(daemon => daemon.Folder)]);
        foreach (var monitor in Of("mon"))
        {
            services.ReplaceLibrary(monitor.Host.Name);
            system.Must("ceph-mon", "--mkfs", "-i", monitor.Id, "--monmap", "/lab/monmap");
            services.Start(monitor);
        }

        Parallel.ForEach(Of("osd"), osd =>
        {
            var uuid = $"{Guid.NewGuid()}";
            system.Must("ceph-osd", "--mkfs", "--no-mon-config", "-i", osd.Id, "--osd-uuid", uuid);
            Ceph("osd", "new", uuid, osd.Id);
            services.Start(osd);
        });
        MakePools();
    }

    private void MakePools()
    {
        // The manager would make its own at some later time, and until that is ready no OSD may stop.
        Ceph("osd", "pool", "create", ".mgr", "1", "--yes-i-really-mean-it");
        Ceph("osd", "pool", "application", "enable", ".mgr", "mgr");
        foreach (var pool in new[] { "vms", "cephfs_data", "cephfs_metadata" }) { Ceph("osd", "pool", "create", pool, "4"); }
        Ceph("osd", "pool", "application", "enable", "vms", "rbd");
        Ceph("fs", "new", "cephfs", "cephfs_metadata", "cephfs_data");
        if (plan.Ceph! is { Size: 3, MinSize: 2 }) { return; }
        var size = Math.Min(plan.Ceph!.Size, Of("mon").Count);
        Ceph("osd", "pool", "set", "vms", "size", $"{size}", "--yes-i-really-mean-it");
        Ceph("osd", "pool", "set", "vms", "min_size", $"{Math.Min(plan.Ceph.MinSize, size)}");
    }

    private bool IsHealthy()
    {
        var status = JsonNode.Parse(Ceph("status", "--format", "json"))!;
        var (files, groups) = (status["fsmap"]!, status["pgmap"]!);
        return (string?)status["health"]!["status"] is "HEALTH_OK"
            && (int)status["osdmap"]!["num_up_osds"]! == Of("osd").Count
            && (int)status["mgrmap"]!["num_standbys"]! == Of("mgr").Count - 1
            && (int)files["up:standby"]! == Of("mds").Count - 1
            && groups["pgs_by_state"] is JsonArray and [var only] && (string?)only!["state_name"] is "active+clean";
    }

    private bool HasWritten(string store) =>
        Processes.Lines($"{system.Shared}/{store}.log").Any(line => line.Contains(" done ", StringComparison.Ordinal));

    private void Await(string what, Func<bool> isThere)
    {
        for (var began = Environment.TickCount64; !isThere(); Thread.Sleep(1000))
        {
            if (Environment.TickCount64 - began < StartLimit.TotalMilliseconds) { continue; }
            throw new LabFailure($"Ceph was given {StartLimit.TotalMinutes} minutes {what}:\n{Ceph("status")}");
        }
    }

    private string Ceph(params string[] words) => system.Must(["timeout", "120", "ceph", .. words]);

    private List<CephDaemon> Of(string kind) => [.. services.All.Where(daemon => daemon.Kind == kind)];

    /// <summary>The times after which Ceph takes a daemon for dead are its own.</summary>
    private string Conf() => $"""
        [global]
        fsid = {Id}
        mon_host = {string.Join(',', Of("mon").Select(monitor => $"v2:{monitor.Host.Ip}:3300"))}
        ms_bind_msgr1 = false
        ms_async_op_threads = 1
        auth_cluster_required = none
        auth_service_required = none
        auth_client_required = none
        auth_allow_insecure_global_id_reclaim = false
        mgr_initial_modules = crash
        mon_allow_pool_size_one = true
        mon_warn_on_pool_no_redundancy = false
        mon_warn_older_version_delay = 0
        mon_data_avail_warn = 1
        mon_data_avail_crit = 0
        # One stall of a busy machine would leave these warnings for minutes, or for a day.
        mon_clock_drift_allowed = 4
        mon_warn_on_slow_ping_time = 60000
        bluestore_slow_ops_warn_threshold = 1000
        bdev_stalled_read_warn_threshold = 1000
        paxos_propose_interval = 0.1
        bluestore_block_size = 2147483648
        osd_op_queue = wpq
        osd_recovery_sleep_hdd = 0
        osd_pool_default_size = {Math.Min(3, Of("mon").Count)}
        osd_pool_default_pg_autoscale_mode = off

        """;
}
