using System.Globalization;
using System.Net.NetworkInformation;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Recognises the machine that this process runs on by its MAC addresses.</summary>
public static class ServerMachine
{
    private static readonly Lazy<IReadOnlySet<string>> Own = new(ReadMacs);

    /// <summary>The addresses, in lower case with colons.</summary>
    public static IReadOnlySet<string> Macs => Own.Value;

    /// <summary>True when this process runs in the target.</summary>
    public static bool Is(Target target) => AgentRow.Of(target)?.MacAddresses?.Any(Macs.Contains) is true;

    private static HashSet<string> ReadMacs() => NetworkInterface.GetAllNetworkInterfaces()
        .Select(card => card.GetPhysicalAddress().GetAddressBytes())
        .Where(bytes => bytes.Length is 6)
        .Select(bytes => string.Join(':', bytes.Select(part => part.ToString("x2", CultureInfo.InvariantCulture))))
        .ToHashSet(StringComparer.Ordinal);
}
