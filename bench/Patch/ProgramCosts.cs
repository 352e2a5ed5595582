using System.Diagnostics;
using System.Globalization;

namespace NannyOrleans.Bench.Patch;

/// <summary>Counts the processor time of each program on the whole machine, with <c>perf</c>.</summary>
/// <param name="names">The names of processes whose threads name themselves.</param>
internal sealed class ProgramCosts(IReadOnlyDictionary<int, string> names)
{
    private const int SamplesPerSecond = 500;
    private const double LeastShown = 3;
    private const int Rounds = 3;

    private readonly Dictionary<string, int> samples = [];
    private int guests;

    /// <summary>Runs our way and the bare one on some guests, and prints their costs side by side.</summary>
    public static async Task Compare(BenchServer server, LabHost host, int guests, Func<Task> prepare, Func<Task> ours, Func<Task> bare)
    {
        Dictionary<int, string> names = new()
        {
            [server.Pid] = "our server",
            [host.AgentPid] = "our agent",
            [Environment.ProcessId] = "the benchmark",
        };
        ProgramCosts own = new(names), other = new(names);
        for (var round = 0; round < Rounds; round++)
        {
            await prepare();
            await own.Add(host, guests, ours);
            await prepare();
            await other.Add(host, guests, bare);
        }

        Say(own, other);
    }

    private async Task Add(LabHost host, int patched, Func<Task> work)
    {
        var file = Path.Combine(Path.GetTempPath(), $"nanny-perf-{Guid.NewGuid():N}");
        string[] arguments = ["record", "-q", "-a", "-e", "cpu-clock", "-F", $"{SamplesPerSecond}", "-o", file, "--", "sh", "-c", "echo; cat"];
        using var perf = Process.Start(new ProcessStartInfo("perf", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await perf.StandardOutput.ReadLineAsync(); // it records now
        await work();
        perf.StandardInput.Close();
        await perf.WaitForExitAsync();
        foreach (var line in (await Shell.Run($"perf script -i '{file}' -F comm,pid", host)).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var pid = int.Parse(words[^1], CultureInfo.InvariantCulture);
            if (pid is not 0 && pid != perf.Id)
            {
                var name = names.GetValueOrDefault(pid) ?? words[0].Split('/')[0];
                samples[name] = samples.GetValueOrDefault(name) + 1;
            }
        }

        File.Delete(file);
        guests += patched;
    }

    private static void Say(ProgramCosts ours, ProgramCosts bare)
    {
        var programs = ours.samples.Keys.Union(bare.samples.Keys).OrderByDescending(name => ours.Of(name) - bare.Of(name)).ToArray();
        var small = programs.Where(name => Math.Max(ours.Of(name), bare.Of(name)) < LeastShown).ToArray();
        Figures.Say($"{"ms of CPU for each guest",-26}{"ours",6}{"bare",6}");
        foreach (var name in programs.Except(small))
        {
            Row(name, [name]);
        }

        Row("all others", small);
        Row("together", programs);

        void Row(string title, string[] some) => Figures.Say($"  {title,-24}{some.Sum(ours.Of),6:F0}{some.Sum(bare.Of),6:F0}");
    }

    private double Of(string program) => 1000.0 * samples.GetValueOrDefault(program) / SamplesPerSecond / guests;
}
