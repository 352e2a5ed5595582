using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// The one reader of the ways in which data formats 1 to 3 and the released API say what work is: by kind, mode, source and flags, and by
/// values that made an earlier release do nothing. Records call it as they are read, so no other code meets those values.
/// </summary>
public static class StoredWork
{
    // It matches all packages. People's own "**" is read as "*" before it is stored.
    private const string NoPackages = "**";

    /// <summary>Reads the kind of a patch from the released fields.</summary>
    public static WorkKind KindOf(PatchMode? mode, string source, bool rehearse, bool download, bool servicesOnly)
    {
        if (servicesOnly)
        {
            return WorkKind.ServiceRestart;
        }

        if (IsOfRelease(source))
        {
            var ofDryRun = rehearse ? WorkKind.ReleaseRehearsal : WorkKind.ReleasePlan;
            return mode is PatchMode.Apply ? WorkKind.ReleaseUpgrade : ofDryRun;
        }

        if (mode is PatchMode.Apply)
        {
            return WorkKind.Install;
        }

        if (download)
        {
            return WorkKind.Download;
        }

        return rehearse ? WorkKind.Rehearsal : WorkKind.Check;
    }

    /// <summary>True for the value of the released field <c>source</c> that means a release upgrade.</summary>
    public static bool IsOfRelease(string? source) => source is SourceName.Release;

    /// <summary>Gives the released fields of a kind of work. Silos of the release before and programs still read them.</summary>
    public static ReleasedFields FieldsOf(WorkKind work) => work switch
    {
        WorkKind.Check or WorkKind.ReleasePlan => new(OperationKind.Patch, PatchMode.DryRun),
        WorkKind.Download => new(OperationKind.Patch, PatchMode.DryRun) { Download = true },
        WorkKind.Rehearsal or WorkKind.ReleaseRehearsal => new(OperationKind.Patch, PatchMode.DryRun) { Rehearse = true },
        WorkKind.Install or WorkKind.ReleaseUpgrade => new(OperationKind.Patch, PatchMode.Apply),
        WorkKind.ServiceRestart => new(OperationKind.Patch, null) { ServicesOnly = true },
        WorkKind.Reboot => new(OperationKind.Reboot, null),
        WorkKind.Rollback => new(OperationKind.Rollback, null),
        WorkKind.Probe or WorkKind.Acceptance or WorkKind.Revert or WorkKind.ProtectionStep => new(OperationKind.ProtectionStep, null),
        WorkKind.Diagnosis or WorkKind.UpgradeCheck => new(OperationKind.Diagnosis, null),
        WorkKind.CampaignStep => new(OperationKind.CampaignStep, null),
        WorkKind.AgentUpgrade => new(OperationKind.AgentUpgrade, null),
        WorkKind.Notification => new(OperationKind.Notification, null),
        _ => throw new ArgumentOutOfRangeException(nameof(work)),
    };

    /// <summary>
    /// Writes the limit of an order or task into its released field <c>exclusions</c> too, for processes and for storage. A process of the
    /// release before does not know <c>only</c>, and would install all updates when it tries the task again.
    /// </summary>
    public static void WriteLimit(JsonTypeInfo type)
    {
        if (type.Type != typeof(PatchOrder) && type.Type != typeof(OperationRecord))
        {
            return;
        }

        type.Properties.Single(member => member.Name is "exclusions").Get = work => work switch
        {
            PatchOrder order => JobExclusions.With(order.Exclusions, order.Only),
            _ => JobExclusions.With(((OperationRecord)work).Exclusions, ((OperationRecord)work).Only),
        };
    }

    /// <summary>Names an order that a silo of the release before could get wrong; null for any other.</summary>
    public static string? NewerThanOlderSilo(PatchOrder order)
    {
        if (order.Work is WorkKind.ServiceRestart)
        {
            return "A restart of services";
        }

        if (order.PauseHa)
        {
            return "A rehearsal that pauses HA";
        }

        if (order.ExploitedOnly || order.Packages is not null || order.Only is not null)
        {
            return "An update of single packages";
        }

        var installsOthers = order.Work is WorkKind.Install && order.SourceNames() is not [SourceName.Packages];
        return installsOthers ? "An update of images or applications" : null;
    }

    internal static WorkKind KindOf(PatchOptions options, PatchMode? mode) =>
        KindOf(mode, options.Source, options.Rehearse, options.Download, options.ServicesOnly);

    internal static WorkKind KindOf(OperationRecord operation) => operation.Kind switch
    {
        OperationKind.Patch => KindOf(operation, operation.Mode),
        OperationKind.Reboot => WorkKind.Reboot,
        OperationKind.Rollback => WorkKind.Rollback,
        OperationKind.ProtectionStep when operation.Accepts => WorkKind.Acceptance,
        OperationKind.ProtectionStep when operation.Reverts => WorkKind.Revert,
        OperationKind.ProtectionStep when operation.Follows is not null => WorkKind.Probe,
        OperationKind.ProtectionStep => WorkKind.ProtectionStep,
        OperationKind.Diagnosis when operation.UpgradeCheck is not null => WorkKind.UpgradeCheck,
        OperationKind.Diagnosis => WorkKind.Diagnosis,
        OperationKind.CampaignStep => WorkKind.CampaignStep,
        OperationKind.AgentUpgrade => WorkKind.AgentUpgrade,
        _ => WorkKind.Notification,
    };

    /// <summary>The source that the released field names for some work.</summary>
    internal static string SourceOf(WorkKind work, string source) => work.IsOfRelease() ? SourceName.Release : source;

    /// <summary>True for the exclusions of an order that was not for packages, or only for fixes of exploited vulnerabilities.</summary>
    internal static bool SaysNoPackages(IReadOnlyList<string> exclusions) => exclusions.Contains(NoPackages);

    /// <summary>The exclusions that were asked for.</summary>
    internal static IReadOnlyList<string> Asked(IReadOnlyList<string> exclusions) =>
        exclusions.Any(IsDisguise) ? [.. exclusions.Where(exclusion => !IsDisguise(exclusion))] : exclusions;

    /// <summary>A rolling update has no limit of its own. It passes <c>only::NAME</c> on to the order of each machine.</summary>
    internal static IReadOnlyList<string> AskedOfCampaign(IReadOnlyList<string> exclusions) =>
        SaysNoPackages(exclusions) ? [.. exclusions.Where(exclusion => exclusion is not NoPackages)] : exclusions;

    /// <summary>A restart of services was an installation that excludes all.</summary>
    internal static IReadOnlyList<string> Asked(PatchOptions options, IReadOnlyList<string> exclusions) =>
        options.ServicesOnly && exclusions is ["*"] ? [] : exclusions;

    /// <summary>A rolling update that empties hosts for a person had a window that ended in 1970.</summary>
    internal static DateTimeOffset? WindowEnd(DateTimeOffset? stored) => stored == DateTimeOffset.UnixEpoch ? null : stored;

    /// <summary>It also had a time for a restart that fits no window.</summary>
    internal static int RebootSeconds(int stored, int usual) => stored is int.MaxValue ? usual : stored;

    private static bool IsDisguise(string exclusion) => exclusion is NoPackages || JobExclusions.IsNamed(exclusion);
}

/// <summary>What the released fields say of a kind of work.</summary>
/// <param name="Kind">Its <c>kind</c>.</param>
/// <param name="Mode">Its <c>mode</c>; null for work that neither lists nor installs.</param>
public sealed record ReleasedFields(OperationKind Kind, PatchMode? Mode)
{
    /// <summary>Its <c>rehearse</c>.</summary>
    public bool Rehearse { get; init; }

    /// <summary>Its <c>download</c>.</summary>
    public bool Download { get; init; }

    /// <summary>Its <c>services_only</c>.</summary>
    public bool ServicesOnly { get; init; }
}
