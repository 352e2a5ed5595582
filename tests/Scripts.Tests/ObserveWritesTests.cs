namespace NannyOrleans.Scripts.Tests;

/// <summary>What <c>observe-writes.sh</c> counts as data that a rollback would discard, on a real Debian.</summary>
public sealed class ObserveWritesTests
{
    private static readonly string Functions = CatalogueScript.ReadPart("written-files.sh") + CatalogueScript.ReadPart("observe-writes.sh");

    [Fact]
    public async Task An_update_logs_and_caches_are_no_data_but_mail_and_a_database_journal_are()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("web", "1") { Ships = "/var/lib/web/template", Configuration = "1" });
        await machine.Publish(new Package("web", "2") { Ships = "/var/lib/web/template", Configuration = "2" });
        await machine.Succeed("touch /tmp/mark");
        (await machine.Patch()).Succeeded();
        machine.Write("/var/log/web/access.log", "GET /");
        machine.Write("/var/lib/web/cache/page", "cached");
        machine.Write("/opt/web/error.log", "oops");
        machine.Write("/root/.profile", "# base-files replaces this in a release upgrade");
        machine.Write("/var/lib/dovecot/instances", "rewritten at each start");
        Assert.Equal("", await Run(machine, "list_written_files /tmp/mark"));

        machine.Write("/var/mail/owner", "a letter");
        machine.Write("/var/lib/store/000003.log", "a row");
        await machine.Succeed("mkdir /home/owner; echo old >'/home/owner/a photo'; touch -d 2001-01-01 '/home/owner/a photo'");

        var written = await Run(machine, "list_written_files /tmp/mark | sort");
        Assert.Equal("/home/owner/a photo\n/var/lib/store/000003.log\n/var/mail/owner\n", written);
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

    [Fact]
    [Long]
    public async Task Services_write_nothing_between_the_last_search_and_their_resumption()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Succeed("setsid sh -c 'echo $$ >/run/writer; while :; do echo x >>/tmp/ticks; done' >/dev/null 2>&1 </dev/null &");

        await Run(machine, "observe_writes $(date +%s) container");
        var size = machine.Read("/tmp/ticks").Length;
        Assert.Equal("T", (await machine.Succeed("cut -d ' ' -f 3 /proc/$(cat /run/writer)/stat")).Trim());
        Assert.Equal(size, machine.Read("/tmp/ticks").Length);

        await Run(machine, "resume_services");
        Assert.NotEqual("T", (await machine.Succeed("cut -d ' ' -f 3 /proc/$(cat /run/writer)/stat")).Trim());
    }

    private static async Task<string> Run(DebianMachine machine, string call)
    {
        machine.Write("/tmp/script", $"{Functions}\nset -f\n{call}\n");
        return await machine.Succeed("sh /tmp/script");
    }
}
