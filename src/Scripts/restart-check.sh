# shellcheck shell=sh disable=SC2034,SC2154 # services.sh and service-kinds.sh, which stand before this, set and ask for variables
# What a restart of the whole machine would end for good. The agent has this script in it, and runs it just before such a restart.
#
#   check_restart container|machine NEVER SERVER
#
# SERVER is "allowed" if the NannyOrleans server has asked for its own reboot.
# NEVER is as NANNY_NEVER_RESTART. It prints "begin", a line for each obstacle, and "end". An obstacle is a word, a tab and its sentences:
#   person  only a person can restart this machine
#   later   it ends by itself, or when somebody ends their work
# Without "end" nothing is known.

# These are no jobs, though no unit wants them: the system starts them when it needs them. Debian's Apache starts the last one once.
started_by_system='systemd-* user user-runtime-dir *getty* ifup* net.* dhclient* dhcpcd* apache-htcacheclean'

# Each program that these run is somebody's work.
job_runners='cron crond cronie dcron fcron atd anacron qemu-guest-agent qemu-ga ssh sshd dropbear *getty*'

cluster_services='corosync* pacemaker* ceph* pve-cluster k3s* k0s* rke2* kubelet snap.microk8s.* glusterd'

# These only carry a login.
login_programs='sshd sshd-session sshd-auth dropbear mosh-server login *getty su sudo doas tmux* screen SCREEN systemd (sd-pam)
ssh-agent gpg-agent dbus-daemon dbus-broker*'

check_restart() {
    exec </dev/null 2>/dev/null
    set -f
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin LC_ALL=C
    never_restarted=$2 server_reboot=$3 restart_timeout=30 restarts_machine=1
    work=$(mktemp -d) || exit 1
    trap 'rm -rf "$work"' EXIT
    notes=$work/services
    echo begin
    note_service_kinds
    # Each machine has a service. An empty list is one that could not be read or written.
    [ -s "$notes.running" ] || exit 1
    [ ! -d /run/systemd/system ] || [ -s "$notes.lasting" ] || exit 1

    check_processes || exit 1
    check_services || exit 1
    check_containers || exit 1
    [ "$1" = container ] || check_disks
    if dpkg-query -W -f '${Status}\n' | grep -qE ' (half-.*|unpacked)$'; then comes_later 'Packages are half installed.'; fi
    echo end
}

needs_person() { printf 'person\t%s\n' "$1"; }

comes_later() { printf 'later\t%s\n' "$1"; }

# ---- Programs

# shellcheck disable=SC2086 # lists of words
check_processes() {
    own_processes=' '
    pid=$$
    while [ "$pid" -gt 1 ] && read_process "$pid"; do own_processes="$own_processes$pid " pid=$parent; done
    roles=" $(awk -F '\t' '{ printf "%s=%s/%s ", $2, $3, $1 }' "$notes.running")" || return 1
    set +f
    set -- /proc/[0-9]*
    set -f
    for process; do
        pid=${process#/proc/}
        case " 1$own_processes" in *" $pid "*) continue ;; esac
        read_process "$pid" || continue
        examined=$program
        printf '%s\n' "$program" >>"$notes.commands" || return 1
        if [ "$server_reboot" != allowed ] && is_named "$program" nanny-api nanny-silo; then
            needs_person 'The NannyOrleans server runs in it. Reboot it yourself, or turn on reboot_server in the schedule.'
        fi
        ! is_named_by_owner || continue
        read_group "$pid"
        case $group/ in
            /lxc/* | /lxc.payload* | /qemu.slice/* | /machine.slice/machine-* | */kubepods*)
                needs_person 'It runs containers or VMs of its own, which may not start again. Restart it yourself.'
                ;;
            */nanny-backup.service/*) comes_later 'The NannyOrleans server is being backed up.' ;;
            */user@*.service/init.scope/*) ;;
            */user@*.service/*) check_work ;; # a user's unit may be the job of a timer, or need a login
            *) if name_process "$pid"; then check_role; else check_program_of_container; fi ;;
        esac
    done
}

# read_process PID: sets program, parent and terminal. Fails for a thread of the kernel, and for a process that has ended.
read_process() {
    read -r facts <"/proc/$1/stat" || return 1
    program=${facts#*\(}
    program=${program%\)*}
    # shellcheck disable=SC2086 # its fields
    set -- ${facts##*\) }
    parent=$2 terminal=$5
    [ "$1" != Z ] && [ $(($7 & 0x200000)) -eq 0 ] # PF_KTHREAD
}

# shellcheck disable=SC2086 # lists of words
check_role() {
    role=none service=
    case $roles in *" $pid="*) role=${roles#*" $pid="}; role=${role%% *}; service=${role#*/}; role=${role%%/*} ;; esac
    case $role in
        first) ;;
        none) [ -n "$is_service" ] || check_work ;; # of a service, it has begun after the list was made
        apart) check_work ;;
        *)
            examined=$service
            ! is_named_by_owner || return 0
            if is_named "$service" $job_runners; then
                check_work
            elif [ "$role" = supervised ] && ! is_named "$service" $own_services $fixed_services; then
                check_work
            fi
            ;;
    esac
}

# A login that only waits at its prompt loses nothing.
# shellcheck disable=SC2086 # a list of words
check_work() {
    ! is_named "$program" $login_programs || return 0
    case $program:$parent in
        cat:0) return 0 ;; # the host reads os-release
        sh:* | ash:* | dash:* | bash:* | zsh:* | ksh:* | fish:*)
            if [ "$terminal" != 0 ] && ! tr '\0' '\n' <"/proc/$pid/cmdline" | sed 1d | grep -qv '^-'; then return 0; fi
            ;;
    esac
    comes_later "The program $program runs there, and would not start again by itself."
}

# shellcheck disable=SC2086 # lists of words
check_program_of_container() {
    if is_named "$program" $sealed_programs; then
        needs_person "A container runs $program, which a person must unlock after each start. Restart the machine yourself, and unlock it."
    elif is_named "$program" $voting_programs; then
        needs_person "A container runs $program, which may be a member of a cluster. Restart its machines yourself, one after the other."
    fi
}

# ---- Services

# shellcheck disable=SC2086 # lists of words
check_services() {
    cut -f 1 "$notes.running" | sort -u >"$notes.names" || return 1
    # check_processes has judged what they have started later.
    sed 's/	supervised	/	child	/' "$notes.running" >"$notes.plain" && mv "$notes.plain" "$notes.running" || return 1
    while read -r service <&4; do
        [ "$service" != systemd ] || continue
        if is_named "$service" $own_services && ! { is_named "$service" nanny-api nanny-silo && is_on_own_list; }; then continue; fi
        : >"$notes.unit"
        unit_program='' unit_keeps_children='' unit_has_own_world='' unit_state=active
        [ ! -d /run/systemd/system ] || read_unit "$service" || return 1
        check_service
    done 4<"$notes.names"
}

# shellcheck disable=SC2086 # lists of words
check_service() {
    examined=$service
    if is_on_own_list; then
        needs_person "Your settings say never to restart $service. Restart the machine yourself."
    elif is_named "$service" $started_by_system; then
        return 0
    elif is_named "$service" 'proxmox-backup*' && backup_server_is_busy; then
        comes_later 'Its Backup Server has running tasks.'
    elif is_named "$service" $cluster_services; then
        needs_person "With $service it is a member of a cluster. Restart the members yourself, one after the other."
    elif [ "$unit_state" != active ] || { is_job && ! is_named_by_owner; }; then
        comes_later "$service runs there, and may be a job. If it is a service, enable it, so that it starts at boot."
    elif may_not_come_back "$service"; then
        needs_person "$(what_only_a_person_can_do)"
    elif would_not_start; then
        needs_person "$service would not start again: $spared. Correct that, and restart it."
    fi
}

is_on_own_list() {
    IFS=,
    # shellcheck disable=SC2086 # a list of patterns
    set -- $never_restarted
    unset IFS
    is_named "$service" "$@"
}

# may_not_come_back speaks of several services, and of a restart of these alone.
what_only_a_person_can_do() {
    case $spared in
        *password* | *passphrase*) echo "$service needs a passphrase at its start. Restart the machine yourself, and give it." ;;
        *unlock*) echo "A person must unlock $service after each start. Restart the machine yourself, and unlock it." ;;
        *cluster*) echo "$service may be a member of a cluster. Restart the machines of that cluster yourself, one after the other." ;;
        *) echo "$service did not start by itself after an earlier restart. Restart the machine yourself." ;;
    esac
}

# Sets spared to the reason.
would_not_start() {
    [ -d /run/systemd/system ] || return 1
    spared='its unit is masked, gone or faulty'
    grep -qx LoadState=loaded "$notes.unit" || return 0
    spared='its program is gone'
    case $unit_has_own_world:$unit_program in *Root*:*) ;; *:/*) [ -e "$unit_program" ] || return 0 ;; esac
    spared='its configuration fails its own test'
    find_check && ! run_check
}

# ---- Containers and disks

# An engine is asked only while it runs: a question would start it.
check_containers() {
    if grep -qx dockerd "$notes.commands"; then
        DOCKER_HOST=unix:///var/run/docker.sock check_containers_of docker docker.service || return 1
    fi
    ! grep -qx conmon "$notes.commands" || check_containers_of podman podman-restart.service
}

# check_containers_of ENGINE UNIT: the unit starts at boot those that have a restart policy. on-failure starts none after a boot.
check_containers_of() {
    ids=$(timeout 30 "$1" ps -aq) || return 1
    [ -n "$ids" ] || return 0
    format='{{.Name}}|{{.State.Status}}|{{.HostConfig.RestartPolicy.Name}}'
    for label in com.docker.swarm.service.name PODMAN_SYSTEMD_UNIT; do
        format="$format|{{printf \"%q\" (index .Config.Labels \"$label\")}}"
    done
    # shellcheck disable=SC2086 # a list of ids
    found=$(timeout 30 "$1" container inspect -f "$format" $ids) || return 1
    starts_at_boot=
    [ "$(timeout 30 systemctl is-enabled "$2")" != enabled ] || starts_at_boot=1
    if [ "$1" = docker ] && [ -d /run/openrc/started ] && [ -e /etc/runlevels/default/docker ]; then starts_at_boot=1; fi
    printf '%s\n' "$found" | tr -d '"' | while IFS='|' read -r container state policy swarm unit; do
        examined=${container#/}
        case $state in exited | created | dead | stopped) continue ;; esac
        if [ -n "$swarm" ] || is_named_by_owner || is_active_unit "$unit"; then continue; fi
        case $1:$policy in
            *:always | docker:unless-stopped)
                [ -n "$starts_at_boot" ] || comes_later "The container $examined would not start again, since $2 is not enabled."
                ;;
            *) comes_later "The container $examined runs there, and has no restart policy that starts it at boot." ;;
        esac
    done
}

# podman-compose names a unit in each container, also where that unit was never made.
is_active_unit() { [ -n "$1" ] && [ "$(timeout 30 systemctl is-active -- "$1" </dev/null)" = active ]; }

# An encrypted disk comes back only with a key file, a TPM or a key server. A container sees the disks of its host.
check_disks() {
    set +f
    set -- /sys/block/dm-*/dm
    set -f
    for disk; do
        if ! grep -q '^CRYPT-' "$disk/uuid" || ! read -r examined <"$disk/name" || is_named_by_owner; then continue; fi
        awk -v disk="$examined" '
            $1 == disk && $4 !~ /noauto/ && ($3 ~ /^\// || $4 ~ /tpm2-device|_netdev/) { found = 1 }
            END { exit !found }' /etc/crypttab \
            || needs_person "The disk $examined needs a passphrase at each start. Restart the machine yourself, and give it."
    done
    if [ -e /dev/zfs ] && timeout 30 zfs get -H -t filesystem,volume -o value keylocation | grep -qx prompt; then
        needs_person 'A ZFS dataset needs a passphrase after each start. Restart the machine yourself, and give it.'
    fi
}
