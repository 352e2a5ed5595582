using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Compliance;

/// <summary>The machines of one cluster, with the policy and holds that apply to them. One is kept for each day.</summary>
/// <param name="Cluster">The cluster, or machine outside Proxmox VE.</param>
/// <param name="Machines">All that take updates. A VM with an agent inside is in that agent's roster.</param>
/// <param name="Holds">The packages that are held back.</param>
/// <param name="Guests">All guests, to tell new ones by.</param>
/// <param name="Listed">The nodes that have listed their guests.</param>
public sealed record Roster(
    ClusterId Cluster, IReadOnlyList<RosterMachine> Machines, IReadOnlyList<RosterHold> Holds, IReadOnlyList<Vmid> Guests,
    IReadOnlyList<NodeName> Listed)
{
    /// <summary>Why a stopped guest is not checked.</summary>
    public const string NotRunning = ViewVerdicts.NotRunning;

    /// <summary>Why a VM or node is not checked.</summary>
    public const string NoAgent = "it has no agent";

    /// <summary>Why a VM is not checked whose guest agent is allowed, and has never been of help.</summary>
    public const string NoGuestAgent = "it has no agent, and its QEMU guest agent is off, silent or runs no commands";

    /// <summary>Why an ignored machine is not checked.</summary>
    public const string Ignored = "it is ignored";

    /// <summary>Why an application container is not checked.</summary>
    public const string OfImage = "it was made from an image";

    /// <summary>Why the list of a machine is not all that it lacks.</summary>
    public const string NoFixes = "its repositories can't bring all fixes";

    // A host counts its updates itself, and only a check lists them.
    private static readonly TimeSpan ListStands = TimeSpan.FromDays(8);

    /// <summary>The cluster's name; null for a machine outside Proxmox VE, and in rosters of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Name { get; init; }

    /// <summary>Makes the roster of a cluster as it is now.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="groupsOf">Names the groups of a machine by its id.</param>
    /// <param name="rules">The groups.</param>
    /// <param name="exceptions">The cluster's package exceptions.</param>
    /// <param name="allowedDays">The policy: how long an update may be pending on a machine of some groups.</param>
    /// <param name="now">When.</param>
    public static Roster Of(
        ClusterView cluster, Func<string, IReadOnlyList<string>> groupsOf, GroupRules rules, IEnumerable<ExceptionRecord> exceptions,
        Func<IReadOnlyList<string>, (int Security, int Other)> allowedDays, DateTimeOffset now)
    {
        var guests = cluster.Nodes.SelectMany(node => node.Guests ?? []).Where(guest => guest is { DeletedAt: null, IsBeingCreated: false })
            .ToArray();
        var hosts = cluster.Nodes.SelectMany(node => node.Guests ?? [], (node, guest) => (guest.Id, Host: node.Name.Value))
            .DistinctBy(guest => guest.Id).ToDictionary(guest => guest.Id, guest => guest.Host);
        var ofNodes = cluster.Nodes
            .Select(node => Machine(IdOf(node), node.Hostname ?? node.Name.Value, WhyUnchecked(node, now), node.MachineStatus));
        var ofGuests = guests.Where(guest => guest is { Template: false, Agent: null, ReplacedBy: null })
            .Select(guest => Machine(guest.Id, guest.Name, WhyUnchecked(guest), guest.MachineStatus) with { Host = hosts[guest.Id] });
        var ledgers = cluster.Nodes.Select(node => (Id: IdOf(node), node.Updates)).Concat(guests.Select(guest => (guest.Id, guest.Updates)))
            .DistinctBy(machine => machine.Id).ToDictionary();
        RosterMachine[] machines = [.. ofNodes.Concat(ofGuests).Select(machine => machine with { Outcomes = Later(ledgers[machine.Id]) })];

        var ownHolds = exceptions.Where(hold => !hold.IsExpired(now))
            .Select(hold => new RosterHold(MachineOf(hold), hold.PackageNames, hold.CreatedBy, hold.Reason, hold.ExpiresAt)
            {
                Summary = HoldWords.Of(hold),
            });
        var groupHolds = machines.SelectMany(
            machine => rules.Holds(machine.Groups),
            (machine, hold) => new RosterHold(machine.Id, hold.PackageNames, hold.Id, hold.Reason, null));
        RosterHold[] holds = [.. ownHolds, .. groupHolds];

        NodeName[] listed = [.. cluster.Nodes.Where(node => node.GuestsAt is not null).Select(node => node.Name)];
        return new(cluster.Id, machines, holds, [.. guests.Select(guest => guest.Vmid)], listed)
        {
            Name = cluster.Id.IsMachine ? null : cluster.Name,
        };

        string IdOf(NodeView node) => node.Agent?.Value ?? $"{cluster.Id}/{node.Name}";

        string MachineOf(ExceptionRecord hold)
        {
            var host = cluster.Nodes.FirstOrDefault(node => node.Name == hold.Target.Node);
            if (host is null)
            {
                return hold.AgentId;
            }

            return IdOf(host);
        }

        RosterMachine Machine(string id, string name, string? why, MachineStatus? judged)
        {
            var groups = groupsOf(id);
            var (securityDays, otherDays) = allowedDays(groups);
            return new(id, name, groups, securityDays, otherDays, why)
            {
                Os = judged?.Release,
                Facets = judged?.Facets,
                Gaps = judged?.Gaps,
                ApplicationsUnknown = why is null ? judged?.ApplicationsUnknown : null,
                ApplicationsRemark = judged?.ApplicationsRemark,
                HasUncoveredPackages = judged?.HasUncoveredPackages is true,
                Unmaintained = judged?.Unmaintained,
                OldCodeStartedAt = judged?.OldSince,
                VulnerabilitiesUnknown = judged?.Facets.Vulnerabilities.NeedsWork is true ? judged.Holes?.WhyUnknown : null,
            };
        }
    }

    /// <summary>Adds the limit for exploited vulnerabilities, unless advisories are off.</summary>
    public Roster WithExploitedDays(Func<IReadOnlyList<string>, int> allowedDays)
    {
        // Software that gets no more updates is found without advisories too.
        if (!Machines.Any(machine => machine.Facets?.Vulnerabilities is { State: > FacetState.Off, Code: not FacetCode.NoUpdates }))
        {
            return this;
        }

        return this with { Machines = [.. Machines.Select(machine => machine with { ExploitedDays = allowedDays(machine.Groups) })] };
    }

    /// <summary>Takes over from an earlier roster since when a check is missing and old code runs. Old code goes on unseen.</summary>
    public Roster After(Roster? before, DateTimeOffset now)
    {
        var known = (before?.Machines ?? []).Where(machine => machine.NotRestartedSince is not null)
            .DistinctBy(machine => machine.Id).ToDictionary(machine => machine.Id, machine => machine.NotRestartedSince);
        var lacking = (before?.Machines ?? []).ToLookup(machine => machine.Id, machine => machine.UncheckedSince);
        var dated = Machines.Select(machine => machine with
        {
            NotRestartedSince = SinceOf(machine),
            UncheckedSince = machine.LacksCheck ? lacking[machine.Id].FirstOrDefault() ?? now : null,
        });
        return this with { Machines = [.. dated] };

        DateTimeOffset? SinceOf(RosterMachine machine) => machine.Facets?.Restart switch
        {
            { NeedsRestart: true } => known.GetValueOrDefault(machine.Id) ?? now,
            { State: FacetState.Unknown } => known.GetValueOrDefault(machine.Id),
            _ => null,
        };
    }

    /// <summary>This roster for a later day on which the server did not look.</summary>
    public Roster Stale() => this with
    {
        Machines = [.. Machines.Select(machine => machine with
        {
            Unchecked = "the server did not look that day",
            Facets = null,
            ApplicationsUnknown = null,
            ApplicationsRemark = null,
            VulnerabilitiesUnknown = null,
            HasUncoveredPackages = false,
            Unmaintained = null,
        })],
    };

    // A roster is stored again when it changes, and a watch is over in minutes.
    private static RecordedOutcome[]? Later(MachineUpdates ledger)
    {
        RecordedOutcome[] later =
        [
            .. UpdateLedger.LaterOutcomes(ledger).DistinctBy(recorded => recorded.Update)
                .Where(recorded => recorded.Outcome is not UpdateOutcome.Watching)
                .Select(recorded => new RecordedOutcome(recorded.Update, recorded.Outcome)),
        ];
        return later is [] ? null : later;
    }

    private static string? WhyUnchecked(NodeView node, DateTimeOffset now)
    {
        if (node.Agent is null)
        {
            return NoAgent;
        }

        if (node.UpdateStatus is null)
        {
            return Ignored;
        }

        if (node.IsReporting && node.Gaps is not [])
        {
            return NoFixes;
        }

        var hasFreshList = node.Patches is { Pending: not null } known && now - known.At < ListStands;
        return hasFreshList && WasChecked(node.UpdateStatus, node.MachineStatus) ? null : ViewVerdicts.WhyUnknown(node);
    }

    private static string? WhyUnchecked(GuestView guest) => guest switch
    {
        { Policy: UpdatePolicy.Ignored } => Ignored,
        { IsImage: true } => OfImage,
        { UpdateStatus: null } => NoAgent,
        { Patches.Gaps: not null } => NoFixes,
        _ when WasChecked(guest.UpdateStatus, guest.MachineStatus) => null,
        _ when GuestAgents.IsNoAlert(guest) => NoGuestAgent,
        _ => ViewVerdicts.WhyUnknown(guest),
    };

    // An ended release is not up to date, and that is no fault of its check.
    private static bool WasChecked(UpdateStatus? status, MachineStatus? judged) =>
        status is not UpdateStatus.Unknown || judged?.Facets.Packages.Code is FacetCode.ReleaseEnded;
}

/// <summary>A host, guest or machine on one day.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">Its name.</param>
/// <param name="Groups">Its groups.</param>
/// <param name="SecurityDays">Days that a security update may be pending.</param>
/// <param name="OtherDays">Days that another update may be pending.</param>
/// <param name="Unchecked">Why its pending updates are not known; null when they are.</param>
public sealed record RosterMachine(string Id, string Name, IReadOnlyList<string> Groups, int SecurityDays, int OtherDays, string? Unchecked)
{
    /// <summary>The host of a guest; null for other machines, and in rosters of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    /// <summary>Its release, such as <c>Debian 13</c>; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Os { get; init; }

    /// <summary>Its facets; null where it has none, and in data formats 1 and 2.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Facets? Facets { get; init; }

    /// <summary>The updates of which its ledger knows more than their tasks do; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RecordedOutcome>? Outcomes { get; init; }

    /// <summary>The worst of its facets.</summary>
    public FacetState Verdict => Facets?.Verdict ?? FacetState.Unknown;

    /// <summary>The codes of the reasons why fixes can't arrive; null when they can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Gaps { get; init; }

    /// <summary>What is not known of its images and applications; null when all is, or its packages are not known either.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ApplicationsUnknown { get; init; }

    /// <summary>Those that are pinned, managed or accepted, in whole sentences; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ApplicationsRemark { get; init; }

    /// <summary>Days that an exploited vulnerability with a fix may be open; null while advisories are off.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ExploitedDays { get; init; }

    /// <summary>Why it may have more vulnerabilities than the open ones of its facet; else null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? VulnerabilitiesUnknown { get; init; }

    /// <summary>See <see cref="MachineStatus.Unmaintained"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unmaintained { get; init; }

    /// <summary>See <see cref="MachineStatus.HasUncoveredPackages"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasUncoveredPackages { get; init; }

    /// <summary>What its status does not cover.</summary>
    [JsonIgnore]
    public Omissions NotLookedAt
    {
        get
        {
            if (Facets is not null)
            {
                return Omissions.Of(Facets, HasUncoveredPackages, ApplicationsRemark is not null);
            }

            // Data formats 1 and 2 have no facets. Their releases looked only at packages.
            return Unchecked is null ? Omissions.None with { Vulnerabilities = 1, Applications = 1 } : Omissions.None;
        }
    }

    /// <summary>True when no feed speaks for its system.</summary>
    [JsonIgnore]
    public bool HasNoFeed => Facets?.Vulnerabilities is { State: FacetState.Unknown, Code: FacetCode.NotCovered };

    /// <summary>Why its vulnerabilities are not all known although advisories are on, in whole sentences; else null.</summary>
    [JsonIgnore]
    public string? WhyHolesUnknown
    {
        get
        {
            if (Facets?.Vulnerabilities is not { State: FacetState.Unknown } facet)
            {
                return VulnerabilitiesUnknown;
            }

            return facet.Reason ?? $"Vulnerabilities: {facet.Summary}.";
        }
    }

    /// <summary>See <see cref="RestartFacts.OldSince"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? OldCodeStartedAt { get; init; }

    /// <summary>When the server first saw that old code runs, without a break since; null when none does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? NotRestartedSince { get; init; }

    /// <summary>True when its updates are not known although a check should tell them.</summary>
    [JsonIgnore]
    public bool LacksCheck =>
        Unchecked is not (null or Roster.NotRunning or Roster.NoAgent or Roster.NoGuestAgent or Roster.OfImage or Roster.NoFixes)
        && !IsIgnored;

    /// <summary>True when its update policy is <c>ignored</c>.</summary>
    [JsonIgnore]
    public bool IsIgnored => Unchecked is Roster.Ignored;

    /// <summary>True for a guest that can't be updated from here, such as a Windows VM.</summary>
    [JsonIgnore]
    public bool IsUnsupported => Host is not null && Unchecked is Roster.NoAgent or Roster.OfImage;

    /// <summary>When the server first saw that, without a break since; null when it lacks none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? UncheckedSince { get; init; }

    /// <summary>What was installed after this time may not be in effect; null when all is.</summary>
    [JsonIgnore]
    public DateTimeOffset? InEffectUntil
    {
        get
        {
            // Old code is seen with the first report after the installation that has replaced it.
            var replacedAt = NotRestartedSince - TimeSpan.FromHours(1);
            return OldCodeStartedAt > replacedAt ? OldCodeStartedAt : replacedAt;
        }
    }

    /// <summary>True when its release gets no more updates.</summary>
    [JsonIgnore]
    public bool HasEnded => Facets?.Release.Code is FacetCode.ReleaseEnded;

    /// <summary>True when an update has been pending for longer than it may.</summary>
    public bool IsOverdue(bool security, TimeSpan pending)
    {
        var allowedDays = security ? SecurityDays : OtherDays;
        return !IsIgnored && pending.TotalDays > allowedDays;
    }
}

/// <summary>Packages that are held back on a machine.</summary>
/// <param name="Machine">The machine's id.</param>
/// <param name="Packages">Names and globs.</param>
/// <param name="Owner">The person, or <c>group:NAME</c>.</param>
/// <param name="Reason">Why; null when nobody said.</param>
/// <param name="Until">Its end; null for none.</param>
public sealed record RosterHold(string Machine, IReadOnlyList<string> Packages, string Owner, string? Reason, DateTimeOffset? Until)
{
    /// <summary>Why and until when the server holds them after a bad update; null for other holds, and in earlier rosters.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Summary { get; init; }

    /// <summary>The machine's name. Only a report fills it in.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Name { get; init; }
}
