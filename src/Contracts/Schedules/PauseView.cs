using System.Text.Json.Serialization;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>The switch for all schedules.</summary>
/// <param name="PausedBy">The person who has paused them; null while they run.</param>
public sealed record PauseView(string? PausedBy)
{
    /// <summary>Says that they are paused since the server was restored from a backup; missing otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }
}
