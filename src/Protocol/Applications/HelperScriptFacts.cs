using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Applications;

/// <summary>What the server has read in a helper script. An older agent drops it, and the script counts as not read.</summary>
/// <param name="Way">How its application gets updates: one of <see cref="HelperWay"/>.</param>
/// <param name="Parts">The programs whose versions count. The first is the application, unless the packages are.</param>
/// <param name="Extras">What it installs beside the packages and its parts.</param>
/// <param name="Note">What a person must know of it, in whole sentences; null for nothing.</param>
public sealed record HelperScriptFacts(
    string Way,
    IReadOnlyList<HelperPart> Parts,
    IReadOnlyList<HelperExtra> Extras,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note = null)
{
    /// <summary>The most parts, and the most extras.</summary>
    public const int MaxCount = 20;

    /// <summary>The first of the <see cref="SessionCommands"/> that it runs; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SessionCommand { get; init; }

    /// <summary>True for up to 200 letters, digits and <c>. _ - / @ :</c> without a step upwards.</summary>
    public static bool IsPlace(string? text) => text is { Length: > 0 and <= 200 } && !text.Contains("..", StringComparison.Ordinal)
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || "._-/@:".Contains(letter, StringComparison.Ordinal));

    /// <summary>True when all is written as described.</summary>
    public bool IsSound() => ApplicationOrder.IsName(Way)
        && Parts is { Count: <= MaxCount } && Parts.All(IsSound)
        && Extras is { Count: <= MaxCount } && Extras.All(extra => extra is not null && IsPlace(extra.Path));

    private static bool IsSound(HelperPart? part) => part is not null && ApplicationOrder.IsName(part.Name) && IsPlace(part.Place)
        && (part.Newest is null || NewestVersion.AreSound([new(part.Newest)]))
        && (part.Directory is null || IsPlace(part.Directory));
}

/// <summary>One program of a helper script.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Place">Where its version is: a file's path, npm:PACKAGE, python:PACKAGE, git:DIRECTORY or PATH:VARIABLE.</param>
/// <param name="Newest">Its newest version; null when that is not known.</param>
/// <param name="Directory">Where it is installed, if its updates do not write its version file; else null.</param>
public sealed record HelperPart(
    string Name,
    string Place,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Newest = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Directory = null);

/// <summary>Something that a helper script installs, and whose version nobody compares.</summary>
/// <param name="Path">What exists in a guest that has it; <see cref="Always"/> when each guest has.</param>
/// <param name="IsUpdated">True when the script updates it, and false when only its installation has brought it.</param>
public sealed record HelperExtra(string Path, bool IsUpdated)
{
    /// <summary>The path that each guest has.</summary>
    public const string Always = "/";
}

/// <summary>How the application of a helper script gets its updates.</summary>
public static class HelperWay
{
    /// <summary>The script installs the releases of its parts.</summary>
    public const string Releases = "releases";

    /// <summary>The application is a package of the system.</summary>
    public const string Packages = "packages";

    /// <summary>The script updates packages. Only the guest can tell whether the application is one of them.</summary>
    public const string PerhapsPackages = "perhaps-packages";

    /// <summary>The application runs in containers, which the script makes again.</summary>
    public const string Containers = "containers";

    /// <summary>The script does not update the application.</summary>
    public const string NoUpdate = "no-update";

    /// <summary>The script asks a question each time.</summary>
    public const string AsksQuestion = "asks-question";

    /// <summary>The script installs something, and does not say which version.</summary>
    public const string NotFollowed = "not-followed";
}
