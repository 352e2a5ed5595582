namespace NannyOrleans.Scripts.Tests;

/// <summary>Which updates may be reverted, with the real apt, systemd, PostgreSQL, Docker and Podman.</summary>
[Collection(nameof(FamilyLab))]
[Long]
public sealed class RevertSafetyTests(FamilyLab lab)
{
    // app NAME OLD NEW [UNIT_LINES] starts version 1.0-1 of a service, which runs the Perl in OLD and writes its state when it stops. It
    // offers a version that runs NEW and fails. The variables version, prerm and postinst change the packages.
    private const string Functions = """
        set -e; umask 022; mkdir -p /srv/new
        until systemctl is-system-running --wait | grep -q 'running\|degraded'; do sleep 0.2; done
        rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/srv/new ./' >/etc/apt/sources.list
        build() {
            cd "$(mktemp -d)"; mkdir -p DEBIAN opt/$1
            printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: x\nDescription: x\n' $1 $2 >DEBIAN/control
            printf '#!/usr/bin/perl\nuse IO::Socket; sub save { open my $f, ">>", shift; print $f 1 }\n%s\n' "$3" >opt/$1/run
            printf '#!/bin/sh\n%s\n' "$4" >DEBIAN/postinst; printf '#!/bin/sh\n%s\n' "$prerm" >DEBIAN/prerm
            chmod -R 755 .; deb=/srv/new/$1.deb; dpkg-deb -Znone --build . $deb
        }
        app() {
            build $1 1.0-1 "\$SIG{TERM} = sub { save '/var/lib/$1/state'; exit }; $2; save '/tmp/$1'; sleep"; dpkg -i $deb
            printf '[Service]\nExecStart=/opt/%s/run\n%b\n' $1 "${4-StateDirectory=$1}" >/etc/systemd/system/$1.service
            systemctl start $1; until [ -e /tmp/$1 ]; do systemctl -q is-active $1; sleep 0.1; done
            build $1 ${version:-2.0-1} "$3; exit 1" "$postinst
                systemctl restart $1; while systemctl -q is-active $1; do sleep 0.1; done"
            printf '%s\nFilename: ./%s.deb\nSize: %s\nSHA256: %.64s\n\n' "$(dpkg-deb -f $deb)" $1 $(stat -c %s $deb) "$(sha256sum $deb)" \
                >>/srv/new/Packages
        }
        release_as_debian() {
            cd /srv/new
            printf 'Origin: Debian\nLabel: Debian-Security\nSuite: stable-security\nVersion: 13\nDate: %s\nSHA256:\n %.64s %s Packages\n' \
                "$(date -Ru)" "$(sha256sum Packages)" $(stat -c %s Packages) >Release
        }

        """;

    [Fact]
    public async Task Only_writes_to_its_own_data_after_the_old_process_has_exited_forbid_reverting_a_new_version()
    {
        var container = await Update("""
            mkdir /mnt/open /mnt/named /mnt/index; echo 'store = "/mnt/named"' >/etc/configured.conf
            app quiet '' ''
            (prerm='systemctl stop stopped'; app stopped '' '')
            (version=1.0-2; app revision '' 'save "/var/lib/revision/state"')
            (version=1.0-2; app mover 'open F, ">/mnt/index/a.db"' 'rename "/mnt/index/a.db", "/mnt/index/b.db"')
            app once '' 'save "/var/lib/once/v2" unless -e "/var/lib/once/v2"'
            app opener 'chdir "/mnt"; open F, ">open/db"; chdir "/"' 'save "/mnt/open/db"' ''
            app configured '' 'save "/mnt/named/db"'
            (postinst='echo migrated >/var/lib/early/format'; app early '' '')
            app unknown '' '' ''
            """);
        await container.Run("systemctl restart once quiet; echo unrelated >/srv/download");

        var survey = await Run(container, RevertRun.Survey);

        Assert.All(["quiet", "stopped", "revision"], package => Assert.Null(survey.FindRisk(package)));
        Assert.Contains("/mnt/index/a.db was moved", survey.FindRisk("mover"));
        Assert.Contains("/var/lib/once", survey.FindRisk("once"));
        Assert.Contains("/mnt/open", survey.FindRisk("opener"));
        Assert.Contains("/mnt/named", survey.FindRisk("configured"));
        Assert.Contains("/var/lib/early", survey.FindRisk("early"));
        Assert.NotNull(survey.Find("unknown")["data"]!["written"]);
        Assert.DoesNotContain("\"changed_data\":0", (await Run(container, RevertRun.ReleasedSurvey)).Document["changes"]!.ToJsonString());

        Assert.Contains("quiet reverted", (await Run(container, $"{RevertRun.Reverting("quiet")} NANNY_FAILED_SERVICES=quiet")).States);
        await container.Run("systemctl is-active quiet");
    }

    [Fact]
    public async Task Debians_new_upstream_version_of_a_service_is_only_reverted_if_its_data_is_unchanged()
    {
        var container = await Update("""
            for name in shop python3.13 postgresql-18 mariadb; do
                (version=1.0.1-1; app $name '' "save '/var/lib/$name/price'")
            done
            (version=1.1-1; app mariadb-10 '' 'save "/var/lib/mariadb-10/price"')
            (version=1.0-1+deb13u1; app revision '' 'save "/var/lib/revision/price"')
            app starter 'mkdir "/var/lib/starter/$_" for qw(cache logs); save "/var/lib/starter/a.db"' \
                'save "/var/lib/starter/$_" for qw(cache/page logs/start.txt dhcpd.leases a.db-shm); open F, ">/var/lib/starter/a.db-wal"'
            app writer '' 'save "/var/lib/writer/a.db-wal"'
            release_as_debian
            """);

        var survey = await Run(container, RevertRun.Survey);

        Assert.All(["shop", "mariadb-10", "writer"], package => Assert.Contains($"/var/lib/{package}/", survey.FindRisk(package)));
        Assert.All(["python3.13", "postgresql-18", "mariadb", "revision", "starter"], package => Assert.Null(survey.FindRisk(package)));
    }

    // The new version runs long enough to write its key file and its journal.
    [Fact]
    public async Task A_point_release_of_BIND_that_crashes_is_reverted()
    {
        var container = await lab.Container("bind");
        await container.Run(Functions + """
            systemctl start named; cd "$(mktemp -d)"; dpkg-repack --generate bind9; cd dpkg-repack.*
            sed -i 's/^Version: .*/Version: 1:9.99.1-1/' DEBIAN/control; mv usr/sbin/named usr/sbin/named.real
            printf '#!/bin/sh\n(sleep 3; rndc managed-keys sync; rndc dumpdb; sleep 1; kill -SEGV $$) &\nexec named.real "$@"\n' \
                >usr/sbin/named
            chmod 755 usr/sbin/named; rm -f DEBIAN/md5sums; deb=/srv/new/bind9.deb; dpkg-deb -Znone --build . $deb
            printf '%s\nFilename: ./bind9.deb\nSize: %s\nSHA256: %.64s\n\n' "$(dpkg-deb -f $deb)" $(stat -c %s $deb) "$(sha256sum $deb)" \
                >/srv/new/Packages
            release_as_debian
            """);
        (await container.PatchAfter($"export {RevertRun.Saving}")).Succeeded();
        await container.Run("until [ $(systemctl show --value -p NRestarts named) != 0 ]; do sleep 0.2; done");

        var survey = await Run(container, RevertRun.Survey);

        Assert.NotEqual("", await container.Run($"find /var/cache/bind -type f -newer {RevertRun.Record}/release"));
        Assert.Equal(0, (int)survey.Find("bind9")["data"]!["stable"]!);
        Assert.Null(survey.FindRisk("bind9"));
        Assert.Contains("bind9 reverted", (await Run(container, $"{RevertRun.Reverting("bind9")} NANNY_FAILED_SERVICES=named")).States);
        await container.Run("rndc status");
    }

    [Fact]
    public async Task A_transaction_in_its_local_database_or_any_external_database_forbids_reverting_a_new_version()
    {
        const string Sql = "runuser -u postgres -- psql -c";
        var container = await Update($$"""
            printf 'authentication_timeout = 600\nautovacuum = off\n' >/etc/postgresql/17/main/conf.d/test.conf
            systemctl start postgresql@17-main; {{Sql}} 'CREATE TABLE prices AS SELECT 12 AS price'
            app shop '$db = IO::Socket::INET->new(PeerAddr => "127.0.0.1", PeerPort => 5432) or die' '' User=daemon
            app local '$db = IO::Socket::UNIX->new(glob "/run/p*/.s.P*32") or die' ''
            app idle '' '' 'StateDirectory=idle\nEnvironment=URL=postgres://idle:secret@localhost/idle'
            app far '' '' 'StateDirectory=far\nEnvironment=URL=postgres://far:secret@db.example/far'
            ip address add 192.0.2.7/32 dev lo
            app unrelated '$port = IO::Socket::INET->new(LocalAddr => "192.0.2.7", LocalPort => 3306, Listen => 1) or die' ''
            app connected '$db = IO::Socket::INET->new(LocalAddr => "127.0.0.1", PeerAddr => "192.0.2.7", PeerPort => 3306) or die' ''
            """);
        string[] clients = ["shop", "local", "idle"];
        await container.Run($"{Sql} CHECKPOINT && {Sql} 'BEGIN; ALTER TABLE prices ADD unit text; ROLLBACK' && {Sql} 'ANALYZE prices'");
        var unchanged = await Run(container, RevertRun.Survey);

        await container.Run($"{Sql} 'UPDATE prices SET price = price * 100; ANALYZE prices'");
        var migrated = await Run(container, RevertRun.Survey);

        Assert.All(clients, package => Assert.Null(unchanged.FindRisk(package)));
        Assert.All(clients, package => Assert.Contains("/var/lib/postgresql/17/main", migrated.FindRisk(package)));
        Assert.Null(migrated.FindRisk("unrelated"));
        Assert.Contains("database at db.example.", unchanged.FindRisk("far"));
        Assert.Contains("database at 192.0.2.7:3306.", unchanged.FindRisk("connected"));
        Assert.DoesNotContain("secret", await container.Run($"cat {RevertRun.Record}/data"));
    }

    [Theory]
    [InlineData("db", "db", "one")]
    [InlineData("db", "shared", "two")]
    [InlineData("db.example", "db", "two")]
    public async Task An_image_is_only_reverted_if_its_databases_are_in_its_own_project(string configured, string connected, string version)
    {
        var container = await lab.Container("compose");
        await container.Run($$"""
            set -e; lab-image shop:1 one; lab-image db:1 one; mkdir /srv/shop; cd /srv/shop
            serve='busybox httpd -f -p 5432'
            echo "services:
              web: {image: '127.0.0.1:5000/shop:1', environment: [DB_HOST={{configured}}]}
              db: {image: '127.0.0.1:5000/db:1', command: $serve, stop_signal: SIGKILL}" >compose.yml
            docker compose up -d; docker run -d --name shared --network shop_default --stop-signal KILL 127.0.0.1:5000/db:1 $serve
            docker exec -d shop-web-1 sh -c 'until busybox nc {{connected}} 5432 -e busybox sleep 999; do :; done'
            lab-image shop:1 two
            """);

        var revert = await UpdateAndRevertImages(container);

        Assert.Contains(version is "two" ? "outside its project" : "compose:shop/web", revert.Result.Output);
        Assert.Equal($"{version}\n", await container.Run("docker exec shop-web-1 busybox cat /version"));
    }

    [Theory]
    [InlineData("localhost", "one")]
    [InlineData("db.example", "two")]
    public async Task A_Podman_unit_is_only_reverted_without_an_external_database(string host, string version)
    {
        var container = await lab.Container("podman");
        await container.Run($"""
            set -e; lab-image shop:1 one; mkdir -p /etc/containers/systemd
            printf '%s\n' [Container] Image=127.0.0.1:5000/shop:1 AutoUpdate=registry Environment=PGHOST={host} \
                >/etc/containers/systemd/shop.container
            systemctl daemon-reload; systemctl start shop; lab-image shop:1 two
            """);

        await UpdateAndRevertImages(container);

        Assert.Equal($"{version}\n", await container.Run("podman exec systemd-shop busybox cat /version"));
    }

    private static async Task<RevertRun> UpdateAndRevertImages(FamilyContainer container)
    {
        const string Variables = "NANNY_STEADY_SECONDS=0 NANNY_UPDATE=FIRST";
        var image = (await Run(container, $"{Variables} NANNY_STAGE=fetch")).Document["packages"]![0]!;
        var install = await Run(container, $"{Variables} NANNY_STAGE=install NANNY_VERSIONS={image["name"]}={image["to"]}");
        Assert.True(install.Code is null && install.Document["packages"]!.AsArray().Count is 1, install.Result.Output);
        return await Run(container, $"{Variables} NANNY_STAGE=revert");
    }

    private static async Task<RevertRun> Run(FamilyContainer container, string variables)
    {
        await using var run = container.StartPatchAfter($"export {variables}");
        return new(await run.End());
    }

    private async Task<FamilyContainer> Update(string setUp)
    {
        var container = await lab.Container("apt");
        await container.Run(Functions + setUp);
        (await container.PatchAfter($"export {RevertRun.Saving}")).Succeeded();
        return container;
    }
}
