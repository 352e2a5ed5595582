using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Applications;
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

    // A project that releases more often than the minimum age would otherwise never be updated.
    private const int DeadlineFactor = 3;

    /// <summary>Carries the dates of an item over from its previous check.</summary>
    public static ApplicationSeen AddDates(ApplicationSeen item, ApplicationSeen? before, DateTimeOffset now)
    {
        var isNewer = IsNewer(item);
        if (!isNewer && !HasUnknownVersion(item))
        {
            return item with { NewestSeenAt = null, NewerSince = null };
        }

        var isSameVersion = before?.Newest == item.Newest;
        var isSameWait = (item.Installed is null || before?.Installed == item.Installed) && IsNewer(before) == isNewer;
        var seenAt = (isSameVersion ? before?.NewestSeenAt : null) ?? now;
        return item with
        {
            NewestSeenAt = isNewer ? seenAt : null,
            NewerSince = (isSameWait ? before?.NewerSince : null) ?? now,
        };
    }

    /// <summary>Returns when a schedule may install an item; null if no newer version has been seen.</summary>
    public static DateTimeOffset? FindDue(ApplicationSeen item, int days)
    {
        var aged = item.NewestSeenAt?.AddDays(days);
        var deadline = FindDeadline(item, days);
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

    /// <summary>Limits an order to the items that are due. An application whose version is unknown waits for the deadline.</summary>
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

        var installsUnknown = UpdateSourceKind.Of(order.Source).InstallsUnknownVersions;
        string[] names = [.. items.Where(IsDue).Select(item => item.Name).Where(JobExclusions.CanName)];
        return names is [] ? tooNew : order with { Only = names, Packages = null };

        bool IsDue(ApplicationSeen item) =>
            FindDue(item, days.Value) <= now || (installsUnknown && FindDeadline(item, days.Value) <= now);
    }

    /// <summary>
    /// Refuses a scheduled installation if a forge has named another version since the last check, because an update command always
    /// installs the newest one.
    /// </summary>
    public static Refusal? RefuseUnseenVersion(
        OperationRecord operation, IReadOnlyList<ApplicationOrder>? orders, PatchState? known, int? days)
    {
        if (days is null or 0 || operation is not { Origin: OperationOrigin.Schedule, Work: WorkKind.Install })
        {
            return null;
        }

        var wanted = (known?.Applications ?? []).Where(item => !item.Held && operation.Only?.Contains(item.Name) is not false);
        foreach (var item in wanted.Where(item => FindDeadline(item, days.Value) > operation.CreatedAt))
        {
            var order = orders?.FirstOrDefault(order => $"{operation.Source}:{order.Name}" == item.Name);
            if (order?.Newest?.All(newest => newest.Version != item.Newest) is true)
            {
                return new(RefusalCode, $"A new version of {order.Name} has appeared since the last check, so it has to wait.");
            }
        }

        return null;
    }

    private static bool IsNewer(ApplicationSeen? item) => item is { State: ApplicationState.Newer } or { WasNewer: true };

    private static bool HasUnknownVersion(ApplicationSeen item) => item is { State: ApplicationState.Unknown, LeftAlone: null };

    private static DateTimeOffset? FindDeadline(ApplicationSeen item, int days) => item.NewerSince?.AddDays(DeadlineFactor * days);
}
