using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>
/// A host with a stopped container that has a snapshot of ours on LVM-thin. Its pct rolls back in Proxmox VE's steps, with the host's
/// lvremove and lvcreate. Those work on a list in a file, unless a test puts others in their place.
/// </summary>
internal sealed class RollbackHost : IDisposable
{
    // A file before-VERB or between is a script that runs once at that point.
    private const string Pct = """
        conf=$root/etc/pve/nodes/pve1/lxc/$2.conf volume=vm-$2-disk-0
        once() { if [ -e "$root/$1" ]; then mv "$root/$1" "$root/ran"; . "$root/ran"; fi; }
        fail() { echo "$*" >&2; exit 255; }
        echo "$1" >>$root/pct.calls
        once "before-$1"
        lock=$(sed -n 's/^lock: //p' $conf)
        [ -z "$lock" ] || [ $1 = unlock ] || fail "CT is locked ($lock)"
        case $1 in
          unlock) sed -i '/^lock:/d' $conf ;;
          set) sed -i '/^tags:/d' $conf; [ $3 = --delete ] || sed -i "1i tags: $4" $conf ;;
          rollback)
            sed -i '1i lock: rollback' $conf
            said=$(lvremove -f pve/$volume 2>&1) || fail "lvremove 'pve/$volume' error: $said"
            once between
            said=$(lvcreate -kn -n $volume -s pve/snap_${volume}_$3 2>&1) || fail "lvm rollback error: $said"
            sed -i '/^lock:/d; /^tags:/d' $conf ;;
        esac
        """;

    /// <summary>For <see cref="Once"/>: the command ends, and the host has booted again.</summary>
    public const string PowerCut = "echo 5f0cbd1e-9d07-4f6c-8b6d-222222222222 >$root/proc/sys/kernel/random/boot_id; exit 255";

    /// <summary>For <see cref="Once"/>: a backup job locks the guest.</summary>
    public const string BackupBegins = "sed -i '1i lock: backup' $conf";

    private static readonly JobId Update = JobId.Parse(RunningAgent.AgentUlid);

    private readonly int vmid;
    private int jobs;

    public RollbackHost(int vmid = 100, string pool = "data")
    {
        this.vmid = vmid;
        var made = Clock.GetUtcNow().AddSeconds(-1);
        var disk = $"rootfs: thin:{Volume},size=64M\n";
        Files.Container(
            vmid,
            $"parent: {Snapshot}\n{disk}\n[{Snapshot}]\n#{GuestSnapshots.Description(made.AddDays(3), "admin")}\n"
            + $"{disk}snaptime: {made.ToUnixTimeSeconds()}\n");
        Files.Runs();
        Files.Write("etc/pve/storage.cfg", $"lvmthin: thin\n\tthinpool {pool}\n\tvgname pve\n");
        Files.Write("pct.calls", string.Empty);
        Files.Command("pct", Pct);
        Files.Write("volumes", $"  pve:{Volume}:{pool}:50.00::\n  pve:snap_{Volume}_{Snapshot}:{pool}:::\n");
        Files.Write("pool", $"  pve:{pool}::0.16:10.64:20971520\n");
        Files.Command("lvs", "cat $root/pool $root/volumes");
        Files.Command("lvremove", """grep -q ":${2#pve/}:" $root/volumes && sed -i "/:${2#pve/}:/d" $root/volumes""");
        Files.Command("lvcreate", $"""! grep -q :{pool}::100.00 $root/pool && echo "  pve:$3:{pool}:50.00::" >>$root/volumes""");
        Node = new(Files.Host, NodeName.Parse("pve1"), new(Eventually.Limit), Clock, default);
    }

    public static string Snapshot { get; } = RestorePoint.NameFor(Update);

    public LabHost Files { get; } = new();

    /// <summary>Waits for locks take no time on it.</summary>
    public HurriedClock Clock { get; } = new();

    public PveNode Node { get; }

    public string Volume => $"vm-{vmid}-disk-0";

    public string Conf
    {
        get => Files.Read($"etc/pve/nodes/pve1/lxc/{vmid}.conf");
        set => Files.Write($"etc/pve/nodes/pve1/lxc/{vmid}.conf", value);
    }

    public int Rollbacks => Files.Read("pct.calls").Split('\n').Count(verb => verb is "rollback");

    /// <summary>The commands that a message tells a person to run.</summary>
    public static string CureIn(string? message) => message!.Split('`')[1];

    public void Once(string point, string script) => Files.Write(point, script);

    /// <summary>Removes a line of the guest's file when so much time has been waited.</summary>
    public void RemoveAfter(string line, TimeSpan time)
    {
        var end = Clock.GetUtcNow() + time;
        Clock.OnWait = () =>
        {
            if (Clock.GetUtcNow() >= end && Conf.Contains(line, StringComparison.Ordinal))
            {
                Conf = Conf.Replace(line, string.Empty, StringComparison.Ordinal);
            }
        };
    }

    public RollBackGuest NewJob(TimeSpan allowed) => new(Update.Derive($"back{++jobs}"), 86400, new(vmid), Snapshot)
    {
        Protection = new(new(), "admin") { FromOutside = true },
        StartBy = Clock.GetUtcNow() + allowed,
    };

    /// <summary>Rolls back, in a job of its own.</summary>
    public Task<Evidence> RollBack(TimeSpan? allowed = null)
    {
        var job = NewJob(allowed ?? TimeSpan.FromMinutes(15));
        return PrepareRollback(job).Run(Snapshot, job.StartBy, probe: null);
    }

    public GuestRollback PrepareRollback(RollBackGuest job) => new(
        new(Node, new(vmid)), new JobSteps(Files.Host, new JobJournal(Files.Host, Clock).Add(job), TimeProvider.System, default));

    /// <summary>Runs commands as a person does on the host; throws when they fail.</summary>
    public Task<string> Shell(string commands) => Node.Run("sh", "-c", commands);

    public void Dispose() => Files.Dispose();
}
