using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Hosts;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>A host of files with storages of each kind and guest 100. Its commands write their words into the file <c>calls</c>.</summary>
internal sealed class StorageHost : IDisposable
{
    public const string Old = "nanny-01JDMT2Q4N0000000000000009";

    public const string StorageFile = """
        dir: local
        	path /var/lib/vz
        	content backup,images

        lvmthin: thin
        	thinpool data
        	vgname pve

        lvm: thick
        	snapshot-as-volume-chain 1

        zfspool: zfs
        	pool tank/guests

        zfspool: sparse
        	pool rpool/data
        	sparse 1

        nfs: nas
        	content images

        nfs: chains
        	snapshot-as-volume-chain 1

        pbs: pbs
        	content backup

        """;

    // A snapshot's section is added to the guest's file, and taken out again.
    private const string GuestCommand = """
        echo "$*" >>$root/calls
        conf=$(ls $root/etc/pve/nodes/pve1/*/100.conf)
        [ ! -e $root/on-$1 ] || . $root/on-$1
        case $1 in
          snapshot) printf '\n[%s]\n#%s\nsnaptime: 1000\n' "$3" "$5" >>$conf ;;
          delsnapshot) sed -i "/^lock:/d; /^\[$3\]/,/^\$/d" $conf ;;
          unlock) sed -i /^lock:/d $conf ;;
        esac
        """;

    private readonly StorageRoom room = new();

    public StorageHost()
    {
        Files.Write("etc/pve/storage.cfg", StorageFile);
        Files.Write("calls", "");
        Files.Command("pct", GuestCommand);
        Files.Command("qm", GuestCommand);
        Files.Command("pvesm", """echo "pvesm $*" >>$root/calls""");
        Files.Command("lxc-unfreeze", """echo "lxc-unfreeze $*" >>$root/calls""");
        Files.Command("zfs", "exit 2");
        Files.Command("lvs", "exit 5");
        Files.Command("pvesh", """
            echo "$2" >>$root/questions
            case $1:$2 in
              set:*) echo "pvesh $*" >>$root/calls; [ ! -e $root/on-describe ] || . $root/on-describe ;;
              */feature) echo '{"hasFeature":1}' ;;
              get:/cluster/backup) cat $root/jobs ;;
              */schedule-analyze) cat $root/runs-$4 ;;
              */status) cat $root/status-$(basename $(dirname $2)) ;;
              */extractconfig) echo '"memory: 512"' ;;
              */content/*) tr -d '[]' <$root/content-local ;;
              */content) cat $root/content-$(basename $(dirname $2)) 2>/dev/null || echo [] ;;
            esac
            """);
        Directory.CreateDirectory(Files.Host.State);
        Node = new(Files.Host, NodeName.Parse("pve1"), new(Eventually.Limit), Clock, default);
        Guest = new(Node, new(100));
    }

    public LabHost Files { get; } = new();

    public HurriedClock Clock { get; } = new() { Hurried = false };

    public PveNode Node { get; }

    public PveGuest Guest { get; }

    public StorageRoom Room => room;

    public string[] Calls => Files.Read("calls").Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The section of <see cref="Old"/>, whose end is so many days away.</summary>
    public static string Snapshot(int days, bool kept = false) =>
        $"\n[{Old}]\n#{GuestSnapshots.Description(DateTimeOffset.UtcNow.AddDays(days), "admin", kept)}\nsnaptime: 1000\n";

    public static string Status(long free, long total) => $$"""{"active":1,"avail":{{free << 30}},"total":{{total << 30}}}""";

    public void Container(string conf) => Files.Container(100, conf);

    public void Vm(string conf)
    {
        Files.Write("etc/pve/nodes/pve1/qemu-server/100.conf", conf);
        Files.Write("etc/pve/.vmlist", """{"version": 1, "ids": {"100": { "node": "pve1", "type": "qemu", "version": 1 }}}""");
    }

    /// <summary>Sets the GiB of a storage, for the API and in pvestatd's figures.</summary>
    public void Free(string storage, long free, long total)
    {
        Files.Write($"status-{storage}", Status(free, total));
        Files.Write("etc/pve/.rrd", $"pve2-storage/pve1/{storage}:1767600000:{total << 30}:{(total - free) << 30}\n");
    }

    /// <summary>Gives the cluster backup jobs: objects as the API lists them, with <c>'</c> for each quote.</summary>
    public void Jobs(params string[] jobs)
    {
        Files.Write("etc/pve/jobs.cfg", $"vzdump: {string.Concat(jobs)}\n");
        Files.Write("jobs", $"[{string.Join(',', jobs).Replace('\'', '"')}]");
    }

    /// <summary>Sets the next runs of a schedule, in minutes from now.</summary>
    public void Due(string schedule, params double[] minutes)
    {
        var times = minutes.Select(later => $$"""{"timestamp":{{Clock.GetUtcNow().AddMinutes(later).ToUnixTimeSeconds()}}}""");
        Files.Write($"runs-{schedule}", $"[{string.Join(',', times)}]");
    }

    /// <summary>Makes the snapshot or backup of an update that is new to the journal.</summary>
    public Task<Evidence> Save(Protection policy, int number = 1) => Save(new ProtectionOrder(policy, "admin"), number);

    public Task<Evidence> Save(ProtectionOrder order, int number)
    {
        var job = RunningAgent.Job(new("apt-update.sh", new string('a', 64)), number);
        var steps = new JobSteps(Files.Host, new JobJournal(Files.Host, Clock).Add(job), Clock, default);
        return new GuestSaving(Guest, job.Id, order, steps, room).Save(new(() => { }, _ => { }, _ => { }, default));
    }

    /// <summary>Makes the saving of one update, as each agent that finds it in its journal does.</summary>
    public GuestSaving Saving(ProtectionMethod method = ProtectionMethod.Snapshot, DateTimeOffset? startBy = null)
    {
        var job = RunningAgent.Job(new("apt-update.sh", new string('a', 64))) with { StartBy = startBy };
        var journal = new JobJournal(Files.Host, Clock);
        var entry = journal.All().SingleOrDefault() ?? journal.Add(job);
        return new(Guest, job.Id, new(new() { Method = method }, "admin"), new(Files.Host, entry, Clock, default), room);
    }

    public Task<Evidence> Save(ProtectionMethod method = ProtectionMethod.Snapshot) =>
        Saving(method).Save(new(() => { }, _ => { }, _ => { }, default));

    public Task Sweep() =>
        new SnapshotSweep(Node, new JobRuntime(new(Files.Host, Clock), null!, Clock, NullLogger.Instance), NullLogger.Instance).Sweep();

    /// <summary>The first inventory of a newly started agent.</summary>
    public async Task<Inventory> Inventory()
    {
        var config = new AgentConfig([new("https://nanny.example.com")], null, TimeSpan.FromSeconds(77), TimeSpan.FromSeconds(30));
        return (await new InventoryCollector(Files.Host, Node.Name, Node.Reads, config, "0.1.0", Clock).Collect(default)).Whole;
    }

    public async Task<GuestSeen> Seen() => Assert.Single((await Inventory()).Guests!);

    public void Dispose()
    {
        room.Dispose();
        Files.Dispose();
    }
}
