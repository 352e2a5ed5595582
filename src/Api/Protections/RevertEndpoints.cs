using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Protections;

/// <summary>The repairs that a machine has, and reverting an update by hand.</summary>
internal static class RevertEndpoints
{
    private const string Named = "The guest, host or machine, by its id or any short form of it.";

    public static void MapReverts(this IEndpointRouteBuilder routes)
    {
        var agent = routes.MapGroup("/api/agents/{id}").WithTags("Protection");
        agent.MapGet("/repairs", Get).Needs(Permissions.View).WithName("GetRepairs")
            .WithSummary("Get how a machine is repaired after a bad update, and which of its updates can be reverted now.");
        agent.MapPost("/revert", Start).Needs(Permissions.Operate).WithName("StartRevert")
            .WithSummary("Revert packages of an update to their previous versions, and hold them. Data is left alone.");
    }

    internal static async Task<Results<Ok<RepairsView>, ProblemHttpResult>> Get(
        [Description(Named)] string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.Resolve(id, who);
        if (target is null)
        {
            return problem!;
        }

        var machine = await grains.Inside(target);
        var guest = target.Guest is null ? null : target;
        if (target.Machine?.Vm is not null)
        {
            (guest, _) = await grains.ResolveGuest(id, who);
        }

        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        var policy = ProtectionScopes.Of(all.Protections, (guest ?? machine).Id, await grains.GroupsOf(all.Rules, machine));
        var holdsServer = await grains.HoldsServer(machine);
        if (holdsServer)
        {
            policy = policy with { Rollback = RollbackRule.Never };
        }

        var options = await grains.ListRevertOptions(machine, clock.GetUtcNow());
        return TypedResults.Ok(new RepairsView(RepairSteps.List(machine, guest, policy), Array.ConvertAll(options, Describe))
        {
            Isolation = machine.IsHost ? null : await grains.DescribeIsolation(machine, policy, holdsServer),
        });
    }

    internal static async Task<Results<Accepted<OperationView>, ValidationProblem, ProblemHttpResult>> Start(
        [Description(Named)] string id, JsonBody<RevertRequest> body, Requester who, IGrainFactory grains, PatchSettings settings,
        OperationLog log, TimeProvider clock)
    {
        var request = body.Value;
        if (request.Packages is { } names && (names.Count is 0 or > PackagePattern.MaxCount || !names.All(PackagePattern.IsName)))
        {
            var fix = $"Name 1 to {PackagePattern.MaxCount} packages without wildcards, or leave this out to revert the whole update.";
            return Problems.Invalid(new Dictionary<string, string[]> { ["packages"] = [fix] });
        }

        var (target, problem) = await grains.Resolve(id, who);
        if (target is null)
        {
            return problem!;
        }

        var now = clock.GetUtcNow();
        var machine = await grains.Inside(target);
        var option = RevertOption.Choose(await grains.ListRevertOptions(machine, now), request.Update?.Trim(), request.Packages);
        if (option.IsRefused && await IsUndone(grains, machine, request.Update))
        {
            return UndoChoices.RefuseUndone().ToResult()!;
        }

        if ((option.Refusal ?? await grains.RefusedByOlderRelease("A revert")) is { } refusal)
        {
            return refusal.ToResult()!;
        }

        // A VM with its own agent is rolled back by its host, so the two tasks would never meet in one outbox.
        var guest = target.Machine?.Vm is null ? target : (await grains.ResolveGuest(id, who)).Guest;
        if (guest?.Guest is not null && await grains.RefuseDuringRollback(guest.Id) is { } rollback)
        {
            return rollback.ToResult()!;
        }

        var campaign = machine.IsHost ? await grains.GetGrain<IClusterPatchOrchestrator>(machine.Cluster.Value).Get() : null;
        if (campaign is { IsOver: false, Status: not CampaignStatus.Halted })
        {
            const string Running = "A rolling update of this cluster is running. Let it end or cancel it, then revert.";
            return new Refusal("campaign-running", Running).ToResult()!;
        }

        var packages = option.Value!.Select(request.Packages, request.Force is true);
        var obstacle = packages.Refusal
            ?? (campaign is null ? null : await grains.RefuseRevert(machine.Cluster, machine.Node.Name, campaign, clock));
        if (obstacle is not null)
        {
            return obstacle.ToResult()!;
        }

        var order = new RevertOrder(option.Value.Update.Id) { Packages = packages.Value, Force = request.Force is true };
        var entry = await grains.PrepareRevert(settings, PatchStart.NewId(now), machine, option.Value, order, who.Name, now);
        return await RollbackEndpoints.Queue(entry, log);
    }

    internal static RevertibleUpdateView Describe(RevertOption option) => new(
        option.Update.Id.Value, option.Update.CompletedAt ?? option.Update.CreatedAt, option.Until,
        [
            .. option.Packages.Select(
                package => new RevertiblePackageView(package.Name, package.To, package.From!) { Risk = option.FindRisk(package) }),
        ]);

    private static async Task<bool> IsUndone(IGrainFactory grains, Target machine, string? update)
    {
        if (!JobId.TryParse(update, null, out var id) || await grains.GetGrain<IOperationGrain>(id.Value).Get() is not { } task)
        {
            return false;
        }

        return task.Target == machine.Id && new UndoChoices(task, FollowUpProbes.LedgerOf(machine)).IsUndone;
    }
}
