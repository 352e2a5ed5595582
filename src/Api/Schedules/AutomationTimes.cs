using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>The three times that the Automation form shows. The others follow from them.</summary>
internal sealed record AutomationTimes(WhenChoice Nightly, WhenChoice Weekly, WhenChoice Nodes)
{
    private static readonly TimeSpan ShortestNight = TimeSpan.FromHours(1);

    public bool HasWeekly { get; init; }

    public bool HasNodes { get; init; }

    /// <summary>The length of the nightly window, which ends early when a full update starts.</summary>
    public TimeSpan NightlyLength
    {
        get
        {
            TimeSpan?[] gaps = [NightlyRuns.Lead, HasWeekly ? Weekly.At - Nightly.At : null, HasNodes ? Nodes.At - Nightly.At : null];
            return gaps.Where(gap => gap >= ShortestNight).Min()!.Value;
        }
    }

    /// <summary>Returns the recommended times around a weekly update. Nodes are updated on the day before.</summary>
    public static AutomationTimes Around(WhenChoice weekly)
    {
        var nodes = weekly with { Every = "month", Day = (Setup.Recommended with { Day = weekly.Day }).NodeDay };
        return new(weekly.ToDaily().Add(-NightlyRuns.Lead), weekly, nodes);
    }

    public WhenChoice Find(AutomationPart part)
    {
        if (part == AutomationPart.Reboots)
        {
            return Weekly.Add(TimeSpan.FromHours(1));
        }

        if (part == AutomationPart.NodeSecurity)
        {
            return Nightly.Add(NightlyRuns.Lead - NightlyNodeRuns.Lead);
        }

        if (part == AutomationPart.Nightly)
        {
            return Nightly;
        }

        return part == AutomationPart.Weekly ? Weekly : Nodes;
    }

    /// <summary>Applies the times and switches of a request.</summary>
    public AutomationTimes Change(AutomationSpec request, Dictionary<string, string[]> errors)
    {
        return new(
            Read(AutomationPart.Nightly, request.NightlyWhen, ["day"], "daily, such as 'daily at 01:00'"),
            Read(AutomationPart.Weekly, request.WeeklyWhen, ["week"], "weekly, such as 'Sunday 03:00'"),
            Read(AutomationPart.Nodes, request.NodeWhen, ["week", "month"], "weekly or monthly, such as 'first Saturday at 03:00'"))
        {
            HasWeekly = request.WeeklyUpdates ?? HasWeekly,
            HasNodes = request.NodeUpdates ?? HasNodes,
        };

        WhenChoice Read(AutomationPart part, string? text, string[] allowed, string form)
        {
            if (text is null)
            {
                return Find(part);
            }

            var choice = WhenChoice.Interpret(text);
            errors.Check(part.TimeField, allowed.Contains(choice?.Every), $"It must be {form}. For other times, edit the schedule.");
            errors.Check(
                part.TimeField, Recurrence.Parse(text, TimeZoneInfo.Utc) is not { NamesZone: true }, "Give the time zone in time_zone.");
            return choice ?? Find(part);
        }
    }
}
