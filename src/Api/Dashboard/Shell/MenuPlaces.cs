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
internal sealed record MenuPlace(string Text, Glyph Icon, params MenuPage[] Pages)
{
    /// <summary>The page that an address belongs to; null where it is of another place.</summary>
    public MenuPage? PageOf(Uri address) => Pages.LastOrDefault(page => page.Has(address));
}

/// <summary>The menu, in its three parts.</summary>
internal static class MenuPlaces
{
    public static readonly MenuPlace Updates = new(
        "Updates",
        Glyph.Install,
        new("By machine", "/updates"),
        new("By package", "/updates?by=package"),
        new("Holds", "/exceptions"),
        new("Release upgrades", "/release-upgrades", "/release-upgrades/"));

    public static readonly MenuPlace Vulnerabilities = new(
        "Vulnerabilities",
        Glyph.Shield,
        new("Open", "/vulnerabilities", "/vulnerabilities/"),
        new("Installed packages", "/installed-packages"),
        new("Accepted risks", "/accepted-risks"));

    public static readonly MenuPlace Machines = new(
        "Machines",
        Glyph.Host,
        new("List", "/guests", "/guests/", "/machines", "/agents/", "/clusters", "/nodes/"),
        new("Tree", "/topology"),
        new("Graph", "/topology?view=graph"));

    public static readonly MenuPlace RollingUpdates =
        new("Rolling updates", Glyph.Rolling, new("All", "/campaigns", "/campaigns/"), new("Host upgrades", "/host-upgrades"));

    public static readonly MenuPlace Alerts = new(
        "Alerts",
        Glyph.Bell,
        new("Open", "/alerts"),
        new("Ended", "/alerts?state=ended"),
        new("Notifications", "/notifications") { IsForAdministrators = true },
        new("Mutes", "/mutes"));

    private static readonly MenuPlace Automation = new(
        "Automation",
        Glyph.Calendar,
        new("Schedules", "/schedules", "/schedules/"),
        new("Calendar", "/calendar"),
        new("Groups", "/groups"),
        new("Freezes", "/freezes"));

    private static readonly MenuPlace Settings = new(
        "Settings",
        Glyph.Settings,
        new("Server", "/settings"),
        new("Your account", "/tokens"),
        new("Agents", "/agents"),
        new("Scripts", "/scripts", "/scripts/"),
        new("Guest settings", ScopeLinks.List, "/protection", "/limits"),
        new("Advisories", "/settings/advisories"),
        new("Users", "/people", "/people/") { IsForAdministrators = true },
        new("Audit log", "/audit") { IsForAdministrators = true });

    public static readonly MenuPlace[][] Parts =
    [
        [new("Overview", Glyph.Overview, new MenuPage("Overview", "/")), Updates, Vulnerabilities, Machines],
        [RollingUpdates, Automation],
        [
            Alerts,
            new("Reports", Glyph.Report, new MenuPage("Compliance", "/compliance")),
            new("Activity", Glyph.Activity, new MenuPage("Tasks", "/operations", "/operations/")),
            Settings,
        ],
    ];
}
