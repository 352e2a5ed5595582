namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>A machine on which one update would install several fixes.</summary>
/// <param name="Machine">The machine.</param>
/// <param name="Fixes">The number of fixes that can be installed, at least 3.</param>
/// <param name="InKernel">True when one of them is for the kernel.</param>
public sealed record MachineFixes(MachineName Machine, int Fixes, bool InKernel)
{
    private const int FewestFixes = 3;
    private const int MostMachines = 100;

    /// <summary>Finds the machines that lack the most fixes, among those that a user may update.</summary>
    public static MachineFixes[] Rank(IEnumerable<FixView> fixes, Func<MachineName, bool> mayUpdate)
    {
        var fixable = fixes.Where(fix => fix.State is FindingState.Fixable).ToArray();
        var needKernel = fixable.Where(fix => fix.InKernel).SelectMany(fix => fix.Machines).ToHashSet();
        var ranked = fixable.SelectMany(fix => fix.Machines).CountBy(machine => machine)
            .Where(counted => counted.Value >= FewestFixes && mayUpdate(counted.Key))
            .OrderByDescending(counted => counted.Value).ThenBy(counted => counted.Key, FindingMerging.ByName)
            .Take(MostMachines);
        return [.. ranked.Select(counted => new MachineFixes(counted.Key, counted.Value, needKernel.Contains(counted.Key)))];
    }
}
