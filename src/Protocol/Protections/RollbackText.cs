using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Protocol.Protections;

/// <summary>Reads the message of an update that was rolled back, in the words of today's agents and of released ones.</summary>
public static class RollbackText
{
    /// <summary>How the message begins.</summary>
    public const string Title = "Update rolled back";

    /// <summary>The last sentence when the guest fails its health checks without the update too.</summary>
    public const string Cleared = $"The health checks fail {SameNow}";

    private const string SameNow = "just the same now, so the update was not the cause. No package is held.";

    private static readonly string[] Beginnings = [$"{Title}: ", "Update undone: "];

    /// <summary>Returns the message without its title; null if it has none.</summary>
    public static string? FindCause(string message) =>
        Beginnings.FirstOrDefault(title => message.StartsWith(title, StringComparison.Ordinal)) is { } found
            ? message[found.Length..]
            : null;

    /// <summary>Shortens the message of a rollback or revert to its first sentence, which names what has failed.</summary>
    public static string Shorten(string code, string message)
    {
        var first = message.Split(". ", 2)[0].TrimEnd('.');
        if (code is JobCode.Reverted)
        {
            return $"{first}.";
        }

        first = FindCause(first) ?? first;
        return first is "" ? $"{Title}." : $"{Title}: {char.ToLowerInvariant(first[0])}{first[1..]}.";
    }

    /// <summary>Returns whether the message says that the update was not the cause.</summary>
    public static bool IsCleared(string message) => message.EndsWith(SameNow, StringComparison.Ordinal);
}
