using System.Text.Json.Serialization;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Contracts.Protections;

/// <summary>A scope's guest settings as shown.</summary>
/// <param name="Scope"><c>default</c>, <c>group:NAME</c>, or the id of a guest or machine.</param>
/// <param name="Name">The name of the guest or machine, else the scope.</param>
/// <param name="Spec">Its own fields, as <c>PUT</c> takes them.</param>
public sealed record GuestSettingsView(string Scope, string Name, GuestSettings Spec)
{
    /// <summary>Of one machine: what holds for it, from all its scopes. Absent in the list.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GuestSettingsEffect? Effective { get; init; }

    /// <summary>What a person should know of its machines, in whole sentences. Absent in the list.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Warnings { get; init; }
}
