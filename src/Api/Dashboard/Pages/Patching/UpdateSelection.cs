using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>
/// A machine's updates of all sources, what holds them, and which of them a person has selected. At first that is all that are free and
/// known to be newer.
/// </summary>
public sealed class UpdateSelection
{
    private readonly Dictionary<string, bool> picked = new(StringComparer.Ordinal);
    private Dictionary<string, FreeUpdate> free = [];
    private Dictionary<string, HoldView?> holdOf = [];
    private Dictionary<string, string?> groupOf = [];
    private bool isSecurityOnly;

    /// <summary>The pending updates that are not among <see cref="Applications"/>.</summary>
    public IReadOnlyList<PendingUpdate> Updates { get; private set; } = [];

    /// <summary>The images and applications, also those without an update.</summary>
    public IReadOnlyList<ApplicationRow> Applications { get; private set; } = [];

    /// <summary>The active holds.</summary>
    public IReadOnlyList<HoldView> Holds { get; private set; } = [];

    /// <summary>The updates that can be selected.</summary>
    public IReadOnlyList<FreeUpdate> Free { get; private set; } = [];

    /// <summary>The names and globs that are held and match no pending update and no listed image or application.</summary>
    public IReadOnlyList<(string Name, HoldView Hold)> OtherHolds { get; private set; } = [];

    /// <summary>The updates that would be installed.</summary>
    public IEnumerable<FreeUpdate> Selected => Free.Where(IsSelected);

    /// <summary>How many updates are selected.</summary>
    public int Count => Selected.Count();

    /// <summary>How many of <see cref="Updates"/> are held.</summary>
    public int HeldCount => Updates.Count(IsHeld);

    /// <summary>How many images and applications are held, and have a newer version.</summary>
    public int HeldApplications => Applications.Count(item => item.State is ApplicationState.Newer && IsHeld(item.Name));

    /// <summary>What installs the selected updates.</summary>
    public InstallChoice Choice =>
        new InstallChoice([.. Free.Where(update => !IsPicked(update)).Select(update => update.Name)], isSecurityOnly)
            .For(Selected.Select(update => update.Source));

    /// <summary>The groups that hold packages on a machine.</summary>
    public static GroupSpec[] HoldingGroups(IEnumerable<GroupView>? groups, AgentRow machine)
    {
        var holding = (groups ?? []).Where(group => group.Spec.HeldPackages is [_, ..]);
        return [.. holding.Where(group => AgentFilter.ParseStored(group.Filter).Test?.Invoke(machine) is true).Select(group => group.Spec)];
    }

    /// <summary>True for what an installation would update. An update command also runs where the newest version is not known.</summary>
    public static bool IsDue(ApplicationRow item) => item switch
    {
        { LeftAlone: not null } => false,
        { State: ApplicationState.Unknown } => UpdateSourceKind.Of(item.Source).InstallsUnknownVersions,
        _ => item.State is ApplicationState.Newer,
    };

    /// <summary>Takes what was read; null is what could not be. What is selected stays.</summary>
    /// <param name="updates">The machine's pending updates.</param>
    /// <param name="holds">Its own holds.</param>
    /// <param name="groups">The groups that it is a member of.</param>
    /// <param name="applications">Its images and applications.</param>
    /// <param name="runsCommands">False when an update that needs commands would be refused.</param>
    public void Take(
        IEnumerable<PendingUpdate>? updates, IEnumerable<HoldView>? holds, IReadOnlyList<GroupSpec>? groups = null,
        IEnumerable<ApplicationRow>? applications = null, bool runsCommands = true)
    {
        Applications = [.. applications ?? []];
        HashSet<string> listed = [.. Applications.Select(item => item.Name)];
        Updates = [.. (updates ?? []).Where(update => !listed.Contains(update.Package))];
        Holds = [.. (holds ?? []).Where(hold => !hold.Expired)];
        string[] names = [.. Updates.Select(update => update.Package).Union(listed)];
        holdOf = names.ToDictionary(name => name, name => Holds.FirstOrDefault(hold => HoldChecks.Covers(hold.PackageNames, name)));
        groupOf = names.ToDictionary(name => name, name => groups?.FirstOrDefault(group => IsHeldBy(group, name))?.Name);

        var ofUpdates = Updates.Where(update => !IsHeld(update))
            .Select(update => new FreeUpdate(update.Package, update.Source, update.Security));
        var ofApplications = Applications.Where(item => IsDue(item) && !IsHeld(item.Name))
            .Select(item => new FreeUpdate(item.Name, item.Source) { IsOptional = item.State is ApplicationState.Unknown });
        Free = [.. ofUpdates.Concat(ofApplications).Where(update => runsCommands || !UpdateSourceKind.Of(update.Source).NeedsCommands)];
        free = Free.DistinctBy(update => update.Name).ToDictionary(update => update.Name);
        OtherHolds =
        [
            .. Holds.SelectMany(hold => hold.PackageNames, (hold, name) => (Name: name, Hold: hold))
                .Where(held => !holdOf.ContainsKey(held.Name) && !names.Any(name => HoldChecks.Covers([held.Name], name)))
                .DistinctBy(held => held.Name),
        ];
    }

    /// <summary>The hold that covers a listed name; null for none.</summary>
    public HoldView? HoldOf(string name) => holdOf.GetValueOrDefault(name);

    /// <summary>The name of a group that holds a listed name; null for none.</summary>
    public string? GroupOf(string name) => groupOf.GetValueOrDefault(name);

    /// <summary>Whether a hold or a group covers a listed name.</summary>
    public bool IsHeld(string name) => HoldOf(name) is not null || GroupOf(name) is not null;

    /// <summary>Whether anything holds it. What the last check skipped for a hold is free as soon as that hold is released.</summary>
    public bool IsHeld(PendingUpdate update) => update.Held is not (null or "excluded") || IsHeld(update.Package);

    /// <summary>Whether it can be selected.</summary>
    public bool IsFree(string name) => free.ContainsKey(name);

    /// <summary>Whether it would be installed.</summary>
    public bool IsSelected(string name) => free.TryGetValue(name, out var update) && IsSelected(update);

    /// <summary>Selects one update, or skips it.</summary>
    public void Select(string name, bool isSelected)
    {
        if (isSelected && isSecurityOnly && free.GetValueOrDefault(name) is { Security: false })
        {
            isSecurityOnly = false;
            Pick(Free.Where(other => !other.Security), isSelected: false);
        }

        picked[name] = isSelected;
    }

    /// <summary>Selects all, or none.</summary>
    public void SelectAll(bool isSelected)
    {
        isSecurityOnly = false;
        Pick(Free, isSelected);
    }

    /// <summary>Selects the security updates and no others.</summary>
    public void SelectSecurity()
    {
        picked.Clear();
        isSecurityOnly = true;
    }

    private static bool IsHeldBy(GroupSpec group, string package) =>
        group.HeldPackages is { } patterns && HoldChecks.Covers(patterns.OfType<string>(), package);

    private bool IsPicked(FreeUpdate update) => picked.GetValueOrDefault(update.Name, !update.IsOptional);

    private bool IsSelected(FreeUpdate update) => IsPicked(update) && (update.Security || !isSecurityOnly);

    private void Pick(IEnumerable<FreeUpdate> updates, bool isSelected)
    {
        foreach (var update in updates)
        {
            picked[update.Name] = isSelected;
        }
    }
}

/// <summary>A package, image or application that can be updated now.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Source">Its source.</param>
/// <param name="Security">Whether the update is for security.</param>
public sealed record FreeUpdate(string Name, string Source, bool Security = false)
{
    /// <summary>True when no newer version is known. It is then updated only if a person selects it.</summary>
    public bool IsOptional { get; init; }
}
