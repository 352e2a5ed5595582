using System.Diagnostics;

namespace NannyOrleans.Bench.Patch;

/// <summary>
/// This version, another one and the bare loop in turns, from the servers' start on. Each version has its own server, agent and lab.
/// A shared machine varies more between runs than two versions differ.
/// </summary>
internal static class Comparison
{
    private const int Containers = 10;
    private const int EarlyRounds = 3;
    private const int LaterRounds = 15;

    /// <param name="other">A clone of the other version, with its server and agent in <c>artifacts</c>.</param>
    public static async Task Run(string other)
    {
        (string, string) atOnce = ("Silo__GuestJobsAtOnce", $"{Containers}");
        using var server = await BenchServer.Start(atOnce);
        using var otherServer = await BenchServer.Start([$"{other}/artifacts/api/nanny-api"], atOnce);
        await using var host = await LabHost.Up(Containers);
        await using var otherHost = await LabHost.Up(Containers);
        using var guests = new Guests(host, Containers) { Server = new(server) };
        using var otherGuests = new Guests(otherHost, Containers) { Server = new(otherServer) };
        var (ours, theirs) = (await Connect(server, host, BenchServer.Repository), await Connect(otherServer, otherHost, other));
        Side[] sides =
        [
            new("ours", ours.Patch, guests), new("other", theirs.Patch, otherGuests),
            new("bare", new Contenders(host, guests.Directory, Containers).Bare, guests),
        ];

        foreach (var (phase, rounds) in new[] { ("early", EarlyRounds), ("later", LaterRounds) })
        {
            var (ourCpu, theirCpu, guestsDone) = (ours.Server, theirs.Server, rounds * Containers);
            var walls = sides.Select(_ => new List<double>()).ToArray();
            for (var round = 0; round < rounds; round++)
            {
                foreach (var at in Enumerable.Range(round, sides.Length).Select(turn => turn % sides.Length))
                {
                    walls[at].Add(await Time(sides[at]));
                }
            }

            Figures.Say($"{rounds} {phase} rounds, medians: {string.Join(", ", sides.Zip(walls, Describe))}");
            (ourCpu, theirCpu) = ((ours.Server - ourCpu) / guestsDone, (theirs.Server - theirCpu) / guestsDone);
            Figures.Say($"CPU of the server for each guest: ours {ourCpu * 1000:F0} ms, other {theirCpu * 1000:F0} ms");
            Figures.AtMost($"patch-{phase}-ours-over-other", Ratio(walls[0], walls[1]), "x", 1);
            Figures.Ceiling($"patch-{phase}-ours-over-bare", Ratio(walls[0], walls[2]), "x", 1.31);
        }
    }

    private static async Task<Ours> Connect(BenchServer server, LabHost host, string clone)
    {
        host.ChargeForCommands();
        await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30, clone);
        var version = new Ours(server, host);
        await version.Ready(Containers);
        return version;
    }

    private static async Task<double> Time(Side side)
    {
        await side.Guests.Reset(Containers, waits: false);
        var began = Stopwatch.GetTimestamp();
        await side.Patch(Guests.Ids(Containers));
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        side.Guests.MustBePatched(Containers, side.Name);
        return seconds;
    }

    // Round by round, since neighbours in time meet the same load.
    private static double Ratio(List<double> ours, List<double> others) => Figures.Median(ours.Zip(others, (one, other) => one / other));

    private static string Describe(Side side, List<double> walls) =>
        FormattableString.Invariant($"{side.Name} {Figures.Median(walls):F2} s ({walls.Min():F2} to {walls.Max():F2})");

    private sealed record Side(string Name, Func<int[], Task> Patch, Guests Guests);
}
