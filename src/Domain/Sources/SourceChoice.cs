using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Sources;

/// <summary>Finds the sources that a person has chosen.</summary>
public static class SourceChoice
{
    private static string Cure =>
        $"The word all means all of them but release, and applications means {UpdateSourceList.Names(IsInApplications, "and")}.";

    /// <summary>Reads names as people type them, also several with commas. The result is in the order of a machine's tasks.</summary>
    public static Outcome<IUpdateSource[]> Read(this UpdateSources sources, IEnumerable<string?> typed)
    {
        var words = typed.SelectMany(text => (text ?? string.Empty).Split([',', ';', ' '], StringSplitOptions.RemoveEmptyEntries));
        var chosen = new HashSet<string>();
        foreach (var word in words)
        {
            var meant = Meant(sources, word);
            if (meant is [])
            {
                return new Refusal("unknown-source", $"There is no such source of updates. This server has: {Names(sources)}. {Cure}");
            }

            chosen.UnionWith(meant);
        }

        if (chosen.Count is 0)
        {
            return new Refusal("unknown-source", $"Choose at least one source of updates: {Names(sources)}.");
        }

        if (chosen.Count > 1 && chosen.Contains(SourceName.Release))
        {
            return new Refusal("unknown-source", "A release upgrade is never combined with other updates. Name release alone.");
        }

        return sources.All.Where(source => chosen.Contains(source.Name)).ToArray();
    }

    /// <summary>Finds the sources of a stored order, or says why it can't be followed.</summary>
    public static Outcome<IUpdateSource[]> Of(this UpdateSources sources, PatchOrder order)
    {
        var found = order.SourceNames().Where(order.Wants).Select(sources.Find).ToArray();
        if (found.FirstOrDefault(source => source.IsRefused) is { } unknown)
        {
            return unknown.Refusal!;
        }

        return found.Select(source => source.Value!).ToArray();
    }

    private static string[] Meant(UpdateSources sources, string word)
    {
        var named = sources.All.FirstOrDefault(
            source => source.Kind.OtherNames.Append(source.Name).Contains(word, StringComparer.OrdinalIgnoreCase));
        if (named is not null)
        {
            return [named.Name];
        }

        return word.ToUpperInvariant() switch
        {
            "ALL" => [.. sources.All.Select(source => source.Name).Except([SourceName.Release])],
            "APPLICATIONS" or "APPS" => [.. UpdateSourceList.All.Where(IsInApplications).Select(kind => kind.Name)],
            _ => [],
        };
    }

    private static bool IsInApplications(UpdateSourceKind kind) => kind.Facet is UpdateSourceFacet.Applications;

    private static string Names(UpdateSources sources) => string.Join(", ", sources.All.Select(source => source.Name));
}
