using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>What a world is made of and what may go wrong in it.</summary>
public sealed record Model(int Nodes)
{
    public IReadOnlyList<int> Votes { get; init; } = [.. Enumerable.Repeat(1, Nodes)];
    public CampaignOrder Order { get; init; } = new(PatchMode.Apply, "admin") { Limits = new() { SettleSeconds = 1 } };
    public int Faults { get; init; } = 1;
    public bool Ha { get; init; }
    public bool Ceph { get; init; }
    public CephUpdate Osds { get; init; }

    /// <summary>
    /// Whether the first node has a container. HA does not manage it, or ignores it, unless <see cref="HaGuest"/> says otherwise.
    /// </summary>
    public bool Guest { get; init; }

    /// <summary>What HA does with the container.</summary>
    public HaGuest HaGuest { get; init; }

    /// <summary>Whether agents can say where it could go; those of the first release cannot.</summary>
    public bool Answers { get; init; }

    /// <summary>Nodes to which Proxmox VE would not move the container, as bits, and says so.</summary>
    public int Barred { get; init; }

    /// <summary>Nodes to which it does not move it, as bits, although it had said otherwise.</summary>
    public int Refused { get; init; }

    /// <summary>Nodes to which the container migrates, and on which it then fails to start, as bits.</summary>
    public int Unstartable { get; init; }

    /// <summary>Nodes that run the bad kernel at the beginning of a kernel revert, as bits. The others only have it installed.</summary>
    public int RunningBadKernel { get; init; }

    /// <summary>Whether the update installs the bad kernel, which a user may then revert wherever the campaign halts.</summary>
    public bool BringsBadKernel { get; init; }

    /// <summary>Whether that kernel fails its trial boot.</summary>
    public bool FailsTrial { get; init; }

    /// <summary>Whether an update may turn out to do more than was approved.</summary>
    public bool MayExceedApproval { get; init; }

    /// <summary>Whether each node's next boot, and that one alone, is to bring an older kernel.</summary>
    public bool PinnedOnce { get; init; }

    /// <summary>Whether a person may skip the node at which it has halted.</summary>
    public bool SkipsHosts { get; init; }

    /// <summary>The nodes whose agents run their own reboot and undo their own drain, as bits. The others have released agents.</summary>
    public int NewAgents { get; init; }

    /// <summary>How often a replication's lock may refuse a migration.</summary>
    public int Locks { get; init; }

    /// <summary>Each node's major release of Proxmox VE at the beginning; null where no node says it.</summary>
    public IReadOnlyList<int>? Releases { get; init; }

    /// <summary>How it shows that the container can't migrate from an updated node to another one.</summary>
    public Boundary Boundary { get; init; }

    /// <summary>Whether corosync has <c>two_node: 1</c>.</summary>
    public bool TwoNode { get; init; }

    /// <summary>The votes of a quorum device that is always there; 0 for none.</summary>
    public int Device { get; init; }

    public int Expected => Votes.Sum() + Device;

    public int Needed => TwoNode ? 1 : (Expected / 2) + 1;

    /// <summary>What is under test: which of the campaign's work is asked for.</summary>
    public Func<CampaignState, ClusterPicture, DateTimeOffset, IReadOnlyList<CampaignWork>> Due { get; init; } = CampaignMachine.Due;

    public static NodeName Name(int node) => NodeName.Parse($"n{node}");
}

/// <summary>What HA does with a container when its node goes into maintenance mode.</summary>
public enum HaGuest
{
    /// <summary>Nothing: it does not manage it, or ignores it.</summary>
    None,

    /// <summary>It stops it, moves it and starts it, and brings it back in the same way, however long that takes.</summary>
    Moves,

    /// <summary>It moves it, and leaves it there (<c>failback 0</c>).</summary>
    MovesForGood,

    /// <summary>
    /// It stops it and tries to move it in vain, again and again, for as long as maintenance mode lasts: a bind mount keeps it. That is
    /// known beforehand.
    /// </summary>
    Cannot,

    /// <summary>The same, and nobody knew.</summary>
    CannotUnforeseen,
}
