using CsCheck;

namespace NannyOrleans.Silo.Tests;

/// <summary>Time as grains have it, over a machine's that people set.</summary>
public sealed class SteadyClockTests
{
    private DateTimeOffset machine = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);
    private long ticks;

    [Fact]
    public void Set_back_it_goes_slowly_until_both_agree()
    {
        var (clock, began) = (Clock(), machine);
        Pass(TimeSpan.FromMinutes(10), by: TimeSpan.FromHours(-1));
        Assert.Equal(began, clock.GetUtcNow()); // nobody had looked before
        Assert.Equal(TimeSpan.FromMinutes(50), clock.Ahead);
        Pass(TimeSpan.FromMinutes(40));
        Assert.Equal((began + TimeSpan.FromMinutes(30), TimeSpan.FromMinutes(40)), (clock.GetUtcNow(), clock.Ahead));
        Pass(TimeSpan.FromMinutes(61));
        Assert.Equal((machine, TimeSpan.Zero), (clock.GetUtcNow(), clock.Ahead));
    }

    [Fact]
    public void Set_forward_it_follows_and_remembers_by_how_much()
    {
        var clock = Clock();
        Pass(TimeSpan.FromHours(5)); // a long time without a look is no jump
        Assert.Equal(machine, clock.GetUtcNow());
        Assert.Null(clock.Forward);
        Pass(TimeSpan.FromMinutes(1), by: TimeSpan.FromHours(1));
        Assert.Equal(machine, clock.GetUtcNow());
        Assert.Equal((machine, TimeSpan.FromHours(1)), clock.Forward);
    }

    [Fact]
    public void It_never_goes_back() => Gen.Select(Gen.Int[0, 100_000], Gen.Int[-100_000, 100_000]).Array.Repeatable().Sample(steps =>
    {
        var clock = Clock();
        var last = clock.GetUtcNow();
        foreach (var (seconds, by) in steps)
        {
            Pass(TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(by));
            var now = clock.GetUtcNow();
            Assert.True(now >= last && now >= machine);
            last = now;
        }
    }, threads: 1);

    private SteadyClock Clock() => new(() => machine, () => ticks);

    private void Pass(TimeSpan time, TimeSpan by = default)
    {
        machine += time + by;
        ticks += (long)(time.TotalSeconds * TimeProvider.System.TimestampFrequency);
    }
}
