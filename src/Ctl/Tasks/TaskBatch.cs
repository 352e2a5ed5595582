using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>A batch of checks or installations that a command has started.</summary>
/// <param name="server">The server.</param>
/// <param name="id">The batch.</param>
/// <param name="names">The name of each machine, by its id.</param>
internal sealed class TaskBatch(NannyServer server, string id, IReadOnlyDictionary<string, string> names)
{
    // A host with a full outbox takes its targets later, and nobody said to wait for that.
    private const int MostPolls = 40;
    private const int MostWithSteps = 10;
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    public string Id => id;

    public static Task<TaskBatch> Start(
        NannyServer server, JsonObject order, IReadOnlyDictionary<string, string> names, CancellationToken cancellation) =>
        Start(server, "api/patches", order, names, cancellation);

    public static async Task<TaskBatch> Start(
        NannyServer server, string path, JsonObject order, IReadOnlyDictionary<string, string> names, CancellationToken cancellation)
    {
        var batch = await server.Post<JsonObject>(path, order, cancellation);
        return new(server, Listing.Plain(batch["id"])!, names);
    }

    /// <summary>Waits for all targets, and gives what came of each.</summary>
    public async Task<IReadOnlyList<TaskSeen>> ToItsEnd(
        TaskWait progress, string what, CancellationToken cancellation, bool withSteps = false)
    {
        var ended = await progress.ForAll(what, () => withSteps ? TargetsWithSteps(cancellation) : Targets(cancellation), cancellation);
        return await WithOperations(ended, cancellation);
    }

    /// <summary>Waits until each target has its operation, is refused, or waits for a group.</summary>
    public async Task<IReadOnlyList<TaskSeen>> UntilBegun(CancellationToken cancellation)
    {
        var targets = await Targets(cancellation);
        for (var polls = 0; polls < MostPolls && targets.Any(target => target is { Status: "waiting", Why: null }); polls++)
        {
            await Task.Delay(PollEvery, TimeProvider.System, cancellation);
            targets = await Targets(cancellation);
        }

        return await WithOperations(targets, cancellation);
    }

    /// <summary>Reads how each target stands now.</summary>
    public async Task<IReadOnlyList<TaskSeen>> Targets(CancellationToken cancellation)
    {
        var batch = await server.Get<JsonObject>($"api/patches/batches/{id}", cancellation);
        return [.. batch["targets"]!.AsArray().Select(target => Named(target!.AsObject()))];
    }

    private async Task<IReadOnlyList<TaskSeen>> TargetsWithSteps(CancellationToken cancellation)
    {
        var targets = await Targets(cancellation);
        foreach (var target in targets.Where(target => target is { IsOver: false, Id: not null }).Take(MostWithSteps))
        {
            target.Row["steps"] = (await server.Get<JsonObject>($"api/patches/{target.Id}", cancellation))["steps"]?.DeepClone();
        }

        return targets;
    }

    private TaskSeen Named(JsonObject target)
    {
        var machine = Listing.Plain(target["agent_id"])!;
        var task =
            TaskSeen.Refused(machine, names.GetValueOrDefault(machine, machine), target["refusal"], Listing.Plain(target["status"])!);
        task.Row["operation_id"] = target["operation_id"]?.DeepClone();
        if (target["source"] is { } source)
        {
            task.Row["source"] = source.DeepClone();
        }

        if (target["waiting_for"] is { } reason)
        {
            task.Row["waiting_for"] = reason.DeepClone();
        }

        return task;
    }

    // One list for all of them, and not a request for each.
    private async Task<IReadOnlyList<TaskSeen>> WithOperations(IReadOnlyList<TaskSeen> targets, CancellationToken cancellation)
    {
        var operations = TaskSeen.ById(await server.GetAll<JsonObject>($"api/patches?batch={id}", cancellation));
        return [.. targets.Select(target => operations.GetValueOrDefault(target.Id ?? string.Empty, target))];
    }
}
