using NannyOrleans.Readers;

namespace NannyOrleans.Scripts.Tests;

/// <summary>A failure's code names its cause, and its message has what apt or dpkg said of it, wherever that stands, with what a person can do.</summary>
public sealed class AptCauseTests
{
    [Theory]
    [InlineData("+3 hours", "", "clock", "not valid yet")]
    [InlineData("-9 days", "Valid-Until: $(date -uR -d '-2 days')", "clock", "expired")]
    [InlineData("-1 hour", "Codename: other", "repository-changed", "must be accepted explicitly, once: apt-get update --allow-releaseinfo-change")]
    public async Task A_repository_that_answers_is_not_called_unreachable(string date, string line, string code, string reason)
    {
        await using var machine = await OneUpdate();
        await machine.Succeed("sed -i '2i Codename: first' /srv/repo/Release; apt-get update");
        await machine.Succeed($"sed -i \"s/^Date:.*/Date: $(date -uR -d '{date}')/; s/^Codename:.*/{line}/; /^$/d\" /srv/repo/Release");

        foreach (var arguments in (string[][])[["--dry-run"], []])
        {
            Says(reason, (await machine.Patch(arguments)).Failed(code));
        }
    }

    [Theory]
    [InlineData("0", "gone.gpg")] // the key is not on the machine
    [InlineData("1d", "vendor.gpg")] // it was prolonged since, and the machine has the old one
    public async Task A_key_that_does_not_do_is_named(string life, string keyring)
    {
        await using var machine = await DebianMachine.Start();
        await machine.PublishAt("/srv/vendor", "Vendor", new Package("agent", "2.0"));
        machine.Write("/etc/apt/sources.list.d/vendor.list", $"deb [signed-by=/etc/apt/{keyring}] file:/srv/vendor ./\n");
        machine.Write("/etc/apt/gone.gpg", "");
        var key = await Command.Succeed("sh", "-c", """
            set -e
            GNUPGHOME=$(mktemp -d)
            export GNUPGHOME
            trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
            at() { when=$(date -u -d "$1" +%Y%m%dT%H%M%S); shift; gpg --batch --quiet --passphrase '' --faked-system-time "$when!" "$@"; }
            at '-48 hours' --quick-gen-key 'Vendor <vendor@example.org>' rsa2048 sign "$2"
            gpg --export >"$1/etc/apt/vendor.gpg"
            key=$(gpg --with-colons --list-keys | sed -n 's/^fpr:*\([0-9A-F]*\):*$/\1/p')
            at '-47 hours' --quick-set-expire "$key" 0
            gpg --batch --quiet --clearsign -o "$1/srv/vendor/InRelease" "$1/srv/vendor/Release"
            printf %s "$key"
            """, "sh", machine.Outside(""), life);

        Says(key[^16..], (await machine.Patch("--dry-run")).Failed("signature"));
    }

    [Fact]
    public async Task A_file_of_another_package_is_named_with_its_owner()
    {
        await using var machine = await OneUpdate();
        await machine.Install(new("app", "1.0"), new Package("app-l10n", "1.0") { Ships = "/usr/share/app.qm" });
        await machine.Publish(new Package("app", "2.0") { Ships = "/usr/share/app.qm" });

        Says("trying to overwrite '/usr/share/app.qm', which is also in package app-l10n", (await machine.Patch()).Failed("conflict"));
    }

    [Fact]
    public async Task What_a_failed_script_said_last_is_said_until_it_is_mended()
    {
        await using var machine = await OneUpdate();
        await machine.Install(new Package("boot", "1.0"));
        await machine.Publish(new Package("boot", "2.0") { PostInstall = "echo first word; echo >&2 'correct your GRUB devices'; test -e /run/repaired" });

        foreach (var arguments in (string[][])[[], ["--dry-run"], [], ["--dry-run"]]) // the second upgrade has nothing left to install
        {
            Says("correct your GRUB devices", (await machine.Patch(arguments)).Failed("hook-failed"));
        }

        machine.Write("/run/repaired", "");
        (await machine.Patch()).Succeeded();
    }

    [Fact]
    public async Task What_a_packages_script_has_printed_is_quoted_so_that_notifications_omit_it()
    {
        await using var machine = await OneUpdate();
        machine.Write("/root/said", "cannot open “billing” at postgres://billing:S3cret@localhost\n");
        await machine.Publish(new Package("lab-web", "3.0") { PostInstall = "cat /root/said; exit 1" });

        var failed = (await machine.Patch()).Failed("hook-failed");

        Says("S3cret", failed);
        Assert.Equal("Fix the error that the script reports; the next update runs it again.", QuotedOutput.Omit(failed.Error!.Message));
    }

    [Fact] // As systemd says it, with half a page below the reason.
    public async Task The_reason_of_a_service_that_does_not_start_is_found_above_what_follows_it()
    {
        await using var machine = await OneUpdate();
        machine.Write("/root/said", "[emerg] bind() to 0.0.0.0:80 failed\n" + string.Concat(Enumerable.Range(0, 6).Select(line => $"status line {line}\n")));
        await machine.Publish(new Package("lab-web", "3.0") { PostInstall = "cat /root/said; exit 1" });

        Says("bind() to 0.0.0.0:80 failed", (await machine.Patch()).Failed("hook-failed"));
    }

    [Fact]
    public async Task What_filled_up_is_named()
    {
        await using var machine = await OneUpdate();
        await machine.Succeed("mount -t tmpfs -o size=64k boot /boot");
        await machine.Publish(new Package("lab-web", "3.0") { PostInstall = "head -c 100000 /dev/zero | cat >/boot/initrd.img || cp /bin/bash /boot/initrd.img" });

        Says("error writing '/boot/initrd.img'", (await machine.Patch()).Failed("no-space"));
    }

    [Fact]
    public async Task A_damaged_list_of_files_is_named()
    {
        await using var machine = await OneUpdate();
        await machine.Succeed("printf /usr >/var/lib/dpkg/info/lab-web.list");

        Says("files list file for package 'lab-web' is missing final newline", (await machine.Patch()).Failed("database-damaged"));
    }

    [Theory]
    [InlineData("APT::Update::Pre-Invoke", "--dry-run")]
    [InlineData("DPkg::Pre-Invoke")]
    public async Task A_hook_that_refuses_is_named_with_its_words(string hook, params string[] arguments)
    {
        await using var machine = await OneUpdate();
        machine.Write("/etc/apt/apt.conf.d/95hook", $"{hook} {{\"echo the snapshot failed; exit 3\";}};\n");

        Says("the snapshot failed", (await machine.Patch(arguments)).Failed("hook-failed"));
        Assert.Equal("1.0 installed", await machine.Version("lab-web"));
    }

    private static void Says(string reason, PatchDocument document)
    {
        Assert.Contains(reason, document.Error!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(document.Error.Message, char.IsControl);
    }

    private static async Task<DebianMachine> OneUpdate()
    {
        var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0"));
        return machine;
    }
}
