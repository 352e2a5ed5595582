#!/bin/sh
# Runs one of the server's commands as the server's user, with the server's settings.
set -eu
umask 077
program=/usr/lib/nannyorleans/current/nanny-api settings=/etc/nannyorleans/nannyorleans.env
keys='token-signing.pem token-encryption.key script-catalogue.pem script-custom.pem silo-tls.pem audit.key'

usage() {
    echo 'Usage, as root: nanny-api backup DIRECTORY | restore DIRECTORY [--replace] [--check] | migrate | audit verify'
    echo '                nanny-api reset-password NAME [--remove-second-factor] | authority [--fingerprint] | rotate-script-keys'
    echo '                nanny-api move-to-postgres [--address ADDRESS] | join-data | join [--address ADDRESS]'
    exit "$1"
}

fail() { printf 'nanny-api: %s\n' "$1" >&2; exit "${2:-1}"; }

# run [OPTION...] COMMAND...: with options of systemd-run, which win over the unit's.
run() {
    /usr/lib/nannyorleans/settings.sh /run/nannyorleans/api.env "$settings" /etc/nannyorleans/api.env
    for file in $(systemctl show --property EnvironmentFiles --value nanny-api | sed 's/ (ignore_errors=.*//' | tac); do
        set -- --property "EnvironmentFile=-$file" "$@"
    done
    systemd-run --quiet --pipe --wait --collect --uid nannyorleans --working-directory /var/backups/nannyorleans \
        --property "$(systemctl show --property Environment nanny-api)" "$@"
}

value_of() { run /usr/bin/env </dev/null | sed -n "s/^$1=//Ip" | tail -n 1; }
assignment() { printf '%s="%s"\n' "$1" "$(printf %s "$2" | sed 's/[\\"$`]/\\&/g')"; }

# save_settings FILE: the server's settings become that file, with the lines of $work/added in place of its own.
save_settings() {
    names=$(cut -d = -f 1 "$work/added" | paste -sd '|')
    { grep -aviE "^ *($names) *=" "$1" || true; cat "$work/added"; } >"$settings.new"
    sync "$settings.new"
    cp -p "$settings" "$work/previous"
    has_new_settings=yes
    mv "$settings.new" "$settings"
}

check_editable() {
    [ -e "$settings" ] || : >"$settings"
    [ "$(tr -cd '\000' <"$settings" | wc -c)" -eq 0 ] || fail "$settings is not in UTF-8. Save it as UTF-8, and try again."
}

# The address at which the other servers reach this one.
read_address() {
    case $#,${1:-} in
        0,) address=$(hostname -I | tr ' ' '\n' | grep -m 1 -E '^[0-9.]+$') || fail "This machine has no IPv4 address. Add --address." ;;
        2,--address) address=$2 ;;
        *) usage 2 ;;
    esac
    found=$(getent ahosts -- "$address" | awk 'NR == 1 { print $1 }')
    case "${found:=$address} $(hostname -I) " in
        127.* | *" $found "*) ;;
        *) fail "--address must be an IP address or a name of this machine. It has: $(hostname -I)" 2 ;;
    esac
}

# The server waits for its database for ever, and so would systemctl.
start_server() {
    echo "Starting the server ..."
    if ! timeout --foreground 180 systemctl start nanny-api; then
        journalctl --unit nanny-api --lines 30 --output cat --no-pager >&2 || true
        fail "The server has not started; see above."
    fi
    was_running='' has_new_settings='' has_new_data='' failure_note=''
    if systemctl --quiet is-enabled nanny-backup.timer; then systemctl start nanny-backup.timer; fi
}

stop_server() {
    case $(systemctl show --property ActiveState --value nanny-api) in inactive | failed) ;; *) was_running=yes ;; esac
    systemctl stop nanny-api
}

# check_input [OPTION...] COMMAND...: ends this script if the command would refuse its input.
check_input() {
    # After a failed upgrade the program is the previous release's, which may answer --check with its usage and 2.
    run "$@" --check </dev/null >"$work/checked" 2>&1 || [ $? -eq 2 ] || { cat "$work/checked" >&2; exit 1; }
}

find_data_files() { find -H "$data" -maxdepth 1 -xtype f ! -name appsettings.json "$@"; }

# Hard links take no space, and one of the two directories is complete at any time.
link_data_aside() {
    aside=$(mktemp -d "$data/replaced-XXXXXX")
    [ ! -e "$settings" ] || cp "$settings" "$aside/"
    chown -R nannyorleans: "$aside"
    find_data_files -exec ln -t "$aside" {} +
    has_new_data=yes
}

put_data_back() {
    find_data_files -delete
    find "$aside" ! -type d ! -name "${settings##*/}" -exec mv -t "$data" {} + || return
    rm -r "$aside"
    # The files that a restore has moved aside are now links to the live data, and must not be mistaken for a copy.
    for file in "$data"/replaced-*/*; do
        [ "$(stat -c %d:%i "$file" 2>&1)" = "$(stat -c %d:%i "$data/${file##*/}" 2>/dev/null)" ] || continue
        rm "$file"
        rmdir --ignore-fail-on-non-empty "${file%/*}"
    done
    echo "The server's previous data is back in place." >&2
}

# Unless the server has started with the change, its data and settings are put back, and it runs again if it ran before.
clean_up() {
    set +e
    trap '' INT TERM HUP PIPE
    systemctl stop "$worker" 2>/dev/null # it outlives an interrupted systemd-run
    [ -z "$has_new_settings$has_new_data" ] || systemctl stop nanny-api
    if [ -n "$has_new_data" ] && ! put_data_back; then
        was_running='' failure_note="The server is stopped. Move its previous data from $aside to $data, and then start it."
    fi
    if [ -n "$has_new_settings" ]; then
        cp -p "$work/previous" "$settings.new" && sync "$settings.new" && mv "$settings.new" "$settings" &&
            echo "The server's previous settings are back in place." >&2
    fi
    [ -z "$failure_note" ] || echo "$failure_note" >&2
    if [ -n "$was_running" ]; then
        systemctl reset-failed nanny-api 2>/dev/null
        systemctl start --no-block nanny-api && echo "The server is starting again." >&2
    fi
    rm -rf "$work"
}

remind_of_client() {
    command -v pg_dump >/dev/null || echo "The nightly backup and package upgrades need pg_dump. Run: apt install postgresql-client"
}

restore() {
    case " $* " in *' --check '*) replaces='' ;; *' --replace '*) replaces=yes ;; *) replaces='' ;; esac
    if [ -n "$replaces" ] && { [ $# -ne 2 ] || [ -z "$1" ] || [ -z "$2" ]; }; then usage 2; fi
    # A backup that root has copied back belongs to root.
    set -- --property AmbientCapabilities=CAP_DAC_READ_SEARCH "$program" restore "$@"
    # With PostgreSQL, a running server still uses its previous database. Restarting it after a failure would put it on the empty one.
    if [ -n "$replaces" ] && [ -z "$(value_of NANNY_Silo__Postgres)" ]; then
        check_input "$@"
        data=$(value_of NANNY_Silo__DataDirectory)
        stop_server
        [ ! -d "$data" ] || link_data_aside
    fi
    run --unit "$worker" "$@"
    if [ -n "$replaces" ]; then
        [ -n "$aside" ] || failure_note="The backup stays restored, and the server uses it from its next start. Don't restore it again."
        stop_server
        start_server
        [ -z "$aside" ] || rm -r "$aside" # the program has kept the files that it replaced
    fi
}

move_to_postgres() {
    read_address "$@"
    check_editable
    connection=$(value_of NANNY_Silo__Postgres)
    if [ -z "$connection" ]; then
        # Not an argument, because everybody on this machine could read its password.
        [ ! -t 0 ] || printf 'Connection string, such as Host=db;Database=nanny;Username=nanny;Password=secret: ' >&2
        IFS= read -r connection || [ -n "$connection" ] || fail "Give the connection string on standard input." 2
    fi
    assignment NANNY_Silo__Postgres "$connection" >"$work/added"
    if [ $# -gt 0 ] || [ -z "$(value_of NANNY_Silo__Address)" ]; then assignment NANNY_Silo__Address "$address" >>"$work/added"; fi
    check_input --property "EnvironmentFile=$work/added" "$program" move-to-postgres
    stop_server
    run --unit "$worker" --property "EnvironmentFile=$work/added" "$program" move-to-postgres </dev/null
    save_settings "$settings"
    [ "$(value_of NANNY_Silo__Postgres)" = "$connection" ] ||
        fail "Another file in /etc/nannyorleans overrides NANNY_Silo__Postgres. Remove that line, and run this again."
    failure_note="The server may have used the copy in PostgreSQL, so repeating the migration needs a new, empty database."
    start_server
    echo "This server now uses PostgreSQL. Other servers reach it at $(value_of NANNY_Silo__Address), so keep that address fixed."
    remind_of_client
}

print_join_data() {
    [ ! -t 1 ] || fail "This prints the server's keys. On the new server, run: ssh root@THIS-SERVER nanny-api join-data | nanny-api join" 2
    connection=$(value_of NANNY_Silo__Postgres) data=$(value_of NANNY_Silo__DataDirectory)
    [ -n "$connection" ] || fail "Several servers need PostgreSQL. First run: nanny-api move-to-postgres"
    [ -n "$(value_of NANNY_Silo__Address)" ] || fail "Set NANNY_Silo__Address to this machine's address, and restart the server."
    check_editable
    for key in $keys; do cp "$data/$key" "$work/"; done
    for file in https-authority.pem plain-port-closed; do [ ! -e "$data/$file" ] || cp "$data/$file" "$work/"; done
    cp "$settings" "$work/settings"
    assignment NANNY_Silo__Postgres "$connection" >"$work/added"
    tar -C "$work" -c .
}

join_servers() {
    read_address "$@"
    [ ! -t 0 ] || fail "Run: ssh root@OTHER-SERVER nanny-api join-data | nanny-api join" 2
    wrong_input="The input is not what nanny-api join-data prints. Nothing was changed."
    tar -C "$work" -x --no-same-owner --no-same-permissions 2>/dev/null || fail "$wrong_input"
    for file in $keys settings added; do
        [ -f "$work/$file" ] || fail "$wrong_input"
    done
    data=$(value_of NANNY_Silo__DataDirectory)
    ! grep -aqiE '^ *NANNY_Silo__DataDirectory' "$work/settings" || assignment NANNY_Silo__DataDirectory "$data" >>"$work/added"
    assignment NANNY_Silo__Address "$address" >>"$work/added"
    [ -e "$settings" ] || : >"$settings"
    stop_server
    link_data_aside
    find_data_files -delete
    find "$work" -maxdepth 1 -type f \( -name '*.pem' -o -name '*.key' -o -name plain-port-closed \) \
        -exec install -m 600 -o nannyorleans -g nannyorleans -t "$data" {} +
    save_settings "$work/settings"
    start_server
    echo "This server has joined at $address. Add it to your load balancer. Its previous data and settings are in $aside."
    remind_of_client
}

command=${1:-}
case $command in
    backup | migrate | audit | rotate-script-keys | reset-password | authority) run "$program" "$@"; exit ;;
    restore | move-to-postgres | join-data | join) shift ;;
    --help) usage 0 ;;
    *) usage 2 ;;
esac
[ "$(id -u)" = 0 ] || fail "Run this as root."
work=$(mktemp -d /run/nanny-api.XXXXXX)
worker=nanny-api-command-$$.service was_running='' has_new_settings='' has_new_data='' failure_note='' aside=''
trap clean_up EXIT
trap 'exit 1' INT TERM HUP PIPE
case $command in
    restore) restore "$@" ;;
    move-to-postgres) move_to_postgres "$@" ;;
    join-data) print_join_data ;;
    join) join_servers "$@" ;;
esac
