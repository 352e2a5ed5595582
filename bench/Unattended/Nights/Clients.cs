using System.Diagnostics;
using System.Globalization;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The process of <c>clients.py</c>.</summary>
internal sealed class Clients(Estate estate, string logs) : IAsyncDisposable
{
    private readonly Process process = Scripts.Launch($"{logs}/writes.txt", [
        "nsenter", $"--net={estate.Network}", "python3", "-B", Scripts.GetPath("clients.py"),
        estate.CertificateFile, $"{logs}/timeline.txt"]);

    public Timeline ReadTimeline(DateTimeOffset since) => new($"{logs}/timeline.txt", since);

    /// <summary>Stops the clients, which then check their acknowledged writes.</summary>
    public async Task<List<Store>> ReadBack()
    {
        process.StandardInput.Close();
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(5));
        var lines = await File.ReadAllLinesAsync($"{logs}/writes.txt");
        return [.. lines.Order().Select(line => line.Split(' ')).Select(words => new Store(
            words[0], int.Parse(words[1], CultureInfo.InvariantCulture), int.TryParse(words[2], out var lost) ? lost : null))];
    }

    public async ValueTask DisposeAsync() => await Scripts.Stop(process);
}

/// <summary>The writes of one client.</summary>
/// <param name="Client">The client's name.</param>
/// <param name="Acknowledged">How many the service has confirmed.</param>
/// <param name="Lost">How many of those are gone; null if the service is down, so that nobody can tell.</param>
internal sealed record Store(string Client, int Acknowledged, int? Lost);
