using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.History;

namespace NannyOrleans.Api.Config;

/// <summary>All settings as one document. Each thing in it needs the permission that its own route needs.</summary>
internal static class ConfigEndpoints
{
    private const int MostBytes = 4 << 20;

    /// <summary>The time after which a call begins no further write, so that it is answered before its caller gives up.</summary>
    private static readonly TimeSpan WritingTime = TimeSpan.FromSeconds(15);

    public static void MapConfig(this IEndpointRouteBuilder routes)
    {
        var config = routes.MapGroup("/api/config").WithTags("Configuration").WithMetadata(new RequestSizeLimitAttribute(MostBytes));
        config.MapGet("/", Export).Needs(Permissions.View).WithName("ExportConfig")
            .WithSummary("Get schedules, groups, protections and the other settings as one document, without the secrets of targets.");
        config.MapPost("/plan", Plan).Needs(Permissions.Operate).ThatChangesNothing().WithName("PlanConfig")
            .WithSummary("List what is wrong with a document, and what applying it would change. Changes nothing.");
        config.MapPost("/apply", Apply).Needs(Permissions.Operate).WithName("ApplyConfig")
            .WithSummary(
                "Apply a document, unless anything in it is wrong. Call again while done is less than the number of changes. A call "
                + "writes for 15 seconds at most.");
    }

    internal static async Task<Results<Ok<ConfigExport>, ValidationProblem>> Export(
        [Description("The version of the document's form: 1, which is the default, 2, 3 or 4.")] string? version,
        Requester who, HttpContext http)
    {
        var number = Planning.ReadVersion(version ?? "1");
        if (number is 0)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["version"] = [$"It must be from 1 to {Planning.Version}."] });
        }

        var draft = await Draft.Read(who, http);
        draft.Version = number;
        var document = new JsonObject { ["version"] = draft.Version };
        var leftOut = new List<string>();
        foreach (var section in Planning.SectionsOf(draft))
        {
            if (section.MayRead)
            {
                document[section.Name] = new JsonArray([.. await section.Export()]);
            }
            else
            {
                leftOut.Add(section.Name);
            }
        }

        return TypedResults.Ok(new ConfigExport(JsonSerializer.SerializeToElement(document), leftOut));
    }

    internal static async Task<Results<Ok<ConfigPlan>, ValidationProblem>> Plan(
        JsonBody<ConfigRequest> body, Requester who, HttpContext http)
    {
        if (body.Value.Problem() is { } invalid)
        {
            return invalid;
        }

        var planning = await Planning.Of(body.Value, await Draft.Read(who, http));
        return TypedResults.Ok(planning.View());
    }

    internal static async Task<Results<Ok<ConfigPlan>, ValidationProblem, ProblemHttpResult>> Apply(
        JsonBody<ConfigRequest> body, Requester who, HttpContext http, IGrainFactory grains, TimeProvider clock, AuditNote note)
    {
        if (body.Value.Problem() is { } invalid)
        {
            return invalid;
        }

        var planning = await Planning.Of(body.Value, await Draft.Read(who, http));
        var plan = planning.View();
        if (plan.Problems.Count > 0)
        {
            var byPath = plan.Problems.GroupBy(problem => problem.Path, problem => problem.Message);
            return Problems.Invalid(byPath.ToDictionary(messages => messages.Key, messages => messages.ToArray()));
        }

        if (body.Value.Removals is { } agreed && plan.Removals.Except(agreed).Any())
        {
            return new Refusal("changed-meanwhile", "There is more to remove now than was shown. Apply the file again.").ToResult()!;
        }

        var began = clock.GetTimestamp();
        foreach (var step in planning.Steps.TakeWhile(_ => clock.GetElapsedTime(began) < WritingTime))
        {
            // As for every call: what can't be written down is not done.
            var entry = EntryOf(step, http, clock);
            await grains.GetGrain<IHistoryGrain>(0).AddAudit(entry);
            if (await step.Write() is { } refusal)
            {
                await grains.GetGrain<IHistoryGrain>(0).AddAudit(entry with { Result = refusal.Code, Detail = refusal.Message });
                plan = plan with { Stopped = refusal with { Message = $"{step.Change.Kind} {step.Change.Name}: {refusal.Message}" } };
                break;
            }

            plan = plan with { Done = plan.Done + 1 };
        }

        note.Detail = $"{plan.Done} of {plan.Changes.Count} changes";
        return TypedResults.Ok(plan);
    }

    private static AuditEntry EntryOf(Step step, HttpContext http, TimeProvider clock)
    {
        var whole = step.AuditDetail ?? AuditedSteps.InWords(step.Change.Fields);
        var detail = string.Concat(whole.EnumerateRunes().Take(Audited.MaxDetail / 2));
        return new(clock.GetUtcNow(), Audited.Actor(http.User), step.AuditAction, step.AuditTarget, "asked", detail)
        {
            Address = Audited.Address(http),
            Cluster = Audited.ClusterOf(step.AuditTarget),
        };
    }
}
