using System.Globalization;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// The current space of a local LVM-thin or ZFS storage. It comes from the same tools that Proxmox VE queries, which saves the seconds that
/// <c>pvesh</c> needs to start.
/// </summary>
/// <param name="Free">The free bytes.</param>
/// <param name="Total">The size in bytes.</param>
/// <param name="MetadataPercent">How full a thin pool's metadata is; null for ZFS.</param>
internal sealed record PoolSpace(long Free, long Total, double? MetadataPercent = null)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>Returns null for other storages and for a pool without figures, so that the caller asks Proxmox VE instead.</summary>
    public static async Task<PoolSpace?> Read(PveNode node, string name)
    {
        var storage = (await node.Storages()).FirstOrDefault(storage => storage.Name == name && !storage.Disabled);
        return storage switch
        {
            { ThinPool: [not '-', ..] pool } => await ReadThinPool(node, pool),
            { Dataset: [not '-', ..] dataset } => await ReadDataset(node, dataset),
            _ => null,
        };
    }

    private static async Task<PoolSpace?> ReadThinPool(PveNode node, string pool)
    {
        string[] command =
            ["lvs", "--noheadings", "--units", "b", "--nosuffix", "--options", "lv_size,data_percent,metadata_percent", pool];
        if (await ReadNumbers(node, command) is not [> 0 and var size, <= 100 and var dataPercent, { } metadataPercent])
        {
            return null;
        }

        return new((long)size - (long)(size * dataPercent / 100), (long)size, metadataPercent);
    }

    private static async Task<PoolSpace?> ReadDataset(PveNode node, string dataset)
    {
        if (await ReadNumbers(node, ["zfs", "list", "-Hp", "-o", "available,used", dataset]) is not [{ } free, > 0 and var used])
        {
            return null;
        }

        return new((long)free, (long)(free + used));
    }

    private static async Task<double?[]> ReadNumbers(PveNode node, string[] command)
    {
        var end = await node.Try(command, Limit);
        var words = end.Output.Split([' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries);
        return end.Problem is null ? Array.ConvertAll(words, ParseNumber) : [];
    }

    private static double? ParseNumber(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : null;
}
