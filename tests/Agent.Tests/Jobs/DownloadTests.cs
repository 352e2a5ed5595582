using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>Downloads among a host's other jobs. Each one runs for as long as there is a file hold.</summary>
public sealed class DownloadTests : IAsyncLifetime
{
    private const string Downloaded = """{"fetched":true}""";

    private static readonly DateTimeOffset Until = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    private readonly StorageHost host = new();
    private readonly HttpClient http = ServerHttp.Create();
    private readonly CancellationTokenSource stopping = new();
    private readonly List<JobReport> reports = [];
    private ControlPlane server = null!;
    private AgentTokens tokens = null!;
    private ScriptCache scripts = null!;
    private ScriptReference script = null!;
    private JobRuntime jobs = null!;

    private JobJournal Journal => new(host.Files.Host, TimeProvider.System);

    public async ValueTask InitializeAsync()
    {
        var files = host.Files;
        var clock = TimeProvider.System;
        server = await ControlPlane.Start();
        Array.ForEach([100, 101, 102, 103], vmid => files.Container(vmid));
        files.RealPct();
        files.Write("hold", string.Empty);
        RunningAgent.Register(files, server);
        tokens = new(new TokenEndpoint(server.Servers(http)), files.Host, Credentials.Load(files.Host)!, clock, NullLogger.Instance);
        scripts = new(server.Servers(http), tokens, files.Host, new ScriptTrust(files.Host, customScripts: false));
        script = server.Script("apt-update.sh", $"""
            echo 'nanny-patch: started' >&2
            echo "$NANNY_FETCH $NANNY_KEEP_UNTIL $(nice) $*" >&2
            echo '{Downloaded}'
            while [ -n "$NANNY_FETCH" ] && [ -e {files.Directory}/hold ]; do sleep 0.05; done
            """);
        var patches = new PatchHandler(files.Host, host.Node.Name, host.Node.Reads, scripts, clock, NullLogger.Instance);
        jobs = new(Journal, patches, clock, NullLogger.Instance) { Downloads = new DownloadHandler(host.Node, patches, null!, host.Room) };
    }

    public async ValueTask DisposeAsync()
    {
        Release();
        await stopping.CancelAsync();
        await jobs.Stopped().Within("the end of all jobs");
        await server.DisposeAsync();
        scripts.Dispose();
        tokens.Dispose();
        http.Dispose();
        stopping.Dispose();
        host.Dispose();
    }

    [Fact]
    public async Task Two_run_at_a_time_and_no_other_work_waits_for_them()
    {
        jobs.Resume(stopping.Token);
        Job[] downloads = [Download(1, 100), Download(2, 101), Download(3, 102)];
        Array.ForEach(downloads, jobs.Receive);
        await Reaches(downloads[0], JobOutcome.Running);
        await Reaches(downloads[1], JobOutcome.Running);

        var ofHost = new PatchHost(Download(4, 100).Id, 600, PatchMode.Apply, [], script);
        foreach (var work in new Job[] { ofHost, RunningAgent.Job(script, 5, vmid: 102), RunningAgent.Job(script, 6, vmid: 103) })
        {
            jobs.Receive(work);
            await Reaches(work, JobOutcome.Succeeded);
        }

        Assert.Equal([JobOutcome.Running, JobOutcome.Running, JobOutcome.Accepted], downloads.Select(job => Journal.Find(job.Id)!.Outcome));
        Assert.Contains("other downloads", (await Reaches(downloads[2], JobOutcome.Accepted)).Detail);

        jobs.Cancel(downloads[0].Id);
        await Reaches(downloads[0], JobOutcome.Cancelled);
        await Reaches(downloads[2], JobOutcome.Running);
        Release();
        Assert.Contains("1 1800000000 19 --dry-run\n", (await Reaches(downloads[2], JobOutcome.Succeeded)).StandardError);
    }

    [Fact]
    public async Task The_hosts_own_download_holds_up_no_guest_and_gives_way_to_its_installation()
    {
        jobs.Resume(stopping.Token);
        var download = new PatchHost(Download(1, 100).Id, 600, PatchMode.DryRun, [], script) { KeepDownloadUntil = Until };
        jobs.Receive(download);
        await Reaches(download, JobOutcome.Running);
        var ofGuest = RunningAgent.Job(script, 2);
        jobs.Receive(ofGuest);
        await Reaches(ofGuest, JobOutcome.Succeeded);
        Assert.Equal(JobOutcome.Running, Journal.Find(download.Id)!.Outcome);

        var installation = new PatchHost(Download(3, 100).Id, 600, PatchMode.Apply, [], script);
        jobs.Receive(installation);

        var installed = await Reaches(installation, JobOutcome.Succeeded);
        var ended = await Reaches(download, JobOutcome.Cancelled);
        Assert.Contains("another task needs this machine", ended.Detail);
        Assert.True(ended.CompletedAt <= installed.StartedAt);
    }

    [Fact]
    public async Task An_interrupted_one_has_failed_and_installed_nothing()
    {
        var download = Download(1, 100);
        var entry = Journal.Add(download);
        entry.Start(host.Files.Host.BootId());
        await File.WriteAllTextAsync(entry.Run.StandardError, string.Empty);
        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(entry.Run.StandardError)!, "exit"), "1\n");
        host.Files.Write("proc/sys/kernel/random/boot_id", $"{Guid.NewGuid()}\n");

        jobs.Resume(stopping.Token);

        Assert.Equal("the download was interrupted; nothing was installed", (await Reaches(download, JobOutcome.Failed)).Detail);
    }

    [Theory]
    [InlineData("zfs", 6, JobCode.NoSpace)] // 5 GiB keep its snapshots, and the download may take 2
    [InlineData("zfs", 7, null)]
    [InlineData("thick", 0, null)] // the volume has its room already
    [InlineData("thin", 50, JobCode.StateUnknown)] // nothing is known of its metadata
    public async Task Nothing_is_downloaded_to_a_storage_without_room(string storage, int free, string? code)
    {
        Release();
        host.Container($"rootfs: {storage}:vm-100-disk-0,size=8G\n");
        host.Free(storage, free, total: 100);
        jobs.Resume(stopping.Token);
        var download = Download(1, 100);

        jobs.Receive(download);

        var end = await Reaches(download, code is null ? JobOutcome.Succeeded : JobOutcome.Failed);
        Assert.Equal((code, code is null), (end.Code, end.StartedAt is not null));
    }

    [Fact]
    public void Only_a_check_can_be_a_download()
    {
        var download = Download(1, 100);
        PatchJob[] wrong =
            [download with { Mode = PatchMode.Apply }, download with { Rehearse = true }, download with { Source = "release" }];

        Assert.Null(PatchChecks.Refusal(download));
        Assert.All(wrong, job => Assert.Equal(JobCode.InvalidJob, PatchChecks.Refusal(job)?.Code));
    }

    private PatchGuest Download(int number, int vmid) =>
        RunningAgent.Job(script, number, vmid, PatchMode.DryRun) with { KeepDownloadUntil = Until };

    private void Release() => File.Delete($"{host.Files.Directory}/hold");

    private async Task<JobReport> Reaches(Job job, JobOutcome outcome)
    {
        while (true)
        {
            if (reports.FindLast(report => report.Id == job.Id && report.Outcome == outcome) is { } found)
            {
                return found;
            }

            var end = reports.Find(report => report.Id == job.Id && report.Outcome.IsFinal());
            Assert.True(end is null, $"{end?.Outcome}: {end?.Detail}");
            reports.Add(jobs.Report(await jobs.Due.ReadAsync().AsTask().Within($"job {job.Id} to be {outcome}"))!);
        }
    }
}
