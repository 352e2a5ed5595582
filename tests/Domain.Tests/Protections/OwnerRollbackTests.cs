using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Protections;

/// <summary>The only update on record has upgraded twenty packages, and a check finds all of them pending again.</summary>
public sealed class OwnerRollbackTests
{
    [Theory]
    [InlineData("{0}.1", true)] // a snapshot from before the update
    [InlineData("0.9", true)] // a downgrade of one source's packages to an even earlier version
    [InlineData("{0}.0", false)] // a backup from long before
    public void The_versions_tell_an_old_backup_from_an_undone_update(string installed, bool isHeld)
    {
        var update = End(1, PatchMode.Apply, "{0}.1");
        var check = End(2, PatchMode.DryRun, installed);

        var hold = new OwnerRollbacks([update], new(null, null), check.CreatedAt).FindHold(check);

        Assert.Equal(isHeld ? 20 : null, hold?.Versions!.Count);
    }

    private static OperationRecord End(int number, PatchMode mode, string from)
    {
        var packages = Enumerable.Range(1, 20).Select(major =>
            new PackageChange($"lib{major}", from.Replace("{0}", $"{major}", StringComparison.Ordinal), $"{major}.2", true, null));
        var findings = new PatchFindings(mode, [.. packages], [], [], [], [], false, [], null);
        return Some.Entry(number, mode).Operation with { Status = OperationStatus.Succeeded, Findings = findings };
    }
}
