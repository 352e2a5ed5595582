using System.Text.Json.Serialization;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A machine that matches a form, and what will happen to it.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">Its name.</param>
/// <param name="Kind">How that is meant.</param>
/// <param name="Text">What will happen, for a person.</param>
public sealed record MachineOutlook(string Id, string Name, OutlookKind Kind, string Text)
{
    /// <summary>A member of a group, with its updates.</summary>
    public static MachineOutlook Of(FleetMember member) => new(member.Target.Id, member.Name, OutlookKind.Plain, Pending(member.Rows[0]));

    /// <summary>A machine of a schedule.</summary>
    /// <param name="tasks">Its targets, one for each of its sources, skipped if they would be.</param>
    /// <param name="member">The machine that it is.</param>
    /// <param name="schedule">The schedule.</param>
    /// <param name="scopes">The protections by scope.</param>
    public static MachineOutlook Of(
        IReadOnlyList<RunTarget> tasks, FleetMember member, Schedule schedule, IReadOnlyDictionary<string, Protection> scopes)
    {
        var target = RunMachines.Of(tasks)[0];
        var outlook = Of(target, string.Join(" · ", tasks.Where(task => task.IsOpen).Select(PendingOf)), member, schedule, scopes);
        if (!target.IsOpen || tasks.FirstOrDefault(task => !task.IsOpen) is not { } skipped)
        {
            return outlook;
        }

        return outlook with
        {
            Kind = outlook.Kind is OutlookKind.Urgent ? OutlookKind.Urgent : OutlookKind.Warning,
            Text = $"{outlook.Text} · {skipped.Source} is skipped: {skipped.Reason!.Message.TrimEnd('.')}",
        };

        string PendingOf(RunTarget task)
        {
            if (task.Fixes is { } fixes)
            {
                return $"Installs {WantedFixes.Named(fixes)}";
            }

            if (StoredWork.IsOfRelease(task.Source))
            {
                return "Upgrade to the next release";
            }

            if (task.Source is null or SourceName.Packages)
            {
                return Pending(member.Rows[0]);
            }

            var updates = member.Target.Guest?.Updates ?? member.Target.Node.Updates;
            return updates.Of(task.Source) switch
            {
                { Pending: > 0 } known => $"{task.Source}: {known.Pending} pending",
                { Pending: 0, Gaps: null or [] } => $"{task.Source}: no update known",
                _ => $"{task.Source}: not checked",
            };
        }
    }

    private static MachineOutlook Of(
        RunTarget target, string pending, FleetMember member, Schedule schedule, IReadOnlyDictionary<string, Protection> scopes)
    {
        var row = member.Rows[0];
        var isUpdate = schedule.Action is ScheduleAction.PatchGuests or ScheduleAction.PatchMachines;
        var asked = ReleaseSchedules.ProtectionOf(schedule, member, scopes);
        var gap = isUpdate ? member.Gap(scopes, asked) : null;
        if (ExploitedFixes.NeedsNothing(target))
        {
            return Says(OutlookKind.Plain, $"Nothing to install now: {target.Reason!.Message.TrimEnd('.')}");
        }

        if (!target.IsOpen)
        {
            var reason = target.Reason!;
            var cause = reason.Code switch
            {
                GuestAgents.RequiresAgent when row is not GuestRow { NotCovered: not null } => "this VM has no agent",
                JobCode.WatchOnly => "watch only",
                "not-running" => "it is not running",
                _ when gap?.Message == reason.Message => gap.Cause,
                _ => reason.Message.TrimEnd('.'),
            };
            return Says(OutlookKind.Skipped, $"Skipped: {cause}");
        }

        if (schedule.Action is ScheduleAction.Reboot)
        {
            return Says(OutlookKind.Plain, "Needs a restart");
        }

        if (gap is not null)
        {
            return Says(OutlookKind.Warning, $"Updated without protection: {gap.Cause}");
        }

        if (row.Facets?.Release is { Code: FacetCode.ReleaseEnded } && !StoredWork.IsOfRelease(target.Source))
        {
            return Says(OutlookKind.Urgent, $"{row.Release} gets no updates any more");
        }

        if (!isUpdate || member.Guest is not { } guest)
        {
            return Says(OutlookKind.Plain, pending);
        }

        var method = asked?.Method ?? ProtectionScopes.Of(scopes, guest.Id, member.Groups).Method;
        if (UpdateSourceKind.Of(target.Source).NeedsProtection)
        {
            method ??= ProtectionMethod.SnapshotOrBackup;
        }

        method ??= GuestAgents.WithSnapshot(new(), member.Target.Guest, member.Target.Node).Method;
        return method switch
        {
            ProtectionMethod.SnapshotOrBackup when guest.Guest?.Seen.NoSnapshot is not null =>
                Says(OutlookKind.Warning, "Can't be snapshotted: a backup is used"),
            ProtectionMethod.Snapshot or ProtectionMethod.SnapshotOrBackup => Says(OutlookKind.Snapshot, $"Snapshot · {pending}"),
            ProtectionMethod.Backup => Says(OutlookKind.Backup, $"Backup · {pending}"),
            _ => Says(OutlookKind.Plain, $"No snapshot · {pending}"),
        };

        MachineOutlook Says(OutlookKind kind, string text) => new(target.Id, target.Name, kind, text);
    }

    private static string Pending(AgentRow row) => row switch
    {
        { PendingUpdates: 1 } => "1 update pending",
        { PendingUpdates: > 1 } => $"{row.PendingUpdates} updates pending",
        { PendingUpdates: 0, UpdateStatus: "up-to-date" } => "nothing pending",
        _ => "not checked",
    };
}

/// <summary>How an outlook is meant, in the order in which machines are listed.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<OutlookKind>))]
public enum OutlookKind
{
    /// <summary>Updates can't help it.</summary>
    [JsonStringEnumMemberName("urgent")]
    Urgent,

    /// <summary>It is updated, but not protected as asked.</summary>
    [JsonStringEnumMemberName("warning")]
    Warning,

    /// <summary>It is not worked on.</summary>
    [JsonStringEnumMemberName("skipped")]
    Skipped,

    /// <summary>It is worked on without a snapshot or backup.</summary>
    [JsonStringEnumMemberName("plain")]
    Plain,

    /// <summary>It is updated after a backup.</summary>
    [JsonStringEnumMemberName("backup")]
    Backup,

    /// <summary>It is updated after a snapshot.</summary>
    [JsonStringEnumMemberName("snapshot")]
    Snapshot,
}

/// <summary>The machines that match a form.</summary>
/// <param name="Total">Their number.</param>
/// <param name="Warnings">The number of those with a warning.</param>
/// <param name="Skipped">The number of those that would be skipped.</param>
/// <param name="Machines">The first hundred, those with a warning first.</param>
public sealed record MatchingMachines(int Total, int Warnings, int Skipped, IReadOnlyList<MachineOutlook> Machines)
{
    private const int MostListed = 100;

    /// <summary>Counts and sorts machines.</summary>
    public static MatchingMachines Of(IReadOnlyList<MachineOutlook> all)
    {
        var warnings = all.Count(machine => machine.Kind is OutlookKind.Urgent or OutlookKind.Warning);
        var skipped = all.Count(machine => machine.Kind is OutlookKind.Skipped);
        var sorted = all.OrderBy(machine => machine.Kind).ThenBy(machine => machine.Name, StringComparer.Ordinal);
        return new(all.Count, warnings, skipped, [.. sorted.Take(MostListed)]);
    }
}
