using Microsoft.AspNetCore.Server.Kestrel.Core;
using NannyOrleans.Api.Http;

namespace NannyOrleans.Api.Tests.Http;

public sealed class ServerLimitsTests
{
    [Fact]
    public void An_idle_connection_stays_open_for_longer_than_a_client_reuses_it()
    {
        var limits = new KestrelServerLimits();
        ServerLimits.Bound(limits);

        // HttpClient only looks for idle connections four times per timeout, so it may reuse one for a quarter longer.
        using var client = new SocketsHttpHandler();
        var longestReuse = client.PooledConnectionIdleTimeout * 1.25;
        Assert.True(limits.KeepAliveTimeout > longestReuse, $"Closed after {limits.KeepAliveTimeout}, but reused for {longestReuse}.");
    }
}
