using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>Container 100 has a Backup Server with a running task, and no agent. Container 101 has neither.</summary>
public sealed class BusyContainerTests : IDisposable
{
    private const string Active = "ct100/var/log/proxmox-backup/tasks/active";
    private const string Daemon = "ct100/proc/255/stat";
    private const string Upid = "UPID:pbs1:000000FF:00001000:00000007:69500000:backup:store:sync@pbs:";
    private const string Busy = "the Backup Server in container 100 is busy: backup of store by sync@pbs";
    private const string Cat = """cd $root/ct$2; shift 4; for file; do cat ".$file" || code=1; done; exit ${code:-0}""";

    private static readonly JobId Id = JobId.Parse("01JDMT2Q4N0000000000000001");
    private static readonly NodeName Pve1 = NodeName.Parse("pve1");
    private readonly LabHost host = new();
    private readonly HurriedClock clock = new();

    public BusyContainerTests()
    {
        host.WriteFacts();
        host.Write("etc/pve/.members", """
            {"nodename":"pve1","cluster":{"name":"c","nodes":2,"quorate":1},"nodelist":{"pve1":{"online":1},"pve2":{"online":1}}}
            """);
        Directory.CreateDirectory(host.Host.At("/etc/pve/ha"));
        host.Container(100);
        host.Container(101);
        host.Runs(100, 101);
        host.Write(Active, $"{Upid}\n");
        host.Write(Daemon, Stat(started: 0x1000));
        host.Write("ct101/etc/hostname", "web\n");
        host.Command("lxc-attach", Cat);
        foreach (var program in (string[])["pct", "systemctl", "ha-manager"])
        {
            host.Command(program, "echo >> $root/changes.calls; exit 1");
        }
    }

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("restart", true)]
    [InlineData("shut down", true)]
    [InlineData("migrate", true)]
    [InlineData("maintenance", true)]
    [InlineData("reboot the node", true)]
    [InlineData("forced restart", false)]
    [InlineData("forced restart of the host", false)]
    [InlineData("migrate the other", false)]
    public async Task Nothing_stops_it_unless_somebody_insists(string what, bool isRefused)
    {
        var end = await Run(what switch
        {
            "restart" => new RebootGuest(Id, 600, new(100)),
            "shut down" => new PowerGuest(Id, 600, new(100), On: false),
            "migrate" => new MigrateGuest(Id, 600, new(100), NodeName.Parse("pve2")),
            "maintenance" => new SetMaintenance(Id, 600, Pve1, On: true),
            "reboot the node" => new RebootHost(Id, 600),
            "forced restart" => new RebootGuest(Id, 600, new(100)) { Forced = true },
            "forced restart of the host" => new RebootHost(Id, 600) { Forced = true },
            _ => new MigrateGuest(Id, 600, new(101), NodeName.Parse("pve2")),
        });
        Assert.Equal((isRefused, isRefused ? 0 : 1), (end.Code is "cluster-not-ready", host.Calls("changes")));
        Assert.Equal(isRefused, end.Detail!.EndsWith(Busy, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restart_waits_for_the_end_of_the_task()
    {
        string? waitedFor = null;
        await Run(new RebootGuest(Id, 600, new(100)) { WaitSeconds = 86400 }, reason =>
        {
            waitedFor = reason;
            host.Write(Active, $"{Upid} 69500100 OK\n");
        });
        Assert.Equal((Busy, 1), (waitedFor, host.Calls("changes")));
    }

    [Fact]
    public async Task A_campaign_hears_of_it_before_it_changes_anything()
    {
        var seen = await new TakeDownLook(host.Host, Pve1, new(Eventually.Limit), TimeProvider.System).Read(hasCeph: false, default);
        Assert.Equal([Busy, null], seen!.Guests.Select(route => route.BackupServerProblem));
    }

    [Theory]
    [InlineData("its daemon has ended", true, null)]
    [InlineData("its daemon was started anew", true, null)]
    [InlineData("it has had no task", true, null)]
    [InlineData("its list is cut off", false, "it is not known")]
    [InlineData("it does not answer", true, "it is not known")]
    [InlineData("it does not answer", false, null)]
    [InlineData("pct is to be used", true, Busy)]
    [InlineData("pct is to be used", false, null)]
    public async Task Only_what_is_a_Backup_Server_and_not_known_to_be_idle_is_in_the_way(string state, bool showsService, string? said)
    {
        var probe = ContainerProbe.LxcAttach;
        if (showsService)
        {
            Directory.CreateDirectory(host.Host.At("/sys/fs/cgroup/lxc/100/ns/system.slice/proxmox-backup-proxy.service"));
        }

        switch (state)
        {
            case "its daemon has ended":
                File.Delete(host.Host.At($"/{Daemon}"));
                break;
            case "its daemon was started anew":
                host.Write(Daemon, Stat(started: 0x2000));
                break;
            case "it has had no task":
                File.Delete(host.Host.At($"/{Active}"));
                break;
            case "its list is cut off":
                host.Write(Active, Upid[..30]);
                break;
            case "it does not answer":
                host.Command("lxc-attach", "echo 'lxc-attach: 100: No such file or directory - Failed to get init pid' >&2; exit 1");
                break;
            default:
                probe = ContainerProbe.Pct;
                host.Command("pct", Cat);
                break;
        }

        var obstacle = await new ContainerBackupServers(host.Host, probe, TimeProvider.System).Obstacle(new(100), default);
        Assert.Equal(said, obstacle?[..(said?.Length ?? obstacle.Length)]);
    }

    private static string Stat(int started) => $"255 (proxmox-backup-) S {string.Concat(Enumerable.Repeat("0 ", 18))}{started} 0\n";

    private async Task<JobEnd> Run(Job job, Action<string>? waitsFor = null)
    {
        var entry = new JobJournal(host.Host, TimeProvider.System).Add(job);
        var progress = new JobProgress(() => clock.Hurried = false, waitsFor ?? (_ => { }), _ => { }, default);
        var reads = new BoundedReads(Eventually.Limit);
        var log = NullLogger.Instance;
        clock.Hurried = waitsFor is not null;
        var run = job switch
        {
            RebootGuest guest => new RebootGuestHandler(host.Host, Pve1, reads, clock, log).Run(guest, entry, progress, default),
            RebootHost own => new RebootHostHandler(host.Host, isProxmox: true, clock, log).Run(own, entry, progress, default),
            _ => new HostCommandHandler(host.Host, Pve1, reads, clock, log).Run(job, entry, progress, default),
        };
        await run.Within("the job's end");
        return entry.End!;
    }
}
