using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Batches;

/// <summary>The progress of the health checks of guests before and after a batch.</summary>
/// <param name="Stage">The present stage.</param>
/// <param name="Since">When that stage began, by the server's clock.</param>
public sealed record RunChecks(RunCheckStage Stage, DateTimeOffset Since)
{
    /// <summary>The ids of the guests in which the check after the run may restart a broken service.</summary>
    public IReadOnlyList<string> Repairable { get; init; } = [];

    /// <summary>The ids of the guests that <see cref="DependentChecks"/> has chosen; null in a scheduled run, which checks all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Dependents { get; init; }

    /// <summary>Returns the same checks in another stage.</summary>
    public RunChecks MoveTo(RunCheckStage stage, DateTimeOffset now) =>
        this with { Stage = stage, Since = now, Repairable = stage is RunCheckStage.Done ? [] : Repairable };
}

/// <summary>The stages of <see cref="RunChecks"/>, in their order.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<RunCheckStage>))]
public enum RunCheckStage
{
    /// <summary>The guests are being checked, and no work starts.</summary>
    [JsonStringEnumMemberName("before")]
    Before,

    /// <summary>The hosts report the connections that those checks have caused, and no work starts.</summary>
    [JsonStringEnumMemberName("discovery")]
    Discovery,

    /// <summary>The batch does its work.</summary>
    [JsonStringEnumMemberName("work")]
    Work,

    /// <summary>The guests are being checked again.</summary>
    [JsonStringEnumMemberName("after")]
    After,

    /// <summary>Final: nothing more is checked.</summary>
    [JsonStringEnumMemberName("done")]
    Done,
}

/// <summary>A guest that was broken at the end of a run, or was repaired then.</summary>
/// <param name="AgentId">The guest's id.</param>
/// <param name="Name">Its name.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="OperationId">The task of its health check.</param>
/// <param name="IsRepaired">True when a restart of its services has fixed it.</param>
/// <param name="Text">What fails, or what was restarted.</param>
public sealed record RunCheckResult(string AgentId, string Name, ClusterId Cluster, JobId OperationId, bool IsRepaired, string Text);
