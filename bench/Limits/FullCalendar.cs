using System.Globalization;

namespace NannyOrleans.Bench.Limits;

/// <summary>The calendar of 200 hourly schedules. Then again with 20,000 frozen periods, which all lie in its month.</summary>
internal static class FullCalendar
{
    private const int Rounds = 5;
    private const int Calendars = 4;
    private const int SchedulesOfGuest = 2;

    public static async Task Measure(int tenths)
    {
        await using var limited = await LimitedServer.Start(hosts: 1);
        await limited.Server.CheckContainers();
        for (var number = 0; number < 20 * tenths; number++)
        {
            // Two schedules share each guest, so each window has a conflict. Every tenth guest is stopped.
            var running = number / SchedulesOfGuest;
            var filter = $"name=='guest-0-{running + (running / 9)}'";
            var when = $"{number % 60} * * * *";
            var schedule = new { name = $"hourly-{number}", action = "patch-guests", when, window_minutes = 50, filter };
            await limited.Post("/api/schedules", schedule);
        }

        var feed = (await limited.Post("/api/calendar/subscription", new { })).GetProperty("path").GetString()!;
        await Time(limited, "calendar", "/api/calendar", "}]");
        await Time(limited, "calendar-feed", feed, "END:VCALENDAR\r\n");

        for (var number = 0; number < Calendars; number++)
        {
            await limited.Post("/api/freezes", new { name = $"frozen-{number}", calendar = CalendarOf(number, events: 500 * tenths) });
        }

        await Time(limited, "calendar-frozen", "/api/calendar", "}]");
        await Time(limited, "calendar-feed-frozen", feed, "END:VCALENDAR\r\n");
        Figures.AtMost("calendar-memory", limited.PeakMiB, "MiB", LimitedServer.LimitMiB);
    }

    private static async Task Time(LimitedServer limited, string name, string path, string ending)
    {
        var answers = new List<Download>();
        for (var round = 0; round < Rounds; round++)
        {
            var answer = await limited.Read(path, ending);
            answers.Add(answer.IsComplete ? answer : throw new InvalidOperationException($"The answer for {name} is not complete."));
        }

        var times = string.Join(", ", answers.Select(answer => answer.Seconds.ToString("F2", CultureInfo.InvariantCulture)));
        Figures.Say($"{name}: {answers[0].Megabytes:F0} MB in {times} s");
        Figures.AtMost(name, Figures.Median(answers.Select(answer => answer.Seconds)), "s", 1);
    }

    // The calendars take turns, with one minute in every two.
    private static string CalendarOf(int number, int events)
    {
        var first = DateTime.UtcNow.Date.AddDays(2).AddMinutes(2 * number);
        var entries = Enumerable.Range(0, events).Select(entry => string.Create(
            CultureInfo.InvariantCulture,
            $"BEGIN:VEVENT\nUID:{entry}\nDTSTART:{first.AddMinutes(2 * Calendars * entry):yyyyMMddTHHmmss}Z\nDURATION:PT1M\nEND:VEVENT\n"));
        return $"BEGIN:VCALENDAR\nVERSION:2.0\n{string.Concat(entries)}END:VCALENDAR\n";
    }
}
