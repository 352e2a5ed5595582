using Microsoft.AspNetCore.HttpOverrides;
using NannyOrleans.Readers;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Http;

/// <summary>Whose word counts for who asks and by which address people know this server: <c>X-Forwarded-For</c>, <c>-Proto</c>, <c>-Host</c>, <c>-Prefix</c>.</summary>
internal static class TrustedProxies
{
    /// <setting name="NANNY_Api__TrustedProxies" default="none">
    /// Proxies on other machines whose <c>X-Forwarded-*</c> headers are trusted: addresses or networks, separated by commas. The server's
    /// own machine is always trusted.
    /// </setting>
    public const string Setting = "Api:TrustedProxies";

    public static void AddTrustedProxies(this IServiceCollection services, IConfiguration configuration)
    {
        var networks = Of(configuration); // now and not at the first request
        services.Configure<ForwardedHeadersOptions>(forwarded => Configure(forwarded, networks));
    }

    /// <summary>The networks that are configured.</summary>
    internal static IReadOnlyList<System.Net.IPNetwork> Of(IConfiguration configuration) =>
        Read(Section.Text(configuration, Setting, SettingForm.Word));

    /// <summary>The networks that a setting names.</summary>
    /// <exception cref="CannotStartException">Something in it is neither an address nor a network.</exception>
    internal static IReadOnlyList<System.Net.IPNetwork> Read(string? setting) =>
        [.. ListenAddresses.Words(setting ?? string.Empty).Select(Parse)];

    internal static void Configure(ForwardedHeadersOptions forwarded, IReadOnlyList<System.Net.IPNetwork> networks)
    {
        forwarded.ForwardedHeaders =
            ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost | ForwardedHeaders.XForwardedPrefix;

        // One behind the other, each of them trusted; not the first who is not, who may have made up what came before.
        forwarded.ForwardLimit = networks.Count is 0 ? 1 : null;
        foreach (var network in networks)
        {
            forwarded.KnownIPNetworks.Add(network);
        }
    }

    private static System.Net.IPNetwork Parse(string said)
    {
        var address = ListenAddresses.IpAddress(said.Split('/')[0]);
        if (address is not null && !said.Contains('/'))
        {
            return new(address, address.GetAddressBytes().Length * 8);
        }

        if (address is not null && System.Net.IPNetwork.TryParse(said, out var network))
        {
            return network;
        }

        throw Section.Wrong(
            Setting, $"{Reading.Quote(said)} is neither an IP address nor a network. Write it like 10.1.0.5 or 10.1.0.0/16.");
    }
}
