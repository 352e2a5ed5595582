using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>What is done with a guest after its update.</summary>
internal enum PostUpdateAction
{
    /// <summary>It stays as it is, and so does its snapshot.</summary>
    Leave,

    /// <summary>It is well. Snapshots that nothing needs any more are removed.</summary>
    Prune,

    /// <summary>It is well so far. All its snapshots stay until a later look.</summary>
    Watch,

    /// <summary>It is worse and stays so. Its snapshot is kept until it is well again.</summary>
    Keep,

    /// <summary>It goes back to its snapshot.</summary>
    RollBack,
}

/// <summary>The decisions of a protected update. Its steps read the world, ask here, and act.</summary>
internal static class UpdateVerdict
{
    /// <summary>Says why a guest is not updated, by its probes before the update; null when it can be.</summary>
    public static Cause? CannotProbe(IReadOnlyList<ProbeResult> before, bool isVm)
    {
        if (before.FindSilence() is not { } silent)
        {
            return null;
        }

        var stopped = isVm ? JobCode.VmNotRunning : JobCode.ContainerNotRunning;
        var code = silent.Type is FailureType.Stopped ? stopped : JobCode.NoProtection;
        return new(code, $"the guest cannot be checked: {silent}");
    }

    /// <summary>The warning for containers that no probe has seen before the update; null when each engine has answered.</summary>
    public static string? UnprobedContainers(IReadOnlyList<ProbeResult> before)
    {
        var silent = Array.Find(before.ToChecks(), result => result is { Id.Type: CheckType.Docker or CheckType.Podman, Passed: false });
        if (silent is null)
        {
            return null;
        }

        var engine = silent.Id.Type is CheckType.Docker ? "Docker" : "Podman";
        return $"{engine} did not answer before the update, so the health checks do not cover its containers: check them yourself";
    }

    /// <summary>Joins the probes before the update with the snapshot or backup that was made.</summary>
    public static Evidence Saved(Evidence made, IReadOnlyList<ProbeResult> before, bool isSnapshotStale)
    {
        var evidence = made;
        if (isSnapshotStale)
        {
            evidence = new() { Unprotected = "its snapshot was gone or too old when the update could begin" };
        }

        if (before.Any(probe => probe.IsOfType(CheckType.Server)))
        {
            evidence = evidence with { NoRollback = "this server runs in it, and a rollback would erase the server's latest data" };
        }

        return evidence with { Before = before };
    }

    /// <summary>Says why the update must not run without a snapshot or backup; null when it may run.</summary>
    public static Cause? NotProtected(Evidence saved, Protection policy)
    {
        if (saved.Unprotected is { } reason && policy.IsRequired())
        {
            return new(JobCode.NoProtection, reason);
        }

        return null;
    }

    /// <summary>Adds what the update has made worse.</summary>
    /// <param name="saved">The evidence before the update.</param>
    /// <param name="effect">What the update did to the packages.</param>
    /// <param name="probed">What the probes after it came to.</param>
    /// <param name="detail">What the update said of its end.</param>
    /// <param name="stoppedBy">The user of Proxmox VE who has stopped the guest since the update began; null for none.</param>
    /// <param name="isOfPackages">False for the update of an image or application.</param>
    public static Evidence Probed(
        Evidence saved, PatchEffect effect, HealthOutcome probed, string? detail, string? stoppedBy, bool isOfPackages = true)
    {
        // A name server that is away is why such an update failed, and not its doing.
        var failed = probed.Failed.Where(result => effect is not PatchEffect.Tried || result.Id != CheckId.NameResolution).ToProbes();
        if (failed is [] && effect is PatchEffect.Broken && !isOfPackages)
        {
            var reason = PlainText.Of(detail ?? "its update did not finish", 600).TrimEnd('.');
            return saved with { Failed = [CheckId.Application.FailWith(reason)] };
        }

        var wasBroken = saved.Before.HasFailure(CheckType.Packages);
        if (failed is [] && effect is PatchEffect.Broken && !wasBroken)
        {
            return saved with { Failed = [CheckId.Packages.FailWith(PlainText.Of(detail ?? "broken", 600))] };
        }

        if (failed is [])
        {
            return saved with { Failed = failed, Watched = probed.ListWatched() };
        }

        var doubt = probed.Doubt ?? OtherCause(failed, stoppedBy);
        var noRollback = doubt ?? saved.NoRollback ?? FindRebootRisk(failed);
        return saved with { Failed = failed, NoRollback = noRollback, InDoubt = doubt is not null };
    }

    /// <summary>Adds that a release upgrade ended in the middle. Its guest is worse, whatever its probes would say.</summary>
    public static Evidence HalfUpgraded(Evidence saved, string? reason)
    {
        var problem = $"it did not finish: {PlainText.Of(reason ?? "no reason is known", 600).TrimEnd('.')}";
        return saved with { Failed = [CheckId.ReleaseUpgrade.FailWith(problem)] };
    }

    /// <summary>Adds that the guest was not stopped after its upgrade, if so. It is not known then whether it would start.</summary>
    public static Evidence WithReboot(Evidence probed, string? problem)
    {
        if (problem is null || probed.Failed is not [])
        {
            return probed;
        }

        const string Reason = "its health checks pass; stop and start it yourself, then accept or roll back";
        return probed with { Failed = [CheckId.ReleaseUpgrade.FailWith(problem)], Watched = null, NoRollback = Reason, InDoubt = true };
    }

    /// <summary>Adds what is worse after an update that has installed nothing, and whose commands have run.</summary>
    public static Evidence ProbedAfterCommands(Evidence saved, HealthOutcome probed)
    {
        if (probed.Failed is [])
        {
            return saved;
        }

        const string Reason = "nothing was installed, so check the commands before and after the update";
        return saved with { Failed = probed.Failed.ToProbes(), NoRollback = Reason, InDoubt = true };
    }

    /// <summary>Adds the databases that the update has erased. A repair that has brought their service back is no success then.</summary>
    public static Evidence WithLostDatabases(Evidence evidence, ProbeResult[] lost)
    {
        if (lost.Length is 0)
        {
            return evidence;
        }

        var stillFailing = evidence.LeavesUnhealthy() ? evidence.Failed! : [];
        return evidence with
        {
            Failed = [.. lost, .. stillFailing],
            NoRollback = LostDatabases.OwnerDecides,
            Watched = null,
            Repair = evidence.Repair is null ? null : evidence.Repair with { IsHealthy = false, IsPostponed = false },
        };
    }

    /// <summary>True when what an update has replaced may be removed: all of it has succeeded, and the probes have passed.</summary>
    public static bool MayTidy(Evidence evidence, PatchEffect effect, JobOutcome outcome) =>
        outcome is JobOutcome.Succeeded && effect is PatchEffect.Changed && evidence.Failed is [];

    /// <summary>Adds what a script's document says of services to what the probes have found.</summary>
    /// <param name="probed">The evidence of the probes.</param>
    /// <param name="effect">What the update did to the packages.</param>
    /// <param name="output">The document.</param>
    /// <param name="restarted">The probes of the units that run well with another process than before.</param>
    /// <param name="order">The protection.</param>
    public static Evidence WithDocument(
        Evidence probed, PatchEffect effect, string output, IReadOnlyList<CheckId> restarted, ProtectionOrder order)
    {
        var failures = ServiceFailures.Read(output)
            .Concat(ServiceFailures.FoundByProbes(output, probed, blamesNone: order.OnlyRestartedServices))
            .Where(failure => ServiceFailures.Counts(failure, probed, restarted, order.Policy));
        if (!order.OnlyRestartedServices)
        {
            return WithServices(probed, effect, [.. failures]);
        }

        if (probed.Failed is not [_, ..] down)
        {
            return probed;
        }

        // One that has failed its check was not stopped, so its machine is no worse. And nobody has asked for packages to be held.
        var stopped = failures.Where(failure => down.ToChecks().Any(result => result.Id == failure.Start.Subject));
        return WithServices(probed, effect, [.. stopped]) with { NoRollback = null, InDoubt = true };
    }

    /// <summary>Adds the services that do not start to what the probes have found.</summary>
    /// <param name="probed">The evidence of the probes.</param>
    /// <param name="effect">What the update did to the packages.</param>
    /// <param name="failures">The services that count.</param>
    private static Evidence WithServices(Evidence probed, PatchEffect effect, IReadOnlyList<ServiceFailure> failures)
    {
        var starts = failures.Select(failure => failure.Start.FailWith(failure.Problem));
        ProbeResult[] failed = [.. starts, .. probed.Failed ?? []];
        if (failed is [])
        {
            return probed;
        }

        var evidence = probed with { Failed = failed, Watched = null };
        if (effect is PatchEffect.Restarted)
        {
            return evidence with { NoRollback = Evidence.NothingInstalled };
        }

        if (failures.FirstOrDefault(failure => !failure.IsBrokenByUpdate) is not { } unexplained)
        {
            return evidence;
        }

        // A rollback restarts the guest. That would stop a service that still runs, and start none that could not start before.
        var isUpdateBad = failures.Any(failure => failure.IsBrokenByUpdate) || failed.HasFailure(CheckType.Packages);
        var reason = $"nothing shows that a rollback would let {unexplained.Name} start";
        return evidence with { NoRollback = reason, InDoubt = probed.InDoubt || !isUpdateBad };
    }

    /// <summary>Decides what follows the update and its probes.</summary>
    /// <param name="evidence">What the probes found.</param>
    /// <param name="effect">What the update did to the packages.</param>
    /// <param name="outcome">How its installation ended.</param>
    /// <param name="keepsEarlier">True while an earlier update of the guest is not known to be good.</param>
    public static PostUpdateAction Decide(Evidence evidence, PatchEffect effect, JobOutcome outcome, bool keepsEarlier)
    {
        if (evidence.Snapshot is null || evidence.IsReverted())
        {
            return PostUpdateAction.Leave;
        }

        if (evidence.Failed is [_, ..])
        {
            return evidence.NoRollback is null ? PostUpdateAction.RollBack : PostUpdateAction.Keep;
        }

        // Only its own snapshot goes then.
        if (effect is PatchEffect.Nothing || (effect is PatchEffect.Restarted && outcome is JobOutcome.Succeeded))
        {
            return PostUpdateAction.Prune;
        }

        if (outcome is not JobOutcome.Succeeded)
        {
            return PostUpdateAction.Leave;
        }

        return evidence.Watched is not null || keepsEarlier ? PostUpdateAction.Watch : PostUpdateAction.Prune;
    }

    // Nothing is down yet, and the cause may be a configuration error that the snapshot has too.
    private static string? FindRebootRisk(ProbeResult[] failed) =>
        failed.AreOnlyReloads() ? "a service that can't reload might not start again after a reboot" : null;

    // Why a guest may be silent without the update's fault.
    private static string? OtherCause(ProbeResult[] failed, string? stoppedBy)
    {
        if (failed.FindSilence() is not { } silence)
        {
            return null;
        }

        if (stoppedBy is not null)
        {
            return $"{stoppedBy} has stopped it";
        }

        return silence.Type is FailureType.StateUnknown ? $"{silence}" : null;
    }
}
