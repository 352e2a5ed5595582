using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Protections;

/// <summary>What may run inside all guests, those of a group, or one. Commands may have passwords: only administrators read them.</summary>
internal static class GuestSettingsEndpoints
{
    private const string Scoped = "default, group:NAME, or a guest or machine by its id or any short form of it.";

    public static void MapGuestSettings(this IEndpointRouteBuilder routes)
    {
        var settings = routes.MapGroup("/api/guest-settings").WithTags("Guest settings");
        settings.MapGet("/", List).NeedsEverywhere(Permissions.Administer).WithName("ListGuestSettings")
            .WithSummary("List the scopes that have guest settings.");
        settings.MapGet("/{scope}", Get).NeedsEverywhere(Permissions.Administer).WithName("GetGuestSettings")
            .WithSummary("Get a scope's guest settings. For one machine, also get what is in effect, and where each value comes from.");
        settings.MapPut("/{scope}", Put).NeedsEverywhere(Permissions.Administer).WithName("PutGuestSettings")
            .WithSummary("Replace a scope's guest settings. A field that is left out comes from the wider scopes.");
        settings.MapDelete("/{scope}", Remove).NeedsEverywhere(Permissions.Administer).WithName("DeleteGuestSettings")
            .WithSummary("Remove a scope's guest settings, so that it inherits from the wider scopes.");
    }

    internal static async Task<Ok<GuestSettingsView[]>> List(IGrainFactory grains)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        var views = (all.GuestSettings?.WidestFirst() ?? [])
            .Select(async scope => new GuestSettingsView(scope.Key, await grains.NameOfScope(scope.Key), scope.Value));
        return TypedResults.Ok(await Task.WhenAll(views));
    }

    internal static async Task<Results<Ok<GuestSettingsView>, ProblemHttpResult>> Get(
        [Description(Scoped)] string scope, Requester who, IGrainFactory grains)
    {
        var (found, problem) = await Find(scope, who, grains);
        if (found is null)
        {
            return problem!;
        }

        return TypedResults.Ok(await View(found, grains));
    }

    internal static async Task<Results<Ok<GuestSettingsView>, ValidationProblem, ProblemHttpResult>> Put(
        [Description(Scoped)] string scope, JsonBody<GuestSettings> body, Requester who, IGrainFactory grains, AuditNote note,
        AnswerNotice notice)
    {
        var (found, problem) = await Find(scope, who, grains);
        if (found is null)
        {
            return problem!;
        }

        body.KeepUnnamed(found.Spec, notice);
        var errors = new Dictionary<string, string[]>();
        var settings = GuestSettingsChecks.Read(body.Value, found.Scope, errors);
        if (errors.Count is 0)
        {
            problem = (await found.All.JudgeGuestSettings(found.Scope, found.Target, settings, grains, errors)).Problem;
        }

        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        if ((problem ?? await Store(found, settings, grains, note, notice)) is { } refused)
        {
            return refused;
        }

        var (after, gone) = await Find(found.Scope, who, grains);
        if (after is null)
        {
            return gone!;
        }

        return TypedResults.Ok(await View(after, grains));
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(
        [Description(Scoped)] string scope, Requester who, IGrainFactory grains, AuditNote note, AnswerNotice notice)
    {
        var (found, problem) = await Find(scope, who, grains);
        if ((found is null ? problem : await Store(found, new(), grains, note, notice)) is { } refused)
        {
            return refused;
        }

        return TypedResults.NoContent();
    }

    /// <summary>Judges a scope's guest settings whose own fields are right. Of no use if there are errors.</summary>
    internal static async Task<Judged<GroupsState>> JudgeGuestSettings(
        this GroupsState stored, string scope, Target? target, GuestSettings settings, IGrainFactory grains,
        Dictionary<string, string[]> errors)
    {
        if (target is not null && GuestSettingsChecks.NeedsNoGuestAgent(target, settings) is { } needless)
        {
            errors["guest_agent"] = [needless];
        }

        var scopes = stored.GuestSettings?.ToDictionary() ?? [];
        scopes[scope] = settings;
        if (settings.Applications is not null && GuestSettingsChecks.MayBeTooMany(scopes))
        {
            var members = await grains.ReadMembers(stored.Rules, []);
            if (GuestSettingsChecks.TooManyApplications(stored.GuestSettings, scopes, members) is { } tooMany)
            {
                errors["applications"] = [tooMany];
            }
        }

        if ((await grains.RefusedByOlderRelease(settings)).ToResult() is { } tooEarly)
        {
            return tooEarly;
        }

        return stored.WithGuestSettings(scope, settings);
    }

    private static async Task<ProblemHttpResult?> Store(
        FoundScope found, GuestSettings settings, IGrainFactory grains, AuditNote note, AnswerNotice notice)
    {
        // Also without a change: the clusters may not have heard of the last one.
        if (await grains.GetGrain<IGroupsGrain>(0).SetGuestSettings(found.Scope, settings) is { } refusal)
        {
            return refusal.ToResult();
        }

        if (GuestSettingsChanges.Of(found.Spec, settings) is [_, ..] changes)
        {
            note.Detail = $"{found.Scope}: {string.Join("; ", changes)}";
            await SayReach(found, settings, grains, notice);
        }
        else
        {
            var has = settings.IsEmpty ? "no guest settings of its own" : "these settings already";
            notice.NothingChanged($"{found.Name} has {has}.");
        }

        return null;
    }

    // The settings of one machine reach no other.
    private static async Task SayReach(FoundScope found, GuestSettings settings, IGrainFactory grains, AnswerNotice notice)
    {
        if (ProtectionScopes.IsWide(found.Scope) && found.All.WithGuestSettings(found.Scope, settings).Value is { } after)
        {
            notice.Say(await new ReachCount(grains, []).ConsequencesInWords(found.All, after, schedules: []));
        }
    }

    private static async Task<(FoundScope? Found, ProblemHttpResult? Problem)> Find(string scope, Requester who, IGrainFactory grains)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        if (all.Rules.NoSuchGroup(scope) is { } missing)
        {
            return (null, missing);
        }

        if (ProtectionScopes.IsWide(scope))
        {
            return (new(scope, null, all), null);
        }

        // A scope that is stored means itself: so that of a machine that is gone, or is known as a VM by now, can be removed.
        var isStored = all.GuestSettings?.ContainsKey(scope) is true;
        var (target, problem) = await grains.Resolve(scope, who);
        if (target is null)
        {
            return isStored ? (new(scope, null, all), null) : (null, problem);
        }

        if (!isStored && GuestSettingsChecks.Refused(target) is { } refusal)
        {
            return (null, refusal.ToResult());
        }

        return (new(isStored ? scope : GuestScopes.Own(target)[0], target, all), null);
    }

    private static async Task<GuestSettingsView> View(FoundScope found, IGrainFactory grains)
    {
        var view = new GuestSettingsView(found.Scope, found.Name, found.Spec);
        if (found.Target is null)
        {
            return view with { Warnings = await WarningsOfGroup(found, grains) };
        }

        var target = await grains.Inside(found.Target);
        var groups = await grains.GroupsOf(found.All.Rules, target);
        var inventory = await grains.GetGrain<INodeGrain>(new NodeKey(target.Cluster, target.Node.Name).ToString()).Inventory();
        var effect = GuestSettingsEffect.Of(found.All.GuestSettings, target, groups, inventory.Report);
        return view with { Effective = effect, Warnings = GuestSettingsWarnings.Of(target, effect) };
    }

    private static async Task<IReadOnlyList<string>> WarningsOfGroup(FoundScope found, IGrainFactory grains)
    {
        if (ProtectionScopes.GroupOf(found.Scope) is not { } name || found.All.Rules.Find(name) is not { } group)
        {
            return [];
        }

        var members = await grains.List(new(group.Members, "name", Take: null, Deleted: false) { WithoutSpares = true }, ClusterScope.All);
        return GuestSettingsWarnings.Of(members.Rows);
    }

    private sealed record FoundScope(string Scope, Target? Target, GroupsState All)
    {
        public string Name => Target is null ? Scope : FleetMember.NameOf(Target);

        public GuestSettings Spec => All.GuestSettings?.GetValueOrDefault(Scope) ?? new();
    }
}
