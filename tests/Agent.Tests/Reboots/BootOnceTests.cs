using NannyOrleans.Agent.Tests.Protections;
using static NannyOrleans.Agent.Tests.Reboots.EmulatedBootLoader;

namespace NannyOrleans.Agent.Tests.Reboots;

[BeforeRelease]
[Collection(nameof(EmulatedSystem))]
public sealed class GrubBootOnceTests(GrubOnLvm vm) : BootOnceTests(vm), IClassFixture<GrubOnLvm>
{
    /// <summary>The control, and the reason for an entry of our own: GRUB can't clear its mark on LVM.</summary>
    [Fact]
    public async Task Grub_reboot_alone_boots_the_new_kernel_again_and_again()
    {
        await Vm.Run($"proxmox-boot-tool kernel pin {Vm.Old} && grub-reboot '1>0'");
        await Vm.Reboot();
        await Vm.Reboot();

        Assert.Equal(Vm.New, await Vm.ReadKernel());
        Assert.Contains("grub-reboot has chosen an entry", await Vm.Fails($"{Script} check"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_default_that_overrides_the_pin_is_found_by_reading_back()
    {
        await Vm.Run("echo GRUB_DEFAULT=0 >/etc/default/grub.d/zz-owner.cfg");

        Assert.Matches("GRUB would not fall back.*$", await Vm.Fails($"{Script} arm {Vm.New}"));
        await AssertNothingIsLeft();
    }

    [Theory]
    [InlineData("echo 1AB0-1AB0 >/etc/kernel/proxmox-boot-uuids", "not on the partitions of proxmox-boot-tool")]
    [InlineData("ip link set eth0 nomaster", "network port with a link")]
    [InlineData("umount /boot/efi", "No EFI system partition")]
    [InlineData("mount -t tmpfs none /sys/firmware", "legacy BIOS")]
    [InlineData(
        "cd /sys/firmware/efi && mount -t tmpfs none efivars "
        + @"&& printf '\6\0\0\0\1' >efivars/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c",
        "Secure Boot is on")]
    public async Task Another_layout_is_refused(string change, string reason)
    {
        await Vm.Run(change);

        Assert.Contains(reason, await Vm.Fails($"{Script} arm {Vm.New}"), StringComparison.Ordinal);
        await Vm.Fails($"test -e {State}");
    }
}

[BeforeRelease]
[Collection(nameof(EmulatedSystem))]
public sealed class SystemdBootOnceTests(SystemdBoot vm) : BootOnceTests(vm), IClassFixture<SystemdBoot>
{
    [Fact]
    public async Task A_refresh_that_succeeds_without_doing_anything_is_found_by_reading_back()
    {
        await Vm.Run("""sed -i '2i [ "$1" != refresh ] || exit 0' /usr/local/sbin/proxmox-boot-tool""");

        Assert.Contains("has not reached the ESP", await Vm.Fails($"{Script} arm {Vm.New}"), StringComparison.Ordinal);
        await AssertNothingIsLeft();
    }
}

/// <summary>What <c>boot-once.sh</c> must do with either boot loader. No agent and no server run in the machine.</summary>
public abstract class BootOnceTests(EmulatedBootLoader vm) : IAsyncLifetime
{
    private const string Pin = "/etc/kernel/proxmox-boot-pin";
    private const string WaitForVerdict =
        "while systemctl is-active -q nanny-boot-once || systemctl list-jobs | grep -q nanny; do sleep 1; done";

    protected EmulatedBootLoader Vm => vm;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(EmulatedSystem.Missing is not null, EmulatedSystem.Missing ?? string.Empty);
        await vm.Restore();
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_kernel_that_works_stays_although_nothing_on_its_network_answers()
    {
        await Arm();
        await vm.Reboot();
        await vm.Run(WaitForVerdict);

        Assert.Equal((vm.New, "0\n"), (await vm.ReadKernel(), await vm.Run("cat /proc/sys/kernel/panic")));
        await AssertNothingIsLeft();
        await vm.Reboot();
        Assert.Equal(vm.New, await vm.ReadKernel());
    }

    [Fact]
    public async Task A_kernel_that_finds_no_root_falls_back_and_the_pin_outlasts_the_removal()
    {
        await vm.Run($"cp /lab/initrd-no-root /boot/initrd.img-{vm.New}");
        await Arm();
        await vm.Reboot();

        Assert.Contains("Rebooting automatically due to panic=", await vm.ReadConsole(), StringComparison.Ordinal);
        await AssertHasFallenBack("it did not finish booting");
        Assert.Contains($"Kernel {vm.Old} stays pinned", await vm.Run($"{Script} remove"), StringComparison.Ordinal);
        await AssertNothingIsLeft(exceptPin: true);
        await vm.Reboot();
        Assert.Equal(vm.Old, await vm.ReadKernel());
    }

    [Fact]
    public async Task After_a_hang_a_reset_brings_the_old_kernel()
    {
        await vm.Run($"cp /lab/initrd-hang /boot/initrd.img-{vm.New}");
        await Arm();
        await vm.RebootAndResetAt("lab-hangs");

        await AssertHasFallenBack("it did not finish booting");
    }

    [Fact]
    public async Task A_kernel_that_renames_the_network_card_falls_back_and_gets_another_try_once_that_is_fixed()
    {
        const string Link = "/etc/systemd/network/10-renamed.link";
        await vm.Run($@"printf '[Match]\nKernelVersion={vm.New}\nOriginalName=eth0\n[Link]\nName=eth0np0\n' >{Link}");
        await vm.Run($"NANNY_BOOT_SECONDS=30 {Script} arm {vm.New}"); // too short for a healthy boot on a busy machine
        await vm.Reboot();

        // On a busy machine, the new kernel has already given up by the time that a shell answers.
        if (await vm.ReadKernel() == vm.New)
        {
            await vm.Booted();
        }

        await AssertHasFallenBack("vmbr0 had no link or address");
        await vm.Run($"rm {Link}");
        await Arm();
        await vm.Reboot();
        await vm.Run(WaitForVerdict);
        Assert.Equal(vm.New, await vm.ReadKernel());
        await AssertNothingIsLeft();
    }

    [Fact]
    public async Task An_owners_pin_is_left_alone()
    {
        await vm.Run($"proxmox-boot-tool kernel pin {vm.Old} && proxmox-boot-tool refresh");

        Assert.Contains("that pin is left alone", await vm.Fails($"{Script} arm {vm.New}"), StringComparison.Ordinal);
        await vm.Run($"{Script} remove");
        await AssertNothingIsLeft(exceptPin: true);
    }

    [Fact]
    public async Task The_removal_ends_a_trial_that_is_prepared()
    {
        await Arm();
        await vm.Run($"{Script} remove");

        await AssertNothingIsLeft();
    }

    [Fact]
    public async Task After_a_power_cut_at_any_step_of_the_preparation_it_boots_and_no_pin_is_forgotten()
    {
        var step = 1;
        for (; await IsCutShort(step, $"{Script} arm {vm.New}"); step++)
        {
            await vm.Run(WaitForVerdict);
            await AssertNothingIsLeft();
            await vm.Restore();
        }

        Assert.Equal(6, step);
    }

    [Fact]
    public async Task After_a_power_cut_at_any_step_of_the_cleanup_it_boots_and_no_pin_is_forgotten()
    {
        await Arm();
        await vm.Run("touch /lab/hold");
        await vm.Reboot();
        await vm.Save("booted");
        var step = 1;
        for (; await IsCutShort(step, $"rm /lab/hold; {WaitForVerdict}"); step++)
        {
            await vm.Run($"rm -f /lab/hold; {WaitForVerdict}");
            await AssertNothingIsLeft();
            await vm.Restore("booted");
        }

        Assert.Equal(4, step);
    }

    protected async Task AssertNothingIsLeft(bool exceptPin = false)
    {
        Assert.Equal(string.Empty, await vm.Run("find /etc -name '*nanny*boot*' -o -name boot-once"));
        Assert.Equal(exceptPin ? $"{vm.Old}\n" : string.Empty, await vm.Run($"test ! -e {Pin} || cat {Pin}"));
        var loader = await ReadBootLoader();
        Assert.DoesNotContain("nanny", loader, StringComparison.OrdinalIgnoreCase);
        var defaults = loader.Split('\n').Where(line => line.Contains("default", StringComparison.Ordinal));
        Assert.Equal(exceptPin, defaults.Any(line => line.Contains(vm.Old, StringComparison.Ordinal)));
    }

    private Task<string> Arm() => vm.Run($"{Script} arm {vm.New}");

    // Resets the machine in place of a step's second sync, when Linux would find its changes and GRUB would not. False when the command
    // has fewer steps.
    private async Task<bool> IsCutShort(int step, string command) =>
        !(await vm.Run($"echo {2 * step} >/run/cut; {command} && echo survived")).Contains("survived", StringComparison.Ordinal);

    private async Task AssertHasFallenBack(string reason)
    {
        await vm.Run(WaitForVerdict);
        Assert.Equal(vm.Old, await vm.ReadKernel());
        Assert.Equal($"{vm.New}\n{reason}\n{vm.Old}\n", await vm.Run($"cat {State}/failed {Pin}"));
        Assert.DoesNotContain("nanny", await ReadBootLoader(), StringComparison.OrdinalIgnoreCase);
    }

    // The names of the ESP's files, the default entries, and the firmware's entry for one boot.
    private Task<string> ReadBootLoader() => vm.Run(
        "mkdir -p /run/esp && mount /dev/vda1 /run/esp && find /run/esp "
        + "&& grep -hsi -e default -e nanny /run/esp/loader/loader.conf /boot/grub/grub.cfg; "
        + "umount /run/esp && cat /sys/firmware/efi/efivars/LoaderEntryOneShot-* 2>/dev/null | tr -dc a-z-");
}
