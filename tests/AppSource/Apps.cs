using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.AppSource;

/// <summary>Sources of updates that only the tests have. With its script and one line in the list, this is all that one needs.</summary>
public static class Apps
{
    /// <summary>A made-up shop, whose script is <c>app-update.sh</c>.</summary>
    public static UpdateSourceKind Kind { get; } = new("app", "shop modules", "module")
    {
        Label = "Shop modules",
        OtherNames = ["shop"],
        OtherPrefixes = ["module"],
        HasProjects = true,
        Facet = UpdateSourceFacet.Applications,
        FoundBy = "has_program nanny-test-shop",
        IsCheckedDaily = true,
    };

    /// <summary>A source whose script runs in stages. A test adds that script as <c>staged-update.sh</c>.</summary>
    public static UpdateSourceKind Staged { get; } = new("staged", "staged items", "item")
    {
        Facet = UpdateSourceFacet.Applications,
        HasStages = true,
    };
}
