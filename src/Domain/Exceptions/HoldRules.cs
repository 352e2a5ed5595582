using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Exceptions;

/// <summary>The decisions about all package exceptions. A list that changes nothing is given back as it is.</summary>
public static class HoldRules
{
    /// <summary>The most exceptions that people may make; they are read and written as one.</summary>
    public const int MaxCount = 2000;

    /// <summary>The most package names in all of them together.</summary>
    public const int MaxNames = 20_000;

    /// <summary>The most package names in all holds of rollbacks. Beyond it, a rollback holds all packages of its machine.</summary>
    public const int MaxRollbackNames = 500_000;

    /// <summary>How long an expired one is still shown, so that a person sees why an update came through.</summary>
    public static readonly TimeSpan ExpiredKept = TimeSpan.FromDays(30);

    /// <summary>Adds one. The same id again changes nothing. That of a rollback is never refused.</summary>
    public static Outcome<IReadOnlyList<ExceptionRecord>> Add(IReadOnlyList<ExceptionRecord> known, ExceptionRecord added, DateTimeOffset now)
    {
        if (known.Any(hold => hold.Id == added.Id))
        {
            return new(known, null);
        }

        var kept = Prune(known, now);
        if (!IsOfRollback(added))
        {
            return Bounded([.. kept, added]);
        }

        // An update that left its guest worse has a hold, which a person's rollback of it repeats.
        kept = [.. kept.Where(hold => !IsPartOf(hold, added))];
        if (kept.Where(IsOfRollback).Sum(hold => hold.PackageNames.Count) + added.PackageNames.Count > MaxRollbackNames)
        {
            added = added with { PackageNames = ["*"], Versions = null, IsOfRollback = true };
        }

        return new([.. kept, added], null);
    }

    /// <summary>Changes one; refused when there is none of this id.</summary>
    public static Outcome<IReadOnlyList<ExceptionRecord>> Change(IReadOnlyList<ExceptionRecord> known, ExceptionId id, PackageExceptionChange change, DateTimeOffset now)
    {
        var kept = Prune(known, now);
        return kept.Any(one => one.Id == id)
            ? Bounded([.. kept.Select(one => one.Id == id ? Apply(one, change) : one)])
            : new Refusal(Unknown, $"There is no hold '{id}'.");
    }

    /// <summary>Takes one back. One that is not there changes nothing.</summary>
    public static IReadOnlyList<ExceptionRecord> Remove(IReadOnlyList<ExceptionRecord> known, ExceptionId id) =>
        known.Any(one => one.Id == id) ? [.. known.Where(one => one.Id != id)] : known;

    /// <summary>What is still there: what expired more than <see cref="ExpiredKept"/> ago is gone.</summary>
    public static IReadOnlyList<ExceptionRecord> Prune(IReadOnlyList<ExceptionRecord> known, DateTimeOffset now) =>
        known.Any(one => IsGone(one, now)) ? [.. known.Where(one => !IsGone(one, now))] : known;

    /// <summary>Those that hold for a target at a time.</summary>
    public static IReadOnlyList<ExceptionRecord> For(IReadOnlyList<ExceptionRecord> known, ExceptionTarget target, DateTimeOffset now) =>
        [.. known.Where(one => one.AppliesTo(target) && !one.IsExpired(now))];

    /// <summary>The refusal of an id that there is not.</summary>
    public const string Unknown = "unknown-exception";

    /// <summary>Whether a rollback has made it. In data format 2 only the versions say so.</summary>
    public static bool IsOfRollback(ExceptionRecord hold) => hold.IsOfRollback || hold.Versions is not null;

    /// <summary>Finds the cause of a hold that the server placed; null for a person's hold.</summary>
    public static HoldCause? FindCause(ExceptionRecord hold)
    {
        if (!IsOfRollback(hold))
        {
            return null;
        }

        return hold.Cause ?? ReadReleasedCause(hold.Reason ?? string.Empty);
    }

    // Releases up to 05759771 recorded the cause only in the reason, in these words.
    private static HoldCause ReadReleasedCause(string reason)
    {
        var isRolledBack = reason.Contains("was rolled back", StringComparison.Ordinal)
            || reason.Contains("rolled its guest back", StringComparison.Ordinal);
        return isRolledBack ? HoldCause.RolledBack : HoldCause.StillInstalled;
    }

    private static ExceptionRecord Apply(ExceptionRecord before, PackageExceptionChange change)
    {
        var hold = WithNames(before, change.PackageNames);
        if (change.Reason is { } reason && reason.To != hold.Reason)
        {
            // An older hold has its cause only in the reason, so the cause is stored before that text is lost.
            hold = hold with { Cause = FindCause(hold), Reason = reason.To };
        }

        return change.ExpiresAt is { } end ? hold with { ExpiresAt = end.To } : hold;
    }

    private static ExceptionRecord WithNames(ExceptionRecord before, IReadOnlyList<string>? names)
    {
        if (names is null)
        {
            return before;
        }

        // Who releases some packages of a rollback's hold says nothing of the others: each still ends with its next version.
        // The same names again change nothing, so that a request can be repeated.
        if (names.ToHashSet().IsSubsetOf(before.PackageNames))
        {
            return before with { PackageNames = names, Versions = before.Versions?.IntersectBy(names, held => held.Key).ToDictionary() };
        }

        return before with { PackageNames = names, Versions = null, IsOfRollback = false, Cause = null };
    }

    private static Outcome<IReadOnlyList<ExceptionRecord>> Bounded(IReadOnlyList<ExceptionRecord> next)
    {
        var ofPeople = next.Where(hold => !IsOfRollback(hold)).ToArray();
        if (ofPeople.Length > MaxCount)
        {
            return new Refusal("too-many-exceptions", $"There are {MaxCount} holds, which is the limit. Release some first.");
        }

        if (ofPeople.Sum(hold => hold.PackageNames.Count) > MaxNames)
        {
            return new Refusal(
                "too-many-exceptions",
                    $"All holds together may name {MaxNames} packages. Release some first, or use patterns such as php*.");
        }

        return new(next, null);
    }

    private static bool IsGone(ExceptionRecord one, DateTimeOffset now) => one.ExpiresAt is { } end && now - end > ExpiredKept;

    private static bool IsPartOf(ExceptionRecord hold, ExceptionRecord added) =>
        hold.Target == added.Target && hold.Versions is { } versions && added.Versions is { } all && versions.All(all.Contains);
}
