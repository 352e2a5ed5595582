using NannyOrleans.Health.Observations;

namespace NannyOrleans.Scripts.Tests;

/// <summary>What <c>observe.sh</c> reads from configuration files and firewall rules as people write them.</summary>
public sealed class ObserveTests
{
    [Theory]
    [InlineData("nginx", "server { server_name wiki.lan www.wiki.lan *.x.lan _; # server_name old.lan;\n}", "wiki.lan www.wiki.lan", false)]
    [InlineData("nginx", "upstream app { server unix:/run/app.sock; }\nserver { location / { proxy_pass http://app; } }", "", false)]
    [InlineData("nginx", "upstream app {\n server 192.0.2.7:80;\n}\nserver { location / { proxy_pass http://app; } }", "", true)]
    [InlineData("apache2", "ServerName https://Shop.lan:443\r\nServerAlias a.lan\r\nProxyPass / http://app.lan/\r", "a.lan shop.lan", true)]
    [InlineData("caddy", "git.lan, https://code.lan {\n\treverse_proxy :3000\n}", "code.lan git.lan", false)]
    [InlineData("haproxy", "acl notes hdr(host) -i notes.lan\n  server one 192.0.2.7:80", "notes.lan", true)]
    [InlineData("lighttpd", "$HTTP[\"host\"] == \"photos.lan\" {\n}", "photos.lan", false)]
    [InlineData("traefik", "rule: \"Host(`a.lan`) || Host(`b.lan`)\"", "a.lan b.lan", false)]
    public async Task Site_names_and_remote_backends_are_found(string server, string settings, string names, bool hasRemoteBackends)
    {
        await using var machine = await DebianMachine.Start();
        await machine.Succeed($"mkdir -p /etc/{server}; cp /usr/bin/sleep /srv/{server}; /srv/{server} infinity </dev/null >/dev/null 2>&1 &");
        machine.Write($"/etc/{server}/site.conf", $"{settings}\n");

        var observed = await Observe(machine, $"until grep -qx {server} /proc/[0-9]*/comm; do :; done; observe_web_servers");

        Assert.Equal((names, hasRemoteBackends), (string.Join(' ', observed.Names.Sites), observed.Names.HasRemoteBackends));
    }

    [Fact]
    public async Task Sites_beyond_the_limit_are_counted()
    {
        await using var machine = await DebianMachine.Start();

        var observed = await Observe(machine, "seq -f 'server_name s%g.lan;' 100 399 | print_site_names");

        Assert.Equal("Sites beyond the limit of 128: s228.lan, s229.lan, s230.lan and 169 more", observed.Results[0].Omitted);
    }

    [Fact]
    public async Task The_owners_iptables_rules_are_counted_and_those_of_Docker_and_fail2ban_are_not()
    {
        await using var machine = await DebianMachine.Start();
        machine.Write("/rules", """
            *nat
            -A POSTROUTING -s 10.8.0.0/24 -o eth0 -j MASQUERADE
            -A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE
            *filter
            :INPUT DROP [0:0]
            :FORWARD DROP [0:0]
            -A INPUT -p tcp --dport 22 -j ACCEPT
            -A INPUT -j f2b-sshd
            -A f2b-sshd -s 192.0.2.9/32 -j REJECT

            """);
        await machine.Succeed("printf '#!/bin/sh\\ncat /rules\\n' >/usr/local/bin/iptables-save; chmod +x /usr/local/bin/iptables-save");

        var chains = (await Observe(machine, "observe_firewall")).Results.Where(result => result.Rules is not null);

        Assert.Equal([("ip nat POSTROUTING", 1), ("ip filter INPUT", 2)], chains.Select(chain => (chain.Id.Name, chain.Rules!.Value)));
    }

    [Theory]
    [InlineData(0, "web.service broken.service queued.service enabled.timer vpn@home.service aliased.service sysv.service ssh.socket")]
    [InlineData(124, "*.socket *.timer *.service")]
    public async Task Idle_units_are_not_queried_unless_the_list_of_units_is_cut_off(int exitCode, string queried)
    {
        await using var machine = await DebianMachine.Start();
        machine.Write("/states", """
              web.service      loaded    active   running       Web
            * broken.service   loaded    failed   failed        Broken
              idle.service     loaded    inactive dead          Idle
            * gone.service     not-found inactive dead          gone.service
              queued.service   loaded    inactive dead    start Queued
              enabled.timer    loaded    inactive dead          Enabled
              vpn@home.service loaded    inactive dead          VPN
              aliased.service  loaded    inactive dead          Aliased
              sysv.service     loaded    inactive dead          LSB: old
              ssh.socket       loaded    inactive dead          SSH

            """);
        machine.Write("/usr/local/bin/systemctl", $"""
            #!/bin/sh
            case $1 in list-units) cat /states; exit {exitCode} ;; show) echo "$*" >/queried ;; esac
            """);
        await machine.Succeed("""
            set -e; chmod +x /usr/local/bin/systemctl
            mkdir -p /etc/systemd/system/a.target.wants /run/systemd/system /run/systemd/generator.late
            ln -s /lib/systemd/system/enabled.timer /lib/systemd/system/vpn@.service /etc/systemd/system/a.target.wants
            ln -s /lib/systemd/system/aliased.service /run/systemd/system/alias.service
            touch /run/systemd/generator.late/sysv.service
            """);

        await Observe(machine, "observe_units");

        Assert.EndsWith($" -- {queried}\n", machine.Read("/queried"), StringComparison.Ordinal);
    }

    private static async Task<MachineObservation> Observe(DebianMachine machine, string part)
    {
        var script = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Scripts", "observe.sh"));
        await using var command = machine.StartScript($"{script}is_first=1; begin_observation; {part}; echo end\n", []);
        return ObservationReader.Read(FactSheet.Parse((await command.End()).Output), []);
    }
}
