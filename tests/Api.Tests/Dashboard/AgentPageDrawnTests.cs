using System.Net;
using System.Text;
using System.Text.Json;
using System.Web;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class AgentPageDrawnTests
{
    [Theory]
    [InlineData("null", true)]
    [InlineData("\"debian\"", false)]
    public async Task Of_a_guest_whose_distribution_nobody_knows_the_page_says_what_helps(string family, bool isSaid)
    {
        var client = new SaidClient(path => path switch
        {
            "/api/agents/c0123456789abcdef-lxc-100" => new(200, Encoding.UTF8.GetBytes($$"""
                {"id":"c0123456789abcdef-lxc-100","name":"odd","os":"Odd Linux 3","os_type":"linux","status":"running","proxmox_role":"guest","proxmox_type":"lxc","proxmox_vmid":"100",
                "platform_family":{{family}},"tags":[],"template":false}
                """)),
            _ when path.Contains("/metrics", StringComparison.Ordinal) => new(404, []),
            _ => new(200, Encoding.UTF8.GetBytes("[]")),
        });
        await using var pages = DrawnPages.With(client);
        var page = WebUtility.HtmlDecode(await pages.Draw<AgentDetails>(new Dictionary<string, object?> { ["Id"] = "c0123456789abcdef-lxc-100" }));
        Assert.Empty(pages.Thrown);
        Assert.Equal(isSaid, page.Contains("Its operating system (Odd Linux 3) was not recognised", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_large_data_volume_does_not_hide_a_full_root_disk()
    {
        const string Id = "c0123456789abcdef-lxc-100";
        const string Row = $$"""
            {"id":"{{Id}}","name":"photos","os_type":"linux","status":"running","proxmox_role":"guest","proxmox_type":"lxc",
            "proxmox_vmid":"100","tags":[],"template":false,"disk_bytes":9000,"disk_used_bytes":90,"root_disk_bytes":100}
            """;
        var client = new SaidClient(path => path switch
        {
            $"/api/agents/{Id}" => new(200, Encoding.UTF8.GetBytes(Row)),
            _ when path.Contains("/metrics", StringComparison.Ordinal) => new(404, []),
            _ => new(200, "[]"u8.ToArray()),
        });
        await using var pages = DrawnPages.With(client);

        var page = WebUtility.HtmlDecode(await pages.Draw<AgentDetails>(new Dictionary<string, object?> { ["Id"] = Id }));

        Assert.Matches(@"disk 90\s% full", page);
    }

    [Theory]
    [InlineData("[]", "Nothing has to be done.")]
    [InlineData("""["Advisories are off."]""", "The checks have found nothing to do. Advisories are off.")]
    public void A_fine_machine_says_what_was_not_looked_at(string notLookedAt, string words)
    {
        const string Fine = """{"state":"fine","code":"current","summary":"fine"}""";
        var row = $$$"""
            {"id":"c0123456789abcdef-lxc-100","name":"shop","os_type":"linux","status":"running","proxmox_role":"guest",
            "proxmox_type":"lxc","proxmox_vmid":"100","tags":[],"template":false,"not_looked_at":{{{notLookedAt}}},
            "facets":{"packages":{{{Fine}}},"restart":{{{Fine}}},"release":{{{Fine}}} }}
            """;
        Assert.Equal(words, MachineWords.Verdict(AgentRows.Read(JsonElement.Parse(row)), held: 0));
    }

    [Fact]
    public async Task A_machine_whose_other_source_could_not_be_checked_is_listed_and_not_up_to_date()
    {
        const string Row = """
            {"id":"c0123456789abcdef-lxc-100","name":"shop","os_type":"linux","status":"running","proxmox_role":"guest",
            "proxmox_type":"lxc","proxmox_vmid":"100","tags":[],"template":false,"update_status":"up-to-date","pending_updates":0,
            "other_update_failure":{"code":"timeout","message":"app: No answer."},
            "facets":{"packages":{"state":"fine","code":"up-to-date","summary":"up to date","reason":null},
            "applications":{"state":"unknown","code":"not-checked","summary":"applications not checked","reason":"No answer."},
            "restart":{"state":"fine","code":"current","summary":"not needed","reason":null},
            "release":{"state":"fine","code":"supported","summary":"Debian 13","reason":null}}}
            """;
        var client = new SaidClient(path =>
        {
            if (!path.StartsWith("/api/agents?", StringComparison.Ordinal))
            {
                return path is "/api/groups" ? new(200, "[]"u8.ToArray()) : new(404, []);
            }

            var filter = HttpUtility.ParseQueryString(path.Split('?')[1])["filter"]!;
            var isSelected = AgentFilter.Parse(filter).Test!(AgentRows.Read(JsonElement.Parse(Row)));
            return new(200, Encoding.UTF8.GetBytes(isSelected ? $"[{Row}]" : "[]"), isSelected ? 1 : 0);
        });
        await using var pages = DrawnPages.With(client);
        var page = WebUtility.HtmlDecode(await pages.Draw<UpdatesPage>());
        Assert.Contains("applications not checked", page, StringComparison.Ordinal);
        Assert.DoesNotContain("up to date", page, StringComparison.Ordinal);
    }
}
