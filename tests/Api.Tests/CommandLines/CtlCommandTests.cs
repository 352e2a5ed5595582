using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary><c>nannyctl</c> as a process, for what a person does with machines in a day.</summary>
[NotQuick]
public sealed class CtlCommandTests(SharedServer shared) : IDisposable
{
    private readonly DataDirectory config = new();

    public void Dispose() => config.Dispose();

    [Fact]
    public async Task A_host_is_replaced_checked_restarted_revoked_and_forgotten()
    {
        var (name, web) = ($"pve{Some.Vmid()}", Some.Container());
        await using var old = await HostPeer.Register(shared.Admin, Some.Cluster(), name);
        await old.ConnectWith(shared.Server.Url);
        await old.FallSilent(shared.Admin);
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster(), name);
        await host.ConnectWith(shared.Server.Url, web);
        Assert.Equal((0, $"{name} of {old.ClusterName} is replaced."), await Ctl("host", "replace", name, "--yes"));

        var check = Ctl("check", web.Name);
        await host.Report(Some.Success(await host.TakePatch(web, "dry-run")));
        var restart = Ctl("restart", web.Name, "--yes");
        await host.Report(new((await host.Take<RebootGuest>(web.Name)).Id, JobOutcome.Succeeded, null));
        Assert.Equal((0, 0), ((await check).Code, (await restart).Code));
        Assert.Equal((0, $"{name} is revoked."), await Ctl("host", "revoke", name, "--yes"));
        Assert.Equal((0, $"{name} is forgotten."), await Ctl("forget", name, "--yes"));
        (await shared.Admin.Get($"/api/clusters/{host.Cluster}")).Is(404);
    }

    [Fact]
    public async Task Status_begins_with_lost_quorum_and_a_host_that_only_watches_is_named_and_gets_no_change()
    {
        var web = Some.Container();
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        var report = Some.Inventory(host, web);
        var alone = report.Cluster! with { Quorate = false };
        await host.ReportInventory(report with { Cluster = alone, Capabilities = [Capability.WatchOnly] });

        var answers = await Task.WhenAll(Ctl("status"), Ctl("status", "-o", "json"), Ctl("install", web.Name, "--yes"));
        Assert.Matches(@"(?i)^.*\n(.*scheduled for .*\n)*\S+: [^\n]*quor", answers[0].Said);
        Assert.Contains(WatchOnly.EndLine, answers[0].Said, StringComparison.Ordinal);
        var withoutQuorum = JsonElement.Parse(answers[1].Said).GetProperty("no_quorum").EnumerateArray();
        Assert.Contains(host.ClusterName, withoutQuorum.Select(name => name.GetString()));
        Assert.Equal(1, answers[2].Code);
        Assert.EndsWith($"{host.Node}. To end that, run there: {WatchOnly.EndLine}", answers[2].Said, StringComparison.Ordinal);

        var guest = Some.GuestId(host, web);
        var refused = await shared.Admin.PostLikeCurl("/api/patches", $$"""{"agent_id":"{{guest}}","mode":"apply"}""");
        Assert.Equal(JobCode.WatchOnly, refused.Is(409).Text("code"));
    }

    [Fact]
    public async Task Status_names_a_guest_that_is_still_down_after_its_next_check()
    {
        var files = Some.Container();
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, files);
        await Patch("apply", new() { Before = [new("tcp port 80", null)], Failed = [new("tcp port 80", "gone")] });
        await Patch("dry-run", evidence: null);

        var answers = await Task.WhenAll(Ctl("status"), Ctl("status", "-o", "json"));

        Assert.Matches($@"{files.Name}: [\s\S]*ort\s+80[\s\S]*To repair it: \S+repair=true", answers[0].Said);
        var failed = JsonElement.Parse(answers[1].Said).GetProperty("installation_failed").EnumerateArray();
        Assert.Contains(files.Name, failed.Select(name => name.GetString()));
        Assert.All(answers, answer => Assert.Equal(0, answer.Code));

        async Task Patch(string mode, Evidence? evidence)
        {
            (await shared.Admin.PostJson("/api/patches", new { agent_id = Some.GuestId(host, files), mode })).Is(202);
            await host.Report(Some.Success(await host.TakePatch(files.Name, mode)) with { Evidence = evidence });
        }
    }

    [Fact]
    public async Task Patch_installs_what_it_has_listed_on_the_machines_of_a_pattern_and_ends_with_a_line_for_each()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var (good, bad, idle, vm, other) = (Some.Container("a-good"), Some.Container("a-late"), Some.Container("a-new"),
            Some.Machine("a-vm"), Some.Container("b-other"));
        await host.ConnectWith(shared.Server.Url, good, bad, idle, vm, other);
        await using var patch = Start("patch", "a-*", "--cluster", host.ClusterName, "--security", "--exclude", "mc", "--yes");
        var plans = new Dictionary<Protocol.Ids.Vmid, string?>();
        for (var i = 0; i < 3; i++)
        {
            var look = await host.TakeAnyPatch("dry-run");
            Assert.Equal((PatchMode.DryRun, true, "mc"), (look.Mode, look.SecurityOnly, Assert.Single(look.Exclusions)));
            await host.Report(look.Target == idle.Vmid ? Some.Success(look) with { StandardOutput = """{"mode":"dry-run","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[],"reboot_required":false,"warnings":[]}""" } : Some.Success(look));
        }

        for (var i = 0; i < 2; i++)
        {
            var apply = await host.TakeAnyPatch("apply");
            Assert.Equal((PatchMode.Apply, true, "mc"), (apply.Mode, apply.SecurityOnly, Assert.Single(apply.Exclusions)));
            plans[apply.Target!.Value] = apply.Plan;
            await host.Report(apply.Target == good.Vmid
                ? Some.Success(apply)
                : new(apply.Id, JobOutcome.Failed, null)
                {
                    ExitCode = 1,
                    StandardOutput = """{"mode":"apply","error":{"code":"no-space","message":"/var is full."}}""",
                });
        }

        Assert.Equal(3, await patch.Exit());
        Assert.All(plans.Values, Assert.NotNull); // exactly what was listed, or nothing
        Assert.Equal([good.Vmid, bad.Vmid], plans.Keys.Order());
        Assert.Matches(@"a-good .* installed 2 updates .* nginx, libnew; held: mysql-server; kept back: mc", patch.Log);
        Assert.Matches(@"a-late .* failed .* no-space", patch.Log);
        Assert.Contains("a-late: /var is full. Free some space. df -h and df -i show what is full.", patch.Lines);
        Assert.Matches(@"a-new .* up to date", patch.Log);
        Assert.Matches(@"a-vm .* skipped .* requires-agent", patch.Log);
        Assert.Contains("Not updated: a-vm. Install the agent in a Linux VM, or allow updates through its QEMU guest agent.", patch.Lines);
        Assert.DoesNotContain("b-other", patch.Log, StringComparison.Ordinal);
        Assert.True(host.HasNoJob());

        // The same as a program reads it.
        var (code, said) = await Ctl("task", "--machine", Some.GuestId(host, bad), "--limit", "1", "-o", "json");
        var task = Assert.Single(JsonElement.Parse(said).EnumerateArray());
        Assert.Equal((0, "no-space", "apply"),
            (code, task.GetProperty("failure").GetProperty("code").GetString(), task.GetProperty("mode").GetString()));
    }

    [Theory]
    [InlineData("Add --yes", "patch", "web")]
    [InlineData("Add --yes", "restart", "web")]
    [InlineData("MACHINE: name one or more machines", "patch", "--yes")]
    [InlineData("'soon' is not a time", "hold", "nginx", "--on", "web", "--until", "soon")]
    [InlineData("--on: name the machines", "hold", "nginx")]
    [InlineData("Unknown option '--securty'", "patch", "web", "--securty")]
    [InlineData("--context: there is no 'prod'", "machines", "--context", "prod")]
    public async Task Wrong_usage_is_exit_code_2_says_what_is_wrong_and_does_nothing(string words, params string[] arguments)
    {
        // No server is there to do anything.
        await using var program = new RunningProgram([BuiltProgram.Of("Ctl"), .. arguments],
            new Dictionary<string, string> { ["NANNY_URL"] = "http://127.0.0.1:1", ["XDG_CONFIG_HOME"] = config.Path });
        Assert.Equal(2, await program.Exit());
        Assert.Contains(words, program.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Packages_are_held_listed_and_released_and_what_matches_nothing_is_said()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(shared.Server.Url, web);
        var (code, said) = await Ctl("hold", "nginx", "php*", "--on", web.Name, "--reason", "=1+1");
        Assert.Equal(0, code);
        Assert.Contains($"nginx, php* held on {web.Name}.", said);
        Assert.Contains($"Warning: 'php*' matches no known update of {web.Name}.", said);
        Assert.Equal((0, $"machine,packages,until,reason,by\n{web.Name},\"nginx, php*\",,\"'=1+1\",admin"),
            await Ctl("hold", "--on", web.Name, "-o", "csv"));
        Assert.Equal((0, $"nginx released on {web.Name}."), await Ctl("release", "nginx", "--on", web.Name, "--yes"));
        Assert.Equal((1, "PACKAGE: 'nginx' is not held there. nannyctl hold lists held packages."),
            await Ctl("release", "nginx", "--on", web.Name, "--yes"));
        Assert.Equal(
            ["php*"], (await shared.Admin.Get($"/api/packages/exceptions?agent_id={web.Name}")).Json[0].GetProperty("package_names")
                .EnumerateArray().Select(name => name.GetString()!));
        Assert.Equal(
            (1, "MACHINE: 'nothing-like-*' matches no machine. nannyctl machines lists them."), await Ctl("machines", "nothing-like-*"));
    }

    [Fact]
    public async Task A_task_is_followed_while_it_prints_and_a_diagnosis_says_what_helps()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(shared.Server.Url, web);
        var id = (await shared.Admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, web), "apply"))).Is(202)
            .Text("operation_id");
        var job = await host.TakePatch(web, "apply");
        await using var follow = Start("task", id, "--follow");
        await host.Call(AgentHub.ReportOutput, new JobOutput(job.Id, OutputChannel.StandardError, 0, 10, "\u001b[2JHit:1\n"));
        Assert.Equal("?[2JHit:1", await follow.Line("Hit:1"));
        await host.Report(Some.Success(job));
        Assert.Equal(0, await follow.Exit());
        Assert.Matches($"{web.Name} .* Installation .* succeeded .* {id}", follow.Log);

        await using var diagnose = Start("diagnose", web.Name);
        var look = await host.Take<Diagnose>(web.Name);
        await host.Report(new(look.Id, JobOutcome.Succeeded, null)
        {
            StandardOutput =
                """{"checks":[{"name":"disk-space","result":"problem","message":"/var has 10 MB left.","advice":"Make room."}]}""",
        });
        Assert.Equal(1, await diagnose.Exit());
        Assert.Matches(@"disk-space .* problem .* /var has 10 MB left\. .* Make room\.", diagnose.Log);
    }

    [Fact]
    public async Task All_that_there_is_can_be_listed_for_a_program()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(shared.Server.Url, web);
        var person = $"kim-{web.Vmid}";
        Assert.Matches($"^{person} can sign in with the password .{{12,}}$",
            (await Ctl("people", "add", person, "--role", "viewer", "--role", $"operator@{host.ClusterName}")).Said);
        var token = (await Ctl("tokens", "create", person, "--scope", "view", "--until", "tomorrow", "--time-zone", "asia/tokyo")).Said;
        Assert.Matches("(?m)^nanny_pat_", token);
        Assert.Matches(@"The token works until \w{3} \d+ \w{3} \d{4}, 23:59 \(Asia/Tokyo\)\.", token);
        var answers = await Task.WhenAll(
            Ctl("machines", web.Name, "-o", "json"), Ctl("machines", "--cluster", host.Cluster.Value, "-o", "csv"),
            Ctl("host", "-o", "json"), Ctl("people", "-o", "csv"), Ctl("tokens", "-o", "yaml"),
            Ctl("audit", "--who", "admin", "--action", "add-person", "--target", person, "-o", "csv"), Ctl("status", "-o", "json"),
            Ctl("restart", "nothing-*", "--yes"));
        Assert.Equal([0, 0, 0, 0, 0, 0, 0, 1], answers.Select(answer => answer.Code));
        var said = answers.Select(answer => answer.Said).ToArray();
        Assert.Equal(Some.GuestId(host, web),
            Assert.Single(JsonElement.Parse(said[0]).EnumerateArray()).GetProperty("id").GetString());
        // the cluster's host too, and nobody else's
        Assert.Equal(["machine", host.Node.Value, web.Name], said[1].Split('\n').Select(line => line.Split(',')[0]));
        Assert.Contains(
            JsonElement.Parse(said[2]).EnumerateArray(), row => row.GetProperty("id").GetString() == host.Id.Value);
        Assert.Contains($"{person},\"viewer, operator@{host.Cluster}\",false,false", said[3], StringComparison.Ordinal);
        Assert.Contains($"name: {person}", said[4], StringComparison.Ordinal);
        Assert.Contains($",person admin,add-person,{person},", said[5], StringComparison.Ordinal);
        Assert.True(JsonElement.Parse(said[6]).GetProperty("not_checked").GetInt32() > 0); // this container, for one
    }

    [Fact]
    public async Task A_named_package_is_installed_though_no_check_has_listed_it_and_one_without_an_update_is_not_done()
    {
        var web = Some.Container();
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, web);

        var install = Ctl("install", web.Name, "--only", "nginx", "--yes");
        await host.Report(Some.Success(await host.TakePatch(web, "dry-run")));
        var installation = await host.TakePatch(web, "apply");
        Assert.Equal((PatchMode.Apply, "only::nginx"), (installation.Mode, Assert.Single(installation.Exclusions)));
        await host.Report(Some.Success(installation));
        var (code, said) = await install;
        Assert.Equal(0, code);
        Assert.Contains("not asked for: mysql-server", said, StringComparison.Ordinal);

        install = Ctl("install", web.Name, "--only", "vim", "--yes");
        const string Nothing = """
            {"mode":"dry-run","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[],"reboot_required":false,"warnings":[]}
            """;
        await host.Report(Some.Success(await host.TakePatch(web, "dry-run")) with { StandardOutput = Nothing });
        (code, said) = await install;
        Assert.Equal(1, code);
        Assert.Matches("(?s)not-pending.*The check has found no update of vim", said);
    }

    [Fact]
    public async Task A_schedule_without_a_run_is_shown_and_only_a_program_that_wants_the_run_gets_a_failure()
    {
        var name = $"new{Some.Vmid()}";
        await Ctl("schedule", "set", name, "--action", "patch-guests", "--when", "0 0 29 2 *", "--tag", name);
        var (shown, json) = (await Ctl("schedule", "show", name), await Ctl("schedule", "show", name, "-o", "json"));
        await Ctl("schedule", "delete", name, "--yes");

        Assert.Contains($"{name} has no run yet.", shown.Said, StringComparison.Ordinal);
        Assert.Equal((0, 1), (shown.Code, json.Code));
    }

    [Fact]
    public async Task A_host_is_approved_by_its_code_and_a_sign_in_never()
    {
        var (cluster, name) = (Some.Cluster(), "pve7");
        var asked = (await HostPeer.AskForCode(shared.Anonymous, cluster.Value, name, "pve7.lan", "home")).Is(200);
        var (code, said) = await Ctl("host", "approve", asked.Text("user_code"), "--yes");
        Assert.Equal((0, "pve7 of cluster home is approved and connects within seconds."), (code, said));
        (await HostPeer.Poll(shared.Anonymous, asked.Text("device_code"))).Is(200);

        // Somebody who sends a code of his own would sign in with the rights of whoever approves it.
        var login = (await shared.Anonymous.PostForm(
            Registration.DeviceEndpoint, ("client_id", "nanny-cli"), ("scope", "api offline_access"), ("hostname", "eve@laptop"))).Is(200);
        (code, said) = await Ctl("host", "approve", login.Text("user_code"), "--yes");
        Assert.Equal(1, code);
        Assert.Contains("by nannyctl login on eve@laptop", said, StringComparison.Ordinal);
        Assert.Contains(
            "This code is not known or has expired", (await Ctl("host", "approve", "ABCD-EFGH", "--yes")).Said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_may_only_look_is_told_so_and_completion_knows_the_servers_names()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(shared.Server.Url, web);
        var (viewer, _) = await shared.SignInNamed(("viewer", null));
        await using var check = Start(viewer, "check", web.Name);
        Assert.Equal(1, await check.Exit());
        Assert.StartsWith("Your role is viewer; this needs the permission to operate", check.Log, StringComparison.Ordinal);

        var line = $"nannyctl patch --yes {web.Name[..^1]}";
        await using var suggest = Program(
            viewer, "bash", "-c", """source <("$0" completion bash); COMP_LINE=$1 COMP_POINT=${#1} COMP_WORDS=("$0"); _nannyctl; printf '%s\n' "${COMPREPLY[@]}" """, BuiltProgram.Of("Ctl"), line);
        Assert.Equal(0, await suggest.Exit());
        Assert.Contains(web.Name, suggest.Lines);
        Assert.All(suggest.Lines, name => Assert.StartsWith(web.Name[..^1], name, StringComparison.Ordinal));
        await using var silent = new RunningProgram(
            [BuiltProgram.Of("Ctl"), "[suggest]", line], new Dictionary<string, string> { ["NANNY_URL"] = "http://127.0.0.1:1" });
        Assert.Equal((0, string.Empty), (await silent.Exit(), silent.Log));
    }

    private RunningProgram Start(params string[] arguments) => Start(shared.Admin, arguments);

    private RunningProgram Start(Caller who, params string[] arguments) => Program(who, [BuiltProgram.Of("Ctl"), .. arguments]);

    private RunningProgram Program(Caller who, params string[] command) => new(
        command, new Dictionary<string, string> { ["NANNY_URL"] = shared.Server.Url.ToString(), ["NANNY_TOKEN"] = who.Token!, ["XDG_CONFIG_HOME"] = config.Path });

    private async Task<(int Code, string Said)> Ctl(params string[] arguments)
    {
        await using var program = Start(arguments);
        return (await program.Exit(), program.Log);
    }
}
