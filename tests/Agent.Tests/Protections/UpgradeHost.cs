using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>
/// A host with container 100, whose release is in the file release and whose download is the file download. A snapshot has both. Each
/// step notes its name in the file trace, runs a file on-NAME, and waits while there is a file hold-NAME. The probes are in units-RELEASE.
/// </summary>
internal sealed class UpgradeHost : IAsyncDisposable
{
    public const string Disk = "rootfs: sparse:subvol-100-disk-0,size=8G\nunprivileged: 1\n";

    private const string Step = """
        step() {
            echo "$*" >>$root/trace
            while [ -e $root/hold-$1 ]; do sleep 0.02; done
            [ ! -e $root/on-$1 ] || . $root/on-$1
        }
        """;

    private const string Pct = """
        conf=$root/etc/pve/nodes/pve1/lxc/100.conf
        runs() { grep -q /100/ $root/proc/net/unix; }
        fail() { echo "$*" >&2; exit 255; }
        case $1 in
          exec)
            runs || fail "container '100' not running!"
            shift 3
            case $4 in
              probes) step probes; echo guest; cat $root/units-$(cat $root/release); echo end ;;
              dropped) script=$(printf %s "$3" | grep -v '^export PATH'); shift 3; sh -c "$script" "$@" ;;
              repair) step repair "$6"; printf 'restarted\t%s\n' "$6" ;;
              repairable) printf 'restarted\t%s\n' "$6" ;;
              writes) cat $root/written 2>/dev/null; echo end ;;
              logs) cat $root/logs 2>/dev/null || : ;;
              stops) printf 'guest\n@now\t%s\n' $(date +%s); cat $root/stops; echo end ;;
              databases) echo guest; cat $root/databases-$(cat $root/release); echo end ;;
              *) exec "$@" ;;
            esac ;;
          snapshot)
            step snapshot; mkdir $root/saved-$3; cp $root/release $root/download $root/saved-$3
            printf '\n[%s]\n#%s\nsnaptime: %s\n' "$3" "$5" $(($(date +%s) - 1)) >>$conf ;;
          delsnapshot) step delsnapshot; sed -i "/^\[$3\]/,/^\$/d" $conf ;;
          set) sed -i '/^tags:/d' $conf; [ $3 = --delete ] || sed -i "1i tags: $4" $conf ;;
          rollback) step rollback; cp $root/stopped $root/proc/net/unix; cp $root/saved-$3/* $root; sed -i '/^tags:/d' $conf ;;
          shutdown) step shutdown; runs || fail "CT 100 not running"; cp $root/stopped $root/proc/net/unix ;;
          start) step start; ! runs || fail "CT 100 already running"; cp $root/running $root/proc/net/unix ;;
        esac
        """;

    private readonly StorageHost storage = new();
    private readonly ControlPlane server;
    private readonly HttpClient http = new();
    private readonly AgentTokens tokens;
    private readonly ScriptCache scripts;

    private UpgradeHost(ControlPlane server)
    {
        this.server = server;
        storage.Container($"{Disk}features: nesting=1\n");
        storage.Free("sparse", 50, 100);
        Files.Runs();
        Files.Write("stopped", Files.Read("proc/net/unix"));
        Files.Runs(100);
        Files.Write("running", Files.Read("proc/net/unix"));
        Files.Write("trace", string.Empty);
        Files.Write("release", "12");
        Files.Write("units-12", Unit("dovecot") + Port(143, "dovecot"));
        Files.Write("units-13", Unit("dovecot", run: "new") + Port(143, "dovecot"));
        Files.Command("pct", $"{Step}\n{Pct}");
        Files.Command("lxc-info", $"echo {Environment.ProcessId}");
        Files.Command("systemctl", """for unit; do :; done; if [ -e "$root/gone-$unit" ]; then echo not-found; else echo loaded; fi""");
        Files.Command("ha-manager", $"""{Step}{'\n'}step ha $4; printf 'ct: 100\n\tstate %s\n' $4 >$root/etc/pve/ha/resources.cfg""");
        RunningAgent.Register(Files, server);
        var tokenEndpoint = new TokenEndpoint(server.Servers(http));
        tokens = new(tokenEndpoint, Files.Host, Credentials.Load(Files.Host)!, TimeProvider.System, NullLogger.Instance);
        scripts = new(server.Servers(http), tokens, Files.Host, new ScriptTrust(Files.Host, customScripts: false));
        Job = RunningAgent.Job(server.Script("release-update.sh", Script)) with
        {
            Source = "release",
            HasStages = true,
            Protection = new(
                new() { Method = ProtectionMethod.SnapshotOrBackup, Rollback = RollbackRule.WithData, SettleSeconds = 0, Tries = 1 },
                "admin"),
        };
    }

    public LabHost Files => storage.Files;

    public StorageHost Storage => storage;

    public PatchGuest Job { get; }

    public List<StepProgress> Steps { get; } = [];

    public string Trace => string.Join(", ", Files.Read("trace").Split('\n', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>The container's release, whether it runs, and whether it has the download.</summary>
    public (string Release, bool Runs, bool HasDownload) State => (
        Files.Read("release").Trim(),
        Files.Read("proc/net/unix") == Files.Read("running"),
        File.Exists(Files.Host.At("/download")));

    private string Script => $$"""
        echo 'nanny-patch: started' >&2
        root={{Files.Directory}}
        {{Step}}
        fail() { echo "{\"error\":{\"code\":\"$1\",\"message\":\"Its words.\"} }"; exit 100; }
        echo 'nanny-progress: 40 At work' >&2
        case $NANNY_STAGE in
          fetch) : >$root/download; step fetch ;;
          install) echo 13 >$root/release; step install $NANNY_VERSIONS ;;
          tidy) step tidy "$@"; rm -f $root/download ;;
          *) step plan ;;
        esac
        echo '{"packages":[{"name":"release:debian","from":"12","to":"13"}],"removed":[]}'
        """;

    public static async Task<UpgradeHost> Start() => new(await ControlPlane.Start());

    public static string Unit(string name, string state = "active", string run = "old") =>
        $"@unit\t{name}.service\tsimple\t{state}\t\texit-code\tenabled\t\t0\t0\t{run}\t1\t60\tno\n";

    public static string Port(int port, string unit) => $"@port\ttcp\t{port:X4}\t{unit}\t0::/system.slice/{unit}.service\t1\n";

    /// <summary>The job for another source with stages. Its script has the variable root and the function step.</summary>
    public PatchGuest JobOf(string source, string script) => Job with
    {
        Source = source,
        Script = server.Script($"{source}-update.sh", $"echo 'nanny-patch: started' >&2\nroot={Files.Directory}\n{Step}\n{script}"),
    };

    /// <summary>Lets its snapshot fail, so that a backup is made.</summary>
    public void HasOnlyBackups()
    {
        Files.Write("on-snapshot", "fail full");
        storage.Free("local", 50, 100);
        storage.Free("pbs", 0, 100);
        Files.Command("vzdump", """
            for notes; do [ "$option" != --notes-template ] || break; option=$notes; done
            printf '[{"volid":"local:backup/new","ctime":%s,"notes":"%s"}]' $(date +%s) "$notes" >$root/content-local
            """);
    }

    /// <summary>Lets pvesh change the description of a snapshot.</summary>
    public void SavesDescriptions() => Files.Write("on-describe", """
        name=${2%/config}
        sed -i "/^\[${name##*/}\]/{n;s/.*/#$4/}" $root/etc/pve/nodes/pve1/lxc/100.conf
        """);

    public void JoinHa() => Files.Write("etc/pve/ha/resources.cfg", "ct: 100\n\tstate started\n");

    /// <summary>Runs a job, or goes on with it as a restarted agent does.</summary>
    public async Task<JobReport> Run(PatchJob job, CancellationToken cancelled = default, CancellationToken stopping = default)
    {
        var clock = storage.Clock;
        var node = storage.Node with { Stopping = stopping };
        var patches = new PatchHandler(Files.Host, node.Name, node.Reads, scripts, clock, NullLogger.Instance)
        {
            RunsUpdateCommands = true,
        };
        using var handler = new ProtectionHandler(Files.Host, node, patches, null!, clock);
        var journal = new JobJournal(Files.Host, clock);
        var entry = journal.Find(job.Id) ?? journal.Add(job);
        var progress = new JobProgress(() => { }, _ => { }, _ => { }, cancelled) { Steps = Steps.Add };
        var run = job switch
        {
            PatchGuest { Mode: PatchMode.DryRun } plan => new ReleasePlanHandler(node, patches).Run(plan, entry, progress, stopping),
            { Protection: null } => patches.Run(job, entry, progress, stopping),
            _ => handler.Run(job, entry, progress, stopping),
        };
        await run.WaitAsync(Eventually.Limit, default(CancellationToken));
        return EndReport.Of(entry, entry.End!);
    }

    public Task Reaches(string step) => Eventually.Until(() => Trace.Contains(step, StringComparison.Ordinal), step);

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(Directory.GetFiles(Files.Directory, "hold-*"), File.Delete);
        scripts.Dispose();
        tokens.Dispose();
        http.Dispose();
        await server.DisposeAsync();
        storage.Dispose();
    }
}
