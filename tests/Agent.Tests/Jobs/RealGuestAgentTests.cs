using System.Text.Json.Nodes;
using CliWrap;
using CliWrap.Buffered;
using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using Credentials = NannyOrleans.Agent.Connection.Credentials;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>Debian 13 with systemd and its own <c>qemu-guest-agent</c>. What is written to its disk goes with QEMU.</summary>
public sealed class GuestAgentVm() : EmulatedSystem("guest-agent")
{
    /// <summary>The line of shell that stands for <c>qm guest</c>, and speaks to the guest agent's real socket.</summary>
    public string QmGuest => $"perl '{AppContext.BaseDirectory}Fixtures/programs/qm-guest.pl' '{Folder}/qga'";

    /// <summary>Sends a command as a backup would, until the guest agent answers it.</summary>
    public async Task<string> Ask(string command)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        var line = $"until {QmGuest} cmd 201 {command}; do sleep 0.2; done";
        return (await Cli.Wrap("sh").WithArguments(["-c", line]).ExecuteBufferedAsync(limit.Token)).StandardOutput.Trim();
    }

    protected override string[] Hardware(string system) =>
    [
        "-m", "384", "-drive", $"file={system}/disk,format=raw,if=virtio,snapshot=on",
        "-chardev", "socket,path=qga,server=on,wait=off,id=qga0",
        "-device", "virtio-serial", "-device", "virtserialport,chardev=qga0,name=org.qemu.guest_agent.0",
    ];

    protected override Task Prepare() => Ask("ping");
}

/// <summary>
/// Jobs through a real guest agent in a real VM. Only <c>qm</c> is a stand-in: its snapshot freezes, thaws, and saves nothing.
/// </summary>
[Long]
[Collection(nameof(EmulatedSystem))]
public sealed class RealGuestAgentTests(GuestAgentVm vm) : IClassFixture<GuestAgentVm>, IAsyncLifetime
{
    private const string Marker = "echo 'nanny-patch: started' >&2\n";
    private const string Gated = Marker + "echo run >>/run/test/runs; echo before; read -r word </run/test/gate; echo \"$word\"";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(20);
    private static int jobsSoFar;

    private readonly LabHost host = new();
    private readonly HttpClient http = ServerHttp.Create();
    private readonly CancellationTokenSource stopping = new();
    private readonly Stack<IDisposable> parts = [];
    private ControlPlane? server;
    private JobRuntime? jobs;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(EmulatedSystem.Missing is not null, EmulatedSystem.Missing ?? "");
        server = await ControlPlane.Start();
        host.Vm(201, "agent: 1\nostype: l26\n");
        parts.Push(host.RunVm(201));
        host.Write("calls", "");
        host.Command("pvesh", """echo '{"hasFeature":1}'""");
        host.Command("qm", $$"""
            [ ! -e $root/on-probes ] || case $* in *"echo guest"*) . $root/on-probes ;; esac
            case $1 in
              snapshot)
                {{vm.QmGuest}} cmd 201 fsfreeze-freeze
                until {{vm.QmGuest}} cmd 201 fsfreeze-thaw; do :; done
                printf '\n[%s]\n#%s\nsnaptime: %s\n' "$3" "$5" $(date +%s) >>$root/etc/pve/nodes/pve1/qemu-server/201.conf ;;
              guest)
                shift
                said=$({{vm.QmGuest}} "$@") || exit
                [ $1 != cmd ] || echo "$3 $said" >>$root/calls
                printf '%s\n' "$said" ;;
              *) echo "qm $1" >>$root/calls ;;
            esac
            """);
        RunningAgent.Register(host, server);
        var (clock, log, credentials) = (TimeProvider.System, NullLogger.Instance, Credentials.Load(host.Host)!);
        var tokens = new AgentTokens(new TokenEndpoint(server.Servers(http)), host.Host, credentials, clock, log);
        var scripts = new ScriptCache(server.Servers(http), tokens, host.Host, new ScriptTrust(host.Host, customScripts: false));
        var patches = new PatchHandler(host.Host, credentials.Node, new(Eventually.Limit), scripts, clock, log);
        var vms = new PatchVmHandler(host.Host, patches, clock, log);
        var node = new PveNode(host.Host, credentials.Node, new(Eventually.Limit), clock, stopping.Token);
        var protections = new ProtectionHandler(host.Host, node, patches, vms, clock);
        parts.Push(tokens);
        parts.Push(scripts);
        parts.Push(protections);
        jobs = new(new JobJournal(host.Host, clock), patches, clock, log) { Vms = vms, Protections = protections };
        jobs.Resume(stopping.Token);
        await vm.Ask("fsfreeze-thaw");
        await vm.Run("rm -rf /run/test && mkdir /run/test && mkfifo /run/test/gate");
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        if (jobs is not null)
        {
            await jobs.Stopped();
            await server!.DisposeAsync();
        }

        while (parts.TryPop(out var part))
        {
            part.Dispose();
        }

        http.Dispose();
        stopping.Dispose();
        host.Dispose();
    }

    [Fact]
    public async Task The_system_is_recognised()
    {
        var system = QemuAgent.SystemOf(await vm.Ask("get-osinfo"))!;
        Assert.Equal(("debian", "13", "Debian GNU/Linux 13 (trixie)"), (system.Id, system.VersionId, system.PrettyName));
        Assert.Null(UncoveredSystem.Of(system, "l26"));
        Assert.False(QemuAgent.ForbidsCommands(await vm.Ask("info")));
    }

    [Fact]
    public async Task Apt_checks_and_then_installs_after_a_snapshot_also_a_new_guest_agent()
    {
        await vm.Run("echo 'deb [trusted=yes] file:/srv/later ./' >/etc/apt/sources.list.d/later.list");
        string[] pending = ["lab-db", "lab-slow", "lab-tls", "lab-web", "qemu-guest-agent"];
        var check = await Ended(Job(AptScript()));
        Assert.True(check.Outcome is JobOutcome.Succeeded, $"{check.Detail} {check.StandardError}");
        Assert.Equal(pending, Packages(check));
        Assert.Equal("8.0.32\n", await vm.Run("cat /usr/share/lab-db/version"));

        const string Process = "systemctl show -p InvocationID qemu-guest-agent";
        var before = await vm.Run(Process);
        var update = await Ended(Protected(Job(AptScript())));
        Assert.True(update.Outcome is JobOutcome.Succeeded, $"{update.Detail} {update.StandardError}");
        Assert.Equal(pending, Packages(update));
        Assert.NotNull(update.Evidence!.Snapshot);
        Assert.Contains(update.Evidence.Before!, probe => probe is { Name: "unit qemu-guest-agent.service", Problem: null });
        Assert.NotEqual(before, await vm.Run(Process));
        Assert.EndsWith("+lab1\n", await vm.Run("dpkg --audit; dpkg-query -W qemu-guest-agent"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_outlives_its_guest_agent()
    {
        await Begin(Job(Gated));
        await vm.Run("systemctl restart qemu-guest-agent && systemctl kill -s KILL qemu-guest-agent; echo after >/run/test/gate");
        var end = await End();
        Assert.Equal((JobOutcome.Succeeded, "before\nafter\n"), (end.Outcome, end.StandardOutput));
        Assert.Equal("run\n", await vm.Run("cat /run/test/runs"));
    }

    [Fact]
    public async Task A_restart_of_the_VM_interrupts_a_run_and_the_next_one_works()
    {
        await Begin(Job(Gated));
        await vm.Run("systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1 systemctl reboot");
        await vm.Booted();
        var end = await End();
        Assert.Equal((JobOutcome.Interrupted, "the task was started in the VM, its end is unknown"), (end.Outcome, end.Detail));
        Assert.Equal(JobOutcome.Succeeded, (await Ended(Job(Marker))).Outcome);
    }

    [Fact]
    public async Task Long_output_and_the_words_of_the_command_come_through_unharmed()
    {
        var numbers = string.Concat(Enumerable.Range(1, 100_000).Select(number => $"{number}\n"));
        var end = await Ended(Job(Marker + "seq 100000; echo \"$* \u00fc\"") with { Exclusions = ["lib*"] });
        Assert.Equal((JobOutcome.Succeeded, $"{numbers}--dry-run --exclude lib* \u00fc\n"), (end.Outcome, end.StandardOutput));

        // More than the 16 MiB that the guest agent keeps of one command.
        var flood = await Ended(Job(Marker + "echo first; head -c 20000000 /dev/zero | tr '\\0' x; echo; echo last"));
        Assert.Equal(JobOutcome.Succeeded, flood.Outcome);
        Assert.StartsWith("first\nxxx", flood.StandardOutput, StringComparison.Ordinal);
        Assert.EndsWith("xxx\nlast\n", flood.StandardOutput, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_looks_like_a_variable_is_not_replaced_and_is_not_in_the_log_of_the_VM()
    {
        const string Word = "secret ${HOME} $$ %h it's \u00fc";
        var job = Job(Marker);
        host.Write("script", Marker);
        var shell = new VmShell(host.Host, job, new(host.Host, job.Vmid, TimeProvider.System));
        string[] command = ["sh", "-c", "echo \"$0\" >/run/test/gate", Word];
        await shell.Start(command, host.Host.At("/script"), host.Host.At("/input"), stopping.Token);
        Assert.Equal($"{Word}\n", await vm.Run("cat /run/test/gate"));
        await vm.Run($"journalctl --sync && journalctl -b | grep -c {job.Id}");
        await vm.Fails("journalctl -b | grep secret");
    }

    [Fact]
    public async Task A_freeze_before_and_during_a_run_is_waited_for()
    {
        await vm.Ask("fsfreeze-freeze");
        jobs!.Receive(Job(Gated));
        await ThawOnceItIsSeen();
        await UntilItRuns();
        host.Write("calls", "");
        await vm.Ask("fsfreeze-freeze");
        await vm.Run("echo after >/run/test/gate");
        await ThawOnceItIsSeen();
        var end = await End();
        Assert.Equal((JobOutcome.Succeeded, "before\nafter\n"), (end.Outcome, end.StandardOutput));
        Assert.Equal("run\n", await vm.Run("cat /run/test/runs"));
    }

    [Fact]
    public async Task A_freeze_during_the_probes_is_no_reason_to_roll_back()
    {
        var job = Protected(Job(Gated));
        await Begin(job with { Protection = new(job.Protection!.Policy with { Tries = 1 }, "admin") });
        host.Write("on-probes", $"rm $root/on-probes; {vm.QmGuest} cmd 201 fsfreeze-freeze >/dev/null");
        await vm.Run("echo after >/run/test/gate");
        await ThawOnceItIsSeen();
        var end = await End();
        Assert.True(end.Outcome is JobOutcome.Succeeded, end.Detail);
        Assert.DoesNotContain("qm rollback", host.Read("calls"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_freeze_of_our_own_snapshot_that_broke_off_is_thawed()
    {
        var node = new PveNode(host.Host, Credentials.Load(host.Host)!.Node, new(Eventually.Limit), TimeProvider.System, stopping.Token);
        Directory.CreateDirectory(host.Host.State);
        var thaw = new GuestThaw(new(node, new(201)));
        await vm.Ask("fsfreeze-freeze");
        Assert.False(await thaw.IsThawed());

        host.Vm(201, "agent: 1\nlock: backup\n");
        await thaw.Run(StorageHost.Old, "it took too long");
        Assert.Equal("frozen", await vm.Ask("fsfreeze-status"));

        host.Vm(201, "agent: 1\n");
        await thaw.Run(StorageHost.Old, "it took too long");
        Assert.True(await thaw.IsThawed());
    }

    [Theory]
    [InlineData("block-rpcs=guest-exec,guest-exec-status")] // RHEL 8 has a list of this kind
    [InlineData("allow-rpcs=guest-sync-delimited,guest-ping,guest-info,guest-get-osinfo,guest-fsfreeze-status")] // and RHEL 9 one of this
    public async Task A_configuration_that_forbids_commands_is_named_with_the_cure(string line)
    {
        await vm.Run($"printf '[general]\\n{line}\\n' >/etc/qemu/qemu-ga.conf && systemctl restart qemu-guest-agent");
        try
        {
            Assert.True(QemuAgent.ForbidsCommands(await vm.Ask("info")));
            var end = await Ended(Protected(Job(Marker)));
            Assert.Equal((JobOutcome.Failed, JobCode.GuestExecForbidden, null), (end.Outcome, end.Code, end.Evidence?.Snapshot));
            Assert.Contains("/etc/sysconfig/qemu-ga", end.Detail, StringComparison.Ordinal);
        }
        finally
        {
            await vm.Run("rm /etc/qemu/qemu-ga.conf && systemctl reset-failed && systemctl restart qemu-guest-agent");
        }
    }

    private static string AptScript()
    {
        string[] parts =
        [
            "common", "services", "service-kinds", "running-jobs", "stopped-services", "edited-units", "package-list", "downloads",
            "held-versions", "apt-holds",
            "apt-commands", "apt-sources", "apt-install", "apt-security", "apt-removals", "apt-passwords", "apt-list", "apt-update",
        ];
        return string.Concat(parts.Select(part => File.ReadAllText($"{AppContext.BaseDirectory}Scripts/{part}.sh")));
    }

    private static IEnumerable<string> Packages(JobReport report) =>
        JsonNode.Parse(report.StandardOutput!)!["packages"]!.AsArray()
            .Select(package => (string)package!["name"]!)
            .Order(StringComparer.Ordinal);

    private static PatchVm Protected(PatchVm job) =>
        job with { Mode = PatchMode.Apply, Protection = new(new() { Method = ProtectionMethod.Snapshot }, "admin") };

    // The VM remembers the jobs of all tests.
    private PatchVm Job(string script)
    {
        var like = RunningAgent.Job(server!.Script("apt-update.sh", script), Interlocked.Increment(ref jobsSoFar));
        return new(like.Id, 3600, new(201), PatchMode.DryRun, [], like.Script) { AsksSystem = true, WaitSeconds = 600 };
    }

    private async Task Begin(PatchVm job)
    {
        jobs!.Receive(job);
        await UntilItRuns();
    }

    private Task<string> UntilItRuns() => vm.Run("until [ -e /run/test/runs ]; do sleep 1; done");

    private async Task ThawOnceItIsSeen()
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!host.Read("calls").Contains("fsfreeze-status frozen", StringComparison.Ordinal))
        {
            await Task.Delay(200, limit.Token);
        }

        // The number of file systems that were still frozen.
        Assert.Equal("1", await vm.Ask("fsfreeze-thaw"));
        Assert.DoesNotContain("fsfreeze-thaw", host.Read("calls"), StringComparison.Ordinal);
    }

    private Task<JobReport> Ended(PatchVm job)
    {
        jobs!.Receive(job);
        return End();
    }

    private async Task<JobReport> End()
    {
        using var limit = new CancellationTokenSource(Limit);
        while (true)
        {
            var due = await jobs!.Due.ReadAsync(limit.Token);
            if (due.Outcome.IsFinal())
            {
                var report = jobs.Report(due)!;
                jobs.Acknowledge(report);
                return report;
            }
        }
    }
}
