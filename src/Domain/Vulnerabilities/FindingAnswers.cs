using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>A machine in an answer.</summary>
/// <param name="AgentId">Its id in the API.</param>
/// <param name="Name">Its name.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="IsHost">True for a Proxmox VE host.</param>
public sealed record MachineName(string AgentId, string Name, ClusterId Cluster, bool IsHost)
{
    /// <summary>In a search for a vulnerability of the kernel: the containers that share this host's answer.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Containers { get; init; }
}

/// <summary>Which vulnerabilities are asked for.</summary>
public sealed record HoleQuery
{
    /// <summary>The machines, by their ids; null for all.</summary>
    public IReadOnlyList<string>? AgentIds { get; init; }

    /// <summary>Whether vulnerabilities without a fix are wanted too. Exploited ones always are.</summary>
    public bool WithoutFix { get; init; }
}

/// <summary>The open vulnerabilities of one machine: exploited ones first, then by state.</summary>
/// <param name="Machine">The machine.</param>
/// <param name="Counts">Their sums, also of those that were not asked for.</param>
/// <param name="Holes">The vulnerabilities.</param>
public sealed record MachineHoleList(MachineName Machine, FindingCounts Counts, IReadOnlyList<Finding> Holes)
{
    /// <summary>The names of the packages that no feed speaks for; empty unless vulnerabilities without a fix were asked for.</summary>
    public IReadOnlyList<string> NotCovered { get; init; } = [];

    /// <summary>Its package manager.</summary>
    public Guests.PlatformFamily Family { get; init; }
}

/// <summary>The open vulnerabilities of all machines of a cluster.</summary>
/// <param name="Groups">The vulnerabilities, each group with the machines that have exactly these.</param>
/// <param name="Unknown">The machines whose vulnerabilities may not be all, each with the reason.</param>
/// <param name="Machines">How many machines there are, with those.</param>
public sealed record ClusterHoles(IReadOnlyList<FindingGroup> Groups, IReadOnlyList<UnknownMachine> Unknown, int Machines)
{
    /// <summary>The vulnerabilities without a fix that are neither exploited nor accepted. They are in no group.</summary>
    public IReadOnlyList<UnfixedSource> Unfixed { get; init; } = [];

    /// <summary>How many machines have packages that no feed speaks for.</summary>
    public int PartlyCovered { get; init; }

    /// <summary>The software that runs and gets no more updates, except where that is accepted.</summary>
    public IReadOnlyList<UnmaintainedOnMachine> Unmaintained { get; init => field = value ?? field; } = [];
}

/// <summary>Holes of one source package that some machines have alike.</summary>
/// <param name="Release">The release, such as <c>Debian 12</c>.</param>
/// <param name="Family">Its package manager.</param>
/// <param name="Holes">The vulnerabilities, at least one. All have the same source package, packages, installed version and state.</param>
/// <param name="Machines">The machines.</param>
public sealed record FindingGroup(
    string Release, Guests.PlatformFamily Family, IReadOnlyList<Finding> Holes, IReadOnlyList<MachineName> Machines);

/// <summary>The vulnerabilities without a fix in one source package.</summary>
/// <param name="Release">The release, such as <c>Debian 12</c>.</param>
/// <param name="Source">The source package.</param>
/// <param name="Cves">Their numbers.</param>
/// <param name="Machines">How many machines have any of them.</param>
public sealed record UnfixedSource(string Release, string Source, IReadOnlyList<string> Cves, int Machines);

/// <summary>A machine whose vulnerabilities are not known.</summary>
/// <param name="Machine">The machine.</param>
/// <param name="Reason">Why, in whole sentences with the cure.</param>
public sealed record UnknownMachine(MachineName Machine, string Reason);

/// <summary>A search for one number.</summary>
/// <param name="Cve">The number, in upper case.</param>
/// <param name="Sources">The source packages that the feeds say it is about; null when no distribution's feed knows the number.</param>
public sealed record CveQuery(string Cve, IReadOnlyList<string>? Sources)
{
    /// <summary>The releases of the feeds that know the number; null when that is not known.</summary>
    public IReadOnlyList<string>? Releases { get; init; }

    /// <summary>True when Ubuntu has the number for any of its kernels. One that it leaves out is not affected then.</summary>
    public bool IsOfUbuntuKernels { get; init; }

    /// <summary>Its advisories that Debian rates unimportant; null for none.</summary>
    public IReadOnlyList<AdvisoryEntry>? Unimportant { get; init; }

    /// <summary>The revision of the book that all this is from. An answer from an older one would miss the newest findings.</summary>
    public long Revision { get; init; }
}

/// <summary>How the machines of a cluster stand with one number.</summary>
/// <param name="Answers">Those that are affected, or of which that is not known.</param>
/// <param name="NotAffected">How many others there are.</param>
public sealed record CveAnswers(IReadOnlyList<CveAnswer> Answers, int NotAffected)
{
    /// <summary>Those of the others for which there is a reason to tell.</summary>
    public IReadOnlyList<CveAnswer> Explained { get; init => field = value ?? field; } = [];

    /// <summary>What was not compared on those others; null from a silo of an earlier release.</summary>
    public IReadOnlyList<UncomparedSoftware>? NotCompared { get; init; }
}

/// <summary>How some machines stand with one number, all alike.</summary>
/// <param name="State">The answer; that of the worst vulnerability.</param>
/// <param name="Holes">The vulnerability in each source package; empty unless it is open.</param>
/// <param name="Reason">Why it is unknown, not covered or not affected, in whole sentences; else null.</param>
/// <param name="Machines">The machines.</param>
public sealed record CveAnswer(FindingState State, IReadOnlyList<Finding> Holes, string? Reason, IReadOnlyList<MachineName> Machines);

/// <summary>A search for installed packages.</summary>
/// <param name="Name">The name of a package or source package, in which <c>*</c> stands for anything; null for all of one machine.</param>
public sealed record PackageQuery(string? Name)
{
    /// <summary>Only versions below this one; null for all. Without an epoch, epochs are not compared.</summary>
    public string? Below { get; init; }

    /// <summary>The machines, by their ids; null for all.</summary>
    public IReadOnlyList<string>? AgentIds { get; init; }
}

/// <summary>What a search for installed packages has found in a cluster.</summary>
/// <param name="Found">Each package in each version, with the machines that have it.</param>
/// <param name="Unknown">The machines whose packages are not known now. What they had last is among the found.</param>
public sealed record PackageAnswers(IReadOnlyList<PackageAnswer> Found, IReadOnlyList<UnknownMachine> Unknown)
{
    /// <summary>How many more pairs of a package and a machine there are than one answer holds.</summary>
    public int LeftOut { get; init; }
}

/// <summary>One package in one version.</summary>
/// <param name="Package">The package.</param>
/// <param name="Machines">The machines that have it.</param>
public sealed record PackageAnswer(InstalledPackage Package, IReadOnlyList<MachineName> Machines);
