using System.Globalization;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>What ZFS says of the bytes of one dataset.</summary>
/// <param name="Referenced">What it holds now.</param>
/// <param name="Reserved">The room that is reserved for it; 0 for a sparse volume.</param>
/// <param name="Used">What it takes of its pool, with its snapshots.</param>
/// <param name="Uncompressed">What it and its snapshots hold before compression.</param>
internal sealed record ZfsSize(long Referenced, long Reserved, long Used, long Uncompressed)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>The most that a snapshot takes at once: the reservation must again have room for all that the volume holds.</summary>
    public long SnapshotBytes => Math.Min(Referenced, Reserved);

    /// <summary>The most that a migration sends or stores. Proxmox VE sends the snapshots too, and sends uncompressed.</summary>
    public long CopyBytes => Math.Max(Used, Uncompressed);

    /// <summary>Asks ZFS with one command. A dataset of which it says nothing in time is left out.</summary>
    public static async Task<IReadOnlyDictionary<string, ZfsSize>> Ask(
        Programs programs, IReadOnlyCollection<string> datasets, CancellationToken cancellationToken)
    {
        var sizes = new Dictionary<string, ZfsSize>();
        if (datasets.Count is 0)
        {
            return sizes;
        }

        string[] arguments = ["list", "-Hp", "-o", "name,referenced,refreservation,used,logicalused", .. datasets];
        var end = await programs.RunApart("zfs", arguments, Limit, 4 << 20, cancellationToken, "zfs list");
        foreach (var fields in end.Output.Split('\n').Select(line => line.Split('\t')))
        {
            if (Array.ConvertAll(fields[1..], Number) is [{ } referenced, { } reserved, { } used, { } uncompressed])
            {
                sizes[fields[0]] = new(referenced, reserved, used, uncompressed);
            }
        }

        return sizes;
    }

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
