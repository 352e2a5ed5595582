using System.Globalization;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>What the clients have seen so far. Times are seconds since a given moment.</summary>
internal sealed class Timeline
{
    private readonly ILookup<string, Attempt> attempts;
    private readonly double length;

    public Timeline(string file, DateTimeOffset since)
    {
        var zero = since.ToUnixTimeMilliseconds() / 1000.0;
        length = (DateTimeOffset.UtcNow - since).TotalSeconds;

        // The last line may still be incomplete.
        var lines = File.Exists(file) ? File.ReadAllText(file).Split('\n')[..^1] : [];
        attempts = lines.Select(line => Attempt.Parse(line, zero)).Where(attempt => attempt.Time >= 0).ToLookup(attempt => attempt.Client);
    }

    public bool HasJustSucceeded(Client client) => attempts[client.Name].LastOrDefault() is { Problem: null };

    /// <summary>Returns true if two of the last four attempts failed, which catches a crash loop and ignores a single timeout.</summary>
    public bool IsDown(Client client) => attempts[client.Name].TakeLast(4).Count(attempt => attempt.Problem is not null) >= 2;

    /// <summary>Lists the clients that are down although their providers work, so that one fault is not counted many times.</summary>
    public List<Client> ListBroken(IEnumerable<Client> clients)
    {
        var down = clients.Where(IsDown).ToList();
        return down.FindAll(client => !down.Any(client.DependsOn));
    }

    public string? FindLastProblem(Client client) => attempts[client.Name].LastOrDefault(attempt => attempt.Problem is not null)?.Problem;

    /// <summary>Lists each run of failed attempts, from the first failure to the next success.</summary>
    public IEnumerable<Outage> ListOutages(Client client)
    {
        List<Attempt> failures = [];
        var end = new Attempt(length, client.Name, null);
        foreach (var attempt in attempts[client.Name].Append(end))
        {
            if (attempt.Problem is not null)
            {
                failures.Add(attempt);
            }
            else if (failures.Count > 0)
            {
                var isOpen = attempt == end && IsDown(client);
                var start = failures[0].Time;
                yield return new(client, start, attempt.Time - start, [.. failures.Select(failure => failure.Problem!)], isOpen);
                failures.Clear();
            }
        }
    }

    private sealed record Attempt(double Time, string Client, string? Problem)
    {
        public static Attempt Parse(string line, double zero)
        {
            var words = line.Split(' ', 4);
            return new(double.Parse(words[0], CultureInfo.InvariantCulture) - zero, words[1], words[2] is "ok" ? null : words[^1]);
        }
    }
}

/// <summary>A time during which one client could not use its service. It is open if the service is still down.</summary>
internal sealed record Outage(Client Client, double Start, double Seconds, IReadOnlyList<string> Problems, bool IsOpen);
