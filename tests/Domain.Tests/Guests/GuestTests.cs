using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Guests;

public sealed class GuestTests
{
    [Theory]
    [InlineData("debian", "", "debian", PlatformFamily.Debian)]
    [InlineData("ubuntu", "debian", "ubuntu", PlatformFamily.Debian)]
    [InlineData("rocky", "rhel centos fedora", "centos", PlatformFamily.Rhel)]
    [InlineData("neon", "ubuntu debian", "unmanaged", PlatformFamily.Debian)] // unknown, but like a known one
    [InlineData("alpine", "", "debian", PlatformFamily.Alpine)] // converted in place: what is inside counts
    [InlineData("nixos", "", "nixos", PlatformFamily.Unknown)]
    [InlineData("openEuler", "", "openeuler", PlatformFamily.Rhel)] // with a capital, as its own file has it
    [InlineData("ol", "fedora", "centos", PlatformFamily.Rhel)]
    [InlineData("amzn", "", "unmanaged", PlatformFamily.Rhel)]
    [InlineData("cachyos", "", "unmanaged", PlatformFamily.Arch)]
    [InlineData("opencloudos", "", "unmanaged", PlatformFamily.Rhel)]
    [InlineData(null, "", "openeuler", PlatformFamily.Rhel)]
    [InlineData("opensuse-microos", "suse opensuse opensuse-tumbleweed microos", "opensuse", PlatformFamily.Unknown)] // one image, whatever it is made of
    [InlineData("steamos", "arch", "archlinux", PlatformFamily.Unknown)]
    [InlineData(null, "", "archlinux", PlatformFamily.Arch)] // not read yet: the hint has to do
    [InlineData(null, "", "unmanaged", PlatformFamily.Unknown)]
    [InlineData(null, "", null, PlatformFamily.Unknown)]
    public void The_family_is_what_os_release_says_before_what_the_configuration_says(string? id, string like, string? osType, PlatformFamily family) =>
        Assert.Equal(family, PlatformFamilies.Of(id is null ? null : new(id, like.Split(' ', StringSplitOptions.RemoveEmptyEntries), null, null), osType));

    [Fact]
    public void A_container_is_patched_by_its_nodes_agent_with_its_familys_script() =>
        Assert.Equal(new PatchRoute(Pve1, new(100), "web-01", PlatformFamily.Debian) { OsId = "debian", OsVersion = "12", Target = "c0123456789abcdef-lxc-100" }, Route(Container()).Value);

    [Theory]
    [InlineData("opensuse-leap-micro", "suse opensuse", "openSUSE Leap Micro 6.1", false, "transactional-update")]
    [InlineData("fedora", "", "Fedora Linux 42.20250410.0 (Silverblue)", false, "rpm-ostree")] // as an agent says it that knows no more
    [InlineData("centos", "rhel fedora", "CentOS Stream 10 (Coughlan)", true, "bootc upgrade")]
    public void A_system_that_is_one_image_is_left_alone_and_what_updates_it_is_named(string id, string like, string name, bool ostree, string tool)
    {
        var route = Route(Container() with { OsType = null, Os = new(id, like.Split(' ', StringSplitOptions.RemoveEmptyEntries), null, name) { Ostree = ostree } }).Value!;
        var refusal = PatchRoutes.NoScript(route);
        Assert.Equal((null, "image-based"), (Packages.ScriptOf(route.Family), refusal.Code));
        Assert.Contains(tool, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_refusal_of_an_unknown_distribution_names_the_call_that_is_all_it_takes()
    {
        const string Cure = "PATCH /api/agents/c0123456789abcdef-lxc-100 {\"platform_family\": \"rhel\"}";
        Assert.Contains(Cure, PatchRoutes.NoScript(Route(Container() with { OsType = "unmanaged", Os = new("odd", [], null, "Odd") }).Value!).Message, StringComparison.Ordinal);
        Assert.Contains(Cure, Route(Container() with { OsType = "unmanaged", Os = null }).Refusal!.Message, StringComparison.Ordinal);
    }

    [Fact] // whether an administrator has added a script for it is asked later
    public void A_container_of_a_distribution_of_no_family_goes_on_under_its_own_id() =>
        Assert.Equal((PlatformFamily.Unknown, null, "gentoo"), Route(Container() with { OsType = "gentoo", Os = new("gentoo", [], null, "Gentoo") }).Value is { } route ? (route.Family, Packages.ScriptOf(route.Family), route.OsId) : default);

    [Theory]
    [InlineData("vm", "requires-agent")]
    [InlineData("template", "template")]
    [InlineData("unmanaged", "unknown-family")]
    [InlineData("deleted", "deleted")]
    public void What_cannot_be_patched_says_why(string which, string code)
    {
        var outcome = which switch
        {
            "vm" => Route(Container() with { Type = GuestType.Qemu }),
            "template" => Route(Container() with { Template = true }),
            "unmanaged" => Route(Container() with { Os = null, OsType = "unmanaged" }),
            "deleted" => Route(View(Lab((Pve1, Taken(Pve1, Inventory(Container()).Placing((Pve1, 100)), Inventory().Placing()))))),
            _ => throw new ArgumentOutOfRangeException(nameof(which)),
        };
        Assert.Equal(code, outcome.Refusal?.Code);
    }

    [Fact]
    public void A_VM_that_is_not_patched_from_outside_says_the_two_ways()
    {
        var why = Route(Container() with { Type = GuestType.Qemu }).Refusal!.Message;
        Assert.EndsWith("Install the agent in it, or allow its QEMU guest agent in the guest settings.", why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_guest_that_migrates_has_another_parent_and_is_the_same_guest()
    {
        var moved = View(Lab((Pve1, Taken(Pve1, Inventory(Container()))), (Pve2, Taken(Pve2, Noon.AddSeconds(1), Inventory(Container())))));
        Assert.Empty(moved.Nodes[0].Guests!);
        Assert.Equal(Pve2, Route(moved).Value?.Node);
    }

    [Fact]
    public void A_persons_word_on_the_family_stands_above_the_files()
    {
        var said = Lab((Pve1, Taken(Pve1, Inventory(Container() with { Os = new("arch", [], null, null) })))).Annotate(new(100), new(new(PlatformFamily.Debian), null, null, null)).Value!;
        Assert.Equal("apt-update.sh", Packages.ScriptOf(Route(View(said)).Value!.Family));
    }

    private static Outcome<PatchRoute> Route(GuestSeen seen) => Route(View(Lab((Pve1, Taken(Pve1, Inventory(seen))))));

    private static Outcome<PatchRoute> Route(ClusterView cluster)
    {
        var node = Assert.Single(cluster.Nodes, node => node.Guests is { Count: > 0 });
        return GuestMachine.Route(node.Name, Assert.Single(node.Guests!));
    }
}
