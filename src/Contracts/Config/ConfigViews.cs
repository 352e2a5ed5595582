using System.Text.Json;
using System.Text.Json.Serialization;
using NannyOrleans.Domain;

namespace NannyOrleans.Contracts.Config;

/// <summary>A document to plan or apply. It may hold secrets, so it is never written down.</summary>
public sealed record ConfigRequest
{
    /// <summary>The settings, as <c>GET /api/config</c> gives them. A secret that is still <c>${NAME}</c> stays as it is stored.</summary>
    public JsonElement Document { get; init; }

    /// <summary>Whether things that are not in the document are removed.</summary>
    public bool Prune { get; init; }

    /// <summary>The <c>removals</c> of a plan that a person has agreed to. With any other removal, nothing is applied.</summary>
    public IReadOnlyList<string?>? Removals { get; init; }
}

/// <summary>The settings that the caller sees.</summary>
/// <param name="Document">The sections, each a sorted list. A secret is <c>${NAME}</c>.</param>
/// <param name="LeftOut">The sections that the caller may not read.</param>
public sealed record ConfigExport(JsonElement Document, IReadOnlyList<string> LeftOut);

/// <summary>What applying a document does.</summary>
/// <param name="Problems">What is wrong. With any of these, nothing is applied.</param>
/// <param name="Warnings">What is allowed, but may not be meant.</param>
/// <param name="Changes">The changes, in the order in which they are made.</param>
/// <param name="Unchanged">The number of things in the document that need no change.</param>
/// <param name="Kept">The things that are not in the document, and stay.</param>
/// <param name="Removals">The ids of the things that are removed.</param>
public sealed record ConfigPlan(
    IReadOnlyList<ConfigRemark> Problems, IReadOnlyList<ConfigRemark> Warnings, IReadOnlyList<ConfigChange> Changes, int Unchanged,
    IReadOnlyList<ConfigThing> Kept, IReadOnlyList<string> Removals)
{
    /// <summary>The number of changes that this call has made, from the first on.</summary>
    public int Done { get; init; }

    /// <summary>The reason why the next change was refused: somebody else has changed a setting meanwhile.</summary>
    public Refusal? Stopped { get; init; }
}

/// <summary>Something about one place of a document.</summary>
/// <param name="Path">The place as a JSON pointer, such as <c>/schedules/0/when</c>; empty for the whole document.</param>
/// <param name="Message">The cause and the cure.</param>
public sealed record ConfigRemark(string Path, string Message);

/// <summary>One stored thing.</summary>
/// <param name="Kind">Such as <c>schedule</c>.</param>
/// <param name="Name">What people call it.</param>
public sealed record ConfigThing(string Kind, string Name);

/// <summary>The change of one thing.</summary>
/// <param name="Action"><c>add</c>, <c>change</c> or <c>remove</c>.</param>
/// <param name="Kind">Such as <c>schedule</c>.</param>
/// <param name="Name">What people call it.</param>
/// <param name="Fields">The fields that differ.</param>
public sealed record ConfigChange(string Action, string Kind, string Name, IReadOnlyList<ConfigField> Fields)
{
    /// <summary>The meaning of its new times, with the next three; missing when its times do not change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Understood { get; init; }
}

/// <summary>A field that differs. In the place of a secret there is a word.</summary>
/// <param name="Field">Such as <c>options.security_only</c>.</param>
/// <param name="Before">Its value now, for people to read; null when it is not set.</param>
/// <param name="After">Its new value; null when it is not set.</param>
public sealed record ConfigField(string Field, string? Before, string? After);
