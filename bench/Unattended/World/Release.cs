namespace NannyOrleans.Bench.Unattended.World;

/// <summary>A new version of a source package, or of the shop's image.</summary>
/// <param name="Source">The source package.</param>
/// <param name="Number">Counts the versions of that source from 1. The version ends in <c>+yearNUMBER</c>.</param>
/// <param name="At">When it is published.</param>
internal sealed record Release(string Source, int Number, DateTimeOffset At)
{
    /// <summary>The source of the shop's image.</summary>
    public const string Image = "shop-image";

    /// <summary>The source of the hosts' kernel.</summary>
    public const string Kernel = "proxmox-kernel-6.17";

    public const string Manager = "pve-manager";

    public bool IsSecurity { get; init; }

    public bool IsExploited { get; init; }

    /// <summary>True when it breaks the service of its package. <c>repack.sh</c> says how.</summary>
    public bool IsBad { get; init; }

    /// <summary>True when it leaves the mirror again before the night.</summary>
    public bool IsWithdrawn { get; init; }

    /// <summary>The number of the hole that it closes.</summary>
    public string Cve => $"CVE-{At.Year}-{(At.DayOfYear * 1000) + (Source.Sum(letter => letter) % 1000)}";

    public override string ToString() => $"{Source} {Number}";
}

/// <summary>What happens to the homelab from outside.</summary>
internal enum EventKind
{
    Publish,
    Withdraw,
    MirrorDown,
    MirrorUp,
    JobBegins,
    JobEnds,
    OwnersBackup,
    NextDebian,
    Morning,
}

/// <summary>One event of the year, with the releases that it is about.</summary>
internal sealed record YearEvent(DateTimeOffset At, EventKind Kind, params IReadOnlyList<Release> Releases);
