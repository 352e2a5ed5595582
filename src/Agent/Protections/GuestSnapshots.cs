using System.Globalization;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Protections;

/// <summary>
/// What a guest's file says of its volumes and snapshots. The file is the only ledger of our snapshots, and migrates with the guest.
/// </summary>
internal sealed class GuestSnapshots(GuestType type, string text)
{
    private const string Mark = "NannyOrleans removes this snapshot after ";
    private const string OwnerMark = " UTC. Made before an update by ";
    private const string TimeForm = "yyyy-MM-dd HH:mm";

    private readonly string[][] sections = [.. text.Split("\n[").Select(part => part.Split('\n', StringSplitOptions.TrimEntries))];

    public GuestType Type => type;

    public GuestConf Conf => field ??= GuestConf.Parse(type, text);

    /// <summary>The volumes beside the first: a rollback takes them back too.</summary>
    public string[] DataVolumes => type is GuestType.Lxc
        ? [.. Conf.Disks.Select(disk => disk.Key).Where(key => key is not "rootfs")]
        : [.. Conf.Disks.Select(disk => disk.Key).Where(key => key is not ("efidisk0" or "tpmstate0")).Skip(1)];

    /// <summary>The volumes that vzdump leaves out, and that come back empty.</summary>
    public IEnumerable<GuestDisk> NotBackedUp => Conf.Disks.Where(disk => StorageOf(disk) is not null
        && SubKeys.Get(Value(sections[0], disk.Key), "backup").ToString() is var backup
        && (backup is "0" or "no" or "off" or "false" || (backup is "" && disk.Key.StartsWith("mp", StringComparison.Ordinal))));

    public string[] Storages => [.. Conf.Disks.Select(StorageOf).OfType<string>().Distinct()];

    /// <summary>
    /// Our snapshot that a command has left half made or half removed; null when there is none, or somebody else's is too.
    /// </summary>
    public string? HalfDone =>
        sections.Skip(1).Where(lines => Value(lines, "snapstate") is not null).ToArray() is [var one] ? Own(one)?.Name : null;

    public static string Description(DateTimeOffset until, string owner) =>
        Mark + until.UtcDateTime.ToString(TimeForm, CultureInfo.InvariantCulture) + OwnerMark + PlainText.Of(owner, 100);

    public static string? StorageOf(GuestDisk disk) => disk.Volume.Split(':') is [not ['/', ..] and var storage, _, ..] ? storage : null;

    /// <summary>Our whole snapshots. Ours has both our name and our description: a person who edits the description keeps it.</summary>
    public RestorePoint[] Ours(IReadOnlyList<StorageCfg>? storages = null) =>
    [
        .. sections.Skip(1).Where(lines => Value(lines, "snapstate") is null).Select(Own).OfType<RestorePoint>()
            .Select(point => Value(sections[0], "parent") is { } newest && newest != point.Name && IsOnZfs(storages)
                ? point with { Obstacle = $"ZFS rolls back to the newest snapshot only, which is {PlainText.Of(newest, 60)}" }
                : point),
    ];

    /// <summary>Why the guest can't be snapshotted, as far as its file says. Proxmox VE decides, and gives no reason.</summary>
    public static string? Obstacle(GuestConf conf, IReadOnlyList<StorageCfg>? storages) => conf.Disks.Select(disk => disk.Volume switch
    {
        _ when disk.Volume.StartsWith("/dev/", StringComparison.Ordinal) => $"{disk.Key} is a device of the host",
        ['/', ..] => $"{disk.Key} is a bind mount",
        _ when !disk.Volume.EndsWith(".qcow2", StringComparison.Ordinal)
            && TypeOf(disk, storages) is ("dir" or "nfs" or "cifs" or "lvm" or "iscsi") and var kind =>
            $"{disk.Key} is on {StorageOf(disk)}, a storage of type {kind} without snapshots for it",
        _ => null,
    }).OfType<string>().FirstOrDefault();

    public static string? TypeOf(GuestDisk disk, IReadOnlyList<StorageCfg>? storages) =>
        storages?.FirstOrDefault(one => one.Name == StorageOf(disk))?.Type;

    private bool IsOnZfs(IReadOnlyList<StorageCfg>? storages) => Conf.Disks.Any(disk => TypeOf(disk, storages) is "zfspool" or "zfs");

    private static RestorePoint? Own(string[] lines)
    {
        var name = lines[0].TrimEnd(']');
        return RestorePoint.UpdateOf(name) is not null
            && lines.Where(line => line.StartsWith('#')).ToArray() is [var description]
            && Uri.UnescapeDataString(description[1..]).Split([Mark, OwnerMark], 3, StringSplitOptions.None) is ["", var end, var owner]
            && DateTimeOffset.TryParseExact(end, TimeForm, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var until)
            && uint.TryParse(Value(lines, "snaptime"), CultureInfo.InvariantCulture, out var seconds)
                ? new(name, DateTimeOffset.FromUnixTimeSeconds(seconds)) { Until = until, Owner = PlainText.Of(owner, 100) }
                : null;
    }

    private static string? Value(string[] lines, string key) =>
        Array.Find(lines, line => line.StartsWith($"{key}:", StringComparison.Ordinal))?[(key.Length + 1)..].Trim();
}
