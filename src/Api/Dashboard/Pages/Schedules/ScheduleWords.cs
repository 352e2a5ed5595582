using System.Globalization;
using System.Text.Json;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>Schedules and runs as pages word them.</summary>
internal static class ScheduleWords
{
    public static readonly (string Value, string Text)[] Actions =
    [
        ("patch-guests", "Update containers and VMs"), ("campaign", "Update nodes, one by one"),
        ("patch-machines", "Update other computers"), ("reboot", "Reboot what needs it"), ("check", "Check for updates"),
    ];

    public static readonly (string Source, string Label)[] Sources =
        [.. UpdateSourceList.All.Where(kind => kind.Label is not null).Select(kind => (kind.Name, kind.Label!))];

    public static readonly (string Address, string Text)[] Path = [("/schedules", "Automation")];

    public static string PageOf(string schedule) => $"/schedules/{Uri.EscapeDataString(schedule)}";

    /// <summary>True when it has a method of protection, which replaces that of each guest.</summary>
    public static bool HasMethod(ScheduleView schedule) =>
        schedule.Spec.Options?.GetValueOrDefault("protection") is { ValueKind: JsonValueKind.Object } own
        && own.TryGetProperty("method", out var method) && method.ValueKind is JsonValueKind.String;

    /// <summary>The form that decides whether its guests get a snapshot.</summary>
    public static string PageOfProtection(ScheduleView schedule, string back) =>
        HasMethod(schedule) ? $"{PageOf(schedule.Name)}?edit=true" : ScopeLinks.Form(ProtectionScopes.Default, back);

    public static string What(ScheduleSpec spec) => Actions.First(one => one.Value == spec.Action).Text;

    public static string Time(DateTimeOffset at, TimeZoneInfo? zone) => LocalTime.Moment(at, zone);

    /// <summary>A time such as "Sunday 03:00", with its date once the weekday alone would be ambiguous.</summary>
    public static string Soon(DateTimeOffset at, DateTimeOffset now, TimeZoneInfo? zone)
    {
        var format = at - now < TimeSpan.FromDays(6) ? "dddd HH:mm" : "dddd d MMM HH:mm";
        return TimeZoneInfo.ConvertTime(at, zone ?? TimeZoneInfo.Utc).ToString(format, CultureInfo.InvariantCulture);
    }

    /// <summary>The time alone, where its day is shown beside it.</summary>
    public static string Clock(DateTimeOffset at, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(at, zone).ToString("HH:mm", CultureInfo.InvariantCulture);

    /// <summary>A length of time, such as "4 h", "90 min" or "2 days".</summary>
    public static string Length(int minutes) => minutes switch
    {
        _ when minutes % (24 * 60) is 0 => Show.Count(minutes / (24 * 60), "day"),
        _ when minutes % 60 is 0 => $"{minutes / 60} h",
        _ => $"{minutes} min",
    };

    /// <summary>Its times, such as "Every Sunday at 03:00", with their time zone where that is not the reader's.</summary>
    public static string When(ScheduleView schedule, TimeZoneInfo? zone)
    {
        var spec = schedule.Spec;
        if (OneTime.Parse(spec.When ?? string.Empty) is { } only)
        {
            return $"Once, on {Time(only, zone)}";
        }

        var sentence = Show.Line(schedule.Understood?.Words ?? spec.When, 300);
        return spec.TimeZone == (zone ?? TimeZoneInfo.Utc).Id ? sentence : $"{sentence} ({spec.TimeZone})";
    }

    /// <summary>Which machines it is for, such as "tag web or pool shop"; null for all.</summary>
    public static string? Machines(ScheduleSpec spec)
    {
        string?[] parts =
        [
            Chosen(spec.Tags, spec.Pools, spec.Names, filter: null),
            Listed("group ", spec.Groups),
            spec.Filter,
        ];
        var text = string.Join(", and ", parts.Where(part => !string.IsNullOrEmpty(part)));
        return text is "" ? null : Show.Line(text, 200);
    }

    /// <summary>Tags, pools, names and a filter of which any makes a match.</summary>
    public static string Chosen(IReadOnlyList<string?>? tags, IReadOnlyList<string?>? pools, IReadOnlyList<string?>? names, string? filter)
    {
        string?[] parts = [Listed("tag ", tags), Listed("pool ", pools), Listed(string.Empty, names), filter];
        return Show.Line(string.Join(" or ", parts.OfType<string>()), 200);
    }

    /// <summary>How it works, in a few words each.</summary>
    public static IEnumerable<string> How(ScheduleSpec spec)
    {
        if (spec.Options?.GetValueOrDefault("sources") is { ValueKind: JsonValueKind.Array } sources)
        {
            yield return Show.Line(string.Join(" + ", sources.EnumerateArray()), 100);
        }
        else if (spec.Options?.GetValueOrDefault("source") is { ValueKind: JsonValueKind.String } source)
        {
            yield return StoredWork.IsOfRelease(source.GetString()) ? "release upgrade" : Show.Line(source.GetString(), 100);
        }

        if (IsOn("security_only"))
        {
            yield return "security updates only";
        }

        if (IsOn(ExploitedFixes.Option))
        {
            yield return "fixes of exploited vulnerabilities only";
        }

        if (IsOn(NightlyRuns.Option))
        {
            yield return "keeps the weekly restore points";
        }

        if (IsOn("restart_services"))
        {
            yield return "restarts services";
        }

        if (IsOn(OldCodeReboots.Option))
        {
            yield return "also for outdated libraries, where all comes back";
        }

        if (spec.ApprovalHours is { } hours)
        {
            yield return $"asks {Length(hours * 60)} before";
        }

        if (spec is { DownloadHours: { } before, Action: not ("check" or "reboot") })
        {
            yield return before is 0 ? "downloads in the window" : $"downloads {Length(before * 60)} before";
        }

        if (spec.Follows is { } ring)
        {
            yield return $"{Show.Count(ring.Days, "day")} after {Show.Line(ring.Schedule)}";
        }

        bool IsOn(string option) => spec.Options?.GetValueOrDefault(option).ValueKind is JsonValueKind.True;
    }

    /// <summary>How a schedule stands: what stops it, else its newest run; null before the first.</summary>
    public static (string Word, Mood Mood)? State(ScheduleView schedule) => schedule switch
    {
        { Notice.Code: "disabled" } => ("switched off", Mood.Neutral),
        { Notice.Code: "paused" } => ("paused", Mood.Neutral),
        { Notice: not null } => ("stopped", Mood.Warning),
        { Current: { } current } => State(current),
        _ => null,
    };

    public static string Size(ComingRun run)
    {
        var noun = run.Action switch { ScheduleAction.PatchGuests => "guest", ScheduleAction.Campaign => "node", _ => "machine" };
        var size = run.Targets is 0
            ? $"no {noun}s"
            : $"{Show.Count(run.Targets, noun)}, about {Show.Number(Math.Max(1, run.Minutes))} min";
        if (run is { Targets: 0, Unaffected: > 0 })
        {
            size = $"{Show.Count(run.Unaffected, noun)} with nothing to fix now";
        }

        return run.Skipped is 0 ? size : $"{size}, {Show.Number(run.Skipped)} skipped";
    }

    public static (string Word, Mood Mood) State(RunSummary run) => run.Status switch
    {
        RunStatus.AwaitingApproval => ("needs approval", Mood.Warning),
        RunStatus.Ready => ("waits for its start", Mood.Waiting),
        RunStatus.Rejected => ("rejected", Mood.Neutral),
        RunStatus.Planning => ("checking for updates", Mood.Busy),
        RunStatus.Skipped when run.Reason?.Code is "frozen" => ("frozen", Mood.Neutral),
        RunStatus.Skipped => ("skipped", Mood.Warning),
        RunStatus.Completed when run.Failed + run.Unhealthy + run.RolledBack > 0 => ("with failures", Mood.Bad),
        RunStatus.Completed when run.Skipped > 0 => (run.Succeeded > 0 ? "partly done" : "skipped", Mood.Warning),
        RunStatus.Completed when run.OnlyHeld > 0 => ("updates held", Mood.Warning),
        RunStatus.Completed => ("done", Mood.Good),
        var status => ($"{status}".ToLowerInvariant(), Mood.Busy),
    };

    public static (string Word, Mood Mood) State(RunTargetView target, bool isComing) => (target.Status, target.Result) switch
    {
        (_, TargetResult.Unhealthy) => ("became unhealthy", Mood.Bad),
        (_, TargetResult.RolledBack) => ("rolled back", Mood.Bad),
        (_, TargetResult.Held) => ("updates held", Mood.Warning),
        (_, TargetResult.NothingToInstall) => ("already up to date", Mood.Neutral),
        (TargetStatus.Succeeded, _) => ("done", Mood.Good),
        (TargetStatus.Failed, _) => ("failed", Mood.Bad),
        (TargetStatus.Running, _) => ("running", Mood.Busy),
        (TargetStatus.Waiting, _) => (isComing ? "planned" : "waiting", Mood.Waiting),
        _ => ("skipped", Mood.Neutral),
    };

    /// <summary>True for a rolling update that was planned for later. It is stored as a schedule, and listed with its kind.</summary>
    public static bool IsPlannedOnce(ScheduleView schedule) =>
        schedule is { Partial: false, Spec: { Action: "campaign", Clusters.Count: 1, When: { } time } } && OneTime.Parse(time) is not null;

    private static string? Listed(string kind, IReadOnlyList<string?>? names) =>
        names is [_, ..] ? $"{kind}{string.Join(", ", names)}" : null;
}
