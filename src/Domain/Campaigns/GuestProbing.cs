using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>How far a campaign is with comparing the guests of one node before and after that node's restart.</summary>
public sealed record GuestProbing
{
    /// <summary>How far it is.</summary>
    public ProbingStage Stage { get; init; }

    /// <summary>The round, from which the ids of its tasks come; null before the first.</summary>
    public JobId? Round { get; init; }

    /// <summary>The node; null before the first round.</summary>
    public NodeName? Node { get; init; }

    /// <summary>When the probes before, or those afterwards, became due.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>The guests of the round. While it is idle, those that are checked again at the end of a canary's watch.</summary>
    public IReadOnlyList<ProbedGuest> Guests { get; init; } = [];

    /// <summary>True during that last check.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepeat { get; init; }

    /// <summary>The groups of the guests that were worse in all rounds, once for each guest.</summary>
    public IReadOnlyList<string> FailedGroups { get; init; } = [];

    /// <summary>Why the campaign is to halt before its next node; null when it goes on.</summary>
    public string? HaltsFor { get; init; }
}

/// <summary>A guest that ran before its node was emptied.</summary>
/// <param name="Vmid">Its number.</param>
/// <param name="Name">Its name.</param>
/// <param name="Unprobed">Why it was not probed before; null when it was, or is about to be.</param>
public sealed record ProbedGuest(Vmid Vmid, string Name, string? Unprobed = null);

/// <summary>The stages of a round of probes, in their order.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ProbingStage>))]
public enum ProbingStage
{
    /// <summary>There is nothing to compare.</summary>
    [JsonStringEnumMemberName("idle")]
    Idle,

    /// <summary>The guests are probed before anything stops them.</summary>
    [JsonStringEnumMemberName("before")]
    Before,

    /// <summary>They may leave. Nothing is probed until they are home.</summary>
    [JsonStringEnumMemberName("away")]
    Away,

    /// <summary>They are probed again.</summary>
    [JsonStringEnumMemberName("after")]
    After,
}
