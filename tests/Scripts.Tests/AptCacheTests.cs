namespace NannyOrleans.Scripts.Tests;

/// <summary>apt's cache of all lists takes as long to make as the rest of a check. It is made when it has to be, and only then.</summary>
public sealed class AptCacheTests
{
    private const string CacheTime = "stat -c %y /var/cache/apt/pkgcache.bin";

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_check_keeps_it_until_a_new_list_comes_even_one_of_the_same_size_and_time(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Install(new Package("lab-web", "1.0"));
        await Offer("2.0");
        await machine.Patch("--dry-run");
        var madeAt = await machine.Succeed(CacheTime);

        var again = (await machine.Patch("--dry-run")).Succeeded();
        Assert.Equal(["lab-web 1.0 2.0"], again.Changes);
        Assert.Equal(madeAt, await machine.Succeed(CacheTime));

        await Offer("3.0");
        Assert.Equal(["lab-web 1.0 3.0"], (await machine.Patch("--dry-run")).Succeeded().Changes);

        // apt copies the lists of such a source, as it does those of a server.
        Task Offer(string version) => machine.Succeed($"""
            echo 'deb [trusted=yes] copy:/srv/repo ./' >/etc/apt/sources.list
            cd /srv/repo
            printf 'Package: lab-web\nVersion: {version}\nArchitecture: all\nFilename: ./web.deb\nSize: 1\n' >Packages
            printf 'Date: Thu, 01 Jan 1970 00:00:00 UTC\nSHA256:\n %.64s %s Packages\n' "$(sha256sum Packages)" $(wc -c <Packages) >Release
            touch -d 2020-01-01 Packages Release
            """);
    }

    [Theory]
    [InlineData("true", 1)]
    [InlineData("DPKG_FRONTEND_LOCKED=1 dpkg -i /root/lab-other*.deb", 2)]
    public async Task An_installation_asks_for_all_versions_again_only_when_somebody_else_has_installed_one(string meanwhile, int asked)
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0"));
        await new Package("lab-other", "1.0").Build(machine.Outside("/root"));
        machine.Write("/etc/apt/apt.conf.d/other", $"DPkg::Post-Invoke {{ \"{meanwhile}\"; }};\n");
        machine.Write("/usr/local/bin/apt-cache", "#!/bin/sh\necho \"$*\" >>/root/asked\nexec /usr/bin/apt-cache \"$@\"\n");
        await machine.Succeed("chmod +x /usr/local/bin/apt-cache");

        var list = (await machine.Patch()).Succeeded().List;

        Assert.Equal(asked, machine.Read("/root/asked").Split('\n').Count(call => call.Contains(" dpkg ", StringComparison.Ordinal)));
        Assert.Equal((await machine.Patch("--dry-run")).Succeeded().List.Id, list.Id);
    }
}
