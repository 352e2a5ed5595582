using System.Text.Json.Nodes;

namespace NannyOrleans.Deploy.Tests;

/// <summary><c>./nanny release</c> and <c>serve</c> in a small clone with stand-ins for the builds: see <c>release-clone.sh</c>.</summary>
public sealed class PublishingTests : IDisposable
{
    private const string Release = "./nanny release v1.2.3 --keys ../keys --address https://files.example.com/repo/";
    private const string Retag = "git commit -qam Change && git tag -f v1.2.3";

    private readonly DataDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_release_has_signed_packages_the_notes_what_is_inside_and_signed_checksums_of_it_all()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "The image needs root.");
        await MakeClone();
        await Succeed($"echo mine >src/Scripts/signatures.json && {Release}");

        const string There = "cd artifacts/v1.2.3 &&";
        Assert.Equal(
            "InRelease NOTES.md Packages SHA256SUMS SHA256SUMS.asc install.sh key.gpg nannyagent_amd64.deb nannyagent_arm64.deb "
            + "nannyctl_amd64.deb nannyctl_arm64.deb nannyorleans_amd64.deb nannyorleans_arm64.deb nannyorleans_image.tar "
            + "nannyorleans_sbom.cdx.json setup.sh",
            await Succeed($"{There} LC_ALL=C ls | sed -E 's/_1.2.3-[0-9]+//' | xargs"));
        await Succeed($"{There} gpgv --keyring ./key.gpg SHA256SUMS.asc SHA256SUMS && gpgv --keyring ./key.gpg InRelease");
        Assert.Equal("14", await Succeed($"{There} sha256sum --check SHA256SUMS | wc -l"));
        Assert.Equal("repository='https://files.example.com/repo'", await Succeed($"{There} grep ^repository= setup.sh"));
        var fingerprint = await Succeed($"{There} sha256sum key.gpg | cut -c -64");
        var checksum = await Succeed($"{There} sha256sum setup.sh | cut -c -64");
        Assert.EndsWith(
            $"curl -fsSL https://files.example.com/repo/setup.sh -o nanny-setup.sh && echo '{checksum}  nanny-setup.sh' | sha256sum -c "
            + $"&& bash nanny-setup.sh --key {fingerprint}"
            + "\n```\n\n### Updates\n\n- One line in two (docs/two.md).\n- Another.",
            await Succeed($"{There} cat NOTES.md"));

        // The server has the scripts' signatures, and the clone is as it was.
        Assert.Equal(
            await Succeed("openssl pkey -in ../keys/scripts.key -pubout -outform DER | base64 -w0"),
            await Succeed($"{There} dpkg-deb --fsys-tarfile nannyorleans_*_arm64.deb | tar -xO --wildcards '*/sig*.json' | jq -r .key"));
        Assert.Equal("mine", await Succeed("cat src/Scripts/signatures.json && git status --porcelain"));

        var sbom = JsonNode.Parse(await Succeed($"{There} cat *_sbom.cdx.json"))!;
        string[] agents =
        [
            "pkg:nuget/For.Agent@1.0.0",
            "pkg:nuget/Microsoft.NETCore.App.Runtime.NativeAOT.linux-arm64@10.0.1",
            "pkg:nuget/Microsoft.NETCore.App.Runtime.NativeAOT.linux-x64@10.0.1",
        ];
        string[] server =
        [
            .. agents, "Data of endoflife.date", "Inter, a font", "pkg:nuget/For.Server@1.0.0",
            "pkg:nuget/Microsoft.AspNetCore.App.Internal.Assets@10.0.1", "pkg:nuget/Microsoft.NETCore.App.Runtime.linux-x64@10.0.1",
        ];
        string[] debian =
        [
            "pkg:deb/debian/libstdc%2B%2B6@12.2.0-14%2Bdeb12u1?arch=amd64&distro=debian-13",
            "pkg:deb/debian/zlib1g@1%3A1.2.13?arch=amd64&distro=debian-13",
        ];
        Assert.Equal(agents[..2], Inside(sbom, "nannyagent", "arm64.deb"));
        Assert.Equal(
            ["pkg:nuget/For.Ctl@1.0.0", "pkg:nuget/Microsoft.NETCore.App.Runtime.linux-arm64@10.0.1"],
            Inside(sbom, "nannyctl", "arm64.deb"));
        Assert.Equal(server.Order(StringComparer.Ordinal), Inside(sbom, "nannyorleans", "amd64.deb"));
        Assert.Equal(server.Concat(debian).Order(StringComparer.Ordinal), Inside(sbom, "nannyorleans", "image.tar"));
        const string Sums = """jq -r '.components[] | select(.hashes) | .hashes[0].content + "  " + .name' *.json""";
        Assert.Equal("7", await Succeed($"{There} {Sums} | sha256sum --check | wc -l"));
    }

    [Theory]
    [InlineData($"sed -i s/1.2.3/1.2.4/ Directory.Build.props && {Retag}", "Use the tag v1.2.4")]
    [InlineData("git commit -q --allow-empty -m Later", "This commit does not have the tag v1.2.3")]
    [InlineData("touch src/New.cs", "Commit or remove them")]
    [InlineData($"sed -i s/2026-01-31/unreleased/ CHANGELOG.md && {Retag}", "CHANGELOG.md has no section for 1.2.3")]
    [InlineData("rm ../keys/release.key", "release.key is missing or empty")]
    [InlineData("echo >../keys/scripts.key", "scripts.key is missing or empty")] // a secret that is not set
    [InlineData("cp ../keys/scripts.key ../keys/release.key", "release.key can't sign")]
    [InlineData("openssl ecparam -name prime256v1 -genkey -noout -out ../keys/scripts.key", "Hosts accept no others")]
    [InlineData("mkdir -p artifacts/v1.2.3", "exists. Remove it")]
    public async Task A_release_is_refused_with_the_cure_before_anything_is_made(string change, string cure)
    {
        await MakeClone();
        const string Files = "find .. -type f -not -path '*/.git/*' | sort";
        await Succeed(change);
        var before = await Succeed(Files);
        var (code, said) = await Run(Release);
        Assert.Contains(cure, said);
        Assert.Equal((1, before), (code, await Succeed(Files)));
    }

    [Fact]
    public async Task The_keys_of_the_releases_are_made_once()
    {
        await MakeClone();
        Assert.Equal("600\n600", await Succeed("stat -c %a ../keys/*"));
        var (code, said) = await Run("./nanny keys ../others");
        Assert.Contains("Hosts accept no others", said);
        Assert.Equal((1, false), (code, Directory.Exists(directory.PathOf("others"))));
    }

    [Fact]
    public async Task Serving_prints_the_READMEs_installer_command_for_the_packages_until_it_is_stopped()
    {
        const string Serve = "./nanny serve --address 127.0.0.1";
        await MakeClone();
        await using var serving = new RunningProgram(
            ["bash", "-c", $"cd \"$0/clone\" && : >src/Scripts/signatures.json && PATH=$0/bin:$PATH exec {Serve} --port 0", directory.Path],
            new Dictionary<string, string> { ["XDG_DATA_HOME"] = directory.PathOf("data") });
        var line = await serving.Line("curl ");
        var url = new Uri(line.Split(' ')[2]);
        var download = $"curl -fsS --noproxy '*' http://{url.Authority}";

        var key = await Succeed($"{download}/key.gpg | sha256sum | cut -c -64");
        var checksum = await Succeed("sha256sum deploy/proxmox/setup.sh | cut -c -64");
        var general = line.Replace(url.Authority, "BUILD-MACHINE:8000", StringComparison.Ordinal)
            .Replace(checksum, "CHECKSUM", StringComparison.Ordinal)
            .Replace(key, "FINGERPRINT", StringComparison.Ordinal);
        Assert.Contains(general, await File.ReadAllLinesAsync($"{Deployment.Repository}/README.md"));
        var install = $"cd .. && export no_proxy=* && {line} --help";
        Assert.Contains("Usage", await Succeed(install));
        await Succeed("echo 'echo forged' >repo/setup.sh");
        var (code, said) = await Run(install);
        Assert.True(code is not 0 && !said.Contains("forged"), said);
        Assert.Empty(await Succeed("git status --porcelain"));
        Assert.Contains("Choose a free port", (await Run($"{Serve} --port {url.Port}")).Said);
        Assert.Contains("key must be outside", (await Run($"{Serve} --repository . --sign own.key")).Said);
        Assert.True(File.Exists(directory.PathOf("data/nannyorleans/release.key")));

        // The key of an earlier build is copied out of the clone.
        await Succeed("mv ../data/nannyorleans/release.key .");
        await Run($"{Serve} --port {url.Port}");
        await Succeed("cmp release.key ../data/nannyorleans/release.key && echo another >../data/nannyorleans/release.key");
        Assert.Contains("has its own release.key", (await Run($"{Serve} --port {url.Port}")).Said);
        await Succeed("cmp release.key ../data/nannyorleans/release-*.key");

        Assert.Equal(0, await serving.Terminate());
        await Waiting.Until(() => Run($"{download}/Packages"), curl => curl.Code is 7, "the port to close");
    }

    private static string[] Inside(JsonNode sbom, string name, string end)
    {
        var file = sbom["dependencies"]!.AsArray().Single(one =>
            $"{one!["ref"]}".StartsWith(name, StringComparison.Ordinal) && $"{one["ref"]}".EndsWith(end, StringComparison.Ordinal));
        var parts = file!["dependsOn"]!.AsArray().Select(part => $"{part}").ToArray();
        Assert.All(parts, part => Assert.Single(sbom["components"]!.AsArray(), one => $"{one!["bom-ref"]}" == part));
        return [.. parts.Order(StringComparer.Ordinal)];
    }

    private async Task MakeClone()
    {
        var (code, said) = await Deployment.Run("bash", [$"{Deployment.Repository}/tests/Deploy.Tests/release-clone.sh", directory.Path]);
        Assert.True(code is 0, said);
    }

    private async Task<string> Succeed(string command)
    {
        var (code, said) = await Run(command);
        Assert.True(code is 0, $"{command}\n{said}");
        return said.TrimEnd();
    }

    private Task<(int Code, string Said)> Run(string command) =>
        Deployment.Run(
            "bash",
            ["-o", "pipefail", "-c", $"cd \"$0/clone\" && PATH=$0/bin:$PATH && {command}", directory.Path],
            ("NANNY_COMPRESSOR", "none"), ("XDG_DATA_HOME", directory.PathOf("data")));
}
