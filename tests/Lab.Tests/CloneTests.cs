namespace NannyOrleans.Lab.Tests;

/// <summary>One host with containers on the bridge. Each test has an original of its own.</summary>
public sealed class CloneLab : IAsyncLifetime
{
    private const string Plan = """
        host 1 pve1 10.99.0.11
        guest 7200 lxc pve1 on copied bridge
        guest 7201 lxc pve1 on refused
        guest 7202 lxc pve1 off killed
        guest 7203 lxc pve1 on old debian12
        """;

    internal LabUnderTest Lab { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (LabUnderTest.Missing is not null) { return; } // each test says so itself
        var plan = Path.GetTempFileName();
        await File.WriteAllTextAsync(plan, Plan);
        Lab = await LabUnderTest.Up("--plan", plan);
        File.Delete(plan);
    }

    public async ValueTask DisposeAsync()
    {
        if (Lab is not null) { await Lab.DisposeAsync(); }
    }
}

/// <summary>`pct clone` and `pct destroy`, the bridge, and the upgrade of a small Debian 12.</summary>
[NotQuick]
public sealed class CloneTests : IClassFixture<CloneLab>
{
    // Ends with 0 when the archives' server answers. Without a carrier the connection fails only after the timeout.
    private const string Connect =
        "perl -MIO::Socket::INET -e 'exit !IO::Socket::INET->new(PeerAddr => q(10.99.255.254:80), Timeout => {0})'";

    private readonly LabUnderTest lab;

    public CloneTests(CloneLab shared)
    {
        LabUnderTest.NeedsContainers();
        lab = shared.Lab;
    }

    [Fact]
    public async Task A_clone_has_the_snapshots_files_and_settings_and_is_heard_only_with_its_link_up()
    {
        await Conf(7200, "rootfs", "local-lvm:vm-7200-disk-0,size=4G");
        await Must("pct exec 7200 -- sh -c 'echo then >/note'; pct set 7200 --protection 1; pct snapshot 7200 one");
        await Must("pct exec 7200 -- sh -c 'echo now >/note'; pct set 7200 --cores 2");

        await Must("pct clone 7200 7210 --snapname one --full 0 --hostname twin --description 'a copy'");

        var conf = await File.ReadAllTextAsync(ConfFile(7210), TestContext.Current.CancellationToken);
        Assert.Matches(
            "^#a copy\narch: amd64\ncores: 1\nfeatures: nesting=1\nhostname: twin\nmemory: 512\nmeta: rtime=[0-9]+,uid=[a-z2-7]{20}\n"
            + "net0: name=eth0,bridge=vmbr0,hwaddr=BC:24:11:(?!00:1C:20).{8},ip=10.99.28.32/16,type=veth\nonboot: 1\nostype: debian\n"
            + "protection: 1\nrootfs: local-lvm:vm-7210-disk-0,size=4G\nswap: 512\ntags: prod\nunprivileged: 1\n$",
            conf);

        const string Address = "BC:24:11:AA:AA:AA";
        const string Network = $"name=eth0,bridge=vmbr0,hwaddr={Address},ip=10.99.28.42/16";
        await Must($"pct set 7210 --net0 {Network},link_down=1; pct start 7210");
        Assert.Equal("then\n0\n", await Must("pct exec 7210 -- cat /note /sys/class/net/eth0/carrier"));
        Assert.False(await Reaches(7210, seconds: "0.2"));
        Assert.True(await Reaches(7200, seconds: "30"));
        Assert.DoesNotContain(Address, await HeardOnceWith("BC:24:11:00:1C:20"), StringComparison.Ordinal);

        await Must($"pct set 7210 --net0 {Network}");
        Assert.True(await Reaches(7210, seconds: "30"));
        await HeardOnceWith(Address);

        await Refused("pct destroy 7210 --force", "can't remove CT 7210 - protection mode enabled");
        await Refused("pct set 7210 --delete protection; pct destroy 7210", "unable to destroy CT 7210 - container is running");
        await Must("pct destroy 7210 --force --purge");
        Assert.False(File.Exists(ConfFile(7210)));
        Assert.False(Directory.Exists($"{lab.Directory}/lxc/7210"));
    }

    [Fact]
    public async Task A_refused_clone_leaves_no_lock_and_no_conf()
    {
        await Refused("pct clone 7201 7211", "Full clone of a running container is only possible from a snapshot");
        await Refused("pct clone 7201 7202", "CT 7202 already exists on node 'pve1'");
        await Refused("pct clone 7201 7211 --snapname none", "snapshot 'none' does not exist");
        await Refused("pct clone 7201 7211 --full 0", "Linked clone feature for 'local:7201/vm-7201-disk-0.raw' is not available");
        await Conf(7201, "mp0", "/srv,mp=/srv");
        await Refused("pct clone 7201 7211", "unable to clone mountpoint 'mp0' (type bind)");

        Assert.False(File.Exists(ConfFile(7211)));
        Assert.DoesNotContain("lock:", await Must("pct config 7201"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_killed_clone_leaves_both_locks()
    {
        var pause = $"{lab.Directory}/state/pause-7202-clone-locked";
        await Must($"""
            touch {pause}
            pct clone 7202 7212 &
            timeout 60 sh -c 'until [ -s {pause}.reached ]; do sleep 0.05; done'
            kill -KILL "$(cat {pause}.reached)"
            rm {pause}
            """);

        await Refused("pct clone 7202 7213", "CT is locked (disk)");
        await Refused("pct destroy 7212", "CT is locked (create)");
        var set = await lab.Run("pve1", "pct unlock 7212; pct set 7212 --protection 0");
        Assert.Equal((2, "missing 'rootfs' configuration\n"), (set.ExitCode, set.StandardError));
        await Must($"grep -x 'protection: 0' {ConfFile(7212)}; pct destroy 7212");
        Assert.False(File.Exists(ConfFile(7212)));
    }

    [Fact]
    public async Task Debian_12_becomes_13_which_an_old_pve_container_does_not_start()
    {
        var upgraded = await Must("""
            pct exec 7203 -- sh -ec 'exec 3>&1 >&2
                sed -i s/bookworm/trixie/ /etc/apt/sources.list
                apt-get update --error-on=any
                DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Options::=--force-confold dist-upgrade
                { grep ^VERSION_ID /etc/os-release; ls -d /etc/lab-web.conf.* /usr/share/liblab*; } >&3'
            """);
        Assert.Equal("VERSION_ID=\"13\"\n/etc/lab-web.conf.dpkg-dist\n/usr/share/liblab1t64\n", upgraded);

        await Must($"pct stop 7203; {SetContainerVersion("6.0.9")}");
        var refused = await lab.Run("pve1", "pct start 7203 --debug");
        Assert.Equal((255, "startup for container '7203' failed\n"), (refused.ExitCode, refused.StandardError));
        Assert.Contains("unsupported debian version '13.1'", refused.StandardOutput, StringComparison.Ordinal);
        await Must($"{SetContainerVersion("6.0.10")}; pct start 7203");
    }

    [Fact]
    public async Task A_new_container_has_other_minutes_in_its_cron_files_than_their_packages()
    {
        var seen = await Must("pct exec 7203 -- sh -c 'cd /etc/cron.d; stat -c %U:%a e2scrub_all; cut -d \" \" -f 1,2 e2scrub_all'");

        Assert.Matches(@"^root:644\n(?!30 )\d+ 3\n(?!10 )\d+ 3\n$", seen);
    }

    private string SetContainerVersion(string version) =>
        $"sed -i '/^Package: pve-container$/,/^$/ s/^Version: .*/Version: {version}/' {lab.Root("pve1")}/var/lib/dpkg/status";

    private string ConfFile(int vmid) => $"{lab.Root("pve1")}/etc/pve/lxc/{vmid}.conf";

    private Task<string> Must(string line) => lab.Must("pve1", $"set -e; {line}");

    private async Task Conf(int vmid, string key, string value) => Assert.True((await lab.Verb("conf", $"{vmid}", key, value)).IsSuccess);

    private async Task<bool> Reaches(int vmid, string seconds) =>
        (await lab.Run("pve1", $"pct exec {vmid} -- {Connect.Replace("{0}", seconds, StringComparison.Ordinal)}")).IsSuccess;

    private Task<string> HeardOnceWith(string address) => Must(
        $"timeout 60 sh -c 'until nanny-lab heard --dir {lab.Directory} | grep -q {address}; do :; done'; "
        + $"nanny-lab heard --dir {lab.Directory}");

    private async Task Refused(string line, string message)
    {
        var end = await lab.Run("pve1", line);
        Assert.Equal((255, $"{message}\n"), (end.ExitCode, end.StandardError));
    }
}
