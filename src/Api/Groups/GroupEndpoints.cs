using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Api.Protections;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Groups;

/// <summary>Groups. Their rules bind everybody, so changing them takes the permission to operate everywhere.</summary>
internal static class GroupEndpoints
{
    private const string Named = "The group's name.";

    public static void MapGroups(this IEndpointRouteBuilder routes)
    {
        var groups = routes.MapGroup("/api/groups").WithTags("Groups");
        groups.MapGet("/", List).Needs(Permissions.View).WithName("ListGroups")
            .WithSummary("List groups with their rules and members.");
        groups.MapGet("/{name}", Get).Needs(Permissions.View).WithName("GetGroup")
            .WithSummary("Get one group with its rules and members.");
        groups.MapPost("/", Add).NeedsEverywhere(Permissions.Operate).WithName("AddGroup")
            .WithSummary("Create a group, unless its name is taken.");
        groups.MapPut("/{name}", Put).NeedsEverywhere(Permissions.Operate).WithName("PutGroup")
            .WithSummary("Create or replace a group. A circle in after is refused with its names.");
        routes.MapPost("/api/previews/group", Preview).WithTags("Groups").NeedsEverywhere(Permissions.Operate).WithName("PreviewGroup")
            .WithSummary("List the members that a group would have. Changes nothing.").ThatChangesNothing();
        groups.MapDelete("/{name}", Remove).NeedsEverywhere(Permissions.Operate).WithName("DeleteGroup")
            .WithSummary("Delete a group that no other group, schedule or freeze names.");
    }

    internal static async Task<Ok<GroupView[]>> List(Requester who, IGrainFactory grains)
    {
        var rules = await ReadSeen(who, grains);
        var gaps = rules.All is [] ? [] : await grains.ReadGaps(who);
        var views = await Task.WhenAll(rules.All.Select(group => View(group, gaps, who, grains)));
        return TypedResults.Ok(views);
    }

    internal static async Task<Results<Ok<GroupView>, ProblemHttpResult>> Get(
        [Description(Named)] string name, Requester who, IGrainFactory grains)
    {
        var rules = await ReadSeen(who, grains);
        if (rules.Find(name) is not { } group)
        {
            return None(name);
        }

        return TypedResults.Ok(await View(group, await grains.ReadGaps(who), who, grains));
    }

    internal static async Task<Results<Ok<GroupView>, ValidationProblem, ProblemHttpResult>> Add(
        JsonBody<GroupSpec> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var name = body.Value.Name?.Trim() ?? string.Empty;
        var rules = await grains.ReadGroups();
        if (rules.Find(name) is not null)
        {
            return TypedResults.Problem(new Refusal("name-taken", $"name: there is a group '{name}' already. Choose another.").ToProblem());
        }

        return await Put(name, body, who, grains, clock, notice);
    }

    internal static async Task<Results<Ok<GroupView>, ValidationProblem, ProblemHttpResult>> Put(
        [Description(Named)] string name, JsonBody<GroupSpec> body, Requester who, IGrainFactory grains, TimeProvider clock,
        AnswerNotice notice)
    {
        var stored = await grains.GetGrain<IGroupsGrain>(0).All();
        var before = stored.Rules.Find(name);
        body.KeepUnnamed(before is null ? null : GroupSpec.Of(before), notice);
        var errors = new Dictionary<string, string[]>();
        var group = body.Value.Read(errors, name);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var (next, problem) = await group.Judge(stored, await grains.Holds().All(), who, grains, clock.GetUtcNow());
        problem ??= (await grains.GetGrain<IGroupsGrain>(0).Put(group)).ToResult();
        if (problem is not null)
        {
            return problem;
        }

        if (await group.HasNoMember(who, grains))
        {
            notice.Say($"Group {name} has no member now. Check the spelling of its tags, pools, names and filter.");
        }

        if (before is not null && before.Members != group.Members)
        {
            var count = new ReachCount(grains, []);
            var book = await grains.Book().Get();
            notice.Say(await count.InWords($"Group {group.Name}", MachineSelection.Of(before), MachineSelection.Of(group)));
            notice.Say(await count.ConsequencesInWords(stored, next!, book.Schedules));
        }

        return TypedResults.Ok(await View(group, await grains.ReadGaps(who), who, grains));
    }

    internal static async Task<Results<Ok<MatchingMachines>, ValidationProblem>> Preview(JsonBody<GroupSpec> body, Previews previews)
    {
        var errors = new Dictionary<string, string[]>();
        var group = (body.Value with { Name = null }).Read(errors, "new");
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var members = await previews.MembersOf(group);
        return TypedResults.Ok(MatchingMachines.Of([.. members.Select(MachineOutlook.Of)]));
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(
        [Description(Named)] string name, Requester who, IGrainFactory grains, AuditNote note, AnswerNotice notice)
    {
        var stored = await grains.GetGrain<IGroupsGrain>(0).All();
        if (stored.Rules.Find(name) is null)
        {
            return None(name);
        }

        var book = await grains.Book().Get();
        if (book.UsersOf(name, await grains.Alerting().Get()).FirstOrDefault() is { } user)
        {
            return TypedResults.Problem(new Refusal("in-use", $"{user} uses group {name}. Change that first.").ToProblem());
        }

        if (who.RefusedMembers(stored, name, next: null) is { } guarded)
        {
            return guarded;
        }

        var settings = stored.GuestSettings?.GetValueOrDefault(ProtectionScopes.Group + name);
        if (settings is not null)
        {
            note.Detail = $"Its guest settings go with it: {string.Join("; ", GuestSettingsChanges.Of(settings, new()))}";
        }

        var refusal = await grains.GetGrain<IGroupsGrain>(0).Remove(name);
        if (refusal.ToResult() is { } problem)
        {
            return problem;
        }

        // Its settings may have denied what a wider scope allows.
        if (settings is not null && stored.Without(name).Value is { } after)
        {
            notice.Say(await new ReachCount(grains, []).ConsequencesInWords(stored, after, schedules: []));
        }

        return TypedResults.NoContent();
    }

    private static async Task<GroupRules> ReadSeen(Requester who, IGrainFactory grains)
    {
        var rules = await grains.ReadGroups();
        if (who.ClusterScope.Clusters is null || rules.All is [])
        {
            return rules;
        }

        var seen = await grains.List(new(Filter: null, Sort: null, Take: null, Deleted: false), who.ClusterScope);
        return new([.. rules.All.Select(group => ScopedGroups.Of(group, seen.Rows))]);
    }

    private static async Task<GroupView> View(Group group, MemberGap[] gaps, Requester who, IGrainFactory grains)
    {
        var members = await grains.List(new(group.Members, "name", Take: 10, Deleted: false) { WithoutSpares = true }, who.ClusterScope);
        return new(group.Name, GroupSpec.Of(group), group.Members, members.Total, [.. members.Rows.Select(AgentRow.NameOf)])
        {
            Unprotected = gaps.OfGroup(group.Name),
        };
    }

    private static ProblemHttpResult None(string name) => TypedResults.Problem(Problems.NotFound("group", name));
}
