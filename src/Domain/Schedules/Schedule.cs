using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Work that the server does by itself, again and again.</summary>
public sealed record Schedule
{
    /// <summary>Tells it from an earlier schedule of the same name.</summary>
    public JobId Id { get; init; }

    /// <summary>Its name, which is its id in the API.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>The work.</summary>
    public ScheduleAction Action { get; init; }

    /// <summary>The options of patches, of the dry runs of a plan, and the time limits of restarts.</summary>
    public PatchOrder Patch { get; init; } = new(PatchMode.DryRun, [], string.Empty);

    /// <summary>The options of a rolling update; null for other work.</summary>
    public CampaignOrder? Campaign { get; init; }

    /// <summary>The reason that restarts are recorded with; null for other work.</summary>
    public string? RestartReason { get; init; }

    /// <summary>The options as they were sent, as JSON: what is shown and edited.</summary>
    public string Options { get; init; } = "{}";

    /// <summary>Only machines that this <see cref="Agents.AgentFilter"/> selects; null for all.</summary>
    public string? Filter { get; init; }

    /// <summary>The tags, pools and names that <see cref="Filter"/> was made of: what is shown and edited. Null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MachineChoice? Chosen { get; init; }

    /// <summary>
    /// The filter from an answer of release 05759771 that the last <c>PUT</c> sent back, so that a retry is read the same way although
    /// <see cref="Chosen"/> has changed. It selects nothing.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EchoedFilter { get; init; }

    /// <summary>Only members of any of these groups; empty for all.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>Only in these clusters; empty for all.</summary>
    public IReadOnlyList<ClusterId> Clusters { get; init; } = [];

    /// <summary>A <see cref="Recurrence"/>, or the instant of a <see cref="OneTime"/> schedule.</summary>
    public string When { get; init; } = string.Empty;

    /// <summary>The IANA time zone of <see cref="When"/>.</summary>
    public string TimeZone { get; init; } = string.Empty;

    /// <summary>The length of a window: time that passes, whatever clocks do.</summary>
    public TimeSpan Length { get; init; }

    /// <summary>True when work that still runs at the window's end is cancelled.</summary>
    public bool CancelsAtEnd { get; init; }

    /// <summary>The time before a window at which a plan is made for approval; null for no approval.</summary>
    public TimeSpan? ApprovalLead { get; init; }

    /// <summary>The hours before a window at which its updates are downloaded; 0 for never, and null for the usual time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? DownloadHours { get; init; }

    /// <summary>The ring that tests updates first; null for none.</summary>
    public Ring? Follows { get; init; }

    /// <summary>False while it is switched off.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>The account that saved it last, with whose rights it acts.</summary>
    public string OwnerId { get; init; } = string.Empty;

    /// <summary>The time of the last save. Earlier windows are not caught up.</summary>
    public DateTimeOffset ChangedAt { get; init; }

    /// <summary>True unless it only checks or restarts.</summary>
    [JsonIgnore]
    public bool Installs => Action is not (ScheduleAction.Check or ScheduleAction.Reboot);

    /// <summary>True when dry runs come first and the installation is held to them.</summary>
    [JsonIgnore]
    public bool NeedsPlan => Patch.Mode is PatchMode.Apply && (ApprovalLead is not null || Follows is not null);

    /// <summary>True when it installs only the fixes of exploited vulnerabilities. All data formats have that in its options.</summary>
    [JsonIgnore]
    public bool IsExploitedOnly => ScheduleSwitch.ExploitedOnly.Read(this) is true;

    /// <summary>True when it restarts the machines with old code too, and each only if all in it comes back by itself.</summary>
    [JsonIgnore]
    public bool RebootsOldCode => Patch.ChecksRestart;

    /// <summary>
    /// Whether a schedule with <see cref="RebootsOldCode"/> may reboot the server's own guest; null until somebody has decided. It is
    /// read from the options, because a silo of an older release keeps those.
    /// </summary>
    [JsonIgnore]
    public bool? RebootsServer => ScheduleSwitch.RebootServer.Read(this);

    /// <summary>True when it runs between the weekly runs, so that it keeps their snapshots.</summary>
    [JsonIgnore]
    public bool IsNightly => Patch.IsNightly;

    /// <summary>True when it installs only Debian's security fixes on nodes.</summary>
    [JsonIgnore]
    public bool InstallsDebianFixes => Campaign is { DebianSecurity: true };

    internal TimeZoneInfo Zone => Zones.FindStored(TimeZone) ?? TimeZoneInfo.FindSystemTimeZoneById(TimeZone);

    /// <summary>
    /// The hours before a window at which it downloads; 0 when it never does. Without approval, what a ring allows is only known in the
    /// window.
    /// </summary>
    public int DownloadsHoursBefore()
    {
        var canDownload = Patch.Mode is PatchMode.Apply && Patch.SourceNames().Any(DownloadRequests.IsFor);
        if (!canDownload || InstallsDebianFixes || (Follows is not null && ApprovalLead is null))
        {
            return 0;
        }

        return DownloadHours ?? BatchDownloads.UsualHours;
    }

    /// <summary>The schedule with <see cref="IsExploitedOnly"/>.</summary>
    public Schedule WithExploitedOnly()
    {
        var options = JsonNode.Parse(Options)!.AsObject();
        options[ExploitedFixes.Option] = true;
        return this with
        {
            Options = options.ToJsonString(),
            Patch = Patch with { ExploitedOnly = true },
            Campaign = Campaign is null ? null : Campaign with { ExploitedOnly = true },
        };
    }

    /// <summary>True when it installs every pending update, or every one for security. A ring may never test an update.</summary>
    public bool InstallsAll(bool isForSecurity) => this is { Installs: true, Follows: null, IsExploitedOnly: false, Patch.Packages: null }
        && !Patch.Work.IsOfRelease() && !InstallsDebianFixes && (isForSecurity || !Patch.SecurityOnly);

    /// <summary>True when it reboots a machine whose facet Restart is in this state.</summary>
    public bool Restarts(Facet? restart)
    {
        var isRequired = restart?.Code is FacetCode.RestartNeeded;
        return this switch
        {
            _ when restart?.Code is FacetCode.Unbootable or FacetCode.KernelPinned => false,
            { Action: ScheduleAction.Reboot } => isRequired || RebootsOldCode,
            { IsExploitedOnly: false, Campaign.Reboot: RebootPolicy.Always } => true,
            { IsExploitedOnly: false, Campaign.Reboot: RebootPolicy.IfNeeded } => isRequired,
            _ => false,
        };
    }

    /// <summary>True when its reboots wait until the other schedule has installed, so that their windows may overlap.</summary>
    internal bool WaitsFor(Schedule other) => RebootsOldCode && other.Installs;

    /// <summary>Returns the local time of day at which its next window opens.</summary>
    public TimeOnly FindTimeOfDay(DateTimeOffset now) =>
        TimeOnly.FromDateTime(TimeZoneInfo.ConvertTime(WindowsAfter(now).FirstOrDefault()?.Start ?? now, Zone).DateTime);

    /// <summary>Lists the windows that open after an instant.</summary>
    public IEnumerable<Period> WindowsAfter(DateTimeOffset instant)
    {
        if (OneTime.Parse(When) is { } only)
        {
            return only > instant ? [new(only, only + Length)] : [];
        }

        var recurrence = Recurrence.Parse(When, Zone) ?? throw new InvalidOperationException(Recurrence.Unreadable);
        return recurrence.After(instant).Select(start => new Period(start, start + Length));
    }
}

/// <summary>A stretch of time.</summary>
/// <param name="Start">Its first instant.</param>
/// <param name="End">The first instant after it.</param>
public sealed record Period(DateTimeOffset Start, DateTimeOffset End)
{
    /// <summary>True when both have an instant in common.</summary>
    public bool Overlaps(Period other) => Start < other.End && other.Start < End;
}

/// <summary>The work of a schedule.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ScheduleAction>))]
public enum ScheduleAction
{
    /// <summary>Lists pending updates.</summary>
    [JsonStringEnumMemberName("check")]
    Check,

    /// <summary>Installs updates in containers and VMs.</summary>
    [JsonStringEnumMemberName("patch-guests")]
    PatchGuests,

    /// <summary>Installs updates on machines outside Proxmox VE.</summary>
    [JsonStringEnumMemberName("patch-machines")]
    PatchMachines,

    /// <summary>Restarts the guests and machines that need it.</summary>
    [JsonStringEnumMemberName("reboot")]
    Reboot,

    /// <summary>Updates hosts, each cluster node by node.</summary>
    [JsonStringEnumMemberName("campaign")]
    Campaign,
}
