using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Protocol.Protections;

/// <summary>What was done about a bad update short of a rollback, and whether it helped.</summary>
/// <param name="Restarted">The services that were restarted as the first step.</param>
/// <param name="Reverted">The packages or images that have their previous versions again.</param>
public sealed record RepairReport(IReadOnlyList<string> Restarted, IReadOnlyList<RevertedPackage> Reverted)
{
    /// <summary>The most packages in one report.</summary>
    public const int MaxReverted = 5000;

    /// <summary>The report of a repair that has not tried anything.</summary>
    public static RepairReport Nothing { get; } = new([], []);

    /// <summary>True when the health checks passed after the last step.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHealthy { get; init; }

    /// <summary>Why packages were not reverted, as a sentence; null when nothing was in the way.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Obstacle { get; init; }

    /// <summary>True when another guest may be the cause, so the repair has to wait until that guest is healthy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPostponed { get; init; }

    /// <summary>The unrelated packages that were reverted without effect and then installed again; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Reinstalled { get; init; }

    /// <summary>Those of <see cref="Reverted"/> that went back with the snapshot before their own step; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? RolledBack { get; init; }

    /// <summary>Lists the versions that must not be installed again, by name.</summary>
    public Dictionary<string, string> ListHeldVersions() =>
        Reverted.Where(package => package.IsHeld && (package.Version is not "" || RolledBack?.Contains(package.Name) is true))
            .DistinctBy(package => package.Name).ToDictionary(package => package.Name, package => package.Version);

    /// <summary>True when no part is missing or too long. An agent may say anything.</summary>
    public bool IsSound()
    {
        if (Restarted is not { Count: <= 100 } || Reverted is not { Count: <= MaxReverted } || Obstacle is { Length: > 1000 })
        {
            return false;
        }

        string[] others = [.. Reinstalled ?? [], .. RolledBack ?? []];
        return others.Length <= MaxReverted && Restarted.Concat(others).All(name => name is { Length: <= 300 })
            && Reverted.All(package => package?.IsSound() is true);
    }
}

/// <summary>A package or image that was taken back to its version from before an update.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">The version that the update had installed; empty when the update had removed the package.</param>
/// <param name="Previous">The version that it has again.</param>
/// <param name="IsHeld">False when it was only reverted during the search, so that the next update may install it again.</param>
public sealed record RevertedPackage(string Name, string Version, string Previous, bool IsHeld)
{
    /// <summary>True when a hold can name it.</summary>
    public bool IsSound() => UndonePackages.CanName(Name, Version) && Previous is { Length: <= PackagePattern.MaxLength };
}
