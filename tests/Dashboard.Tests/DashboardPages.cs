namespace NannyOrleans.Dashboard.Tests;

/// <summary>A page as it is looked at, checked and shown.</summary>
/// <param name="Name">Its name in the list of tests.</param>
/// <param name="Path">Of the server, with its query; made when it is asked for, since it may take something to show.</param>
internal sealed record DashboardPage(string Name, Func<Installation, Task<string>> Path)
{
    /// <summary>Who looks; null: nobody who has signed in.</summary>
    public Person? Who { get; init; } = Person.Administrator;

    /// <summary>Whether it has a circuit; without one it is whole when it has come.</summary>
    public bool IsLive { get; init; } = true;

    /// <summary>Whether it is looked at on a phone, too.</summary>
    public bool IsForPhones { get; init; }
}

/// <summary>All pages there are. With <c>--long</c> each is checked in all looks.</summary>
internal static class DashboardPages
{
    public static readonly IReadOnlyList<DashboardPage> All =
    [
        new("device", async place => $"/device?user_code={await place.AskForCode("pve9.attic.lan")}") { Who = null, IsLive = false, IsForPhones = true },
        new("device-done", _ => Task.FromResult("/device/done")) { Who = null, IsLive = false },
        new("signin", _ => Task.FromResult("/signin")) { Who = null, IsLive = false, IsForPhones = true },
        new("fleet", place => Checked(place, "/")) { IsForPhones = true },
        new("updates", place => Checked(place, "/updates")) { IsForPhones = true },
        new("updates-packages", place => Checked(place, "/updates?by=package")) { IsForPhones = true },
        new("release-upgrades", _ => Task.FromResult("/release-upgrades")) { IsForPhones = true },
        new("release-upgrade", place => Task.FromResult($"/release-upgrades/{place.ClusterId}-lxc-100")) { IsForPhones = true },
        new("vulnerabilities", _ => Task.FromResult("/vulnerabilities")) { IsForPhones = true },
        new("topology", _ => Task.FromResult("/topology")) { IsForPhones = true },
        new("graph", _ => Task.FromResult("/topology?view=graph")),
        new("cluster", place => Task.FromResult($"/clusters/{place.ClusterId}")) { IsForPhones = true },
        new("node", place => Task.FromResult($"/nodes/{place.ClusterId}/pve1")),
        new("guest", async place =>
        {
            await place.Server.PatchToEnd("lxc-100", "dry-run");
            return $"/guests/{place.ClusterId}-lxc-100";
        }) { IsForPhones = true },
        new("guests", _ => Task.FromResult("/guests?state=unknown")),
        new("search", _ => Task.FromResult("/search?q=web")),
        new("operations", _ => Task.FromResult("/operations")) { IsForPhones = true },
        new("operation", async place => $"/operations/{(string)(await place.Server.PatchToEnd("lxc-101", "dry-run"))["operation_id"]!}") { IsForPhones = true },
        new("campaigns", _ => Task.FromResult("/campaigns")) { IsForPhones = true },
        new("campaign-new", place => Checked(place, $"/campaigns/new?cluster={place.ClusterId}")) { IsForPhones = true },
        new("host-upgrades", _ => Task.FromResult("/host-upgrades")) { IsForPhones = true },
        new("schedules", place => SchedulePageTests.Homelab(place, "/schedules")),
        new("schedule", place => SchedulePageTests.Homelab(place, "/schedules/guests")) { IsForPhones = true },
        new("calendar", place => SchedulePageTests.Homelab(place, "/calendar")) { IsForPhones = true },
        new("groups", place => SchedulePageTests.Homelab(place, "/groups")),
        new("protection", place => SchedulePageTests.Homelab(place, "/protection")),
        new("compliance", async place =>
        {
            await place.Server.PatchToEnd("lxc-104", "dry-run");
            return "/compliance";
        }),
        new("freezes", place => SchedulePageTests.Homelab(place, "/freezes")),
        new("agents", _ => Task.FromResult("/agents")) { IsForPhones = true },
        new("exceptions", _ => Task.FromResult("/exceptions")) { IsForPhones = true },
        new("scripts", _ => Task.FromResult("/scripts")) { IsForPhones = true },
        new("script", _ => Task.FromResult("/scripts/apt-update.sh")),
        new("script-new", _ => Task.FromResult("/scripts/new")),
        new("people", _ => Task.FromResult("/people")) { IsForPhones = true },
        new("person", _ => Task.FromResult($"/people/{Person.Administrator.Name}")),
        new("account", _ => Task.FromResult("/tokens")) { IsForPhones = true },
        new("audit", _ => Task.FromResult("/audit")) { IsForPhones = true },
        new("help", _ => Task.FromResult("/help")) { Who = null, IsLive = false, IsForPhones = true },
        new("help-page", _ => Task.FromResult("/help/first-hour")) { Who = null, IsLive = false, IsForPhones = true },
        new("help-search", _ => Task.FromResult("/help?q=snapshot")) { Who = null, IsLive = false, IsForPhones = true },
        new("settings", _ => Task.FromResult("/settings")) { IsForPhones = true },
    ];

    private static Task? check;

    // With pending updates to show. The other machines are those of other tests.
    private static async Task<string> Checked(Installation place, string path)
    {
        check ??= place.Server.PatchToEnd("lxc-100", "dry-run");
        await check;
        return path;
    }
}
