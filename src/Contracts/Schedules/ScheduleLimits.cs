using System.Text.Json;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>What a person might expect of a schedule, and it does not do. Pages and the terminal say it alike.</summary>
public static class ScheduleLimits
{
    /// <summary>All of it, in a few words each.</summary>
    public static IEnumerable<string> InShort(ScheduleView schedule)
    {
        if (schedule.WaysBack is { Nothing: > 0 } ways)
        {
            yield return $"{Wording.Count(ways.Nothing, "guest")} without a snapshot";
        }

        if (schedule.LeftOut is [_, ..])
        {
            yield return HasOnlyPackages(schedule) ? "packages only" : $"without {Titles(schedule)}";
        }
    }

    /// <summary>All of it, in sentences.</summary>
    public static IEnumerable<string> InWords(ScheduleView schedule) =>
        new[] { WithoutSnapshot(schedule), LeftOut(schedule) }.OfType<string>();

    /// <summary>Says that guests are updated without protection; null when none is.</summary>
    public static string? WithoutSnapshot(ScheduleView schedule)
    {
        if (schedule.WaysBack is not { Nothing: > 0 } ways)
        {
            return null;
        }

        return $"{Wording.Count(ways.Nothing, "guest gets", "guests get")} no snapshot or backup. A bad update can't be rolled back there.";
    }

    /// <summary>Says that sources were found which it does not update; null when there are none.</summary>
    public static string? LeftOut(ScheduleView schedule)
    {
        if (schedule.LeftOut is [])
        {
            return null;
        }

        var updated = HasOnlyPackages(schedule) ? "It updates packages only." : "It does not update all sources.";
        return $"{updated} Its machines also have {Titles(schedule)}.";
    }

    private static bool HasOnlyPackages(ScheduleView schedule) =>
        schedule.Spec.Options?.GetValueOrDefault("sources") is not { ValueKind: JsonValueKind.Array } sources
        || sources.GetArrayLength() < 2;

    private static string Titles(ScheduleView schedule) =>
        string.Join(" and ", schedule.LeftOut.Select(name => UpdateSourceKind.Of(name).Title));
}
