namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>What an update of the node does. It always brings a new kernel.</summary>
internal enum HostFault
{
    None,

    /// <summary>A guest's service doesn't start under the new kernel.</summary>
    KernelStopsService,

    /// <summary>The GPU that a guest is given has no device file under the new kernel.</summary>
    KernelLosesDevice,

    /// <summary>The port of the guests' bridge has another name under the new kernel.</summary>
    KernelRenamesPort,

    /// <summary>The installation breaks one of Proxmox VE's services.</summary>
    BreaksNodeService,

    /// <summary>A module in use is not built for the new kernel.</summary>
    ModuleIsNotBuilt,
}

/// <summary>The update of the node in one night. The lab runs no kernel, so a bad one takes effect while the node is off.</summary>
/// <param name="Fault">What it does.</param>
/// <param name="Service">The service that <see cref="HostFault.KernelStopsService"/> stops.</param>
internal sealed record HostUpdate(HostFault Fault, Service Service)
{
    private const string Device = "dev/dri/renderD128";
    private const string Port = "sys/class/net/enp5s0";

    /// <summary>Gives the node the hardware that can be lost, and the faults of the installation.</summary>
    public async Task Prepare(Lab lab)
    {
        await lab.Configure(Guest.Home, "dev0", $"/{Device}");
        await RunInNode(lab, $"mkdir -p dev/dri {Port} && touch {Device} && ln -s ../vmbr1 {Port}/master && echo up >{Port}/operstate");
        if (Fault is HostFault.BreaksNodeService)
        {
            await RunInNode(lab, """
                mkdir -p var/lib/lab-faults etc/apt/apt.conf.d
                echo 'DPkg::Post-Invoke { "touch /var/lib/lab-faults/pvestatd"; };' >etc/apt/apt.conf.d/99fault
                """);
        }
        else if (Fault is HostFault.ModuleIsNotBuilt)
        {
            await RunInNode(lab, """
                old=$(cat proc/sys/kernel/osrelease)
                new=$(echo "$old" | awk -F - '{ print $1 "-" $2 + 1 "-pve" }')
                mkdir -p "lib/modules/$old" "lib/modules/$new"
                echo updates/dkms/apex.ko: >"lib/modules/$old/modules.dep" && : >"lib/modules/$new/modules.dep"
                echo 'apex 28672 0 - Live 0x0000000000000000 (OE)' >proc/modules
                """);
        }
    }

    /// <summary>Makes the effects of the new kernel.</summary>
    public async Task Boot(Lab lab)
    {
        if (Fault is HostFault.KernelStopsService)
        {
            var folder = Directory.CreateDirectory($"{lab.GetFolder(Service.Guest)}/upper/etc/systemd/system/{Service.Unit}.service.d");
            await File.WriteAllTextAsync($"{folder.FullName}/kernel.conf", "[Service]\nExecStartPre=/bin/false\n");
        }
        else if (Fault is HostFault.KernelLosesDevice)
        {
            await RunInNode(lab, $"rm {Device}");
        }
        else if (Fault is HostFault.KernelRenamesPort)
        {
            await RunInNode(lab, $"rm {Port}/master && mv {Port} {Port}np0");
        }
    }

    /// <summary>True when the node itself is broken.</summary>
    public bool HasBrokenNode(bool hasRebooted) =>
        Fault is HostFault.BreaksNodeService || (hasRebooted && Fault is not (HostFault.None or HostFault.KernelStopsService));

    public override string ToString() => Fault switch
    {
        HostFault.None => "a good update",
        HostFault.KernelStopsService => $"{Fault} ({Service.Unit} in {Service.Guest})",
        _ => $"{Fault}",
    };

    private static Task<string> RunInNode(Lab lab, string script) => Command.Run("env", "-C", lab.NodeRoot, "sh", "-ec", script);
}
