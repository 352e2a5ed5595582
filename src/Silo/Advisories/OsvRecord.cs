using System.Text.Json;

namespace NannyOrleans.Silo.Advisories;

/// <summary>What matters of one OSV record. Its long lists of versions and binary packages are never in memory.</summary>
internal sealed class OsvRecord
{
    private const int MostPackages = 10_000;

    /// <summary>Its id, such as <c>UBUNTU-CVE-2030-1000</c>.</summary>
    public string? Id { get; private set; }

    /// <summary>The first CVE number in <c>upstream</c>.</summary>
    public string? UpstreamCve { get; private set; }

    /// <summary>The first CVE number in <c>aliases</c>.</summary>
    public string? AliasCve { get; private set; }

    /// <summary>What it is about.</summary>
    public string? Summary { get; private set; }

    /// <summary>Ubuntu's own word.</summary>
    public string? Severity { get; private set; }

    /// <summary>When it was last changed.</summary>
    public DateTimeOffset? Modified { get; private set; }

    /// <summary>Whether its publisher has taken it back.</summary>
    public bool IsWithdrawn { get; private set; }

    /// <summary>Whether it has the member <c>affected</c>, even an empty one.</summary>
    public bool HasAffected { get; private set; }

    /// <summary>The packages that it is about, each in one ecosystem.</summary>
    public List<OsvPackage> Affected { get; } = [];

    /// <summary>Reads the object that the stream stands on.</summary>
    public static OsvRecord Read(JsonStream json)
    {
        var record = new OsvRecord();
        foreach (var name in json.Members())
        {
            record.ReadMember(name, json);
        }

        return record;
    }

    /// <summary>Reads Ubuntu's word from a list of severities. The others are CVSS vectors.</summary>
    public static string? ReadSeverity(JsonStream json)
    {
        string? severity = null;
        foreach (var _ in json.Items())
        {
            string? type = null;
            string? score = null;
            foreach (var name in json.Members())
            {
                if (name is "type")
                {
                    type = json.Text();
                }
                else if (name is "score")
                {
                    score = json.Text();
                }
            }

            if (type is "Ubuntu")
            {
                severity = SeverityOf(score);
            }
        }

        return severity;
    }

    /// <summary>A priority in lower case; null when it says that there is none yet.</summary>
    public static string? SeverityOf(string? priority)
    {
        var word = priority?.ToLowerInvariant();
        return FeedText.IsWord(word) && word is not ("untriaged" or "unknown") ? word : null;
    }

    private static string? ReadFirstCve(JsonStream json)
    {
        string? cve = null;
        foreach (var _ in json.Items())
        {
            var id = json.Text();
            if (cve is null && FeedText.IsCve(id))
            {
                cve = id;
            }
        }

        return cve;
    }

    private void ReadMember(ReadOnlySpan<char> name, JsonStream json)
    {
        switch (name)
        {
            case "id":
                Id = json.Text();
                break;
            case "upstream":
                UpstreamCve = ReadFirstCve(json);
                break;
            case "aliases":
                AliasCve = ReadFirstCve(json);
                break;
            case "summary":
                Summary = FeedText.Line(json.Text(), FeedText.LongestSummary) ?? Summary;
                break;
            case "details" when json.Text() is not "[Unknown description]" and var details:
                Summary ??= FeedText.Line(details, FeedText.LongestSummary);
                break;
            case "severity":
                Severity = ReadSeverity(json);
                break;
            case "modified":
                Modified = FeedText.Moment(json.Text());
                break;
            case "withdrawn":
                IsWithdrawn = FeedText.Moment(json.Text()) is not null;
                break;
            case "affected":
                HasAffected = json.Token is JsonTokenType.StartArray or JsonTokenType.Null;
                foreach (var _ in json.Items())
                {
                    Affected.Add(OsvPackage.Read(json));
                    if (Affected.Count > MostPackages)
                    {
                        throw FeedRefusedException.TooLarge("A record", MostPackages, "packages");
                    }
                }

                break;
        }
    }
}
