using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>Debian as its installer begins: the essential packages, apt, an init for containers, and no source of packages.</summary>
internal sealed class DebianSystem(SystemCache cache, string? mirror)
{
    /// <summary>Those that can be had by name; others are mmdebstrap's to know.</summary>
    public static IReadOnlyList<string> Releases { get; } = ["bookworm", "trixie"];

    /// <summary>Where the finished system is; made first when it is not there.</summary>
    /// <param name="release">Its code name.</param>
    /// <param name="cancellationToken">Ends the making; what there is of it is removed by the next one.</param>
    public Task<string> Ready(string release, CancellationToken cancellationToken) =>
        cache.Ready($"debian-{release}", "2", building => Make(release, building, cancellationToken));

    /// <summary>The mirror this machine itself uses. It has all releases of today, whichever this machine is.</summary>
    public static string Mirror()
    {
        const string More = "/etc/apt/sources.list.d";
        var files = new[] { "/etc/apt/sources.list" }.Where(File.Exists)
            .Concat(Directory.Exists(More) ? Directory.GetFiles(More).Order(StringComparer.Ordinal) : [])
            .Select(f => (f, File.ReadAllText(f))).ToList();
        return Releases.Reverse().Select(release => AptMirror.Find(files, release)).FirstOrDefault(found => found is not null)
            ?? throw new LabFailure($"no source of Debian's {string.Join(" or ", Releases)} in /etc/apt: name a mirror with --mirror");
    }

    /// <summary>This machine's <c>Acquire::Check-Valid-Until</c>, which is off where its mirror is a snapshot.</summary>
    /// <remarks>Layers from Debian's testing release follow this setting, because that release's index expires after a week.</remarks>
    public static async Task<string> ReadExpirySetting()
    {
        var result = await Cli.Wrap(Programs.Need("apt-config", "apt"))
            .WithArguments(["shell", "check", "Acquire::Check-Valid-Until/b"]).ExecuteBufferedAsync();
        return result.StandardOutput.Trim() is "check='false'" ? "no" : "yes";
    }

    private async Task Make(string release, string building, CancellationToken cancellationToken)
    {
        var from = mirror ?? Mirror();
        var program = Programs.Need("mmdebstrap", "mmdebstrap");
        string[] command = [program, "--mode=root", "--format=directory", "--variant=minbase", "--include=tini", release, building, from];
        await cache.Run($"debian-{release}", command, cancellationToken);
        string[] remains = ["var/cache/apt/archives", "var/lib/apt/lists"];
        foreach (var folder in remains) { Directory.Delete($"{building}/{folder}", recursive: true); }
        foreach (var folder in remains) { Directory.CreateDirectory($"{building}/{folder}/partial"); }
        File.Delete($"{building}/etc/apt/sources.list");
        File.Delete($"{building}/var/lib/apt/extended_states"); // so that autoremove finds only what a test has put there
    }
}
