namespace NannyOrleans.Scripts.Tests;

/// <summary>Whether a restart is wanted, where the system has a kernel of its own and where it has none.</summary>
public sealed class AptRestartTests
{
    private const string Menu = """
        if [ "${next_entry}" ] ; then
           set default="${next_entry}"
        else
           set default="0"
        fi
        menuentry 'Debian GNU/Linux' {
            linux /boot/vmlinuz-6.1.0-30-amd64 root=/dev/vda1 ro
        }
        menuentry 'Debian GNU/Linux, with Linux 6.1.0-9-amd64' {
            linux /boot/vmlinuz-6.1.0-9-amd64 root=/dev/vda1 ro
        }
        """;

    [Fact] // ScriptRuleTests of the agent has the cases.
    public async Task A_machine_wants_a_restart_for_a_newer_kernel()
    {
        await using var machine = await Running("6.1.0-9-amd64", "6.1.0-9-amd64 6.1.0-30-amd64");

        Assert.True((await machine.Patch("--dry-run")).Succeeded().RebootRequired);
    }

    [Theory]
    [InlineData("set default=\"0\"", "6.1.0-9-amd64", true)]
    [InlineData("set default=\"0\"", "6.1.0-30-amd64", false)]
    [InlineData("set default=\"1>2\"", "6.1.0-9-amd64", null)] // somebody chose another one, and only GRUB knows which that is
    public async Task A_machine_starts_what_GRUB_starts_by_itself(string choice, string running, bool? wanted)
    {
        await using var machine = await Running(running, "6.1.0-9-amd64 6.1.0-30-amd64");
        machine.Write("/boot/grub/grub.cfg", Menu.Replace("set default=\"0\"", choice, StringComparison.Ordinal));

        Assert.Equal(wanted, (await machine.Patch("--dry-run")).Succeeded().RebootRequired);
    }

    [Fact]
    public async Task A_new_build_of_the_running_kernel_wants_a_restart()
    {
        await using var machine = await Running("6.1.0-9-amd64", "6.1.0-9-amd64");
        await machine.Install(new Package("linux-image-6.1.0-9-amd64", "6.1.27-1"));
        Assert.False((await machine.Patch("--dry-run")).Succeeded().RebootRequired);
        await machine.Publish(new Package("linux-image-6.1.0-9-amd64", "6.1.27-2"));

        Assert.True((await machine.Patch()).Succeeded().RebootRequired);
    }

    [Fact]
    public async Task A_container_has_no_kernel_of_its_own()
    {
        await using var machine = await Running("6.1.0-9-amd64", "6.1.0-30-amd64", isContainer: true);

        Assert.False((await machine.Patch("--dry-run")).Succeeded().RebootRequired);
    }

    private static async Task<DebianMachine> Running(string kernel, string installed, bool isContainer = false)
    {
        var machine = await DebianMachine.Start(isContainer);
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "1.0")); // a repository without any package counts as none
        machine.Write("/usr/local/bin/uname", $"#!/bin/sh\ncase $1 in -r) echo {kernel} ;; -v) echo '#1 SMP PREEMPT_DYNAMIC Debian 6.1.27-1 (2023-05-08)' ;; esac\n");
        await machine.Succeed($"chmod +x /usr/local/bin/uname; mkdir -p /boot; for kernel in {installed}; do : >/boot/vmlinuz-$kernel; done");
        return machine;
    }
}
