using NannyOrleans.Lab.RealCeph;
using NannyOrleans.Lab.Verbs;

namespace NannyOrleans.Lab.Commands;

/// <summary>`systemctl` on a lab host: reboot, the daemons of a real Ceph, and the questions about units that a host has.</summary>
internal sealed class Systemctl(LabHost host)
{
    private static readonly string[] Always = ["corosync", "pvestatd", "pveproxy", "pvedaemon", "pve-ha-lrm", "pve-ha-crm", "pvescheduler", "pve-firewall", "ssh", "cron", "lxcfs", "watchdog-mux"];

    private readonly CephServices ceph = new(host.Directory, host.Plan);

    public Answer Run(IReadOnlyList<string> words)
    {
        if (!host.State.IsOn) { return host.Unusable()!; }
        switch (words.Where(w => !w.StartsWith('-')).ToList())
        {
            case ["reboot"]:
                new LabVerbs(host.Directory, _ => { }).AskReboot(host.Name);
                return new Answer.Ends(0);
            case ["is-system-running"]:
                return Answer.Says("running\n");
            case ["is-active", .. { Count: > 0 } units]:
                var active = units.Select(IsActive).ToList();
                var told = words.Contains("--quiet") || words.Contains("-q") ? "" : string.Concat(active.Select(a => a ? "active\n" : "inactive\n"));
                return new Answer.Ends(active.Contains(true) ? 0 : 3, told);
            case [("start" or "stop" or "restart" or "kill") and var action, var unit] when CephDaemonOf(unit) is { } daemon:
                if (action is not "start") { ceph.Stop([daemon], isClean: action is not "kill"); }
                if (action is "start" or "restart") { ceph.Start(daemon); }
                return new Answer.Ends(0);
            case ["show", ..]:
                return Answer.Says(string.Concat(Always.Select(Show)));
            case ["list-jobs"]:
                return Answer.Says(
                    host.State.OnbootDone ? "No jobs running.\n" : "JOB UNIT TYPE STATE\n1 pve-guests.service start running\n");
            default:
                return Answer.Dies(1, $"nanny-lab: `systemctl {string.Join(' ', words)}` is not in this lab");
        }
    }

    // A file in the host's /var/lib/lab-faults breaks a service: NAME always, NAME@KERNEL only under that kernel, and NAME.reload only
    // its last reload.
    private bool HasFault(string file) => File.Exists($"{host.Directory.Host(host.Name)}/var/lib/lab-faults/{file}");

    private bool HasFailed(string name) => HasFault(name) || HasFault($"{name}@{Kernel}");

    private string Kernel => File.ReadAllText($"{host.Directory.Host(host.Name)}/proc/sys/kernel/osrelease").Trim();

    private string Show(string name)
    {
        var state = HasFailed(name) ? "failed\nSubState=failed\nResult=exit-code"
            : IsActive(name) ? "active\nSubState=running\nResult=success"
            : "inactive\nSubState=dead\nResult=success";
        var invocation = HasFailed(name) ? "0badc0de" : host.State.BootId[..8];
        var reloadResult = HasFault($"{name}.reload") ? "exit-code" : "success";
        return $"Id={name}.service\nType=simple\nActiveState={state}\nUnitFileState=enabled\nLoadState=loaded\nNRestarts=0\nMainPID=0\n"
            + $"InvocationID={invocation}\nReloadResult={reloadResult}\n\n";
    }

    private bool IsActive(string unit)
    {
        var name = unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;
        return name switch
        {
            "pve-cluster" => host.State.HasPmxcfs,
            "corosync" => host.Plan.IsClustered && host.State.HasCorosync,
            _ => CephDaemonOf(unit) is { } daemon ? ceph.IsRunning(daemon) : Always.Contains(name) && !HasFailed(name),
        };
    }

    private CephDaemon? CephDaemonOf(string unit) =>
        ceph.On(host.Name).Find(daemon => unit == daemon.Unit || unit == $"{daemon.Unit}.service");
}
