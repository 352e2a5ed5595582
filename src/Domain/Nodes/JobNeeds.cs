using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Nodes;

/// <summary>The one check that keeps a job from an agent that does not know it, or would do it without a part that it needs.</summary>
public static class JobNeeds
{
    private static readonly Need[] All =
    [
        new(Capability.ReleaseUpgrades, "release upgrades", JobCode.UnsupportedJob, job => job is PatchJob { IsOfRelease: true }),
        new(Capability.Rehearsals, "rehearsals", JobCode.UnsupportedJob, job => job is PatchGuest { Rehearse: true }),
        new(Capability.Downloads, "downloads", JobCode.UnsupportedJob, job => job is PatchJob { KeepDownloadUntil: not null }),
        new(Capability.Reverts, "reverts", JobCode.UnsupportedJob, job => job is PatchJob { Revert: not null }),
        new(Capability.NodeUpdates, "a reboot with the shutdown of its guests", JobCode.UnsupportedJob,
            job => job is RebootHost { Plan: not null }),
        new(Capability.KernelRemoval, "reverting a kernel", JobCode.UnsupportedJob,
            job => job is RemoveKernel or RebootHost { BootsKernel: not null }),
        new(Capability.DebianSecurity, "Debian's security fixes alone", JobCode.UnsupportedJob,
            job => job is PatchHost { DebianSecurity: true }),
        new(Capability.PointRemoval, "the removal of a restore point", JobCode.UnsupportedJob, job => job is RemoveRestorePoints),
        new(Capability.RebootProbes, "health checks around the reboot of a host", JobCode.UnsupportedJob,
            job => job.Protection?.Look is { IsAroundReboot: true }),
        new(Capability.ClientChecks, "the health check after a run", JobCode.UnsupportedJob,
            job => job.Protection?.Look is { IsAfterRun: true }),
        new(Capability.Protection, "snapshots, backups and health checks", JobCode.NoProtection,
            job => job is ProtectionJob || job.Protection?.Policy.IsRequired() is true),
        new(Capability.BackupRetention, "keep_backups", JobCode.UnsupportedJob, KeepsMoreBackups),
        new(Capability.Applications, "the names and digests of images", JobCode.UnsupportedJob,
            job => job is PatchJob patch && patch.Exclusions.Concat(patch.Versions ?? []).Any(name => name.Contains('/'))),
        new(Capability.Applications, "a protected update of images", JobCode.UnsupportedJob,
            job => job is PatchJob { HasStages: true, Protection: not null }),
        new(Capability.Applications, "commands before and after an update", JobCode.UnsupportedJob, HasCommands),
        new(Capability.UpgradeCheck, "the upgrade check", JobCode.UnsupportedJob, job => job is Diagnose { UpgradeCheck: true }),
        new(Capability.RebootChecks, "the check before a reboot", JobCode.UnsupportedJob, job => job.RestartCheck is not null),
        new(Capability.CephDaemons, "single daemons of Ceph", JobCode.UnsupportedJob,
            job => job is RestartCeph or SetCephFlag { Osds: not null }),
        new(Capability.Mail, "mail", JobCode.NoProtection, job => job is MailRoot),
        new(Capability.Aftercare, "health checks some time after an update", JobCode.UnsupportedJob,
            job => job is SettleSnapshots || job.Protection?.Look is not null),
        new(Capability.AnswerProbes, "the health checks of sites, DNS servers and forwarding", JobCode.UnsupportedJob,
            job => RepeatsCheck(job, Capability.AnswerProbes)),
        new(Capability.ClientChecks, "this health check", JobCode.UnsupportedJob,
            job => job.Protection?.Look is { IsAfterRun: true } || RepeatsCheck(job, Capability.ClientChecks)),
        new(Capability.ServiceChecks, "this health check", JobCode.UnsupportedJob, job => RepeatsCheck(job, Capability.ServiceChecks)),

        // An update with this option is installed all the same, and says that the services were not restarted.
        new(Capability.ServiceRestarts, "a restart of services", JobCode.UnsupportedJob,
            job => job is PatchJob { RestartServices.Alone: true }),
    ];

    /// <summary>Says why a node's agent can't take a job; null when it can.</summary>
    public static Refusal? Unmet(Job job, NodeName node, Inventory? inventory)
    {
        if (Capability.Has(inventory, Capability.WatchOnly) && WatchOnly.Admit(job) is null)
        {
            return WatchingAgents.Refusal(node);
        }

        if (All.FirstOrDefault(need => need.IsOf(job) && !Capability.Has(inventory, need.Capability)) is not { } unmet)
        {
            return ApplicationNeeds.Unmet(job, node, inventory) ?? NotAllowed(job, node, inventory);
        }

        return new(unmet.Code, $"The agent of {node} is too old for {unmet.What}. Upgrade it first.");
    }

    /// <summary>True for an update with a command before or after it.</summary>
    public static bool HasCommands(Job job) => job is PatchJob and not PatchJob { CommandBefore: null, CommandAfter: null };

    // An older agent would take such a probe for one that a person has deleted, and the guest for well.
    private static bool RepeatsCheck(Job job, string capability) =>
        job.Protection?.Look?.Probes.Any(name => OlderAgents.FindCapability(CheckText.ReadId(name)) == capability) is true;

    // An older agent would remove all but three.
    private static bool KeepsMoreBackups(Job job) =>
        job is PatchGuest or PatchVm or ProtectGuest
        && job.Protection?.Policy is { KeepBackups: > 3, Method: ProtectionMethod.Backup or ProtectionMethod.SnapshotOrBackup };

    private static Refusal? NotAllowed(Job job, NodeName node, Inventory? inventory)
    {
        if (!HasCommands(job) || Capability.Has(inventory, Capability.UpdateCommands))
        {
            return null;
        }

        return new(JobCode.CommandsNotAllowed,
            $"A command is set to run before or after this update, and the agent of {node} does not allow that. "
            + $"On {node}, set update_commands: true in /etc/nannyagent/config.yml and run: systemctl restart nannyagent");
    }

    private sealed record Need(string Capability, string What, string Code, Func<Job, bool> IsOf);
}
