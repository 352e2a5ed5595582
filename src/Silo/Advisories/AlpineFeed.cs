using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Reads a file of Alpine's secdb: for each package, the versions that have closed findings. It names no open ones.</summary>
internal sealed partial class AlpineFeed(FeedCollector collector)
{
    /// <summary>The file may name its release at its end, so all its fixes are kept until then.</summary>
    private const int MostFixes = 200_000;
    private const string NeverAffected = "0";
    private const string Title = "Alpine's file";

    private static readonly IComparer<string> Order = VersionOrder.Of(PlatformFamily.Alpine);

    private readonly Dictionary<(string Source, string Id), string> fixes = [];
    private string? version;
    private string? repository;

    /// <summary>Whether the file has Alpine's members.</summary>
    public bool IsRecognised => version is not null || fixes.Count > 0;

    /// <summary>Reads a member of the outermost object; false when it is none of Alpine's.</summary>
    public bool ReadMember(ReadOnlySpan<char> name, JsonStream json)
    {
        switch (name)
        {
            case "distroversion":
                version = json.Text();
                return true;
            case "reponame":
                repository = json.Text();
                return true;
            case "packages":
                foreach (var _ in json.Items())
                {
                    ReadItem(json);
                }

                return true;
            default:
                return false;
        }
    }

    /// <summary>Gives all advisories, and judges the file.</summary>
    public FeedRead Finish(int floor)
    {
        var branch = Branch().Match(version ?? string.Empty);
        if (!branch.Success || !FeedText.IsWord(repository))
        {
            throw FeedRefusedException.NotUnderstood("The file looks like Alpine's, but does not name its release and its repository.");
        }

        var number = branch.Groups["number"].Value;
        var release = $"alpine/{number}";
        collector.AddRelease(release);
        foreach (var ((source, id), fixedIn) in fixes)
        {
            collector.Add(new CveText(id, Summary: null, [source]));
            if (fixedIn is not NeverAffected)
            {
                collector.Add(release, source, new Advisory(id, fixedIn, Severity: null));
            }
        }

        return collector.Finish(FeedName.Alpine(number, repository!), Title, floor, dataAt: null);
    }

    /// <summary>The CVE numbers of a line like <c>CVE-2030-1000 CVE-2030-1001 XSA-900 (remark)</c>; without one, its other id.</summary>
    private static List<string> Ids(string? line)
    {
        var words = (line ?? string.Empty).ToUpperInvariant().Replace('_', '-').Split(['(', '#'], 2)[0]
            .Split([' ', '\t', ',', ';', ':', '/'], StringSplitOptions.RemoveEmptyEntries);
        var numbers = words.Select(word => word.TrimEnd('.')).Where(word => FeedText.IsCve(word)).ToList();
        if (numbers.Count is 0 && words is [var first, ..] && FeedText.IsId(first))
        {
            numbers.Add(first);
        }

        return numbers;
    }

    private void ReadItem(JsonStream json)
    {
        string? source = null;
        List<(string Id, string Version)>? found = null;
        foreach (var wrapper in json.Members())
        {
            if (wrapper is not "pkg")
            {
                continue;
            }

            foreach (var name in json.Members())
            {
                if (name is "name")
                {
                    source = json.Text();
                }
                else if (name is "secfixes" && json.Token is JsonTokenType.StartObject or JsonTokenType.Null)
                {
                    found = ReadFixes(json);
                }
            }
        }

        var isUnderstood = found is not null && FeedText.IsPackage(source);
        collector.Count(isUnderstood);
        foreach (var (id, fixedIn) in found ?? [])
        {
            collector.Count(isUnderstood);

            // A number that is listed twice was not closed by the first fix.
            if (isUnderstood && (!fixes.TryGetValue((source!, id), out var other) || Order.Compare(fixedIn, other) > 0))
            {
                fixes[(source!, id)] = fixedIn;
            }
        }
    }

    private List<(string Id, string Version)> ReadFixes(JsonStream json)
    {
        var found = new List<(string Id, string Version)>();
        foreach (var name in json.Members())
        {
            var fixedIn = name.Trim().ToString();
            if (json.Token is JsonTokenType.StartObject)
            {
                foreach (var _ in json.Members())
                {
                    collector.Count(isUnderstood: false); // only the empty object stands for an empty list
                }
            }
            else if (json.Token is JsonTokenType.StartArray)
            {
                foreach (var _ in json.Items())
                {
                    AddLine(found, json.Text(), fixedIn);
                }
            }
            else if (json.Token is not JsonTokenType.Null)
            {
                AddLine(found, json.Text(), fixedIn);
            }
        }

        return found;
    }

    private void AddLine(List<(string Id, string Version)> found, string? line, string fixedIn)
    {
        var ids = Ids(line);
        if (ids.Count is 0 || !FeedText.IsVersion(fixedIn))
        {
            collector.Count(isUnderstood: false);
            return;
        }

        found.AddRange(ids.Select(id => (id, fixedIn)));
        if (fixes.Count + found.Count > MostFixes)
        {
            throw FeedRefusedException.TooLarge(Title, MostFixes, "advisories");
        }
    }

    [GeneratedRegex(@"\Av?(?<number>[0-9]{1,3}\.[0-9]{1,3}|edge)\z")]
    private static partial Regex Branch();
}
