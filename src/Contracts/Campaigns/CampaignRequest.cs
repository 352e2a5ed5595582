using System.Text.Json;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Campaigns;

/// <summary>What <c>POST /api/clusters/{id}/campaigns</c> and its <c>/plan</c> take.</summary>
/// <param name="Mode"><c>dry-run</c> or <c>apply</c>.</param>
public record CampaignRequest(string? Mode) : IAudited
{
    /// <summary>The nodes, in the order they are walked. Absent: all, in the order that disturbs least.</summary>
    public IReadOnlyList<string?>? Nodes { get; init; }

    /// <summary>A node that goes first and is watched before the next.</summary>
    public string? Canary { get; init; }

    /// <summary>Seconds the canary, or the first node with a new kernel series, is watched: 0 to 604800; 3600 without it.</summary>
    public int? SoakSeconds { get; init; }

    /// <summary>Guests patched before their node: <c>none</c> (the usual), <c>tagged</c>, <c>all</c>.</summary>
    public string? Guests { get; init; }

    /// <summary>The tag that <c>tagged</c> means.</summary>
    public string? GuestTag { get; init; }

    /// <summary>Running guests outside HA when their node reboots: <c>migrate</c> (the usual), <c>shutdown</c>, <c>leave</c>.</summary>
    public string? Drain { get; init; }

    /// <summary>
    /// A service that HA manages and that can't leave its node: <c>refuse</c> (the usual: the node is not taken down), <c>stop</c> (HA
    /// stops it before, and starts it again afterwards).
    /// </summary>
    public string? HaPinned { get; init; }

    /// <summary>
    /// Whether the snapshots of NannyOrleans are removed where they alone keep a guest from moving, just before its move. Those updates can
    /// then no longer be undone.
    /// </summary>
    public bool RemoveSnapshots { get; init; }

    /// <summary>Whether nodes are rebooted: <c>if-needed</c> (the usual), <c>always</c>, <c>never</c>.</summary>
    public string? Reboot { get; init; }

    /// <summary>Whether Ceph's daemons that run old code are restarted one by one also with <c>reboot</c> <c>never</c>.</summary>
    public bool RestartCeph { get; init; }

    /// <summary>Whether each node's update removes the kernels that apt no longer needs and that are older than the running one.</summary>
    public bool RemoveOldKernels { get; init; }

    /// <summary>
    /// Whether a kernel that the update adds is removed and held if it can't be configured, or fails its trial boot. It is always on if
    /// a repeating schedule for all of the cluster's nodes has it, and none turns it off.
    /// </summary>
    public bool RemoveBadKernels { get; init; }

    /// <summary>
    /// Instead of an update, go back from this kernel, such as <c>7.0.14-1-pve</c> or <c>newest</c>. It is removed together with all newer
    /// ones, and held. A node that runs it is first rebooted into the previous kernel.
    /// </summary>
    public string? RemoveKernel { get; init; }

    /// <summary>
    /// Whether only the fixes from Debian-Security are installed, without any Proxmox package and without a reboot. In a cluster, the
    /// first of <c>nodes</c>, or else the first node by name, gets each fix a day before the others.
    /// </summary>
    public bool DebianSecurity { get; init; }

    /// <summary>Whether an approved plan also covers newer versions, unless they add a removal, a kernel series or a reboot.</summary>
    public bool AcceptNewerVersions { get; init; }

    /// <summary>When a node fails: <c>stop</c> (the usual), <c>skip-node</c>.</summary>
    public string? OnFailure { get; init; }

    /// <summary>A node that can't be rebooted without the rest losing quorum: <c>stop</c> (the usual: the campaign is refused), <c>patch-only</c>.</summary>
    public string? WithoutQuorum { get; init; }

    /// <summary>Whether a person approves each reboot.</summary>
    public bool ApproveReboots { get; init; }

    /// <summary>
    /// Whether each node is only emptied, and then waits without a time limit while a person upgrades and restarts it; <c>approve</c> goes
    /// on. Nothing is installed or restarted.
    /// </summary>
    public bool ByHand { get; init; }

    /// <summary>Whether Ceph is told not to move data while a node reboots; true without it.</summary>
    public bool? CephFlags { get; init; }

    /// <summary>Whether nodes are patched though something is wrong with their package repositories.</summary>
    public bool AcceptRepositoryProblems { get; init; }

    /// <summary>
    /// Warnings that stop nothing: checks of Ceph such as <c>OSD_NEARFULL</c>, its flags such as <c>nosnaptrim</c>, ZFS pools that are not
    /// online such as <c>pool:rpool</c>, <c>boot-partitions</c> and <c>kernel</c>. At most 100.
    /// </summary>
    public IReadOnlyList<string?>? AcceptWarnings { get; init; }

    /// <summary>When no further node may be begun: a time (in the server's zone unless it names one), or a length such as 4h.</summary>
    public string? WindowEnd { get; init; }

    /// <summary>Packages to leave as they are, as for a patch.</summary>
    public IReadOnlyList<string?>? Exclusions { get; init; }

    /// <summary>Whether only security updates are installed, on nodes and guests.</summary>
    public bool SecurityOnly { get; init; }

    /// <summary>
    /// Whether the update of each guest restarts its services that run old code. No service of a host is restarted. Absent: only if a
    /// group or the guest's needrestart asks for it. <c>false</c>: only if a group asks for it.
    /// </summary>
    public bool RestartServices { get => WishForServices is true; init => WishForServices = value; }

    /// <summary>The same, and null while the field is absent. The released schema has no null for it.</summary>
    protected bool? WishForServices { get; init; }

    /// <summary>Only <c>packages</c>: a rolling update installs no other source, on hosts or guests.</summary>
    public string? Source { get; init; }

    /// <summary>The same as a list.</summary>
    public IReadOnlyList<string?>? Sources { get; init; }

    /// <summary>For each node the dry run it is approved from.</summary>
    public IReadOnlyDictionary<string, string?>? Plans { get; init; }

    /// <summary>How long each step may take, seconds.</summary>
    public StepLimitsRequest? Limits { get; init; }

    /// <summary>What is asked for, or what is wrong with each field.</summary>
    internal (CampaignOrder? Order, Dictionary<string, string[]> Errors) Read(string requestedBy, DateTimeOffset now)
    {
        var errors = new Dictionary<string, string[]>();
        var mode = Choice<PatchMode>(errors, "mode", Mode, null);
        var guests = Choice<GuestsFirst>(errors, "guests", Guests, GuestsFirst.None);
        var order = new CampaignOrder(mode, requestedBy)
        {
            Nodes = Nodes is null ? null : [.. Nodes.Select((name, index) => Node(errors, $"nodes[{index}]", name))],
            Canary = Canary is null ? null : Node(errors, "canary", Canary),
            SoakSeconds = Seconds(errors, "soak_seconds", SoakSeconds, 3600, 0, 604800),
            Guests = guests,
            GuestTag = GuestTag,
            Drain = Choice<DrainPolicy>(errors, "drain", Drain, DrainPolicy.Migrate),
            HaPinned = Choice<Domain.Campaigns.HaPinned>(errors, "ha_pinned", HaPinned, Domain.Campaigns.HaPinned.Refuse),
            Reboot = Choice<RebootPolicy>(errors, "reboot", Reboot, DebianSecurity ? RebootPolicy.Never : RebootPolicy.IfNeeded),
            OnFailure = Choice<FailurePolicy>(errors, "on_failure", OnFailure, FailurePolicy.Stop),
            WithoutQuorum = Choice<Domain.Campaigns.WithoutQuorum>(errors, "without_quorum", WithoutQuorum, Domain.Campaigns.WithoutQuorum.Stop),
            RemoveSnapshots = RemoveSnapshots,
            RestartCeph = RestartCeph,
            RemoveOldKernels = RemoveOldKernels,
            RemoveBadKernels = RemoveBadKernels,
            RemoveKernel = RemoveKernel?.Trim(),
            DebianSecurity = DebianSecurity,
            AcceptNewerVersions = AcceptNewerVersions,
            ApproveReboots = ApproveReboots,
            ByHand = ByHand,
            CephFlags = CephFlags ?? true,
            AcceptRepositoryProblems = AcceptRepositoryProblems,
            AcceptWarnings = ReadAcceptedWarnings(errors),
            WindowEnd = ReadWindowEnd(errors, WindowEnd, now),
            Exclusions = ReadExclusions(errors),
            SecurityOnly = SecurityOnly || DebianSecurity,
            RestartServices = RestartServices,
            RestartsNoService = WishForServices is false,
            Plans = ReadPlans(errors),
            Limits = (Limits ?? new()).Read(errors),
        };
        if (guests is GuestsFirst.Tagged != GuestTag is not null || GuestTag is "")
        {
            errors["guest_tag"] = [guests is GuestsFirst.Tagged
                ? "It is missing: the tag of the guests that are updated first." : "It goes with guests \"tagged\" alone."];
        }

        if (Source is not (null or SourceName.Packages) || Sources is not (null or [SourceName.Packages]))
        {
            errors[Sources is null ? "source" : "sources"] =
                ["A rolling update installs packages alone. For images and applications, give the guests a schedule of their own."];
        }

        if (ByHand)
        {
            RefuseBesideByHand(errors, order);
        }
        else if (order.RemoveKernel is { } kernel)
        {
            RefuseBesideKernelRevert(errors, order, kernel);
        }
        else if (DebianSecurity)
        {
            RefuseBesideDebianSecurity(errors, order);
        }

        return errors.Count > 0 ? (null, errors) : (order, errors);
    }

    /// <summary>Says how its times were read.</summary>
    internal virtual string? UnderstoodTimes(DateTimeOffset now) => TimeFields.Understood("window_end", WindowEnd, now, Zones.Local());

    /// <summary>Reads the end of a window; null when there is none, or none that is ahead.</summary>
    internal static DateTimeOffset? ReadWindowEnd(Dictionary<string, string[]> errors, string? text, DateTimeOffset now)
    {
        var end = errors.TimeAhead("window_end", text, now, Zones.Local());
        if (end <= now)
        {
            errors["window_end"] = ["It has passed already."];
            return null;
        }

        return end;
    }

    // Whoever gives one of these expects something that would not happen.
    private void RefuseBesideByHand(Dictionary<string, string[]> errors, CampaignOrder order)
    {
        if (order.Mode is not PatchMode.Apply)
        {
            errors.TryAdd("mode", ["With by_hand it must be apply: guests are migrated. To see what would happen, ask for the plan."]);
        }

        (string Field, bool IsGiven)[] others =
        [
            ("guests", order.Guests is not GuestsFirst.None),
            ("reboot", Reboot is not null && order.Reboot is not RebootPolicy.Never),
            ("without_quorum", order.WithoutQuorum is not Domain.Campaigns.WithoutQuorum.Stop),
            ("restart_ceph", RestartCeph),
            ("remove_old_kernels", RemoveOldKernels),
            ("remove_bad_kernels", RemoveBadKernels),
            ("remove_kernel", RemoveKernel is not null),
            ("debian_security", DebianSecurity),
            ("approve_reboots", ApproveReboots),
            ("window_end", WindowEnd is not null),
            ("exclusions", Exclusions is [_, ..]),
            ("security_only", SecurityOnly),
            ("restart_services", RestartServices),
            ("plans", Plans is not null),
        ];
        Refuse(errors, others, "by_hand, which installs nothing, reboots nothing and has no time limit");
    }

    private void RefuseBesideKernelRevert(Dictionary<string, string[]> errors, CampaignOrder order, string kernel)
    {
        if (kernel is not KernelReverts.Newest && !KernelReverts.IsRelease(kernel))
        {
            errors["remove_kernel"] = ["It must be the release of a kernel as uname -r shows it, such as 7.0.14-1-pve, or newest."];
        }

        (string Field, bool IsGiven)[] others =
        [
            ("guests", order.Guests is not GuestsFirst.None),
            ("reboot", order.Reboot is not RebootPolicy.IfNeeded),
            ("without_quorum", order.WithoutQuorum is not Domain.Campaigns.WithoutQuorum.Stop),
            ("restart_ceph", RestartCeph),
            ("debian_security", DebianSecurity),
            ("security_only", SecurityOnly),
            ("plans", Plans is not null),
        ];
        Refuse(errors, others, "remove_kernel, which installs nothing and only reboots a node that runs that kernel");
        if (order.Mode is not PatchMode.Apply)
        {
            errors.TryAdd("mode", ["With remove_kernel it must be apply. To see what would happen, ask for the plan."]);
        }
    }

    private void RefuseBesideDebianSecurity(Dictionary<string, string[]> errors, CampaignOrder order)
    {
        (string Field, bool IsGiven)[] others =
        [
            ("guests", order.Guests is not GuestsFirst.None),
            ("reboot", order.Reboot is not RebootPolicy.Never),
            ("canary", Canary is not null),
            ("restart_ceph", RestartCeph),
            ("remove_old_kernels", RemoveOldKernels),
            ("plans", Plans is not null),
        ];
        Refuse(errors, others, "debian_security, which only installs Debian's fixes on nodes, with one node a day ahead");
    }

    private static void Refuse(Dictionary<string, string[]> errors, (string Field, bool IsGiven)[] fields, string option)
    {
        foreach (var (field, _) in fields.Where(other => other.IsGiven))
        {
            errors[field] = [$"This option can't be combined with {option}."];
        }
    }

    private Dictionary<NodeName, JobId>? ReadPlans(Dictionary<string, string[]> errors)
    {
        if (Plans is null)
        {
            return null;
        }

        var plans = new Dictionary<NodeName, JobId>();
        foreach (var (name, text) in Plans)
        {
            plans[Node(errors, $"plans.{name}", name)] = Plan(errors, $"plans.{name}", text); // several that are no names are one: all of them are errors
        }

        return plans;
    }

    private string[]? ReadAcceptedWarnings(Dictionary<string, string[]> errors)
    {
        if (AcceptWarnings is not { Count: > 0 } names)
        {
            return null;
        }

        if (names.Count > AcceptedWarnings.MaxCount)
        {
            errors["accept_warnings"] = [$"There may be {AcceptedWarnings.MaxCount} at most."];
            return null;
        }

        foreach (var (index, name) in names.Index())
        {
            if (AcceptedWarnings.Problem(name?.Trim()) is { } problem)
            {
                errors[$"accept_warnings[{index}]"] = [problem];
            }
        }

        return [.. names.OfType<string>().Select(name => name.Trim()).Distinct()];
    }

    private string[] ReadExclusions(Dictionary<string, string[]> errors)
    {
        var exclusions = Exclusions ?? [];
        if (exclusions.Count > PackagePattern.MaxCount)
        {
            errors["exclusions"] = [$"There may be {PackagePattern.MaxCount} at most."];
        }

        for (var i = 0; i < exclusions.Count && errors.Count < 20; i++)
        {
            if (!PackagePattern.IsValid(exclusions[i]))
            {
                errors[$"exclusions[{i}]"] = [PatchRequest.WrongPattern];
            }
        }

        return [.. exclusions.OfType<string>().Select(SourcePatterns.Read).Distinct()];
    }

    // The words are those of the record itself, as its JSON spells them.
    internal static T Choice<T>(Dictionary<string, string[]> errors, string field, string? text, T? usual)
        where T : struct, Enum
    {
        var words = Enum.GetValues<T>().ToDictionary(value => JsonSerializer.Serialize(value).Trim('"'), StringComparer.Ordinal);
        if (text is null && usual is { } value)
        {
            return value;
        }

        if (text is not null && words.TryGetValue(text, out var meant))
        {
            return meant;
        }

        errors[field] = [$"It must be one of {string.Join(", ", words.Keys)}."];
        return default;
    }

    internal static int Seconds(Dictionary<string, string[]> errors, string field, int? seconds, int usual, int least, int most)
    {
        if (seconds < least || seconds > most)
        {
            errors[field] = [$"It must be a whole number of seconds from {least} to {most}."];
        }

        return seconds ?? usual;
    }

    private static NodeName Node(Dictionary<string, string[]> errors, string field, string? name)
    {
        if (!NodeName.TryParse(name, null, out var node))
        {
            errors[field] = ["It must be the name of a node."];
        }

        return node;
    }

    private static JobId Plan(Dictionary<string, string[]> errors, string field, string? text)
    {
        if (!JobId.TryParse(text, null, out var id))
        {
            errors[field] = ["It must be the operation_id of a check for updates."];
        }

        return id;
    }
}

/// <summary>How long steps may take, in seconds; what is absent has its default.</summary>
public sealed record StepLimitsRequest
{
    /// <inheritdoc cref="StepLimits.GateSeconds"/>
    public int? GateSeconds { get; init; }

    /// <inheritdoc cref="StepLimits.PatchSeconds"/>
    public int? PatchSeconds { get; init; }

    /// <inheritdoc cref="StepLimits.DrainSeconds"/>
    public int? DrainSeconds { get; init; }

    /// <inheritdoc cref="StepLimits.RebootSeconds"/>
    public int? RebootSeconds { get; init; }

    /// <inheritdoc cref="StepLimits.SwitchSeconds"/>
    public int? SwitchSeconds { get; init; }

    /// <inheritdoc cref="StepLimits.SettleSeconds"/>
    public int? SettleSeconds { get; init; }

    internal StepLimits Read(Dictionary<string, string[]> errors)
    {
        var usual = new StepLimits();
        return new()
        {
            GateSeconds = Limit(nameof(GateSeconds), GateSeconds, usual.GateSeconds, 1),
            PatchSeconds = Limit(nameof(PatchSeconds), PatchSeconds, usual.PatchSeconds, 1),
            DrainSeconds = Limit(nameof(DrainSeconds), DrainSeconds, usual.DrainSeconds, 1),
            RebootSeconds = Limit(nameof(RebootSeconds), RebootSeconds, usual.RebootSeconds, 1),
            SwitchSeconds = Limit(nameof(SwitchSeconds), SwitchSeconds, usual.SwitchSeconds, 1),
            SettleSeconds = Limit(nameof(SettleSeconds), SettleSeconds, usual.SettleSeconds, 0),
        };

        int Limit(string name, int? seconds, int asUsual, int least) =>
            CampaignRequest.Seconds(errors, $"limits.{JsonNamingPolicy.SnakeCaseLower.ConvertName(name)}", seconds, asUsual, least, PatchRequest.MaxSeconds);
    }
}

/// <summary>What <c>resume</c> takes; the body may be left out.</summary>
/// <param name="WindowEnd">A new end of the window, as a time or a length such as 4h; absent to leave it.</param>
public sealed record ResumeRequest(string? WindowEnd = null);

/// <summary>What <c>approve</c> takes.</summary>
/// <param name="Node">The node that may be rebooted; with <c>by_hand</c>, the one on which the work is done.</param>
public sealed record ApproveRequest(string? Node) : IAudited;
