namespace NannyOrleans.Protocol.Jobs;

/// <summary>
/// The list of all that an agent with <c>watch_only: true</c> does. The agent decides by it, and the server asks it so as to send nothing
/// else. A kind of job or a member that is not named here is refused.
/// </summary>
public static class WatchOnly
{
    /// <summary>The command on the host that ends it.</summary>
    public const string EndLine = "nannyagent set watch_only false && systemctl restart nannyagent";

    /// <summary>Gives a job as such an agent runs it; null when that refuses it.</summary>
    public static Job? Admit(Job job)
    {
        var asked = WithoutPermissions(job);
        if (AllowedPart(asked) is not { } allowed)
        {
            return null;
        }

        // The two differ when any other member is set.
        allowed = allowed with { StartBy = job.StartBy, Campaign = job.Campaign };
        return allowed == asked ? allowed : null;
    }

    // A check is still of use without them: it runs no version command, blocks no version, and fails for a container that is stopped.
    private static Job WithoutPermissions(Job job) => job switch
    {
        PatchJob { BlockedVersions: not null } patch => WithoutPermissions(patch with { BlockedVersions = null, KeepsBlocks = true }),
        PatchGuest guest => guest with { AllowsCommands = false, StartStopped = false },
        PatchHost host => host with { AllowsCommands = false, RemovesOldKernels = false, RemovesBadKernels = false },
        PatchJob patch => patch with { AllowsCommands = false },
        _ => job,
    };

    private static Job? AllowedPart(Job job) => job switch
    {
        PatchJob { Script: { Name: not null, Signer: ScriptSigner.Catalogue } } patch => CheckOf(patch),
        Diagnose diagnose => new Diagnose(job.Id, job.TimeoutSeconds, diagnose.Vmid)
        {
            ExpectedFamily = diagnose.ExpectedFamily,
            Repository = diagnose.Repository,
            Changelog = diagnose.Changelog,
        },
        MailRoot mail => new MailRoot(job.Id, job.TimeoutSeconds, mail.Subject, mail.Text),
        _ => null,
    };

    private static PatchJob? CheckOf(PatchJob job)
    {
        PatchJob? check = job switch
        {
            PatchHost => new PatchHost(job.Id, job.TimeoutSeconds, PatchMode.DryRun, job.Exclusions, job.Script),
            PatchGuest guest => new PatchGuest(job.Id, job.TimeoutSeconds, guest.Vmid, PatchMode.DryRun, job.Exclusions, job.Script)
            {
                WaitSeconds = guest.WaitSeconds,
                UpgradeProtection = guest.UpgradeProtection,
            },
            PatchVm vm => new PatchVm(job.Id, job.TimeoutSeconds, vm.Vmid, PatchMode.DryRun, job.Exclusions, job.Script)
            {
                WaitSeconds = vm.WaitSeconds,
                AsksSystem = vm.AsksSystem,
            },
            _ => null,
        };
        if (check is null)
        {
            return null;
        }

        // In a dry run, these only change what is listed.
        return check with
        {
            Source = job.Source,
            SecurityOnly = job.SecurityOnly,
            Autoremove = job.Autoremove,
            Versions = job.Versions,
            HeldVersions = job.HeldVersions,
            RecentVersions = job.RecentVersions,
            UsesPackageBlacklist = job.UsesPackageBlacklist,
            KeepsBlocks = job.KeepsBlocks,
            Manifests = job.Manifests,
            KnownPackages = job.KnownPackages,
            HealthyBootAt = job.HealthyBootAt,
            Applications = job.Applications,
            NeverRestart = job.NeverRestart,
            ListsRestarts = job.ListsRestarts,
            Gentle = job.Gentle,
        };
    }
}
