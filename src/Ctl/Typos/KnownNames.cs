using System.IO.Enumeration;
using System.Text.RegularExpressions;
using NannyOrleans.Contracts.People;
using NannyOrleans.Contracts.Scripts;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Ctl.Typos;

/// <summary>Compares what was typed with the names that the server knows.</summary>
internal static partial class KnownNames
{
    private const int MostMachinesOneByOne = 10;

    /// <summary>The server's message that there is no such thing, with the nearest name of that kind.</summary>
    public static async Task<string> WithNearest(NannyServer server, string message)
    {
        var missing = NoSuchThing().Match(message);
        if (!missing.Success || ListOf(missing.Groups["kind"].Value) is not { } list)
        {
            return message;
        }

        var rows = await IfPossible(server.List<object>($"api/{list}", CancellationToken.None));
        var names = (rows ?? []).Select(NameOf).OfType<string>();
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
        typed.Except([KernelHolds.NewSeries]).Where(pattern => !known.Any(package => Matches(pattern, package)))
            .Select(pattern => Sentences.Join($"'{pattern}' matches no known update of {where}.", Nearest.Question(pattern, known)));

    /// <summary>Warns when no account has a name.</summary>
    public static async Task WarnOfPerson(NannyServer server, string name, CancellationToken cancellation)
    {
        var people = await IfPossible(server.List<PersonView>("api/people", cancellation));
        var names = people?.Select(person => person.Value.UserName).ToArray();
        if (names is not null && !names.Contains(name))
        {
            Sentences.Warn(Sentences.Join($"There is no user '{name}'.", Nearest.Question(name, names)));
        }
    }

    /// <summary>The list that has a kind of thing, by the word of the server's answer 404.</summary>
    private static string? ListOf(string kind) => kind switch
    {
        "host" => "agents?fields=name",
        "account" or "person" => "people",
        "cluster" or "group" or "schedule" or "freeze" or "script" => $"{kind}s",
        "mute" => "alerts/mutes",
        "target" or "rule" => $"notifications/{kind}s",
        _ => null,
    };

    private static string? NameOf(Answer<object> thing) => thing.As<PersonView>().Text(person => person.UserName)
        ?? NamedThings.NameOf(thing.Document)
        ?? thing.As<ScriptView>().Text(script => script.Id);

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
            var updates = await server.ListAll<PendingPackage>(path, cancellation);
            known.UnionWith(updates.Select(update => update.Text(row => row.Package)!));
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
