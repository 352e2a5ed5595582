using System.Reflection;
using System.Text.Json.Serialization;
using NannyOrleans.Agent.Commands;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>An agent with <c>watch_only: true</c> and all other permissions, and a server that has the keys for scripts.</summary>
public sealed class WatchOnlyTests : IAsyncLifetime
{
    private const string Config = "etc/nannyagent/config.yml";
    private static readonly Vmid Guest = new(100);
    private static readonly ProtectionOrder Probes = new(new(), "admin");

    private readonly LabHost host = new();
    private ControlPlane server = null!;
    private PatchGuest check = null!;

    public async ValueTask InitializeAsync()
    {
        server = await ControlPlane.Start();
        host.Container(100);
        host.Command("pct", """
            echo "$*" >> $root/pct.calls
            case $* in *'sh -s'*) cat > $root/script; echo 'nanny-patch: started' >&2 ;; esac
            """);
        RunningAgent.Register(host, server);
        host.Write(Config, $"{host.Read(Config)}watch_only: true\ncustom_scripts: true\nupdate_commands: true\n");
        check = RunningAgent.Job(server.Script("apt-update.sh", "echo of the server\n"), mode: PatchMode.DryRun);
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        host.Dispose();
    }

    [Fact]
    public async Task All_that_changes_a_machine_is_refused_before_it_begins()
    {
        var id = check.Id;
        var other = NodeName.Parse("pve2");
        Job[] jobs =
        [
            check with { Mode = PatchMode.Apply },
            check with { KeepDownloadUntil = DateTimeOffset.MaxValue },
            check with { Rehearse = true },
            check with { Protection = Probes },
            check with { CommandBefore = new("true"), AllowsCommands = true },
            check with { CommandAfter = new("true"), AllowsCommands = true },
            check with { RestartServices = new([]) },
            check with { Part = new(id, UpdateStep.Conclude) },
            check with { Script = server.Script("apt-update.sh", "true\n", ScriptSigner.Custom) },
            check with { Script = server.Script("other-update.sh", "true\n") },
            check with { Script = server.Script("common.sh", "true\n") },
            new PatchHost(id, 60, PatchMode.Apply, [], check.Script),
            new PatchVm(id, 60, Guest, PatchMode.Apply, [], check.Script),
            new Diagnose(id, 60, null) { Protection = Probes },
            new Diagnose(id, 60, null) { UpgradeCheck = true },
            new MailRoot(id, 60, "a", "b") { Protection = Probes },
            new RebootGuest(id, 60, Guest),
            new RebootHost(id, 60),
            new SetMaintenance(id, 60, other, On: true),
            new SetCephFlag(id, 60, SetCephFlag.Allowed, On: true),
            new RestartCeph(id, 60, "osd.1"),
            new RemoveKernel(id, 60, "7.0.14-1-pve"),
            new MigrateGuest(id, 60, Guest, other),
            new PowerGuest(id, 60, Guest, On: false),
            new UpgradeAgent(id, 60, "9-1"),
            new ProtectGuest(id, 60, Guest, id),
            new PruneSnapshots(id, 60, Guest, id, Changed: true),
            new RollBackGuest(id, 60, Guest, "nanny-1"),
            new LookAgain(id, 60, Guest, id),
            new SettleSnapshots(id, 60, Guest, id, Keep: false),
            new RemoveRestorePoints(id, 60, Guest, ["nanny-1"]),
        ];
        var kinds = typeof(Job).GetCustomAttributes<JsonDerivedTypeAttribute>().Select(kind => kind.DerivedType);
        Assert.Empty(kinds.Except(jobs.Select(job => job.GetType())));

        await using var agent = RunningAgent.On(host);
        Assert.Contains(Capability.WatchOnly, (await server.NextInventory()).Capabilities!);
        foreach (var (index, job) in jobs.Index())
        {
            var end = await End(job with { Id = id.Derive($"{index}") });
            Assert.Equal((index, JobOutcome.Failed, JobCode.WatchOnly, null), (index, end.Outcome, end.Code, end.StartedAt));
        }

        Assert.Equal((0, 0), (host.Calls("pct"), server.ScriptRequests));
    }

    [Fact]
    public async Task A_check_runs_the_agents_own_script_without_commands_and_starts_no_container()
    {
        await using var agent = RunningAgent.On(host);
        await server.NextInventory();
        var end = await End(check with
        {
            Script = server.Script("application-update.sh", "echo of the server\n"),
            AllowsCommands = true,
            StartStopped = true,
            Applications = [new("shop") { VersionCommand = "reboot" }],
        });

        Assert.Equal((JobOutcome.Succeeded, 0), (end.Outcome, server.ScriptRequests));
        Assert.Equal(BuiltInScripts.Content("application-update.sh"), await File.ReadAllBytesAsync(host.Host.At("/script")));
        var call = Assert.Single(host.Read("pct.calls").Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.EndsWith("sh -s -- --dry-run", call, StringComparison.Ordinal);
        Assert.Contains(" NANNY_APPLICATION_1=shop,,,,, ", call, StringComparison.Ordinal);
        Assert.DoesNotContain("NANNY_APPLICATION_COMMANDS", call, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_the_jobs_from_before_the_key_only_one_that_has_begun_goes_on()
    {
        var journal = new JobJournal(host.Host, TimeProvider.System);
        var waiting = journal.Add(check with { Mode = PatchMode.Apply });
        var begun = journal.Add(new RebootHost(check.Id.Derive("restart"), 600));
        begun.Start(bootId: "the boot before");
        host.WriteFacts();

        await using var agent = RunningAgent.On(host);
        await Eventually.Until(() => waiting.End is not null && begun.End is not null, "the end of both");
        Assert.Equal((JobCode.WatchOnly, JobOutcome.Succeeded), (waiting.End!.Code, begun.End!.Outcome));
    }

    [Fact]
    public void The_agent_has_the_scripts_that_the_server_has()
    {
        Assert.NotEmpty(ScriptCatalogue.All);
        Assert.All(ScriptCatalogue.All, script => Assert.Equal(script.Reference, BuiltInScripts.Reference(script.Reference.Name)));
    }

    [Theory]
    [InlineData("api_url: https://x", "watch_only true", 0, "api_url: https://x\nwatch_only: true\n")]
    [InlineData("# a\r\n Watch-Only = yes\r\napi_url: https://x", "watch-only no", 0, "# a\napi_url: https://x\nwatch_only: false\n")]
    [InlineData("api_url: https://x\nwatch_only:\n", "watch_only true", 0, "api_url: https://x\nwatch_only: true\n")]
    [InlineData("api_url: http://x\nwatch_only: on", "update_commands on", 0, "api_url: http://x\nwatch_only: on\nupdate_commands: true\n")]
    [InlineData("{\"api_url\": \"https://x\"}", "watch_only true", 2, null)]
    [InlineData("api_url: https://x\n", "watch_only auto", 2, null)]
    [InlineData("api_url: https://x\n", "api_url true", 2, null)]
    public async Task Set_changes_one_line_or_nothing(string before, string arguments, int exitCode, string? after)
    {
        host.Write(Config, before);
        Assert.Equal(exitCode, (await Run(["set", .. arguments.Split(' ')])).ExitCode);
        Assert.Equal(after ?? before, host.Read(Config));
    }

    [Theory]
    [InlineData("status")]
    [InlineData("doctor", "100")]
    public async Task Status_and_doctor_show_the_line_that_ends_it(params string[] command)
    {
        Assert.Contains(WatchOnly.EndLine, (await Run(command)).Output, StringComparison.Ordinal);

        await Run(WatchOnly.EndLine.Split(" && ")[0].Split(' ')[1..]);
        Assert.False(AgentConfig.Load(host.Host.At(AgentConfig.DefaultPath)).WatchOnly);
        Assert.DoesNotContain(WatchOnly.EndLine, (await Run(command)).Output, StringComparison.Ordinal);
    }

    private async Task<JobReport> End(Job job)
    {
        await server.Send(job);
        while (true)
        {
            var end = await server.NextEnd("the job's end");
            if (end.Id == job.Id)
            {
                return end;
            }
        }
    }

    private async Task<(int ExitCode, string Output)> Run(string[] arguments)
    {
        await using var output = new StringWriter();
        var exitCode = await AgentCommands.Run(["--root", host.Directory, .. arguments], host.SearchPath, output, output, default);
        return (exitCode, output.ToString());
    }
}
