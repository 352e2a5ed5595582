using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Scripts.Tests;

/// <summary>A Debian 12 with a mirror that has a made-up Debian 13. apt really downloads from its <c>copy:</c> address.</summary>
internal sealed class ReleaseMachine(DebianMachine machine) : IAsyncDisposable
{
    public const string Sources = "deb [trusted=yes] copy:/srv/debian bookworm main\n";

    public const string Download = "/var/cache/nannyorleans/release";

    private static readonly string Architecture = RuntimeInformation.OSArchitecture is System.Runtime.InteropServices.Architecture.Arm64
        ? "arm64"
        : "amd64";

    /// <summary>The script under test, as it would be sent.</summary>
    public static string Script { get; } = CatalogueScript.Of("release");

    /// <summary>The system itself.</summary>
    public DebianMachine Debian => machine;

    /// <summary>Starts one with some packages installed. Debian 13 has its base-files, and <paramref name="next"/>.</summary>
    public static async Task<ReleaseMachine> Start(Package[] installed, Package[] next)
    {
        var started = new ReleaseMachine(await DebianMachine.Start(release: "bookworm"));
        started.Debian.Write("/etc/apt/sources.list", Sources);

        // The made-up base-files has no files, and dpkg would remove those of the real one.
        started.Debian.Write("/var/lib/dpkg/info/base-files.list", "");
        if (installed is not [])
        {
            await started.Debian.Install(installed);
        }

        await started.Publish("debian", "Debian", "bookworm");
        await started.Publish("debian", "Debian", "trixie", [BaseFiles(13, "trixie"), .. next]);
        return started;
    }

    /// <summary>The package that makes a system call itself a release.</summary>
    public static Package BaseFiles(int number, string name) => new("base-files", $"{number}.9")
    {
        Fields = "Essential: yes",
        PostInstall = $"printf 'ID=debian\\nVERSION_ID={number}\\nVERSION_CODENAME={name}\\n' >/usr/lib/os-release",
    };

    /// <summary>Writes one suite of the repository at <c>/srv/NAME</c>.</summary>
    public async Task Publish(string name, string origin, string suite, params Package[] packages)
    {
        var index = new StringBuilder();
        foreach (var package in packages)
        {
            var file = await package.Build(machine.Outside($"/srv/{name}/pool"));
            var bytes = await File.ReadAllBytesAsync(file);
            index.Append(package.Control).Append(package.IndexFields)
                .Append("Filename: pool/").Append(Path.GetFileName(file))
                .Append("\nSize: ").Append(bytes.Length)
                .Append("\nSHA256: ").Append(Convert.ToHexStringLower(SHA256.HashData(bytes))).Append("\n\n");
        }

        var list = $"main/binary-{Architecture}/Packages";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(index.ToString())));
        machine.Write($"/srv/{name}/dists/{suite}/{list}", index.ToString());
        machine.Write(
            $"/srv/{name}/dists/{suite}/Release",
            $"Origin: {origin}\nCodename: {suite}\nDate: Thu, 01 Jan 1970 00:00:00 UTC\nSHA256:\n {hash} {index.Length} {list}\n");
    }

    /// <summary>Runs the script. Words of the form <c>NANNY_NAME=VALUE</c> are its environment, the others its arguments.</summary>
    public async Task<PatchRun> Run(params string[] words)
    {
        await using var command = Begin(words);
        return PatchRun.Of(await command.End(), "release");
    }

    /// <summary>As <see cref="Run"/>, without waiting. Its process id, and group, is in <c>/run/patch.pid</c>.</summary>
    public Command Begin(params string[] words)
    {
        var variables = words.Where(word => word.StartsWith("NANNY_", StringComparison.Ordinal)).ToArray();
        var exports = string.Concat(variables.Select(variable => $"export {variable}\n"));
        return machine.StartScript(exports + Script, [.. words.Except(variables)]);
    }

    /// <summary>The names and contents of all files that a plan must leave alone.</summary>
    public Task<string> State() => machine.Succeed(
        "find /etc/apt /var/lib/apt /var/lib/dpkg/status /var/cache /var/log /tmp -type f -exec cksum {} + | sort; ls /tmp");

    public ValueTask DisposeAsync() => machine.DisposeAsync();
}
