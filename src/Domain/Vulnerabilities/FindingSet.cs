using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The vulnerabilities of one source package that have the same state. All machines that have these share the object.</summary>
internal sealed class FindingSet
{
    private readonly Dictionary<string, Finding> byCve;

    /// <summary>Takes at least one vulnerability, and each number once.</summary>
    public FindingSet(IEnumerable<Finding> findings)
    {
        Holes = [.. findings.OrderByDescending(finding => finding.ExploitedSince)
            .ThenByDescending(finding => finding.Cve, StringComparer.Ordinal)];
        byCve = Holes.ToDictionary(finding => finding.Cve);
        Notable = [.. Holes.Where(finding => finding is not { State: FindingState.NoFix, ExploitedSince: null, Accepted: null })];
        QuietNumbers = [.. Holes.Except(Notable).Select(finding => finding.Cve)];
        var lines = Notable.Select(finding => $"{finding.Cve} {finding.Source} {finding.Installed} {finding.Fixed} {finding.State} "
            + $"{finding.ExploitedSince?.DayNumber} {finding.Accepted?.Id} {finding.Accepted?.Until.UtcTicks}");
        Mark = Notable is [] ? 0 : BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
    }

    /// <summary>All of them, exploited ones first.</summary>
    public Finding[] Holes { get; }

    /// <summary>Those that have a fix, are exploited or are accepted.</summary>
    public Finding[] Notable { get; }

    /// <summary>A hash of those.</summary>
    public ulong Mark { get; }

    /// <summary>The numbers of the others.</summary>
    public string[] QuietNumbers { get; }

    /// <summary>The vulnerability with a number; null when there is none.</summary>
    public Finding? Find(string cve) => byCve.GetValueOrDefault(cve);
}

/// <summary>One source package on a machine. Its vulnerabilities follow from this and its advisories alone.</summary>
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

    /// <summary>True when the machine gets the fixes of Ubuntu Pro for it.</summary>
    public bool HasSubscription { get; init; }

    /// <summary>The earlier release that it is from, such as <c>Debian 12</c>; null for the machine's own.</summary>
    public string? LeftOverFrom { get; init; }

    /// <summary>Finds its vulnerabilities, in a set for each state.</summary>
    public FindingSet[] Match(IEnumerable<Advisory> advisories, IComparer<string> order, IReadOnlyDictionary<string, DateOnly> exploited)
    {
        var findings = new Dictionary<string, Finding>();
        var packages = Packages.Split(' ');
        var cure = LeftOverFrom is null ? null : $"It is from {LeftOverFrom} and gets no updates. Remove or replace it.";
        foreach (var published in advisories)
        {
            var advisory = WithPaidFix(published, order);
            if (StateOf(advisory, order) is not { } state)
            {
                continue;
            }

            var version = IsKernel || state is FindingState.OldCode ? Running : Installed;
            var finding = new Finding(advisory.Cve, Source, packages, version, advisory.Fixed, state)
            {
                Severity = advisory.Severity,
                Note = cure ?? advisory.Note,
                PaidFix = advisory.Fixed is null && LeftOverFrom is null ? advisory.PaidFix : null,
                LeftOverFrom = LeftOverFrom,
                InKernel = IsKernel,
                IsOfProxmox = IsOfProxmox,
                ExploitedSince = exploited.TryGetValue(advisory.Cve, out var since) ? since : null,
            };

            // A first fix may have been incomplete. Then the last one counts, and no fix is later than any.
            if (!findings.TryGetValue(advisory.Cve, out var known) || IsLater(finding.Fixed, known.Fixed, order))
            {
                findings[advisory.Cve] = finding;
            }
        }

        return [.. findings.Values.GroupBy(finding => finding.State).Select(alike => new FindingSet(alike))];
    }

    private static bool IsLater(string? fix, string? other, IComparer<string> order) =>
        other is not null && (fix is null || order.Compare(fix, other) > 0);

    private static bool Has(string version, Advisory advisory, IComparer<string> order) =>
        ((advisory.Fixed ?? advisory.PaidFix) is not { } fix || order.Compare(version, fix) < 0)
        && (advisory.Introduced is null || order.Compare(version, advisory.Introduced) >= 0);

    // A fix of Ubuntu Pro is one like any other where the machine can get it, or has it.
    private Advisory WithPaidFix(Advisory advisory, IComparer<string> order)
    {
        if (advisory is not { Fixed: null, PaidFix: { } paid })
        {
            return advisory;
        }

        return HasSubscription || order.Compare(Installed, paid) >= 0 ? advisory with { Fixed = paid, Note = null } : advisory;
    }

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

        if (LeftOverFrom is not null)
        {
            return FindingState.LeftOver;
        }

        return IsHeld ? FindingState.Held : FindingState.Fixable;
    }
}
