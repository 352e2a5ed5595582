using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Guests;

/// <summary>Finds the page that describes the versions of an image or application.</summary>
public static partial class ReleaseNotes
{
    /// <summary>Returns its address; null if it has none. A guest may report any image, so only known registries count.</summary>
    /// <param name="repository">The repository of an application; null for an image.</param>
    /// <param name="image">An image, such as <c>ghcr.io/immich-app/immich-server:release</c>.</param>
    public static string? FindAddress(string? repository, string? image)
    {
        if (repository is not null)
        {
            return $"{repository}/releases";
        }

        if (Reference().Match(image ?? string.Empty) is not { Success: true } reference)
        {
            return null;
        }

        var path = reference.Groups["path"].Value;
        var name = path.Split('/')[^1];
        return reference.Groups["registry"].Value switch
        {
            "" or "docker.io" when path == name || path == $"library/{name}" => $"https://hub.docker.com/_/{name}",
            "" or "docker.io" => $"https://hub.docker.com/r/{path}",
            "ghcr.io" or "lscr.io" when path.StartsWith("linuxserver/", StringComparison.Ordinal) =>
                $"https://github.com/linuxserver/docker-{name}/releases",
            "ghcr.io" => $"https://ghcr.io/{path}", // redirects to the package's page on GitHub
            "quay.io" => $"https://quay.io/repository/{path}",
            _ => null,
        };
    }

    [GeneratedRegex(
        @"\A((?<registry>[a-z0-9-]+[.:][a-z0-9.:-]+|localhost)/)?(?<path>[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*)*)(:[\w.-]+)?(@\S+)?\z",
        RegexOptions.NonBacktracking)]
    private static partial Regex Reference();
}
