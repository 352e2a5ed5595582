using System.Text.Json;
using NannyOrleans.Bench.Unattended.World;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>NannyOrleans with the settings of its manual's first hour.</summary>
internal sealed class Nanny : IContender
{
    // The page's other commands sign in, connect a host, or try something once.
    private static readonly string[] NoSettings = ["login", "host", "status", "install", "notification", "rolling-update"];

    // From the last window with news to the end of the week after it.
    private static readonly TimeSpan FirstQuietWeek = TimeSpan.FromDays(9);

    private readonly Homelab homelab;
    private readonly Programs programs;
    private readonly JumpingClock clock;
    private readonly Outside outside;
    private readonly Installation installation;
    private readonly Pace pace;
    private readonly Dictionary<DateTimeOffset, Moment> moments = [];
    private readonly HashSet<(string Schedule, DateTimeOffset Start)> windows = [];
    private readonly HashSet<DateTimeOffset> downloads = [];
    private readonly HashSet<string> knownAlerts = [];
    private DateTimeOffset hadNewsAt;
    private bool showsAllAsFine;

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
            "nannyctl schedule delete security --yes", // the year only plays windows that install everything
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

    // A download without news is left out: it would find nothing. So are quiet weeks, but the first while a machine is not fine.
    public Moment? NextMoment(DateTimeOffset now, bool hasNews)
    {
        var coming = moments.Values.Concat(hasNews ? downloads.Select(at => new Moment(at, [])) : []);
        var next = coming.Where(moment => moment.At > now).MinBy(moment => moment.At);
        if (hasNews)
        {
            hadNewsAt = now;
            return next;
        }

        return showsAllAsFine || next?.At > hadNewsAt + FirstQuietWeek ? null : next;
    }

    public async Task Act(Moment moment)
    {
        showsAllAsFine = false;

        // The daily checks that are due come first, as they would have.
        await pace.Jump(moment.At.AddSeconds(-15));

        // A schedule looks for its download once a minute.
        await pace.Walk(downloads.Contains(moment.At) ? moment.At.AddMinutes(1) : moment.At);
        await Task.Delay(TimeSpan.FromSeconds(1));
        foreach (var (schedule, start) in windows.Where(window => window.Start == moment.At))
        {
            await Until($"the run of {schedule}", () => HasBegun(schedule, start));
        }

        await Pass(moment.At);
    }

    public async Task Pass(DateTimeOffset until)
    {
        if (moments.Keys.Any(at => at > clock.Now && at < until))
        {
            await LeaveOutWindows(until);
        }
        else
        {
            await pace.Jump(until);
        }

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
            await Ctl($"schedule approve {Text(asking, "name")} --yes");
        }

        if ((await installation.Get("/api/campaigns")).EnumerateArray().Any(campaign => Text(campaign, "status") is "halted"))
        {
            actions.Add("ends a rolling update that has halted");
            await Ctl("rolling-update end lab --yes");
            await pace.Jump(clock.Now.AddMinutes(1));
        }

        return actions;
    }

    public async Task Check(Machine machine)
    {
        if (Text(await installation.Get($"/api/agents/{pace.Ids[machine]}/aftercare"), "state") is "worse")
        {
            // The mark ends when the repaired service has run for this time by the guest's clock, which does not jump.
            await Ctl($"protection set {machine} --look-again 1");
            await Task.Delay(TimeSpan.FromSeconds(2));
            await Command.Try(installation.Shell($"nannyctl probe {machine}"));
            await Ctl($"protection delete {machine} --yes");
        }

        await installation.Post("/api/patches", new { agent_id = pace.Ids[machine], mode = "dry-run" });
    }

    public async Task<Statement> Read()
    {
        await pace.UntilSearched();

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
        var notFine = Machine.All.Where(machine => Text(rows[machine.Name], "verdict") is not "fine").ToList();
        showsAllAsFine = notFine is [];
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

    // Else the server would report them as missed, or the schedules as switched off for too long.
    private async Task LeaveOutWindows(DateTimeOffset until)
    {
        var names = (await installation.Get("/api/schedules")).EnumerateArray().Select(schedule => Text(schedule, "name")).ToList();
        await Ctl($"mute set quiet-weeks --kind schedule-stopped --until {until.AddHours(1).UtcDateTime:s}Z --reason 'Quiet weeks'");
        await Ctl(names.Select(name => $"schedule set {name} --disable"));
        await pace.Jump(until, beforeAgentsStart: () => Ctl(names.Select(name => $"schedule set {name} --enable")));
    }

    private async Task Ctl(params IEnumerable<string> commands)
    {
        foreach (var command in commands)
        {
            await Command.Run(installation.Shell($"nannyctl {command}"));
        }
    }

    private async Task<bool> HasBegun(string schedule, DateTimeOffset window)
    {
        var shown = (await installation.Get("/api/schedules")).EnumerateArray().Single(one => Text(one, "name") == schedule);
        return Pace.Time(Text(shown, "current", "start")) == window || Pace.Time(Text(shown, "last", "start")) == window;
    }

    private void NoteMoments(JsonElement schedule)
    {
        var start = Pace.Time(Text(schedule, "next", "start"));
        var action = Text(schedule, "spec", "action");
        IReadOnlyList<Machine> installs = action switch { "patch-guests" => Machine.Guests, "campaign" => Machine.Hosts, _ => [] };
        if (start <= clock.Now)
        {
            return;
        }

        windows.Add((Text(schedule, "name"), start));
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
