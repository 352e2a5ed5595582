using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>Installations that start later: <c>install --at</c>, <c>task --planned</c>, and <c>task ID</c> for one of them.</summary>
internal static class PlannedTasks
{
    private const string Path = "api/patches/batches";

    // A whole batch has these fields too.
    private static Column<PlannedBatch>[] Columns =>
    [
        new("starts", row => row.StartAt) { Words = row => Times.Exact(row.Value.StartAt, TimeForm.Minute) },
        new("task") { Value = row => ReleasedTaskNames.Of(new(row.As<TaskView>())) },
        new("machines", row => row.Total),
        new("id", row => row.Id) { IsId = true },
    ];

    /// <summary>Asks, and gives the server an installation with a start.</summary>
    public static async Task<int> Plan(Invocation call, JsonObject order, IReadOnlyList<Machine> machines, Moment start)
    {
        var names = Sentences.Some([.. machines.Select(machine => machine.Name)]);
        if (!Consent.IsGiven(call.Parsed, $"On {start.InWords()}, install the updates that are pending then on {names}?"))
        {
            return ExitCodes.Failed;
        }

        var batch = await call.Post<BatchView>("api/patches", order);
        var nameOf = machines.ToDictionary(machine => machine.Id, machine => machine.Name);
        var targets = batch.Each(view => view.Targets).Select(target => new TaskSeen(TaskSeen.RowOf(target, nameOf))).ToArray();
        var listing = Listing.For(call.Parsed);
        if (!listing.Write(batch))
        {
            listing.Write(Columns, [batch.As<PlannedBatch>()], null);
            TaskSeen.Explain(listing, targets);
            listing.Say($"It starts on {start.InWords()}. To cancel it: nannyctl task {batch.Value.Id} --cancel");
        }

        return TaskSeen.ExitCode(targets, target => target.Trouble is null);
    }

    public static async Task<int> List(Invocation call)
    {
        await call.List($"{Path}/planned", Columns, "No installation is planned. Schedules are listed by: nannyctl schedule");
        return ExitCodes.Done;
    }

    public static async Task<IEnumerable<string>> Ids(Invocation call)
    {
        try
        {
            return (await call.List<PlannedBatch>($"{Path}/planned")).Select(batch => batch.Value.Id.Value);
        }
        catch (CtlFailure failure) when (failure.IsNotFound)
        {
            return []; // a server of an earlier release plans nothing
        }
    }

    public static async Task<bool> IsPlanned(Invocation call, string id) => (await Ids(call)).Contains(id);

    /// <summary>Shows or cancels one whose start time has passed, and whose tasks have ids of their own. Null for any other id.</summary>
    public static async Task<int?> TryShowStarted(Invocation call, string id, bool cancel)
    {
        var path = $"{Path}/{Uri.EscapeDataString(id)}";
        Answer<BatchView> batch;
        try
        {
            batch = await call.Get<BatchView>(path);
        }
        catch (CtlFailure failure) when (failure.IsNotFound)
        {
            return null;
        }

        // The batch of a single request has the id of its task.
        if (batch.Value.StartAt is null)
        {
            return null;
        }

        batch = cancel ? await call.Post<BatchView>($"{path}/cancel") : batch;
        var listing = Listing.For(call.Parsed);
        if (!listing.Write(batch))
        {
            listing.Write(Columns, [batch.As<PlannedBatch>()], null);
            listing.Say(cancel ? "What has not ended is cancelled." : "Its start time has passed. To list its tasks: nannyctl task");
        }

        return ExitCodes.Done;
    }

    /// <summary>Shows or cancels one.</summary>
    public static async Task<int> One(Invocation call, string id, bool cancel)
    {
        var batch = cancel ? await call.Post<BatchView>($"{Path}/{id}/cancel") : await call.Get<BatchView>($"{Path}/{id}");
        var listing = Listing.For(call.Parsed);
        if (!listing.Write(batch))
        {
            listing.Write(Columns, [batch.As<PlannedBatch>()], null);
            listing.Say(cancel ? "It is cancelled." : "It has not started yet.");
        }

        return ExitCodes.Done;
    }
}
