using System.Collections.Frozen;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Telemetry;

/// <summary>
/// What the control plane counts, named by OpenTelemetry's conventions. An attribute has a few values, all of them ours: never an id, a name, or
/// a word that a guest said. Each value is a series that is kept as long as the process lives.
/// </summary>
public sealed class Instruments
{
    /// <summary>The meter's name.</summary>
    public const string MeterName = "NannyOrleans";

    /// <summary>Attribute: patch, check, reboot, diagnosis, campaign-step or agent-upgrade.</summary>
    public const string OperationKind = "nanny.operation.kind";

    /// <summary>Attribute: the operation's status.</summary>
    public const string OperationStatus = "nanny.operation.status";

    /// <summary>Attribute: the campaign's state.</summary>
    public const string CampaignState = "nanny.campaign.state";

    private const string PatchModeOf = "nanny.patch.mode";
    private const string HubMethod = "nanny.hub.method";
    private const string HubAnswerOf = "nanny.hub.answer";
    private const string Check = "check";

    private static readonly string[] HubMethods =
        [AgentHub.ReportInventory, AgentHub.ReportMetrics, AgentHub.ReportJob, AgentHub.ReportRollbacks, AgentHub.ReportOutput];

    private readonly List<(Counter<long> Counter, TagList[] Series)> counters = [];
    private readonly Counter<long> sent;
    private readonly Counter<long> ended;
    private readonly Histogram<double> duration;
    private readonly Counter<long> campaigns;
    private readonly Counter<long> messages;
    private readonly Counter<long> unstored;

    /// <summary>Makes them.</summary>
    public Instruments(IMeterFactory meters)
    {
        Meter = meters.Create(MeterName);
        var ends = Enum.GetValues<OperationStatus>().Where(status => status.IsFinal()).Select(Word);
        sent = Counter(
            "nanny.jobs.sent", "{job}",
            "Tasks sent to agents, by nanny_operation_kind and nanny_patch_mode. One that is sent again counts again.",
            KindsOfTasks());
        ended = Counter(
            "nanny.jobs.ended", "{job}",
            "Tasks whose end is stored, by nanny_operation_kind, nanny_patch_mode and nanny_operation_status. The daily checks for "
            + "updates have the kind check.",
            Each(OperationStatus, ends, KindsOfTasks()));
        duration = Meter.CreateHistogram<double>(
            "nanny.operation.duration", "s",
            "The time from a task's request to its stored end, by nanny_operation_kind, nanny_patch_mode and nanny_operation_status. It "
            + "appears only when a task has ended.",
            advice: new() { HistogramBucketBoundaries = Seconds });
        campaigns = Counter(
            "nanny.campaign.changes", "{change}",
            "Rolling updates that have entered a nanny_campaign_state. The state halted counts halts.",
            Each(CampaignState, Words<CampaignStatus>.All.Values));
        messages = Counter(
            "nanny.hub.messages", "{message}",
            "Messages of agents that were answered, by nanny_hub_method and nanny_hub_answer.",
            Each(HubAnswerOf, Words<HubAnswer>.All.Values, Each(HubMethod, HubMethods)));
        unstored = Counter(
            "nanny.history.write.failures", "{write}", "Failed writes of tasks, rolling updates and the audit log.", [default]);
    }

    /// <summary>For figures that are read when somebody asks.</summary>
    public Meter Meter { get; }

    /// <summary>
    /// Makes each series of each counter, with the value 0. Prometheus does not see an increase in a series that begins with 1, so the
    /// first failure would be lost.
    /// </summary>
    public void StartAtZero()
    {
        foreach (var (counter, series) in counters)
        {
            foreach (var tags in series)
            {
                counter.Add(0, tags);
            }
        }
    }

    /// <summary>A job goes to its agent.</summary>
    public void Sent(OperationRecord operation) => sent.Add(1, Of(operation));

    /// <summary>The end of an operation is stored.</summary>
    /// <param name="operation">The operation as stored.</param>
    /// <param name="now">When.</param>
    public void Ended(OperationRecord operation, DateTimeOffset now)
    {
        var tags = Of(operation);
        duration.Record((now - operation.CreatedAt).TotalSeconds, tags);
        tags.Add(OperationStatus, Word(operation.Status));
        ended.Add(1, tags);
    }

    /// <summary>A campaign has come into another state.</summary>
    public void Changed(CampaignStatus status) => campaigns.Add(1, new KeyValuePair<string, object?>(CampaignState, Word(status)));

    /// <summary>A message of an agent was answered.</summary>
    /// <param name="method">The hub's method; one that is not there counts nowhere.</param>
    /// <param name="answer">How.</param>
    public void Answered(string method, HubAnswer answer) =>
        messages.Add(1, new(HubMethod, method), new KeyValuePair<string, object?>(HubAnswerOf, Word(answer)));

    /// <summary>A write to the history failed.</summary>
    public void NotStored() => unstored.Add(1);

    /// <summary>How a value is written: <c>campaign-step</c>.</summary>
    public static string Word<T>(T value)
        where T : struct, Enum => Words<T>.All[value];

    // A mirror that is away fails checks by the hundred, so they are a kind of their own.
    private static TagList Of(OperationRecord operation) => Of(operation.IsRoutine ? Check : Word(operation.Kind), operation.Mode);

    private static TagList Of(string kind, PatchMode? mode)
    {
        TagList tags = [new(OperationKind, kind)];
        if (mode is { } known)
        {
            tags.Add(PatchModeOf, Word(known));
        }

        return tags;
    }

    // Only an update has a mode. A restart of services is an update without one.
    private static TagList[] KindsOfTasks() =>
    [
        .. Enum.GetValues<OperationKind>().Select(kind => Of(Word(kind), mode: null)),
        .. Enum.GetValues<PatchMode>().Select(mode => Of(Word(Domain.Operations.OperationKind.Patch), mode)),
        Of(Check, PatchMode.DryRun),
    ];

    /// <summary>Makes a series for each value of an attribute, or one for each value and each of some other series.</summary>
    private static TagList[] Each(string attribute, IEnumerable<string> values, TagList[]? others = null) =>
    [
        .. from other in others ?? [default]
           from value in values
           select new TagList([.. other, new(attribute, value)]),
    ];

    /// <summary>Makes a counter. It must name all series that it can have, for <see cref="StartAtZero"/>.</summary>
    private Counter<long> Counter(string name, string unit, string description, TagList[] series)
    {
        var counter = Meter.CreateCounter<long>(name, unit, description);
        counters.Add((counter, series));
        return counter;
    }

    // From a dry run in a container to a host's reboot.
    private static readonly double[] Seconds = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600];

    private static class Words<T>
        where T : struct, Enum
    {
        public static readonly FrozenDictionary<T, string> All = Enum.GetValues<T>().ToFrozenDictionary(value => value, value => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()));
    }
}

/// <summary>How a message of an agent was answered.</summary>
public enum HubAnswer
{
    /// <summary>It was taken.</summary>
    Taken,

    /// <summary>It was refused, with a reason.</summary>
    Refused,

    /// <summary>The control plane could not take it; the agent says it again.</summary>
    Failed,
}
