using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>All schedules and freezes.</summary>
public sealed record ScheduleBook
{
    /// <summary>The most schedules, and the most freezes.</summary>
    public const int MaxCount = 200;

    /// <summary>The most periods of all freezes together.</summary>
    public const int MaxPeriods = 20_000;

    /// <summary>Counts the changes.</summary>
    public long Revision { get; init; }

    /// <summary>The schedules by name.</summary>
    public IReadOnlyList<Schedule> Schedules { get; init; } = [];

    /// <summary>The freezes by name.</summary>
    public IReadOnlyList<Freeze> Freezes { get; init; } = [];

    /// <summary>The person who has paused all schedules; null while they run.</summary>
    public string? PausedBy { get; init; }

    /// <summary>The start of the pause; null while they run, and where an earlier release has stored the pause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? PausedAt { get; init; }

    /// <summary>The keys to the calendar feed, one for each person who has one.</summary>
    public IReadOnlyList<Subscription> Subscriptions { get; init; } = [];

    /// <summary>The owner's answers, by the name of the offer; null while there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, bool>? Answers { get; init; }

    /// <summary>
    /// True when every update of a cluster's nodes may remove a bad new kernel: a repeating schedule for all of them does so, and none
    /// has it turned off.
    /// </summary>
    public bool RemovesBadKernelsIn(ClusterId cluster)
    {
        var repeating = Schedules
            .Where(schedule => schedule.Campaign is not null && OneTime.Parse(schedule.When) is null)
            .Where(schedule => schedule.Clusters is [] || schedule.Clusters.Contains(cluster))
            .ToArray();
        var ofAllNodes = repeating.Where(schedule => schedule.Campaign!.Nodes is null && schedule.Filter is null && schedule.Groups is []);
        return ofAllNodes.Any(schedule => schedule.Campaign!.RemoveBadKernels)
            && repeating.All(schedule => ScheduleSwitch.RemoveBadKernels.Read(schedule) is not false);
    }

    /// <summary>Adds or replaces several schedules, or refuses all of them.</summary>
    public Outcome<ScheduleBook> WithAll(IEnumerable<Schedule> schedules)
    {
        var book = this;
        foreach (var schedule in schedules)
        {
            var next = book.With(schedule);
            if (next.IsRefused)
            {
                return next;
            }

            book = next.Value;
        }

        return book;
    }

    /// <summary>Notes one answer for some keys of <see cref="Answers"/>.</summary>
    public ScheduleBook WithAnswer(IEnumerable<string> keys, bool isYes)
    {
        var answers = Answers?.ToDictionary() ?? [];
        foreach (var key in keys)
        {
            answers[key] = isYes;
        }

        return this with { Answers = answers };
    }

    /// <summary>Returns the zone for times in notifications: the server's, or if that is UTC, the one that all schedules share.</summary>
    public TimeZoneInfo ChooseZone(TimeZoneInfo ofServer)
    {
        var zones = Schedules.Where(schedule => OneTime.Parse(schedule.When) is null).Select(schedule => schedule.TimeZone).Distinct();
        var isUnset = ofServer.HasSameRules(TimeZoneInfo.Utc);
        return isUnset && zones.ToArray() is [var only] ? Zones.FindStored(only) ?? ofServer : ofServer;
    }

    /// <summary>Finds a schedule; null when there is none of this name.</summary>
    public Schedule? Find(string name) => Schedules.FirstOrDefault(schedule => schedule.Name == name);

    /// <summary>Pauses all schedules in a person's name; null resumes them. A pause during a pause keeps its start.</summary>
    public ScheduleBook Pause(string? person, DateTimeOffset now)
    {
        if (person is null)
        {
            return this with { PausedBy = null, PausedAt = null };
        }

        return this with { PausedBy = person, PausedAt = PausedBy is null ? now : PausedAt };
    }

    /// <summary>Adds a schedule, or replaces the one with its id.</summary>
    public Outcome<ScheduleBook> With(Schedule schedule)
    {
        Schedule[] others = [.. Schedules.Where(other => other.Id != schedule.Id)];
        if (others.Any(other => other.Name == schedule.Name))
        {
            return new Refusal("name-taken", $"name: there is a schedule '{schedule.Name}' already. Change it, or choose another name.");
        }

        if (others.Length >= MaxCount)
        {
            return new Refusal("too-many-schedules", $"There may be {MaxCount} schedules at most. Delete one first.");
        }

        var next = this with { Schedules = [.. others.Append(schedule).OrderBy(kept => kept.Name, StringComparer.Ordinal)] };
        foreach (var follower in next.Schedules.Prepend(schedule))
        {
            if (next.BrokenRing(follower) is { } broken)
            {
                return broken;
            }
        }

        return next;
    }

    /// <summary>Adds or replaces a freeze.</summary>
    public Outcome<ScheduleBook> With(Freeze freeze)
    {
        var others = Freezes.Where(other => other.Name != freeze.Name);
        Freeze[] next = [.. others.Append(freeze).OrderBy(kept => kept.Name, StringComparer.Ordinal)];
        if (next.Length > MaxCount || next.Sum(kept => kept.Size()) > MaxPeriods)
        {
            return new Refusal("too-many-freezes", $"There may be {MaxCount} freezes with {MaxPeriods} periods at most. Delete one first.");
        }

        return this with { Freezes = next };
    }

    /// <summary>Deletes a schedule, unless another one follows it.</summary>
    public Outcome<ScheduleBook> Without(Schedule schedule)
    {
        var follower = Schedules.FirstOrDefault(other => other.Follows?.Schedule == schedule.Name);
        if (follower is not null)
        {
            return new Refusal("in-use", $"Schedule {follower.Name} follows {schedule.Name}. Change that schedule first.");
        }

        return this with { Schedules = [.. Schedules.Where(other => other.Id != schedule.Id)] };
    }

    /// <summary>Extends the schedules and freezes of a replaced host's cluster to the cluster of its successor.</summary>
    public ScheduleBook Inherit(ClusterId from, ClusterId to)
    {
        return this with
        {
            Schedules = [.. Schedules.Select(schedule => schedule with { Clusters = Extended(schedule.Clusters) })],
            Freezes = [.. Freezes.Select(freeze => freeze with { Clusters = Extended(freeze.Clusters) })],
        };

        IReadOnlyList<ClusterId> Extended(IReadOnlyList<ClusterId> clusters)
        {
            if (!clusters.Contains(from))
            {
                return clusters;
            }

            return [.. clusters.Union([to])];
        }
    }

    /// <summary>Lists the freezes that reach into the rest of a schedule's window, the earliest first.</summary>
    public ActiveFreeze[] ActiveFreezes(Schedule schedule, Period window, DateTimeOffset now) =>
    [
        .. Freezes.Where(freeze => freeze.IsFor(schedule))
            .Select(freeze => freeze.In(window, now)).OfType<ActiveFreeze>().OrderBy(active => active.From),
    ];

    /// <summary>Lists the freezes that keep a schedule's window from opening.</summary>
    public ActiveFreeze[] ListClosingFreezes(Schedule schedule, Period window, DateTimeOffset now) =>
        [.. ActiveFreezes(schedule, window, now).Where(active => active.From <= window.Start)];

    private Refusal? BrokenRing(Schedule schedule)
    {
        List<string> chain = [schedule.Name];
        var follower = schedule;
        while (follower.Follows is { } ring)
        {
            var name = ring.Schedule;
            if (chain.Contains(name))
            {
                return new("circle", $"follows: this makes a circle: {string.Join(" follows ", chain.Append(name))}.");
            }

            if (Find(name) is not { Patch.Mode: PatchMode.Apply } earlier)
            {
                return new("no-ring", $"follows: {follower.Name} follows '{name}', which must be a schedule that installs updates.");
            }

            chain.Add(name);
            follower = earlier;
        }

        return null;
    }
}

/// <summary>A person's key to the calendar feed.</summary>
/// <param name="PersonId">The account whose rights the feed is read with.</param>
/// <param name="Hash">SHA-256 of the key, in hex.</param>
public sealed record Subscription(string PersonId, string Hash);
