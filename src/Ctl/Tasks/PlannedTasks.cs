using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>Installations that start later: <c>install --at</c>, <c>task --planned</c>, and <c>task ID</c> for one of them.</summary>
internal static class PlannedTasks
{
    private const string Path = "api/patches/batches";

    private static readonly Column[] Columns =
    [
        new("starts", row => row["start_at"]) { Words = StartOf },
        new("task", row => WhatOf(row)),
        new("machines", row => row["total"]),
        Column.Of("id") with { IsId = true },
    ];

    /// <summary>Asks, and gives the server an installation with a start.</summary>
    public static async Task<int> Plan(Invocation call, JsonObject order, IReadOnlyList<Machine> machines, Moment start)
    {
        var names = Sentences.Some([.. machines.Select(machine => machine.Name)]);
        if (!Consent.IsGiven(call.Parsed, $"On {start.InWords()}, install the updates that are pending then on {names}?"))
        {
            return ExitCodes.Failed;
        }

        var batch = (await call.Post("api/patches", order)).AsObject();
        var nameOf = machines.ToDictionary(machine => machine.Id, machine => machine.Name);
        var targets = batch["targets"]!.AsArray().Select(target => Seen(target!, nameOf)).ToArray();
        var listing = Listing.For(call.Parsed);
        if (!listing.Write(batch))
        {
            listing.Write(Columns, [batch], null);
            TaskSeen.Explain(listing, targets);
            listing.Say($"It starts on {start.InWords()}. To cancel it: nannyctl task {batch["id"]} --cancel");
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
            return (await call.Get<JsonObject[]>($"{Path}/planned")).Select(batch => Listing.Plain(batch["id"])!);
        }
        catch (CtlFailure failure) when (failure.IsNotFound)
        {
            return []; // a server of an earlier release plans nothing
        }
    }

    public static async Task<bool> IsPlanned(Invocation call, string id) => (await Ids(call)).Contains(id);

    /// <summary>Shows or cancels one.</summary>
    public static async Task<int> One(Invocation call, string id, bool cancel)
    {
        var batch = cancel ? (await call.Post($"{Path}/{id}/cancel")).AsObject() : await call.Get<JsonObject>($"{Path}/{id}");
        var listing = Listing.For(call.Parsed);
        if (!listing.Write(batch))
        {
            listing.Write(Columns, [batch], null);
            listing.Say(cancel ? "It is cancelled." : "It has not started yet.");
        }

        return ExitCodes.Done;
    }

    private static string WhatOf(JsonObject batch) => new TaskSeen(new()
    {
        ["kind"] = "patch",
        ["mode"] = batch["mode"]?.DeepClone(),
        ["source"] = batch["source"]?.DeepClone(),
        ["rehearse"] = batch["rehearse"]?.DeepClone(),
        ["download"] = batch["download"]?.DeepClone(),
    }).What;

    private static string StartOf(JsonObject batch) => Times.Exact(Times.Read(batch["start_at"])!.Value, TimeForm.Minute);

    private static TaskSeen Seen(JsonNode target, Dictionary<string, string> names)
    {
        var id = Listing.Plain(target["agent_id"])!;
        return TaskSeen.Refused(id, names.GetValueOrDefault(id, id), target["refusal"], Listing.Plain(target["status"])!);
    }
}
