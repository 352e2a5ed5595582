namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>A page below a place of the menu.</summary>
/// <param name="Text">What it is called.</param>
/// <param name="Address">Its path, with the one parameter that sets it apart from another page of that path.</param>
/// <param name="Below">How the paths begin of the pages that belong to it.</param>
internal sealed record MenuPage(string Text, string Address, params string[] Below)
{
    /// <summary>Whether it is left out for others; the API refuses it them in any case.</summary>
    public bool IsForAdministrators { get; init; }

    /// <summary>Whether an address is this page, or one that belongs to it.</summary>
    public bool Has(Uri address)
    {
        var own = Address.Split('?');
        if (own is [var path, var parameter])
        {
            return address.AbsolutePath == path && address.Query.TrimStart('?').Split('&').Contains(parameter);
        }

        return address.AbsolutePath == Address || Below.Any(start => address.AbsolutePath.StartsWith(start, StringComparison.Ordinal));
    }
}

/// <summary>A place of the menu. Where it has several pages, they unfold while one of them is seen.</summary>
internal sealed record MenuPlace(string Text, Glyph Icon, params MenuPage[] Pages);

/// <summary>The six entries of the menu, and the pages under More.</summary>
internal static class MenuPlaces
{
    public static readonly MenuPlace Overview = new("Overview", Glyph.Overview, new MenuPage("Overview", "/"));

    public static readonly MenuPlace Machines =
        new("Machines", Glyph.Host, new MenuPage("Machines", "/guests", "/guests/", "/machines", "/agents/", "/clusters", "/nodes/"));

    public static readonly MenuPlace Updates = new(
        "Updates",
        Glyph.Install,
        new("By machine", "/updates"),
        new("By package", "/updates?by=package"),
        new("Vulnerabilities", "/vulnerabilities", "/vulnerabilities/"),
        new("Holds", "/exceptions"),
        new("Release upgrades", "/release-upgrades", "/release-upgrades/"));

    public static readonly MenuPlace More = new(
        "More",
        Glyph.More,
        new("Alerts", "/alerts"),
        new("Mutes", "/mutes"),
        new("Compliance", "/compliance"),
        new("Accepted risks", "/accepted-risks"),
        new("Installed packages", "/installed-packages"),
        new("Host upgrades", "/host-upgrades"),
        new("Groups", "/groups"),
        new("Scripts", "/scripts", "/scripts/"),
        new("Tree", "/topology"),
        new("Graph", "/topology?view=graph"));

    public static readonly MenuPlace[] Main =
    [
        Overview,
        Machines,
        Updates,
        new(
            "History",
            Glyph.Activity,
            new("Changes", "/history"),
            new("Tasks", "/operations", "/operations/"),
            new("Rolling updates", "/campaigns", "/campaigns/"),
            new("Ended alerts", "/alerts?state=ended")),
        new(
            "Automation",
            Glyph.Calendar,
            new("Schedules", "/schedules", "/schedules/"),
            new("Calendar", "/calendar"),
            new("Freezes", "/freezes")),
        new(
            "Settings",
            Glyph.Settings,
            new("Server", "/settings"),
            new("Notifications", "/notifications") { IsForAdministrators = true },
            new("Your account", "/tokens"),
            new("Agents", "/agents"),
            new("Guest settings", ScopeLinks.List, "/protection", "/limits"),
            new("Advisories", "/settings/advisories"),
            new("Users", "/people", "/people/") { IsForAdministrators = true },
            new("Audit log", "/audit") { IsForAdministrators = true }),
    ];

    /// <summary>Finds the page that an address belongs to; null for none. One that its parameter sets apart wins.</summary>
    public static MenuPage? FindPage(Uri address) => Main.Append(More).SelectMany(place => place.Pages)
        .Where(page => page.Has(address)).MaxBy(page => page.Address.Contains('?', StringComparison.Ordinal));
}
