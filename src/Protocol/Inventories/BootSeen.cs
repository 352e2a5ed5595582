using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Inventories;

/// <summary>What a node's boot loader will start, as read back from the loader's own files.</summary>
/// <param name="Kernels">The kernels in <c>/boot</c>, oldest first.</param>
public sealed record BootSeen(IReadOnlyList<InstalledKernel> Kernels)
{
    /// <summary>The most kernels in the list.</summary>
    public const int MaxKernels = 500;

    /// <summary>The kernel of the default entry; null when that is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kernel { get; init; }

    /// <summary>Why that kernel may not boot, such as <c>it has no initrd</c>; null when it is complete.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Fault { get; init; }

    /// <summary>Why the boot loader could not be read; null when it could.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unknown { get; init; }

    /// <summary>The kernel that the owner has pinned for good; null for none, and for our own pin after a failed trial boot.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OwnersPin { get; init; }

    /// <summary>Finds the newest complete kernel that the owner's pin keeps from booting; null when there is none.</summary>
    public string? FindKernelAbovePin() => Kernels
        .LastOrDefault(kernel => OwnersPin is not null && kernel.IsComplete && DebianVersion.Order.Compare(kernel.Release, OwnersPin) > 0)
        ?.Release;

    internal bool HasGaps() => Kernels is not { Count: <= MaxKernels } || Kernels.Any(kernel => kernel?.Release is null);
}

/// <summary>A kernel in <c>/boot</c>.</summary>
/// <param name="Release">Such as <c>6.17.4-1-pve</c>.</param>
/// <param name="IsComplete">True when its package is configured and it has an initrd.</param>
/// <param name="IsOurs">True when one of our updates has added it.</param>
public sealed record InstalledKernel(string Release, bool IsComplete, bool IsOurs);
