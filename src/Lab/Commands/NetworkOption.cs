using System.Security.Cryptography;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>A container's <c>netN</c>, as pve-container checks it and writes it.</summary>
internal static class NetworkOption
{
    private static readonly string[] Known =
        ["bridge", "firewall", "gw", "gw6", "host-managed", "hwaddr", "ip", "ip6", "link_down", "mtu", "name", "rate", "tag", "trunks", "type"];

    /// <summary>The options <c>--net0</c> to <c>--net31</c> of `pct set`.</summary>
    public static IReadOnlyList<CommandOption> All { get; } =
        [.. Enumerable.Range(0, 32).Select(index => new CommandOption($"net{index}", value => Refusal($"net{index}", value)))];

    public static bool IsKey(string key) => All.Any(option => option.Name == key);

    public static bool IsDown(string value) =>
        GuestConf.SubKeys(value).TryGetValue("link_down", out var down) && CommandOption.BooleanOf(down) is true;

    /// <summary>The value as it is stored. One that names no MAC address gets a new one, whatever the interface had before.</summary>
    public static string Stored(string value) => GuestConf.SubKeys(value).ContainsKey("hwaddr")
        ? Format(new(GuestConf.SubKeys(value)))
        : WithNewAddress(value);

    public static string WithNewAddress(string value) => Format(new(GuestConf.SubKeys(value))
    {
        ["hwaddr"] = $"BC:24:11:{BitConverter.ToString(RandomNumberGenerator.GetBytes(3)).Replace('-', ':')}",
    });

    private static string Format(Dictionary<string, string> keys)
    {
        keys["type"] = "veth";
        var sorted = keys.OrderBy(pair => pair.Key is not "name").ThenBy(pair => pair.Key, StringComparer.Ordinal);
        return string.Join(',', sorted.Select(pair => $"{pair.Key}={pair.Value}"));
    }

    private static string? Refusal(string option, string value)
    {
        var names = value.Split(',').Select(part => part.Split('=')[0]).ToList();
        if (names.FirstOrDefault(name => names.Count(other => other == name) > 1) is { } twice)
        {
            return $"invalid format - duplicate key in comma-separated list property: {twice}\n";
        }

        if (names.Except(Known).FirstOrDefault() is { } unknown)
        {
            return $"invalid format - format error\n{option}.{unknown}: "
                + "property is not defined in schema and the schema does not allow additional properties\n";
        }

        return names.Contains("name") ? null : $"invalid format - format error\n{option}.name: property is missing and it is not optional\n";
    }
}
