using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Sources;

/// <summary>The sources of <see cref="UpdateSourceList"/>, with what they answer about one machine.</summary>
public sealed class UpdateSources
{
    /// <summary>All of them, packages first.</summary>
    public IReadOnlyList<IUpdateSource> All { get; } = [.. UpdateSourceList.All.Select(SourceOf)];

    /// <summary>Finds a source by its name, or says which there are.</summary>
    public Outcome<IUpdateSource> Find(string name)
    {
        if (All.FirstOrDefault(source => source.Name == name) is { } found)
        {
            return new(found, null);
        }

        var names = string.Join(", ", All.Select(source => source.Name));
        return new Refusal("unknown-source", $"There is no such source of updates. This server has: {names}.");
    }

    private static IUpdateSource SourceOf(UpdateSourceKind kind) => kind.Facet switch
    {
        UpdateSourceFacet.Packages => new Packages(),
        UpdateSourceFacet.Applications => new ApplicationSource(kind),
        UpdateSourceFacet.Release => new ReleaseSource(),
        _ => throw new InvalidOperationException($"The source {kind.Name} has no facet."),
    };
}
