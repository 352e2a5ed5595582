namespace NannyOrleans.Scripts.Tests;

/// <summary>Downloads with the real dnf, zypper and pacman. Their repository is a web server on the container's loopback.</summary>
[Collection(nameof(FamilyLab))]
public sealed class FamilyDownloadTests(FamilyLab lab)
{
    private const string ForWindow = $"export {AptDownloadTests.ForWindow}";
    private const string Kept = AptDownloadTests.Kept;
    private const string Packages = "-type f \\( -name 'lab-*.rpm' -o -name 'lab-*.pkg.tar*' \\)";
    private const string NothingIsLeft = $"{AptDownloadTests.NothingIsKept} && ! find /var/cache {Packages} | grep .";

    private const string Server = """
        cat >/root/server <<'END'
        use IO::Socket::INET;
        my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:8000", Listen => 20, ReuseAddr => 1) or die;
        if (my $pid = fork) { print $pid; exit }
        close STDOUT; close STDERR;
        $SIG{PIPE} = "IGNORE";
        while (my $client = $server->accept) {
            my ($verb, $path) = split / /, <$client>;
            while (<$client>) { last if /^\r?$/ }
            my ($status, $body) = ("404 Not Found", "");
            if (-f "/srv$path" && open my $file, "<", "/srv$path") { local $/; ($status, $body) = ("200 OK", <$file>) }
            print $client "HTTP/1.0 $status\r\nContent-Length: ", length $body, "\r\n\r\n", $verb eq "GET" ? $body : "";
        }
        END
        setsid perl /root/server </dev/null >/root/server.pid 2>/dev/null
        """;

    [Theory]
    [Long]
    [InlineData("dnf")]
    [InlineData("zypper")]
    [InlineData("pacman")]
    public async Task What_a_check_has_downloaded_is_installed_without_the_repository(string family)
    {
        var container = await Container(family);
        var before = await container.Versions();

        var planned = (await container.PatchAfter("export NANNY_FETCH=1", "--dry-run")).Succeeded();
        Assert.Equal((true, 4), (planned.Fetched, planned.Packages.Count));
        Assert.Equal(before, await container.Versions());
        await container.Run("test ! -e /var/lib/pacman/sync/lab.db && kill $(cat /root/server.pid)");

        var applied = (await container.PatchAfter("export NANNY_OFFLINE=1", "--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(planned.Changes, applied.Changes);
        Assert.Empty(before.Intersect(await container.Versions()));
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("pacman")]
    public async Task The_installation_after_a_download_needs_no_package_of_the_mirror(string family)
    {
        var container = await Container(family);
        var before = await container.Versions();

        var planned = (await container.PatchAfter(ForWindow, "--dry-run")).Succeeded();
        Assert.True(planned.Fetched);
        Assert.True(planned.DownloadBytes > 0);
        Assert.Equal(before, await container.Versions());
        await container.Run($"test ! -e /var/lib/pacman/sync/lab.db && find /srv {Packages} -delete");

        Assert.Equal(planned.Changes, (await container.Patch("--plan", planned.Fingerprint)).Succeeded().Changes);
        await container.Run(NothingIsLeft);
    }

    [Theory]
    [Long]
    [InlineData("dnf")]
    [InlineData("zypper")]
    [InlineData("pacman")]
    public async Task A_download_outlasts_other_runs_and_only_a_damaged_file_is_downloaded_again(string family)
    {
        var container = await Container(family);
        (await container.PatchAfter(ForWindow, "--dry-run")).Succeeded();
        await container.Run($"find /srv {Packages} ! -name 'lab-web*' -delete");

        Assert.True((await container.PatchAfter("export NANNY_FETCH=1", "--dry-run")).Succeeded().Fetched);
        Assert.Equal(2, (await container.Patch("--exclude", "lab-web,lab-db")).Succeeded().Packages.Count);
        (await container.Patch("--dry-run")).Succeeded();
        await container.Run($"printf damage | dd conv=notrunc of=$(find {Kept} -name 'lab-web*' ! -name '*.sig')");

        Assert.Equal(2, (await container.Patch()).Succeeded().Packages.Count);
        await container.Run(NothingIsLeft);
    }

    [Theory]
    [Long]
    [InlineData("dnf")]
    [InlineData("zypper")]
    [InlineData("pacman")]
    public async Task Nothing_stays_of_a_download_that_has_failed_or_expired(string family)
    {
        var container = await Container(family);
        await container.Run($"find /srv {Packages} -name 'lab-web*' -delete");

        (await container.PatchAfter(ForWindow, "--dry-run")).Failed("repository-unreachable");
        await container.Run(NothingIsLeft);

        Assert.True((await container.PatchAfter(ForWindow, "--dry-run", "--exclude", "lab-web")).Succeeded().Fetched);
        await container.Run(AptDownloadTests.Expire);
        (await container.Patch("--dry-run")).Succeeded();
        await container.Run(NothingIsLeft);
    }

    [Theory]
    [Long]
    [InlineData("dnf")]
    [InlineData("zypper")]
    [InlineData("pacman")]
    public async Task Nothing_is_downloaded_without_room(string family)
    {
        var container = await Container(family);
        await container.Run("mkdir -p /var/cache/nannyorleans && mount -t tmpfs -o size=60m,mode=755 small /var/cache/nannyorleans");

        var refusal = (await container.PatchAfter(ForWindow, "--dry-run")).Failed("no-space").Error!.Message;

        Assert.Contains("1 for the download", refusal);
        await container.Run($"! find /var/cache {Packages} | grep .");
    }

    [Fact]
    [Long]
    public async Task What_a_killed_download_has_left_in_the_cache_of_dnf_is_removed_by_the_next_check()
    {
        var container = await Container("dnf");
        await container.Intercept("*--downloadonly*", """dnf.real "$@"; kill -KILL $(cat /root/patch.pid); exit""");
        await using (var download = container.StartPatchAfter($"{ForWindow}; echo $$ >/root/patch.pid", "--dry-run"))
        {
            Assert.NotEqual(0, (await download.End()).ExitCode);
        }

        await container.Run($"find /var/cache/*dnf* {Packages} | grep .");

        (await container.Patch("--dry-run")).Succeeded();

        await container.Run(NothingIsLeft);
    }

    private async Task<FamilyContainer> Container(string family)
    {
        var sources = family switch
        {
            "dnf" => "/etc/yum.repos.d/lab.repo",
            "zypper" => "/etc/zypp/repos.d/lab.repo",
            _ => "/etc/pacman.conf",
        };
        var container = await lab.Container(family);
        await container.Run($"sed -i -E 's,(file|dir):///srv,http://127.0.0.1:8000,' {sources}\n{Server}");

        // Each refresh is due, and pacman's own lists are older than the repository's.
        await container.Run("rm -f /var/lib/pacman/sync/*; [ ! -d /etc/zypp ] || echo 'repo.refresh.delay = 0' >>/etc/zypp/zypp.conf");
        return container;
    }
}
