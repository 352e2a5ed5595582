using System.Collections.Concurrent;
using CsCheck;

namespace NannyOrleans.Domain.Tests;

public sealed class RepeatableCasesTests
{
    [Fact]
    public void Usual_runs_draw_the_same_cases_on_any_number_of_threads_and_long_runs_draw_fresh_ones()
    {
        var first = Draw(threads: 1);
        var second = Draw(threads: 4);

        var isRepeated = !TestSize.IsLong && Check.Seed is null;
        Assert.Equal(isRepeated, first.SequenceEqual(second));
        Assert.InRange(first.Distinct().Count(), 90, 100);
    }

    private static Guid[] Draw(int threads)
    {
        var drawn = new ConcurrentBag<Guid>();
        Gen.Guid.Repeatable().Sample(drawn.Add, iter: 100, threads: threads);
        return [.. drawn.Order()];
    }
}
