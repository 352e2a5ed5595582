# shellcheck shell=sh disable=SC2034,SC2154 # common.sh and services.sh set and ask for variables
# Tells from what a service is whether it comes back by itself after a restart. Part of every script that has services.sh.
#
# Its files are $notes.NAME:
#   running     service, process, role and program of each process of a service, before the first restart
#   units       what systemd says about its services and targets; empty if it did not answer in full
#   lasting     systemd's services that are no jobs
#   undecided   services that may yet be lasting, because the file units lacks a unit that starts them
#   supervisor  supervisord's process, and name, "auto" or "manual", state and process of each of its programs
#   ending      the lines of running with programs that a restart would end, and that their service may not start again

# The owner's names of services that do come back by themselves, one on each line.
restart_anyway=/etc/nanny-restart

# The services that have asked for a password at a restart.
password_memory=/var/lib/nanny-patch/asks-for-password

# The services that did not start after a restart, and not after the rollback either. The agent writes it.
failure_memory=/var/lib/nanny-patch/did-not-come-back

password_requests=/run/systemd/ask-password

# These start sealed. Only locked memory shows that, and their manuals advise against it in containers and with their own storage.
sealed_programs='vault openbao bao'

# These elect a leader, or make a database one. They may do so through a third party, or have no connection to a peer just now.
voting_programs='patroni* etcd consul nomad zookeeper garb* *-sentinel repmgrd pgautofailover pg_autoctl'

# ---- Facts of the whole machine

# Fails if systemd did not answer.
note_service_kinds() {
    list_service_processes >"$notes.running"
    list_lasting_units --all >"$notes.lasting"
}

# The same for a caller that only examines running services. Each unit costs systemd several milliseconds and most are inactive, so those
# are only queried if the result depends on one.
note_running_service_kinds() {
    list_service_processes >"$notes.running"
    list_lasting_units --state=active,activating,deactivating,reloading >"$notes.lasting" || return 1
    [ ! -s "$notes.undecided" ] || list_lasting_units --all >"$notes.lasting"
}

# The roles:
#   first       the oldest process of its service
#   part        a copy of its parent, or a package's helper from /usr/lib
#   apart       without control groups: in a session of its own, as a login is. A restart does not reach it
#   supervised  a program in a process group of its own that was started later than its service, so on somebody's request.
#               Where supervisord answers, its setting decides instead of the clock: a program with autostart=false
#   child       any other program
list_service_processes() {
    prepare_naming
    set +f
    set -- /proc/[0-9]*
    LC_ALL=C ls -l /proc/[0-9]*/exe >"$notes.programs" 2>/dev/null
    set -f
    has_groups=0
    [ ! -d /run/systemd/system ] || has_groups=1
    for process; do
        name_process "${process#/proc/}" || continue
        { read -r process_facts <"$process/stat"; } 2>/dev/null || continue
        printf '%s\t%s\n' "${is_service:+$name}" "$process_facts"
    done >"$notes.facts"
    list_supervisor_programs >"$notes.supervisor"
    LC_ALL=C awk -F '\t' -v OFS='\t' -v has_groups="$has_groups" '
        function is_run_by_supervisor(pid) { return (pid in supervisor) && supervisor[pid] == parent[pid] }
        # What a program of supervisord starts is late only if it is later than that program.
        function start_of_owner(pid,   up) {
            for (up = parent[pid]; up > 1; up = parent[up]) if (is_run_by_supervisor(up)) return start[up]
            return start[oldest[service[pid]]]
        }
        function role(pid,   first, is_adopted) {
            first = oldest[service[pid]]
            is_adopted = service[parent[pid]] != service[pid]
            if (pid == first) return "first"
            if (is_run_by_supervisor(pid)) return autostarts[pid] ? "child" : "supervised"
            if ((pid in is_helper) || (is_copy[pid] && !is_adopted)) return "part"
            if (!has_groups && session[pid] != session[first]) return "apart"
            # Times are in hundredths of a second.
            if ((leader[pid] == pid || is_adopted) && start[pid] > start_of_owner(pid) + 300) return "supervised"
            return "child"
        }
        FILENAME == ARGV[1] {
            if (/ -> \/usr\/lib(64|exec)?\// && !/\/jvm\// && sub(/.* \/proc\//, "")) is_helper[$0 + 0] = 1
            next
        }
        FILENAME == ARGV[2] { supervisor[$5] = $1; autostarts[$5] = $3 == "auto"; next }
        {
            pid = $2 + 0; pids[++count] = pid; service[pid] = $1
            name = rest = substr($0, length($1) + 2); sub(/.*\) /, "", rest); split(rest, words, " ")
            sub(/^[0-9]+ \(/, "", name); sub(/\) [^)]*$/, "", name); gsub(/\t/, " ", name); program[pid] = name
            has_ended[pid] = words[1] == "Z"; parent[pid] = words[2]; leader[pid] = words[3]; session[pid] = words[4]
            is_copy[pid] = int(words[7] / 64) % 2; start[pid] = words[20] + 0 # 64 is PF_FORKNOEXEC
        }
        END {
            for (i = 1; i <= count; i++) {
                pid = pids[i]
                for (up = parent[pid]; !has_groups && service[pid] == "" && up > 1; up = parent[up]) service[pid] = service[up]
                if (!(service[pid] in oldest) || start[pid] < start[oldest[service[pid]]]) oldest[service[pid]] = pid
            }
            for (i = 1; i <= count; i++) {
                pid = pids[i]
                if (service[pid] != "" && !has_ended[pid]) print service[pid], pid, role(pid), program[pid]
            }
        }' "$notes.programs" "$notes.supervisor" "$notes.facts"
}

# Prints the lines of the file supervisor. supervisord is asked, because only it can match names and processes: programs overwrite their
# environment, and names come from templates. A supervisord that does not answer gets no lines.
list_supervisor_programs() {
    sed -n 's/^[^	]*	\([0-9]*\) (supervisord) .*/\1/p' "$notes.facts" | while read -r supervisor; do
        # Its command line names code that is run here as root, and any process can take this name.
        grep -qsE '^Uid:[[:space:]]+0[[:space:]]' "/proc/$supervisor/status" || continue
        ask_supervisor "$supervisor" avail >"$notes.supervisor-settings" || continue
        # The exit code is no help, since it also reports programs that do not run.
        ask_supervisor "$supervisor" status | awk -v OFS='\t' -v supervisor="$supervisor" '
            FILENAME == ARGV[1] { if (NF > 3 && $(NF - 1) ~ /^(auto|manual)$/) setting[$1] = $(NF - 1); next }
            $2 ~ /^(STOPPED|STARTING|RUNNING|BACKOFF|STOPPING|EXITED|FATAL)$/ {
                print supervisor, $1, (($1 in setting) ? setting[$1] : "manual"), $2, ($3 == "pid" ? $4 + 0 : 0)
            }' "$notes.supervisor-settings" -
    done
}

# ask_supervisor PID COMMAND: runs the supervisorctl that belongs to that supervisord, with the same configuration file.
ask_supervisor() (
    client=supervisorctl
    configuration=
    previous=
    tr '\0' '\n' <"/proc/$1/cmdline" >"$notes.arguments"
    while IFS= read -r argument; do
        case $previous in -c | --configuration) configuration=$argument ;; esac
        case $argument in
            --configuration=*) configuration=${argument#*=} ;;
            -c?*) configuration=${argument#-c} ;;
            /*/supervisord) [ ! -f "${argument%d}ctl" ] || client=${argument%d}ctl ;;
        esac
        previous=$argument
    done <"$notes.arguments"
    case $configuration in '' | /*) ;; *) configuration=/proc/$1/cwd/$configuration ;; esac
    cd / && timeout 30 "$client" ${configuration:+-c "$configuration"} "$2"
) </dev/null 2>/dev/null 3>&- 4<&-

# list_stopped_supervisor_programs [SERVICE]: prints the programs with autostart that somebody has stopped, one name on each line. A restart
# or a reboot would start them. Programs that have ended or failed by themselves do not count. Call it after note_service_kinds.
list_stopped_supervisor_programs() {
    service_name=${1:-} awk -F '\t' '
        FILENAME == ARGV[1] { if (ENVIRON["service_name"] == "" || $1 == ENVIRON["service_name"]) is_asked[$2] = 1; next }
        ($1 in is_asked) && $3 == "auto" && $4 ~ /^STOPP/ { print $2 }' "$notes.running" "$notes.supervisor"
}

# note_units FILTER: writes the file units. The filter is an option of systemctl.
# On a busy machine the answer can be cut off, and a part of it would make enabled services look like jobs.
note_units() {
    properties=Id,Names,WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy,BusName,Restart,UnitFileState,ActiveState,After
    timeout 30 systemctl show -p "$properties" "$1" '*.target' '*.service' >"$notes.units" 2>/dev/null || : >"$notes.units"
    [ -s "$notes.units" ]
}

# A service lasts if the boot, a socket or the bus starts it, if systemd keeps it running, or if it is a part of such a one. A job may be
# tried again after a failure, too, but it has no [Install]. Across a restart of the machine, being kept running does not help.
# Takes the filter of note_units. Fails, and prints nothing, if systemd did not answer.
list_lasting_units() {
    [ -d /run/systemd/system ] || return 0
    note_units "$1" || return 1
    : >"$notes.undecided"
    awk -v RS= -F '\n' -v boots="${restarts_machine:-}" -v undecided="$notes.undecided" '
        function lasts(unit,   others, many, i) {
            if (unit in is_lasting) return 1
            if (seen[unit]++) return 0
            if (!(unit in starters)) {
                if (unit ~ /[.](service|target)$/) lacks_starter = 1
                return 0
            }
            many = split(starters[unit], others, " ")
            for (i = 1; i <= many; i++) if (lasts(others[i] "")) return 1
            return 0
        }
        BEGIN { is_lasting["multi-user.target"] = is_lasting["graphical.target"] = 1 }
        {
            split("", has)
            for (i = 1; i <= NF; i++) has[substr($i, 1, index($i, "=") - 1)] = substr($i, index($i, "=") + 1)
            unit = has["Id"]
            starters[unit] = has["WantedBy"] " " has["RequiredBy"] " " has["BoundBy"] " " has["UpheldBy"]
            if (has["Names"] ~ /(^| )default[.]target/ || has["TriggeredBy"] ~ /[.]socket/ || has["BusName"] != "") is_lasting[unit] = 1
            if (boots) has["Restart"] = ""
            if (has["Restart"] ~ /^(always|on-success)$/) is_lasting[unit] = 1
            if (has["Restart"] ~ /^on-/ && has["UnitFileState"] != "static") is_lasting[unit] = 1
            units[++count] = unit
        }
        END {
            for (at = 1; at <= count; at++) {
                name = units[at]
                if (!sub(/[.]service$/, "", name)) continue
                split("", seen)
                lacks_starter = 0
                if (lasts(name ".service")) print name
                else if (lacks_starter) print name >undecided
            }
        }' "$notes.units"
}

# ---- One service

# may_not_come_back NAME: whether a restart could end something for good; sets spared to the reason and remedy to what a person can do.
# With systemd, its unit has been read.
may_not_come_back() {
    examined=$1
    service_name=$1 awk -F '\t' '$1 == ENVIRON["service_name"]' "$notes.running" >"$notes.own"
    ends_children=1
    [ -z "$unit_keeps_children" ] || grep -q '^ExecStop=.' "$notes.unit" || ends_children=
    [ -z "$ends_children" ] || grep -E '	(child|supervised)	' "$notes.own" >>"$notes.ending"
    ! is_named_by_owner || return 1
    note_connections
    if is_job; then
        spared='nothing starts them at boot, so they may be jobs that a restart would run a second time'
        remedy='Let a job end. Enable a service, so that it starts at boot.'
    elif asks_for_password; then
        spared='they ask for a password at their start'
        remedy='Restart them yourself, and give the password.'
    elif grep -qsxF -e "$examined" "$failure_memory"; then
        spared='they did not start after an earlier restart, and not after its rollback either'
        remedy='Restart them yourself.'
    elif is_one_of "$sealed_programs" || locks_its_memory; then
        spared='they may be stores of secrets that a person must unlock after each start'
        remedy='Restart them yourself, and unlock them.'
    elif is_one_of "$voting_programs" || grep -qx peer "$notes.connections"; then
        spared='they may be members of a cluster, which would lose a vote or its leader'
        remedy='Restart the members yourself, one after the other.'
    elif [ -n "$ends_children" ] && grep -q '	supervised	' "$notes.own"; then
        spared='they run programs that were started later, and that a restart may not bring back'
        remedy='Restart them yourself, and start those programs again.'
    elif [ -z "${restarts_machine:-}" ] && find_stopped_programs; then # the check before a reboot has its own words for these
        spared="a restart would start programs that are stopped now ($stopped_programs)"
        remedy='Start those programs, or set autostart=false for them.'
    elif find_locked_key; then
        spared="their configuration names a key with a passphrase, $locked_key"
        remedy='Restart them yourself, and give the passphrase.'
    else
        return 1
    fi
    remedy="$remedy If one does come back by itself, add its name to $restart_anyway on the machine."
}

is_named_by_owner() {
    [ -f "$restart_anyway" ] || return 1
    # shellcheck disable=SC2046 # a list of words
    is_named "$examined" $(sed 's/#.*//' "$restart_anyway" | tr -d '\r')
}

# is_one_of PATTERNS: by the name of the service, or of its first program.
# shellcheck disable=SC2086 # a list of words
is_one_of() { is_named "$examined" $1 || is_named "$(awk -F '\t' '$3 == "first" { print $4 }' "$notes.own")" $1; }

# Sets stopped_programs to their names, separated by commas. Fails if there is none.
find_stopped_programs() {
    stopped_programs=$(list_stopped_supervisor_programs "$examined" | awk '{ printf "%s%s", (NR > 1 ? ", " : ""), $0 }')
    [ -n "$stopped_programs" ]
}

is_job() {
    if [ -d /run/systemd/system ]; then
        ! grep -qxF -e "$examined" "$notes.lasting"
    elif [ -d /run/openrc/started ]; then
        ! lasts_in_openrc
    else
        return 1
    fi
}

# It is in a runlevel, supervise-daemon keeps it running, or a service of a runlevel needs it.
lasts_in_openrc() {
    [ -n "${restarts_machine:-}" ] || [ ! -e "/run/openrc/options/$examined/child_pid" ] || return 0
    for starter in "$examined" $(timeout 30 rc-service "$examined" needsme 2>/dev/null 4<&-); do
        [ -z "$(find /etc/runlevels -name "$starter" 2>/dev/null)" ] || return 0
    done
    return 1
}

# It has asked before, reads from a terminal, or asks in a command or a script of its unit.
asks_for_password() {
    ! grep -qsxF -e "$examined" "$password_memory" || return 0
    ! grep -qE '^(StandardInput=tty|ExecStart(Pre)?=.*ask-password)' "$notes.unit" || return 0
    command_files=$(grep -E '^ExecStart(Pre)?=' "$notes.unit" | LC_ALL=C grep -aoE '/[A-Za-z0-9._@+/-]+' | sort -u)
    for file in $command_files; do
        if [ -f "$file" ] && head -c 65536 "$file" | grep -qIE '^[^#]*systemd-ask-password'; then return 0; fi
    done
    return 1
}

# A store of secrets keeps all its memory out of the swap, and is unlocked over the network. A time server locks its memory, too.
locks_its_memory() {
    grep -qx listens "$notes.connections" || return 1
    while IFS='	' read -r _ pid _; do
        cat "/proc/$pid/status" 2>/dev/null
    done <"$notes.own" | awk '$1 == "VmLck:" { locked = $2 } $1 == "VmRSS:" && locked > $2 / 2 { found = 1 } END { exit !found }'
}

# Writes connections: "listens" if it has a TCP port, and "peer" if it talks to its like. Peers call each other on the same port, which a
# proxy and its upstream do not. ZooKeeper, Galera, RabbitMQ and MySQL's groups need only one call, so their ports stand for the other.
note_connections() {
    set --
    while IFS='	' read -r _ pid _; do set -- "$@" "/proc/$pid/fd/"; done <"$notes.own"
    : >"$notes.connections"
    [ $# -gt 0 ] || return 0
    LC_ALL=C timeout 30 ls -l "$@" >"$notes.descriptors" 2>/dev/null
    cat "${1%fd/}net/tcp" "${1%fd/}net/tcp6" 2>/dev/null | awk '
        BEGIN { split("2888 4567 25672 33061", ports, " "); for (i in ports) needs_one_call[sprintf("%04X", ports[i])] = 1 }
        FILENAME == ARGV[1] { if ($NF ~ /^socket:/) is_own[$NF] = 1; next }
        !(("socket:[" $10 "]") in is_own) { next }
        { split($2, here, ":"); split($3, there, ":"); address = there[1]; sub(/^0+FFFF0000/, "", address) } # IPv4 within IPv6
        $4 == "0A" { listens[here[2]] = 1 }
        $4 == "01" && (here[1] "") != (there[1] "") { calls[there[2], address] = 1; is_called[here[2], address] = 1; others[address] = 1 }
        END {
            for (port in listens) {
                print "listens"
                if (port ~ /^0[0-3]/) continue # below 1024, where web, mail and name servers call each other
                for (address in others) {
                    ways = ((port, address) in calls) + ((port, address) in is_called)
                    if (ways == 2 || (ways == 1 && (port in needs_one_call))) print "peer"
                }
            }
        }' "$notes.descriptors" - >"$notes.connections"
}

# Sets locked_key to an encrypted key that the configuration names: by its path, or by its name if it lies beside that configuration.
find_locked_key() {
    : >"$notes.said"
    find_settings "$examined" ! -type d ! -path '*-available/*' -size -200k | head -n 2000 | while IFS= read -r file; do
        [ ! -f "$file" ] || printf '%s\n' "$file"
    done | LC_ALL=C awk '
        function name_of(path) { sub(/.*\//, "", path); return path }
        {
            files[$0] = 1
            while ((getline line <$0) > 0) {
                sub(/#.*/, "", line)
                many = tolower(line) ~ /key|cert|crt/ ? split(line, words, "[^A-Za-z0-9._@+/-]+") : 0
                for (i = 1; i <= many; i++) {
                    if (words[i] ~ /^\/[^\/]/) print words[i]; else is_named[name_of(words[i] "")] = 1
                }
            }
            close($0)
        }
        END { for (file in files) if (name_of(file) in is_named) print file }' 2>/dev/null | sort -u >"$notes.keys"
    while read -r locked_key; do
        case $locked_key in /proc/* | /sys/* | /dev/*) continue ;; esac
        [ -f "$locked_key" ] || continue
        if head -c 65536 "$locked_key" | grep -qE '^(-----BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED)'; then return 0; fi
    done <"$notes.keys"
    return 1
}

# ---- After the restart

# Whether somebody has asked for a password since the file start-time was written. The request itself is gone when the start has timed out.
was_password_requested() { [ -n "$(find "$password_requests" -prune -newer "$notes.start-time" 2>/dev/null)" ]; }

# Whether a process of the service asks for a password now.
waits_for_password() {
    for asker in $(set +f; sed -n 's/^PID=\([0-9][0-9]*\)$/\1/p' "$password_requests"/ask.* 2>/dev/null); do
        if name_process "$asker" && [ "$name" = "$service" ]; then return 0; fi
    done
    return 1
}

# The update is not to blame, and a rollback would only be another start.
fail_for_password() {
    { mkdir -p "${password_memory%/*}" && printf '%s\n' "$service" >>"$password_memory"; } 2>/dev/null
    fail_service "$service did not start again: it waits for a password or passphrase. Run \"systemctl restart $service\" in a terminal \
of the machine, and give it. NannyOrleans does not restart it again."
}

# Names the programs that ran in a restarted service, and of which fewer run now.
warn_of_lost_programs() {
    [ -s "$notes.ending" ] && [ -s "$notes.restarted" ] || return 0
    [ -d /run/systemd/system ] || let_services_settle
    list_service_processes >"$notes.running-after"
    awk -F '\t' '
        FILENAME == ARGV[1] { restarted[$1] = 1; next }
        FILENAME == ARGV[2] { if ($3 != "first" && $3 != "part") successors[$1, $4]++; next }
        !($1 in restarted) || counted[$2]++ || successors[$1, $4]-- > 0 || said[$1, $4]++ { next }
        !($1 in lost) { services[++count] = $1; lost[$1] = $4; next }
        ++more[$1] < 20 { lost[$1] = lost[$1] ", " $4 }
        END {
            for (i = 1; i <= count; i++) {
                printf "These programs ran in %s before its restart, and do not run now: %s. ", services[i], lost[services[i]]
                print "Start them again if you need them."
            }
        }' "$notes.restarted" "$notes.running-after" "$notes.ending" >"$notes.sentences"
    while IFS= read -r sentence; do notice job-interrupted "$sentence"; done <"$notes.sentences"
}
