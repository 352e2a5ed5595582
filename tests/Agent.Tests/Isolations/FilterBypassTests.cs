using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Isolations;

public sealed class FilterBypassTests
{
    [Theory]
    [InlineData("/lxc/101/ns/init.scope", "/init.scope", "/.lxc", "/lxc/101/ns/.lxc")]
    [InlineData("/lxc/101/ns/init.scope", "/other.scope", "/.lxc", null)]
    [InlineData("/lxc/101/ns/init.scope", "/lxc/101/ns/init.scope", "/.lxc", null)]
    [InlineData("/lxc/101/ns/init.scope", "/init.scope", "/../../102", null)]
    [InlineData("/lxc/101/ns/init.scope", "/init.scope", "/a\" accept; flush ruleset", null)]
    public void The_group_of_an_update_is_a_plain_path(string initOnHost, string initInside, string updateInside, string? expected) =>
        Assert.Equal(expected, ControlGroup.Locate(initOnHost, initInside, updateInside)?.Path);

    [Fact]
    public void A_terminal_is_a_login_unless_the_update_has_opened_it()
    {
        GroupMember apt = new(20, Parent: 10, "apt-get", HasTerminal: false);
        GroupMember dpkg = new(21, Parent: 20, "dpkg", HasTerminal: true);
        GroupMember shell = new(30, Parent: 11, "bash", HasTerminal: true);

        Assert.False(LoginWatch.HasLogin([apt, dpkg]));
        Assert.True(LoginWatch.HasLogin([apt, dpkg, shell]));
    }

    [Theory]
    [InlineData("mp0: /srv/data,mp=/data", true)]
    [InlineData("dev0: /dev/ttyUSB0", true)]
    [InlineData("lxc.mount.entry: /srv/x srv/x none bind 0 0", true)]
    [InlineData("lxc.mount.entry: /srv/x srv/x none bind,ro 0 0", false)]
    [InlineData("dev0: /dev/dri/renderD128", false)]
    public void A_mount_or_device_that_can_keep_data_escapes_the_snapshot(string conf, bool escapes) =>
        Assert.Equal(escapes, GuestConf.Parse(GuestType.Lxc, conf).Pins.FindOutsideState() is not null);
}
