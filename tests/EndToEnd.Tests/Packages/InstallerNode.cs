using NannyOrleans.Scripts.Tests;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>Turns a <see cref="SystemdMachine"/> with its own network into a node on which <c>setup.sh</c> can run.</summary>
internal static class InstallerNode
{
    public const string Lab = $"/opt/lab/nanny-lab --dir {SystemdMachine.Lab}/pve";

    // The storages are those of Proxmox VE's installer, and the host has an address on its bridge.
    private const string Host = $$"""
        set -e
        printf 'dir: local\n\tcontent iso,vztmpl,backup\n\nlvmthin: local-lvm\n\tthinpool data\n\tvgname pve\n\tcontent rootdir,images\n' |
            {{Lab}} write storage.cfg
        for id in $(ls /etc/pve/lxc | cut -d . -f 1); do {{Lab}} conf $id rootfs local-lvm:vm-$id-disk-0,size=4G; done
        for id in $(ls /etc/pve/qemu-server | cut -d . -f 1); do {{Lab}} conf $id scsi0 local-lvm:vm-$id-disk-0,size=32G; done
        for program in sbin/pct sbin/qm sbin/pvesm bin/pvesh bin/pveam; do ln -s {{InnerLab.Host}}/usr/$program /usr/local/sbin/; done
        bridge=$({{Lab}} serve repo /opt/repo)
        ip link add name vmbr0 type veth peer name host netns "$bridge"
        nsenter --net="$bridge" ip link set dev host master vmbr0 up
        ip address add 10.99.255.11/16 dev vmbr0
        ip link set dev vmbr0 up
        rm -f /usr/sbin/policy-rc.d /etc/apt/sources.list
        cp -r /opt/apt/sources.list* /etc/apt/ # the lab finds its template by the mirror that it was made from
        printf %s "$bridge"
        """;

    /// <summary>Starts these guests, and returns the network namespace of another machine on their bridge.</summary>
    public static async Task<string> BecomeNode(this SystemdMachine machine, params string[] guests)
    {
        await machine.StartLab("/usr/bin/nannyagent", guests);
        await machine.PrepareForPackagedAgent();
        await machine.Install(new Package("pve-container", "6.1.10"));
        var output = await machine.Succeed(Host);
        return machine.Root + output.Split('\n')[^1];
    }

    /// <summary>Runs a command that must succeed, and may take longer than <see cref="SystemdMachine.Succeed"/> allows.</summary>
    public static async Task<string> RunToEnd(this SystemdMachine machine, string line)
    {
        await using var running = machine.Start($"{line} 2>&1; echo \"ended with $?\"");
        await Waiting.Until(
            () => Task.FromResult(running.Log), log => log.Contains("ended with "), "the line to end", TimeSpan.FromMinutes(10));
        Assert.True(running.Log.Contains("ended with 0"), running.Log);
        return running.Log;
    }
}
