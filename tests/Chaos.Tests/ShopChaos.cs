using System.Diagnostics;
using System.Text.Json.Nodes;

namespace NannyOrleans.Chaos.Tests;

/// <summary>The part of the chaos with schedules, groups, protection, applications and deliveries: its end, and its figures.</summary>
internal sealed class ShopChaos(ControlPlane plane, Shops shops, Webhook webhook, ShopWork work)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    public ShopWork Work => work;

    /// <summary>True once each kind of work seems to have happened. The verdict counts them exactly.</summary>
    public bool IsEnough()
    {
        var trace = shops.Trace();
        var good = trace.Updates.Where(update => update.IsGood).SelectMany(update => update.Installs).DistinctBy(install => install.Name);
        return good.Count() is 2
            && trace.Updates.Any(update => update.IsBad)
            && work.Answers.ContainsKey("rollbacks 202")
            && work.Answers.ContainsKey("cancels 202")
            && webhook.Repeats > 0
            && webhook.Delivered.Any(alert => (string?)alert["kind"] is "schedule-ran");
    }

    /// <summary>Lets the work end, and names what does not.</summary>
    public async Task<List<string>> Finish()
    {
        await work.End();
        return await Eventually(work.Unfinished, unfinished => unfinished.Count is 0);
    }

    /// <summary>Names the windows that have more than one run.</summary>
    public async Task<IEnumerable<string>> DoubledRuns() => (await work.Runs()).CountBy(run => $"{run["start"]}")
        .Where(counted => counted.Value > 1).Select(counted => $"the window of {counted.Key} has {counted.Value} runs");

    public void ScoreWork(Scoreboard score, ShopJudge judge, ShopTrace trace)
    {
        var overLimit = new List<string>();
        foreach (var group in Shops.Groups)
        {
            var unavailable = judge.Unavailable(group);
            score.Say($"group {group.Name}: {unavailable.Length} updates, at most {unavailable.DefaultIfEmpty().Max()} at once, "
                + $"{group.MaxUnavailable} allowed");
            overLimit.AddRange(unavailable.Where(count => count > group.MaxUnavailable).Select(count => $"{count} of {group.Name}"));
        }

        var good = trace.Updates.Where(update => update.IsGood).SelectMany(update => update.Installs).ToArray();
        score.None("group-limit-passed", "times", overLimit);
        score.Some("scheduled-installations", "installations", judge.ScheduledInstalls());
        score.Some("good-package-updates", "installations", good.Count(install => install.Name is "shop"));
        score.Some("good-application-updates", "installations", good.Count(install => install.Name is not "shop"));
        score.Some("automatic-rollbacks", "rollbacks", judge.AutomaticRollbacks.Length);
        score.Some("asked-rollbacks", "rollbacks", judge.AskedRollbacks.Length);
        score.Some("cancels", "installations", judge.Cancels());
        score.Say($"cancelled after they had changed their guest: {judge.CutOff().Count}");
        score.Some("repeated-messages", "messages", webhook.Repeats);
    }

    public async Task ScoreLeftovers(Scoreboard score, HashSet<string> keptOnPurpose, Fleet[] others, int guests)
    {
        var left = await Eventually(() => Leftovers.Of([shops.Fleet, .. others], keptOnPurpose), found => found.IsClean);
        Assert.Equal(guests, left.Guests);
        score.Say($"snapshots that keep_days keep: {string.Join(", ", left.Kept)}");
        score.None("snapshots-left", "snapshots", left.Snapshots);
        score.None("locks-left", "locks", left.Locks);
        score.None("stopped-guests-left", "guests", left.Stopped);
        score.None("broken-guests-left", "guests", await shops.Broken());
    }

    public async Task ScoreDeliveries(Scoreboard score, ShopTrace trace)
    {
        var runs = await work.Runs();
        var undelivered = await Eventually(Undelivered, missing => missing.Length is 0);
        var alerts = webhook.Delivered.DistinctBy(alert => $"{alert["id"]}").ToArray();
        score.Say($"runs of the schedule: {Counted(runs, "status")}");
        score.Say($"alerts that arrived: {Counted(alerts, "kind")}");
        score.None("alerts-undelivered", "alerts", undelivered);
        score.None("repeats-with-another-id", "messages", DeliveryJudge.Doubled(webhook.Received));
        score.Some("delivered-alerts", "alerts", alerts.Length);

        async Task<string[]> Undelivered()
        {
            var raised = (await plane.Get("/api/alerts?state=all&per_page=1000")).AsArray();
            return [.. DeliveryJudge.Undelivered(webhook.Delivered, raised, trace, runs)];
        }
    }

    private static string Counted(IEnumerable<JsonNode> rows, string field) =>
        string.Join(", ", rows.CountBy(row => $"{row[field]}").Select(counted => $"{counted.Key} {counted.Value}").Order());

    // After the limit it gives the last answer, whose faults are then counted.
    private async Task<T> Eventually<T>(Func<Task<T>> ask, Func<T, bool> isWell)
    {
        var watch = Stopwatch.StartNew();
        while (true)
        {
            foreach (var program in plane.All)
            {
                await program.Tend();
            }

            var answer = await ask();
            if (isWell(answer) || watch.Elapsed > Limit)
            {
                return answer;
            }

            await Task.Delay(3000, CancellationToken.None);
        }
    }
}
