using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests.Support;

/// <summary>What an administrator asks of a fleet, by the grain calls that the API makes for it.</summary>
internal static class Orders
{
    public static async Task Add(this InProcessFleet fleet, Group group)
    {
        Assert.Null(await fleet.Grains.GetGrain<IGroupsGrain>(0).Put(group));
        await fleet.Settle();
    }

    /// <summary>A schedule that installs updates on all guests each midnight, unless it is changed before it is added.</summary>
    public static Schedule Nightly(this InProcessFleet fleet, string name = "nightly") => new()
    {
        Id = fleet.NewId(),
        Name = name,
        Action = ScheduleAction.PatchGuests,
        Patch = new(PatchMode.Apply, [], "admin"),
        When = "daily 00:00",
        TimeZone = "UTC",
        Length = TimeSpan.FromHours(4),
        OwnerId = "admin",
        ChangedAt = fleet.Now,
    };

    public static async Task<Schedule> Add(this InProcessFleet fleet, Schedule schedule)
    {
        Assert.Null(await fleet.Grains.Book().Put(schedule));
        await fleet.Grains.RunsOf(schedule).Tick(InProcessFleet.Administrator);
        await fleet.Settle();
        return schedule;
    }

    public static DateTimeOffset NextWindow(this InProcessFleet fleet, Schedule schedule) => schedule.WindowsAfter(fleet.Now).First().Start;

    public static async Task<ScheduleRun> RunNow(this InProcessFleet fleet, Schedule schedule, RunStatus? until = null)
    {
        await fleet.Pass(InProcessFleet.Step); // runs are told apart by their start
        var run = await fleet.Grains.RunsOf(schedule).RunNow(InProcessFleet.Administrator);
        Assert.Null(run.Refusal);
        return await fleet.Run(schedule, run.Value!.Start, until);
    }

    /// <summary>Waits until the run of a window has a status, or else has ended.</summary>
    public static async Task<ScheduleRun> Run(this InProcessFleet fleet, Schedule schedule, DateTimeOffset window, RunStatus? until = null)
    {
        var runs = await fleet.Until(() => fleet.Grains.RunsOf(schedule).Runs(20), all => all.Any(IsWanted), $"the run of {window:u}");
        return (await fleet.Grains.RunsOf(schedule).Find(runs.First(IsWanted).Id))!;

        bool IsWanted(RunSummary run) => run.Start == window && (until is null ? run.EndedAt is not null : run.Status == until);
    }

    /// <summary>Starts a batch for the guests that are chosen; without a choice, for all.</summary>
    public static async Task<JobId> StartBatch(
        this InProcessFleet fleet, PatchMode mode, Func<GuestView, bool>? isChosen = null, DateTimeOffset? startAt = null)
    {
        var targets =
            from cluster in (await fleet.Grains.ReadTopology(ClusterScope.All)).Clusters
            from node in cluster.Nodes
            from guest in node.Guests!
            where isChosen is null || isChosen(guest)
            select new BatchTarget(fleet.NewId(), guest.Id, cluster.Id, guest.Vmid, null, BatchStep.Waiting, null);
        var id = fleet.NewId();
        var order = new PatchOrder(mode, [], "admin") { StartAt = startAt };
        var batch = new BatchState { Id = id, Order = order, CreatedAt = fleet.Now, Targets = [.. targets] };
        Assert.NotEmpty(batch.Targets);
        await fleet.Grains.GetGrain<IBatchGrain>(id.Value).Start(batch);
        await fleet.Settle();
        return id;
    }

    /// <summary>The same, to its end.</summary>
    public static async Task Batch(this InProcessFleet fleet, PatchMode mode, Func<GuestView, bool>? isChosen = null) =>
        await fleet.BatchEnd(await fleet.StartBatch(mode, isChosen));

    public static Task BatchEnd(this InProcessFleet fleet, JobId batch) =>
        fleet.Until(fleet.Grains.GetGrain<IBatchGrain>(batch.Value).Get, progress => progress!.IsDone, "a batch to end");

    /// <summary>Finds the one machine that a name or id means.</summary>
    public static async Task<Target> Machine(this InProcessFleet fleet, string name)
    {
        var found = await fleet.Grains.Find(name, ClusterScope.All);
        Assert.True(found.Count is 1, $"{found.Count} machines are called {name}.");
        return found[0];
    }

    /// <summary>Asks for the update of one machine.</summary>
    public static async Task<JobId> Install(this InProcessFleet fleet, string name)
    {
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var order = new PatchOrder(PatchMode.Apply, [], "admin");
        var machine = await fleet.Machine(name);
        var entry = await fleet.Grains.PreparePatch(settings, fleet.NewId(), machine, order, fleet.Now);
        var dependencies = fleet.Services.GetRequiredService<DependencyCache>();
        var queued = await fleet.Grains.QueueInTurn(entry.Value!, order, machine, dependencies);
        await fleet.Settle();
        return queued.Value!.Id;
    }

    /// <summary>Waits for the end of an operation.</summary>
    public static async Task<OperationRecord> End(this InProcessFleet fleet, JobId operation) => (await fleet.Until(
        fleet.Grains.GetGrain<IOperationGrain>(operation.Value).Get, known => known?.CompletedAt is not null, "an operation to end"))!;

    /// <summary>Holds a package on a machine.</summary>
    public static async Task Hold(this InProcessFleet fleet, string name, string package)
    {
        var machine = await fleet.Machine(name);
        var added = await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).Add(new()
        {
            Id = ExceptionId.Parse(fleet.NewId().Value),
            Target = ExceptionTarget.Of(machine.Cluster, machine.Guest?.Vmid, machine.Node.Name),
            AgentId = machine.Id,
            PackageNames = [package],
            CreatedBy = "admin",
            CreatedAt = fleet.Now,
        });
        Assert.Null(added.Refusal);
        await fleet.Settle();
    }

    /// <summary>Switches the search for alerts on, and waits until it has seen all clusters as they are now.</summary>
    public static Task SearchForAlerts(this InProcessFleet fleet)
    {
        var began = fleet.Now;
        fleet.Watches = true;
        return fleet.Until(fleet.Grains.GetGrain<IWatchGrain>(0).Status, search => search.SucceededAt >= began, "a whole search");
    }

    /// <summary>Waits until this many alerts of a kind are open.</summary>
    public static Task<Alert[]> OpenAlerts(this InProcessFleet fleet, string kind, int count = 1)
    {
        return fleet.Until(Open, alerts => alerts.Length == count, $"{count} alerts of kind {kind}");

        async Task<Alert[]> Open()
        {
            var page = await fleet.Grains.GetGrain<IAlertsGrain>(0).List(new(null, 0, 10_000) { IsOpen = true });
            return [.. page.Items.Where(alert => alert.Kind == kind)];
        }
    }

    /// <summary>Each target of a run, with the code of what kept it from succeeding.</summary>
    public static string[] Ends(this ScheduleRun run) => [.. run.Targets.Select(target => $"{target.Name} {target.Reason?.Code}".TrimEnd())];
}
