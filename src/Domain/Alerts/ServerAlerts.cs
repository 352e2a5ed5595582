using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Domain.Alerts;

/// <summary>What one API process knows of the server itself.</summary>
/// <param name="Machine">The name of the machine that it runs on.</param>
/// <param name="BackedUpAt">The last backup that was made there, else the installation.</param>
/// <param name="Ends">When its certificate and the tokens in use end, by what people call them.</param>
public sealed record ServerFacts(string Machine, DateTimeOffset BackedUpAt, IReadOnlyDictionary<string, DateTimeOffset> Ends);

/// <summary>Finds what is the matter with the server, its schedules and its targets.</summary>
public static class ServerAlerts
{
    private static readonly TimeSpan Soon = TimeSpan.FromDays(14);

    /// <summary>Certificates, tokens and backups.</summary>
    public static IEnumerable<Alert> Of(IReadOnlyList<ServerFacts> servers, AlertSettings settings, DateTimeOffset now)
    {
        foreach (var (what, end) in servers.SelectMany(one => one.Ends).Where(one => one.Value - now < Soon))
        {
            yield return new(
                "expiry", end < now ? AlertLevel.Error : AlertLevel.Warning, $"expiry/{what}", $"{what} ends at {end:u}", "/settings");
        }

        if (settings.Limit([], limits => limits.BackupDays) is > 0 and var days && servers.All(one => now > one.BackedUpAt.AddDays(days)))
        {
            var text = $"NannyOrleans has made no backup of itself for over {days} days";
            yield return new("server-backup", AlertLevel.Warning, "server-backup", text, "/settings") { AfterMinutes = 5 };
        }
    }

    /// <summary>A run that waits for approval, or has ended lately; null for another.</summary>
    public static Alert? Of(Schedule schedule, RunSummary run, DateTimeOffset now)
    {
        var (kind, level, text) = run switch
        {
            { Status: RunStatus.AwaitingApproval } => ("approval", AlertLevel.Warning, $"waits for approval of {run.Total} machines"),
            _ when run.EndedAt is null || now - run.EndedAt >= AlertMachine.EventLife => default,
            { Reason.Code: not ("frozen" or "paused" or "rejected") } =>
                ("schedule-missed", AlertLevel.Warning, $"did not run: {run.Text}"),
            _ when schedule.Action is ScheduleAction.Check => default,
            _ => ("schedule-ran", AlertLevel.Info, $"has ended: {run.Text}"),
        };
        var page = $"/schedules/{Uri.EscapeDataString(schedule.Name)}";
        return kind is null ? null : new(kind, level, $"{kind}/{run.Id}", $"Schedule {schedule.Name} {text}", page)
        {
            Cluster = schedule.Clusters is [var only] ? only : null,
            Groups = schedule.Groups,
        };
    }

    /// <summary>A target that has failed for a day; null for another.</summary>
    public static Alert? Of(string target, DeliveryStatus status, DateTimeOffset now) => now - status.FailingSince >= TimeSpan.FromDays(1)
        ? new("target-failing", AlertLevel.Error, $"target/{target}", $"Target {target} has failed since {status.FailingSince:u}",
            "/notifications")
        : null;
}
