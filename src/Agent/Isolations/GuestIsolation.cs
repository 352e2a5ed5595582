using System.Text.Json;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// Keeps a guest's clients out from before its snapshot until its update is judged, and knows whether that has held. Its state is in the
/// journal, so a restarted agent continues with the same filter.
/// </summary>
internal sealed class GuestIsolation(PveGuest guest, PatchJob job, HealthChecker checker, JobSteps journal, JobProgress progress)
    : IAsyncDisposable
{
    /// <summary>The longest isolation.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    // A snapshot that hangs is not worth an outage.
    private static readonly TimeSpan UntilSnapshot = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan UntilStarted = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan UntilUnplugged = TimeSpan.FromSeconds(30);

    private const string Boot = "isolation-boot";
    private const string FilterName = "isolation-filter";
    private const string Stopping = "isolation-restart";
    private const string Stopped = "isolation-stopped";
    private const string Baseline = "isolation-baseline";
    private const string Login = "isolation-login";
    private const string Verdict = "isolation-verdict";
    private const string Ended = "isolation-end";

    private readonly GuestPause pause = new(guest, checker, journal);
    private readonly Lock gate = new();
    private IsolationPlan plan = new(Obstacle: null);
    private LoginWatch? logins;
    private ITimer? impatience;
    private ITimer? expiry;
    private Task? ending;

    /// <summary>What the task reports; null unless the isolation was considered.</summary>
    public IsolationReport? Report { get; private set; }

    /// <summary>The warning about scheduled jobs that the isolation has cost; null for none.</summary>
    public string? Warning { get; private set; }

    /// <summary>True when the guest is to be isolated for its snapshot.</summary>
    public bool IsWanted { get; private set; }

    /// <summary>True when the update runs, or ran, behind the filter.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>True when this agent or an earlier one may have restarted the services.</summary>
    public bool MayHaveRestarted => journal.Has(Stopping);

    /// <summary>How long the snapshot and the start of the applications took, which is added to the time for a rollback.</summary>
    public TimeSpan TimeOfStart => (journal.EndedAt(Baseline) - journal.EndedAt(Stopped)).GetValueOrDefault();

    /// <summary>Says why the guest has to be updated live; null when it can be isolated.</summary>
    public async Task<string?> FindObstacle(IReadOnlyList<ProbeResult> before)
    {
        var json = await journal.Once("isolation-plan", async () =>
            JsonSerializer.Serialize(await new IsolationSurvey(guest, job, checker).Run(before), AgentJson.Default.IsolationPlan));
        plan = JsonSerializer.Deserialize(json, AgentJson.Default.IsolationPlan)!;
        Forgo(plan.Obstacle);
        return plan.Obstacle;
    }

    /// <summary>Records a reason of the caller's for a live update.</summary>
    /// <param name="obstacle">Null when no update runs at all.</param>
    public void Forgo(string? obstacle) => Report = obstacle is null ? null : new() { Obstacle = obstacle };

    /// <summary>Decides for the isolation, and takes over the filter of an earlier agent.</summary>
    public async Task Prepare()
    {
        IsWanted = true;
        if (await FindEarlyEnd() is not null)
        {
            return;
        }

        Watch();
        if (MayHaveRestarted && !journal.Has(Baseline))
        {
            LimitSnapshot();
        }
    }

    /// <summary>Isolates the guest and stops its applications for the snapshot. If that fails, it lets the clients back in.</summary>
    public async Task Begin(IReadOnlyList<ProbeResult> before)
    {
        await ListExpectedChecks(before);
        if (await journal.Once(Stopped, async () => await CutOffAndStop() ?? "") is not "")
        {
            await End();
            return;
        }

        LimitSnapshot();
    }

    /// <summary>Starts the applications after the snapshot. If they aren't healthy then, it lets the clients back in.</summary>
    public async Task BeginInstallation(IReadOnlyList<ProbeResult> before)
    {
        impatience?.Dispose();
        var obstacle = await journal.Once(Baseline, async () => await StartApplications(before) ?? "");
        HasBegun = obstacle is "";
        Report = new() { Obstacle = HasBegun ? null : obstacle };
        if (!HasBegun)
        {
            await End();
            return;
        }

        checker.IsIsolated = await FindEarlyEnd() is null;
        await ListBlockedBefore();
    }

    /// <summary>Lists the checks that must pass after the restart. The command before the update may have stopped a service.</summary>
    public async Task<IReadOnlyList<ProbeResult>> ListExpectedChecks(IReadOnlyList<ProbeResult> before)
    {
        if (job.CommandBefore is null)
        {
            return before;
        }

        return (await journal.Once("isolation-checks", async () => new Evidence { Before = await checker.KeepPassing(before) })).Before!;
    }

    /// <summary>Restarts the applications once more, after they have not come up in isolation.</summary>
    public Task RestartAgain(IReadOnlyList<ProbeResult> expected)
    {
        var services = plan.Services.Intersect(expected.ToChecks().Select(check => check.Id.Service).OfType<string>());
        return journal.Once("isolation-restart-again", async () => await pause.RestartApplications(services, plan.Containers) ?? "");
    }

    /// <summary>Notes the connections that were blocked since the installation began. The first call decides.</summary>
    public async Task NoteBlocked()
    {
        var lines = await journal.Once(
            "isolation-blocked",
            async () => string.Join('\n', (await ListBlocked()).Except(await ListBlockedBefore()).Take(IsolationReport.MaxBlocked)));
        Report = Report! with { Blocked = lines is "" ? null : lines.Split('\n') };
    }

    /// <summary>True when no client can have reached the guest so far. The answer is final, so a rollback has to check again.</summary>
    public async Task<bool> HasHeld()
    {
        if (!HasBegun)
        {
            return false;
        }

        var breach = await journal.Once(Verdict, async () => await FindBreach() ?? "");
        NoteBreach(breach);
        return breach is "";
    }

    /// <summary>Says why a client or a job may have written to the running guest by now; null if none can have.</summary>
    public async Task<string?> FindBreach()
    {
        try
        {
            return await FindEarlyEnd() ?? await FindReboot() ?? await pause.FindBreach() ?? await FindLogin() ?? await FindEarlyEnd();
        }
        catch (StepException failure)
        {
            return $"the guest could not be inspected ({PlainText.Of(failure.Message, 300)})";
        }
    }

    /// <summary>The same for a guest that has just been stopped, whose sockets can send until its interfaces are gone.</summary>
    public async Task<string?> FindBreachAfterStop()
    {
        var filter = await FindFilter();
        string[]? names = null;
        await guest.Node.Until(
            async () => filter is null || (names = await filter.ListInterfaces()) is null || !names.Intersect(plan.Interfaces).Any(),
            UntilUnplugged);
        var isUnplugged = names is not null && names.Contains("lo") && !names.Intersect(plan.Interfaces).Any();
        return await FindEarlyEnd() ?? (isUnplugged ? null : "its network interface was still there after it had been stopped");
    }

    /// <summary>Reports why a client may have got in; an empty text for none.</summary>
    public void NoteBreach(string breach) => Report = Report! with { Breach = breach is "" ? null : breach };

    public void NoteLosslessRollback() => Report = Report! with { IsLossless = true };

    /// <summary>Ends an isolation that no rollback follows, and reports if the filter had already gone.</summary>
    public async Task LetClientsIn()
    {
        NoteBreach(await journal.Once(Verdict, async () => await FindEarlyEnd() ?? ""));
        await End();
    }

    /// <summary>Lets the clients back in, starts what is still stopped, and resumes the scheduled jobs. Idempotent.</summary>
    public Task End(string why = "clients were let back in")
    {
        lock (gate)
        {
            return ending ??= EndOnce(why);
        }
    }

    // An agent that stops leaves the isolation to its successor.
    public async ValueTask DisposeAsync()
    {
        StopWatching();
        if (!guest.Node.Stopping.IsCancellationRequested)
        {
            await End();
        }
    }

    private async Task EndOnce(string why)
    {
        StopWatching();
        if (!pause.HasBegun)
        {
            return;
        }

        await journal.Once(Ended, why);
        if (await FindFilter() is { } filter)
        {
            await filter.Remove();
            ShowEnd();
        }

        var wasGivenUp = journal.Has(Baseline) && await journal.Once(Baseline, string.Empty) is not "";
        var warning = await journal.Once("pause-ended", async () => await pause.End(await FindReboot() is not null, wasGivenUp) ?? "");
        Warning = warning is "" ? null : warning;
    }

    // A running job may need the network to finish, so the pause comes first.
    private async Task<string?> CutOffAndStop()
    {
        if (journal.Has(Ended))
        {
            return await FindEarlyEnd();
        }

        await FindReboot();
        if ((await pause.PauseJobs(Limit) ?? await InstallFilter()) is { } obstacle)
        {
            return obstacle;
        }

        await journal.Once(Stopping, string.Empty);
        return await pause.StopApplications(plan);
    }

    private async Task<string?> InstallFilter()
    {
        if (journal.Has(FilterName))
        {
            return await FindEarlyEnd();
        }

        try
        {
            var first = (await guest.Process()).First ?? throw new StepException("it does not run");
            using var network = ContainerNetwork.Open(guest.Vmid, first.Pid);
            await journal.Once(FilterName, NetworkFilter.CreateName());
            await (await FindFilter())!.Install(FilterRules.ForContainer(plan.Interfaces, new(plan.UpdateGroup!)), network, Limit);
            Watch();
            return null;
        }
        catch (StepException failure)
        {
            return $"the filter could not be installed ({failure.Message})";
        }
    }

    private async Task<string?> StartApplications(IReadOnlyList<ProbeResult> before)
    {
        var stopProblem = await journal.Once(Stopped, "its snapshot was taken while it was online");
        if (((stopProblem is "" ? null : stopProblem) ?? await FindEarlyEnd() ?? await pause.StartApplications()) is { } obstacle)
        {
            return obstacle;
        }

        var expected = await ListExpectedChecks(before);
        var problem = await checker.WaitForRestart(expected, UntilStarted);
        if (problem is null && await ListBlocked() is not [])
        {
            // A service that misses its network may give up a few seconds after its start, which must not count against the update.
            problem = await checker.WaitForRestart(expected, UntilStarted, waitsUntilSteady: true);
        }

        return problem is null ? null : $"it isn't healthy without its network ({PlainText.Of(problem, 400)})";
    }

    private void Watch()
    {
        progress.Steps(new(["The guest is isolated, so its clients can't reach it"], 0));
        logins = new(new(plan.UpdateGroup!), checker.Clock, finding => journal.Once(Login, finding));
        var left = journal.EndedAt(FilterName)!.Value + Limit - checker.Clock.GetUtcNow();
        expiry = checker.Clock.CreateTimer(_ => ShowEnd(), null, left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private void LimitSnapshot() =>
        impatience ??= checker.Clock.CreateTimer(_ => _ = End("its snapshot took too long"), null, UntilSnapshot, Timeout.InfiniteTimeSpan);

    private void StopWatching()
    {
        impatience?.Dispose();
        expiry?.Dispose();
        logins?.Dispose();
    }

    private void ShowEnd()
    {
        checker.IsIsolated = false;
        progress.Steps(new(["The guest is no longer isolated"], 0));
    }

    private async Task<NetworkFilter?> FindFilter() =>
        journal.Has(FilterName) ? new(guest.Node.Host, checker.Clock, await journal.Once(FilterName, string.Empty)) : null;

    private async Task<string[]> ListBlocked() => await FindFilter() is { } filter ? await filter.ListBlocked() : [];

    // The old version's connections must not be taken for the new one's.
    private async Task<string[]> ListBlockedBefore() =>
        (await journal.Once("isolation-blocked-before", async () => string.Join('\n', await ListBlocked()))).Split('\n');

    private async Task<string?> FindEarlyEnd()
    {
        if (journal.Has(Ended))
        {
            return await journal.Once(Ended, string.Empty);
        }

        var isIntact = await FindFilter() is { } filter && await filter.IsIntact();
        return isIntact ? null : $"its filter ended early or reached its limit of {Limit.TotalMinutes} minutes";
    }

    // A reboot gives the guest a new network namespace, while the filter lives on in the old one. The first call notes the present boot.
    private async Task<string?> FindReboot()
    {
        var first = (await guest.Process()).First;
        var boot = $"{guest.Node.Host.BootId()} {first?.Pid} {first?.StartTime}";
        return await journal.Once(Boot, boot) == boot ? null : "the guest was stopped or rebooted";
    }

    private async Task<string?> FindLogin() =>
        journal.Has(Login) ? await journal.Once(Login, string.Empty) : await logins!.FindBypass(guest.Node.Stopping);
}
