using System.Text.Json.Serialization;
using NannyOrleans.Domain.Exceptions;

namespace NannyOrleans.Contracts.PackageHolds;

/// <summary>An exception as shown.</summary>
public sealed record HoldView(
    string Id,
    string AgentId,
    IReadOnlyList<string> PackageNames,
    string? Reason,
    DateTimeOffset? ExpiresAt,
    bool Expired,
    string CreatedBy,
    DateTimeOffset CreatedAt)
{
    /// <summary>The name of its machine; null when that is gone.</summary>
    public string? Name { get; init; }

    /// <summary>True when the server has made it, after an update that was undone or has left its machine worse.</summary>
    public bool OfRollback { get; init; }

    /// <summary>Of such a hold: the version or digest that each name is held for; null where it holds all versions.</summary>
    public IReadOnlyDictionary<string, string>? Versions { get; init; }

    /// <summary>Of such a hold: why it holds and what ends it, with days in UTC; null for a person's.</summary>
    public string? Summary { get; init; }

    /// <summary>True when its update was rolled back, whatever its reason says.</summary>
    public bool UpdateRolledBack { get; init; }

    /// <summary>True when its update was undone by reverting packages or images, without a snapshot.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool UpdateReverted { get; init; }

    /// <summary>What the request that this answers has not done, such as that it changed nothing; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }

    /// <summary>The view of an exception at a time.</summary>
    internal static HoldView Of(ExceptionRecord one, string? name, DateTimeOffset now) =>
        new(one.Id.Value, one.AgentId, one.PackageNames, one.Reason, one.ExpiresAt, one.IsExpired(now), one.CreatedBy, one.CreatedAt)
        {
            Name = name,
            OfRollback = HoldRules.IsOfRollback(one),
            Versions = one.Versions,
            Summary = HoldWords.Of(one),
            UpdateRolledBack = HoldRules.FindCause(one) is HoldCause.RolledBack,
            UpdateReverted = one.IsOfRevert,
        };
}
