using System.Globalization;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Exceptions;

/// <summary>Says why the server holds packages after a bad update, and what ends that.</summary>
public static class HoldWords
{
    private const string ByCheck = "until a newer version appears";
    private const string ByPerson = "until a user releases it";

    /// <summary>The words for a hold, with days in UTC; null for a person's hold.</summary>
    public static string? Of(ExceptionRecord hold) => HoldRules.FindCause(hold) is { } cause
        ? Of(cause is HoldCause.RolledBack && !hold.IsOfRevert, hold.Versions, hold.CreatedAt, hold.ExpiresAt, TimeZoneInfo.Utc)
        : null;

    /// <summary>Such as <c>Held after the rollback of 29 Dec, until a newer version appears</c>.</summary>
    /// <param name="isRolledBack">True if the update was rolled back.</param>
    /// <param name="versions">The versions that it holds; null for all.</param>
    /// <param name="since">When it was made.</param>
    /// <param name="end">The end that a person has given it; null for none.</param>
    /// <param name="zone">The zone of the days.</param>
    public static string Of(
        bool isRolledBack, IReadOnlyDictionary<string, string>? versions, DateTimeOffset since, DateTimeOffset? end, TimeZoneInfo zone)
    {
        var cause = isRolledBack ? $"after the rollback of {Day(since, "d MMM")}" : $"since {Day(since, "d MMM")} after a bad update";
        var latest = end is null ? null : $", at most until {Day(end.Value, "d MMM yyyy")}";
        return $"Held {cause}, {Until(versions)}{latest}";

        string Day(DateTimeOffset at, string format) => TimeZoneInfo.ConvertTime(at, zone).ToString(format, CultureInfo.InvariantCulture);
    }

    private static string Until(IReadOnlyDictionary<string, string>? versions)
    {
        if (versions is null || versions.All(IsForPerson))
        {
            return ByPerson;
        }

        var mayNeedPerson = versions.Any(held => IsForPerson(held) || MayLackVersion(held.Key));
        return mayNeedPerson ? $"{ByCheck} or, where versions are not known, {ByPerson}" : ByCheck;

        // No check finds another version than an unknown one, or another next release.
        static bool IsForPerson(KeyValuePair<string, string> held) => held.Value is "" || held.Key is ReleaseStep.Item;

        static bool MayLackVersion(string item) => UpdateSourceKind.Of(SourcePatterns.SourceOf(item)).InstallsUnknownVersions;
    }
}
