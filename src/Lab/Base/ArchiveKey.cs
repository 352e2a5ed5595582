using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>Signs an apt archive with a new key, whose secret half is thrown away.</summary>
internal static class ArchiveKey
{
    /// <param name="archive">Each Release below it gets an InRelease.</param>
    /// <param name="keyrings">The files that get the public key.</param>
    public static void Sign(string archive, IEnumerable<string> keyrings)
    {
        var home = Directory.CreateTempSubdirectory("nanny-lab-gpg-").FullName;
        try
        {
            Gpg(home, "--quick-generate-key", "--passphrase", "", "Lab archive <lab@example.invalid>", "rsa2048", "sign", "never");
            foreach (var file in Directory.GetFiles(archive, "Release", SearchOption.AllDirectories))
            {
                Gpg(home, "--yes", "--digest-algo", "SHA256", "--clearsign", "--output", $"{Path.GetDirectoryName(file)}/InRelease", file);
            }

            foreach (var keyring in keyrings)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(keyring)!);
                Gpg(home, "--yes", "--output", keyring, "--export");
            }
        }
        finally
        {
            _ = Cli.Wrap(Programs.Find("gpgconf") ?? "/bin/true").WithArguments(["--homedir", home, "--kill", "all"])
                .WithValidation(CommandResultValidation.None).ExecuteAsync().Task.GetAwaiter().GetResult();
            Directory.Delete(home, recursive: true);
        }
    }

    private static void Gpg(string home, params string[] words)
    {
        var ended = Cli.Wrap(Programs.Need("gpg", "gpg gpg-agent")).WithArguments(["--batch", "--homedir", home, "--pinentry-mode", "loopback", .. words])
            .WithEnvironmentVariables(e => e.Set("LC_ALL", "C").Set("PATH", "/usr/bin:/bin"))
            .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync().Task.GetAwaiter().GetResult();
        if (ended.ExitCode is not 0) { throw new LabFailure($"gpg {words[0]} failed: {ended.StandardError.Trim()}"); }
    }
}
