# shellcheck shell=sh disable=SC2034 # the parts of a script share their variables
# Finds the databases and network shares that a program uses, because a new version may migrate the data in them.

# The usual ports of servers that keep an application's data. Caches and message brokers have no schema to migrate.
storage_ports='1433|1521|2379|330[6-9]|543[2-9]|5984|6379|6432|8086|9042|9200|26257|27017'

# list_tcp_sockets PID: prints inode, "listens" or "connects", host and port for its network namespace, without incoming connections.
list_tcp_sockets() {
    cat "/proc/$1/net/tcp" "/proc/$1/net/tcp6" 2>/dev/null | awk -v OFS='\t' '
        function decode(hex,   i, number) {
            for (i = 1; i <= length(hex); i++) number = number * 16 + index("123456789ABCDEF", substr(hex, i, 1))
            return number
        }
        function format(hex,   i, text) {
            sub(/^0000000000000000FFFF0000/, "", hex)
            if (length(hex) == 8) for (i = 7; i > 0; i -= 2) text = text "." decode(substr(hex, i, 2))
            else for (i = 0; i < 16; i++) text = text (i % 2 ? "" : ":") tolower(substr(hex, int(i / 4) * 8 + 7 - i % 4 * 2, 2))
            return text ~ /^[.]127[.]/ ? "localhost" : substr(text, 2)
        }
        split($2, here, ":") != 2 || split($3, there, ":") != 2 { next }
        $4 == "0A" { is_listening[here[2]] = 1; print $10, "listens", "localhost", decode(here[2] ""); next }
        {
            own_port[NR] = here[2]
            row[NR] = $10 OFS "connects" OFS (here[1] "" == there[1] "" ? "localhost" : format(there[1] "")) OFS decode(there[2] "")
        }
        END { for (line in row) if (!(own_port[line] in is_listening)) print row[line] }'
}

# list_socket_inodes PID...
list_socket_inodes() {
    # shellcheck disable=SC2012,SC2046 # BusyBox's find can't print a link's target; paths without blanks
    ls -l $(printf '/proc/%s/fd ' "$@") 2>/dev/null | sed -n 's/.*socket:\[\([0-9]*\)\]$/\1/p'
}

# Reads settings and prints the database hosts in them, because an idle program may have no connection. It never prints a password.
list_database_hosts() {
    LC_ALL=C awk -v ports="$storage_ports" '
        function report(host) {
            if (host ~ /^\[/) sub(/\].*/, "]", host); else sub(/[^a-z0-9._-].*/, "", host)
            if (host ~ /^(127[.]|0[.]0[.]0[.]0$|\[::1?\])/) host = "localhost"
            if (host != "" && !seen[host]++) print host
        }
        function report_after(pattern) { if (match($0, pattern)) report(substr($0, RSTART + RLENGTH)) }
        { $0 = tolower($0); gsub(/["\047]/, ""); sub(/:\/\/.*@/, "://") }
        /^[ \t]*\[/ || /^[a-z_]+:[ \t]*$/ { is_in_section = $0 ~ /^[ \t]*\[?(database|db|postgres(ql)?|mysql)(\]|:)/ }
        { report_after("(postgres(ql)?|pgsql|mysql|mariadb|mongodb|sqlserver|mssql|rediss?)([+][a-z0-9]+)?://") }
        { report_after("(db|database|postgres(ql)?|pg|sql|mongo|redis)[_.-]*(host(name)?|server)[ \t]*[=:,>]+[ \t]*") }
        is_in_section || /(dbname|database)=/ { report_after("(^|[ \t=;:])(host|server)[ \t]*[=:][ \t]*") }
        /database|dsn|(^|[^a-z])db/ && match($0 " ", "[a-z0-9._-]+:(" ports ")[^0-9@]") { report(substr($0, RSTART)) }'
}

# True for a directory that is on a network or FUSE file system, or has one below it. Also true when the mounts can't be read.
is_on_share() {
    grep -q . "${NANNY_PROC:-/proc}/self/mounts" 2>/dev/null || return 0
    directory=$(timeout 10 readlink -f "$1" || echo "$1") awk '
        BEGIN { directory = ENVIRON["directory"] "/"; sub(/^\/\/$/, "/", directory) }
        $2 != "/" && $2 !~ /^\/(proc|sys|run)\// && $3 ~ /^(nfs4?$|cifs|smb|fuse$|fuse[.]|ceph|glusterfs|9p|virtiofs|autofs)/ {
            gsub(/\\040/, " ", $2)
            if (index(directory, $2 "/") == 1 || index($2 "/", directory) == 1) is_found = 1
        }
        END { exit !is_found }' "${NANNY_PROC:-/proc}/self/mounts"
}
