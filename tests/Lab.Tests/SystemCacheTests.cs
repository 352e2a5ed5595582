using System.Diagnostics;
using CliWrap;
using NannyOrleans.Lab.Base;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Tests;

[NotQuick]
public sealed class SystemCacheTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("nanny-cache-").FullName;
    private readonly List<string> said = [];

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task Makes_a_system_once_and_leaves_nothing_half_made_under_its_name()
    {
        var made = 0;
        Task Make(string building)
        {
            Directory.CreateDirectory(building);
            return ++made is 1 ? throw new LabFailure("the mirror is away") : Task.CompletedTask;
        }

        var cache = new SystemCache(directory, said.Add);
        await Assert.ThrowsAsync<LabFailure>(() => cache.Ready("debian", "1", Make));
        Assert.False(Directory.Exists($"{directory}/debian-1"));
        Assert.Equal($"{directory}/debian-1", await cache.Ready("debian", "1", Make));
        Assert.Equal($"{directory}/debian-1", await cache.Ready("debian", "1", Make));
        Assert.Equal(2, made);
    }

    [Fact]
    public async Task Unmounts_what_a_killed_maker_left_mounted_and_deletes_nothing_through_it()
    {
        LabUnderTest.NeedsContainers();
        var (left, dear) = ($"{directory}/debian.building/proc", Directory.CreateDirectory($"{directory}/dear").FullName);
        await File.WriteAllTextAsync($"{dear}/file", "");
        Directory.CreateDirectory(left);
        using var mount = Process.Start("mount", ["--bind", dear, left]);
        await mount.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.NotEmpty(Mounts.Under(left));

        await new SystemCache(directory, said.Add).Ready("debian", "1", building =>
        {
            Assert.False(Directory.Exists(building));
            Directory.CreateDirectory(building);
            return Task.CompletedTask;
        });
        Assert.Empty(Mounts.Under(directory));
        Assert.True(File.Exists($"{dear}/file"));
    }

    [Fact]
    public void What_runs_in_a_system_does_not_look_for_this_machines_temporary_directory()
    {
        var variables = Cli.Wrap("/bin/true").WithEnvironmentVariables(SystemCache.Variables).EnvironmentVariables;
        Assert.True(variables.TryGetValue("TMPDIR", out var directory));
        Assert.Null(directory); // that is how one is taken away
    }

    [Fact]
    public async Task What_makes_a_system_has_mounts_of_its_own_and_its_last_lines_say_why_it_failed()
    {
        LabUnderTest.NeedsContainers();
        var cache = new SystemCache(directory, said.Add);
        Directory.CreateDirectory($"{directory}/mine");
        string[] command =
            ["/bin/sh", "-c", "mount -t tmpfs -o size=1m mine \"$1\" && echo no such suite >&2 && exit 3", "sh", $"{directory}/mine"];
        var failure = await Assert.ThrowsAsync<LabFailure>(() => cache.Run("debian", command, TestContext.Current.CancellationToken));
        Assert.Equal("making debian failed with 3:\nno such suite", failure.Message);
        Assert.Empty(Mounts.Under(directory));
    }
}
