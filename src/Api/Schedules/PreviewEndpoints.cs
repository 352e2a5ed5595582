using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>What a form needs before anything is saved: what can be chosen, and what would follow.</summary>
internal static class PreviewEndpoints
{
    private const int MostChoices = 200;
    private const int LongestChoice = 128;

    public static void MapPreviews(this IEndpointRouteBuilder routes)
    {
        var previews = routes.MapGroup("/api/previews").WithTags("Schedules");
        previews.MapGet("/choices", ListChoices).Needs(Permissions.View).WithName("ListMachineChoices")
            .WithSummary("List the tags, pools and names by which machines can be chosen: 200 of each, the most used first.");
        previews.MapPost("/schedule", PreviewSchedule).Needs(Permissions.Operate).WithName("PreviewSchedule")
            .WithSummary("Say what a schedule would do to each machine, and list its next three runs. Changes nothing.")
            .ThatChangesNothing();
    }

    internal static async Task<Ok<MachineChoices>> ListChoices(Requester who, IGrainFactory grains, Previews previews)
    {
        var clusterScope = who.ClusterScope;
        var rows = new List<AgentRow>();
        foreach (var member in await previews.Fleet(await grains.Book().Get()))
        {
            if (clusterScope.Sees(member.Target.Cluster))
            {
                rows.Add(member.Rows[0]);
            }

            if (member.Around is { } vm && clusterScope.Sees(vm.Cluster))
            {
                rows.Add(member.Rows[1]);
            }
        }

        var tags = MostUsed(rows.SelectMany(row => row.Tags));
        var pools = MostUsed(rows.OfType<GuestRow>().Select(row => row.Pool).OfType<string>());
        return TypedResults.Ok(new MachineChoices(tags, pools, MostUsed(rows.Select(AgentRow.NameOf))));
    }

    internal static async Task<Results<Ok<SchedulePreview>, ValidationProblem, ProblemHttpResult>> PreviewSchedule(
        JsonBody<ScheduleSpec> body, [Description(ScheduleEndpoints.Protects)] string? protect, Requester who, IGrainFactory grains,
        Previews previews, UpdateSources sources, TimeProvider clock)
    {
        var book = await grains.Book().Get();
        var spec = body.Value;
        var before = book.Find(spec.Name ?? string.Empty);
        if (!who.Sees(before))
        {
            before = null;
        }

        var errors = new Dictionary<string, string[]>();
        var protects = ScheduleEndpoints.ReadProtect(protect, errors);
        var rules = await grains.ReadGroups();
        var schedule = await (spec with { Name = before?.Name ?? "new" }).Read(errors, before, book, rules, who, grains, sources, clock);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        if (who.Refused(schedule.Clusters) is { } refused)
        {
            return refused;
        }

        // A freeze that names a schedule is not for a new one.
        var draft = schedule with { Name = before?.Name ?? string.Empty };
        return TypedResults.Ok(await previews.OfDraft(draft, who.Rights, book, protects));
    }

    private static string[] MostUsed(IEnumerable<string> texts) =>
    [
        .. texts.Where(text => text.Length <= LongestChoice).CountBy(text => text)
            .OrderByDescending(count => count.Value).ThenBy(count => count.Key, StringComparer.Ordinal)
            .Take(MostChoices).Select(count => count.Key),
    ];
}
