using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>All installed packages of a machine. Machines with the same packages share one list.</summary>
/// <param name="Id">The SHA-256 of its text, in lower case.</param>
/// <param name="System">The system that they are installed on.</param>
/// <param name="Packages">The packages.</param>
/// <param name="Fixes">The numbers that repositories and changelogs name for newer versions of them.</param>
public sealed record PackageList(string Id, PackageSystem System, IReadOnlyList<InstalledPackage> Packages, IReadOnlyList<NamedFix> Fixes)
{
    /// <summary>The entries of Proxmox's changelogs, up to the installed versions. Those of a kernel go on to a pending version.</summary>
    public IReadOnlyList<ChangelogEntry> Changelogs { get; init; } = [];

    /// <summary>The offers for the installed kernels that are not the distribution's. Empty when the list does not say.</summary>
    public IReadOnlyList<KernelOffer> KernelOffers { get; init; } = [];

    /// <summary>True when a package is installed in a version, or in a later one.</summary>
    public bool HasAtLeast(string name, string version) =>
        Packages.Any(package => package.Name == name && VersionOrder.Of(System.Family).Compare(package.Version, version) >= 0);
}

/// <summary>The system of a <see cref="PackageList"/>.</summary>
/// <param name="Family">Its package manager.</param>
/// <param name="Id"><c>ID</c> of its <c>os-release</c>.</param>
/// <param name="VersionId"><c>VERSION_ID</c>; null without one.</param>
/// <param name="Codename"><c>VERSION_CODENAME</c>; null without one.</param>
/// <param name="HasAdvisories">With dnf and zypper: true when the repositories have advisories, and they were read.</param>
public sealed record PackageSystem(PlatformFamily Family, string Id, string? VersionId, string? Codename, bool HasAdvisories);

/// <summary>One installed package.</summary>
/// <param name="Name">Its name, as checks and holds have it.</param>
/// <param name="Version">Its version, with the epoch.</param>
/// <param name="Source">Its source package.</param>
/// <param name="SourceVersion">The version of that.</param>
/// <param name="Origin">Whose it is.</param>
public sealed record InstalledPackage(string Name, string Version, string Source, string SourceVersion, PackageOrigin Origin)
{
    /// <summary>Its repository, as the package manager names it; null when none is known.</summary>
    public string? Repository { get; init; }

    /// <summary>Of a package with a kernel in it: what <c>uname -r</c> prints when that runs. Else null.</summary>
    public string? Kernel { get; init; }

    /// <summary>True when a person holds it on the machine itself, such as with <c>apt-mark hold</c>.</summary>
    public bool IsHeld { get; init; }

    /// <summary>True when the machine gets the fixes of Ubuntu Pro for it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasSubscription { get; init; }

    /// <summary>True for a build of the distribution that is not of the machine's release, and that no repository has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLeftOver { get; init; }

    /// <summary>Of a leftover: true when a service runs its program, or a service with a current program its library.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsInService { get; init; }
}

/// <summary>Whose a package is.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<PackageOrigin>))]
public enum PackageOrigin
{
    /// <summary>Another repository's, a backport, a leftover, installed from a file, or not known.</summary>
    [JsonStringEnumMemberName("other")]
    Other,

    /// <summary>The distribution's, for the machine's own release.</summary>
    [JsonStringEnumMemberName("distribution")]
    Distribution,

    /// <summary>Proxmox's.</summary>
    [JsonStringEnumMemberName("proxmox")]
    Proxmox,
}

/// <summary>A vulnerability that a repository's advisory or a changelog says is closed by a version.</summary>
/// <param name="Package">The name of an installed package. Of a kernel: any installed kernel package of that series.</param>
/// <param name="Version">A version of the package that closes it. A kernel's may be installed already.</param>
/// <param name="Cve">Its number.</param>
/// <param name="Severity">The distribution's word; null when it has none.</param>
public sealed record NamedFix(string Package, string Version, string Cve, string? Severity);

/// <summary>An entry of a changelog of Proxmox.</summary>
/// <param name="Source">The source package whose changelog has it. That of a kernel also has the entries of earlier series.</param>
/// <param name="Version">Its version.</param>
/// <param name="Day">Its date; null when that is not understood.</param>
/// <param name="UbuntuBase">The version of Ubuntu's kernel that it updates to, such as <c>6.8.0-60.63</c>; null when it names none.</param>
/// <param name="Cves">The numbers that it names.</param>
public sealed record ChangelogEntry(string Source, string Version, DateOnly? Day, string? UbuntuBase, IReadOnlyList<string> Cves);

/// <summary>A kernel that a machine's repositories offer.</summary>
/// <param name="Series">The series of an installed kernel, such as <c>6.8</c>.</param>
/// <param name="Version">A version of a package that is or brings that kernel or its update; null when they offer none.</param>
public sealed record KernelOffer(string Series, string? Version);
