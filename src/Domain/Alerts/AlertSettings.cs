using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Alerts;

/// <summary>All that people have set about alerts, notifications and compliance, by name.</summary>
public sealed record AlertSettings
{
    /// <summary>The most of each kind.</summary>
    public const int MaxCount = 200;

    /// <summary>The name of the default rule that sends alerts at once.</summary>
    public const string ProblemsRule = "problems";

    /// <summary>Where messages go.</summary>
    public IReadOnlyDictionary<string, StoredTarget> Targets { get; init; } = new Dictionary<string, StoredTarget>();

    /// <summary>Which messages go where. With these two, adding a target is all that is needed.</summary>
    public IReadOnlyDictionary<string, NotificationRule> Rules { get; init; } = new Dictionary<string, NotificationRule>
    {
        [ProblemsRule] = new() { Severity = AlertLevel.Warning, GroupRecoveries = true, Quiet = true },
        ["weekly"] = new() { Digest = "Monday 08:00" },
    };

    /// <summary>What is not sent for a while.</summary>
    public IReadOnlyDictionary<string, Mute> Mutes { get; init; } = new Dictionary<string, Mute>();

    /// <summary>By <c>default</c> or <c>group:NAME</c>.</summary>
    public IReadOnlyDictionary<string, AlertLimits> Limits { get; init; } = new Dictionary<string, AlertLimits>();

    /// <summary>The ids of deleted targets whose waiting messages are still to be removed.</summary>
    public IReadOnlyList<string> RemovedTargets { get; init; } = [];

    /// <summary>A limit of a machine: the lowest that its groups set, else the default's, else the usual one.</summary>
    public int Limit(IReadOnlyList<string> groups, Func<AlertLimits, int?> which)
    {
        var ofGroups = groups.Select(name => Limits.GetValueOrDefault(ProtectionScopes.Group + name)).OfType<AlertLimits>().Min(which);
        var ofDefault = which(Limits.GetValueOrDefault(ProtectionScopes.Default, AlertLimits.Usual));
        var usual = which(AlertLimits.Usual)!.Value;
        return ofGroups ?? ofDefault ?? usual;
    }

    /// <summary>
    /// True when a person has chosen a limit of a machine: for one of its groups, or another than the usual one for all. Whoever changes
    /// one default limit stores the usual values of the others with it.
    /// </summary>
    public bool IsSet(IReadOnlyList<string> groups, Func<AlertLimits, int?> which)
    {
        var ofGroups = groups.Select(name => Limits.GetValueOrDefault(ProtectionScopes.Group + name)).OfType<AlertLimits>();
        return ofGroups.Any(limits => which(limits) is not null) || Limit([], which) != which(AlertLimits.Usual);
    }

    /// <summary>The days that a security update, and another one, may be pending on a machine of some groups.</summary>
    public (int Security, int Other) AllowedDays(IReadOnlyList<string> groups) =>
        (Limit(groups, limits => limits.SecurityDays), Limit(groups, limits => limits.OtherDays));

    /// <summary>The days that an exploited vulnerability with a fix may be open on a machine of some groups.</summary>
    public int ExploitedDays(IReadOnlyList<string> groups) => Limit(groups, limits => limits.ExploitedDays);

    /// <summary>Refuses settings that have more of a kind than there may be.</summary>
    public Refusal? TooMany()
    {
        var most = new[] { Targets.Count, Rules.Count, Mutes.Count }.Max();
        return most > MaxCount ? new("too-many", $"There may be {MaxCount} at most. Delete one first.") : null;
    }

    /// <summary>Names the rules, mutes and limits that need a group.</summary>
    public IEnumerable<string> UsersOf(string group) =>
    [
        .. Rules.Where(rule => rule.Value.Groups?.Contains(group) is true).Select(rule => $"Notification rule {rule.Key}"),
        .. Mutes.Where(mute => mute.Value.Groups?.Contains(group) is true).Select(mute => $"Mute {mute.Key}"),
        .. Limits.Keys.Where(scope => scope == ProtectionScopes.Group + group).Select(_ => "A limit"),
    ];
}

/// <summary>
/// When a figure is an alert, and how long an update may be pending. A field that is left out comes from the wider scope.
/// </summary>
public sealed record AlertLimits
{
    /// <summary>What holds where nothing is set.</summary>
    public static readonly AlertLimits Usual = new()
    {
        LoadPercent = 150,
        MemoryPercent = 95,
        DiskPercent = 90,
        Minutes = 10,
        SecurityDays = 7,
        OtherDays = 45,
        ExploitedDays = 3,
        BackupDays = 3,
    };

    /// <summary>A host's load average in percent of its cores.</summary>
    public int? LoadPercent { get; init; }

    /// <summary>Its memory in use.</summary>
    public int? MemoryPercent { get; init; }

    /// <summary>The use of one of its file systems or storages.</summary>
    public int? DiskPercent { get; init; }

    /// <summary>How long a figure has to be above its limit.</summary>
    public int? Minutes { get; init; }

    /// <summary>Days that a security update may be pending.</summary>
    public int? SecurityDays { get; init; }

    /// <summary>Days that another update may be pending.</summary>
    public int? OtherDays { get; init; }

    /// <summary>Days that a vulnerability may be open that is known to be exploited and has a fix.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ExploitedDays { get; init; }

    /// <summary>For <c>default</c>: days without a backup of this server; 0 where it is saved in another way.</summary>
    public int? BackupDays { get; init; }
}

/// <summary>Selects alerts. Each field that is given narrows them.</summary>
public record AlertSelector
{
    /// <summary>Their kinds.</summary>
    public IReadOnlyList<string>? Kinds { get; init; }

    /// <summary>Their clusters, by id or name.</summary>
    public IReadOnlyList<string>? Clusters { get; init; }

    /// <summary>Groups of their machines.</summary>
    public IReadOnlyList<string>? Groups { get; init; }

    /// <summary>True for a kind whose alerts never have a cluster or a group.</summary>
    public static bool IsAboutServer(string kind) =>
        kind is "expiry" or "heartbeat-failing" or "server-backup" or "background-work" or "target-failing" or AlertKind.CalendarUnknown
            or AdvisoryAlerts.Kind or "backup-skipped";

    /// <summary>True when it selects an alert.</summary>
    public virtual bool Matches(Alert alert) => (Kinds is null or [] || Kinds.Contains(alert.Kind)) && Covers(alert.Cluster, alert.Groups);

    /// <summary>True when its clusters and groups include a machine.</summary>
    public bool Covers(ClusterId? cluster, IReadOnlyList<string> groups) =>
        (Clusters is null or [] || Clusters.Contains(cluster?.Value)) && (Groups is null or [] || Groups.Intersect(groups).Any());
}

/// <summary>Keeps alerts from being sent until a day. They are listed all the same, and sent afterwards if they still last.</summary>
public sealed record Mute : AlertSelector
{
    /// <summary>Only the alert with this key.</summary>
    public string? Key { get; init; }

    /// <summary>Its end.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Why.</summary>
    public string? Reason { get; init; }

    /// <summary>Who has set it; the server fills this in.</summary>
    public string? By { get; init; }

    /// <inheritdoc/>
    public override bool Matches(Alert alert) => base.Matches(alert) && (Key is null || Key == alert.Key);
}
