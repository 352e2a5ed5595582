# shellcheck shell=sh disable=SC2013,SC2016,SC2046,SC2086,SC2154 # awk's text; lists of names without blanks; it follows observe.sh
# Keeps an isolated guest's own programs from writing what a rollback would discard. The output has the format of observe.sh.
#
#   pause_jobs SECONDS SCRIPT    holds back cron, at and timers. After SECONDS, the guest runs SCRIPT by itself, which must call end_pause
#   stop_applications SERVICES DATABASES CONTAINERS    each is a list of names; a container is ENGINE:ID
#   start_applications           names those that something else has started already
#   observe_pause                reports what may have written since pause_jobs
#   end_pause [again]            starts what is still stopped, or with "again" all that was stopped, and makes up for the skipped jobs
#   restart_applications SERVICES CONTAINERS
#
# Each can be repeated. The state is in /run, so no reboot or rollback leaves a job paused.

pause=/run/nanny-isolation
pause_drop_in=nanny-isolation.conf
boot_unit=nanny-start-containers.service
store_programs='(redis|valkey|keydb)-server|mosquitto|postgres|postmaster|mysqld|mariadbd|mongod'

# A suspended cron catches up when it continues. Timers stay active, and a condition makes systemd skip their services.
pause_jobs() {
    begin_observation
    if [ ! -e "$pause/paused" ]; then
        mkdir -p "$pause" && printf '%s\n' "$2" >"$pause/end" || exit 1
        systemctl stop nanny-isolation.timer
        deadline=$(date -ud "@$(($(date +%s) + $1))" '+%F %T UTC') # a relative time would start over at each daemon-reload
        systemd-run --quiet --collect --unit nanny-isolation --description 'Resume the jobs that NannyOrleans has paused' \
            --on-calendar "$deadline" --timer-property AccuracySec=1s --property KillMode=process /bin/sh "$pause/end" || exit 1
        list_timer_jobs >"$pause/jobs" && describe_conditions >"$pause/conditions" || exit 1
        for job in $(cat "$pause/jobs"); do
            mkdir -p "/run/systemd/system/$job.d" || exit 1
            printf '[Unit]\nConditionPathExists=!%s\n' "$pause/paused" >"/run/systemd/system/$job.d/$pause_drop_in" || exit 1
        done
        [ ! -s "$pause/jobs" ] || systemctl daemon-reload || exit 1
        for pid in $(list_schedulers); do : >"$pause/suspended-$pid" && kill -STOP "$pid" || exit 1; done
        : >"$pause/paused" || exit 1
    fi
    waited=0
    while running=$(list_running_jobs) && [ -n "$running" ] && [ $((waited += 1)) -le 60 ]; do sleep 1; done
    printf '%s\n' "$running" | sed -n 's/^./@job\t&/p'
    list_crontab_lines
    date '+@zone%t%z'
    echo end
}

# A service that stays active after its exit is no job, and other units may require it.
list_timer_jobs() {
    timers=$(systemctl list-units --plain --no-legend --full --type=timer --state=active) || return 1
    timers=$(printf '%s\n' "$timers" | awk '$1 !~ /^nanny-/ { print $1 }')
    [ -n "$timers" ] || return 0
    show_units Id,SubState $(systemctl show --value -p Unit -- $timers | sort -u) \
        | sed -n '/SubState=exited/!s/.*Id=\([^ ]*[.]service\).*/\1/p'
}

# show_units PROPERTIES UNIT...: prints a line for each unit.
show_units() {
    properties=$1
    shift
    [ $# -eq 0 ] || systemctl show -p "$properties" -- "$@" | awk -v RS= '{ $1 = $1; print }'
}

describe_conditions() { show_units Id,ConditionResult,ConditionTimestampMonotonic $(cat "$pause/jobs"); }

list_skipped_jobs() { describe_conditions | grep -vxFf "$pause/conditions" | sed -n '/ConditionResult=no/s/.*Id=\([^ ]*\).*/\1/p'; }

list_schedulers() { systemctl show --value -p MainPID cron.service crond.service cronie.service atd.service | grep '^[1-9]' | sort -u; }

# A suspended cron can't collect its children, so those that have ended stay as zombies.
list_running_jobs() {
    for pid in $(list_schedulers); do
        grep -lx "PPid:.$pid" /proc/[0-9]*/status | xargs -r grep -L '^State:.Z' | sed 's/.*/a cron job/'
    done
    show_units Id,ActiveState $(cat "$pause/jobs") | sed -nE '/ActiveState=(inactive|failed)/!s/.*Id=([^ ]*).*/\1/p'
}

# Prints file, line number and schedule. The commands stay in the guest, because they may contain passwords.
list_crontab_lines() {
    [ -n "$(list_schedulers)" ] || return 0
    find /etc/crontab /etc/cron.d /var/spool/cron -maxdepth 2 -type f ! -name '*.*' ! -path '*/at*/*' -exec awk -v OFS='\t' '
        $1 ~ /^@/ { print "@cron", FILENAME, FNR, $1 }
        $1 ~ /^[0-9*]/ && NF > 5 { print "@cron", FILENAME, FNR, $1 " " $2 " " $3 " " $4 " " $5 }' '{}' + | head -n 1000
}

observe_pause() {
    begin_observation
    [ -e "$pause/paused" ] || exit 1
    report_pause
    # The kernel sets a terminal's access time when a program reads input from it. A login that has ended leaves only its history.
    find -L /dev/console /dev/tty[0-9]* /dev/ttyS[0-9]* /dev/pts/[0-9]* -maxdepth 0 -anewer "$pause/paused" | sed 's/^/@terminal\t/'
    find /root/.bash_history -newer "$pause/paused" | sed 's/.*/@login/'
    for job in $(list_skipped_jobs); do
        show_units Persistent $(systemctl show --value -p TriggeredBy -- "$job") | grep -q =yes || printf '@skipped\t%s\n' "$job"
    done
    echo end
}

report_pause() {
    for pid in $(list_schedulers); do grep -q '^State:.T' "/proc/$pid/status" || echo @resumed; done
}

end_pause() {
    begin_observation
    if [ -d "$pause" ]; then
        [ "${1:-}" != again ] || mv "$pause/started" "$pause/stopped"
        start_stopped
        report_pause
        rm -f "$pause/paused"
        for pid in $(list_schedulers); do kill -CONT "$pid"; done
        skipped=$(list_skipped_jobs)
        [ -z "$skipped" ] || systemctl start --no-block -- $skipped
        for job in $(cat "$pause/jobs"); do
            rm -f "/run/systemd/system/$job.d/$pause_drop_in"
            rmdir "/run/systemd/system/$job.d"
        done
        [ ! -s "$pause/jobs" ] || systemctl daemon-reload
        rm -rf "$pause"
        systemctl stop nanny-isolation.timer
    fi
    echo end
}

# Applications go first, because they may write to a database when they stop. The file "stopped" starts as all active units, and is then
# narrowed, because systemd also stops the units that require these.
stop_applications() {
    begin_observation
    [ -e "$pause/paused" ] || exit 1
    if [ ! -e "$pause/stopped" ]; then
        printf '%s\n' $1 $2 | sed -n 's/.$/&.service/p' >"$pause/services"
        printf '%s\n' $2 | sed -n 's/.$/&.service/p' >"$pause/databases"
        divide_containers $(list_running_containers $3) && start_containers_at_boot || exit 1
        active=$(list_active_units) && printf '%s\n' "$active" >"$pause/stopped" || exit 1
    fi
    for container in $(cat "$pause/containers"); do run_engine "$container" stop || echo @failed & done
    stop_services $(grep -vxFf "$pause/databases" "$pause/services")
    wait
    for container in $(cat "$pause/stores"); do stop_store "$container" & done
    stop_services $(cat "$pause/databases")
    wait
    wait_for_exit 5 $(list_stores) || echo @failed # a database that no unit runs
    active=$(list_active_units) || exit 1
    printf '%s\n' "$active" | grep -vxFf - "$pause/stopped" >"$pause/narrowed"
    mv "$pause/narrowed" "$pause/stopped"
    echo end
}

list_active_units() {
    units=$(systemctl list-units --plain --no-legend --full --type=service,socket,path,timer,target,mount --state=active) || return 1
    printf '%s\n' "$units" | awk '$1 !~ /^(systemd-|user@|user-runtime-dir@|run-)/ { print $1 }'
}

# A socket would start its service again.
stop_services() {
    [ $# -gt 0 ] || return 0
    systemctl stop -- "$@" $(systemctl show --value -p TriggeredBy -- "$@" | grep -oE '[^ ]+[.](socket|path)') || echo @failed
}

# run_engine ENGINE:ID COMMAND...
run_engine() {
    engine=${1%%:*} id=${1#*:}
    shift
    "$engine" "$@" "$id" >/dev/null
}

list_running_containers() {
    for engine in docker podman; do
        case " $*" in *" $engine:"*) "$engine" ps -q --no-trunc | sed "s/^/$engine:/" | grep -xF "$(printf '%s\n' "$@")" ;; esac
    done
}

divide_containers() {
    : >"$pause/containers" && : >"$pause/stores" || return 1
    for container; do
        if [ -z "$(list_stores_of "$container")" ]; then list=containers; else list=stores; fi
        echo "$container" >>"$pause/$list" || return 1
    done
}

list_stores() { grep -lxE "$store_programs" /proc/[0-9]*/comm | cut -d / -f 3; }

# Prints the database processes of a container.
list_stores_of() {
    for pid in $(list_stores); do
        if grep -qF "${1#*:}" "/proc/$pid/cgroup"; then echo "$pid"; fi
    done
}

# Docker remembers a stop on disk, so a guest that boots from the snapshot would leave its "unless-stopped" containers down. This unit
# therefore goes into the snapshot, and removes itself.
start_containers_at_boot() {
    ids=$(cat "$pause/stores" "$pause/containers" | sed -n 's/^docker://p' | tr '\n' ' ')
    [ -n "$ids" ] || return 0
    mkdir -p /etc/systemd/system/multi-user.target.wants || return 1
    printf '%s\n' '[Unit]' 'Description=Start the containers that NannyOrleans stopped for a snapshot' 'After=docker.service' \
        '[Service]' 'Type=oneshot' "ExecStart=-$(command -v docker) start $ids" "ExecStart=/bin/rm -f $(list_boot_files)" \
        >"/etc/systemd/system/$boot_unit" || return 1
    ln -sf "../$boot_unit" /etc/systemd/system/multi-user.target.wants/ && sync "/etc/systemd/system/$boot_unit"
}

list_boot_files() { echo "/etc/systemd/system/multi-user.target.wants/$boot_unit /etc/systemd/system/$boot_unit"; }

# The engine would kill a database after ten seconds, and an entrypoint script may not pass its signal on.
stop_store() {
    pids=$(list_stores_of "$1")
    run_engine "$1" stop -t 120 &
    wait_for_exit 5 $pids || { kill $pids; wait_for_exit 110 $pids; } || echo @failed
    run_engine "$1" stop
    wait
}

# wait_for_exit SECONDS PID...
wait_for_exit() {
    seconds=$1
    shift
    timeout "$seconds" sh -c 'for pid; do while [ -e "/proc/$pid/exe" ]; do sleep 0.1; done; done' sh "$@"
}

start_applications() {
    begin_observation
    [ -e "$pause/paused" ] || exit 1
    if [ ! -e "$pause/started-early" ]; then
        started=$(
            show_units Id,ActiveState $(cat "$pause/services") | sed -nE '/ActiveState=(inactive|failed)/!s/.*Id=([^ ]*).*/\1/p'
            list_running_containers $(cat "$pause/stores" "$pause/containers") | sed 's/.*/a container/'
        )
        printf '%s\n' "$started" >"$pause/started-early"
    fi
    sed -n 's/^./@started\t&/p' "$pause/started-early"
    start_stopped
    echo end
}

# The health checks judge the result.
start_stopped() {
    if [ -e "$pause/stopped" ]; then
        for container in $(cat "$pause/stores"); do run_engine "$container" start && wait_for_port "$container" & done
        start_units $(grep '[.]socket$' "$pause/stopped"; grep -xFf "$pause/databases" "$pause/stopped")
        wait
        for container in $(cat "$pause/containers"); do run_engine "$container" start & done
        start_units $(cat "$pause/stopped")
        wait
        mv "$pause/stopped" "$pause/started"
    fi
    rm -f $(list_boot_files)
}

start_units() {
    [ $# -gt 0 ] || return 0
    systemctl reset-failed -- "$@"
    systemctl start -- "$@"
}

# Many applications exit if their database isn't up. The address 0B00007F is Docker's own DNS server.
wait_for_port() {
    pid=$("${1%%:*}" container inspect -f '{{.State.Pid}}' "${1#*:}")
    timeout 20 sh -c 'until cat /proc/$0/net/tcp* | grep -v " 0B00007F:" | grep -q ":0000 0A "; do sleep 0.2; done' "$pid"
}

# Clients are back by now, so no database is restarted.
restart_applications() {
    begin_observation
    for container in $(list_running_containers $2); do
        [ -n "$(list_stores_of "$container")" ] || run_engine "$container" restart &
    done
    units=$(printf '%s\n' $1 | sed -n 's/.$/&.service/p')
    [ -z "$units" ] || { systemctl reset-failed -- $units; systemctl restart -- $units; }
    wait
    echo end
}
