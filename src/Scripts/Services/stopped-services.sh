# shellcheck shell=sh disable=SC2016,SC2154 # awk's own text; common.sh sets the variables
# Keeps the systemd units that their owner has stopped from being started by an update, and reports those that start anyway.
#
# Its files are active-units, from before the installation, and stopped-units, with all names of a unit on one line.

start_guards=/var/lib/nanny-patch/start-guards

# list_units STATE
list_units() {
    timeout 30 systemctl list-units --plain --no-legend --full --type=service,socket,timer,path "--state=$1" 2>/dev/null 3>&- \
        | awk '$2 == "loaded" { print $1 }'
}

# print_units_where CONDITION: prints the names of those units on standard input for which an awk condition on has[PROPERTY] holds.
# Units that a socket, timer or the bus starts on demand are left out, and so are jobs that simply end.
print_units_where() {
    properties=Id,Names,Result,InactiveEnterTimestampMonotonic,UnitFileState,Type,RemainAfterExit,TriggeredBy,BusName,StopWhenUnneeded
    asked_units=$(cat)
    [ -n "$asked_units" ] || return 0
    # shellcheck disable=SC2086 # names without blanks
    timeout 30 systemctl show -p "$properties" -- $asked_units 2>/dev/null 3>&- | awk -v RS= -F '\n' '
        FILENAME == ARGV[1] { for (i = 1; i <= NF; i++) is_active[$i] = 1; next }
        {
            split("", has)
            for (i = 1; i <= NF; i++) has[substr($i, 1, index($i, "=") - 1)] = substr($i, index($i, "=") + 1)
            if (has["BusName"] != "" || has["StopWhenUnneeded"] == "yes") next
            if (has["Type"] == "oneshot" && has["RemainAfterExit"] != "yes") next
            for (i = split(has["TriggeredBy"], triggers, " "); i > 0; i--) if (triggers[i] in is_active) next
        }
        '"$1"' { print has["Id"], has["Names"] }' "$work/active-units" -
}

# A unit that has crashed is "failed", and a new one has never been active. After an interrupted installation, a package may have stopped
# its own service, and has yet to start it.
note_stopped_services() {
    [ -d /run/systemd/system ] && [ ! -s "$work/unfinished" ] || return 0
    list_units active,activating,reloading >"$work/active-units"
    [ -s "$work/active-units" ] || return 0
    list_units inactive | drop_boot_helpers \
        | print_units_where 'has["Result"] == "success" && has["InactiveEnterTimestampMonotonic"] + 0 > 0' >"$work/stopped-units"
}

# Most inactive units are steps of systemd's own boot, and each query costs several milliseconds. Its optional daemons are enabled, or
# are instances that the owner has configured.
drop_boot_helpers() {
    ls -R /etc/systemd/system/ /run/systemd/system/ >"$work/configured-units" 2>/dev/null
    awk 'FILENAME == ARGV[1] { is_configured[$0] = 1; next }
        !/^(systemd-|initrd-|modprobe@)/ || /^systemd-.*@/ || ($0 in is_configured)' "$work/configured-units" -
}

# Debian's packages start their services through two helpers, and must accept that those refuse. A policy-rc.d could make them, but the
# owner may have one, and ours would outlive a crash. So only this run's dpkg finds guards in front of the helpers, through its PATH. They
# are not in the temporary directory, whose name any user could take over while a daemon still has that PATH.
guard_stopped_services() {
    rm -rf "$start_guards"
    [ -s "$work/stopped-units" ] || return 0
    dpkg_path=$(sed -n 's/^DPkg::Path "\(.*\)";$/\1/Ip' "$work/config")
    # Starting postgresql would start postgresql@17-main. But mariadb, which has a process of its own, is independent of mariadb@test.
    guarded_units=$({ grep @ "$work/active-units"; list_units running; } | awk '
        FILENAME != ARGV[2] { sub(/@.*|[.]service$/, ""); is_in_use[$0] = 1; next }
        { printf "%s ", $0 }
        sub(/@.*/, "") && !($0 in is_in_use) { printf "%s.service ", $0 }' - "$work/stopped-units")
    mkdir -p "$start_guards" 2>"$errors" || fail_to_write "$start_guards"
    for helper in deb-systemd-invoke invoke-rc.d; do
        real_helper=$(command -v "$helper") || continue
        printf '#!/bin/sh\nhelper=%s\n%s\n' "$real_helper" "$start_guard" >"$start_guards/$helper" 2>"$errors" \
            || fail_to_write "$start_guards"
        chmod 755 "$start_guards/$helper"
    done
    export NANNY_STOPPED_UNITS="$guarded_units"
    printf 'DPkg::Path "%s";\n' "$start_guards:${dpkg_path:-$PATH}" >>"$work/apt.conf" 2>"$errors" \
        || fail_to_write 'the configuration for apt'
}

remove_start_guards() { rm -rf "$start_guards"; }

start_guard='
case " $* " in *" --user "*) exec "$helper" "$@" ;; *" start "* | *" restart "* | *" reload-or-restart "*) ;; *) exec "$helper" "$@" ;; esac
is_refused= has_others=
for argument; do
    shift
    case " $NANNY_STOPPED_UNITS " in
        *" $argument "* | *" $argument.service "*) echo "nanny-patch: $argument stays stopped" >&2; is_refused=1; continue ;;
    esac
    case $helper:$argument in */invoke-rc.d:* | *:-* | *:start | *:restart | *:reload-or-restart) ;; *) has_others=1 ;; esac
    set -- "$@" "$argument"
done
[ -n "$is_refused" ] && [ -z "$has_others" ] || exec "$helper" "$@"'

# systemd forgets a stopped unit that is disabled, so such a one is recognised afterwards.
report_started_services() {
    [ -e "$work/stopped-units" ] || return 0
    list_units active,activating,reloading | grep -vxFf "$work/active-units" >"$work/started-units" || return 0
    started_units=$({ cat "$work/stopped-units"; print_units_where 'has["UnitFileState"] == "disabled"' <"$work/started-units"; } | awk '
        FILENAME == ARGV[1] { is_started[$1] = 1; next }
        ($1 in is_started) && !said[$1]++ && ++count <= 20 { sub(/[.]service$/, "", $1); printf "%s%s", (count > 1 ? " " : ""), $1 }
    ' "$work/started-units" -)
    [ -n "$started_units" ] || return 0
    notice service-started "The update started services that were stopped. To stop them again, run \"systemctl stop $started_units\"."
}
