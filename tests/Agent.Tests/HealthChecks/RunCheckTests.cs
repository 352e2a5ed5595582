using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.HealthChecks;

/// <summary>A guest whose service fails because of its database in another guest.</summary>
public sealed class RunCheckTests
{
    private static readonly Provider Database = new(new(101), "db") { WasChanged = true, IsBackend = true };
    private static readonly string Failed = UpgradeHost.Unit("dovecot", "failed");

    [Theory]
    [InlineData(true, true, false, 1, "restarted dovecot, which had stopped working after db had been changed")]
    [InlineData(true, false, false, 1, "It depends on db, which this run has changed. Restarting dovecot did not help.")]
    [InlineData(false, true, false, 0, "It depends on db, which this run has changed.")]
    [InlineData(true, true, true, 0, "It depends on db, which is failing its health checks, so fix that first.")]
    [InlineData(false, true, true, 0, "It depends on db, which is failing its health checks, so fix that first.")]
    public async Task After_a_run_a_broken_service_is_restarted_once_if_that_is_allowed_and_can_help(
        bool isAllowed, bool doesHelp, bool isProviderDown, int restarts, string message)
    {
        await using var host = await UpgradeHost.Start();
        var clock = host.Storage.Clock;
        clock.Hurried = true;
        var order = host.Job.Protection!;
        var before = await new HealthChecker(host.Files.Host, host.Storage.Guest, order, clock, default).CheckBefore();
        host.Files.Write("units-12", Failed);
        host.Files.Write("logs", "connection refused\n");
        host.Files.Write("on-repair", doesHelp ? "cp $root/units-13 $root/units-12" : ":");
        var look = new LaterLook([], IsUnhealthy: false) { IsAfterRun = true, Repair = isAllowed ? new([]) : null };
        order = order with { Before = before, Look = look, Providers = [Database with { IsFailing = isProviderDown }] };
        var job = new LookAgain(host.Job.Id, 600, new(100), host.Job.Id) { Protection = order };
        var entry = new JobJournal(host.Files.Host, clock).Add(job);

        // The second run stands for an agent that was restarted just before the end.
        using var handler = new ProtectionHandler(host.Files.Host, host.Storage.Node, null!, null!, clock);
        await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), default);
        await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), default);

        var end = entry.End!;
        var isRepaired = restarts is 1 && doesHelp;
        Assert.Equal(restarts, host.Trace.Split(", ").Count(step => step is "repair dovecot"));
        Assert.Equal(isRepaired ? null : JobCode.UnhealthyAfterRun, end.Code);
        Assert.Equal(isRepaired ? ["unit dovecot.service"] : [], end.Evidence!.Watched ?? []);
        Assert.Equal(isAllowed && isProviderDown, end.Evidence.Repair?.IsPostponed is true);
        Assert.EndsWith(message, end.Detail ?? end.Warning);
        Assert.Equal(["connection refused"], File.ReadLines(entry.Log));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_update_is_neither_rolled_back_nor_blamed_while_a_provider_is_being_changed(bool isChanging)
    {
        await using var host = await UpgradeHost.Start();
        host.Files.Write("units-13", UpgradeHost.Unit("dovecot", "failed", "new"));
        var order = host.Job.Protection! with { Providers = [Database with { IsChanging = isChanging }] };

        var evidence = (await host.Run(host.Job with { Protection = order })).Evidence!;

        Assert.Equal((!isChanging, !isChanging), (evidence.RolledBack, evidence.BlamesUpdate()));
        Assert.Equal(isChanging ? "it depends on db, which was being changed at the same time" : null, evidence.NoRollback);
    }

    [Fact]
    public void A_provider_counts_as_changed_only_since_the_dependents_last_check()
    {
        var clock = new Support.SettableClock();
        var activity = new GuestActivity(clock);
        var work = new TaskCompletionSource();
        _ = activity.Change(new(101), () => work.Task);
        activity.NoteBaseline(new(100), [], clock.GetUtcNow(), startsRun: false);
        Assert.True(activity.WasChangedSinceCheck(new(101), new(100)));

        var finished = new GuestActivity(clock);
        _ = finished.Change(new(101), () => Task.CompletedTask);
        clock.Advance(TimeSpan.FromSeconds(1));
        finished.NoteBaseline(new(100), [], clock.GetUtcNow(), startsRun: false);
        Assert.False(finished.WasChangedSinceCheck(new(101), new(100)));

        clock.Advance(TimeSpan.FromSeconds(1));
        _ = finished.Change(new(101), () => Task.CompletedTask);
        Assert.True(finished.WasChangedSinceCheck(new(101), new(100)));
    }
}
