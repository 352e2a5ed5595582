using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Forges;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Silo.Tests.History;

// Grain states that take something new again and again.
public sealed partial class GrowthTests
{
    private static readonly Schedule Hourly = new()
    {
        Id = IdOf(0),
        Name = "hourly",
        Action = ScheduleAction.PatchGuests,
        Patch = new(PatchMode.Apply, [], "admin"),
        When = "0 * * * *",
        TimeZone = "UTC",
        Length = TimeSpan.FromMinutes(30),
        OwnerId = "1",
        ChangedAt = DateTimeOffset.UnixEpoch,
    };

    [Theory]
    [InlineData(50, 60)]
    [InlineData(500, 10)]
    public void A_schedule_keeps_its_newest_runs_and_trials(int machines, int runs)
    {
        var node = new NodeKey(ClusterId.Parse("c0123456789abcdef"), NodeName.Parse("pve1"));
        var state = new ScheduleState();
        for (var hour = 0; hour < 25_000 / machines; hour++)
        {
            // Other machines fail each time, so each run is a trial.
            var start = Begin.AddHours(hour);
            var failed = Enumerable.Range(hour, machines)
                .Select(number => new RunTarget($"m{number}", "ct", node) { Status = TargetStatus.Failed });
            var run = new ScheduleRun(IdOf(hour), Hourly, new(start, start + Hourly.Length), start) { Targets = [.. failed] };
            state = ScheduleMachine.End(state, run, [], start + Hourly.Length);
        }

        Assert.Equal(runs, state.Past.Count);
        Assert.InRange(state.Trials.Sum(trial => trial.Failed.Count), 19_000, 20_000 + machines);
    }

    [Fact]
    public void Alerts_that_never_pause_are_not_gathered_without_end()
    {
        var delivery = new Delivery();
        var most = 0;
        for (var second = 1; second <= 3 * Delivery.MostTogether; second++)
        {
            var now = Begin.AddSeconds(second);
            var alert = new Alert("agent-offline", AlertLevel.Warning, $"key/{second}", "offline", "/");
            delivery = delivery.Read([new(second, now, alert)], [new()]).Flush(now, () => "id");
            most = Math.Max(most, delivery.Gathered.Sum(gathering => gathering.Alerts.Count));
        }

        Assert.Equal(Delivery.MostTogether - 1, most);
    }

    [Fact]
    public void Forges_are_remembered_for_a_week_and_rollbacks_up_to_their_number()
    {
        var forges = new ForgeBook();
        var rollbacks = new KnownRollbacks();
        for (var hour = 0; hour < 1200; hour++)
        {
            forges = forges.Ask($"https://forge.example/{hour}", Begin.AddHours(hour))!;
            rollbacks = rollbacks.With(IdOf(hour));
        }

        Assert.Equal((7 * 24, 1000), (forges.Entries.Count, rollbacks.Jobs.Count));
    }

    [Fact]
    public void Schedules_freezes_and_groups_are_refused_beyond_their_number()
    {
        var book = new ScheduleBook();
        IReadOnlyList<Group> groups = [];
        for (var number = 0; number < 210; number++)
        {
            book = book.With(Hourly with { Id = IdOf(number), Name = $"s{number}" }).Value ?? book;
            book = book.With(new Freeze($"f{number}", [new(Begin, Begin.AddDays(1))])).Value ?? book;
            groups = new GroupRules(groups).With(new($"g{number}")).Value ?? groups;
        }

        Assert.Equal((200, 200, 200), (book.Schedules.Count, book.Freezes.Count, groups.Count));
        Assert.True(book.With(new Freeze("f0", [.. Enumerable.Repeat(book.Freezes[0].Periods[0], ScheduleBook.MaxPeriods)])).IsRefused);
    }

    [Fact]
    public void A_host_is_noted_once_after_a_restore_and_only_until_the_next()
    {
        var node = NodeKey.Parse("c0123456789abcdef/pve1");
        var restored = new RestoreState().Begin(new(Begin, Begin), Begin).Hear(node).Hear(node);
        var later = Begin.AddDays(1);

        Assert.Empty(new RestoreState().Hear(node).Heard);
        Assert.Single(restored.Heard);
        Assert.Empty(restored.Begin(new(Begin, later), later).Heard);
    }

    private static JobId IdOf(int number) => JobId.Parse(BatchOf(number));
}
