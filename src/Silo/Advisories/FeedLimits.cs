using NannyOrleans.Domain;
using NannyOrleans.Domain.Releases;

namespace NannyOrleans.Silo.Advisories;

/// <summary>How small and how large a file of advisories may be.</summary>
public sealed record FeedLimits
{
    /// <summary>The limits for the publishers' files.</summary>
    public static FeedLimits Default { get; } = new();

    /// <summary>The same, but one entry is enough: for files that were cut down on purpose.</summary>
    public static FeedLimits WithoutFloors { get; } = new() { DebianFloor = 1, UbuntuFloor = 1, AlpineFloor = 1, ExploitedFloor = 1 };

    /// <summary>The fewest advisories of Debian's file.</summary>
    public int DebianFloor { get; init; } = 10_000;

    /// <summary>The fewest advisories of Ubuntu's archive.</summary>
    public int UbuntuFloor { get; init; } = 10_000;

    /// <summary>The fewest advisories of a file of Alpine's.</summary>
    public int AlpineFloor { get; init; } = 10;

    /// <summary>The fewest numbers in the list of exploited vulnerabilities.</summary>
    public int ExploitedFloor { get; init; } = 1_000;

    /// <summary>The most bytes of the file as it arrives.</summary>
    public long FileBytes { get; init; } = 2L << 30;

    /// <summary>The most bytes of a packed JSON file after unpacking.</summary>
    public long UnpackedJsonBytes { get; init; } = 2L << 30;

    /// <summary>The most bytes of an archive after unpacking.</summary>
    public long UnpackedArchiveBytes { get; init; } = 64L << 30;

    /// <summary>The most bytes of one text in the JSON, such as a description. No more of a record is in memory at a time.</summary>
    public int TextBytes { get; init; } = 1 << 20;

    /// <summary>The most bytes of one file in an archive, which is one of Ubuntu's records.</summary>
    public long ArchivedFileBytes { get; init; } = 256L << 20;

    /// <summary>The most advisories, and the most numbers.</summary>
    public int Entries { get; init; } = 20_000_000;

    /// <summary>Where a zip is kept while it is read; null for the system's temporary directory.</summary>
    public string? SpoolDirectory { get; init; }

    /// <summary>Says how many more bytes the heap can take. An xz file needs as many as its dictionary has.</summary>
    public Func<long> FreeHeap { get; init; } = MeasureFreeHeap;

    /// <summary>The day on which the file is read. It decides which releases have ended.</summary>
    public DateOnly Today { get; init; } = ReleaseTable.AsOf;

    /// <summary>The refusal of a file that has more than <see cref="FileBytes"/>.</summary>
    public Refusal TooLarge() => new(
        "feed-too-large",
        $"The file has more than {FileBytes >> 30} GiB, which is the limit. Use it as its publisher offers it, and do not unpack it.");

    // Garbage counts as used until it is collected. That takes time, and matters only where memory is scarce.
    private static long MeasureFreeHeap()
    {
        const long Plenty = 256L << 20;
        var limit = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var isScarce = limit - GC.GetTotalMemory(forceFullCollection: false) < Plenty;
        return Math.Max(0, limit - GC.GetTotalMemory(forceFullCollection: isScarce));
    }
}
