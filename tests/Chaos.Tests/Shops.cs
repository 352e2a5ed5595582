namespace NannyOrleans.Chaos.Tests;

/// <summary>
/// A cluster of containers with a web service. Each always has a newer package and a newer application, and a quarter of those end the
/// service. The guests and their hosts' <c>pct</c> write down what is done to them, where no rollback reaches it.
/// </summary>
internal sealed class Shops : IAsyncDisposable
{
    public const string NamePrefix = "shop-";

    /// <summary>The members of each group are on both hosts. The group that keeps snapshots is the one that people roll back.</summary>
    public static readonly ShopGroup[] Groups =
    [
        new("db", [900, 901, 902], MaxUnavailable: 1, KeepDays: 0),
        new("web", [903, 904, 905], MaxUnavailable: 2, KeepDays: 3),
    ];

    public static readonly int[] Guests = [.. Groups.SelectMany(group => group.Members)];

    // Versions follow the clock, which no rollback sets back.
    private const string Setup = """
        cat >/lab-init <<'END'
        perl -MIO::Socket::INET -e '$SIG{PIPE} = "IGNORE";
            $s = IO::Socket::INET->new(Listen => 9, LocalPort => 8080, ReuseAddr => 1); open P, ">/run/web.pid"; print P $$; close P;
            while ($c = $s->accept) { close $c }' &
        exec sleep infinity
        END
        echo 'echo "1.$(($(date +%s) / 3))"' >/newest
        cat >/publish <<'END'
        mkdir -p /tmp/p/DEBIAN /srv/shop; cd /srv/shop
        printf 'Package: shop\nVersion: %s\nArchitecture: all\nMaintainer: x\nDescription: x\n' "$1" >/tmp/p/DEBIAN/control
        printf '#!/bin/sh\nsh /install shop %s\n' "$1" >/tmp/p/DEBIAN/postinst
        chmod -R 755 /tmp/p; dpkg-deb -Zgzip --build /tmp/p shop.deb >/dev/null
        { cat /tmp/p/DEBIAN/control; printf 'Filename: ./shop.deb\nSize: %s\nSHA256: %.64s\n' $(stat -c %s shop.deb) "$(sha256sum shop.deb)"
        } >Packages
        END
        : >/install; sh -e /publish 1.0; dpkg --install /srv/shop/shop.deb >/dev/null
        echo 'deb [trusted=yes] file:/srv/shop ./' >/etc/apt/sources.list.d/shop.list
        echo 'APT::Update::Pre-Invoke {"sh -e /publish $(sh /newest)";};' >/etc/apt/apt.conf.d/shop

        echo 1.0 >/etc/till.version
        echo 'echo "till version $(cat /etc/till.version) (latest: $(sh /newest))"' >/till-version
        echo 'sh /newest >/etc/till.version; sh /install application:till "$(cat /etc/till.version)"' >/till-update

        echo "$1" >/vmid; : >/trace
        cat >/install <<'END'
        now=$(date +%s%3N) quality=good
        [ $((${2#1.} % 4)) -ne 0 ] || quality=bad
        echo "$now $((now + 1000)) $(cat /vmid) install $1 $2 $quality" >>/trace
        sleep 1
        [ $quality = good ] || { : >/broken; kill "$(cat /run/web.pid)" || :; }
        END
        setsid sh /lab-init </dev/null >/dev/null 2>&1 &
        until [ -s /run/web.pid ]; do sleep 0.05; done
        """;

    public Fleet Fleet { get; } = new("shops", ["pve1", "pve2"], []);

    private string Traces => Path.Combine(Fleet.Lab, "traces");

    /// <summary>Makes the lab. Its guests have Debian 12, so the custom script for the other labs' Debian 13 is not theirs.</summary>
    public async Task Up()
    {
        var hosts = Fleet.Hosts.Select((host, index) => $"host {index + 1} {host} 10.96.0.{index + 1}");
        var guests = Guests.Select(vmid => $"guest {vmid} lxc {Fleet.Hosts[vmid % 2]} on {NamePrefix}{vmid} debian12");
        await Fleet.Up(string.Join('\n', hosts.Concat(guests)) + "\n");
        foreach (var vmid in Guests)
        {
            await Fleet.Verb("conf", $"{vmid}", "rootfs", $"local-lvm:vm-{vmid}-disk-0,size=4G");
            var made = await Fleet.Inside(vmid, "sh", "-ec", Setup, "sh", $"{vmid}");
            Assert.True(made.IsSuccess, made.StandardError);
        }

        Directory.CreateDirectory(Traces);
        foreach (var host in Fleet.Hosts)
        {
            Fleet.Replace(host, "pct", Witness(host));
        }
    }

    /// <summary>Reads all that was done to the guests so far.</summary>
    public ShopTrace Trace()
    {
        var files = Directory.GetFiles(Traces).Concat(Guests.Select(vmid => $"{Fleet.Lab}/lxc/{vmid}/upper/trace"));
        return new(files.SelectMany(WholeLines));
    }

    /// <summary>Names the guests that have a bad version, or whose service does not run.</summary>
    public async Task<List<string>> Broken()
    {
        var broken = new List<string>();
        foreach (var vmid in Guests)
        {
            var probe = await Fleet.Inside(vmid, "sh", "-ec", "test ! -e /broken; kill -0 $(cat /run/web.pid)");
            if (!probe.IsSuccess)
            {
                broken.Add($"{NamePrefix}{vmid}");
            }
        }

        return broken;
    }

    public ValueTask DisposeAsync() => Fleet.DisposeAsync();

    // A rollback removes the guest's file for a moment, and the last line may be half written.
    private static string[] WholeLines(string file)
    {
        try
        {
            return File.ReadAllText(file).Split('\n')[..^1];
        }
        catch (Exception gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
    }

    // It saves the guest's own lines before a rollback takes them away.
    private string Witness(string host) => $"""
        #!/bin/sh
        pct='{Fleet.RootOf(host)}/usr/sbin/pct'
        case $1 in snapshot | rollback) ;; *) exec "$pct" "$@" ;; esac
        began=$(date +%s%3N)
        [ "$1" = snapshot ] || cat '{Fleet.Lab}/lxc/'"$2/upper/trace" >>'{Traces}/'"$2"
        "$pct" "$@" || exit
        echo "$began $(date +%s%3N) $2 $1 $3" >>'{Traces}/'"$2"

        """;
}

/// <summary>A group of <see cref="Shops"/> with its rules.</summary>
internal sealed record ShopGroup(string Name, int[] Members, int MaxUnavailable, int KeepDays);
