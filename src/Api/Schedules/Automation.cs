using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Api.Schedules;

/// <summary>Reads the stored schedules as the choices of the Automation form, and turns changed choices back into schedules.</summary>
internal sealed class Automation
{
    private readonly ScheduleBook book;
    private readonly Dictionary<AutomationPart, (Schedule Schedule, WhenChoice When)> stored = [];
    private readonly Dictionary<string, string> locked = [];
    private readonly ScheduleSpec? weekly;

    public Automation(ScheduleBook book, Requester who)
    {
        this.book = book;
        foreach (var part in AutomationPart.All)
        {
            if (book.Find(part.Name) is not { } schedule)
            {
                continue;
            }

            if (!who.Sees(schedule))
            {
                locked[part.Name] = $"The schedule {part.Name} includes clusters that you can't access.";
            }
            else if (WhenChoice.Interpret(schedule.When) is { } when && part.Describes(schedule, when))
            {
                stored[part] = (schedule, when);
            }
            else
            {
                locked[part.Name] = $"The schedule {part.Name} has settings that this form can't show, so edit it on its own page.";
            }
        }

        var custom = book with { Schedules = [.. book.Schedules.Where(schedule => !Edits(schedule))] };
        foreach (var (spec, _) in Setup.Recommended.ListSchedules(sources: []).Where(part => book.Find(part.Spec.Name!) is null))
        {
            if (Setup.FindRival(spec, custom, who) is { } rival)
            {
                locked[spec.Name!] = $"This could overlap with your own schedule '{rival.Name}', so it isn't offered here.";
            }
        }

        weekly = Setup.FindWeekly(book, who);
        Zone = AutomationPart.All.Select(part => Find(part)?.TimeZone).Append(weekly?.TimeZone).FirstOrDefault(zone => zone is not null);
        Times = ReadTimes();
    }

    /// <summary>The time zone of the form; null before the first schedule.</summary>
    public string? Zone { get; }

    public AutomationTimes Times { get; }

    /// <summary>True for a schedule that the form shows.</summary>
    public bool Edits(Schedule schedule) => stored.Values.Any(known => known.Schedule.Id == schedule.Id);

    public AutomationView ToView()
    {
        var elsewhere = stored.Values.Select(known => known.Schedule).Where(schedule => schedule.TimeZone != Zone)
            .Select(schedule => $"The schedule {schedule.Name} uses {schedule.TimeZone}.").ToArray();
        var recommended = Describe(part => Find(part)?.Enabled is true || part.Offer is null || !OfferNames.IsDeclined(part.Offer, book));
        return new(Describe(part => Find(part)?.Enabled is true), recommended, [.. stored.Keys.Select(part => part.Name)], locked)
        {
            RebootDay = HasOwnTime(AutomationPart.Reboots) ? $"{stored[AutomationPart.Reboots].When.Day}" : null,
            Notice = elsewhere is [] ? null : $"{string.Join(' ', elsewhere)} Saving keeps the times of day, and uses {Zone} for all.",
        };
    }

    /// <summary>Refuses the fields of a request that belong to a locked schedule.</summary>
    public void RefuseLocked(AutomationSpec request, Dictionary<string, string[]> errors)
    {
        (AutomationPart Part, string Field, object? Value)[] fields =
        [
            .. AutomationPart.All.Select(part => (part, part.Field, (object?)part.Read(request))),
            (AutomationPart.Nightly, AutomationPart.Nightly.TimeField, request.NightlyWhen),
            (AutomationPart.Weekly, AutomationPart.Weekly.TimeField, request.WeeklyWhen),
            (AutomationPart.Nodes, AutomationPart.Nodes.TimeField, request.NodeWhen),
            (AutomationPart.Nodes, "node_approval", request.NodeApproval),
        ];
        foreach (var (part, field, value) in fields)
        {
            if (value is not null && locked.TryGetValue(part.Name, out var reason))
            {
                errors[field] = [reason];
            }
        }
    }

    /// <summary>Lists the schedules that a request creates or changes. The others aren't saved, because that drops a waiting plan.</summary>
    public IEnumerable<AutomationChange> ListChanges(AutomationSpec request, AutomationTimes times, string zone)
    {
        foreach (var part in AutomationPart.All)
        {
            var before = Find(part);
            if (before is null && part.Read(request) is not true)
            {
                continue;
            }

            var current = before is null ? null : ScheduleSpec.Of(before);
            var spec = current is null ? Create(part, times) : Move(current, part, times, zone);
            spec = spec with { Enabled = part.Read(request) ?? spec.Enabled, TimeZone = zone };
            if (part == AutomationPart.Nodes && request.NodeApproval is { } asks)
            {
                spec = spec with { ApprovalHours = asks ? spec.ApprovalHours ?? Setup.NodeApprovalHours : null };
            }

            if (spec != current)
            {
                yield return new(part, before, spec);
            }
        }
    }

    private Schedule? Find(AutomationPart part) => stored.GetValueOrDefault(part).Schedule;

    private WhenChoice? FindTime(AutomationPart part) => stored.GetValueOrDefault(part).When;

    private bool HasOwnTime(AutomationPart part) => FindTime(part) is { } own && own != Times.Find(part);

    private AutomationTimes ReadTimes()
    {
        var ofWeekly = weekly is null ? null : WhenChoice.Interpret(weekly.When!);
        var usual = AutomationTimes.Around(ofWeekly?.Every is "week" ? ofWeekly : WhenChoice.Usual);
        var afterNodes = FindTime(AutomationPart.NodeSecurity)?.Add(NightlyNodeRuns.Lead - NightlyRuns.Lead);
        return new(
            FindTime(AutomationPart.Nightly) ?? afterNodes ?? usual.Nightly,
            FindTime(AutomationPart.Weekly) ?? usual.Weekly,
            FindTime(AutomationPart.Nodes) ?? usual.Nodes);
    }

    private AutomationSpec Describe(Func<AutomationPart, bool> isOn)
    {
        var nodes = Find(AutomationPart.Nodes);
        return new()
        {
            TimeZone = Zone,
            NightlySecurity = ShowSwitch(AutomationPart.Nightly),
            NightlyWhen = ShowTime(AutomationPart.Nightly),
            WeeklyUpdates = ShowSwitch(AutomationPart.Weekly),
            WeeklyWhen = ShowTime(AutomationPart.Weekly),
            RebootGuests = ShowSwitch(AutomationPart.Reboots),
            NodeSecurity = ShowSwitch(AutomationPart.NodeSecurity),
            NodeUpdates = ShowSwitch(AutomationPart.Nodes),
            NodeWhen = ShowTime(AutomationPart.Nodes),
            NodeApproval = locked.ContainsKey(Setup.Nodes) ? null : nodes is null || nodes.ApprovalLead is not null,
        };

        bool? ShowSwitch(AutomationPart part) => locked.ContainsKey(part.Name) ? null : isOn(part);

        string? ShowTime(AutomationPart part) => locked.ContainsKey(part.Name) ? null : Times.Find(part).Text;
    }

    // A nightly schedule takes the machines and exclusions of the full update, so that it reaches nothing which that one leaves out.
    private ScheduleSpec Create(AutomationPart part, AutomationTimes times)
    {
        var all = Setup.Recommended.ExcludeDeclined(book) with { NightlySecurity = true, NodeSecurity = true, RebootGuests = true };
        var spec = (all with { Weekly = weekly }).ListSchedules(Coverage.AgreedSources(book)).First(one => one.Spec.Name == part.Name).Spec;
        if (part == AutomationPart.Nightly)
        {
            spec = Find(AutomationPart.Weekly) is { } guests ? ScheduleSpec.Of(guests).CreateNightly(times.Weekly.At) : spec;
            spec = spec with { WindowMinutes = (int)times.NightlyLength.TotalMinutes };
        }
        else if (part == AutomationPart.NodeSecurity && Find(AutomationPart.Nodes) is { } nodes)
        {
            spec = ScheduleSpec.Of(nodes).CreateNightlyForNodes(times.Nodes.At);
        }

        return spec with { When = times.Find(part).Text };
    }

    // A time or length that the form doesn't show follows the others, unless the owner has changed it.
    private ScheduleSpec Move(ScheduleSpec spec, AutomationPart part, AutomationTimes times, string zone)
    {
        var (schedule, own) = stored[part];
        var when = HasOwnTime(part) ? own : times.Find(part);
        if (when != own || zone != spec.TimeZone)
        {
            spec = spec with { When = when.Text };
        }

        var hasUsualLength = schedule.Length == Times.NightlyLength || schedule.Length == NightlyRuns.Lead;
        if (part == AutomationPart.Nightly && times != Times && hasUsualLength)
        {
            spec = spec with { WindowMinutes = (int)times.NightlyLength.TotalMinutes };
        }

        return spec;
    }
}

/// <summary>A schedule that the Automation form saves.</summary>
/// <param name="Part">Its checkbox.</param>
/// <param name="Before">The stored schedule; null for a new one.</param>
/// <param name="After">Its new settings.</param>
internal sealed record AutomationChange(AutomationPart Part, Schedule? Before, ScheduleSpec After)
{
    /// <summary>True when it runs at a time at which it did not run before.</summary>
    public bool HasNewWindows => Before is not { Enabled: true } || Before.When != After.When || Before.TimeZone != After.TimeZone
        || Before.Length.TotalMinutes < After.WindowMinutes;

    /// <summary>Describes it for the audit log.</summary>
    public string Describe()
    {
        var state = After.Enabled is false ? "disabled" : "enabled";
        var approval = After.ApprovalHours is null ? null : ", with approval";
        return $"{Part.Name}: {state}, {After.When} ({After.TimeZone}){approval}";
    }
}
