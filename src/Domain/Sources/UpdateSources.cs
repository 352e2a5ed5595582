namespace NannyOrleans.Domain.Sources;

/// <summary>All sources of updates that a server knows.</summary>
/// <param name="added">Sources beside those of this release.</param>
public sealed class UpdateSources(IEnumerable<IUpdateSource> added)
{
    /// <summary>All of them, packages first.</summary>
    public IReadOnlyList<IUpdateSource> All { get; } =
        [new Packages(), new ComposeImages(), new PodmanImages(), new CommandApplications(), .. added, new ReleaseSource()];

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
}
