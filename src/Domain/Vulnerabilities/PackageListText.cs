using System.Buffers;
using System.Globalization;
using System.Text;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Reads and writes the text in which a patch script lists all installed packages.</summary>
/// <remarks>
/// The text is printable ASCII. Each line ends with a line feed, tabs part its fields, and empty fields at its end are left out.
/// The lines between the first and the last are sorted by their bytes, each once, so that equal machines have equal texts.
/// <code>
/// packages-1  MANAGER  ADVISORIES  ID  VERSION_ID  VERSION_CODENAME
/// c           SOURCE  VERSION  DAY  UBUNTU_BASE  CVES
/// f           PACKAGE  VERSION  SEVERITY  CVES
/// k           SERIES  VERSION
/// p           NAME  VERSION  FLAGS  REPOSITORY  SOURCE  SOURCE_VERSION  KERNEL
/// end         COUNT
/// </code>
/// MANAGER is <c>apt</c>, <c>dnf</c>, <c>zypper</c>, <c>apk</c> or <c>pacman</c>. ADVISORIES is 1 or 0. Blanks part CVES. FLAGS is
/// <c>d</c> (the distribution's), <c>p</c> (Proxmox's) or <c>o</c> (other). After it come, in this order, <c>h</c> (held), <c>s</c> (with
/// a subscription), <c>l</c> (left over) and <c>r</c> (runs in a service). An empty SOURCE is NAME, an empty SOURCE_VERSION is
/// VERSION. COUNT is the number of lines between the first and the last.
/// </remarks>
public static class PackageListText
{
    /// <summary>The most characters of a text.</summary>
    public const int MaxLength = 1024 * 1024;

    /// <summary>The most packages of a list.</summary>
    public const int MaxPackages = 20_000;

    /// <summary>The most fixes of a list.</summary>
    public const int MaxFixes = 70_000;

    /// <summary>The most characters of a name, a version or any other field but CVES.</summary>
    public const int MaxFieldLength = 200;

    private const string Head = "packages-1";
    private const string DayForm = "yyyy-MM-dd";

    private static readonly (string Name, PlatformFamily Family)[] Managers =
    [
        ("apt", PlatformFamily.Debian),
        ("dnf", PlatformFamily.Rhel),
        ("zypper", PlatformFamily.Suse),
        ("apk", PlatformFamily.Alpine),
        ("pacman", PlatformFamily.Arch),
    ];

    private static readonly SearchValues<char> Allowed =
        SearchValues.Create([.. Enumerable.Range(' ', '~' - ' ' + 1).Select(code => (char)code), '\t', '\n']);

    private static readonly SearchValues<char> Marks = SearchValues.Create("hslr");

    /// <summary>The id of a text: its SHA-256 in lower case.</summary>
    public static string IdOf(string text) => ReportedList.IdOf(text);

    /// <summary>
    /// Reads a guest's text. Null for anything but a whole list of at least one package within the limits above. What is no CVE number is
    /// dropped.
    /// </summary>
    public static PackageList? Read(string text)
    {
        if (text.Length > MaxLength || !text.EndsWith('\n') || text.AsSpan().ContainsAnyExcept(Allowed))
        {
            return null;
        }

        var rest = text.AsSpan();
        var system = ReadSystem(Take(ref rest, '\n'));
        if (system is null)
        {
            return null;
        }

        var packages = new List<InstalledPackage>(Math.Min(rest.Count('\n'), MaxPackages));
        var fixes = new List<NamedFix>();
        var entries = new List<ChangelogEntry>();
        var offers = new List<KernelOffer>();
        var words = new HashSet<string>(StringComparer.Ordinal);
        for (var count = 0; !rest.IsEmpty; count++)
        {
            var line = Take(ref rest, '\n');
            var kind = Take(ref line, '\t');
            if (kind is "end")
            {
                var isCounted = int.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out var said) && said == count;
                if (!isCounted || !rest.IsEmpty || packages.Count == 0)
                {
                    return null;
                }

                return new PackageList(IdOf(text), system, packages, fixes) { Changelogs = entries, KernelOffers = offers };
            }

            var isRead = kind switch
            {
                "p" => AddPackage(line, packages, words),
                "f" => AddFixes(line, fixes, words),
                "c" => AddEntry(line, entries, words),
                "k" => AddOffer(line, offers),
                _ => false,
            };
            if (!isRead || packages.Count > MaxPackages || entries.Count + offers.Count > MaxPackages || fixes.Count > MaxFixes)
            {
                return null;
            }
        }

        return null;
    }

    /// <summary>The text that a script writes for this. <see cref="Read"/> gives the packages and fixes back in the text's order.</summary>
    public static string Write(PackageSystem system, IEnumerable<InstalledPackage> packages, IEnumerable<NamedFix> fixes) =>
        Write(new PackageList(string.Empty, system, [.. packages], [.. fixes]));

    /// <summary>The text that a script writes for a list, whatever its id is.</summary>
    public static string Write(PackageList list)
    {
        var system = list.System;
        var lines = new SortedSet<string>(list.Packages.Select(LineOf), StringComparer.Ordinal);
        lines.UnionWith(list.Changelogs.Select(LineOf));
        lines.UnionWith(list.KernelOffers.Select(offer => Line("k", offer.Series, offer.Version)));
        foreach (var same in list.Fixes.GroupBy(fix => (fix.Package, fix.Version, fix.Severity)))
        {
            var cves = string.Join(' ', same.Select(fix => fix.Cve).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
            lines.Add(Line("f", same.Key.Package, same.Key.Version, same.Key.Severity, cves));
        }

        var manager = Array.Find(Managers, known => known.Family == system.Family).Name;
        var text = new StringBuilder();
        text.Append(Line(Head, manager, system.HasAdvisories ? "1" : "0", system.Id, system.VersionId, system.Codename)).Append('\n');
        foreach (var line in lines)
        {
            text.Append(line).Append('\n');
        }

        return text.Append(CultureInfo.InvariantCulture, $"end\t{lines.Count}\n").ToString();
    }

    private static string LineOf(InstalledPackage package)
    {
        var origin = package.Origin switch
        {
            PackageOrigin.Distribution => "d",
            PackageOrigin.Proxmox => "p",
            _ => "o",
        };
        var flags = string.Concat(
            origin, package.IsHeld ? "h" : null, package.HasSubscription ? "s" : null, package.IsLeftOver ? "l" : null,
            package.IsInService ? "r" : null);
        var source = package.Source == package.Name ? null : package.Source;
        var sourceVersion = package.SourceVersion == package.Version ? null : package.SourceVersion;
        return Line("p", package.Name, package.Version, flags, package.Repository, source, sourceVersion, package.Kernel);
    }

    private static string LineOf(ChangelogEntry entry)
    {
        var day = entry.Day?.ToString(DayForm, CultureInfo.InvariantCulture);
        return Line("c", entry.Source, entry.Version, day, entry.UbuntuBase, string.Join(' ', entry.Cves));
    }

    private static string Line(params string?[] fields) => string.Join('\t', fields).TrimEnd('\t');

    private static PackageSystem? ReadSystem(ReadOnlySpan<char> line)
    {
        if (HasLongField(line) || Take(ref line, '\t') is not Head)
        {
            return null;
        }

        var manager = Take(ref line, '\t').ToString();
        var family = Array.Find(Managers, known => known.Name == manager).Family;
        var advisories = Take(ref line, '\t');
        var id = Take(ref line, '\t');
        var versionId = Take(ref line, '\t');
        var codename = Take(ref line, '\t');
        if (family is PlatformFamily.Unknown || advisories is not ("0" or "1") || id.IsEmpty || !line.IsEmpty)
        {
            return null;
        }

        return new PackageSystem(family, id.ToString(), OrNull(versionId), OrNull(codename), advisories is "1");
    }

    private static bool AddPackage(ReadOnlySpan<char> line, List<InstalledPackage> packages, HashSet<string> words)
    {
        if (HasLongField(line))
        {
            return false;
        }

        var name = OrNull(Take(ref line, '\t'));
        var version = OrNull(Take(ref line, '\t'));
        var flags = Take(ref line, '\t');
        var repository = Shared(Take(ref line, '\t'), words);
        var source = OrNull(Take(ref line, '\t'));
        var sourceVersion = OrNull(Take(ref line, '\t'));
        var kernel = OrNull(Take(ref line, '\t'));
        PackageOrigin? origin = flags switch
        {
            ['d', ..] => PackageOrigin.Distribution,
            ['p', ..] => PackageOrigin.Proxmox,
            ['o', ..] => PackageOrigin.Other,
            _ => null,
        };
        if (name is null || version is null || origin is null || flags[1..].ContainsAnyExcept(Marks) || !line.IsEmpty)
        {
            return false;
        }

        packages.Add(new InstalledPackage(name, version, source ?? name, sourceVersion ?? version, origin.Value)
        {
            Repository = repository,
            Kernel = kernel,
            IsHeld = flags.Contains('h'),
            HasSubscription = flags.Contains('s'),
            IsLeftOver = flags.Contains('l'),
            IsInService = flags.Contains('r'),
        });
        return true;
    }

    private static bool AddFixes(ReadOnlySpan<char> line, List<NamedFix> fixes, HashSet<string> words)
    {
        var package = OrNull(Take(ref line, '\t'));
        var version = OrNull(Take(ref line, '\t'));
        var severity = Shared(Take(ref line, '\t'), words);
        var cves = Take(ref line, '\t');
        if (package is not { Length: <= MaxFieldLength } || version is not { Length: <= MaxFieldLength })
        {
            return false;
        }

        if (severity is { Length: > MaxFieldLength } || !line.IsEmpty)
        {
            return false;
        }

        while (!cves.IsEmpty)
        {
            var cve = Take(ref cves, ' ');
            if (IsCve(cve))
            {
                fixes.Add(new NamedFix(package, version, Shared(cve, words)!, severity));
            }
        }

        return true;
    }

    private static bool AddEntry(ReadOnlySpan<char> line, List<ChangelogEntry> entries, HashSet<string> words)
    {
        var source = Shared(Take(ref line, '\t'), words);
        var version = OrNull(Take(ref line, '\t'));
        var hasDay = DateOnly.TryParseExact(Take(ref line, '\t'), DayForm, CultureInfo.InvariantCulture, DateTimeStyles.None, out var day);
        var ubuntuBase = OrNull(Take(ref line, '\t'));
        var cves = Take(ref line, '\t').ToString().Split(' ').Where(word => IsCve(word));
        if (source is not { Length: <= MaxFieldLength } || version is not { Length: <= MaxFieldLength })
        {
            return false;
        }

        if (ubuntuBase is { Length: > MaxFieldLength } || !line.IsEmpty)
        {
            return false;
        }

        entries.Add(new ChangelogEntry(source, version, hasDay ? day : null, ubuntuBase, [.. cves]));
        return true;
    }

    private static bool AddOffer(ReadOnlySpan<char> line, List<KernelOffer> offers)
    {
        if (HasLongField(line))
        {
            return false;
        }

        var series = OrNull(Take(ref line, '\t'));
        var version = OrNull(Take(ref line, '\t'));
        if (series is null || !line.IsEmpty)
        {
            return false;
        }

        offers.Add(new KernelOffer(series, version));
        return true;
    }

    private static bool IsCve(ReadOnlySpan<char> word) =>
        word.Length is >= 13 and <= 28
        && word.StartsWith("CVE-", StringComparison.Ordinal)
        && word[8] == '-'
        && !word[4..8].ContainsAnyExceptInRange('0', '9')
        && !word[9..].ContainsAnyExceptInRange('0', '9');

    private static bool HasLongField(ReadOnlySpan<char> line)
    {
        while (line.Length > MaxFieldLength)
        {
            if (Take(ref line, '\t').Length > MaxFieldLength)
            {
                return true;
            }
        }

        return false;
    }

    // What stands before the next separator, or all that is left.
    private static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> rest, char separator)
    {
        var all = rest;
        var end = all.IndexOf(separator);
        if (end < 0)
        {
            rest = [];
            return all;
        }

        rest = all[(end + 1)..];
        return all[..end];
    }

    private static string? OrNull(ReadOnlySpan<char> field) => field.IsEmpty ? null : field.ToString();

    // Most packages have the same repository, and the packages of one source the same numbers: one string serves them all.
    private static string? Shared(ReadOnlySpan<char> field, HashSet<string> words)
    {
        if (field.IsEmpty)
        {
            return null;
        }

        if (!words.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(field, out var word))
        {
            word = field.ToString();
            words.Add(word);
        }

        return word;
    }
}
