using System.Text.Json;
using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.HostUpgrades;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.HostUpgrades;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class HostUpgradesDrawnTests
{
    private const string Green = "chip fine";

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private static readonly ClusterId Home = ClusterId.Parse("c0123456789abcdef");
    private static readonly NodeName Pve1 = NodeName.Parse("pve1");
    private static readonly CheckedHost Host = new(null, Pve1, Home, "home", UpgradeVerdict.Passed) { Release = 8 };

    [Fact]
    public async Task Only_a_host_that_has_passed_is_green()
    {
        foreach (var verdict in Enum.GetValues<UpgradeVerdict>())
        {
            var page = await Draw(new([Host with { Verdict = verdict, Failures = 1, Warnings = 1 }], [], []));
            Assert.Equal(verdict is UpgradeVerdict.Passed, page.Contains(Green, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Failures_come_first_and_stay_text_and_what_has_passed_is_folded()
    {
        var finding = new SharedFinding(FindingLevel.Fail, "A", "<script>no quorum", [new(Pve1, "home")], MoreHosts: 70);
        SharedFinding[] findings =
        [
            finding,
            finding with { Level = FindingLevel.Warn, Text = "guests run" },
            finding with { Level = FindingLevel.Pass, Text = "ok!" },
        ];
        MixedCluster mixed = new(Home, "home", [new(8, [Pve1]), new(9, [NodeName.Parse("pve2")])]);

        var page = await Draw(new([Host with { Verdict = UpgradeVerdict.Unknown, Reason = "It does not report." }], findings, [mixed]));

        string[] inOrder = ["Proxmox VE 9 on pve2", "no quorum", "and 70 more", "It does not report.", "guests run", "<details", "ok!"];
        var places = inOrder.Select(words => page.IndexOf(words, StringComparison.Ordinal)).ToArray();
        Assert.DoesNotContain(-1, places);
        Assert.Equal(places.Order(), places);
        Assert.DoesNotContain("<script>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("Check all hosts", page, StringComparison.Ordinal); // this person has no rights
    }

    [Theory]
    [InlineData("home: Proxmox VE 8 ended on 2026-08-31, on pve1, pve2", true)]
    [InlineData("home: Proxmox VE 7 ended on 2024-07-31, on pve1, pve2", false)]
    [InlineData("home: Debian 10 ended on 2024-06-30, on shop, wiki", false)]
    public void The_end_of_Proxmox_VE_8_leads_to_the_page(string text, bool leadsThere)
    {
        var alert = new Alert(VerdictAlerts.ReleaseEnded, AlertLevel.Error, "1", text, "/compliance") { Cluster = Home, Count = 2 };

        Assert.Equal(leadsThere, AlertNeeds.Of(alert, new()).Help?.Page is "/host-upgrades");
    }

    private static async Task<string> Draw(UpgradeReport report)
    {
        await using var pages = DrawnPages.With(new SaidClient(_ => new ApiAnswer(200, JsonSerializer.SerializeToUtf8Bytes(report, Json))));
        return await pages.Draw<HostUpgradesPage>();
    }
}
