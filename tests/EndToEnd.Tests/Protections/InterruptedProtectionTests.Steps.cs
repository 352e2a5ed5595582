using System.Text.Json;
using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

// The same for an update in stages, with commands before and after it.
public sealed partial class InterruptedProtectionTests
{
    // Notes a step in the guest, so a rollback takes the later notes away. It waits once where there is a file /hold-STEP.
    private const string Step = """
        echo "$1" >>/trace
        if mv "/hold-$1" /held 2>/dev/null; then while [ -e /held ]; do sleep 0.1; done; fi
        """;

    private const string Staged = """
        #!/bin/sh
        echo 'nanny-patch: started' >&2
        sh /step "$NANNY_STAGE"
        effect=nothing
        if [ "$NANNY_STAGE" = install ]; then
            effect=changed
            [ ! -e /bad ] || kill "$(cat /run/web.pid)"
        fi
        printf '{"mode":"apply","packages":[{"name":"staged:shop/web","to":"2","security":false}],"kept_back":[],"held":[],'
        printf '"removed":[],"failed":[],"effect":"%s"}\n' $effect
        """;

    private const string Around =
        """{"allow_commands":true,"before":{"command":"sh /step before"},"after":{"command":"sh /step $NANNY_RESULT"}}""";
    private const string Good = "fetch before install succeeded tidy";
    private const string Undone = "fetch before rolled-back";

    // The snapshot is last: a host makes one at a time.
    private static readonly StepRow[] Steps =
    [
        new("fetch", Good, AfterPowerCut: $"fetch {Good}"),
        new("before", Good, AfterPowerCut: "fetch before failed"),
        new("install", Good, AfterPowerCut: Undone),
        new("succeeded", Good, AfterPowerCut: "fetch before install succeeded succeeded tidy"),
        new("tidy", Good, AfterPowerCut: $"{Good} tidy"),
        new("rolled-back", Undone, AfterPowerCut: $"{Undone} rolled-back"),
        new("snapshot-locked", Good, AfterPowerCut: Good),
    ];

    [Theory]
    [Long]
    [InlineData("power")]
    [InlineData("agent")]
    [InlineData("server")]
    public async Task Whatever_dies_in_a_stage_or_command_the_one_before_runs_once_and_the_one_after_runs(string victim)
    {
        var script = new { name = "staged-update.sh", os_id = "staged", content = Staged };
        await lab.Send(HttpMethod.Post, "scripts", JsonSerializer.Serialize(script));
        var held = new List<Task<(StepRow Row, int Vmid, Task<string> Id)>>();
        foreach (var row in Steps)
        {
            await (row == Steps[^1] ? Task.WhenAll(held) : Task.CompletedTask);
            held.Add(HoldStep(row, await GuestWithCommands()));
        }

        var all = await Task.WhenAll(held);
        await Kill(victim, async () =>
        {
            Array.ForEach(Directory.GetFiles(lab.State(""), "pause-*"), File.Delete);
            await Task.WhenAll(all.Where(_ => victim is not "power").Select(one => lab.Lab.Inside(one.Vmid, "rm", "-f", "/held")));
        });
        foreach (var (row, vmid, id) in all)
        {
            var trace = victim is "power" ? row.AfterPowerCut : row.Trace;
            var failure = trace.Split(' ')[^1] switch { "failed" => "command-before-failed", "rolled-back" => "rolled-back", _ => null };
            await lab.Ends(id, failure);
            Assert.Equal((row.Step, trace), (row.Step, await TraceOf(vmid)));
            Assert.DoesNotMatch("lock:|snapstate|rolling-back", lab.Conf(vmid));
        }

        await lab.Server.Send(HttpMethod.Delete, "/api/scripts/staged-update.sh");
    }

    [Fact]
    [Long]
    public async Task Commands_run_around_packages_when_the_snapshot_fails_and_after_a_rollback_by_hand()
    {
        var full = await GuestWithCommands("local");
        await lab.Ends(lab.Start(full), "no-protection");
        Assert.Equal("before failed", await TraceOf(full));

        var vmid = await GuestWithCommands();
        var ended = await lab.Ends(lab.Start(vmid), null);
        Assert.Equal("before succeeded", await TraceOf(vmid));
        Assert.Equal(["before", "after"], ended["commands"]!.AsArray().Select(run => $"{run!["when"]}"));
        Assert.DoesNotContain("sh /step", $"{ended}");

        await lab.Points(vmid, points => points.Count is 1);
        await lab.Ctl("rollback", $"{vmid}", "--yes");
        Assert.Equal("before rolled-back", await TraceOf(vmid));

        await lab.Send(HttpMethod.Put, $"guest-settings/{vmid}", Around.Replace("true", "false", StringComparison.Ordinal));
        var (_, refused) = await lab.Server.Send(
            HttpMethod.Post, "/api/patches", new JsonObject { ["agent_id"] = $"{vmid}", ["mode"] = "apply" });
        Assert.Contains("commands-not-allowed", $"{refused}");
        await lab.Server.PatchToEnd($"{vmid}", "dry-run");
        Assert.Equal("before rolled-back", await TraceOf(vmid));
    }

    [Fact]
    [Long]
    public async Task A_stopped_guest_stays_stopped_after_a_rollback_by_hand_which_warns_of_the_command_after()
    {
        var vmid = await GuestWithCommands();
        await lab.Ends(lab.Start(vmid), null);
        await lab.Points(vmid, points => points.Count is 1);
        await lab.Pct("stop", $"{vmid}");

        Assert.Contains("the command after it has not run", await lab.Ctl("rollback", $"{vmid}", "--yes"));

        Assert.Contains("stopped", await lab.Pct("status", $"{vmid}"));
        await lab.Pct("start", $"{vmid}");
        Assert.Equal("before", await TraceOf(vmid));
    }

    [Fact]
    [Long]
    public async Task Commands_run_in_a_VM_through_its_guest_agent_and_after_its_rollback()
    {
        Cluster.NeedContainers();
        await lab.Lab.Verb("conf", "203", "scsi0", "thin:vm-203-disk-0,size=4G");
        await lab.Lab.Verb("conf", "203", "agent", "1");
        await lab.Lab.Verb("vm", "203", "on");
        await lab.Server.PatchAgent("203", """{"agentless_vm":true,"platform_family":"debian"}""");
        await InVm("printf %s \"$1\" >/step", Step);
        await lab.BreakVm(203);
        await lab.Send(HttpMethod.Put, "guest-settings/203", Around);
        await lab.Put("203", """{"rollback":"with-data","revert":false}""");
        await lab.Server.Client.PostAsync("/api/agents/203/discover", content: null);
        await lab.Server.Until(
            () => lab.Server.Send(HttpMethod.Post, "/api/patches", new JsonObject { ["agent_id"] = "203", ["mode"] = "dry-run" }),
            answer => answer.Status < 300, "its guest agent to be known");

        var ended = await lab.Ends(lab.Start(203), "rolled-back");

        Assert.Equal(["before", "after", "after-rollback"], ended["commands"]!.AsArray().Select(run => $"{run!["when"]}"));
        Assert.Contains("before rolled-back ", await InVm("tr '\\n' ' ' </trace", string.Empty));

        Task<string> InVm(string script, string argument) =>
            lab.Lab.OnHost("pve1", "qm", "guest", "exec", "203", "--", "sh", "-ec", script, "sh", argument);
    }

    // The machine only stands for the VM's inside: the rollback does not reach its files, so its trace has all steps.
    [Fact]
    [Long]
    public async Task A_VMs_own_agent_runs_the_command_before_its_hosts_snapshot_though_the_server_is_killed()
    {
        Cluster.NeedContainers();
        await using var machine = await SystemdMachine.Boot(lab.Server.Url);
        await machine.Write("/step", Step);
        const string Unit = "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=default.target\n";
        await machine.Write("/etc/systemd/system/shop.service", Unit);
        await machine.Install(new("shop", "1.0"));
        await machine.Publish(new("shop", "2.0") { PostInstall = "systemctl kill -s KILL shop" });
        await machine.Succeed("echo systemd-04 >/etc/hostname; hostname systemd-04");
        await machine.HideNetworkCards();
        await machine.Register(lab.Server);
        await machine.Succeed("printf '\\nupdate_commands: true\\n' >>/etc/nannyagent/config.yml; systemctl enable --now shop nannyagent");
        var row = await lab.Server.Ready("systemd-04");
        await lab.Lab.Verb("conf", "204", "scsi0", "thin:vm-204-disk-0,size=4G");
        await lab.Lab.Verb("vm", "204", "on");
        await lab.Server.PatchAgent("204", $$"""{"vm_agent":"{{row["id"]}}"}""");
        await lab.Send(HttpMethod.Put, "guest-settings/204", Around);
        await lab.Put("204", """{"rollback":"with-data","revert":false}""");

        var pause = lab.State("pause-204-snapshot-locked");
        await File.WriteAllTextAsync(pause, "");
        var id = lab.Start(204);
        await lab.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), there => there, "the snapshot");
        await machine.Succeed("[ \"$(cat /trace)\" = before ]");
        await lab.Server.Restart(() => Task.Run(() => File.Delete(pause)));

        var ended = await lab.Ends(id, "rolled-back");
        Assert.Equal(["before", "after", "after-rollback"], ended["commands"]!.AsArray().Select(run => $"{run!["when"]}"));
        await machine.Succeed("[ \"$(xargs </trace)\" = 'before succeeded rolled-back' ]");
    }

    private async Task<string> TraceOf(int vmid) => (await lab.Lab.Inside(vmid, "cat", "/trace")).Trim().Replace('\n', ' ');

    private async Task<int> GuestWithCommands(string storage = "thin")
    {
        var vmid = await lab.Guest(storage, breaks: null);
        await lab.Lab.Inside(vmid, "sh", "-ec", "printf %s \"$1\" >/step", "sh", Step);
        await lab.Send(HttpMethod.Put, $"guest-settings/{vmid}", Around);
        await lab.Put($"{vmid}", """{"rollback":"with-data"}""");
        return vmid;
    }

    private async Task<(StepRow, int, Task<string>)> HoldStep(StepRow row, int vmid)
    {
        var pause = lab.State($"pause-{vmid}-{row.Step}");
        var isInside = row.Step is not "snapshot-locked";
        await lab.Lab.Inside(vmid, "touch", $"/hold-{row.Step}", row.Trace is Undone ? "/bad" : "/good");
        await (isInside ? Task.CompletedTask : File.WriteAllTextAsync(pause, ""));
        var id = lab.Server.StartPatch(new() { ["agent_id"] = $"{vmid}", ["mode"] = "apply", ["source"] = "staged" });
        await id;

        await lab.Server.Until(() => isInside ? IsHeld(vmid) : Task.FromResult(File.Exists($"{pause}.reached")), yes => yes, row.Step);
        return (row, vmid, id);
    }

    // The guest is stopped for a moment of its rollback, so pct may fail.
    private async Task<bool> IsHeld(int vmid)
    {
        var pct = CliWrap.Cli.Wrap($"{lab.Lab.RootOf("pve1")}/usr/sbin/pct")
            .WithArguments(["exec", $"{vmid}", "--", "test", "-e", "/held"]);
        return (await pct.WithValidation(CliWrap.CommandResultValidation.None).ExecuteAsync()).IsSuccess;
    }

    private sealed record StepRow(string Step, string Trace, string AfterPowerCut);
}
