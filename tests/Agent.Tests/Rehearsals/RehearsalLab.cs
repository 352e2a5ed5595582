using System.Globalization;
using System.Text;
using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Tests.Support;
using Credentials = NannyOrleans.Agent.Connection.Credentials;

namespace NannyOrleans.Agent.Tests.Rehearsals;

/// <summary>A lab with one real container on its bridge, an agent in this process, and a server. Its tests take turns.</summary>
public class RehearsalLab : IAsyncLifetime
{
    public const int Original = 7300;

    /// <summary>The highest free number.</summary>
    public const int Copy = 999_999;

    // A release script in small. The files /on-plan and /on-install of the container are run where their names say.
    private const string Script = """
        echo 'nanny-patch: started' >&2
        packages='{"name":"release:debian","from":"12","to":"13"}' more=
        if [ "$NANNY_STAGE" = tidy ]; then
            rm -f /download
        elif [ "$1" = --dry-run ]; then
            [ -z "$NANNY_FETCH" ] || { touch /download; more=',"fetched":true'; }
            [ ! -e /on-plan ] || . /on-plan
        else
            [ -n "$NANNY_OFFLINE" ] && [ -e /download ] && mkdir /installed || exit 100
            more=',"new_config_files":["/etc/web.conf.dpkg-dist"]'
            [ ! -e /on-install ] || . /on-install
        fi
        echo "{\"packages\":[$packages]$more}"
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    private readonly string directory = Directory.CreateTempSubdirectory("nannyagent-lab-").FullName;
    private RunningAgent? agent;
    private int jobs;
    private string confAtFirst = string.Empty;

    public ControlPlane Server { get; private set; } = null!;

    public string Conf => File.ReadAllText(ConfFile(Original));

    internal Host Host => new(Root, $"{Root}/usr/sbin:{Root}/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin");

    /// <summary>What the original is, in the words of a lab's plan.</summary>
    protected virtual string Kind => "bridge";

    private static bool IsPossible => Environment.IsPrivilegedProcess && File.Exists("/usr/bin/lxc-start");

    private string Root => $"{directory}/lab/hosts/pve1";

    public async ValueTask InitializeAsync()
    {
        if (!IsPossible)
        {
            return;
        }

        Server = await ControlPlane.Start();
        await File.WriteAllLinesAsync($"{directory}/plan", ["host 1 pve1 10.95.0.11", $"guest {Original} lxc pve1 on original {Kind}"]);
        await Verb("up", "--plan", $"{directory}/plan");
        await Verb("conf", $"{Original}", "rootfs", $"local-lvm:vm-{Original}-disk-0,size=4G");
        await Pct("set", $"{Original}", "--protection", "1");
        await Prepare();
        confAtFirst = Conf;

        Directory.CreateDirectory(Host.At("/etc/nannyagent"));
        await File.WriteAllTextAsync(Host.At("/etc/nannyagent/config.yml"), $"api_url: {Server.Url}\ncustom_scripts: true\n");
        var identity = await new PveHost(Host, new(Eventually.Limit)).Identity(default);
        var url = new Uri(Server.Url.AbsoluteUri.TrimEnd('/'));
        var credentials = new Credentials(url, AgentId.Parse(RunningAgent.AgentUlid), "a", null, "r", identity.Node, identity.Cluster);
        (credentials with { CatalogueKey = SigningKeys.Public.Catalogue, CustomKey = SigningKeys.Public.Custom }).Save(Host);
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (IsPossible)
        {
            await StopAgent();
            Release();
            await Server.DisposeAsync();
            await Verb("down");
        }

        Directory.Delete(directory, recursive: true);
    }

    /// <summary>Begins a test: the agent runs, and the original has these files and no others of earlier tests.</summary>
    public async Task Begin(string onPlan = "", string onInstall = "")
    {
        Assert.SkipUnless(IsPossible, "Real containers need root and the Debian package lxc.");
        Release();
        const string Write = "rm -f /download; printf '%s\\n' \"$1\" >/on-plan; printf '%s\\n' \"$2\" >/on-install";
        await Pct("exec", $"{Original}", "--", "sh", "-c", Write, "sh", onPlan, onInstall);
        await StartAgent();
    }

    public async Task StartAgent()
    {
        if (agent is null)
        {
            while (Server.Inventories.Reader.TryRead(out _))
            {
                // Those of the agent before.
            }

            agent = RunningAgent.On(Host);
            await Server.NextInventory();
        }
    }

    public async Task StopAgent()
    {
        if (agent is not null)
        {
            await agent.DisposeAsync();
            agent = null;
        }
    }

    /// <summary>Makes the rehearsal of a release upgrade. Its probe fails when the container has a file /broken.</summary>
    public PatchGuest Job() => RunningAgent.Job(Server.Script("release-update.sh", Script), ++jobs, Original, PatchMode.DryRun) with
    {
        Rehearse = true,
        Source = "release",
        HasStages = true,
        Protection = new(new() { SettleSeconds = 0, Tries = 1, Probes = [new() { Command = "test ! -e /broken" }] }, "admin"),
    };

    /// <summary>Serves one of the product's own scripts.</summary>
    public ScriptReference RealScript(string name) =>
        Server.Script(name, Encoding.UTF8.GetString(ScriptCatalogue.Find(name)!.Content.Span));

    public async Task<JobReport> End(Job job)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (true)
        {
            var report = await Server.Reports.Reader.ReadAsync(limit.Token);
            if (report.Id == job.Id && report.Outcome.IsFinal())
            {
                return report;
            }
        }
    }

    /// <summary>Sends a job, and holds it at a pause point of the lab, such as <c>999999-start</c>.</summary>
    public async Task SendUntil(Job job, string point)
    {
        var pause = $"{directory}/lab/state/pause-{point}";
        await File.WriteAllTextAsync(pause, string.Empty);
        await Server.Send(job);
        var end = $"{Host.State}/jobs/{job.Id}/end.json";
        await Until(() => File.Exists($"{pause}.reached") || File.Exists(end), point);
        Assert.False(File.Exists(end), File.Exists(end) ? await File.ReadAllTextAsync(end) : null);
    }

    public void Release() => Array.ForEach(Directory.GetFiles($"{directory}/lab/state", "pause-*"), File.Delete);

    /// <summary>Kills the agent and its commands, and boots the host. Its guests with onboot start; the agent does not.</summary>
    public async Task CutPower()
    {
        await StopAgent();
        foreach (var file in Directory.GetFiles(Host.State, "runner", SearchOption.AllDirectories))
        {
            if (new DetachedRun(Path.GetDirectoryName(file)!) is { HasEnded: false } run)
            {
                DetachedRun.End(run.RunnerProcess()!.Value, force: true);
            }
        }

        foreach (var file in Directory.GetFiles($"{directory}/lab/state", "pause-*.reached"))
        {
            await Cli.Wrap("kill").WithArguments(["-KILL", await File.ReadAllTextAsync(file)]).WithValidation(CommandResultValidation.None)
                .ExecuteAsync();
        }

        Release();
        await Verb("host", "pve1", "off");
        await Verb("host", "pve1", "on");
    }

    /// <summary>True when there is no other guest, and the original's file is as it was at first: no lock and no snapshot.</summary>
    public bool IsClean() => Directory.GetFiles(Path.GetDirectoryName(ConfFile(Original))!).Length is 1 && Conf == confAtFirst;

    public async Task AssertNothingStays(bool mayKeepDownload = false)
    {
        Assert.Equal(confAtFirst, Conf);
        Assert.True(IsClean());
        var files = (await Pct("exec", $"{Original}", "--", "ls", "/")).Split('\n');
        Assert.DoesNotContain("installed", files);
        Assert.True(mayKeepDownload || !files.Contains("download"));
    }

    public string ConfFile(int vmid) => string.Create(CultureInfo.InvariantCulture, $"{Root}/etc/pve/nodes/pve1/lxc/{vmid}.conf");

    public Task<string> Pct(params string[] arguments) => Run($"{Root}/usr/sbin/pct", arguments);

    public Task<string> Verb(params string[] arguments) => Run(BuiltProgram.Of("Lab"), [.. arguments, "--dir", $"{directory}/lab"]);

    public async Task Until(Func<bool> holds, string what)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!holds())
        {
            Assert.False(limit.IsCancellationRequested, $"Waited for {what}. The agent said: {agent?.Error}");
            await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>Changes the original before the first test.</summary>
    protected virtual Task Prepare() => Task.CompletedTask;

    protected static async Task<string> Run(string program, string[] arguments)
    {
        var end = await Cli.Wrap(program).WithArguments(arguments).WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();
        Assert.True(end.ExitCode is 0, end.StandardOutput + end.StandardError);
        return end.StandardOutput;
    }
}
