using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>The rules for old code, on a <c>/proc</c> that is made of files.</summary>
public sealed class OldCodeSearchTests : IDisposable
{
    private const string Old = ProcessFiles.OldLibrary;
    private const string Hex = "4f1c2a9be0d34f1c2a9be0d34f1c2a9be0d34f1c2a9be0d34f1c2a9be0d34f1c";
    private static readonly OldCode Nothing = new([], []);
    private readonly LabHost host = new();
    private readonly SettableClock clock = new();
    private readonly ProcessFiles processes;
    private readonly List<RunningGuest> containers = [];
    private OldCodeSearch search;
    private HostSeen before;

    public OldCodeSearchTests()
    {
        processes = new(host);
        search = new(host.Host, TimeSpan.FromMinutes(5), clock) { KernelProc = processes.Proc };
        before = new() { RebootRequired = false, BootedAt = clock.GetUtcNow().AddDays(-1) };
        processes.Add("/", "kthreadd", program: null, pid: 2);
        Start(101);
        Start(1010);
    }

    public void Dispose() => host.Dispose();

    private void Start(int vmid) => containers.Add(new(new(vmid), new(processes.Add($"/lxc/{vmid}/ns/init.scope", "systemd"), 'S', 1)));

    private Task<HostSeen> Look() => search.LookAtHost(before, containers, [], default);

    private OldCode Of(int vmid) => search.Of(new(vmid))!;

    private static (string, string) Names(OldCode? old) => (string.Join(' ', old!.Services), string.Join(' ', old.Others));

    /// <summary><see cref="ScriptRuleTests"/> has the script answer these too.</summary>
    public static TheoryData<string, int, string, bool> Mappings => new()
    {
        { "r-xp", 7, "/usr/lib/libssl.so.3 (deleted)", true },
        { "r-xp", 7, "/opt/my app/lib.so (deleted)", true },
        { "rwxp", 70, "/home/app/addon.node (deleted)", true },
        { "r-xp", 7, "/usr/lib/libssl.so.3;65a1b2c3 (deleted)", true },
        { "r-xp", 7, "/usr/lib/.nfs000000000000002a00000001", true },
        { "r-xp", 7, "/usr/lib/libssl.so.3", false },
        { "r--p", 7, "/usr/lib/locale/locale-archive (deleted)", false },
        { "r-xp", 0, "/usr/lib/none (deleted)", false },
        { "r-xp", 0, "[vdso]", false },
        { "r-xs", 7, "/memfd:doublemapper (deleted)", false },
        { "rwxs", 7, "/SYSV00000000 (deleted)", false },
        { "rwxs", 7, "/dev/zero (deleted)", false },
        { "rwxs", 7, "/[aio] (deleted)", false },
        { "r-xp", 7, "/tmp/libnetty.so (deleted)", false },
        { "r-xp", 7, "/var/tmp/ffi0a1b2c (deleted)", false },
        { "r-xp", 7, "/opt/tomcat/temp/libsqlitejdbc.so (deleted)", false },
        { "r-xp", 7, "/var/lib/app/tmp/1/librocksdb.so (deleted)", false },
        { "r-xp", 7, "/home/app/.cache/made.so (deleted)", false },
        { "r-xp", 7, "/var/cache/app/made.so (deleted)", false },
        { "r-xp", 7, "/usr/lib/template/tmp.so (deleted)", true },
        { "r-xp", 7, "/run/user/1000/x (deleted)", false },
        { "r-xs", 7, "/home/app/orcexec.a1B2c3 (deleted)", false },
        { "r-xs", 7, "/home/app/#4711 (deleted)", false },
        { "r-xp", 7, "/var/lib/app/jna123.tmp (deleted)", false },
    };

    [Theory]
    [MemberData(nameof(Mappings))]
    public async Task Only_code_from_a_file_that_an_update_can_have_replaced_is_old(string rights, int inode, string path, bool isOld)
    {
        processes.Add("/lxc/101/ns/system.slice/web.service", "web", $"7f00-7f10 {rights} 00000000 fc:01 {inode}      {path}");
        await Look();
        Assert.Equal((isOld ? "web" : "", ""), Names(Of(101)));
    }

    [Theory]
    [InlineData("/usr/sbin/nginx (deleted)", "web")]
    [InlineData("/memfd:lxc-attach (deleted)", "")]
    [InlineData("/tmp/unpacked/server (deleted)", "")]
    public async Task A_replaced_program_is_old(string program, string expected)
    {
        processes.Add("/lxc/101/ns/system.slice/web.service", "web", program: program);
        await Look();
        Assert.Equal((expected, ""), Names(Of(101)));
    }

    [Fact]
    public async Task The_last_of_many_mappings_is_read()
    {
        processes.Add("/system.slice/db.service", "db", string.Concat(Enumerable.Repeat($"{ProcessFiles.Library}\n", 5000)) + Old);
        Assert.Equal(("db", ""), Names((await Look()).OldCode));
    }

    /// <summary><see cref="ScriptRuleTests"/> has the script answer these too.</summary>
    public static TheoryData<string, string, string, string> Groups => new()
    {
        { "/system.slice/nginx.service", "nginx", "nginx", "" },
        { "/system.slice/system-postgresql.slice/postgresql@17-main.service", "postgres", "postgresql@17-main", "" },
        { "/system.slice/systemd-udevd.service/udev", "systemd-udevd", "systemd-udevd", "" },
        { "/system.slice/docker.service", "dockerd", "docker", "" },
        { "/system.slice/docker-registry.service", "registry", "docker-registry", "" },
        { "/init.scope", "systemd", "systemd", "" },
        { "/init.scope", "bash", "", "bash" },
        { "/openrc.sshd", "sshd", "sshd", "" },
        { "/user.slice/user-0.slice/session-4.scope", "tmux: server", "", "tmux: server" },
        { "/user.slice/user-0.slice/user@0.service/init.scope", "systemd", "", "systemd" },
        { "/user.slice/user-0.slice/user@0.service/app.slice/sync.service", "syncthing", "", "syncthing" },
        { $"/system.slice/docker-{Hex}.scope", "redis", "", "" },
        { $"/docker/{Hex}/system.slice/cron.service", "cron", "", "" },
        { $"/system.slice/app.service/libpod-payload-{Hex}", "redis", "", "" },
        { "/kubepods.slice/kubepods-burstable.slice/x.scope", "redis", "", "" },
        { $"/system.slice/nerdctl-{Hex}.scope", "redis", "", "" },
        { "/lxc.payload.inner/system.slice/cron.service", "cron", "", "" },
        { "/machine.slice/systemd-nspawn@inner.service/payload", "cron", "", "" },
        { "/lxc/777/ns/system.slice/cron.service", "cron", "", "" },
        { "/nannyagent.slice/job.service", "apt-get", "", "" },
    };

    [Theory]
    [MemberData(nameof(Groups))]
    [InlineData("/", "a) S (\u001b[2J\n", "", "a) S (\uFFFD[2J ")]
    public async Task A_process_is_named_by_its_service_anywhere(string group, string name, string services, string others)
    {
        processes.Add($"/lxc/101/ns{group}", name, Old);
        Assert.Equal(Nothing, (await Look()).OldCode);
        Assert.Equal(((services, others), Nothing), (Names(Of(101)), Of(1010)));

        processes.Add(group, name, Old);
        Assert.Equal((services, others), Names((await Look()).OldCode));
    }

    [Fact]
    public async Task Groups_of_version_1_and_groups_above_those_of_Proxmox_are_understood()
    {
        const string Group = "/above/lxc/102/ns";
        var init = processes.Add($"4:memory:{Group}\n1:name=systemd:{Group}\n0::{Group}\n", "systemd", Old);
        containers.Add(new(new(102), new(init, 'S', 1)));
        processes.Add($"4:memory:{Group}/longer/than/the/others\n1:name=systemd:{Group}/cron.service\n0::{Group}\n", "cron", Old);
        processes.Add("/another/lxc/102/ns/system.slice/ssh.service", "sshd", Old);
        await Look();
        Assert.Equal(("cron systemd", ""), Names(Of(102)));
    }

    [Fact]
    public async Task A_machine_that_is_a_container_sees_its_own_services_and_none_is_a_reason_for_a_restart()
    {
        processes.Add("/lxc.payload.me/init.scope", "systemd", pid: 1);
        processes.Add("/lxc.payload.me/system.slice/lxcfs.service", "lxcfs", Old);
        var seen = await search.LookAtMachine(before, default);
        Assert.Equal((("lxcfs", ""), false), (Names(seen.OldCode), seen.RebootRequired));
    }

    [Fact]
    public async Task The_time_is_that_of_the_oldest_process_and_names_are_bounded()
    {
        for (var number = 0; number <= OldCode.MaxNames; number++)
        {
            processes.Add($"/lxc/101/ns/{number}{new string('x', 2000)}.service", "x", Old, pid: 5000 - number);
        }

        await Look();
        Assert.Equal((OldCode.MaxNames, before.BootedAt!.Value.AddSeconds(4800)), (Of(101).Services.Count, Of(101).StartedAt));
        Assert.All(Of(101).Services, name => Assert.InRange(name.Length, 1, 256));
        Assert.NotNull(Of(101).Problem);
    }

    [Fact]
    public async Task What_cannot_be_read_or_found_is_a_problem_of_its_own_system()
    {
        processes.Spoil(processes.Add("/lxc/101/ns/system.slice/web.service", "web"));
        containers.Add(new(new(102), First: null));
        Directory.CreateDirectory($"{processes.Proc}/999"); // one that ends while it is read
        var seen = await Look();
        Assert.StartsWith("a process cannot be read", Of(101).Problem, StringComparison.Ordinal);
        Assert.StartsWith("none of its processes was found", Of(102).Problem, StringComparison.Ordinal);
        Assert.Equal((Nothing, Nothing, false), (Of(1010), seen.OldCode, seen.RebootRequired));
    }

    [Theory]
    [InlineData("/system.slice/cron.service", false)]
    [InlineData("/system.slice/system-ceph\\x2dosd.slice/ceph-osd@0.service", null)]
    [InlineData("/qemu.slice/200.scope", null)]
    public async Task A_reason_for_a_restart_that_cannot_be_read_is_not_known(string group, bool? isRequired)
    {
        processes.Spoil(processes.Add(group, "x"));
        var seen = await Look();
        Assert.Equal(isRequired, seen.RebootRequired);
        Assert.NotNull(seen.OldCode!.Problem);
    }

    [Fact]
    public async Task A_process_that_hangs_is_a_problem_of_its_container_alone()
    {
        var maps = $"{processes.Proc}/{processes.Add("/lxc/101/ns/system.slice/web.service", "web")}/maps";
        File.Delete(maps);
        Posix.MakePipe(maps);
        search = new(host.Host, TimeSpan.FromMinutes(5), clock) { KernelProc = processes.Proc, Limit = TimeSpan.FromMilliseconds(200) };

        // On a busy machine a pass may also be too slow before it comes to that process.
        await Eventually.Until(() => Look().GetAwaiter().GetResult().OldCode == Nothing && Of(1010) == Nothing, "a pass around it");
        Assert.Contains("does not answer", Of(101).Problem, StringComparison.Ordinal);
        await File.OpenWrite(maps).DisposeAsync();
    }

    [Fact]
    public async Task A_container_is_read_again_after_work_a_new_start_or_a_minute()
    {
        var web = processes.Add("/lxc/101/ns/system.slice/web.service", "web");
        await Look();
        processes.Map(web, Old);
        Assert.Empty(await Services());

        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Single(await Services());

        processes.Map(web, ProcessFiles.Library);
        search.Forget(new(101));
        Assert.Empty(await Services());

        processes.Map(web, Old);
        containers[0] = containers[0] with { First = containers[0].First!.Value with { StartTime = 2 } };
        Assert.Single(await Services());

        async Task<IReadOnlyList<string>> Services()
        {
            await Look();
            return Of(101).Services;
        }
    }

    [Theory]
    [InlineData("/qemu.slice/200.scope", "QEMU uses outdated libraries (VM 200)", "")]
    [InlineData("/system.slice/ceph-radosgw@a.service", "Ceph uses outdated libraries (ceph-radosgw@a)", "ceph-radosgw@a")]
    [InlineData("/lxc.monitor/101", "LXC uses outdated libraries (CT 101)", "")]
    [InlineData("/system.slice/lxcfs.service", "LXC uses outdated libraries (lxcfs)", "lxcfs")]
    [InlineData("/system.slice/ceph-crash.service", null, "ceph-crash")]
    [InlineData("/system.slice/chrony.service", null, "chrony")]
    [InlineData("/lxc/101/ns/system.slice/lxcfs.service", null, "")]
    [InlineData("/lxc/101/ns/qemu.slice/200.scope", null, "")]
    public async Task Old_QEMU_Ceph_and_LXC_are_reasons_for_a_restart_of_the_host(string group, string? reason, string services)
    {
        processes.Add(group, "x", Old);
        var seen = await Look();
        Assert.Equal((reason is not null, reason, (services, "")), (seen.RebootRequired, seen.RebootReason, Names(seen.OldCode)));
    }

    [Theory]
    [InlineData(false, null, true)]
    [InlineData(false, "/system.slice/chrony.service", true)]
    [InlineData(false, "/qemu.slice/200.scope", false)]
    [InlineData(false, "/system.slice/ceph-radosgw@a.service", false)] // Ceph can't say whether it may stop
    [InlineData(true, null, false)]
    [InlineData(null, null, false)]
    public async Task The_restart_of_Cephs_daemons_is_enough_only_without_another_reason(bool? isRequired, string? other, bool isEnough)
    {
        before = before with { RebootRequired = isRequired, RebootReason = isRequired is false ? null : "a kernel" };
        processes.Add("/system.slice/system-ceph\\x2dosd.slice/ceph-osd@3.service", "x", Old);
        processes.Add("/system.slice/system-ceph\\x2dmon.slice/ceph-mon@pve1.service", "x", Old);
        if (other is not null)
        {
            processes.Add(other, "x", Old);
        }

        var seen = await Look();

        Assert.Equal(["mon.pve1", "osd.3"], seen.OldCephDaemons);
        Assert.Contains("Ceph uses outdated libraries (ceph-mon@pve1, ceph-osd@3", seen.RebootReason);
        Assert.Equal((true, isEnough), (seen.RebootRequired, seen.NeedsOnlyCeph));
        Assert.Equal(isEnough, seen.RebootReason!.Contains("restart-bulk", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, "6.17.4-2-pve is installed", "6.17.4-2-pve is installed; ")]
    [InlineData(null, "the running kernel is not known", "")]
    public async Task They_come_after_the_kernel_and_many_are_counted(bool? isRequired, string reason, string first)
    {
        before = before with { RebootRequired = isRequired, RebootReason = reason };
        for (var vmid = 200; vmid < 215; vmid++)
        {
            processes.Add($"/qemu.slice/{vmid}.scope", "kvm", Old);
        }

        var seen = await Look();
        Assert.True(seen.RebootRequired);
        Assert.StartsWith($"{first}QEMU uses outdated libraries (VM 200, VM 201, ", seen.RebootReason, StringComparison.Ordinal);
        Assert.EndsWith("VM 211 and 3 more)", seen.RebootReason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("intel-microcode", "/usr/lib/firmware/intel-ucode", "GenuineIntel", -1, true)]
    [InlineData("amd64-microcode", "/usr/lib/firmware/amd-ucode", "AuthenticAMD", -1, true)]
    [InlineData("intel-microcode", "/usr/lib/firmware/intel-ucode", "GenuineIntel", -25, false)] // before the boot
    [InlineData("intel-microcode", "/usr/lib/firmware/intel-ucode", "GenuineIntel", 48, false)] // the clock was wrong
    [InlineData("intel-microcode", "/usr/lib/firmware/intel-ucode", "AuthenticAMD", -1, false)]
    [InlineData("intel-microcode", "/usr/lib/firmware/intel-ucode", "GenuineIntel\nflags\t: fpu hypervisor", -1, false)]
    [InlineData("intel-microcode", "/etc/default/intel-microcode", "GenuineIntel", -1, false)] // removed
    public async Task Microcode_newer_than_the_boot_is_a_reason(string package, string file, string processor, int hours, bool isReason)
    {
        host.Write("proc/cpuinfo", $"vendor_id\t: {processor}\n");
        host.Write($"var/lib/dpkg/info/{package}.list", $"{file}\n");
        File.SetLastWriteTimeUtc($"{host.Directory}/var/lib/dpkg/info/{package}.list", clock.GetUtcNow().AddHours(hours).UtcDateTime);
        var expected = (isReason, isReason ? $"new microcode ({package}) was installed after the boot" : null);
        foreach (var seen in (HostSeen[])[await Look(), await search.LookAtMachine(before, default)])
        {
            Assert.Equal(expected, (seen.RebootRequired!.Value, seen.RebootReason));
        }
    }
}
