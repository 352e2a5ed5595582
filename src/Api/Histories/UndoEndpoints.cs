using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Protections;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Histories;

/// <summary>Says how one update can be undone. The routes of reverts and rollbacks carry it out.</summary>
internal static class UndoEndpoints
{
    private const int ChangesRead = 500;
    private const int MostNamed = 5;

    public static void MapUndo(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/api/agents/{id}/undo", Get).Needs(Permissions.View).WithTags("Protection").WithName("GetUndo")
            .WithSummary("Get the ways to undo an update, each with what it would lose or what stands in its way.");

    internal static async Task<Results<Ok<UndoView>, ProblemHttpResult>> Get(
        [Description("The guest, host or machine, by its id or any short form of it.")] string id,
        [Description("The update's ID from History, or its beginning. Without it, the newest update.")] string? update,
        Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.Resolve(id, who);
        if (target is null)
        {
            return problem!;
        }

        var machine = await grains.Inside(target);
        var query = new HistoryQuery(ChangesRead) { Parts = [new(machine.Id)] };
        var changes = (await grains.GetGrain<IOperationsGrain>(0).ListHistory(query)).Operations;
        var named = update?.Trim() ?? string.Empty;
        var updates = changes.Where(task => task.Id.Value.StartsWith(named, StringComparison.OrdinalIgnoreCase))
            .Where(IsOrWasUpdate).Take(named is "" ? 1 : 2).ToArray();
        if (updates is not [var chosen])
        {
            var cause = named is "" ? "This machine has no update to undo." : "update: It must name one update in this machine's History.";
            return new Refusal(Reverts.NotRevertible, cause).ToResult()!;
        }

        var now = clock.GetUtcNow();
        var choices = new UndoChoices(chosen, FollowUpProbes.LedgerOf(machine));
        List<UndoWay> ways = [DescribeRevert(chosen, choices.FindRevert(await grains.ListRevertOptions(machine, now)), machine)];
        var guest = target.Machine?.Vm is null ? target : (await grains.ResolveGuest(id, who)).Guest;
        if (guest?.Guest is not null)
        {
            var points = await grains.RollbackOptions(guest);
            ways.Add(DescribeRollback("rollback", choices.FindRestorePoint(points, isBackup: false)));
            ways.Add(DescribeRollback("restore", choices.FindRestorePoint(points, isBackup: true)));

            UndoWay DescribeRollback(string method, Outcome<RollbackOption> found)
            {
                var obstacle = found.Refusal ?? found.Value!.Obstacle(guest, machine) ?? RefuseIfWatchOnly(guest);
                if (obstacle is not null)
                {
                    return new(method, Wording.Capital(obstacle.Message));
                }

                var point = RestorePointViews.Of(found.Value!, points, guest.Guest, now);
                var otherUpdates = found.Value!.Undone.Where(task => task.Id != chosen.Id);
                var others = otherUpdates.SelectMany(HistoryTasks.ListNames).Distinct().ToArray();
                var also = others is [] ? null : $" It also undoes other updates: {Wording.FirstOf(others, MostNamed)}.";
                return new(method, null) { Effect = point.Warning + also, RestorePoint = point };
            }
        }

        var entry = HistoryWords.Describe(chosen);
        var text = entry.Packages is [] ? entry.Text : Digests.Shorten(HistoryWords.DescribeUpdate(entry.Packages));
        return TypedResults.Ok(new UndoView(entry.Id, entry.At, text, ways));
    }

    // Passing over an update that was repaired would offer the good one before it.
    private static bool IsOrWasUpdate(OperationRecord task) =>
        HistoryWords.Describe(task).IsUpdate || (task.Work is not WorkKind.Revert && JobCode.IsRepair(task.Failure?.Code));

    private static UndoWay DescribeRevert(OperationRecord update, Outcome<RevertOption> found, Target machine)
    {
        var replaced = machine.Guest is null ? null : GuestMachine.Replaced(machine.Guest);
        if ((replaced ?? found.Refusal ?? RefuseIfWatchOnly(machine)) is { } obstacle)
        {
            return new("revert", obstacle.Message);
        }

        var revert = RevertEndpoints.Describe(found.Value!);
        var effect = "The packages get their previous versions back, together with any that must match them, and are held until newer "
            + "versions appear. Their services may be restarted. No data is lost. "
            + "The revert is refused if the update may have migrated data.";
        var installed = HistoryWords.Describe(update).Packages.Select(package => package.Name);
        if (installed.Except(revert.Packages.Select(package => package.Name)).ToArray() is [_, ..] staying)
        {
            effect += $" These stay, because they are new, have changed since or were not saved: {Wording.FirstOf(staying, MostNamed)}.";
        }

        if (update.Evidence?.Repair?.Obstacle is { } refusal)
        {
            effect += $" The automatic repair did not revert it: {refusal}";
        }

        return new("revert", null) { Effect = effect, Revert = revert };
    }

    private static Refusal? RefuseIfWatchOnly(Target machine) => machine.Node.WatchesOnly
        ? new("watch-only", $"Its agent is set to watch only. To end that, run: {WatchOnly.EndLine}")
        : null;
}
