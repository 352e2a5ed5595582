using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>A host of Debian 12 says why no fix of Proxmox VE can arrive.</summary>
public sealed class RepositoryGapTests : IDisposable
{
    private const string Free = "deb http://download.proxmox.com/debian/pve";
    private const string Paid = "deb https://enterprise.proxmox.com/debian/pve bookworm pve-enterprise\n";

    private readonly LabHost host = new();

    public RepositoryGapTests() => host.WriteFacts();

    public void Dispose() => host.Dispose();

    /// <summary><see cref="ScriptRuleTests"/> has the script answer these too.</summary>
    public static TheoryData<string, string, string?> Repositories => new()
    {
        { $"{Free} bookworm pve-no-subscription", "notfound", null },
        { $"{Paid}{Free} bookworm pve-no-subscription", "notfound", null },
        { $"{Free} bullseye pve-no-subscription\n{Free} bookworm pvetest", "notfound", null },
        { "deb http://mirror.example.org/debian/pve approved main", "notfound", null },
        { Paid, "active", null },
        { Paid, "notfound", "no-proxmox-repository" },
        { Paid, "expired", "no-proxmox-repository" },
        { $"# {Paid}", "active", "no-proxmox-repository" },
        { $"{Free} bookworm pve-no-subscripton", "notfound", "no-proxmox-repository" },
        { "deb http://download.proxmox.com/debian/ceph-squid bookworm no-subscription", "notfound", "no-proxmox-repository" },
        { $"{Free} bullseye pve-no-subscription", "notfound", "wrong-proxmox-release" },
        { $"{Paid}{Free} trixie pve-no-subscription", "notfound", "wrong-proxmox-release" },
        { "deb http://mirror.example.org/pve bullseye pve-no-subscription", "notfound", "wrong-proxmox-release" },
    };

    [Theory]
    [MemberData(nameof(Repositories))]
    public void A_repository_must_answer_and_be_of_the_installed_release(string sources, string subscription, string? code)
    {
        File.Delete(host.Host.At("/etc/apt/sources.list.d/proxmox.sources"));
        host.Write("etc/apt/sources.list.d/pve.list", sources);

        Assert.Equal(code, new PackageRepositories(host.Host).Gaps(subscription)?.Single().Code);
    }

    /// <summary><see cref="ScriptRuleTests"/> has the script answer these too.</summary>
    public static TheoryData<string, string, string?> CephRepositories => new()
    {
        { "ceph-common", "", null },
        { "ceph-osd", "", "no-proxmox-repository" },
        { "ceph-osd", "http://ceph1.example.org/debian bookworm main", "no-proxmox-repository" },
        { "ceph-mon", "https://enterprise.proxmox.com/debian/ceph-reef bookworm enterprise", "no-proxmox-repository" },
        { "ceph-mds", "http://download.proxmox.com/debian/ceph-reef bullseye no-subscription", "wrong-proxmox-release" },
        { "ceph-osd", "http://download.proxmox.com/debian/ceph-quincy bookworm no-subscription", "wrong-proxmox-release" },
        { "ceph-osd", "http://download.proxmox.com/debian/ceph-reef bookworm no-subscription", null },
        { "ceph-osd", "https://download.ceph.com/debian-reef bookworm main", null },
        { "ceph-osd", "file:///mnt/mirror/storage bookworm enterprise", null },
    };

    [Theory]
    [MemberData(nameof(CephRepositories))]
    public void Daemons_of_Ceph_need_the_repository_of_their_release(string package, string source, string? code)
    {
        File.Delete(host.Host.At("/etc/apt/sources.list.d/proxmox.sources"));
        host.Write("etc/apt/sources.list.d/pve.list", $"{Free} bookworm pve-no-subscription\ndeb {source}\n");
        host.Write(
            "var/lib/dpkg/status",
            HostFiles.Package("proxmox-ve") + $"Package: {package}\nStatus: install ok installed\nVersion: 18.2.7-pve1\n");

        Assert.Equal(code, new PackageRepositories(host.Host).Gaps("notfound")?.Single().Code);
    }

    [Theory]
    [InlineData("ceph-osd", "http://download.proxmox.com/debian/ceph-reef bookworm no-subscription", null, 18)]
    [InlineData("ceph-osd", "http://download.proxmox.com/debian/ceph-squid bookworm no-subscription", null, 19)]
    [InlineData("ceph-osd", "https://enterprise.proxmox.com/debian/ceph-squid bookworm enterprise", null, 18)] // it does not answer
    [InlineData("ceph-osd", "file:///mnt/mirror/storage bookworm enterprise", 19, 19)]
    [InlineData("ceph-common", "http://download.proxmox.com/debian/ceph-squid bookworm no-subscription", null, null)]
    public void The_release_of_Ceph_is_the_newest_that_the_host_would_get(string package, string source, int? pending, int? release)
    {
        host.Write("etc/apt/sources.list.d/ceph.list", $"deb {source}\n");
        host.Write("var/lib/dpkg/status", $"Package: {package}\nStatus: install ok installed\nVersion: 18.2.7-pve1\n");

        Assert.Equal(release, new PackageRepositories(host.Host).CephRelease("notfound", pending));
    }

    [Fact]
    public void Sources_that_cannot_be_read_are_not_in_order()
    {
        Directory.Delete(host.Host.At("/etc/apt"), recursive: true);

        Assert.Equal("sources-unreadable", new PackageRepositories(host.Host).Gaps("active")?.Single().Code);
    }

    [Fact]
    public async Task The_next_inventory_says_that_the_metapackage_is_gone()
    {
        var facts = new PveHostFacts(host.Host, new PveCalls(host.Host), new SettableClock());
        Assert.Null(await Gap());

        host.Write("var/lib/dpkg/status", HostFiles.Package("proxmox-ve", "install ok unpacked"));
        Assert.Null(await Gap());

        host.Write("var/lib/dpkg/status", HostFiles.Package("proxmox-ve", "deinstall ok config-files") + HostFiles.Package("pve-manager"));
        Assert.Equal("proxmox-ve-missing", await Gap());

        async Task<string?> Gap() => (await facts.Read(NodeName.Parse("pve1"), [], default)).RepositoryGaps?.Single().Code;
    }
}
