using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Removes a kernel that has failed its trial boot, or that a user wants to go back from.</summary>
internal sealed class RemoveKernelHandler(Host host, TimeProvider clock) : IJobHandler<RemoveKernel>
{
    /// <inheritdoc/>
    public async Task Run(RemoveKernel job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        var kernels = new NodeKernels(host, clock, stopping);
        if (entry.Started is null)
        {
            if (progress.Cancelled.IsCancellationRequested)
            {
                entry.Finish(JobOutcome.Cancelled, "cancelled before it was started");
                return;
            }

            if (FindObstacle(job, kernels.Running) is { } obstacle)
            {
                entry.Fail(Cause.Invalid(obstacle));
                return;
            }

            entry.Start(host.BootId());
        }

        progress.Running();
        var steps = new JobSteps(host, entry, clock, stopping);
        var listed = await steps.Once("kernels", string.Join('\n', ListKernels(job, kernels.Running)));
        var releases = listed.Split('\n');
        if (await kernels.Remove(releases) is { } problem)
        {
            var advice = $"To keep it from booting, run on the node: proxmox-boot-tool kernel pin {kernels.Running}";
            var detail = PlainText.Of($"kernel {job.Release} could not be removed: {problem}. {advice}");
            entry.Finish(JobOutcome.Failed, detail, code: JobCode.CommandFailed);
            return;
        }

        entry.Finish(JobOutcome.Succeeded, $"removed kernel {string.Join(", ", releases)}");
    }

    /// <summary>Lists what a job removes. A revert includes any kernel that has failed before, and would now become the default.</summary>
    internal IEnumerable<string> ListKernels(RemoveKernel job, string running)
    {
        var failed = KernelList.OfFailed(host).Read().Where(release => IsAbove(release, running));
        var installed = new PveKernels(host).List().Select(kernel => kernel.Release);
        var others = job.IsAutomatic ? [] : installed.Where(release => IsAbove(release, job.Release) || failed.Contains(release));
        return others.Prepend(job.Release).Distinct();

        static bool IsAbove(string release, string other) => DebianVersion.Order.Compare(release, other) > 0;
    }

    private string? FindObstacle(RemoveKernel job, string running)
    {
        if (job.Release is null || !job.Release.EndsWith("-pve", StringComparison.Ordinal) || !PackagePattern.IsName(job.Release))
        {
            return "that is not the release of a Proxmox kernel";
        }

        if (running is "" || DebianVersion.Order.Compare(job.Release, running) <= 0)
        {
            return $"kernel {job.Release} is not newer than the running one";
        }

        return job.IsAutomatic && !KernelList.OfAdded(host).Read().Contains(job.Release)
            ? $"kernel {job.Release} was not installed by NannyOrleans"
            : null;
    }
}
