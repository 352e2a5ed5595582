# shellcheck shell=sh
# Reports what a rollback would discard. It follows written-files.sh, and src/Health reads its output.
#
#   observe_writes TIME [container|machine]    the Unix time of the snapshot; with the second argument, it first pauses the services
#   resume_services
#
# Each row is "written" and a file, "memory" and a program, or "unknown" and the reason. The last row is "end".

paused_processes=/run/nanny-paused

observe_writes() {
    exec </dev/null 2>/dev/null
    set -f
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
    mark=$(mktemp) && touch -d "@$1" "$mark" || exit 1
    [ -z "${2:-}" ] || pause_services "$2" || printf 'unknown\tits services could not be paused\n'

    # These acknowledge a write long before it is in a file, if it ever is.
    (set +f; grep -hxE '(redis|valkey|keydb)-server|mosquitto' /proc/[0-9]*/comm) | sort -u | sed 's/^/memory	/'
    if grep -q '^[1-9]' /proc/fs/nfsd/threads; then printf 'unknown\tits NFS server cannot be paused\n'; fi
    list_written_files "$mark" >"$mark.files" || printf 'unknown\tnot all of its files could be searched\n'
    cut -c 1-200 "$mark.files" | sed 's/^/written	/'
    rm -f "$mark" "$mark.files"
    [ -z "${2:-}" ] || [ ! -f "$paused_processes" ] || start_timer || printf 'unknown\tits services could not be kept paused\n'
    echo end
}

# Without this, a service could acknowledge a write between the search and the rollback. A timer resumes the services if no rollback
# follows. The init system and whatever carries the network or this command keep running.
pause_services() {
    [ "$(id -u)" = 0 ] && [ "$(readlink /proc/1/ns/user)" = "$(readlink /proc/self/ns/user)" ] || return 1
    [ "$1" = machine ] || tr '\000' '\n' </proc/1/environ | grep -q '^container=' || return 1
    (set +f; cat /proc/[0-9]*/stat) | awk -v own=$$ '
        { name = rest = $0; sub(/^[0-9]+ \(/, "", name); sub(/\) [^)]*$/, "", name); sub(/.*\) /, "", rest); split(rest, field, " ") }
        { parent[$1] = field[2] }
        field[1] ~ /[TtZ]/ || field[2] == 2 || $1 <= 2 { next }
        name !~ /^(systemd|dbus|qemu-ga|nannyagent|dhc|udhcpc|NetworkManager|tailscale|zerotier|netbird|openvpn|wireguard|charon)/ {
            chosen[$1] = 1
        }
        END {
            for (pid = own; pid > 1; pid = parent[pid]) delete chosen[pid]
            for (pid in chosen) if (parent[pid] != own && parent[parent[pid]] != own) print pid
        }' >>"$paused_processes" || return 1
    start_timer || return 1
    # shellcheck disable=SC2046 # numbers
    kill -STOP $(cat "$paused_processes")
    sleep 1 # for a process that was forked meanwhile
}

# Only the newest timer counts, so that the services stay paused for three minutes after the last search.
start_timer() {
    timer=$(mktemp "$paused_processes.XXXXXX") || return 1
    cat >"$timer" <<END || return 1
sleep 180
if [ "\$(cat $paused_processes.timer)" = $timer ]; then kill -CONT \$(cat $paused_processes); rm -f $paused_processes; fi
rm -f $timer
END
    if [ -d /run/systemd/system ]; then
        systemd-run --quiet sh "$timer" || return 1
    else
        setsid sh "$timer" >/dev/null &
    fi
    echo "$timer" >"$paused_processes.timer"
}

resume_services() {
    # shellcheck disable=SC2046 # numbers
    kill -CONT $(cat "$paused_processes") 2>/dev/null
    rm -f "$paused_processes"
}
