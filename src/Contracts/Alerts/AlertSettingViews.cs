using System.Text.Json.Serialization;
using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Contracts.Alerts;

/// <summary>A mute as shown.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Spec">Its fields, as <c>PUT</c> takes them.</param>
public sealed record MuteView(string Name, Mute Spec) : IAudited
{
    /// <summary>In the list of mutes: which alerts it is for, in words.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? About { get; init; }
}

/// <summary>A scope's limits as shown.</summary>
/// <param name="Name"><c>default</c> or <c>group:NAME</c>.</param>
/// <param name="Spec">Its fields, as <c>PUT</c> takes them.</param>
public sealed record LimitsView(string Name, AlertLimits Spec) : IAudited;
