using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>The homelab preset with the day and time that the user has chosen for the guests.</summary>
/// <param name="Request">The preset.</param>
/// <param name="Guests">When guests are updated.</param>
public sealed record PresetChoice(PresetRequest Request, WhenChoice Guests)
{
    /// <summary>Hosts are updated on the weekday before the guests, so that their windows never overlap.</summary>
    public WhenChoice Hosts => Guests with { Every = "month", Day = ShiftDay(-1) };

    private WhenChoice Restarts
    {
        get
        {
            var time = Guests.At.AddHours(1, out var days);
            return Guests with { At = time, Day = ShiftDay(days) };
        }
    }

    /// <summary>True for the name of a schedule that the preset creates.</summary>
    public static bool IsPreset(string schedule) => schedule is "guests" or "hosts" or "restarts" or Coverage.NightlyName;

    /// <summary>Creates the schedules and moves the new ones to the chosen time. Returns the first failure, if any.</summary>
    public async Task<ApiAnswer> Create(IDashboardClient client, IReadOnlyList<ScheduleView> existing)
    {
        var created = await client.Send(HttpMethod.Post, "/api/presets/homelab", Request);
        if (!created.IsOk || Guests == WhenChoice.Usual)
        {
            return created;
        }

        var added = created.Read<ScheduleView[]>().ExceptBy(existing.Select(schedule => schedule.Name), schedule => schedule.Name);
        foreach (var schedule in added.Where(schedule => IsPreset(schedule.Name)))
        {
            var when = schedule.Name switch
            {
                "hosts" => Hosts,
                "restarts" => Restarts,
                Coverage.NightlyName => Guests with { Every = "day", At = Guests.At.Add(-NightlyRuns.Lead) },
                _ => Guests,
            };
            var moved = await client.Send(HttpMethod.Put, $"/api/schedules/{schedule.Name}", schedule.Spec with { When = when.Text });
            if (!moved.IsOk)
            {
                return moved;
            }
        }

        return created;
    }

    private DayOfWeek ShiftDay(int days) => (DayOfWeek)(((int)Guests.Day + days + 7) % 7);
}
