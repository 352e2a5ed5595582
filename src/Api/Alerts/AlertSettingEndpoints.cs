using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Alerts;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Alerts;

/// <summary>Mutes and limits. They bind everybody, so changing them takes the permission to operate everywhere.</summary>
internal static class AlertSettingEndpoints
{
    private const string Scoped = "default, or group:NAME.";
    private const string Called = "The mute's name.";
    private const int MostAlertsRead = 1000;

    public static void MapAlertSettings(this IEndpointRouteBuilder alerts)
    {
        alerts.MapGet("/mutes", Mutes).NeedsEverywhere(Permissions.View).WithName("ListMutes")
            .WithSummary("List the active mutes.");
        alerts.MapPut("/mutes/{name}", PutMute).NeedsEverywhere(Permissions.Operate).WithName("PutMute")
            .Accepts<Mute>("application/json", "*/*") // generated clients know the request by this name
            .WithSummary("Mute alerts until a date, with a reason. They are listed, but not sent.");
        alerts.MapDelete("/mutes/{name}", DeleteMute).NeedsEverywhere(Permissions.Operate).WithName("DeleteMute")
            .WithSummary("End a mute before its last day.");
        alerts.MapGet("/limits", Limits).Needs(Permissions.View).WithName("ListLimits")
            .WithSummary("List the limits of alerts and the days allowed for updates, for all and for groups.");
        alerts.MapPut("/limits/{scope}", PutLimits).NeedsEverywhere(Permissions.Operate).WithName("PutLimits")
            .WithSummary("Set the limits for all, or for a group.");
        alerts.MapDelete("/limits/{scope}", DeleteLimits).NeedsEverywhere(Permissions.Operate).WithName("DeleteLimits")
            .WithSummary("Remove a scope's limits, so that it inherits the default ones.");
    }

    internal static async Task<Ok<MuteView[]>> Mutes(IGrainFactory grains, TimeProvider clock)
    {
        var settings = await grains.Alerting().Get();
        var holding = settings.Mutes.Where(mute => mute.Value.Until > clock.GetUtcNow()).ToArray();
        if (holding is [])
        {
            return TypedResults.Ok(Array.Empty<MuteView>());
        }

        var clusters = await grains.ReadClusters(ClusterScope.All);
        var names = clusters.ToDictionary(cluster => cluster.Id.Value, cluster => cluster.Name);
        IReadOnlyList<Alert> open = [];
        if (holding.Any(mute => mute.Value.Key is not null))
        {
            open = (await grains.GetGrain<IAlertsGrain>(0).List(new(null, 0, MostAlertsRead) { IsOpen = true })).Items;
        }

        var views = holding.Select(mute => new MuteView(mute.Key, mute.Value) { About = MuteWords.Of(mute.Value, open, names) });
        return TypedResults.Ok(views.ToArray());
    }

    internal static async Task<Results<Ok<MuteView>, ValidationProblem, ProblemHttpResult>> PutMute(
        [Description(Called)] string name, JsonBody<MuteRequest> body, Requester who, IGrainFactory grains, AuditNote note,
        TimeProvider clock, AnswerNotice notice)
    {
        var errors = new Dictionary<string, string[]>();
        var now = clock.GetUtcNow();
        var groups = await grains.ReadGroups();
        var mute = await errors.ReadSelector(name, body.Value.Read(errors, now), groups, grains) with { By = who.Name };
        notice.SayTime("until", body.Value.Until, now, Zones.Local());
        errors.Check("reason", mute.Reason?.Trim() is { Length: > 0 and <= 500 }, "Say why, in up to 500 characters.");
        errors.Check("key", mute.Key is not { Length: > 20_000 }, "It must be the key of an alert.");
        var settings = await grains.Alerting().Get();
        if (errors.Count is 0)
        {
            notice.Say(await grains.ReachInWords($"Mute {name}", settings.Mutes.GetValueOrDefault(name), mute, groups));
        }

        return await errors.Save(new MuteView(name, mute), note, () => grains.Alerting().PutMute(name, mute));
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> DeleteMute(
        [Description(Called)] string name, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var settings = await grains.Alerting().Get();
        if (settings.Mutes.GetValueOrDefault(name)?.Until <= clock.GetUtcNow())
        {
            notice.Say($"Mute {name} had ended already.");
        }

        return await Delete(settings.Mutes.Keys, "mute", name, () => grains.Alerting().PutMute(name, null));
    }

    internal static async Task<Ok<LimitsView[]>> Limits(IGrainFactory grains)
    {
        var settings = await grains.Alerting().Get();
        var usual = new LimitsView(ProtectionScopes.Default, AlertLimits.Usual);
        var views = settings.Limits
            .Select(limits => new LimitsView(limits.Key, limits.Value))
            .UnionBy([usual], view => view.Name)
            .OrderBy(view => view.Name, StringComparer.Ordinal);
        return TypedResults.Ok(views.ToArray());
    }

    internal static async Task<Results<Ok<LimitsView>, ValidationProblem, ProblemHttpResult>> PutLimits(
        [Description(Scoped)] string scope, JsonBody<AlertLimits> body, IGrainFactory grains, AuditNote note, AnswerNotice notice)
    {
        var settings = await grains.Alerting().Get();
        body.KeepUnnamed(settings.Limits.GetValueOrDefault(scope), notice);
        var errors = new Dictionary<string, string[]>();
        var limits = body.Value;
        errors.CheckLimits(scope, limits, await grains.ReadGroups());
        return await errors.Save(new LimitsView(scope, limits), note, () => grains.Alerting().PutLimits(scope, limits));
    }

    /// <summary>Notes what is wrong with a scope and its limits.</summary>
    internal static void CheckLimits(this Dictionary<string, string[]> errors, string scope, AlertLimits limits, GroupRules groups)
    {
        var isDefault = scope is ProtectionScopes.Default;
        var isGroup = groups.All.Any(group => ProtectionScopes.Group + group.Name == scope);
        errors.Check("scope", isDefault || isGroup, "It must be default, or group: and the name of a group.");
        errors.ReadNumber("load_percent", limits.LoadPercent, 1, 10_000);
        errors.ReadNumber("memory_percent", limits.MemoryPercent, 1, 100);
        errors.ReadNumber("disk_percent", limits.DiskPercent, 1, 100);
        errors.ReadNumber("minutes", limits.Minutes, 0, 1440);
        errors.ReadNumber("security_days", limits.SecurityDays, 0, 3650);
        errors.ReadNumber("other_days", limits.OtherDays, 0, 3650);
        errors.ReadNumber("exploited_days", limits.ExploitedDays, 0, 3650);
        errors.ReadNumber("backup_days", limits.BackupDays, 0, 365);
        errors.Check("backup_days", isDefault || limits.BackupDays is null, "This limit is for the server. Set it in the scope default.");
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> DeleteLimits(
        [Description(Scoped)] string scope, IGrainFactory grains)
    {
        var settings = await grains.Alerting().Get();
        return await Delete(settings.Limits.Keys, "limit", scope, () => grains.Alerting().PutLimits(scope, null));
    }

    /// <summary>Checks the name and the fields that rules and mutes share, and gives their clusters by id.</summary>
    internal static async Task<T> ReadSelector<T>(
        this Dictionary<string, string[]> errors, string name, T selector, GroupRules groups, IGrainFactory grains)
        where T : AlertSelector
    {
        var kinds = errors.ReadTexts("kinds", selector.Kinds);
        errors.ReadName(null, name);
        errors.Check("kinds", kinds.All(AlertKind.All.ContainsKey), $"Each must be one of {string.Join(", ", AlertKind.All.Keys)}.");
        var knownGroups = errors.ReadKnown("groups", selector.Groups, group => groups.Find(group) is not null);
        var clusters = await errors.ReadClusters(selector.Clusters, null, ClusterScope.All, grains);
        if (kinds.Length > 0 && kinds.All(AlertSelector.IsAboutServer) && (knownGroups.Length > 0 || clusters.Length > 0))
        {
            errors["kinds"] = ["These alerts are about the server and have no cluster or group, so none would be selected."];
        }

        return selector with { Kinds = kinds, Groups = knownGroups, Clusters = [.. clusters.Select(id => id.Value)] };
    }

    /// <summary>Says that a changed rule or mute is for more machines; null when it is not, or is new.</summary>
    internal static async Task<string?> ReachInWords(
        this IGrainFactory grains, string setting, AlertSelector? before, AlertSelector after, GroupRules rules)
    {
        if (before is null)
        {
            return null;
        }

        return await new ReachCount(grains, []).InWords(setting, MachineSelection.Of(before, rules), MachineSelection.Of(after, rules));
    }

    /// <summary>Stores a setting whose fields are right, and writes its view into the audit log.</summary>
    internal static async Task<Results<Ok<T>, ValidationProblem, ProblemHttpResult>> Save<T>(
        this Dictionary<string, string[]> errors, T view, AuditNote note, Func<Task<Refusal?>> store)
        where T : IAudited
    {
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        note.Detail = view.AuditDetail;
        var refusal = await store();
        if (refusal.ToResult() is { } problem)
        {
            return problem;
        }

        return TypedResults.Ok(view);
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> Delete(
        IEnumerable<string> known, string what, string name, Func<Task<Refusal?>> delete)
    {
        if (!known.Contains(name))
        {
            return TypedResults.Problem(Problems.NotFound(what, name));
        }

        var refusal = await delete();
        if (refusal.ToResult() is { } problem)
        {
            return problem;
        }

        return TypedResults.NoContent();
    }
}
