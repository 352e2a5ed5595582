using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Tests;

/// <summary>What <c>./nanny</c> leaves on a machine when somebody stops it: nothing.</summary>
[NotQuick]
public sealed class InterruptionTests : IDisposable
{
    /// <summary>A mount, a lab with a container, and a service that left its session; then work without an end.</summary>
    private const string Work = """
        set -e
        mkdir "$TMPDIR/mounted"
        mount -t tmpfs -o size=1m mine "$TMPDIR/mounted"
        "$1" up --dir "$TMPDIR/lab" --hosts 1 --containers 1
        (setsid sh -c ': >"$TMPDIR/service"; exec tail -f "$TMPDIR/service"' >/dev/null &)
        until [ -e "$TMPDIR/service" ]; do sleep 0.1; done
        echo "all is there"
        sleep infinity
        """;

    private static readonly string Ci =
        $"{AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)]}/.ci";

    private readonly DataDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("INT", 130)] // Ctrl-C
    [InlineData("TERM", 143)]
    public async Task Servers_labs_containers_and_mounts_are_gone_after_an_interruption(string signal, int code)
    {
        LabUnderTest.NeedsContainers();
        var work = directory.PathOf("work");
        Directory.CreateDirectory(work);
        await using var run = new RunningProgram(
            ["env", "--chdir", Path.GetDirectoryName(Ci)!, $"{Ci}/guard.sh", work, "bash", "-c", Work, "bash", BuiltProgram.Of("Lab")],
            new Dictionary<string, string> { ["TMPDIR"] = work });
        await run.Line("all is there");
        Assert.Contains(Processes(work), one => one.StartsWith("[lxc monitor]", StringComparison.Ordinal));
        Assert.Contains(Processes(work), one => one.StartsWith("tail -f", StringComparison.Ordinal));

        await run.Signal(signal);
        Assert.Equal(code, await run.Exit());
        Assert.Empty(Processes(work));
        Assert.Empty(Mounts.Under(work));
        Assert.False(Directory.Exists(work));
    }

    [Fact]
    public async Task Who_stops_CI_stops_the_command_under_way_and_no_other_begins()
    {
        Directory.CreateDirectory(directory.PathOf(".ci"));
        File.Copy($"{Ci}/run", directory.PathOf(".ci/run"));
        await File.WriteAllTextAsync(
            directory.PathOf("nanny"),
            """
            #!/bin/sh
            trap 'echo "$1 is interrupted"; exit 143' TERM
            echo "$1 begins"
            while :; do sleep 0.1; done
            """,
            TestContext.Current.CancellationToken);
        File.SetUnixFileMode(directory.PathOf("nanny"), (UnixFileMode)0b111_101_101);
        await using var run = new RunningProgram([directory.PathOf(".ci/run")], new Dictionary<string, string>());
        await run.Line("lint begins");
        Assert.Equal(143, await run.Terminate());
        Assert.Equal(["lint begins", "lint is interrupted"], run.Lines);
    }

    /// <summary>The command lines and environments of all processes that have to do with a path.</summary>
    private static string[] Processes(string path) => [.. Directory.GetDirectories("/proc")
        .Where(process => int.TryParse(Path.GetFileName(process), out _))
        .Select(Described).Where(one => one.Contains(path, StringComparison.Ordinal))];

    private static string Described(string process)
    {
        try
        {
            return File.ReadAllText($"{process}/cmdline").Replace('\0', ' ') + File.ReadAllText($"{process}/environ").Replace('\0', ' ');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ""; // it has ended, or is not even root's to read
        }
    }
}
