using System.Buffers;
using NannyOrleans.Protocol;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Reads a search for installed packages as people type it, and puts the answers of clusters together.</summary>
public static class PackageQuestions
{
    /// <summary>The most pairs of a package and a machine in one answer. All packages of one machine fit.</summary>
    public const int MostPairs = PackageListText.MaxPackages;

    private const string LettersAndDigits = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

    private static readonly SearchValues<char> InName = SearchValues.Create($"{LettersAndDigits}+-._:@*");
    private static readonly SearchValues<char> InVersion = SearchValues.Create($"{LettersAndDigits}+-._:~^");

    /// <summary>Reads the fields of a search. What is wrong with one goes into <paramref name="errors"/>, under its name.</summary>
    /// <param name="name">The name, perhaps with the version: <c>openssl&lt;3.5.4</c>.</param>
    /// <param name="below">The version.</param>
    /// <param name="hasMachine">Whether one machine is asked for, which needs no name.</param>
    /// <param name="errors">Gets the errors.</param>
    public static PackageQuery Read(string? name, string? below, bool hasMachine, IDictionary<string, string[]> errors)
    {
        name = Trimmed(name);
        below = Trimmed(below?.Trim().TrimStart('<'));
        var versionField = "below";
        if (name?.Split('<', 2) is [var package, var version])
        {
            if (below is not null)
            {
                errors["below"] = ["The name has a version already. Give it only once."];
            }

            name = Trimmed(package);
            below = version.Trim();
            versionField = "name";
        }

        if (name is null && (!hasMachine || below is not null))
        {
            errors["name"] = [below is null ? "Name a package, such as openssl, or one machine." : "Name the package of this version."];
        }
        else if (name is not null && !IsMadeOf(name, InName))
        {
            errors["name"] = ["It must be the name of one package, such as openssl or libssl*. For a version, write openssl<3.5.4."];
        }

        if (below is ['v' or 'V', >= '0' and <= '9', ..])
        {
            below = below[1..];
        }

        if (below is not null && !(below is [>= '0' and <= '9', ..] && IsMadeOf(below, InVersion)))
        {
            errors.TryAdd(versionField, ["The version must be the first good one, such as 3.5.4 or 3.0.17-1~deb12u3. Lower ones are listed."]);
        }

        return new(name) { Below = below };
    }

    /// <summary>Makes one answer of some, by name and version, with at most <see cref="MostPairs"/>. No unknown machine is left out.</summary>
    public static PackageAnswers Merge(IReadOnlyCollection<PackageAnswers> answers)
    {
        var packages = answers.SelectMany(answer => answer.Found).GroupBy(answer => answer.Package, answer => answer.Machines)
            .OrderBy(same => same.Key.Name, StringComparer.Ordinal).ThenBy(same => same.Key.Version, DebianVersion.Order)
            .ThenBy(same => same.Key.Repository, StringComparer.Ordinal).ThenBy(same => same.Key.IsHeld);
        var found = new List<PackageAnswer>();
        var room = MostPairs;
        var leftOut = answers.Sum(answer => answer.LeftOut);
        foreach (var same in packages)
        {
            var count = same.Sum(machines => machines.Count);
            var taken = Math.Min(count, room);
            leftOut += count - taken;
            room -= taken;
            if (taken > 0)
            {
                found.Add(new(same.Key, [.. ByName(same.SelectMany(machines => machines), machine => machine).Take(taken)]));
            }
        }

        var unknown = ByName(answers.SelectMany(answer => answer.Unknown), unknown => unknown.Machine);
        return new(found, [.. unknown]) { LeftOut = leftOut };
    }

    private static IEnumerable<T> ByName<T>(IEnumerable<T> things, Func<T, MachineName> machineOf) =>
        things.OrderBy(thing => machineOf(thing).Name, StringComparer.Ordinal)
            .ThenBy(thing => machineOf(thing).AgentId, StringComparer.Ordinal);

    private static bool IsMadeOf(string text, SearchValues<char> allowed) =>
        text.Length <= PackageListText.MaxFieldLength && !text.AsSpan().ContainsAnyExcept(allowed);

    private static string? Trimmed(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();
}
