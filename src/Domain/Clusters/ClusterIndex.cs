using System.Collections.Immutable;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Domain.Clusters;

/// <summary>
/// All that a cluster knows: what is stored of it, and what its hosts have said, which is stored with them and gathered anew after a
/// restart. Each change gives a new index; what has not changed stays the same object.
/// </summary>
public sealed record ClusterIndex
{
    /// <summary>What is stored of the cluster.</summary>
    public required ClusterState Stored { get; init; }

    /// <summary>For how long what somebody has seen of updates stands.</summary>
    public TimeSpan UpdatesStandFor { get; init; } = UpdateStatuses.UsuallyStandsFor;

    /// <summary>Whether updates are looked for without anybody asking.</summary>
    public bool LooksForUpdates { get; init; }

    /// <summary>What each host has said; a node without an entry has said nothing.</summary>
    public ImmutableDictionary<NodeName, NodeKnown> Known { get; init; } = ImmutableDictionary<NodeName, NodeKnown>.Empty;

    /// <summary>Where every guest is, by node and then vmid.</summary>
    public ImmutableDictionary<NodeName, IReadOnlyList<PlacedGuest>> Guests { get; private init; } = ImmutableDictionary<NodeName, IReadOnlyList<PlacedGuest>>.Empty;

    /// <summary>Numbers in the last reports of two nodes, of which it is not known yet whether both have such a guest.</summary>
    public IReadOnlyList<Overlap> Overlaps { get; private init; } = [];

    /// <summary>What the last report has shown about identities. The settings in other grains must follow.</summary>
    public IdentityChanges Changes { get; private init; } = IdentityChanges.None;

    private NumberClaims Claims => new(Stored.Disputed ?? [], Overlaps);

    /// <summary>Takes an agent that a person approved for one of the nodes. What the one before it said counts as remembered, not as a word of now.</summary>
    public ClusterIndex Enrol(NodeName node, Enrolment enrolment) => WithAgent(
        Stored with { Name = Stored.Name ?? enrolment.ClusterName }, node, member => member with { Agent = enrolment.Agent, Hostname = enrolment.Hostname });

    /// <summary>Takes that nobody speaks for one of the nodes any more. What its agent said stays, as remembered.</summary>
    public ClusterIndex Revoke(NodeName node) => Stored.Nodes.Any(member => member.Node == node) ? WithAgent(Stored, node, member => member with { Agent = null }) : this;

    /// <summary>The key that hosts prove their membership with; null while none of them has an agent: whoever is approved then is the first, also again.</summary>
    public string? MembershipKey => Stored.Nodes.Any(member => member.Agent is not null) ? Stored.MembershipKey : null;

    /// <summary>Whether a host needs no approval: it proves the key, a member names it, and it never had an agent.</summary>
    public bool Admits(ClusterId cluster, MembershipClaim claim) => MembershipKey is { } key && claim.Refused(cluster, key) is null
        && Stored.Forgotten?.Contains(claim.Node) is not true
        && Stored.Nodes.Any(member => member.Node == claim.Node && member is { Agent: null, Hostname: null });

    /// <summary>Drops a node with all it has reported. With the last node that ever had an agent the whole cluster goes.</summary>
    public ClusterIndex Without(NodeName node)
    {
        Member[] others = [.. Stored.Nodes.Where(member => member.Node != node)];
        var claims = Claims.Without(node);
        return others.Any(member => member.Hostname is not null)
            ? With(Stored with { Nodes = others, Forgotten = [.. (Stored.Forgotten ?? []).Union([node])] }, Known.Remove(node), claims)
            : With(new ClusterState(), Known.Clear(), new([], []));
    }

    /// <summary>Drops a guest that no node lists any more.</summary>
    public ClusterIndex Without(Vmid vmid) => With(
        WithoutNotesOf([vmid], Stored) with { Identities = Stored.Identities?.Where(identity => identity.Vmid != vmid).ToArray() },
        Known.ToImmutableDictionary(node => node.Key, node => node.Value with { Inventory = node.Value.Inventory?.Without(vmid) }));

    /// <summary>Takes the first host's key.</summary>
    public ClusterIndex EnrolMembership(string key) => MembershipKey is null && Stored.MembershipKey != key ? this with { Stored = Stored with { MembershipKey = key } } : this;

    /// <summary>
    /// Takes what a node has said. An older word than the known one changes nothing, unless that one is of a time to come: then the server's
    /// clock was set back, and the newer word is the one that is said now.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="inventory">Its reports, put together.</param>
    /// <param name="remembered">Whether this was stored before, and is not a word of now.</param>
    /// <param name="now">The server's clock.</param>
    public ClusterIndex RecordInventory(NodeName node, NodeInventory inventory, bool remembered, DateTimeOffset now)
    {
        var known = Known.GetValueOrDefault(node) ?? NodeKnown.Nothing;
        if (known.Inventory?.ReceivedAt is { } before && before > inventory.ReceivedAt && before <= now + NodeKnown.ClockSkew)
        {
            return Changes is { Replacements: [], Copies: [] } ? this : this with { Changes = IdentityChanges.None };
        }

        var heardAt = Later(known.HeardAt, inventory.ReceivedAt, now);
        var all = Known.SetItem(node, known with { Inventory = inventory, HeardAt = heardAt, Spoken = known.Spoken || !remembered });
        var stored = Stored;
        var claims = Claims;
        if (inventory.Report is { } report)
        {
            stored = With(stored, node, member => member.Hostname == report.Hostname ? member : member with { Hostname = report.Hostname });
            if (report.Cluster is { } cluster && !Outsiders.Of(stored, all, now).Contains(node))
            {
                stored = WithMembers(stored, node, cluster);
                if (cluster.Name is { } name && stored.Name != name)
                {
                    stored = stored with { Name = name };
                }
            }

            // What is remembered was weighed when it was said.
            if (!remembered)
            {
                claims = claims.Take(stored, all, node, now);
            }
        }

        var index = With(stored, all, claims) with { Changes = IdentityChanges.None };
        if (remembered)
        {
            return index.HandOverToRestored();
        }

        return index.UpdateIdentities(this, now).HandOverToRestored().ReleaseDeleted().Forget(now);
    }

    /// <summary>Takes a node's newest sample.</summary>
    public ClusterIndex RecordMetrics(NodeName node, NodeMetrics metrics, DateTimeOffset now)
    {
        var known = Known.GetValueOrDefault(node) ?? NodeKnown.Nothing;
        return this with { Known = Known.SetItem(node, known with { Metrics = metrics, MetricsAt = now, HeardAt = Later(known.HeardAt, now, now), Spoken = true }) };
    }

    /// <summary>Takes that a node's agent is connected. It says nothing of the host but that it speaks.</summary>
    public ClusterIndex RecordContact(NodeName node, DateTimeOffset now)
    {
        var known = Known.GetValueOrDefault(node) ?? NodeKnown.Nothing;
        return this with { Known = Known.SetItem(node, known with { HeardAt = Later(known.HeardAt, now, now), Spoken = true }) };
    }

    /// <summary>True when an update of a node or guest is not known to be good yet.</summary>
    public bool HasWatch() =>
        Stored.Guests.Any(note => note.Updates.Watch is not null) || Known.Values.Any(node => node.Inventory?.Updates.Watch is not null);

    /// <summary>Lists the guests whose ledger this index has and a later one has dropped.</summary>
    public IEnumerable<Vmid> LedgersDroppedIn(ClusterIndex later)
    {
        if (ReferenceEquals(Stored.Guests, later.Stored.Guests))
        {
            return [];
        }

        return WithLedger(this).Except(WithLedger(later));

        static IEnumerable<Vmid> WithLedger(ClusterIndex index) =>
            index.Stored.Guests.Where(note => note is not { Patches: null, OtherSources: null }).Select(note => note.Vmid);
    }

    /// <summary>Takes what an operation found of a guest's updates.</summary>
    public ClusterIndex RecordPatch(Vmid vmid, PatchState patches)
    {
        var note = Note(vmid);
        var known = note.Updates;
        var updates = UpdateLedger.Copy(known, patches);
        if (ReferenceEquals(updates, known))
        {
            return this;
        }

        return With(note with { Patches = updates.Patches, OtherSources = updates.OtherSources });
    }

    /// <summary>Adds what was said of a predecessor in another cluster, or of another host, to a guest or node of this one.</summary>
    public ClusterIndex Inherit(Vmid? vmid, NodeName? node, Annotation inherited, bool isMachine)
    {
        if (vmid is { } guest)
        {
            return With(Note(guest) with { Annotation = Annotation.Join(Note(guest).Annotation, inherited) });
        }

        // A Proxmox VE host is Debian.
        var fitting = isMachine ? inherited : inherited with { PlatformFamily = null };
        return this with
        {
            Stored = With(Stored, node!.Value, member => member with { Annotation = Annotation.Join(member.Annotation, fitting) }),
        };
    }

    /// <summary>Notes that a guest's backup was restored under another number. The copy gets its annotation once it is reported.</summary>
    public ClusterIndex RecordRestore(Vmid vmid, Vmid restoredAs)
    {
        var note = Note(vmid);
        if (note.ReplacedBy == restoredAs)
        {
            return this;
        }

        return With(note with { ReplacedBy = restoredAs, AwaitsSuccessor = true }).HandOverToRestored();
    }

    /// <summary>Takes what a person says of a guest.</summary>
    public Outcome<ClusterIndex> Annotate(Vmid vmid, AnnotationChange change)
    {
        if (Find(vmid) is not { } guest)
        {
            return new Refusal("unknown-guest", "No host has reported this guest.");
        }

        if (change.Agent?.To is not null && guest.Seen.Type is not GuestType.Qemu)
        {
            return new Refusal("not-a-vm", $"CT {vmid} needs no agent inside; only a VM can have one.");
        }

        if (change.AgentlessVm is not null && guest.Seen.Type is not GuestType.Qemu)
        {
            return new Refusal("not-a-vm", $"CT {vmid} is updated without an agent anyway; agentless_vm is for VMs.");
        }

        if (change.UpdateImage?.To is true && guest.Seen.Entrypoint is null)
        {
            return NotAnImage;
        }

        var release = PaidSupport.ReleaseOf(guest.Seen, Note(vmid).Patches);
        if (change.PaidSupportUntil?.To is not null && guest.Seen.Type is GuestType.Qemu && release is null)
        {
            return new Refusal(
                PaidSupport.ReleaseUnread,
                $"The release of VM {vmid} is not known. With an agent inside, record paid_support_until for that machine (the VM's "
                + "vm_agent). Without one, check the VM for updates first.");
        }

        if (change.PaidSupportUntil?.To is not null && release is null)
        {
            return new Refusal(
                PaidSupport.ReleaseUnread,
                $"The release of CT {vmid} is not known, and paid_support_until is for one release. Start it, and try again in a minute.");
        }

        var note = Note(vmid);
        return With(note with { Annotation = change.Apply(note.Annotation, release) });
    }

    /// <summary>Takes what a person says of a node, or of the machine that this is.</summary>
    public Outcome<ClusterIndex> Annotate(NodeName node, AnnotationChange change, bool isMachine)
    {
        if (Stored.Nodes.All(member => member.Node != node))
        {
            return new Refusal("unknown-node", $"There is no node {node} in this cluster.");
        }

        if (change.Agent is not null)
        {
            return new Refusal("not-a-vm", "Only a VM can have an agent inside: name the VM, and this agent as its vm_agent.");
        }

        if (change.AgentlessVm is not null)
        {
            return new Refusal("not-a-vm", "It has an agent of its own; agentless_vm is for VMs.");
        }

        if (change.UpdateImage?.To is true)
        {
            return NotAnImage;
        }

        // A host that could not read its version would be taken for its Debian.
        var report = Known.GetValueOrDefault(node)?.Inventory?.Report;
        var check = Known.GetValueOrDefault(node)?.Inventory?.Patches;
        var release = isMachine || report?.PveVersion is not null ? PaidSupport.ReleaseOf(report, check) : null;
        if (change.PaidSupportUntil?.To is not null && release is null)
        {
            return new Refusal(
                PaidSupport.ReleaseUnread,
                $"The release of {node} is not known, and paid_support_until is for one release. Wait for the report of its agent.");
        }

        return change.PlatformFamily is not null && !isMachine
            ? new Refusal("fixed-family", "A Proxmox VE host is Debian.")
            : this with { Stored = With(Stored, node, member => member with { Annotation = change.Apply(member.Annotation, release) }) };
    }

    /// <summary>A guest and where it is; null when no host has reported it.</summary>
    public PlacedGuest? Find(Vmid vmid)
    {
        foreach (var guests in Guests.Values)
        {
            foreach (var guest in guests)
            {
                if (guest.Seen.Vmid == vmid)
                {
                    return guest;
                }
            }
        }

        return null;
    }

    /// <summary>What is known of a guest beside its host's word.</summary>
    public GuestNote Note(Vmid vmid) => Stored.Guests.FirstOrDefault(note => note.Vmid == vmid) ?? new(vmid, null, null);

    private static Refusal NotAnImage => new(
        "not-an-image", "update_image is only for containers that were made from an image. Omit this field.");

    private ClusterIndex WithAgent(ClusterState stored, NodeName node, Func<Member, Member> change)
    {
        var after = With(stored, node, change);
        var isSame = after.Nodes.Single(member => member.Node == node).Agent == Stored.Nodes.SingleOrDefault(member => member.Node == node)?.Agent;
        return With(after, isSame || !Known.TryGetValue(node, out var known) ? Known : Known.SetItem(node, known with { Metrics = null, MetricsAt = null, Spoken = false }));
    }

    // Not before the copy is reported: what is said of a number that no guest has is dropped.
    private ClusterIndex HandOverToRestored()
    {
        var index = this;
        foreach (var old in Stored.Guests.Where(note => note.AwaitsSuccessor))
        {
            if (Find(old.ReplacedBy!.Value) is { Fate: not GuestFate.Deleted })
            {
                // The VMID may once have been this very guest's, and then still has the note of that time.
                var copy = index.Note(old.ReplacedBy.Value);
                if (copy.ReplacedBy == old.Vmid)
                {
                    copy = copy with { ReplacedBy = null, AwaitsSuccessor = false };
                }

                var original = index.Note(old.Vmid) with { AwaitsSuccessor = false };
                index = index.With(original).With(copy with { Annotation = original.Annotation });
            }
        }

        return index;
    }

    // A deleted guest has no ledger and replaces nobody. While a host's report is not read, that host may have a new guest of the number.
    private ClusterIndex ReleaseDeleted()
    {
        if (Stored.Guests.Count is 0
            || Stored.Nodes.Any(member => member.Agent is not null && Known.GetValueOrDefault(member.Node)?.Inventory is null))
        {
            return this;
        }

        var index = this;
        foreach (var deleted in Guests.Values.SelectMany(guests => guests).Where(guest => guest.Fate is GuestFate.Deleted))
        {
            var note = index.Note(deleted.Seen.Vmid);
            if (note is not { Patches: null, OtherSources: null })
            {
                index = index.With(note with { Patches = null, OtherSources = null });
            }

            // The copy may have been restored in its turn. Then that guest has the addresses.
            foreach (var old in index.Stored.Guests.Where(old => old.ReplacedBy == note.Vmid && !old.AwaitsSuccessor))
            {
                var next = note.ReplacedBy == old.Vmid ? null : note.ReplacedBy;
                index = index.With(old with { ReplacedBy = next, AwaitsSuccessor = next is not null && note.AwaitsSuccessor });
            }
        }

        return index;
    }

    /// <summary>Replaces what is known of a guest.</summary>
    internal ClusterIndex With(GuestNote note) => this with
    {
        Stored = Stored with
        {
            Guests =
            [
                .. Stored.Guests.TakeWhile(one => one.Vmid < note.Vmid),
                .. note is { Annotation: null, Patches: null, OtherSources: null, ReplacedBy: null } ? [] : new[] { note },
                .. Stored.Guests.SkipWhile(one => one.Vmid <= note.Vmid),
            ],
        },
    };

    // Where a guest is depends on when every node has spoken and on who is a member: decided anew each time, some milliseconds for
    // thousands of guests. The lists of nodes where nothing has changed stay the same objects.
    private ClusterIndex With(ClusterState stored, ImmutableDictionary<NodeName, NodeKnown> known) => this with
    {
        Stored = stored,
        Known = known,
        Guests = GuestPlaces.Of(stored, known, Guests),
    };

    private ClusterIndex With(ClusterState stored, ImmutableDictionary<NodeName, NodeKnown> known, NumberClaims claims)
    {
        var disputed = claims.Disputed is [] ? null : claims.Disputed;
        var next = ReferenceEquals(disputed, stored.Disputed) ? stored : stored with { Disputed = disputed };
        return With(next, known) with { Overlaps = claims.Overlaps };
    }

    private ClusterIndex UpdateIdentities(ClusterIndex before, DateTimeOffset now)
    {
        var (identities, changes) = GuestIdentities.Update(before, this, now);
        if (ReferenceEquals(identities, Stored.Identities))
        {
            return this;
        }

        var (index, followed) = IdentityNotes.Follow(this with { Stored = Stored with { Identities = identities } }, changes);
        return index with { Changes = followed };
    }

    // Only when every host has spoken is it known who is gone. The annotation stays with the identity, for a restore at any later time.
    private ClusterIndex Forget(DateTimeOffset now)
    {
        if (Stored.Guests.Count is 0 || Stored.Nodes.Any(member => Known.GetValueOrDefault(member.Node)?.Inventory?.GuestsAt is null))
        {
            return this;
        }

        var there = Guests.Values.SelectMany(guests => guests).Where(guest => !guest.IsForgotten(now)).Select(guest => guest.Seen.Vmid);
        var identified = (Stored.Identities ?? []).Select(identity => identity.Vmid).ToHashSet();
        var index = this;
        foreach (var note in Stored.Guests.ExceptBy(there, note => note.Vmid))
        {
            var kept = new GuestNote(note.Vmid, identified.Contains(note.Vmid) ? note.Annotation : null, null);
            index = kept == note ? index : index.With(kept);
        }

        return index;
    }

    private static ClusterState WithoutNotesOf(HashSet<Vmid> guests, ClusterState cluster) => cluster.Guests.Any(note => guests.Contains(note.Vmid))
        ? cluster with { Guests = [.. cluster.Guests.Where(note => !guests.Contains(note.Vmid))] }
        : cluster;

    /// <summary>
    /// Members that a node names become known. One that a member with quorum does not name has left the cluster; it is not shown any more
    /// unless it has an agent, which a person takes away, or somebody has said something of it.
    /// </summary>
    private static ClusterState WithMembers(ClusterState cluster, NodeName node, ClusterSeen seen)
    {
        var named = seen.Members.Select(member => member.Node).ToHashSet();
        var known = cluster.Nodes.Select(member => member.Node).ToHashSet();
        Member[] stay = [.. cluster.Nodes.Where(member => !seen.Quorate || member.Node == node || member is not { Agent: null, Annotation: null } || named.Contains(member.Node))];
        Member[] come = [.. named.Where(name => !known.Contains(name)).Select(name => new Member(name, null, null))];
        return stay.Length == cluster.Nodes.Count && come.Length is 0
            ? cluster
            : cluster with { Nodes = [.. stay.Concat(come).OrderBy(one => one.Node.Value, StringComparer.Ordinal)] };
    }

    private static ClusterState With(ClusterState cluster, NodeName node, Func<Member, Member> change)
    {
        var known = cluster.Nodes.FirstOrDefault(one => one.Node == node);
        var next = change(known ?? new(node, null, null));
        return ReferenceEquals(next, known)
            ? cluster
            : cluster with { Nodes = [.. cluster.Nodes.Where(one => one.Node != node).Append(next).OrderBy(one => one.Node.Value, StringComparer.Ordinal)] };
    }

    private static DateTimeOffset? Later(DateTimeOffset? known, DateTimeOffset? heard, DateTimeOffset now) =>
        heard is null || (known > heard && known <= now + NodeKnown.ClockSkew) ? known : heard;
}

/// <summary>What a cluster has heard of one node.</summary>
/// <param name="Inventory">Its reports, put together; null before the first.</param>
/// <param name="Metrics">Its newest sample; null before the first since the silo started.</param>
/// <param name="MetricsAt">When that was received, by the server's clock.</param>
/// <param name="HeardAt">When it last said anything, by the server's clock; null when never.</param>
/// <param name="Spoken">Whether it has said anything since the silo started: what is only remembered may be long over.</param>
public sealed record NodeKnown(NodeInventory? Inventory, NodeMetrics? Metrics, DateTimeOffset? MetricsAt, DateTimeOffset? HeardAt, bool Spoken)
{
    /// <summary>A node that has said nothing.</summary>
    public static readonly NodeKnown Nothing = new(null, null, null, null, false);

    /// <summary>Intervals that may pass without a word before a node counts as offline.</summary>
    public const int MissedIntervals = 3;

    /// <summary>How far the clocks of two silos may be apart. A time further in the future is of a clock that was set back since.</summary>
    public static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>Whether its newest sample stands for the present: as long as three of them have not been missed.</summary>
    public bool IsMeasured(DateTimeOffset now) => Metrics is { } sample && MetricsAt is { } at && (now - at).Duration() <= MissedIntervals * TimeSpan.FromSeconds(sample.IntervalSeconds);

    /// <summary>Whether it has spoken lately enough.</summary>
    public bool IsOnline(DateTimeOffset now) =>
        Spoken && HeardAt is { } at && SilenceTimeout is { } patience && (now - at).Duration() <= patience;

    /// <summary>When it counts as offline, or has since, if it says nothing more; null when it has never spoken.</summary>
    public DateTimeOffset? SilentAt => HeardAt + SilenceTimeout;

    // Samples come often. From an agent that sends none, or none any more, inventories do: one came when three samples had been missed.
    private TimeSpan? SilenceTimeout => Missed(Metrics?.IntervalSeconds) is { } samples && !(Inventory?.ReceivedAt - MetricsAt > samples) ? samples : Missed(Inventory?.Report?.IntervalSeconds);

    private static TimeSpan? Missed(int? interval) => interval is { } seconds ? MissedIntervals * TimeSpan.FromSeconds(seconds) : null;

    /// <summary>Whether its last inventory is too old to stand for the present: two of its own intervals, and a minute for the way.</summary>
    public bool IsOld(DateTimeOffset? at, DateTimeOffset now) =>
        at is not { } listed || Inventory?.Report is not { } report || (now - listed).Duration() > ListLife(report);

    /// <summary>
    /// The first moment after <paramref name="now"/> that is the last at which some of its word stands for the present, if it says nothing more.
    /// Null: there is none, all of it is old. It may be too early, and is never too late.
    /// </summary>
    public DateTimeOffset? NextOldAfter(DateTimeOffset now)
    {
        DateTimeOffset?[] ends =
        [
            MetricsAt + MissedIntervals * TimeSpan.FromSeconds(Metrics?.IntervalSeconds ?? 0),
            HeardAt + MissedIntervals * TimeSpan.FromSeconds(Metrics?.IntervalSeconds ?? 0),
            HeardAt + MissedIntervals * TimeSpan.FromSeconds(Inventory?.Report?.IntervalSeconds ?? 0),
            Inventory?.Report is { } report ? Inventory.GuestsAt + ListLife(report) : null,
            Inventory?.Report is { } whole ? Inventory.ReceivedAt + ListLife(whole) : null,
        ];
        return ends.Where(end => end > now).Min();
    }

    private static TimeSpan ListLife(Protocol.Inventories.Inventory report) => (2 * TimeSpan.FromSeconds(report.IntervalSeconds)) + TimeSpan.FromMinutes(1);
}
