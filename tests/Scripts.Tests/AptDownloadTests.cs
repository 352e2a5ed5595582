namespace NannyOrleans.Scripts.Tests;

/// <summary>Downloads for a rehearsal and for a window, with the real apt. Its repository is one that it must copy from.</summary>
public sealed class AptDownloadTests
{
    /// <summary>The variables of a download for a window in the year 2100.</summary>
    internal const string ForWindow = "NANNY_FETCH=1 NANNY_KEEP_UNTIL=4102444800";

    internal const string Kept = "/var/cache/nannyorleans/kept";

    internal const string NothingIsKept = "test ! -e /var/cache/nannyorleans";

    // Stands for the time after the window.
    internal const string Expire = $"sed -i 's/[0-9]*$/1/' {Kept}/index";

    private const string Fetch = "NANNY_FETCH=1";
    private const string Offline = "NANNY_OFFLINE=1";
    private const string NewFile = "lab-new_2.0_all.deb";
    private const string WebFile = "lab-web_2.0_all.deb";

    [Fact]
    [Long]
    public async Task What_a_check_has_downloaded_is_installed_without_the_repository_and_in_spite_of_Dockers_hooks()
    {
        await using var machine = await Machine();
        AddDockersHooks(machine);

        var planned = (await Run(machine, Fetch, "--dry-run")).Succeeded();
        Assert.True(planned.Fetched);
        Assert.Equal("1.0 installed", await machine.Version("lab-web"));

        await machine.Succeed("rm -r /srv/repo /srv/no-fixes");
        var applied = (await Run(machine, Offline, "--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(["lab-new - 2.0", "lab-web 1.0 2.0"], applied.Changes);
        Assert.Null(applied.Fetched);
    }

    [Fact]
    [Long]
    public async Task Nothing_but_the_whole_download_is_installed_offline()
    {
        await using var machine = await Machine();
        (await Run(machine, Offline)).Failed("apt-failed");

        (await Run(machine, Fetch, "--dry-run")).Succeeded();
        (await Run(machine, Offline, "--exclude", "lab-web")).Failed("plan-changed");
        await machine.Succeed($"rm {Kept}/files/{NewFile}");
        Assert.Contains("lab-new", (await Run(machine, Offline)).Failed("apt-failed").Error!.Message);
        Assert.Equal("1.0 installed", await machine.Version("lab-web"));

        Assert.Null((await machine.Patch("--dry-run")).Succeeded().Fetched);
        await machine.Succeed("test ! -e /var/cache/nannyorleans/packages");
    }

    [Theory]
    [Long]
    [InlineData("rm /srv/repo/lab-new*", "repository-unreachable")]
    [InlineData("mkdir /var/cache/nannyorleans; mount -t tmpfs -o size=60m small /var/cache/nannyorleans", "no-space")]
    public async Task A_download_that_cannot_be_made_fails_the_check(string trouble, string code)
    {
        await using var machine = await Machine();
        await machine.Succeed(trouble);
        Assert.Null((await Run(machine, Fetch, "--dry-run")).Failed(code).Fetched);
        (await Run(machine, Offline)).Failed("apt-failed");
    }

    [Fact]
    public async Task A_download_outlasts_checks_and_cleaning_and_its_installation_needs_no_package_of_the_mirror()
    {
        await using var machine = await Machine();
        AddDockersHooks(machine);

        var planned = (await Run(machine, ForWindow, "--dry-run")).Succeeded();
        Assert.True(planned.Fetched);
        Assert.Equal(await machine.Succeed("cat /srv/repo/*.deb | wc -c"), $"{planned.DownloadBytes}\n");

        await machine.Succeed("rm /srv/repo/*.deb; apt-get clean");
        Assert.Equal(planned.Changes, (await machine.Patch("--dry-run")).Succeeded().Changes);
        Assert.Equal(["lab-new - 2.0", "lab-web 1.0 2.0"], (await machine.Patch("--plan", planned.Fingerprint)).Succeeded().Changes);
        await machine.Succeed(NothingIsKept);
    }

    [Fact]
    [Long]
    public async Task A_kept_file_that_is_damaged_is_downloaded_again_and_no_other()
    {
        await using var machine = await Machine();
        (await Run(machine, ForWindow, "--dry-run")).Succeeded();

        // It keeps its size, which is all that apt looks at in its cache.
        await machine.Succeed($"printf damage | dd of={Kept}/files/{WebFile} conv=notrunc; rm /srv/repo/{NewFile}");

        Assert.Equal(2, (await machine.Patch()).Succeeded().Packages.Count);
        await machine.Succeed($"{NothingIsKept} && ! ls /var/cache/apt/archives/*.deb");
    }

    [Fact]
    [Long]
    public async Task A_second_download_leaves_correct_sums_whether_or_not_it_replaces_a_file()
    {
        const string SumsMatch = $"cd {Kept}/files && sha256sum ./* | cmp - ../sums";
        await using var machine = await Machine();
        (await Run(machine, ForWindow, "--dry-run")).Succeeded();

        (await Run(machine, Fetch, "--dry-run")).Succeeded();
        await machine.Succeed(SumsMatch);

        await machine.Succeed($"printf damage | dd of={Kept}/files/{WebFile} conv=notrunc");
        (await Run(machine, Fetch, "--dry-run")).Succeeded();
        await machine.Succeed($"{SumsMatch} && cmp {WebFile} /srv/repo/{WebFile}");
    }

    [Fact]
    [Long]
    public async Task A_check_removes_what_is_superseded_and_all_that_has_expired_but_nothing_of_a_persons()
    {
        await using var machine = await Machine();
        await machine.Succeed($"cp /srv/repo/{WebFile} /var/cache/apt/archives/");
        (await Run(machine, ForWindow, "--dry-run")).Succeeded();
        await machine.Publish(new Package("lab-web", "1:3.0") { Fields = "Depends: lab-new" });

        (await machine.Patch("--dry-run")).Succeeded();
        Assert.Equal([NewFile], await KeptFiles(machine));
        (await Run(machine, ForWindow, "--dry-run")).Succeeded();
        Assert.Equal([NewFile, "lab-web_1%3a3.0_all.deb"], await KeptFiles(machine));

        await machine.Succeed($"{Expire}; rm -r /srv/repo");
        (await machine.Patch("--dry-run")).Failed("repository-unreachable");
        await machine.Succeed($"{NothingIsKept} && test -e /var/cache/apt/archives/{WebFile}");
    }

    [Fact]
    [Long]
    public async Task A_rehearsal_a_limited_installation_and_a_failed_one_leave_what_is_still_wanted()
    {
        await using var machine = await Machine();
        await machine.Install(new Package("lab-db", "1.0"));
        await machine.Publish(new Package("lab-db", "2.0"));
        (await Run(machine, ForWindow, "--dry-run")).Succeeded();
        await machine.Succeed("rm /srv/repo/*.deb");

        Assert.True((await Run(machine, Fetch, "--dry-run")).Succeeded().Fetched);
        Assert.Equal("4102444800\n", await machine.Succeed($"cut -f 6 {Kept}/index | sort -u"));
        Assert.Equal(["lab-db 1.0 2.0"], (await machine.Patch("--exclude", "lab-web")).Succeeded().Changes);
        Assert.Equal([NewFile, WebFile], await KeptFiles(machine));

        machine.Write("/etc/apt/apt.conf.d/refuse", "DPkg::Pre-Invoke { \"rm /var/cache/apt/archives/*.deb; false\"; };\n");
        (await machine.Patch()).Failed("hook-failed");
        await machine.Succeed("rm /etc/apt/apt.conf.d/refuse");
        Assert.Equal(2, (await machine.Patch()).Succeeded().Packages.Count);
    }

    [Fact]
    [Long]
    public async Task A_version_that_a_ring_has_tested_is_kept_although_a_check_sees_a_newer_one()
    {
        await using var machine = await Machine();
        await machine.Publish(new Package("lab-web", "3.0"));
        (await Run(machine, $"{ForWindow} NANNY_VERSIONS=lab-web=2.0", "--dry-run")).Succeeded();

        Assert.Equal(["lab-web 1.0 3.0"], (await machine.Patch("--dry-run")).Succeeded().Changes);

        Assert.Equal([NewFile, WebFile], await KeptFiles(machine));
    }

    [Theory]
    [Long]
    [InlineData("TERM")]
    [InlineData("KILL")]
    public async Task A_download_that_is_cut_off_leaves_only_what_an_earlier_one_has_kept(string signal)
    {
        await using var machine = await Machine();
        await machine.Install(new Package("lab-db", "1.0"));
        await machine.Publish(new Package("lab-db", "2.0"));
        (await Run(machine, ForWindow, "--dry-run", "--exclude", "lab-web")).Succeeded();
        machine.Write("/usr/local/bin/apt-get", $"""
            #!/bin/sh
            case $* in *--download-only*) ;; *) exec /usr/bin/apt-get "$@" ;; esac
            /usr/bin/apt-get "$@"
            echo half >{Kept}/files/partial/{WebFile}
            kill -{signal} $(cat /run/patch.pid)
            """);
        await machine.Succeed("chmod +x /usr/local/bin/apt-get");

        await using (var download = machine.StartScript($"{ForWindow}\n{DebianMachine.Script}", "--dry-run"))
        {
            Assert.NotEqual(0, (await download.End()).ExitCode);
        }

        (await machine.Patch("--dry-run")).Succeeded();
        Assert.Equal(["lab-db_2.0_all.deb"], await KeptFiles(machine));
    }

    [Fact]
    [Long]
    public async Task A_check_during_a_download_does_not_take_it_for_a_killed_one()
    {
        await using var machine = await Machine();
        machine.Write("/usr/local/bin/apt-get", """
            #!/bin/sh
            case $* in *--download-only*) ;; *) exec /usr/bin/apt-get "$@" ;; esac
            /usr/bin/apt-get "$@"
            echo all is here
            cat /run/go-on
            """);
        await machine.Succeed("chmod +x /usr/local/bin/apt-get; mkfifo /run/go-on");
        await using var download = machine.StartScript($"{ForWindow}\n{DebianMachine.Script}", "--dry-run");
        await download.HasSaid("all is here");

        (await machine.Patch("--dry-run")).Succeeded();
        await machine.Succeed("echo >/run/go-on");

        Assert.True(PatchRun.Of(await download.End()).Succeeded().Fetched);
        Assert.Equal([NewFile, WebFile], await KeptFiles(machine));
    }

    [Fact]
    [Long]
    public async Task A_download_gives_way_when_the_disk_has_become_full()
    {
        await using var machine = await Machine();
        await machine.Succeed("mkdir /var/cache/nannyorleans; mount -t tmpfs -o size=200m small /var/cache/nannyorleans");
        (await Run(machine, ForWindow, "--dry-run")).Succeeded();
        await machine.Succeed("mount -t tmpfs -o remount,size=40m small /var/cache/nannyorleans");

        (await machine.Patch("--dry-run")).Succeeded();

        await machine.Succeed($"test ! -e {Kept}");
    }

    [Fact]
    [Long]
    public async Task A_download_that_fails_keeps_nothing()
    {
        await using var machine = await Machine();
        await machine.Succeed($"rm /srv/repo/{WebFile}");

        (await Run(machine, ForWindow, "--dry-run")).Failed("repository-unreachable");

        await machine.Succeed($"{NothingIsKept} && ! ls /var/cache/apt/archives/*.deb");
    }

    [Fact]
    [Long]
    public async Task A_download_for_a_window_needs_room_for_its_installation()
    {
        await using var machine = await Machine();
        await machine.Publish(new Package("lab-web", "3.0") { Fields = "Installed-Size: 2000000000" });

        var refusal = (await Run(machine, ForWindow, "--dry-run")).Failed("no-space").Error!.Message;

        Assert.Matches("1 for the download, 195[0-9]{4} for the installation and 100 as a reserve", refusal);
        Assert.Empty(await KeptFiles(machine));
    }

    [Fact]
    [Long]
    public async Task The_download_before_a_snapshot_uses_apts_own_cache_and_leaves_it_as_it_is()
    {
        await using var machine = await Machine();
        await machine.Succeed($"mv /srv/repo/{WebFile} /var/cache/apt/archives/");

        Assert.True((await Run(machine, Fetch, "--dry-run")).Succeeded().Fetched);

        Assert.Equal([NewFile], await KeptFiles(machine));
        Assert.Equal($"/var/cache/apt/archives/{WebFile}\n", await machine.Succeed("ls /var/cache/apt/archives/*.deb"));
        await machine.Succeed($"rm /srv/repo/{NewFile}");
        Assert.Equal(2, (await machine.Patch()).Succeeded().Packages.Count);
    }

    [Fact]
    [Long]
    public async Task A_failed_download_before_a_snapshot_leaves_its_whole_files_for_the_next_try()
    {
        await using var machine = await Machine();
        await machine.Succeed($"mv /srv/repo/{WebFile} /srv/");
        (await Run(machine, Fetch, "--dry-run")).Failed("repository-unreachable");

        await machine.Succeed($"mv /srv/{WebFile} /srv/repo/ && rm /srv/repo/{NewFile}");

        Assert.True((await Run(machine, Fetch, "--dry-run")).Succeeded().Fetched);
    }

    [Fact]
    [Long]
    public async Task A_cache_on_another_file_system_gets_copies()
    {
        await using var machine = await Machine();
        await machine.Succeed("mount -t tmpfs -o size=4g other /var/cache/apt/archives");
        (await Run(machine, ForWindow, "--dry-run")).Succeeded();
        await machine.Succeed("rm /srv/repo/*.deb");

        Assert.Equal(2, (await machine.Patch()).Succeeded().Packages.Count);
    }

    [Fact]
    [Long]
    public async Task A_time_that_is_no_number_is_refused()
    {
        await using var machine = await Machine();
        (await Run(machine, $"{Fetch} NANNY_KEEP_UNTIL=tomorrow", "--dry-run")).Failed("invalid-argument", 2);
    }

    private static void AddDockersHooks(DebianMachine machine)
    {
        const string Clean = "{ \"rm -f /var/cache/apt/archives/*.deb\"; };\n";
        machine.Write("/etc/apt/apt.conf.d/docker-clean", $"DPkg::Post-Invoke {Clean}APT::Update::Post-Invoke {Clean}");
    }

    private static async Task<string[]> KeptFiles(DebianMachine machine)
    {
        var names = await machine.Succeed($"find {Kept}/files ! -type d -printf '%P\\n' | sort");
        return names.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static async Task<DebianMachine> Machine()
    {
        var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0") { Fields = "Depends: lab-new" }, new("lab-new", "2.0"));
        machine.Write("/etc/apt/sources.list", machine.Read("/etc/apt/sources.list").Replace("file:", "copy:", StringComparison.Ordinal));
        return machine;
    }

    private static async Task<PatchRun> Run(DebianMachine machine, string variables, params string[] arguments)
    {
        await using var command = machine.StartScript($"{variables}\n{DebianMachine.Script}", arguments);
        return PatchRun.Of(await command.End());
    }
}
