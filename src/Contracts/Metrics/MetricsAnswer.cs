namespace NannyOrleans.Contracts.Metrics;

/// <summary>What <c>GET /api/agents/{id}/metrics</c> answers.</summary>
/// <param name="Id">Whose they are.</param>
/// <param name="Resolution"><c>raw</c> or <c>5m</c>.</param>
/// <param name="Points">The oldest first; there is none for a time in which nothing was reported.</param>
public sealed record MetricsAnswer(string Id, string Resolution, IReadOnlyList<MetricsPoint> Points);

/// <summary>One sample, or the means over five minutes from <paramref name="At"/>. What is not known is null.</summary>
/// <param name="At">When.</param>
public sealed record MetricsPoint(DateTimeOffset At)
{
    /// <summary>The node that a guest ran on.</summary>
    public string? Node { get; init; }

    /// <summary>The use of its processors.</summary>
    public double? CpuPercent { get; init; }

    /// <summary>The highest use of its processors.</summary>
    public double? CpuPercentMax { get; init; }

    /// <summary>The processor cores in use.</summary>
    public double? CpuCores { get; init; }

    /// <summary>The load average of one minute.</summary>
    public double? Load1 { get; init; }

    /// <summary>The memory in use.</summary>
    public double? MemoryUsedBytes { get; init; }

    /// <summary>All its memory.</summary>
    public double? MemoryBytes { get; init; }

    /// <summary>The swap space in use.</summary>
    public double? SwapUsedBytes { get; init; }

    /// <summary>The disk space in use.</summary>
    public double? DiskUsedBytes { get; init; }

    /// <summary>All its disk space.</summary>
    public double? DiskBytes { get; init; }

    /// <summary>Bytes read from disk.</summary>
    public double? DiskReadPerSecond { get; init; }

    /// <summary>Bytes written to disk.</summary>
    public double? DiskWritePerSecond { get; init; }

    /// <summary>Bytes received.</summary>
    public double? NetworkInPerSecond { get; init; }

    /// <summary>Bytes sent.</summary>
    public double? NetworkOutPerSecond { get; init; }

    /// <summary>The processor cores that a host's guests use.</summary>
    public double? GuestsCpuCores { get; init; }

    /// <summary>The memory that a host's guests use.</summary>
    public double? GuestsMemoryUsedBytes { get; init; }

    /// <summary>A host's running containers.</summary>
    public int? RunningContainers { get; init; }

    /// <summary>A host's running VMs.</summary>
    public int? RunningVms { get; init; }
}
