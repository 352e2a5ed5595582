using System.Net;
using System.Text;
using Microsoft.AspNetCore.Components;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Operations;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Tests.Dashboard;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Reboots;

/// <summary>Restarts of services through a real server, nannyctl and the task's page. Their rules are in <c>Scenarios.Tests</c>.</summary>
[NotQuick]
public sealed class ServiceRestartTests(SharedServer shared)
{
    private const string Path = "/api/service-restarts";

    [Fact]
    public async Task The_services_of_a_guest_are_restarted_but_those_on_its_list_and_that_is_no_installation()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = await Connect(host);
        (await shared.Admin.PostLikeCurl(Path, "{}")).NamesField("agent_id");
        (await shared.Admin.PostJson(Path, new { agent_id = web, timeout_seconds = 0 })).NamesField("timeout_seconds");
        (await shared.Admin.PostJson(Path, new { agent_id = host.Id.Value })).IsProblem(409, "services-on-host");
        var scope = $"/api/protections/{web}";
        (await shared.Admin.Send("PUT", scope, """{"never_restart":["a b"]}"""u8.ToArray())).NamesField("never_restart");
        (await shared.Admin.Send("PUT", scope, """{"never_restart":["mariadb"]}"""u8.ToArray())).Is(200);

        var started = (await shared.Admin.PostJson(Path, new { agent_id = web, reason = "libtls" })).Is(202);
        var job = await host.TakePatch(web, "apply");
        Assert.True(job.RestartServices is { Alone: true, Never: ["mariadb"] });
        var task = await End(host, job, """ "packages":[],"services_restarted":["nginx"],"services_to_restart":["mariadb"] """);
        (await shared.Admin.Send("DELETE", scope)).Is(204);

        Assert.Equal((started.Text("operation_id"), "succeeded"), (task.Text("operation_id"), task.Text("status")));
        Assert.Equal("[]", (await shared.Admin.Get($"/api/patches?agent_id={web}&mode=apply")).Is(200).Body);
        var page = await Page(task);
        Assert.All(["Restarted services of", "nginx", "mariadb. Reboot the machine"], text => Assert.Contains(text, page));
        Assert.DoesNotContain("install", page);
        Assert.Equal(
            ["Restarted services: nginx.", "These services still use outdated libraries: mariadb. Reboot the machine when you can."], Notes(task));
    }

    [Theory]
    [InlineData(null, false, true)]
    [InlineData(true, false, true)]
    [InlineData(false, null, true)]
    [InlineData(false, true, false)]
    [InlineData(null, null, false)] // needrestart decides
    public async Task An_explicit_false_of_the_request_or_else_of_its_plan_spares_all_services(bool? ofPlan, bool? asked, bool sparesAll)
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = await Connect(host);
        (await shared.Admin.PostJson("/api/patches", new { agent_id = web, mode = "dry-run", restart_services = ofPlan })).Is(202);
        var plan = (await End(host, await host.TakePatch(web, "dry-run"), """ "packages":[{"name":"libtls","to":"2"}] """)).Text("operation_id");

        (await shared.Admin.PostJson("/api/patches", new { agent_id = web, mode = "apply", restart_services = asked, plan })).Is(202);
        var job = await host.TakePatch(web, "apply");
        var task = await End(host, job, """ "packages":[{"name":"libtls","to":"2"}] """);

        Assert.Equal((sparesAll, asked is true), (job.NeverRestart is ["*"], job.RestartServices is not null));
        var again = InstallChoice.Of(SimulatedFleet.Read<PatchView>(task)).Body("agent_id", web);
        Assert.Equal(sparesAll, again.GetValueOrDefault("restart_services") is false);
    }

    [Fact]
    public async Task The_result_of_an_update_has_what_is_left_open_and_what_is_not_known()
    {
        const string Findings = """
            "packages":[{"name":"containerd.io","to":"2","security":false,"security_unknown":true}],"new_config_files":["/etc/a.dpkg-dist"],
            "gaps":[{"code":"no-security-archive","message":"Add the security archive."}],"security_left_open":["browser"]
            """;
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = await Connect(host);
        (await shared.Admin.PostJson("/api/patches", new { agent_id = web, mode = "apply", restart_services = true })).Is(202);
        var job = await host.TakePatch(web, "apply");
        Assert.True(job.RestartServices is { Alone: false });
        var task = await End(host, job, Findings);

        var seen = new TaskSeen(Ctl.Answer.Parse<TaskView>(task.Body));
        var (page, said) = (await Page(task), string.Join(' ', [seen.Trouble, .. Notes(task)]));
        Assert.Equal(("security-left-open", 1), (seen.Why, seen.UnknownUpdates));
        Assert.Contains("Its repository does not say", page);
        Assert.All(["Add the security archive.", "browser", "/etc/a.dpkg-dist", "Services were not restarted"], text =>
        {
            Assert.Contains(text, said);
            Assert.Contains(text, page);
        });
    }

    [Fact]
    [Long]
    public async Task Nannyctl_names_and_restarts_services_and_the_preset_has_it_done()
    {
        await using var fleet = await SimulatedFleet.Start(setsClock: false);
        await fleet.AddCluster(1, Guest("web"), Guest("open"), Guest("cut"));
        fleet.Hosts[0].Played.Capabilities = [Capability.Protection, Capability.ServiceRestarts];
        await fleet.Hosts[0].Connect();
        fleet.OldCode.Running["web"] = ["mariadb", "nginx"];
        fleet.OldCode.Findings["open"] = """{"security_left_open":["browser"]}""";
        fleet.OldCode.Findings["cut"] = """{"gaps":[{"code":"no-security-archive","message":"Add the security archive."}]}""";

        var patched = await fleet.Ctl("patch", "web", "open", "cut", "--yes");
        Assert.Matches("web +│ nothing to install +│ services", patched);
        Assert.Contains("nannyctl restart --services web", patched);
        Assert.DoesNotContain("up to date", patched);

        await fleet.Ctl("protection", "set", "default", "--never-restart", "mariadb");
        var restarted = await fleet.Ctl("restart", "web", "pve1", "--services", "--yes");
        Assert.Contains("web: Restarted services: nginx.", restarted);
        Assert.Contains("pve1 is a Proxmox VE host", restarted);
        Assert.Contains("restart of services", (await fleet.Admin.Get("/api/audit")).Is(200).Body);

        fleet.OldCode.Running["web"] = ["cron"];
        Assert.Matches("web +│ restarted services +│ no", await fleet.Ctl("patch", "web", "--restart-services", "--yes"));
        await fleet.Ctl("group", "set", "web", "--filter", "name=='web'", "--restart-services");
        fleet.OldCode.Running["web"] = ["cron"];
        Assert.Contains("web: Restarted services: cron.", await fleet.Ctl("patch", "web", "--yes"));
        fleet.OldCode.Running["web"] = ["cron"];
        Assert.Contains("web: Restarted services: cron.", await fleet.Ctl("patch", "web", "--no-restart-services", "--yes"));

        await fleet.Add("presets/homelab", "{}");
        Assert.True((await fleet.View("guests")).Spec.Options!["restart_services"].GetBoolean());
    }

    [Fact]
    public async Task The_page_of_a_restart_shows_its_warning()
    {
        const string Restart = """{"id":"01X","agent_id":"c1-lxc-101","status":"completed","warning":"its services were not checked"}""";
        var page = await Draw<OperationDetail>(
            path => path is "/api/reboots/01X" ? new(200, Encoding.UTF8.GetBytes(Restart)) : new(404, []), "Id", "01X");
        Assert.Contains("its services were not checked", page);
    }

    private async Task<string> Connect(HostPeer host)
    {
        var container = Some.Container();
        await host.Connect(shared.Server.Url);
        string[] capabilities = [Capability.Protection, Capability.ServiceRestarts];
        await host.ReportInventory(Some.Inventory(host, container) with { Capabilities = capabilities });
        return Some.GuestId(host, container);
    }

    private async Task<Answer> End(HostPeer host, PatchJob job, string findings)
    {
        var mode = job.Mode is PatchMode.Apply ? "apply" : "dry-run";
        var document = $$"""{"mode":"{{mode}}","kept_back":[],"held":[],"removed":[],"failed":[],"reboot_required":false,{{findings}}}""";
        await host.Report(Some.Success(job) with { StandardOutput = document });
        return (await shared.Admin.Get($"/api/patches/{job.Id}")).Is(200);
    }

    private static string[] Notes(Answer task) => [.. TaskNotes.Of(new(Ctl.Answer.Parse<TaskView>(task.Body)))];

    // The heading and the result: the rest of the page needs a browser.
    private static async Task<string> Page(Answer task)
    {
        var heading = OperationWords.HeadingOf(SimulatedFleet.Read<TaskView>(task));
        return heading + await Draw<PackageResult>(_ => new(404, []), "Of", SimulatedFleet.Read<PatchView>(task));
    }

    private static async Task<string> Draw<T>(Func<string, ApiAnswer> answer, string parameter, object value)
        where T : IComponent
    {
        await using var pages = DrawnPages.With(new SaidClient(answer));
        var page = await pages.Draw<T>(new Dictionary<string, object?> { [parameter] = value });
        Assert.Empty(pages.Thrown);
        return WebUtility.HtmlDecode(page);
    }
}
