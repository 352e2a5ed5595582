using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Drains;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Tests.Drains;

/// <summary>
/// Node pve1 of three, with the running containers 100 (order 1), 101 (order 2) and 102, and the stopped 103. A file <c>stuck-VMID</c>
/// keeps a guest from changing its state, and <c>on-COMMAND</c> is a script that runs after that command.
/// </summary>
internal sealed class DrainHost : IDisposable
{
    public const string Members = "etc/pve/.members";

    private const string Pvenode = """
        for vms; do :; done
        echo "$*" >>$root/arguments
        echo "$1 $vms" >>$root/calls
        for vmid in $(echo $vms | tr , ' '); do
            [ ! -e $root/stuck-$vmid ] || continue
            sed -i "/lxc.$vmid.command/d" $root/proc/net/unix
            [ $1 = stopall ] || echo "0000: 00000002 00000000 00010000 0001 01 $vmid @$root/var/lib/lxc/$vmid/command" >>$root/proc/net/unix
        done
        [ $1 = stopall ] || echo 1 >$root/init
        [ ! -e $root/on-$1 ] || . $root/on-$1
        """;

    public DrainHost()
    {
        Files.WriteFacts();
        Files.Write(Members, """
            {"nodename":"pve1","cluster":{"name":"c","nodes":3,"quorate":1},
            "nodelist":{"pve1":{"id":1,"online":1},"pve2":{"id":2,"online":1},"pve3":{"id":3,"online":1}}}
            """);
        var nodes = Enumerable.Range(1, 3).Select(id => $"  node {{\n    name: pve{id}\n    nodeid: {id}\n    quorum_votes: 1\n  }}\n");
        Files.Write("etc/pve/corosync.conf", $"nodelist {{\n{string.Concat(nodes)}}}\n");
        Files.Container(100, "startup: order=1\n");
        Files.Container(101, "startup: order=2,up=30\n");
        Files.Container(102);
        Files.Container(103);
        Files.Runs(100, 101, 102);
        Files.Write("calls", string.Empty);
        Files.Write("init", $"{Environment.ProcessId}\n");
        Files.Write("etc/pve/ha/crm_commands", string.Empty);
        Files.Command("lxc-info", "cat $root/init");
        Files.Command("pvenode", Pvenode);
        Files.Command("ha-manager", "echo \"$3 $2\" >>$root/calls; echo \"$3-node-maintenance $4\" >>$root/etc/pve/ha/crm_commands");
        Files.Command("systemctl", """
            [ $1 = reboot ] || exit 0
            echo reboot >>$root/calls
            echo 5f0cbd1e-9d07-4f6c-8b6d-222222222222 >$root/proc/sys/kernel/random/boot_id
            sed -i /command/d $root/proc/net/unix
            """);
        Directory.CreateDirectory(Files.Host.State);
        Node = new(Files.Host, NodeName.Parse("pve1"), new(Eventually.Limit), Clock, default);
        Jobs = new(Files.Host, Clock);
    }

    public LabHost Files { get; } = new();

    public HurriedClock Clock { get; } = new();

    public PveNode Node { get; }

    public JobJournal Jobs { get; }

    public DrainRecord Record => new DrainJournal(Files.Host).Read();

    public string Calls => Files.Read("calls").TrimEnd().ReplaceLineEndings("; ");

    /// <summary>Creates the keeper of an agent that has just started.</summary>
    public DrainKeeper CreateKeeper() => new(Node, Jobs, NullLogger.Instance);

    /// <summary>Sweeps as a new agent would, after some time.</summary>
    public async Task SweepAfter(int seconds)
    {
        Clock.Skip(TimeSpan.FromSeconds(seconds));
        using var keeper = CreateKeeper();
        await keeper.Sweep();
    }

    public void Dispose() => Files.Dispose();
}
