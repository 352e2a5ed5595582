using System.Globalization;
using System.Text.Json;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Api.Schedules;

/// <summary>The changes to schedules that both a setup and an accepted offer make.</summary>
internal static class ScheduleEdits
{
    private static readonly string[] KeptAtNight = ["restart_services", "exclusions", "protection", "timeout_seconds", "wait_seconds"];
    private static readonly string[] KeptForNodes = ["nodes", "exclusions", "accept_warnings", "accept_repository_problems"];

    /// <summary>Sets an option, and replaces it under any other capitalisation.</summary>
    public static ScheduleSpec WithOption<T>(this ScheduleSpec spec, string name, T value) =>
        spec with { Options = new(ListOptionsExcept(spec, name)) { [name] = JsonSerializer.SerializeToElement(value) } };

    public static ScheduleSpec TurnOn(this ScheduleSpec spec, ScheduleSwitch option) => spec.WithOption(option.Name, true);

    public static ScheduleSpec WithSources(this ScheduleSpec spec, string[] names) =>
        (spec with { Options = new(ListOptionsExcept(spec, "source")) }).WithOption("sources", names);

    /// <summary>Creates the schedule that installs security updates every night on the guests of a weekly one.</summary>
    public static ScheduleSpec CreateNightly(this ScheduleSpec weekly, TimeOnly weeklyTime)
    {
        var nightly = weekly with
        {
            Name = Coverage.NightlyName,
            When = $"every day at {Format(weeklyTime.Add(-NightlyRuns.Lead))}",
            WindowMinutes = (int)NightlyRuns.Lead.TotalMinutes,
            DownloadHours = 0,
            Options = new((weekly.Options ?? []).Where(option => KeptAtNight.Contains(option.Key, StringComparer.OrdinalIgnoreCase))),
        };
        return nightly.WithOption("security_only", true).TurnOn(ScheduleSwitch.Nightly);
    }

    /// <summary>Creates the schedule that installs Debian's security fixes every night on the nodes of one that upgrades them.</summary>
    public static ScheduleSpec CreateNightlyForNodes(this ScheduleSpec upgrades, TimeOnly upgradeTime)
    {
        var length = NightlyNodeRuns.Lead - NightlyRuns.Lead;
        var nightly = upgrades with
        {
            Name = NightlyNodeRuns.Name,
            When = $"every day at {Format(upgradeTime.Add(-NightlyNodeRuns.Lead))}",
            WindowMinutes = (int)length.TotalMinutes,
            ApprovalHours = null,
            DownloadHours = null,
            Follows = null,
            Options = new((upgrades.Options ?? []).Where(option => KeptForNodes.Contains(option.Key, StringComparer.OrdinalIgnoreCase))),
        };

        // A node waits for a running backup, but leaves half of the window to the others.
        return nightly.WithOption("debian_security", true).WithOption("limits", new { gate_seconds = (int)length.TotalSeconds / 2 });
    }

    /// <summary>Gives a full update the machines and exclusions of a nightly schedule.</summary>
    public static ScheduleSpec RestrictLike(this ScheduleSpec full, ScheduleSpec nightly)
    {
        string[] copied = ["nodes", "exclusions", "protection"];
        var options = (nightly.Options ?? []).Where(option => copied.Contains(option.Key, StringComparer.OrdinalIgnoreCase));
        return options.Aggregate(full.SelectLike(nightly), (spec, option) => spec.WithOption(option.Key, option.Value));
    }

    /// <summary>Makes a schedule select the same machines as another.</summary>
    public static ScheduleSpec SelectLike(this ScheduleSpec spec, ScheduleSpec? other) => spec with
    {
        Tags = other?.Tags,
        Pools = other?.Pools,
        Names = other?.Names,
        Groups = other?.Groups,
        Clusters = other?.Clusters,
        Filter = other?.Filter,
    };

    public static string Format(TimeOnly time) => time.ToString("HH:mm", CultureInfo.InvariantCulture);

    private static IEnumerable<KeyValuePair<string, JsonElement>> ListOptionsExcept(ScheduleSpec spec, string name) =>
        (spec.Options ?? []).Where(option => !option.Key.Equals(name, StringComparison.OrdinalIgnoreCase));
}
