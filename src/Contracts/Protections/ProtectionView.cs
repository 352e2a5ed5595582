using System.Text.Json.Serialization;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Contracts.Protections;

/// <summary>A scope's protection as shown.</summary>
/// <param name="Scope"><c>default</c>, <c>group:NAME</c>, or a guest's id.</param>
/// <param name="Name">The guest's name, else the scope.</param>
/// <param name="Spec">Its own fields, as <c>PUT</c> takes them.</param>
/// <param name="Effective">Of one guest: the fields of all its scopes.</param>
/// <param name="NoSnapshot">Of one guest: why it can't be snapshotted; null when nothing is known against that.</param>
public sealed record ProtectionView(string Scope, string Name, Protection Spec, Protection? Effective = null, string? NoSnapshot = null)
{
    /// <summary>Of one guest: why it can't be backed up before an update; null when nothing is known against that.</summary>
    public string? NoBackup { get; init; }

    /// <summary>Of one guest: what a person should know before it is snapshotted; null when there is nothing.</summary>
    public string? SnapshotWarning { get; init; }

    /// <summary>Its guests that can't have their protection, with cause and choices. Absent in the list.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProtectionGap>? Unprotected { get; init; }
}
