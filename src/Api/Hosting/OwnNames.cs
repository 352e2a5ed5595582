using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Text.RegularExpressions;
using NannyOrleans.Readers;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Hosting;

/// <summary>The names and addresses that the server's own certificate is for, each in one spelling.</summary>
internal static partial class OwnNames
{
    /// <setting name="NANNY_Tls__Names" default="none">
    /// More host names and IP addresses for the certificate of the own authority, separated by commas.
    /// </setting>
    public const string Setting = "Tls:Names";

    private const string HostsFile = "/etc/hosts";
    private const string Ipv6File = "/proc/net/if_inet6";
    private const int Permanent = 0x80;

    /// <summary>Those of the setting.</summary>
    /// <exception cref="CannotStartException">One is neither a name nor an address.</exception>
    public static IReadOnlyList<string> Configured(IConfiguration configuration)
    {
        var names = new List<string>();
        foreach (var word in ListenAddresses.Words(Section.Text(configuration, Setting, SettingForm.Word) ?? string.Empty))
        {
            names.Add(Read(word) ?? throw Section.Wrong(
                Setting,
                $"{Reading.Quote(word)} is neither a host name nor an IP address. "
                + "Write it without https:// and port, like nanny.example.com or 192.0.2.7."));
        }

        return names;
    }

    /// <summary>Those of this machine now. No name server is asked: one that is down must not take a name away.</summary>
    public static IEnumerable<string> OfThisMachine()
    {
        var addresses = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(card => card.GetIPProperties().UnicastAddresses)
            .Where(unicast => !unicast.Address.IsIPv6LinkLocal)
            .Select(unicast => Of(unicast.Address));
        var hosts = File.Exists(HostsFile) ? File.ReadAllText(HostsFile) : string.Empty;
        return ["localhost", "127.0.0.1", "::1", .. NamesOf(Dns.GetHostName(), hosts), .. addresses];
    }

    /// <summary>This machine's IPv6 addresses that have a lifetime. With a changing prefix there is a new one every day.</summary>
    public static IEnumerable<string> Autoconfigured() => File.Exists(Ipv6File) ? AutoconfiguredIn(File.ReadAllText(Ipv6File)) : [];

    /// <summary>Those in the text of <c>/proc/net/if_inet6</c>, whose fifth column has the flags.</summary>
    public static IEnumerable<string> AutoconfiguredIn(string table) => table.Split('\n')
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Where(row => row.Length > 4 && (int.Parse(row[4], NumberStyles.HexNumber, CultureInfo.InvariantCulture) & Permanent) is 0)
        .Select(row => Of(new IPAddress(Convert.FromHexString(row[0]))));

    /// <summary>A host's name, and the names that share a line with it in the text of <c>/etc/hosts</c>.</summary>
    public static IEnumerable<string> NamesOf(string hostName, string hosts)
    {
        var others = hosts.Split('\n')
            .Select(line => line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Skip(1).ToArray())
            .Where(names => names.Contains(hostName, StringComparer.OrdinalIgnoreCase))
            .SelectMany(names => names);
        return others.Prepend(hostName).Select(Read).OfType<string>().Distinct();
    }

    /// <summary>A name or address in its one spelling; null when the text is neither.</summary>
    public static string? Read(string text)
    {
        if (ListenAddresses.IpAddress(text) is { } address)
        {
            var hasPort = text.Contains("]:", StringComparison.Ordinal);
            return hasPort ? null : Of(address);
        }

        var name = text.TrimEnd('.').ToLowerInvariant();
        return HostName().IsMatch(name) && !IPAddress.TryParse(name, out _) ? name : null;
    }

    /// <summary>An address in its one spelling.</summary>
    public static string Of(IPAddress address) =>
        (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : new IPAddress(address.GetAddressBytes())).ToString();

    [GeneratedRegex(@"\A(?=.{1,253}\z)((?!-)[a-z0-9_-]{1,63}(?<!-)\.)*(?![0-9]+\z)(?!-)[a-z0-9_-]{1,63}(?<!-)\z")]
    private static partial Regex HostName();
}
