using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Notifications;

/// <summary>The message that sums up a day or a week.</summary>
public static class Digest
{
    /// <summary>Makes it.</summary>
    /// <param name="id">The message's id.</param>
    /// <param name="machines">The machines that its rule covers, by id.</param>
    /// <param name="installs">The period's installations, newest first.</param>
    /// <param name="open">What is pending now.</param>
    /// <param name="alerts">The alerts of its rule that began in the period, or still last.</param>
    /// <param name="now">When.</param>
    public static Message Of(
        string id, IReadOnlyDictionary<string, RosterMachine> machines, IEnumerable<InstallRecord> installs, IEnumerable<OpenUpdates> open,
        IEnumerable<Alert> alerts, DateTimeOffset now)
    {
        var last = installs.Where(one => machines.ContainsKey(one.Machine) && one.Failure is not "cancelled")
            .DistinctBy(one => one.Machine).ToArray();
        var failed = last.Where(one => one.Failure is not null).GroupBy(one => one.Failure!, one => one.Name).ToArray();
        var late = open.Where(one => one.Security && machines.GetValueOrDefault(one.Machine)?.IsOverdue(true, now - one.Since) is true)
            .GroupBy(one => machines[one.Machine].SecurityDays).ToArray();
        var title = last is [] ? "No machine was patched" : $"{last.Count(one => one.Failure is null)} of {last.Length} patched";
        string[] lines =
        [
            $"{title}.",
            .. failed.Select(all => $"{all.Count()} failed: {all.First()} {FailureAdvice.Of(all.Key).Cause}"
                + (all.Skip(1).Any() ? $", and so did {Some([.. all.Skip(1)])}." : ".")),
            .. late.Select(all => $"Security updates older than {all.Key} days: {all.Sum(one => one.Count)}, "
                + $"on {Some([.. all.Select(one => machines[one.Machine].Name).Distinct()])}."),
            .. machines.Values.Where(one => one.Unchecked is not null)
                .GroupBy(one => one.Unchecked, one => one.Name, (why, names) => $"Not checked, as {why}: {Some([.. names])}."),
            .. alerts.Where(one => one is { Muted: null, Kind: not (AlertKind.PatchFailed or "overdue" or "unchecked") })
                .GroupBy(one => one.Kind, one => one.EndedAt is null || AlertKind.Of(one.Kind).IsEvent ? one.Text : $"{one.Text} (over)")
                .Select(all => $"{AlertKind.Of(all.Key).Title}: {Some([.. all], "; ")}"),
        ];
        var severity = failed.Length + late.Length > 0 ? AlertLevel.Warning : AlertLevel.Info;
        return new(id, severity, $"Digest: {title}", [.. lines.Select(line => Message.Line(line, 1000))], "/compliance", []);
    }

    internal static string Some(string[] names, string between = ", ") =>
        string.Join(between, names.Take(5)) + (names.Length > 5 ? $" and {names.Length - 5} more" : null);
}
