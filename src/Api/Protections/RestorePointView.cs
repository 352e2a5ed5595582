using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Protections;

/// <summary>A snapshot or backup that a guest can go back to.</summary>
/// <param name="Name">What <c>POST /api/rollbacks</c> takes as <c>to</c>.</param>
/// <param name="Kind"><c>snapshot</c> or <c>backup</c>.</param>
/// <param name="At">When it was made.</param>
/// <param name="Until">When a snapshot is removed at the latest.</param>
/// <param name="Owner">Who asked for the update that a snapshot is for.</param>
/// <param name="Obstacle">Why the guest can't go back to it; null when nothing is known against that.</param>
/// <param name="Undoes">The packages that were updated since.</param>
/// <param name="Warning">What going back costs, for the person who decides.</param>
public sealed record RestorePointView(
    string Name, string Kind, DateTimeOffset At, DateTimeOffset? Until, string? Owner, string? Obstacle, IReadOnlyList<string> Undoes,
    string Warning)
{
    /// <summary>True for a snapshot that stays beyond its end, since the guest is worse than it was then.</summary>
    public bool Kept { get; init; }

    /// <summary>True for the snapshot to take when none is named: the newest, or of a guest that is worse the last good one.</summary>
    public bool Default { get; init; }

    /// <summary>Of a guest that is worse: how it was at that point. Null when nothing is to say.</summary>
    public string? Note { get; init; }

    internal static RestorePointView Of(RollbackOption option, GuestView guest, DateTimeOffset now)
    {
        var point = option.Point;
        var age = Dashboard.Shell.Show.Span(now - point.At);
        string kind;
        string warning;
        if (RestorePoint.UpdateOf(point.Name) is null)
        {
            kind = "backup";
            warning = $"The backup is {age} old. A new guest is restored from it, and takes over if its probes pass. "
                + $"{guest.Name} is shut down and kept: its work since the backup is not in the new guest.";
        }
        else
        {
            var volumes = string.Join(", ", (guest.Seen.Disks ?? []).Select(disk => NameOf(disk.Path ?? disk.Key)));
            kind = "snapshot";
            warning = $"The snapshot is {age} old. {guest.Name} is stopped at once, and loses all changes on {volumes} since then. "
                + "Its Proxmox settings are rolled back too.";
        }

        string[] undoes = [.. option.Undone.SelectMany(update => update.Findings?.Packages ?? []).Select(package => $"{package}")];
        if (option.IsOfWorseGuest)
        {
            warning = $"It was made while the guest was worse, so going back to it does not fix the guest. {warning}";
        }

        return new(point.Name, kind, point.At, point.Until, point.Owner, point.Obstacle, undoes, warning)
        {
            Kept = point.Kept,
            Default = option.IsDefault,
            Note = NoteOf(option),
        };
    }

    private static string? NoteOf(RollbackOption option) => option switch
    {
        { IsLastGood: true } => "last good state, before the guest became worse",
        { IsOfWorseGuest: true } => "made while the guest was worse",
        _ => null,
    };

    private static string NameOf(string volume) => volume is "/" or "rootfs" ? "its root disk" : volume;
}
