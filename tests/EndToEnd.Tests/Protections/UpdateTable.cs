namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>What became of an update in its first night.</summary>
[Flags]
internal enum UpdateEnd
{
    /// <summary>It has succeeded, and so has its second look.</summary>
    Good = 1,

    RolledBack = 2,

    /// <summary>It has failed, and the guest stays as it is.</summary>
    Reported = 4,

    /// <summary>It has succeeded, and its second look has found the guest worse.</summary>
    ReportedLater = 8,

    /// <summary>Its packages were reverted, and the guest works again.</summary>
    Reverted = 16,
}

/// <summary>An update of a container with systemd.</summary>
/// <param name="Name">What it is.</param>
/// <param name="Ends">The ends that are right for it.</param>
/// <param name="Script">Sets the container up and publishes the update, with the functions of <see cref="UpdateTable.Functions"/>.</param>
internal sealed record TableUpdate(string Name, UpdateEnd Ends, string Script)
{
    /// <summary>The guest's own protection.</summary>
    public string? Protection { get; init; }

    /// <summary>A command that succeeds in the guest while its service works.</summary>
    public string Works { get; init; } = "answers 8080";

    /// <summary>A part of the failure's message, where another fault could lead to the same end.</summary>
    public string Symptom { get; init; } = string.Empty;

    /// <summary>What makes a guest well again that was reported; null for one that stays worse.</summary>
    public string? Cure { get; init; }
}

/// <summary>Good and bad updates. The packages of real services are Debian's own, with a higher version.</summary>
internal static class UpdateTable
{
    // shop is a small web service. Its arguments are Perl that runs before it listens, and lines for its unit.
    // ship publishes a package with one file. Its arguments are the name, the file's path and content, and the postinst.
    public const string Functions = """
        answers() { perl -MIO::Socket::INET -e 'exit !IO::Socket::INET->new("127.0.0.1:$ARGV[0]")' "$1"; }
        await() { for try in $(seq 600); do "$@" && return; sleep 0.1; done; return 1; }
        index() {
            for deb in /srv/new/*.deb; do
                dpkg-deb -f "$deb"; printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "${deb##*/}" $(stat -c %s "$deb") "$(sha256sum "$deb")"
            done >/srv/new/Packages
            rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
            echo 'deb [trusted=yes] file:/srv/new ./' >/etc/apt/sources.list.d/new.list
        }
        begin() { rm -rf /var/tmp/p; mkdir -p /var/tmp/p/DEBIAN /srv/new; }
        build() {
            printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: x\nDescription: x\n' "$1" "$2" >/var/tmp/p/DEBIAN/control
            printf '#!/bin/sh\n%s\n' "$3" >/var/tmp/p/DEBIAN/postinst
            chmod -R 755 /var/tmp/p; dpkg-deb -Znone --build /var/tmp/p "/srv/new/$1.deb" >/dev/null
        }
        update() { begin; build "$1" 1 :; dpkg -i "/srv/new/$1.deb" >/dev/null; begin; build "$1" 2 "$2"; index; }
        ship() { update "$1" :; mkdir -p "/var/tmp/p${2%/*}"; echo "$3" >"/var/tmp/p$2"; build "$1" 2 "$4"; index; }
        again() {
            begin; rm -rf /var/tmp/p; dpkg-deb -R /srv/debs/"$1"_*.deb /var/tmp/p
            sed -i 's/^Version: .*/&+again1/; s/ systemd (= [^)]*)/ systemd/' /var/tmp/p/DEBIAN/control
            dpkg-deb -Znone --build /var/tmp/p "/srv/new/$1.deb" >/dev/null; index
        }
        program() {
            begin; mkdir -p /var/tmp/p/usr/bin
            cat >/var/tmp/p/usr/bin/shop <<END
        #!/usr/bin/perl
        use IO::Socket::INET; \$SIG{PIPE} = 'IGNORE'; \$SIG{ALRM} = sub { exit 1 }; \$port = 8080; \$status = 200; $1;
        \$s = IO::Socket::INET->new(Listen => 9, LocalPort => \$port, ReuseAddr => 1) or die;
        while (\$c = \$s->accept) { 1 while <\$c> =~ /\\S/; print \$c "HTTP/1.0 \$status X\\r\\n\\r\\n"; close \$c }
        END
        }
        unit() { printf '%b\n' "$2" >"/etc/systemd/system/$1"; systemctl daemon-reload; }
        shop() {
            program "${2:-}"; build shop 1 :; dpkg -i /srv/new/shop.deb >/dev/null; rm /srv/new/shop.deb
            unit shop.service "[Service]\nExecStart=/usr/bin/shop\n${1:-}\n[Install]\nWantedBy=multi-user.target"
            systemctl -q enable --now shop; [ -n "${2:-}" ] || await answers 8080
        }
        newer() { program "$1"; build shop 2 "${2:-systemctl restart shop}"; index; }
        real() { systemctl -q enable --now "$1"; await answers "$2"; }
        monitor() {
            unit monitor.socket '[Socket]\nListenStream=6556\nAccept=yes\n[Install]\nWantedBy=sockets.target'
            unit monitor@.service '[Service]\nExecStart=/bin/sh -c "sleep 0.3; yes"\nStandardInput=socket'
            systemctl -q enable --now monitor.socket
        }
        names() {
            ip address add 192.0.2.53/32 dev lo
            echo 'nameserver 192.0.2.53' >/etc/resolv.conf; mkdir -p /etc/apk; echo http://mirror.example/ >/etc/apk/repositories
            cat >/usr/local/bin/names <<'END'
        use IO::Socket::INET; $s = IO::Socket::INET->new(LocalAddr => '192.0.2.53:53', Proto => 'udp') or die;
        while ($s->recv($q, 512)) {
            ($question) = substr($q, 12) =~ /^([^\0]*\0....)/s; $isA = unpack('n', substr($question, -4)) == 1;
            $s->send(substr($q, 0, 2) . pack('n5', 0x8180, 1, $isA, 0, 0) . $question . ($isA ? pack('n3NnC4', 0xc00c, 1, 1, 1, 4, 192, 0, 2, 1) : ''));
        }
        END
            systemd-run -q --unit names perl /usr/local/bin/names; await getent hosts mirror.example >/dev/null
        }

        """;

    private const UpdateEnd Good = UpdateEnd.Good;
    private const UpdateEnd RolledBack = UpdateEnd.RolledBack;
    private const UpdateEnd Reverted = UpdateEnd.Reverted;
    private const UpdateEnd Reported = UpdateEnd.Reported;

    // For the rows about a rollback, and about the second health check, whose alert a later repair would end at any moment.
    private const string NoRevert = """{"revert":false}""";

    // On a busy machine the first probes may last until the service dies.
    private const UpdateEnd Late = UpdateEnd.ReportedLater | UpdateEnd.RolledBack;

    private const string HangUp = """perl -MIO::Socket::INET -e "IO::Socket::INET->new(q(127.0.0.1:6556))"; sleep 2""";
    private const string Database = "su postgres -c 'cd /; psql -c select' >/dev/null";

    // The name server stands for another container, so its port is none of this guest's.
    private const string WithNames = """{"ignore":["udp port 53"]}""";

    public static readonly TableUpdate[] Harmless =
    [
        new("nginx", Good, "real nginx 80; again nginx") { Works = "answers 80" },
        new("PostgreSQL", Good, "real postgresql 5432; again postgresql-17") { Works = Database },
        new("ssh", Good, "await answers 22; again openssh-server") { Works = "answers 22" },
        new("ssh behind its socket", Good, "systemctl -q disable --now ssh; real ssh.socket 22; again openssh-server") { Works = "answers 22" },
        new("cron", Good, "again cron") { Works = "systemctl -q is-active cron" },
        new("logrotate and its timer", Good, "again logrotate") { Works = "systemctl -q is-active logrotate.timer" },
        new("systemd", Good, "shop; again systemd; again systemd-sysv"),
        new("dbus", Good, "shop; again dbus"),
        new("libc6 and libssl under nginx", Good, "real nginx 80; again libc6; again libssl3t64") { Works = "answers 80" },
        new("tzdata while a client hangs up", Good, $"shop; monitor; again tzdata; update meanwhile '{HangUp}'"),
        new("a timer's job fails meanwhile", Good, """
            shop; unit job.service '[Service]\nExecStart=/bin/false'; unit job.timer '[Timer]\nOnCalendar=yearly'; systemctl start job.timer
            newer '' 'systemctl restart shop; systemctl start job'
            """),
        new("a one-shot unit fails meanwhile", Good, """
            shop; unit job.service '[Service]\nType=oneshot\nExecStart=/bin/false'; newer '' 'systemctl restart shop; systemctl start job; :'
            """),
        new("a service dies once and stays up", Good, "shop Restart=always; newer '' 'systemctl kill -s KILL shop'"),
        new("the kernel picks another port", Good, "echo 20000 30000 >/proc/sys/net/ipv4/ip_local_port_range; shop '' '$port = 0'; sleep 1; newer '$port = 0'")
        {
            Works = "systemctl -q is-active shop",
        },
        new("a package renames its unit", Good, """
            shop; newer '' 'systemctl disable --now shop; cd /etc/systemd/system; mv shop.service store.service; systemctl enable --now store'
            """),
        new("its package stops it", Good, "shop; newer '' 'systemctl stop shop'"),
        new("a backup job stops it meanwhile", Reported, """
            real postgresql 5432; update unrelated 'systemd-run -q --wait systemctl stop postgresql@17-main'
            """)
        {
            Cure = "if systemctl -q is-active postgresql@17-main; then exit 1; fi; systemctl start postgresql@17-main",
        },
        new("a backup job stops it, and it exits with 143", Reported, """
            shop '' '$SIG{TERM} = sub { exit 143 }'; await answers 8080; update unrelated 'systemd-run -q --wait systemctl stop shop'
            """)
        {
            Cure = "systemctl -q is-failed shop || exit 1; systemctl start shop",
        },
        new("data is converted for 40 s", Good, "shop; newer 'sleep 40'"),
        new("data is converted for longer than the wait", Reported, "shop; newer '1 until -e q(/converted)'")
        {
            Protection = """{"tries":1}""",
            Cure = ": >/converted",
        },
        new("the name server is away", Reported, "shop; names; newer '' 'systemctl restart shop; systemctl stop names'")
        {
            Protection = WithNames,
            Cure = "systemd-run -q --unit names perl /usr/local/bin/names",
        },
    ];

    public static readonly TableUpdate[] Harmful =
    [
        new("it fails at once", Reverted, "shop; newer 'exit 1'"),
        new("it dies after 1 s, again and again", Reverted, @"shop 'Restart=always\nRestartSec=5'; newer 'alarm 1'"),
        new("it dies after 3 s and is back at once", Reverted, "shop Restart=always; newer 'alarm 3'"),
        new("it dies after 15 s, again and again", Late, "shop Restart=on-failure; newer 'alarm 15'") { Protection = NoRevert },
        new("it dies once, after 15 s", Late, "shop; newer 'alarm 15'") { Protection = NoRevert },
        new("its package stops it, and it can't start", Reverted, "shop; newer 'exit 1' 'systemctl stop shop'"),
        new("its package's script fails", Reverted, "shop; newer '' 'exit 1'"),
        new("it answers with 500", Reverted, "shop; newer '$status = 500'")
        {
            Protection = """{"probes":[{"url":"http://localhost:8080/"}]}""",
        },
        new("nginx loses its application", RolledBack, """
            shop; echo 'server { listen 127.0.0.1:81; location / { proxy_pass http://127.0.0.1:8080; } }' >/etc/nginx/conf.d/shop.conf
            real nginx 80; systemctl restart nginx; await answers 81
            ship site /etc/nginx/conf.d/shop.conf "$(sed s/8080/8081/ /etc/nginx/conf.d/shop.conf)" 'systemctl restart nginx'
            """)
        {
            Protection = NoRevert,
        },
        new("its name server keeps its port and is silent", Reverted, """
            bind='$u = IO::Socket::INET->new(LocalAddr => q(127.0.0.2:53), Proto => q(udp)) or die'
            shop '' "$bind"'; if (!fork) { while ($u->recv($q, 512)) { substr($q, 2, 2) = pack(q(n), 0x8400); $u->send($q) } exit }'
            await answers 8080; newer "$bind"
            """),
        new("the DNS server that it uses itself crashes", Reverted, """
            names; systemctl stop names; shop '' 'exec qw(perl /usr/local/bin/names) unless fork'; await getent hosts mirror.example
            newer 'exit 1'
            """)
        {
            Works = "getent hosts mirror.example",
        },

        // A router is never isolated.
        new("forwarding goes off", Reported, """
            unit router.service '[Service]\nType=oneshot\nExecStart=sh -c "echo 1 >/proc/sys/net/ipv4/ip_forward"'
            systemctl -q add-wants multi-user.target router; systemctl start router
            shop; update routing 'echo 0 >/proc/sys/net/ipv4/ip_forward'
            """),
        new("it hangs before it listens", Reverted, "shop; newer sleep") { Protection = """{"tries":1}""" },
        new("it keeps running and can't reload", Reverted, """
            shop 'ExecReload=/usr/bin/perl -c /usr/bin/shop'; newer 'use Missing' 'systemctl reload shop; :'
            """),
        new("it fails where repairs are off", Reported, "shop; newer 'exit 1'") { Protection = """{"rollback":"never","revert":false}""" },
        new("it fails beside a first-boot unit", Reverted, """
            unit keys.service '[Unit]\nConditionPathExists=!/keys\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=touch /keys\n[Install]\nWantedBy=multi-user.target'
            systemctl -q enable --now keys; shop; newer 'exit 1'
            """),
        new("nginx gets a broken configuration", RolledBack,
            "real nginx 80; ship site /etc/nginx/conf.d/x.conf x 'systemctl restart nginx; :'")
        {
            Protection = NoRevert,
            Works = "answers 80",
        },
        new("nginx listens on another port", Reported, """
            real nginx 80; update site 'sed -i "s/80 default/81 default/" /etc/nginx/sites-available/default; systemctl restart nginx'
            """)
        {
            Protection = """{"tries":1}""",
        },

        // Only an isolated guest is rolled back.
        new("PostgreSQL gets a broken configuration", Reported, """
            real postgresql 5432; update tuning 'echo x=y >/etc/postgresql/17/main/conf.d/x.conf; systemctl restart postgresql@17-main; :'
            """)
        {
            Protection = """{"isolate":false}""",
        },
        new("PostgreSQL refuses all clients", RolledBack, """
            real postgresql 5432; await pg_isready -q
            update access 'sed -i "1i host all all all reject" /etc/postgresql/17/main/pg_hba.conf; systemctl restart postgresql@17-main'
            """)
        {
            Works = "pg_isready -q -h 127.0.0.1 && ! grep -q reject$ /etc/postgresql/17/main/pg_hba.conf",
        },

        // Its accounts are for "localhost", which 127.0.0.1 no longer matches.
        new("MariaDB refuses all clients", RolledBack, """
            DEBIAN_FRONTEND=noninteractive apt-get -qy install /srv/mariadb/*.deb >/dev/null; real mariadb 3306
            update tuning 'printf "[mysqld]\nskip-name-resolve\n" >/etc/mysql/conf.d/x.cnf; systemctl restart mariadb'
            """)
        {
            Symptom = "refuses clients with code 1130",
            Works = "answers 3306 && ! test -e /etc/mysql/conf.d/x.cnf",
        },
        new("ssh gets a broken configuration", RolledBack,
            "await answers 22; ship hardening /etc/ssh/sshd_config.d/x.conf x 'systemctl restart ssh; :'")
        {
            Protection = NoRevert,
            Works = "answers 22",
        },
        new("a socket is closed", RolledBack, "monitor; update monitoring 'systemctl stop monitor.socket'") { Works = "answers 6556" },
        new("a timer is stopped", Reported, "update rotation 'systemctl stop logrotate.timer'"),
        new("names no longer resolve", RolledBack, """
            echo '192.0.2.1 mirror.example' >>/etc/hosts; mkdir -p /etc/apk; echo http://mirror.example/ >/etc/apk/repositories
            ship resolver /etc/nsswitch.conf "$(sed 's/^hosts:.*/hosts: dns/' /etc/nsswitch.conf)" :
            """)
        {
            Protection = NoRevert,
            Works = "getent hosts mirror.example",
        },
    ];
}
