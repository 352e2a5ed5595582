using System.Text.Json.Nodes;
using NannyOrleans.Api.Alerts;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Alerts;

namespace NannyOrleans.Api.Config;

/// <summary>The limits of alerts in a document.</summary>
internal sealed class LimitSection(Draft draft) : Section(draft)
{
    public override string Name => "limits";

    public override string Kind => "limit";

    public override Permissions ReadWith => Permissions.View;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<AlertLimits>("scope");

    public override Task<List<Thing>> Stored()
    {
        var things = Draft.Stored.Alerts.Limits.Select(limits => ThingOf(limits.Key, limits.Value));
        return Task.FromResult(things.Where(thing => !IsUsual(thing)).ToList());
    }

    public override Task Identify(IReadOnlyList<Entry> entries)
    {
        foreach (var entry in entries)
        {
            entry.Key = entry.Text("scope") ?? string.Empty;
        }

        return Task.CompletedTask;
    }

    public override Task<Step?> Put(Entry entry, Thing? before)
    {
        var scope = entry.Key!;
        var limits = entry.As<AlertLimits>();
        entry.Errors.CheckLimits(scope, limits, Draft.Planned.Groups.Rules);
        var after = ThingOf(scope, limits);
        var step = Change(before, after, "put-limits", () => Draft.Grains.Alerting().PutLimits(scope, limits));
        if (entry.IsWrong || step is null || (before is null && IsUsual(after)) || entry.IsRefused(Who.Refused([])))
        {
            return Task.FromResult<Step?>(null);
        }

        Plan(new(Draft.Planned.Alerts.Limits) { [scope] = limits });
        return Task.FromResult<Step?>(step);
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        if (errors.IsRefused(Who.Refused([])))
        {
            return null;
        }

        Plan(Draft.Planned.Alerts.Limits.Where(limits => limits.Key != thing.Key).ToDictionary());
        return Removal(thing, "delete-limits", () => Draft.Grains.Alerting().PutLimits(thing.Key, null));
    }

    /// <summary>True for the limits that a server has by itself.</summary>
    private static bool IsUsual(Thing thing) => thing is { Key: ProtectionScopes.Default, Fields.Count: 1 };

    // A group's limit that is the usual one still says something: it holds whatever the default is.
    private static Thing ThingOf(string scope, AlertLimits limits)
    {
        var fields = Fields.Of(new JsonObject { ["scope"] = scope }, limits);
        return new(scope, scope is ProtectionScopes.Default ? fields.Without(Fields.Of([], AlertLimits.Usual)) : fields);
    }

    private void Plan(Dictionary<string, AlertLimits> limits) =>
        Draft.Planned = Draft.Planned with { Alerts = Draft.Planned.Alerts with { Limits = limits } };
}
