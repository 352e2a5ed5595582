using System.Text.RegularExpressions;
using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>
/// Two releases of the programs that <c>./nanny test</c> has published, made by the README's line and signed with one key.
/// </summary>
public sealed partial class Releases : IAsyncLifetime
{
    public const string Old = "0.1.0-1";
    public const string New = "0.1.0-2";

    private readonly DataDirectory directory = new();

    /// <summary>The README's lines of installing.</summary>
    public static string[] Lines { get; } = Block().Match(File.ReadAllText($"{Checkout}/README.md")).Groups[1].Value.Split('\n');

    /// <summary>Where a machine has them: <c>/opt/releases/VERSION/repo</c>.</summary>
    public (string Here, string There) Shared => (directory.PathOf("all"), "/opt/releases");

    private static string Checkout =>
        AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)];

    public async ValueTask InitializeAsync()
    {
        foreach (var version in Cluster.Missing() is null ? [Old, New] : Array.Empty<string>())
        {
            var place = Directory.CreateDirectory($"{Shared.Here}/{version}").FullName;
            File.CreateSymbolicLink($"{place}/nanny", $"{Checkout}/nanny");
            File.CreateSymbolicLink($"{place}/release.key", directory.PathOf("release.key"));
            var line = $"NANNY_COMPRESSOR=none {Lines[0].Split('#')[0]} --version {version} --programs '{Checkout}/artifacts'";
            await Cli.Wrap("sh").WithArguments(["-c", line]).WithWorkingDirectory(place).ExecuteBufferedAsync();
        }
    }

    public ValueTask DisposeAsync()
    {
        directory.Dispose();
        return ValueTask.CompletedTask;
    }

    [GeneratedRegex("## Install it.*?```sh\n(.*?)\n```", RegexOptions.Singleline)]
    private static partial Regex Block();
}
