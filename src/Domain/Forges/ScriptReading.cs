using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Forges;

/// <summary>One program that a helper script keeps at the newest release of a repository.</summary>
/// <param name="File">Its name. Without a <see cref="Place"/>, its version is in <c>/root/.NAME</c>.</param>
/// <param name="Releases">The question for its newest version; null when no forge can tell it.</param>
/// <param name="Pinned">The version that the script installs instead of the newest; null for none.</param>
public sealed record ScriptPart(string File, ForgeQuestion? Releases, string? Pinned)
{
    /// <summary>See <see cref="HelperPart.Place"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Place { get; init; }

    /// <summary>See <see cref="HelperPart.Directory"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Directory { get; init; }

    /// <summary>Its repository as <c>OWNER/NAME</c>, while the script is read.</summary>
    internal string? Source { get; init; }

    /// <summary>Where a guest has its version.</summary>
    public string PlaceOfVersion() => Place ?? $"/root/.{File}";

    /// <summary>True when the guest's own npm, pip or git knows its newest version.</summary>
    public bool IsAskedInGuest() => PlaceOfVersion().Split(':') is ["npm" or "python" or "git", _];
}

/// <summary>What a helper script does. The members are those of <see cref="HelperScriptFacts"/>, without the newest versions.</summary>
public sealed record ScriptReading(
    string Way,
    IReadOnlyList<ScriptPart> Parts,
    IReadOnlyList<HelperExtra> Extras,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note = null)
{
    /// <summary>See <see cref="HelperScriptFacts.SessionCommand"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SessionCommand { get; init; }

    /// <summary>What it does instead on each operating system for which it has a function; null if it makes no difference.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<PlatformFamily, ScriptReading>? BySystem { get; init; }

    /// <summary>Lists this reading and that of each operating system.</summary>
    public IEnumerable<ScriptReading> ListVariants() => [this, .. BySystem?.Values ?? []];

    /// <summary>True when both say the same.</summary>
    public bool IsSameAs(ScriptReading other) =>
        BySystem?.Count == other.BySystem?.Count && ListVariants().Zip(other.ListVariants()).All(pair => pair.First.Matches(pair.Second));

    private bool Matches(ScriptReading other) => Way == other.Way && Note == other.Note && SessionCommand == other.SessionCommand
        && Parts.SequenceEqual(other.Parts) && Extras.SequenceEqual(other.Extras);
}
