namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>
/// Judges the kernel of Proxmox that runs, by its changelog and by the kernel of Ubuntu that it is built on. Both can show that it is not
/// affected. Neither can show that it is: Proxmox adds fixes before Ubuntu does, and names few of them.
/// </summary>
internal sealed class ProxmoxKernel
{
    // The kernels with which Ubuntu's LTS releases came out. The series between two of them are the earlier release's linux-hwe-SERIES.
    // Interim releases are not asked: their records are removed when they end, while Proxmox goes on.
    private static readonly (string Series, string Release)[] LtsKernels =
        [("5.15", "ubuntu/22.04"), ("6.8", "ubuntu/24.04"), ("7.0", "ubuntu/26.04")];

    private static readonly IComparer<string> Order = VersionOrder.Of(Guests.PlatformFamily.Debian);

    private readonly InstalledPackage kernel;
    private readonly MachineFindings machine;
    private readonly string series;
    private readonly ChangelogEntry[] changelog;

    private ProxmoxKernel(InstalledPackage kernel, MachineFindings machine)
    {
        this.kernel = kernel;
        this.machine = machine;
        series = Kernels.SeriesIn(kernel.Version);
        changelog = [.. Entries.Where(entry => entry.Source == kernel.Source).OrderBy(entry => entry.Version, Order)];
    }

    private IReadOnlyList<ChangelogEntry> Entries => machine.Code!.Current.Changelogs;

    private IEnumerable<ChangelogEntry> Rebases => changelog.Where(entry => entry.UbuntuBase is { } tag && IsOfSeries(tag));

    // The last entry up to the kernel that names Ubuntu's version. Later ones only add to that.
    private ChangelogEntry? Rebase => Rebases.LastOrDefault(entry => IsAtMost(entry.Version, kernel.Version));

    /// <summary>Finds that of a machine; null when it runs another kernel, or none.</summary>
    public static ProxmoxKernel? Of(MachineFindings machine) =>
        machine.Code?.Kernel is { Origin: PackageOrigin.Proxmox } kernel ? new(kernel, machine) : null;

    /// <summary>Names the advisories that an answer needs: Ubuntu's for this series, and those of Debian's own kernel.</summary>
    public IEnumerable<(string Release, string Source)> Needs()
    {
        if (UbuntuPackage() is { } package)
        {
            yield return package;
        }

        if (machine.Cover?.Key is { } release)
        {
            yield return (release, "linux");
        }
    }

    /// <summary>Says why the kernel does not have a vulnerability, in whole sentences; null when nothing shows that.</summary>
    public string? WhyNotAffected(CveQuery query, AdvisoryData data)
    {
        // A first fix may have been incomplete. Then the last one counts, whatever Ubuntu says.
        if (changelog.LastOrDefault(entry => entry.Cves.Contains(query.Cve)) is { } named)
        {
            var isIn = IsAtMost(named.Version, kernel.Version);
            return isIn ? $"Proxmox has fixed it in the kernel {named.Version}, and {kernel.Kernel} runs." : null;
        }

        if (Rebase is not { UbuntuBase: { } tag } rebase || UbuntuAdvisories(data) is not { } all)
        {
            return null;
        }

        var builtOn = $"The kernel {kernel.Kernel} is built on Ubuntu's {tag}.";
        Advisory[] own = [.. all.Where(advisory => advisory.Cve == query.Cve)];
        if (own is not [])
        {
            return FixOf(own) is { } fix && IsAtMost(fix, tag) ? $"{builtOn} Ubuntu has fixed it in {fix}." : null;
        }

        // Ubuntu's records leave out a kernel that is not affected. That says nothing of the builds before its release, which come before
        // its first fix. Nor does it of newer code of Linux, which Proxmox sometimes takes before Ubuntu does.
        var isReleased = all.Any(advisory => advisory.Fixed is { } version && IsOfSeries(version) && IsAtMost(version, tag));
        var isAhead = UpstreamOf(rebase.Version) != UpstreamOf(kernel.Version);
        return query.IsOfUbuntuKernels && isReleased && !isAhead ? $"{builtOn} Ubuntu's kernel {series} does not have it." : null;
    }

    /// <summary>Says what a person needs to judge a vulnerability of which that is not known, in whole sentences.</summary>
    public string Facts(CveQuery query, AdvisoryData data)
    {
        var builtOn = Rebase is { } rebase ? $", built on Ubuntu's {rebase.UbuntuBase}" : null;
        var ubuntu = UbuntuAdvisories(data)?.Where(advisory => advisory.Cve == query.Cve).ToArray();
        var debian = data.Of(machine.Cover!.Key!, "linux")?.Where(advisory => advisory.Cve == query.Cve).ToArray();
        var elsewhere = Entries.Where(entry => Kernels.IsOfProxmox(entry.Source) && entry.Cves.Contains(query.Cve))
            .Select(entry => entry.Version).Distinct().Order(Order).Take(3).ToArray();
        string?[] sentences =
        [
            $"It may be in the kernel {kernel.Kernel}. That is Linux {UpstreamOf(kernel.Version)}{builtOn}.",
            StateIn($"Ubuntu's kernel {series}", ubuntu),
            StateIn($"The kernel of {machine.Cover.Name}", debian),
            elsewhere is [] ? null : $"Proxmox names a fix in {string.Join(" and ", elsewhere)}.",
            changelog is [] ? "The changelog of this kernel was not read." : "Proxmox does not name all its fixes.",
            Cure(ubuntu),
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    private static bool IsAtMost(string version, string other) => Order.Compare(version, other) <= 0;

    private static string UpstreamOf(string version) => version.Split('-')[0];

    // Null while one of them has no fix.
    private static string? FixOf(Advisory[] advisories) =>
        advisories.Any(advisory => advisory.Fixed is null) ? null : advisories.Select(advisory => advisory.Fixed!).Max(Order);

    private static string? StateIn(string whose, Advisory[]? advisories)
    {
        if (advisories is null or [])
        {
            return null;
        }

        return FixOf(advisories) is { } fix ? $"{whose} has the fix from {fix} on." : $"{whose} has no fix.";
    }

    private string? Cure(Advisory[]? ubuntu)
    {
        if (ubuntu is null)
        {
            return Rebase is null ? null : "Ubuntu's advisories can often answer this. To get them: nannyctl advisories download ubuntu";
        }

        if (FixOf(ubuntu) is not { } fix)
        {
            return null;
        }

        var update = Rebases.FirstOrDefault(entry => !IsAtMost(entry.Version, kernel.Version) && IsAtMost(fix, entry.UbuntuBase!));
        return update is null ? null : $"The kernel {update.Version} has Ubuntu's fix. Install all updates, and start the new kernel.";
    }

    private bool IsOfSeries(string version) => Kernels.SeriesIn(version) == series;

    // Null when they have not been downloaded or imported.
    private IReadOnlyList<Advisory>? UbuntuAdvisories(AdvisoryData data) =>
        UbuntuPackage() is { } package ? data.Of(package.Release, package.Source) : [];

    private (string Release, string Source)? UbuntuPackage()
    {
        var index = Array.FindLastIndex(LtsKernels, lts => IsAtMost(lts.Series, series));
        if (index < 0)
        {
            return null;
        }

        var (own, release) = LtsKernels[index];
        return (release, own == series ? "linux" : $"linux-hwe-{series}");
    }
}
