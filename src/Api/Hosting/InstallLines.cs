using NannyOrleans.Contracts.Settings;
using NannyOrleans.Protocol;

namespace NannyOrleans.Api.Hosting;

/// <summary>The command that connects a host.</summary>
internal static class InstallLines
{
    /// <summary>The line for somebody who has called the server at an address. Only they can know whether hosts need another.</summary>
    /// <param name="called">That address. It has no character that a shell reads.</param>
    /// <param name="ports">Where the server listens.</param>
    /// <param name="certificates">What it shows there.</param>
    /// <param name="releaseKey">The fingerprint of the packages' key; null when it has no packages.</param>
    public static InstallLineView For(Uri called, ServerPorts ports, ServerCertificates certificates, string? releaseKey)
    {
        var secure = certificates.Own is not null && ports.IsDirect(called) ? ports.Secure(called) : null;
        var server = secure ?? called;
        var name = OwnNames.Read(server.Host) ?? server.Host;
        var isAddress = server.HostNameType is not UriHostNameType.Dns;

        // Behind NAT the server does not know which of its addresses was called, and shows its own certificate.
        var isUnknownAddress = secure is not null && isAddress && !certificates.Own!.Current().Names.Contains(name);
        var pinned = isUnknownAddress || (secure is not null && certificates.ShowsOwn(name)) ? certificates.Own : null;
        var address = server.AbsoluteUri.TrimEnd('/');
        var warning = Warning(server, address, name, pinned);
        var authority = pinned?.Authority;

        // -k only switches off the system's authorities. The pin is checked all the same, before anything is sent.
        var curl = authority is null ? "curl -fsSL" : $"curl -fsSLk --pinnedpubkey {authority.KeyPin}";
        if (releaseKey is null)
        {
            var trust = authority is null ? null : $"{curl} {address}{ServerAuthority.Path} -o /etc/nannyagent/authority.pem\n";
            var byHand = $"apt install ./nannyagent_*.deb\necho 'api_url: {address}' >/etc/nannyagent/config.yml\n{trust}"
                + $"nannyagent register --api-url {address} --as-member && systemctl restart nannyagent";
            return new(address, HasPackages: false, byHand, WgetLine: null, authority?.Fingerprint, warning);
        }

        var wget = authority is null ? "wget -qO-" : $"wget -qO- --no-check-certificate --pinnedpubkey={authority.KeyPin}";
        var pin = authority is null ? null : $" --authority {authority.Fingerprint}";

        // Behind a proxy that it does not trust, the server would write http:// into the script.
        var proxied = secure is null && server.Scheme == Uri.UriSchemeHttps && !ports.IsDirect(called) ? $" --server {address}" : null;
        var rest = $"{address}/install.sh | sh -s -- --key {releaseKey}{pin}{proxied}";
        return new(address, HasPackages: true, $"{curl} {rest}", $"{wget} {rest}", authority?.Fingerprint, warning);
    }

    private static string? Warning(Uri server, string address, string name, OwnCertificate? pinned)
    {
        if (server.IsLoopback)
        {
            return $"Other machines can't reach {address}. Replace it with a name or address that they can reach.";
        }

        if (server.Scheme == Uri.UriSchemeHttp)
        {
            return $"{address} is not encrypted. Anyone who can read or change the traffic can steal the host's token and run "
                + "scripts as root. Use HTTPS, except for a trial.";
        }

        if (pinned is not null && !pinned.Current().Names.Contains(name))
        {
            return $"The server's certificate is not for {name}, so hosts refuse it. "
                + $"Set NANNY_Tls__Names={name} and restart the server, or use the server's own IP address.";
        }

        return null;
    }
}
