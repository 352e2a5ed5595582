using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Protections;

/// <summary>A snapshot of ours, or a backup.</summary>
/// <param name="Name">The snapshot's name, or the backup's volume.</param>
/// <param name="At">When it was made, by its host's clock.</param>
public sealed record RestorePoint(string Name, DateTimeOffset At)
{
    /// <summary>The tag of a guest whose rollback has begun and not finished. None of its snapshots is removed.</summary>
    public const string RollingBackTag = "nanny-rolling-back";

    private const string Mark = "nanny-";

    /// <summary>Who asked for the update that a snapshot is for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Owner { get; init; }

    /// <summary>When a snapshot is removed at the latest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Until { get; init; }

    /// <summary>Why the guest can't go back to it; null when nothing is known against that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Obstacle { get; init; }

    /// <summary>True while a snapshot stays beyond <see cref="Until"/>, because the guest is worse since its update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Kept { get; init; }

    /// <summary>The free space that restoring a backup needs; null for a snapshot, and when that is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RestoreNeeds? Needs { get; init; }

    /// <summary>Names the snapshot before an update.</summary>
    public static string NameFor(JobId update) => Mark + update.Value;

    /// <summary>The update that a snapshot of this name is for; null when the name is none of ours.</summary>
    public static JobId? UpdateOf(string name) =>
        name.StartsWith(Mark, StringComparison.Ordinal) && JobId.TryParse(name[Mark.Length..], null, out var id) ? id : null;

    /// <summary>Finds the snapshot that was made for some work; null when it has none. An older one never stands for it.</summary>
    public static RestorePoint? Before(JobId work, IReadOnlyList<RestorePoint> snapshots) =>
        snapshots.FirstOrDefault(snapshot => snapshot.Name == NameFor(work));

    /// <summary>True when no part is missing, too long or beyond the calendar. An agent may say anything.</summary>
    public static bool IsSound(RestorePoint? point) =>
        point is { At.Year: >= 1970 and < 9000, Name.Length: <= 500, Owner: not { Length: > 500 }, Obstacle: not { Length: > 500 } }
        && (point.Needs is null || IsStorage(point.Needs.Storage ?? string.Empty));

    internal static bool IsStorage(string name) =>
        name.Length is > 0 and <= 100 && char.IsAsciiLetter(name[0])
            && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');
}

/// <summary>The free space that a restore needs.</summary>
/// <param name="Storage">The storage of the guest's volumes.</param>
/// <param name="Bytes">The estimate, including a reserve.</param>
public sealed record RestoreNeeds(string Storage, long Bytes);
