using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.SignalR.Client;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>An agent that does each job once, reports it whenever it is sent, and keeps its machines' packages in memory.</summary>
internal sealed class SimulatedHost(SimulatedFleet fleet, HostPeer peer, int members, GuestSeen[] guests) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<JobId, Lazy<Task<JobReport>>> journal = [];
    private readonly ConcurrentDictionary<JobId, TaskCompletionSource<bool>> cancels = [];
    private readonly ConcurrentDictionary<(Vmid?, string), int> versions = [];
    private HubConnection? connection;
    private string refreshToken = peer.RefreshToken;
    private int boots;
    private bool needsReboot;

    public Task Connect() => fleet.Until(TryToConnect, failure => failure is null, $"{peer.Node} to connect");

    public void RollBack() => versions.Clear();

    public ValueTask DisposeAsync() => connection?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task<Exception?> TryToConnect() => await Record.ExceptionAsync(async () =>
    {
        await DisposeAsync();
        var tokens = (await new Caller(fleet.Url).Refresh(Registration.ClientId, refreshToken)).Is(200);
        refreshToken = tokens.Text("refresh_token");
        var line = connection = HostPeer.Build(fleet.Url, tokens.Text("access_token"));
        line.On<Job>(AgentHub.RunJob, job => Answer(line, job).Ignore());
        line.On<CancelJob>(AgentHub.CancelJob, ask => CancelOf(ask.Id).TrySetResult(false));
        line.On<Discover>(AgentHub.Discover, _ => Report(line).Ignore());
        await line.StartAsync();
        await Report(line);
    });

    private Task<InventoryAnswer> Report(HubConnection line)
    {
        var healthy = Some.Healthy(peer, guests);
        MemberSeen[] all = [.. Enumerable.Range(1, members).Select(number => new MemberSeen(NodeName.Parse($"pve{number}"), true, 1))];
        return line.InvokeAsync<InventoryAnswer>(AgentHub.ReportInventory, healthy with
        {
            CollectedAt = fleet.Now,
            BootId = $"boot-{boots}",
            Cluster = healthy.Cluster! with { Members = all, Clustered = members > 1 },
            Host = healthy.Host! with { RebootRequired = needsReboot },
        });
    }

    private async Task Answer(HubConnection line, Job job)
    {
        var end = journal.GetOrAdd(job.Id, _ => new(() => Run(job))).Value;
        foreach (var report in new[] { Task.FromResult(new JobReport(job.Id, JobOutcome.Running, null)), end })
        {
            var said = await report;
            await Waiting.Until(
                async () => await Record.ExceptionAsync(() => line.InvokeAsync(AgentHub.ReportJob, said)),
                failure => failure is null || line.State is HubConnectionState.Disconnected, "a report to be taken");
        }
    }

    private async Task<JobReport> Run(Job job)
    {
        var guest = guests.FirstOrDefault(one => one.Vmid == job.Target);
        var pending = job is PatchJob asked ? Pending(asked) : [];
        var work = new Work(guest?.Name ?? $"{peer.Cluster}/{peer.Node}", guest?.Tags ?? [], job, fleet.Now) { Installed = pending };
        var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = work.Began, StandardOutput = Document(job, pending) };
        if (job is PatchJob { Plan: { } plan } && plan != PlanFingerprint.Of(pending.Select(one => (one.Key, $"{one.Value}")), []))
        {
            return report with { Outcome = JobOutcome.Failed, Code = "plan-changed" };
        }

        if (job is PatchJob { Mode: PatchMode.DryRun } or Diagnose)
        {
            return report;
        }

        if (!await await Task.WhenAny(fleet.AtWork(work), CancelOf(job.Id).Task))
        {
            return report with
            {
                Outcome = CancelOf(job.Id).Task.IsCompleted ? JobOutcome.Cancelled : JobOutcome.Failed,
                Code = "no-space",
                StandardOutput = Document(job, []),
            };
        }

        foreach (var (package, version) in pending)
        {
            versions[(job.Target, package)] = version;
        }

        boots += job is RebootHost ? 1 : 0;
        needsReboot = job is not RebootHost && (needsReboot || (job is PatchHost && pending.ContainsKey("kernel")));
        fleet.Done.Enqueue(work with { Ended = fleet.Now });
        return report with { CompletedAt = fleet.Now };
    }

    private TaskCompletionSource<bool> CancelOf(JobId job) => cancels.GetOrAdd(job, _ => new());

    private Dictionary<string, int> Pending(PatchJob job) => fleet.Published
        .Where(one => one.At <= fleet.Now && !job.Exclusions.Contains(one.Package)).GroupBy(one => one.Package)
        .Select(all => all.LastOrDefault(one => job.Versions?.Contains($"{one.Package}={one.Version}") is true, all.Last()))
        .Where(one => one.Version > versions.GetValueOrDefault((job.Target, one.Package)))
        .ToDictionary(one => one.Package, one => one.Version);

    private static string Document(Job job, Dictionary<string, int> pending) => JsonSerializer.Serialize(new
    {
        mode = (job as PatchJob)?.Mode,
        packages = pending.Select(one => new { name = one.Key, from = "0", to = $"{one.Value}", security = true }),
        kept_back = Array.Empty<string>(),
        held = Array.Empty<string>(),
        removed = Array.Empty<string>(),
        failed = Array.Empty<string>(),
        reboot_required = pending.ContainsKey("kernel"),
    });
}
