using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Finds the failed downloads before a window. A schedule or batch has one alert for all its machines.</summary>
public static class DownloadAlerts
{
    /// <summary>The kind of these alerts.</summary>
    public const string Kind = "download-failed";

    // A mirror that is down fails one machine after the other. The first message should name more than one.
    private const int GatherMinutes = 5;

    /// <summary>The alert of a schedule; null when no download has failed, or its window has passed.</summary>
    public static Alert? Of(Schedule schedule, DownloadProgress? download, DateTimeOffset now)
    {
        if (download is null || Of(schedule.Id, $"schedule {schedule.Name}", download, now) is not { } alert)
        {
            return null;
        }

        return alert with { Cluster = schedule.Clusters is [var only] ? only : null, Groups = schedule.Groups };
    }

    /// <summary>The same for a batch that starts later.</summary>
    public static Alert? Of(JobId batch, DownloadProgress? download, DateTimeOffset now)
    {
        if (download is null || Of(batch, "the planned installation", download, now) is not { } alert)
        {
            return null;
        }

        return alert with { Cluster = download.Cluster };
    }

    private static Alert? Of(JobId owner, string what, DownloadProgress download, DateTimeOffset now)
    {
        if (download.Failures is not [var first, ..] || now >= download.End)
        {
            return null;
        }

        var listed = string.Join(", ", download.Failures.Select(failed => failed.Name));
        var names = Wording.AndMore(listed, download.Failed - download.Failures.Count);
        var cause = download.Failed is 1 ? first.Failure.Message : $"{first.Name}: {first.Failure.Message}";
        var text = $"The download for {what} at {download.Start:u} has failed on {names}. {cause}".TrimEnd('.', ' ');

        // The window downloads again. If the cause has lasted until then, its installation says so.
        var level = download.Failures.All(failed => FailureAdvice.Passes(failed.Failure.Code)) ? AlertLevel.Info : AlertLevel.Warning;
        return new(Kind, level, $"{Kind}/{owner}", text, $"/operations?batch={download.Batch}")
        {
            Cause = text,
            Quiet = QuietReason.Minor,
            AfterMinutes = download.Waiting > 0 ? GatherMinutes : 0,
        };
    }
}
