using NannyOrleans.Browsing;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>The fleets that pages are looked at with. Each has a cluster "home" with the host "pve1" and the guest "nextcloud".</summary>
internal static class Scenes
{
    private static readonly StagedUpdate Openssl = new("openssl", "3.5.1-1", "3.5.4-1~deb13u1", Security: true);
    private static readonly StagedUpdate Curl = new("curl", "8.14.1-2", "8.14.1-2+deb13u2", Security: true);
    private static readonly StagedUpdate Nginx = new("nginx", "1.26.3-3", "1.26.3-3+deb13u1");
    private static readonly StagedUpdate TimeZones = new("tzdata", "2025b-4", "2025b-4+deb13u1");
    private static readonly StagedUpdate Manager = new("pve-manager", "9.2.10", "9.2.11");
    private static readonly StagedUpdate Kernel = new("proxmox-kernel-6.17", "6.17.4-1", "6.17.9-1");
    private static readonly StagedUpdate Webp = new("libwebp7", "1.5.0-0.1", "1.5.0-0.1+deb13u1", Security: true);

    private static readonly StagedGuest Nextcloud = new("nextcloud", "web") { Updates = [Curl, Nginx, Openssl, TimeZones] };
    private static readonly StagedGuest Paperless = new("paperless", "web") { Updates = [TimeZones] };

    /// <summary>For the manual: a few machines have updates, and schedules will install them.</summary>
    public static async Task Calm(StagedFleet fleet)
    {
        await Connected(fleet);
        await Automate(fleet);
        await StagedAdvisories.Import(fleet);
    }

    /// <summary>The same before anything is set up.</summary>
    public static async Task Connected(StagedFleet fleet)
    {
        await fleet.AddCluster(
            "home",
            new("pve1", new("caddy", "web"), new("pihole", "dns"), Nextcloud, new("vaultwarden", "web"), new("gitea"), new("mail"))
            {
                MoreCapabilities = [Capability.Reverts, Capability.Isolation],
            },
            new("pve2", new("immich", "web"), new("jellyfin"), new("postgres", "db"), Paperless, new("grafana"), new("mosquitto"))
            {
                Updates = [Manager, Kernel],
            },
            new("pve3", new("wireguard"), new("unifi"), new("syncthing"), new("uptime-kuma"), new("wiki", "web")));
    }

    /// <summary>Twenty machines, with one of each state.</summary>
    public static async Task Eventful(StagedFleet fleet)
    {
        var buster = new OsRelease("debian", [], "10", "Debian GNU/Linux 10 (buster)");
        var wiki = new StagedGuest("wiki", "web") { Differs = guest => guest with { Os = buster } };
        var immich = new StagedGuest("immich", "web", "photos")
        {
            Updates = [Openssl, TimeZones, Webp],
            Differs = guest => guest with { OldCode = new(["cron", "postfix", "ssh"], []), Pool = "family" },
        };
        var pihole = new StagedGuest("pihole", "dns")
        {
            Differs = guest => guest with { NoSnapshot = "rootfs is on local, a storage of type dir, which cannot take snapshots" },
        };
        var jellyfin = new StagedGuest("jellyfin") { Updates = [Webp] };
        var postgres = new StagedGuest("postgres", "db") { Updates = [Curl], Held = ["curl"] };
        var assistant = new StagedGuest("homeassistant") { Differs = guest => guest with { Type = GuestType.Qemu, Os = null } };
        var stopped = new StagedGuest("minecraft") { Differs = guest => guest with { Status = GuestStatus.Stopped } };
        await fleet.AddCluster(
            "home",
            new("pve1", new("caddy", "web"), pihole, Nextcloud, new("vaultwarden", "web"), new("gitea"), assistant),
            new("pve2", immich, jellyfin, postgres, Paperless, new("grafana"), new("mosquitto")) { Updates = [Manager, Kernel, Openssl] },
            new("pve3", new("wireguard"), new("unifi"), new("syncthing"), stopped, wiki));
        await Automate(fleet);
        await fleet.Send("POST", "/api/groups", """{"name":"web","tags":["web"]}""");
        await fleet.Send("POST", "/api/freezes", $$"""{"name":"Holidays","until":"{{DateTime.UtcNow.AddDays(8):yyyy-MM-dd}}"}""");
    }

    /// <summary>The same with advisories: two machines have an exploited hole, and one risk is accepted.</summary>
    public static async Task Vulnerable(StagedFleet fleet)
    {
        await Eventful(fleet);
        await StagedAdvisories.Import(fleet);
        await fleet.Send("POST", "/api/accepted-risks",
            """{"cve":"CVE-2099-1004","agent_id":"nextcloud","reason":"It never calls other servers.","until":"30d"}""");
    }

    /// <summary>Ten thousand guests in twenty clusters.</summary>
    public static async Task Large(StagedFleet fleet)
    {
        await Calm(fleet);
        for (var cluster = 1; cluster <= 20; cluster++)
        {
            await fleet.AddCluster($"site-{cluster:00}", [.. Enumerable.Range(1, 5).Select(host => Host($"s{cluster:00}-pve{host}"))]);
        }

        static StagedHost Host(string name) => new(name, [.. Enumerable.Range(1, 100).Select(number => Guest(name, number))]);

        static StagedGuest Guest(string host, int number) =>
            new($"{host}-app-{number:000}", number % 2 is 0 ? "web" : "db") { Updates = number % 7 is 0 ? [Openssl, TimeZones] : [] };
    }

    public static async Task Automate(StagedFleet fleet)
    {
        await fleet.Send("PUT", "/api/protections/default", """{"method":"snapshot"}""");
        await fleet.Send("POST", "/api/schedules",
            $$"""{"name":"Guests","action":"patch-guests","when":"Sunday 03:00","time_zone":"{{Chromium.Zone.Id}}"}""");
        await fleet.Send("POST", "/api/schedules",
            $$"""{"name":"Hosts","action":"campaign","when":"first Saturday 04:00","time_zone":"{{Chromium.Zone.Id}}"}""");
    }
}
