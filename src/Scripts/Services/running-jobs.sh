# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; services.sh and service-kinds.sh share variables with this
# Keeps an update and its restarts from cutting off a job, such as a database dump. Part of every script that installs packages.
#
#   NANNY_JOB_WAIT=SECONDS  how long to wait for jobs before anything is installed or restarted; without it, not at all
#
# A job is a program that a service has started on request, or a local client of a service that cron, a timer or a login has started.
# Lists of jobs have the service that would end it, its process, its program, and "permanent" for one that is not worth waiting for.

# Every job is connected to these, or survives their restart.
jobless_services='systemd* rsyslog syslog* nscd nslcd sssd* winbind polkit cron crond cronie anacron atd ssh sshd'

# Prints the jobs. It changes variables, so call it in a subshell.
list_jobs() {
    list_service_processes >"$notes.running"
    [ -s "$notes.running" ] || return 0
    list_job_candidates >"$notes.job-candidates"
    [ -s "$notes.job-candidates" ] || return 0
    { awk -F '\t' '$4 == "child" { print $5 "\t" $0 }' "$notes.job-candidates"; list_served_candidates; } >"$notes.job-users"
    has_unit_list=
    while IFS='	' read -r used pid program life kind owner <&4; do
        # shellcheck disable=SC2086 # lists of words
        if is_named "$used" $jobless_services $fixed_services $own_services || ! is_real_job; then continue; fi
        printf '%s\t%s\t%s\t%s\n' "$used" "$pid" "$program" "$life"
    done 4<"$notes.job-users"
}

# Prints process, program, life, kind and service. What has run for a day, or for 95% of the life of its service or machine, is permanent.
# The clock is awk's own start, because a container's /proc/uptime counts from another moment than the start times do.
list_job_candidates() {
    find_own_processes
    LC_ALL=C awk -F '\t' -v OFS='\t' -v own="$own_processes" '
        function read_stat(line) { sub(/.*\) /, "", line); split(line, stat, " ") }
        function is_ours(pid) { for (; pid > 1; pid = parent[pid]) if (index(own, " " pid " ")) return 1; return 0 }
        function life(pid, since,   age) {
            age = now - start[pid]
            return age > 8640000 || age > 20 * (start[pid] - since) ? "permanent" : "passing"
        }
        BEGIN { getline line <"/proc/self/stat"; read_stat(line); now = stat[20] }
        FILENAME == ARGV[1] {
            pid = $2 + 0; pids[++count] = pid; read_stat($0); parent[pid] = stat[2]; start[pid] = stat[20]; has_ended[pid] = stat[1] == "Z"
            name = substr($0, length($1) + 2); sub(/^[0-9]+ \(/, "", name); sub(/\) [^)]*$/, "", name); gsub(/\t/, " ", name)
            program[pid] = name == "" ? "?" : name
            next
        }
        FILENAME == ARGV[2] { is_supervised[$5] = 1; next }
        { service[$2] = $1; role[$2] = $3; if ($3 == "first") first[$1] = $2 }
        END {
            for (i = 1; i <= count; i++) {
                pid = pids[i]; owner = service[pid]; since = start[1]
                if (pid == 1 || has_ended[pid] || (pid in is_supervised) || program[pid] == "sleep" || is_ours(pid)) continue
                # It is connected to every service, and asking systemd whether it is a job would be slow.
                if (owner == "systemd-journald") continue
                if (owner == "" || owner ~ /^(sshd?|user@.*)$/ || role[pid] == "apart") kind = "login"
                else if (owner ~ /^(crond?|cronie|anacron|atd)$/) kind = role[pid] == "first" ? "" : "cron"
                else {
                    top = first[owner]
                    for (up = parent[pid]; up > 1; up = parent[up]) if (up in is_supervised) top = up
                    is_late = start[pid] > start[top] + 300 && program[pid] != program[top]
                    is_child = role[pid] ~ /^(child|supervised)$/ || role[parent[pid]] ~ /^(child|supervised)$/
                    kind = is_late && is_child ? "child" : "unit"
                    if (kind == "child") since = start[top]
                }
                if (kind != "") print pid, program[pid], life(pid, since), kind, owner
            }
        }' "$notes.facts" "$notes.supervisor" "$notes.running"
}

# Prints a service and a candidate for each connection between the two. Only ss knows the other end of a Unix socket.
list_served_candidates() {
    set +f
    set -- /proc/[0-9]*/fd/
    set -f
    LC_ALL=C timeout 30 ls -l "$@" >"$notes.descriptors" 2>/dev/null
    {
        cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '
            $4 != "01" { next }
            { for (i = 2; i <= 3; i++) sub(/^0000000000000000FFFF0000/, "", $i); inode[$2, $3] = $10 } # IPv4 within IPv6
            ($3, $2) in inode { print $10, inode[$3, $2]; print inode[$3, $2], $10 }'
        timeout 30 ss -xn 2>/dev/null | awk '$1 == "u_str" && $2 == "ESTAB" { print $(NF - 2), $NF }'
    } | LC_ALL=C awk '
        part == "files" && /^\/proc\// { split($0, path, "/"); pid = path[3] }
        part == "files" && sub(/.* socket:\[/, "") { sub(/\]$/, ""); holders[$0] = holders[$0] " " pid }
        part == "services" { service[$2] = $1 }
        part == "candidates" { candidate[$1] = $0; owner[$1] = $5 }
        part == "pairs" && split(holders[$2], servers, " ") {
            used = service[servers[1]]
            many = used == "" ? 0 : split(holders[$1], clients, " ")
            for (i = 1; i <= many; i++) {
                pid = clients[i]
                if ((pid in candidate) && owner[pid] != used && !said[used, pid]++) print used "\t" candidate[pid]
            }
        }' part=files "$notes.descriptors" FS='\t' part=services "$notes.running" part=candidates "$notes.job-candidates" \
        FS=' ' part=pairs -
}

# Judges the candidate that list_jobs has read.
is_real_job() {
    case $kind in
        child) [ "$owner" != "$used" ] || { [ "$life" = passing ] && is_ended_by_restart; } ;; # see warn_of_lost_programs for the others
        login) [ "$life" = passing ] && is_at_work ;;
        unit)
            [ -n "$has_unit_list" ] || { note_running_service_kinds && has_unit_list=1; } || return 1
            examined=$owner
            is_job
            ;;
    esac
}

is_ended_by_restart() {
    [ -d /run/systemd/system ] || return 0
    read_unit "$used" && { [ -z "$unit_keeps_children" ] || grep -q '^ExecStop=.' "$notes.unit"; }
}

# A client that somebody has left open in a terminal never wakes up.
is_at_work() {
    wakeups=$(grep -s ctxt_switches "/proc/$pid/status")
    sleep 2
    [ "$wakeups" != "$(grep -s ctxt_switches "/proc/$pid/status")" ]
}

# Writes jobs, and awaited with those that aren't permanent.
note_jobs() {
    (list_jobs) >"$notes.jobs"
    grep '	passing$' "$notes.jobs" >"$notes.awaited"
}

# describe_jobs FILE: such as "pg_dump uses postgresql@17-main".
describe_jobs() { awk -F '\t' '!said[$1]++ && ++count <= 5 { printf "%s%s uses %s", (count > 1 ? ", " : ""), $3, $1 }' "$1"; }

# wait_for_jobs UPTIME [FILE]: waits until then for the jobs of all services, or of those that FILE names. Only those count that run now,
# because a busy worker always has another one.
wait_for_jobs() {
    notes=$work/services
    note_jobs
    [ -s "$notes.awaited" ] || return 0
    if [ $# -gt 1 ]; then among "$2" "$notes.awaited"; else cat "$notes.awaited"; fi >"$notes.first-jobs"
    seconds
    [ -s "$notes.first-jobs" ] && [ "$now" -lt "$1" ] || return 0
    printf 'nanny-patch: waiting up to %s seconds for running jobs: %s\n' $(($1 - now)) "$(describe_jobs "$notes.first-jobs")" >&2
    while [ -z "$stopping" ] && [ "$now" -lt "$1" ] && grep -qxFf "$notes.first-jobs" "$notes.awaited"; do
        sleep 3
        note_jobs
        seconds
    done
}

# Sets job_deadline. It counts from the start of the script, so a slow download leaves no less time for the installation.
begin_job_wait() {
    job_deadline=0
    case ${NANNY_JOB_WAIT:-} in '' | *[!0-9]* | ??????*) ;; *) seconds && job_deadline=$((now + NANNY_JOB_WAIT)) ;; esac
}

# For the end of a download, which precedes the snapshot, and of a run that had nothing to install.
wait_for_affected_jobs() {
    [ "$job_deadline" -gt 0 ] && [ -z "$host" ] || return 0
    if [ -s "$work/plan" ]; then
        wait_for_jobs "$job_deadline"
    elif [ -n "$restart_services${NANNY_LIST_RESTARTS:-}" ]; then
        cut -f 2 "$notes.old" | sort -u | while read -r name; do carrier='' wish=asked is_spared "$name" || echo "$name"; done >"$notes.due"
        [ ! -s "$notes.due" ] || wait_for_jobs "$job_deadline" "$notes.due"
    fi
}

# is_used_by_job SERVICE...: if so, postpones the restart of the service that is being chosen.
is_used_by_job() {
    [ -s "$notes.awaited" ] || return 1
    printf '%s\n' "$@" >"$notes.affected"
    among "$notes.affected" "$notes.awaited" >"$notes.in-the-way"
    [ -s "$notes.in-the-way" ] || return 1
    notice restart-postponed "$service was not restarted, because a job is running: $(describe_jobs "$notes.in-the-way"). \
It uses outdated libraries until the next run restarts it."
}

# note_served_jobs [LIFE]: writes served, with each job and the oldest process of its service, for report_interrupted_jobs.
note_served_jobs() {
    awk -F '\t' -v life="${1:-}" '
        FILENAME == ARGV[1] { if ($3 == "first") first[$1] = $2; next }
        life == "" || $4 == life { print $0 "\t" first[$1] }' "$notes.running" "$notes.jobs" >"$notes.served"
}

# A package restarts its own service without asking, and a permanent job has postponed nothing. Of those, only one that has ended counts.
report_interrupted_jobs() {
    [ -s "$notes.served" ] || return 0
    while IFS='	' read -r used pid program life first; do
        is_running "$first" || { [ "$life" = permanent ] && is_running "$pid"; } || printf '%s\t%s\t%s\n' "$used" "$pid" "$program"
    done <"$notes.served" | awk -F '\t' '
        said[$1, $3]++ || ++many[$1] > 5 { next }
        { programs[$1] = programs[$1] (many[$1] > 1 ? ", " : "") $3 }
        END { for (name in programs) print "The restart of " name " may have interrupted a job: " programs[name] ". Check its result." }
    ' >"$notes.sentences"
    : >"$notes.served"
    while IFS= read -r sentence; do notice job-interrupted "$sentence"; done <"$notes.sentences"
}

is_running() { grep -qs '^State:[[:space:]]*[^[:space:]ZX]' "/proc/$1/status"; }
