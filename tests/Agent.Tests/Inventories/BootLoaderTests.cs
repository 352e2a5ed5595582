using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>What a node's boot loader will start, and whether an older kernel could.</summary>
public sealed class BootLoaderTests : IDisposable
{
    private const string Old = "6.17.4-1-pve";
    private const string Fix = "6.17.13-5-pve";
    private const string New = "7.0.14-1-pve";

    private readonly LabHost host = new();

    public BootLoaderTests()
    {
        host.Write("proc/sys/kernel/osrelease", $"{Old}\n");
        Install(Old, New);
    }

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("0", true, New, null)]
    [InlineData("0", false, New, "it has no initrd")]
    [InlineData($"advanced>gnulinux-{Old}", false, Old, null)]
    [InlineData("1>0", false, Old, null)]
    [InlineData("advanced>removed", false, New, "it has no initrd")]
    public async Task The_default_entry_of_GRUB_is_read_back(string path, bool hasInitrd, string kernel, string? fault)
    {
        host.Write("boot/grub/grub.cfg", $$"""
            set default="{{path}}"
            function load_video {
              insmod all_video
            }
            menuentry 'Proxmox VE' $menuentry_id_option 'simple' {
              linux /boot/vmlinuz-{{New}} root=/dev/mapper/pve-root ro
              {{(hasInitrd ? $"initrd /boot/initrd.img-{New}" : null)}}
            }
            submenu 'Advanced options' $menuentry_id_option 'advanced' {
              menuentry 'Proxmox VE, with Linux {{Old}}' $menuentry_id_option 'gnulinux-{{Old}}' {
                linux /boot/vmlinuz-{{Old}} root=/dev/mapper/pve-root ro
                initrd /boot/microcode.cpio /boot/initrd.img-{{Old}}
              }
            }
            """);

        var seen = await Read();

        Assert.Equal((kernel, fault, null), (seen.Kernel, seen.Fault, seen.Unknown));
    }

    [Fact]
    public async Task A_loader_that_cannot_be_read_is_unknown()
    {
        Assert.StartsWith("there is neither", (await Read()).Unknown);

        host.Write("etc/kernel/proxmox-boot-uuids", "AAAA-0001\n");
        host.Command("unshare", "echo 'mount: wrong fs type' >&2; exit 1");

        Assert.Contains("wrong fs type", (await Read()).Unknown);
    }

    [Fact]
    public async Task A_pin_that_an_update_of_systemd_boot_has_dropped_is_noticed_and_restored()
    {
        host.Write("sys/firmware/efi/fw_platform_size", "64\n");
        host.Write("etc/kernel/proxmox-boot-uuids", "AAAA-0001\nAAAA-0002\n");
        host.Write("etc/kernel/proxmox-boot-pin", $"{Old}\n");
        host.Write("AAAA-0001", ListPartition($"proxmox-{Old}.conf"));
        host.Write("AAAA-0002", ListPartition("proxmox-*"));
        host.Command("unshare", "for device; do :; done; cat $root/$(basename $device)");
        host.Command("proxmox-boot-tool", "[ $1 = refresh ] && cp $root/AAAA-0001 $root/AAAA-0002");
        Assert.Equal(New, (await Read()).Kernel);

        Assert.Null(await new NodeKernels(host.Host, TimeProvider.System, default).RestorePin());

        var seen = await Read();
        Assert.Equal((Old, Old, New), (seen.Kernel, seen.OwnersPin, seen.FindKernelAbovePin()));
    }

    [Fact]
    public void Our_pin_after_a_failed_series_does_not_keep_the_old_series_from_its_fixes()
    {
        FallBackFrom(New);
        Assert.Equal(Old, new PveKernels(host.Host).Next([]).Release);

        Install(Old, Fix, New);

        Assert.Equal((Fix, null), (new PveKernels(host.Host).Next([]).Release, new PveKernels(host.Host).FindOwnersPin()));
    }

    [Theory]
    [InlineData(New, true)]
    [InlineData(Fix, false)]
    public async Task A_revert_does_not_boot_a_kernel_that_had_failed_before_another_one_passed(string passing, bool isRefused)
    {
        Install(Old, Fix, New);
        FallBackFrom(Fix);
        host.Command("env", "rm -r $root/etc/nannyagent/boot-once $root/etc/kernel/proxmox-boot-pin");
        var trial = new BootTrial(host.Host, TimeProvider.System) { IsOn = true };
        Assert.Null(await trial.Prepare(new(Old, passing, Pinned: false, IsBehind: true, Problem: null)));

        var obstacle = await new NodeKernels(host.Host, TimeProvider.System, default).FindObstacleToBoot(Fix);

        Assert.Equal(isRefused ? $"kernel {Fix} has failed its trial boot" : null, obstacle?.Split(". ")[0]);
        var removed = new RemoveKernelHandler(host.Host, TimeProvider.System).ListKernels(new(default, 60, New), running: Old);
        Assert.Equal(isRefused ? [New, Fix] : [New], removed);
    }

    [Fact]
    public async Task A_revert_does_not_reboot_while_dpkg_cannot_say_what_it_would_remove()
    {
        host.Command("env", "echo 'dpkg-query: error: failed to open package info file' >&2; exit 2");

        var obstacle = await new NodeKernels(host.Host, TimeProvider.System, default).FindObstacleToRemoveAbove(Old);

        Assert.Contains("dpkg lists no Proxmox kernel", obstacle);
    }

    [Theory]
    [InlineData("enabled", null)]
    [InlineData("active", $"kernel {Old} may not import the ZFS pools, because its ZFS doesn't support feature@longname of pool rpool")]
    public async Task An_older_kernel_must_support_the_active_features_of_the_pools(string state, string? obstacle)
    {
        host.Write("proc/spl/kstat/zfs/rpool/state", "ONLINE\n");
        host.Write($"lib/modules/{Old}/zfs/zfs.ko", "\0com.delphix:head_errlog\0org.illumos:lz4_compress\0");
        host.Command("zpool", $"printf 'rpool\\tfeature@%s\\t%s\\n' head_errlog active longname {state}");

        Assert.Equal(obstacle, await new NodeKernels(host.Host, TimeProvider.System, default).FindObstacleToBoot(Old));
    }

    private static string ListPartition(string pattern) => $"loader/loader.conf:default {pattern}\n" + ListEntry(Old) + ListEntry(New);

    private static string ListEntry(string kernel) => $"""
        file:EFI/proxmox/{kernel}/vmlinuz-{kernel}
        file:EFI/proxmox/{kernel}/initrd.img-{kernel}
        loader/entries/proxmox-{kernel}.conf:version  {kernel}
        loader/entries/proxmox-{kernel}.conf:linux    /EFI/proxmox/{kernel}/vmlinuz-{kernel}
        loader/entries/proxmox-{kernel}.conf:initrd   /EFI/proxmox/{kernel}/initrd.img-{kernel}

        """;

    private Task<BootSeen> Read() => new BootLoader(host.Host, new(host.Host), TimeProvider.System).Read(Old, default);

    private void FallBackFrom(string kernel)
    {
        host.Write("etc/kernel/proxmox-boot-pin", $"{Old}\n");
        host.Write("etc/nannyagent/boot-once/pin", $"{Old}\n");
        host.Write("etc/nannyagent/boot-once/failed", $"{kernel}\nit did not finish booting\n");
        File.SetLastWriteTimeUtc(host.Host.At("/etc/nannyagent/boot-once/pin"), File.GetLastWriteTimeUtc(host.Host.At(BootTrialFiles.Pin)));
    }

    private void Install(params string[] kernels)
    {
        host.Write("var/lib/dpkg/status", string.Concat(kernels.Select(kernel => HostFiles.Package($"proxmox-kernel-{kernel}-signed"))));
        foreach (var kernel in kernels)
        {
            host.Write($"boot/vmlinuz-{kernel}", "image");
            host.Write($"boot/initrd.img-{kernel}", "initrd");
        }
    }
}
