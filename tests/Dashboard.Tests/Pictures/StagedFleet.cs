using System.Collections.Concurrent;
using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>Clusters whose hosts only speak the protocol. Each running container and each host has been checked for updates.</summary>
internal sealed class StagedFleet(Caller admin, Uri server) : IAsyncDisposable
{
    private static readonly OsRelease Debian = new("debian", [], "13", "Debian GNU/Linux 13 (trixie)");

    private readonly ConcurrentDictionary<string, HostPeer> hosts = [];
    private readonly ConcurrentDictionary<string, Inventory> reported = [];
    private int lastVmid = 99;

    /// <summary>Whether the server asks for the checks, so that nobody has to start them.</summary>
    public bool IsCheckedAutomatically { get; init; }

    /// <summary>A host by its name, for a test that answers its jobs.</summary>
    public HostPeer this[string name] => hosts[name];

    public async Task AddCluster(string name, params StagedHost[] staged)
    {
        var cluster = Some.Cluster();
        MemberSeen[] members = [.. staged.Select(host => new MemberSeen(NodeName.Parse(host.Name), true, 1))];
        var guestsByHost = staged.ToDictionary(host => host, host => host.Guests.Select(Container).ToArray());
        var addresses = guestsByHost.Values.SelectMany(guests => guests).ToLookup(guest => guest.Name, guest => guest.PrimaryAddress!);
        guestsByHost = guestsByHost.ToDictionary(
            host => host.Key, host => Array.ConvertAll(host.Value, guest => WithPeers(guest, addresses)));
        foreach (var (host, guests) in guestsByHost)
        {
            var peer = hosts[host.Name] = await HostPeer.Register(admin, cluster, host.Name, name);
            await peer.Connect(server);
            await Report(host, members, guests);
        }

        if (!IsCheckedAutomatically)
        {
            var filter = $"proxmox_cluster=='{name}'&&(proxmox_role=='host'||(proxmox_type=='lxc'&&status=='running'))";
            (await admin.PostJson("/api/patches", new { filter, mode = "dry-run" })).Is(202);
        }

        await Task.WhenAll(guestsByHost.Select(async host =>
        {
            await AnswerChecks(host.Key, host.Value);
            await Report(host.Key, members, host.Value);
        }));
    }

    /// <summary>Reports as a host does after <c>update_commands: true</c>.</summary>
    public Task AllowCommands(string host) => hosts[host].ReportInventory(reported[host] with
    {
        CollectedAt = DateTimeOffset.UtcNow,
        Capabilities = [.. reported[host].Capabilities!, Capability.UpdateCommands],
    });

    /// <summary>Makes or changes something through the API.</summary>
    public async Task Send(string method, string path, string json)
    {
        var answer = await admin.Send(method, path, System.Text.Encoding.UTF8.GetBytes(json));
        Assert.True(answer.Status is >= 200 and < 300, $"{method} {path}: {answer}");
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(hosts.Values.Select(host => host.Disconnect()));

    private GuestSeen Container(StagedGuest staged)
    {
        var vmid = Interlocked.Increment(ref lastVmid);
        var address = $"192.0.2.{vmid % 250 + 1}";
        return staged.Differs(new(new(vmid), GuestType.Lxc, staged.Name, GuestStatus.Running, "debian", Debian, null, false, null)
        {
            Cores = 2,
            MemoryBytes = 2L << 30,
            PrimaryAddress = address,
            Addresses = [address],
            Tags = staged.Tags,
            OnBoot = true,
            Unprivileged = true,
            HaManaged = false,
            StartedAt = DateTimeOffset.UtcNow.AddDays(-19),
            OldCode = new([], []),
            Snapshots = [],
            Disks = [new("rootfs", $"local-zfs:subvol-{vmid}-disk-0", 8L << 30, "/")],
        });
    }

    // The guests that use each other, wherever a scene has both.
    private static GuestSeen WithPeers(GuestSeen guest, ILookup<string, string> addresses)
    {
        (string Dependent, string Provider, string Kind, int Port)[] uses =
        [
            ("caddy", "pihole", GuestPeer.Resolver, 0), ("nextcloud", "pihole", GuestPeer.Resolver, 0),
            ("caddy", "nextcloud", GuestPeer.Server, 80), ("caddy", "gitea", GuestPeer.Server, 3000),
            ("nextcloud", "postgres", GuestPeer.Server, 5432), ("gitea", "postgres", GuestPeer.Server, 5432),
        ];
        var peers = uses.Where(use => use.Dependent == guest.Name && addresses.Contains(use.Provider))
            .Select(use => new GuestPeer(use.Kind, addresses[use.Provider].First()) { Port = use.Port });
        return guest with { Peers = [.. peers] };
    }

    private async Task Report(StagedHost host, MemberSeen[] members, GuestSeen[] guests)
    {
        var peer = hosts[host.Name];
        var healthy = Some.Healthy(peer, guests);
        await peer.ReportInventory(reported[host.Name] = healthy with
        {
            Cluster = healthy.Cluster! with { Members = members, Clustered = members.Length > 1 },
            Host = healthy.Host! with { Os = Debian, PendingUpdates = host.Updates.Length, PackageListsAt = healthy.CollectedAt },
            AgentVersion = typeof(Inventory).Assembly.GetName().Version!.ToString(3),
            Capabilities = host.WatchOnly
                ? [Capability.WatchOnly]
                : [Capability.Protection, Capability.ServiceRestarts, Capability.Applications, Capability.PointRemoval,
                    .. host.MoreCapabilities],
        });

        // It says that it reports seldom, so that it is not taken for silent while a long test looks at pages.
        var metrics = Some.Metrics([.. guests.Where(guest => guest.Status is GuestStatus.Running).Select(Some.Measured)]);
        await peer.ReportMetrics(metrics with { CollectedAt = healthy.CollectedAt, IntervalSeconds = 600 });
    }

    private async Task AnswerChecks(StagedHost host, GuestSeen[] guests)
    {
        var peer = hosts[host.Name];
        var checks = 1 + guests.Count(guest => guest is { Type: GuestType.Lxc, Status: GuestStatus.Running });
        for (var answered = 0; answered < checks; answered++)
        {
            var job = await peer.TakeAnyPatch("dry-run");
            var place = Array.FindIndex(guests, guest => guest.Vmid == job.Target);
            string[] none = [];
            var updates = place < 0 ? host.Updates : host.Guests[place].Updates;
            var list = place < 0
                ? StagedAdvisories.ListOfHost(updates)
                : StagedAdvisories.ListOfGuest(host.Guests[place], guests[place].Os);
            var findings = new
            {
                mode = "dry-run",
                packages = updates,
                installed = list,
                kept_back = none,
                held = none,
                removed = none,
                failed = none,
                reboot_required = false,
                services_to_restart = none,
                sources_seen = place < 0 ? none : host.Guests[place].Sources,
            };
            await peer.Report(new(job.Id, JobOutcome.Succeeded, null)
            {
                ExitCode = 0,
                StandardOutput = JsonSerializer.Serialize(findings, JsonSerializerOptions.Web),
                StartedAt = DateTimeOffset.UtcNow,
                CompletedAt = DateTimeOffset.UtcNow,
            });
        }
    }
}
