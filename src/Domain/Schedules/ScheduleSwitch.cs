using System.Text.Json;

namespace NannyOrleans.Domain.Schedules;

/// <summary>An option that the schedule reads itself. All other options are fields of the request that its action makes.</summary>
/// <param name="Name">Its key in the schedule's options.</param>
/// <param name="Action">The action that has it; null for all.</param>
public sealed record ScheduleSwitch(string Name, ScheduleAction? Action)
{
    /// <summary>Installs only the fixes of exploited vulnerabilities.</summary>
    public static readonly ScheduleSwitch ExploitedOnly = new(ExploitedFixes.Option, Action: null);

    /// <summary>Keeps the weekly runs' snapshots.</summary>
    public static readonly ScheduleSwitch Nightly = new(NightlyRuns.Option, ScheduleAction.PatchGuests);

    /// <summary>Also reboots machines that use outdated libraries.</summary>
    public static readonly ScheduleSwitch OldCode = new(OldCodeReboots.Option, ScheduleAction.Reboot);

    /// <summary>Also reboots the server's own guest.</summary>
    public static readonly ScheduleSwitch RebootServer = new(OldCodeReboots.ServerOption, ScheduleAction.Reboot) { IsOffered = true };

    /// <summary>Removes the kernels that apt no longer needs.</summary>
    public static readonly ScheduleSwitch RemoveOldKernels = new("remove_old_kernels", ScheduleAction.Campaign) { IsOffered = true };

    /// <summary>Removes a new kernel that can't be configured, or that fails its trial boot.</summary>
    public static readonly ScheduleSwitch RemoveBadKernels = new("remove_bad_kernels", ScheduleAction.Campaign) { IsOffered = true };

    /// <summary>The only list of switches. The API, export and apply all accept exactly these.</summary>
    public static readonly IReadOnlyList<ScheduleSwitch> All =
        [ExploitedOnly, Nightly, OldCode, RebootServer, RemoveOldKernels, RemoveBadKernels];

    /// <summary>True when the owner is asked about it while it is unset, so that false means more than no value.</summary>
    public bool IsOffered { get; private init; }

    /// <summary>Lists the switches of an action.</summary>
    public static IEnumerable<ScheduleSwitch> List(ScheduleAction action) =>
        All.Where(option => option.Action is null || option.Action == action);

    /// <summary>True for its name, in any case, like every other field of a request.</summary>
    public bool IsNamed(string name) => name.Equals(Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads its value in a schedule; null when it is unset.</summary>
    public bool? Read(Schedule schedule)
    {
        if (!schedule.Options.Contains(Name, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        using var options = JsonDocument.Parse(schedule.Options);
        var value = options.RootElement.EnumerateObject().FirstOrDefault(option => IsNamed(option.Name)).Value;
        return value.ValueKind is JsonValueKind.True or JsonValueKind.False ? value.GetBoolean() : null;
    }
}
