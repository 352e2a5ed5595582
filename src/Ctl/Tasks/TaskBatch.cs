using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;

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
        var batch = await server.Post<BatchView>(path, order, cancellation);
        return new(server, batch.Value.Id, names);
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
        for (var polls = 0; polls < MostPolls && targets.Any(target => target is { View.Status: "waiting", Why: null }); polls++)
        {
            await Task.Delay(PollEvery, TimeProvider.System, cancellation);
            targets = await Targets(cancellation);
        }

        return await WithOperations(targets, cancellation);
    }

    /// <summary>Reads how each target stands now.</summary>
    public async Task<IReadOnlyList<TaskSeen>> Targets(CancellationToken cancellation)
    {
        var batch = await server.Get<BatchView>($"api/patches/batches/{id}", cancellation);
        return [.. batch.Each(view => view.Targets).Select(Named)];
    }

    private async Task<IReadOnlyList<TaskSeen>> TargetsWithSteps(CancellationToken cancellation)
    {
        var targets = await Targets(cancellation);
        var running = targets.Index().Where(target => target.Item is { IsOver: false, Id: not null }).Take(MostWithSteps).ToArray();
        var withSteps = targets.ToArray();
        foreach (var (place, target) in running)
        {
            var steps = (await server.Get<TaskView>($"api/patches/{target.Id}", cancellation))[task => task.Steps];
            withSteps[place] = new(new Body<TaskView>(target.Answer.Document) { [task => task.Steps] = steps?.DeepClone() });
        }

        return withSteps;
    }

    private TaskSeen Named(Answer<BatchTargetView> target)
    {
        var row = TaskSeen.RowOf(target, names);
        row[task => task.OperationId] = target.Value.OperationId;
        if (target.Value.Source is { } source)
        {
            new Body<PatchView>(row)[patch => patch.Source] = source;
        }

        if (target.Value.WaitingFor is { } reason)
        {
            row[task => task.WaitingFor] = reason;
        }

        return new(row);
    }

    // One list for all of them, and not a request for each.
    private async Task<IReadOnlyList<TaskSeen>> WithOperations(IReadOnlyList<TaskSeen> targets, CancellationToken cancellation)
    {
        var operations = TaskSeen.ById(await server.ListAll<TaskView>($"api/patches?batch={id}", cancellation));
        return [.. targets.Select(target => operations.GetValueOrDefault(target.Id ?? string.Empty, target))];
    }
}
