using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.EndToEnd.Tests.Protections;

[Collection(nameof(ProtectionLab))]
public sealed class RollbackTests(ProtectionLab lab)
{
    [Fact]
    public async Task An_update_that_breaks_a_service_is_rolled_back_and_held_and_stops_its_group_alone()
    {
        var (broken, next, other) = (await lab.Guest(), await lab.Guest(), await lab.Guest(breaks: null));
        await lab.AcceptDataLoss(broken, revert: true);
        await lab.Send(HttpMethod.Post, "groups", $$"""
            {"name":"web","filter":"name=='web-{{broken}}'||name=='web-{{next}}'","max_unavailable":1,"stop_after_failures":1}
            """);
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{other}"), row => $"{row["status"]}" is "running", "the guests to run");
        var files = await Files(broken);
        var started = await lab.Send(HttpMethod.Post, "patches",
            $$"""{"agent_ids":["{{broken}}","{{next}}","{{other}}"],"mode":"apply"}""");
        var batch = await lab.Server.Until(
            () => lab.Server.Get($"/api/patches/batches/{started["id"]}"), one => $"{one}".Contains("group-stopped"), "the group to stop");
        var ids = batch["targets"]!.AsArray().Select(one => Task.FromResult($"{one!["operation_id"]}")).ToArray();
        var patch = await lab.Ends(ids[0], "rolled-back");
        await lab.Ends(ids[2], null);

        Assert.Equal("""[{"name":"tcp port 8080","problem":"gone"}]""", patch["evidence"]!["failed"]!.ToJsonString());
        Assert.Empty(patch["evidence"]!["still_failing"]!.AsArray());
        Assert.Contains(patch["packages"]!.AsArray(), one => $"{one!["name"]} {one["from"]} {one["to"]}" is "lab-web 1.18.0 2.0");
        Assert.Equal(files, await Files(broken));
        Assert.Equal(
            [LabCluster.Old, LabCluster.Old, LabCluster.New], await Task.WhenAll(new[] { broken, next, other }.Select(lab.Lab.Versions)));

        Assert.Equal(4, (await lab.Ends(lab.Start(broken), null))["packages_held"]!.AsArray().Count);
        Assert.Equal([$"nanny-{await ids[0]}"], lab.Snapshots(broken));
    }

    [Fact]
    public async Task A_guest_that_clients_could_reach_is_only_rolled_back_by_its_owner_and_only_once()
    {
        var vmid = await lab.Guest();
        await lab.Lab.Inside(vmid, "sh", "-ec", "mkdir -p /opt/orders/logs; : >/opt/orders/logs/audit.log");
        await lab.Break(vmid, "echo order >>/opt/orders/logs/audit.log; kill $(cat /run/web.pid)");

        var update = await lab.Ends(lab.Start(vmid), "probe-failed");

        Assert.Contains("Not rolled back: a rollback ", $"{update["failure"]!["message"]}");
        Assert.Equal("order\n", await lab.Lab.Inside(vmid, "cat", "/opt/orders/logs/audit.log"));

        var point = (await lab.Points(vmid, all => all.Count is 1))[0]!;
        var lastChange = $"{point["last_change"]}";
        var confirmed = new JsonObject { ["agent_id"] = $"{vmid}", ["to"] = $"{point["name"]}", ["last_change"] = lastChange };
        Assert.Contains("is rolled back", await lab.Ctl("rollback", $"{vmid}", "--yes"));
        var (_, refusal) = await lab.Server.Send(HttpMethod.Post, "/api/rollbacks", confirmed);
        Assert.Contains("has already been rolled back", await lab.Ctl("rollback", $"{vmid}", "--yes"));
        Assert.Equal(("already-undone", 1), ($"{refusal!["code"]}", lab.Tasks("vzrollback", vmid)));
    }

    [Fact]
    [Long]
    public async Task A_confirmation_from_before_the_owners_pct_rollback_discards_nothing()
    {
        var vmid = await lab.Guest();
        await lab.Ends(lab.Start(vmid), "probe-failed");
        var point = (await lab.Points(vmid, all => all.Count is 1))[0]!;
        var lastChange = $"{point["last_change"]}";
        var confirmed = new JsonObject { ["agent_id"] = $"{vmid}", ["to"] = $"{point["name"]}", ["last_change"] = lastChange };
        await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken); // Proxmox VE's tasks have whole seconds

        await lab.Pct("rollback", $"{vmid}", $"{point["name"]}");
        await lab.Pct("start", $"{vmid}");
        await lab.Lab.Inside(vmid, "sh", "-ec", "echo order >/opt/orders");
        var (_, answer) = await lab.Server.Send(HttpMethod.Post, "/api/rollbacks", confirmed);

        // The server refuses it once it has the node's next report, and the agent until then.
        if (answer!["code"] is null)
        {
            var ended = await lab.Server.Until(
                () => lab.Server.Get($"/api/operations/{answer["id"]}"), task => task["completed_at"] is not null, "the rollback's end");
            Assert.Equal("guest-changed", $"{ended["failure"]?["code"]}");
        }
        else
        {
            Assert.Equal("already-undone", $"{answer["code"]}");
        }

        Assert.Equal(("order\n", 1), (await lab.Lab.Inside(vmid, "cat", "/opt/orders"), lab.Tasks("vzrollback", vmid)));
    }

    [Fact]
    public async Task Broken_packages_are_rolled_back_while_HA_keeps_away()
    {
        var vmid = await lab.Guest(breaks: "false");
        await lab.AcceptDataLoss(vmid);
        await lab.Lab.Verb("ha", "add", $"{vmid}");
        var (pause, resources) = (lab.State($"pause-{vmid}-rollback-locked"), $"{lab.Lab.RootOf("pve1")}/etc/pve/ha/resources.cfg");
        await File.WriteAllTextAsync(pause, "");
        var id = lab.Start(vmid);
        await lab.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), there => there, "the rollback");
        Assert.Contains("state ignored", await File.ReadAllTextAsync(resources));
        File.Delete(pause);
        Assert.Contains("lab-web is half-configured", $"{(await lab.Ends(id, "rolled-back"))["failure"]}");
        Assert.Contains("state started", await File.ReadAllTextAsync(resources));
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
        await lab.Lab.Verb("ha", "remove", $"{vmid}");
    }

    [Fact]
    public async Task Configured_probes_blame_only_what_was_well_and_data_volumes_go_back_only_by_hand()
    {
        var vmid = await lab.Guest(breaks: null);
        await lab.Lab.Verb("conf", $"{vmid}", "mp0", $"thin:vm-{vmid}-disk-1,mp=/data,backup=0");
        await lab.Put($"{vmid}", """{"revert":false}""");
        Assert.Contains("is saved", await lab.Ctl(
            "protection", "set", $"web-{vmid}", "--probe", "http://shop.invalid:8080/ workers 2", "--probe", "8080", "--probe", "9",
            "--probe", "run grep 8.0.32 /usr/share/lab-db/version"));
        var evidence = (await lab.Ends(lab.Start(vmid), "probe-failed"))["evidence"]!;
        Assert.Equal(["exit code 1", "the text is missing"], evidence["failed"]!.AsArray().Select(one => $"{one!["problem"]}"));
        Assert.StartsWith("the data on mp0 would be rolled back too; a rollback ", $"{evidence["no_rollback"]}");
        Assert.Equal(LabCluster.New, await lab.Lab.Versions(vmid));

        await lab.Points(vmid, all => all.Count is 1);
        Assert.Matches(@"(?s)snapshot is .* old.*/data.*lab-db \(8.0.32.*is rolled back\.", await lab.Ctl("rollback", $"{vmid}", "--yes"));
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
        Assert.Equal(4, (await lab.Server.PatchToEnd($"{vmid}", "dry-run"))["packages_held"]!.AsArray().Count);
    }

    [Fact]
    [Long]
    public async Task A_backup_job_that_comes_just_before_the_command_is_waited_for()
    {
        var vmid = await lab.Guest();
        await lab.AcceptDataLoss(vmid);
        var pause = lab.State($"pause-{vmid}-rollback");
        await File.WriteAllTextAsync(pause, "");
        var id = lab.Start(vmid);
        await lab.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), there => there, "the rollback");
        await lab.Lab.Verb("backup", $"{vmid}", "begin");
        File.Delete(pause);
        var job = $"{lab.Lab.RootOf("pve1")}/var/lib/nannyagent/jobs/{await id}";
        await lab.Server.Until(
            () => Task.FromResult(Directory.GetFiles(job, "rollback-met-lock", SearchOption.AllDirectories)),
            met => met is [_], "the refusal");
        await lab.Lab.Verb("backup", $"{vmid}", "end");
        await lab.Ends(id, "rolled-back");
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
    }

    [Fact]
    [Long]
    public async Task A_rollback_that_dies_on_LVM_thin_leaves_no_volume_and_its_message_has_the_cure()
    {
        var vmid = await lab.Guest();
        await lab.AcceptDataLoss(vmid);
        var pause = lab.State($"pause-{vmid}-rollback-removed");
        await File.WriteAllTextAsync(pause, "");
        var id = lab.Start(vmid);
        await lab.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), there => there, "the rollback");
        await Scripts.Tests.Command.Run("kill", ["-KILL", await File.ReadAllTextAsync($"{pause}.reached")]);
        File.Delete(pause);
        var cure = $"{(await lab.Ends(id, "probe-failed"))["evidence"]!["no_rollback"]}".Split('`')[1];

        await lab.Pct("unlock", $"{vmid}");
        Assert.Contains("no such logical volume", (await Assert.ThrowsAnyAsync<Exception>(() => lab.Pct("start", $"{vmid}"))).Message);
        var snapshot = $"nanny-{await id}";
        var again = await Assert.ThrowsAnyAsync<Exception>(() => lab.Pct("rollback", $"{vmid}", snapshot));
        Assert.Contains("Failed to find logical volume", again.Message);

        foreach (var words in cure.Split(" && ").Select(command => command.Split(' ')))
        {
            await lab.Lab.OnHost("pve1", words[0], words[1..]);
        }

        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
        Assert.DoesNotMatch("lock:|rolling-back", lab.Conf(vmid));
    }

    [Fact]
    [Long] // other tests roll back containers that run
    public async Task A_stopped_container_is_rolled_back_and_stopped_again()
    {
        var vmid = await lab.Guest(breaks: "false");
        await lab.AcceptDataLoss(vmid);
        await lab.Pct("stop", $"{vmid}");
        await lab.Ends(lab.Start(vmid), "container-not-running");
        await lab.Ends(
            lab.Server.StartPatch(new() { ["agent_id"] = $"{vmid}", ["mode"] = "apply", ["start_stopped"] = true }), "rolled-back");
        Assert.Equal("status: stopped\n", await lab.Pct("status", $"{vmid}"));
    }

    [Fact]
    public async Task Behind_a_newer_ZFS_snapshot_a_backup_is_offered_and_restored_beside_the_guest()
    {
        var vmid = await lab.Guest("zfs");
        await lab.AcceptDataLoss(vmid);
        await lab.Lab.OnHost("pve1", "../bin/vzdump", $"{vmid}", "--storage", "nas");
        await lab.Pct("set", $"{vmid}", "--onboot", "1", "--hostname", "files", "--tags", "files");
        await lab.Lab.Inside(vmid, "touch", "/var/tmp/hold");
        var id = lab.Start(vmid);
        await lab.Server.Operation(await id, "running");
        await lab.Pct("snapshot", $"{vmid}", "mine");
        var duringUpdate = DateTimeOffset.UtcNow.AddSeconds(1); // the times of backups have whole seconds
        await lab.Server.Until(() => Task.FromResult(DateTimeOffset.UtcNow), now => now > duringUpdate, "the next second");
        await lab.Lab.OnHost("pve1", "../bin/vzdump", $"{vmid}", "--storage", "pbs");
        await lab.Lab.Inside(vmid, "rm", "/var/tmp/hold");
        var evidence = (await lab.Ends(id, "probe-failed"))["evidence"]!;
        Assert.Equal("ZFS rolls back to the newest snapshot only, which is mine", $"{evidence["no_rollback"]}");

        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["name"]}" is "files", "its new name");
        string[] restore = ["rollback", "files", "--to", $"{evidence["backup"]!["name"]}", "--yes"];
        var (archive, process) = (lab.State($"dump/shared/nas/{Path.GetFileName(restore[3])}"), await lab.Lab.Start(vmid));
        var whole = await File.ReadAllBytesAsync(archive);
        await File.WriteAllTextAsync(archive, "damaged");
        Assert.Contains($"guest {vmid} is untouched", await lab.Ctl(restore));
        Assert.Equal(process, await lab.Lab.Start(vmid));

        await File.WriteAllTextAsync(archive, Encoding.Latin1.GetString(whole).Replace("=> 8080", "=> 8081"), Encoding.Latin1);
        Assert.Contains("guest 100 fails its health checks (port 8080 stopped answering)", await lab.Ctl(restore));
        Assert.Equal("2.0", (await lab.Lab.Versions(vmid))["lab-web"]);

        await File.WriteAllBytesAsync(archive, whole);
        await WriteBackupJob(vmid);
        Assert.Contains("Guest 101 has taken over", await lab.Ctl(restore));
        await WaitForAlert($"backup pbs:backup/vzdump-lxc-{vmid}-");
        await WaitForAlert("pvesh set /cluster/backup/nightly --vmid 101,9000");
        await lab.WriteClusterFile("jobs.cfg", string.Empty);
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(101));
        Assert.Equal("status: stopped\n", await lab.Pct("status", $"{vmid}"));
        Assert.Equal([false, false, true], new[] { vmid, 100, 101 }.Select(one => lab.Conf(one).Split('[')[0].Contains("onboot: 1")));
        Assert.Contains("mine", lab.Snapshots(vmid));

        Assert.Equal(
            ["files;nanny-spare-of-101", $"files;nanny-spare-of-{vmid}", "files"],
            new[] { vmid, 100, 101 }.Select(one => Regex.Match(lab.Conf(one), "tags: (.*)").Groups[1].Value));
        var counted = $"/api/agents?filter={Uri.EscapeDataString("name=='files'&&replaced_by==null")}";
        await lab.Server.Until(
            () => lab.Server.Get(counted), rows => rows.AsArray() is [{ } row] && $"{row["proxmox_vmid"]}" is "101", "the host's report");
        Assert.EndsWith("-lxc-101", $"{(await lab.Server.Get("/api/agents/files"))["id"]}");
        Assert.Contains("is a spare guest", await lab.Ctl("rollback", $"{vmid}", "--to", restore[3], "--yes"));
        Assert.Equal(1, (int)(await lab.Send(HttpMethod.Post, "groups", """{"name":"files","tags":["files"]}"""))["members"]!);
        var batch = await lab.Send(HttpMethod.Post, "patches", """{"filter":"tags=='files'","mode":"dry-run","start_stopped":true}""");
        Assert.EndsWith("-lxc-101", $"{Assert.Single(batch["targets"]!.AsArray())!["agent_id"]}");
    }

    [Fact]
    [Long]
    public async Task A_restore_waits_for_a_backup_job_that_reaches_the_old_guest_before_it_is_stopped()
    {
        var vmid = await lab.Guest(breaks: null);
        var backup = (await lab.Ends(lab.Start(vmid, """{"method":"backup","storage":"nas"}"""), null))["evidence"]!["backup"]!;
        var pause = lab.State($"pause-{vmid}-shutdown");
        await File.WriteAllTextAsync(pause, "");
        var restore = lab.Ctl("rollback", $"{vmid}", "--to", $"{backup["name"]}", "--yes");
        await lab.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), there => there, "the shutdown");
        var shutdown = $"/proc/{await File.ReadAllTextAsync($"{pause}.reached")}";
        await lab.Lab.Verb("backup", $"{vmid}", "begin");
        File.Delete(pause);
        await lab.Server.Until(() => Task.FromResult(Directory.Exists(shutdown)), runs => !runs, "its refusal");
        await lab.Lab.Verb("backup", $"{vmid}", "end");

        var said = await restore;
        Assert.Contains("has taken over", said);
        await lab.Lab.Verb("destroy", Regex.Match(said, @"Guest (\d+) has taken").Groups[1].Value);
    }

    [Fact]
    [Long]
    public async Task A_thin_volume_needs_space_for_its_content_and_a_shortage_is_shown_before_the_restore()
    {
        var vmid = await lab.Guest(breaks: null);
        await lab.Lab.Verb("conf", $"{vmid}", "rootfs", $"thin:vm-{vmid}-disk-0,size=90G"); // the pool has 63 GiB free
        var storages = await File.ReadAllTextAsync($"{lab.Lab.RootOf("pve1")}/etc/pve/storage.cfg");
        await lab.WriteClusterFile("storage.cfg", $"{storages}\nnfs: logs\n\tpath /mnt/pve/logs\n\tcontent backup\n");
        Directory.CreateDirectory($"{lab.Lab.RootOf("pve1")}/mnt/pve/logs/dump");
        var backup = (await lab.Ends(lab.Start(vmid, """{"method":"backup","storage":"logs"}"""), null))["evidence"]!["backup"]!;

        var said = await lab.Ctl("rollback", $"{vmid}", "--to", $"{backup["name"]}", "--yes");

        await lab.WriteClusterFile("storage.cfg", storages);
        Assert.Contains("has taken over", said);
        await lab.Lab.Verb("destroy", Regex.Match(said, @"Guest (\d+) has taken").Groups[1].Value);

        var crowded = await lab.Guest("bursting", breaks: null);
        await lab.Ends(lab.Start(crowded, """{"method":"backup","storage":"nas"}"""), null);
        var restore = await lab.Server.Until(
            async () => (await lab.Server.Get($"/api/agents/{crowded}/undo"))["ways"]!.AsArray().Last()!,
            way => way["obstacle"] is not null, "the host to report the guest's new storage");
        Assert.StartsWith("Storage bursting has 3", $"{restore["obstacle"]}");
    }

    [Fact]
    public async Task A_VM_is_rolled_back_through_its_guest_agent()
    {
        await Vm(201, """{"agentless_vm":true,"platform_family":"debian"}""");
        await lab.BreakVm(201);
        await lab.AcceptDataLoss(201);
        await lab.Ends(lab.Start(201, """{"memory":true}"""), "rolled-back");
        Assert.Equal(LabCluster.Old, await lab.Lab.VmVersions(201));
        Assert.Contains("vmstate: ", lab.Conf(201));

        await lab.OfferUpdateInVm(201);
        const string PassedThrough = "/dev/disk/by-id/X,backup=0,size=8T";
        await lab.Lab.Verb("conf", "201", "scsi1", PassedThrough);
        await WriteBackupJob(201);
        await lab.Ends(lab.Start(201, """{"method":"backup","storage":"nas"}"""), null);
        var backup = (await lab.Points(201, all => all.Count is 2)).AsArray().Single(one => $"{one!["kind"]}" is "backup")!;
        var output = await lab.Ctl("rollback", "201", "--to", $"{backup["name"]}", "--yes", "--move-backup-jobs");
        var number = Regex.Match(output, @"Guest (\d+) has taken").Groups[1].Value;
        Assert.True(number is not "", output);
        Assert.Contains($"vmid {number},9000", await File.ReadAllTextAsync($"{lab.Lab.RootOf("pve1")}/etc/pve/jobs.cfg"));
        await lab.WriteClusterFile("jobs.cfg", string.Empty);
        Assert.Contains($"scsi1: {PassedThrough}", await lab.Lab.OnHost("pve1", "qm", "config", number));
        Assert.Contains("uuid=5f0f2b1e", await lab.Lab.OnHost("pve1", "qm", "config", number));
        Assert.DoesNotContain("uuid=5f0f2b1e", await lab.Lab.OnHost("pve1", "qm", "config", "201"));
        await lab.Lab.Verb("destroy", number);
    }

    // The machine only stands for the VM's inside: the rollback does not reach its files, so the unit still fails afterwards.
    [Fact]
    [Long] // UpdateWatchTests of the scenarios has such a VM
    public async Task A_VMs_own_agent_finds_a_failed_unit_and_its_host_rolls_it_back_though_the_server_is_killed()
    {
        Cluster.NeedContainers();
        await using var machine = await SystemdMachine.Boot(lab.Server.Url);
        await machine.Write(
            "/etc/systemd/system/shop.service", "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=default.target\n");
        await machine.Install(new("shop", "1.0"));
        await machine.Publish(new("shop", "2.0") { PostInstall = "systemctl kill -s KILL shop" });
        await machine.HideNetworkCards();
        await machine.Register(lab.Server);
        await machine.Succeed("systemctl enable --now shop nannyagent");
        var row = await lab.Server.Ready("systemd-01");
        await Vm(202, $$"""{"vm_agent":"{{row["id"]}}"}""");

        await lab.AcceptDataLoss(202);
        var pause = lab.State("pause-202-rollback-locked");
        await File.WriteAllTextAsync(pause, "");
        var id = lab.Start(202);
        await lab.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), there => there, "the rollback");
        await lab.Server.Restart(() => Task.Run(() => File.Delete(pause)));
        var evidence = (await lab.Ends(id, "rolled-back"))["evidence"]!;
        Assert.Contains("""{"name":"unit shop.service","problem":"failed: signal"}""", evidence["failed"]!.ToJsonString());
        Assert.Contains("unit shop.service", $"{evidence["still_failing"]}");
        Assert.Equal((1, 1), (lab.Tasks("qmsnapshot", 202), lab.Tasks("qmrollback", 202)));

        // The lab's rollback does not reach this machine, so the unit fails just the same: that clears the update.
        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => !$"{holds}".Contains("\"shop\""), "no hold");
        await lab.Server.Until(() => lab.Server.Get("/api/agents/202/aftercare"), care => $"{care["state"]}" is "worse", "the mark");
        Assert.Empty(PatchingTests.Texts((await lab.Ends(lab.Start(202), null))["exclusions"]));
        await lab.Server.Until(() => Task.FromResult(lab.Snapshots(202)), all => all.Length is 1, "the needless snapshot to go");
    }

    [Fact]
    public async Task A_host_lists_its_old_versions_and_pins_its_last_good_kernel_when_the_new_one_does_not_come_up()
    {
        Cluster.NeedContainers();
        await lab.Lab.Register("pve2", lab.Server);
        lab.Lab.StartAgent("pve2");
        var host = await lab.Server.Until(() => lab.Server.Get("/api/agents/pve2"), one => one["kernel"] is not null, "its report");
        var plan = await lab.Send(HttpMethod.Post, "clusters/lab/campaigns/plan", """{"mode":"apply","nodes":["pve2"]}""");
        Assert.Equal($"{host["kernel"]}", $"{plan["nodes"]![0]!["fallback_kernel"]}");
        Assert.Contains("proxmox-ve=9.3.0", PatchingTests.Texts((await lab.Server.PatchToEnd("pve2", "apply"))["previous_versions"]));

        await lab.Lab.Verb("reboot-as", "pve2", "old-kernel");
        var id = (await lab.Send(HttpMethod.Post, "reboots", """{"agent_id":"pve2","force":true}"""))["id"];
        var ended =
            await lab.Server.Until(() => lab.Server.Get($"/api/reboots/{id}"), one => one["completed_at"] is not null, "its return");
        Assert.Equal("wrong-kernel", $"{ended["failure"]?["code"]}");
        Assert.Equal($"{host["kernel"]}\n", await File.ReadAllTextAsync($"{lab.Lab.RootOf("pve2")}/etc/kernel/next-boot-pin"));
    }

    private Task WriteBackupJob(int vmid) => lab.WriteClusterFile(
        "jobs.cfg", $"vzdump: nightly\n\tschedule {DateTime.UtcNow.AddHours(12):HH:mm}\n\tstorage nas\n\tvmid {vmid},9000\n");

    private async Task WaitForAlert(string text) =>
        await lab.Server.Until(() => lab.Server.Get("/api/alerts"), alerts => $"{alerts}".Contains(text, StringComparison.Ordinal), text);

    private async Task Vm(int vmid, string settings)
    {
        Cluster.NeedContainers();
        await lab.Lab.Verb("conf", $"{vmid}", "scsi0", $"local:{vmid}/vm-{vmid}-disk-0.qcow2,size=8G");
        await lab.Lab.Verb("vm", $"{vmid}", "on");
        await lab.Server.PatchAgent($"{vmid}", settings);
    }

    private Task<string> Files(int vmid) =>
        lab.Lab.Inside(vmid, "sh", "-c", "find /etc/lab-* /usr/share/lab-* /var/lib/dpkg/status -type f | sort | xargs sha256sum");
}
