using CliWrap;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Kernels;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Agent.Tests.Reboots;

// Debian's own apt and DKMS, with the packages of kernel-packages.sh.
public sealed partial class GrubBootOnceTests
{
    private const string Running = "6.17.13-2-pve";
    private const string Fix = "6.17.13-5-pve";
    private const string Bad = "7.0.14-1-pve";
    private const string NextFix = "6.17.13-6-pve";

    private static readonly string[] Upgrade = ["apt-get", "-q", "-y", "dist-upgrade"];

    [Fact]
    public async Task After_a_failed_module_build_and_a_power_cut_the_old_series_boots_and_the_next_update_succeeds()
    {
        var removal = new KernelRemoval(Vm.Execute);
        await InstallNode();

        await Publish("second");
        var update = await Vm.Execute(Upgrade);
        await Vm.Run("sync -f /boot && sync -f /boot");
        Assert.Equal(100, update.ExitCode);
        Assert.Equal(new BootEntry(Bad, HasImage: true, HasInitrd: false), await Vm.ReadDefault());
        Assert.Equal("The DKMS module accelerator could not be built for it", KernelSteps.DescribeCause(update.Output + update.Error));
        var unconfigured = KernelSteps.FindUnconfigured(await removal.ListInstalled(), [Fix, Bad]);
        Assert.Equal([Bad], unconfigured);

        Assert.Null(await removal.Remove(unconfigured, Running));
        await Vm.CutPower();

        Assert.StartsWith($"BOOT_IMAGE=/boot/vmlinuz-{Fix} ", await Vm.Run("cat /proc/cmdline"), StringComparison.Ordinal);
        Assert.Equal(new BootEntry(Fix, HasImage: true, HasInitrd: true), await Vm.ReadDefault());
        Assert.Equal(string.Empty, await Vm.Run("dpkg --audit"));
        Assert.Equal("proxmox-default-headers\nproxmox-ve\n", await Vm.Run("apt-mark showmanual | grep ^proxmox"));

        var hold = Assert.Single(KernelRemovalPlan.ListHolds(unconfigured));
        await Vm.Run($@"printf 'Package: {hold.Name}\nPin: version {hold.Version}\nPin-Priority: -1\n' >/etc/apt/preferences");
        await Publish("third");
        Assert.Null((await Vm.Execute(Upgrade)).Problem);
        Assert.Equal(new BootEntry(NextFix, HasImage: true, HasInitrd: true), await Vm.ReadDefault());
        await Vm.Run($"test -s /lib/modules/{NextFix}/updates/dkms/accelerator.ko*");
    }

    // The running kernel gets Proxmox's name. Hiding grub.cfg and adding the module last saves an update-grub and a build.
    private async Task InstallNode()
    {
        using var archive = new MemoryStream();
        await (Cli.Wrap("sh").WithArguments([$"{BuiltProgram.Repository}/tests/Agent.Tests/Reboots/kernel-packages.sh"]) | archive)
            .ExecuteAsync();
        await Vm.Upload(archive.ToArray(), "/run/packages.tar");
        await Vm.Run("tar -C / -xf /run/packages.tar "
            + $"&& mv /boot/vmlinuz-{Vm.Old} /lab/vmlinuz && mv /boot/initrd.img-{Vm.Old} /lab/initrd "
            + $"&& rm -r /boot/*-{Vm.New} /var/lib/dkms/acpi-call /etc/apt/sources.list* "
            + "&& mkdir -p /var/lib/apt/lists/partial /var/cache/apt/archives/partial "
            + "&& echo 'deb [trusted=yes] file:/lab/repository ./' >/etc/apt/sources.list");
        await Publish("first");
        await Vm.Run("mv /boot/grub/grub.cfg /run && apt-get -q -y install proxmox-ve proxmox-default-headers "
            + "&& mv /run/grub.cfg /boot/grub && dkms add accelerator/1.0");
    }

    private Task<string> Publish(string state) => Vm.Run($"cp /lab/repository/{state} /lab/repository/Packages && apt-get -q update");
}
