using System.Globalization;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// Measures the partitions to which <c>proxmox-boot-tool</c> copies kernels. They are only read, never mounted. The agent's unit has no
/// disks, so programs outside it read them. Not for use from two places at once.
/// </summary>
internal sealed class BootPartitionSpace(Host host, TimeProvider clock)
{
    private const string List = "/etc/kernel/proxmox-boot-uuids";
    private const int MostPartitions = 64;
    private const int NotThere = 3;

    private const string ReadBootSector = """
        [ -e "$1" ] || exit 3
        exec od -An -v -tx1 -N512 "$1"
        """;

    // The count that FAT32 keeps of its free clusters is a hint, and may be wrong. An entry's highest four bits mean nothing.
    private const string CountFreeClusters = """
        od -An -v --endian=little -tu"$2" -j"$3" -N"$4" "$1" |
            awk '{ all += NF; for (i = 1; i <= NF; i++) if ($i % 268435456 == 0) free++ } END { printf "%d %d\n", all, free }'
        """;

    private static readonly TimeSpan Lasts = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly HostTexts texts = new(host);
    private readonly Programs programs = new(host);
    private Measurement? known;
    private Task<Measurement>? measuring;

    /// <summary>How long a report waits for a disk. A later report takes the answer.</summary>
    public TimeSpan WaitInRound { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The least free space, or why it is not known; null for a host without such partitions.</summary>
    public async Task<BootPartitions?> Read(CancellationToken cancellationToken)
    {
        var problems = new List<string>();
        var list = texts.Read(List, problems);
        if (problems is [var problem, ..])
        {
            return Unknown(problem);
        }

        if (string.IsNullOrWhiteSpace(list))
        {
            return null;
        }

        var now = new Stamps(list, File.GetLastWriteTimeUtc(host.At("/boot")), File.GetLastWriteTimeUtc(host.At("/var/lib/dpkg/status")));
        if (measuring is { IsCompleted: true })
        {
            known = await measuring;
            measuring = null;
        }

        if (known is null || known.Of != now || IsOld(known))
        {
            measuring ??= Measure(now);
            try
            {
                known = await measuring.WaitAsync(WaitInRound, cancellationToken);
                measuring = null;
            }
            catch (TimeoutException)
            {
                // What is known still counts if no kernel can have come since.
            }
        }

        return known is not null && known.Of == now ? known.Result : Unknown("they are still being measured");
    }

    // Whoever makes room with proxmox-boot-tool changes none of the stamps.
    private bool IsOld(Measurement measurement) =>
        clock.GetElapsedTime(measurement.At) > (measurement.Result.FreeBytes >= BootPartitions.KernelBytes ? Lasts : RetryAfter);

    private async Task<Measurement> Measure(Stamps stamps)
    {
        var result = await MeasureAll(stamps.List.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        return new(stamps, result, clock.GetTimestamp());
    }

    private async Task<BootPartitions> MeasureAll(string[] uuids)
    {
        if (uuids.Length > MostPartitions)
        {
            return Unknown($"{List} has more than {MostPartitions} lines");
        }

        var freeBytes = new List<long>();
        foreach (var uuid in uuids.Where(line => line.All(letter => char.IsAsciiHexDigit(letter) || letter is '-')))
        {
            try
            {
                if (await FreeBytes(uuid) is { } free)
                {
                    freeBytes.Add(free);
                }
            }
            catch (UnreadableException e)
            {
                return Unknown(e.Message);
            }
        }

        return freeBytes is [] ? Unknown($"no partition of {List} exists") : new(freeBytes.Min(), null);
    }

    // Null for the partition of a disk that was replaced: proxmox-boot-tool passes over it too.
    private async Task<long?> FreeBytes(string uuid)
    {
        var head = await Run(ReadBootSector, uuid, []);
        if (head.ExitCode is NotThere)
        {
            return null;
        }

        var digits = string.Concat(head.Output.Where(char.IsAsciiHexDigit));
        var layout = digits.Length is 2 * FatLayout.BootSectorBytes ? FatLayout.Of(Convert.FromHexString(digits)) : null;
        if (layout is null)
        {
            throw new UnreadableException(head.Problem ?? $"partition {uuid} has no FAT16 or FAT32 file system");
        }

        var count = await Run(CountFreeClusters, uuid, [layout.EntryBytes, layout.Offset, layout.Clusters * layout.EntryBytes]);
        if (count.Output.Trim().Split(' ') is not [var all, var free] || Number(all) != layout.Clusters || Number(free) is null)
        {
            throw new UnreadableException(count.Problem ?? $"partition {uuid} could not be read");
        }

        return Number(free) * layout.ClusterBytes;
    }

    private Task<ProgramEnd> Run(string script, string uuid, long[] numbers)
    {
        var words = numbers.Select(number => number.ToString(CultureInfo.InvariantCulture));
        string[] arguments = ["-c", script, "sh", host.At($"/dev/disk/by-uuid/{uuid}"), .. words];
        return programs.RunApart("sh", arguments, Limit, 4096, CancellationToken.None, $"reading partition {uuid}");
    }

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static BootPartitions Unknown(string problem) => new(null, PlainText.Of(problem, 300));

    private sealed record Stamps(string List, DateTime Boot, DateTime Dpkg);

    private sealed record Measurement(Stamps Of, BootPartitions Result, long At);
}
