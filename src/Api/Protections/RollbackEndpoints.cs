using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Protections;

/// <summary>Rolling a guest back by hand.</summary>
internal static class RollbackEndpoints
{
    private const int UpdatesRead = 400;

    // The person has agreed to lose the guest's work until now, not until its host is back.
    private static readonly TimeSpan Within = TimeSpan.FromMinutes(15);

    public static void MapRollbacks(this IEndpointRouteBuilder routes)
    {
        var api = routes.MapGroup("/api").WithTags("Protection");
        api.MapGet("/agents/{id}/restore-points", Points).Needs(Powers.View).WithName("ListRestorePoints")
            .WithSummary("List the snapshots and backups that a guest can go back to, newest first, with what each would undo.");
        api.MapPost("/rollbacks", Start).Needs(Powers.Operate).WithName("StartRollback")
            .WithSummary("Roll a guest back to a snapshot, or restore a backup as a new guest that takes its place.");
        api.MapGet("/rollbacks", List).Needs(Powers.View).WithName("ListRollbacks")
            .WithSummary("List rollbacks, newest first, 100 a page. The total is in X-Total-Count.")
            .Produces<IEnumerable<OperationView>>().ProducesValidationProblem();
    }

    internal static async Task<Results<Ok<RestorePointView[]>, ProblemHttpResult>> Points(
        [Description("The guest, by its id or any short form of it.")] string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.ResolveGuest(id, who);
        return target is null ? problem! : TypedResults.Ok((await PointsOf(target, grains)).Select(View).ToArray());

        RestorePointView View(WayBack way) => RestorePointView.Of(way, target.Guest!, clock.GetUtcNow());
    }

    internal static async Task<Results<Accepted<OperationView>, ValidationProblem, ProblemHttpResult>> Start(
        JsonBody<RollbackRequest> body, Requester who, IGrainFactory grains, OperationLog log, TimeProvider clock)
    {
        if (body.Value is not { AgentId: { Length: > 0 } named, To: { Length: > 0 } to })
        {
            var field = string.IsNullOrEmpty(body.Value.AgentId) ? "agent_id" : "to";
            return Problems.Invalid(new Dictionary<string, string[]> { [field] = ["Name the guest, and one of its restore points."] });
        }

        var (target, problem) = await grains.ResolveGuest(named.Trim(), who);
        if (target is not { Guest: { } guest })
        {
            return problem!;
        }

        var way = (await PointsOf(target, grains)).FirstOrDefault(one => one.Point.Name == to.Trim());
        if ((await Obstacle(target, way, grains)).ToResult() is { } refused)
        {
            return refused;
        }

        var (now, isOutside) = (clock.GetUtcNow(), guest is { Type: GuestType.Qemu, AgentlessVm: false });
        var before = way!.Update?.Evidence?.Before;
        var order = new ProtectionOrder(way.Update?.Protection ?? new(), who.Name)
        {
            Address = guest.IpAddress,
            FromOutside = isOutside,
            Before = [.. (before ?? []).Where(probe => !isOutside || probe.Problem is not null)],
        };
        var job = new RollBackGuest(PatchStart.NewId(now), PatchRequest.MaxSeconds, guest.Vmid, way.Point.Name);
        var entry = OperationTarget.Of(target).Value!.Protect(job with { Protection = order, StartBy = now + Within }, now);
        try
        {
            var queued = await log.Queue(entry with { Hold = RollbackHolds.Of(entry.Operation, way.Undone, [], now) });
            return queued.IsRefused
                ? queued.Refusal.ToResult()!
                : TypedResults.Accepted($"/api/operations/{job.Id}", OperationView.Of(queued.Value, null));
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure))
        {
            return TypedResults.Problem(Problems.UnknownOutcome(job.Id, "/api/operations"));
        }
    }

    internal static async Task<IResult> List(
        [AsParameters] OperationListRequest query, HttpContext http, Requester who, IGrainFactory grains)
    {
        var (page, errors) = await query.Answer(OperationKind.Rollback, http, who, grains);
        return page is null ? Problems.Invalid(errors) : TypedResults.Ok(page.Operations.Select(one => OperationView.Of(one, null)));
    }

    private static async Task<Refusal?> Obstacle(Target target, WayBack? way, IGrainFactory grains)
    {
        var (operations, inside) = (grains.GetGrain<IOperationsGrain>(0), await grains.Inside(target));
        var query = new OperationQuery(
            OperationKind.Rollback, 0, 1)
        { Target = target.Id, Statuses = [OperationStatus.Pending, OperationStatus.Running] };
        var unended = await operations.List(query);
        var updates = await operations.List(query with { Kind = OperationKind.Patch, Mode = PatchMode.Apply, Target = inside.Id });
        return GuestMachine.Deleted(target.Guest!) ?? way switch
        {
            null => new("no-restore-point", $"to: {target.Guest!.Name} has no such snapshot or backup. List its restore points."),
            { Point.Obstacle: { } obstacle } => new(JobCode.RollbackFailed, $"{obstacle}."),
            _ when target.Node.Status is NodeStatus.Offline => new("agent-offline", $"The agent of {target.Node.Name} is not connected."),
            _ when unended.Operations is [var other] => new("rollback-under-way", $"Rollback {other.Id} has not ended yet."),
            _ when updates.Operations is [{ CancelRequested: false } update] =>
                new("update-under-way", $"Update {update.Id} has not ended. Wait for it, or cancel it."),
            _ when RestorePoint.UpdateOf(way.Point.Name) is null && inside.Machine is not null
                && inside.Node.Host?.SmbiosUuid != target.Guest!.Seen.SmbiosUuid =>
                new(JobCode.RollbackFailed, "Its agent is linked by hand, and would stay with the old VM. Restore it in Proxmox VE."),
            _ => null,
        };
    }

    private static async Task<WayBack[]> PointsOf(Target target, IGrainFactory grains)
    {
        var query =
            new OperationQuery(OperationKind.Patch, 0, UpdatesRead) { Target = (await grains.Inside(target)).Id, Mode = PatchMode.Apply };
        var operations = grains.GetGrain<IOperationsGrain>(0);
        var rollbacks = await operations.List(new(OperationKind.Rollback, 0, 1) { Target = target.Id });
        return WayBack.All(target.Guest!.Seen, (await operations.List(query)).Operations, rollbacks.Operations);
    }
}

/// <summary>What <c>POST /api/rollbacks</c> takes.</summary>
/// <param name="AgentId">The guest, by its id or any short form of it.</param>
/// <param name="To">The name of one of its restore points.</param>
internal sealed record RollbackRequest([property: Required] string? AgentId = null, [property: Required] string? To = null) : IAudited
{
    string? IAudited.AuditTarget => AgentId;
}
