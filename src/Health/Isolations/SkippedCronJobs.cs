using System.Globalization;
using Cronos;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Health.Isolations;

/// <summary>Finds the crontab lines that were due while cron was suspended, and that it doesn't catch up on.</summary>
public static class SkippedCronJobs
{
    // After a longer gap, cron only makes up for jobs with a fixed minute and hour, as it does when the clock is set forward.
    private static readonly TimeSpan FullCatchUp = TimeSpan.FromMinutes(4);

    /// <summary>Names each by its file and line, because its command may contain a password.</summary>
    /// <param name="facts">The output of <c>pause_jobs</c>.</param>
    /// <param name="from">The start of the pause.</param>
    /// <param name="until">Its end.</param>
    /// <param name="wasRestarted">True when cron was restarted, which makes it forget all missed runs.</param>
    public static string[] List(FactSheet facts, DateTimeOffset from, DateTimeOffset until, bool wasRestarted)
    {
        if (!wasRestarted && until - from <= FullCatchUp)
        {
            return [];
        }

        // The guest's local time is treated as UTC.
        var zone = facts.FindNames("@zone").FirstOrDefault();
        var hasZone = DateTimeOffset.TryParseExact(zone, "zzz", CultureInfo.InvariantCulture, DateTimeStyles.None, out var local);
        var offset = hasZone ? local.Offset : TimeSpan.Zero;
        return
        [
            .. facts.Find("@cron")
                .Where(row => row.Length is 3 && (wasRestarted || !HasFixedTime(row[2])))
                .Where(row => IsDue(row[2], from.UtcDateTime + offset, until.UtcDateTime + offset))
                .Select(row => $"line {row[1]} of {row[0]}"),
        ];
    }

    private static bool HasFixedTime(string schedule) =>
        schedule is not "@hourly" && !schedule.Split(' ').Take(2).Any(field => field.StartsWith('*'));

    private static bool IsDue(string schedule, DateTime from, DateTime until)
    {
        // Cron runs a job if either its day of the month or its weekday matches, while Cronos needs both.
        string[] alternatives = [schedule];
        var fields = schedule.Split(' ');
        if (fields is [var minute, var hour, var day, var month, var weekday] && !day.StartsWith('*') && !weekday.StartsWith('*'))
        {
            alternatives = [$"{minute} {hour} {day} {month} *", $"{minute} {hour} * {month} {weekday}"];
        }

        return alternatives.Any(text => CronExpression.TryParse(text, out var expression) && expression.GetNextOccurrence(from) <= until);
    }
}
