using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Protections;

/// <summary>Makes the answers about restore points.</summary>
internal static class RestorePointViews
{
    public static RestorePointView Of(RollbackOption option, IReadOnlyList<RollbackOption> all, GuestView guest, DateTimeOffset now)
    {
        var point = option.Point;
        var age = Dashboard.Shell.Show.Span(now - point.At);
        string kind;
        string warning;
        if (RestorePoint.UpdateOf(point.Name) is null)
        {
            kind = "backup";
            warning = $"The backup is {age} old. A new guest is restored from it, and takes over if its health checks pass. "
                + $"{guest.Name} is shut down and kept: its work since the backup is not in the new guest.";
        }
        else
        {
            var volumes = string.Join(", ", (guest.Seen.Disks ?? []).Select(disk => NameOf(disk.Path ?? disk.Key)).DefaultIfEmpty("disk"));
            kind = "snapshot";
            warning = $"The snapshot is {age} old. {guest.Name} is stopped at once, and loses all changes on {volumes} since then. "
                + "Its Proxmox settings are rolled back too.";
        }

        string[] undoes = [.. option.Undone.SelectMany(update => update.Findings?.Packages ?? []).Select(package => $"{package}")];
        if (option.IsOfUnhealthyGuest)
        {
            warning = $"It was made while the guest was unhealthy, so going back to it does not fix the guest. {warning}";
        }

        var isRolledBack = option.Update is { } update && option.Changes.HasRolledBack(update.Id);
        if (isRolledBack)
        {
            warning = $"Its update has already been rolled back. {warning}";
        }

        if (option.RewindsServer())
        {
            warning += " The NannyOrleans server runs in this guest and will be offline for a moment. It forgets everything it has "
                + "stored there since then, including task results, holds and changed settings for other machines.";
        }

        return new(point.Name, kind, point.At, point.Until, point.Owner, point.Obstacle, undoes, warning)
        {
            Kept = point.Kept,
            LastGood = option.IsLastGood,
            Default = option.IsDefault,
            Note = NoteOf(option),
            Holds = option.ListHolds(now),
            RewindsServer = option.RewindsServer(),
            AlreadyRolledBack = isRolledBack,
            LastChange = option.Changes.Last,
            RemovalWarning = PointRemovals.Warning(option, all, guest),
            RemovalObstacle = PointRemovals.Obstacle(option, guest)?.Message,
        };
    }

    private static string? NoteOf(RollbackOption option) => option switch
    {
        { IsLastGood: true } => "last good state, before the guest became unhealthy",
        { IsOfUnhealthyGuest: true } => "made while the guest was unhealthy",
        _ => null,
    };

    private static string NameOf(string volume) => volume is "/" or "rootfs" ? "its root disk" : volume;
}
