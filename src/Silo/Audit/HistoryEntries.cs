using System.Globalization;
using System.Text.Json;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Silo.Audit;

/// <summary>What of operations and campaigns is written down, each in the transaction in which it becomes history.</summary>
internal static class HistoryEntries
{
    /// <summary>An operation that is there now, and will be sent to its agent.</summary>
    public static AuditEntry Queued(OperationRecord operation) => Of(
        operation, operation.CreatedAt, operation is { Batch: null, Campaign: null } ? $"person {operation.RequestedBy}" : AuditEntry.System, "queue-job", "queued", WhatOf(operation));

    /// <summary>An operation that has ended.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="reporter">Who says so, as an actor.</param>
    /// <param name="now">When, by the server's clock.</param>
    public static AuditEntry Ended(OperationRecord operation, string reporter, DateTimeOffset now)
    {
        var start = operation.StartedAt is { } started ? $"started {started:u}" : "never started";
        var cause = operation.Failure is { } failure ? $": {AuditTexts.WithoutProbes(failure.Message)}" : string.Empty;
        var detail = $"{WhatOf(operation)}: {Word(operation.Status)}, {start}{cause}";
        return Of(operation, now, reporter, "end-job", operation.Failure?.Code ?? Word(operation.Status), detail);
    }

    /// <summary>What an agent says of an operation after its end.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="reporter">Who says so, as an actor.</param>
    /// <param name="now">When, by the server's clock.</param>
    public static AuditEntry Late(OperationRecord operation, string reporter, DateTimeOffset now) => Of(
        operation, now, reporter, "report-late", Word(operation.LateAnswer?.Outcome),
        $"{WhatOf(operation)}: {AuditTexts.WithoutProbes(operation.LateAnswer?.Detail ?? string.Empty)}");

    /// <summary>Something that has happened in a campaign: a step of a node, a gate that refuses, a person's word, its end.</summary>
    public static AuditEntry Happened(ClusterId cluster, JobId campaign, CampaignEvent happened) => new(
        happened.At,
        AuditEntry.System,
        "campaign-step",
        happened.Node is { } node ? $"{cluster}/{node}" : cluster.Value,
        Shut(happened).Any() ? "gate-refused" : happened.Step is { } step ? Word(step) : "noted",
        $"campaign {campaign}, event {happened.Number.ToString(CultureInfo.InvariantCulture)}: "
        + AuditTexts.WithoutProbes(happened.Text + string.Concat(Shut(happened).Select(gate => $" {gate.Name}: {gate.Reason}"))))
    {
        Cluster = cluster,
    };

    private static IEnumerable<GateResult> Shut(CampaignEvent happened) => (happened.Gates ?? []).Where(gate => gate.Verdict is not GateVerdict.Pass);

    private static AuditEntry Of(OperationRecord operation, DateTimeOffset at, string actor, string action, string result, string detail) =>
        new(at, actor, action, operation.Target, result, detail) { Cluster = operation.Cluster };

    // People search the log for these words, so they stay as earlier entries have them.
    private static string WorkOf(OperationRecord operation) => operation.Work switch
    {
        WorkKind.Check => "patch dry-run",
        WorkKind.Download => "patch dry-run with a download",
        WorkKind.Rehearsal => "patch dry-run with a rehearsal on a copy",
        WorkKind.Install => "patch apply",
        WorkKind.ReleasePlan => "patch dry-run of the next release",
        WorkKind.ReleaseRehearsal => "patch dry-run of the next release with a rehearsal on a copy",
        WorkKind.ReleaseUpgrade => "patch apply of the next release",
        WorkKind.ServiceRestart => "restart of services",
        _ => Word(operation.Kind),
    };

    private static string WhatOf(OperationRecord operation) => string.Concat(
        $"operation {operation.Id}, {WorkOf(operation)}",
        operation is { Mode: PatchMode.Apply, ServiceOrder: not null } ? " with a restart of services" : string.Empty,
        operation.Batch is { } batch ? $", batch {batch}" : string.Empty,
        operation.Campaign is { } campaign ? $", campaign {campaign}" : string.Empty,
        operation is { Batch: null, Campaign: null } ? string.Empty : $", asked for by {operation.RequestedBy}",
        operation.Plan is { } plan ? $", plan {plan}" : string.Empty,
        operation.Applications?.ForAudit(),
        operation.Forced ? ", forced" : string.Empty,
        operation.Reason is { } reason ? $", reason: {reason}" : string.Empty);

    // As the API spells it.
    private static string Word<T>(T value) => JsonSerializer.SerializeToElement(value).ToString();
}
