# shellcheck shell=sh disable=SC2034,SC2154 # common.sh, which stands before this, sets and asks for variables
# Services that run old code: finding them, and restarting them. Part of every script.
#
#   NANNY_RESTART_SERVICES  "after": restart them after the installation. "alone": restart them, and install nothing.
#   NANNY_NEVER_RESTART     NAME[,NAME...]: services that are left alone. * stands for any text.
#   NANNY_LIST_RESTARTS     if set, a dry run names the services that a restart would not leave alone.
#
# Names have no ".service". The file stale has process and name of all that runs old code. The others are $notes.NAME:
#   old         as stale, of services alone: a program can call itself anything
#   checked     services whose own check has passed before the installation
#   chosen      services that are restarted, in that order; along: those that systemd restarts with them
#   restarted, left (reason, name, cure), unstarted, broken: what became of each
#   asking      services whose start has failed after a request for a password
#   doubted     those of restarted that may have been unable to run before the installation

# These carry this run, or its report.
own_services='nannyagent* nanny-* nannyorleans* qemu-guest-agent qemu-ga'

# A restart of these ends logins, cuts the network, stops guests or containers, or costs a cluster a vote. They come back by themselves, and
# nothing on the machine shows what depends on them. All others are judged by service-kinds.sh.
fixed_services='dbus* systemd-logind elogind user user-runtime-dir *getty* emergency rescue rc-local local
gdm* greetd kdm lightdm lxdm nodm sddm slim wdm xdm xrdp* display-manager
network* NetworkManager* systemd-networkd ModemManager wpa_supplicant* iwd hostapd ifup* net.* wicked* connman dhcpcd* dhclient* ppp*
bluetooth bird* frr quagga keepalived openvswitch* ovs* firewalld nftables ufw usbguard
openvpn* wg-quick wireguard* tailscale* zerotier* netbird* tinc* *swan* ipsec
docker* containerd podman* crio k3s* k0s* rke2* kubelet snap.docker.* snap.lxd.* snap.microk8s.* lxc* lxd* incus* libvirt*
virtlo*d virtqemud systemd-nspawn xendomains open-iscsi iscsid multipathd zfs-fuse bacula-*
apt-daily* unattended-upgrades packagekit dnf-automatic* dnf5-automatic* cron-* cloud-init* cloud-config cloud-final
corosync* pacemaker* sbd watchdog* pve* qmeventd spiceproxy proxmox-firewall ceph*'

# Part of "begin". Sets restart_services, never_restarted and restart_timeout.
begin_services() {
    # needrestart would restart this run, too. Where it restarts by itself, that is done at the end: see add_choice_of_needrestart.
    export NEEDRESTART_SUSPEND=1
    restart_services=${NANNY_RESTART_SERVICES:-}
    never_restarted=${NANNY_NEVER_RESTART:-}
    is_automatic=
    service_failure=
    begin_job_wait
    case $restart_services in
        '') ;;
        after | alone)
            [ "$mode" = apply ] || fail invalid-argument 'A check for updates restarts no service.' 2
            [ -z "$host" ] || fail invalid-argument 'No service is restarted on a Proxmox VE host. Restart the host instead.' 2
            ;;
        *) fail invalid-argument 'NANNY_RESTART_SERVICES is neither "after" nor "alone".' 2 ;;
    esac
    case $never_restarted in *[!A-Za-z0-9*@:._,-]*) fail invalid-argument 'NANNY_NEVER_RESTART is not a list of services.' 2 ;; esac
    # A test makes this short; nobody else has a reason to.
    case ${NANNY_RESTART_TIMEOUT:-} in '' | *[!0-9]*) restart_timeout=200 ;; *) restart_timeout=$NANNY_RESTART_TIMEOUT ;; esac
}

# Part of "look_before": ends a run that only restarts services, before any repository is asked.
end_if_services_alone() {
    [ "$restart_services" = alone ] || return 0
    half=$(awk -F '\t' '$4 !~ /^(installed|not-installed|config-files)$/ && ++count <= 10 { printf " %s", $1 }' "$work/before")
    [ -z "$half" ] || fail "$family-failed" \
        "No service was restarted, since packages are half installed:$half. Wait for the installation that runs, or install the updates."
    finish 0
}

# The last step before an installation.
prepare_installation() {
    if [ -z "$host" ]; then
        wait_for_jobs "$job_deadline"
        job_deadline=0
        go_on
        note_served_jobs
    fi
    note_stopped_services
    copy_edited_units
    look_at_services_before
}

# Notes what is wrong with services already, so that the update is not blamed for it.
look_at_services_before() {
    if [ "$mode" != apply ] || [ -n "$host" ] || [ ! -s "$work/plan" ]; then return 0; fi
    ! needrestart_is_automatic || is_automatic=1
    [ -n "$restart_services$is_automatic" ] || return 0
    (note_services_before) # its variables stay its own
}

note_services_before() {
    find_old_processes
    cut -f 2 "$notes.old" >"$notes.old-before"
    : >"$notes.checked"
    [ -d /run/systemd/system ] || return 0
    describe_active_services | awk -v RS= -v checkers="$checkers" '
        $0 ~ "path=[^ ]*/(" checkers ") " && match($0, /(^|\n)Id=[^\n]*/) {
            name = substr($0, RSTART, RLENGTH); sub(/^\n?Id=/, "", name); sub(/[.]service$/, "", name); print name
        }' >"$notes.checkable"
    while read -r service <&4; do
        if read_unit "$service" && find_check && run_check; then printf '%s\n' "$service" >>"$notes.checked"; fi
    done 4<"$notes.checkable"
}

# Prints their unit files and commands. The query is expensive, so a complete answer is kept for list_users.
describe_active_services() {
    if [ -s "$work/active-services" ]; then
        cat "$work/active-services"
        return
    fi
    if answer=$(timeout 30 systemctl show -p Id,FragmentPath,ExecStartPre,ExecStart --state=active '*.service' 2>/dev/null); then
        printf '%s\n' "$answer" >"$work/active-services" || rm -f "$work/active-services"
    fi
    printf '%s\n' "$answer"
}

# The last step of "finish", with its arguments. Sets services, and services_members to further members of the document, each with a comma
# before it. Sets service_failure to the message for services that do not start.
settle_services() {
    find_services
    report_interrupted_jobs
    wait_for_affected_jobs
    if [ "$mode" != apply ] && [ -n "${NANNY_LIST_RESTARTS:-}" ] && [ -z "$host" ] && [ "$services" != null ]; then
        (choose_services asked) # its variables stay its own
        services_members=",\"services_restartable\":$(names_of "$notes.chosen")"
    fi
    [ -n "$restart_services$is_automatic" ] || return 0
    for list in restarted left unstarted broken doubted asking; do : >"$notes.$list"; done
    if [ "$1" -eq 0 ] && [ -z "${2:-}$stopping" ] && is_all_installed; then
        restart_old_services
        if [ -s "$notes.restarted" ] || [ -s "$notes.unstarted" ]; then find_services; fi
        warn_of_services_left
    elif [ -s "$work/stale" ]; then
        warn 'No service was restarted, since the update did not succeed.'
    fi
    report_interrupted_jobs
    services_members=",\"services_restarted\":$(names_of "$notes.restarted")"
    [ ! -s "$notes.unstarted" ] || services_members="$services_members,\"services_failed\":$(names_of "$notes.unstarted")"
    [ ! -s "$notes.broken" ] || services_members="$services_members,\"services_broken_by_update\":$(names_of "$notes.broken")"
    [ ! -s "$notes.doubted" ] || services_members="$services_members,\"services_in_doubt\":$(names_of "$notes.doubted")"
}

# Whether no package is half installed, and each planned one has changed.
is_all_installed() {
    awk -F '\t' '
        FILENAME == ARGV[1] { planned[$1] = 1; next }
        FILENAME == ARGV[2] { if ($4 == "installed") had[$1, $3] = 1; next }
        $4 !~ /^(installed|not-installed|config-files)$/ { bad = 1 }
        $4 == "installed" && ($1 in planned) { stays[$1] = 1; if (!(($1, $3) in had)) changed[$1] = 1 }
        END { for (name in stays) if (!(name in changed)) bad = 1; exit bad }' "$work/plan" "$work/before" "$work/after"
}

# names_of FILE: prints the last field of its lines as a JSON list, sorted and each once.
names_of() {
    [ -s "$1" ] || { echo '[]'; return; }
    awk -F '\t' '{ print $NF }' "$1" | LC_ALL=C sort -u \
        | LC_ALL=C awk "$json_functions"'{ list = list (NR > 1 ? "," : "") quote($0) } END { printf "[%s]\n", list }'
}

# ---- Finding

# Sets services to the names of all that runs old code: that of its service, else the program's. "null" when that cannot be told.
find_services() {
    services=null
    find_old_processes || return 0
    services='[]'
    [ ! -s "$work/stale" ] || services=$(names_of "$work/stale")
}

# Writes stale and old. A process is old when it runs code from a deleted file, unless a program has made that file for itself.
# NFS and FUSE keep such a file under another name. The agent's MappedFiles has the same rules, and ScriptRuleTests compares them.
find_old_processes() {
    notes=$work/services
    : >"$work/stale"
    : >"$notes.old"
    [ -r /proc/self/maps ] || return 1
    set +f
    set -- /proc/[0-9]*/maps
    set -f
    LC_ALL=C grep -sHE '^[^ ]+ ..x. [^ ]+ [^ ]+ [1-9][0-9]* +/(.* \(deleted\)|(.*/)?[.](nfs|fuse_hidden)[^/]*)$' "$@" \
        >"$notes.mappings"
    [ $? -le 2 ] || return 1 # 2: a process has ended meanwhile
    [ -s "$notes.mappings" ] || return 0
    LC_ALL=C awk '
        { split($1, source, "/"); path = $0; sub(/^[^ ]+ [^\/]*/, "", path); sub(/ \(deleted\)$/, "", path) }
        path ~ /^\/(memfd:|SYSV|dev\/|drm( |$)|\[aio\]|anon_hugepage|(var\/)?run\/|var\/cache\/)|\/(tmp|temp|[.]cache)\// { next }
        path ~ /\/(orcexec[.][A-Za-z0-9_]+|#[0-9]+|jna[0-9]+[.]tmp)$/ { next }
        !seen[source[3]]++ { print source[3] }' "$notes.mappings" >"$notes.processes" || return 1
    find_own_processes
    prepare_naming
    while read -r pid; do
        case $own_processes in *" $pid "*) continue ;; esac
        name_process "$pid" || continue
        printf '%s\t%s\n' "$pid" "$name" >>"$work/stale"
        [ -z "$is_service" ] || printf '%s\t%s\n' "$pid" "$name" >>"$notes.old"
    done <"$notes.processes"
}

# Sets own_processes: this script and the shells around it. They are old after an update of libc, and end with this run.
find_own_processes() {
    own_processes=' '
    pid=$$
    while [ "$pid" -gt 1 ] && { read -r _ program _ parent _ <"/proc/$pid/stat"; } 2>/dev/null; do
        case $program in '(sh)' | '(dash)' | '(ash)' | '(bash)' | '(timeout)') ;; *) break ;; esac
        own_processes="$own_processes$pid "
        pid=$parent
    done
}

# Reads what name_process needs.
prepare_naming() {
    root_group=
    read_group 1
    root_group=${group%/init.scope}
    root_group=${root_group%/}
    note_openrc_processes
}

# read_group PID: sets group to its control group, below that of this system. A kernel may list both version 2 and systemd's
# hierarchy of version 1. The one that is not in use says less.
read_group() {
    group=
    {
        while IFS=: read -r _ controllers path; do
            case $controllers:$path in
                name=openrc:/?*) group=/openrc.${path#/}; break ;;
                name=systemd:* | :*) [ "${#path}" -le "${#group}" ] || group=$path ;;
            esac
        done <"/proc/$1/cgroup"
    } 2>/dev/null
    case $group in "${root_group:-}" | "${root_group:-}"/*) group=${group#"${root_group:-}"} ;; esac
}

# Sets openrc_processes to words of the form PID=SERVICE. In a container OpenRC seldom makes control groups.
note_openrc_processes() {
    openrc_processes=' '
    [ -d /run/openrc/started ] || return 0
    set +f
    set -- /run/openrc/daemons/*/* /run/openrc/options/*/child_pid /run/openrc/options/*/pidfile
    set -f
    for record; do
        [ -f "$record" ] || continue
        service=${record%/*}
        while read -r line || [ -n "$line" ]; do
            case $line in pidfile=/* | /*) { read -r line _ <"${line#pidfile=}"; } 2>/dev/null ;; esac
            case $line in '' | *[!0-9]*) ;; *) openrc_processes="$openrc_processes$line=${service##*/} " ;; esac
        done <"$record"
    done
}

# name_process PID: sets name and is_service. Fails for a process of a container or a guest, and for one that has ended.
name_process() {
    read_group "$1"
    is_service=1
    case $group/ in
        */docker/* | */docker-*.scope/* | */libpod[-_]* | */kubepods* | */cri-containerd-* | */crio-* | */nerdctl-*.scope/*) return 1 ;;
        /lxc/* | /lxc.payload* | /lxc.monitor* | /qemu.slice/* | /machine.slice/*) return 1 ;;
        */nannyagent.slice/* | */nannyagent-*.service/*) return 1 ;; # a job, which ends by itself
        *.service/*) name=$group/; name=${name%%.service/*}; name=${name##*/}; name=${name#_}; return 0 ;; # systemd escapes with _
        /openrc.*) name=${group#/openrc.}; name=${name%%/*}; return 0 ;;
    esac
    case $openrc_processes in *" $1="*) name=${openrc_processes#*" $1="}; name=${name%% *}; return 0 ;; esac
    if [ "$1" = 1 ] && [ -d /run/systemd/system ]; then name=systemd; return 0; fi
    is_service=
    { IFS='	' read -r name _ <"/proc/$1/comm"; } 2>/dev/null || return 1
    name=${name:-"process $1"}
}

# ---- Choosing

# choose_services [asked]: writes chosen, along and left. All are chosen before the first is restarted, which may end another one.
choose_services() {
    for list in wishes chosen along ending units; do : >"$notes.$list"; done
    # Lines of a name and who wants it restarted.
    [ -z "${1:-}" ] || awk -F '\t' '{ print $2 "\tasked" }' "$notes.old" >"$notes.wishes"
    [ -z "$is_automatic" ] || add_choice_of_needrestart
    [ -s "$notes.wishes" ] || return 0
    # A job that cron starts every few minutes is soon over, and should not cost a night.
    seconds
    if [ "$mode" = apply ]; then wait_for_jobs $((now + restart_timeout / 10)) "$notes.wishes"; else note_jobs; fi
    note_served_jobs permanent
    is_systemd_silent=
    note_running_service_kinds || is_systemd_silent=1
    order_wishes >"$notes.candidates"
    read_group $$
    carrier=
    case $group/ in *.service/*) carrier=$group/; carrier=${carrier%%.service/*}; carrier=${carrier##*/} ;; esac
    while IFS='	' read -r service wish <&4; do
        if [ -n "$stopping" ]; then
            leave_service 'the run was told to stop'
        elif is_spared "$service"; then
            leave_service "$spared"
        elif [ ! -d /run/systemd/system ]; then
            choose_init_script
        elif [ -n "$is_systemd_silent" ] && [ "$mode" = apply ]; then
            leave_service 'systemd did not answer in time' 'Restart the services again when the machine is less busy.'
        elif [ -n "$is_systemd_silent" ] || [ "$service" = systemd ]; then # after a dry run, the restart itself asks systemd again
            choose_service
        else
            choose_unit
        fi
    done 4<"$notes.candidates"
}

# Prints each name once, with its wish. systemd comes first: it starts the others. A unit comes after those that it is ordered after, also
# by way of others, as of postgresql.service. One systemctl for all would not do that: it makes a transaction for each unit.
order_wishes() {
    LC_ALL=C sort -u "$notes.wishes" | awk -F '\t' '
        function visit(unit, earlier, many, i) {
            if (seen[unit]++) return
            many = is_inactive[unit] ? 0 : split(after[unit], earlier, " ")
            for (i = 1; i <= many; i++) visit(earlier[i] "")
            if (unit in wish) print substr(unit, 1, length(unit) - 8) "\t" wish[unit]
        }
        FILENAME == ARGV[1] {
            if ($0 == "") id = list = state = ""
            if (/^Id=/) id = substr($0, 4)
            if (/^After=/) list = substr($0, 7)
            if (/^ActiveState=/) state = substr($0, 13)
            if (id != "") { after[id] = list; is_inactive[id] = state != "" && state != "active" }
            next
        }
        ($1 ".service") in wish { wish[$1 ".service"] = "both"; next }
        { units[++count] = $1 ".service"; wish[$1 ".service"] = $2 }
        END { visit("systemd.service"); for (at = 1; at <= count; at++) visit(units[at] "") }' "$notes.units" -
}

restart_old_services() {
    choose_services "$restart_services"
    : >"$notes.started"
    while read -r service <&4; do
        if [ -d /run/systemd/system ] && [ "$service" != systemd ]; then
            restart_unit
        elif [ -n "$stopping" ]; then
            leave_service 'the run was told to stop'
        elif [ -d /run/systemd/system ]; then
            restart_systemd
        else
            restart_by_init_script
        fi
    done 4<"$notes.chosen"
    [ ! -s "$notes.started" ] || watch_started_units
    warn_of_lost_programs
}

choose_service() { printf '%s\n' "$service" >>"$notes.chosen"; }

# leave_service REASON [CURE]
leave_service() { printf '%s\t%s\t%s\n' "$1" "$service" "${2:-}" >>"$notes.left"; }

# is_named NAME PATTERN...: a pattern also names the instances of its service, as postgresql does postgresql@17-main.
is_named() {
    candidate=$1
    shift
    for pattern; do
        pattern=${pattern%.service}
        # shellcheck disable=SC2254 # it is a glob
        case $candidate in $pattern | $pattern@*) return 0 ;; esac
    done
    return 1
}

# is_spared NAME: whether it must not be restarted; sets spared to the reason.
# shellcheck disable=SC2086 # lists of words
is_spared() {
    IFS=,
    set -- "$1" $never_restarted
    unset IFS
    if is_named "$@"; then
        spared='your settings say never to restart them'
    elif [ "$1" = "$carrier" ] || is_named "$1" $own_services; then
        spared='NannyOrleans needs them for this run'
    elif is_named "$1" $fixed_services; then
        spared='that can cut off logins, the network, containers or a cluster'
    elif is_named "$1" 'proxmox-backup*' && backup_server_is_busy; then
        spared='the Backup Server has running tasks'
    elif needrestart_spares "$1"; then
        spared='the configuration in /etc/needrestart excludes them, or cannot be read'
    else
        return 1
    fi
}

# A task that has ended has its time and result behind its name.
backup_server_is_busy() {
    [ -e /var/log/proxmox-backup/tasks/active ] || return 1
    grep -qE '^UPID:[^ ]*$' /var/log/proxmox-backup/tasks/active
    [ $? -ne 1 ]
}

# ask_needrestart mode | ask_needrestart UNIT: its configuration is Perl, so Perl reads it. Prints the mode of restarts, or for a unit
# 1 or 0 where the configuration says whether to restart it.
ask_needrestart() {
    # shellcheck disable=SC2016 # Perl's own text
    timeout 30 perl -e '
        our %nrconf = (verbosity => 1);
        my $asked = shift;
        do "/etc/needrestart/needrestart.conf";
        exit 1 if $@;
        if ($asked eq "mode") { print $nrconf{ui_mode} eq "e" ? "l" : $nrconf{restart} // "unset"; exit }
        if (grep { $asked =~ /$_/ } @{$nrconf{blacklist_rc}}) { print 0; exit }
        for (sort keys %{$nrconf{override_rc}}) { if ($asked =~ /$_/) { print $nrconf{override_rc}{$_} ? 1 : 0; exit } }
        print "default-no" if $nrconf{defno}' "$1" 2>/dev/null 3>&-
}

has_needrestart() { [ -f /etc/needrestart/needrestart.conf ] && command -v needrestart >/dev/null; }

needrestart_spares() {
    has_needrestart || return 1
    suffix=
    [ ! -d /run/systemd/system ] || suffix=.service
    answer=$(ask_needrestart "$1$suffix") || return 0
    [ "$answer" = 0 ] || [ "$answer $wish" = 'default-no needrestart' ]
}

# Whether an update by hand would restart services. Since 24.04 Ubuntu's hook has "-m u", which does so unless a mode is configured.
needrestart_is_automatic() {
    has_needrestart || return 1
    hook=
    if [ "$family" = apt ]; then
        hook=$(apt-config dump DPkg::Post-Invoke | grep needrestart) || return 1
    fi
    case $hook in *' -r a'* | *' -ra'*) return 0 ;; *' -r '[li]*) return 1 ;; esac
    case $(ask_needrestart mode):$hook in a:* | unset:*' -m u'*) return 0 ;; *) return 1 ;; esac
}

# needrestart only chooses: it also knows the modules of interpreters. So its restarts are checked and reported like ours.
add_choice_of_needrestart() {
    if ! timeout 300 needrestart -b -r l -l >"$notes.choice" 2>/dev/null 3>&-; then
        warn 'needrestart restarts services by itself on this machine, but it has failed. Run "needrestart -b" there to see why.'
        return
    fi
    awk '$1 == "NEEDRESTART-SVC:" && $2 !~ /^(systemd-user|sysv-init)$/ {
        sub(/[.]service$/, "", $2); print ($2 == "systemd-manager" ? "systemd" : $2) "\tneedrestart"
    }' "$notes.choice" >>"$notes.wishes"
}

warn_of_services_left() {
    if [ -n "$restart_services" ] && [ -s "$work/stale" ]; then
        awk -F '\t' '
            FILENAME == ARGV[1] { restarted[$1] = 1; next }
            FILENAME == ARGV[2] { of_service[$1] = 1; next }
            said[$2]++ { next }
            !($1 in of_service) { print "they belong to a login or to no service\t" $2; next }
            $2 in restarted { print "some of their processes have outlived the restart\t" $2 }' \
            "$notes.restarted" "$notes.old" "$work/stale" >>"$notes.left"
    fi
    [ -s "$notes.left" ] || return 0
    awk -F '\t' '
        !($1 in names) { reasons[++count] = $1; cure[$1] = $3 == "" ? "Reboot the machine to replace them." : $3 }
        ++many[$1] <= 20 { names[$1] = names[$1] (many[$1] > 1 ? ", " : "") $2 }
        END {
            for (i = 1; i <= count; i++) {
                more = many[reasons[i]] > 20 ? " and " (many[reasons[i]] - 20) " more" : ""
                print "These still use outdated libraries, since " reasons[i] ": " names[reasons[i]] more ". " cure[reasons[i]]
            }
        }' "$notes.left" >"$notes.sentences"
    while IFS= read -r sentence; do warn "$sentence"; done <"$notes.sentences"
}

# ---- Restarting

# limited COMMAND...: runs it with a time limit and its output in the file said. What it starts neither holds our output nor hears us.
limited() { setsid timeout "$restart_timeout" "$@" >"$notes.said" 2>&1 3>&- 4<&-; }

# Quotes the last lines of the file said as one, without what systemd says of every start.
last_words() {
    quote_output "$(LC_ALL=C awk '
        { gsub(/\033\[[0-9;]*[A-Za-z]/, ""); gsub(/[\001-\037\177]+/, " "); sub(/^[ *]+/, ""); sub(/[ .]+$/, "") }
        $0 == "" || /^(Start(ing|ed)|Stopp(ing|ed)|Failed to start|See "|Job for) / { next }
        /^[^ ]+[.]service: (Deactivated|Succeeded|Consumed|Scheduled|Failed with|Start request)/ { next }
        !said[$0]++ { line[++count] = substr($0, 1, 200) }
        END { for (i = count > 3 ? count - 2 : 1; i <= count; i++) printf "%s%s", line[i], i < count ? "; " : "" }' "$notes.said")"
}

# fail_service MESSAGE [broken]: the message is one line that begins with the name. "broken" when all speaks for the update as the cause.
fail_service() {
    printf '%s\n' "$service" >>"$notes.unstarted"
    [ -z "${2:-}" ] || printf '%s\n' "$service" >>"$notes.broken"
    printf 'nanny-patch: %s\n' "$1" >&2
    [ "${#service_failure}" -gt 2000 ] || service_failure="$service_failure${service_failure:+
}$1"
}

was_listed() { grep -qsxF -e "$service" "$notes.$1"; }

# Whether the installation has replaced what the service ran, and no earlier one.
became_old() { [ -e "$notes.old-before" ] && ! was_listed old-before; }

restart_systemd() {
    printf 'nanny-patch: restarting systemd\n' >&2
    if limited systemctl daemon-reexec; then
        echo systemd >>"$notes.restarted"
    else
        fail_service "systemd could not be restarted: $(last_words). Restart the machine."
    fi
}

# note_start NAME LINK: notes since when the service has run, by a link that its init makes at each start.
note_start() {
    : >"$notes.since-$1"
    touch -h -r "$2" "$notes.since-$1" 2>/dev/null
}

choose_init_script() {
    started=/run/openrc/started
    : >"$notes.unit"
    unit_program='' unit_keeps_children=''
    if [ -d "$started" ] && [ ! -e "$started/$service" ]; then leave_service 'their service is not started'; return; fi
    if may_not_come_back "$service"; then leave_service "$spared" "$remedy"; return; fi
    ! is_used_by_job "$service" || return 0
    if [ -d "$started" ]; then
        # These are restarted with it. --nodeps would prevent that, but OpenRC then calls a service started whose start has failed.
        for dependent in $(timeout 30 rc-service "$service" needsme 2>/dev/null 4<&-); do
            if [ -e "$started/$dependent" ] && { is_spared "$dependent" || may_not_come_back "$dependent"; }; then
                leave_service "their restart would also restart $dependent"
                return
            fi
            ! is_used_by_job "$dependent" || return 0
        done
    fi
    note_start "$service" "$started/$service"
    choose_service
}

restart_by_init_script() {
    started=/run/openrc/started
    printf 'nanny-patch: restarting %s\n' "$service" >&2
    if run_init_script; then printf '%s\n' "$service" >>"$notes.restarted"; return; fi
    blame=
    if [ -d "$started" ] && became_old && ! settings_have_changed; then blame=broken; fi
    fail_service "$service did not start again: $(last_words). Correct that, and start it." "$blame"
}

run_init_script() {
    if [ -d /run/openrc/started ]; then
        limited rc-service "$service" restart && limited rc-service "$service" status
    else
        limited service "$service" restart
    fi
}

# read_unit NAME: writes its properties to the file unit, and sets those that decide.
read_unit() {
    properties=Names,Type,LoadState,ActiveState,SubState,Result,NRestarts,RefuseManualStop,RefuseManualStart,Transient,TriggeredBy,KillMode
    properties=$properties,MainPID,User,RootDirectory,RootImage,ExecStart,ExecStartPre,RequiredBy,BoundBy,ConsistsOf
    properties=$properties,FragmentPath,DropInPaths,EnvironmentFiles,ExecStop,StandardInput,ReloadResult
    case $1 in *.service | *.socket | *.target | *.mount) unit=$1 ;; *) unit=$1.service ;; esac
    timeout 30 systemctl show -p "$properties" -- "$unit" >"$notes.unit" 2>/dev/null 4<&- || return 1
    unit_names='' unit_state='' unit_step='' unit_result='' unit_restarts=0 unit_main='' unit_program='' unit_dependents=''
    unit_obstacle='' unit_keeps_children='' unit_has_own_world='' unit_reload=success
    while IFS='=' read -r key value; do
        case $key=$value in
            Names=*) unit_names=$value ;;
            ActiveState=*) unit_state=$value ;;
            SubState=*) unit_step=$value ;;
            Result=*) unit_result=$value ;;
            ReloadResult=?*) unit_reload=$value ;;
            NRestarts=[0-9]*) unit_restarts=$value ;;
            MainPID=*) unit_main=$value ;;
            KillMode=process | KillMode=none) unit_keeps_children=1 ;;
            User= | User=root) ;;
            User=* | RootDirectory=?* | RootImage=?*) unit_has_own_world="$unit_has_own_world $key" ;;
            'ExecStart={ path='*) unit_program=${value#*path=}; unit_program=${unit_program%% ;*} ;;
            RequiredBy=* | BoundBy=* | ConsistsOf=*) unit_dependents="$unit_dependents $value" ;;
            Type=oneshot | Transient=yes | TriggeredBy=*.timer*) unit_obstacle='a restart would run their job a second time' ;;
            RefuseManualStop=yes | RefuseManualStart=yes) unit_obstacle='their unit refuses a restart' ;;
            LoadState=loaded) ;;
            LoadState=*) unit_obstacle='their unit is masked, gone or faulty, and would not start again' ;;
        esac
    done <"$notes.unit"
    [ -n "$unit_state" ]
}

has_failed_reload() { [ "$unit_state" = active ] && [ "$unit_reload" != success ]; }

# has_obstacle NAME: whether the unit that was read must not be restarted, by itself or with another; sets spared to the reason.
has_obstacle() {
    spared=$unit_obstacle
    ! has_failed_reload || spared='their last reload failed, so they might not start again'
    case $1 in *@[0-9]*-[0-9]* | *@[0-9]*-*:*) spared='they serve one connection, and end with it' ;; esac
    case $unit_has_own_world:$unit_program in
        *Root*:*) ;;
        *:/*) [ -e "$unit_program" ] || spared='their program is gone, and would not start again' ;;
    esac
    [ -z "$spared" ] || return 0
    for alias in $unit_names; do
        case $alias in "$1.service") ;; *.service) ! is_spared "${alias%.service}" || return 0 ;; esac
    done
    return 1
}

# Whether the unit that was read stays as it is; sets spared to the reason.
is_unit_spared() {
    if [ -n "$unit_keeps_children" ] && [ "$wish" = asked ] && [ "$unit_main" != 0 ] && ! grep -q "^$unit_main	" "$notes.old"; then
        spared='only processes are old that outlive a restart, such as logins'
    elif [ "$unit_state" != active ]; then
        spared='their unit is not active'
    else
        has_obstacle "$service"
    fi
}

# systemd also restarts what requires a unit or is a part of it. Prints the first of these that must not, or might not start again.
# Writes the services among them to the file dependents.
spared_dependent() {
    known=" $service.service "
    : >"$notes.dependents"
    # shellcheck disable=SC2086 # names without blanks
    set -- $unit_dependents
    while [ $# -gt 0 ]; do
        dependent=$1
        shift
        case $known in *" $dependent "*) continue ;; esac
        case $dependent in *.service | *.socket | *.target | *.mount) known="$known$dependent " ;; *) continue ;; esac
        read_unit "$dependent" || { echo "$dependent"; return; }
        case $unit_state in inactive | failed) continue ;; esac
        case $dependent in
            *.service)
                if is_spared "${dependent%.service}" || may_not_come_back "${dependent%.service}"; then echo "$dependent"; return; fi
                ;;
        esac
        if has_obstacle "${dependent%.service}" || { find_check && ! run_check; }; then echo "$dependent"; return; fi
        case $unit_state:$dependent in active:*.service) printf '%s\n' "${dependent%.service}" >>"$notes.dependents" ;; esac
        # shellcheck disable=SC2086 # names without blanks
        set -- "$@" $unit_dependents
    done
}

checkers='nginx|openresty|sshd|haproxy|apachectl|apache2ctl|named-checkconf|unbound-checkconf|dnsmasq'

# Sets check to a command by which the unit that was read tells whether it would start; fails without one. Other commands before a start
# may do anything, such as removing the socket of the service that runs. systemctl does not show where an argument with blanks ends.
find_check() {
    [ -z "$unit_has_own_world" ] || return 1
    check=$(awk -v checkers="^($checkers)\$" '
        !/^ExecStart(Pre)?=/ || !/ ; ignore_errors=no / { next }
        {
            is_before = /^ExecStartPre/
            sub(/^[^ ]* path=/, ""); path = $1; program = $1; sub(/.*\//, "", program)
            sub(/^[^ ]* ; argv\[\]=[^ ]*/, ""); sub(/ ; ignore_errors=.*/, "")
            if (program ~ /^(nginx|openresty)$/) sub(/ -g .*;/, "")
        }
        program !~ checkers || /[$%;]/ { next }
        program ~ /^apache/ { if ($0 == " start") { print path " -t"; exit }; next }
        program == "haproxy" { if (is_before && / -c( |$)/) { print path $0; exit }; next }
        is_before && (program ~ /-checkconf$/ || / (-t|-tq|-qt|--test)( |$)/) { print path $0; exit }' "$notes.unit")
    [ -n "$check" ]
}

# shellcheck disable=SC2086 # a command's words
run_check() { limited $check; }

# A dry run also chooses a service that the restart would fail for: that is how a person hears of it.
choose_unit() {
    if ! read_unit "$service"; then
        [ "$mode" = apply ] || { choose_service; return; }
        fail_service "$service was not restarted: systemd does not answer. Restart the machine."
        return
    fi
    if is_unit_spared; then leave_service "$spared"; return; fi
    if may_not_come_back "$service"; then leave_service "$spared" "$remedy"; return; fi
    if [ "$mode" = apply ] && find_check && ! run_check; then
        blame=
        verdict='This update is not the cause.'
        if was_listed checked; then blame=broken verdict='The same check passed before this update.'; fi
        [ -e "$notes.checked" ] || verdict='Nothing was installed.'
        fail_service "$service would not start again, so it was not stopped and still uses outdated libraries. \"$check\" fails: $(last_words). \
$verdict Correct that, and restart it." "$blame"
        return
    fi
    dependent=$(spared_dependent)
    if [ -n "$dependent" ]; then leave_service "their restart would also restart $dependent"; return; fi
    # shellcheck disable=SC2046 # names without blanks
    ! is_used_by_job "$service" $(cat "$notes.dependents") || return 0
    choose_service
    [ "$mode" = apply ] || return 0
    note_start "$service" "/run/systemd/units/invocation:$service.service"
    while read -r dependent; do
        note_start "$dependent" "/run/systemd/units/invocation:$dependent.service"
        printf '%s\t%s\n' "$service" "$dependent" >>"$notes.along"
    done <"$notes.dependents"
}

# Adds lines to started: name, exit code, time, and how often systemd may have restarted it since. The last line of a name counts.
restart_unit() {
    began=$(date +%s)
    : >"$notes.start-time"
    # An earlier restart may have ended it, as that of its database. try-restart would leave it so.
    if [ -s "$notes.started" ] && read_unit "$service" && is_unit_down; then
        start_unit_again
    elif [ -n "$stopping" ]; then
        leave_service 'the run was told to stop'
        return
    else
        printf 'nanny-patch: restarting %s\n' "$service" >&2
        limited systemctl try-restart -- "$service.service"
        exit_code=$?
    fi
    if [ "$exit_code" != 0 ] && was_password_requested; then printf '%s\n' "$service" >>"$notes.asking"; fi
    printf '%s\t%s\t%s\t0\n' "$service" "$exit_code" "$began" >>"$notes.started"
    while IFS='	' read -r required dependent; do
        [ "$required" != "$service" ] || printf '%s\t0\t%s\t0\n' "$dependent" "$began" >>"$notes.started"
    done <"$notes.along"
}

is_unit_down() { case $unit_state:$unit_step in inactive:* | failed:* | *:auto-restart*) return 0 ;; *) return 1 ;; esac; }

# Sets exit_code. A unit that has failed too often in a short time is refused a start until it is reset.
start_unit_again() {
    printf 'nanny-patch: starting %s again\n' "$service" >&2
    limited systemctl reset-failed -- "$service.service"
    limited systemctl restart -- "$service.service"
    exit_code=$?
}

# systemctl is content once a simple service has been forked. One that cannot load a library or its configuration ends some seconds later.
# A unit may also have been ended by the restart of another. So one that is down then is started once more, and one that systemd has
# started again is well if it stays.
watch_started_units() {
    awk -F '\t' '!($1 in last) { names[++count] = $1 } { last[$1] = $0 } END { for (i = 1; i <= count; i++) print last[names[i]] }' \
        "$notes.started" >"$notes.watched"
    has_company=
    { read -r _ && read -r _ && has_company=1; } <"$notes.watched"
    for is_last_look in '' 1; do
        let_services_settle
        : >"$notes.again"
        while IFS='	' read -r service exit_code began restarts <&4; do look_at_unit; done 4<"$notes.watched"
        [ -s "$notes.again" ] || return 0
        mv "$notes.again" "$notes.watched"
    done
}

# The agent recognises this line (PatchVerdict.cs), and lets the next guest start in the meantime.
let_services_settle() {
    printf 'nanny-patch: waiting to see that the services stay up\n' >&2
    for _ in 1 2 3 4 5 6 7 8 9 10; do [ -n "$stopping" ] || sleep 1; done
}

look_at_unit() {
    read_unit "$service" || unit_state=unknown unit_step=unknown unit_result=unknown unit_restarts=0
    if waits_for_password || { was_listed asking && [ "$unit_state" != active ]; }; then fail_for_password; return; fi
    case $exit_code:$unit_state:$unit_result in
        *:active:* | 0:reloading:* | 0:inactive:success)
            if [ "$unit_restarts" = "$restarts" ] && is_started_anew; then note_restarted_unit; return; fi
            ;;
    esac
    if [ -n "$is_last_look" ]; then
        fail_unit
        return
    elif is_unit_down && [ -n "$has_company" ]; then
        start_unit_again
        read_unit "$service"
    elif [ "$unit_restarts" = 0 ] || [ "$unit_state" = failed ]; then
        fail_unit
        return
    fi
    printf '%s\t%s\t%s\t%s\n' "$service" "$exit_code" "$began" "$unit_restarts" >>"$notes.again"
}

# If it ends later, only the probes see that. They need to know whether the update can be blamed.
note_restarted_unit() {
    printf '%s\n' "$service" >>"$notes.restarted"
    [ -e "$notes.old-before" ] || return 0
    : >"$notes.said"
    if ! became_old || { ! was_listed checked && settings_have_changed; }; then printf '%s\n' "$service" >>"$notes.doubted"; fi
}

fail_unit() {
    timeout 30 journalctl -q -o cat -n 30 --since "@$began" -u "$service.service" >"$notes.said" 2>/dev/null 4<&-
    blame=
    verdict=
    if [ "$exit_code" = 124 ] && [ "$unit_restarts" = 0 ] && [ "$unit_state" != failed ]; then
        verdict="It is still $unit_state after $restart_timeout seconds. "
    elif ! became_old; then
        verdict='It used outdated libraries before this run. '
    elif ! was_listed checked && settings_have_changed; then
        verdict="$changed_setting was changed while it ran, before this update. "
    elif [ "$unit_state" != unknown ]; then
        blame=broken
    fi
    # The message goes into notifications, so it doesn't quote the log, which can contain secrets.
    fail_service "$service did not start again: $unit_state ($unit_result). ${verdict}See \"journalctl -u $service\"." "$blame"
}

# Whether the unit that was read has another process than before. One that a socket or the bus starts may end when it is idle.
is_started_anew() {
    if [ "$unit_state" = inactive ]; then
        grep -qE '^(TriggeredBy=.|Type=dbus$)' "$notes.unit"
    else
        [ "$exit_code" = 0 ] || ! grep -q "^$unit_main	" "$notes.old"
    fi
}

# Whether a file of the unit that was read has changed between its start and this run; sets changed_setting. Such a service may not have
# been able to start for weeks.
settings_have_changed() {
    newer=-cnewer # a file that was moved into place keeps the time of its content
    [ -d /run/systemd/system ] || newer=-newer # all that BusyBox has
    changed_setting=$(find_settings "$service" "$newer" "$notes.since-$service" ! "$newer" "$notes.old-before" | tail -n 1)
    [ -n "$changed_setting" ]
}

# find_settings NAME TEST...: prints the files of the unit that was read, as far as they pass find's tests. Its files are those that its
# unit or its last words name, and those with its name in /etc.
find_settings() {
    settings_of=$1
    shift
    for file in $(cat "$notes.unit" "$notes.said" | LC_ALL=C grep -aoE '/[A-Za-z0-9._@+/-]+' | head -n 100); do
        case $file in
            /proc/* | /sys/* | /dev/* | /run/* | /tmp/* | /var/*) ;;
            /etc/?*) set -- "$file" "$@" ;;
            *) [ ! -f "$file" ] || set -- "$file" "$@" ;;
        esac
    done
    set +f
    [ -z "$unit_program" ] || set -- "/etc/${unit_program##*/}" "/etc/${unit_program##*/}".* "$@"
    set -- "/etc/${settings_of%%@*}"* "/etc/default/${settings_of%%@*}" "/etc/sysconfig/${settings_of%%@*}" "/etc/conf.d/$settings_of" "$@"
    set -f
    timeout 30 find -H "$@" 2>/dev/null
}

