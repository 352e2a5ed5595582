using Microsoft.AspNetCore.HttpOverrides;
using NannyOrleans.Readers;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Http;

/// <summary>Whose word counts for who asks and by which address people know this server: <c>X-Forwarded-For</c>, <c>-Proto</c>, <c>-Host</c>, <c>-Prefix</c>.</summary>
internal static partial class TrustedProxies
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

    /// <summary>Applies the headers of trusted proxies, and logs the first request that has come through another one.</summary>
    public static void UseTrustedProxies(this WebApplication app)
    {
        var hasWarned = 0;
        app.UseForwardedHeaders();
        app.Use((http, next) =>
        {
            // A header that was applied has been renamed by now.
            var headers = http.Request.Headers;
            if (headers.ContainsKey("X-Forwarded-Proto") && !headers.ContainsKey("X-Original-Proto")
                && Interlocked.Exchange(ref hasWarned, 1) is 0)
            {
                LogUntrusted(app.Logger, http.Connection.RemoteIpAddress);
            }

            return next(http);
        });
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

    [LoggerMessage(
        5257, LogLevel.Warning, "{Address} sends X-Forwarded headers, which are ignored. If it is your proxy, add it to "
        + "NANNY_Api__TrustedProxies")]
    private static partial void LogUntrusted(ILogger logger, System.Net.IPAddress? address);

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
