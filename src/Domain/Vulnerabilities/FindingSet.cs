using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The holes of one source package that have the same state. All machines that have these share the object.</summary>
internal sealed class FindingSet
{
    private readonly Dictionary<string, Finding> byCve;

    /// <summary>Takes at least one hole, and each number once.</summary>
    public FindingSet(IEnumerable<Finding> holes)
    {
        Holes = [.. holes.OrderByDescending(hole => hole.ExploitedSince).ThenByDescending(hole => hole.Cve, StringComparer.Ordinal)];
        byCve = Holes.ToDictionary(hole => hole.Cve);
        Notable = [.. Holes.Where(hole => hole is not { State: FindingState.NoFix, ExploitedSince: null, Accepted: null })];
        var lines = Notable.Select(hole => $"{hole.Cve} {hole.Source} {hole.Installed} {hole.Fixed} {hole.State} "
            + $"{hole.ExploitedSince?.DayNumber} {hole.Accepted?.Id} {hole.Accepted?.Until.UtcTicks}");
        Mark = Notable is [] ? 0 : BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
    }

    /// <summary>All of them, exploited ones first.</summary>
    public Finding[] Holes { get; }

    /// <summary>Those that have a fix, are exploited or are accepted.</summary>
    public Finding[] Notable { get; }

    /// <summary>A hash of those.</summary>
    public ulong Mark { get; }

    /// <summary>The hole with a number; null when there is none.</summary>
    public Finding? Find(string cve) => byCve.GetValueOrDefault(cve);
}

/// <summary>One source package on a machine. Its holes follow from this and its advisories alone.</summary>
/// <param name="Source">Its name.</param>
/// <param name="Installed">Its version on the disk.</param>
/// <param name="Running">The version of the oldest code of it that may still run.</param>
/// <param name="Packages">The packages to name in an installation, with blanks between them.</param>
/// <param name="IsHeld">True when one of them is held on the machine.</param>
/// <param name="IsKernel">True for the kernel that runs.</param>
internal readonly record struct InstalledSourcePackage(
    string Source, string Installed, string Running, string Packages, bool IsHeld, bool IsKernel)
{
    /// <summary>True when its packages are Proxmox's own, and no kernel.</summary>
    public bool IsOfProxmox { get; init; }

    /// <summary>Finds its holes, in a set for each state.</summary>
    public FindingSet[] Match(IEnumerable<Advisory> advisories, IComparer<string> order, IReadOnlyDictionary<string, DateOnly> exploited)
    {
        var holes = new Dictionary<string, Finding>();
        var packages = Packages.Split(' ');
        foreach (var advisory in advisories)
        {
            if (StateOf(advisory, order) is not { } state)
            {
                continue;
            }

            var version = IsKernel || state is FindingState.OldCode ? Running : Installed;
            var hole = new Finding(advisory.Cve, Source, packages, version, advisory.Fixed, state)
            {
                Severity = advisory.Severity,
                Note = advisory.Note,
                InKernel = IsKernel,
                IsOfProxmox = IsOfProxmox,
                ExploitedSince = exploited.TryGetValue(advisory.Cve, out var since) ? since : null,
            };

            // A first fix may have been incomplete. Then the last one counts, and no fix is later than any.
            if (!holes.TryGetValue(advisory.Cve, out var known) || IsLater(hole.Fixed, known.Fixed, order))
            {
                holes[advisory.Cve] = hole;
            }
        }

        return [.. holes.Values.GroupBy(hole => hole.State).Select(alike => new FindingSet(alike))];
    }

    private static bool IsLater(string? fix, string? other, IComparer<string> order) =>
        other is not null && (fix is null || order.Compare(fix, other) > 0);

    private static bool Has(string version, Advisory advisory, IComparer<string> order) =>
        ((advisory.Fixed ?? advisory.PaidFix) is not { } fix || order.Compare(version, fix) < 0)
        && (advisory.Introduced is null || order.Compare(version, advisory.Introduced) >= 0);

    private FindingState? StateOf(Advisory advisory, IComparer<string> order)
    {
        var isInstalled = Has(Installed, advisory, order);
        var runs = Running == Installed ? isInstalled : Has(Running, advisory, order);
        if (!runs && (IsKernel || !isInstalled))
        {
            return null;
        }

        if (advisory.Fixed is null)
        {
            return FindingState.NoFix;
        }

        if (order.Compare(Installed, advisory.Fixed) >= 0)
        {
            return FindingState.OldCode;
        }

        return IsHeld ? FindingState.Held : FindingState.Fixable;
    }
}
