using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>
/// A machine whose update has stages and commands. Each notes its name in the file trace, waits while there is a file hold-NAME, and
/// fails when there is a file fail-NAME. The probes note themselves, and fail when there is a file down.
/// </summary>
internal sealed class StepsMachine : IAsyncDisposable
{
    private readonly ControlPlane server;
    private readonly HttpClient http = new();
    private readonly AgentTokens tokens;
    private readonly ScriptCache scripts;

    private StepsMachine(ControlPlane server)
    {
        this.server = server;
        Files.Write("trace", string.Empty);
        Files.Write("step", $$"""
            cd {{Files.Directory}}; echo "$1${2:+ $2}" >>trace; echo "output of $1" >&2
            while [ -e hold-$1 ]; do sleep 0.02; done
            [ ! -e fail-$1 ]
            """);
        Files.Command("sh", """
            [ "$3" = probes ] || exec /bin/sh "$@"
            echo probes >>$root/trace; echo guest
            state=active; [ ! -e $root/down ] || state=failed
            printf '@unit\tweb.service\tsimple\t%s\t\texit-code\tenabled\t\t0\t0\ta\t1\t60\tno\nend\n' $state
            """);
        RunningAgent.Register(Files, server);
        var tokenEndpoint = new TokenEndpoint(server.Servers(http));
        tokens = new(tokenEndpoint, Files.Host, Credentials.Load(Files.Host)!, TimeProvider.System, NullLogger.Instance);
        scripts = new(server.Servers(http), tokens, Files.Host, new ScriptTrust(Files.Host, customScripts: false));
        Job = new PatchHost(JobId.Parse(RunningAgent.AgentUlid), 600, PatchMode.Apply, [], server.Script("app-update.sh", Script))
        {
            Source = "app",
            HasStages = true,
            AllowsCommands = true,
            CommandBefore = new($"sh {Files.Directory}/step before"),
            CommandAfter = new($"sh {Files.Directory}/step after $NANNY_RESULT"),
            Protection = new(new() { SettleSeconds = 0, Tries = 1, LookAgainSeconds = 0 }, "admin"),
        };
    }

    public LabHost Files { get; } = LabHost.Machine();

    public PatchJob Job { get; }

    /// <summary>An update of packages without commands, which downloads first.</summary>
    public PatchJob PackagesJob => field ??= new PatchHost(Job.Id, 600, PatchMode.Apply, [], server.Script("apt-update.sh", PackagesScript))
    {
        DownloadsFirst = true,
        Protection = Job.Protection,
    };

    public bool AllowsCommands { get; set; } = true;

    public List<JobOutput> Live { get; } = [];

    /// <summary>The agent gets an unexpected error whenever it logs this text.</summary>
    public string? ErrorAt { get; set; }

    public string Trace => string.Join(", ", Files.Read("trace").Split('\n', StringSplitOptions.RemoveEmptyEntries));

    private string Script => $$$"""
        echo 'nanny-patch: started' >&2
        plan='{"name":"app:web","to":"2"}' effect=changed
        [ ! -e {{{Files.Directory}}}/current ] || plan=
        [ "$NANNY_STAGE" != fetch ] || effect=nothing
        if sh {{{Files.Directory}}}/step ${NANNY_STAGE:-whole} $NANNY_VERSIONS; then
            echo "{\"mode\":\"apply\",\"packages\":[$plan],\"effect\":\"$effect\"}"
        else
            [ $effect = nothing ] || effect=broken
            echo "{\"mode\":\"apply\",\"packages\":[$plan],\"effect\":\"$effect\",\"error\":{\"code\":\"own\",\"message\":\"Its words.\"}}"
            exit 100
        fi
        """;

    private string PackagesScript => $$$"""
        echo 'nanny-patch: started' >&2
        plan='{"name":"curl","to":"2"}' mode=apply step=install
        [ ! -e {{{Files.Directory}}}/current ] || plan=
        [ "$1:$NANNY_FETCH" != --dry-run:1 ] || mode=dry-run step=download
        [ -z "$NANNY_LIST_RESTARTS" ] || services=',"services_restartable":[]'
        sh {{{Files.Directory}}}/step $step $NANNY_NEVER_RESTART
        echo "{\"mode\":\"$mode\",\"packages\":[$plan],\"removed\":[]$services}"
        """;

    public static async Task<StepsMachine> Start() => new(await ControlPlane.Start());

    public JournalEntry Entry(Job job)
    {
        var journal = new JobJournal(Files.Host, TimeProvider.System);
        return journal.Find(job.Id) ?? journal.Add(job);
    }

    /// <summary>Runs a job, or goes on with it as a restarted agent does.</summary>
    public async Task<JobReport> Run(PatchJob job, CancellationToken cancelled = default, CancellationToken stopping = default)
    {
        var clock = TimeProvider.System;
        var patches = new PatchHandler(Files.Host, null, new(Eventually.Limit), scripts, clock, NullLogger.Instance)
        {
            RunsUpdateCommands = AllowsCommands,
        };
        using var handler = new ProtectionHandler(Files.Host, null, patches, null!, clock);
        var entry = Entry(job);
        await handler.Run(job, entry, new(() => { }, _ => { }, Show, cancelled), stopping)
            .WaitAsync(Eventually.Limit, default(CancellationToken));
        return EndReport.Of(entry, entry.End!);
    }

    public async Task Reaches(string step)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!Trace.Contains(step, StringComparison.Ordinal))
        {
            await Task.Delay(10, limit.Token);
        }
    }

    /// <summary>Kills all that runs, and gives the machine another boot.</summary>
    public void CutPower()
    {
        foreach (var file in Directory.GetFiles(Files.Host.State, "runner", SearchOption.AllDirectories))
        {
            if (new DetachedRun(Path.GetDirectoryName(file)!) is { HasEnded: false } run)
            {
                var runner = run.RunnerProcess()!.Value;
                var below = ProcessTree.Below(runner);
                DetachedRun.End(runner, force: true);
                foreach (var process in below)
                {
                    DetachedRun.End(process.Stat, force: true);
                }
            }
        }

        Files.Write("proc/sys/kernel/random/boot_id", $"{Guid.NewGuid()}\n");
    }

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(Directory.GetFiles(Files.Directory, "hold-*"), File.Delete);
        scripts.Dispose();
        tokens.Dispose();
        http.Dispose();
        await server.DisposeAsync();
        Files.Dispose();
    }

    private void Show(JobOutput piece)
    {
        if (ErrorAt is not null && piece.Text.Contains(ErrorAt, StringComparison.Ordinal))
        {
            throw new InvalidOperationException("a fault");
        }

        Live.Add(piece);
    }
}
