using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Dashboard.Tests.Week;

/// <summary>A real server whose clock can be set forward, and one played node whose guests each have their own updates.</summary>
internal sealed class PlayedHomelab : PlayedFleet, IAsyncDisposable
{
    /// <summary>An update of this package breaks a service, and reverting it helps.</summary>
    public const string Revertible = "nginx";

    /// <summary>An update of this package leaves its guest down.</summary>
    public const string Fatal = "jellyfin-server";

    private readonly DataDirectory data = new();
    private readonly ConcurrentDictionary<string, StagedUpdate[]> pending = [];
    private readonly Lock gate = new();
    private SetClock clock = null!;
    private ServerProcess server = null!;
    private SimulatedHost node = null!;
    private long secondsAhead;
    private string? down;

    public Uri Url => server.Url;

    public Caller Admin { get; private set; } = null!;

    /// <summary>The guests that were updated, with the job.</summary>
    public ConcurrentQueue<(string Guest, PatchJob Job)> Installed { get; } = [];

    public override DateTimeOffset Now => DateTimeOffset.UtcNow.AddSeconds(secondsAhead);

    public static async Task<PlayedHomelab> Start(DateTimeOffset time, string mailCertificate, params GuestSeen[] guests)
    {
        var lab = new PlayedHomelab();
        lab.clock = await SetClock.Begin(lab.data.PathOf("clock"));
        await lab.SetClockFile(time);
        (string, string)[] settings =
        [
            .. lab.clock.Environment.Where(one => one.Name is not "FAKETIME_NO_CACHE"), ("FAKETIME_CACHE_DURATION", "0"),
            ("NO_FAKE_STAT", "1"), ("NANNY_Silo__UpdateChecks", "daily"), ("NANNY_Silo__AlertSeconds", "1"),
            ("SSL_CERT_FILE", mailCertificate),
        ];
        lab.server = await ServerProcess.Start(lab.data.PathOf("data"), Person.Password, more: settings);
        lab.Admin = await new Caller(lab.Url).SignIn("admin", Person.Password);

        // Only the package has the timer for the server's own backup.
        (await lab.Admin.Send("PUT", "/api/alerts/limits/default", """{"backup_days":0}"""u8.ToArray())).Is(200);
        lab.Capabilities = [.. Capability.All.Except([Capability.NodeUpdates, Capability.TakeDown, Capability.Rollbacks])];
        lab.OtherSources = (name, job) => job.Target is null ? null : lab.Answer(name, job);
        var peer = await HostPeer.Register(lab.Admin, Some.Cluster(), "pve1", "pve1");
        var played = new PlayedHost(lab, new(peer.Cluster, peer.Node), 1, guests) { Says = lab.Complete };
        lab.node = new(() => lab.Url, peer, played);
        await lab.node.Connect();
        return lab;
    }

    public void Offer(string guest, params StagedUpdate[] updates) => pending[guest] = [.. pending.GetValueOrDefault(guest, []), .. updates];

    /// <summary>Jumps to a later time, at which the node connects again.</summary>
    public async Task SetClockTo(DateTimeOffset time)
    {
        // If the last search for alerts found the node silent, the jump would turn that moment into hours.
        await node.Report();
        var reportedAt = Now.AddSeconds(2);
        await Waiting.Until(
            () => Admin.Get("/api/attention"),
            answer => answer.Json.GetProperty("search").GetProperty("succeeded_at").GetDateTimeOffset() > reportedAt,
            "a search for alerts");
        await SetClockFile(time);
        await Waiting.Until(
            () => new Caller(Url).Get("/healthz"),
            answer => DateTimeOffset.Parse(answer.Header("Date")!, CultureInfo.InvariantCulture) >= time.AddSeconds(-1),
            "the new time");
        Admin = await new Caller(Url).SignIn("admin", Person.Password);
        await node.Connect();

        // The timer of the daily checks doesn't notice a jump, and the nightly runs only check guests.
        await Admin.Send("POST", "/api/patches", """{"agent_id":"pve1","mode":"dry-run"}"""u8.ToArray());
    }

    /// <summary>Lets time pass faster than it does, until a condition holds.</summary>
    public Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> holds, string waitedFor)
    {
        return server.Program.WithLog(Waiting.Until(AskLater, holds, waitedFor));

        async Task<T> AskLater()
        {
            await SetClockFile(Now.AddSeconds(3));
            await node.Report();
            return await ask();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        await server.DisposeAsync();
        data.Dispose();
    }

    private Task SetClockFile(DateTimeOffset time) =>
        clock.Set($"+{secondsAhead = Math.Max(secondsAhead, (long)(time - DateTimeOffset.UtcNow).TotalSeconds + 1)}");

    private Inventory Complete(Inventory inventory) => inventory with
    {
        AgentVersion = typeof(Inventory).Assembly.GetName().Version!.ToString(3),
        Host = inventory.Host! with
        {
            Os = new("debian", [], "13", "Debian GNU/Linux 13 (trixie)"),
            PendingUpdates = 0,
            PackageListsAt = inventory.CollectedAt,
        },
    };

    private void Change(string guest, Func<GuestSeen, GuestSeen> change)
    {
        lock (gate)
        {
            node.Played.Guests = [.. node.Played.Guests.Select(seen => seen.Name == guest ? change(seen) : seen)];
        }
    }

    private Task<JobReport> Answer(string guest, Job job)
    {
        var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = Now, CompletedAt = Now };
        ProbeResult[] failing = [new("tcp port 8096", "connection refused")];
        if (job is PowerGuest power)
        {
            Change(guest, seen => seen with { Status = power.On ? GuestStatus.Running : GuestStatus.Stopped });
            return Task.FromResult(report);
        }

        if (job is RollBackGuest)
        {
            down = null;
            return Task.FromResult(report with { Evidence = new() { RolledBack = true, StillFailing = [] } });
        }

        if (job is not PatchJob patch)
        {
            return Task.FromResult(report with { Evidence = new() { Failed = [], StillFailing = guest == down ? failing : [] } });
        }

        var all = pending.GetValueOrDefault(guest, []);
        var held = all.Where(update => patch.Exclusions.Contains(update.Name)).ToArray();
        var updates = all.Except(held).Where(update => update.Security || !patch.SecurityOnly).ToArray();
        string[] none = [];
        var findings = new
        {
            mode = patch.Mode,
            packages = updates,
            kept_back = none,
            held = held.Select(update => new { update.Name, update.From, update.To, reason = "excluded" }),
            removed = none,
            failed = none,
            reboot_required = false,
            services_to_restart = none,
            sources_seen = none,
        };
        report = report with { StandardOutput = JsonSerializer.Serialize(findings, JsonSerializerOptions.Web) };
        if (patch.Mode is PatchMode.DryRun || updates is [])
        {
            return Task.FromResult(report);
        }

        Installed.Enqueue((guest, patch));
        var snapshot = new RestorePoint(RestorePoint.NameFor(job.Id), Now) { Until = Now.AddDays(7) };
        Change(guest, seen => seen with { Snapshots = [snapshot] });
        var evidence = new Evidence { Snapshot = snapshot, Before = [new(failing[0].Name)], Failed = [] };
        if (updates.FirstOrDefault(update => update.Name is Revertible) is { } culprit)
        {
            pending[guest] = [culprit];
            var repair = new RepairReport([], [new(culprit.Name, culprit.To, culprit.From, IsHeld: true)]) { IsHealthy = true };
            evidence = evidence with { Failed = [new("unit nginx.service", "failed: signal")], Repair = repair };
            return Task.FromResult(report with { Outcome = JobOutcome.Failed, Code = JobCode.Reverted, Evidence = evidence });
        }

        pending[guest] = [.. all.Except(updates)];
        if (updates.Any(update => update.Name is Fatal))
        {
            down = guest;
            evidence = evidence with { Failed = failing, NoRollback = "it has written data since the snapshot" };
            report = report with { Outcome = JobOutcome.Failed, Code = JobCode.ProbeFailed };
        }

        return Task.FromResult(report with { Evidence = evidence });
    }
}
