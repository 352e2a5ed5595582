namespace NannyOrleans.Scripts.Tests;

/// <summary>What the owner has stopped, excluded, edited or undone inside a Debian guest.</summary>
public sealed class OwnersChoiceTests
{
    // /units/NAME has what "systemctl show" prints. Debian's own helpers call it.
    internal const string Systemctl = """
        #!/bin/sh
        case " $* " in
            *' list-units '*) state=active; case $* in *=inactive*) state=inactive ;; *=running*) state=running ;; esac
                grep -lx ".*State=$state" /units/* | sed 's,/units/\(.*\),\1 loaded,' ;;
            *' show '*) for unit; do [ ! -f "/units/$unit" ] || { echo "Id=$unit"; cat "/units/$unit"; echo; }; done ;;
            *' is-enabled '*) echo enabled ;;
            *' start '* | *' restart '*) for unit; do [ ! -f "/units/$unit" ] || sed -i '1c ActiveState=active' "/units/$unit"; done ;;
        esac
        """;

    [Fact]
    public async Task A_stopped_service_stays_stopped_and_one_that_starts_anyway_is_named()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("server", "1"));
        await machine.Publish(new Package("server", "2")
        {
            PostInstall = """
                [ ! -e /usr/sbin/policy-rc.d ]
                deb-systemd-invoke restart db.service crashed.service new.service asked.service; invoke-rc.d web restart
                deb-systemd-invoke start pg.service systemd-swap@0.service systemd-dns.service; systemctl restart vendor.service
                sed -i '1c ActiveState=inactive' /units/sql.service; deb-systemd-invoke start sql.service
                """,
        });
        machine.Write("/usr/bin/systemctl", Systemctl);
        await machine.Succeed("""
            chmod +x /usr/bin/systemctl; mkdir -p /units /run/systemd/system; rm -f /usr/sbin/policy-rc.d
            unit() { name=$1 state=$2; shift 2; printf '%s\n' "ActiveState=$state" Result=success "$@" >"/units/$name"; }
            for name in db web vendor pg@main sql@test systemd-swap@0 systemd-dns; do
                unit $name.service inactive InactiveEnterTimestampMonotonic=7
            done
            touch /run/systemd/system/systemd-dns.service
            unit asked.service inactive InactiveEnterTimestampMonotonic=7 TriggeredBy=asked.socket; unit asked.socket active
            unit crashed.service failed InactiveEnterTimestampMonotonic=7; unit new.service inactive InactiveEnterTimestampMonotonic=0
            unit pg.service activating; unit sql.service active SubState=running
            """);

        var run = await machine.PatchWith("");

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(
            "asked.service asked.socket crashed.service new.service sql.service vendor.service\n",
            await machine.Succeed("cd /units; grep -lx ActiveState=active * | xargs"));
        Assert.Equal(["service-started"], run.NoticeCodes);
        Assert.Contains("run \"systemctl stop vendor\".", run["warnings"], StringComparison.Ordinal);
        Assert.False(Directory.Exists(machine.Outside("/var/lib/nanny-patch/start-guards")));
    }

    [Theory]
    [InlineData("NANNY_USE_BLACKLIST=1", "1", "pg-17 pg-client")]
    [InlineData("", "2", "")]
    public async Task The_blacklist_of_unattended_upgrades_holds_packages_if_turned_on(string variables, string version, string held)
    {
        await using var machine = await DebianMachine.Start();
        string[] names = ["pg-17", "pg-client", "libpg-1", "web-extra"];
        await machine.Install([.. names.Select(name => new Package(name, "1"))]);
        await machine.Publish([.. names.Select(name => new Package(name, "2"))]);
        machine.Write("/etc/apt/apt.conf.d/50own", """Unattended-Upgrade::Package-Blacklist { "pg-"; "web$"; "broken("; };""");

        var run = await machine.PatchWith(variables);

        var onMachine = run.Document["held"]!.AsArray().Where(package => $"{package!["reason"]}" is "held-before");
        Assert.Equal(held, string.Join(' ', onMachine.Select(package => $"{package!["name"]}").Order()));
        Assert.Equal($"2 {version} 2 ", await machine.Succeed("dpkg-query -W -f '${Version} ' libpg-1 pg-17 web-extra"));
        Assert.True((bool)run.Document["has_package_blacklist"]!);
    }

    [Fact]
    public async Task An_edited_unit_is_copied_before_its_package_overwrites_it()
    {
        const string Unit = "/usr/lib/systemd/system/torrent.service";
        await using var machine = await DebianMachine.Start();
        Package[] packages = [new("torrent", "1") { Ships = Unit }, new("plain", "1") { Ships = "/usr/lib/systemd/system/plain.service" }];
        await machine.Install(packages);
        await machine.Publish([.. packages.Select(package => package with { Version = "2" })]);
        machine.Write(Unit, "Group=media");

        var run = await machine.PatchWith("");

        var copy = Assert.Single(Directory.GetFiles(machine.Outside("/var/backups/edited-units")));
        Assert.Equal(("Group=media", "torrent"), (await File.ReadAllTextAsync(copy), machine.Read(Unit)));
        Assert.Equal(["unit-overwritten"], run.NoticeCodes);
        Assert.Matches($"{Path.GetFileName(copy)}.*systemctl edit torrent.service", run["warnings"]);
    }

    [Fact]
    public async Task A_recent_version_that_is_pending_again_is_left_out_and_a_newer_one_is_not()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("undone", "1"), new("fixed", "1"), new("current", "2"), new("other", "1"));
        await machine.Publish(new Package("undone", "2"), new("fixed", "3"), new("current", "3"), new("other", "2"), new("removed", "2"));

        var run = await machine.PatchWith("NANNY_RECENT_VERSIONS=undone=2,fixed=2,current=2,removed=2");

        Assert.Equal("3 3 2 1 ", await machine.Succeed("dpkg-query -W -f '${Version} ' current fixed other undone"));
        var held = Assert.Single(run.Document["held"]!.AsArray())!;
        Assert.Equal("undone 2 excluded", $"{held["name"]} {held["to"]} {held["reason"]}");
        Assert.Equal(["update-undone"], run.NoticeCodes);
        Assert.EndsWith("outside NannyOrleans: undone.", run["warnings"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_guest_without_a_security_archive_marks_no_fixes_whatever_a_vendor_has_pending()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("vendor", "1"));
        await machine.Publish(new Package("vendor", "2"));

        Assert.False((bool)(await machine.PatchWith("", "--dry-run")).Document["marks_no_fixes"]!);

        await machine.Succeed("sed -i /no-fixes/d /etc/apt/sources.list");
        Assert.True((bool)(await machine.PatchWith("", "--dry-run")).Document["marks_no_fixes"]!);
    }
}
