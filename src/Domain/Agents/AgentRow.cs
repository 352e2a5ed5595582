using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Agents;

/// <summary>
/// A host, guest or machine as <c>/api/agents</c> lists them, side by side. Fields that do not apply to one kind are absent;
/// one that applies and is not known is null.
/// </summary>
public abstract record AgentRow
{
    /// <summary>The id that always works: a guest's, or the agent's of a host or machine.</summary>
    [JsonPropertyOrder(-20)]
    public required string Id { get; init; }

    /// <summary><c>linux</c>, <c>windows</c> or <c>unknown</c>.</summary>
    [JsonPropertyOrder(-18)]
    public required string OsType { get; init; }

    /// <summary>The family it is taken for; null when none is known.</summary>
    [JsonPropertyOrder(-17)]
    public string? PlatformFamily { get; init; }

    /// <summary><c>host</c>, <c>guest</c>, <c>vm</c> (an agent inside a known VM) or <c>standalone</c>.</summary>
    [JsonPropertyOrder(-16)]
    public required string ProxmoxRole { get; init; }

    /// <summary>The cluster's name; null for a machine that is in none.</summary>
    [JsonPropertyOrder(-15)]
    public string? ProxmoxCluster { get; init; }

    /// <summary>Hosts and machines: <c>online</c>, <c>offline</c>, <c>maintenance</c>. Guests: <c>running</c>, <c>stopped</c>, <c>paused</c>, <c>unknown</c>, <c>deleted</c>.</summary>
    [JsonPropertyOrder(-14)]
    public required string Status { get; init; }

    /// <summary>When it was last reported; null when never.</summary>
    [JsonPropertyOrder(-13)]
    public DateTimeOffset? LastSeen { get; init; }

    /// <summary>The node it is, or is on; null for a machine that is on none.</summary>
    [JsonPropertyOrder(-12)]
    public string? ProxmoxNodeName { get; init; }

    /// <summary>The address to show; null when not known.</summary>
    public string? IpAddress { get; init; }

    /// <summary>All addresses; null when not known.</summary>
    public IReadOnlyList<string>? IpAddresses { get; init; }

    /// <summary>Hardware addresses; null when not known.</summary>
    public IReadOnlyList<string>? MacAddresses { get; init; }

    /// <summary>The distribution for a person; null when not known.</summary>
    public string? Os { get; init; }

    /// <summary>The distribution's version, such as <c>12</c>; null when not known.</summary>
    public string? OsVersion { get; init; }

    /// <summary>Processors; null when not known.</summary>
    public int? Cores { get; init; }

    /// <summary>Processor time used, percent of its cores; null when not measured lately.</summary>
    public double? CpuPercent { get; init; }

    /// <summary>Memory, bytes; null when not known.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>Memory used, bytes; null when not measured lately.</summary>
    public long? MemoryUsedBytes { get; init; }

    /// <summary>Swap, bytes; null when not known.</summary>
    public long? SwapBytes { get; init; }

    /// <summary>Swap used, bytes; null when not measured lately.</summary>
    public long? SwapUsedBytes { get; init; }

    /// <summary>Disk space, bytes: a guest's configured disks, a host's root file system; null when not known.</summary>
    public long? DiskBytes { get; init; }

    /// <summary>Disk space used, bytes; null when not measured lately.</summary>
    public long? DiskUsedBytes { get; init; }

    /// <summary>Size of the root file system, on which the used space is measured, bytes; null when not measured lately.</summary>
    public long? RootDiskBytes { get; init; }

    /// <summary>Bytes a second received; null when not measured lately.</summary>
    public double? NetworkInPerSecond { get; init; }

    /// <summary>Bytes a second sent; null when not measured lately.</summary>
    public double? NetworkOutPerSecond { get; init; }

    /// <summary>Seconds since it was started; null when it does not run, or not known.</summary>
    public long? UptimeSeconds { get; init; }

    /// <summary>Updates pending; null when nobody could tell, which is never zero.</summary>
    public int? PendingUpdates { get; init; }

    /// <summary>How many of them are for security; null when not known.</summary>
    public int? SecurityUpdates { get; init; }

    /// <summary>Pending updates of the sources beside packages; null when none was checked, or one could not tell.</summary>
    public int? OtherUpdates { get; init; }

    /// <summary>The security updates among them.</summary>
    public int? OtherSecurityUpdates { get; init; }

    /// <summary>
    /// Of the sources beside packages: <c>up-to-date</c>, <c>pending</c>, or <c>unknown</c> when one could not tell; null without any.
    /// </summary>
    public string? OtherUpdateStatus => (OtherUpdateFailure, OtherUpdates) switch
    {
        (not null, _) => "unknown",
        (_, null) => null,
        (_, 0) => "up-to-date",
        _ => "pending",
    };

    /// <summary>Why that is <c>unknown</c>, with the source's name; null when it is not.</summary>
    public Refusal? OtherUpdateFailure { get; init; }

    /// <summary>
    /// <c>up-to-date</c>, <c>pending</c>, or <c>unknown</c> when nobody has looked lately or could tell; null for what can't be updated
    /// from here.
    /// </summary>
    public string? UpdateStatus { get; init; }

    /// <summary>When its updates were last looked at; null when never.</summary>
    public DateTimeOffset? UpdatesAt { get; init; }

    /// <summary>Why the last look or update failed; null when it did not.</summary>
    public Refusal? UpdateFailure { get; init; }

    /// <summary>True while its ledger says that a service is down.</summary>
    [JsonIgnore]
    public bool IsDown => UpdateStatus is not null && JobCode.IsDown(UpdateFailure?.Code);

    /// <summary>Why the last installation failed; absent when it did not. What is pending may be known all the same.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Refusal? InstallFailure { get; init; }

    /// <summary>The operation of <see cref="UpdateFailure"/>, or else the one that looked or updated last; null for none.</summary>
    public string? UpdateOperation { get; init; }

    /// <summary>Whether a restart is needed; null when not known.</summary>
    public bool? RebootRequired { get; init; }

    /// <summary>The worst of its facets; null for a template, a spare or deleted guest, and a VM that its own agent stands for.</summary>
    public string? Verdict => FacetStates.Spell(Facets?.Verdict);

    /// <summary>How it stands in each respect, and why; null where there is no verdict.</summary>
    public Facets? Facets { get; init; }

    /// <summary>What its verdict does not cover, in whole sentences; empty for nothing, and null where there is no verdict.</summary>
    public IReadOnlyList<string>? NotLookedAt
    {
        // A silo of an earlier release sends only the facets.
        get => field ?? (Facets is null ? null : Omissions.Of(Facets).OnMachine());
        init;
    }

    /// <summary>The state of the facet Packages.</summary>
    public string? PackagesState => FacetStates.Spell(Facets?.Packages.State);

    /// <summary>The state of the facet Applications.</summary>
    public string? ApplicationsState => FacetStates.Spell(Facets?.Applications.State);

    /// <summary>The state of the facet Vulnerabilities.</summary>
    public string? VulnerabilitiesState => FacetStates.Spell(Facets?.Vulnerabilities.State);

    /// <summary>The state of the facet Restart.</summary>
    public string? RestartState => FacetStates.Spell(Facets?.Restart.State);

    /// <summary>The state of the facet Release.</summary>
    public string? ReleaseState => FacetStates.Spell(Facets?.Release.State);

    /// <summary>The codes of the reasons why fixes can't arrive; null when they can.</summary>
    public IReadOnlyList<string>? Gaps { get; init; }

    /// <summary>The services that run old code; null when not known.</summary>
    public IReadOnlyList<string>? ServicesToRestart { get; init; }

    /// <summary>Its release, such as <c>Debian 12</c>; of a host that of Proxmox VE. Null when not known.</summary>
    public string? Release { get; init; }

    /// <summary>The last day on which that gets updates, paid or not; null when none is known.</summary>
    public DateOnly? SupportedUntil { get; init; }

    /// <summary>The last day of paid support that a person has recorded; null for none.</summary>
    public DateOnly? PaidSupportUntil { get; init; }

    /// <summary>New versions of configuration files that a person has changed; null for none.</summary>
    public IReadOnlyList<string>? NewConfigFiles { get; init; }

    /// <summary>The SMBIOS uuid of a VM or machine; null when there is none.</summary>
    public string? SmbiosUuid { get; init; }

    /// <summary>True when the agent that would update it only watches, and changes nothing; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WatchOnly { get; init; }

    /// <summary>Its update policy, as restricted by its tags.</summary>
    public UpdatePolicy UpdatePolicy { get; init; }

    /// <summary>How many of the pending updates no installation would bring, because they are held or kept back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int HeldUpdates { get; init; }

    /// <summary>How many of those are security updates.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int HeldSecurityUpdates { get; init; }

    /// <summary>The sources of its newer images and applications; absent without any, or if one needs commands that it does not allow.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? OtherUpdateSources { get; init; }

    /// <summary>When its newer images and applications have all reached the minimum age; absent without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? OtherUpdatesDueAt { get; init; }

    /// <summary>When schedules will have done all that it needs; absent if it needs nothing, or more than they do.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ScheduledWork? Scheduled { get; init; }

    /// <summary>Tags, Proxmox's and a person's.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>A person's notes; null without any.</summary>
    public string? Notes { get; init; }

    /// <summary>
    /// Lets rows of unlike kinds travel in one list between processes: a modifier of a JSON contract. Not an attribute, because people are
    /// answered without a mark of the kind.
    /// </summary>
    public static void MarkKinds(JsonTypeInfo type)
    {
        if (type.Type == typeof(AgentRow))
        {
            type.PolymorphismOptions = new()
            {
                DerivedTypes = { new(typeof(HostRow), "host"), new(typeof(GuestRow), "guest"), new(typeof(MachineRow), "machine") },
            };
        }
    }

    /// <summary>The rows of a cluster: each node that has an agent, and each guest.</summary>
    public static IEnumerable<AgentRow> Of(ClusterView cluster) => cluster.Nodes.SelectMany(node => Of(cluster.Name, node));

    /// <summary>The rows of one node: itself if it has an agent, and its guests.</summary>
    public static IEnumerable<AgentRow> Of(string clusterName, NodeView node)
    {
        if (node.Agent is { } agent)
        {
            yield return HostRow.Of(clusterName, node, agent);
        }

        foreach (var guest in node.Guests ?? [])
        {
            yield return GuestRow.Of(clusterName, node, guest);
        }
    }

    /// <summary>The row of one target; null for a node that has no agent.</summary>
    public static AgentRow? Of(Target target) => target switch
    {
        { Guest: { } guest } => GuestRow.Of(target.ClusterName, target.Node, guest),
        { Machine: { } machine } => MachineRow.Of(machine),
        { Node.Agent: { } agent } => HostRow.Of(target.ClusterName, target.Node, agent),
        _ => null,
    };

    /// <summary>What people call a row's machine.</summary>
    public static string NameOf(AgentRow row) => row switch
    {
        GuestRow guest => guest.Name,
        HostRow host => host.Hostname,
        MachineRow machine => machine.Hostname,
        _ => row.Id,
    };

    /// <summary>The row with all that an agent's own host or machine says of itself.</summary>
    protected static T Measured<T>(T row, NodeView node)
        where T : AgentRow
    {
        AgentRow common = row;
        var (host, metrics) = (node.Host, node.Metrics);
        var root = metrics?.Mounts?.FirstOrDefault(mount => mount.Path is "/")?.Usage;
        return (T)(common with
        {
            LastSeen = node.LastSeen,
            Os = host?.Os?.PrettyName,
            OsVersion = host?.Os?.VersionId,
            IpAddress = host?.PrimaryAddress,
            IpAddresses = host?.Addresses,
            MacAddresses = host?.Macs,
            SmbiosUuid = host?.SmbiosUuid,
            Cores = metrics?.Cores ?? host?.Cores,
            CpuPercent = metrics?.CpuPercent,
            MemoryBytes = metrics?.Memory?.TotalBytes ?? host?.MemoryBytes,
            MemoryUsedBytes = metrics?.Memory?.UsedBytes,
            SwapBytes = metrics?.Swap?.TotalBytes ?? host?.SwapBytes,
            SwapUsedBytes = metrics?.Swap?.UsedBytes,
            DiskBytes = root?.TotalBytes,
            DiskUsedBytes = root?.UsedBytes,
            RootDiskBytes = root?.TotalBytes,
            NetworkInPerSecond = metrics?.NetworkInPerSecond,
            NetworkOutPerSecond = metrics?.NetworkOutPerSecond,
            UptimeSeconds = metrics?.UptimeSeconds,
            PendingUpdates = node.PendingUpdates,
            SecurityUpdates = MachineStatus.Shown(UpdateStatuses.SecurityOn(node), node.MachineStatus),
            OtherUpdates = OthersPending(node.Updates, node.MachineStatus),
            OtherSecurityUpdates = node.Updates.SumOfOthers(source => source.Security),
            OtherUpdateFailure = WhyOthersAreUnknown(node.Updates, node.MachineStatus),
            UpdateStatus = Spell(node.UpdateStatus),
            UpdatesAt = UpdateStatuses.CountedAt(node),
            UpdateFailure = node.Updates.Trouble?.Failure,
            InstallFailure = node.Updates.InstallFailure,
            UpdateOperation = (node.Updates.Trouble?.Operation ?? node.Patches?.Operation)?.Value,
            RebootRequired = node.RebootRequired,
            Gaps = node.MachineStatus?.Gaps,
            Facets = node.MachineStatus?.Facets,
            NotLookedAt = node.MachineStatus?.NotLookedAt.OnMachine(),
            ServicesToRestart = node.MachineStatus?.OldServices,
            Release = node.MachineStatus?.Release,
            SupportedUntil = node.MachineStatus?.SupportedUntil,
            PaidSupportUntil = node.PaidSupportUntil,
            NewConfigFiles = node.Patches?.NewConfigFiles,
            WatchOnly = node.WatchesOnly,
            UpdatePolicy = UpdatePolicies.Stricter(row.UpdatePolicy, node.Policy),
            HeldUpdates = node.Patches?.Held ?? 0,
            HeldSecurityUpdates = node.Patches?.HeldSecurity ?? 0,
            OtherUpdateSources = node.Updates.ListInstallableSources(node.Access?.AllowsCommands is true),
            OtherUpdatesDueAt = MinimumAge.FindLastDue(node.Updates, node.Access?.MinimumAgeDays),
            Tags = node.Tags,
            Notes = node.Notes,
        });
    }

    /// <summary>The pending updates of other sources. None is not zero while an image or application is not known.</summary>
    protected static int? OthersPending(MachineUpdates updates, MachineStatus? judged)
    {
        var pending = updates.SumOfOthers(source => source.Pending);
        return pending is 0 && judged?.ApplicationsUnknown is not null ? null : pending;
    }

    /// <summary>Why they are not all known; null when they are, or no other source is known.</summary>
    protected static Refusal? WhyOthersAreUnknown(MachineUpdates updates, MachineStatus? judged)
    {
        var hasLooked = updates.OtherSources is not null || updates.Patches?.SourcesSeen is not null;
        var ofItems = hasLooked && judged?.ApplicationsUnknown is { } why ? new Refusal(FacetCode.NotChecked, why) : null;
        return updates.WhyOthersAreUnknown() ?? ofItems;
    }

    /// <summary>A family as the guide spells it; null when none is known.</summary>
    protected static string? Spell(PlatformFamily family) => family is Guests.PlatformFamily.Unknown ? null : PlatformFamilies.Spell(family);

    /// <summary>Whether something is up to date, as filters have it.</summary>
    protected static string? Spell(Clusters.UpdateStatus? status) => status switch
    {
        null => null,
        Clusters.UpdateStatus.UpToDate => "up-to-date",
        Clusters.UpdateStatus.Pending => "pending",
        _ => "unknown",
    };

    /// <summary>A node's status as the guide spells it.</summary>
    protected static string Spell(NodeStatus status) => status switch
    {
        NodeStatus.Online => "online",
        NodeStatus.Maintenance => "maintenance",
        _ => "offline",
    };
}
