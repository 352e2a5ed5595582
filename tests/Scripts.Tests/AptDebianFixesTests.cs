using static NannyOrleans.Scripts.Tests.AptSecurityTests;

namespace NannyOrleans.Scripts.Tests;

/// <summary>Installing only Debian's security fixes on a node.</summary>
public sealed class AptDebianFixesTests
{
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task Only_Debians_own_harmless_fixes_are_installed(string release)
    {
        await using var machine = await DebianMachine.Start(isContainer: false, release);
        var plain = Each("1", "lab-ssh", "lab-editor", "lab-needy", "lab-rival", "lab-victim", "lab-held", "intel-microcode", "lab-dkms");
        var ofProxmox = Each("1", "proxmox-ve", "lab-rebuilt");
        await machine.Install([.. plain, .. ofProxmox]);
        await machine.PublishIn(Archive.Debian(release), [.. plain, new("lab-editor", "2")]);
        await machine.PublishIn(Archive.Proxmox(release), [.. ofProxmox, new("proxmox-ve", "2")]);
        await machine.PublishIn(
            Archive.Security(release),
            [
                .. Each("2", "lab-ssh", "lab-rebuilt", "lab-held", "intel-microcode", "lab-dkms"),
                Needing("lab-needy", "2", "proxmox-ve (>= 2)"), new("lab-rival", "2") { Fields = "Conflicts: lab-victim" },
            ]);
        machine.Variables = ["NANNY_DEBIAN_FIXES=1"];

        var found = (await machine.Patch("--host", "--security-only", "--exclude", "lab-held")).Succeeded();

        Assert.Equal(["lab-ssh 1 2"], found.Changes);
        Assert.Empty(found.Removed);
    }

    [Fact]
    public async Task A_fix_that_would_rebuild_the_initrd_waits()
    {
        await using var machine = await DebianMachine.Start(isContainer: false, "bookworm");
        Package[] installed =
        [
            new("lab-ssh", "1") { PostInstall = "# no need for update-initramfs" },
            new("lab-shell", "1") { Activates = "update-initramfs" },
            new("lab-fsck", "1") { PostInstall = "[ ! -x /usr/sbin/update-initramfs ] || update-initramfs -u" },
            new("lab-crypt-hooks", "1") { Fields = "Source: lab-crypt", Ships = "/usr/share/initramfs-tools/hooks/crypt" },
            new("lab-crypt", "1"),
        ];
        await machine.Install([.. installed, new("proxmox-ve", "1")]);
        await machine.PublishIn(Archive.Debian("bookworm"), installed);
        await machine.PublishIn(Archive.Security("bookworm"), [.. installed.Select(package => package with { Version = "2" })]);
        machine.Variables = ["NANNY_DEBIAN_FIXES=1"];

        Assert.Equal(["lab-ssh 1 2"], (await machine.Patch("--host", "--security-only")).Succeeded().Changes);
    }

    [Theory]
    [InlineData("lab-curl", "")]
    [InlineData("liblab-tls", "reload pvedaemon.service\nreload pveproxy.service\n")]
    public async Task A_library_fix_and_its_revert_reload_the_running_daemons_of_Proxmox(string package, string calls)
    {
        await using var machine = await DebianMachine.Start(isContainer: false, "bookworm");
        await machine.Install(Each("1", "proxmox-ve", package));
        await machine.PublishIn(Archive.Debian("bookworm"), Each("1", package));
        await machine.PublishIn(Archive.Security("bookworm"), Each("2", package));
        machine.Write("/usr/local/bin/systemctl", """
            #!/bin/sh
            case "$*" in
                'is-active --quiet pvedaemon.service' | 'is-active --quiet pveproxy.service') ;;
                is-active*) exit 3 ;;
                list-units*) ;;
                *reload* | *start* | *stop*) echo "$*" >>/calls ;;
            esac
            """);
        await machine.Succeed("chmod +x /usr/local/bin/systemctl && mkdir -p /run/systemd/system && touch /calls");

        var installed = await RevertRun.Start(machine, $"{RevertRun.Saving} NANNY_DEBIAN_FIXES=1", "--host", "--security-only");
        Assert.Equal((0, calls), (installed.Result.ExitCode, machine.Read("/calls")));

        var reverted = await RevertRun.Start(machine, RevertRun.Reverting(package), "--host");
        Assert.Equal(($"{package} reverted", calls + calls), (reverted.States, machine.Read("/calls")));
    }

    [Fact]
    public async Task A_follower_installs_only_what_it_had_seen_before_the_leaders_task()
    {
        await using var machine = await DebianMachine.Start(isContainer: false, "bookworm");
        await machine.Install(Each("1", "proxmox-ve", "lab-ssh", "lab-curl"));
        await machine.PublishIn(Archive.Debian("bookworm"), Each("1", "lab-ssh", "lab-curl"));

        Assert.Empty(await Run(task: 1, leadersTask: 0, new Package("lab-ssh", "2")));
        Assert.Equal(["lab-ssh 1 2"], await Run(task: 3, leadersTask: 2, new Package("lab-curl", "2")));
        Assert.Empty(await Run(task: 5, leadersTask: 4, new Package("lab-curl", "3")));

        async Task<IEnumerable<string>> Run(int task, int leadersTask, params Package[] fixes)
        {
            await machine.PublishIn(Archive.Security("bookworm"), fixes);
            machine.Variables = [$"NANNY_DEBIAN_FIXES={task}", $"NANNY_FIXES_SEEN_BEFORE={leadersTask}"];
            return (await machine.Patch("--host", "--security-only")).Succeeded().Changes;
        }
    }
}
