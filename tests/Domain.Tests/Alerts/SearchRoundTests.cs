using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Alerts;

public sealed class SearchRoundTests
{
    private static readonly DateTimeOffset Start = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(15);

    private readonly SearchRound round = new();

    [Theory]
    [InlineData(3, 0.1, 7.5)] // at the next tick
    [InlineData(100, 3, 30)]
    [InlineData(100, 25, 40)] // slow while 1,100 machines had their first check
    [InlineData(1000, 25, 13.5)]
    public void A_slow_search_holds_the_next_one_back_for_less_than_a_minute(int clusters, double took, double seconds) =>
        Assert.Equal(seconds, SearchRound.TimeToNext(clusters, TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(took)).TotalSeconds);

    [Fact]
    public void A_small_fleet_is_searched_whole_each_time()
    {
        var fleet = FleetOf(SearchRound.MostSearchedWhole);
        Search(fleet, Start);

        Assert.Equal(fleet, Search(fleet, Start.AddSeconds(1)));
        Assert.Equal(Start.AddSeconds(1), round.WholeSince(fleet, Start.AddSeconds(1)));
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(10_000)]
    public void A_large_fleet_is_searched_once_in_five_minutes_in_even_parts(int count)
    {
        var fleet = FleetOf(count);
        for (var taken = 0; taken < count; taken += SearchRound.MostTaken)
        {
            Search(fleet, Start);
        }

        var parts = Enumerable.Range(1, 20).Select(tick => Search(fleet, Start + (tick * Period))).ToArray();

        Assert.Equal(fleet, parts.SelectMany(part => part).OrderBy(cluster => cluster.Value, StringComparer.Ordinal));
        Assert.All(parts, part => Assert.InRange(part.Length, 1, 1.1 * count / 20));
        Assert.Equal(Start + Period, round.WholeSince(fleet, Start + (20 * Period)));
    }

    [Fact]
    public void After_a_start_a_cluster_with_news_does_not_wait_for_the_whole_fleet()
    {
        var fleet = FleetOf(10_000);
        round.Ask(fleet[^1]);

        Assert.Equal([.. fleet[..SearchRound.MostTaken], fleet[^1]], Search(fleet, Start));
        for (var minute = 1; minute < 10; minute++)
        {
            Assert.Null(round.WholeSince(fleet, Start.AddMinutes(minute)));
            Assert.Equal(SearchRound.MostTaken, Search(fleet, Start.AddMinutes(minute)).Length);
        }

        Assert.Equal(Start, round.WholeSince(fleet, Start.AddMinutes(10)));
    }

    [Fact]
    public void When_all_ask_at_once_news_comes_first_and_no_request_is_lost()
    {
        var fleet = FleetOf(2 * SearchRound.MostTaken);
        Search(fleet, Start);
        Search(fleet, Start);
        round.Ask(fleet[^1]);
        Array.ForEach(fleet, round.AskAfterOthers);

        var first = Search(fleet, Start);

        Assert.Equal(SearchRound.MostTaken, first.Length);
        Assert.Contains(fleet[^1], first);
        Assert.Equal(fleet.Except(first), Search(fleet, Start));
        Assert.Empty(Search(fleet, Start));
    }

    [Fact]
    public void After_the_clock_is_set_back_no_cluster_waits_for_its_old_time()
    {
        var fleet = FleetOf(2 * SearchRound.MostTaken);
        Search(fleet, Start);
        Search(fleet, Start);

        var first = Search(fleet, Start.AddMinutes(-60));

        Assert.Equal(fleet.Except(first), Search(fleet, Start.AddMinutes(-50)));
    }

    [Fact]
    public void Clusters_that_keep_failing_do_not_take_the_places_of_others()
    {
        var fleet = FleetOf(2 * SearchRound.MostTaken);
        round.Begin(fleet, Start);
        round.End(fleet, new HashSet<ClusterId>(), Start);

        Assert.Equal(fleet, Search(fleet, Start));
    }

    [Fact]
    public void A_cluster_that_is_asked_for_during_a_search_is_in_the_next_one()
    {
        var fleet = FleetOf(1_000);
        var due = round.Begin(fleet, Start);
        round.Ask(fleet[7]);
        round.End(fleet, due.ToHashSet(), Start);

        Assert.Equal([fleet[7]], Search(fleet, Start));
        Assert.Empty(Search(fleet, Start));
    }

    [Fact]
    public void A_cluster_whose_search_has_failed_stays_due_and_the_search_is_not_whole()
    {
        var fleet = FleetOf(1_000);
        round.End(fleet, round.Begin(fleet, Start).Skip(1).ToHashSet(), Start);

        Assert.Null(round.WholeSince(fleet, Start));
        Assert.Equal([fleet[0]], Search(fleet, Start));
    }

    [Theory]
    [InlineData("disk", 2)]
    [InlineData("load", 1)] // it is watched all the time
    public void A_cluster_is_searched_when_its_alert_has_lasted_long_enough(string kind, int seconds)
    {
        var fleet = FleetOf(1_000);
        Search(fleet, Start);
        round.AskForStartOf(AlertOf(kind, fleet[1]), Start.AddSeconds(-58), Start);

        Assert.Equal(seconds, Enumerable.Range(1, 2).First(second => Search(fleet, Start.AddSeconds(second)).Contains(fleet[1])));
    }

    [Fact]
    public void A_cluster_is_searched_when_the_end_of_its_alert_can_be_announced()
    {
        var fleet = FleetOf(1_000);
        Search(fleet, Start);
        round.AskForEndOf(AlertOf("disk", fleet[1]) with { EndedAt = Start.AddSeconds(2) - AlertMachine.Quiet });

        Assert.DoesNotContain(fleet[1], Search(fleet, Start.AddSeconds(1)));
        Assert.Contains(fleet[1], Search(fleet, Start.AddSeconds(2)));
    }

    [Fact]
    public void A_clock_that_is_set_back_makes_all_due()
    {
        var fleet = FleetOf(1_000);
        Search(fleet, Start);

        Assert.Equal(fleet, Search(fleet, Start.AddDays(-1)));
    }

    private static Alert AlertOf(string kind, ClusterId cluster) =>
        new(kind, AlertLevel.Warning, kind, "it is high", "/") { Cluster = cluster, AfterMinutes = 1 };

    private static ClusterId[] FleetOf(int count) => [.. Enumerable.Range(0, count).Select(number => ClusterId.Parse($"c{number:x16}"))];

    private ClusterId[] Search(ClusterId[] fleet, DateTimeOffset now)
    {
        var due = round.Begin(fleet, now);
        round.End(fleet, due.ToHashSet(), now);
        return due;
    }
}
