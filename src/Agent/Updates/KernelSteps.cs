using System.Text.RegularExpressions;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Kernels;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Updates;

/// <summary>What a node's update does about its kernels, before and after the installation.</summary>
internal sealed partial class KernelSteps(Host host, TimeProvider clock)
{
    private const int MostModules = 3;

    /// <summary>Names the DKMS modules whose build has failed, as a sentence without its full stop.</summary>
    public static string DescribeCause(string log)
    {
        string[] modules = [.. FailedBuild().Matches(log).Select(match => match.Groups[1].Value).Distinct()];
        return modules is []
            ? "One of its installation scripts has failed, and the output of the update says which"
            : $"The DKMS module {Wording.FirstOf(modules, MostModules)} could not be built for it";
    }

    /// <summary>Finds the added kernels that dpkg has tried to configure in vain. One that is only unpacked has not had its turn.</summary>
    public static string[] FindUnconfigured(IEnumerable<KernelPackage> installed, IEnumerable<string> added) =>
        [.. added.Where(release => installed.Any(package => package.Release == release && package.State is "half-configured"))];

    /// <summary>Notes the kernels that were there before.</summary>
    public Task<string> NoteKernels(ProtectedUpdate update) => update.Journal.Once("kernels-before", string.Join('\n', ListKernels()));

    /// <summary>Remembers the new kernels, removes those that could not be configured, and keeps a pin in effect.</summary>
    /// <returns>The kernels that were removed.</returns>
    public async Task<string[]> AfterInstallation(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Installation.Started is null)
        {
            return [];
        }

        var kernels = new NodeKernels(host, clock, stopping);
        var before = (await NoteKernels(update)).Split('\n');
        var bad = (await update.Journal.Once("kernels-bad", FindBad)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var problem = bad is [] ? string.Empty : await update.Journal.Once("kernels-removed", async () =>
        {
            update.Runs.Log.Heading($"Removing kernel {string.Join(", ", bad)}, which could not be configured");
            return await kernels.Remove(bad) ?? string.Empty;
        });
        update.Warn(problem is "" ? null : $"kernel {bad[0]} could not be removed: {problem}");
        update.Warn(await kernels.RestorePin() is { } unpinned ? $"the kernel pin may not be in effect: {unpinned}" : null);
        return problem is "" ? bad : [];

        async Task<string> FindBad()
        {
            string[] added = [.. ListKernels().Except(before)];
            if (added is [])
            {
                return string.Empty;
            }

            KernelList.OfAdded(host).Add(added);

            // A script that was cut off says nothing against its kernel.
            var hasFailed = update.Report is { Outcome: JobOutcome.Failed, ExitCode: not null, Code: not JobCode.Timeout };
            var mayRemove = hasFailed && update.Job is PatchHost { RemovesBadKernels: true };
            return mayRemove ? string.Join('\n', FindUnconfigured(await kernels.Packages.ListInstalled(), added)) : string.Empty;
        }
    }

    /// <summary>Reports a removal as the repair of the update, once the health checks have run.</summary>
    public void ReportRemoval(ProtectedUpdate update, string[] removed)
    {
        if (removed is [])
        {
            return;
        }

        var evidence = update.Evidence;
        var cause = DescribeCause(update.Report.StandardError);
        var isHealthy = evidence.Failed.ToChecks().All(result => result.Id == CheckId.Packages)
            && new UnfinishedPackages(host).Read() is false;
        update.Warn(isHealthy ? null : $"kernel {removed[0]} was removed and is on hold. {cause}");
        update.Evidence = evidence with
        {
            FailedKernel = removed[0],
            Failed = isHealthy ? [CheckId.Packages.FailWith(cause)] : evidence.Failed,
            Repair = new RepairReport([], KernelRemovalPlan.ListHolds(removed)) { IsHealthy = isHealthy },
        };
    }

    [GeneratedRegex(@"/var/lib/dkms/([\w.+-]{1,100})/[^/\s]+/build/make[.]log")]
    private static partial Regex FailedBuild();

    private IEnumerable<string> ListKernels() => new PveKernels(host).List().Select(kernel => kernel.Release);
}
