using System.Diagnostics;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The keys that the next release lacks or refuses. gpg makes them outside: the machines have none.</summary>
public sealed class ReleaseKeyTests
{
    // key NAME ALGORITHM OPTION..., sign REPOSITORY SUITE KEY, and sign_apart with a Release.gpg. They run in the machine's /srv.
    private const string Functions = """
        set -e
        export GNUPGHOME="$(mktemp -d)"
        trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
        g() { gpg -q --batch --no-auto-check-trustdb --pinentry-mode loopback --passphrase= --faked-system-time 20250101T000000! "$@"; }
        key() { name=$1 algorithm=$2; shift 2; g "$@" --quick-gen-key "$name" "$algorithm" sign never; g --export "=$name" >"$name.gpg"; }
        sign() { g -u "=$3" --digest-algo SHA256 --clearsign <"$1/dists/$2/Release" >"$1/dists/$2/InRelease"; }
        sign_apart() { g -u "=$3" --digest-algo SHA256 -ab <"$1/dists/$2/Release" >"$1/dists/$2/Release.gpg"; }

        """;

    // Each has a repository of its name, with the suite "any".
    private const string Vendors = """
        key good ed25519
        key sha1 rsa2048 --cert-digest-algo SHA1
        key short rsa1024
        key dsa dsa2048
        { printf '\0\0\0\040\1\1\0\2KBXf'; head -c 20 /dev/zero; } >"$GNUPGHOME/box.kbx"
        g --no-default-keyring --keyring "$GNUPGHOME/box.kbx" --import <good.gpg
        cat "$GNUPGHOME/box.kbx" >box.gpg
        cp sha1.gpg trusted.gpg
        sign good any good; sign sha1 any sha1; sign short any short; sign_apart dsa any dsa; sign box any good; sign trusted any sha1
        """;

    private const string Entries = "/etc/apt/sources.list.d/vendor.list";

    private static readonly string[] Names = ["good", "sha1", "short", "dsa", "box", "trusted"];

    [Fact]
    public async Task A_key_that_Debian_13_refuses_blocks_unless_the_owner_has_a_policy_for_sqv()
    {
        await using var machine = await ReleaseMachine.Start([], []);
        await AddVendors(machine);

        var obstacles = (await machine.Run("--dry-run")).Succeeded().Release!.Obstacles;
        machine.Debian.Write("/etc/crypto-policies/back-ends/apt-sequoia.config", "");
        var withPolicy = (await machine.Run("--dry-run")).Succeeded().Release!.Obstacles;

        Assert.All(obstacles, obstacle => Assert.True(obstacle.Blocks));
        Assert.Collection(
            obstacles,
            sha1 => Says(sha1, "weak-key", $"copy:/srv/sha1 any: its key [0-9A-F]+ is signed with SHA-1.* {Entries}.* /srv/sha1.gpg"),
            rsa => Says(rsa, "weak-key", "copy:/srv/short any: .* RSA key of less than 2048 bits.* /srv/short.gpg"),
            dsa => Says(dsa, "weak-key", "copy:/srv/dsa any: .* DSA key.* /srv/dsa.gpg"),
            box => Says(box, "key-format", "cannot read /srv/box.gpg"));
        Assert.Empty(withPolicy);
    }

    [Fact]
    public async Task Debian_13_refuses_just_those_keys_and_its_failure_names_SHA1()
    {
        await using var machine = new ReleaseMachine(await DebianMachine.Start(release: "trixie"));
        await AddVendors(machine);

        var refused = await machine.Debian.Succeed(
            "apt-get update 2>&1 | sed -n 's|^E: The repository .copy:/srv/\\([a-z0-9]*\\) .*|\\1|p' | sort | xargs");
        machine.Debian.Write(Entries, EntryOf("sha1"));
        var failed = (await machine.Debian.Patch("--dry-run")).Failed("signature");

        Assert.Equal("box dsa sha1 short", refused.Trim());
        Assert.Contains("SHA1 is not considered secure", failed.Error!.Message[..300], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_vendor_with_a_key_for_each_release_blocks_until_its_file_has_both()
    {
        await using var machine = await ReleaseMachine.Start([], []);
        await machine.Publish("vendor", "Vendor", "bookworm");
        await machine.Publish("vendor", "Vendor", "trixie");
        await Gpg(machine, "key old ed25519; key new ed25519; sign vendor bookworm old; sign vendor trixie new");
        machine.Debian.Write("/etc/apt/sources.list.d/vendor.sources", """
            # A comment is no stanza.

            Types: deb
            URIs: copy:/srv/none
            Suites: bookworm
            Components: main
            Signed-By: /srv/none.gpg
            Enabled: no

            Types: deb
            URIs: copy:/srv/vendor
            Suites: bookworm
            Components: main
            Signed-By: /srv/old.gpg

            """);

        var obstacle = Assert.Single((await machine.Run("--dry-run")).Succeeded().Release!.Obstacles);
        await machine.Debian.Succeed("cat /srv/new.gpg >>/srv/old.gpg");
        var cured = (await machine.Run("--dry-run")).Succeeded();
        await machine.Debian.Succeed("sed -i 's/^Origin: Vendor/Origin: Other/' /srv/vendor/dists/trixie/InRelease");

        Assert.True(obstacle.Blocks);
        Says(obstacle, "release-key-missing", "copy:/srv/vendor trixie .* add it to /srv/old.gpg. Keep the old key");
        Assert.Empty(cured.Release!.Obstacles);
        (await machine.Run("--dry-run")).Failed("signature");
    }

    private static async Task AddVendors(ReleaseMachine machine)
    {
        foreach (var name in Names)
        {
            await machine.Publish(name, "Vendor", "any");
        }

        await Gpg(machine, Vendors);
        machine.Debian.Write(Entries, string.Concat(Names.Select(EntryOf)));
    }

    private static string EntryOf(string name) =>
        $"deb [signed-by=/srv/{name}.gpg{(name is "trusted" ? " trusted=yes" : "")}] copy:/srv/{name} any main\n";

    private static async Task Gpg(ReleaseMachine machine, string commands)
    {
        var start = new ProcessStartInfo("sh", ["-c", Functions + commands])
        {
            WorkingDirectory = machine.Debian.Outside("/srv"),
            RedirectStandardError = true,
        };
        using var shell = Process.Start(start)!;
        var complaints = await shell.StandardError.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.True(shell.ExitCode is 0, complaints);
    }

    private static void Says(Obstacle obstacle, string code, string pattern)
    {
        Assert.Equal(code, obstacle.Code);
        Assert.Matches(pattern, $"{obstacle.Message} {obstacle.Cure}");
    }
}
