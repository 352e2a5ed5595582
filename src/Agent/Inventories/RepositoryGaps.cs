using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Decides why no fix of Proxmox VE or Ceph can arrive on a host. The patch script finds the same codes.</summary>
internal static class RepositoryGaps
{
    /// <summary>The gaps of a host; none when fixes can arrive.</summary>
    /// <param name="sources">Its enabled sources; null when they can't be read.</param>
    /// <param name="codename">Its Debian release; null when it is not known.</param>
    /// <param name="subscription">The status of its subscription; null when it is not known.</param>
    /// <param name="packages">What it has installed; null when it is not known.</param>
    public static List<RepositoryGap> Of(
        IReadOnlyList<AptSource>? sources, string? codename, string? subscription, ProxmoxPackages? packages)
    {
        var gaps = new List<RepositoryGap>();
        if (sources is null)
        {
            gaps.Add(new(
                "sources-unreadable", "The sources of apt can't be read, so it is not known whether fixes arrive. Check /etc/apt."));
        }
        else if (OfSources(sources, codename, subscription) is { } gap)
        {
            gaps.Add(gap);
        }

        if (sources is not null && packages?.Ceph is { } ceph && OfCeph(sources, codename, subscription, ceph) is { } ofCeph)
        {
            gaps.Add(ofCeph);
        }

        if (packages is { HasMetapackage: false })
        {
            gaps.Add(new(
                "proxmox-ve-missing",
                "The package proxmox-ve is not installed, so new kernels and new parts of Proxmox VE may not arrive. "
                + "Install it: apt-get install proxmox-ve"));
        }

        return gaps;
    }

    /// <summary>The newest release of Ceph that a usable source names in its address; null when none names one.</summary>
    public static int? OfferedCeph(IReadOnlyList<AptSource> sources, string? codename, string? subscription) =>
        AnsweringForCeph(sources, subscription).Where(source => source.Suites.Any(suite => Fits(source, suite, codename))).Max(CephNumber);

    private static List<AptSource> AnsweringForCeph(IReadOnlyList<AptSource> sources, string? subscription) =>
        [.. sources.Where(source => IsOfCeph(source) && (!source.IsEnterprise || subscription is null or "active"))];

    private static RepositoryGap? OfSources(IReadOnlyList<AptSource> sources, string? codename, string? subscription)
    {
        var ofProxmox = sources.Where(IsOfProxmoxVe).ToList();
        var answering = ofProxmox.FindAll(source => !source.IsEnterprise || subscription is null or "active");
        if (answering.Exists(source => source.Suites.Any(suite => Fits(source, suite, codename))))
        {
            return null;
        }

        if (answering is [var first, ..])
        {
            var named = PlainText.Of(string.Join(' ', first.Suites), 40);
            return new(
                "wrong-proxmox-release",
                $"The repository of Proxmox VE is of another release ({named}), so no fix of Proxmox VE arrives. "
                + $"Write \"{codename}\" there.");
        }

        var cause = "No repository of Proxmox VE is enabled";
        if (ofProxmox.Count > 0)
        {
            cause = "The enterprise repository is the only one of Proxmox VE, and there is no valid subscription";
        }

        return new(
            "no-proxmox-repository",
            $"{cause}, so no fix of Proxmox VE arrives. "
            + "Under Updates, Repositories, add pve-no-subscription, or pve-enterprise with a subscription.");
    }

    private static RepositoryGap? OfCeph(IReadOnlyList<AptSource> sources, string? codename, string? subscription, int installed)
    {
        const string Cure =
            "Under Updates, Repositories, add that of the installed Ceph: No-Subscription, or Enterprise with a subscription.";
        var answering = AnsweringForCeph(sources, subscription);
        var fitting = answering.FindAll(source => source.Suites.Any(suite => Fits(source, suite, codename)));
        if (fitting.Exists(source => CephNumber(source) is not { } number || number >= installed))
        {
            return null;
        }

        if (fitting.Count > 0)
        {
            return new(
                "wrong-proxmox-release",
                $"The repository of Ceph is older than the installed Ceph {installed}, so no fix of Ceph arrives. {Cure}");
        }

        if (answering is [var first, ..])
        {
            var named = PlainText.Of(string.Join(' ', first.Suites), 40);
            return new(
                "wrong-proxmox-release",
                $"The repository of Ceph is of another release ({named}), so no fix of Ceph arrives. Write \"{codename}\" there.");
        }

        return new("no-proxmox-repository", $"No usable repository of Ceph is enabled, so no fix of Ceph arrives. {Cure}");
    }

    // The name of a mirror's machine says nothing: it may be one of the Ceph cluster.
    private static bool IsOfCeph(AptSource source)
    {
        var path = source.Uri.Split('/', 4) is [_, "", _, var rest] ? rest : source.Uri;
        var hasItsName = path.Contains("ceph", StringComparison.OrdinalIgnoreCase) || CephNumber(source) is not null
            || source.Uri.Contains(".ceph.com/", StringComparison.Ordinal);
        var hasItsComponent = Array.Exists(source.Components, component => component is "no-subscription" or "enterprise");
        return source.Suites.Length > 0 && !IsOfProxmoxVe(source) && (hasItsName || hasItsComponent);
    }

    // The release that its address names, as in "ceph-squid", "ceph_squid" and "debian-squid".
    private static int? CephNumber(AptSource source)
    {
        var address = source.Uri.Replace('_', '-');
        var index = Array.FindIndex(CephNames, name => address.Contains($"ceph-{name}", StringComparison.OrdinalIgnoreCase)
            || address.Contains($"debian-{name}", StringComparison.OrdinalIgnoreCase));
        return index < 0 ? null : Nautilus + index;
    }

    // A mirror may give its component any name. On Proxmox's own servers another name is a mistake, which apt only warns of.
    private static bool IsOfProxmoxVe(AptSource source) => source.Suites.Length > 0
        && (source.HasPveComponent || (!source.IsAtProxmox && source.Uri.TrimEnd('/').EndsWith("/debian/pve", StringComparison.Ordinal)));

    // The same holds for its suite.
    private static bool Fits(AptSource source, string suite, string? codename) =>
        codename is null || suite == codename || (!source.IsAtProxmox && !Codenames.Contains(suite));

    private const int Nautilus = 14;
    private static readonly string[] CephNames = ["nautilus", "octopus", "pacific", "quincy", "reef", "squid", "tentacle"];
    private static readonly string[] Codenames = ["jessie", "stretch", "buster", "bullseye", "bookworm", "trixie", "forky", "duke"];
}
