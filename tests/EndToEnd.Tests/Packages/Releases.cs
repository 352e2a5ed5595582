using System.Text.RegularExpressions;
using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>
/// Two releases of the programs that <c>./nanny test</c> has published, made by the manual's line and signed with one key.
/// </summary>
public sealed partial class Releases : IAsyncLifetime
{
    public const string Old = "0.1.0-1";
    public const string New = "0.1.0-2";

    private readonly DataDirectory directory = new();

    /// <summary>Where a machine has them: <c>/opt/releases/VERSION/repo</c>.</summary>
    public (string Here, string There) Shared => (directory.PathOf("all"), "/opt/releases");

    private static string Checkout =>
        AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)];

    private static bool ArePublished => Environment.GetEnvironmentVariable("NANNY_TEST_PROGRAMS") is not null;

    /// <summary>Skips a test of the packages unless it has real containers and the published programs.</summary>
    public static void Need()
    {
        Cluster.NeedContainers();
        Assert.SkipUnless(ArePublished, "The packages are built from the programs that ./nanny test publishes.");
    }

    public async ValueTask InitializeAsync()
    {
        foreach (var version in ArePublished && Cluster.Missing() is null ? [Old, New] : Array.Empty<string>())
        {
            var place = Directory.CreateDirectory($"{Shared.Here}/{version}").FullName;
            File.CreateSymbolicLink($"{place}/nanny", $"{Checkout}/nanny");
            File.CreateSymbolicLink($"{place}/release.key", directory.PathOf("release.key"));
            var ofManual = PackageLine().Match(await File.ReadAllTextAsync($"{Checkout}/docs/install.md")).Value;
            var line = $"NANNY_COMPRESSOR=none {ofManual} --version {version} --programs '{Checkout}/artifacts'";
            await Cli.Wrap("sh").WithArguments(["-c", line]).WithWorkingDirectory(place).ExecuteBufferedAsync();
        }
    }

    public ValueTask DisposeAsync()
    {
        directory.Dispose();
        return ValueTask.CompletedTask;
    }

    [GeneratedRegex("^[.]/nanny package [^#\n]*", RegexOptions.Multiline)]
    private static partial Regex PackageLine();
}
