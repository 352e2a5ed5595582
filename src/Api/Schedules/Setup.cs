using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Api.Schedules;

/// <summary>The first settings of an installation. Everything is off by default, so that the released preset gains nothing.</summary>
internal sealed record Setup
{
    public const string Guests = "guests";
    public const string Nodes = "hosts";
    public const string OnlyGuests = "proxmox_role=='guest'";
    public const int NodeApprovalHours = 18;

    public const string IsolationNote =
        "A container is briefly unreachable while an application is updated, so that a bad version can be rolled back.";

    /// <summary>The one definition of the recommended setup. A new kind of change here also needs an <see cref="Offer"/>.</summary>
    public static readonly Setup Recommended = new()
    {
        Protect = true,
        Revert = true,
        BlockBadVersions = true,
        HoldBlacklisted = true,
        Isolate = true,
        NightlySecurity = true,
        NodeSecurity = true,
        RemoveOldKernels = true,
        RemoveBadKernels = true,
        ApprovesDowntime = true,
        RebootGuests = true,
        RebootServer = true,
    };

    private const string Reboots = Coverage.RebootsName;

    /// <summary>The day of the guests' weekly update.</summary>
    public DayOfWeek Day { get; init; } = DayOfWeek.Sunday;

    public TimeOnly Time { get; init; } = new(3, 0);

    /// <summary>Null for the server's.</summary>
    public string? TimeZone { get; init; }

    /// <summary>True for a snapshot or backup before each update.</summary>
    public bool Protect { get; init; }

    /// <summary>True when <see cref="Protect"/> also turns reverts on.</summary>
    public bool Revert { get; init; }

    /// <summary>True when <see cref="Protect"/> also keeps bad versions from unattended-upgrades.</summary>
    public bool BlockBadVersions { get; init; }

    /// <summary>True when <see cref="Protect"/> also holds the packages that guests exclude from unattended-upgrades.</summary>
    public bool HoldBlacklisted { get; init; }

    /// <summary>True when <see cref="Protect"/> also keeps clients out while an application is updated.</summary>
    public bool Isolate { get; init; }

    public bool NightlySecurity { get; init; }

    /// <summary>True to install Debian's security fixes on nodes every night.</summary>
    public bool NodeSecurity { get; init; }

    public bool RemoveOldKernels { get; init; }

    public bool RemoveBadKernels { get; init; }

    /// <summary>True when the nodes' approval covers newer versions, and our snapshots don't turn a migration into a shutdown.</summary>
    public bool ApprovesDowntime { get; init; }

    public bool RebootGuests { get; init; }

    /// <summary>The existing schedule that updates guests, whose selection the reboots take; null for all guests.</summary>
    public ScheduleSpec? Weekly { get; init; }

    /// <summary>True when <see cref="RebootGuests"/> includes the server's own guest.</summary>
    public bool RebootServer { get; init; }

    /// <summary>Nodes are updated on the weekday before the guests, so that their windows never overlap.</summary>
    public DayOfWeek NodeDay => ShiftDay(-1);

    public static bool CreatesSchedule(string name) => name is Guests or Nodes or Reboots or Coverage.NightlyName or NightlyNodeRuns.Name;

    /// <summary>Finds the schedule that updates the guests, if it is clear which one that is.</summary>
    public static ScheduleSpec? FindWeekly(ScheduleBook book, Requester who)
    {
        var updates = book.Schedules.Where(schedule => schedule is { Action: ScheduleAction.PatchGuests, IsNightly: false })
            .Where(schedule => OneTime.Parse(schedule.When) is null && who.Sees(schedule)).ToArray();
        var weekly = updates is [var only] ? only : updates.FirstOrDefault(schedule => schedule.Name is Setup.Guests);
        return weekly is null ? null : ScheduleSpec.Of(weekly);
    }

    /// <summary>Finds the owner's schedule for the same work, because a second one would reach the machines that it leaves out.</summary>
    public static Schedule? FindRival(ScheduleSpec spec, ScheduleBook book, Requester who) => book.Schedules
        .Where(schedule => OneTime.Parse(schedule.When) is null && !schedule.IsExploitedOnly)
        .Where(schedule => !schedule.InstallsDebianFixes || spec.Name is NightlyNodeRuns.Name)
        .FirstOrDefault(schedule => who.Sees(schedule) && ScheduleSpec.Of(schedule).Action == spec.Action);

    public Setup StartAt(DateTimeOffset local, string zone) =>
        this with { Day = local.DayOfWeek, Time = TimeOnly.FromTimeSpan(local.TimeOfDay), TimeZone = zone };

    /// <summary>Leaves out the parts that the owner has declined as offers.</summary>
    public Setup ExcludeDeclined(ScheduleBook book) => this with
    {
        Revert = Revert && !OfferNames.IsDeclined(OfferNames.Revert, book),
        BlockBadVersions = BlockBadVersions && !OfferNames.IsDeclined(OfferNames.BlockBadVersions, book),
        HoldBlacklisted = HoldBlacklisted && !OfferNames.IsDeclined(OfferNames.HoldBlacklisted, book),
        Isolate = Isolate && !OfferNames.IsDeclined(OfferNames.Isolate, book),
        NightlySecurity = NightlySecurity && !OfferNames.IsDeclined(OfferNames.Nightly, book),
        RemoveOldKernels = RemoveOldKernels && !OfferNames.IsDeclined(OfferNames.OldKernels, book),
        RemoveBadKernels = RemoveBadKernels && !OfferNames.IsDeclined(OfferNames.BadKernels, book),
        NodeSecurity = NodeSecurity && !OfferNames.IsDeclined(OfferNames.NodeSecurity, book),
        RebootGuests = RebootGuests && !OfferNames.IsDeclined(OfferNames.GuestReboots, book),
        RebootServer = RebootServer && !OfferNames.IsDeclined(OfferNames.ServerReboot, book),
    };

    /// <summary>Lists the schedules, each with a sentence that describes it.</summary>
    /// <param name="sources">The sources of the guests' weekly update.</param>
    public IEnumerable<(ScheduleSpec Spec, string Text)> ListSchedules(string[] sources)
    {
        var time = ScheduleEdits.Format(Time);
        var guests = Create(Guests, "patch-guests", $"every {Day} at {time}").WithOption("restart_services", true);
        yield return (
            sources.Length > 1 ? guests.WithSources(sources) : guests,
            $"Guests are updated {guests.When}, and services that use outdated libraries are restarted.");
        if (NightlySecurity)
        {
            var nightly = guests.CreateNightly(Time);
            yield return (nightly, $"Guests get their security updates {nightly.When}.");
        }

        var nodes = Create(Nodes, "campaign", $"first {NodeDay} at {time}") with { ApprovalHours = NodeApprovalHours };
        var text = $"Nodes are updated on the first {NodeDay} of the month at {time}, after your approval.";
        nodes = ApprovesDowntime ? nodes.WithOption("accept_newer_versions", true).WithOption("remove_snapshots", true) : nodes;
        nodes = RemoveBadKernels ? nodes.TurnOn(ScheduleSwitch.RemoveBadKernels) : nodes;
        yield return RemoveOldKernels ? (nodes.TurnOn(ScheduleSwitch.RemoveOldKernels), $"{text} Old kernels are removed.") : (nodes, text);
        if (NodeSecurity)
        {
            var fixes = nodes.CreateNightlyForNodes(Time);
            yield return (fixes, $"Nodes get Debian's security fixes {fixes.When}, without a reboot.");
        }

        if (RebootGuests)
        {
            var reboots = CreateReboots();
            var server = RebootServer ? "including" : "except";
            yield return (reboots, $"Guests are rebooted {reboots.When} if an update needs it, {server} the one that runs NannyOrleans.");
        }
    }

    /// <summary>Creates the schedule that reboots guests an hour after their weekly update, where that is needed and safe.</summary>
    public ScheduleSpec CreateReboots()
    {
        var later = ScheduleEdits.Format(Time.AddHours(1, out var days));
        var when = $"every {ShiftDay(days)} at {later}";
        var reboots = Create(Reboots, "reboot", when).TurnOn(ScheduleSwitch.OldCode).SelectLike(Weekly) with
        {
            WindowMinutes = 180,
            Filter = Weekly?.Filter is { } filter ? $"{OnlyGuests}&&({filter})" : OnlyGuests,
        };
        return RebootServer ? reboots.TurnOn(ScheduleSwitch.RebootServer) : reboots;
    }

    private ScheduleSpec Create(string name, string action, string when) =>
        new() { Name = name, Action = action, When = when, TimeZone = TimeZone };

    private DayOfWeek ShiftDay(int days) => (DayOfWeek)(((int)Day + days + 7) % 7);
}
