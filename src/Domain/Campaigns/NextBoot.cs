using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What is wrong with the kernel that a node's boot loader will start.</summary>
/// <param name="Kernel">The kernel.</param>
/// <param name="Text">The problem, as a sentence.</param>
/// <param name="Fix">The one action that fixes it, as a sentence.</param>
/// <param name="IsRemovable">True when that action is the kernel's removal.</param>
public sealed record BootProblem(string Kernel, string Text, string Fix, bool IsRemovable);

/// <summary>
/// Judges the kernel of a node's next boot. It must be complete, and unless it is running or the owner has pinned it, neither held nor
/// known to be bad.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="boot">What its agent has read back.</param>
/// <param name="running">The kernel that runs.</param>
public sealed class NextBoot(NodeName node, BootSeen boot, string? running)
{
    /// <summary>Says how to remove a kernel, and go back to the one before it.</summary>
    public static string DescribeRemoval(NodeName node, string? kernel) => $"nannyctl revert-kernel {node} {kernel}".TrimEnd();

    /// <summary>The dashboard's page that does the same.</summary>
    /// <param name="cluster">The cluster's id or name.</param>
    /// <param name="node">The node's name.</param>
    /// <param name="kernel">The kernel.</param>
    public static string PageOfRemoval(string? cluster, string? node, string? kernel)
    {
        string[] settings = ["mode:apply", $"nodes:{node}", $"remove_kernel:{kernel}"];
        var query = string.Concat(settings.Select(setting => $"&set={Uri.EscapeDataString(setting)}"));
        return $"/campaigns/new?cluster={Uri.EscapeDataString($"{cluster}")}{query}";
    }

    /// <summary>Finds the problem; null when there is none, or the boot loader could not be read.</summary>
    /// <param name="holds">The node's holds.</param>
    /// <param name="failures">The nodes that have fallen back from a kernel, with that kernel.</param>
    public BootProblem? FindProblem(IEnumerable<AppliedHold> holds, IEnumerable<(NodeName Node, string? Kernel)> failures)
    {
        if (boot.Kernel is not { } kernel || (boot.Fault ?? FindObjection(kernel, holds, failures)) is not { } reason)
        {
            return null;
        }

        var text = $"The next boot would start kernel {kernel}, but {reason}.";
        if (running is not null && kernel != boot.OwnersPin && DebianVersion.Order.Compare(kernel, running) > 0)
        {
            return new(kernel, text, $"Remove that kernel, which needs no reboot: {DescribeRemoval(node, kernel)}", IsRemovable: true);
        }

        var fix = $"Reinstall that kernel on {node}, then run: update-initramfs -c -k {kernel} && proxmox-boot-tool refresh";
        return new(kernel, text, boot.Fault is null ? $"Run on {node}: proxmox-boot-tool refresh" : fix, IsRemovable: false);
    }

    private string? FindObjection(
        string kernel, IEnumerable<AppliedHold> holds, IEnumerable<(NodeName Node, string? Kernel)> failures)
    {
        // An older kernel is only next because it is pinned for one boot, or because the newer ones were removed.
        if (running is null || kernel == boot.OwnersPin || DebianVersion.Order.Compare(kernel, running) <= 0)
        {
            return null;
        }

        if (failures.Where(failure => failure.Kernel == kernel).Select(failure => failure.Node.Value).FirstOrDefault() is { } failedOn)
        {
            return $"it has failed on {failedOn}";
        }

        return holds.Any(hold => hold.PackageNames.Any(name => Holds(hold, name, kernel))) ? "it is on hold" : null;
    }

    // A pattern such as * is meant to stop updates, and says nothing against a kernel that is installed already.
    private bool Holds(AppliedHold hold, string name, string kernel)
    {
        if (name is KernelHolds.NewSeries)
        {
            return KernelHolds.ReadSeries(kernel) > KernelHolds.ReadSeries(running);
        }

        if (!name.Contains("kernel", StringComparison.Ordinal) || KernelHolds.FindMetapackage(kernel) is not var (series, version))
        {
            return false;
        }

        string[] packages = [series, $"proxmox-kernel-{kernel}", $"proxmox-kernel-{kernel}-signed"];
        var isThisVersion = hold.Versions is null || hold.Versions.GetValueOrDefault(name) == version;
        return isThisVersion && packages.Any(package => HoldChecks.Covers([name], package));
    }
}
