using System.Diagnostics;
using System.Globalization;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The process of a script that runs its clients with <c>client_loop.py</c>.</summary>
internal sealed class Clients(Site site, string logs, string script, string argument) : IAsyncDisposable
{
    private readonly Process process = Scripts.Launch($"{logs}/clients.log", [
        "nsenter", $"--net={site.Network}", "env", $"PYTHONPATH={Scripts.GetPath("")}",
        "python3", "-B", script, argument, $"{logs}/timeline.txt"]);

    public Timeline ReadTimeline(DateTimeOffset since) => new($"{logs}/timeline.txt", since);

    /// <summary>Checks all writes that have been acknowledged so far, while the clients go on.</summary>
    public async Task<List<Store>> ReadBack(string stage, CancellationToken cancellationToken)
    {
        var file = $"{logs}/writes-{stage}.txt";
        await process.StandardInput.WriteLineAsync(file);
        await Wait.Until("the clients to read their writes back", () => Task.FromResult(File.Exists(file)), cancellationToken);
        var lines = await File.ReadAllLinesAsync(file, cancellationToken);
        return [.. lines.Order().Select(line => line.Split(' ')).Select(words => new Store(
            words[0], int.Parse(words[1], CultureInfo.InvariantCulture), int.TryParse(words[2], out var lost) ? lost : null))];
    }

    public async ValueTask DisposeAsync() => await Scripts.Stop(process);
}

/// <summary>The writes of one client.</summary>
/// <param name="Client">The client's name.</param>
/// <param name="Acknowledged">How many the service has confirmed.</param>
/// <param name="Lost">How many of those are gone; null if the service is down, so that nobody can tell.</param>
internal sealed record Store(string Client, int Acknowledged, int? Lost)
{
    /// <summary>Leaves out the writes and losses that an earlier check has counted.</summary>
    public Store Subtract(Store earlier) =>
        new(Client, Acknowledged - earlier.Acknowledged, Lost is { } lost ? Math.Max(0, lost - (earlier.Lost ?? 0)) : null);
}
