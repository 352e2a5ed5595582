using System.Text.Json.Serialization;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>The switch for all schedules.</summary>
/// <param name="PausedBy">The person who has paused them; null while they run.</param>
public sealed record PauseView(string? PausedBy)
{
    /// <summary>Says that the server's data was restored or rolled back, and lists the waiting work; missing otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }

    /// <summary>The end of a pause that has one; missing otherwise. Such a pause is a freeze, and leaves <c>paused_by</c> null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Until { get; init; }

    /// <summary>That pause in words, such as "until 2 Jan"; missing with <c>until</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Dates { get; init; }
}
