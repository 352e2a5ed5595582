using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Ctl.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using Spectre.Console;

namespace NannyOrleans.Api.Tests.Campaigns;

/// <summary><c>nannyctl</c> as a process, against the real server.</summary>
[NotQuick]
public sealed class CtlTests(SharedServer shared)
{
    [Fact]
    public async Task A_plan_says_why_a_host_needs_a_restart()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        var report = Some.Healthy(host);
        var seen = report.Host! with { RebootRequired = true, RebootReason = "QEMU uses outdated libraries (VM 200)" };
        await host.ReportInventory(report with { Host = seen });
        var (_, said) = await Ctl("campaign", "plan", host.Cluster.Value, "--mode", "apply");
        Assert.Contains("Reboot expected (QEMU uses outdated libraries (VM 200))", said, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n", "", true, false)]
    [InlineData("n", "</dev/null", false, true)]
    [InlineData("y", "", true, true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("n", "--at 03:00", true, false, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("n", "--yes", false, true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("n", "--mode apply", false, true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("n", ">/dev/null", false, true, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Start_shows_the_plan_and_asks_only_in_a_terminal(string answer, string more, bool asks, bool starts)
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        var report = Some.Healthy(host);
        await host.ReportInventory(report with { Host = report.Host! with { RunningTasks = ["backup of CT 100"] } });
        var line = $"stty cols 200 rows 24; '{BuiltProgram.Of("Ctl")}' rolling-update start {host.Cluster} --detach {more}";
        var environment = new Dictionary<string, string>
        {
            ["NANNY_URL"] = $"{shared.Server.Url}",
            ["NANNY_TOKEN"] = shared.Admin.Token!,
            ["TERM"] = "dumb",
            ["SHELL"] = "/bin/bash",
        };

        await using var program = new RunningProgram(["sh", "-c", """echo "$0" | script -qec "$1" /dev/null""", answer, line], environment);

        Assert.True(await program.Exit() == (starts ? 0 : 1), program.Log);
        Assert.Equal((asks, asks), (program.Log.Contains("backup of CT 100"), program.Log.Contains("[y/N]")));
        var started = (await shared.Admin.Get($"/api/clusters/{host.Cluster}/campaigns")).Is(200).Json.EnumerateArray().ToArray();
        Assert.Equal(starts ? 1 : 0, started.Length);
        foreach (var campaign in started)
        {
            await shared.Admin.Send("POST", $"/api/clusters/{host.Cluster}/campaigns/{campaign.GetProperty("id")}/abort");
        }
    }

    [Fact]
    public async Task A_pool_that_is_not_online_is_accepted_by_the_name_that_the_plan_gives()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        var report = Some.Healthy(host);
        var pools = new Dictionary<string, string> { ["rpool"] = "DEGRADED" };
        await host.ReportInventory(report with { Host = report.Host! with { ZfsPools = pools } });
        string[] plan = ["rolling-update", "plan", host.Cluster.Value, "--mode", "apply", "--reboot", "always"];

        var refused = await Ctl(plan);
        var accepted = await Ctl([.. plan, "--accept", "pool:rpool"]);

        Assert.Contains("pool:rpool", refused.Said, StringComparison.Ordinal);
        Assert.Contains("DEGRADED. You have accepted that.", accepted.Said, StringComparison.Ordinal);
        Assert.DoesNotContain("pool:rpool", accepted.Said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_is_emptied_for_a_person_who_is_told_the_command_that_goes_on()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var (cluster, path) = (host.Cluster.Value, $"/api/clusters/{host.Cluster}/campaigns");
        await host.Connect(shared.Server.Url);
        await host.ReportInventory(Inventory());
        Assert.Contains("1. pve1: drained for you", (await Ctl("rolling-update", "plan", cluster, "--by-hand")).Said,
            StringComparison.Ordinal);
        var later = new { mode = "apply", by_hand = true, start_at = DateTimeOffset.UtcNow.AddDays(1) };
        Assert.Contains("waits for a user", (await shared.Admin.PostJson($"{path}/planned", later)).Is(400).Body,
            StringComparison.Ordinal);

        host.AnswerDiscovers(Inventory);
        await using var start = Start("rolling-update", "start", cluster, "--mode", "apply", "--by-hand", "--settle-seconds", "0");
        var command = $"When you are done: nannyctl rolling-update approve {cluster} pve1";
        await Waiting.Until(() => Task.FromResult(start.Log), log => log.Contains(command, StringComparison.Ordinal), "the command");

        // An older program sees an approval, and nothing of what is stored for an older silo.
        var waiting = (await shared.Admin.Get(path)).Is(200).Json[0];
        Assert.Equal("approval", waiting.GetProperty("nodes")[0].GetProperty("step").GetString());
        Assert.Equal("may-restart", waiting.GetProperty("held_host").GetProperty("state").GetString());
        Assert.Null(waiting.GetProperty("order").GetProperty("window_end").GetString());
        Assert.Equal(0, waiting.GetProperty("order").GetProperty("exclusions").GetArrayLength());

        Assert.Equal(0, (await Ctl("rolling-update", "approve", cluster, "pve1")).Code);
        Assert.Equal(0, await start.Exit());
        Assert.True(host.HasNoJob());

        Inventory Inventory() => Some.Healthy(host) with { Host = Some.Healthy(host).Host! with { HasUnfinishedPackages = false } };
    }

    [Fact]
    public async Task A_campaign_is_planned_started_and_watched_to_its_end_a_line_for_each_thing_that_happens()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        await host.ReportInventory(Some.Healthy(host, Some.Container()));
        var (code, said) = await Ctl("rolling-update", "plan", host.Cluster.Value);
        Assert.Equal(0, code);
        Assert.Contains("Guests are not updated, only nodes. To update them too, add --guests all.", said, StringComparison.Ordinal);
        Assert.Contains("Reboot not known (check the node for updates first). If it reboots: 1 guest is down", said,
            StringComparison.Ordinal);
        Assert.Contains("1. pve1: 3 updates", said, StringComparison.Ordinal);
        Assert.Contains("There is no other node to migrate to.", said, StringComparison.Ordinal);

        host.AnswerDiscovers(() => Some.Healthy(host));
        await using var start = Start("campaign", "start", host.Cluster.Value,
            "--settle-seconds", "0", "--exclude", "nginx", "--exclude", "lib*");
        var job = await host.TakeOwnPatch("apply");
        Assert.Equal(["lib*", "nginx"], job.Exclusions.Order());
        await host.Report(Some.Success(job));
        Assert.Equal(0, await start.Exit());
        Assert.Contains("pve1      update node    Updating pve1.", start.Log, StringComparison.Ordinal);
        Assert.Contains("completed: pve1 done", start.Lines[^1], StringComparison.Ordinal);

        var (watched, told) = await Ctl("campaign", "watch", host.Cluster.Value);
        Assert.Equal((0, start.Lines[^1]), (watched, told.Split('\n')[^1]));
        Assert.Contains("1 of 1 done", (await Ctl("campaign", "list", host.Cluster.Value)).Said, StringComparison.Ordinal);
        var id = start.Lines[^1].Split(' ')[2];
        var line = Assert.Single((await Ctl("campaign", "list")).Said.Split('\n'), line => line.Contains(id, StringComparison.Ordinal));
        Assert.Contains(host.ClusterName, line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_that_halts_ends_the_watch_with_the_reason_and_what_can_be_done()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        await host.ReportInventory(Some.Healthy(host) with
        {
            Host = Some.Healthy(host).Host! with { RunningTasks = ["backup of CT 100"] },
        });
        var (code, said) = await Ctl("campaign", "start", host.Cluster.Value, "--mode", "apply", "--gate-seconds", "1");
        Assert.Equal(3, code);
        Assert.Contains("pve1 is busy: backup of CT 100.", said, StringComparison.Ordinal);
        Assert.Contains($"To try again: nannyctl rolling-update resume {host.Cluster}", said.Split('\n'));
        Assert.Contains($"To go on without pve1: nannyctl rolling-update skip-host {host.Cluster} pve1", said.Split('\n'));
        var (aborted, answer) = await Ctl("campaign", "abort", host.Cluster.Value);
        Assert.Equal(0, aborted);
        Assert.Contains("Ended by admin", answer, StringComparison.Ordinal);
        Assert.Equal(3, (await Ctl("campaign", "watch", host.Cluster.Value)).Code);
    }

    [Long]
    [Fact]
    public async Task One_is_planned_for_later_and_cancelled_and_a_host_is_skipped()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        var cluster = host.Cluster.Value;
        var busy = Some.Healthy(host).Host! with { RunningTasks = ["backup of CT 100"] };
        await host.ReportInventory(Some.Healthy(host) with { Host = busy });
        var day = DateTime.Now.AddDays(2);
        var at = $"{day:yyyy-MM-dd} 12:00";

        var on = $"on {day:ddd d MMM yyyy}, 12:00 ({Readers.Zones.Local().Id})";
        Assert.Contains($"starts {on}", (await Ctl("campaign", "start", cluster, "--mode", "apply", "--at", at)).Said);
        Assert.Contains($"Planned: {host.ClusterName} {on}.", (await Ctl("campaign", "list", cluster)).Said);
        Assert.Contains(host.ClusterName, (await Ctl("campaign", "planned")).Said);
        Assert.Equal((0, $"The rolling update of {host.ClusterName} {on} is cancelled."), await Ctl("campaign", "cancel", cluster));
        Assert.Equal(2, (await Ctl("rolling-update", "start", cluster, "--mode", "apply", "--at", "tonight")).Code);

        Assert.Equal(3, (await Ctl("campaign", "start", cluster, "--mode", "apply", "--gate-seconds", "1")).Code);
        var skipping = Ctl("campaign", "skip-host", cluster, "pve1");
        while (!skipping.IsCompleted)
        {
            await host.ReportInventory(Some.Healthy(host) with { Host = busy });
        }

        Assert.StartsWith("pve1 is skipped.", (await skipping).Said);
        Assert.Contains("completed: pve1 skipped", (await Ctl("campaign", "watch", cluster)).Said);
    }

    [Fact]
    public void A_plan_is_broken_between_words_and_keeps_its_indents_at_80_columns()
    {
        const string Twice = "Stopped and migrated twice, about 1 min each time (longer if disks are copied).";
        var guests = Enumerable.Range(100, 12)
            .Select(vmid => $$"""{"vmid":{{vmid}},"name":"container-{{vmid}}","kind":"moved-twice","text":"{{Twice}}"}""");
        var plan = NannyOrleans.Ctl.Answer.Parse<CampaignPlan>($$"""
            {"order":{"mode":"apply","guests":"all"},"votes":{"expected":3,"quorum":2,"online":3},"nodes":[{"node":"pve1","forecast":{
             "packages":["proxmox-kernel-6.17"],"restart":{"outlook":"expected","text":"Reboot expected (new kernel)"},
             "guests":[{{string.Join(',', guests)}}],"downtime":"12 containers go down twice."} }]}
            """);
        var output = new StringWriter();
        var console = AnsiConsole.Create(new() { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(output) });
        console.Profile.Width = 80;

        console.Write(PlanView.Of(plan, 80));

        var lines = output.ToString().TrimEnd().Split('\n');
        Assert.Equal("   Reboot expected (new kernel). 12 containers go down twice.", lines[3]);
        Assert.Equal(3, lines.Count(line => line.StartsWith("     container-", StringComparison.Ordinal)));
        Assert.All(lines[3..], line => Assert.StartsWith("   ", line));
    }

    [Fact]
    public async Task What_the_server_refuses_is_said_in_its_own_words()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        await host.ReportInventory(Some.Healthy(host));
        Assert.Equal((2, "--drain: It must be one of migrate, shutdown, leave.\n--mode: It must be one of dry-run, apply."), Sorted(await Ctl("campaign", "start", host.Cluster.Value, "--mode", "now", "--drain", "kill")));
        Assert.Equal((1, "There is no cluster 'nowhere'."), await Ctl("campaign", "watch", "nowhere"));
        Assert.Equal((1, $"Cluster {host.Cluster} never had a rolling update."), await Ctl("campaign", "pause", host.Cluster.Value));

        static (int, string) Sorted((int Code, string Said) answer) => (answer.Code, string.Join('\n', answer.Said.Split('\n').Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("http://127.0.0.1:1", "", "http://127.0.0.1:1/ does not answer")]
    [InlineData("ftp://127.0.0.1", "", "must begin with http:// or https://")]
    [InlineData(null, "wrong", "the access token is missing or has expired")]
    public async Task Without_a_server_or_a_token_it_says_so_and_fails(string? url, string token, string words)
    {
        await using var program = new RunningProgram(
            [BuiltProgram.Of("Ctl"), "campaign", "list", "lab"], new Dictionary<string, string> { ["NANNY_URL"] = url ?? shared.Server.Url.ToString(), ["NANNY_TOKEN"] = token });
        Assert.Equal(url is "ftp://127.0.0.1" ? 2 : 1, await program.Exit());
        Assert.Contains(words, program.Log, StringComparison.Ordinal);
    }

    [Fact]
    public void On_a_terminal_it_is_a_picture_in_which_no_name_can_command_the_terminal()
    {
        var now = Some.Noon;
        var display = new CampaignDisplay();
        var busy = new GateResult("tasks", GateVerdict.Wait, "busy: backup of \u001b]0;owned\u0007 [red]CT");
        var current = NodeName.Parse("pve2");
        NodeProgress[] hosts =
        [
            new(NodeName.Parse("pve1"), NodeStep.Done) { Since = now.AddSeconds(-30), Rebooted = true },
            new(current, NodeStep.Ready) { Since = now.AddSeconds(-9), WaitsFor = [busy] },
            new(NodeName.Parse("pve3"), NodeStep.Pending) { Since = now },
        ];
        display.Show(NannyOrleans.Ctl.Answer.Of(new CampaignView(
            JobId.Parse("01M83HW1FS84CA000000000001"), Some.Cluster(), CampaignStatus.Running, null, current, now.AddSeconds(-90), null,
            hosts, [], new(PatchMode.Apply, "admin"))));
        var said = new CampaignEvent(1, now, current, NodeStep.Ready, "It says\u202e \u001b[2J\r\n[bold]hello", null);
        display.Tell(NannyOrleans.Ctl.Answer.Of(said));
        var output = new StringWriter();
        var console = AnsiConsole.Create(new() { Ansi = AnsiSupport.No, Interactive = InteractionSupport.No, Out = new AnsiConsoleOutput(output) });
        console.Profile.Width = 160;
        console.Write(display.At(now, "The server does not answer, this is how it was: refused"));
        var lines = output.ToString().Split('\n', StringSplitOptions.TrimEntries);
        Assert.Contains(lines, line => line.Contains("running  1:30", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.Contains("pve2", StringComparison.Ordinal) && line.Contains("9 s", StringComparison.Ordinal) && line.Contains("busy: backup of ?]0;owned? [red]CT", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.EndsWith("It says? ?[2J??[bold]hello", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.Contains("this is how it was: refused", StringComparison.Ordinal));
        Assert.DoesNotContain(output.ToString(), letter => char.IsControl(letter) && letter is not '\n');
    }

    private RunningProgram Start(params string[] arguments) => new(
        [BuiltProgram.Of("Ctl"), .. arguments], new Dictionary<string, string> { ["NANNY_URL"] = shared.Server.Url.ToString(), ["NANNY_TOKEN"] = shared.Admin.Token! });

    private async Task<(int Code, string Said)> Ctl(params string[] arguments)
    {
        await using var program = Start(arguments);
        return (await program.Exit(), program.Log);
    }
}
