using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Tests.Protections;
using static NannyOrleans.Agent.Tests.Reboots.EmulatedBootLoader;

namespace NannyOrleans.Agent.Tests.Reboots;

[BeforeRelease]
[Collection(nameof(EmulatedSystem))]
public sealed partial class GrubBootOnceTests(GrubOnLvm vm) : BootOnceTests(vm), IClassFixture<GrubOnLvm>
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
    [InlineData("mount -t tmpfs -o size=64m none /sys/firmware", "legacy BIOS")]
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

    [Fact]
    public async Task Secure_Boot_is_refused()
    {
        await Vm.Run("cd /sys/firmware/efi && mkdir /run/variables && cp efivars/Loader* /run/variables "
            + @"&& printf '\6\0\0\0\1' >/run/variables/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c "
            + "&& mount --bind /run/variables efivars");

        Assert.Contains("Secure Boot is only supported with GRUB", await Vm.Fails($"{Script} arm {Vm.New}"), StringComparison.Ordinal);
        await Vm.Fails($"test -e {State}");
    }
}

[BeforeRelease]
[Collection(nameof(EmulatedSystem))]
public sealed class SecureBootOnceTests(SecureGrubOnLvm vm) : TrialBootTests(vm), IClassFixture<SecureGrubOnLvm>;

/// <summary>What else <c>boot-once.sh</c> must do with either boot loader.</summary>
public abstract class BootOnceTests(EmulatedBootLoader vm) : TrialBootTests(vm)
{
    [Fact]
    public async Task A_kernel_that_ends_in_emergency_mode_falls_back_and_is_not_tried_again()
    {
        const string Helper = "/usr/sbin/mount.data";
        await Vm.Run($@"printf '#!/bin/sh\n[ $(uname -r) != {Vm.New} ] && exec mount -t tmpfs -o size=64m none $2\n' >{Helper}");
        await Vm.Run($"chmod 755 {Helper} && mkdir /data && echo 'none /data data defaults 0 0' >>/etc/fstab");
        await Vm.Run($"NANNY_BOOT_SECONDS=60 {Script} arm {Vm.New}");
        var shownBefore = (await Vm.ReadConsole()).Length;
        await Vm.Reboot(); // no shell answers in emergency mode

        await AssertHasFallenBack("the boot did not get past mounting the file systems, as in emergency mode");
        Assert.Single((await Vm.ReadConsole())[shownBefore..].Split("You are in emergency mode").Skip(1));
        Assert.Equal(new BootEntry(Vm.Old, HasImage: true, HasInitrd: true), await Vm.ReadDefault());
    }

    [Fact]
    public async Task The_pin_moves_to_a_fix_below_a_failed_kernel_and_ends_when_that_kernel_is_removed()
    {
        const string Failed = "99.0.1-1-pve";
        await Vm.Run($"cd /boot && cp vmlinuz-{Vm.New} vmlinuz-{Failed} && cp /lab/initrd-no-root initrd.img-{Failed}");
        await Vm.Run($"proxmox-boot-tool kernel pin {Vm.Old} && proxmox-boot-tool refresh && mkdir -p {State} && cp -p {Pin} {State}/pin");
        await Vm.Run($@"printf '{Failed}\nit did not finish booting\n' >{State}/failed");
        await Arm();
        await Vm.Reboot();
        await Vm.Run(WaitForVerdict);

        Assert.Equal(Vm.New, await Vm.ReadKernel());
        Assert.Equal($"{Failed}\nit did not finish booting\n{Vm.New}\n", await Vm.Run($"cat {State}/failed {Pin}"));
        Assert.Equal(new BootEntry(Vm.New, HasImage: true, HasInitrd: true), await Vm.ReadDefault());
        await Vm.Run($"rm /boot/*-{Failed} && {Script} settle {Vm.New}");
        await AssertNothingIsLeft();
    }

    [Fact]
    public async Task After_a_hang_a_reset_brings_the_old_kernel()
    {
        await Vm.Run($"cp /lab/initrd-hang /boot/initrd.img-{Vm.New}");
        await Arm();
        await Vm.RebootAndResetAt("lab-hangs");

        await AssertHasFallenBack("it did not finish booting");
    }

    [Fact]
    public async Task A_kernel_that_renames_the_network_card_falls_back_and_gets_another_try_once_that_is_fixed()
    {
        const string Link = "/etc/systemd/network/10-renamed.link";
        await Vm.Run($@"printf '[Match]\nKernelVersion={Vm.New}\nOriginalName=eth0\n[Link]\nName=eth0np0\n' >{Link}");
        await Vm.Run($"NANNY_BOOT_SECONDS=30 {Script} arm {Vm.New}"); // too short for a healthy boot on a busy machine
        await Vm.Reboot();

        // On a busy machine, the new kernel has already given up by the time that a shell answers.
        if (await Vm.ReadKernel() == Vm.New)
        {
            await Vm.Booted();
        }

        await AssertHasFallenBack("vmbr0 had no link or address");
        await Vm.Run($"rm {Link}");
        await Arm();
        await Vm.Reboot();
        await Vm.Run(WaitForVerdict);
        Assert.Equal(Vm.New, await Vm.ReadKernel());
        await AssertNothingIsLeft();
    }

    [Fact]
    public async Task An_owners_pin_is_left_alone()
    {
        await Vm.Run($"proxmox-boot-tool kernel pin {Vm.Old} && proxmox-boot-tool refresh");

        Assert.Contains("that pin is left alone", await Vm.Fails($"{Script} arm {Vm.New}"), StringComparison.Ordinal);
        await Vm.Run($"{Script} remove");
        await AssertNothingIsLeft(exceptPin: true);
    }

    [Fact]
    public async Task The_removal_ends_a_trial_that_is_prepared()
    {
        await Arm();
        await Vm.Run($"{Script} remove");

        await AssertNothingIsLeft();
    }

    [Fact]
    public async Task After_a_power_cut_at_any_step_of_the_preparation_it_boots_and_no_pin_is_forgotten()
    {
        var step = 1;
        for (; await IsCutShort(step, $"{Script} arm {Vm.New}"); step++)
        {
            await Vm.Run(WaitForVerdict);
            await AssertNothingIsLeft();
            await Vm.Restore();
        }

        Assert.Equal(6, step);
    }

    [Fact]
    public async Task After_a_power_cut_at_any_step_of_the_cleanup_it_boots_and_no_pin_is_forgotten()
    {
        await Arm();
        await Vm.Run("touch /lab/hold");
        await Vm.Reboot();
        await Vm.Save("booted");
        var step = 1;
        for (; await IsCutShort(step, $"rm /lab/hold; {WaitForVerdict}"); step++)
        {
            await Vm.Run($"rm -f /lab/hold; {WaitForVerdict}");
            await AssertNothingIsLeft();
            await Vm.Restore("booted");
        }

        Assert.Equal(4, step);
    }

    // Resets the machine in place of a step's second sync, when Linux would find its changes and GRUB would not. False when the command
    // has fewer steps.
    private async Task<bool> IsCutShort(int step, string command) =>
        !(await Vm.Run($"echo {2 * step} >/run/cut; {command} && echo survived")).Contains("survived", StringComparison.Ordinal);
}

/// <summary>A good and a bad trial, which every supported layout must pass. No agent and no server run in the machine.</summary>
public abstract class TrialBootTests(EmulatedBootLoader vm) : IAsyncLifetime
{
    protected const string Pin = "/etc/kernel/proxmox-boot-pin";
    protected const string WaitForVerdict =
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

    protected async Task AssertNothingIsLeft(bool exceptPin = false)
    {
        Assert.Equal(string.Empty, await vm.Run("find /etc -name '*nanny*boot*' -o -name boot-once"));
        Assert.Equal(exceptPin ? $"{vm.Old}\n" : string.Empty, await vm.Run($"test ! -e {Pin} || cat {Pin}"));
        var loader = await ReadBootLoader();
        Assert.DoesNotContain("nanny", loader, StringComparison.OrdinalIgnoreCase);
        var defaults = loader.Split('\n').Where(line => line.Contains("default", StringComparison.Ordinal));
        Assert.Equal(exceptPin, defaults.Any(line => line.Contains(vm.Old, StringComparison.Ordinal)));
    }

    protected Task<string> Arm() => vm.Run($"{Script} arm {vm.New}");

    protected async Task AssertHasFallenBack(string reason)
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
