using System.Text.Json.Serialization;
using NannyOrleans.Protocol;

namespace NannyOrleans.Domain.Guests;

/// <summary>One item of a source beside packages, as its script has found it: also when there is nothing to install.</summary>
/// <param name="Name">Such as <c>compose:shop/web</c> or <c>application:uptimekuma</c>.</param>
/// <param name="State">Whether there is a newer version.</param>
public sealed record ApplicationSeen(string Name, ApplicationState State)
{
    /// <summary>The most items of one source on one machine.</summary>
    public const int MaxCount = 1000;

    /// <summary>The <see cref="LeftAlone"/> of a container that does not run. It is kept only while it lacks a known update.</summary>
    public const string ContainerStopped = "container-stopped";

    /// <summary>The version or digest that runs; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Installed { get; init; }

    /// <summary>The newest version or digest; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Newest { get; init; }

    /// <summary>Its image with the tag, or the address of its helper script; null for neither. A guest may say anything.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Origin { get; init; }

    /// <summary>The code of the reason why it is not updated from here, such as <c>files-differ</c>; null when it can be.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LeftAlone { get; init; }

    /// <summary>Cause and cure in whole sentences; null where the state says all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    /// <summary>A higher version than its image's tag; null when none was seen. Its state is about the builds of its own tag.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NewerTag? NewerTag { get; init; }

    /// <summary>Of an image with a newer build: why its state is not known once that runs. Null when its tags were read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WhyNoTags { get; init; }

    /// <summary>True when a hold covers it. The server says this and what follows, not the script.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Held { get; init; }

    /// <summary>The reason of the hold by which a person accepts an unknown state or an old tag; null when nobody does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Accepted { get; init; }

    /// <summary>The end of that hold; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? AcceptedUntil { get; init; }

    /// <summary>True when its state is not known now, and an earlier check has found a version that it still lacks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasNewer { get; init; }

    /// <summary>The address of the repository whose releases an application follows; null if the server knows none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Repository { get; init; }

    /// <summary>When the server first saw <see cref="Newest"/>; null unless that is a newer version.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? NewestSeenAt { get; init; }

    /// <summary>When the server first saw any version newer than <see cref="Installed"/>, or first could not tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? NewerSince { get; init; }

    /// <summary>True when nobody can tell whether it has a newer version, and nobody has chosen that.</summary>
    [JsonIgnore]
    public bool IsUnknown =>
        State is not (ApplicationState.Current or ApplicationState.Newer or ApplicationState.Pinned or ApplicationState.Managed);

    /// <summary>True when only another tag brings it updates. Nothing is installed for that: a person changes the file.</summary>
    [JsonIgnore]
    public bool HasOldTag => State is ApplicationState.Current && NewerTag is { Optional: false };
}

/// <summary>A tag of the same form as an image's own, with a higher version. A guest may say anything.</summary>
/// <param name="Tag">The highest one, such as <c>18.6</c> for <c>16.1</c>.</param>
public sealed record NewerTag(string Tag)
{
    /// <summary>The highest one with the same first number, such as <c>16.15</c>; null when there is none, or it is that tag.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? InSameLine { get; init; }

    /// <summary>The file on the machine that names the tag; null when it was not found.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? File { get; init; }

    /// <summary>The line in that file, from 1; null when it was not found.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Line { get; init; }

    /// <summary>True when its makers still keep the image's own tag, such as <c>16</c>. The image is then fine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Optional { get; init; }
}

/// <summary>Whether an application has a newer version.</summary>
[JsonConverter(typeof(WireEnumConverter<ApplicationState>))]
public enum ApplicationState
{
    /// <summary>Nobody can tell; its reason says why.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    /// <summary>It is the newest version, or the newest build of its tag.</summary>
    [JsonStringEnumMemberName("current")]
    Current,

    /// <summary>There is a newer one.</summary>
    [JsonStringEnumMemberName("newer")]
    Newer,

    /// <summary>Its image was built on the machine, so no registry has it.</summary>
    [JsonStringEnumMemberName("built-locally")]
    BuiltLocally,

    /// <summary>A person has named its image by a digest.</summary>
    [JsonStringEnumMemberName("pinned")]
    Pinned,

    /// <summary>Something else takes care of it, and it is not compared. Only earlier releases said that of an image.</summary>
    [JsonStringEnumMemberName("managed")]
    Managed,

    /// <summary>Its registry has answered 401 or 403.</summary>
    [JsonStringEnumMemberName("unauthorized")]
    Unauthorized,

    /// <summary>Its registry has answered 429, or has too few requests left.</summary>
    [JsonStringEnumMemberName("rate-limited")]
    RateLimited,

    /// <summary>Its registry has not answered.</summary>
    [JsonStringEnumMemberName("no-answer")]
    NoAnswer,
}
