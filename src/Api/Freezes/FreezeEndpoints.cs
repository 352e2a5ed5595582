using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Silo.Audit;

namespace NannyOrleans.Api.Freezes;

/// <summary>Freezes: times in which schedules install and restart nothing.</summary>
internal static class FreezeEndpoints
{
    private const string Named = "The freeze's name.";

    public static void MapFreezes(this IEndpointRouteBuilder routes)
    {
        var freezes = routes.MapGroup("/api/freezes").WithTags("Schedules");
        freezes.MapGet("/", List).Needs(Permissions.View).WithName("ListFreezes")
            .WithSummary("List freezes, each with its next 100 periods.");
        freezes.MapPost("/", Add).Needs(Permissions.Operate).WithName("AddFreeze")
            .WithSummary("Create a freeze, unless its name is taken.");
        freezes.MapPut("/{name}", Put).Needs(Permissions.Operate).WithName("PutFreeze")
            .WithSummary(
                "Create or replace a freeze: a range of days, an .ics file, or the address of one. A file or address is never returned. "
                + "To keep it, send no from, until, calendar or url, and keep the time zone.");
        freezes.MapDelete("/{name}", Remove).Needs(Permissions.Operate).WithName("DeleteFreeze")
            .WithSummary("Delete a freeze. Windows that it has skipped are not caught up.");
        routes.MapPause();
    }

    internal static async Task<Ok<IEnumerable<FreezeView>>> List(Requester who, IGrainFactory grains, Previews previews, TimeProvider clock)
    {
        var book = await grains.Book().Get();
        var schedules = await previews.NamesFor(who.Rights, book);
        var visible = book.Freezes.Where(freeze => Sees(who, freeze));
        return TypedResults.Ok(visible.Select(freeze => FreezeViews.Of(AsSeen(freeze, who, schedules), clock)));
    }

    internal static async Task<Results<Ok<FreezeView>, ValidationProblem, ProblemHttpResult>> Add(
        JsonBody<FreezeSpec> body, Requester who, IGrainFactory grains, ScheduleTicks ticks, Previews previews, TimeProvider clock,
        AnswerNotice notice, SecretBox secrets)
    {
        var name = body.Value.Name?.Trim() ?? string.Empty;
        if (await Find(name, grains) is not null)
        {
            var taken = new Refusal("name-taken", $"name: there is a freeze '{name}' already. Choose another.");
            return TypedResults.Problem(taken.ToProblem());
        }

        return await Put(name, body, who, grains, ticks, previews, clock, notice, secrets);
    }

    internal static async Task<Results<Ok<FreezeView>, ValidationProblem, ProblemHttpResult>> Put(
        [Description(Named)] string name, JsonBody<FreezeSpec> body, Requester who, IGrainFactory grains, ScheduleTicks ticks,
        Previews previews, TimeProvider clock, AnswerNotice notice, SecretBox secrets)
    {
        if (RefusedAddress(body.Value, who) is { } notAllowed)
        {
            return notAllowed;
        }

        var errors = new Dictionary<string, string[]>();
        var book = await grains.Book().Get();
        var rules = await grains.ReadGroups();
        var freeze = await body.Value.Read(errors, name, book, rules, who, grains, await previews.NamesFor(who.Rights, book), clock);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        // Reading an address takes time, in which the freeze may have been changed.
        book = await grains.Book().Get();
        var before = book.Freezes.FirstOrDefault(known => known.Name == name);
        var problem = freeze.Judge(before, book, who).Problem ?? (await grains.Book().PutFreeze(freeze.Sealed(secrets))).ToResult();
        if (problem is not null)
        {
            return problem;
        }

        await ticks.Now();
        if (before is not null)
        {
            var count = ReachCount.In(grains, before.Clusters, freeze.Clusters);
            notice.Say(await count.InWords($"Freeze {name}", MachineSelection.Of(before, rules), MachineSelection.Of(freeze, rules)));
        }

        var view = FreezeViews.Of(freeze, clock);
        if (view.Periods is [])
        {
            notice.Say("It has no coming date, so it freezes nothing.");
        }

        notice.Say(FreezeWords.Warning(freeze, clock.GetUtcNow()));
        return TypedResults.Ok(view);
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(
        [Description(Named)] string name, Requester who, IGrainFactory grains)
    {
        var freeze = await Find(name, grains);
        if (freeze is null || !Sees(who, freeze))
        {
            return TypedResults.Problem(Problems.NotFound("freeze", name));
        }

        if (who.Refused(freeze.Clusters) is { } problem)
        {
            return problem;
        }

        await grains.Book().RemoveFreeze(name);
        return TypedResults.NoContent();
    }

    /// <summary>The 403 for a person who may not have the server read a freeze's address; null when nothing is missing.</summary>
    internal static ProblemHttpResult? RefusedAddress(FreezeSpec spec, Requester who)
    {
        if (spec.Url is not null && !who.Rights.Everywhere.HasFlag(Permissions.Administer))
        {
            return TypedResults.Problem(Problems.Forbidden("url: only an administrator may give an address. Upload the file instead."));
        }

        return null;
    }

    private static async Task<Freeze?> Find(string name, IGrainFactory grains) =>
        (await grains.Book().Get()).Freezes.FirstOrDefault(freeze => freeze.Name == name);

    // An empty list of schedules would mean all of them, so a word stands for those that the person does not see.
    private static Freeze AsSeen(Freeze freeze, Requester who, HashSet<string> schedules)
    {
        if (who.ClusterScope.Clusters is null)
        {
            return freeze;
        }

        return freeze with
        {
            Clusters = [.. freeze.Clusters.Where(who.ClusterScope.Sees)],
            Schedules = [.. freeze.Schedules.Select(name => schedules.Contains(name) ? name : "(hidden)").Distinct()],
        };
    }

    private static bool Sees(Requester who, Freeze freeze) => freeze.Clusters is [] || freeze.Clusters.Any(who.ClusterScope.Sees);
}
