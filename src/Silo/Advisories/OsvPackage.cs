using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Advisories;

/// <summary>What an OSV record says of one source package in one ecosystem.</summary>
internal sealed class OsvPackage
{
    private const int MostEvents = 16;
    private const int LongestText = 200;

    private int events;

    /// <summary>The order of its versions.</summary>
    public static IComparer<string> Order { get; } = VersionOrder.Of(PlatformFamily.Debian);

    /// <summary>Its ecosystem, such as <c>Ubuntu:24.04:LTS</c>.</summary>
    public string Ecosystem { get; private set; } = string.Empty;

    /// <summary>The source package.</summary>
    public string Name { get; private set; } = string.Empty;

    /// <summary>Who can get the fix, in Ubuntu's words.</summary>
    public string Availability { get; private set; } = string.Empty;

    /// <summary>Ubuntu's word for this package, where it differs from the record's.</summary>
    public string? Severity { get; private set; }

    /// <summary>The versions with the vulnerability, at least one range. Null stands for "from the start" and for "no fix".</summary>
    public List<(string? Introduced, string? Fixed)> Ranges { get; } = [];

    /// <summary>False when its ranges are not understood. All versions have the vulnerability then.</summary>
    public bool IsUnderstood { get; private set; } = true;

    /// <summary>Reads the object that the stream stands on.</summary>
    public static OsvPackage Read(JsonStream json)
    {
        var package = new OsvPackage();
        foreach (var name in json.Members())
        {
            switch (name)
            {
                case "package" or "ecosystem_specific":
                    package.ReadTexts(json);
                    break;
                case "severity":
                    package.Severity = OsvRecord.ReadSeverity(json) ?? package.Severity;
                    break;
                case "ranges":
                    foreach (var _ in json.Items())
                    {
                        package.ReadRange(json);
                    }

                    break;
            }
        }

        if (package.Ranges.Count is 0 || !package.IsUnderstood)
        {
            package.IsUnderstood = false;
            package.Ranges.Clear();
            package.Ranges.Add((null, null));
        }

        return package;
    }

    private static string Short(JsonStream json) => json.Text() is { Length: <= LongestText } text ? text : string.Empty;

    private void ReadTexts(JsonStream json)
    {
        foreach (var name in json.Members())
        {
            switch (name)
            {
                case "ecosystem":
                    Ecosystem = Short(json);
                    break;
                case "name":
                    Name = Short(json);
                    break;
                case "availability":
                    Availability = Short(json);
                    break;
                case "ubuntu_priority":
                    Severity ??= OsvRecord.SeverityOf(json.Text());
                    break;
            }
        }
    }

    private void ReadRange(JsonStream json)
    {
        string? type = null;
        var changes = new List<(string Version, bool IsFix)>();
        var isValid = true;
        foreach (var name in json.Members())
        {
            if (name is "type")
            {
                type = json.Text();
            }
            else if (name is "events")
            {
                foreach (var _ in json.Items())
                {
                    isValid &= ReadEvent(json, changes);
                }
            }
        }

        if (type is "ECOSYSTEM") // other ranges name commits
        {
            IsUnderstood &= isValid;
            AddRanges(changes);
        }
    }

    /// <summary><c>last_affected</c> and <c>limit</c> name no fix that could be installed, so their range stays open.</summary>
    private bool ReadEvent(JsonStream json, List<(string Version, bool IsFix)> changes)
    {
        var isValid = true;
        foreach (var kind in json.Members())
        {
            var version = json.Text();
            if (kind is "introduced" or "fixed" && FeedText.IsVersion(version) && events < MostEvents)
            {
                events++;
                changes.Add((version!, kind is "fixed"));
            }
            else if (kind is not ("last_affected" or "limit"))
            {
                isValid = false;
            }
        }

        return isValid;
    }

    /// <summary>The events of a range may come in any order. "Introduced in 0" is before all versions, also before <c>0~beta</c>.</summary>
    private void AddRanges(List<(string Version, bool IsFix)> changes)
    {
        var isOpen = !changes.Exists(change => !change.IsFix) || changes.Contains(("0", false));
        string? introduced = null;
        foreach (var (version, isFix) in changes.Where(change => change is not ("0", false)).OrderBy(change => change.Version, Order))
        {
            if (isFix && isOpen)
            {
                Ranges.Add((introduced, version));
            }
            else if (!isFix && !isOpen)
            {
                introduced = version;
            }

            isOpen = !isFix;
        }

        if (isOpen && changes.Count > 0)
        {
            Ranges.Add((introduced, null));
        }
    }
}
