using System.Net;
using System.Text.Json;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class VulnerabilitiesDrawnTests
{
    private const string Green = "state fine";

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private static readonly ClusterId Home = ClusterId.Parse("c0123456789abcdef");
    private static readonly ClusterId Office = ClusterId.Parse("cfedcba9876543210");
    private static readonly MachineName Shop = new($"{Home}-lxc-100", "shop", Home, IsHost: false);
    private static readonly DateTimeOffset Day = new(2026, 12, 20, 3, 0, 0, TimeSpan.Zero);
    private static readonly FleetFindings Clean = new(IsOn: true, Day, [], [], [], new(0, 0, 0, 0, 0, Machines: 2, 0));

    private static readonly FixView Openssl =
        new("Debian 13", "openssl", "3.5.4-1", FindingState.Fixable, ["libssl3"], [new("CVE-2099-1001", "high", null)], [Shop]);

    [Fact]
    public async Task An_empty_list_is_green_only_when_all_is_known()
    {
        Assert.Contains(Green, await Draw(Clean), StringComparison.Ordinal);
        (FleetFindings Answer, string Words)[] doubts =
        [
            (Clean with { IsOn = false }, "An administrator can switch them on"),
            (Clean with { Unknown = [new(Shop, "It is stopped.")] }, "It is stopped."),
            (Clean with { Unmaintained = [new(Shop, new("NO-UPDATES-KERNEL-6.8", "It runs 6.8.", "Start 7.0."))] }, "It runs 6.8."),
            (Clean with { WhyUnknown = "The data is old." }, "The data is old."),
            (Clean with { Totals = Clean.Totals with { Machines = 0 } }, "There are no machines yet"),
        ];
        foreach (var (answer, words) in doubts)
        {
            var page = await Draw(answer);
            Assert.Contains(words, page, StringComparison.Ordinal);
            Assert.DoesNotContain(Green, page, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Many_machines_and_numbers_make_a_short_page_that_counts_all()
    {
        var wide = Openssl with
        {
            Holes = [.. Enumerable.Range(1000, 50).Select(number => new VulnerabilityName($"CVE-2099-{number}", null, null))],
            MoreHoles = 1000,
            Machines = [.. Enumerable.Range(100, 50).Select(number => Shop with { AgentId = $"{Home}-lxc-{number}" })],
            MoreMachines = 9950,
        };

        FixView[] fixes = [.. Enumerable.Range(0, 25).Select(number => wide with { Source = $"lib{number}" })];

        var page = await Draw(Clean with { Fixes = fixes, MoreFixes = 35 });

        Assert.Contains("and 9,995 more", page, StringComparison.Ordinal);
        Assert.Contains("and 1,047 more", page, StringComparison.Ordinal);
        Assert.Contains("Page 1 of 3", page, StringComparison.Ordinal);
        Assert.InRange(page.Length, 1, 60_000);
    }

    [Fact]
    public void A_fix_is_installed_only_on_guests_that_the_person_may_update()
    {
        var host = new MachineName("01JBBBBBBBBBBBBBBBBBBBBBBB", "pve1", Home, IsHost: true);
        var line = new FixLine(Openssl with { Machines = [Shop, host, Shop with { Cluster = Office }, host with { Cluster = Office }] });
        Assert.True(Grant.TryParse($"operator@{Home}", out var grant));

        Assert.Equal([Shop], line.Installable(new([grant])));
        Assert.Equal($"/campaigns/new?cluster={Home}", line.RollingUpdatePage(new([grant])));
        Assert.Empty(line.Installable(Rights.None));
        Assert.Null(line.RollingUpdatePage(Rights.None));
    }

    [Fact]
    public async Task The_buttons_of_a_row_also_reach_the_machines_that_its_page_leaves_out()
    {
        var line = new FixLine(Openssl with { MoreMachines = 2, MoreHosts = 1 });
        var whole = Openssl with { Machines = [Shop, Shop with { Name = "wiki" }, Shop with { Name = "pve1", IsHost = true }] };
        Assert.True(Grant.TryParse($"operator@{Home}", out var grant));

        var loaded = await line.LoadAllMachines(ClientWith(Clean with { Fixes = [Openssl with { Release = "Debian 12" }, whole] }));
        var failed = await line.LoadAllMachines(new SaidClient(_ => new(503, [])));

        Assert.Equal(["shop", "wiki"], loaded.Line!.Installable(new([grant])).Select(machine => machine.Name));
        Assert.Null(failed.Line);
        Assert.Equal("/campaigns/new", line.RollingUpdatePage(new([grant])));
        Assert.Null(line.RollingUpdatePage(Rights.None));
    }

    [Fact]
    public async Task One_update_is_offered_for_all_fixes_of_a_guest_that_the_person_may_update()
    {
        MachineName[] machines =
            [Shop, new("01JBBBBBBBBBBBBBBBBBBBBBBB", "pve1", Home, IsHost: true), new($"{Office}-lxc-100", "other", Office, IsHost: false)];
        var fixes = Enumerable.Range(0, 52).Select(number => Openssl with { Source = $"lib{number}", Machines = machines });
        var leftover = Openssl with { State = FindingState.LeftOver };
        var groups = fixes.Append(leftover).Select(fix => new FindingGroup(
            fix.Release, default, [new("CVE-2099-1001", fix.Source, fix.Packages, "1", Fixed: null, fix.State)], fix.Machines));
        var updatable = new ClusterScope(new HashSet<ClusterId> { Home });
        var (answer, _) = FindingMerging.GetPage(new(), [new([.. groups], [], 3)], HeldFixes.None, new(0, 25, 100), updatable, Day);
        await using var pages = DrawnPages.With(ClientWith(Clean));

        var page = await pages.Draw<AllFixes>(new Dictionary<string, object?> { ["Offers"] = answer.GuestsWithMostFixes });

        Assert.Contains("One update installs 52 fixes", page, StringComparison.Ordinal);
        Assert.Contains("Install all fixes: shop", page, StringComparison.Ordinal);
        Assert.Equal(1, page.AsSpan().Count("Install all fixes:"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Who_installs_a_fix_of_Proxmox_is_told_that_all_updates_come_with_it(bool isOfProxmox)
    {
        await using var pages = DrawnPages.With(ClientWith(Clean));

        var page = await pages.Draw<FixForecast>(new Dictionary<string, object?> { ["Fix"] = Openssl with { IsOfProxmox = isOfProxmox } });

        Assert.Equal(isOfProxmox, page.Contains("This installs all pending updates.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_number_that_is_not_known_is_not_called_harmless()
    {
        CveAnswer stopped = new(FindingState.Unknown, [], "It is stopped.", [Shop]);
        var report = new CveReport("CVE-2099-1001", CveVerdict.Unknown, Day, [stopped], NotAffected: 4) { Summary = "<script>" };
        await using var pages = DrawnPages.With(ClientWith(report));

        var page = await pages.Draw<CvePage>(new Dictionary<string, object?> { ["Cve"] = "cve 2099-1001" });

        Assert.Contains("It is not known whether you are affected", page, StringComparison.Ordinal);
        Assert.Contains("It is stopped.", page, StringComparison.Ordinal);
        Assert.Contains("https://security-tracker.debian.org/tracker/CVE-2099-1001", page, StringComparison.Ordinal);
        Assert.DoesNotContain(Green, page, StringComparison.Ordinal);
        Assert.DoesNotContain("<script>", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_answer_about_a_kernel_names_the_containers_of_a_host_and_why_another_is_not_affected()
    {
        var host = new MachineName("01JBBBBBBBBBBBBBBBBBBBBBBB", "pve1", Home, IsHost: true);
        CveAnswer open = new(FindingState.NotCovered, [], "It may be in the kernel.", [host with { Containers = 8 }]);
        CveAnswer clear = new(FindingState.NotAffected, [], "Proxmox has fixed it.", [host with { AgentId = "01JC", Name = "pve2" }]);
        var report = new CveReport("CVE-2099-1001", CveVerdict.Unknown, Day, [open], NotAffected: 1) { Explained = [clear] };
        await using var pages = DrawnPages.With(ClientWith(report));

        var page = await pages.Draw<CvePage>(new Dictionary<string, object?> { ["Cve"] = report.Cve });
        var text = string.Join('\n', Ctl.Vulnerabilities.CveText.Lines(report, new([])));

        Assert.Matches("(?s)pve1.*with 8 containers.*Not affected, and why.*Proxmox has fixed it.*pve2", page);
        Assert.Matches("(?s)Not covered: pve1, with 8 containers\n.*Not affected: pve2\n  Proxmox has fixed it", text);
    }

    [Fact]
    public async Task Not_affected_says_what_was_not_compared()
    {
        var report = new CveReport("CVE-2099-1001", CveVerdict.NotAffected, Day, [], NotAffected: 4)
        {
            NotCompared = [new(Shop, Images: 2, Applications: 0, Packages: 0, MayHaveMore: false)],
        };
        await using var pages = DrawnPages.With(ClientWith(report));

        var page = await pages.Draw<CvePage>(new Dictionary<string, object?> { ["Cve"] = report.Cve });

        Assert.Contains($"Not compared: 2 images on {Shop.Name}.", page, StringComparison.Ordinal);
    }

    [Fact]
    public void That_advisories_are_off_is_no_mark_on_a_machine()
    {
        var fine = new Facet(FacetState.Fine, FacetCode.Current, "fine");
        var facets = new Facets(fine, fine, fine);
        var unknown = facets with { Vulnerabilities = new(FacetState.Unknown, FacetCode.NoData, "advisories are too old") };

        Assert.DoesNotContain("Vulnerabilities", Moods.Shown(facets).Select(named => named.Name));
        Assert.Contains("Vulnerabilities", Moods.Shown(unknown).Select(named => named.Name));
    }

    [Fact]
    public void The_overview_counts_urgent_machines_and_is_not_green_with_one_that_is_not_checked()
    {
        var fine = new VerdictCounts(3, 0, 0, 0);
        var tally = new Domain.Clusters.MachineTally(1, 2, 0, 0, 0, fine, fine, fine);

        Assert.Equal(("Not checked", Mood.Unknown), Of(new(0, 0, 0, 0)));
        Assert.Equal(("2 machines are up to date", Mood.Unknown), Of(new(2, 0, 0, 1)));
        Assert.Equal(("2 machines affected", Mood.Bad), Of(new(1, 1, 1, 0)));

        (string, Mood) Of(VerdictCounts counts)
        {
            var facets = FleetWords.Facets(tally with { Vulnerabilities = counts }, new(3, 0, 0, 0, 0, 0));
            var facet = facets.Single(named => named.Name is "Vulnerabilities");
            return (facet.Figure, facet.Mood);
        }
    }

    private static SaidClient ClientWith(object answer, int? total = null)
    {
        FeedStatus debian = new(FeedName.Debian, Day, 1, [], IsOld: false, Problem: null);
        var status = new AdvisoryStatus(Download: false, IsOn: true, [debian, debian with { Name = FeedName.Exploited }]);
        return new(path => new(200, JsonSerializer.SerializeToUtf8Bytes(path is "/api/advisories" ? status : answer, Json), total));
    }

    private static async Task<string> Draw(FleetFindings answer)
    {
        var client = ClientWith(answer, answer.Fixes.Count + answer.MoreFixes);
        await using var pages = DrawnPages.With(client);
        var page = await pages.Draw<VulnerabilitiesPage>();
        Assert.Empty(pages.Thrown);
        Assert.Contains("/api/vulnerabilities?page=1&per_page=25", client.Asked);
        return WebUtility.HtmlDecode(page);
    }
}
