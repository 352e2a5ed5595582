using System.Formats.Tar;
using System.Text;

[assembly: AssemblyFixture(typeof(NannyOrleans.Scripts.Tests.ChosenAwk))]

namespace NannyOrleans.Scripts.Tests;

/// <summary>
/// Makes all tests use the awk that <c>NANNY_TEST_AWK</c> names: <c>gawk</c>, <c>mawk</c> or <c>busybox</c>. Without that variable,
/// each test system uses the awk of the distribution that it stands for.
/// </summary>
public sealed class ChosenAwk : IAsyncLifetime
{
    /// <summary>Unpacks the result of <see cref="Pack"/> from standard input into the first directory of a test system's PATH.</summary>
    internal const string InstallCommand = "tar -x -C /usr/local/sbin && test $(command -v awk) = /usr/local/sbin/awk";

    internal static string? Name { get; } = Environment.GetEnvironmentVariable("NANNY_TEST_AWK");

    // Some tests run their scripts directly on this machine.
    public async ValueTask InitializeAsync()
    {
        if (Name is not null)
        {
            Environment.SetEnvironmentVariable("PATH", $"{await FindDirectory(Name)}:{Environment.GetEnvironmentVariable("PATH")}");
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Returns an awk with its libraries as a tar archive, in the encoding of a <see cref="Command"/>'s input.</summary>
    internal static async Task<string> Pack(string name)
    {
        using var archive = new MemoryStream();
        await TarFile.CreateFromDirectoryAsync(await FindDirectory(name), archive, includeBaseDirectory: false);
        return Encoding.Latin1.GetString(archive.ToArray());
    }

    private static async Task<string> FindDirectory(string name)
    {
        var directory = Path.Combine(await DebianBase.Path("awks"), name);
        Assert.True(File.Exists($"{directory}/awk"), $"NANNY_TEST_AWK must be gawk, mawk or busybox, not '{name}'.");
        return directory;
    }
}
