using System.Text.Json;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Reads the JSON of Debian's security tracker: source package, then number, then <c>releases</c>, then codename.</summary>
internal sealed class DebianFeed(FeedCollector collector)
{
    private const string NeverAffected = "0";

    /// <summary>Whether a record had Debian's shape.</summary>
    public bool IsRecognised { get; private set; }

    /// <summary>Reads the records of one source package, one at a time.</summary>
    public void ReadPackage(string source, JsonStream json)
    {
        var isPackage = FeedText.IsPackage(source);
        foreach (var name in json.Members())
        {
            var id = name.ToString().ToUpperInvariant();
            collector.Count(isPackage && FeedText.IsId(id) && ReadRecord(source, id, json));
        }
    }

    /// <summary>Judges the file.</summary>
    public FeedRead Finish(int floor) => collector.Finish(FeedName.Debian, "Debian's file", floor, dataAt: null);

    private bool ReadRecord(string source, string id, JsonStream json)
    {
        string? description = null;
        var isUnderstood = false;
        foreach (var name in json.Members())
        {
            if (name is "description")
            {
                description = json.Text();
            }
            else if (name is "releases" && json.Token is JsonTokenType.StartObject)
            {
                IsRecognised = true;
                isUnderstood = true;
                foreach (var codename in json.Members())
                {
                    isUnderstood &= FeedText.IsWord(codename) && ReadRelease($"debian/{codename}", source, id, json);
                }
            }
        }

        collector.Add(new CveText(id, FeedText.Line(description, FeedText.LongestSummary), [source]));
        return isUnderstood;
    }

    private bool ReadRelease(string release, string source, string id, JsonStream json)
    {
        var said = Statement.Read(json);
        var isFixed = said.Status is "resolved" && FeedText.IsVersion(said.FixedVersion);
        var isUnderstood = isFixed || said.Status is "open" or "undetermined";
        collector.AddRelease(release);
        if (isFixed && said.FixedVersion is NeverAffected)
        {
            return isUnderstood;
        }

        // "not yet assigned" and "end-of-life" are no single words, and no severities.
        var severity = FeedText.IsWord(said.Urgency) && said.Urgency is not ("unassigned" or "unknown") ? said.Urgency : null;
        var advisory = isFixed
            ? new Advisory(id, said.FixedVersion, severity)
            : new Advisory(id, Fixed: null, severity) { Note = FeedText.Line(WhyNoFix(said), FeedText.LongestNote) };
        collector.Add(severity is UnimportantAdvisories.Severity ? UnimportantAdvisories.KeyOf(release) : release, source, advisory);
        return isUnderstood;
    }

    private static string? WhyNoFix(Statement said) => said switch
    {
        { Status: "undetermined" } => "Debian has not yet determined whether it is affected",
        { Status: not "open" } => "Debian's status is not understood",
        { InNextPointRelease: true } => "A fix is planned for the next point release",
        { Urgency: "end-of-life" } => "Debian no longer supports this package",
        { NoAdvisory.Length: > 0, NoAdvisoryReason.Length: > 0 } => $"{said.NoAdvisory} ({said.NoAdvisoryReason})",
        { NoAdvisory.Length: > 0 } => said.NoAdvisory,
        { NoAdvisoryReason.Length: > 0 } => $"Debian plans no security update ({said.NoAdvisoryReason})",
        { NoAdvisory: not null } => "Debian plans no security update",
        _ => null,
    };

    /// <summary>What Debian says of one number in one package of one release.</summary>
    private record struct Statement(
        string? Status, string? FixedVersion, string? Urgency, string? NoAdvisory, string? NoAdvisoryReason, bool InNextPointRelease)
    {
        public static Statement Read(JsonStream json)
        {
            var said = default(Statement);
            foreach (var name in json.Members())
            {
                switch (name)
                {
                    case "status":
                        said.Status = json.Text();
                        break;
                    case "fixed_version":
                        said.FixedVersion = json.Text();
                        break;
                    case "urgency":
                        said.Urgency = json.Text()?.TrimEnd('*').ToLowerInvariant();
                        break;
                    case "nodsa":
                        said.NoAdvisory = json.Text();
                        break;
                    case "nodsa_reason":
                        said.NoAdvisoryReason = json.Text();
                        break;
                    case "next_point_update":
                        said.InNextPointRelease = json.Token is JsonTokenType.True;
                        break;
                }
            }

            return said;
        }
    }
}
