namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The figures by which the tools are compared, for one stage of one night. All of them add up over nights.</summary>
/// <param name="Stage"><c>guests</c> or <c>hosts</c>.</param>
/// <param name="Impact">The effects of the stage's updates.</param>
/// <param name="Unreported">The broken machines that no alert or email names.</param>
/// <param name="Notifications">The notifications about the stage.</param>
/// <param name="Stores">The writes that were acknowledged or lost in the stage.</param>
internal sealed record Tally(string Stage, Impact Impact, int Unreported, List<Notification> Notifications, List<Store> Stores)
{
    public static void PrintSums(IEnumerable<Tally> tallies)
    {
        foreach (var stage in tallies.GroupBy(tally => tally.Stage))
        {
            foreach (var figure in stage.SelectMany(tally => tally.ListFigures()).GroupBy(figure => figure.Name, figure => figure.Value))
            {
                Console.WriteLine($"total {stage.Key} {figure.Key} {figure.Sum()}");
            }
        }
    }

    public IEnumerable<string> Describe() => Notifications.Select(notification => $"{Stage} {notification}")
        .Append($"tally {Stage} {string.Join(' ', ListFigures().Select(figure => $"{figure.Name}={figure.Value}"))}");

    private IEnumerable<(string Name, int Value)> ListFigures()
    {
        yield return ("nights", 1);
        yield return ("writes", Stores.Sum(store => store.Acknowledged));
        yield return ("writes-lost", Stores.Sum(store => store.Lost ?? 0));
        yield return ("writes-unreadable", Stores.Where(store => store.Lost is null).Sum(store => store.Acknowledged));

        var problems = Notifications.FindAll(notification => !notification.IsRecovery);
        yield return ("broken-mornings", Impact.IsBroken ? 1 : 0);
        yield return ("broken-beyond-habits", Impact.IsBrokenBeyondHabits ? 1 : 0);
        yield return ("broken-silently", Impact.IsBroken && (Unreported > 0 || !problems.Any(problem => problem.IsDelivered)) ? 1 : 0);

        // An open outage lasts until the owner gets up, so its seconds would only measure when the judge stopped watching.
        var ended = Impact.Outages.Where(outage => !outage.IsOpen).ToList();
        var seconds = (int)Math.Round(ended.Sum(outage => outage.Seconds));
        yield return ("open-outages", Impact.Outages.Count - ended.Count);
        yield return ("ended-outages", ended.Count);
        yield return ("ended-outage-seconds", seconds);
        yield return ("fault-free-outage-seconds", Impact.HasFault ? 0 : seconds);

        yield return ("updates-left", Impact.UpdatesLeft);
        yield return ("outdated-machines", Impact.OutdatedMachines);

        var recoveries = Notifications.Count - problems.Count;
        yield return ("incidents", Impact.Incidents);
        yield return ("notifications", problems.Count);
        yield return ("recoveries", recoveries);
        yield return ("excess-notifications", Math.Max(0, problems.Count - Impact.Incidents) + Math.Max(0, recoveries - Impact.Incidents));
    }
}
