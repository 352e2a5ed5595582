using System.Text.Json.Nodes;
using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary><c>deploy/compose.yaml</c> with the release image, on Debian's Docker in a network of its own.</summary>
/// <remarks>There is no registry, so Debian's PostgreSQL and HAProxy are imported under the names of Docker Hub's images.</remarks>
[Long]
[Collection(nameof(PackageTests))]
public sealed class ComposeFileTests
{
    private const string Curl = "curl -sS --fail-with-body --cacert /root/deploy/tls.pem https://localhost";

    private const string Start = $$"""
        set -e
        ip link set dev lo up
        systemd-run --unit engine --property Delegate=yes dockerd
        timeout 60 sh -c 'until docker info >/dev/null 2>&1; do sleep 1; done'
        cp -r /opt/deploy /root/ && cd /root/deploy
        # Inside this container, Docker can't raise the limit for open files.
        sed -i -E "s/(soft|hard): [0-9]+/\1: $(ulimit -Hn)/g" compose.yaml
        sed -i -E 's/maxconn [0-9]+/maxconn 500/' haproxy/haproxy.cfg
        docker load --input /opt/made/repo/nannyorleans_*_image.tar
        docker import -c 'ENV PATH=/usr/lib/postgresql/17/bin:/usr/bin' -c 'CMD ["start-postgres"]' /opt/made/debian.tar postgres:16
        docker import -c 'USER 99' -c 'CMD ["/usr/sbin/haproxy", "-W", "-db", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]' \
            /opt/made/debian.tar haproxy:3.0
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt
        cat tls.crt tls.key >tls.pem && chmod 644 tls.pem
        printf '%s\n' COMPOSE_PROJECT_NAME=nannyorleans NANNY_VERSION={{Releases.Old}} POSTGRES_PASSWORD=secret \
            'NANNY_ADMIN_PASSWORD={{Server.Password}}' >.env
        docker compose up --detach
        """;

    private const string StartPostgres = """
        #!/bin/sh -e
        cd /var/lib/postgresql && chown postgres: data
        as='setpriv --reuid postgres --regid postgres --clear-groups'
        echo "$POSTGRES_PASSWORD" >password
        $as initdb -D data -U "$POSTGRES_USER" --pwfile password -A scram-sha-256 -E UTF8
        echo "CREATE DATABASE $POSTGRES_DB" | $as postgres --single -D data postgres
        echo 'host all all all scram-sha-256' >>data/pg_hba.conf
        install -d -o postgres /var/run/postgresql
        exec $as postgres -D data -c 'listen_addresses=*'
        """;

    [Fact]
    public async Task Three_servers_start_serve_the_agents_packages_send_a_notification_and_make_a_backup()
    {
        Releases.Need();
        using var made = new DataDirectory();
        await Task.WhenAll(BuildImage(made), BuildStandIn(made));
        await using var machine = await SystemdMachine.BootWithDocker(
            server: null, network: "empty", (made.Path, "/opt/made"), ($"{BuiltProgram.Repository}/deploy", "/opt/deploy"));
        await Run(Start);

        await Until($"{Curl}/readyz", "ready");
        var form = $"grant_type=password&client_id=nanny-cli&scope=api&username=admin&password={Server.Password}";
        var token = JsonNode.Parse(await machine.Succeed($"{Curl}/connect/token -d '{form}'"))!["access_token"];
        var signedIn = $"-H 'Authorization: Bearer {token}' -H 'Content-Type: application/json'";
        await Until($"{Curl}/api/server {signedIn} | grep -o '\"online\"' | wc -l", "3");
        Assert.Contains("server='https://localhost'", await machine.Succeed($"{Curl}/install.sh"), StringComparison.Ordinal);
        await machine.Succeed($"{Curl}/packages/nannyagent_{Releases.Old}_amd64.deb -o /root/agent.deb && dpkg-deb --info /root/agent.deb");

        // The receiver is outside Docker, at an address that only a network with a way out reaches.
        await machine.Write("/root/www/cgi-bin/hook", "#!/bin/sh\nhead -c $CONTENT_LENGTH >/root/received\nprintf '\\r\\n'\n");
        await machine.Succeed($$"""
            set -e
            chmod +x /root/www/cgi-bin/hook && ip address add 192.0.2.1/32 dev lo
            systemd-run busybox httpd -f -p 192.0.2.1:8000 -h /root/www
            {{Curl}}/api/notifications/targets/hook {{signedIn}} -X PUT -d '{"kind":"webhook","url":"http://192.0.2.1:8000/cgi-bin/hook"}'
            {{Curl}}/api/notifications/targets/hook/test {{signedIn}} -X POST
            grep 'has tested this target' /root/received
            """);

        await Run("cd /root/deploy && install -d -o 1654 backups && docker compose run --rm -T backup backup /backups/first");
        Assert.True(File.Exists($"{machine.Root}/root/deploy/backups/first/database.dump"));

        // Copying the images takes minutes with the storage driver that works inside a container.
        async Task Run(string script)
        {
            await using var running = machine.Start($"({script}\n) </dev/null 2>&1; echo \"ended with $?\"");
            await Waiting.Until(() => Task.FromResult(running.Log), log => log.Contains("ended with "), "Docker", TimeSpan.FromMinutes(10));
            Assert.True(running.Log.Contains("ended with 0"), $"{running.Log}\n{await ReadLogs()}");
        }

        async Task Until(string command, string text)
        {
            try
            {
                await Waiting.Until(
                    () => machine.Try($"sleep 1; {command}"), said => said.StartsWith(text, StringComparison.Ordinal), command);
            }
            catch (TimeoutException late)
            {
                throw new TimeoutException($"{late.Message}\n{await ReadLogs()}", late);
            }
        }

        Task<string> ReadLogs() => machine.Try("journalctl -u engine -n 15; cd /root/deploy && docker compose logs --tail 15");
    }

    private static async Task BuildImage(DataDirectory made)
    {
        string[] options =
        [
            "--repository", made.PathOf("repo"), "--sign", made.PathOf("release.key"), "--version", Releases.Old,
            "--programs", $"{BuiltProgram.Repository}/artifacts", "--image",
        ];
        await Cli.Wrap($"{BuiltProgram.Repository}/nanny").WithArguments(["package", .. options])
            .WithEnvironmentVariables(variables => variables.Set("NANNY_COMPRESSOR", "none")).ExecuteBufferedAsync();
    }

    private static async Task BuildStandIn(DataDirectory made)
    {
        await File.WriteAllTextAsync(made.PathOf("start-postgres"), StartPostgres);
        string[] options =
        [
            "--mode=root", "--variant=essential", "--include=postgresql,haproxy", "trixie", made.PathOf("debian.tar"),
            $"--customize-hook=install {made.PathOf("start-postgres")} $1/usr/bin/",
        ];
        await Cli.Wrap("unshare").WithArguments(["--mount", "mmdebstrap", .. options]).ExecuteBufferedAsync();
    }
}
