using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;

namespace NannyOrleans.Api.Hosting;

/// <summary>The ports that the server listens on, as they matter to somebody who calls it at an address.</summary>
/// <param name="listening">Its addresses, such as <c>https://[::]:8443</c>.</param>
internal sealed class ServerPorts(IEnumerable<string> listening)
{
    private readonly Uri[] addresses =
    [
        .. listening.Select(BindingAddress.Parse).Where(address => !address.IsUnixPipe).Select(
            address => new UriBuilder(address.Scheme, address.Host is "*" or "+" ? "0.0.0.0" : address.Host, address.Port).Uri),
    ];

    /// <summary>Whether it serves HTTPS itself.</summary>
    public bool HasHttps => addresses.Any(IsHttps);

    /// <summary>Whether other machines can reach a port without encryption.</summary>
    public bool HasPlainForOthers => addresses.Any(address => !IsHttps(address) && !address.IsLoopback);

    /// <summary>Those of the running server.</summary>
    public static ServerPorts Of(IServer server) => new(server.Features.Get<IServerAddressesFeature>()?.Addresses ?? []);

    /// <summary>Whether an address leads to one of these ports. If not, a proxy is in between.</summary>
    public bool IsDirect(Uri called) =>
        called.AbsolutePath is "/" && addresses.Any(address => address.Scheme == called.Scheme && address.Port == called.Port);

    /// <summary>The server's own HTTPS address by the same name; null when the caller could reach none.</summary>
    public Uri? Secure(Uri called)
    {
        if (IsHttps(called) && IsDirect(called))
        {
            return called;
        }

        var secure = addresses.FirstOrDefault(address => IsHttps(address) && (called.IsLoopback || !address.IsLoopback));
        return secure is null ? null : new UriBuilder(Uri.UriSchemeHttps, called.Host, secure.Port).Uri;
    }

    private static bool IsHttps(Uri address) => address.Scheme == Uri.UriSchemeHttps;
}
