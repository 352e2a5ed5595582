using NannyOrleans.Scripts.Tests;

namespace NannyOrleans.EndToEnd.Tests.Isolations;

/// <summary>
/// A guest with a small application from a vendor, and a client that writes to it. Like many real ones, the application only saves its
/// data when it is stopped.
/// </summary>
internal sealed class NotesGuest : IAsyncDisposable
{
    /// <summary>A postinst that destroys the data, after which no version starts.</summary>
    public const string BadMigration = "systemctl stop notes; echo migrated >/var/lib/notes/words; systemctl start notes || true";

    /// <summary>A command that fails unless it can connect to the bridge's web server.</summary>
    public const string Download = """perl -MIO::Socket::INET -e "IO::Socket::INET->new(q(10.99.255.254:80)) or die" """;

    /// <summary>A command that waits for as long as /held exists, if /hold did. It waits only once, so that a revert doesn't.</summary>
    public const string Hold = "if mv /hold /held 2>/dev/null; then while [ -e /held ]; do sleep 0.1; done; fi";

    private const string Application = """
        use IO::Select; use IO::Socket::IP; $SIG{PIPE} = 'IGNORE';
        open F, '</var/lib/notes/words'; @words = <F>; close F;
        die "unknown format\n" if $words[0] eq "migrated\n";
        system('sh', '/etc/notes-start') == 0 or die "cannot start\n" if -e '/etc/notes-start';
        $SIG{TERM} = sub { open F, '>/var/lib/notes/words'; print F @words; close F; exit 0 };
        $all = IO::Select->new;
        for (@ARGV) {
            $socket = IO::Socket::IP->new(LocalHost => $_, LocalPort => 8080, Listen => 50, ReuseAddr => 1) or die "$@\n";
            $listens{$socket} = $all->add($socket);
        }
        while (1) {
            for $socket ($all->can_read) {
                if ($listens{$socket}) { $all->add(scalar $socket->accept); next }
                sysread $socket, $request = '', 9999;
                if ($request =~ /^add (.*\n)/) { push @words, $1; syswrite $socket, "ok\n"; next }
                syswrite $socket, "HTTP/1.0 200 OK\r\n\r\n";
                $all->remove($socket); close $socket;
            }
        }
        """;

    // Writes over new IPv4 and IPv6 connections and over one that it keeps, and prints each word that was acknowledged.
    private const string Client = """
        use IO::Select; use IO::Socket::IP; $SIG{PIPE} = 'IGNORE'; $| = 1;
        ($kind, $address) = @ARGV;
        for ($number = 0; $number < 20000; $number++) {
            select undef, undef, undef, 0.25;
            $socket ||= IO::Socket::IP->new(PeerHost => $address, PeerPort => 8080, Timeout => 1) or next;
            syswrite $socket, "add $kind-$number\n";
            $answer = '';
            sysread $socket, $answer, 3 if IO::Select->new($socket)->can_read(20);
            print "$kind-$number\n" if $answer eq "ok\n";
            undef $socket if $kind ne 'kept' || $answer ne "ok\n";
        }
        """;

    // Publishes package $1 in version $2 with the postinst $3, in a repository whose label is $4.
    private const string Publish = """
        folder=/var/tmp/repositories/$1; mkdir -p /tmp/p/DEBIAN "$folder"; cd "$folder"
        printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: x\nDescription: x\n' "$1" "$2" >/tmp/p/DEBIAN/control
        printf '#!/bin/sh\n%s\n' "$3" >/tmp/p/DEBIAN/postinst
        chmod -R 755 /tmp/p; dpkg-deb -Zgzip --build /tmp/p "$2.deb" >/dev/null
        cat /tmp/p/DEBIAN/control >>Packages
        printf 'Filename: ./%s.deb\nSize: %s\nSHA256: %.64s\n\n' "$2" $(stat -c %s "$2.deb") "$(sha256sum "$2.deb")" >>Packages
        printf 'Label: %s\nSuite: stable\nVersion: 13\nDate: %s\nSHA256:\n %.64s %s Packages\n' \
            "$4" "$(date -Ru)" "$(sha256sum Packages)" $(stat -c %s Packages) >Release
        echo "deb [trusted=yes] copy:$folder ./" >"/etc/apt/sources.list.d/$1.list"
        """;

    private const string Setup = """
        export PATH=$PATH:/usr/sbin:/sbin
        systemctl --quiet mask --now sys-kernel-debug.mount systemd-modules-load.service $(cd /lib/systemd/system && ls *.timer)
        systemctl reset-failed
        dpkg -i /var/tmp/repositories/*/*.deb >/dev/null
        mkdir /var/lib/notes; printf '%s\n' "$1" >/usr/local/bin/notes
        printf '%s\n' '[Service]' "ExecStartPre=/usr/sbin/ip address replace $3/64 dev eth0 nodad" \
            "ExecStart=/usr/bin/perl /usr/local/bin/notes $2 $3" '[Install]' WantedBy=multi-user.target >/etc/systemd/system/notes.service
        systemctl --quiet enable --now notes
        """;

    private readonly Func<string[], Task<string>> inside;
    private readonly string network;
    private readonly List<RunningProgram> clients = [];

    private NotesGuest(int vmid, Func<string[], Task<string>> inside, string network) =>
        (Vmid, this.inside, this.network) = (vmid, inside, $"--net={network}");

    public int Vmid { get; }

    public string Address => $"10.99.0.{Vmid}";

    private string Address6 => $"fd00:99:1::{Vmid}";

    /// <summary>Installs <c>lab-library</c> from the distribution, and <c>lab-notes</c> and <c>lab-tool</c> from two vendors.</summary>
    /// <param name="vmid">A running container.</param>
    /// <param name="inside">Runs a command in it.</param>
    /// <param name="network">The network namespace of its bridge.</param>
    public static async Task<NotesGuest> Create(int vmid, Func<string[], Task<string>> inside, string network)
    {
        var guest = new NotesGuest(vmid, inside, network);
        await guest.Run("until systemctl is-system-running --wait 2>/dev/null | grep -qE 'running|degraded'; do sleep 0.2; done");
        await guest.Offer("lab-library", "1");
        await guest.Offer("lab-notes", "1");
        await guest.Offer("lab-tool", "1");
        await guest.Run(Setup, Application, guest.Address, guest.Address6);

        await Command.Run("nsenter", [guest.network, "ip", "address", "replace", "fd00:99:1::1/64", "dev", "vmbr0", "nodad"]);
        foreach (var (kind, address) in new[] { ("new", guest.Address), ("kept", guest.Address), ("ipv6", guest.Address6) })
        {
            guest.clients.Add(guest.StartClient(Client, kind, address));
        }

        await guest.WaitForWrites();
        return guest;
    }

    public Task Offer(string package, string version, string postInstall = ":") =>
        Run(Publish, package, version, postInstall, package is "lab-library" ? "Debian" : package);

    public Task<string> Run(string script, params string[] arguments) => inside(["sh", "-ec", script, "sh", .. arguments]);

    /// <summary>Starts a Perl program on the guest's bridge.</summary>
    public RunningProgram StartClient(string program, params string[] arguments) =>
        new(["nsenter", network, "perl", "-e", program, .. arguments], new Dictionary<string, string>());

    /// <summary>Returns the installed versions of the library, the notes and the tool.</summary>
    public async Task<string> ReadVersions() => (await Run("dpkg --audit; dpkg-query -Wf '${Version} ' 'lab-*'")).Trim();

    /// <summary>Waits until each client has got through again.</summary>
    public async Task WaitForWrites()
    {
        foreach (var (client, count) in clients.Select(client => (client, client.Lines.Count)).ToList())
        {
            await Waiting.Until(() => Task.FromResult(client.Lines.Count), now => now > count, $"a client's write to {Vmid}");
        }
    }

    public async Task AssertNothingIsLost()
    {
        await WaitForWrites();
        var acknowledged = clients.SelectMany(client => client.Lines).ToList();
        var stored = await Run("systemctl reset-failed; systemctl restart notes; cat /var/lib/notes/words");
        Assert.Empty(acknowledged.Except(stored.Split('\n')));
        await WaitForWrites();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients)
        {
            await client.DisposeAsync();
        }
    }
}
