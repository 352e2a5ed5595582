using NannyOrleans.Scripts.Tests;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>A lab inside a <see cref="SystemdMachine"/>. The machine's own agent looks at the lab's host pve9.</summary>
internal static class InnerLab
{
    public const string Hosts = $"{SystemdMachine.Lab}/pve/hosts";

    // Named unlike those of the other lab, which may be at the same server.
    public const string Host = $"{Hosts}/pve9";

    public const string Path = $"{Host}/usr/sbin:{Host}/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Where the machine has the lab's program.</summary>
    private const string Programs = "/opt/lab";

    /// <summary>Where a machine has control groups of version 1, its systemd leaves out two that LXC wants.</summary>
    private const string Groups = """
        [ -e /sys/fs/cgroup/cgroup.procs ] || mount -o remount,rw /sys/fs/cgroup
        [ -e /sys/fs/cgroup/cgroup.procs ] || for one in cpu cpuacct; do
            ! mountpoint -q /sys/fs/cgroup/$one || continue
            rm -f /sys/fs/cgroup/$one
            mkdir -p /sys/fs/cgroup/$one
            mount -t cgroup -o $one cgroup /sys/fs/cgroup/$one
        done
        """;

    /// <summary>The lab's <c>env</c> leads into a system of the host's own, and this machine's systemd is outside.</summary>
    private const string SystemdRun = "#!/bin/sh\nPATH=/usr/bin:/bin exec /usr/bin/systemd-run \"$@\"\n";

    /// <summary>The directories that the machine needs of this one.</summary>
    public static (string Here, string There)[] Shared =>
    [
        ("/var/cache/nanny-lab", "/var/cache/nanny-lab"),
        ("/etc/apt", "/opt/apt"), // a mirror is a part of each recipe
        (System.IO.Path.GetDirectoryName(BuiltProgram.Of("Lab"))!, Programs), // not below /tmp: services have one of their own
    ];

    /// <summary>Brings the lab up, and tells the agent's unit where to look and where the lab's commands write.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="agent">The agent's program there.</param>
    /// <param name="plan">The lines of the lab's plan after that of pve9.</param>
    public static async Task StartLab(this SystemdMachine machine, string agent, IEnumerable<string> plan)
    {
        await DebianBase.Path("host-9.3");
        await machine.Write("/root/plan", $"host 1 pve9 10.97.0.11\n{string.Join('\n', plan)}\n");
        await machine.Write("/root/systemd-run", SystemdRun);
        await machine.Write("/etc/systemd/system/nannyagent.service.d/lab.conf", $"""
            [Service]
            ExecStart=
            ExecStart={agent} --root {Host} run
            Environment=PATH={Path}
            ReadWritePaths={SystemdMachine.Lab}
            """);
        await machine.Succeed($"""
            set -e
            {Groups}
            mount --bind /opt/apt /etc/apt
            {Programs}/nanny-lab up --dir {SystemdMachine.Lab}/pve --plan /root/plan
            umount /etc/apt
            mkdir -p {Host}/run/systemd/system
            install /root/systemd-run {Host}/usr/bin/
            """);
    }

    /// <summary>Makes the machine pve9 also for the commands of an agent that is installed later, from its package.</summary>
    public static async Task PrepareForPackagedAgent(this SystemdMachine machine)
    {
        await machine.Write("/usr/local/sbin/nannyagent", $"#!/bin/sh\nPATH={Path} exec /usr/bin/nannyagent --root {Host} \"$@\"");
        await machine.Succeed($"""
            chmod +x /usr/local/sbin/nannyagent && mkdir -m 700 /var/lib/nannyagent && ln -s {Host}/etc/pve /etc/
            ln -s /etc/nannyagent {Host}/etc/ && ln -s /var/lib/nannyagent {Host}/var/lib/
            """);
    }

    /// <summary>Runs a command in one of pve9's containers.</summary>
    public static Task<string> Inside(this SystemdMachine machine, int vmid, string[] command) =>
        machine.Succeed($"PATH={Path} pct exec {vmid} -- {string.Join(' ', command.Select(Quoted))}");

    private static string Quoted(string word) => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
