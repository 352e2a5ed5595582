using System.Collections.Concurrent;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Checks;

/// <summary>Limits the health checks of one machine, and remembers what that leaves out for <see cref="HealthCoverage"/>.</summary>
public sealed class CheckLimits
{
    /// <summary>The most checks that are read from inside a machine, and the most sockets.</summary>
    public const int MostResults = 1500;

    /// <summary>The most static addresses, static routes and firewall chains, each.</summary>
    public const int MostNetworkResults = 100;

    /// <summary>The most site names from the configuration of web servers.</summary>
    public const int MostSiteNames = 128;

    /// <summary>The most site names from one certificate.</summary>
    public const int MostCertificateNames = 20;

    /// <summary>The most ports whose default site is requested.</summary>
    public const int MostDefaultSites = 64;

    /// <summary>The most requests to named sites, and the most other requests.</summary>
    public const int MostRequests = 256;

    /// <summary>The most SQLite databases.</summary>
    public const int MostDatabases = 50;

    private const int MostNamed = 3;
    private const int MostLines = 12;
    private const int LongestName = 60;

    private readonly ConcurrentQueue<string> lines = [];

    /// <summary>Returns the first items, and notes the others as not checked.</summary>
    /// <param name="items">Everything that could be checked.</param>
    /// <param name="most">The limit.</param>
    /// <param name="title">What the items are, as the beginning of a line.</param>
    /// <param name="name">Names an item.</param>
    /// <param name="unlisted">The number of further items that the machine has only counted.</param>
    public T[] Take<T>(IEnumerable<T> items, int most, string title, Func<T, object> name, int unlisted = 0)
    {
        T[] all = [.. items];
        T[] kept = [.. all.Take(most)];
        var omitted = all.Length - kept.Length + unlisted;
        if (omitted > 0)
        {
            string[] names = [.. all.Skip(most).Take(MostNamed).Select(item => PlainText.Of($"{name(item)}", LongestName))];
            var list = names is [] ? Wording.Number(omitted) : Wording.AndMore(string.Join(", ", names), omitted - names.Length);
            lines.Enqueue($"{title} beyond the limit of {Wording.Number(most)}: {list}");
        }

        return kept;
    }

    /// <summary>Adds what was left out to the result that stands for the whole machine.</summary>
    public HealthResult[] NoteOmitted(IEnumerable<HealthResult> results)
    {
        return [.. results.Select(result => result.Id == CheckId.Machine && !lines.IsEmpty ? Note(result) : result)];

        HealthResult Note(HealthResult machine)
        {
            var earlier = machine.Omitted?.Split('\n') ?? [];
            return machine with { Omitted = string.Join('\n', earlier.Union(lines).Take(MostLines)) };
        }
    }
}
