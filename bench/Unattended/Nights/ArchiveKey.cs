using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A temporary key that signs the indexes of apt archives.</summary>
internal sealed class ArchiveKey(string keyFolder) : IAsyncDisposable
{
    public string PublicKeyFile => $"{keyFolder}/mirror.gpg";

    public async Task Create()
    {
        Directory.CreateDirectory(keyFolder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await RunGpg("--quick-generate-key", "--passphrase", "", "Archive <archive@example.invalid>", "ed25519", "sign", "never");
        await RunGpg("--output", PublicKeyFile, "--export");
    }

    public async Task WriteSuite(string archive, string suite, string label, IEnumerable<string> entries, string origin = "Debian")
    {
        var folder = $"{archive}/dists/{suite}";
        var index = Encoding.UTF8.GetBytes(string.Concat(entries.Select(entry => $"{entry}\n\n")));
        Directory.CreateDirectory($"{folder}/main/binary-amd64");
        await File.WriteAllBytesAsync($"{folder}/main/binary-amd64/Packages", index);
        await File.WriteAllTextAsync($"{folder}/Release", string.Create(CultureInfo.InvariantCulture, $"""
            Origin: {origin}
            Label: {label}
            Suite: {suite.Replace("trixie", "stable", StringComparison.Ordinal)}
            Codename: {suite}
            Date: {DateTime.UtcNow:ddd, dd MMM yyyy HH:mm:ss} UTC
            Architectures: amd64
            Components: main
            SHA256:
             {Convert.ToHexStringLower(SHA256.HashData(index))} {index.Length} main/binary-amd64/Packages

            """));
        await RunGpg("--digest-algo", "SHA256", "--clearsign", "--output", $"{folder}/InRelease", $"{folder}/Release");
    }

    public async ValueTask DisposeAsync() => await Command.Try(["gpgconf", "--homedir", keyFolder, "--kill", "all"]);

    private Task<string> RunGpg(params string[] words) =>
        Command.Run(["gpg", "--batch", "--homedir", keyFolder, "--pinentry-mode", "loopback", .. words]);
}
