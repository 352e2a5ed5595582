using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Web;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Readers;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Api.Freezes;

/// <summary>
/// Downloads the calendar at a freeze's address. A refusal names host and port alone: user, password, path and query may be secrets.
/// </summary>
internal static class CalendarAddress
{
    private const int MostBytes = 4 << 20;
    private const int MostRedirects = 5;
    private const int TimeoutSeconds = 10;

    // Microsoft 365 gives its calendars only to programs that name a browser.
    private const string UserAgent = "Mozilla/5.0 (X11; Linux x86_64) Chrome/139.0.0.0 NannyOrleans";
    private const string UseTheLink = "Use the link with which programs subscribe to the calendar. It is often called iCal or ICS.";
    private const string AddPassword = "Add user and password to the address: https://USER:PASSWORD@HOST/PATH.";

    /// <summary>Gives an address without user and password.</summary>
    public static Uri WithoutUser(Uri url) => new(url.GetComponents(UriComponents.HttpRequestUrl, UriFormat.UriEscaped));

    /// <summary>Fetches the address of an opened freeze, and gives the freeze with its calendar.</summary>
    public static async Task<Outcome<Freeze>> Fetch(Freeze freeze, TimeProvider clock)
    {
        // Without the password, a server may send only the public events.
        if (freeze.SealedUrl is not null)
        {
            return Unreadable("The stored password can't be decrypted with this server's audit.key. Give the freeze its address again.");
        }

        var fetched = freeze with { ReadAt = clock.GetUtcNow(), Problem = null };
        var text = await Download(freeze.Url!, clock);
        if (text.IsRefused)
        {
            return text.Refusal;
        }

        return CalendarFile.Read(fetched, text.Value, years: 2, clock);
    }

    private static async Task<Outcome<string>> Download(Uri address, TimeProvider clock)
    {
        // Without a propagator no trace records the address. Redirects are followed here, so that the password stays with its server.
        using var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.All,
            ActivityHeadersPropagator = null,
            Credentials = DigestCredentials(address),
        };
        using var http = new HttpClient(handler);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(TimeoutSeconds), clock);
        var url = WithoutUser(address);
        try
        {
            for (var redirects = 0; redirects <= MostRedirects; redirects++)
            {
                using var request = RequestFor(url, address);
                using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
                if (answer is { StatusCode: >= HttpStatusCode.Ambiguous and < HttpStatusCode.BadRequest, Headers.Location: { } location })
                {
                    var next = Redirected(url, location);
                    if (next.IsRefused)
                    {
                        return next.Refusal;
                    }

                    url = next.Value;
                    continue;
                }

                return await TextOf(answer, url, address, limit.Token);
            }

            return Unreadable($"{address.Authority} redirects more than {MostRedirects} times, as sign-in pages do. {UseTheLink}");
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException or UriFormatException)
        {
            var problem = ConnectionProblem.Describe(failure, url.Host, url.Port);
            if (limit.IsCancellationRequested)
            {
                problem = $"{url.Authority} did not answer within {TimeoutSeconds} seconds. "
                    + "Check the address and the port, and that no firewall drops the connection.";
            }

            return Unreadable(problem);
        }
    }

    private static HttpRequestMessage RequestFor(Uri url, Uri address)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url);
        request.Headers.UserAgent.ParseAdd(UserAgent);
        request.Headers.Accept.ParseAdd("text/calendar, */*;q=0.8");

        // It is sent unasked: some servers answer a request without it with 404 or a sign-in page.
        if (address.UserInfo is not "" && IsSameServer(url, address))
        {
            var pair = address.UserInfo.Contains(':', StringComparison.Ordinal) ? address.UserInfo : $"{address.UserInfo}:";
            var bytes = HttpUtility.UrlDecodeToBytes(pair.Replace("+", "%2B", StringComparison.Ordinal));
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(bytes));
        }

        return request;
    }

    // The cache gives them to this scheme, host and port alone.
    private static CredentialCache? DigestCredentials(Uri address)
    {
        if (address.UserInfo.Split(':', 2) is not [var user, var password])
        {
            return null;
        }

        var credential = new NetworkCredential(Uri.UnescapeDataString(user), Uri.UnescapeDataString(password));
        return new() { { new Uri(WithoutUser(address), "/"), "Digest", credential } };
    }

    private static bool IsSameServer(Uri url, Uri address)
    {
        var isSamePort = url.Scheme == address.Scheme && url.Port == address.Port;
        var isUpgrade = address is { Scheme: "http", IsDefaultPort: true } && url is { Scheme: "https", IsDefaultPort: true };
        return url.Host == address.Host && (isSamePort || isUpgrade);
    }

    private static Outcome<Uri> Redirected(Uri from, Uri location)
    {
        if (location is { IsAbsoluteUri: true, Scheme: "webcal" or "webcals" })
        {
            location = new UriBuilder(location) { Scheme = "https" }.Uri;
        }

        if (!Uri.TryCreate(from, location, out var next) || next.Scheme is not ("http" or "https"))
        {
            return Unreadable($"{from.Authority} redirects to something that is not a web address. {UseTheLink}");
        }

        if (from.Scheme is "https" && next.Scheme is "http")
        {
            return Unreadable(
                $"{from.Authority} redirects from HTTPS to HTTP ({next.Authority}), which is not encrypted. Give the final address.");
        }

        return WithoutUser(next);
    }

    private static async Task<Outcome<string>> TextOf(HttpResponseMessage answer, Uri url, Uri address, CancellationToken limit)
    {
        var server = url.Authority;
        if (answer.StatusCode is not (HttpStatusCode.OK or HttpStatusCode.NonAuthoritativeInformation))
        {
            return Unreadable($"{server} answers {(int)answer.StatusCode}. {CureOf(answer.StatusCode, url, address)}");
        }

        byte[]? bytes;
        try
        {
            bytes = await ReadBounded(await answer.Content.ReadAsStreamAsync(limit), limit);

            // A packed file, or one that a proxy has packed a second time.
            if (bytes is [0x1F, 0x8B, ..])
            {
                await using var unpacked = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
                bytes = await ReadBounded(unpacked, limit);
            }
        }
        catch (Exception failure) when (failure is InvalidDataException or InvalidOperationException)
        {
            return Unreadable($"{server} sends compressed data that can't be unpacked. Check the compression of that server or its proxy.");
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException && limit.IsCancellationRequested)
        {
            return Unreadable($"{server} did not send the whole calendar within {TimeoutSeconds} seconds. Try again, or upload the file.");
        }
        catch (IOException)
        {
            return Unreadable($"{server} closed the connection before the calendar's end. Try again, or look into that server's log.");
        }

        if (bytes is null)
        {
            return Unreadable($"{server} sends more than {MostBytes >> 20} MiB, unpacked. Keep a calendar for freezes alone.");
        }

        // The charset that a server names is often wrong, so the bytes decide.
        var text = SavedCalendar.Decode(bytes);
        if (NoCalendar(text.TrimStart(), answer.Content.Headers) is { } other)
        {
            return Unreadable($"{server} {other}");
        }

        return text;
    }

    // Null when there are too many.
    private static async Task<byte[]?> ReadBounded(Stream stream, CancellationToken limit)
    {
        var buffer = new byte[MostBytes + 1];
        var count = await stream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, limit);
        return count > MostBytes ? null : buffer[..count];
    }

    // Says what was sent in the place of a calendar; null for a text that may be one.
    private static string? NoCalendar(string text, HttpContentHeaders headers)
    {
        if (text is "")
        {
            return $"sends an empty answer. {UseTheLink}";
        }

        if (text.StartsWith('<'))
        {
            string[] signs = ["password", "sign in", "sign-in", "signin", "log in", "login"];
            if (signs.Any(sign => text.Contains(sign, StringComparison.OrdinalIgnoreCase)))
            {
                return "sends a sign-in page, not a calendar. Use the calendar's public or secret link, which needs no sign-in. "
                    + "If a proxy asks for the sign-in, let this address pass there.";
            }

            return $"sends a web page, not a calendar. {UseTheLink}";
        }

        if (text.Contains("BEGIN:VCALENDAR", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        if (headers.ContentEncoding.Any(encoding => encoding is not "identity"))
        {
            return "sends its answer with a compression that is not known. It must use gzip, deflate, br, zstd or none.";
        }

        return $"sends something that is not an .ics file. {UseTheLink}";
    }

    private static string CureOf(HttpStatusCode status, Uri url, Uri address) => status switch
    {
        HttpStatusCode.Unauthorized when address.UserInfo is "" => $"It asks for a sign-in. {AddPassword}",
        HttpStatusCode.Unauthorized when !IsSameServer(url, address) =>
            $"{address.Authority} redirects there, and a password is not sent on. Give the final address, with user and password.",
        HttpStatusCode.Unauthorized => "It does not accept the user and password. Check them. With two-factor authentication, use an app password.",
        HttpStatusCode.Forbidden => "It does not allow the access. Share the calendar with this user, or use its public or secret link.",
        HttpStatusCode.NotFound or HttpStatusCode.Gone =>
            "There is no calendar at this address, or it is not shared any more. Copy its link again.",
        HttpStatusCode.ProxyAuthenticationRequired =>
            "The proxy asks for a sign-in. Add user and password to HTTPS_PROXY and HTTP_PROXY on the NannyOrleans server.",
        HttpStatusCode.TooManyRequests => "It gets too many requests. Try again later, or raise the limit there.",
        HttpStatusCode.BadRequest when url.Scheme is "http" => $"If this port expects TLS, begin the address with https://. {UseTheLink}",
        >= HttpStatusCode.InternalServerError => "The fault is in that server. Try again later, or look into its log.",
        _ => $"It sends no calendar. {UseTheLink}",
    };

    private static Refusal Unreadable(string message) => new("unreadable-calendar", message);
}
