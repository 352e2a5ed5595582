namespace NannyOrleans.Scripts.Tests;

/// <summary>What <c>observe-writes.sh</c> counts as data that a rollback would discard, on a real Debian.</summary>
public sealed class ObserveWritesTests
{
    private static readonly string Functions = CatalogueScript.ReadPart("written-files.sh") + CatalogueScript.ReadPart("observe-writes.sh");

    private static readonly string[] DataFiles =
    [
        "/etc/etcd/member/db", "/etc/web.conf", "/etc/wireguard/wg0.conf", "/mnt/cache/photos/a.jpg", "/srv/share/Cargo.lock",
        "/srv/share/dive.log", "/usr/share/app/data.db", "/var/backups/shop.sql", "/var/cache/bind/home.jnl", "/var/lib/docker/appdata/db",
        "/var/lib/docker/overlay2/1f/diff/app/db", "/var/lib/nginx/html/index.html", "/var/lib/store/000003.log",
        "/var/log/remote/router.log", "/var/mail/owner",
    ];

    [Fact]
    public async Task An_update_and_its_caches_are_no_data_but_writes_moves_and_deletions_anywhere_else_are()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("web", "1") { Ships = "/var/lib/web/template", Configuration = "1" });
        await machine.Publish(new Package("web", "2") { Ships = "/var/lib/web/template", Configuration = "2" });
        await machine.Succeed("mkdir -p /srv/photos/new /srv/letters /etc/peers; touch /srv/letters/draft /etc/peers/phone");
        var search = await MarkTime(machine);
        Assert.Null((await RevertRun.Start(machine, RevertRun.Saving)).Code);
        Assert.Equal("web reverted", (await RevertRun.Start(machine, RevertRun.Reverting("web"))).States);
        machine.Write("/var/log/web/access.log", "GET /");
        machine.Write("/opt/wiki/logs/wiki.log", "crashed");
        machine.Write("/root/.npm/_cacache/index", "a download");
        machine.Write("/root/.profile", "# base-files replaces this in a release upgrade");
        machine.Write("/var/lib/dovecot/instances", "rewritten at each start");
        machine.Write("/var/lib/docker/overlay2/1f/diff/run/app.pid", "1");
        Assert.Equal("end\n", await Run(machine, search));

        Array.ForEach(DataFiles, path => machine.Write(path, "an acknowledged write"));
        await machine.Succeed("""
            mkdir /home/owner; echo old >'/home/owner/a photo'; touch -d 2001-01-01 '/home/owner/a photo'
            mv /srv/photos/new /srv/photos/sorted; rm /srv/letters/draft /etc/peers/phone; ln -s dive.log /srv/share/latest
            """);

        string[] others =
            ["/home/owner/a photo", "/srv/photos/", "/srv/photos/sorted/", "/srv/letters/", "/etc/peers/", "/srv/share/latest"];
        var expected = DataFiles.Concat(others).Select(path => $"written\t{path}").Append("end");
        Assert.Equal(expected.Order(), (await Run(machine, search)).TrimEnd().Split('\n').Order());
    }

    [Fact]
    [Long]
    public async Task Starting_a_service_is_no_sign_of_a_migration_but_moving_its_data_is()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Succeed("mkdir -p /mnt/cache/17; touch /mnt/cache/old.pid");
        await MarkTime(machine);

        await machine.Succeed("cd /mnt/cache; rm old.pid; echo 1 >new.pid; mkfifo control; echo started >db.log; chmod 700 .");
        Assert.Equal("", await Run(machine, "list_written_files /tmp/mark /mnt/cache"));

        await machine.Succeed("mv /mnt/cache/17 /mnt/cache/18");
        Assert.Equal("/mnt/cache/18\n", await Run(machine, "list_written_files /tmp/mark /mnt/cache"));
    }

    [Fact]
    [Long]
    public async Task The_tools_of_BusyBox_find_writes_and_deletions_too()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/busybox"), "busybox is not installed.");
        await using var machine = await DebianMachine.Start();
        File.Copy("/usr/bin/busybox", machine.Outside("/usr/local/bin/busybox"));
        await machine.Succeed("for tool in awk find stat; do ln -s busybox /usr/local/bin/$tool; done");
        var search = await MarkTime(machine);

        await machine.Succeed("echo key >/etc/peer; rm /etc/skel/.bashrc");

        Assert.Equal("written\t/etc/peer\nwritten\t/etc/skel/\nend\n", await Run(machine, search));
    }

    [Fact]
    [Long]
    public async Task A_search_that_fails_is_reported_as_unknown()
    {
        await using var machine = await DebianMachine.Start();
        machine.Write("/usr/local/bin/find", "#!/bin/sh\necho 'find: Input/output error' >&2; exit 1\n");
        await machine.Succeed("chmod +x /usr/local/bin/find");

        Assert.Equal("unknown\tnot all of its files could be searched\nend\n", await Run(machine, "observe_writes $(date +%s)"));
    }

    // Waits for the next whole second, and returns the call that searches from then on.
    private static async Task<string> MarkTime(DebianMachine machine)
    {
        var time = await machine.Succeed("""
            next=$(($(date +%s) + 1)); touch -d @$next /tmp/mark
            until touch /tmp/now; [ -n "$(find /tmp/now -newer /tmp/mark)" ]; do sleep 0.1; done; echo $next
            """);
        return $"observe_writes {time}";
    }

    private static async Task<string> Run(DebianMachine machine, string call)
    {
        machine.Write("/tmp/script", $"{Functions}\nset -f\n{call}\n");
        return await machine.Succeed("sh /tmp/script");
    }
}
