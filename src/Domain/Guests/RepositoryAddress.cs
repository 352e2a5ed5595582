using System.Diagnostics.CodeAnalysis;

namespace NannyOrleans.Domain.Guests;

/// <summary>
/// A repository on a forge, such as GitHub, Codeberg, Forgejo or GitLab. It is written as <c>https://HOST/OWNER/NAME</c>.
/// </summary>
/// <param name="Host">The forge's name in lower case, with its port unless that is 443.</param>
/// <param name="Owner">The user or organization; on GitLab also a group with its subgroups, joined by slashes.</param>
/// <param name="Name">The repository's name, without <c>.git</c>.</param>
public sealed record RepositoryAddress(string Host, string Owner, string Name)
{
    /// <summary>The forge that is meant where none is named.</summary>
    public const string GitHub = "github.com";

    /// <summary>The most characters of what is pasted.</summary>
    public const int MaxLength = 500;

    private const string Forms = "Write OWNER/NAME for GitHub, or the whole address, such as https://codeberg.org/forgejo/forgejo.";

    // Pages of a repository on GitHub and Forgejo, and on GitLab in its older addresses.
    private static readonly string[] Pages =
    [
        "releases", "tags", "tree", "blob", "src", "raw", "wiki", "issues", "pulls", "commit", "commits", "archive", "actions", "branches",
        "releases.atom", "releases.rss", "tags.atom",
    ];

    /// <summary>Reads an address; false when it is none.</summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out RepositoryAddress? address)
    {
        address = Read(text).Address;
        return address is not null;
    }

    /// <summary>Reads a repository as people paste it, or says what is wrong with it. The cure never repeats the text.</summary>
    public static (RepositoryAddress? Address, string? Cure) Read(string? text)
    {
        var typed = text?.Trim().Trim('<', '>') ?? string.Empty;
        if (typed.Length is 0 or > MaxLength || typed.Any(letter => char.IsWhiteSpace(letter) || char.IsControl(letter) || letter is '\\'))
        {
            return (null, $"This is not a repository. {Forms}");
        }

        if (!Uri.TryCreate(WithScheme(typed), UriKind.Absolute, out var uri) || uri.Scheme is not ("https" or "http" or "ssh" or "git"))
        {
            return (null, $"This is not a repository. {Forms}");
        }

        var isWeb = uri.Scheme is "https" or "http";
        if (isWeb && uri.UserInfo.Length > 0)
        {
            return (null, "Leave out the user name and password. Only public repositories are asked for their releases.");
        }

        if (uri is { Scheme: "http", IsDefaultPort: false })
        {
            return (null, "A forge is only asked over HTTPS. Write the address that begins with https://.");
        }

        var host = uri.HostNameType is UriHostNameType.IPv6 ? uri.Host : uri.IdnHost.TrimEnd('.');
        string[] parts = [.. uri.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries).TakeWhile(part => part is not "-")];
        if (host is "api.github.com" && parts is ["repos", .. var ofApi])
        {
            (host, parts) = (GitHub, ofApi);
        }

        if (host is "www.github.com" or "www.gitlab.com" or "www.codeberg.org")
        {
            host = host["www.".Length..];
        }

        parts = OfRepository(host, parts);
        if (parts is [.. var owner, var last] && last.EndsWith(".git", StringComparison.Ordinal))
        {
            parts = [.. owner, last[..^".git".Length]];
        }

        if (parts.Length < 2 || !parts.All(IsPart))
        {
            return (null, $"It must name an owner and a repository. {Forms}");
        }

        var port = isWeb && !uri.IsDefaultPort ? FormattableString.Invariant($":{uri.Port}") : string.Empty;
        return (new(host + port, string.Join('/', parts[..^1]), parts[^1]), null);
    }

    /// <inheritdoc/>
    public override string ToString() => $"https://{Host}/{Owner}/{Name}";

    private static string WithScheme(string typed)
    {
        if (typed.Contains("://", StringComparison.Ordinal))
        {
            return typed;
        }

        // As git writes it for SSH: git@github.com:owner/name.git
        if (typed.StartsWith("git@", StringComparison.Ordinal) && typed.Split(':', 2) is [var login, var path])
        {
            return $"ssh://{login}/{path}";
        }

        // No owner on GitHub has a dot in its name.
        var first = typed.Split('/')[0];
        return first.AsSpan().ContainsAny('.', ':', '@') ? $"https://{typed}" : $"https://{GitHub}/{typed}";
    }

    // Only GitLab has subgroups, and on a server of one's own nothing says which forge it is.
    private static string[] OfRepository(string host, string[] parts)
    {
        if (host is GitHub or "codeberg.org")
        {
            return [.. parts.Take(2)];
        }

        return [.. parts.TakeWhile((part, at) => at < 2 || !Pages.Contains(part))];
    }

    private static bool IsPart(string part) => part is { Length: > 0 and <= 100 } and not ("." or "..")
        && part.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-');
}
