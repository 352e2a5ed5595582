using System.Diagnostics;

namespace NannyOrleans.Architecture.Tests;

/// <summary>The standard .NET tools work without <c>./nanny</c>.</summary>
[NotQuick]
public sealed class ToolingTests
{
    [Fact]
    public async Task A_long_test_skips_itself_without_a_filter()
    {
        var output = await RunDotnet(typeof(ToolingTests).Assembly.Location, "--filter-method", $"*{nameof(Only_releases_hide_paths)}");

        Assert.Contains("This is a long test.", output);
        Assert.Contains("skipped: 2", output);
    }

    // A debugger finds the source of a breakpoint by the path in the symbols.
    [Theory]
    [Long]
    [InlineData("Debug", false)]
    [InlineData("Release", true)]
    public async Task Only_releases_hide_paths(string configuration, bool isMapped)
    {
        var map = await RunDotnet("msbuild", "src/Domain", $"-p:Configuration={configuration}", "-getProperty:PathMap");

        Assert.Equal(isMapped ? $"{ProjectFile.Repository().TrimEnd('/')}/=./" : string.Empty, map.Trim());
    }

    private static async Task<string> RunDotnet(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true };
        start.WorkingDirectory = ProjectFile.Repository();
        start.Environment.Remove("NANNY_TEST_SIZE");
        using var process = Process.Start(start)!;
        return await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
    }
}
