using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Patches;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Config;

/// <summary>The schedules of a document.</summary>
internal sealed class ScheduleSection(Draft draft) : Section(draft)
{
    public override string Name => "schedules";

    public override string Kind => "schedule";

    public override int? Most => ScheduleBook.MaxCount;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<ScheduleSpec>();

    public override string[] Choices { get; } = ["tags", "pools", "names", "filter", "groups", "clusters", "options.nodes"];

    public override string[] Bounds { get; } = ["options.packages"];

    private UpdateSources Sources => Draft.Services.GetRequiredService<UpdateSources>();

    private ScheduleBook Planned
    {
        get => Draft.Planned.Book;
        set => Draft.Planned = Draft.Planned with { Book = value };
    }

    /// <summary>The fields of a schedule that sets nothing.</summary>
    private JsonObject Usual { get; set; } = [];

    public override async Task<List<Thing>> Stored()
    {
        var empty = await ScheduleOf(new(), [], before: null);
        Usual = Fields.Of([], ScheduleSpec.Of(empty) with { Action = null, TimeZone = null, Clusters = null });

        // What runs once, as a rolling update that starts later, is work and not a setting: it is neither exported nor removed.
        var repeating = Draft.Stored.Book.Schedules.Where(schedule => OneTime.Parse(schedule.When) is null);
        return [.. repeating.Where(Who.Sees).Select(ThingOf)];
    }

    public override JsonObject? Read(Shapes shapes, JsonNode? entry, string path)
    {
        var fields = base.Read(shapes, entry, path);
        if (fields?["options"] is JsonObject options)
        {
            var errors = new Dictionary<string, string[]>();
            var action = CampaignRequest.Choice<ScheduleAction>(errors, "action", fields["action"]?.ToString(), usual: null);
            if (errors.Count is 0)
            {
                fields["options"] = shapes.Read(options, ScheduledCall.ListOptions(action), $"{path}/options");
            }
        }

        return fields;
    }

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var stored = before is null ? null : Draft.Stored.Book.Find(entry.Key!);
        var schedule = await ScheduleOf(entry.As<ScheduleSpec>(), entry.Errors, stored);
        if (OneTime.Parse(schedule.When) is not null)
        {
            entry.Errors["when"] = ["A schedule that runs only once does not belong in the file. Make it with nannyctl schedule set."];
        }

        if (entry.IsWrong)
        {
            return null;
        }

        if (UnderstoodTimes.Of(schedule, Draft.Clock.GetUtcNow()).Notice is { } notice)
        {
            entry.Warnings.Add(notice);
        }

        // Where only the words differ, the stored ones stay, unless they are doubtful.
        if (stored is not null && Recurrence.NoticeOf(stored.When) is null && SameTimes.OfWords(stored.When, schedule.When))
        {
            schedule = schedule with { When = stored.When };
        }

        if (stored is not null && SameTimes.OfZones(stored.TimeZone, schedule.TimeZone))
        {
            schedule = schedule with { TimeZone = stored.TimeZone };
        }

        var step = Change(before, ThingOf(schedule), stored is null ? "add-schedule" : "replace-schedule", () => Write(schedule));
        var standIn = Draft.Stored.Book.Find(schedule.Name) is null ? Planned.Find(schedule.Name) : null;
        var planned = schedule with { Id = standIn?.Id ?? schedule.Id };
        if (step is null || !entry.Passes(await planned.Judge(stored, Planned, Who, Draft.Grains), out var next))
        {
            return null;
        }

        if (schedule.Filter is not null
            && await Draft.Grains.List(new(schedule.Filter, Sort: null, Take: 0, Deleted: false), Who.ClusterScope) is { Total: 0 })
        {
            entry.Warnings.Add("It selects no machine now. Check the spelling of its tags, pools, names and filter.");
        }

        if (stored is not null && stored.OwnerId != schedule.OwnerId)
        {
            entry.Warnings.Add($"After this change it runs under your account, and no longer under that of {stored.Patch.RequestedBy}.");
        }

        if (stored is { ApprovalLead: not null })
        {
            entry.Warnings.Add("This change drops a plan that waits for its window, with its approval.");
        }

        Planned = next;
        if (stored?.When == schedule.When && stored.TimeZone == schedule.TimeZone)
        {
            return step;
        }

        var understood = UnderstoodTimes.Of(schedule, Draft.Clock.GetUtcNow());
        return step with { Change = step.Change with { Understood = understood.Text } };
    }

    public override MachineSelection? SelectionOf(string name, Stores stores) =>
        stores.Book.Find(name) is { } schedule ? MachineSelection.Of(schedule, stores.Groups.Rules) : null;

    public override void StandIn(string key)
    {
        if (Planned.Find(key) is null)
        {
            var standIn = new Schedule
            {
                Id = PatchStart.NewId(Draft.Clock.GetUtcNow()),
                Name = key,
                Patch = new(PatchMode.Apply, [], Who.Name),
                Clusters = [.. Who.Reach.Clusters ?? Enumerable.Empty<ClusterId>()],
            };
            Planned = Planned with { Schedules = [.. Planned.Schedules, standIn] };
        }
    }

    public override bool IsNewerThanFile(Thing thing)
    {
        var schedule = Draft.Stored.Book.Find(thing.Key)!;
        var isNewer = (schedule.IsNightly && Draft.File.PredatesNightlySchedule)
            || (schedule.InstallsDebianFixes && Draft.File.PredatesNodeSecurity);
        return isNewer && schedule.Groups.All(Draft.File.HasGroup);
    }

    public override string NameLineToChange(Thing thing) => "to turn it off, list it with 'enabled: false'";

    public override Step? Remove(Thing thing, Entry errors)
    {
        var schedule = Planned.Find(thing.Key)!;
        var next = Planned.Without(schedule);
        var refusal = next.Refusal;
        if (Planned.Schedules.Any(other => other.Follows?.Schedule == schedule.Name && !Who.Sees(other)))
        {
            refusal = new("in-use", "A schedule of other clusters follows it. Ask an administrator to change that.");
        }
        else if (Planned.Freezes.Any(freeze => freeze.Schedules.Contains(schedule.Name) && FreezeSection.IsSeen(freeze, Draft)))
        {
            refusal = new("in-use", "A freeze in the file uses it. Change that, or add the schedule to the file.");
        }

        if (errors.IsRefused(Who.Refused(schedule.Clusters)) || errors.IsRefused(refusal))
        {
            return null;
        }

        Planned = next.Value!;
        return Removal(thing, "delete-schedule", () => Draft.Grains.RunsOf(schedule).Delete());
    }

    private Task<Schedule> ScheduleOf(ScheduleSpec spec, Dictionary<string, string[]> errors, Schedule? before) =>
        spec.Read(errors, before, Planned, Draft.Planned.Groups.Rules, Who, Draft.Grains, Sources, Draft.Clock);

    private async Task<Refusal?> Write(Schedule schedule)
    {
        var refusal = await Draft.Grains.Book().Put(schedule);
        if (refusal is null)
        {
            await Draft.Services.GetRequiredService<ScheduleTicks>().Tick(schedule);
        }

        return refusal;
    }

    private Thing ThingOf(Schedule schedule)
    {
        var spec = ScheduleSpec.Of(schedule) with { When = Recurrence.Portable(schedule.When) };
        var names = new JsonObject { ["name"] = spec.Name, ["action"] = spec.Action, ["when"] = spec.When, ["time_zone"] = spec.TimeZone };
        var fields = Fields.Of(names, spec with { Clusters = ClusterNames(spec.Clusters), Options = null }).Without(Usual);
        (fields["follows"] as JsonObject)?.Without(Fields.Of([], new Ring(string.Empty)));
        if (OptionsOf(schedule) is { Count: > 0 } options)
        {
            fields["options"] = options;
        }

        return new(schedule.Name, fields);
    }

    /// <summary>The options by name, without those that the schedule would do the same without.</summary>
    private JsonObject OptionsOf(Schedule schedule)
    {
        var options = ByName(Fields.Tidy(JsonNode.Parse(schedule.Options)!.AsObject()));
        if (options.Count > 0 && Effect(schedule, options) is { } effect)
        {
            RemoveIdle(options, () => Effect(schedule, options) == effect);
        }

        return options;
    }

    private static JsonObject ByName(JsonObject fields)
    {
        var sorted = new JsonObject();
        foreach (var (name, value) in fields.OrderBy(field => field.Key, StringComparer.OrdinalIgnoreCase))
        {
            sorted[name.ToLowerInvariant()] = value is JsonObject inner ? ByName(inner) : value?.DeepClone();
        }

        return sorted;
    }

    private static void RemoveIdle(JsonObject fields, Func<bool> hasSameEffect)
    {
        foreach (var (name, value) in fields.ToArray())
        {
            var place = fields.IndexOf(name);
            fields.RemoveAt(place);
            if (hasSameEffect())
            {
                continue;
            }

            fields.Insert(place, name, value);
            if (value is JsonObject inner)
            {
                RemoveIdle(inner, hasSameEffect);
            }
        }
    }

    /// <summary>The work that a schedule does with some options, as a text to compare; null when they are refused.</summary>
    private string? Effect(Schedule schedule, JsonObject options)
    {
        var errors = new Dictionary<string, string[]>();
        var bare = schedule with { Patch = new(PatchMode.DryRun, [], string.Empty), Campaign = null, RestartReason = null };
        var read = ScheduledCall.Read(errors, options.Deserialize<Dictionary<string, JsonElement>>()!, Sources, bare);
        var switches = ScheduleSwitch.All.Select(option => option.IsOffered ? option.Read(read) : option.Read(read) is true);
        return errors.Count > 0 ? null : JsonSerializer.Serialize(new { read.Patch, read.Campaign, read.RestartReason, switches });
    }
}
