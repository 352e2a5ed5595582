using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Protections;

/// <summary>Whether a guest was cut off from its clients during the update of an application, and how that went.</summary>
public sealed record IsolationReport
{
    /// <summary>The most connections in <see cref="Blocked"/>.</summary>
    public const int MaxBlocked = 10;

    /// <summary>Why the guest was updated live; null when it was isolated.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Obstacle { get; init; }

    /// <summary>Why a client may have reached the guest anyway. After a good update, only an early end of the filter is reported.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Breach { get; init; }

    /// <summary>True when it was rolled back, and no client could reach it between the snapshot and the rollback.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLossless { get; init; }

    /// <summary>The blocked connections that only the failed version has tried, as <c>ADDRESS:PORT</c>; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Blocked { get; init; }

    /// <summary>True when no part is missing or too long. An agent may say anything.</summary>
    public bool IsSound()
    {
        var blocked = Blocked ?? [];
        return Obstacle is not { Length: > 1000 } && Breach is not { Length: > 1000 }
            && blocked.Count <= MaxBlocked && blocked.All(connection => connection is { Length: <= 64 });
    }
}
