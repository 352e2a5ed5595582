using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Bench.Unattended.World;

/// <summary>The signed archives of Debian and Proxmox. A release is Debian's own packages with a higher version.</summary>
internal sealed class Mirror(string directory)
{
    private static readonly Suite Stable = new("debian.example.invalid/debian", "trixie", "main", "Debian", "Debian");
    private static readonly Suite Updates = Stable with { Name = "trixie-updates" };
    private static readonly Suite Security =
        new("security.example.invalid/debian-security", "trixie-security", "main", "Debian", "Debian-Security");
    private static readonly Suite OldSecurity = Security with { Name = "bookworm-security" };
    private static readonly Suite Proxmox =
        new("download.proxmox.com/debian/pve", "trixie", "pve-no-subscription", "Proxmox", "Proxmox Debian Repository");

    private readonly List<Package> packages = [];

    /// <summary>The archives, by the names of their servers.</summary>
    public string Root => $"{directory}/mirror";

    /// <summary>A link to the archives that exists while the mirror is up.</summary>
    public string Served => $"{directory}/served";

    /// <summary>Where Debian's own files go before <see cref="Open"/>.</summary>
    public string DebianPool => Directory.CreateDirectory(Pool(Stable)).FullName;

    /// <summary>The same for the stand-ins of Proxmox's packages.</summary>
    public string ProxmoxPool => Directory.CreateDirectory(Pool(Proxmox)).FullName;

    private string Keys => $"{directory}/gpg";

    /// <summary>Makes the key, and publishes what is in the pools.</summary>
    public async Task Open()
    {
        Directory.CreateDirectory(Keys, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await Gpg("--quick-generate-key", "--passphrase", "", "Archive <archive@example.invalid>", "ed25519", "sign", "never");
        await Gpg("--output", $"{Root}/key.gpg", "--export");
        await Command.Run(Command.Script("kernel", ProxmoxPool, "0"));
        await ReadNewFiles(release: null);
        await WriteIndexes();
        SetUp(true);
    }

    public void SetUp(bool isUp)
    {
        File.Delete(Served);
        if (isUp)
        {
            File.CreateSymbolicLink(Served, Root);
        }
    }

    public async Task Publish(IEnumerable<Release> releases)
    {
        foreach (var release in releases)
        {
            var pool = Directory.CreateDirectory(Pool(SuiteOf(release))).FullName;
            var originals = packages.Where(package => package.Release is null && package.Source == release.Source);
            var kind = release.IsBad ? "bad" : "good";
            await Command.Run(release.Source is Release.Kernel
                ? Command.Script("kernel", pool, $"{release.Number}")
                : Command.Script("repack", [pool, $"{release.Number}", kind, .. originals.Select(one => one.File)]));
            await ReadNewFiles(release);
        }

        await WriteIndexes();
    }

    public async Task Withdraw(Release release)
    {
        foreach (var package in packages.Where(package => package.Release == release))
        {
            File.Delete(package.File);
        }

        packages.RemoveAll(package => package.Release == release);
        await WriteIndexes();
    }

    /// <summary>The version of its source package that a release has.</summary>
    public string VersionOf(Release release) => packages.First(package => package.Release == release).SourceVersion;

    /// <summary>The paths below <see cref="Root"/> of the packages that a release has replaced.</summary>
    public IEnumerable<string> FilesBefore(Release release) => packages
        .Where(package => package.Source == release.Source && (package.Release?.Number ?? 0) == release.Number - 1)
        .Select(package => Path.GetRelativePath(Root, package.File));

    /// <summary>Ends gpg's agent.</summary>
    public Task Close() => Command.Try(["gpgconf", "--homedir", Keys, "--kill", "all"]);

    private static Suite SuiteOf(Release release) => release switch
    {
        { Source: Release.Kernel or Release.Manager } => Proxmox,
        { IsSecurity: true } => Security,
        _ => Stable,
    };

    private string Pool(Suite suite) => $"{Root}/{suite.Path}/pool";

    private async Task ReadNewFiles(Release? release)
    {
        foreach (var suite in new[] { Stable, Security, Proxmox }.Where(suite => Directory.Exists(Pool(suite))))
        {
            foreach (var file in Directory.GetFiles(Pool(suite)).Except(packages.Select(package => package.File)).Order().ToList())
            {
                var content = await File.ReadAllBytesAsync(file);
                var control = await Command.Run("dpkg-deb", "--field", file);
                var entry = $"{control}Filename: pool/{Path.GetFileName(file)}\nSize: {content.Length}\nSHA256: {Sum(content)}\n\n";
                packages.Add(new(suite, file, entry, release));
            }
        }
    }

    private async Task WriteIndexes()
    {
        foreach (var suite in new[] { Stable, Updates, Security, OldSecurity, Proxmox })
        {
            var newest = packages.Where(package => package.Suite == suite).Reverse().DistinctBy(package => package.Name);
            var index = Encoding.UTF8.GetBytes(string.Concat(newest.Select(package => package.Entry)));
            var folder = $"{Root}/{suite.Path}/dists/{suite.Name}";
            var list = $"{suite.Component}/binary-amd64/Packages";
            Directory.CreateDirectory(Path.GetDirectoryName($"{folder}/{list}")!);
            await File.WriteAllBytesAsync($"{folder}/{list}", index);

            // The guests' clocks do not jump, so the date is this machine's.
            await File.WriteAllTextAsync($"{folder}/Release", string.Create(CultureInfo.InvariantCulture, $"""
                Origin: {suite.Origin}
                Label: {suite.Label}
                Suite: {suite.Name.Replace("trixie", "stable", StringComparison.Ordinal)}
                Codename: {suite.Name}
                Date: {DateTime.UtcNow:ddd, dd MMM yyyy HH:mm:ss} UTC
                Architectures: amd64
                Components: {suite.Component} contrib non-free-firmware
                SHA256:
                 {Sum(index)} {index.Length} {list}

                """));
            await Gpg("--yes", "--digest-algo", "SHA256", "--clearsign", "--output", $"{folder}/InRelease", $"{folder}/Release");
        }
    }

    private Task<string> Gpg(params string[] words) =>
        Command.Run(["gpg", "--batch", "--homedir", Keys, "--pinentry-mode", "loopback", .. words]);

    private static string Sum(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));

    private sealed record Suite(string Path, string Name, string Component, string Origin, string Label);

    private sealed record Package(Suite Suite, string File, string Entry, Release? Release)
    {
        public string Name => Field("Package")!;

        public string Source => Field("Source")?.Split(' ')[0] ?? Name;

        public string SourceVersion => Field("Source")?.Split('(', ')') is [_, var version, _] ? version : Field("Version")!;

        private string? Field(string name) =>
            Entry.Split('\n').FirstOrDefault(line => line.StartsWith($"{name}: ", StringComparison.Ordinal))?[(name.Length + 2)..];
    }
}
