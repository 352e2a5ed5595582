using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Servers;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Alerts;

/// <summary>What one API process knows of the server itself.</summary>
/// <param name="Machine">The name of the machine that it runs on.</param>
/// <param name="BackedUpAt">The last backup that was made there, else the installation.</param>
/// <param name="Ends">When its certificate and the tokens in use end, by what people call them.</param>
public sealed record ServerFacts(string Machine, DateTimeOffset BackedUpAt, IReadOnlyDictionary<string, DateTimeOffset> Ends)
{
    /// <summary>The background work that keeps failing there, by its names.</summary>
    public IReadOnlyList<string> FailingPasses { get; init; } = [];

    /// <summary>Why its last call of the heartbeat's address has failed; null when it has not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? HeartbeatProblem { get; init; }

    /// <summary>True when its last backup was skipped for lack of room.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBackupSkipped { get; init; }

    /// <summary>Why the administrator's certificate can't be used there; null when it can, or there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CertificateProblem { get; init; }
}

/// <summary>Finds what is the matter with the server, its schedules and its targets.</summary>
public static class ServerAlerts
{
    /// <summary>The name of the background work that searches for alerts.</summary>
    public const string SearchPass = "alerts";

    private const int FailureMinutes = 5;
    private static readonly TimeSpan Soon = TimeSpan.FromDays(14);

    /// <summary>Certificates, tokens, heartbeats and backups.</summary>
    public static IEnumerable<Alert> Of(IReadOnlyList<ServerFacts> servers, AlertSettings settings, DateTimeOffset now)
    {
        var endingSoon = servers.SelectMany(server => server.Ends).Where(ending => ending.Value - now < Soon);
        foreach (var (what, end) in endingSoon)
        {
            var level = end < now ? AlertLevel.Error : AlertLevel.Warning;
            yield return new("expiry", level, $"expiry/{what}", $"{what} expires at {end:u}", "/settings");
        }

        foreach (var server in servers.Where(server => server.HeartbeatProblem is not null))
        {
            var text = $"The heartbeat of {server.Machine} does not arrive. {server.HeartbeatProblem}";
            var key = $"heartbeat/{server.Machine}";
            yield return new("heartbeat-failing", AlertLevel.Warning, key, text, "/settings") { AfterMinutes = 10 };
        }

        foreach (var server in servers.Where(server => server.IsBackupSkipped))
        {
            var text = $"NannyOrleans has skipped its own backup on {server.Machine}: the disk is too full";
            yield return new("backup-skipped", AlertLevel.Warning, $"backup-skipped/{server.Machine}", text, "/settings");
        }

        foreach (var server in servers.Where(server => server.CertificateProblem is not null))
        {
            var text = $"Your certificate can't be used on {server.Machine}: {server.CertificateProblem}";
            yield return new("certificate-unusable", AlertLevel.Warning, $"certificate-unusable/{server.Machine}", text, "/settings");
        }

        var days = settings.Limit([], limits => limits.BackupDays);
        if (days > 0 && servers.All(server => now > server.BackedUpAt.AddDays(days)))
        {
            var text = $"NannyOrleans has made no backup of itself for over {days} days";
            yield return new("server-backup", AlertLevel.Warning, "server-backup", text, "/settings") { AfterMinutes = 5 };
        }
    }

    /// <summary>A restore from a backup, until a person resumes the schedules; null for a server without one.</summary>
    public static Alert? Of(RestoreState restore)
    {
        if (restore.Notice() is not { } text)
        {
            return null;
        }

        var key = $"server-restored/{restore.Backup!.RestoredAt.ToUnixTimeSeconds()}";
        return new("server-restored", restore.HoldsWork() ? AlertLevel.Error : AlertLevel.Warning, key, text, "/schedules");
    }

    /// <summary>The servers of this installation that have stopped reporting.</summary>
    public static IEnumerable<Alert> Of(ServerMembers members) => members.All.Where(member => member.LastSeenAt is not null).Select(
        member => new Alert(
            "server-missing", AlertLevel.Warning, $"server-missing/{member.Name}",
            $"NannyOrleans server {member.Name} has been missing since {member.LastSeenAt:u}", "/settings")
        {
            AfterMinutes = FailureMinutes,
        });

    /// <summary>A full disk. It can't be stored like other alerts, so it is sent from memory.</summary>
    public static Alert OfFullDisk(DateTimeOffset now) => new(
        "server-disk-full", AlertLevel.Error, "server-disk-full",
        "The disk of NannyOrleans' database is full, so it installs no updates and sends no other alerts", "/settings")
    {
        BeganAt = now,
    };

    /// <summary>A run that waits for approval, or has ended lately; null for another.</summary>
    public static Alert? Of(Schedule schedule, RunSummary run, DateTimeOffset now)
    {
        if (run.Status is RunStatus.AwaitingApproval)
        {
            return OfRun("approval", AlertLevel.Warning, ApprovalWords.Of(schedule, run));
        }

        if (run.EndedAt is null || now - run.EndedAt >= AlertMachine.EventLife)
        {
            return null;
        }

        if (UnknownCalendar.IsCauseOf(run.Reason))
        {
            return OfRun("schedule-missed", AlertLevel.Warning, "did not run: the calendar of a freeze is not known");
        }

        // The next night makes up for it, and fixes that keep waiting become overdue. A failed installation has its own alert.
        if (schedule.InstallsDebianFixes && run is { Succeeded: 0, Reason: null or { Code: "missed" or NightlyNodeRuns.PlanPending } })
        {
            return null;
        }

        // What a freeze or a pause holds back waits for the next window, unless there is none.
        var isOnce = OneTime.Parse(schedule.When) is not null;
        if (run is { Reason.Code: not ("frozen" or "paused" or "rejected") } || (isOnce && run is { Reason.Code: "frozen" or "paused" }))
        {
            var missed = OfRun("schedule-missed", AlertLevel.Warning, $"did not run: {run.Text}");

            // A change also drops an open window or a catch-up offer, and the next run may then be a month away.
            var isReplaced = run.Reason!.Code is ScheduleMachine.Changed
                && schedule.WindowsAfter(run.EndedAt.Value).FirstOrDefault()?.Start <= run.Start.AddDays(2);
            return isReplaced ? missed with { Quiet = QuietReason.Watched } : missed;
        }

        // A nightly run leaves out the guests that can't tell security updates from others, which may be all of them.
        if (run.Reason is null && (schedule.IsNightly ? run.Total == run.Postponed : run is { Total: 0, Unaffected: > 0 }))
        {
            return null;
        }

        // A schedule of restarts selects only the machines that need one.
        if (run is { Reason: null, Total: 0 } && schedule.Action is not ScheduleAction.Reboot)
        {
            return OfRun("schedule-missed", AlertLevel.Warning, "selected no machine. Check its choice of machines, groups and clusters");
        }

        // Each installation that has failed has an alert of its own, unless its host has not reported the end.
        var isToldByFailures = schedule is { Installs: true, Campaign: null }
            && run.Failed > run.Skipped - run.Postponed && run is { Failed: > 0, Cause.Code: not "interrupted" };

        // A machine that such a schedule can't restart has an alert of its own, when the time for that has come.
        if (run is { Reason: null, Succeeded: 0 } && !isToldByFailures
            && (isOnce || (run.Total > run.Postponed && !schedule.RebootsOldCode)))
        {
            var cause = ScopedSchedules.Of(run.Cause)?.Message;
            return OfRun("schedule-missed", AlertLevel.Warning, $"succeeded on no machine: {run.Text}. {cause}".TrimEnd('.', ' '));
        }

        if (schedule.Action is ScheduleAction.Check)
        {
            return null;
        }

        return OfRun("schedule-ran", AlertLevel.Info, $"has ended: {run.Text}");

        Alert OfRun(string kind, AlertLevel level, string text) => OfSchedule(schedule, kind, level, $"{run.Id}", text);
    }

    /// <summary>A schedule that starts nothing until a person acts; null for one that is only paused.</summary>
    /// <param name="schedule">The schedule.</param>
    /// <param name="standstill">The answer of <see cref="Standstill.ToReport"/>.</param>
    public static Alert? Of(Schedule schedule, Standstill? standstill)
    {
        if (standstill is null or { Reason.Code: Standstill.Paused })
        {
            return null;
        }

        return OfSchedule(schedule, AlertKind.ScheduleStopped, AlertLevel.Warning, schedule.Name, standstill.Reason.Message.TrimEnd('.'));
    }

    /// <summary>A pause of all schedules that has lasted a week; null otherwise.</summary>
    /// <param name="book">All schedules.</param>
    /// <param name="standstills">Those of the schedules. They date a pause that was stored without its start.</param>
    /// <param name="now">The server's clock.</param>
    public static Alert? OfPause(ScheduleBook book, IEnumerable<Standstill> standstills, DateTimeOffset now)
    {
        var since = book.PausedAt;
        if (since is null || since > now)
        {
            since = standstills.Where(noted => noted.Reason.Code is Standstill.Paused).Min(noted => (DateTimeOffset?)noted.Since);
        }

        if (book.PausedBy is not { } person || since is null || now - since < Standstill.Week)
        {
            return null;
        }

        var text = $"All schedules have been paused by {person} since {since:u}, so they install no updates";
        return new(AlertKind.LongPause, AlertLevel.Warning, AlertKind.LongPause, text, "/schedules");
    }

    /// <summary>A freeze whose calendar can't be read or ends soon, so that schedules will start nothing; null for another.</summary>
    public static Alert? Of(Freeze freeze, DateTimeOffset now)
    {
        if (UnknownCalendar.InWords(freeze, now) is not { } text)
        {
            return null;
        }

        // After the server's start, the first read may still be under way.
        var isOnlyOld = freeze is { Problem: null, ReadAt: not null } && !UnknownCalendar.IsOutOfDate(freeze, now);
        return new(AlertKind.CalendarUnknown, AlertLevel.Warning, $"{AlertKind.CalendarUnknown}/{freeze.Name}", text, "/freezes")
        {
            AfterMinutes = isOnlyOld ? FailureMinutes : 0,
        };
    }

    /// <summary>Background work that keeps failing. A failed search has alerts of its own.</summary>
    public static IEnumerable<Alert> OfPasses(IEnumerable<string> failing) =>
        failing.Distinct().Where(name => name is not SearchPass).Select(OfFailingPass);

    /// <summary>A part of the fleet or of the server whose alerts could not be searched for.</summary>
    public static Alert OfFailedSearch(string what, ClusterId? cluster) =>
        new(AlertKind.SearchFailed, AlertLevel.Error, $"{AlertKind.SearchFailed}/{what}", $"The alerts of {what} are not known", "/alerts")
        {
            Cluster = cluster,
            AfterMinutes = FailureMinutes,
        };

    /// <summary>A target that has failed for a day, or for a cause that waiting does not remove; null for another.</summary>
    public static Alert? Of(string target, DeliveryStatus status, DateTimeOffset now)
    {
        // Never the target's own answer: everybody who sees alerts would read it, and the other targets too.
        var trouble = status.Problem switch
        {
            SendFailure.Gone => "is gone: its service does not know the address, token or recipient",
            SendFailure.Misconfigured => "takes no messages: its address, password or certificate is wrong, or a proxy is in the way",
            SendFailure.Refused => "refuses every message",
            _ when now - status.FailingSince >= TimeSpan.FromDays(1) => "has taken no message for more than a day",
            _ => null,
        };
        if (trouble is null)
        {
            return null;
        }

        return new("target-failing", AlertLevel.Error, $"target/{target}", $"Target {target} {trouble}", "/notifications");
    }

    private static Alert OfSchedule(Schedule schedule, string kind, AlertLevel level, string about, string text) =>
        new(kind, level, $"{kind}/{about}", $"Schedule {schedule.Name} {text}", $"/schedules/{Uri.EscapeDataString(schedule.Name)}")
        {
            Cause = text,
            Cluster = schedule.Clusters is [var only] ? only : null,
            Groups = schedule.Groups,
        };

    private static Alert OfFailingPass(string name) =>
        new("background-work", AlertLevel.Error, $"background-work/{name}", $"Background work keeps failing: {name}", "/alerts")
        {
            AfterMinutes = FailureMinutes,
        };
}
