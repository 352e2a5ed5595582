namespace NannyOrleans.Scripts.Tests;

/// <summary>
/// The install line and the scripts of the agent's package, with real apt and dpkg. The agent itself and systemd are stand-ins, and so are
/// a server and two proxies on the machine's own loopback.
/// </summary>
public sealed class AgentPackageTests
{
    private const string Install = "sh /root/install.sh --server http://127.0.0.1:8090 2>&1";
    private const string Uninstall = "sh /root/install.sh --uninstall 2>&1";

    // 8090 is the server, 3128 a proxy that answers for it, and 3142 one that refuses everything. Each request is a line of /requests.
    private const string Network = """
        use IO::Socket::INET;
        socket(my $control, 2, 2, 0);
        my $up = pack 'Z16 s x22', 'lo', 1;
        ioctl($control, 0x8914, $up) or die "lo: $!";
        for my $port (8090, 3128, 3142) {
            my $listener = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$port", Listen => 9) or die "$port: $!";
            next if fork;
            while (my $client = $listener->accept) {
                my (undef, $target) = split ' ', scalar <$client>;
                while (<$client>) { last if /^\r$/ }
                open my $log, '>>', '/requests'; print $log "$port $target\n"; close $log;
                my ($status, $body) = ($port == 3142 ? '403 Forbidden' : '404 Not Found', '');
                if ($port != 3142 && $target =~ m{/packages/(.*)} && open my $file, '<', "/srv/server/$1") {
                    local $/;
                    ($status, $body) = ('200 OK', scalar <$file>);
                }
                print $client "HTTP/1.1 $status\r\nConnection: close\r\nContent-Length: ", length $body, "\r\n\r\n$body";
            }
        }
        """;

    private const string Agent = """
        #!/bin/sh
        echo "nannyagent $*" >>/calls
        [ "$1" = prepare-removal ] || exit 0
        [ ! -e /busy ] || [ "$2" = --force ] || exit 1
        [ ! -e /busy-later ] || [ "$2" = --check ]
        """;

    private const string Release = """
        release() {
            mkdir -p /p/DEBIAN /p/usr/bin /p/usr/lib/nannyagent /srv/server && cd /srv/server
            printf 'Package: nannyagent\nVersion: %s\nArchitecture: all\nMaintainer: x\nDescription: x\n' "$1" >/p/DEBIAN/control
            for script in postinst prerm postrm; do install /root/$script.sh /p/DEBIAN/$script; done
            install /root/nannyagent /p/usr/bin/ && install /root/upgrade.sh /p/usr/lib/nannyagent/upgrade
            : >/p/usr/lib/nannyagent/config.yml
            dpkg-deb -Znone -b /p a.deb
            { cat /p/DEBIAN/control; echo "Filename: a.deb"; echo "Size: $(wc -c <a.deb)"; } >Packages
            echo "SHA256: $(sha256sum <a.deb | cut -c1-64)" >>Packages
        }
        """;

    [Theory]
    [InlineData("Acquire::http::Proxy \"http://127.0.0.1:3142\";")]
    [InlineData("Acquire::http::Proxy::127.0.0.1 \"http://127.0.0.1:3142\";", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("Acquire::http::Proxy-Auto-Detect \"/usr/local/bin/detect\";", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("Acquire::http::ProxyAutoDetect \"/usr/local/bin/detect\";", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task The_agent_is_installed_and_upgraded_past_the_proxy_that_other_repositories_keep(string setting)
    {
        await using var machine = await Host(setting);
        await machine.Succeed(Install);
        await Upgrade(machine);
        Assert.Equal(["8090"], Ports(machine));

        machine.Write("/requests", "");
        machine.Write("/etc/apt/sources.list", "deb http://127.0.0.1:8091/debian stable main\n");
        await machine.Succeed("apt-get update || true");
        Assert.Equal(["3142"], Ports(machine));
        Assert.DoesNotContain("/packages", machine.Read("/requests"), StringComparison.Ordinal);
    }

    [Long]
    [Theory]
    [InlineData("http_proxy=http://127.0.0.1:3128", "3128")]
    [InlineData("HTTP_PROXY=127.0.0.1:3128 no_proxy=27.0.0.1", "3128")]
    [InlineData("http_proxy=http://127.0.0.1:3128 NO_PROXY='localhost, 127.0.0.1'", "8090")]
    [InlineData("https_proxy=http://127.0.0.1:3128", "8090")]
    public async Task Apt_takes_the_way_that_the_agent_takes_also_when_the_line_is_run_again(string variables, string port)
    {
        await using var machine = await Host("Acquire::http::Proxy \"http://127.0.0.1:3142\";");
        await machine.Succeed($"{variables} {Install} && {Install}");
        await Upgrade(machine);
        Assert.Equal([port], Ports(machine));
    }

    [Long]
    [Fact]
    public async Task What_the_host_allows_is_set_before_it_registers_and_only_when_the_line_says_so()
    {
        await using var machine = await Host("");
        await machine.Succeed($"{Install} --watch-only --update-commands && {Install} && {Install} --no-watch-only --no-update-commands");

        var calls = await machine.Succeed("grep -oE '^nannyagent (set .*|register)' /calls | cut -d ' ' -f 2- | paste -sd ,");
        Assert.Equal(
            "set watch_only true,set update_commands true,register,register,set watch_only false,set update_commands false,register\n",
            calls);
    }

    [Long]
    [Fact]
    public async Task An_agent_that_the_owner_holds_is_not_upgraded()
    {
        await using var machine = await Host("");
        await machine.Succeed($"{Install} && apt-mark hold nannyagent");

        await machine.Succeed($"{Release}\nrelease 2 && ! /usr/lib/nannyagent/upgrade 2");

        Assert.Equal("1 installed", await machine.Version("nannyagent"));
        Assert.Equal("nannyagent\n", await machine.Succeed("apt-mark showhold"));
    }

    [Fact]
    public async Task A_job_in_the_way_refuses_the_removal_and_no_upgrade()
    {
        await using var machine = await Host("");
        await machine.Succeed($"dpkg -i /srv/server/a.deb && : >/busy && dpkg -i /srv/server/a.deb && : >/calls && ! {Uninstall}");
        Assert.DoesNotContain("stop", machine.Read("/calls"), StringComparison.Ordinal);

        await machine.Succeed("mv /busy /busy-later && : >/calls && ! dpkg --remove nannyagent");
        Assert.EndsWith(
            "stop nannyagent.service\nnannyagent prepare-removal\nstart nannyagent.service\n", machine.Read("/calls"),
            StringComparison.Ordinal);
        Assert.Equal("1 installed", await machine.Version("nannyagent"));

        await machine.Succeed($": >/calls && NANNY_FORCE_REMOVAL=1 {Uninstall} && test ! -e /etc/nannyagent");
        Assert.Equal("stop nannyagent.service\nnannyagent prepare-removal --force\nstop nannyagent.slice\n", machine.Read("/calls"));
    }

    [Long]
    [Fact]
    public async Task The_line_looks_after_an_older_agent_whose_package_does_not()
    {
        await using var machine = await Host("");
        machine.Write("/etc/pve/local/lxc/100.conf", "parent: nanny-01JDMT\n\n[mine]\n\n[nanny-01JDMT]\n");
        machine.Write("/etc/pve/local/qemu-server/200.conf", "[nanny-01JDMV]\n");
        machine.Write("/var/lib/nannyagent/jobs/01JDMT/steps/ha", "started");
        await machine.Succeed("dpkg -i /srv/server/a.deb && echo '#!/bin/sh' >/var/lib/dpkg/info/nannyagent.prerm");
        Assert.Contains("is under way", await machine.Succeed($"! {Uninstall}"), StringComparison.Ordinal);

        machine.Write("/var/lib/nannyagent/jobs/01JDMT/end.json", "{}");
        Assert.Contains(
            "them:\n  pct delsnapshot 100 nanny-01JDMT\n  qm delsnapshot 200 nanny-01JDMV\nBackups", await machine.Succeed(Uninstall),
            StringComparison.Ordinal);
    }

    private static IEnumerable<string> Ports(DebianMachine machine) =>
        machine.Read("/requests").Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line[..4]).Distinct();

    private static async Task Upgrade(DebianMachine machine)
    {
        await machine.Succeed($"{Release}\nrelease 2 && /usr/lib/nannyagent/upgrade 2");
        Assert.Equal("2 installed", await machine.Version("nannyagent"));
    }

    private static async Task<DebianMachine> Host(string aptSetting)
    {
        var machine = await DebianMachine.Start();
        foreach (var script in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Deploy"), "*.sh", SearchOption.AllDirectories))
        {
            machine.Write($"/root/{Path.GetFileName(script)}", await File.ReadAllTextAsync(script));
        }

        machine.Write("/root/nannyagent", Agent);
        machine.Write("/root/network.pl", Network);
        machine.Write("/etc/apt/apt.conf.d/76pveproxy", aptSetting + "\n");
        machine.Write("/etc/apt/apt.conf.d/99unsigned", "Acquire::AllowInsecureRepositories 1;\nAPT::Get::AllowUnauthenticated 1;\n");
        await machine.Succeed($$"""
            set -e
            stand_in() { printf '#!/bin/sh\n%s\n' "$2" >"$1"; chmod +x "$1"; }
            stand_in /usr/local/bin/detect 'echo http://127.0.0.1:3142'
            stand_in /usr/local/bin/curl 'echo key >"$5"'
            stand_in /usr/bin/deb-systemd-invoke 'echo "$*" >>/calls; [ "$1" != restart ] || echo 2 >/var/lib/nannyagent/reported'
            for program in /usr/bin/systemctl /usr/bin/deb-systemd-helper /usr/sbin/update-ca-certificates; do stand_in $program :; done
            mkdir -p /run/systemd/system /var/lib/nannyagent
            ln -s /proc/self/fd/0 /dev/stdin
            perl /root/network.pl >/root/network.log 2>&1 || { cat /root/network.log; exit 1; }
            {{Release}}
            release 1
            """);
        return machine;
    }
}
