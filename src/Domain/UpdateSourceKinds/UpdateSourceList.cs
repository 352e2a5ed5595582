using NannyOrleans.Readers;

namespace NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>The one list of the sources of updates.</summary>
public static class UpdateSourceList
{
    private static Listed listed = new(
    [
        SystemPackages.Kind,
        ComposeImages.Kind,
        PodmanImages.Kind,
        CommandApplications.Kind,
        DistributionRelease.Kind,
    ]);

    /// <summary>All of them, in the order in which they are shown, checked and installed.</summary>
    public static IReadOnlyList<UpdateSourceKind> All => listed.All;

    /// <summary>Those that a check of packages looks for.</summary>
    public static IReadOnlyList<UpdateSourceKind> FoundByCheck => listed.FoundByCheck;

    /// <summary>The sources that an answer without names covers. A later source must not be added.</summary>
    public static IReadOnlyList<string> OfferedUnnamed { get; } = [ComposeImages.Name, PodmanImages.Name, CommandApplications.Name];

    /// <summary>How people write the items of images and applications.</summary>
    public static IReadOnlyList<ItemPrefix> ItemPrefixes => listed.ItemPrefixes;

    /// <summary>The source that the applications of the guest settings belong to. Those are one list, so there is one such source.</summary>
    public static UpdateSourceKind OfGuestSettings => listed.OfGuestSettings;

    /// <summary>Finds a source by its name; null when there is none.</summary>
    public static UpdateSourceKind? Find(string name) => listed.ByName.GetValueOrDefault(name);

    /// <summary>Names some sources in a sentence, such as <c>packages, compose or podman</c>.</summary>
    public static string Names(Func<UpdateSourceKind, bool> isMeant, string conjunction)
    {
        var names = All.Where(isMeant).Select(kind => kind.Name).ToArray();
        if (names.Length < 2)
        {
            return string.Concat(names);
        }

        return $"{string.Join(", ", names[..^1])} {conjunction} {names[^1]}";
    }

    /// <summary>Adds a source from another assembly. Call it before a server starts: that reads the list once for its scripts.</summary>
    public static void Add(UpdateSourceKind kind) => listed = new([.. All.Append(kind).OrderBy(each => each.Facet)]);

    private sealed class Listed(UpdateSourceKind[] all)
    {
        public UpdateSourceKind[] All { get; } = all;

        public Dictionary<string, UpdateSourceKind> ByName { get; } = all.ToDictionary(kind => kind.Name);

        public UpdateSourceKind[] FoundByCheck { get; } = [.. all.Where(kind => kind.IsFoundByCheck)];

        public UpdateSourceKind OfGuestSettings { get; } = all.Single(kind => kind.NeedsCommands);

        public ItemPrefix[] ItemPrefixes { get; } =
        [
            .. all.Where(kind => kind.Facet is UpdateSourceFacet.Applications)
                .Select(kind => new ItemPrefix(kind.Name, kind.OtherPrefixes, kind.HasProjects)),
        ];
    }
}
