using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Has a node boot a new kernel only once, with the running one as its fallback. <c>boot-once.sh</c> does the work.</summary>
internal sealed class BootTrial(Host host, TimeProvider clock)
{
    private const string Script = "/var/lib/nannyagent/boot-once.sh";
    private static readonly TimeSpan CommandLimit = TimeSpan.FromMinutes(10);

    // The script gives a boot five minutes, but waits longer for a passphrase.
    private static readonly TimeSpan VerdictLimit = TimeSpan.FromMinutes(20);

    private readonly BootTrialFiles files = new(host);

    /// <summary>Whether the agent's configuration says <c>boot_once: true</c>.</summary>
    public bool IsOn { get; init; }

    /// <summary>True from before the reboot until the script has decided and cleaned up.</summary>
    public bool IsUnderWay => files.IsUnderWay;

    /// <summary>Says why this host's boot loader is not supported; null when it is.</summary>
    public async Task<string?> FindObstacle() => (await Run("check")).Problem;

    /// <summary>True when the next boot would be a trial.</summary>
    public bool IsWanted(KernelSeen seen) => IsOn && BringsNewKernel(seen);

    /// <summary>Prepares the boot loader for the next boot. Returns why that has failed; null when the host may reboot.</summary>
    public async Task<string?> Prepare(KernelSeen seen)
    {
        if (BringsNewKernel(seen))
        {
            RememberFailures(seen.Next!);
        }

        if (IsWanted(seen))
        {
            return (await Run("arm", seen.Next!)).Problem;
        }

        // The setting was turned off after a failure, whose pin would keep a newer kernel from booting.
        return BringsNewKernel(seen) ? await Settle(seen.Next!) : null;
    }

    /// <summary>Moves our pin to a kernel, or ends it if no failed kernel is newer. Returns the error, or null.</summary>
    public async Task<string?> Settle(string kernel) => files.Exist ? (await Run("settle", kernel)).Problem : null;

    /// <summary>Ends a trial whose reboot has not happened. Should that fail, the next boot cleans up.</summary>
    public async Task CallOff()
    {
        if (files.IsUnderWay)
        {
            await Run("disarm");
        }
    }

    /// <summary>Waits after a boot until the script has decided, since it may reboot once more. Returns the failure of a kernel.</summary>
    public async Task<FailedKernel?> WaitForVerdict(string? tried, CancellationToken stopping)
    {
        var began = clock.GetTimestamp();
        while (files.IsUnderWay && clock.GetElapsedTime(began) < VerdictLimit)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), clock, stopping);
        }

        return files.ReadFailures().FirstOrDefault(failure => failure.Release == tried);
    }

    /// <summary>Removes all that the script has put on this host. Returns what the owner should know; null for nothing.</summary>
    public async Task<string?> Remove()
    {
        if (!files.Exist)
        {
            return null;
        }

        var (output, problem) = await Run("remove");
        return problem is not null ? $"The trial boot could not be removed from the boot loader: {problem}" : output is "" ? null : output;
    }

    private static bool BringsNewKernel(KernelSeen seen) => seen is { IsBehind: true, Pinned: false, Next: not null };

    // A kernel that gets another try has not failed, unless it does so again.
    private void RememberFailures(string next)
    {
        var list = KernelList.OfFailed(host);
        var known = list.Read();
        string[] failed = [.. known.Union(files.ReadFailures().Select(failure => failure.Release)).Except([next])];
        if (!failed.SequenceEqual(known))
        {
            list.Write(failed);
        }
    }

    // Through env and by the host's own path, as the host's updates are run. Ending the agent doesn't interrupt the script.
    private async Task<(string Output, string? Problem)> Run(params string[] arguments)
    {
        DurableFile.MakeDirectory(host.State);
        DurableFile.Write(host.At(Script), BuiltInScripts.Read("boot-once.sh"));
        var end = await new Programs(host)
            .RunApart("env", ["sh", Script, .. arguments], CommandLimit, 64 << 10, CancellationToken.None, "boot-once.sh");
        return (end.Output.Trim(), end.ExitCode is null or 0 ? end.Problem : FindReason(end));
    }

    // Before the script's own message comes the chatter of update-grub.
    private static string FindReason(ProgramEnd end)
    {
        const int OwnFailure = 100;
        var lastLine = end.Error.TrimEnd().Split('\n')[^1];
        return end.ExitCode is OwnFailure ? PlainText.Of(lastLine) : QuotedOutput.Of(lastLine);
    }
}
