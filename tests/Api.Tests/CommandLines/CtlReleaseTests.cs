using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary><c>nannyctl release-upgrade</c> and <c>--rehearse</c>, with a played host.</summary>
[NotQuick]
public sealed class CtlReleaseTests(SharedServer shared) : IDisposable
{
    private const string Good = """{"status":"succeeded","packages":[{}],"release":{"obstacles":[{"blocks":false}]}}""";
    private const string Blocked = """{"status":"succeeded","packages":[{}],"release":{"obstacles":[{"blocks":true}]}}""";
    private const string Refused = """{"status":"refused","failure":{"code":"upgrade-blocked"}}""";
    private const string Held = """{"status":"succeeded","packages":[],"packages_held":["release:debian"]}""";
    private const string Failed = """{"status":"failed","failure":{"code":"rehearsal-failed"}}""";

    private const string Partial = $$$"""
        {"status":"succeeded","packages":[{}],"rehearsal":{"not_tried":[{"problem":"{{{RehearsalReport.OnlyInOriginal}}}: failed"}]}}
        """;

    private readonly DataDirectory config = new();

    public void Dispose() => config.Dispose();

    [Theory]
    [InlineData(0, Good)]
    [InlineData(5, Blocked)]
    [InlineData(5, Good, Partial)]
    [InlineData(5, Good, Refused, Held)]
    [InlineData(1, Failed, Blocked)]
    [InlineData(3, Good, Failed, Blocked)]
    [InlineData(1, """{"status":"succeeded","packages":[]}""")]
    public void The_exit_code_tells_blocked_and_failed_from_good(int code, params string[] rows) => Assert.Equal(
        code, ReleaseResults.ExitCode([.. rows.Select(row => new TaskSeen(Ctl.Answer.Parse<TaskView>(row)))], ReleaseResults.IsGood));

    [Fact]
    [Long]
    public async Task Nothing_is_installed_after_a_rehearsal_that_is_only_partial()
    {
        var db = PlayedUpgrades.Container($"db-{Some.Vmid()}");
        await using var host = await Connect(db);
        await using var upgrade = Start("start", db.Name, "--rehearse", "--yes");
        await host.Report(PlayedUpgrades.Listed(await host.TakePatch(db, "dry-run")) with { Rehearsal = PlayedUpgrades.Partial });
        Assert.Equal(5, await upgrade.Exit());
        Assert.Matches("Debian 12 .* partly tried", upgrade.Log);
        Assert.Contains("Not tried on the copy: tcp port 5432", upgrade.Log);

        await using var install = Program("install", db.Name, "--rehearse", "--yes");
        await host.Report(Some.Success(await host.TakePatch(db, "dry-run")) with { Rehearsal = PlayedUpgrades.Partial });
        Assert.Equal(1, await install.Exit());
        Assert.Contains("It was only partly tried", install.Log);
        Assert.True(host.HasNoJob());
    }

    [Fact]
    public async Task An_upgrade_that_was_rolled_back_is_tried_again_and_kept_with_one_command()
    {
        var mail = PlayedUpgrades.Container($"mail-{Some.Vmid()}");
        await using var host = await Connect(mail);
        Evidence worse = new() { Failed = [new("unit dovecot.service", "failed")] };
        Obstacle dovecot = new("dovecot", "It does not start.", "Convert it.", Blocks: false);

        await using var csv = Start("plan", mail.Name, "-o", "csv");
        await host.Report(PlayedUpgrades.Listed(await host.TakePatch(mail, "dry-run"), dovecot));
        Assert.Equal(0, await csv.Exit());
        Assert.Contains("\"ready, 1 warning\"", csv.Log);

        await using var first = Start("start", mail.Name, "--yes");
        await host.Report(PlayedUpgrades.Listed(await host.TakePatch(mail, "dry-run"), dovecot));
        var undone = await host.TakePatch(mail, "apply");
        await host.Report(PlayedUpgrades.Upgraded(undone) with { Evidence = worse with { RolledBack = true } });
        Assert.Equal(1, await first.Exit());
        Assert.Null(undone.Protection!.Policy.Rollback);
        Assert.Contains("may need repair", first.Log);
        Assert.Contains($"start {mail.Name} --again --keep-if-worse", first.Log);

        await using var second = Start("start", mail.Name, "--again", "--keep-if-worse", "--yes");
        var plan = await host.TakePatch(mail, "dry-run");
        await host.Report(PlayedUpgrades.Listed(plan, dovecot));
        var kept = await host.TakePatch(mail, "apply");
        await host.Report(PlayedUpgrades.Upgraded(kept) with { Evidence = worse });
        Assert.Equal(1, await second.Exit());
        Assert.Contains($"release:debian released on {mail.Name}.", second.Log);
        Assert.Empty(plan.Exclusions);
        Assert.True(kept.Protection!.Policy is
        { Rollback: RollbackRule.Never, Method: ProtectionMethod.SnapshotOrBackup, Need: ProtectionNeed.Required, KeepDays: 14 });

        await using var holds = Program("hold", "--on", mail.Name);
        Assert.Equal(0, await holds.Exit());
        Assert.Contains("No packages are held.", holds.Log);
    }

    [Fact]
    public async Task A_schedule_keeps_the_choice_to_keep_an_upgrade()
    {
        var name = $"keep-{Some.Vmid()}";
        await using var set = Program(
            "schedule", "set", name, "--action", "patch-guests", "--tag", name, "--source", "release", "--when", "Sunday 03:00",
            "--approval-hours", "24", "--keep-if-worse", "--disable");
        Assert.Equal(0, await set.Exit());
        Assert.Contains("\"rollback\":\"never\"", (await shared.Admin.Get($"/api/schedules/{name}")).Body);
        await using var delete = Program("schedule", "delete", name, "--yes");
        Assert.Equal(0, await delete.Exit());
    }

    [Fact]
    public void Release_still_takes_any_word_for_a_held_package()
    {
        var parsed = CommandLine.Build().Parse("release plan upgrade");
        Assert.Equal("release", parsed.CommandResult.Command.Name);
        Assert.Equal(["plan", "upgrade"], parsed.GetValue<string[]>("PACKAGE")!);
    }

    [Fact]
    public async Task Only_a_container_whose_plan_is_not_blocked_is_upgraded_and_it_is_held_to_that_plan()
    {
        var (shop, wiki) = (PlayedUpgrades.Container("shop"), PlayedUpgrades.Container("wiki"));
        await using var host = await Connect(shop, wiki, Some.Machine("vm"));
        await using var program = Start("start", "--cluster", host.ClusterName, "--yes");
        for (var answered = 0; answered < 2; answered++)
        {
            var plan = await host.TakeAnyPatch("dry-run");
            await host.Report(PlayedUpgrades.Listed(plan, plan.Target == wiki.Vmid ? PlayedUpgrades.ThirdParty : PlayedUpgrades.Postgres));
        }

        var upgrade = await host.TakePatch(shop, "apply");
        await host.Report(PlayedUpgrades.Installing(upgrade));
        await program.Line("shop: step 3 of 4");
        await host.Report(PlayedUpgrades.Upgraded(upgrade));

        Assert.Equal(5, await program.Exit());
        Assert.True(upgrade is { Mode: PatchMode.Apply, IsOfRelease: true, Plan: not null });
        Assert.Equal(shop.Vmid, upgrade.Vmid);
        Assert.True(host.HasNoJob());
        Assert.Matches(@"shop .* Debian 12 .* ready, 1 warning .* 240 .* 2 .* 212 MiB", program.Log);
        Assert.Matches(@"shop .* Debian 12 .* upgraded", program.Log);
        Assert.Matches(@"Skipped: .*\bvm\b", program.Log);
        Assert.Contains("shop: Removes: libssl1.1, python3.9.", program.Log);
        Assert.Contains("shop: It was not tried on a copy.", program.Log);
        Assert.Contains("wiki: Blocks the upgrade: The repository packages.example.com has nothing for bookworm. Remove", program.Log);
        Assert.Matches(@"nannyctl rollback shop --to \S", program.Log);
    }

    [Fact]
    [Long]
    public async Task A_failed_rehearsal_upgrades_nothing_and_is_named_when_the_upgrade_is_planned_for_later()
    {
        var mail = PlayedUpgrades.Container($"mail-{Some.Vmid()}");
        await using var host = await Connect(mail);
        await using var list = Start("list", mail.Name, "-o", "json");
        Assert.Equal(0, await list.Exit());
        Assert.Equal("Debian 12", JsonElement.Parse(list.Log)[0].GetProperty("upgrade_to").GetString());

        await using var careful = Start("upgrade", mail.Name, "--rehearse", "--yes");
        await host.Report(PlayedUpgrades.Listed(await host.TakePatch(mail, "dry-run")) with { Rehearsal = PlayedUpgrades.Broke });
        Assert.Equal(1, await careful.Exit());
        Assert.Contains("Failing on the copy afterwards: unit dovecot.service (failed).", careful.Log);

        await using var later = Start("start", mail.Name, "--at", "2d", "--yes");
        await host.Report(PlayedUpgrades.Listed(await host.TakePatch(mail, "dry-run")));
        Assert.Equal(0, await later.Exit());
        Assert.Contains("Warning: It failed on a copy", later.Log);
        Assert.True(host.HasNoJob());

        var batch = (await later.Line("To cancel it")).Split(' ')[^2];
        await using var cancel = Program("task", batch, "--cancel");
        Assert.Equal(0, await cancel.Exit());
        Assert.Contains("release upgrade", cancel.Log);
    }

    [Fact]
    [Long]
    public async Task Ordinary_updates_are_tried_on_a_copy_and_a_release_is_no_source_of_them()
    {
        var web = Some.Container();
        await using var host = await Connect(web);
        await using var check = Program("check", web.Name, "--rehearse");
        var job = await host.TakePatch(web, "dry-run");
        await host.Report(Some.Success(job) with { Rehearsal = PlayedUpgrades.Worked });
        Assert.Equal(0, await check.Exit());
        Assert.True(job is { Mode: PatchMode.DryRun, Rehearse: true, IsOfRelease: false });
        Assert.Contains("It worked on a copy without a network, and took 6 min 12 s.", check.Log);

        await using var install = Program("install", web.Name, "--source", "release", "--yes");
        Assert.Equal(2, await install.Exit());
        Assert.Contains("nannyctl release-upgrade", install.Log);
    }

    [Theory]
    [Long]
    [InlineData("check", "--rehearse")]
    [InlineData("release-upgrade", "rehearse")]
    [InlineData("release-upgrade", "start", "--rehearse", "--yes")]
    public async Task Each_rehearsal_can_pause_HA(params string[] command)
    {
        var web = PlayedUpgrades.Container($"web-{Some.Vmid()}");
        await using var host = await Connect(web);
        await using var rehearsal = Program([.. command, web.Name, "--pause-ha"]);
        var job = await host.TakePatch(web, "dry-run");
        await host.Report(new(job.Id, JobOutcome.Failed, "No copy can be made.") { Code = JobCode.NoCopy });

        Assert.True(job is { Rehearse: true, PauseHa: true });
        Assert.Equal(1, await rehearsal.Exit());
        Assert.Contains("No copy can be made.", rehearsal.Log);

        await using var check = Program("check", web.Name, "--pause-ha");
        Assert.Equal(2, await check.Exit());
    }

    private async Task<HostPeer> Connect(params Protocol.Inventories.GuestSeen[] guests)
    {
        var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        await host.ReportInventory(PlayedUpgrades.Inventory(host, guests));
        return host;
    }

    private RunningProgram Start(params string[] arguments) => Program(["release-upgrade", .. arguments]);

    private RunningProgram Program(params string[] arguments) => new(
        [BuiltProgram.Of("Ctl"), .. arguments],
        new Dictionary<string, string>
        {
            ["NANNY_URL"] = shared.Server.Url.ToString(),
            ["NANNY_TOKEN"] = shared.Admin.Token!,
            ["XDG_CONFIG_HOME"] = config.Path,
        });
}
