using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using NannyOrleans.Protocol.Inventories;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

[Long]
public sealed class VerdictPageTests
{
    private const string Findings = """
        {"mode":"dry-run","packages":[{"name":"containerd.io","from":"1.7","to":"1.8","security":false,"security_unknown":true}],
        "kept_back":[],"held":[],"removed":[],"failed":[],"reboot_required":false,"new_config_files":["/etc/<b>.conf.dpkg-dist"],
        "gaps":[{"code":"no-security-archive","message":"No security archive of Ubuntu is among the sources."}],"sources_seen":[]}
        """;

    [Fact]
    public async Task The_first_page_leads_to_a_machine_that_names_each_cause_and_restarts_its_services()
    {
        Assert.SkipUnless(File.Exists(Chromium.Path), "A browser needs the Debian package chromium-headless-shell.");
        using var data = new DataDirectory();
        await using var server = await ServerProcess.Start(data.Path, Person.Password);
        var admin = await new Caller(server.Url).SignIn("admin", Person.Password);
        var host = await HostPeer.Register(admin, Some.Cluster(), "pve1", "home");
        await host.Connect(server.Url);
        var focal = new OsRelease("ubuntu", ["debian"], "20.04", "Ubuntu 20.04.6 LTS");
        var shop = new GuestSeen(new(100), GuestType.Lxc, "shop", GuestStatus.Running, "ubuntu", focal, null, false, null)
        {
            OldCode = new(["cron", "nginx"], ["tmux"]),
        };
        await host.ReportInventory(Some.Healthy(host, shop) with { Capabilities = [Capability.Protection, Capability.ServiceRestarts] });
        (await admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, shop)))).Is(202);
        var check = await host.TakePatch(shop, "dry-run");
        await host.Report(Some.Success(check) with { StandardOutput = Findings, CompletedAt = DateTimeOffset.UtcNow });

        await using var chromium = await Chromium.Start();
        await using var tab = await Tab.Open(chromium.Browser, server.Url, Look.Light, (float)Waiting.Limit.TotalMilliseconds);
        await Chromium.SignIn(tab.Page.Context, server.Url, "admin", Person.Password);
        var main = tab.Page.GetByRole(AriaRole.Main);
        await tab.Visit("/");
        await main.GetByRole(AriaRole.Button, new() { Name = "Hide this list" }).ClickAsync();
        await Expect(main.Locator(".fleet-state .verdict-ring")).ToHaveTextAsync("2");
        await Expect(main.Locator(".fleet-state")).ToContainTextAsync("1 urgent");
        await Expect(main.Locator(".fleet-state a[href='/guests?state=fine']")).ToHaveCountAsync(0);
        await TakePicture("overview");
        await main.GetByRole(AriaRole.Link, new() { Name = "Release 1 has ended" }).ClickAsync();
        await Expect(main.GetByRole(AriaRole.Row, new() { Name = "shop" })).ToContainTextAsync("Ubuntu 20.04 ended on 31 May 2025");
        await TakePicture("machines");
        await main.GetByRole(AriaRole.Link, new() { Name = "shop" }).ClickAsync();

        await Expect(main.GetByRole(AriaRole.List, new() { Name = "Facets" }).GetByRole(AriaRole.Listitem))
            .ToContainTextAsync(["No security archive", "cron, nginx", "No more security fixes come"]);
        await Expect(main.GetByRole(AriaRole.List, new() { Name = "Facets" })).Not.ToContainTextAsync("Applications"); // it has none
        await Expect(main).ToContainTextAsync("/etc/<b>.conf.dpkg-dist");
        await Expect(main.GetByRole(AriaRole.Row, new() { Name = "containerd.io" })).ToContainTextAsync("May be security");
        await TakePicture("machine");
        await main.GetByRole(AriaRole.Button, new() { Name = "Restart services…" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Restart services" }).ClickAsync();
        Assert.True(await host.TakePatch(shop, "apply") is { RestartServices.Alone: true, Target.Value: 100 });
        Assert.Empty(tab.Complaints);
        await host.Disconnect();

        Task TakePicture(string name) =>
            tab.Page.ScreenshotAsync(new() { Path = Path.Combine(Installation.Evidence, $"verdict-{name}.png") });
    }
}
