using NannyOrleans.Api.Agents;
using NannyOrleans.Api.Http;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Signing;

namespace NannyOrleans.Api.Hosting;

/// <summary>Where the server listens, and to how much.</summary>
internal static class Listening
{
    private const string Plain = "http://*:8090";
    private const string Secure = "https://*:8443";

    /// <summary>At the addresses that are configured; where none are, port 8443 of all with a certificate, or else port 8090.</summary>
    public static void AddListening(this IWebHostBuilder host, IConfiguration configuration, SiloOptions silo)
    {
        var tls = TlsFiles.Read(configuration, TimeProvider.System);
        var addresses = configuration[WebHostDefaults.ServerUrlsKey];
        if (string.IsNullOrEmpty(addresses))
        {
            addresses = tls is null ? Plain : Secure;
            host.UseUrls(addresses);
        }

        TlsFiles.Check(tls, addresses);
        if (tls is not null)
        {
            host.ConfigureServices(services => services.AddSingleton(tls));
        }

        var hasOwn = host.AddOwnCertificate(configuration, silo, TlsFiles.HasHttps(addresses), hasFiles: tls is not null);
        if (!hasOwn)
        {
            tls?.RequireUsable();
        }

        var proxies = TrustedProxies.Of(configuration);
        host.ConfigureServices(services =>
        {
            services.AddSingleton<ServerCertificates>();
            services.AddSingleton(provider => PlainPort.Of(provider, silo.PathOf(HttpsFiles.PlainPortClosed), proxies));
        });
        host.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            ServerLimits.Bound(kestrel.Limits);
            AgentPlaces.Bound(kestrel.Limits);
            var places = new ConnectionPlaces(kestrel.Limits.MaxConcurrentConnections / 2, proxies);
            kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Use(next => connection => places.LetIn(connection, next)));
            if (hasOwn || tls is not null)
            {
                kestrel.ConfigureHttpsDefaults(
                    https => kestrel.ApplicationServices.GetRequiredService<ServerCertificates>().Configure(https));
            }
        });
    }

    // An authority is made only where HTTPS has no other certificate. One that exists stays beside the files: hosts have pinned it.
    private static bool AddOwnCertificate(
        this IWebHostBuilder host, IConfiguration configuration, SiloOptions silo, bool hasHttps, bool hasFiles)
    {
        var named = OwnNames.Configured(configuration);
        var path = silo.PathOf(HttpsFiles.Authority);
        var kestrelHasOne = configuration.GetSection("Kestrel:Certificates").Exists()
            || configuration.GetSection("Kestrel:Endpoints").Exists();
        if (!hasHttps || kestrelHasOne || (hasFiles && !File.Exists(path)))
        {
            return false;
        }

        var authority = OwnAuthority.Open(path);
        host.ConfigureServices(services =>
        {
            services.AddInstallationKey(path);
            services.AddSingleton(provider => new OwnCertificate(
                authority,
                silo.PathOf(HttpsFiles.Certificate),
                () => OwnNames.OfThisMachine().Except(OwnNames.Autoconfigured()).Concat(named),
                TimeProvider.System,
                provider.GetRequiredService<ILogger<OwnCertificate>>())
            {
                Passing = OwnNames.Autoconfigured,
            });
        });
        return true;
    }
}
