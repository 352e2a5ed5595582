using System.Globalization;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The upgrade from Debian 12 to a made-up Debian 13, with the real apt and dpkg.</summary>
public sealed class ReleaseUpgradeTests
{
    private const string NewSources = "deb [trusted=yes] copy:/srv/debian trixie main\n";
    private const string Vendor = "/etc/apt/sources.list.d/vendor.sources";
    private const string VendorEntry = "Types: deb\nURIs: file:/srv/vendor\nSuites: bookworm\nComponents: main\nTrusted: yes\n";
    private const string Install = "NANNY_STAGE=install";

    [Fact]
    public async Task An_approved_plan_is_downloaded_and_then_installed_without_the_mirror()
    {
        await using var machine = await Start();
        await machine.Publish("debian", "Debian", "bookworm", new Package("unused", "1")); // apt knows no release whose list is empty
        machine.Debian.Write("/etc/web.conf", "mine");
        machine.Debian.Write("/etc/apt/apt.conf.d/95release", "APT::Default-Release \"bookworm\";\n");
        await machine.Debian.Succeed($"chmod 600 {Vendor}");
        var before = await machine.State();

        var plan = (await machine.Run("--dry-run")).Succeeded();
        Assert.Equal(before, await machine.State());
        Assert.Equal(["release:debian 12 13"], plan.Changes);
        Assert.Equal(["libweb1"], plan.Removed);
        Assert.Empty(plan.Release!.Obstacles);
        Assert.InRange(plan.Release.DownloadBytes!.Value, 1, plan.Release.NeededBytes!.Value);

        (await machine.Run("NANNY_STAGE=fetch", "--plan", plan.Fingerprint)).Succeeded();
        await machine.Debian.Succeed("rm -r /srv/debian");
        var run = await machine.Run(Install, "NANNY_VERSIONS=release:debian=13", "--plan", plan.Fingerprint);

        var done = run.Succeeded();
        Assert.Equal((plan.Fingerprint, "changed", "13"), (done.Fingerprint, done.Effect, done.System!["version_id"]));
        Assert.Equal(["agent", "base-files", "libweb2", "web"], done.Release!.Packages.Select(package => package.Name));
        Assert.Equal(["/etc/web.conf.dpkg-dist"], done.NewConfigFiles);
        Assert.Contains("\"apt-get update\" fails now", Assert.Single(done.Warnings), StringComparison.Ordinal);
        Assert.Equal("mine", machine.Debian.Read("/etc/web.conf"));
        Assert.Equal("APT::Default-Release \"trixie\";\n", machine.Debian.Read("/etc/apt/apt.conf.d/95release"));
        Assert.Equal("600\n", await machine.Debian.Succeed($"stat -c %a {Vendor}"));
        var percents = run.Log.Split('\n').Where(line => line.StartsWith("nanny-progress: ", StringComparison.Ordinal))
            .Select(line => int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)).ToArray();
        Assert.Equal(percents.Order(), percents);
        Assert.Equal(100, percents[^1]);

        (await machine.Run("NANNY_STAGE=tidy")).Succeeded();
        await AssertFinished(machine);
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task A_rehearsal_downloads_in_a_dry_run_and_installs_offline()
    {
        await using var machine = await Start();
        var before = await machine.State();
        (await machine.Run("NANNY_OFFLINE=1")).Failed("apt-failed");

        Assert.True((await machine.Run("--dry-run", "NANNY_FETCH=1")).Succeeded().Fetched);
        (await machine.Run("--dry-run", "NANNY_STAGE=tidy")).Succeeded();
        Assert.Equal(before, await machine.State());

        (await machine.Run("--dry-run", "NANNY_FETCH=1")).Succeeded();
        await machine.Debian.Succeed("rm -r /srv/debian");
        Assert.Empty((await machine.Run("NANNY_OFFLINE=1")).Succeeded().Warnings);
        await AssertFinished(machine);
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task The_next_check_removes_the_download_that_a_rollback_has_brought_back()
    {
        await using var machine = await Start();
        await machine.Publish("debian", "Debian", "bookworm", new Package("unused", "1"));
        (await machine.Run("NANNY_STAGE=fetch")).Succeeded(); // the snapshot is made now
        Assert.NotEmpty(await machine.Debian.Succeed($"ls {ReleaseMachine.Download}/archives"));

        (await machine.Debian.Patch("--dry-run")).Succeeded();

        Assert.Equal("", await machine.Debian.Succeed("find /var/cache -name '*nanny*'"));
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task Cron_files_with_the_random_minutes_of_pct_create_are_not_called_changed()
    {
        const string Old = "PATH=/bin\n17 *\t* * *\troot\thourly\n25 6\t* * *\troot\tdaily\n";
        const string Scattered = "PATH=/bin\n40 *\t* * *\troot\thourly\n3 6\t* * *\troot\tdaily\n";
        await using var machine = await ReleaseMachine.Start(Jobs("1", Old), Jobs("2", Old.Replace("/bin", "/usr/bin")));
        machine.Debian.Write("/etc/crontab", Scattered);
        machine.Debian.Write("/etc/cron.d/edited", Scattered.Replace("3 6", "3 7"));
        machine.Debian.Write("/etc/other.conf", Scattered);
        string[] changed = ["/etc/cron.d/edited.dpkg-dist", "/etc/other.conf.dpkg-dist"];

        Assert.Equal(changed, (await machine.Run()).Succeeded().NewConfigFiles.Order());
        Assert.Equal(changed, (await machine.Debian.Patch("--dry-run")).Succeeded().NewConfigFiles.Order());

        machine.Debian.Write("/etc/crontab", Scattered + "0 4 * * * root mine\n");
        Assert.Contains("/etc/crontab.dpkg-dist", (await machine.Debian.Patch("--dry-run")).Succeeded().NewConfigFiles);

        static Package[] Jobs(string version, string text) =>
        [
            new("edited", version) { Configuration = text, ConfigurationPath = "/etc/cron.d/edited" },
            new("other", version) { Configuration = text },
            new("untouched", version) { Configuration = text, ConfigurationPath = "/etc/crontab" },
        ];
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData("echo '# a note' >>/etc/apt/sources.list")]
    [InlineData($"rm {ReleaseMachine.Download}/archives/web_*")]
    [InlineData("sed -i 's/^Package: hostname$/Package: extra\\nStatus: install ok installed\\nVersion: 1\\nArchitecture: all\\n"
        + "Depends: libweb1\\nMaintainer: a\\nDescription: a\\n\\n&/' /var/lib/dpkg/status")]
    public async Task What_has_changed_since_the_download_is_refused(string change)
    {
        await using var machine = await Start();
        (await machine.Run("NANNY_STAGE=fetch")).Succeeded();
        await machine.Debian.Succeed(change);
        var before = await machine.State();

        Assert.Equal("nothing", (await machine.Run(Install)).Failed("plan-changed").Effect);
        Assert.Equal(before, await machine.State());
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task Other_removals_than_the_approved_ones_are_refused()
    {
        await using var machine = await Start();
        var plan = (await machine.Run("--dry-run")).Succeeded();
        await machine.Debian.Install(new Package("extra", "1") { Fields = "Depends: libweb1" });
        var before = await machine.State();

        Assert.Equal(["extra", "libweb1"], (await machine.Run("--plan", plan.Fingerprint)).Failed("plan-changed").Removed);
        Assert.Equal(before, await machine.State());
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData("switch", true)]
    [InlineData("switch", false)]
    [InlineData("agent", true)] // in the first step
    [InlineData("web", true)] // in the second, when os-release says 13
    [InlineData("web", false)]
    public async Task A_killed_upgrade_is_finished_by_the_next_run_under_the_same_approval(string moment, bool keepsDownload)
    {
        await using var machine = await Start();
        var plan = (await machine.Run("NANNY_STAGE=fetch")).Succeeded();
        if (moment is "switch")
        {
            machine.Debian.Write("/usr/local/bin/perl", """
                #!/bin/sh
                [ "$1" = -ne ] || exec /usr/bin/perl "$@"
                rm "$0"; head -n 1 "$3" | /usr/bin/perl "$1" "$2"; kill -KILL "-$(cat /run/patch.pid)"
                """);
            await machine.Debian.Succeed("chmod +x /usr/local/bin/perl");
        }
        else
        {
            machine.Debian.Write($"/{moment}.hook", $"""
                rm /{moment}.hook; kill -KILL "-$(cat /run/patch.pid)" "$(cut -d ' ' -f 4 /proc/$PPID/stat)" $PPID $$
                """);
        }

        await using (var killed = machine.Begin(Install))
        {
            Assert.Equal("", (await killed.End()).Output);
        }

        Assert.Equal(NewSources, machine.Debian.Read("/etc/apt/sources.list"));
        await machine.Debian.Succeed("rm -r /tmp/tmp.*");
        (await machine.Run("--dry-run", "NANNY_STAGE=tidy")).Succeeded();
        if (!keepsDownload)
        {
            await machine.Debian.Succeed("rm -r /var/cache/nannyorleans");
        }

        var again = (await machine.Run("--dry-run")).Succeeded();
        Assert.Equal(plan.Fingerprint, again.Fingerprint);
        Assert.Equal(["upgrade-unfinished"], again.Release!.Obstacles.Select(obstacle => obstacle.Code));

        var done = (await machine.Run([.. keepsDownload ? ["NANNY_OFFLINE=1"] : (string[])[], "--plan", plan.Fingerprint])).Succeeded();
        Assert.Equal(plan.Fingerprint, done.Fingerprint);
        Assert.Empty(done.Release!.Obstacles);
        await AssertFinished(machine);
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData("web", "exit 1", "hook-failed", 100)]
    [InlineData("agent", "kill -TERM $(cat /run/patch.pid)", "stopped", 143)]
    public async Task An_upgrade_that_ends_in_the_middle_says_that_it_is_broken(string package, string hook, string code, int exitCode)
    {
        await using var machine = await Start();
        machine.Debian.Write($"/{package}.hook", hook);

        var failed = (await machine.Run()).Failed(code, exitCode);

        Assert.Equal("broken", failed.Effect);
        Assert.Equal(["release:debian"], failed.Failed);
        Assert.Contains("run the upgrade again", failed.Error!.Message, StringComparison.Ordinal);
        await machine.Debian.Succeed($"rm /{package}.hook");
        (await machine.Run()).Succeeded();
        await AssertFinished(machine);
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task Ordinary_updates_are_refused_until_an_upgrade_is_finished_by_hand()
    {
        await using var machine = await Start();
        machine.Debian.Write("/agent.hook", "kill -TERM $(cat /run/patch.pid)"); // os-release says 13, and dpkg has finished
        (await machine.Run()).Failed("stopped", 143);

        var message = (await machine.Debian.Patch()).Failed("release-mismatch").Error!.Message;
        Assert.True(FailureAdvice.HasOwnCure("release-mismatch", message), message);
        Assert.Equal("1 installed", await machine.Debian.Version("web"));
        Assert.NotEmpty(await machine.Debian.Succeed($"ls {ReleaseMachine.Download}/archives"));

        await machine.Debian.Succeed("apt-get -y -o Dpkg::Options::=--force-confold dist-upgrade");
        (await machine.Debian.Patch()).Succeeded();
        Assert.Equal("", await machine.Debian.Succeed("find /var -path '*nanny*release*'"));
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task When_apt_chooses_otherwise_after_the_first_step_it_is_told_the_plan()
    {
        await using var machine = await Start();
        await machine.Publish("vendor", "Vendor", "trixie", Hooked("agent"), new("suggested", "1"));
        await machine.Publish("debian", "Debian", "trixie", [ReleaseMachine.BaseFiles(13, "trixie"), .. Next("\nRecommends: suggested")]);
        machine.Debian.Write("/etc/apt/apt.conf.d/95lean", "APT::Install-Recommends \"false\";\n");
        machine.Debian.Write("/agent.hook", "rm /etc/apt/apt.conf.d/95lean");

        var done = (await machine.Run()).Succeeded();

        Assert.DoesNotContain(done.Release!.Packages, package => package.Name is "suggested");
        Assert.Empty(done.Warnings);
        await AssertFinished(machine);
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task MariaDB_is_stopped_before_anything_changes_or_nothing_does(bool stops)
    {
        await using var machine = await ReleaseMachine.Start(
            [new("mariadb-server", "1")], [new("mariadb-server", "2") { PostInstall = "test ! -e /run/database" }]);
        await RunMariaDb(machine, stops);

        var run = await machine.Run();

        Assert.Equal(stops ? null : "service-failed", run.Document.Error?.Code);
        Assert.Equal(stops ? "changed" : "nothing", run.Document.Effect);
        Assert.Equal(stops ? NewSources : ReleaseMachine.Sources, machine.Debian.Read("/etc/apt/sources.list"));
        Assert.True(File.Exists(machine.Debian.Outside("/run/database")));
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData("web", true)]
    [InlineData("mariadb-server", false)]
    public async Task After_a_failure_MariaDB_is_started_if_its_packages_are_whole(string failing, bool runs)
    {
        await using var machine = await ReleaseMachine.Start(
            [new("mariadb-server", "1"), new("web", "1")], [Hooked("mariadb-server"), Hooked("web")]);
        await RunMariaDb(machine, stops: true);
        machine.Debian.Write($"/{failing}.hook", "exit 1");

        Assert.Equal("broken", (await machine.Run()).Failed("hook-failed").Effect);
        Assert.Equal(runs, File.Exists(machine.Debian.Outside("/run/database")));
    }

    private static async Task RunMariaDb(ReleaseMachine machine, bool stops)
    {
        machine.Debian.Write("/etc/init.d/mariadb", $"""
            #!/bin/sh
            case $1 in status) test -e /run/database ;; start) : >/run/database ;; stop) {(stops ? "rm /run/database" : "false")} ;; esac
            """);
        await machine.Debian.Succeed("chmod +x /etc/init.d/mariadb && : >/run/database");
    }

    // agent needs nothing new, so it belongs to the first step. web needs a new library, so it belongs to the second.
    private static async Task<ReleaseMachine> Start()
    {
        var machine = await ReleaseMachine.Start(
            [new("agent", "1"), new("libweb1", "1"), new("web", "1") { Fields = "Depends: libweb1", Configuration = "old" }], Next(""));
        await machine.Publish("vendor", "Vendor", "bookworm");
        await machine.Publish("vendor", "Vendor", "trixie", Hooked("agent"));
        machine.Debian.Write(Vendor, VendorEntry);
        return machine;
    }

    private static Package[] Next(string moreFields) =>
    [
        new("libweb2", "2") { Fields = "Priority: required\nBreaks: libweb1\nReplaces: libweb1" },
        Hooked("web") with { Fields = "Essential: yes\nDepends: libweb2" + moreFields, Configuration = "new" },
    ];

    private static Package Hooked(string name) => new(name, "2") { PostInstall = $"[ ! -e /{name}.hook ] || . /{name}.hook" };

    private static async Task AssertFinished(ReleaseMachine machine)
    {
        Assert.Equal(NewSources, machine.Debian.Read("/etc/apt/sources.list"));
        Assert.Equal(VendorEntry.Replace("bookworm", "trixie", StringComparison.Ordinal), machine.Debian.Read(Vendor));
        Assert.Equal("2 installed2 installed", await machine.Debian.Version("agent web"));
        Assert.Equal("libweb2\n", await machine.Debian.Succeed("apt-mark showauto '^libweb'"));
        Assert.Contains("copy:/srv/debian trixie/main", await machine.Debian.Succeed("apt-cache policy web"), StringComparison.Ordinal);
        Assert.Equal("", await machine.Debian.Succeed("find /etc/apt /var -name '*nanny*'; ls /tmp; dpkg --audit web agent"));
        Assert.Empty((await machine.Run()).Succeeded().Packages);
    }
}
