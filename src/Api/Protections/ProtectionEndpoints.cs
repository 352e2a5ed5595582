using System.ComponentModel;
using System.Text.Json;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Protections;

/// <summary>The protection of all guests, of a group, or of one guest.</summary>
internal static class ProtectionEndpoints
{
    private const string Scoped = "default, group:NAME, or a guest by its id or any short form of it.";

    public static void MapProtections(this IEndpointRouteBuilder routes)
    {
        var protections = routes.MapGroup("/api/protections").WithTags("Protection");
        protections.MapGet("/", List).Needs(Permissions.View).WithName("ListProtections")
            .WithSummary("List the scopes that have a protection.");
        protections.MapGet("/{scope}", Get).Needs(Permissions.View).WithName("GetProtection")
            .WithSummary("Get a scope's protection, and its guests that can't have it. For a guest, also get the protection in effect.");
        protections.MapGet("/{scope}/preview", Preview).Needs(Permissions.View).WithName("PreviewProtection")
            .WithSummary("List the guests of a scope that could not have their protection with another method. It changes nothing.");
        protections.MapPut("/{scope}", Put).Needs(Permissions.Operate).WithName("PutProtection")
            .WithSummary("Set a scope's protection. Only an administrator adds a health check that runs a command.");
        protections.MapDelete("/{scope}", Remove).Needs(Permissions.Operate).WithName("DeleteProtection")
            .WithSummary("Remove a scope's protection, so that it inherits from the wider scopes.");
    }

    internal static async Task<Ok<ProtectionView[]>> List(Requester who, IGrainFactory grains)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        var seen = all.Protections
            .Where(scope => Targets.ClusterOf(scope.Key) is not { } cluster || who.ClusterScope.Sees(cluster))
            .WidestFirst();
        var views = seen.Select(async scope => new ProtectionView(scope.Key, await grains.NameOfScope(scope.Key), scope.Value));
        return TypedResults.Ok(await Task.WhenAll(views));
    }

    internal static async Task<Results<Ok<ProtectionView>, ProblemHttpResult>> Get(
        [Description(Scoped)] string scope, Requester who, IGrainFactory grains)
    {
        var (view, problem) = await Find(scope, await Stored(grains), who, grains);
        if (problem is not null)
        {
            return problem;
        }

        return TypedResults.Ok(await WithGaps(view!, who, grains));
    }

    internal static async Task<Results<Ok<ProtectionView>, ValidationProblem, ProblemHttpResult>> Preview(
        [Description(Scoped)] string scope,
        [Description("none, snapshot, backup or snapshot-or-backup. Without it the scope inherits.")] string? method,
        [Description("required or if-possible. Without it the scope inherits.")] string? need,
        Requester who, IGrainFactory grains)
    {
        var errors = new Dictionary<string, string[]>();
        var triedMethod = Word<ProtectionMethod>(errors, "method", method, "none, snapshot, backup or snapshot-or-backup");
        var triedNeed = Word<ProtectionNeed>(errors, "need", need, "required or if-possible");
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var all = await Stored(grains);
        var (view, problem) = await Find(scope, all, who, grains);
        if (view is null)
        {
            return problem!;
        }

        var tried = new ProtectionView(view.Scope, view.Name, view.Spec with { Method = triedMethod, Need = triedNeed });
        all = all with { Protections = new Dictionary<string, Protection>(all.Protections) { [tried.Scope] = tried.Spec } };
        return TypedResults.Ok(tried with { Unprotected = OfScope(await grains.ReadGaps(all, who), tried.Scope) });
    }

    internal static async Task<Results<Ok<ProtectionView>, ValidationProblem, ProblemHttpResult>> Put(
        [Description(Scoped)] string scope, JsonBody<Protection> body, Requester who, IGrainFactory grains, AuditNote note,
        AnswerNotice notice)
    {
        var stored = await Stored(grains);
        var (before, problem) = await Find(scope, stored, who, grains);
        body.KeepUnnamed(before?.Spec, notice);
        note.Detail = IAudited.WithDigests(JsonSerializer.Serialize(body.Value, ProtocolJson.Default.Protection));
        if (body.Value.Problem() is var (field, cure))
        {
            return Problems.Invalid(new Dictionary<string, string[]> { [field] = [cure] });
        }

        var errors = new Dictionary<string, string[]>();
        problem ??= stored.JudgeProtection(before!.Scope, body.Value, who, errors).Problem;
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        problem ??= (await grains.RefusedByOlderRelease(body.Value)).ToResult();
        problem ??= (await grains.GetGrain<IGroupsGrain>(0).Protect(before!.Scope, body.Value)).ToResult();
        if (problem is not null)
        {
            return problem;
        }

        var (view, _) = await Find(scope, await Stored(grains), who, grains);
        return TypedResults.Ok(view is null ? null : await WithGaps(view, who, grains));
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(
        [Description(Scoped)] string scope, Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        var stored = await Stored(grains);
        var (known, problem) = await Find(scope, stored, who, grains);
        problem ??= stored.JudgeProtection(known!.Scope, null, who, errors: []).Problem
            ?? (await grains.GetGrain<IGroupsGrain>(0).Protect(known.Scope, null)).ToResult();
        if (problem is not null)
        {
            return problem;
        }

        if (known is not null && !stored.Protections.ContainsKey(known.Scope))
        {
            notice.NothingChanged($"{known.Name} has no protection of its own.");
        }

        return TypedResults.NoContent();
    }

    /// <summary>Finds a guest; for the agent inside a VM, the VM.</summary>
    internal static async Task<(Target? Guest, ProblemHttpResult? Problem)> ResolveGuest(
        this IGrainFactory grains, string id, Requester who)
    {
        var (target, problem) = await grains.Resolve(id, who);
        if (target is { Machine.Vm: { } vm })
        {
            return await grains.Resolve(vm.Guest, who);
        }

        if (target is { Guest: null })
        {
            return (null, new Refusal("not-a-guest", $"{id} is not a container or VM, so it has no snapshots.").ToResult());
        }

        return (target, problem);
    }

    /// <summary>Merges the scopes of a guest.</summary>
    internal static async Task<Protection> ProtectionOf(this IGrainFactory grains, Target guest)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        var inside = await grains.Inside(guest);
        var groups = await grains.GroupsOf(all.Rules, inside);
        var never = ProtectionScopes.NeverRestarted(all.Protections, guest, groups);
        var merged = GuestAgents.WithSnapshot(ProtectionScopes.Of(all.Protections, guest.Id, groups), guest.Guest, guest.Node);
        return merged with
        {
            NeverRestart = never is [] ? null : never,
            BlockBadVersions = ProtectionScopes.ResolveSwitch(all.Protections, guest, groups, protection => protection.BlockBadVersions),
            HoldBlacklisted = ProtectionScopes.ResolveSwitch(all.Protections, guest, groups, protection => protection.HoldBlacklisted),
        };
    }

    /// <summary>Judges a scope's protection whose own fields are right, or with null its removal. Of no use if there are errors.</summary>
    internal static Judged<GroupsState> JudgeProtection(
        this GroupsState stored, string scope, Protection? protection, Requester who, Dictionary<string, string[]> errors)
    {
        if (protection is not null && ProtectionSums.Problem(stored.Protections, scope, protection) is var (list, limit))
        {
            errors[list] = [limit];
        }

        var addedProbes = protection?.Probes?.Except(stored.Protections.GetValueOrDefault(scope)?.Probes ?? []);
        if (addedProbes is not null && addedProbes.Any(probe => probe.Command is not null))
        {
            who = who with { Needed = Permissions.Administer };
        }

        var forbidden = Targets.ClusterOf(scope) is { } cluster ? who.Refused(cluster) : who.Refused([]);
        if (forbidden is not null)
        {
            return forbidden;
        }

        return stored.WithProtection(scope, protection);
    }

    private static Task<GroupsState> Stored(IGrainFactory grains) => grains.GetGrain<IGroupsGrain>(0).All();

    private static async Task<(ProtectionView? View, ProblemHttpResult? Problem)> Find(
        string scope, GroupsState all, Requester who, IGrainFactory grains)
    {
        var own = new ProtectionView(scope, scope, all.Protections.GetValueOrDefault(scope) ?? new());
        if (all.Rules.NoSuchGroup(scope) is { } missing)
        {
            return (null, missing);
        }

        if (ProtectionScopes.IsWide(scope))
        {
            return (own, null);
        }

        var (target, problem) = await grains.ResolveGuest(scope, who);
        if (target is not { Guest: { } guest })
        {
            // The scope of a guest that is gone can still be removed.
            var isLeft = all.Protections.ContainsKey(scope) && Targets.ClusterOf(scope) is { } cluster && who.ClusterScope.Sees(cluster);
            if (problem is null || isLeft)
            {
                return (own, null);
            }

            return (null, problem);
        }

        var spec = all.Protections.GetValueOrDefault(guest.Id) ?? new();
        var effective = await grains.ProtectionOf(target);
        var gap = await grains.GapOf(target, effective);
        var view = new ProtectionView(guest.Id, guest.Name, spec, effective, guest.Seen.NoSnapshot);
        view = view with { NoBackup = guest.Seen.NoBackup, SnapshotWarning = guest.Seen.SnapshotWarning };
        return (view with { Unprotected = gap is null ? [] : [gap] }, null);
    }

    // One guest has its gap already. The wider scopes take a look at the whole fleet.
    private static async Task<ProtectionView> WithGaps(ProtectionView view, Requester who, IGrainFactory grains)
    {
        if (Targets.ClusterOf(view.Scope) is not null)
        {
            return view;
        }

        return view with { Unprotected = OfScope(await grains.ReadGaps(who), view.Scope) };
    }

    private static ProtectionGap[] OfScope(MemberGap[] gaps, string scope)
    {
        if (scope.StartsWith(ProtectionScopes.Group, StringComparison.Ordinal))
        {
            return gaps.OfGroup(scope[ProtectionScopes.Group.Length..]);
        }

        return [.. gaps.Select(found => found.Gap).Where(gap => scope is ProtectionScopes.Default || gap.Id == scope)];
    }

    private static T? Word<T>(Dictionary<string, string[]> errors, string name, string? text, string choices)
        where T : struct, Enum
    {
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }

        foreach (var value in Enum.GetValues<T>().Where(value => JsonNamingPolicy.KebabCaseLower.ConvertName($"{value}") == text))
        {
            return value;
        }

        errors[name] = [$"It must be {choices}."];
        return null;
    }
}
