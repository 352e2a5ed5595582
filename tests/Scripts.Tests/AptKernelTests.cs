namespace NannyOrleans.Scripts.Tests;

/// <summary>Holding a series of Proxmox's kernels, and removing old ones.</summary>
public sealed class AptKernelTests
{
    [Theory]
    [InlineData("kernel-series")]
    [InlineData("*-kernel-7.0")] // after a fallback
    public async Task A_held_series_stays_away_while_the_installed_one_gets_its_fixes(string exclusion)
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(Image("6.17.4-1"), Series("6.17", "6.17.4-1"), Default("2.0", "6.17"));
        await machine.Publish(
            Image("6.17.9-1"), Series("6.17", "6.17.9-1"), Image("7.0.14-1"), Series("7.0", "7.0.14-1"), Default("2.1", "7.0"));

        var found = (await machine.Patch("--host", "--exclude", exclusion)).Succeeded();

        Assert.Equal(["proxmox-kernel-6.17 6.17.4-1 6.17.9-1", "proxmox-kernel-6.17.9-1-pve-signed - 6.17.9-1"], found.Changes);
    }

    [Fact]
    public async Task Only_kernels_that_apt_calls_removable_and_that_are_older_than_the_running_one_are_removed()
    {
        await using var machine = await DebianMachine.Start();
        string[] versions = ["6.17.1-1", "6.17.2-1", "6.17.4-1", "6.17.10-1"];
        await machine.Install([.. versions.Select(Image), Image("6.17.3-1"), new("lab-unused", "1.0"), new("lab-web", "1.0")]);
        await machine.Publish(new Package("lab-web", "1.0"));
        machine.Write("/etc/apt/apt.conf.d/76pveconf", "APT::NeverAutoRemove { \"^proxmox-kernel-6.17.2-1-pve\"; };\n");
        machine.Write("/usr/local/bin/uname", "#!/bin/sh\n[ \"$1\" = -r ] && echo 6.17.4-1-pve\n");
        var automatic = string.Join(' ', versions.Select(version => Image(version).Name));
        await machine.Succeed($"chmod +x /usr/local/bin/uname; apt-mark auto lab-unused {automatic}");
        Assert.Empty((await machine.Patch("--host")).Succeeded().Removed);

        machine.Variables = ["NANNY_REMOVE_OLD_KERNELS=1"];

        Assert.Equal([Image("6.17.1-1").Name], (await machine.Patch("--host", "--dry-run")).Succeeded().Removed);
        Assert.Equal([Image("6.17.1-1").Name], (await machine.Patch("--host")).Succeeded().Removed);
        Assert.Equal("1.0 installed", await machine.Version("lab-unused"));
    }

    private static Package Image(string version) => new($"proxmox-kernel-{version}-pve-signed", version);

    private static Package Series(string series, string version) =>
        new($"proxmox-kernel-{series}", version) { Fields = $"Depends: {Image(version).Name}" };

    private static Package Default(string version, string series) =>
        new("proxmox-default-kernel", version) { Fields = $"Depends: proxmox-kernel-{series}" };
}
