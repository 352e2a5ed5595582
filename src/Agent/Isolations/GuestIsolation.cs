using System.Text.Json;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// Keeps a guest's clients out from before its snapshot until its update is judged, and knows whether that has held. The filter lives only
/// as long as this object, so a restarted agent finds the isolation broken.
/// </summary>
internal sealed class GuestIsolation(PveGuest guest, PatchJob job, HealthChecker checker, JobSteps journal, JobProgress progress)
    : IAsyncDisposable
{
    /// <summary>The longest isolation.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    // The pre-update command and the snapshot may have to wait, which is not worth an outage.
    private static readonly TimeSpan UntilInstallation = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan UntilRestarted = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan UntilUnplugged = TimeSpan.FromSeconds(30);

    private const string Begun = "isolation-begun";
    private const string Verdict = "isolation-verdict";
    private const int RestartSeconds = 300;

    private NetworkFilter? filter;
    private ContainerNetwork? network;
    private IReadOnlyList<string> interfaces = [];
    private LoginWatch? logins;
    private ITimer? impatience;
    private ITimer? expiry;
    private FirstProcess? firstProcess;
    private string[] blockedBefore = [];
    private string whyLifted = "the agent was restarted";

    /// <summary>What the task reports; null unless the isolation was considered.</summary>
    public IsolationReport? Report { get; private set; }

    /// <summary>True when the update runs, or ran, behind the filter.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>True when this agent or an earlier one may have restarted the services.</summary>
    public bool MayHaveRestarted => journal.Has("isolation-restart");

    /// <summary>Says why the guest has to be updated live; null when it can be isolated.</summary>
    public async Task<string?> FindObstacle(IReadOnlyList<ProbeResult> before)
    {
        var obstacle = (await Plan(before)).Obstacle;
        Report = obstacle is null ? null : new() { Obstacle = obstacle };
        return obstacle;
    }

    /// <summary>Records a reason of the caller's for a live update.</summary>
    /// <param name="obstacle">Null when no update runs at all.</param>
    public void Forgo(string? obstacle) => Report = obstacle is null ? null : new() { Obstacle = obstacle };

    /// <summary>Isolates the guest, and restarts its applications. If they aren't healthy then, it lets the clients back in.</summary>
    public async Task Begin(IReadOnlyList<ProbeResult> before)
    {
        var plan = await Plan(before);
        var wasCutOff = journal.Has(Begun);
        if (wasCutOff)
        {
            Lift(whyLifted);
        }

        await journal.Once(Begun, string.Empty);
        var obstacle = await journal.Once(
            "isolation-baseline",
            async () => wasCutOff ? "the agent was restarted while isolating it" : await TryBegin(plan, before) ?? "");
        HasBegun = obstacle is "";
        Report = new() { Obstacle = HasBegun ? null : obstacle };
        if (!HasBegun)
        {
            await End();
        }
        else if (filter is not null)
        {
            impatience = checker.Clock.CreateTimer(
                _ => Lift("its snapshot took too long"), null, UntilInstallation, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Restarts the applications once more, after they have not come up in isolation.</summary>
    public async Task RestartAgain(IReadOnlyList<ProbeResult> before)
    {
        var plan = await Plan(before);
        await journal.Once("isolation-restart-again", async () => await Restart(plan) ?? "");
    }

    /// <summary>Notes which connections the old version has tried, so that they aren't taken for the new one's.</summary>
    public async Task BeginInstallation()
    {
        impatience?.Dispose();
        checker.IsIsolated = await FindEarlyEnd() is null;
        blockedBefore = await ListBlocked();
    }

    /// <summary>Notes the connections that were blocked since the installation began.</summary>
    public async Task NoteBlocked()
    {
        var lines = await journal.Once(
            "isolation-blocked",
            async () => string.Join('\n', (await ListBlocked()).Except(blockedBefore).Take(IsolationReport.MaxBlocked)));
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

    /// <summary>Says why a client may have reached the running guest by now; null if none can have.</summary>
    public async Task<string?> FindBreach()
    {
        if (filter is null)
        {
            return whyLifted;
        }

        try
        {
            return await FindReboot() ?? await FindLogin() ?? await FindEarlyEnd();
        }
        catch (StepException failure)
        {
            return $"the guest could not be inspected ({PlainText.Of(failure.Message, 300)})";
        }
    }

    /// <summary>The same for a guest that has just been stopped, whose sockets can send until its interfaces are gone.</summary>
    public async Task<string?> FindBreachAfterStop()
    {
        try
        {
            var isUnplugged = await guest.Node.Until(async () => !await network!.HasAny(guest.Node, interfaces), UntilUnplugged);
            return isUnplugged ? await FindEarlyEnd() : "its network interface was still there after it had been stopped";
        }
        catch (StepException failure)
        {
            return $"its network could not be inspected ({PlainText.Of(failure.Message, 300)})";
        }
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

    /// <summary>Lets the clients back in. Idempotent.</summary>
    public async Task End(string why = "clients were let back in")
    {
        impatience?.Dispose();
        expiry?.Dispose();
        logins?.Dispose();
        network?.Dispose();
        if (filter is { } installed)
        {
            Lift(why);
            filter = null;
            await installed.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync() => await End();

    private void Lift(string why)
    {
        whyLifted = why;
        checker.IsIsolated = false;
        filter?.Lift();
        Show("The guest is no longer isolated");
    }

    private void Show(string state) => progress.Steps(new([state], 0));

    private async Task<IsolationPlan> Plan(IReadOnlyList<ProbeResult> before)
    {
        var json = await journal.Once("isolation-plan", async () =>
            JsonSerializer.Serialize(await new IsolationSurvey(guest, job, checker).Run(before), AgentJson.Default.IsolationPlan));
        return JsonSerializer.Deserialize(json, AgentJson.Default.IsolationPlan)!;
    }

    private async Task<string?> TryBegin(IsolationPlan plan, IReadOnlyList<ProbeResult> before)
    {
        try
        {
            firstProcess = (await guest.Process()).First ?? throw new StepException("it does not run");
            var group = new ControlGroup(plan.UpdateGroup!);
            interfaces = plan.Interfaces;
            network = ContainerNetwork.Open(guest.Vmid, firstProcess.Pid);
            filter = await NetworkFilter.Install(guest.Node.Host, FilterRules.ForContainer(interfaces, group), network, Limit);
            Show("The guest is isolated, so its clients can't reach it");
            logins = new(group, checker.Clock);
            whyLifted = $"it ended early or reached its limit of {Limit.TotalMinutes} minutes";
            expiry = checker.Clock.CreateTimer(_ => Lift(whyLifted), null, Limit, Timeout.InfiniteTimeSpan);
        }
        catch (StepException failure)
        {
            return $"the filter could not be installed ({failure.Message})";
        }

        await journal.Once("isolation-restart", string.Empty);
        var problem = await Restart(plan) ?? await checker.WaitForRestart(before, UntilRestarted);
        if (problem is null && await ListBlocked() is not [])
        {
            // A service that misses its network may give up a few seconds after its start, which must not count against the update.
            problem = await checker.WaitForRestart(before, UntilRestarted, waitsUntilSteady: true);
        }

        return problem is null ? null : $"it isn't healthy without its network ({PlainText.Of(problem, 400)})";
    }

    private async Task<string?> Restart(IsolationPlan plan)
    {
        try
        {
            var facts = await checker.Observer.ReadFacts(HealthScripts.RestartApplications(plan.Restarts), RestartSeconds);
            return facts.Has("@failed") ? "a service did not restart" : null;
        }
        catch (StepException failure)
        {
            return failure.Message;
        }
    }

    private async Task<string[]> ListBlocked() => filter is null ? [] : await filter.ListBlocked() ?? [];

    private async Task<string?> FindEarlyEnd() => filter is not null && await filter.IsIntact() ? null : whyLifted;

    // A reboot gives the guest a new network namespace, while the filter lives on in the old one.
    private async Task<string?> FindReboot() => (await guest.Process()).First == firstProcess ? null : "the guest was stopped or rebooted";

    private async Task<string?> FindLogin()
    {
        var terminals = (await checker.Observer.ReadFacts(HealthScripts.ObserveTerminals(), seconds: 60)).FindNames("@terminal");
        if (terminals.FirstOrDefault() is { } terminal)
        {
            return $"somebody has used its terminal {PlainText.Of(terminal, 40)}";
        }

        return await logins!.FindBypass(guest.Node.Stopping);
    }
}
