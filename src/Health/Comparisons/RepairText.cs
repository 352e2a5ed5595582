using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Describes a repair for people. The agent and the server both use it, so they always agree.</summary>
public static class RepairText
{
    private const int MostNamed = 5;

    /// <summary>Says which packages a successful repair took back, and whether data was lost.</summary>
    /// <param name="repair">The repair.</param>
    /// <param name="isolation">How the guest was isolated, which decides what the rollback of a step has lost.</param>
    public static string DescribeSuccess(this RepairReport repair, IsolationReport? isolation = null)
    {
        var byHold = repair.Reverted.ToLookup(package => package.IsHeld);
        var text = $"Reverting {NamePackages(byHold[true])} fixed it, and no data was lost.";
        if (repair.RolledBack is not null)
        {
            var names = Wording.FirstOf(repair.RolledBack, MostNamed);
            text = $"Rolling back {names} fixed it, and the other updates stay. {isolation.DescribeLoss()}";
        }

        if (byHold[false].Any())
        {
            text += $" The next update installs these again: {NamePackages(byHold[false])}.";
        }

        return text;
    }

    /// <summary>Lists what was tried in vain, and what could not be tried, as sentences.</summary>
    public static IEnumerable<string> DescribeAttempts(this RepairReport repair)
    {
        if (repair.Restarted is not [])
        {
            yield return $"Restarting {Wording.FirstOf(repair.Restarted, MostNamed)} did not help.";
        }

        if (repair.Reverted is not [])
        {
            yield return $"Reverting {NamePackages(repair.Reverted)} did not help.";
        }

        if (repair.Obstacle is { } obstacle)
        {
            yield return $"{(repair.Reverted is [] ? "Not reverted" : "The rest was not reverted")}: {obstacle.TrimEnd('.')}.";
        }
    }

    /// <summary>Names some of the packages, and counts the rest.</summary>
    public static string NamePackages(IEnumerable<RevertedPackage> packages) =>
        Wording.FirstOf([.. packages.Select(package => package.Name)], MostNamed);
}
