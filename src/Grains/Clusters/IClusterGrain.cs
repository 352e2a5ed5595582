using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Metrics;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// One Proxmox VE cluster, or one machine outside Proxmox VE as a cluster of one; key: its <see cref="ClusterId"/>. It knows who belongs to
/// it and what people have said, and holds what its nodes last told as the index that lists and searches are answered from.
/// </summary>
[GrainInterfaceType("cluster")]
public interface IClusterGrain : IGrainWithStringKey
{
    /// <summary>Takes the agent a person approved for one of its nodes.</summary>
    [Alias("Enrol")]
    Task Enrol(NodeName node, Enrolment enrolment);

    /// <summary>Looks whether a host that was approved is a member; the first one's key is kept for those who come later.</summary>
    /// <returns>Why not; null when it is one.</returns>
    [Alias("ProveMembership")]
    Task<Refusal?> ProveMembership(MembershipClaim claim);

    /// <inheritdoc cref="ClusterIndex.Admits"/>
    [AlwaysInterleave]
    [Alias("Admits")]
    Task<bool> Admits(MembershipClaim claim);

    /// <inheritdoc cref="ClusterIndex.Without(NodeName)"/>
    [Alias("ForgetNode")]
    Task ForgetNode(NodeName node);

    /// <inheritdoc cref="ClusterIndex.Without(Vmid)"/>
    [Alias("ForgetGuest")]
    Task ForgetGuest(Vmid vmid);

    /// <summary>Takes that nobody speaks for one of its nodes any more. Repeating it changes nothing.</summary>
    [Alias("Revoke")]
    Task Revoke(NodeName node);

    /// <summary>Takes what a node has stored of its reports. An older word than the known one changes nothing.</summary>
    [Alias("RecordInventory")]
    Task RecordInventory(NodeName node, NodeInventory inventory);

    /// <summary>Takes a node's newest sample. Nobody waits for it: one that is lost is followed by the next.</summary>
    [OneWay]
    [Alias("RecordMetrics")]
    Task RecordMetrics(NodeName node, NodeMetrics metrics);

    /// <summary>Takes that a node's agent is connected, from where it is: after a failover nothing has been heard of it here. Nobody waits for it.</summary>
    [OneWay]
    [Alias("RecordContact")]
    Task RecordContact(NodeName node);

    /// <summary>Takes what an ended operation found of a guest's updates. Repeating it changes nothing.</summary>
    [Alias("RecordPatch")]
    Task RecordPatch(Vmid vmid, PatchState patches);

    /// <summary>Takes what a person says of a guest.</summary>
    /// <returns>Why not; null when it is stored.</returns>
    [Alias("AnnotateGuest")]
    Task<Refusal?> AnnotateGuest(Vmid vmid, AnnotationChange change);

    /// <summary>Takes what a person says of a node, or of the machine that this is.</summary>
    /// <returns>Why not; null when it is stored.</returns>
    [Alias("AnnotateNode")]
    Task<Refusal?> AnnotateNode(NodeName node, AnnotationChange change);

    /// <summary>All that people have said of its nodes and guests.</summary>
    [AlwaysInterleave]
    [Alias("Stored")]
    Task<ClusterState> Stored();

    /// <inheritdoc cref="ClusterIndex.Inherit"/>
    [Alias("Inherit")]
    Task Inherit(ExceptionTarget successor, Annotation inherited);

    /// <inheritdoc cref="ClusterIndex.RecordRestore"/>
    [Alias("RecordRestore")]
    Task RecordRestore(Vmid vmid, Vmid restoredAs);

    /// <summary>The cluster as shown.</summary>
    /// <param name="machines">Agents outside Proxmox VE, which may be inside one of its VMs.</param>
    [AlwaysInterleave]
    [Alias("View")]
    Task<ClusterView> View(IReadOnlyList<MachineLink> machines);

    /// <summary>The cluster as shown, without its nodes.</summary>
    [AlwaysInterleave]
    [Alias("Overview")]
    Task<ClusterOverview> Overview();

    /// <summary>What <paramref name="text"/> may mean here.</summary>
    /// <param name="text">What was typed.</param>
    /// <param name="machines">Agents outside Proxmox VE, which may be inside one of its VMs; null when no VM is meant.</param>
    [AlwaysInterleave]
    [Alias("Find")]
    Task<IReadOnlyList<Target>> Find(string text, IReadOnlyList<MachineLink>? machines);

    /// <summary>The hosts and guests that a query selects.</summary>
    [AlwaysInterleave]
    [Alias("List")]
    Task<AgentPage> List(AgentQuery query, IReadOnlyList<MachineLink> machines);

    /// <summary>Which of these agents are inside which VM of this cluster.</summary>
    [AlwaysInterleave]
    [Alias("Linked")]
    Task<IReadOnlyList<LinkedVm>> Linked(IReadOnlyList<MachineLink> machines);

    /// <summary>Finds the VMs that an agent is inside. It does not wait for the guest settings, so their access may be missing.</summary>
    [AlwaysInterleave]
    [Alias("VmsAround")]
    Task<IReadOnlyList<Target>> VmsAround(AgentId agent, IReadOnlyList<MachineLink> machines);

    /// <summary>Takes that guest settings, or groups that have some, have changed. Later views have the new ones.</summary>
    [AlwaysInterleave]
    [Alias("GuestSettingsChanged")]
    Task GuestSettingsChanged();

    /// <summary>Its agents, and what says which agents are inside its VMs.</summary>
    [AlwaysInterleave]
    [Alias("Links")]
    Task<ClusterLinks> Links();

    /// <summary>The cluster as a campaign decides from.</summary>
    /// <param name="pace">How often the campaign has nodes report, which then has it look at once whenever one has; null when it is only to be planned.</param>
    [AlwaysInterleave]
    [Alias("Picture")]
    Task<CampaignView> Picture(TimeSpan? pace);

    /// <summary>Whether what some node has reported can't be read at the moment: a guest that nobody else has may be there.</summary>
    [AlwaysInterleave]
    [Alias("HasUnreadNode")]
    Task<bool> HasUnreadNode();

    /// <summary>Takes that feeds or accepted risks have changed. Later views are matched against the new ones.</summary>
    [AlwaysInterleave]
    [Alias("AdvisoriesChanged")]
    Task AdvisoriesChanged();

    /// <summary>The open vulnerabilities of all its machines, alike ones together.</summary>
    [AlwaysInterleave]
    [Alias("SumHoles")]
    Task<ClusterHoles> SumHoles(IReadOnlyList<MachineLink> machines);

    /// <summary>The open vulnerabilities of some machines, one by one. Empty while advisories are off.</summary>
    [AlwaysInterleave]
    [Alias("ListHoles")]
    Task<IReadOnlyList<MachineHoleList>> ListHoles(HoleQuery query, IReadOnlyList<MachineLink> machines);

    /// <summary>How its machines stand with one number.</summary>
    [AlwaysInterleave]
    [Alias("FindCve")]
    Task<CveAnswers> FindCve(CveQuery query, IReadOnlyList<MachineLink> machines);

    /// <summary>Names the feeds of the distributions that its machines have. The release before lacks this method.</summary>
    [AlwaysInterleave]
    [Alias("NeededFeeds")]
    Task<string[]> NeededFeeds(IReadOnlyList<MachineLink> machines);

    /// <summary>Searches the installed packages of its machines. That needs no advisories.</summary>
    [AlwaysInterleave]
    [Alias("FindPackages")]
    Task<PackageAnswers> FindPackages(PackageQuery query, IReadOnlyList<MachineLink> machines);

    /// <summary>Counts the images and applications of each machine that has any.</summary>
    [AlwaysInterleave]
    [Alias("CountApplications")]
    Task<IReadOnlyList<ApplicationCount>> CountApplications(ApplicationQuery query, IReadOnlyList<MachineLink> machines);

    /// <summary>Lists images and applications, by machine and name.</summary>
    [AlwaysInterleave]
    [Alias("ListApplications")]
    Task<IReadOnlyList<ApplicationRow>> ListApplications(ApplicationQuery query, IReadOnlyList<MachineLink> machines);

    /// <summary>
    /// Makes the automatic check of one source of a machine due now. It is not stored: after a restart the next daily check does the same.
    /// Nothing happens where automatic checks are off, or the machine does not have the source.
    /// </summary>
    /// <param name="machine">The machine's id in the API.</param>
    /// <param name="source">The source.</param>
    [Alias("CheckSoon")]
    Task CheckSoon(string machine, string source);
}

/// <summary>What a campaign decides from.</summary>
/// <param name="Picture">The cluster.</param>
/// <param name="ServerOn">The node that runs this very server as a guest; null when none does, or when that is not known.</param>
public sealed record CampaignView(ClusterPicture Picture, NodeName? ServerOn);
