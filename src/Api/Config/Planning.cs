using System.Text.Json.Nodes;
using NannyOrleans.Api.Protections;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Config;

/// <summary>Judges a whole document against a <see cref="Draft"/>, and lists the writes that it needs. Stores nothing.</summary>
internal sealed class Planning
{
    /// <summary>The newest version of the document's form. See <see cref="FileEnds"/> and <see cref="FileAge"/>.</summary>
    public const int Version = 4;

    /// <summary>The most entries of one document: more than all sections together may have.</summary>
    public const int MostEntries = 5000;

    private const int MostGaps = 10;
    private const int MostLeftAlone = 10;

    // What holds an update back is stored before the schedules that start one. Removals come last, in the opposite order.
    private static readonly string[] WritingOrder =
        ["group", "protection", "guest setting", "hold", "accepted risk", "freeze", "limit", "target", "rule", "setting", "schedule"];

    private readonly List<ConfigRemark> problems = [];
    private readonly List<ConfigRemark> warnings = [];
    private readonly List<Step> puts = [];
    private readonly List<Step> removals = [];
    private readonly List<string> removedIds = [];
    private readonly List<ConfigThing> kept = [];
    private readonly List<string> leftAlone = [];
    private readonly HashSet<string> limitsSaid = [];
    private readonly Draft draft;
    private readonly Shapes shapes;
    private int unchanged;

    private Planning(Draft draft)
    {
        this.draft = draft;
        shapes = new(problems);
    }

    /// <summary>The writes, in their order.</summary>
    public IEnumerable<Step> Steps => puts.OrderBy(Turn).Concat(removals.OrderByDescending(Turn));

    /// <summary>The sections, each after those whose things it may name.</summary>
    public static Section[] SectionsOf(Draft draft) =>
    [
        new GroupSection(draft), new ScheduleSection(draft), new FreezeSection(draft), new ProtectionSection(draft),
        new GuestSettingsSection(draft), new HoldSection(draft), new LimitSection(draft), new TargetSection(draft), new RuleSection(draft),
        new AdvisorySection(draft), new AcceptedRiskSection(draft), new PolicySection(draft),
    ];

    /// <summary>Reads a version; 0 when this server doesn't have it.</summary>
    public static int ReadVersion(string text) => Enumerable.Range(1, Version).FirstOrDefault(known => $"{known}" == text);

    public static async Task<Planning> Of(ConfigRequest request, Draft draft)
    {
        var planning = new Planning(draft);
        await planning.Judge(JsonObject.Create(request.Document)!, request.Prune);
        return planning;
    }

    public ConfigPlan View()
    {
        var listed = problems.Take(Shapes.MostProblems).ToList();
        if (problems.Count > listed.Count)
        {
            listed.Add(new(string.Empty, $"There are more than {listed.Count} errors. Correct these first."));
        }

        return new(listed, warnings, [.. Steps.Select(step => step.Change)], unchanged, kept, removedIds);
    }

    private static int Turn(Step step) => Array.IndexOf(WritingOrder, step.Change.Kind);

    private async Task Judge(JsonObject document, bool prune)
    {
        var sections = SectionsOf(draft);
        if (!IsReadable(document, sections))
        {
            return;
        }

        draft.File = new(document, draft.Version);
        var others = new Stack<(Section Section, Thing[] Things)>();
        foreach (var section in sections)
        {
            var entries = EntriesOf(section, document[section.Name]);
            if (!section.MayRead)
            {
                var forbidden = (draft.Who with { Needed = section.ReadWith }).Refused([]);
                if (entries.Count > 0)
                {
                    problems.Add(new($"/{section.Name}", $"{forbidden!.ProblemDetails.Detail} Leave this section out."));
                }

                continue;
            }

            var stored = (await section.Stored()).ToDictionary(thing => thing.Key);
            await Put(section, entries, stored);
            var named = entries.Select(entry => entry.Key).ToHashSet();
            others.Push((section, [.. stored.Values.Where(thing => !named.Contains(thing.Key))]));
        }

        // Which things a wrong document lacks is not known.
        if (prune && problems.Count is 0)
        {
            Prune([.. others]);
        }
        else
        {
            foreach (var (section, things) in others.Reverse())
            {
                kept.AddRange(things.Select(thing => new ConfigThing(section.Kind, thing.Name)));
            }
        }

        if (problems.Count is 0)
        {
            await CountReach(sections);
            await WarnOfGaps();
            WarnOfAge();
        }
    }

    private void Prune((Section Section, Thing[] Things)[] unnamed)
    {
        var keptSchedules = unnamed.Where(other => other.Section is ScheduleSection)
            .SelectMany(other => other.Things.Where(other.Section.IsNewerThanFile)).Select(schedule => schedule.Name).ToArray();
        foreach (var (section, things) in unnamed)
        {
            var newer = things.Where(section.IsNewerThanFile).ToArray();
            leftAlone.AddRange(newer.Select(thing => $"the {section.Kind} {thing.Name} ({section.NameLineToChange(thing)})"));
            var needed = things.Except(newer).Where(thing => keptSchedules is not [] && section.ServesKeptSchedule(thing)).ToArray();
            if (needed is not [])
            {
                var names = Wording.FirstOf([.. needed.Select(thing => thing.Name)], MostLeftAlone);
                warnings.Add(new(
                    string.Empty,
                    $"The schedule {keptSchedules[0]} is kept, so these {section.Name} are kept too: {names}. To remove them, name that "
                    + $"schedule in the file, or set 'version: {Version}'."));
            }

            Thing[] removed = [.. things.Except(newer).Except(needed)];
            leftAlone.AddRange(removed.SelectMany(section.ListKeptFields, (thing, field) => DescribeKept(section, thing, field)));
            Remove(section, removed);
        }
    }

    private static string DescribeKept(Section section, Thing thing, string path)
    {
        var names = path.Split('.');
        var value = names.Aggregate<string, JsonNode?>(thing.Fields, (parent, name) => parent?[name]);
        var line = $"{names[^1]}: {(JsonNode.DeepEquals(value, JsonValue.Create(true)) ? "false" : "null")}";
        return $"{path} of the {section.Kind} {thing.Name} (to change it, add '{line}')";
    }

    private bool IsReadable(JsonObject document, Section[] sections)
    {
        if (document["version"] is { } version)
        {
            draft.Version = ReadVersion(version.ToString());
        }

        if (draft.Version is 0)
        {
            problems.Add(new("/version", $"This server reads versions 1 to {Version}. Upgrade it, or export the file from it."));
            return false;
        }

        if (document.Sum(section => (section.Value as JsonArray)?.Count) > MostEntries)
        {
            problems.Add(new(string.Empty, $"There may be {MostEntries} entries at most."));
            return false;
        }

        var overfull = sections.Where(section => (document[section.Name] as JsonArray)?.Count > section.Most).ToArray();
        foreach (var section in overfull)
        {
            problems.Add(new($"/{section.Name}", $"There may be {section.Most} {section.Name} at most. Remove some from the file."));
        }

        string[] known = ["version", .. sections.Select(section => section.Name)];
        foreach (var name in document.Select(section => section.Key).Except(known))
        {
            shapes.Unknown(string.Empty, name, known, "section");
        }

        return overfull is [];
    }

    private List<Entry> EntriesOf(Section section, JsonNode? value)
    {
        // It has one entry, so people leave out the dash.
        if (section is AdvisorySection && value is JsonObject)
        {
            return [new($"/{section.Name}", section.Read(shapes, value, $"/{section.Name}")!)];
        }

        var entries = new List<Entry>();
        if (value is not (null or JsonArray))
        {
            problems.Add(new($"/{section.Name}", $"It must be a list. Begin each {section.Kind} with '- '."));
        }

        foreach (var (index, item) in (value as JsonArray ?? []).Index())
        {
            var path = $"/{section.Name}/{index}";
            if (section.Read(shapes, item, path) is { } fields)
            {
                entries.Add(new(path, fields));
            }
        }

        return entries;
    }

    private async Task Put(Section section, List<Entry> entries, Dictionary<string, Thing> stored)
    {
        await section.Identify(entries);
        var pending = new List<Entry>();
        foreach (var twins in entries.Where(entry => entry.Key is not null).GroupBy(entry => entry.Key))
        {
            pending.Add(twins.First());
            KeepUnknown(section, twins.First(), stored);
            foreach (var twin in twins.Skip(1))
            {
                twin.Errors[Entry.Whole] = [$"This {section.Kind} is in the file twice. Remove one of the two."];
            }
        }

        // An entry may name one that comes later, so what is refused is tried again while others are taken.
        var mayNameEachOther = section is GroupSection or ScheduleSection;
        int taken;
        do
        {
            taken = await TryEach(section, pending, stored);
            pending.Reverse(); // or a chain that is written last to first would take a round for each link
        }
        while (mayNameEachOther && taken > 0);

        pending.ForEach(entry => section.StandIn(entry.Key!));
        if (mayNameEachOther && pending.Count > 1)
        {
            await ExplainAgain(section, pending, stored);
        }

        entries.ForEach(Report);
    }

    private void KeepUnknown(Section section, Entry entry, Dictionary<string, Thing> stored)
    {
        if (stored.TryGetValue(entry.Key!, out var thing))
        {
            var fields = draft.File.KeepUnknown(
                section.Name, thing.Fields, entry.Fields, field => shapes.Empty.Contains($"{entry.Path}/{field.Replace('.', '/')}"));
            leftAlone.AddRange(fields.Select(field => DescribeKept(section, thing, field)));
        }
    }

    private void WarnOfAge()
    {
        if (leftAlone.Count > 0)
        {
            var message = $"These settings may be newer than the file and are kept: {Wording.FirstOf(leftAlone, MostLeftAlone)}. "
                + $"To manage them in the file, export it again. A file with 'version: {Version}' removes those that it leaves out.";
            warnings.Add(new(string.Empty, message));
        }
    }

    // With the stand-ins, an entry keeps only the errors of its own, and a circle is named as one. The document stays refused.
    private async Task ExplainAgain(Section section, List<Entry> refused, Dictionary<string, Thing> stored)
    {
        var first = refused[0];
        var errors = first.Errors.ToArray();
        await TryEach(section, refused, stored);
        if (refused.Count is 0)
        {
            Array.ForEach(errors, error => first.Errors[error.Key] = error.Value);
        }
    }

    private async Task<int> TryEach(Section section, List<Entry> pending, Dictionary<string, Thing> stored)
    {
        foreach (var entry in pending)
        {
            entry.Errors.Clear();
            entry.Warnings.Clear();

            // What is as it was exported is not judged again: a machine or host that it names may be gone by now.
            var before = stored.GetValueOrDefault(entry.Key!);
            var isAsStored = before is not null && JsonNode.DeepEquals(Fields.Tidy(entry.Fields), before.Fields);
            if (!isAsStored && await section.Put(entry, before) is { } step)
            {
                puts.Add(step with { Path = entry.Path });
                if (entry.WarningOfChange is { } warning)
                {
                    entry.Warnings.Add(warning);
                }
            }
            else if (!entry.IsWrong)
            {
                unchanged++;
            }
        }

        return pending.RemoveAll(entry => !entry.IsWrong);
    }

    private void Remove(Section section, Thing[] things)
    {
        var pending = things.ToDictionary(thing => thing, _ => new Entry(string.Empty, []));
        for (var before = int.MaxValue; pending.Count < before;)
        {
            before = pending.Count;
            foreach (var (thing, entry) in pending.ToArray())
            {
                entry.Errors.Clear();
                if (section.Remove(thing, entry) is { } step)
                {
                    removals.Add(step);
                    removedIds.Add($"{section.Name}/{thing.Key}");
                    pending.Remove(thing);
                }
            }
        }

        foreach (var (thing, entry) in pending)
        {
            var why = string.Join(' ', entry.Errors.Values.SelectMany(messages => messages));
            problems.Add(new($"/{section.Name}", $"The {section.Kind} {thing.Name} is not in the file, and can't be removed. {why}"));
        }
    }

    private void Report(Entry entry)
    {
        foreach (var (field, messages) in entry.Errors)
        {
            var parts = field.Split(['.', '[', ']'], StringSplitOptions.RemoveEmptyEntries);
            var path = parts.Aggregate(entry.Path, Shapes.Below);
            var message = string.Join(' ', messages);
            if (!shapes.Explained.Contains(path) && (!entry.IsOneTooMany || limitsSaid.Add(message)))
            {
                problems.Add(new(path, message));
            }
        }

        warnings.AddRange(entry.Warnings.Select(warning => new ConfigRemark(entry.Path, warning)));
    }

    // The count is a line of the difference, so that every nannyctl shows it and the audit log has it.
    private async Task CountReach(Section[] sections)
    {
        var count = new ReachCount(draft.Grains, [.. draft.Who.ClusterScope.Clusters ?? Enumerable.Empty<ClusterId>()]);
        foreach (var (index, step) in puts.ToArray().Index())
        {
            var change = step.Change;
            var section = sections.First(known => known.Kind == change.Kind);
            var before = section.SelectionOf(change.Name, draft.Stored) ?? MachineSelection.None;
            var after = section.SelectionOf(change.Name, draft.Planned);
            var wider = after is null ? null : await count.Of(before, after);
            RefuseEmpty(section, step, wider);
            if (wider is not null)
            {
                var reach = new ConfigField("reaches", change.Action is "add" ? null : wider.BeforeInWords(), wider.AfterInWords());
                puts[index] = step with { Change = change with { Fields = [.. change.Fields, reach] } };
            }
        }

        if (!ReferenceEquals(draft.Planned.Groups, draft.Stored.Groups))
        {
            var unchangedSchedules = draft.Planned.Book.Schedules.Intersect(draft.Stored.Book.Schedules);
            var sentences = await count.Consequences(draft.Stored.Groups, draft.Planned.Groups, unchangedSchedules);
            warnings.AddRange(sentences.Select(sentence => new ConfigRemark(string.Empty, sentence)));
        }
    }

    // An empty field beside a choice that holds is harmless, and programs write such fields.
    private void RefuseEmpty(Section section, Step step, Widening? wider)
    {
        IEnumerable<string> widening = [];
        if (step.Change.Action is not "add")
        {
            var limiting = wider is null ? section.Bounds : [.. section.Bounds, .. section.Choices];
            widening = limiting.Intersect(step.Change.Fields.Select(changed => changed.Field));
        }
        else if (wider is { Breadth: not Breadth.Chosen })
        {
            widening = section.Choices;
        }

        foreach (var path in widening.Select(name => $"{step.Path}/{name.Replace('.', '/')}").Where(shapes.Empty.Contains))
        {
            problems.Add(new(path, "It is empty, so it would not limit anything. Give it a value, or remove the field."));
        }
    }

    private async Task WarnOfGaps()
    {
        if (ReferenceEquals(draft.Planned.Groups, draft.Stored.Groups))
        {
            return;
        }

        var gaps = await draft.Grains.ReadGaps(draft.Planned.Groups, draft.Who);
        foreach (var gap in gaps.Take(MostGaps).Select(found => found.Gap))
        {
            var outcome = gap.StopsUpdates ? "will not be updated" : "will be updated without its protection";
            warnings.Add(new("/protections", $"{gap.Name} {outcome}: {gap.Cause.TrimEnd('.')}."));
        }

        if (gaps.Length > MostGaps)
        {
            warnings.Add(new("/protections", $"{gaps.Length - MostGaps} more guests can't have their protection."));
        }
    }
}
