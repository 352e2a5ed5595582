using System.Text.Json;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Protections;

/// <summary>A backup as its storage lists it.</summary>
internal sealed record Archive(RestorePoint Point, long? Bytes, string? Verification, string? Notes)
{
    /// <summary>Whether it is protected from removal, and from Proxmox VE's retention.</summary>
    public bool Protected { get; init; }

    public bool IsDamaged => Verification is "failed";

    public string Storage => Point.Name.Split(':')[0];
}

/// <summary>A guest's backups on the storages of its node.</summary>
internal sealed class GuestBackups(PveGuest guest, string? only = null)
{
    private readonly PveNode node = guest.Node;

    /// <summary>Why we make no backup of a guest. vzdump freezes a container in each mode that leaves it running.</summary>
    public static string? Obstacle(GuestConf conf) =>
        conf.UsesFuse ? "it may use FUSE, and a backup can freeze such a container permanently" : null;

    /// <summary>The storages that take backups; only the named one, where one is named.</summary>
    public async Task<StorageCfg[]> Storages()
    {
        var forBackups = (await node.Storages()).Where(storage => storage.Content.Contains("backup") && !storage.Disabled);
        return [.. forBackups.Where(storage => only is null || storage.Name == only)];
    }

    /// <summary>Lists them, newest first, without those that failed their verification. A storage that does not answer has none.</summary>
    public async Task<List<Archive>> List() => (await WithDamaged()).FindAll(archive => !archive.IsDamaged);

    /// <summary>The same with those that failed their verification.</summary>
    public async Task<List<Archive>> WithDamaged()
    {
        var all = new List<Archive>();
        foreach (var storage in await Storages())
        {
            all.AddRange(await IfTold(storage.Name) ?? []);
        }

        all.Sort((left, right) => right.Point.At.CompareTo(left.Point.At));
        return all;
    }

    /// <summary>True when the storage of a backup answers, and does not have it.</summary>
    public async Task<bool> IsGone(string volume) =>
        await IfTold(volume.Split(':')[0]) is { } archives && !archives.Exists(archive => archive.Point.Name == volume);

    private async Task<List<Archive>?> IfTold(string storage)
    {
        var type = (await guest.Read()).Type;
        try
        {
            return await On(storage, type);
        }
        catch (StepException)
        {
            return null;
        }
    }

    private async Task<List<Archive>> On(string storage, GuestType type)
    {
        var kind = type is GuestType.Lxc ? "lxc" : "qemu";
        var rows = await node.Ask($"storage/{storage}/content", "--content", "backup", "--vmid", $"{guest.Vmid}");
        return [.. Items(rows).Select(row => ArchiveOf(row, kind)).OfType<Archive>()];
    }

    private static Archive? ArchiveOf(JsonElement row, string kind)
    {
        string? state = null;
        if (Property(row, "verification") is { } verification)
        {
            state = Text(verification, "state");
        }

        if (Text(row, "volid") is not { Length: <= 400 } volume)
        {
            return null;
        }

        if (Number(row, "ctime") is not { } made || made < 0 || made >= uint.MaxValue)
        {
            return null;
        }

        if ((Text(row, "subtype") ?? kind) != kind)
        {
            return null;
        }

        var point = new RestorePoint(volume, DateTimeOffset.FromUnixTimeSeconds(made));
        return new(point, Number(row, "size"), state, Text(row, "notes")) { Protected = IsSet(row, "protected") };
    }
}
