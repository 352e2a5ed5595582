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

        weekly = Setup.FindWeekly(book, who);
        foreach (var part in AutomationPart.All.Where(part => book.Find(part.Name) is null))
        {
            if (RefuseToCreate(part, who) is { } reason)
            {
                locked[part.Name] = reason;
            }
        }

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
            .Select(schedule => $"The time of the schedule {schedule.Name} is in {schedule.TimeZone}.").ToArray();
        var recommended = Describe(part => part == AutomationPart.Weekly || (Find(part)?.Enabled ?? !IsDeclined(part)));
        var isRebootDayFixed = HasOwnTime(AutomationPart.Reboots) || locked.ContainsKey(Setup.Guests);
        var reboots = FindTime(AutomationPart.Reboots) ?? Times.Find(AutomationPart.Reboots);
        return new(Describe(part => Find(part)?.Enabled is true), recommended, [.. stored.Keys.Select(part => part.Name)], locked)
        {
            RebootDay = isRebootDayFixed ? $"{reboots.Day}" : null,
            Notice = elsewhere is [] ? null : string.Join(' ', elsewhere),
        };

        bool IsDeclined(AutomationPart part) => part.Offer is not null && OfferNames.IsDeclined(part.Offer, book);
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

    /// <summary>Lists the schedules that a request creates or changes. Saving the others would drop their waiting plans.</summary>
    public IEnumerable<AutomationChange> ListChanges(AutomationSpec request, AutomationTimes times, string zone)
    {
        foreach (var part in AutomationPart.All)
        {
            var before = Find(part);
            if (before is null && part.Read(request) is not true)
            {
                continue;
            }

            var current = FindSpec(part);
            var spec = current is null ? Create(part, times) : Move(current, part, times);
            if (spec.When != current?.When || (request.TimeZone is not null && spec.TimeZone != zone))
            {
                // The stored text may end with its own zone.
                spec = spec with { When = WhenChoice.Interpret(spec.When!)!.Text, TimeZone = zone };
            }

            spec = spec with { Enabled = part.Read(request) ?? spec.Enabled };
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

    private ScheduleSpec? FindSpec(AutomationPart part) => Find(part) is { } schedule ? ScheduleSpec.Of(schedule) : null;

    private WhenChoice? FindTime(AutomationPart part) => stored.GetValueOrDefault(part).When;

    private bool HasOwnTime(AutomationPart part) => FindTime(part) is { } own && own != Times.Find(part);

    // A new schedule must not reach machines that the owner's existing ones leave out, or get around their approval.
    private string? RefuseToCreate(AutomationPart part, Requester who)
    {
        var isForNodes = part == AutomationPart.Nodes || part == AutomationPart.NodeSecurity;
        if (book.Find(isForNodes ? Setup.Nodes : Setup.Guests) is { } full && !who.Sees(full))
        {
            return locked[full.Name];
        }

        if (part == AutomationPart.Nightly && Find(AutomationPart.Weekly)?.ApprovalLead is not null)
        {
            return $"The schedule {Setup.Guests} needs your approval for each run, so nothing is installed in between.";
        }

        var custom = book with { Schedules = [.. book.Schedules.Where(schedule => !Edits(schedule))] };
        var usual = Setup.Recommended.ListSchedules(sources: []).ToDictionary(entry => entry.Spec.Name!, entry => entry.Spec);
        var rival = Setup.FindRival(usual[part.Name], custom, who);
        if (part == AutomationPart.Reboots && weekly is null)
        {
            rival ??= Setup.FindRival(usual[Setup.Guests], custom, who);
        }

        if (rival is null)
        {
            return null;
        }

        var isNarrow = rival.Filter is not null || rival.Groups.Count > 0;
        var others = isNarrow ? " For the machines that it doesn't select, press New schedule." : null;
        var advice = rival.Enabled ? others : " That schedule is disabled, so enable or delete it.";
        return $"This isn't offered here, because it could overlap with your own schedule '{rival.Name}'.{advice}";
    }

    private AutomationTimes ReadTimes()
    {
        var ofWeekly = weekly is null ? null : WhenChoice.Interpret(weekly.When!);
        var usual = AutomationTimes.Around(ofWeekly?.Every is "week" ? ofWeekly : WhenChoice.Usual);
        var afterNodes = FindTime(AutomationPart.NodeSecurity)?.Add(NightlyNodeRuns.Lead - NightlyRuns.Lead);
        return new(
            FindTime(AutomationPart.Nightly) ?? afterNodes ?? usual.Nightly,
            FindTime(AutomationPart.Weekly) ?? usual.Weekly,
            FindTime(AutomationPart.Nodes) ?? usual.Nodes)
        {
            HasWeekly = weekly is { Enabled: true },
            HasNodes = Find(AutomationPart.Nodes) is { Enabled: true },
        };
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

    // It takes the machines and exclusions of the other schedule for guests, or for nodes.
    private ScheduleSpec Create(AutomationPart part, AutomationTimes times)
    {
        var ofGuests = weekly ?? FindSpec(AutomationPart.Nightly);
        var all = Setup.Recommended.ExcludeDeclined(book) with { NightlySecurity = true, NodeSecurity = true, RebootGuests = true };
        var specs = (all with { Weekly = ofGuests }).ListSchedules(Coverage.AgreedSources(book));
        var spec = specs.First(entry => entry.Spec.Name == part.Name).Spec;
        if (part == AutomationPart.Nightly)
        {
            spec = FindSpec(AutomationPart.Weekly)?.CreateNightly(times.Weekly.At) ?? spec;
            spec = spec with { WindowMinutes = (int)times.NightlyLength.TotalMinutes };
        }
        else if (part == AutomationPart.NodeSecurity)
        {
            spec = FindSpec(AutomationPart.Nodes)?.CreateNightlyForNodes(times.Nodes.At) ?? spec;
        }
        else if (part != AutomationPart.Reboots)
        {
            var nightly = FindSpec(part == AutomationPart.Weekly ? AutomationPart.Nightly : AutomationPart.NodeSecurity);
            spec = nightly is null ? spec : spec.RestrictLike(nightly);
        }

        return spec with { When = times.Find(part).Text, Enabled = true };
    }

    // A time or length that the form doesn't show follows the others, unless the owner has changed it.
    private ScheduleSpec Move(ScheduleSpec spec, AutomationPart part, AutomationTimes times)
    {
        var (schedule, own) = stored[part];
        var when = HasOwnTime(part) ? own : times.Find(part);
        if (when != own)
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
