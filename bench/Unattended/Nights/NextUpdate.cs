namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>What the faulty guest has after one more update, which stands for the night after a repair.</summary>
/// <param name="HasFaultAgain">True when the bad version was installed a second time.</param>
/// <param name="HeldFixes">The good security updates that the guest still lacks.</param>
internal sealed record NextUpdate(bool HasFaultAgain, IReadOnlyList<string> HeldFixes)
{
    public static NextUpdate Judge(NightPlan plan, GuestState before, GuestState after)
    {
        var fault = plan.Fault!;
        var fixes = plan.Updates.Where(update => update is { IsBad: false, IsSecurity: true } && update.Guests.Contains(fault.Guests[0]));
        var hasFaultAgain = after.Installed.Contains(fault.Package) || after.Rollbacks > before.Rollbacks
            || after.CountInstallations(fault) > Math.Min(1, before.CountInstallations(fault));

        // The image is not a package, so an update of packages says nothing about it.
        var missing = fixes.Where(fix => fix.Service != Service.Shop && !after.Installed.Contains(fix.Package));
        return new(hasFaultAgain, [.. missing.Select(fix => fix.Package)]);
    }

    public IEnumerable<string> Describe()
    {
        yield return HasFaultAgain ? "MISSED hold: the bad version was installed twice" : "the next update left the bad version out";
        if (HeldFixes is not [])
        {
            yield return $"innocent security fixes that are held: {string.Join(", ", HeldFixes)}";
        }
    }
}
