# shellcheck shell=sh disable=SC2002,SC2016,SC2030,SC2031,SC2034,SC2046,SC2086,SC2154 # awk's text; lists of words; shared variables
# Records where the packages of an update keep their data. This has to happen before the update, while their services still run.
#
# A row of the record's file "data" has a package or unit, a kind and a value:
#   directory    a package's directory
#   own          a place where a unit is known to keep data: that of an open file, or its state or working directory
#   named        a place that its settings name, where it may keep more
#   database     the unit of a local database server that it is connected to
#   possible     the unit of one that it may use
#   external     the address of a database that it uses and that can't be searched
#   invocation   systemd's ID for this run of the unit
#   wal          for PostgreSQL: its position in the write-ahead log, its major version and its directory

data_places='/var/lib /opt /var/mail /var/vmail /var/www /var/opt /srv /home /data'

# Directories that belong to no single program, and trees that have no data.
shared_directories='^(/(etc|home|media|mnt|opt|srv|usr(/local)?(/[^/]*)?|var(/(cache|lib|lib/private|local|opt|spool))?))?/?$'
volatile_trees='^/(dev|proc|run|sys|tmp|var/(lock|log|run|tmp))(/|$)'

locate_data() (
    export LC_ALL=C
    list_package_directories | tee "$work/directories"
    list_package_databases
    awk -F '\t' 'FILENAME == ARGV[1] { is_stable[$1] = $5; next } !is_stable[$1] && !seen[$2]++ { print $2 }' \
        "$record/changes" "$record/users" >"$work/doubted-units"
    awk -F '\t' '$3 == "runs" { print $2 }' "$record/users" >"$work/running-units"
    [ -s "$work/doubted-units" ] || [ -s "$work/running-units" ] || exit 0
    list_processes_by_unit >"$work/processes"
    : >"$work/servers"
    [ ! -s "$work/doubted-units" ] || find_database_servers
    cut -f 1 "$work/doubted-units" "$work/running-units" "$work/servers" | sort -u | while read -r unit; do
        describe_unit_data | unit=$unit awk '!seen[$0]++ { print ENVIRON["unit"] "\t" $0 }'
    done
)

list_package_directories() {
    awk -F '\t' -v OFS='\t' '
        function add(path) { if (!seen[$1, path]++) print $1, path }
        FILENAME == ARGV[1] { add("/var/lib/" $1); add("/var/lib/" $4); add("/opt/" $1); add("/srv/" $1); add("/etc/" $1); next }
        match($2, /^\/(opt|srv|var\/(cache|lib|opt|spool|www))\/[^\/]+/) { add(substr($2, 1, RLENGTH)) }' \
        "$record/changes" "$record/owned" | keep_existing_paths | sed 's/	/	directory	/'
}

# A package without a running service, such as a PHP application, only has its configuration to go by.
list_package_databases() {
    awk -F '\t' '$5 != 1' "$record/changes" | beyond "$record/users" - | among - "$work/directories" | grep '	/etc/' \
        | while read -r package _ directory; do
            find -H "$directory" -maxdepth 2 -type f | read_configuration_files | list_database_hosts \
                | awk -v OFS='\t' -v package="$package" '$0 != "localhost" { print package, "external", $0 }'
        done
}

# Filters rows of a word and a path. A share whose server is down never answers, and then all rows are kept.
keep_existing_paths() {
    cat >"$work/candidates"
    timeout -s KILL 10 sh -c 'while read -r word path; do [ ! -e "$path" ] || printf "%s\t%s\n" "$word" "$path"; done' \
        <"$work/candidates" || cat "$work/candidates"
}

# Prints unit, process ID and program name.
list_processes_by_unit() {
    (set +f; printf '%s\n' /proc/[0-9]*) | awk -v OFS='\t' '{
        unit = ""; file = $0 "/cgroup"
        while ((getline line <file) > 0) if (line !~ /user[.]slice/ && match(line, /[^\/]*[.]service/)) unit = substr(line, RSTART, RLENGTH)
        close(file); file = $0 "/comm"
        if (unit != "" && (getline program <file) > 0) print unit, substr($0, 7), program
        close(file)
    }'
}

list_unit_pids() { unit=$1 awk -F '\t' '$1 == ENVIRON["unit"] { print $2 }' "$work/processes"; }

describe_unit_data() {
    pids=$(list_unit_pids "$unit")
    [ -n "$pids" ] || return 0
    name=${unit%.service}
    name=${name%@*}
    printf 'invocation\t%s\n' "$(readlink "/run/systemd/units/invocation:$unit")"
    unit=$unit awk -F '\t' '$2 == ENVIRON["unit"] && $3 == "runs"' "$record/users" | among - "$work/directories" | cut -f 3 \
        >"$work/unit-directories"
    settings=$(read_unit_settings) # they contain passwords, so they stay out of files
    list_unit_places | keep_existing_paths
    if grep -qxF "$unit" "$work/doubted-units"; then list_unit_databases; fi
    if grep -qF "$unit	postgres" "$work/servers"; then print_wal_position; fi
}

# Prints the unit's arguments and environment, and its configuration files without comments.
read_unit_settings() {
    arguments=$(cat $(printf '/proc/%s/cmdline ' $pids) $(printf '/proc/%s/environ ' $pids) | tr '\0' '\n' | awk '!seen[$0]++')
    printf '%s\n' "$arguments"
    {
        printf '%s\n' "$arguments" | sed -n 's|^\([^/]*=\)\{0,1\}\(/.*\)|\2|p' | grep -Ev "$volatile_trees"
        printf '%s\n' "$arguments" | grep -oE '[^=]+[.](conf|ini|json|toml|ya?ml)$' | sed "s|^|/proc/${pids%%[!0-9]*}/cwd/|"
        printf '%s\n' "/proc/${pids%%[!0-9]*}/cwd/.env" "/etc/$name.conf"
        find -H "/etc/$name" $(grep '^/etc/' "$work/unit-directories") -maxdepth 2 -type f
    } | read_configuration_files
}

read_configuration_files() {
    sort -u | head -n 200 | tr '\n' '\0' | timeout -s KILL 10 xargs -r -0 sh -c \
        'find -H "$@" -maxdepth 0 -type f -size -256k -exec grep -hIvE "^[[:space:]]*(#|;|//|$)" {} +' sh
}

list_unit_places() {
    {
        find $(printf '/proc/%s/fd ' $pids) -type l -perm -200 ! -name 1 ! -name 2 -printf 'open\t%l\n'
        cat $(printf '/proc/%s/maps ' $pids) | sed -n 's|^[^ ]* rw.s [^/]*|open	|p'
        readlink $(printf '/proc/%s/cwd ' $pids) | sed 's|^|own	|'
        printf '%s\n' "$settings" | sed -n 's/^STATE_DIRECTORY=//p' | tr : '\n' | sed 's|^|own	|'
        printf 'own\t/var/lib/%s\nnamed\t/etc/%s\n' "$name" "$name"
        sed 's|^|named	|' "$work/unit-directories"
        printf '%s\n' "$settings" | list_mentioned_paths \
            | awk '/^\/usr\/local\/(var|share)\// || !/^\/(s?bin|boot|etc|lib(64)?|usr)(\/|$)/' | sed 's|^|named	|'
    } | awk -F '\t' -v OFS='\t' -v shared="$shared_directories" -v volatile="$volatile_trees" '
        $2 !~ /^\// || $2 ~ volatile || $2 ~ / \(deleted\)$/ || $2 ~ /([^0-9][.]log|[.]pid)$/ { next }
        { parent = $2; sub(/\/[^\/]*$/, "", parent) }
        $1 == "own" && $2 ~ /^\/(root$|usr\/|opt\/)/ { $1 = "named" } # such a working directory may only hold the program
        ($1 == "open" || $2 ~ /[.](db|sqlite3?)$/) && parent !~ shared { $2 = parent }
        $1 == "open" { $1 = "own" }
        $2 !~ shared && !seen[$0]++'
}

list_mentioned_paths() { tr -cs 'A-Za-z0-9/._@+-' '[\n*]' | sed -n 's|/*$||; s|^//*|/|p'; }

# Writes two files:
#   connections   unit, "local" or "remote", the unit or host that it is connected to, port
#   servers       the unit of a database server, and a pattern for the settings and libraries of its clients
find_database_servers() {
    cut -f 1 "$work/processes" | sort -u | while read -r unit; do
        list_socket_inodes $(list_unit_pids "$unit") | unit=$unit awk '{ print $0 "\t" ENVIRON["unit"] }'
    done >"$work/socket-owners"
    list_tcp_sockets self >"$work/sockets"
    timeout 10 ss -xn | awk -F '\t' -v OFS='\t' '
        part == "owners" { owner[$1] = $2; next }
        part == "unix" {
            count = split($0, word, " "); server = word[count - 2]; client = word[count]
            if (word[5] != "*" && (server in owner) && (client in owner)) print owner[client], "local", owner[server], ""
            next
        }
        !($1 in owner) { next }
        $2 == "listens" { listener[$4] = owner[$1]; next }
        $3 == "localhost" && ($4 in listener) { print owner[$1], "local", listener[$4], $4; next }
        { print owner[$1], "remote", $3, $4 }' part=owners "$work/socket-owners" part=tcp "$work/sockets" part=unix - >"$work/connections"
    awk -F '\t' -v OFS='\t' '
        { pattern = "" }
        $3 ~ /^(postgres|postmaster)$/ { pattern = "postgres|pg?sql|libpq|pghost|dbname|:5432" }
        $3 ~ /^(mysqld|mariadbd)$/ { pattern = "mysql|mariadb|:3306" }
        $3 ~ /^(redis|valkey|keydb)-server$/ { pattern = "redis|valkey|:6379" }
        $3 ~ /^(mongod|influxd|etcd)$/ { pattern = substr($3, 1, 5) }
        $1 ~ /^(clickhouse|couchdb|cassandra|elasticsearch|opensearch|mssql)/ { pattern = $1; sub(/[^a-z].*/, "", pattern) }
        pattern != "" && !seen[$1]++ { print $1, pattern }' "$work/processes" >"$work/servers"
}

list_unit_databases() {
    {
        # A database port that belongs to another program leads to a container or, through a proxy, to anywhere.
        unit=$unit awk -F '\t' -v OFS='\t' -v ports="^($storage_ports)\$" '
            FILENAME == ARGV[1] { is_server[$1] = 1; next }
            $1 != ENVIRON["unit"] || $1 == $3 { next }
            $3 in is_server { print "database", $3; next }
            $4 ~ ports { print "external", ($2 == "local" ? "localhost" : $3) ":" $4 }' "$work/servers" "$work/connections"
        while IFS='	' read -r server pattern; do
            [ "$server" != "$unit" ] || continue
            if may_be_client; then printf 'possible\t%s\n' "$server"; fi
        done <"$work/servers"
    } | tee "$work/unit-databases"
    printf '%s\n' "$settings" | list_database_hosts | while read -r address; do
        case " localhost $(uname -n) $(hostname -I) " in
            *" $address "*)
                # A local database that is none of the known servers probably runs in a container.
                if [ -s "$work/unit-databases" ] || grep -qF "$unit	" "$work/servers"; then continue; fi
                grep -qE "listens.*	($storage_ports)\$" "$work/sockets" || continue
                ;;
        esac
        printf 'external\t%s\n' "$address"
    done
}

# Many programs only connect when they need to, so an SQL server without a connected client may belong to any service.
may_be_client() {
    if { printf '%s\n' "$settings" && cat $(printf '/proc/%s/maps ' $pids); } | grep -qiE "$pattern"; then return 0; fi
    case $pattern in postgres* | mysql*) ;; *) return 1 ;; esac
    server=$server awk -F '\t' '$3 == ENVIRON["server"] && $1 != $3 { exit 1 }' "$work/connections"
}

print_wal_position() {
    cluster=$(readlink $(printf '/proc/%s/cwd ' $pids) | sort -u)
    major=$(head -c 8 "$cluster/PG_VERSION" | tr -cd 0-9)
    position=$(run_postgres_tool pg_controldata "$cluster" | sed -n 's/^Latest checkpoint location: *//p')
    [ -z "$position" ] || printf 'wal\t%s %s %s\n' "$position" "$major" "$cluster"
}

# It runs as the owner of the files that it parses.
run_postgres_tool() {
    tool=/usr/lib/postgresql/$major/bin/$1
    shift
    LC_ALL=C TZ=UTC timeout 20 setpriv $(stat -c '--reuid=%u --regid=%g' "$cluster") --clear-groups "$tool" "$@"
}

# Prints type, inode and path of the directories and files near the top of each place for data. A migration that moves or converts these
# leaves a trace that ordinary writes don't.
list_data_layout() {
    {
        awk -F '\t' -v usual="^($(echo $data_places /etc | tr ' ' '|'))(/|\$)" '$2 == "own" && $3 !~ usual { print $3 }' "$record/data" \
            | keep_topmost_paths
        printf '%s\n' $data_places
    } 2>/dev/null | while IFS= read -r place; do
        case $place in
            /var/lib | /opt)
                find_outside_system 10 "$place" 4 '(' -type d -o -type f ! -path '/*/*/*/*/*/*' ')' -printf '%y\t%i\t%p\n' ;;
            *) find_outside_system 10 "$place" 3 '(' -type d -o -type f ! -path "$place/*/*/*" ')' -printf '%y\t%i\t%p\n' ;;
        esac
    done 2>/dev/null | head -n 100000
}

keep_topmost_paths() {
    LC_ALL=C sort -u | awk '{ for (path = $0; sub(/\/[^\/]*$/, "", path);) if (path in kept) next; kept[$0] = 1; print }'
}
