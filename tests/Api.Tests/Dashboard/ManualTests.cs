using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Components;
using NannyOrleans.Api.Dashboard.Manual;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>What the server makes of the manual's files, and what its search finds.</summary>
[Golden]
public sealed partial class ManualTests
{
    private static readonly Lazy<Dictionary<string, string>> Drawn =
        new(() => ManualFiles.Pages.Select(ManualPage.Of).ToDictionary(page => page.Address, page => page.ToHtml()));

    [Theory]
    [InlineData("[a](first-hour.md#b)", """<a href="/help/first-hour#b">a</a>""")]
    [InlineData("[a](#b)", """<a href="/help/install#b">a</a>""")]
    [InlineData("[a](README.md)", """<a href="/help">a</a>""")]
    [InlineData("[a](../UPGRADING.md)", """<a href="/help/upgrading">a</a>""")]
    [InlineData("[a](https://example.org/b.md)", """<a href="https://example.org/b.md">a</a>""")]
    [InlineData("![a](screenshots/machine-light.png)", """<img src="/help/screenshots/machine-light.png" alt="a" />""")]
    [InlineData("[the `lab`](development/lab.md#b).", "the <code>lab</code> (docs/development/lab.md in the source code).")]
    [InlineData("[deploy/nginx](../deploy/nginx/)", "deploy/nginx (in the source code)")]
    [InlineData("[a](javascript:alert(1))", "a")]
    [InlineData("![a](https://example.org/b.png)", "a")]
    [InlineData("a <b onclick=c>d</b><!-- e -->", "a &lt;b onclick=c&gt;d&lt;/b&gt;")]
    [InlineData("<script>a</script>", "&lt;script&gt;a&lt;/script&gt;")]
    [InlineData("<!-- not run: a -->\n`<!-- b -->`", "<code>&lt;!-- b --&gt;</code>")]
    public void Links_lead_into_the_manual_or_become_text_and_HTML_is_off(string markdown, string html) =>
        Assert.Equal($"<p>{html}</p>\n", Page(markdown).ToHtml());

    [Fact]
    public void Headings_have_the_anchors_of_a_forge()
    {
        var page = Page("# A\n## When fixes can't arrive\n## 1. `no_space`, and more\n## Limits\n## Limits");

        Assert.Equal(
            ["when-fixes-cant-arrive", "1-no_space-and-more", "limits", "limits-1"],
            page.Headings().Select(heading => heading.Address.Split('#')[1]));
    }

    [Fact]
    public void A_table_scrolls_and_has_no_style_of_its_own()
    {
        var html = Page("| a | b |\n|:-:|--:|\n| c | d |").ToHtml();

        Assert.StartsWith("""<div class="scroll" tabindex="0"><table>""", html, StringComparison.Ordinal);
        Assert.DoesNotContain("style", html, StringComparison.Ordinal);
    }

    [Fact]
    public void The_menu_has_every_page()
    {
        var listed = ManualPage.Of(ManualFiles.IndexFile).Menu().SelectMany(part => part.Links).Select(link => link.Address);

        Assert.Equal(Drawn.Value.Keys.Order(), listed.Append(ManualFiles.Root).Order());
    }

    [Fact]
    public void Each_link_and_picture_has_its_target_on_the_server()
    {
        var targets = Drawn.Value.Values.SelectMany(html => LocalTarget().Matches(html)).Select(found => found.Groups[1].Value).ToArray();

        Assert.NotEmpty(targets);
        Assert.DoesNotContain(targets, target => !Exists(target));
    }

    [Fact]
    public void Each_failure_alert_and_page_of_the_dashboard_has_its_place()
    {
        var routes = typeof(HelpPlaces).Assembly.GetExportedTypes().SelectMany(type => type.GetCustomAttributes<RouteAttribute>());
        var places = routes.Select(route => HelpPlaces.OfPage(route.Template) ?? $"no place for {route.Template}")
            .Concat(FailureAdvice.All.Keys.Append("code-of-an-own-script").Select(HelpPlaces.OfFailure))
            .Concat(AlertKind.All.Keys.Select(HelpPlaces.OfAlert));

        Assert.Empty(places.Where(place => !Exists(place)).ToArray());
    }

    [Theory]
    [InlineData("0.1.0-05759771.txt")]
    [InlineData("0.1.0-6d53e13e.txt")]
    [InlineData("0.1.0-dea34aef.txt")]
    public void Each_released_address_still_has_its_place(string release)
    {
        var released = File.ReadAllLines(Path.Combine(BuiltProgram.Repository, "tests", "Golden", "help", release));

        var lost = string.Join(", ", released.Where(address => !Exists(address)));

        Assert.NotEmpty(released);
        Assert.True(
            lost is "",
            $"These released addresses lead nowhere: {lost}. Restore the heading or table row, or keep its anchor as "
            + "\"Renaming a heading\" in docs/development/testing.md describes.");
    }

    [Theory]
    [InlineData("email", "Alerts and notifications: Send notifications by email or chat")]
    [InlineData("2FA", "Users and tokens: Password and two-factor authentication (2FA)")]
    [InlineData("PBS", "Snapshots, backups and rollbacks: Your backup jobs and Proxmox Backup Server (PBS)")]
    [InlineData("timezone", "Dates, times and time zones: Time zone")]
    [InlineData("requirements", "Install: Requirements")]
    [InlineData("uninstall", "Maintain the server: Uninstall")]
    [InlineData("reboot", "Reboots and service restarts: Reboot a guest or another machine")]
    [InlineData("single node", "Update Proxmox VE hosts: Update a single node")]
    [InlineData("exclude container", "Recipes: Exclude a container or VM")]
    [InlineData("security updates daily", "Recipes: Install security updates daily")]
    public void The_words_that_administrators_type_find_their_section_among_the_first_three(string query, string section)
    {
        var found = ManualEndpoints.Search.Find(query).Take(3).Select(hit => $"{hit.Page}: {hit.Heading}");

        Assert.Contains(section, found);
    }

    [Theory]
    [InlineData("probe-failed")]
    [InlineData("clock")]
    [InlineData("watch-only")] // A written page has the heading "Watch only".
    public void A_failure_code_finds_its_entry_first(string code) =>
        Assert.Equal($"/help/reference/codes#{code}", ManualEndpoints.Search.Find(code)[0].Address);

    [Theory]
    [InlineData("NANNY_Limits__RequestsPerSecond")]
    [InlineData("limits:requestspersecond")]
    [InlineData("RequestsPerSecond")]
    public void The_name_of_a_setting_finds_its_entry_first(string name) =>
        Assert.Equal("/help/reference/settings#nanny_limits__requestspersecond", ManualEndpoints.Search.Find(name)[0].Address);

    [Fact]
    public void A_hit_in_a_table_leads_to_its_row()
    {
        var page = Page("# A\n| name | what |\n|---|---|\n| one | this |\n| `two` | that |");

        var hit = Assert.Single(new ManualSearch(page.Sections()).Find("two"));

        Assert.Equal("two · that", string.Concat(hit.Excerpt.Select(piece => piece.Text)));
        Assert.Contains($"<tr id=\"{hit.Address.Split('#')[1]}\">\n<td><code>two", page.ToHtml(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("How do I hold packages?", "Hold a package", "Other")]
    [InlineData("HOLDING", "Hold a package", "Other")]
    [InlineData("hold kernel", "Other")]
    [InlineData("kernel zebra", "Other")]
    [InlineData("old")]
    [InlineData(".* ( \\")]
    [InlineData("the")]
    public void Sections_with_most_of_the_words_are_found_and_a_heading_counts_most(string query, params string[] found)
    {
        var page = Page("# A\n## Other\nHold the kernel package. Hold it. Hold it.\n## Hold a package\nPress it.\n## Third\nA threshold.");

        Assert.Equal(found, new ManualSearch(page.Sections()).Find(query).Select(hit => hit.Heading));
    }

    [Fact]
    public void Query_results_and_excerpts_are_bounded()
    {
        var filler = string.Concat(Enumerable.Repeat("word ", 200));
        var search = new ManualSearch(Page(string.Concat(Enumerable.Repeat($"## A\n{filler}needle {filler}\n", 30))).Sections());

        var hits = search.Find("needle");

        Assert.Equal(ManualSearch.MostHits, hits.Count);
        Assert.Contains(("needle", true), hits[0].Excerpt);
        Assert.InRange(hits[0].Excerpt.Sum(piece => piece.Text.Length), 200, 260);
        Assert.Empty(search.Find(new string(' ', ManualSearch.LongestQuery) + "needle"));
    }

    private static ManualPage Page(string markdown) => new("docs/install.md", markdown);

    private static bool Exists(string address) => address.Split('#') switch
    {
        [var page, var anchor] => Drawn.Value.GetValueOrDefault(page, string.Empty).Contains($"id=\"{anchor}\"", StringComparison.Ordinal),
        _ => ManualFiles.At(address) is not null,
    };

    [GeneratedRegex("""<(?:a href|img src)="(?!https?:|mailto:)([^"]*)""")]
    private static partial Regex LocalTarget();
}
