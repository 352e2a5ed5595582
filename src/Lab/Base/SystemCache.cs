using CliWrap;
using CliWrap.Buffered;
using CliWrap.Builders;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>Keeps the root file systems that labs and tests of this machine stand on: each is made once and never changed.</summary>
/// <param name="path">The cache's directory.</param>
/// <param name="say">Reports progress, a line each.</param>
internal sealed class SystemCache(string path, Action<string> say)
{
    /// <summary>The cache of all labs that name no other.</summary>
    public const string Usual = "/var/cache/nanny-lab";

    // The slowest to make is ZFS's kernel module.
    private static readonly TimeSpan LockTimeout = TimeSpan.FromHours(1);

    /// <summary>Where a finished system is; made first when it is not there.</summary>
    /// <param name="name">One is made at a time of a name.</param>
    /// <param name="recipe">Another recipe is another system.</param>
    /// <param name="make">Makes it in the directory it is given, which does not exist yet.</param>
    public async Task<string> Ready(string name, string recipe, Func<string, Task> make)
    {
        var finished = $"{path}/{name}-{recipe}";
        if (Directory.Exists(finished)) { return finished; }
        Directory.CreateDirectory(path);
        using var held = LockFile.Take($"{path}/{name}.lock", LockTimeout, () => say($"waiting for another nanny-lab that makes {name}"))
            ?? throw new LabFailure($"another nanny-lab has been making {name} in {path} for an hour");
        if (Directory.Exists(finished)) { return finished; }
        var building = $"{path}/{name}.building";
        RemoveUnfinished(name, building);
        say($"making {name} in {path} (once)");
        var began = Environment.TickCount64;
        await make(building);
        // Only now does it have its name: what a crash leaves is never taken for a system.
        Directory.Move(building, finished);
        say($"{name} is ready ({(Environment.TickCount64 - began) / 1000} s)");
        return finished;
    }

    /// <summary>Runs a program that makes a part of a system. It has mounts of its own, which end with it, however it ends.</summary>
    public async Task Run(string name, IReadOnlyList<string> command, CancellationToken cancellationToken)
    {
        // What a killed nanny-lab started goes on, and holds this lock as long as any of it runs.
        var unshare = Programs.Need("unshare", "util-linux");
        string[] words = [BuilderLock(name), unshare, "--mount", "--propagation", "private", "--", .. command];
        var result = await Cli.Wrap(Programs.Need("flock", "util-linux")).WithArguments(words).WithWorkingDirectory("/")
            .WithEnvironmentVariables(Variables).WithValidation(CommandResultValidation.None).ExecuteBufferedAsync(cancellationToken);
        if (result.ExitCode is 0) { return; }
        var tail = string.Join('\n', (result.StandardOutput + result.StandardError).TrimEnd().Split('\n').TakeLast(8));
        throw new LabFailure($"making {name} failed with {result.ExitCode}:\n{tail}");
    }

    /// <summary>The environment of all that is run to make a system.</summary>
    /// <remarks>
    /// Nothing is worth keeping of one that a power cut interrupts, so dpkg waits for no disk. This machine's temporary directory may be one that the
    /// system does not have.
    /// </remarks>
    public static void Variables(EnvironmentVariablesBuilder variables) => variables
        .Set("PATH", "/usr/sbin:/usr/bin:/sbin:/bin").Set("LC_ALL", "C").Set("HOME", "/root")
        .Set("DEBIAN_FRONTEND", "noninteractive").Set("DPKG_FORCE", "unsafe-io").Set("TMPDIR", null);

    private void RemoveUnfinished(string name, string building)
    {
        void Waiting() => say($"waiting for what a killed nanny-lab started to make {name}");
        using var ended = LockFile.Take(BuilderLock(name), LockTimeout, Waiting)
            ?? throw new LabFailure($"what a killed nanny-lab started to make {name} has not ended for an hour");
        if (!Directory.Exists(building)) { return; }
        say($"removing {building}, which was never finished");
        Mounts.Clear(building);
        Directory.Delete(building, recursive: true);
    }

    private string BuilderLock(string name) => $"{path}/{name}.builder.lock";
}
