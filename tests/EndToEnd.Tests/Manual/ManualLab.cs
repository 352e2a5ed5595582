using System.Text;
using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests.Manual;

/// <summary>The fleet that the manual's examples name, with a new server. Its machines are checked, and nothing is set.</summary>
internal sealed class ManualLab : IAsyncDisposable
{
    private const int Shop = 100, Db = 101, Wiki = 102, Mail = 201;

    private const string Project = """
        until docker info >/dev/null 2>&1; do sleep 0.2; done
        lab-image shop:1 one ''
        mkdir -p /srv/shop; cd /srv/shop
        echo 'services: {web: {image: "127.0.0.1:5000/shop:1", network_mode: host, restart: unless-stopped}}' >compose.yml
        docker compose up -d
        lab-image shop:1 two ''
        """;

    private const string Application = """
        echo 1.4.0 >/etc/app.version
        cat >/usr/local/bin/app <<'END'
        #!/bin/sh
        if [ "$1" = upgrade ]; then echo 1.5.0 >/etc/app.version; else echo "app version $(cat /etc/app.version) (latest: 1.5.0)"; fi
        END
        chmod 755 /usr/local/bin/app
        """;

    // The script comes from a server on the container's own loopback.
    private const string HelperScript = """
        cat >/lab-init <<'END'
        perl -MIO::Socket::INET -e '$SIG{PIPE} = "IGNORE";
            $s = IO::Socket::INET->new(Listen => 9, LocalPort => 8000, ReuseAddr => 1); open P, ">/run/scripts.pid"; print P $$; close P;
            while ($c = $s->accept) { 1 while <$c> =~ /\S/; print $c "HTTP/1.0 200 OK\r\n\r\necho 2.0 | tee ~/.wiki\n"; close $c }' &
        END
        echo 1.0 >/root/.wiki
        echo 'bash -c "$(curl -fsSL http://127.0.0.1:8000/main/ct/wiki.sh)"' >/usr/bin/update
        setsid sh /lab-init </dev/null >/dev/null 2>&1
        until [ -s /run/scripts.pid ]; do sleep 0.05; done
        """;

    private const string Fixes = """
        { "lab-tls": { "CVE-2030-1000": { "releases": { "trixie": { "status": "resolved", "fixed_version": "3.0.13" } } } } }
        """;

    // Examples name other machines and files in /etc. So the server and the shell find no name, and write only into the test's directory.
    private const string Enclosure = """
        #!/bin/sh
        own=${0%/*}
        unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
        export HOME="$own/home" TMPDIR="$own/home" XDG_CONFIG_HOME="$own/home/.config"
        exec unshare --mount sh -ec '
            mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf; mount --bind "$0" "$0"; mount -o remount,bind,ro /
            cd "$HOME"; exec "$@"' "$own" "$@"
        """;

    private static readonly string[] Hosts = ["pve1", "pve2", "pve3"];

    // No other program of this machine is on the shell's PATH, so a block that lacks its mark can't install or restart anything here.
    private static readonly string[] Tools = ["cat", "curl", "cut", "date", "grep", "head", "jq", "sed", "sha256sum", "sort", "tail", "wc"];

    private static readonly TimeSpan LongestPage = TimeSpan.FromMinutes(20);

    private readonly DataDirectory directory = new();
    private LabCluster? lab;
    private Server? server;

    /// <summary>Starts it, with what only this page needs.</summary>
    public async Task Start(string page)
    {
        await Enclose();
        var hasApplications = page is "applications.md";
        var starting = StartLab(hasApplications);
        try
        {
            server = await Server.StartProgram(
                directory.PathOf("server"), directory.PathOf("data"), ("NANNY_Silo__UpdateChecks", "daily"),
                ("NANNY_Advisories__AllowSmallFiles", "true"));
        }
        finally
        {
            await starting;
        }

        await Task.WhenAll(Hosts.Select(host => lab!.Register(host, server, more: hasApplications ? "update_commands: true" : "")));
        Array.ForEach(Hosts, host => lab!.StartAgent(host));
        await server.Knows(hosts: Hosts.Length, containers: 4); // the VM has named its system, too
        await Prepare("nannyctl check");
        if (hasApplications)
        {
            await server.Until(
                () => server.Get("/api/applications"),
                items => $"{items}".Contains("compose:shop/web") && $"{items}".Contains("application:wiki"),
                "the image and the helper script");
        }

        if (page is "vulnerabilities.md")
        {
            await ImportAdvisories();
        }
    }

    /// <summary>Runs a script in bash, signed in as the administrator and without a terminal.</summary>
    public async Task<(int ExitCode, string Output)> Shell(string script)
    {
        var path = directory.PathOf("page");
        await File.WriteAllTextAsync(path, $"exec 2>&1; PATH={directory.PathOf("bin")}; {script}");
        using var limit = new CancellationTokenSource(LongestPage);
        var (output, errors) = (new StringBuilder(), new StringBuilder());
        var shell = Cli.Wrap(directory.PathOf("enclosed")).WithArguments(["bash", path]).WithValidation(CommandResultValidation.None)
            .WithEnvironmentVariables(variables => variables
                .Set("NANNY_URL", server!.Url)
                .Set("NANNY_TOKEN", server.Client.DefaultRequestHeaders.Authorization!.Parameter));
        try
        {
            var ended = await (shell | (output, errors)).ExecuteAsync(limit.Token);
            return (ended.ExitCode, $"{output}{errors}");
        }
        catch (OperationCanceledException)
        {
            return (-1, $"{output}\nIt has not ended after {LongestPage.TotalMinutes} minutes.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (lab?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (server?.DisposeAsync() ?? ValueTask.CompletedTask);
        directory.Dispose();
    }

    private async Task Enclose()
    {
        Directory.CreateDirectory(directory.PathOf("home"));
        Directory.CreateDirectory(directory.PathOf("bin"));
        File.CreateSymbolicLink(directory.PathOf("bin/nannyctl"), BuiltProgram.Of("Ctl"));
        Array.ForEach(Tools, tool => File.CreateSymbolicLink(directory.PathOf($"bin/{tool}"), $"/usr/bin/{tool}"));
        await File.WriteAllTextAsync(directory.PathOf("nsswitch.conf"), "passwd: files\ngroup: files\nhosts: files\n");
        await WriteProgram("enclosed", Enclosure);
        await WriteProgram("server", $"#!/bin/sh\nexec '{directory.PathOf("enclosed")}' '{BuiltProgram.Of("Api")}'");
    }

    // Another process writes it. A file that this one has open when it forks for another test can't be executed.
    private async Task WriteProgram(string name, string text) =>
        await (text | Cli.Wrap("install").WithArguments(["-m", "700", "/dev/stdin", directory.PathOf(name)])).ExecuteBufferedAsync();

    private async Task StartLab(bool hasApplications)
    {
        var engine = hasApplications ? " docker" : ""; // its layer also has curl, which a helper script needs
        await File.WriteAllLinesAsync(directory.PathOf("plan"),
        [
            .. Hosts.Select((host, at) => $"host {at + 1} {host} 10.95.0.1{at + 1}"),
            $"guest {Shop} lxc pve1 on shop{engine}",
            $"guest {Db} lxc pve1 on db",
            $"guest {Wiki} lxc pve2 on wiki{engine}",
            $"guest {Mail} qemu pve3 on mail",
        ]);
        lab = new(directory.PathOf("lab"));
        await lab.Verb("up", "--plan", directory.PathOf("plan"));
        foreach (var vmid in (int[])[Shop, Db, Wiki, Mail])
        {
            await lab.Verb("conf", $"{vmid}", vmid is Mail ? "scsi0" : "rootfs", $"local-lvm:vm-{vmid}-disk-0,size=4G");
        }

        await lab.Verb("conf", $"{Shop}", "tags", "web");
        await lab.Verb("conf", $"{Wiki}", "tags", "web");
        if (hasApplications)
        {
            await lab.Inside(Shop, "sh", "-ec", Project);
            await lab.Inside(Db, "sh", "-ec", Application);
            await lab.Inside(Wiki, "sh", "-ec", HelperScript);
        }
    }

    private async Task ImportAdvisories()
    {
        var today = TimeProvider.System.GetUtcNow();
        await File.WriteAllTextAsync(directory.PathOf("home/debian.json"), Fixes);
        await File.WriteAllTextAsync(directory.PathOf("home/exploited.json"), $$"""
            {
              "dateReleased": "{{today:O}}", "count": 1,
              "vulnerabilities": [{ "cveID": "CVE-2030-1000", "dateAdded": "{{today:yyyy-MM-dd}}" }]
            }
            """);
        await Prepare("nannyctl advisories import debian.json exploited.json");
    }

    private async Task Prepare(string command)
    {
        var (exitCode, output) = await Shell(command);
        Assert.True(exitCode is 0, $"{command} ended with {exitCode}:\n{output}");
    }
}
