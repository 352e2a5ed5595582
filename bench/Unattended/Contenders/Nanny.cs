using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Bench.Unattended.World;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>NannyOrleans with its recommended setup.</summary>
internal sealed class Nanny : IContender
{
    private const string Download = "download";

    // A report waits up to half an hour for the last health checks, and most other notifications wait less.
    private static readonly TimeSpan NotificationDelay = TimeSpan.FromMinutes(31);

    private readonly Homelab homelab;
    private readonly JumpingClock clock;
    private readonly Outside outside;
    private readonly Installation installation;
    private readonly Pace pace;
    private readonly WebhookReader reader;
    private readonly HashSet<string> awaitedAlerts = [];
    private List<Moment> windows = [];

    public Nanny(Homelab homelab, Programs programs)
    {
        this.homelab = homelab;
        clock = new JumpingClock(homelab);
        outside = new Outside(homelab, clock);
        installation = new Installation(homelab, programs, clock);
        pace = new Pace(installation, clock);
        reader = new WebhookReader(pace.Ids);
    }

    public async Task Install(Scenario scenario)
    {
        windows = [.. ListMoments(scenario).Where(moment => moment.Installs is not [])];
        await clock.Set(scenario.Start.AddHours(9));
        await clock.ConvertTimesForContainers();
        await installation.Start(outside.Url);
        await pace.Begin();
        string[] lines =
        [
            $"nannyctl setup --time-zone {Moment.Zone} --yes",
            "nannyctl coverage accept --yes",
            "nannyctl advisories enable",
            $"nannyctl notification target set owner --kind webhook --address {outside.Url}/messages",
            "nannyctl limit set default --backup-days 0", // the package's timer for the server's own backup does not run here
        ];
        foreach (var line in lines)
        {
            Console.WriteLine($"  {line.Replace(outside.Url, "URL", StringComparison.Ordinal)}");
            await Command.Run(installation.Shell(line));
        }

        await Pass(clock.Now);
    }

    // The setup's times. Act fails if the server does not start a run then.
    public IEnumerable<Moment> ListMoments(Scenario scenario)
    {
        foreach (var at in Moment.ListDaily(scenario, hour: 23))
        {
            yield return new(at, "node-security", Machine.Hosts)
            {
                Scope = UpdateScope.DebianSecurity,
                Followers = [.. Machine.Hosts.Skip(1)],
            };
        }

        foreach (var at in Moment.ListDaily(scenario, hour: 1))
        {
            yield return new(at, "security", Machine.Guests) { Scope = UpdateScope.Security };
        }

        foreach (var at in Moment.ListDaily(scenario, hour: 3))
        {
            if (at.DayOfWeek is DayOfWeek.Sunday)
            {
                yield return new(at.AddHours(-6), Download, []);
                yield return new(at, "guests", Machine.Guests);
                yield return new(at.AddHours(1), "restarts", Machine.Guests) { Scope = UpdateScope.Reboots };
            }
            else if (at is { DayOfWeek: DayOfWeek.Saturday, Day: <= 7 })
            {
                var plannedAt = at.AddHours(-18);
                yield return new(plannedAt, "approval", []) { PlannedAt = plannedAt };
                yield return new(at, "hosts", Machine.Hosts) { PlannedAt = plannedAt };
            }
        }
    }

    public async Task Act(Moment moment)
    {
        // The daily checks that are due come first, as they would have. A schedule must also be enabled before its window opens.
        await Pass(moment.At.AddSeconds(-40));

        // A schedule looks for its download once a minute.
        await pace.Walk(moment.Task is Download ? moment.At.AddMinutes(1) : moment.At);
        await Task.Delay(TimeSpan.FromSeconds(1));
        if (moment.Task is not Download)
        {
            var window = moment.PlannedAt is null ? moment : windows.Single(planned => planned.PlannedAt == moment.PlannedAt);
            await Until($"the run of {window.Task}", () => HasBegun(window));
        }

        await Pass(moment.At);
        await AwaitNotifications();
    }

    public async Task Pass(DateTimeOffset until)
    {
        var skipped = windows.Where(window => window.At > clock.Now && window.At < until).Select(window => window.Task).ToHashSet();
        if (until - clock.Now > TimeSpan.FromDays(6))
        {
            await Ctl($"mute set quiet-weeks --kind schedule-stopped --until {until.AddHours(1).UtcDateTime:s}Z --reason 'Quiet weeks'");
        }

        // Otherwise the server would report their windows as missed.
        await SetEnabled(skipped, false);
        await pace.Jump(until, beforeAgentsStart: () => SetEnabled(skipped, true));
    }

    public async Task<List<OwnerAction>> Answer()
    {
        List<OwnerAction> actions = [];
        if (Text(await installation.Get("/api/schedules/hosts"), "current", "status") is "awaiting-approval")
        {
            actions.Add(OwnerAction.Approval);
            await Ctl("schedule approve hosts --yes");
        }

        if (await HasCampaign("halted"))
        {
            actions.Add(OwnerAction.Resume);
            await Ctl("rolling-update resume lab");
            await Until("the rolling update", async () =>
            {
                await pace.Jump(clock.Now.AddMinutes(1));
                return !await HasCampaign("running");
            });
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
        // The alert about outdated libraries needs two searches that are 15 minutes apart.
        var facets = (await installation.Get("/api/agents?fields=name,facets")).EnumerateArray();
        if (facets.Any(row => Text(row, "facets", "restart", "state") is "needs-work" or "urgent"))
        {
            await pace.Jump(clock.Now.AddMinutes(16));
        }

        await AwaitNotifications();
        List<Message> messages = [];
        while (outside.Received.TryDequeue(out var body))
        {
            messages.Add(reader.Read(body));
        }

        var rows = (await installation.Get("/api/agents?fields=name,verdict,facets")).EnumerateArray()
            .ToDictionary(row => Text(row, "name"));
        var notFine = Machine.All.Where(machine => Text(rows[machine.Name], "verdict") is not "fine").ToList();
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

    // Only an alert that is new or has changed is worth the wait.
    private async Task AwaitNotifications()
    {
        await pace.UntilSearched();
        var fresh = (await installation.Get("/api/alerts")).EnumerateArray()
            .Where(alert => Text(alert, "severity") is not "info" && Text(alert, "ended_at") is "")
            .Select(alert => $"{Text(alert, "id")} {Text(alert, "subjects")}").Except(awaitedAlerts).ToList();
        if (fresh.Count > 0)
        {
            awaitedAlerts.UnionWith(fresh);
            await pace.Jump(clock.Now + NotificationDelay);
            await pace.UntilMessagesAreSent();
        }
    }

    private async Task SetEnabled(IEnumerable<string> schedules, bool isEnabled)
    {
        foreach (var path in schedules.Select(name => $"/api/schedules/{name}"))
        {
            var spec = JsonNode.Parse(Text(await installation.Get(path), "spec"))!;
            spec["enabled"] = isEnabled;
            await installation.Put(path, spec);
        }
    }

    private Task<string> Ctl(string command) => Command.Run(installation.Shell($"nannyctl {command}"));

    private async Task<bool> HasCampaign(string status) =>
        (await installation.Get("/api/campaigns")).EnumerateArray().Any(campaign => Text(campaign, "status") == status);

    private async Task<bool> HasBegun(Moment window)
    {
        var shown = await installation.Get($"/api/schedules/{window.Task}");
        return Pace.Time(Text(shown, "current", "start")) == window.At || Pace.Time(Text(shown, "last", "start")) == window.At;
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
