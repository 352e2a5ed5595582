using System.Net;
using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Downloads one whole file, through the proxy of the usual variables. A request says nothing of what is installed.</summary>
internal sealed class FeedClient(FeedImports imports, TimeProvider clock)
{
    private const int MostRedirects = 5;

    /// <summary>Downloads and stores a feed that has changed. It throws for the server's own failures, and when stopped.</summary>
    public async Task<DownloadEnd> Download(FeedAddress address, Feed? stored, CancellationToken stopping)
    {
        var first = await DownloadFrom(address, stored, stopping);
        if (first.Problem is null || address.SecondUrl is not { } copy)
        {
            return first;
        }

        // It counts as a mirror: a copy that is no longer updated must turn old.
        var second = await DownloadFrom(address with { Url = copy, IsPublishers = false }, stored, stopping);
        if (second.Problem is null)
        {
            return second;
        }

        return Failed(address, $"{first.Problem} The second address has failed too: {second.Problem}");
    }

    private Task<DownloadEnd> DownloadFrom(FeedAddress address, Feed? stored, CancellationToken stopping) => imports.InTurn(
        async () =>
        {
            using var limit = new CancellationTokenSource(FeedDownloads.Longest, clock);
            using var wanted = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            try
            {
                return await Fetch(address, stored, wanted.Token);
            }
            catch (OperationCanceledException) when (limit.IsCancellationRequested)
            {
                return Failed(
                    address,
                    $"The download from {address.Url.Authority} has not ended within {FeedDownloads.Longest.TotalHours:F0} hours. "
                    + $"Name a nearer mirror in {address.Setting}, or import the file.");
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested && IsOfConnection(failure))
            {
                return Failed(address, Describe(failure, address.Url));
            }
        },
        stopping);

    private static bool IsOfConnection(Exception failure) =>
        failure is HttpRequestException or IOException or InvalidDataException or OperationCanceledException or SilentSenderException;

    private static string Describe(Exception failure, Uri url)
    {
        if (failure is SilentSenderException or HttpIOException or InvalidDataException)
        {
            return $"{url.Authority} has stopped sending before the end of the file, or has sent it damaged. The stored data stays.";
        }

        var problem = ConnectionProblem.Describe(failure, url.Host, url.Port);
        if (HttpClient.DefaultProxy.GetProxy(url) is { } proxy && !HttpClient.DefaultProxy.IsBypassed(url))
        {
            return $"{problem} The server connects through the proxy {proxy.Authority}, which may be the cause.";
        }

        return problem;
    }

    private static DownloadEnd Failed(FeedAddress address, string problem) => new(address.Feed) { Problem = problem };

    private static HttpRequestMessage Request(Uri url, DownloadMark? known)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url);
        request.Headers.UserAgent.ParseAdd("NannyOrleans");
        request.Headers.Accept.ParseAdd("*/*");
        request.Headers.IfModifiedSince = known?.LastModified;
        if (known?.ETag is { } tag)
        {
            request.Headers.IfNoneMatch.TryParseAdd(tag);
        }

        // A redirect does not take this header along.
        if (url.UserInfo.Length > 0)
        {
            var pair = url.UserInfo.Contains(':', StringComparison.Ordinal) ? url.UserInfo : $"{url.UserInfo}:";
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(pair))));
        }

        return request;
    }

    private static string Refused(HttpStatusCode status, FeedAddress address)
    {
        var answer = $"{address.Url.Authority} answers {(int)status}.";
        return status switch
        {
            HttpStatusCode.NotFound or HttpStatusCode.Gone => $"{answer} It does not have the file. Check {address.Setting}.",
            HttpStatusCode.Unauthorized => $"{answer} Write user and password into {address.Setting}, as in https://USER:PASSWORD@HOST/.",
            HttpStatusCode.Forbidden =>
                $"{answer} It, or a proxy, refuses this server. Name a mirror in {address.Setting}, or import the file.",
            HttpStatusCode.ProxyAuthenticationRequired => "The proxy asks for a password (407). Write user and password into its address.",
            HttpStatusCode.NotModified => $"{answer} That says that the file has not changed, but this server does not have it yet.",
            >= HttpStatusCode.Ambiguous and < HttpStatusCode.BadRequest =>
                $"{answer} It redirects too often, or from https to http. Write the file's own address into {address.Setting}.",
            HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError => $"{answer} It is busy or out of order.",
            _ => $"{answer} Check {address.Setting}.",
        };
    }

    private async Task<DownloadEnd> Fetch(FeedAddress address, Feed? stored, CancellationToken cancellation)
    {
        using var handler = new SocketsHttpHandler
        {
            MaxAutomaticRedirections = MostRedirects,
            AutomaticDecompression = DecompressionMethods.GZip,
            UseCookies = false,
        };
        using var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        var addressHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(WithoutSecrets(address.Url))));
        var known = stored?.Content?.Download is { } last && last.AddressHash == addressHash ? last : null;
        using var request = Request(address.Url, known);
        using var silence = new CancellationTokenSource(ArrivingFile.LongestSilence, clock);
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation);
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, wanted.Token);
        if (answer.StatusCode is HttpStatusCode.NotModified && known is { ETag: not null } or { LastModified: not null })
        {
            return new(address.Feed) { Unchanged = stored!.Generation };
        }

        if (answer.StatusCode is not HttpStatusCode.OK)
        {
            return Failed(address, Refused(answer.StatusCode, address)) with { IsNotFound = answer.StatusCode is HttpStatusCode.NotFound };
        }

        // A time in the future would have the server answer 304 until then.
        var modifiedAt = answer.Content.Headers.LastModified;
        var tag = answer.Headers.ETag?.ToString() is { Length: <= 200 } sent && Ascii.IsValid(sent) ? sent : null;
        var mark = new DownloadMark(addressHash, address.IsPublishers, tag, modifiedAt <= clock.GetUtcNow() ? modifiedAt : null);
        await using var body = await answer.Content.ReadAsStreamAsync(cancellation);
        var taken = await imports.Read(body, new() { ModifiedAt = modifiedAt, Download = mark }, address.Feed, cancellation);
        if (taken.IsRefused)
        {
            return Failed(address, $"The file from {address.Url.Authority} ({address.Setting}) was refused. {taken.Refusal.Message}");
        }

        return new(address.Feed);
    }

    private static string WithoutSecrets(Uri url) => url.GetComponents(UriComponents.HttpRequestUrl, UriFormat.UriEscaped);
}
