# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# A container that starts gets the lowest free address of its network, which need not be the old one. A program such as nginx looks a name
# up once, and then sends to the old address until it is restarted.
#
#   misled  name, the service that has a new address, the sign that the first may have the old one: "depends", "proxy" or "port"

databases='postgres|postgresql|postmaster|postgis|timescaledb|mysqld?|mariadbd?|mongod?|mongodb|(redis|valkey|keydb)(-server)?|memcached'
databases=$databases'|influxd|influxdb|clickhouse.*|elasticsearch|opensearch|couchdb|cassandra|etcd|rabbitmq|sqlservr'
databases=$databases'|vault|openbao|bao' # a restart seals them
database_ports='1433|2379|3306|5432|5672|5984|6379|8086|9042|9200|11211|27017'
proxies='nginx|openresty|angie|haproxy|httpd|apache2|lighttpd|varnishd?'

# is_never_restarted NAME: by the name of its service. NANNY_NEVER_RESTART is as in services.sh.
is_never_restarted() {
    for never in $(printf %s "${NANNY_NEVER_RESTART:-}" | tr , ' '); do
        # shellcheck disable=SC2254 # it is a glob
        case ${1#*/} in ${never%.service}) return 0 ;; esac
    done
    return 1
}

# Prints network and address for the containers of the service that was read last.
addresses_now() {
    containers_now >"$work/addressed" || return
    [ -s "$work/addressed" ] || return 0
    # shellcheck disable=SC2016 # Go's variables
    format='{{range $name, $it := .NetworkSettings.Networks}}{{urlquery $name}} {{$it.IPAddress}} {{$it.GlobalIPv6Address}}{{println}}'
    # shellcheck disable=SC2046 # ids
    engine_says container inspect --format "$format{{end}}" $(cut -d ' ' -f 2 "$work/addressed") >"$work/networks" || return
    awk '{ for (i = 2; i <= NF; i++) if ($i ~ /[.:]/) print $1, $i }' "$work/networks"
}

# Before the service is made again or restarted. From here until its project is settled, a kill leaves its update unfinished.
remember_addresses() {
    addresses_now >"$work/old-addresses" || fail_of_engine
    [ "$role" = update ] && [ -s "$work/old-addresses" ] || return 0
    { cat "$state/unsettled" 2>/dev/null; printf '%s\n' "$name"; } | keep unsettled || warn \
        "Nothing can be written to $state. If this update is cut off, restart the proxy of $name yourself."
}

# kind_of CONTAINER: prints "database", "proxy", "port" for another one that publishes a port, or "other".
kind_of() {
    # shellcheck disable=SC2016 # Go's variables
    format='{{println "program" .Config.Image}}{{println "program" .Path}}{{range $port, $_ := .Config.ExposedPorts}}'
    # shellcheck disable=SC2016 # Go's variables
    format=$format'{{println "exposes" $port}}{{end}}{{range $port, $_ := .HostConfig.PortBindings}}{{println "publishes" $port}}{{end}}'
    {
        engine_says container inspect --format "$format" "$1"
        engine_says top "$1" -o pid,comm | awk 'NR > 1 { print "program", $2 }' # it needs ps, which a machine may lack
    } | awk -v databases="^($databases)\$" -v ports="^($database_ports)/" -v proxies="^($proxies)\$" '
        $1 == "program" { sub(/@.*/, "", $2); sub(/.*\//, "", $2); sub(/:.*/, "", $2) }
        $1 == "program" && $2 ~ databases { is_database = 1 }
        $1 == "program" && $2 ~ proxies { is_proxy = 1 }
        $1 == "exposes" && $2 ~ ports { has_database_port = 1 }
        $1 == "publishes" { publishes = 1 }
        END {
            if (is_database || (has_database_port && !is_proxy)) print "database"
            else if (is_proxy) print "proxy"
            else print publishes ? "port" : "other"
        }'
}

# After the service has started: it knows all addresses as they are now, and others may have its old one. Many files have no "depends_on"
# on their proxy, so that is only one of the signs.
note_new_addresses() {
    awk -F '\t' -v name="$name" '$1 != name' "$work/misled" >"$work/rest" && mv "$work/rest" "$work/misled"
    addresses_now >"$work/new-addresses" || fail_of_engine
    if [ "$role" != restart ] && grep -qxF "$name" "$work/unfinished"; then
        cat "$work/old-addresses" "$work/new-addresses" >"$work/lost" # the address before the killed run is not known
    else
        beyond "$work/new-addresses" "$work/old-addresses" >"$work/lost"
    fi
    [ -s "$work/lost" ] || return 0

    own_kind=$(kind_of "$(awk '{ print $2; exit }' "$work/addressed")")
    list_neighbours
    while read -r neighbour container relation <&5; do
        case $(kind_of "$container"):$relation:$own_kind in
            database:depends:*)
                warn "$name has a new address. $neighbour depends on it, and was not restarted, since it is a database or a vault."
                continue
                ;;
            database:*) continue ;;
            proxy:*) sign=proxy ;;
            *:depends:*) sign=depends ;;
            port:none:port | port:none:other) sign=port ;;
            *) continue ;;
        esac
        if is_never_restarted "$neighbour"; then
            warn "$neighbour may have the old address of $name. It was not restarted, since your settings say so. Restart it yourself."
            continue
        fi
        printf '%s\t%s\t%s\n' "$neighbour" "$name" "$sign" >>"$work/misled"
    done 5<"$work/neighbours"

    # Their health may need the new address. They are watched after their restart.
    beyond "$work/misled" "$work/watched" >"$work/rest" && mv "$work/rest" "$work/watched"
    need_room
}

# Writes neighbours: the running services of the project in a network of "lost", each with a container and with "depends" if it depends on
# the service, "serves" if the service depends on it, or "none".
list_neighbours() {
    list_containers "$work/now"
    project=$project awk -F '\t' -v name="$name" "$container_fields"'
        part == "lost" { split($0, word, " "); is_lost["network=" word[1]] = 1; next }
        part == "jobs" { is_job[$2] = 1; next }
        part == "facts" { if ($2 == "needs") needs[$1, $3] = 1; next }
        !container() || !in_project || project != ENVIRON["project"] || status != "running" { next }
        part == "networks" { for (i = split(uses, word, " "); i > 0; i--) if (word[i] in is_lost) is_near["container:" id] = 1; next }
        { split(namespaces, word, " ") }
        item == name || item in is_job || !(("container:" id) in is_near || word[1] in is_near) || seen[item]++ { next }
        (item, name) in needs { print item, id, "depends"; next }
        { print item, id, ((name, item) in needs ? "serves" : "none") }' \
        part=lost "$work/lost" part=jobs "$work/jobs" part=facts "$work/facts" part=networks "$work/now" part=services "$work/now" \
        >"$work/neighbours"
}

# Ends the update of a project. A restart can change an address too, so proxies come last. Addresses only go down, so this comes to an end.
settle_project() {
    if [ -n "$is_half_done" ] && has_failed "$migrated_project"; then
        effect=broken # old code may run on what a job has converted
    else
        is_half_done=
    fi
    wait_for_services
    : >"$work/restarted"
    while [ -s "$work/misled" ]; do
        LC_ALL=C sort -s -t "$tab" -k 3,3 "$work/misled" >"$work/rest"
        IFS=$tab read -r misled moved sign <"$work/rest"
        sed 1d "$work/rest" >"$work/misled"
        restart_misled
    done
    wait_for_services
    rm -f "$state/unsettled"
}

restart_misled() {
    # nginx does not start while a name in its configuration has no address. It would take its other sites down with it.
    take_service "$moved"
    if ! containers_now | grep -q ' running$' || [ "$(grep -cxF "$misled" "$work/restarted")" -ge 3 ]; then
        warn "$misled may have the old address of $moved, and was not restarted. Restart it when $moved runs."
        return
    fi
    take_service "$misled" || return 0 # it was started during this run, by somebody else
    case $sign in
        depends) why='It depends on that service' ;;
        proxy) why='It runs a proxy or a web server in the same network' ;;
        *) why='It publishes a port and is in the same network' ;;
    esac
    role=restart
    printf '%s\n' "$name" >>"$work/restarted"
    restart_service || return 0
    warn "$name was restarted, since $moved has a new address. $why, and may have kept the old address."
}
