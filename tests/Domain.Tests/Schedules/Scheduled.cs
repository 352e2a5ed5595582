using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Schedules;

internal static class Scheduled
{
    public static readonly Schedule Daily = new()
    {
        Id = Some.Id(0),
        Name = "test",
        Action = ScheduleAction.PatchGuests,
        Patch = new(PatchMode.Apply, [], "admin"),
        When = "daily 12:00",
        TimeZone = "UTC",
        Length = TimeSpan.FromHours(4),
        OwnerId = "1",
        ChangedAt = Some.Noon,
    };

    public static ScheduleRun Run(params RunTarget[] targets) =>
        new(Some.Id(1), Daily, new(Some.Noon, Some.Noon + Daily.Length), Some.Noon) { Targets = targets };
}
