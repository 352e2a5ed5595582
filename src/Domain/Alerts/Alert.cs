using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Something that a person should know, from its beginning to its end.</summary>
/// <param name="Kind">Its kind, such as <c>quorum</c> or <c>patch-failed</c>.</param>
/// <param name="Severity">How bad it is.</param>
/// <param name="Key">The same for as long as it is about the same thing.</param>
/// <param name="Text">What is the matter.</param>
/// <param name="Page">The dashboard's page for it.</param>
public sealed record Alert(string Kind, AlertLevel Severity, string Key, string Text, string Page)
{
    /// <summary>Its id.</summary>
    public string Id { get; init; } = string.Empty;

    /// <summary>Its cluster, or machine outside Proxmox VE; null when it is about the server.</summary>
    public ClusterId? Cluster { get; init; }

    /// <summary>The name of the cluster that its text begins with; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ClusterName { get; init; }

    /// <summary>Its text without the cluster, schedule, list of machines and holds. Older alerts and the server's own have none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cause { get; init; }

    /// <summary>For an alert that lists machines: the names of up to 25. Null for other alerts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? MachineNames { get; init; }

    /// <summary>For a rollback or revert: how many packages, images or patterns are held because of it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int HeldCount { get; init; }

    /// <summary>Replaces the usual <see cref="Cure"/> of its code; null when that fits.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Advice { get; init; }

    /// <summary>The node whose reports show it; null for none.</summary>
    public NodeName? Node { get; init; }

    /// <summary>The id of the host, guest or machine that it is about; null for none.</summary>
    public string? Machine { get; init; }

    /// <summary>That machine's groups.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>The code of a failure. Alerts of one kind and code make one message.</summary>
    public string? Code { get; init; }

    /// <summary>The operation that has failed; null for other alerts.</summary>
    public string? Operation { get; init; }

    /// <summary>When the server learned of that failure.</summary>
    public DateTimeOffset? FailedAt { get; init; }

    /// <summary>The source of the update that has failed; null for other alerts.</summary>
    public string? Source { get; init; }

    /// <summary>True when a rollback did not help, because the same health checks failed afterwards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StillFails { get; init; }

    /// <summary>Why a quiet rule leaves it to the digest; absent when something is down or needs a decision.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public QuietReason? Quiet { get; init; }

    /// <summary>True when only quiet rules send it, because other rules have already reported its cause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepeat { get; init; }

    /// <summary>How long it has to last to be an alert.</summary>
    public int AfterMinutes { get; init; }

    /// <summary>When it began.</summary>
    public DateTimeOffset BeganAt { get; init; }

    /// <summary>When it ended; null while it lasts.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>How often it came back soon after an end.</summary>
    public int Returns { get; init; }

    /// <summary>
    /// For <c>overdue</c> and the alerts of verdicts: how many machines. For <c>exploited</c>: its numbers, counted on each machine. One
    /// more is news.
    /// </summary>
    public int? Count { get; init; }

    /// <summary>For <c>exploited</c>: its CVE numbers. Another one is news.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Cves { get; init; }

    /// <summary>
    /// What it is about: machines, CVE numbers or the versions of an undone update. Another one is news. Null when these are too many or
    /// not known, and then <see cref="Count"/> decides.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Subjects { get; init; }

    /// <summary>The reason of the mute that holds for it; null for none.</summary>
    public string? Muted { get; init; }

    /// <summary>The severity that targets were given; null when none yet.</summary>
    public AlertLevel? Announced { get; init; }

    /// <summary>True once it has stayed away, so that it would be a new alert next time.</summary>
    public bool IsSettled { get; init; }

    /// <summary>Who has marked it as seen; null for nobody.</summary>
    public string? SeenBy { get; init; }

    /// <summary>When.</summary>
    public DateTimeOffset? SeenAt { get; init; }

    /// <summary>True when a machine may be down, so that its notification does not wait for a report.</summary>
    [JsonIgnore]
    public bool IsOutage => JobCode.IsDown(Code) || Code is JobCode.UnhealthyAfterReboot or "rollback-failed"
        or "revert-failed" or "service-failed" or "unhealthy" or "command-after-failed"
        || StillFails // earlier releases stored this outage with the code of its rollback
        || (Kind is "task-failed" && Code is JobCode.Timeout or JobCode.CommandFailed or "interrupted");

    /// <summary>True when nothing is wrong that the owner could do something about, whatever its severity says.</summary>
    [JsonIgnore]
    public bool IsInformation => Severity is AlertLevel.Info
        || (Quiet is not (null or QuietReason.RepairComing or QuietReason.SameOutage) && Kind is not ("load" or "memory"));

    /// <summary>True when its end means that something works again.</summary>
    [JsonIgnore]
    public bool EndsWithRecovery =>
        IsOutage || JobCode.IsUnhealthy(Code) || AlertKind.Of(Kind).IsOutage || (Kind is "ceph" && Announced is AlertLevel.Error);

    /// <summary>What to do about it.</summary>
    public string Cure => StoredAlerts.AddFields(this) switch
    {
        { Advice: { } advice } => advice,
        { Code: null } => AlertKind.Of(Kind).Cure,
        { HeldCount: > 0 } => "Nothing has to be done. A held update is tried again when a newer version appears.",
        { Code: JobCode.RolledBack } => "Find the cause. Then install the update again.",
        { Code: { } code } => FailureAdvice.Of(code).Cure,
    };

    internal Alert WithoutOutput() => this with { Text = QuotedOutput.Omit(Text), Cause = Cause is null ? null : QuotedOutput.Omit(Cause) };

    /// <summary>Makes the text its cause, and puts the cluster's name in front unless that is null.</summary>
    internal Alert AddClusterName(string? name) => this with
    {
        ClusterName = name,
        Cause = Text,
        Text = name is null ? Text : $"{name}: {Text}",
    };
}

/// <summary>An entry of the log that notifications are read from: an alert has begun, become worse or ended.</summary>
/// <param name="Number">Its place in the log.</param>
/// <param name="At">When it was written.</param>
/// <param name="Alert">The alert as it was then.</param>
public sealed record Notice(long Number, DateTimeOffset At, Alert Alert);

/// <summary>Which alerts to list, newest first.</summary>
/// <param name="Clusters">The clusters that the caller sees; null for all, and the server.</param>
/// <param name="Skip">How many to leave out.</param>
/// <param name="Take">How many to list.</param>
public sealed record AlertQuery(IReadOnlyList<string>? Clusters, int Skip, int Take)
{
    /// <summary>Those that last, or those that have ended; null for both.</summary>
    public bool? IsOpen { get; init; }

    /// <summary>Only this one.</summary>
    public string? Id { get; init; }
}

/// <summary>Says whether the list of open alerts can be trusted.</summary>
/// <param name="SucceededAt">The last search that reached the whole fleet; null when there was none since the server's start.</param>
/// <param name="Problem">Why the list may lack alerts now; null when the last search was whole.</param>
public sealed record AlertSearchStatus(DateTimeOffset? SucceededAt, string? Problem);
