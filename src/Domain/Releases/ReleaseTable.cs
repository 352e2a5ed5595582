using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Releases;

/// <summary>Until when releases get updates without payment, by the table that is shipped with the product.</summary>
public static class ReleaseTable
{
    /// <summary>Where the table's data comes from.</summary>
    public const string Source = "endoflife.date";

    /// <summary>The date of the table's data.</summary>
    public static DateOnly AsOf => ReleaseRows.AsOf;

    /// <summary>The release of a machine; null when nothing is known of its system. Judge <see cref="ReleaseSupport.On"/> of it.</summary>
    /// <param name="os">Its <c>os-release</c>.</param>
    /// <param name="pveVersion">
    /// As in <see cref="Inventory.PveVersion"/>; null only outside Proxmox VE. For a host that could not read it, pass an empty
    /// text: its Debian has updates for years after Proxmox has stopped.
    /// </param>
    /// <param name="backupServerVersion">As in <see cref="HostSeen.BackupServerVersion"/>.</param>
    public static ReleaseSupport? Of(OsRelease? os, string? pveVersion, string? backupServerVersion)
    {
        if (pveVersion is not null)
        {
            var version = pveVersion.Split('/') is [_, var second, ..] ? second : pveVersion;
            return Find(ProxmoxVe, version);
        }

        if (backupServerVersion is not null)
        {
            return Find(BackupServer, backupServerVersion);
        }

        if (os is null)
        {
            return null;
        }

        var listed = OfSystem(os);
        if (os.SupportEnd is { } firstDayWithout)
        {
            return new(listed.Name, ReleaseTerm.Dated, DateOnly.FromDayNumber(Math.Max(firstDayWithout.DayNumber - 1, 0)));
        }

        return listed;
    }

    /// <summary>Alpine's releases with updates on a day, such as <c>3.22</c>, and up to four that may be newer than the table.</summary>
    public static IReadOnlyList<string> AlpineReleases(DateOnly today)
    {
        var rows = ReleaseRows.All.Where(row => row.Product == Products["alpine"].Key).OrderBy(row => row.Released).ToArray();
        var newest = Version.Parse(rows[^1].Release);

        // Alpine makes a release every five to seven months.
        var later = Enumerable.Range(1, 4).Where(count => rows[^1].Released.AddMonths(5 * count) <= today)
            .Select(count => new Version(newest.Major, newest.Minor + count).ToString());
        return [.. rows.Where(row => row.LastDay is null || today <= row.LastDay).Select(row => row.Release), .. later];
    }

    /// <summary>Ubuntu's releases, such as <c>24.04</c>, the newest first.</summary>
    public static IEnumerable<string> UbuntuReleases() => UbuntuRows().Select(row => row.Release);

    /// <summary>Those without long-term support that have ended before a day. Not even Ubuntu Pro has updates for them.</summary>
    public static IReadOnlySet<string> EndedInterimsOfUbuntu(DateOnly today) =>
        UbuntuRows().Where(row => row.LastDay < today && row.LastDay < row.Released.AddYears(2)).Select(row => row.Release).ToHashSet();

    private static IEnumerable<ReleaseRow> UbuntuRows() =>
        ReleaseRows.All.Where(row => row.Product == Products["ubuntu"].Key).OrderByDescending(row => row.Released);

    private static ReleaseSupport OfSystem(OsRelease os)
    {
        if (RollingName(os) is { } rolling)
        {
            return new(rolling, ReleaseTerm.Rolling);
        }

        if (os.Id is "centos" && (Says(os, "Stream") || NumbersOf(os.VersionId, 1) is not ("5" or "6" or "7" or "8")))
        {
            return Find(CentOsStream, os.VersionId);
        }

        if (Products.TryGetValue(os.Id, out var product))
        {
            return Find(product, os.VersionId);
        }

        // ID_LIKE is not asked: a derivative has its own numbers and its own end.
        var name = $"{os.Id} {os.VersionId}".Trim();
        return new(PrintableText.Of(name.Length > LongestName ? name[..LongestName] : name), ReleaseTerm.Unknown);
    }

    private static string? RollingName(OsRelease os) => os.Id switch
    {
        "debian" when os.VersionId is null && Says(os, "sid") => "Debian testing or sid",
        "alpine" when Says(os, "edge") || os.VersionId?.Contains("_alpha", StringComparison.Ordinal) is true => "Alpine edge",
        "arch" or "archarm" => "Arch Linux",
        "manjaro" or "manjaro-arm" => "Manjaro",
        "endeavouros" => "EndeavourOS",
        "opensuse-tumbleweed" => "openSUSE Tumbleweed",
        "opensuse-slowroll" => "openSUSE Slowroll",
        "opensuse-microos" => "openSUSE MicroOS",
        "gentoo" => "Gentoo",
        "kali" => "Kali Linux",
        "void" => "Void Linux",
        _ => null,
    };

    private static bool Says(OsRelease os, string word) =>
        os.PrettyName?.Split(' ', '/', '(', ')').Contains(word, StringComparer.OrdinalIgnoreCase) is true;

    private static ReleaseSupport Find(Product product, string? version)
    {
        var release = NumbersOf(version, product.Numbers);
        var name = $"{product.Name} {release}".TrimEnd();
        if (!Rows.TryGetValue((product.Key, release), out var row))
        {
            return OfUnlisted(product, release, name);
        }

        if (row.LastDay is not null)
        {
            return new(name, ReleaseTerm.Dated, row.LastDay);
        }

        // An end is named about a year ahead, and no release of Proxmox VE since 2013 had updates for less than 32 months.
        DateOnly[] safeDays = [AsOf.AddYears(1), row.Released.AddMonths(30)];
        return new(name, ReleaseTerm.NoDateYet) { TrustedUntil = safeDays.Max() };
    }

    // One that is newer than all rows came out after the table's date, and lives no shorter than any before it.
    private static ReleaseSupport OfUnlisted(Product product, string release, string name)
    {
        var rows = ReleaseRows.All.Where(row => row.Product == product.Key).ToArray();
        var newest = AsVersion(rows.MaxBy(row => row.Released)!.Release)!;
        var isNewer = AsVersion(release) is { } version && version > newest && version.Major <= newest.Major + MostMajorsAhead;
        var shortestDays = rows.Min(row => row.LastDay?.DayNumber - row.Released.DayNumber);
        if (!isNewer || shortestDays is null)
        {
            return new(name, ReleaseTerm.Unknown);
        }

        return new(name, ReleaseTerm.NoDateYet) { TrustedUntil = AsOf.AddDays(shortestDays.Value), IsNewerThanTable = true };
    }

    private static Version? AsVersion(string release) =>
        Version.TryParse(release.Contains('.') ? release : $"{release}.0", out var version) ? version : null;

    /// <summary>The first numbers of a version: two of <c>3.21.4</c> are <c>3.21</c>. Empty when it begins with none.</summary>
    private static string NumbersOf(string? version, int count)
    {
        var numbers = string.Concat((version ?? "").Take(LongestName).TakeWhile(letter => char.IsAsciiDigit(letter) || letter is '.'));
        return string.Join('.', numbers.Split('.').Take(count));
    }

    private const int LongestName = 60;

    // A number further ahead is of another product, or a mistake.
    private const int MostMajorsAhead = 3;

    private static readonly Dictionary<(string Product, string Release), ReleaseRow> Rows =
        ReleaseRows.All.ToDictionary(row => (row.Product, row.Release));

    private static readonly Product ProxmoxVe = new("proxmox-ve", "Proxmox VE", Numbers: 1);
    private static readonly Product BackupServer = new("proxmox-backup-server", "Proxmox Backup Server", Numbers: 1);
    private static readonly Product CentOsStream = new("centos-stream", "CentOS Stream", Numbers: 1);

    // By the ID of os-release.
    private static readonly Dictionary<string, Product> Products = new(StringComparer.Ordinal)
    {
        ["debian"] = new("debian", "Debian", Numbers: 1),
        ["ubuntu"] = new("ubuntu", "Ubuntu", Numbers: 2),
        ["alpine"] = new("alpine-linux", "Alpine", Numbers: 2),
        ["rhel"] = new("rhel", "RHEL", Numbers: 1),
        ["rocky"] = new("rocky-linux", "Rocky Linux", Numbers: 1),
        ["almalinux"] = new("almalinux", "AlmaLinux", Numbers: 1),
        ["ol"] = new("oracle-linux", "Oracle Linux", Numbers: 1),
        ["centos"] = new("centos", "CentOS", Numbers: 1),
        ["amzn"] = new("amazon-linux", "Amazon Linux", Numbers: 2),
        ["fedora"] = new("fedora", "Fedora", Numbers: 1),
        ["opensuse-leap"] = new("opensuse", "openSUSE Leap", Numbers: 2),
        ["opensuse"] = new("opensuse", "openSUSE", Numbers: 2),
        ["sles"] = new("sles", "SLES", Numbers: 2),
        ["devuan"] = new("devuan", "Devuan", Numbers: 1),
        ["linuxmint"] = new("linuxmint", "Linux Mint", Numbers: 2),
        ["nixos"] = new("nixos", "NixOS", Numbers: 2),
    };

    /// <param name="Key">Its name in the table.</param>
    /// <param name="Name">Its name for a person.</param>
    /// <param name="Numbers">How many numbers of a version name the release.</param>
    private sealed record Product(string Key, string Name, int Numbers);
}

/// <summary>A row of the table. Its last day is null while the makers have named none.</summary>
internal sealed record ReleaseRow(string Product, string Release, DateOnly Released, DateOnly? LastDay);
