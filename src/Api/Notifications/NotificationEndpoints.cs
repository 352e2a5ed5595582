using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Alerts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts.Notifications;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Notifications;

/// <summary>
/// Targets and rules. A target makes the server connect somewhere and hears of every cluster, so both are an administrator's.
/// </summary>
internal static class NotificationEndpoints
{
    private const string Called = "The name of the target or rule.";

    public static void MapNotifications(this IEndpointRouteBuilder routes)
    {
        var all = routes.MapGroup("/api/notifications").NeedsEverywhere(Permissions.Administer).WithTags("Notifications");
        all.MapGet("/targets", Targets).WithName("ListTargets")
            .WithSummary("List the notification targets with their delivery status, without their secrets.");
        all.MapPut("/targets/{name}", PutTarget).WithName("PutTarget").WithSummary("Create or replace a target.");
        all.MapDelete("/targets/{name}", DeleteTarget).WithName("DeleteTarget")
            .WithSummary("Delete a target, with the messages that wait for it.");
        all.MapPost("/targets/{name}/test", Test).WithName("TestTarget")
            .WithSummary("Send a test message, and get the target's own answer.");
        all.MapGet("/rules", Rules).WithName("ListRules").WithSummary("List the rules that say which alerts go where.");
        all.MapPut("/rules/{name}", PutRule).WithName("PutRule").WithSummary("Create or replace a rule.");
        all.MapDelete("/rules/{name}", DeleteRule).WithName("DeleteRule").WithSummary("Delete a notification rule.");
    }

    internal static async Task<Ok<TargetView[]>> Targets(IGrainFactory grains)
    {
        var settings = await grains.Alerting().Get();
        var views = await Task.WhenAll(settings.Targets.Select(target => View(target.Key, target.Value, grains)));
        return TypedResults.Ok(views);
    }

    internal static async Task<Results<Ok<TargetView>, ValidationProblem, ProblemHttpResult>> PutTarget(
        [Description(Called)] string name, JsonBody<NotificationTarget> body, HttpRequest request, IGrainFactory grains, AuditNote note,
        AnswerNotice notice)
    {
        var errors = new Dictionary<string, string[]>();
        var target = await errors.ReadTarget(name, body.Value, DashboardOf(request), grains);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        if ((await grains.RefusedByOlderRelease(target)).ToResult() is { } tooEarly)
        {
            return tooEarly;
        }

        if (await grains.Alerting().PutTarget(name, target) is { } wrong)
        {
            errors[wrong.Code] = [wrong.Message];
            return Problems.Invalid(errors);
        }

        var settings = await grains.Alerting().Get();
        if (settings.Targets.GetValueOrDefault(name) is not { } stored)
        {
            return Problems.Invalid(errors);
        }

        if (PastedTarget.Notice(target) is { } understood)
        {
            notice.Say(understood);
        }

        note.Detail = $"{stored.Shown.Kind} {stored.Host} {stored.Shown.To}{TrustOf(stored.Shown)}";
        return TypedResults.Ok(await View(name, stored, grains));
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> DeleteTarget(
        [Description(Called)] string name, IGrainFactory grains)
    {
        var settings = await grains.Alerting().Get();
        return await AlertSettingEndpoints.Delete(settings.Targets.Keys, "target", name, () => grains.Alerting().PutTarget(name, null));
    }

    internal static async Task<Results<Ok<SendResult>, ProblemHttpResult>> Test(
        [Description(Called)] string name, Requester who, IGrainFactory grains)
    {
        var settings = await grains.Alerting().Get();
        if (settings.Targets.GetValueOrDefault(name) is not { } target)
        {
            return TypedResults.Problem(Problems.NotFound("target", name));
        }

        var result = await grains.GetGrain<IDeliveryGrain>(target.Id).Test(target, who.Name);
        return TypedResults.Ok(result);
    }

    internal static async Task<Ok<RuleView[]>> Rules(IGrainFactory grains, TimeProvider clock)
    {
        var settings = await grains.Alerting().Get();
        return TypedResults.Ok(settings.Rules.Select(rule => RuleView.Of(rule.Key, rule.Value, clock)).ToArray());
    }

    internal static async Task<Results<Ok<RuleView>, ValidationProblem, ProblemHttpResult>> PutRule(
        [Description(Called)] string name, JsonBody<NotificationRule> body, IGrainFactory grains, AuditNote note, TimeProvider clock,
        AnswerNotice notice)
    {
        var errors = new Dictionary<string, string[]>();
        var settings = await grains.Alerting().Get();
        var groups = await grains.ReadGroups();
        body.KeepUnnamed(settings.Rules.GetValueOrDefault(name), notice);
        var rule = await errors.ReadRule(name, body.Value, settings, groups, grains, clock);
        if (errors.Count is 0 && settings.Targets.Count is 0)
        {
            notice.Say("There is no target yet, so nothing is sent.");
        }

        var saved = await errors.Save(new RuleView(name, rule), note, () => grains.Alerting().PutRule(name, rule));
        if (saved.Result is not Ok<RuleView>)
        {
            return saved;
        }

        var view = RuleView.Of(name, rule, clock);
        notice.Say(await grains.ReachInWords($"Rule {name}", settings.Rules.GetValueOrDefault(name), rule, groups));
        notice.Say(view.Understood?.Notice);
        return TypedResults.Ok(view);
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> DeleteRule([Description(Called)] string name, IGrainFactory grains)
    {
        var settings = await grains.Alerting().Get();
        return await AlertSettingEndpoints.Delete(settings.Rules.Keys, "rule", name, () => grains.Alerting().PutRule(name, null));
    }

    /// <summary>The address for the links of a target that names none: the one that a request has come through.</summary>
    internal static string DashboardOf(HttpRequest request) => $"{request.Scheme}://{request.Host}";

    /// <summary>The target as its grain takes it, which checks the other fields. It is of no use if there are errors.</summary>
    internal static async Task<NotificationTarget> ReadTarget(
        this Dictionary<string, string[]> errors, string name, NotificationTarget target, string dashboard, IGrainFactory grains)
    {
        errors.ReadName(null, name);
        target = target with
        {
            Kind = PastedText.Value(target.Kind)?.ToLowerInvariant(),
            Dashboard = (PastedText.Address(target.Dashboard) ?? dashboard).TrimEnd('/'),
        };
        if (target.Kind is "proxmox")
        {
            var clusters = await grains.ReadClusters(ClusterScope.All);
            var to = PastedText.Value(target.To);
            var meant = clusters.Where(cluster => to is null || cluster.Name == to || cluster.Id.Value == to).ToArray();
            errors.Check("to", meant is [_], "Name the one cluster whose notifications are to be used.");
            target = target with { To = meant.FirstOrDefault()?.Id.Value };
        }

        return target;
    }

    /// <summary>The rule as it is stored. It is of no use if there are errors.</summary>
    internal static async Task<NotificationRule> ReadRule(
        this Dictionary<string, string[]> errors, string name, NotificationRule sent, AlertSettings settings, GroupRules groups,
        IGrainFactory grains, TimeProvider clock)
    {
        var rule = await errors.ReadSelector(name, sent, groups, grains);
        rule = rule with { Targets = errors.ReadKnown("targets", sent.Targets, settings.Targets.ContainsKey) };
        var zone = errors.ReadZone(rule.TimeZone, clock, settings.Rules.GetValueOrDefault(name)?.TimeZone);
        rule = rule with { TimeZone = rule.TimeZone is null ? null : zone.Id };
        if (rule.Digest is { } digest)
        {
            var stored = settings.Rules.GetValueOrDefault(name)?.Digest;
            errors.ReadRecurrence("digest", digest, stored, zone, isZoneGiven: rule.TimeZone is not null, clock.GetUtcNow());
        }

        errors.Check("severity", Enum.IsDefined(rule.Severity.GetValueOrDefault()), "It must be info, warning or error.");
        errors.ReadNumber("wait_seconds", rule.WaitSeconds, 0, 1800);
        return rule;
    }

    private static string TrustOf(NotificationTarget target)
    {
        if (target.CaCertificate is not null)
        {
            return ", trusts its own CA";
        }

        return target.Fingerprint is null ? string.Empty : $", trusts {target.Fingerprint}";
    }

    private static async Task<TargetView> View(string name, StoredTarget target, IGrainFactory grains) =>
        new(name, target.Shown, target.Host, await grains.GetGrain<IDeliveryGrain>(target.Id).Status());
}
