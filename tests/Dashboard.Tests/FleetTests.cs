using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>Many clusters on a server of their own. Their hosts speak the protocol, and the test says what they find.</summary>
public sealed class FleetTests(Installation installation) : IAsyncDisposable
{
    private const int Clusters = 40;
    private const int WithoutQuorum = Clusters - 1;
    private const int Failing = Clusters - 2;

    private static readonly LocatorAssertionsToContainTextOptions AsRead = new() { UseInnerText = true };

    private readonly DataDirectory data = new();
    private readonly List<(HostPeer Host, GuestSeen Guest)> fleet = [];
    private Caller admin = null!;
    private Tab tab = null!;

    private ILocator Main => tab.Page.GetByRole(AriaRole.Main);

    private ILocator NeedsYou => tab.Page.GetByRole(AriaRole.Region, new() { Name = "Needs attention" });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(fleet.Select(one => one.Host.Disconnect()));
        data.Dispose();
    }

    // One after the other: a server and its registrations are what takes long.
    [Fact]
    [Long]
    public async Task The_first_page_leads_to_all_that_many_clusters_need()
    {
        Installation.Need();
        await using var server = await ServerProcess.Start(data.Path, Person.Password);
        admin = await new Caller(server.Url).SignIn("admin", Person.Password);
        for (var number = 0; number < Clusters; number++)
        {
            var host = await HostPeer.Register(admin, Some.Cluster(), clusterName: $"site-{number:D2}");
            fleet.Add((host, Some.Container($"web-{number:D2}")));
            await host.Connect(server.Url);
            await Report(number);
        }

        await installation.Browse(Look.Light, opened => Walk(opened, server.Url), server.Url);
    }

    private async Task Walk(Tab opened, Uri server)
    {
        tab = opened;
        await Chromium.SignIn(tab.Page.Context, server, "admin", Person.Password);
        await Missing_packages_are_one_click_away_security_first();
        await Security_updates_are_planned_for_the_night();
        await A_lost_quorum_comes_first_whatever_is_searched();
        await A_plan_names_packages_minutes_and_what_is_left_out();
        await All_clusters_are_updated_by_three_clicks();
        await A_failure_is_named_with_its_cause_and_a_button();
        await A_host_waits_in_a_list_replaces_a_silent_one_and_is_forgotten(server);
    }

    private async Task Missing_packages_are_one_click_away_security_first()
    {
        await Check(7, "web-07");
        await Check(8, "web-08");
        await tab.Visit("/");
        await Click(AriaRole.Button, "Hide this list");
        await Main.GetByRole(AriaRole.Link, new() { NameRegex = new("^Packages .* pending") }).ClickAsync();
        await Expect(Main.Locator("tbody tr").First).ToContainTextAsync("nginx 2 machines Security", new() { UseInnerText = true });
        await Expect(Main).ToContainTextAsync("whose updates are not known");
    }

    private async Task Security_updates_are_planned_for_the_night()
    {
        await tab.Visit("/updates?security=true");
        await Click(AriaRole.Button, "Install updates on 2 machines…");
        await Expect(tab.Page.GetByLabel("Only security updates")).ToBeCheckedAsync();
        await tab.Page.GetByLabel("Later").CheckAsync();
        await tab.Page.GetByLabel("Start at").FillAsync("2020-01-01T02:00");
        await Click(AriaRole.Button, "Install");
        await Expect(tab.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("within the next 30 days");
        await Inspect("install");
        await tab.Page.GetByLabel("Start at").FillAsync($"{DateTime.UtcNow.AddDays(2):yyyy-MM-dd}T02:00");
        await Click(AriaRole.Button, "Install");
        await Expect(Main.Locator(".card .chip").First).ToContainTextAsync("planned");
        await tab.Visit("/");
        await Expect(Main).ToContainTextAsync("Install updates on 2 machines");
        Assert.True(fleet[7].Host.HasNoJob());
    }

    private async Task A_lost_quorum_comes_first_whatever_is_searched()
    {
        await Report(WithoutQuorum, seen => seen with { Cluster = seen.Cluster! with { Quorate = false } });
        await Expect(Main.Locator("tbody tr").First).ToContainTextAsync($"site-{WithoutQuorum}");
        await tab.Visit("/?name=site-01");
        await Expect(NeedsYou).ToContainTextAsync($"site-{WithoutQuorum} No quorum.", AsRead);
        await Report(WithoutQuorum);
    }

    private async Task A_plan_names_packages_minutes_and_what_is_left_out()
    {
        await Report(9, seen => seen with { Guests = [.. seen.Guests!, Some.Container("old") with { Status = GuestStatus.Stopped }] });
        await Check(9, fleet[9].Host.Id.Value);
        await tab.Visit("/campaigns/new?cluster=site-09");
        await Expect(Main).ToContainTextAsync("1 guest, then the node with 2 updates (nginx, libnew)");
        await Expect(Main).ToContainTextAsync("about 5 min (estimated)");
        await Expect(Main).ToContainTextAsync("Skipped: old");
        await tab.Page.GetByLabel("Security updates only").CheckAsync();
        await Expect(Main).ToContainTextAsync("1 update (nginx)");
        await tab.Page.GetByLabel("Containers only").CheckAsync();
        await Expect(Main).ToContainTextAsync("do not run: 1 container (old)");
    }

    private async Task All_clusters_are_updated_by_three_clicks()
    {
        await Report(8, Busy);
        await tab.Visit("/");
        await Click(AriaRole.Link, "Update nodes…");
        await tab.Page.GetByLabel($"All {Clusters} clusters").CheckAsync();
        await Click(AriaRole.Button, $"Update {Clusters} clusters now");
        await Expect(Main.GetByRole(AriaRole.Article)).ToHaveCountAsync(Clusters);
        await Report(8, Busy);
        await Expect(Main.GetByRole(AriaRole.Article).Filter(new() { HasText = "site-08" })).ToContainTextAsync("vzdump of 103");

        static Inventory Busy(Inventory seen) => seen with { Host = seen.Host! with { RunningTasks = ["vzdump of 103"] } };
    }

    private async Task A_failure_is_named_with_its_cause_and_a_button()
    {
        var host = fleet[Failing].Host;
        await Report(Failing);
        var job = await host.TakePatch($"web-{Failing}", "apply");
        Assert.True(host.HasNoJob());
        await host.Report(new(job.Id, JobOutcome.Failed, "E: No space left") { Code = "no-space", StartedAt = DateTimeOffset.UtcNow });
        await tab.Visit("/");
        await Expect(NeedsYou).ToContainTextAsync($"site-{Failing} Rolling update halted at pve1.", AsRead);
        await Expect(NeedsYou).ToContainTextAsync($"web-{Failing} Has no space left", AsRead);
        await Inspect("many-clusters");
        await NeedsYou.GetByRole(AriaRole.Link, new() { Name = $": site-{Failing}" }).ClickAsync();
        await Expect(Main).ToContainTextAsync("Events");
        await Inspect("campaign");
        await tab.Visit($"/operations/{job.Id}");
        await Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "What went wrong" })).ToContainTextAsync("Free some space");
        await Inspect("failure");
        await tab.Visit("/");
        var campaigns = $"/api/clusters/{host.Cluster}/campaigns";
        await admin.Send("POST", $"{campaigns}/{(await admin.Get(campaigns)).Json[0].GetProperty("id")}/resume");
        await Expect(NeedsYou).Not.ToContainTextAsync("halted at");
        await Report(Failing);
        await host.TakePatch($"web-{Failing}", "apply");
    }

    private async Task A_host_waits_in_a_list_replaces_a_silent_one_and_is_forgotten(Uri server)
    {
        var campaigns = $"/api/clusters/{fleet[0].Host.Cluster}/campaigns";
        await admin.Send("POST", $"{campaigns}/{(await admin.Get(campaigns)).Json[0].GetProperty("id")}/abort");
        await Report(0); // after the other hosts of its name have registered
        await fleet[0].Host.FallSilent(admin);
        await using var successor = await HostPeer.Register(admin, Some.Cluster(), clusterName: "rebuilt");
        await successor.ConnectWith(server);
        await tab.Visit("/agents?connect=true");
        var code = (await HostPeer.AskForCode(admin.With(null), Some.Cluster().Value, "pve7", "pve7.lan", "attic")).Text("user_code");
        await Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Waiting for approval" })).ToContainTextAsync(code);
        await Expect(Main).ToContainTextAsync("Replace the silent pve1 of site-00 with the new pve1 of rebuilt?");
        await Inspect("connect");
        await Click(AriaRole.Button, "Replace: pve1");
        await Expect(Main).Not.ToContainTextAsync("site-00");
        await Click(AriaRole.Link, "Approve or deny…: pve7.lan");
        await Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Approve this host" })).ToBeVisibleAsync();

        await tab.Visit($"/clusters/{successor.Cluster}");
        await tab.Page.GetByLabel("More", new() { Exact = true }).ClickAsync();
        await Click(AriaRole.Button, "Forget cluster rebuilt");
        await Click(AriaRole.Button, "Forget");
        await Expect(tab.Page).ToHaveURLAsync("/");
        (await admin.Get($"/api/clusters/{successor.Cluster}")).Is(404);
    }

    private async Task Inspect(string name)
    {
        await DashboardPageTests.Inspect(tab, name, Look.Light, Look.DarkPhone);
        await tab.Become(Look.Light);
    }

    private Task Click(AriaRole role, string name) => tab.Page.GetByRole(role, new() { Name = name, Exact = true }).ClickAsync();

    private async Task Report(int number, Func<Inventory, Inventory>? change = null)
    {
        var seen = Some.Healthy(fleet[number].Host, fleet[number].Guest);
        await fleet[number].Host.ReportInventory(change?.Invoke(seen) ?? seen);
    }

    private async Task Check(int number, string machine)
    {
        (await admin.PostLikeCurl("/api/patches", Some.Order(machine))).Is(202);
        var host = fleet[number].Host;
        await host.Report(Some.Success(await host.TakePatch(machine, "dry-run")) with { CompletedAt = DateTimeOffset.UtcNow });
    }
}
