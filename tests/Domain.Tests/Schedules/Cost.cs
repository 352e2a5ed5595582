using System.Globalization;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>Compares work by the processor time of its thread. A clock would also count the waits for other tests.</summary>
internal static class Cost
{
    private const int Rounds = 10;

    /// <summary>Runs the two in turns, and divides the best time of the work by the best time of the baseline.</summary>
    public static double Ratio(Action work, Action baseline)
    {
        var workTimes = new List<double>();
        var baselineTimes = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            baselineTimes.Add(MillisecondsOf(baseline));
            workTimes.Add(MillisecondsOf(work));
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"work: {workTimes.Min():F0} ms, baseline: {baselineTimes.Min():F0} ms");
        return workTimes.Min() / baselineTimes.Min();
    }

    private static double MillisecondsOf(Action action)
    {
        var before = NanosecondsOfThread();
        action();
        return (NanosecondsOfThread() - before) / 1e6;
    }

    private static long NanosecondsOfThread()
    {
        Thread.Sleep(1); // Linux brings the count up to date when a thread leaves its core
        var fields = File.ReadAllText("/proc/thread-self/schedstat").Split(' ');
        return long.Parse(fields[0], CultureInfo.InvariantCulture);
    }
}
