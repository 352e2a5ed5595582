using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>
/// Machines with an agent of their own, from the first check to "fine". Agent, server, systemd and apt are real. Of the Backup Server there
/// is only what the agent reads: its package, its repository, its kernels and its list of tasks.
/// </summary>
[Collection(nameof(Cluster))]
public sealed class OwnAgentTests(Cluster cluster)
{
    private const string Tasks = "/var/log/proxmox-backup/tasks";

    [Fact]
    public async Task A_Backup_Server_goes_from_its_first_check_to_fine_and_is_not_restarted_under_a_backup()
    {
        Cluster.NeedContainers();
        await using var machine = await SystemdMachine.Boot(cluster.Server.Url);
        await machine.Install(new("proxmox-backup-server", "4.0.9-1"));
        await machine.Publish(new("proxmox-backup-server", "4.1.0-1"));

        // The repository moves to where Proxmox has it. A newer kernel is installed, and the one that runs is pinned.
        await machine.Succeed($$"""
            set -e
            mv /srv/repo /srv/pbs
            cd /srv/pbs
            list=pbs-no-subscription/binary-$(dpkg --print-architecture)/Packages
            mkdir -p dists/trixie/${list%/*} {{Tasks}} /etc/kernel
            mv Packages dists/trixie/$list
            sed "s|^Origin:.*|Origin: Proxmox\nCodename: trixie\nComponents: pbs-no-subscription|" Release >dists/trixie/Release
            sed -i "s| Packages$| $list|" dists/trixie/Release
            sed -i 's|file:/srv/repo ./|file:/srv/pbs trixie pbs-no-subscription|' /etc/apt/sources.list
            touch /boot/vmlinuz-99.$(uname -r)
            uname -r >/etc/kernel/proxmox-boot-pin
            """);
        var id = await Connect(machine, "backup-01");
        if ((string?)(await cluster.Agent(id))["facets"]!["release"]!["state"] is not "fine")
        {
            // One day this release ends, or the table is too old to say. A Backup Server has no SUPPORT_END.
            await cluster.Server.PatchAgent(id, """{"paid_support_until":"2099-12-31"}""");
        }

        var row = await FromFirstCheckToFine(machine, id);
        Assert.Contains("Proxmox Backup Server 4", row["facets"]!["release"]!.ToJsonString(), StringComparison.Ordinal);

        // The first process stands for the daemon. No report has named this task yet.
        await machine.Succeed($"""
            started=$(cut -d ' ' -f 22 /proc/1/stat)
            printf 'UPID:backup-01:00000001:%08X:00000000:69500000:backup:store:root@pam:\n' $started >{Tasks}/active
            """);
        var (status, refusal) = await cluster.Server.Send(HttpMethod.Post, "/api/reboots", new JsonObject { ["agent_id"] = id });
        Assert.Equal((409, "cluster-not-ready"), (status, (string?)refusal!["code"]));
        var gate = Assert.Single(refusal["gates"]!.AsArray())!;
        Assert.Equal(
            ("backup-server", "The Backup Server backup-01 is busy: backup of store by root@pam."),
            ((string?)gate["name"], (string?)gate["reason"]));
    }

    [Fact]
    [Long]
    public async Task A_VM_with_an_agent_goes_from_its_first_check_to_fine()
    {
        Cluster.NeedContainers();
        await using var machine = await SystemdMachine.Boot(cluster.Server.Url);
        await machine.Install(new("shop", "1.0"));
        await machine.Publish(new("shop", "2.0"));
        await machine.Succeed("echo SUPPORT_END=2999-01-01 >>/etc/os-release");
        var id = await Connect(machine, "shop-01");
        await cluster.Server.PatchAgent("qemu-200", $$"""{"vm_agent":"{{id}}"}""");
        try
        {
            var row = await FromFirstCheckToFine(machine, id);
            Assert.Equal(("vm", "200"), ((string?)row["proxmox_role"], (string?)row["proxmox_vmid"]));
        }
        finally
        {
            await cluster.Server.PatchAgent("qemu-200", """{"vm_agent":null}""");
        }
    }

    // A container has no kernel of its own: the image of the one that runs is only a name.
    private async Task<string> Connect(SystemdMachine machine, string name)
    {
        await machine.Succeed($"echo {name} >/etc/hostname; touch /boot/vmlinuz-$(uname -r)");
        await machine.Register(cluster.Server);
        await machine.Succeed("systemctl start nannyagent");
        return (string)(await machine.WithJournal(cluster.Server.Ready(name)))["id"]!;
    }

    private async Task<JsonNode> FromFirstCheckToFine(SystemdMachine machine, string id)
    {
        await Patch(machine, id, "dry-run");
        var pending = await Row(machine, id, row => (string?)row["update_status"] is "pending", "its update to be listed");
        Assert.Equal((1, "needs-work"), ((int?)pending["pending_updates"], (string?)pending["verdict"]));

        await Patch(machine, id, "apply");

        // Whether it needs a restart is the agent's word again with its first report after the update.
        var fine = await Row(machine, id, row => (string?)row["verdict"] is "fine" && row["reboot_required"] is not null, "it to be fine");
        Assert.Equal(
            ("up-to-date", 0, false), ((string?)fine["update_status"], (int?)fine["pending_updates"], (bool?)fine["reboot_required"]));
        Assert.All(["packages", "restart", "release"], facet => Assert.Equal("fine", (string?)fine["facets"]![facet]!["state"]));
        var report = await cluster.Server.Get($"/api/compliance?machine={id}");
        Assert.Equal("compliant", (string?)Assert.Single(report["machines"]!.AsArray())!["status"]);
        return fine;
    }

    private async Task Patch(SystemdMachine machine, string id, string mode)
    {
        // The machine shares the test's network, so health checks would miss the ports that other tests close.
        var task = await (mode is "apply" ? cluster.Server.StartUnprotected(id) : cluster.Server.StartPatch(id, mode));
        var operation = await machine.WithJournal(cluster.Server.Operation(task, "succeeded", "failed", "interrupted"));
        Assert.True((string?)operation["status"] is "succeeded", operation.ToJsonString());
    }

    private Task<JsonNode> Row(SystemdMachine machine, string id, Func<JsonNode, bool> isThere, string waitedFor) =>
        machine.WithJournal(cluster.Server.Until(() => cluster.Agent(id), isThere, waitedFor));
}
