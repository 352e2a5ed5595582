using System.Buffers.Binary;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Where a FAT file system has the table that says which of its clusters are free.</summary>
/// <param name="Offset">The byte at which the entry of the first cluster begins.</param>
/// <param name="EntryBytes">2 for FAT16, 4 for FAT32.</param>
/// <param name="Clusters">The number of entries.</param>
/// <param name="ClusterBytes">The size of one cluster.</param>
internal sealed record FatLayout(long Offset, int EntryBytes, long Clusters, long ClusterBytes)
{
    public const int BootSectorBytes = 512;

    private const int MostOfFat12 = 4084;
    private const int ReservedEntries = 2;
    private const int DirectoryEntryBytes = 32;

    /// <summary>Reads the boot sector; null when it is not one of FAT16 or FAT32.</summary>
    public static FatLayout? Of(ReadOnlySpan<byte> sector)
    {
        if (sector.Length is not BootSectorBytes || sector[^2..] is not [0x55, 0xAA])
        {
            return null;
        }

        var sectorBytes = Short(sector, 11);
        var sectorsInCluster = sector[13];
        if (sectorBytes < BootSectorBytes || sectorsInCluster is 0)
        {
            return null;
        }

        var reservedSectors = Short(sector, 14);
        var tables = sector[16];
        var rootSectors = ((Short(sector, 17) * DirectoryEntryBytes) + sectorBytes - 1) / sectorBytes;
        var allSectors = Short(sector, 19) is 0 ? Long(sector, 32) : Short(sector, 19);
        var isFat32 = Short(sector, 22) is 0;
        var tableSectors = isFat32 ? Long(sector, 36) : Short(sector, 22);
        var clusters = (allSectors - reservedSectors - (tables * tableSectors) - rootSectors) / sectorsInCluster;
        var entryBytes = isFat32 ? 4 : 2;
        if (clusters <= (isFat32 ? 0 : MostOfFat12))
        {
            return null;
        }

        var entries = Math.Min(clusters, (tableSectors * sectorBytes / entryBytes) - ReservedEntries);
        var offset = (reservedSectors * sectorBytes) + (ReservedEntries * entryBytes);
        return entries > 0 ? new(offset, entryBytes, entries, sectorsInCluster * sectorBytes) : null;
    }

    private static long Short(ReadOnlySpan<byte> sector, int offset) => BinaryPrimitives.ReadUInt16LittleEndian(sector[offset..]);

    private static long Long(ReadOnlySpan<byte> sector, int offset) => BinaryPrimitives.ReadUInt32LittleEndian(sector[offset..]);
}
