using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Kernels;

/// <summary>
/// Decides what apt must do to remove some kernels. <c>proxmox-ve</c> depends on them through metapackages, so those go back to their
/// newest version that only needs the kernels that stay.
/// </summary>
/// <param name="Removals">The packages to remove.</param>
/// <param name="Downgrades">The versions of metapackages to install.</param>
internal sealed record KernelRemovalPlan(IReadOnlyList<KernelPackage> Removals, IReadOnlyList<KernelPackage> Downgrades)
{
    /// <summary>Why the kernels can't be removed; null when they can.</summary>
    public string? Obstacle { get; init; }

    /// <summary>The packages for <c>apt-get install</c>.</summary>
    public string[] Arguments =>
    [
        .. Downgrades.Select(package => package.File ?? $"{package.Name}={package.Version}"),
        .. Removals.Select(package => $"{package.Name}-"),
    ];

    public static KernelRemovalPlan Create(
        IReadOnlyCollection<string> releases, IReadOnlyList<KernelPackage> installed, IReadOnlyList<KernelPackage> available)
    {
        if (installed.Count is 0)
        {
            return new([], []) { Obstacle = "dpkg lists no Proxmox kernel" };
        }

        var removals = installed.Where(package => releases.Contains(package.Release)).ToList();
        var staying = installed.Except(removals).Select(package => package.Name).ToHashSet();
        var downgrades = new List<KernelPackage>();
        foreach (var meta in installed.Where(package => package.Release is null).OrderBy(package => package.Series is null))
        {
            if (meta.IsSatisfiedBy(staying))
            {
                continue;
            }

            var older = available.Where(package => package.Name == meta.Name && package.IsSatisfiedBy(staying))
                .Where(package => DebianVersion.Order.Compare(package.Version, meta.Version) < 0)
                .OrderByDescending(package => package.Version, DebianVersion.Order).ThenBy(package => package.File is null);
            if (older.FirstOrDefault() is { } previous)
            {
                downgrades.Add(previous);
                continue;
            }

            // Without its metapackage, a series that stays would get no more fixes.
            if (meta.Series is null || staying.Any(name => name.StartsWith($"{meta.Name}.", StringComparison.Ordinal)))
            {
                return new([], []) { Obstacle = $"no earlier version of {meta.Name} is saved or in the repositories" };
            }

            removals.Add(meta);
            staying.Remove(meta.Name);
        }

        return new(removals, downgrades);
    }

    /// <summary>Lists what to hold so that no update brings these kernels back: the bad version of each series' metapackage.</summary>
    public static RevertedPackage[] ListHolds(IEnumerable<string> releases) =>
    [
        .. releases.OrderDescending(DebianVersion.Order)
            .Select(release => new RevertedPackage(
                $"proxmox-kernel-{string.Join('.', release.Split('.', '-').Take(2))}", release[..^"-pve".Length], "", IsHeld: true))
            .DistinctBy(package => package.Name),
    ];

    /// <summary>Names a package that apt's simulation would change beyond this plan; null when there is none.</summary>
    public string? FindUnplanned(string simulation) => simulation.Split('\n').Select(line => line.Split(' '))
        .Where(words => words.Length > 1 && words[0] is "Inst" or "Remv" or "Purg")
        .FirstOrDefault(words => (words[0] is "Inst" ? Downgrades : Removals).All(package => package.Name != words[1].Split(':')[0]))?[1];
}
