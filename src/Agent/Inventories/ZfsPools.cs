using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>The imported ZFS pools, from files of the kernel module. They answer also while a pool hangs.</summary>
internal static class ZfsPools
{
    private const string Folder = "/proc/spl/kstat/zfs";

    /// <summary>Reads the state of each pool; null without ZFS.</summary>
    public static IReadOnlyDictionary<string, string>? Read(Host host, HostTexts texts, List<string> problems)
    {
        var pools = new SortedDictionary<string, string>(StringComparer.Ordinal);
        try
        {
            foreach (var path in Directory.EnumerateDirectories(host.At(Folder)).Take(Inventory.MaxItems))
            {
                var name = Path.GetFileName(path);
                if (!char.IsAsciiLetter(name[0]))
                {
                    continue; // ZFS's own name for a pool that it tries to import
                }

                var state = texts.Value($"{Folder}/{name}/state", problems);
                if (state is not null || File.Exists($"{path}/state"))
                {
                    pools[name] = state ?? HostSeen.UnknownPoolState;
                }
            }
        }
        catch (DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problems.Add(e.Message);
            pools[Folder] = HostSeen.UnknownPoolState;
        }

        return pools;
    }
}
