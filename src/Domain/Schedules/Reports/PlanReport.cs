using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Builds the plan of a run that has not started: what reboots and for how long, then what is updated.</summary>
public static class PlanReport
{
    /// <summary>Builds the plan.</summary>
    public static RunReport Build(ScheduleRun run)
    {
        var open = run.Open.ToArray();
        var updates = open.Where(target => run.Schedule.Installs && target.Packages is not 0)
            .GroupBy(DescribeUpdate, target => target.Name)
            .Select(alike => ReportLines.Create(ReportTopic.WillUpdate, alike, alike.Key));
        var lines = ReportLines.Arrange(ListReboots(run).Concat(updates));
        var names = ReportLines.ListNames(open.Select(target => target.Name), 3);
        var verb = (run.Schedule.Action, lines.FirstOrDefault()?.Topic) switch
        {
            (ScheduleAction.Check, _) => "Check",
            (ScheduleAction.Reboot, _) => "Reboot",
            (_, ReportTopic.WillReboot) => "Update and reboot",
            (_, ReportTopic.MayReboot) => "Update and possibly reboot",
            _ => "Update",
        };
        var title = $"{verb} {(open is [] ? "nothing" : names)} on {ReportLines.FormatStart(run, "dddd d MMM 'at' HH:mm")}";
        return new(title, run.Window.Start, ReportLines.GetPage(run), lines);
    }

    /// <summary>Sums up the reboots of a run for places with room for one or two sentences; null if it reboots nothing.</summary>
    public static string? SummarizeReboots(ScheduleRun run)
    {
        var lines = ReportLines.Arrange(ListReboots(run));
        if (lines is not [var first, ..])
        {
            return null;
        }

        var sentence = $"{first.Machines} {(first.Topic is ReportTopic.WillReboot ? "will" : "may")} reboot.";
        return lines.Length is 1 ? $"{sentence} {first.Text}" : $"{sentence} The plan lists the other reboots, and the downtime.";
    }

    /// <summary>Stores in a node's target what its rolling update is expected to do.</summary>
    public static RunTarget AddForecast(RunTarget host, CampaignPlan plan)
    {
        if (plan.Nodes.FirstOrDefault(node => node.Node == host.Via.Node)?.Forecast is not { } forecast)
        {
            return host;
        }

        // Newer versions may need a reboot after all, and the node then does without.
        var restart = forecast.Restart;
        var outlook = restart.Outlook is RebootOutlook.NotExpected && plan.Order.AcceptNewerVersions
            ? RebootOutlook.None
            : restart.Outlook;
        var text = outlook switch
        {
            RebootOutlook.None => string.Empty,
            RebootOutlook.Expected => $"{forecast.Downtime} Reason: {string.Join(", ", restart.Reasons)}.",
            _ => $"Only if the update turns out to require it. In that case: {forecast.Downtime}",
        };
        return host with { RebootOutlook = outlook, Reboot = text };
    }

    private static string DescribeUpdate(RunTarget target) =>
        target.MayIsolate ? $"{ReportLines.ListItems([target])} {Isolations.Downtime}" : ReportLines.ListItems([target]);

    private static IEnumerable<ReportLine> ListReboots(ScheduleRun run)
    {
        if (run.Schedule.Action is ScheduleAction.Reboot)
        {
            return run.Open.GroupBy(target => Math.Max(1, (target.Takes.UsualSeconds + 59) / 60), target => target.Name).Select(
                alike => ReportLines.Create(ReportTopic.WillReboot, alike, $"Down for about {Wording.Count(alike.Key, "minute")}."));
        }

        if (run.Schedule.Campaign is null or { Reboot: RebootPolicy.Never })
        {
            return [];
        }

        // A missing forecast must not read as "no reboot".
        const string Unknown = "No forecast is available. If it reboots, the guests that can't migrate are down until it is back.";
        return run.Open.Where(host => host.RebootOutlook is not RebootOutlook.None)
            .GroupBy(host => (IsExpected: host.RebootOutlook is RebootOutlook.Expected, Text: host.Reboot ?? Unknown), host => host.Name)
            .Select(alike =>
                ReportLines.Create(alike.Key.IsExpected ? ReportTopic.WillReboot : ReportTopic.MayReboot, alike, alike.Key.Text));
    }
}
