using System.Text.Json;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Backups;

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

    /// <summary>Lists the backups of all guests on a storage.</summary>
    public static async Task<List<(Vmid Vmid, Archive Archive)>> ListAll(PveNode node, string storage)
    {
        var all = new List<(Vmid, Archive)>();
        foreach (var row in Items(await node.Ask($"storage/{storage}/content", "--content", "backup")))
        {
            if (Vmid.TryParse($"{Number(row, "vmid")}", null, out var vmid) && ArchiveOf(row, Text(row, "subtype")) is { } archive)
            {
                all.Add((vmid, archive));
            }
        }

        return all;
    }

    /// <summary>The storages that take backups; only the named one, where one is named.</summary>
    public async Task<StorageCfg[]> Storages()
    {
        var forBackups = (await node.Storages()).Where(storage => storage.TakesBackups);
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

    /// <summary>Finds a backup; null when it is gone.</summary>
    /// <exception cref="StepException">Its storage does not answer.</exception>
    public async Task<Archive?> Find(string volume)
    {
        var archives = await On(volume.Split(':')[0], (await guest.ReadOnAnyNode()).Type);
        return archives.Find(archive => archive.Point.Name == volume);
    }

    /// <summary>False for the backup of a deleted guest whose ID was reused, judging by the configuration inside the backup.</summary>
    /// <exception cref="StepException">That configuration can't be read.</exception>
    public async Task<bool> IsOfThisGuest(Archive archive)
    {
        var answer = await node.Ask("vzdump/extractconfig", "--volume", archive.Point.Name);
        if (answer.ValueKind is not JsonValueKind.String || answer.GetString() is not { Length: > 0 } text)
        {
            throw new StepException("the guest's configuration in it can't be read");
        }

        var current = await guest.ReadOnAnyNode();
        var saved = GuestConf.Parse(current.Type, text);

        // The same uid proves nothing, because a guest keeps it when another guest's backup is restored over it.
        if (saved.Uid is not null && current.Conf.Uid is not null && saved.Uid != current.Conf.Uid)
        {
            return false;
        }

        var isSpare = SpareTags.Kept(current.Conf.Tags) is not null; // a restore has given it a new UUID
        if (saved.SmbiosUuid is not null && current.Conf.SmbiosUuid is not null && !isSpare)
        {
            return saved.SmbiosUuid == current.Conf.SmbiosUuid;
        }

        return ListIdentifiers(saved).Intersect(ListIdentifiers(current.Conf)).Any();
    }

    // Proxmox VE generates MAC addresses for each new guest. One without a network has only its name.
    private static string[] ListIdentifiers(GuestConf conf)
    {
        string[] generated = [.. conf.Networks.Select(network => network.Mac).OfType<string>()];
        return generated is [] ? [$"{conf.Name}"] : Array.ConvertAll(generated, identifier => identifier.ToUpperInvariant());
    }

    private async Task<List<Archive>?> IfTold(string storage)
    {
        var type = (await guest.ReadOnAnyNode()).Type;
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

    private static Archive? ArchiveOf(JsonElement row, string? kind)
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
