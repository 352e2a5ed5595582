using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Protections;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Histories;

/// <summary>What has changed, on one machine or on all.</summary>
internal static class HistoryEndpoints
{
    private const int UsualPageSize = 50;
    private const int LargestPage = 500;
    private const int LongestSearch = 200;
    private const int RollbacksRead = 500;

    public static void MapHistory(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/api/history", List).Needs(Permissions.View).WithTags("Patches").WithName("ListHistory")
            .WithSummary("List updates, repairs and reboots, newest first. Checks and runs with nothing to do are left out.");

    internal static async Task<Results<Ok<HistoryEntry[]>, ValidationProblem, ProblemHttpResult>> List(
        [FromQuery(Name = "agent_id"), Description("One machine, including the guests that it was restored from.")] string? machine,
        [Description("A part of the name of a package, image or application.")] string? package,
        [Description("The earliest time, or how far back, such as 7d.")] string? since,
        [Description("For the next page: the ID of the last entry.")] string? before,
        [FromQuery(Name = "per_page"), Description("1 to 500; 50 without it.")] string? pageSize,
        Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var errors = new Dictionary<string, string[]>();
        var query = new HistoryQuery(errors.Number("per_page", pageSize, 1, LargestPage) ?? UsualPageSize)
        {
            Clusters = who.ClusterScope.Ids(),
            Package = string.IsNullOrWhiteSpace(package) ? null : package.Trim(),
            Since = errors.TimeBack("since", since, clock.GetUtcNow()),
            Before = string.IsNullOrEmpty(before) ? null : before,
        };
        errors.Check("package", query.Package is not { Length: > LongestSearch }, $"It may have {LongestSearch} characters at most.");
        errors.Check("before", query.Before is null || JobId.TryParse(query.Before, null, out _), "It must be the ID of an entry.");
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        Target? target = null;
        if (!string.IsNullOrWhiteSpace(machine))
        {
            (target, var problem) = await grains.Resolve(machine.Trim(), who);
            if (target is null)
            {
                return problem!;
            }

            query = query with { Parts = await ListParts(target, who, grains) };
        }

        var page = await grains.GetGrain<IOperationsGrain>(0).ListHistory(query);
        return TypedResults.Ok(page.Operations.Select(task => Describe(task, target, query.Package)).ToArray());
    }

    private static HistoryEntry Describe(OperationRecord task, Target? machine, string? search)
    {
        var entry = HistoryWords.Describe(task, search);

        // The guest that this one was restored from is only a spare now.
        if (machine?.Guest is not null && task.Vmid is not null && task.Target != machine.Id)
        {
            return entry with { IsUpdate = false };
        }

        return machine is { IsHost: false } && task.IsOfHost ? entry with { Text = $"Node {task.Name}: {entry.Text}" } : entry;
    }

    private static async Task<HistoryPart[]> ListParts(Target target, Requester who, IGrainFactory grains)
    {
        var guest = target.Machine?.Vm is null ? target : (await grains.ResolveGuest(target.Id, who)).Guest;
        if (guest?.Guest is null)
        {
            return [new(target.Id)];
        }

        var query = new OperationQuery(OperationKind.Rollback, 0, RollbacksRead)
        {
            Cluster = guest.Cluster.Value,
            Statuses = [OperationStatus.Succeeded],
        };
        var rollbacks = await grains.GetGrain<IOperationsGrain>(0).List(query);
        List<HistoryPart> parts = [.. HistoryPart.FollowRestores(guest.Id, rollbacks.Operations)];
        if (await grains.Inside(guest) is { Machine: not null } inside)
        {
            parts.Add(new(inside.Id));
        }

        // A standalone node shuts its guests down itself, so they have no task of their own for that.
        if (guest.Node is { Agent: { } node } && (await grains.ReadView(guest.Cluster)).Nodes.Count is 1)
        {
            parts.Add(new(node.Value) { Work = WorkKind.Reboot });
        }

        return [.. parts];
    }
}
