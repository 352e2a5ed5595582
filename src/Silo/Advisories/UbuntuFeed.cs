using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Reads an archive of Ubuntu's OSV records. Those of CVEs count; a notice (USN, LSN) only repeats their fixes.</summary>
internal static partial class UbuntuFeed
{
    private const string OwnPrefix = "UBUNTU-";

    /// <summary>Reads all records.</summary>
    public static FeedRead Read(IEnumerable<(string Name, Stream Content)> files, FeedLimits limits, FeedCollector collector)
    {
        var json = new JsonStream(limits.TextBytes);
        var removed = ReleaseTable.EndedInterimsOfUbuntu(limits.Today);
        DateTimeOffset? newest = null;
        var isRecognised = false;
        foreach (var (_, content) in files.Where(file => MayBeCveRecord(Path.GetFileName(file.Name))))
        {
            var record = ReadRecord(json, content);
            if (record?.Id is null || !record.Id.StartsWith(OwnPrefix, StringComparison.Ordinal))
            {
                collector.Count(isUnderstood: false);
                continue;
            }

            isRecognised = true;
            collector.Count(Collect(record, removed, collector));
            if (newest is null || record.Modified > newest)
            {
                newest = record.Modified;
            }
        }

        if (!isRecognised)
        {
            throw FeedRefusedException.NotUnderstood("The archive has none of Ubuntu's CVE records. Unpack other feeds first.");
        }

        return collector.Finish(FeedName.Ubuntu, "Ubuntu's archive", limits.UbuntuFloor, newest);
    }

    /// <summary>Leaves out notices, and the hidden files that macOS adds to an archive.</summary>
    private static bool MayBeCveRecord(string name)
    {
        if (name.StartsWith('.') || name.StartsWith("USN-", StringComparison.Ordinal) || name.StartsWith("LSN-", StringComparison.Ordinal))
        {
            return false;
        }

        // Names in a zip have no checksum. One damaged letter must not lose a record.
        return name.EndsWith(".json", StringComparison.OrdinalIgnoreCase) || name.StartsWith(OwnPrefix, StringComparison.Ordinal);
    }

    private static OsvRecord? ReadRecord(JsonStream json, Stream content)
    {
        try
        {
            json.Open(content);
            var record = OsvRecord.Read(json);
            json.Close();
            return record;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static bool Collect(OsvRecord record, IReadOnlySet<string> removed, FeedCollector collector)
    {
        var own = record.Id![OwnPrefix.Length..];
        var cve = FeedText.IsCve(own) ? own : record.UpstreamCve ?? record.AliasCve;
        if (cve is null)
        {
            return false;
        }

        var packages = record.Affected.Where(package => FeedText.IsPackage(package.Name)).ToList();
        var isUnderstood = record.HasAffected && packages.Count == record.Affected.Count
            && packages.TrueForAll(package => package.IsUnderstood && package.Ecosystem.StartsWith("Ubuntu:", StringComparison.Ordinal));
        var placed = packages.Select(package => (Release: ReleaseOf(package.Ecosystem, removed), Package: package))
            .Where(place => place.Release is not null).ToList();
        collector.Add(new CveText(cve, record.Summary, [.. placed.Select(place => place.Package.Name).Distinct()]));
        if (record.IsWithdrawn)
        {
            return true;
        }

        foreach (var place in placed.GroupBy(place => (place.Release, place.Package.Name), place => place.Package))
        {
            collector.AddRelease(place.Key.Release!);
            foreach (var advisory in Advisories(cve, record.Severity, [.. place]))
            {
                collector.Add(place.Key.Release!, place.Key.Name, advisory);
            }
        }

        return isUnderstood;
    }

    /// <summary>What holds for a machine without Ubuntu Pro, from all that a record says of one package in one release.</summary>
    private static IEnumerable<Advisory> Advisories(string cve, string? recordSeverity, List<OsvPackage> statements)
    {
        var severity = statements.Select(statement => statement.Severity).FirstOrDefault(word => word is not null) ?? recordSeverity;
        var withFix = statements.FindAll(statement => statement.Ranges.Exists(range => range.Fixed is not null));
        if (withFix.Find(statement => !NeedsPro(statement)) is { } free)
        {
            return free.Ranges.Where(range => range.Fixed is not "0").Distinct()
                .Select(range => new Advisory(cve, range.Fixed, severity) { Introduced = range.Introduced });
        }

        // Null, which is "from the start", is the lowest of all.
        var introduced = statements.SelectMany(statement => statement.Ranges).Select(range => range.Introduced)
            .Order(OsvPackage.Order!).First();
        var proFix = withFix.FirstOrDefault()?.Ranges.FindLast(range => range.Fixed is not null).Fixed;
        var note = proFix is null ? null : $"Fixed only with Ubuntu Pro, in version {proFix}";
        return [new Advisory(cve, Fixed: null, severity) { Introduced = introduced, PaidFix = proFix, Note = note }];
    }

    private static bool NeedsPro(OsvPackage statement)
    {
        if (statement.Availability.StartsWith("No subscription", StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        return statement.Ecosystem.Contains(":Pro", StringComparison.Ordinal)
            || statement.Availability.Contains("Ubuntu Pro", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The release of a plain or Pro ecosystem. Null for FIPS, real-time and the like, which are built differently.</summary>
    private static string? ReleaseOf(string ecosystem, IReadOnlySet<string> removed)
    {
        var match = Ecosystem().Match(ecosystem);
        var number = match.Groups["number"].Value;

        // Ubuntu removes most records of an interim release that has ended. The few that are left would make a machine look clean.
        return match.Success && !removed.Contains(number) ? $"ubuntu/{number}" : null;
    }

    [GeneratedRegex(@"\AUbuntu:(Pro:)?(?<number>[0-9]{2}\.[0-9]{2})(:LTS)?\z")]
    private static partial Regex Ecosystem();
}
