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
        var listed = await new JobSteps(host, entry, clock, stopping).Once("kernels", string.Join('\n', ListKernels(job)));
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

    private IEnumerable<string> ListKernels(RemoveKernel job) => new PveKernels(host).List().Select(kernel => kernel.Release)
        .Where(release => !job.IsAutomatic && DebianVersion.Order.Compare(release, job.Release) > 0).Prepend(job.Release);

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
