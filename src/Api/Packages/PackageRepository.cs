using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Settings;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Packages;

/// <summary>The signed apt repository that hosts take their agents from. Anybody may read it; this server can't sign for it.</summary>
internal sealed partial class PackageRepository(string directory)
{
    /// <setting name="NANNY_Packages__Directory" default="the agents in the server's package">
    /// A signed repository to offer at <c>/packages</c>.
    /// </setting>
    private const string Setting = "Packages:Directory";

    /// <summary>The SHA-256 of the release's public key; null when there is no repository.</summary>
    public string? Fingerprint { get; } = Path.Combine(directory, "key.gpg") is var key && File.Exists(key)
        ? Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(key)))
        : null;

    /// <summary>The one that is configured, or else the one that came with the server's package.</summary>
    /// <exception cref="CannotStartException">The configured directory is no repository.</exception>
    public static PackageRepository Read(IConfiguration configuration)
    {
        var named = Section.Text(configuration, Setting, SettingForm.Name) is { Length: > 0 } path ? Path.GetFullPath(path) : null;
        var repository = new PackageRepository(named ?? Path.Combine(AppContext.BaseDirectory, "packages"));
        return named is not null && repository.Fingerprint is null
            ? throw Section.Wrong(Setting, $"{named} has no key.gpg. Name a directory that ./nanny package --sign has made.")
            : repository;
    }

    /// <summary>Serves the repository and the script that installs from it.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/install.sh", (HttpRequest request) => Installer(request)).AllowAnonymous().ExcludeFromDescription();
        routes.MapGet("/packages/{name}", (string name) => Download(name)).AllowAnonymous().ExcludeFromDescription();
    }

    // By name: a secret key that somebody left in the directory stays there.
    private IResult Download(string name) => Published().IsMatch(name) && Path.Combine(directory, name) is var path && File.Exists(path)
        ? TypedResults.PhysicalFile(path, "application/octet-stream", enableRangeProcessing: true)
        : TypedResults.Problem(Problems.NotFound("package file", name));

    private ContentHttpResult Installer(HttpRequest request)
    {
        if (Fingerprint is null)
        {
            return TypedResults.Text("echo 'This server has no packages. Make it with: ./nanny package --sign KEY' >&2; exit 1\n");
        }

        // The address is the caller's text and goes into a script for root. Without one the script asks for --server.
        var address = Address().Match($"{request.Scheme}://{request.Host.Value}").Value;
        return TypedResults.Text(File.ReadAllText(Path.Combine(directory, "install.sh"))
            .Replace("\nserver=''", $"\nserver='{address}'", StringComparison.Ordinal)
            .Replace("\nversion=''", $"\nversion='{ServerViews.PackageVersion}'", StringComparison.Ordinal));
    }

    [GeneratedRegex(@"^(InRelease|Packages|key\.gpg|nanny[a-z]+_[0-9a-z.~-]+_[a-z0-9]+\.deb)\z")]
    private static partial Regex Published();

    [GeneratedRegex(@"^https?://[A-Za-z0-9._:\[\]-]+\z")]
    private static partial Regex Address();
}
