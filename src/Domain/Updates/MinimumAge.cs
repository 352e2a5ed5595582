using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Updates;

/// <summary>
/// Makes schedules wait before they install a new image or application version. The age counts from when the server first saw that
/// version, because a publisher controls the dates in registries and forges.
/// </summary>
public static class MinimumAge
{
    /// <summary>The highest value of <c>minimum_age_days</c>.</summary>
    public const int MaxDays = 90;

    /// <summary>The code of a task that is skipped because none of its updates is old enough.</summary>
    public const string RefusalCode = "too-new";

    /// <summary>The code of a task that is skipped because the versions of its applications are unknown.</summary>
    public const string UnknownCode = "age-unknown";

    // A project that releases more often than the minimum age would otherwise never be updated.
    private const int DeadlineFactor = 3;

    /// <summary>Carries the dates of an item over from its previous check.</summary>
    public static ApplicationSeen AddDates(ApplicationSeen item, ApplicationSeen? before, DateTimeOffset now)
    {
        if (item is not ({ State: ApplicationState.Newer } or { WasNewer: true }))
        {
            return item with { NewestSeenAt = null, NewerSince = null };
        }

        var isSameVersion = before?.Newest == item.Newest;
        var isSameWait = item.Installed is null || before?.Installed == item.Installed;
        return item with
        {
            NewestSeenAt = (isSameVersion ? before?.NewestSeenAt : null) ?? now,
            NewerSince = (isSameWait ? before?.NewerSince : null) ?? now,
        };
    }

    /// <summary>Returns when a schedule may install an item; null if no newer version has been seen.</summary>
    public static DateTimeOffset? FindDue(ApplicationSeen item, int days)
    {
        var aged = item.NewestSeenAt?.AddDays(days);
        var deadline = item.NewerSince?.AddDays(DeadlineFactor * days);
        return deadline < aged ? deadline : aged;
    }

    /// <summary>Returns when all of a machine's items are due; null without a minimum age or a newer version.</summary>
    public static DateTimeOffset? FindLastDue(MachineUpdates updates, int? days)
    {
        if (days is null or 0)
        {
            return null;
        }

        var items = (updates.OtherSources ?? []).SelectMany(source => source.Applications ?? []);
        return items.Where(item => !item.Held).Max(item => FindDue(item, days.Value));
    }

    /// <summary>True for a schedule's plan or installation of images or applications.</summary>
    public static bool AppliesTo(PatchOrder order) =>
        order is { Origin: OperationOrigin.Schedule, IsScheduledCheck: false, Work: WorkKind.Check or WorkKind.Install }
        && UpdateSourceKind.Of(order.Source).IsFoundByCheck;

    /// <summary>Limits an order to the items that are due. An item whose version is unknown has no age, so it is never due.</summary>
    public static Outcome<PatchOrder> Limit(PatchOrder order, PatchState? known, int? days, DateTimeOffset now)
    {
        if (days is null or 0)
        {
            return order;
        }

        var wanted = order.Only ?? order.Packages;
        var items = (known?.Applications ?? []).Where(item => wanted?.Contains(item.Name) is not false).ToArray();
        var tooNew = new Refusal(RefusalCode, $"No new version has been known for {Wording.Count(days.Value, "day")} yet.");

        // A plan can't be narrowed, and its own check may have found a version that had not been seen before.
        if (order.Plan is not null)
        {
            return items.Any(item => !item.Held && FindDue(item, days.Value) > now) ? tooNew : order;
        }

        string[] names = [.. items.Where(item => FindDue(item, days.Value) <= now).Select(item => item.Name).Where(JobExclusions.CanName)];
        if (names is [])
        {
            var isStarved = UpdateSourceKind.Of(order.Source).InstallsUnknownVersions
                && items.Any(item => item is { State: ApplicationState.Unknown, Held: false, WasNewer: false });
            return isStarved ? new Refusal(UnknownCode, "An application's newest version is unknown, so it has no age.") : tooNew;
        }

        return order with { Only = names, Packages = null };
    }
}
