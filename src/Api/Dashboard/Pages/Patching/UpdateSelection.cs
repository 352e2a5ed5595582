using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>A machine's updates, what holds them, and which of them a person has selected. At first that is all that are free.</summary>
public sealed class UpdateSelection
{
    private readonly HashSet<string> skipped = new(StringComparer.Ordinal);
    private Dictionary<string, ExceptionView?> holdOf = [];
    private Dictionary<string, string?> groupOf = [];
    private IReadOnlyList<GroupSpec> ownGroups = [];
    private bool isSecurityOnly;

    /// <summary>All pending updates.</summary>
    public IReadOnlyList<PendingUpdate> Updates { get; private set; } = [];

    /// <summary>The active holds.</summary>
    public IReadOnlyList<ExceptionView> Holds { get; private set; } = [];

    /// <summary>The updates that can be selected.</summary>
    public IReadOnlyList<PendingUpdate> Free { get; private set; } = [];

    /// <summary>The names and globs that are held and match no pending update and no listed image or application.</summary>
    public IReadOnlyList<(string Name, ExceptionView Hold)> OtherHolds { get; private set; } = [];

    /// <summary>How many updates are selected.</summary>
    public int Count => Free.Count(IsSelected);

    /// <summary>How many updates are held.</summary>
    public int HeldCount => Updates.Count(IsHeld);

    /// <summary>What installs the selected updates.</summary>
    public InstallChoice Choice => new([.. Free.Select(update => update.Package).Where(skipped.Contains)], isSecurityOnly);

    /// <summary>Takes what was read; null is what could not be. What is selected stays.</summary>
    /// <param name="updates">The machine's pending updates.</param>
    /// <param name="holds">Its own holds.</param>
    /// <param name="groups">The groups that it is a member of.</param>
    /// <param name="applications">The names of its images and applications. They have a list of their own, with their holds.</param>
    public void Take(
        IReadOnlyList<PendingUpdate>? updates, IReadOnlyList<ExceptionView>? holds, IReadOnlyList<GroupSpec>? groups = null,
        IEnumerable<string>? applications = null)
    {
        HashSet<string> listed = [.. applications ?? []];
        Updates = [.. (updates ?? []).Where(update => !listed.Contains(update.Package))];
        ownGroups = groups ?? [];
        Holds = [.. (holds ?? []).Where(hold => !hold.Expired)];
        string[] packages = [.. Updates.Select(update => update.Package).Distinct()];
        holdOf = packages.ToDictionary(
            package => package, package => Holds.FirstOrDefault(hold => HoldChecks.Covers(hold.PackageNames, package)));
        groupOf = packages.ToDictionary(package => package, package => groups?.FirstOrDefault(group => IsHeldBy(group, package))?.Name);
        Free = [.. Updates.Where(IsFree)];
        OtherHolds =
        [
            .. Holds.SelectMany(hold => hold.PackageNames, (hold, name) => (Name: name, Hold: hold))
                .Where(held => !holdOf.ContainsKey(held.Name) && !packages.Any(package => HoldChecks.Covers([held.Name], package)))
                .Where(held => held.Name is "*" || !listed.Any(item => HoldChecks.Covers([held.Name], item)))
                .DistinctBy(held => held.Name),
        ];
    }

    /// <summary>The hold that covers an update; null for none.</summary>
    public ExceptionView? HoldOf(PendingUpdate update) => holdOf.GetValueOrDefault(update.Package);

    /// <summary>The hold that covers an item, with or without an update; null for none.</summary>
    public ExceptionView? HoldOf(string item) => Holds.FirstOrDefault(hold => HoldChecks.Covers(hold.PackageNames, item));

    /// <summary>Whether a hold or a group covers an item.</summary>
    public bool IsHeld(string item) => HoldOf(item) is not null || ownGroups.Any(group => IsHeldBy(group, item));

    /// <summary>The name of a group that holds an update; null for none.</summary>
    public string? GroupOf(PendingUpdate update) => groupOf.GetValueOrDefault(update.Package);

    /// <summary>Whether anything holds it. What the last check skipped for a hold is free as soon as that hold is released.</summary>
    public bool IsHeld(PendingUpdate update) =>
        update.Held is not (null or "excluded") || HoldOf(update) is not null || GroupOf(update) is not null;

    /// <summary>Whether it can be selected. One installation has one source, and this one is of packages.</summary>
    public bool IsFree(PendingUpdate update) => !IsHeld(update) && update.Source == SourceName.Packages;

    /// <summary>Whether it would be installed.</summary>
    public bool IsSelected(PendingUpdate update) =>
        IsFree(update) && !skipped.Contains(update.Package) && (update.Security || !isSecurityOnly);

    /// <summary>Selects one update, or skips it.</summary>
    public void Select(PendingUpdate update, bool isSelected)
    {
        if (!isSelected)
        {
            skipped.Add(update.Package);
            return;
        }

        if (isSecurityOnly && !update.Security)
        {
            isSecurityOnly = false;
            skipped.UnionWith(Free.Where(other => !other.Security).Select(other => other.Package));
        }

        skipped.Remove(update.Package);
    }

    /// <summary>Selects all, or none.</summary>
    public void SelectAll(bool isSelected)
    {
        isSecurityOnly = false;
        skipped.Clear();
        if (!isSelected)
        {
            skipped.UnionWith(Free.Select(update => update.Package));
        }
    }

    /// <summary>Selects the security updates and no others.</summary>
    public void SelectSecurity()
    {
        skipped.Clear();
        isSecurityOnly = true;
    }

    private static bool IsHeldBy(GroupSpec group, string package) =>
        group.HeldPackages is { } patterns && HoldChecks.Covers(patterns.OfType<string>(), package);
}
