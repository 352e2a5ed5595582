namespace NannyOrleans.Scripts.Tests;

/// <summary>What an update leaves behind: downloads, and new versions of configuration files.</summary>
public sealed class AptLeftoverTests
{
    private const string Cache = "/var/cache/apt/archives";

    [Fact]
    public async Task What_was_installed_leaves_the_cache_and_other_files_stay()
    {
        await using var machine = await Downloading(new Package("lab-web", "1:2.0~rc1+b1"));
        machine.Write($"{Cache}/lab-web_1.0_all.deb", "kept by a person");

        (await machine.Patch()).Succeeded();

        Assert.Equal(["lab-web_1.0_all.deb"], Cached(machine));
    }

    [Theory]
    [InlineData("APT::Keep-Downloaded-Packages \"true\";", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("Binary::apt::APT::Keep-Downloaded-Packages \"1\";")]
    public async Task A_machine_that_is_set_to_keep_downloads_keeps_them(string setting)
    {
        await using var machine = await Downloading(new Package("lab-web", "2.0"));
        machine.Write("/etc/apt/apt.conf.d/95keep", setting + "\n");

        (await machine.Patch()).Succeeded();

        Assert.Equal(["lab-web_2.0_all.deb"], Cached(machine));
    }

    [Fact]
    [Long]
    public async Task After_a_failure_only_what_is_not_installed_stays_in_the_cache()
    {
        await using var machine = await Downloading(new("lab-web", "2.0"), new("lab-db", "2.0") { PostInstall = "exit 1" });

        (await machine.Patch()).Failed("hook-failed");

        Assert.Equal(["lab-db_2.0_all.deb"], Cached(machine));
    }

    [Fact]
    public async Task A_full_disk_is_told_with_the_cache_when_that_holds_much()
    {
        await using var machine = await Downloading(new Package("lab-web", "2.0"));
        await machine.Succeed($"mount -t tmpfs -o size=12m cache {Cache}; head -c 12M /dev/zero >{Cache}/old_1_all.deb");

        var message = (await machine.Patch()).Failed("no-space").Error!.Message;

        Assert.EndsWith($"Downloaded packages take 12 MiB in {Cache}: \"apt-get clean\" removes them.", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cron_file_whose_only_change_is_its_minutes_is_not_listed_in_a_container()
    {
        await using var machine = await DebianMachine.Start();
        var jobs = new Package("jobs", "1.0") { Configuration = "30 3 * * 0 root old\n", ConfigurationPath = "/etc/cron.d/jobs" };
        await machine.Install(jobs);
        await machine.Publish(jobs with { Version = "2.0", Configuration = "30 3 * * 0 root new\n" });
        machine.Write("/etc/cron.d/jobs", "7 3 * * 0 root old\n");

        Assert.Empty((await machine.Patch()).Succeeded().NewConfigFiles ?? []);

        machine.Write("/etc/cron.d/jobs", "7 4 * * 0 root old\n");
        Assert.Equal(["/etc/cron.d/jobs.dpkg-dist"], (await machine.Patch("--dry-run")).Succeeded().NewConfigFiles);
    }

    [Fact]
    public async Task New_versions_of_changed_configuration_files_are_listed_until_somebody_has_seen_to_them()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0") { Configuration = "old\n" });
        await machine.Publish(new Package("lab-web", "2.0") { Configuration = "new\n" });
        machine.Write("/etc/lab-web.conf", "mine\n");
        machine.Write("/var/lib/ucf/hashfile", "d41d8cd98f00b204e9800998ecf8427e  /etc/ssh/my config\n");
        machine.Write("/etc/ssh/my config", "mine\n");
        machine.Write("/etc/ssh/my config.ucf-dist", "of an earlier update\n");

        Assert.Equal(["/etc/lab-web.conf.dpkg-dist", "/etc/ssh/my config.ucf-dist"], (await machine.Patch()).Succeeded().NewConfigFiles);

        machine.Write("/etc/lab-web.conf", "new\n");
        Assert.Equal(["/etc/ssh/my config.ucf-dist"], (await machine.Patch("--dry-run")).Succeeded().NewConfigFiles);
    }

    // From "file:" apt installs without a download.
    private static async Task<DebianMachine> Downloading(params Package[] updates)
    {
        var machine = await DebianMachine.Start();
        await machine.Install([.. updates.Select(update => new Package(update.Name, "1.0"))]);
        await machine.Publish(updates);
        machine.Write("/etc/apt/sources.list", "deb [trusted=yes] copy:/srv/repo ./\n");
        return machine;
    }

    private static IEnumerable<string?> Cached(DebianMachine machine) =>
        Directory.GetFiles(machine.Outside(Cache), "*.deb").Select(Path.GetFileName);
}
