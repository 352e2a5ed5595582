using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Silo.Forges;

/// <summary>Where the server reads the newest versions of applications. Section <c>Forges</c>.</summary>
public sealed class ForgeOptions
{
    /// <summary>GitHub's API, or a proxy for it.</summary>
    public string GitHubUrl { get; set; } = "https://api.github.com";

    /// <summary>
    /// A GitHub token without any permission, for the newest versions of applications. Without it the server asks about 30 repositories an
    /// hour at most.
    /// </summary>
    [Setting(SettingForm.Token)]
    public string? GitHubToken { get; set; }

    /// <summary>
    /// The servers from which the server reads helper scripts, separated by commas. It never runs them. Apart from these, it only
    /// queries GitHub, GitLab.com and Codeberg for the releases that a script names.
    /// </summary>
    public string ScriptServers { get; set; } = "https://raw.githubusercontent.com";

    /// <summary>Reads and checks the section.</summary>
    /// <exception cref="CannotStartException">A value is wrong.</exception>
    public static ForgeOptions Read(IConfiguration configuration)
    {
        var options = Section.Read<ForgeOptions>(configuration, "Forges");
        var usual = new ForgeOptions();
        NeedAddress(nameof(GitHubUrl), options.GitHubUrl, usual.GitHubUrl);
        if (options.Servers().Contains(null))
        {
            throw Section.Wrong("Forges:ScriptServers", "It must be addresses with commas between them, such as https://git.example.org.");
        }

        return options;
    }

    /// <summary>Reads an http or https address without user and password; null for any other text.</summary>
    internal static Uri? Address(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var address) && address is { Scheme: "http" or "https", UserInfo: "" } ? address : null;

    internal IEnumerable<Uri?> Servers() => ScriptServers.Split([',', ';', ' '], StringSplitOptions.RemoveEmptyEntries).Select(Address);

    private static void NeedAddress(string name, string value, string example)
    {
        if (Address(value) is null)
        {
            throw Section.Wrong($"Forges:{name}", $"It must be a whole address, such as {example}.");
        }
    }
}
