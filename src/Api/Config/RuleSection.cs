using System.Text.Json.Nodes;
using NannyOrleans.Api.Notifications;
using NannyOrleans.Contracts.Notifications;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Alerts;

namespace NannyOrleans.Api.Config;

/// <summary>The notification rules of a document.</summary>
internal sealed class RuleSection(Draft draft) : Section(draft)
{
    private static readonly JsonObject Usual = Fields.Of([], new NotificationRule
    {
        Severity = AlertLevel.Info,
        WaitSeconds = NotificationRule.UsualWaitSeconds,
        GroupRecoveries = false,
        Quiet = false,
    });

    public override string Name => "rules";

    public override string Kind => "rule";

    public override int? Most => AlertSettings.MaxCount;

    public override Permissions ReadWith => Permissions.Administer;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<NotificationRule>("name");

    public override string[] Choices { get; } = ["groups", "clusters"];

    public override string[] Bounds { get; } = ["kinds", "targets"];

    private AlertSettings Planned
    {
        get => Draft.Planned.Alerts;
        set => Draft.Planned = Draft.Planned with { Alerts = value };
    }

    public override Task<List<Thing>> Stored() =>
        Task.FromResult(Draft.Stored.Alerts.Rules.Select(rule => ThingOf(rule.Key, rule.Value)).ToList());

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var name = entry.Key!;
        var groups = Draft.Planned.Groups.Rules;
        var rule = await entry.Errors.ReadRule(name, entry.As<NotificationRule>(), Planned, groups, Draft.Grains, Draft.Clock);
        if (entry.IsWrong)
        {
            return null;
        }

        var understood = RuleView.Of(name, rule, Draft.Clock).Understood;
        if (understood?.Notice is { } notice)
        {
            entry.Warnings.Add(notice);
        }

        if (Draft.Stored.Alerts.Rules.TryGetValue(name, out var stored))
        {
            rule = InWordsOf(stored, rule);
        }

        var step = Change(before, ThingOf(name, rule), "put-rule", () => Draft.Grains.Alerting().PutRule(name, rule));
        var next = Planned with { Rules = new Dictionary<string, NotificationRule>(Planned.Rules) { [name] = rule } };
        if (step is null || entry.IsRefused(next.TooMany()))
        {
            return null;
        }

        Planned = next;
        var hasSameTimes = stored?.Digest == rule.Digest && stored?.TimeZone == rule.TimeZone;
        return hasSameTimes ? step : step with { Change = step.Change with { Understood = understood?.Text } };
    }

    public override MachineSelection? SelectionOf(string name, Stores stores) =>
        stores.Alerts.Rules.TryGetValue(name, out var rule) ? MachineSelection.Of(rule, stores.Groups.Rules) : null;

    // Unless the file has a rule of its own for the failures of all machines.
    public override bool ServesKeptSchedule(Thing thing)
    {
        var ofFile = Draft.File.ListEntries(Name).Select(entry => Planned.Rules.GetValueOrDefault($"{entry["name"]}".Trim()));
        return (Planned.Rules[thing.Key].Groups ?? []).All(Draft.File.HasGroup) && !ofFile.Any(ReportsAllFailures);

        static bool ReportsAllFailures(NotificationRule? rule) =>
            rule is { Digest: null, Groups: null or [], Clusters: null or [] } && rule.Kinds?.Contains(AlertKind.PatchFailed) is not false;
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        Planned = Planned with { Rules = Planned.Rules.Where(rule => rule.Key != thing.Key).ToDictionary() };
        return Removal(thing, "delete-rule", () => Draft.Grains.Alerting().PutRule(thing.Key, null));
    }

    private NotificationRule InWordsOf(NotificationRule stored, NotificationRule rule)
    {
        if (stored.Digest is not null && rule.Digest is not null && Recurrence.NoticeOf(stored.Digest) is null
            && SameTimes.OfWords(stored.Digest, rule.Digest))
        {
            rule = rule with { Digest = stored.Digest };
        }

        var serversZone = Draft.Clock.LocalTimeZone.Id;
        var isSameZone = SameTimes.OfZones(stored.TimeZone ?? serversZone, rule.TimeZone ?? serversZone);
        return isSameZone ? rule with { TimeZone = stored.TimeZone } : rule;
    }

    private Thing ThingOf(string name, NotificationRule rule)
    {
        var digest = rule.Digest is null ? null : Recurrence.Portable(rule.Digest);
        var shown = rule with { Clusters = ClusterNames(rule.Clusters), Digest = digest };
        return new(name, Fields.Of(new JsonObject { ["name"] = name }, shown).Without(Usual));
    }
}
