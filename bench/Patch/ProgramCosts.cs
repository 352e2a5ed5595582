using System.Diagnostics;
using System.Globalization;

namespace NannyOrleans.Bench.Patch;

/// <summary>Counts the processor time of each program on the whole machine, with <c>perf</c>.</summary>
internal sealed class ProgramCosts
{
    private const int SamplesPerSecond = 500;
    private const double LeastShareShown = 0.005;
    private const int Rounds = 3;

    private readonly Dictionary<string, int> samples = [];
    private int guests;

    /// <summary>The milliseconds of all programs for each guest.</summary>
    public double Total => samples.Keys.Sum(Of);

    /// <summary>Runs our way and the bare one on some guests, and prints their costs side by side.</summary>
    public static async Task Compare(BenchServer server, LabHost host, int guests, Func<Task> prepare, Func<Task> ours, Func<Task> bare)
    {
        ProgramCosts own = new(), other = new();
        for (var round = 0; round < Rounds; round++)
        {
            await prepare();
            await own.Add(server, host, guests, ours);
            await prepare();
            await other.Add(server, host, guests, bare);
        }

        Say(own, other);
    }

    /// <summary>Adds what runs during some work on some guests.</summary>
    public async Task Add(BenchServer server, LabHost host, int patched, Func<Task> work)
    {
        // Their threads name themselves.
        Dictionary<int, string> names = new() { [server.Pid] = "our server", [Environment.ProcessId] = "the benchmark" };
        if (host.HasAgent)
        {
            names[host.AgentPid] = "our agent";
        }

        var file = Path.Combine(Path.GetTempPath(), $"nanny-perf-{Guid.NewGuid():N}");
        string[] arguments =
            ["record", "-q", "-a", "-e", "cpu-clock", "-F", $"{SamplesPerSecond}", "-o", file, "--", "sh", "-c", "echo; cat"];
        var start = new ProcessStartInfo("perf", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var perf = Process.Start(start)!;
        await perf.StandardOutput.ReadLineAsync(); // it records now
        await work();
        perf.StandardInput.Close();
        await perf.WaitForExitAsync();
        var recorded = await Shell.Run($"perf script -i '{file}' -F comm,pid", host);
        foreach (var line in recorded.Split('\n', StringSplitOptions.RemoveEmptyEntries))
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

    /// <summary>Prints two ways side by side.</summary>
    public static void Say(ProgramCosts ours, ProgramCosts bare, string otherName = "bare")
    {
        var programs = ours.samples.Keys.Union(bare.samples.Keys).OrderByDescending(name => ours.Of(name) - bare.Of(name)).ToArray();
        var least = LeastShareShown * programs.Sum(ours.Of);
        var small = programs.Where(name => Math.Max(ours.Of(name), bare.Of(name)) < least).ToArray();
        Figures.Say($"{"ms of CPU for each guest",-26}{"ours",6}{otherName,6}");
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
