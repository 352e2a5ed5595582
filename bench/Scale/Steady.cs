using System.Diagnostics;
using System.Globalization;

namespace NannyOrleans.Bench.Scale;

/// <summary>What a while costs: processor time in percent of a core, and memory.</summary>
/// <param name="Hosts">How many hosts there are.</param>
/// <param name="ApiCpu">Of both Api processes together.</param>
/// <param name="SiloCpu">Of all silos together.</param>
/// <param name="PostgresCpu">Of PostgreSQL.</param>
/// <param name="ApiMiB">Memory of both Api processes together.</param>
/// <param name="SiloMiB">Of all silos together.</param>
/// <param name="Commits">Transactions a second.</param>
/// <param name="LogBytes">Bytes of PostgreSQL's write-ahead log a second.</param>
internal sealed record Steady(
    int Hosts, double ApiCpu, double SiloCpu, double PostgresCpu, double ApiMiB, double SiloMiB, double Commits, double LogBytes)
{
    /// <summary>Messages of agents a second.</summary>
    public double Messages { get; init; }

    /// <summary>Processor time of the whole server, with its database.</summary>
    public double Cpu => ApiCpu + SiloCpu + PostgresCpu;

    /// <summary>Memory of the Api processes and silos.</summary>
    public double MiB => ApiMiB + SiloMiB;

    /// <summary>Calculates the cost of another size, on the straight line through two that were measured.</summary>
    public static Steady At(int hosts, Steady small, Steady large)
    {
        return new(
            hosts, On(cost => cost.ApiCpu), On(cost => cost.SiloCpu), On(cost => cost.PostgresCpu), On(cost => cost.ApiMiB),
            On(cost => cost.SiloMiB), On(cost => cost.Commits), On(cost => cost.LogBytes))
        {
            Messages = On(cost => cost.Messages),
        };

        double On(Func<Steady, double> of) => of(large) + ((of(large) - of(small)) * (hosts - large.Hosts) / (large.Hosts - small.Hosts));
    }

    /// <summary>Prints it.</summary>
    public void Say(string state)
    {
        Figures.Say($"{Hosts} hosts, {state}: {Messages:F0} messages a second");
        Figures.Say($"  2 Api processes {ApiCpu:F1} % of a core, {ApiMiB:F0} MiB; 3 silos {SiloCpu:F1} %, {SiloMiB:F0} MiB");
        Figures.Say($"  PostgreSQL {PostgresCpu:F1} %, {Commits:F0} transactions and {LogBytes / 1024:F0} KiB of log a second");
    }

    /// <summary>Measures.</summary>
    public static async Task<Steady> Measure(Installation installation, int hosts, TimeSpan length)
    {
        var before = Reading.Now(installation);
        var databaseBefore = await Database(installation);
        await Task.Delay(length);
        var after = Reading.Now(installation);
        var databaseAfter = await Database(installation);
        var wall = Stopwatch.GetElapsedTime(before.At, after.At).TotalSeconds;
        return new(
            hosts,
            100 * (after.ApiCpu - before.ApiCpu) / wall,
            100 * (after.SiloCpu - before.SiloCpu) / wall,
            100 * (after.PostgresCpu - before.PostgresCpu) / wall,
            after.ApiMiB,
            after.SiloMiB,
            (databaseAfter.Commits - databaseBefore.Commits) / wall,
            (databaseAfter.LogBytes - databaseBefore.LogBytes) / wall);
    }

    // What is counted is what sessions have told by now, which they do each second or so: over a minute that is little.
    private static async Task<(double Commits, double LogBytes)> Database(Installation installation)
    {
        var line = await installation.Sql("SELECT (SELECT xact_commit FROM pg_stat_database WHERE datname = current_database()) || ' ' || pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0')");
        double[] numbers = [.. line.Split(' ').Select(number => double.Parse(number, CultureInfo.InvariantCulture))];
        return (numbers[0], numbers[1]);
    }

    private sealed record Reading(long At, double ApiCpu, double ApiMiB, double SiloCpu, double SiloMiB, double PostgresCpu)
    {
        public static Reading Now(Installation installation)
        {
            ProcessCost[] silos = [.. installation.Silos.Select(ProcessCost.Of)];
            ProcessCost[] apis = [.. installation.Apis.Select(api => ProcessCost.Of(api.Pid))];
            return new(
                Stopwatch.GetTimestamp(), apis.Sum(api => api.OwnCpuSeconds), apis.Sum(api => api.RssMiB),
                silos.Sum(silo => silo.OwnCpuSeconds), silos.Sum(silo => silo.RssMiB), installation.PostgresCpuSeconds());
        }
    }
}
