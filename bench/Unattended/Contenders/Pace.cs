using System.Diagnostics;
using System.Globalization;
using NannyOrleans.Bench.Unattended.World;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>Moves the clock only while the agents have no job, so that all work takes its real time. It judges nothing.</summary>
internal sealed class Pace(Installation installation, JumpingClock clock)
{
    // One for each guest of a host. A snapshot that is still there then is left to the judge.
    private const int MostStartsForSnapshots = 3;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(65);
    private static readonly TimeSpan Unnoticed = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan AfterJob = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan ServersTick = TimeSpan.FromMilliseconds(1100);

    // The server puts a check off while its host has other work. A long jump must not pass over that check.
    private static readonly TimeSpan LongestPauseOfChecks = TimeSpan.FromMinutes(65);

    /// <summary>The id that the server has for each machine.</summary>
    public Dictionary<Machine, string> Ids { get; } = [];

    /// <summary>Waits until the server knows all machines, and has checked them.</summary>
    public async Task Begin()
    {
        await UntilHostsReport(DateTimeOffset.MinValue);

        // The checklist only offers what the first checks have found. The VM needs its answer first.
        await Until("the first checks", async () =>
        {
            await Settle();
            return (await ListUnchecked()).All(name => name == Machine.Vm.Name);
        });
    }

    /// <summary>Lets the time pass until a moment, and then the work that is due.</summary>
    /// <param name="to">The moment.</param>
    /// <param name="beforeAgentsStart">What is to be done at that moment before any other work.</param>
    public async Task Jump(DateTimeOffset to, Func<Task>? beforeAgentsStart = null)
    {
        var isLong = to - clock.Now > TimeSpan.FromHours(5);
        if (isLong && await ListUnchecked() is not [])
        {
            await Jump(clock.Now + LongestPauseOfChecks);
        }

        if (to - clock.Now > Unnoticed)
        {
            // The hosts must be seen well since the last jump. And a search that is under way would date their next silence back.
            await UntilSearched();
            await UntilIdle(TimeSpan.Zero);
        }

        await SetClock(to, beforeAgentsStart);
        if (isLong)
        {
            // The server's daily download of advisories has a timer that does not notice a jump.
            await installation.Post("/api/advisories/download", new { });
            await Until("the advisories", async () => !(await installation.Get("/api/advisories")).GetProperty("is_busy").GetBoolean());
        }

        await Settle();

        // An agent passes over the snapshots of a guest that is being checked. Its next try is on a timer, or at its next start.
        for (var starts = 0; isLong && starts < MostStartsForSnapshots && await HasExpiredSnapshot(); starts++)
        {
            await Jump(clock.Now + Step);
        }
    }

    /// <summary>Goes on to a near moment in steps that the agents do not notice, so that work may begin on the way.</summary>
    public async Task Walk(DateTimeOffset to)
    {
        while (to - clock.Now > Unnoticed)
        {
            await clock.Set(clock.Now + Unnoticed);
            await Task.WhenAll(Machine.Hosts.Select(Discover));
        }

        await clock.Set(to);
    }

    /// <summary>Waits for the end of a search for alerts that begins from now on.</summary>
    public Task UntilSearched()
    {
        var from = clock.Now;
        return Until("a search for alerts", async () => Time(Text(await installation.Get("/api/alerts/search"), "succeeded_at")) > from);
    }

    /// <summary>Waits for the second search for alerts from now on: the messages that are due have gone out then.</summary>
    public async Task UntilMessagesAreSent()
    {
        await UntilSearched();
        await UntilSearched();
    }

    /// <summary>Goes on in steps while something waits for the clock, such as a run or a second round of probes.</summary>
    private async Task Settle()
    {
        var watch = Stopwatch.StartNew();
        while (true)
        {
            if (watch.Elapsed > TimeSpan.FromMinutes(45))
            {
                throw new TimeoutException("Waited 45 minutes for a run or a health check to end.");
            }

            var done = installation.JobsDone;
            await Task.WhenAll(Machine.Hosts.Select(Discover));
            await UntilIdle(AfterJob);
            if (installation.JobsDone > done)
            {
                continue;
            }

            if (await NextStop() is not { } stop)
            {
                break;
            }

            await UntilIdle(ServersTick);
            if (installation.JobsDone == done)
            {
                await SetClock(stop);
            }
        }
    }

    // The agents start again after a jump: their timers would not notice it, and their connections would time out.
    // Not before it, or the server would take them for silent all that time.
    private async Task SetClock(DateTimeOffset to, Func<Task>? beforeAgentsStart = null)
    {
        var isNoticed = to - clock.Now > Unnoticed;
        await clock.Set(to);
        if (isNoticed)
        {
            await installation.StopAgents();
        }

        if (beforeAgentsStart is not null)
        {
            await beforeAgentsStart();
        }

        if (!isNoticed)
        {
            return;
        }

        var stoppedAt = clock.Now;
        installation.StartAgents();
        await installation.RenewToken();
        await UntilHostsReport(since: stoppedAt);
    }

    // A report is what makes the server start the checks and probes that are due.
    private async Task Discover(Machine host)
    {
        var from = clock.Now;
        await Until($"the connection of {host}", () => installation.TryPost($"/api/agents/{Ids[host]}/discover"));
        await Until($"a report of {host}", async () => Time(Text(await installation.Get($"/api/agents/{Ids[host]}"), "last_seen")) > from);
    }

    private async Task UntilIdle(TimeSpan quiet)
    {
        var (since, done) = (clock.Now, installation.JobsDone);
        await Until("the agents' jobs", () =>
        {
            if (installation.HasJobs() || installation.JobsDone > done)
            {
                (since, done) = (clock.Now, installation.JobsDone);
            }

            return Task.FromResult(clock.Now - since >= quiet);
        });
    }

    // Null when nothing waits for the clock.
    private async Task<DateTimeOffset?> NextStop()
    {
        var afterStep = clock.Now + Step;
        foreach (var schedule in (await installation.Get("/api/schedules")).EnumerateArray())
        {
            var status = Text(schedule, "current", "status");
            var isWaiting = status is "awaiting-approval" or "ready" && Time(Text(schedule, "current", "start")) > clock.Now;
            if ((status.Length > 0 && !isWaiting) || Text(schedule, "download", "waiting") is not ("" or "0"))
            {
                return afterStep;
            }
        }

        var watches = await Task.WhenAll(Machine.Guests.Select(guest => installation.Get($"/api/agents/{Ids[guest]}/aftercare")));
        var looks = watches.Where(watch => Text(watch, "state") is "watched").Select(watch => Time(Text(watch, "next_look_at"))).ToList();
        return looks is [] ? null : looks.Append(afterStep).Max();
    }

    private async Task<List<string>> ListUnchecked()
    {
        var rows = (await installation.Get("/api/agents?fields=name,facets")).EnumerateArray();
        return [.. rows.Where(row => Text(row, "facets", "packages", "state") is "unknown").Select(row => Text(row, "name"))];
    }

    private async Task<bool> HasExpiredSnapshot()
    {
        var lists = await Task.WhenAll(Machine.Guests.Select(guest => installation.Get($"/api/agents/{Ids[guest]}/restore-points")));
        return lists.SelectMany(points => points.EnumerateArray())
            .Any(point => Text(point, "kind") is "snapshot" && Time(Text(point, "until")) < clock.Now);
    }

    private Task UntilHostsReport(DateTimeOffset since) => Until("the hosts' reports", async () =>
    {
        var rows = (await installation.Get("/api/agents?fields=id,name,last_seen")).EnumerateArray().ToLookup(row => Text(row, "name"));
        foreach (var machine in Machine.All.Where(machine => rows.Contains(machine.Name)))
        {
            Ids[machine] = Text(rows[machine.Name].First(), "id");
        }

        return Ids.Count == Machine.All.Count && Machine.Hosts.All(host => Time(Text(rows[host.Name].First(), "last_seen")) > since);
    });

    /// <summary>Reads a time of the API; the earliest one for none.</summary>
    public static DateTimeOffset Time(string text) =>
        text.Length is 0 ? DateTimeOffset.MinValue : DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
}
