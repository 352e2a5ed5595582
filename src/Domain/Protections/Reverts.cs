using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>Decides which updates save the versions that they replace, so that they can be reverted in place.</summary>
public static class Reverts
{
    /// <summary>The refusal of a revert for which the machine has saved nothing.</summary>
    public const string NotRevertible = JobCode.NotRevertible;

    // A bad host update may only show at the next reboot, and a host has no restore point whose date could apply.
    private const int DaysOnHosts = 14;

    // Many guests only boot with their node's monthly update.
    private const int MostDaysUntilBoot = 35;

    /// <summary>True when a family's update script can save and revert packages.</summary>
    public static bool IsSupported(PlatformFamily family) => family is not (PlatformFamily.Alpine or PlatformFamily.Unknown);

    /// <summary>Says why a machine's package updates can't be reverted; null when they can.</summary>
    public static string? FindObstacle(Target machine, PlatformFamily family, Protection? policy)
    {
        if (!IsSupported(family))
        {
            return "its package manager can't save previous versions";
        }

        if (policy?.Revert is not true)
        {
            return "revert is not turned on in its protection";
        }

        return machine.Node.Means is { Reverts: true } ? null : $"the agent of {machine.Node.Name} is too old for reverts";
    }

    /// <summary>For how many days a machine keeps the previous versions.</summary>
    public static int CountDays(Target machine, Protection policy) => machine.IsHost ? DaysOnHosts : Math.Max(1, policy.KeepDays ?? 3);

    /// <summary>For how many days it keeps them while it has not booted healthy; null for a node, and if its owner set a limit.</summary>
    public static int? CountDaysUntilBoot(Target machine, Protection policy) =>
        machine.IsHost || policy.KeepDays is not null ? null : MostDaysUntilBoot;

    /// <summary>True when the machine is known to have booted healthy with an update installed.</summary>
    public static bool HasBootedHealthySince(OperationRecord update, MachineUpdates ledger) =>
        update.CompletedAt < ledger.Patches?.Boots?.HealthyAt;

    /// <summary>Makes an installation or its download save the previous versions, if protection, agent and script allow it.</summary>
    public static OutboxEntry WithSavedVersions(OutboxEntry entry, Target machine, Protection? policy)
    {
        var operation = entry.Operation;
        if (operation.Work is not (WorkKind.Install or WorkKind.Download)
            || entry.Job is not PatchJob { Script.Signer: ScriptSigner.Catalogue } job)
        {
            return entry;
        }

        // Images are kept by their engine, whatever the distribution.
        var isOfImages = UpdateSourceKind.Of(operation.Source).AsksRegistries;
        var family = isOfImages ? PlatformFamily.Debian : operation.Family ?? PlatformFamily.Unknown;
        if (!(isOfImages || operation.Source is SourceName.Packages) || FindObstacle(machine, family, policy) is not null)
        {
            return entry;
        }

        var untilBoot = isOfImages ? null : CountDaysUntilBoot(machine, policy!);
        return entry with { Job = job with { SaveDays = CountDays(machine, policy!), SaveUntilBootDays = untilBoot } };
    }
}
