using System.Diagnostics;
using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text.Json;

namespace NannyOrleans.Tests.Support;

/// <summary>What a generated feed says of one number in one source package.</summary>
/// <param name="Source">The source package.</param>
/// <param name="Cve">The number.</param>
/// <param name="Fixed">The version that closes it; null for no fix, and "0" for never affected.</param>
internal sealed record GeneratedFinding(string Source, string Cve, string? Fixed)
{
    /// <summary>A codename of Debian's, or an ecosystem of Ubuntu's such as <c>Ubuntu:24.04:LTS</c>; null for all usual ones.</summary>
    public string? Release { get; init; }

    /// <summary>Debian's urgency or Ubuntu's priority.</summary>
    public string Severity { get; init; } = "medium";

    /// <summary>What it is about; null for a text of the usual length.</summary>
    public string? Description { get; init; }

    /// <summary>Debian's <c>nodsa</c>: why it has no fix.</summary>
    public string? Note { get; init; }
}

/// <summary>
/// Writes files of advisories in the publishers' shapes, always the same for the same arguments. The generated source packages are
/// <c>linux</c> and <c>source00001</c> onwards. Generated numbers have six digits or more after the year, so shorter ones are the caller's.
/// Streams are written synchronously and stay open.
/// </summary>
internal static class GeneratedFeeds
{
    /// <summary>The size of Debian's real file: about 3,800 source packages and 55,000 pairs of package and number.</summary>
    public const long RealDebianBytes = 80_000_000;

    /// <summary>A size at which Debian's file has more advisories than the smallest that is accepted.</summary>
    public const long SmallDebianBytes = 5_000_000;

    /// <summary>The version of each generated package that has all fixes.</summary>
    public const string Patched = "2.0-3";

    /// <summary>The version of each generated package that lacks the recent fixes, which are 6 in 100.</summary>
    public const string Unpatched = "2.0-1";

    private const int BytesOfPair = 1_455;
    private const int RealSources = 3_800;

    private static readonly string[] Suites = ["bullseye", "bookworm", "trixie", "sid"];
    private static readonly string[] Ecosystems = ["Ubuntu:22.04:LTS", "Ubuntu:24.04:LTS", "Ubuntu:26.04:LTS"];
    private static readonly string[] Words =
        ("a crafted request to the parser lets remote attackers read memory beyond buffer when length field is not checked before "
        + "copy which may cause crash or run code as service user in versions with default settings").Split(' ');

    /// <summary>The name of a generated source package.</summary>
    public static string Source(int index) => index is 0 ? "linux" : Invariant($"source{index:00000}");

    /// <summary>A generated number.</summary>
    public static string Cve(int index) => Invariant($"CVE-{2005 + (index % 20)}-{100_000 + index}");

    /// <summary>The generated source packages of a Debian file of this size.</summary>
    public static IReadOnlyList<string> DebianSources(long bytes) => [.. Spread(PairsIn(bytes)).Select((_, index) => Source(index))];

    /// <summary>The generated holes of a Debian file of this size, by source package.</summary>
    public static IEnumerable<GeneratedFinding> DebianHoles(long bytes) => Holes(PairsIn(bytes));

    /// <summary>Holes by source package. Of 100, 78 were fixed long ago, 6 lately and 5 not yet; 11 never matter.</summary>
    public static IEnumerable<GeneratedFinding> Holes(int count)
    {
        var number = 0;
        foreach (var (index, pairs) in Spread(count).Index())
        {
            var source = Source(index);
            for (var pair = 0; pair < pairs; pair++)
            {
                var cve = Cve(number);
                yield return (number++ * 37L % 100) switch
                {
                    < 3 => new(source, cve, Patched) { Severity = "high" },
                    < 6 => new(source, cve, "2.0-2"),
                    < 11 => new(source, cve, Fixed: null) { Severity = "low", Note = "Minor issue" },
                    < 17 => new(source, cve, "0"),
                    < 22 => new(source, cve, Fixed: null) { Severity = "unimportant" },
                    _ => new(source, cve, Invariant($"1.{pair}-1")) { Severity = "not yet assigned" },
                };
            }
        }
    }

    /// <summary>A file in memory, such as <c>Bytes(file => Debian(file, 0, hole))</c>.</summary>
    public static byte[] Bytes(Action<Stream> write)
    {
        using var file = new MemoryStream();
        write(file);
        return file.ToArray();
    }

    /// <summary>Debian's tracker with bullseye, bookworm, trixie and sid. With 0 bytes it has the extra holes alone.</summary>
    public static void Debian(Stream file, long bytes, params IEnumerable<GeneratedFinding> extra)
    {
        var extras = extra.GroupBy(hole => hole.Source).ToDictionary(package => package.Key, package => package.ToList());
        using var json = new Utf8JsonWriter(file);
        json.WriteStartObject();
        string? open = null;
        foreach (var hole in DebianHoles(bytes))
        {
            if (hole.Source != open)
            {
                BeginPackage(hole.Source);
            }

            DebianRecord(json, [hole]);
        }

        foreach (var source in extras.Keys.ToList())
        {
            BeginPackage(source);
        }

        EndPackage();
        json.WriteEndObject();

        void BeginPackage(string source)
        {
            EndPackage();
            open = source;
            json.WriteStartObject(source);
            extras.Remove(source, out var holes);
            foreach (var record in (holes ?? []).GroupBy(hole => hole.Cve))
            {
                DebianRecord(json, [.. record]);
            }
        }

        void EndPackage()
        {
            if (open is not null)
            {
                json.WriteEndObject();
            }
        }
    }

    /// <summary>CISA's list: the given numbers, and <paramref name="others"/> that no generated feed has.</summary>
    public static void Exploited(Stream file, DateTimeOffset released, int others, params IEnumerable<(string Cve, DateOnly Since)> listed)
    {
        var generated = Enumerable.Range(0, others).Select(index => (Cve: Cve(50_000_000 + index), Since: new DateOnly(2022, 3, 1)));
        var all = listed.Concat(generated).ToList();
        using var json = new Utf8JsonWriter(file, new JsonWriterOptions { Indented = true });
        json.WriteStartObject();
        json.WriteString("title", "Generated catalog");
        json.WriteString("catalogVersion", Invariant($"{released.UtcDateTime:yyyy.MM.dd}"));
        json.WriteString("dateReleased", released.UtcDateTime);
        json.WriteNumber("count", all.Count);
        json.WriteStartArray("vulnerabilities");
        foreach (var (cve, since) in all)
        {
            JsonSerializer.Serialize(json, new
            {
                cveID = cve,
                vendorProject = "Example",
                product = "Gateway",
                vulnerabilityName = "Example Gateway Memory Vulnerability",
                dateAdded = since,
                shortDescription = Sentence(cve, 200),
                requiredAction = "Install the update.",
                dueDate = since.AddDays(21),
                knownRansomwareCampaignUse = "Unknown",
                notes = string.Empty,
                cwes = Array.Empty<string>(),
            });
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <summary>A file of Alpine's, such as of "3.22" and "main". It has only fixed holes. Its versions end in <c>-rN</c>.</summary>
    public static void Alpine(Stream file, string version, string repository, int holes, params IEnumerable<GeneratedFinding> extra)
    {
        var generated = Holes(holes).Select(hole => hole with { Fixed = hole.Fixed?.Replace("-", "-r", StringComparison.Ordinal) });
        var packages = generated.Concat(extra).Where(hole => hole.Fixed is not null).GroupBy(hole => hole.Source).Select(package => new
        {
            pkg = new
            {
                name = package.Key,
                secfixes = package.GroupBy(hole => hole.Fixed!, hole => hole.Cve).ToDictionary(fix => fix.Key, fix => fix.ToList()),
            },
        });
        JsonSerializer.Serialize(file, new { reponame = repository, distroversion = $"v{version}", packages });
    }

    /// <summary>Ubuntu's records for 22.04, 24.04 and 26.04 as a tar. <see cref="Xz"/> makes <c>osv-all.tar.xz</c> of it.</summary>
    public static void UbuntuTar(Stream file, DateTimeOffset modified, int holes, params IEnumerable<GeneratedFinding> extra)
    {
        using var tar = new TarWriter(file, leaveOpen: true);
        foreach (var (cve, record) in UbuntuRecords(modified, holes, extra))
        {
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, $"osv/cve/{cve[4..8]}/UBUNTU-{cve}.json")
            {
                DataStream = new MemoryStream(record),
                ModificationTime = modified,
            });
        }
    }

    /// <summary>The same records as osv.dev's <c>all.zip</c>.</summary>
    public static void UbuntuZip(Stream file, DateTimeOffset modified, int holes, params IEnumerable<GeneratedFinding> extra)
    {
        using var zip = new ZipArchive(file, ZipArchiveMode.Create, leaveOpen: true);
        foreach (var (cve, record) in UbuntuRecords(modified, holes, extra))
        {
            var entry = zip.CreateEntry($"UBUNTU-{cve}.json", CompressionLevel.Fastest);
            entry.LastWriteTime = modified;
            using var content = entry.Open();
            content.Write(record);
        }
    }

    /// <summary>Packs what is written with the program <c>xz</c>, by default at its fastest level.</summary>
    public static void Xz(Stream file, Action<Stream> write, string options = "-0")
    {
        using var xz = Process.Start(new ProcessStartInfo("xz", options) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        var packing = Task.Factory.StartNew(
            () => xz.StandardOutput.BaseStream.CopyTo(file),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        using (var input = xz.StandardInput.BaseStream)
        {
            write(input);
        }

        packing.GetAwaiter().GetResult();
        xz.WaitForExit();
        if (xz.ExitCode is not 0)
        {
            throw new InvalidOperationException(Invariant($"xz {options} ended with {xz.ExitCode}."));
        }
    }

    private static int PairsIn(long bytes) => (int)(bytes / BytesOfPair);

    /// <summary>How many numbers each source package has: the kernel a tenth, a few a thousand, and most a handful.</summary>
    private static IEnumerable<int> Spread(int pairs)
    {
        var left = pairs;
        for (var index = 0; left > 0; index++)
        {
            var rank = (int)(index * 1_237L % RealSources);
            var share = index is 0 ? pairs / 10 : Math.Min(1 + (7_300 / (rank + 6)), pairs / 20);
            var count = Math.Clamp(share, 1, left);
            left -= count;
            yield return count;
        }
    }

    private static void DebianRecord(Utf8JsonWriter json, List<GeneratedFinding> holes)
    {
        json.WriteStartObject(holes[0].Cve);
        json.WriteString("description", holes[0].Description ?? Sentence(holes[0].Cve, 810));
        json.WriteString("scope", "local");
        json.WriteStartObject("releases");
        foreach (var (suite, hole) in ByRelease(holes, Suites))
        {
            json.WriteStartObject(suite);
            json.WriteString("status", hole.Fixed is null ? "open" : "resolved");
            json.WriteStartObject("repositories");
            json.WriteString(suite, Unpatched);
            json.WriteString($"{suite}-security", Patched);
            json.WriteEndObject();
            if (hole.Fixed is not null)
            {
                json.WriteString("fixed_version", hole.Fixed);
            }

            json.WriteString("urgency", hole.Severity);
            if (hole.Note is not null)
            {
                json.WriteString("nodsa", hole.Note);
                json.WriteString("nodsa_reason", string.Empty);
            }

            json.WriteEndObject();
        }

        json.WriteEndObject();
        json.WriteEndObject();
        if (json.BytesPending > 32_000)
        {
            json.Flush();
        }
    }

    /// <summary>A hole that names its release goes before one for all releases.</summary>
    private static IEnumerable<(string Release, GeneratedFinding Finding)> ByRelease(IEnumerable<GeneratedFinding> holes, string[] usual) =>
        holes.OrderBy(hole => hole.Release is null)
            .SelectMany(hole => hole.Release is null ? usual : [hole.Release], (hole, release) => (Release: release, Finding: hole))
            .DistinctBy(place => (place.Release, place.Finding.Source));

    private static IEnumerable<(string Cve, byte[] Record)> UbuntuRecords(
        DateTimeOffset modified, int count, IEnumerable<GeneratedFinding> extra)
    {
        var records = Holes(count).Select(hole => new List<GeneratedFinding> { hole })
            .Concat(extra.GroupBy(hole => hole.Cve).Select(record => record.ToList()));
        foreach (var holes in records)
        {
            var first = holes[0];
            var priority = first.Severity switch { "unimportant" => "negligible", "not yet assigned" => "medium", var word => word };
            yield return (first.Cve, JsonSerializer.SerializeToUtf8Bytes(new
            {
                id = $"UBUNTU-{first.Cve}",
                details = first.Description ?? Sentence(first.Cve, 400),
                upstream = new[] { first.Cve },
                severity = new[] { new { type = "Ubuntu", score = priority } },
                modified = modified.UtcDateTime,
                affected = ByRelease(holes.Where(hole => hole.Fixed is not "0"), Ecosystems)
                    .Select(place => Affected(place.Release, place.Finding)),
            }));
        }
    }

    private static object Affected(string ecosystem, GeneratedFinding hole)
    {
        object[] events = hole.Fixed is null ? [new { introduced = "0" }] : [new { introduced = "0" }, new { @fixed = hole.Fixed }];
        return new
        {
            package = new { ecosystem, name = hole.Source },
            ranges = new[] { new { type = "ECOSYSTEM", events } },
            versions = Enumerable.Range(1, 20).Select(revision => Invariant($"0.9-{revision}")),
            ecosystem_specific = new { binaries = new[] { new { binary_name = hole.Source, binary_version = hole.Fixed ?? Patched } } },
        };
    }

    private static string Sentence(string cve, int length)
    {
        var state = cve.Aggregate(17u, (sum, character) => (sum * 31) + character);
        var text = new System.Text.StringBuilder("Generated:");
        while (text.Length < length)
        {
            state = (state * 1_664_525) + 1_013_904_223;
            text.Append(' ').Append(Words[(state >> 16) % Words.Length]);
        }

        return text.Append('.').ToString();
    }

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
