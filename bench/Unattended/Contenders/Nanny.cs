using System.Text.Json;
using NannyOrleans.Bench.Unattended.World;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>NannyOrleans with the settings of its manual's first hour.</summary>
internal sealed class Nanny : IContender
{
    // The page's other commands sign in, connect a host, or try something once.
    private static readonly string[] NoSettings = ["login", "host", "status", "install", "notification", "rolling-update"];

    private readonly Homelab homelab;
    private readonly Programs programs;
    private readonly JumpingClock clock;
    private readonly Outside outside;
    private readonly Installation installation;
    private readonly Pace pace;
    private readonly Dictionary<DateTimeOffset, Moment> moments = [];
    private readonly HashSet<DateTimeOffset> downloads = [];
    private readonly HashSet<string> knownAlerts = [];

    public Nanny(Homelab homelab, Programs programs)
    {
        this.homelab = homelab;
        this.programs = programs;
        clock = new JumpingClock(homelab);
        outside = new Outside(homelab, clock);
        installation = new Installation(homelab, programs, clock);
        pace = new Pace(installation, clock);
    }

    public async Task Install(DateTimeOffset now)
    {
        await clock.Set(now);
        await installation.Start(outside.Url);
        await pace.Begin();
        string[] lines =
        [
            .. SettingsOfFirstHour(),
            "nannyctl advisories enable", // the checklist's last item
            $"nannyctl notification target set owner --kind webhook --address {outside.Url}/messages",
            "nannyctl limit set default --backup-days 0", // the package's timer for the server's own backup does not run here
        ];
        foreach (var line in lines)
        {
            Console.WriteLine($"  {line.Replace(outside.Url, "URL", StringComparison.Ordinal)}");
            await Command.Run(installation.Shell(line));
        }

        await Pass(now);
    }

    // A download without news is left out: it would find nothing.
    public Moment? NextMoment(DateTimeOffset now, bool hasNews) => moments.Values
        .Concat(hasNews ? downloads.Select(at => new Moment(at, [])) : [])
        .Where(moment => moment.At > now).MinBy(moment => moment.At);

    public async Task Act(Moment moment)
    {
        // The daily checks that are due come first, as they would have.
        await pace.Jump(moment.At.AddSeconds(-15));
        await clock.Set(moment.At);
        await Task.Delay(TimeSpan.FromSeconds(1));
        await Pass(moment.At);
    }

    public async Task Pass(DateTimeOffset until)
    {
        await pace.Jump(until);
        foreach (var schedule in (await installation.Get("/api/schedules")).EnumerateArray())
        {
            NoteMoments(schedule);
        }
    }

    public async Task<List<string>> Answer()
    {
        List<string> actions = [];
        var schedules = (await installation.Get("/api/schedules")).EnumerateArray();
        foreach (var asking in schedules.Where(schedule => Text(schedule, "current", "status") is "awaiting-approval"))
        {
            actions.Add($"approves the run of {Text(asking, "name")}");
            await Command.Run(installation.Shell($"nannyctl schedule approve {Text(asking, "name")} --yes"));
        }

        if ((await installation.Get("/api/campaigns")).EnumerateArray().Any(campaign => Text(campaign, "status") is "halted"))
        {
            actions.Add("ends a rolling update that has halted");
            await Command.Run(installation.Shell("nannyctl rolling-update end lab --yes"));
            await pace.Jump(clock.Now.AddMinutes(1));
        }

        return actions;
    }

    public async Task Check(Machine machine)
    {
        await installation.Post("/api/patches", new { agent_id = pace.Ids[machine], mode = "dry-run" });
        if (Text(await installation.Get($"/api/agents/{pace.Ids[machine]}/aftercare"), "state") is "worse")
        {
            // The mark ends when the repaired service has run for two minutes by the guest's clock, which does not jump.
            await Task.Delay(TimeSpan.FromMinutes(2));
        }
    }

    public async Task<Statement> Read()
    {
        // Messages are collected for up to five minutes. Only a new alert is worth that wait.
        knownAlerts.UnionWith(outside.Received.SelectMany(body => MessageOf(body).Alerts));
        var open = (await installation.Get("/api/alerts")).EnumerateArray().Where(alert => Text(alert, "severity") is not "info");
        var fresh = open.Where(alert => Text(alert, "ended_at") is "").Select(alert => Text(alert, "id")).Except(knownAlerts).ToList();
        if (fresh.Count > 0)
        {
            knownAlerts.UnionWith(fresh);
            await pace.Jump(clock.Now.AddMinutes(6));
            await pace.UntilMessagesAreSent();
        }

        List<Message> messages = [];
        while (outside.Received.TryDequeue(out var body))
        {
            if (!Text(body, "title").Contains("Digest", StringComparison.Ordinal))
            {
                messages.Add(MessageOf(body));
            }
        }

        var rows = (await installation.Get("/api/agents?fields=name,verdict,facets")).EnumerateArray()
            .ToDictionary(row => Text(row, "name"));
        var notFine = Machine.All.Where(machine => Text(rows[machine.Name], "verdict") is not "fine");
        return new(notFine.ToDictionary(machine => machine, machine => WhyNotFine(rows[machine.Name])), messages);
    }

    public async Task<bool> UpgradeWiki()
    {
        await Command.Try(installation.Shell($"nannyctl release release:debian --on {Machine.Wiki} --yes"));
        var ended = await Command.Try(installation.Shell($"nannyctl release-upgrade start {Machine.Wiki} --yes --wait"));
        await pace.Jump(clock.Now.AddMinutes(1));
        if (ended.ExitCode is not 0)
        {
            Console.WriteLine($"  nannyctl ends with {ended.ExitCode}: {$"{ended.Output}{ended.Errors}".Trim().Split('\n')[^1]}");
            return false;
        }

        await homelab.Run(Machine.Wiki, "use-mirror", "guest");
        await Check(Machine.Wiki);
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await installation.DisposeAsync();
        outside.Dispose();
    }

    private IEnumerable<string> SettingsOfFirstHour() => File.ReadLines(programs.FirstHour)
        .Where(line => line.Split(' ') is ["nannyctl", var verb, ..] && !NoSettings.Contains(verb))
        .Select(line => line.Split(" #")[0].TrimEnd());

    private void NoteMoments(JsonElement schedule)
    {
        var start = Pace.Time(Text(schedule, "next", "start"));
        var action = Text(schedule, "spec", "action");
        IReadOnlyList<Machine> installs = action switch { "patch-guests" => Machine.Guests, "campaign" => Machine.Hosts, _ => [] };
        if (start <= clock.Now)
        {
            return;
        }

        moments[start] = new(start, [.. installs.Union(moments.GetValueOrDefault(start)?.Installs ?? [])]);
        if (int.TryParse(Text(schedule, "spec", "approval_hours"), out var approvalHours))
        {
            moments.TryAdd(start.AddHours(-approvalHours), new(start.AddHours(-approvalHours), []));
        }

        if (action is "patch-guests")
        {
            downloads.Add(start.AddHours(int.TryParse(Text(schedule, "spec", "download_hours"), out var hours) ? -hours : -6));
        }
    }

    private Message MessageOf(JsonElement body)
    {
        var alerts = body.GetProperty("alerts").EnumerateArray().ToList();
        var text = $"{Text(body, "title")}\n{Text(body, "text")}";
        var named = Machine.All.Where(machine => text.Contains(machine.Name, StringComparison.Ordinal)
            || alerts.Any(alert => Text(alert, "machine") == pace.Ids[machine]));
        return new(text, [.. named])
        {
            Alerts = [.. alerts.Select(alert => Text(alert, "id"))],
            IsResolved = alerts.All(alert => Text(alert, "ended_at").Length > 0),
            Topic = Text(alerts.FirstOrDefault(), "kind") switch
            {
                "patch-failed" or "task-failed" or "campaign-halted" or "schedule-missed" => Topic.Failure,
                "restart-needed" => Topic.OldCode,
                "exploited" => Topic.ExploitedHole,
                "approval" => Topic.Approval,
                _ => Topic.Other,
            },
        };
    }

    private static string WhyNotFine(JsonElement row)
    {
        if (row.GetProperty("facets") is not { ValueKind: JsonValueKind.Object } facets)
        {
            return "no verdict";
        }

        var open = facets.EnumerateObject().Where(facet => Text(facet.Value, "state") is "urgent" or "needs-work" or "unknown");
        return string.Join("; ", open.Select(facet => $"{facet.Name}: {Text(facet.Value, "summary")}"));
    }
}
