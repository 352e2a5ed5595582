using NannyOrleans.Agent.Configuration;

namespace NannyOrleans.Agent.Connection;

/// <summary>How the agent asks its server by HTTP.</summary>
internal static class ServerHttp
{
    /// <summary>What it calls itself.</summary>
    public static string UserAgent { get; } = $"nannyagent/{ThisAgent.Version}";

    /// <summary>What to say of the answer 403 on a plain port.</summary>
    public const string PlainPortRefuses =
        "The server refuses this host with 403. If its HTTP port is closed, run the install line with https:// on this host.";

    /// <summary>What to say when a WebSocket is refused like an ordinary request.</summary>
    public const string PassWebSockets = "A proxy in front of it must pass WebSockets on, with the headers Upgrade and Connection.";

    /// <summary>A client with limits: on time, and on what an answer may make us hold in memory.</summary>
    /// <param name="trust">Whose certificates count; null for those of the system's authorities.</param>
    public static HttpClient Create(ServerTrust? trust = null) => new(new WithReasons(new SocketsHttpHandler
    {
        // A redirect would send a token or a form to an address nobody wrote into the configuration.
        AllowAutoRedirect = false,
        ConnectTimeout = TimeSpan.FromSeconds(10), // a host that is off does not answer at all, and there may be another server
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        SslOptions = { RemoteCertificateValidationCallback = trust is null ? null : trust.Check },
    }))
    {
        Timeout = TimeSpan.FromSeconds(30),
        MaxResponseContentBufferSize = 1024 * 1024,
        DefaultRequestHeaders = { { "User-Agent", UserAgent } },
    };

    // The framework says only "see inner exception" of a refused certificate.
    private sealed class WithReasons(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException failure) when (ServerTrust.Refusal(failure) is { } reason)
            {
                throw new HttpRequestException(reason, failure);
            }
        }
    }
}
