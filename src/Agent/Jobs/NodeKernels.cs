using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Kernels;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Changes this node's kernels and their pins, and reads the boot loader back afterwards.</summary>
internal sealed class NodeKernels(Host host, TimeProvider clock, CancellationToken stopping)
{
    private const string BootTool = "proxmox-boot-tool";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    private static readonly string[] Environment =
    [
        "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LC_ALL=C.UTF-8",
        "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_MODE=l",
    ];

    private readonly PveKernels kernels = new(host);
    private readonly Programs programs = new(host);

    public string Running => new HostTexts(host).Value("/proc/sys/kernel/osrelease", []) ?? string.Empty;

    /// <summary>Runs apt. Ending the agent doesn't interrupt it.</summary>
    public KernelRemoval Packages => new(command => programs
        .RunApart("env", [.. Environment, .. command], Limit, 1 << 20, CancellationToken.None, command[0]).WaitAsync(stopping));

    /// <summary>Removes kernels and the pins that were only there because of them. Returns the error, or null.</summary>
    public async Task<string?> Remove(IReadOnlyCollection<string> releases)
    {
        if (Running is "")
        {
            return "the running kernel is not known";
        }

        if (new[] { kernels.FindOwnersPin(), kernels.FindPinOfNextBoot() }.FirstOrDefault(releases.Contains) is { } pinned)
        {
            return $"kernel {pinned} is pinned. Run proxmox-boot-tool kernel unpin first";
        }

        var problem = await Packages.Remove(releases, Running) ?? await new BootTrial(host, clock).Settle(Running);
        if (problem is null && kernels.FindPinOfNextBoot() == Running)
        {
            problem = await RunBootTool("kernel", "unpin", "--next-boot") ?? await RunBootTool("refresh");
        }

        var boot = await new BootLoader(host, kernels, clock).Read(Running, stopping);
        return problem ?? (releases.Contains(boot.Kernel) ? $"the boot loader would still start kernel {boot.Kernel}" : null);
    }

    /// <summary>Says why this node must not boot an older kernel; null when it may.</summary>
    public async Task<string?> FindObstacleToBoot(string release)
    {
        if (!kernels.List().Any(kernel => kernel.Release == release && kernel.IsComplete))
        {
            return $"kernel {PlainText.Of(release, 200)} is not completely installed";
        }

        if (KernelList.OfFailed(host).Read().Contains(release))
        {
            return $"kernel {release} has failed its trial boot. To go back to the one before it, revert {release} too.";
        }

        var unfit = await new ZfsFeatures(host).FindUnfit([release], stopping);
        return unfit.TryGetValue(release, out var reason) ? $"kernel {release} may not import the ZFS pools, because {reason}" : null;
    }

    /// <summary>Says why the kernels that are newer than one could not be removed after a reboot into it; null when they could.</summary>
    public async Task<string?> FindObstacleToRemoveAbove(string release)
    {
        var newer = kernels.List().Select(kernel => kernel.Release).SkipWhile(other => other != release).Skip(1);
        return await Packages.FindObstacle([.. newer]) is { } obstacle
            ? $"the newer kernel can't be removed, because {obstacle}. Run {BootTool} kernel pin {release} on the node instead."
            : null;
    }

    /// <summary>Pins a kernel for the next boot alone. Returns why that has failed; null when it hasn't.</summary>
    public async Task<string?> PinOnce(string release) =>
        await RunBootTool("kernel", "pin", release, "--next-boot") ?? await RunBootTool("refresh");

    /// <summary>The same, and makes sure that the boot loader has taken the pin. A pin that it hasn't taken is removed again.</summary>
    public async Task<string?> PinOnceAndVerify(string release)
    {
        var problem = await PinOnce(release);
        var boot = await new BootLoader(host, kernels, clock).Read(Running, stopping);
        if (problem is null && boot.Kernel == release && boot.Fault is null)
        {
            return null;
        }

        _ = await RunBootTool("kernel", "unpin", "--next-boot") ?? await RunBootTool("refresh");
        return problem ?? boot.Unknown ?? boot.Fault ?? $"the boot loader would still start kernel {boot.Kernel}";
    }

    /// <summary>Writes a pin to the boot partitions again, because an update of the boot loader resets their default.</summary>
    public async Task<string?> RestorePin()
    {
        var isPinned = kernels.FindPinOfNextBoot() is not null || File.Exists(host.At(BootTrialFiles.Pin));
        return isPinned && File.Exists(host.At(BootLoader.PartitionList)) ? await RunBootTool("refresh") : null;
    }

    private async Task<string?> RunBootTool(params string[] arguments) =>
        (await programs.RunApart(BootTool, arguments, Limit, 4096, stopping)).Problem;
}
