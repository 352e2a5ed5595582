namespace NannyOrleans.Scripts.Tests;

/// <summary><c>NANNY_FETCH</c> and <c>NANNY_OFFLINE</c> with the real apt. Its repository is one that it must copy from.</summary>
public sealed class AptDownloadTests
{
    [Fact]
    public async Task What_a_check_has_downloaded_is_installed_without_the_repository_and_in_spite_of_Dockers_hooks()
    {
        await using var machine = await Machine();
        const string Clean = "{ \"rm -f /var/cache/apt/archives/*.deb\"; };\n";
        machine.Write("/etc/apt/apt.conf.d/docker-clean", $"DPkg::Post-Invoke {Clean}APT::Update::Post-Invoke {Clean}");

        var planned = (await Run(machine, "NANNY_FETCH", "--dry-run")).Succeeded();
        Assert.True(planned.Fetched);
        Assert.Equal("1.0 installed", await machine.Version("lab-web"));

        await machine.Succeed("rm -r /srv/repo /srv/no-fixes");
        var applied = (await Run(machine, "NANNY_OFFLINE", "--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(["lab-new - 2.0", "lab-web 1.0 2.0"], applied.Changes);
        Assert.Null(applied.Fetched);
    }

    [Fact]
    [Long]
    public async Task Nothing_but_the_whole_download_is_installed_offline()
    {
        await using var machine = await Machine();
        (await Run(machine, "NANNY_OFFLINE")).Failed("apt-failed");

        (await Run(machine, "NANNY_FETCH", "--dry-run")).Succeeded();
        (await Run(machine, "NANNY_OFFLINE", "--exclude", "lab-web")).Failed("plan-changed");
        await machine.Succeed("rm /var/cache/apt/archives/lab-new*");
        Assert.Contains("lab-new", (await Run(machine, "NANNY_OFFLINE")).Failed("apt-failed").Error!.Message);
        Assert.Equal("1.0 installed", await machine.Version("lab-web"));

        Assert.Null((await machine.Patch("--dry-run")).Succeeded().Fetched);
        await machine.Succeed("test ! -e /var/cache/nannyorleans");
    }

    [Theory]
    [Long]
    [InlineData("rm /srv/repo/lab-new*", "repository-unreachable")]
    [InlineData("mount -t tmpfs -o size=60m small /var/cache/apt/archives", "no-space")]
    public async Task A_download_that_cannot_be_made_fails_the_check(string trouble, string code)
    {
        await using var machine = await Machine();
        await machine.Succeed(trouble);
        Assert.Null((await Run(machine, "NANNY_FETCH", "--dry-run")).Failed(code).Fetched);
        (await Run(machine, "NANNY_OFFLINE")).Failed("apt-failed");
    }

    private static async Task<DebianMachine> Machine()
    {
        var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0") { Fields = "Depends: lab-new" }, new("lab-new", "2.0"));
        machine.Write("/etc/apt/sources.list", machine.Read("/etc/apt/sources.list").Replace("file:", "copy:", StringComparison.Ordinal));
        return machine;
    }

    private static async Task<PatchRun> Run(DebianMachine machine, string variable, params string[] arguments)
    {
        await using var command = machine.StartScript($"{variable}=1\n{DebianMachine.Script}", arguments);
        return PatchRun.Of(await command.End());
    }
}

/// <summary>The same with the other real package managers. Their repository is a web server on the container's loopback.</summary>
[Collection(nameof(FamilyLab))]
public sealed class FamilyDownloadTests(FamilyLab lab)
{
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
    [InlineData("dnf", "/etc/yum.repos.d/lab.repo")]
    [InlineData("zypper", "/etc/zypp/repos.d/lab.repo")]
    [InlineData("pacman", "/etc/pacman.conf")]
    public async Task What_a_check_has_downloaded_is_installed_without_the_repository(string family, string sources)
    {
        var container = await lab.Container(family);
        await container.Run($"sed -i -E 's,(file|dir):///srv,http://127.0.0.1:8000,' {sources}\n{Server}");

        // Each refresh is due, and pacman's own lists are older than the repository's.
        await container.Run("rm -f /var/lib/pacman/sync/*; [ ! -d /etc/zypp ] || echo 'repo.refresh.delay = 0' >>/etc/zypp/zypp.conf");
        var before = await container.Versions();

        var planned = (await container.PatchAfter("export NANNY_FETCH=1", "--dry-run")).Succeeded();
        Assert.Equal((true, 4), (planned.Fetched, planned.Packages.Count));
        Assert.Equal(before, await container.Versions());
        await container.Run("test ! -e /var/lib/pacman/sync/lab.db && kill $(cat /root/server.pid)");

        var applied = (await container.PatchAfter("export NANNY_OFFLINE=1", "--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(planned.Changes, applied.Changes);
        Assert.Empty(before.Intersect(await container.Versions()));
    }
}
