using System.IO.Enumeration;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Typos;

/// <summary>Compares what was typed with the names that the server knows.</summary>
internal static partial class KnownNames
{
    private const int MostMachinesOneByOne = 10;

    /// <summary>The list that has each kind of thing, by the word of the server's answer 404.</summary>
    private static readonly Dictionary<string, string> Lists = new()
    {
        ["host"] = "agents?fields=name",
        ["account"] = "people",
        ["cluster"] = "clusters",
        ["person"] = "people",
        ["group"] = "groups",
        ["schedule"] = "schedules",
        ["freeze"] = "freezes",
        ["mute"] = "alerts/mutes",
        ["target"] = "notifications/targets",
        ["rule"] = "notifications/rules",
        ["script"] = "scripts",
    };

    /// <summary>The server's message that there is no such thing, with the nearest name of that kind.</summary>
    public static async Task<string> WithNearest(NannyServer server, string message)
    {
        var missing = NoSuchThing().Match(message);
        if (!missing.Success || !Lists.TryGetValue(missing.Groups["kind"].Value, out var list))
        {
            return message;
        }

        var rows = await IfPossible(server.Get<IReadOnlyList<JsonObject>>($"api/{list}", CancellationToken.None));
        var names = (rows ?? []).Select(row => Listing.Plain(row["user_name"] ?? row["name"] ?? row["id"])).OfType<string>();
        return Sentences.Join(message, Nearest.Question(missing.Groups["name"].Value, names));
    }

    /// <summary>Warns of each package or pattern that matches no known update of some machines; with null, of any.</summary>
    public static async Task WarnOfPackages(
        NannyServer server, IReadOnlyList<string> typed, IReadOnlyList<Machine>? machines, CancellationToken cancellation)
    {
        if (typed.Count is 0)
        {
            return;
        }

        if (await IfPossible(Packages(server, machines, cancellation)) is not { } known)
        {
            Sentences.Warn("The names of the packages could not be compared with the known updates.");
            return;
        }

        var where = machines switch
        {
            null => "any machine",
            [var only] => only.Name,
            _ => "these machines",
        };
        foreach (var warning in PackageWarnings(typed, known, where))
        {
            Sentences.Warn(warning);
        }
    }

    /// <summary>A sentence for each typed package or pattern that matches none of the known ones.</summary>
    public static IEnumerable<string> PackageWarnings(IEnumerable<string> typed, IReadOnlyCollection<string> known, string where) =>
        typed.Distinct().Where(pattern => !known.Any(package => Matches(pattern, package)))
            .Select(pattern => Sentences.Join($"'{pattern}' matches no known update of {where}.", Nearest.Question(pattern, known)));

    /// <summary>Warns when no account has a name.</summary>
    public static async Task WarnOfPerson(NannyServer server, string name, CancellationToken cancellation)
    {
        var people = await IfPossible(server.Get<IReadOnlyList<JsonObject>>("api/people", cancellation));
        var names = people?.Select(person => Listing.Plain(person["user_name"])!).ToArray();
        if (names is not null && !names.Contains(name))
        {
            Sentences.Warn(Sentences.Join($"There is no person '{name}'.", Nearest.Question(name, names)));
        }
    }

    // A name without an architecture means libc6:i386 too.
    private static bool Matches(string pattern, string package) =>
        FileSystemName.MatchesSimpleExpression(pattern, package, ignoreCase: false)
        || FileSystemName.MatchesSimpleExpression(pattern, package.Split(':')[0], ignoreCase: false);

    private static async Task<HashSet<string>> Packages(
        NannyServer server, IReadOnlyList<Machine>? machines, CancellationToken cancellation)
    {
        string[] paths = machines is null || machines.Count > MostMachinesOneByOne
            ? ["api/updates/packages"]
            : [.. machines.Select(machine => $"api/updates?agent_id={Uri.EscapeDataString(machine.Id)}")];
        var known = new HashSet<string>();
        foreach (var path in paths)
        {
            known.UnionWith((await server.GetAll<JsonObject>(path, cancellation)).Select(row => Listing.Plain(row["package"])!));
        }

        return known;
    }

    // A hint is no reason for a command to fail.
    private static async Task<T?> IfPossible<T>(Task<T> reading)
        where T : class
    {
        try
        {
            return await reading;
        }
        catch (CtlFailure)
        {
            return null;
        }
    }

    [GeneratedRegex("^There is no (?<kind>[a-z]+)[a-z, ]* '(?<name>.+)'")]
    private static partial Regex NoSuchThing();
}
