using System.ComponentModel;
using System.Text.Json;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Protections;

/// <summary>The protection of all guests, of a group, or of one guest.</summary>
internal static class ProtectionEndpoints
{
    private const string Scoped = "default, group:NAME, or a guest by its id or any short form of it.";

    public static void MapProtections(this IEndpointRouteBuilder routes)
    {
        var protections = routes.MapGroup("/api/protections").WithTags("Protection");
        protections.MapGet("/", List).Needs(Powers.View).WithName("ListProtections")
            .WithSummary("List the scopes that have a protection.");
        protections.MapGet("/{scope}", Get).Needs(Powers.View).WithName("GetProtection")
            .WithSummary("Get a scope's protection; for a guest also what holds for it, and why it can't be snapshotted.");
        protections.MapPut("/{scope}", Put).Needs(Powers.Operate).WithName("PutProtection")
            .WithSummary("Set a scope's protection. Only an administrator adds a probe that runs a command.");
        protections.MapDelete("/{scope}", Remove).Needs(Powers.Operate).WithName("DeleteProtection")
            .WithSummary("Remove a scope's protection, so that the wider scopes hold.");
    }

    internal static async Task<Ok<ProtectionView[]>> List(Requester who, IGrainFactory grains) => TypedResults.Ok(await Task.WhenAll(
        (await grains.GetGrain<IGroupsGrain>(0).All()).Protections
            .Where(one => Targets.ClusterOf(one.Key) is not { } cluster || who.Sight.Sees(cluster))
            .OrderBy(one => Targets.ClusterOf(one.Key) is not null).ThenBy(one => one.Key, StringComparer.Ordinal)
            .Select(async one => new ProtectionView(one.Key, await NameOf(one.Key, grains), one.Value))));

    internal static async Task<Results<Ok<ProtectionView>, ProblemHttpResult>> Get(
        [Description(Scoped)] string scope, Requester who, IGrainFactory grains)
    {
        var (view, problem) = await Find(scope, who, grains);
        return problem is null ? TypedResults.Ok(view) : problem;
    }

    internal static async Task<Results<Ok<ProtectionView>, ValidationProblem, ProblemHttpResult>> Put(
        [Description(Scoped)] string scope, JsonBody<Protection> body, Requester who, IGrainFactory grains, AuditNote note)
    {
        note.Detail = JsonSerializer.Serialize(body.Value, ProtocolJson.Default.Protection);
        if (body.Value.Problem() is var (field, cure))
        {
            return Problems.Invalid(new Dictionary<string, string[]> { [field] = [cure] });
        }

        return await Store(scope, body.Value, who, grains) is { } problem
            ? problem
            : TypedResults.Ok((await Find(scope, who, grains)).View);
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(
        [Description(Scoped)] string scope, Requester who, IGrainFactory grains) =>
        await Store(scope, null, who, grains) is { } problem ? problem : TypedResults.NoContent();

    /// <summary>Finds a guest; for the agent inside a VM, the VM.</summary>
    internal static async Task<(Target? Guest, ProblemHttpResult? Problem)> ResolveGuest(
        this IGrainFactory grains, string id, Requester who) =>
        await grains.Resolve(id, who) switch
        {
            ({ Machine.Vm: { } vm }, _) => await grains.Resolve(vm.Guest, who),
            ({ Guest: null }, _) => (null, new Refusal("not-a-guest", $"{id} is no container or VM, so it has no snapshots.").ToResult()),
            var found => found,
        };

    /// <summary>Merges the scopes of a guest.</summary>
    internal static async Task<Protection> ProtectionOf(this IGrainFactory grains, Target guest)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        return ProtectionScopes.Of(all.Protections, guest.Id, await grains.GroupsOf(all.Rules, await grains.Inside(guest)));
    }

    private static async Task<ProblemHttpResult?> Store(string scope, Protection? protection, Requester who, IGrainFactory grains)
    {
        var (known, problem) = await Find(scope, who, grains);
        if (known is null)
        {
            return problem;
        }

        var addsCommand = protection?.Probes?.Except(known.Spec.Probes ?? []).Any(probe => probe.Command is not null) is true;
        ClusterId[] clusters = Targets.ClusterOf(known.Scope) is { } cluster ? [cluster] : [];
        return (addsCommand ? who with { Needed = Powers.Administer } : who).Refused(clusters)
            ?? (await grains.GetGrain<IGroupsGrain>(0).Protect(known.Scope, protection)).ToResult();
    }

    private static async Task<(ProtectionView? View, ProblemHttpResult? Problem)> Find(string scope, Requester who, IGrainFactory grains)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        var own = new ProtectionView(scope, scope, all.Protections.GetValueOrDefault(scope) ?? new());
        if (scope.StartsWith(ProtectionScopes.Group, StringComparison.Ordinal) && scope[ProtectionScopes.Group.Length..] is var group)
        {
            return all.Rules.Find(group) is null ? (null, TypedResults.Problem(Problems.NotFound("group", group))) : (own, null);
        }

        var (target, problem) = scope is ProtectionScopes.Default ? default : await grains.ResolveGuest(scope, who);
        if (target is not { Guest: { } guest })
        {
            // The scope of a guest that is gone can still be removed.
            var isLeft = all.Protections.ContainsKey(scope) && Targets.ClusterOf(scope) is { } cluster && who.Sight.Sees(cluster);
            return problem is null || isLeft ? (own, null) : (null, problem);
        }

        var spec = all.Protections.GetValueOrDefault(guest.Id) ?? new();
        return (new(guest.Id, guest.Name, spec, await grains.ProtectionOf(target), guest.Seen.NoSnapshot), null);
    }

    private static async Task<string> NameOf(string scope, IGrainFactory grains) =>
        Targets.ClusterOf(scope) is not null && await grains.Find(scope, Sight.All) is [{ Guest: { } guest }] ? guest.Name : scope;
}

/// <summary>A scope's protection as shown.</summary>
/// <param name="Scope"><c>default</c>, <c>group:NAME</c>, or a guest's id.</param>
/// <param name="Name">The guest's name, else the scope.</param>
/// <param name="Spec">Its own fields, as <c>PUT</c> takes them.</param>
/// <param name="Effective">Of one guest: the fields of all its scopes.</param>
/// <param name="NoSnapshot">Of one guest: why it can't be snapshotted; null when nothing is known against that.</param>
public sealed record ProtectionView(string Scope, string Name, Protection Spec, Protection? Effective = null, string? NoSnapshot = null);
