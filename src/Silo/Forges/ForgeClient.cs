using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Forges;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Silo.Forges;

/// <summary>Reads helper scripts and asks forges. A request says nothing of the machines that have the application.</summary>
public sealed class ForgeClient(ForgeOptions options, TimeProvider clock)
{
    private const int MostScriptBytes = 1 << 20;
    private const int MostAnswerBytes = 16 << 20;
    private const int MostRedirects = 3;
    private const int TimeoutSeconds = 20;
    private const string NotFound = "forge-not-found";

    private static readonly TimeSpan UsualPause = TimeSpan.FromHours(1);

    /// <summary>Finds out what a helper script does.</summary>
    public async Task<ForgeReply> ReadScript(string address, CancellationToken stopping)
    {
        if (ForgeOptions.Address(HelperScript.RawAddress(address)) is not { } url || !IsScriptServer(url))
        {
            return new(Problem: "Its helper script is on a server that NannyOrleans does not read from. "
                + "If you trust that server, add it to the setting NANNY_Forges__ScriptServers.");
        }

        var text = await DownloadScript(url, stopping);
        if (text.Body.Refusal?.Code is NotFound && HelperScript.FindSuccessor(url.AbsoluteUri) is { } successor)
        {
            url = new(successor);
            text = await DownloadScript(url, stopping);
        }

        if (text.Body.IsRefused)
        {
            return text.AsFailure("Its helper script");
        }

        var script = new HelperScript(text.Body.Value, Path.GetFileNameWithoutExtension(url.AbsolutePath));
        if (!script.NeedsInstallation || HelperScript.InstallationOf(url.AbsoluteUri) is not { } ofInstallation)
        {
            return new() { Reading = script.Read(installation: null) };
        }

        var installation = await DownloadScript(new(ofInstallation), stopping);
        if (installation.Body.Refusal is { Code: not NotFound })
        {
            return installation.AsFailure("The script that has installed it");
        }

        return new() { Reading = script.Read(installation.Body.Value) };
    }

    /// <summary>Asks for the newest release of a repository.</summary>
    public async Task<ForgeReply> Ask(ForgeQuestion question, CancellationToken stopping)
    {
        if (question.IsOnScriptsOwnForge && !IsScriptServer(new(question.Repository)))
        {
            return new(Problem: $"Its helper script installs from {question.Repository}, which NannyOrleans does not query. "
                + "If you trust that server, add it to the setting NANNY_Forges__ScriptServers.");
        }

        var wantsLatest = !question.IsOfTags && !question.IncludesPrereleases;
        var answer = await Releases(question, wantsLatest, stopping);
        var isOfOtherProduct = question.TagPrefix is not null && answer.Body.Value is { } latest && !answer.IsOfGitLab
            && ReleaseLists.Newest(latest, question).IsRefused;
        if (wantsLatest && isOfOtherProduct)
        {
            answer = await Releases(question, onlyLatest: false, stopping);
        }

        if (answer.Body.IsRefused)
        {
            return answer.AsFailure($"The releases of {question.Repository}");
        }

        var newest = ReleaseLists.Newest(answer.Body.Value, question, answer.IsOfGitLab);
        return newest.IsRefused ? new(Problem: newest.Refusal.Message) : new(newest.Value);
    }

    private static bool IsSameServer(Uri one, Uri other) => one.Scheme == other.Scheme && one.Authority == other.Authority;

    private static Answer Failed(string message) => new(new Refusal("forge-failed", message));

    private static Answer Refused(HttpStatusCode status, string server, bool hasToken) => status switch
    {
        HttpStatusCode.NotFound => new(new Refusal(NotFound, $"{server} does not have it (404). It may be private, renamed or removed.")),
        HttpStatusCode.Unauthorized when hasToken => Failed($"{server} does not accept the token in NANNY_Forges__GitHubToken (401)."),
        HttpStatusCode.Forbidden or HttpStatusCode.TooManyRequests =>
            Failed($"{server} refuses more requests ({(int)status}). For GitHub, a token in NANNY_Forges__GitHubToken raises the limit."),
        _ => Failed($"{server} answers {(int)status}."),
    };

    // GitHub's rule: retry-after counts first. Without it, x-ratelimit-reset has the seconds since 1970 when no request is left.
    private DateTimeOffset? RetryAt(HttpResponseMessage answer)
    {
        if (answer.StatusCode is not (HttpStatusCode.Forbidden or HttpStatusCode.TooManyRequests))
        {
            return null;
        }

        var now = clock.GetUtcNow();
        if (answer.Headers.RetryAfter is { } after)
        {
            return after.Date ?? now + after.Delta;
        }

        var isUsedUp = Header("x-ratelimit-remaining") is "0";
        if (isUsedUp && uint.TryParse(Header("x-ratelimit-reset"), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
        {
            return DateTimeOffset.FromUnixTimeSeconds(seconds);
        }

        // A 403 alone may be about one repository.
        return isUsedUp || answer.StatusCode is HttpStatusCode.TooManyRequests ? now + UsualPause : null;

        string? Header(string name) => answer.Headers.TryGetValues(name, out var values) ? values.FirstOrDefault() : null;
    }

    private bool IsScriptServer(Uri address) => options.Servers().Any(server => IsSameServer(server!, address));

    private async Task<Answer> DownloadScript(Uri address, CancellationToken stopping)
    {
        var text = await Download(address, MostScriptBytes, token: null, IsScriptServer, stopping);
        if (text.Body.Value?.StartsWith("#!", StringComparison.Ordinal) is false)
        {
            return Failed($"{address.Authority} sends something that is not a script.");
        }

        return text;
    }

    private async Task<Answer> Releases(ForgeQuestion question, bool onlyLatest, CancellationToken stopping)
    {
        var repository = new Uri(question.Repository);
        var path = repository.AbsolutePath.Trim('/');
        var which = (question.IsOfTags, question.TagPrefix) switch
        {
            (false, _) => onlyLatest ? "releases/latest" : "releases?per_page=100&limit=100",
            (true, null) => "tags?per_page=1",
            (true, var prefix) => $"git/matching-refs/tags/{Uri.EscapeDataString(prefix)}",
        };
        if (repository.Host is ForgeQuestion.GitHub)
        {
            var ofGitHub = new Uri($"{options.GitHubUrl.TrimEnd('/')}/repos/{path}/{which}");
            return await Download(ofGitHub, MostAnswerBytes, options.GitHubToken, mayRedirectTo: null, stopping);
        }

        // Nothing in an address tells Forgejo and Gitea from a GitLab of one's own.
        if (repository.Host is not "gitlab.com")
        {
            var ofForgejo = new Uri(repository, $"/api/v1/repos/{path}/{which}");
            var answer = await Download(ofForgejo, MostAnswerBytes, token: null, mayRedirectTo: null, stopping);
            if (answer.Body.Refusal?.Code is not NotFound)
            {
                return answer;
            }
        }

        var ofGitLab = new Uri(repository, $"/api/v4/projects/{Uri.EscapeDataString(path)}/releases?per_page=100");
        return await Download(ofGitLab, MostAnswerBytes, token: null, mayRedirectTo: null, stopping) with { IsOfGitLab = true };
    }

    // A renamed repository answers with a redirect. One to another server is only followed where that server is allowed, too.
    private async Task<Answer> Download(
        Uri address, int mostBytes, string? token, Func<Uri, bool>? mayRedirectTo, CancellationToken stopping)
    {
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, AutomaticDecompression = DecompressionMethods.All };
        using var http = new HttpClient(handler) { MaxResponseContentBufferSize = mostBytes };
        http.DefaultRequestHeaders.UserAgent.ParseAdd("NannyOrleans");
        if (!string.IsNullOrEmpty(token))
        {
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(TimeoutSeconds), clock);
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        var url = address;
        try
        {
            for (var redirects = 0; redirects <= MostRedirects; redirects++)
            {
                using var answer = await http.GetAsync(url, wanted.Token);
                if (answer.StatusCode is HttpStatusCode.OK)
                {
                    return new(Encoding.UTF8.GetString(await answer.Content.ReadAsByteArrayAsync(wanted.Token)));
                }

                if (answer is not { StatusCode: >= HttpStatusCode.Ambiguous and < HttpStatusCode.BadRequest, Headers.Location: { } next })
                {
                    var refused = Refused(answer.StatusCode, address.Authority, hasToken: !string.IsNullOrEmpty(token));
                    return refused with { RetryAt = RetryAt(answer) };
                }

                if (!Uri.TryCreate(url, next, out url) || !(IsSameServer(url, address) || mayRedirectTo?.Invoke(url) is true))
                {
                    return Failed($"{address.Authority} redirects to another server.");
                }
            }

            return Failed($"{address.Authority} redirects more than {MostRedirects} times.");
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError is HttpRequestError.ConfigurationLimitExceeded)
        {
            return Failed($"{address.Authority} sends more than {mostBytes >> 20} MiB.");
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return Failed($"{address.Authority} did not answer within {TimeoutSeconds} seconds.");
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or InvalidDataException or InvalidOperationException)
        {
            return Failed(ConnectionProblem.Describe(failure, address.Host, address.Port));
        }
    }

    private sealed record Answer(Outcome<string> Body, DateTimeOffset? RetryAt = null)
    {
        public bool IsOfGitLab { get; init; }

        public ForgeReply AsFailure(string what) =>
            new(Problem: $"{what} could not be read: {Body.Refusal!.Message}") { RetryAt = RetryAt };
    }
}
