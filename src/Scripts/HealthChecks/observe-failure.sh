# shellcheck shell=sh
# Gathers facts about services that are down, and changes nothing. It follows repair-services.sh. A CHECK is "unit NAME" or
# "container NAME".
#
#   print_logs CHECK...       their last log lines, for people
#   observe_stops CHECK...    rows for src/Health, with Unix times:
#       @now       this machine's time
#       @stopped   check, when it began to stop, when it had stopped
#       @exited    check, when its main process exited
#       @needs     check, its own unit or a service whose stop also stops it
#       @package   check, a package that owns the unit file or a program of one of those
#       @program   check, when a file on its command line last changed

begin_observing() {
    exec </dev/null 2>/dev/null
    set -f
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
}

print_logs() {
    begin_observing
    for check; do
        lines=$(read_log "${check%% *}" "${check#* }" | tail -n 30 | cut -c 1-400)
        [ -z "$lines" ] || printf '== Last log lines of %s\n%s\n' "${check#* }" "$lines"
    done
}

read_log() {
    if [ "$1" = unit ]; then
        timeout 10 journalctl -q --no-pager --no-hostname -o short-iso -n 30 -u "$2"
    elif id=$(find_container "$2"); then
        run_docker logs --tail 30 "$id" 2>&1
    elif timeout 10 podman container exists -- "$2"; then
        timeout 10 podman logs --tail 30 -- "$2" 2>&1
    fi
}

observe_stops() {
    begin_observing
    printf 'guest\n@now\t%s\n' "$(date +%s)"
    for check; do
        case $check in unit*) observe_unit_stop "${check#* }" ;; *) observe_container_stop "${check#* }" ;; esac
    done
    echo end
}

observe_unit_stop() {
    printf '@stopped\t%s\t%s\t%s\n' "$check" "$(read_unit_time ActiveExitTimestamp "$1")" "$(read_unit_time InactiveEnterTimestamp "$1")"
    printf '@exited\t%s\t%s\n' "$check" "$(read_unit_time ExecMainExitTimestamp "$1")"
    for file in $(list_unit_files "$1"); do printf '@program\t%s\t%s\n' "$check" "$(stat -Lc %Z "$file")"; done
    for needed in "$1" $(show_unit Requires,BindsTo,PartOf "$1"); do
        case $needed in *.service) printf '@needs\t%s\t%s\n' "$check" "$needed" ;; *) continue ;; esac
        for package in $(list_unit_files "$needed" | list_owners); do printf '@package\t%s\t%s\n' "$check" "$package"; done
    done
}

observe_container_stop() {
    id=$(find_container "$1") && finished=$(run_docker container inspect -f '{{.State.FinishedAt}}' "$id") || return 0
    finished=$(date -u -d "$(printf %.19s "$finished" | tr T ' ')" +%s)
    printf '@stopped\t%s\t%s\t%s\n' "$check" "$finished" "$finished"
}

# show_unit PROPERTIES UNIT [OPTION]
show_unit() { TZ=UTC timeout 10 systemctl show ${3:+"$3"} --value -p "$1" -- "$2"; }

# Before version 247, systemd only prints whole seconds.
read_unit_time() {
    stamp=$(show_unit "$1" "$2" --timestamp=us || show_unit "$1" "$2")
    [ -z "$stamp" ] || date -d "$stamp" +%s.%N
}

# A shell or env only starts the real program, so its package says nothing about the service.
list_unit_files() {
    show_unit FragmentPath,SourcePath,ExecStart "$1" | tr ' =' '[\n*]' | grep '^/' | grep -vE '^/run/|/(sh|bash|env)$' | sort -u \
        | while read -r file; do [ ! -f "$file" ] || printf '%s\n' "$file"; done
}

# dpkg may know a file by its name from before /usr was merged.
list_owners() {
    while read -r file; do
        if command -v dpkg-query >/dev/null; then
            real=$(readlink -f "$file")
            dpkg-query -S "$file" "$real" "${real#/usr}" | sed -n '/diversion /!s/:.*//p' | tr -d ,
        elif owner=$(rpm -qf --qf '%{NAME}\n' "$file") || owner=$(pacman -Qqo "$file"); then
            printf '%s\n' "$owner"
        fi
    done | sort -u
}
