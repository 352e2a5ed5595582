using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>What one pass has found of one system: the host, or a container.</summary>
internal sealed class OldProcesses
{
    private readonly SortedSet<string> services = new(StringComparer.Ordinal);
    private readonly SortedSet<string> others = new(StringComparer.Ordinal);
    private long? oldestStart;

    /// <summary>The services that run old code.</summary>
    public IReadOnlyCollection<string> Services => services;

    /// <summary>Why something may be missing, the first such reason; null when all was read.</summary>
    public string? Problem { get; private set; }

    /// <summary>How many of its processes were met.</summary>
    public int Met { get; set; }

    /// <summary>How many bytes their maps had.</summary>
    public long BytesRead { get; set; }

    /// <summary>Notes a process that runs old code.</summary>
    /// <param name="service">Its service; null when it is in none.</param>
    /// <param name="program">Its own name.</param>
    /// <param name="startTime">Clock ticks from the boot to its start.</param>
    public void Add(string? service, string program, long startTime)
    {
        oldestStart = Math.Min(oldestStart ?? startTime, startTime);
        var names = service is null ? others : services;
        var name = PlainText.Of(service ?? program, LongestName);
        names.Add(string.IsNullOrWhiteSpace(name) ? "?" : name);
        if (names.Count > OldCode.MaxNames)
        {
            names.Remove(names.Max!);
            Fail($"more than {OldCode.MaxNames} services or programs use outdated libraries, and only the first are named");
        }
    }

    /// <summary>Notes why something may be missing.</summary>
    public void Fail(string problem) => Problem ??= PlainText.Of(problem);

    /// <summary>As it is reported.</summary>
    /// <param name="bootedAt">When the kernel started, which must not waver.</param>
    public OldCode Report(DateTimeOffset? bootedAt) => new([.. services], [.. others])
    {
        StartedAt = oldestStart is { } ticks ? bootedAt?.AddSeconds(ticks / TicksPerSecond) : null,
        Problem = Problem,
    };

    private const int LongestName = 255;
    private const int TicksPerSecond = 100;
}
