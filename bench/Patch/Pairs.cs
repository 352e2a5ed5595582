using System.Diagnostics;

namespace NannyOrleans.Bench.Patch;

/// <summary>Our way and the bare one in turns. A shared machine varies, but neighbours in time meet the same load.</summary>
internal static class Pairs
{
    /// <summary>Gives the median of the pairs' ratios.</summary>
    /// <param name="what">The name of the case, for the output.</param>
    /// <param name="count">The number of pairs.</param>
    /// <param name="prepare">What comes before each run, and is not timed.</param>
    /// <param name="ours">Our way.</param>
    /// <param name="bare">The other.</param>
    public static async Task<double> Ratio(string what, int count, Func<Task> prepare, Func<Task> ours, Func<Task> bare)
    {
        List<double> own = [], other = [];
        for (var pair = 0; pair < count; pair++)
        {
            (Func<Task> Run, List<double> Times)[] both = [(ours, own), (bare, other)];
            foreach (var (run, times) in pair % 2 is 0 ? both : Enumerable.Reverse(both))
            {
                await prepare();
                var began = Stopwatch.GetTimestamp();
                await run();
                times.Add(Stopwatch.GetElapsedTime(began).TotalSeconds);
            }
        }

        double[] ratios = [.. own.Zip(other, (one, its) => one / its).Order()];
        Figures.Say($"{what}, medians of {count} pairs: ours {Figures.Median(own):F2} s, bare {Figures.Median(other):F2} s");
        Figures.Say($"  the middle half of their ratios: {ratios[count / 4]:F2} to {ratios[^((count / 4) + 1)]:F2}");
        return Figures.Median(ratios);
    }
}
