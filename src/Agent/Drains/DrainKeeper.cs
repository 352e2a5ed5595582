using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Drains;

/// <summary>
/// Records what a rolling update changes on this node, and undoes it when the server does not come back to do so. The server may well
/// depend on a guest that the drain has stopped.
/// </summary>
internal sealed partial class DrainKeeper(PveNode node, JobJournal jobs, ILogger logger) : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BetweenSweeps = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LateBy = TimeSpan.FromMinutes(30);

    private readonly DrainJournal journal = new(node.Host);
    private readonly SemaphoreSlim sweeping = new(1);
    private int runningSteps;

    private GuestRestarter Guests => new(node, journal);

    /// <summary>Records the change that a job is about to make with a command.</summary>
    public async Task Record(Job job, IReadOnlyList<string> command)
    {
        if (job is PowerGuest { On: false } power && await Guests.FindRunning(power.Vmid) is { } guest)
        {
            Change(job, record => record.Add([guest]));
        }
        else if (job is SetMaintenance { On: true } maintenance && maintenance.Node == node.Name)
        {
            Change(job, record => record with { Maintenance = true, Reboot = null });
        }
        else if (job is SetCephFlag { On: true } flag)
        {
            // The command leaves out the OSDs that have the owner's flag.
            var flagged = flag.Osds?.Intersect(command) ?? [DrainSeen.WholeCluster];
            Change(job, record => record with { NoOut = [.. record.NoOut.Union(flagged)] });
        }
    }

    /// <summary>Records a reboot with the guests that go down for it.</summary>
    public void RecordReboot(RebootHost job, IReadOnlyList<StoppedGuest> guests) =>
        Change(job, record => record.Add(guests) with { Reboot = job.Id });

    /// <summary>Makes the undoing due now, because the server's data has gone back. A drain for manual work stays.</summary>
    public void Abandon() =>
        journal.Change(record => record.UndoAt is null ? record : record with { UndoAt = node.Clock.GetUtcNow(), IsAbandoned = true });

    /// <summary>Runs a job. Nothing is undone during a step of a drain, and each step moves the deadline.</summary>
    public async Task Around(Job job, Func<Task> run)
    {
        if (job is not (PowerGuest or MigrateGuest or SetMaintenance or SetCephFlag or RestartCeph or RebootHost { Plan: not null }))
        {
            await run();
            return;
        }

        Interlocked.Increment(ref runningSteps);
        try
        {
            await sweeping.WaitAsync(node.Stopping);
            sweeping.Release();
            await run();
            await Try(() => AfterStep(job));
        }
        finally
        {
            Interlocked.Decrement(ref runningSteps);
        }
    }

    /// <summary>Sweeps until the agent stops, with or without a server.</summary>
    public async Task Run()
    {
        var lastSweep = DateTimeOffset.MinValue;
        while (!node.Stopping.IsCancellationRequested)
        {
            // The first pause lets the jobs of the journal resume.
            await Task.Delay(Tick, node.Clock, node.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Try(async () =>
            {
                var (record, now) = (journal.Read(), node.Clock.GetUtcNow());
                var hasJustExpired = record.UndoAt <= now && lastSweep < record.UndoAt;
                if (!record.IsEmpty() && (hasJustExpired || (now - lastSweep).Duration() >= BetweenSweeps))
                {
                    lastSweep = now;
                    await Sweep();
                }
            });
        }
    }

    /// <summary>Forgets what somebody else has undone, and undoes the rest once the deadline has passed.</summary>
    public async Task Sweep()
    {
        await sweeping.WaitAsync(node.Stopping);
        try
        {
            if (Volatile.Read(ref runningSteps) > 0)
            {
                return;
            }

            // One part that fails must not keep the guests down.
            var isOverdue = journal.Read().UndoAt <= node.Clock.GetUtcNow();
            await Try(() => SweepMaintenance(isOverdue));
            await Try(() => SweepGuests(isOverdue));
            await Try(() => SweepNoOut(isOverdue));
        }
        finally
        {
            sweeping.Release();
        }
    }

    public void Dispose() => sweeping.Dispose();

    // Also moves the deadline. What is left of an earlier drain for manual work belongs to the administrator by now.
    private void Change(Job job, Func<DrainRecord, DrainRecord> change) => journal.Change(record =>
    {
        var isOwners = record.UndoAt is null && record.Campaign != job.Campaign;
        var isAbandoned = record.IsAbandoned && record.Campaign == job.Campaign;
        return change(isOwners ? DrainRecord.Empty : record) with
        {
            Campaign = job.Campaign,
            IsAbandoned = isAbandoned,
            UndoAt = job.UndoAfterSeconds is { } seconds ? node.Clock.GetUtcNow().AddSeconds(isAbandoned ? 0 : seconds) : null,
        };
    });

    private async Task AfterStep(Job job)
    {
        Change(job, record => record);
        if (job is SetMaintenance { On: false })
        {
            await SweepMaintenance(isOverdue: false);
        }
        else if (job is SetCephFlag { On: false })
        {
            await SweepNoOut(isOverdue: false);
        }
        else if (job is PowerGuest { On: true } start)
        {
            await Guests.ForgetStarted();

            // The server starts the guests of the next order when it hears that this one has started.
            var delay = (await new PveGuest(node, start.Vmid).Placement()).Conf?.StartupDelay ?? 0;
            await Task.Delay(TimeSpan.FromSeconds(Math.Min(delay, job.TimeoutSeconds / 2)), node.Clock, node.Stopping);
        }
    }

    private async Task SweepMaintenance(bool isOverdue)
    {
        var record = journal.Read();
        if (!record.Maintenance)
        {
            return;
        }

        var ending = new SetMaintenance(default, 60, node.Name, On: false);
        var look = await new MaintenanceCommand(node.Host, node.Reads, node.Clock, ending).Look(node.Stopping);
        if (look.Command is { } command && isOverdue && MayGuestsReturn(record))
        {
            await Undo(command);
        }
        else if (look.AsAsked is not true)
        {
            return;
        }

        journal.Change(now => now with { Maintenance = false });
    }

    // A node that has failed its health checks gets no guests. One that came back very late has had a visit from an administrator, who
    // may have put it into maintenance mode again.
    private bool MayGuestsReturn(DrainRecord record)
    {
        if (record.Reboot is not { } reboot)
        {
            return true;
        }

        return jobs.Find(reboot) is { End: { Code: not JobCode.UnhealthyAfterReboot } end, Started: { } started } entry
            && end.CompletedAt - started.At < TimeSpan.FromSeconds(entry.Received.Job.TimeoutSeconds) + LateBy;
    }

    private async Task SweepGuests(bool isOverdue)
    {
        if (isOverdue)
        {
            // HA would try in vain to move its guests away from a node in maintenance mode.
            Guests.MarkDue(includingHa: !journal.Read().Maintenance);
        }

        if (await Guests.StartDue() is { } problem)
        {
            LogNotUndone(problem);
        }
    }

    private async Task SweepNoOut(bool isOverdue)
    {
        foreach (var wholeCluster in journal.Read().NoOut.Select(name => name is DrainSeen.WholeCluster).Distinct().ToArray())
        {
            string[] names = [.. journal.Read().NoOut.Where(name => name is DrainSeen.WholeCluster == wholeCluster)];
            var removal = new SetCephFlag(default, 60, SetCephFlag.Allowed, On: false) { Osds = names };
            IHostCommand flag = wholeCluster ? new CephFlagCommand(node.Host, removal) : new OsdFlagCommand(node.Host, removal);
            var look = await flag.Look(node.Stopping);
            if (look.Command is { } command && isOverdue && await AreOsdsUp(wholeCluster ? null : names))
            {
                await Undo(command);
            }
            else if (look.AsAsked is not true)
            {
                continue;
            }

            journal.Change(record => record with { NoOut = [.. record.NoOut.Except(names)] });
        }
    }

    // Without the flag, Ceph would move the data of an OSD that is down.
    private async Task<bool> AreOsdsUp(IEnumerable<string>? osds)
    {
        var ceph = new CephClient(new(node.Host));
        osds ??= (await ceph.Daemons(node.Stopping))[node.Name.Value].Where(CephDaemon.IsOsd);
        var map = await ceph.OsdMap(node.Stopping);
        return osds.All(name => map.Osds.GetValueOrDefault(name) is not { IsUp: false });
    }

    private async Task Undo(IReadOnlyList<string> command)
    {
        var shown = string.Join(' ', command);
        LogUndoing(shown);
        PveNode.OutputOf(await node.Try([.. command], BetweenSweeps));
    }

    private async Task Try(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException) when (node.Stopping.IsCancellationRequested)
        {
            // The next agent goes on from the record.
        }
        catch (Exception e) when (e is StepException or IOException or UnauthorizedAccessException)
        {
            LogNotUndone(e.Message);
        }
    }

    [LoggerMessage(2071, LogLevel.Warning, "The rolling update has not continued in time, so the agent undoes its drain: {Command}",
        EventName = "DrainUndoing")]
    private partial void LogUndoing(string command);

    [LoggerMessage(2072, LogLevel.Warning, "A rolling update's drain is not undone yet: {Reason}", EventName = "DrainNotUndone")]
    private partial void LogNotUndone(string reason);
}
