using System.Net;
using System.Net.Http.Headers;
using System.Text;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Forges;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Silo.Forges;

/// <summary>Reads helper scripts and asks forges. A request says nothing of the machines that have the application.</summary>
internal sealed class ForgeClient(ForgeOptions options, TimeProvider clock)
{
    private const int MostScriptBytes = 1 << 20;
    private const int MostAnswerBytes = 16 << 20;
    private const int MostRedirects = 3;
    private const int TimeoutSeconds = 20;
    private const string NotFound = "forge-not-found";

    /// <summary>Finds out which releases a helper script follows.</summary>
    public async Task<ForgeReply> ReadScript(string address, CancellationToken stopping)
    {
        if (ForgeOptions.Address(address) is not { } url || !options.Servers().Any(server => IsSameServer(server!, url)))
        {
            return new(Problem: "Its helper script is on a server that NannyOrleans does not read from. "
                + "If you trust that server, add it to the setting NANNY_Forges__ScriptServers.");
        }

        var text = await Download(url, MostScriptBytes, token: null, stopping);
        if (text.IsRefused)
        {
            return new(Problem: $"Its helper script could not be read: {text.Refusal.Message}");
        }

        if (!text.Value.StartsWith("#!", StringComparison.Ordinal))
        {
            return new(Problem: $"Its helper script could not be read: {url.Authority} sends something that is not a script.");
        }

        return new(Parts: ScriptCalls.Read(text.Value, Path.GetFileNameWithoutExtension(url.AbsolutePath)));
    }

    /// <summary>Asks for the newest release of a repository.</summary>
    public async Task<ForgeReply> Ask(ForgeQuestion question, CancellationToken stopping)
    {
        var answer = await Releases(new(question.Repository), isListNeeded: question.TagPrefix is not null, stopping);
        if (answer.IsRefused)
        {
            return new(Problem: $"The releases of {question.Repository} could not be read: {answer.Refusal.Message}");
        }

        var newest = ReleaseLists.Newest(answer.Value, question);
        return newest.IsRefused ? new(Problem: newest.Refusal.Message) : new(newest.Value);
    }

    private static bool IsSameServer(Uri one, Uri other) => one.Scheme == other.Scheme && one.Authority == other.Authority;

    private static Refusal Failed(string message) => new("forge-failed", message);

    private static Refusal Refused(HttpStatusCode status, string server, bool hasToken) => status switch
    {
        HttpStatusCode.NotFound => new(NotFound, $"{server} does not have it (404). It may be private, renamed or removed."),
        HttpStatusCode.Unauthorized when hasToken => Failed($"{server} does not accept the token in NANNY_Forges__GitHubToken (401)."),
        HttpStatusCode.Forbidden or HttpStatusCode.TooManyRequests =>
            Failed($"{server} refuses more requests ({(int)status}). For GitHub, a token in NANNY_Forges__GitHubToken raises the limit."),
        _ => Failed($"{server} answers {(int)status}."),
    };

    private async Task<Outcome<string>> Releases(Uri repository, bool isListNeeded, CancellationToken stopping)
    {
        var path = repository.AbsolutePath.Trim('/');
        var which = isListNeeded ? "releases?per_page=50&limit=50" : "releases/latest";
        if (repository.Host is ForgeQuestion.GitHub)
        {
            var ofGitHub = new Uri($"{options.GitHubUrl.TrimEnd('/')}/repos/{path}/{which}");
            return await Download(ofGitHub, MostAnswerBytes, options.GitHubToken, stopping);
        }

        // Nothing in an address tells Forgejo and Gitea from a GitLab of one's own.
        if (repository.Host is not "gitlab.com")
        {
            var answer = await Download(new(repository, $"/api/v1/repos/{path}/{which}"), MostAnswerBytes, token: null, stopping);
            if (answer.Refusal?.Code is not NotFound)
            {
                return answer;
            }
        }

        var ofGitLab = new Uri(repository, $"/api/v4/projects/{Uri.EscapeDataString(path)}/releases?per_page=50");
        return await Download(ofGitLab, MostAnswerBytes, token: null, stopping);
    }

    // A renamed repository answers with a redirect. One to another server is not followed: that server was not allowed.
    private async Task<Outcome<string>> Download(Uri address, int mostBytes, string? token, CancellationToken stopping)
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
                    return Encoding.UTF8.GetString(await answer.Content.ReadAsByteArrayAsync(wanted.Token));
                }

                if (answer is not { StatusCode: >= HttpStatusCode.Ambiguous and < HttpStatusCode.BadRequest, Headers.Location: { } next })
                {
                    return Refused(answer.StatusCode, address.Authority, hasToken: !string.IsNullOrEmpty(token));
                }

                if (!Uri.TryCreate(url, next, out url) || !IsSameServer(url, address))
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
}
