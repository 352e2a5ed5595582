using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;
using NannyOrleans.Lab.Verbs;

namespace NannyOrleans.Lab.Commands;

/// <summary>`pct destroy`: the checks, their order and the messages of pve-container 6.1.</summary>
internal sealed class Destruction(LabHost host, Arguments arguments)
{
    private const string Folder = "lxc";

    private readonly int vmid = arguments.Vmid;

    public static CommandSpec Spec { get; } = new("destroy", TakesVmid: true, TakesRest: false,
        [CommandOption.Boolean("force"), CommandOption.Boolean("purge"), CommandOption.Boolean("destroy-unreferenced-disks")],
        "pct destroy <vmid> [OPTIONS]");

    public Answer Run()
    {
        var (held, timedOut) = host.LockGuest(vmid);
        if (held is null) { return timedOut!; }
        using (held)
        {
            var warnings = "";
            if (host.Conf(Folder, vmid, ref warnings) is not { } conf) { return host.Missing(Folder, vmid, 2); }
            return Refusal(conf) is { } refusal ? Answer.Dies(255, refusal) : Destroy();
        }
    }

    private string? Refusal(GuestConf conf)
    {
        if (conf["protection"] is "1") { return $"can't remove CT {vmid} - protection mode enabled"; }
        if (conf["lock"] is { } why) { return $"CT is locked ({why})"; }
        if (!arguments.Is("purge") && new HaView(host).Manages(vmid))
        {
            return $"unable to remove CT {vmid} - used in HA resources and purge parameter not set.";
        }

        if (!arguments.Is("force") && IsRunning()) { return $"unable to destroy CT {vmid} - container is running"; }
        return host.IsQuorate ? null : "cluster not ready - no quorum?";
    }

    private Answer Destroy()
    {
        var files = new ClusterFiles(host.Directory, host.Plan);
        var task = HostTask.Begin(host.Directory, host.Name, "vzdestroy", vmid);
        var said = "";
        if (IsRunning())
        {
            said += $"forced to stop CT {vmid} before destroying!\n";
            host.Guests.Kill(vmid);
        }

        new UsedGuestIds(host).Record(vmid);

        // The volumes go first. What is left of the conf keeps the number taken until the end.
        host.Guests.Remove(vmid);
        files.Write(host.Name, host.ConfPath(Folder, vmid), "lock: destroyed\n");
        PausePoint.Pass(host, vmid, "destroy-locked");
        if (File.Exists($"{host.EtcPve}/firewall/{vmid}.fw")) { files.Delete(host.Name, $"firewall/{vmid}.fw"); }
        if (arguments.Is("purge"))
        {
            said += $"purging CT {vmid} from related configurations..\n";
            GuestVerbs.WriteHa(host.Directory, host.Plan, host.Name, vmid, "lxc", managed: false);
        }

        if (host.Plan.Guests.Any(planned => planned.Vmid == vmid)) { host.Directory.ForgetGuest(vmid); }
        files.Delete(host.Name, host.ConfPath(Folder, vmid));
        task.End(null);
        return Answer.Says(said);
    }

    private bool IsRunning() => host.Guests.Running().Contains(vmid);
}
