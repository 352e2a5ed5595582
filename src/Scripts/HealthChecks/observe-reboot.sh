# shellcheck shell=sh disable=SC2034,SC2154 # services.sh, service-kinds.sh and observe.sh stand before this, and share variables with it
# Lists the facts that decide whether a machine can be rebooted unattended. RebootSafety in src/Health judges them.
#
#   observe_reboot container|machine
#
# The output has the format of observe.sh. It stops before "end" if a list can't be read, because a partial list must not count as whole.

observe_reboot() {
    begin_observation
    observe_packages
    observe_addresses
    observe_firewall
    observe_units
    observe_engines
    set -f
    restart_timeout=30 restarts_machine=1
    work=$(mktemp -d) || exit 1
    trap 'rm -rf "$work"' EXIT
    notes=$work/services
    note_service_kinds
    # Every machine has a service, so an empty list could not be read or written.
    [ -s "$notes.running" ] || exit 1
    [ ! -d /run/systemd/system ] || [ -s "$notes.lasting" ] || exit 1

    observe_programs || exit 1
    observe_services || exit 1
    observe_boot
    [ "$1" = container ] || observe_disks
    ! backup_server_is_busy || echo @backup-server-busy
    list_stopped_supervisor_programs | sed 's/^/@stopped-program\t/'
    # shellcheck disable=SC2046 # a list of words
    [ ! -f "$restart_anyway" ] || printf '@cleared\t%s\n' $(sed 's/#.*//' "$restart_anyway" | tr -d '\r')
    echo end
}

# ---- Programs

# Prints each program with its place, service and role, without this script and its parents.
observe_programs() {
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
        locate_process
        ! is_prompt || role=prompt
        printf '@program\t%s\t%s\t%s\t%s\n' "$program" "$place" "$service" "$role"
    done >"$notes.observed" && sort -u "$notes.observed"
}

# read_process PID: sets program, parent and terminal. Fails for a kernel thread, and for a process that has exited.
read_process() {
    read -r facts <"/proc/$1/stat" || return 1
    program=${facts#*\(}
    program=${program%\)*}
    case $program in *'	'*) program=${program%%	*} ;; esac
    # shellcheck disable=SC2086 # its fields
    set -- ${facts##*\) }
    parent=$2 terminal=$5
    [ "$1" != Z ] && [ $(($7 & 0x200000)) -eq 0 ] # PF_KTHREAD
}

# Sets place, service and role.
locate_process() {
    place=loose service='' role=''
    read_group "$pid"
    case $group/ in
        /lxc/* | /lxc.payload* | /qemu.slice/* | /machine.slice/machine-* | */kubepods*) place=nested ;;
        */user@*.service/init.scope/*) place=service service=user role=first ;;
        */user@*.service/*.service/*)
            uid=${group#*/user@} unit=$group/ unit=${unit%.service/*}
            place=user-unit service=$(id -nu "${uid%%.*}")/${unit##*/}.service
            ;;
        */user@*.service/*) ;;
        *)
            name_process "$pid" || { place=container; return; }
            [ -z "$is_service" ] || place=service service=$name
            case $roles in *" $pid="*) role=${roles#*" $pid="}; role=${role%% *}; place=service service=${role#*/} role=${role%%/*} ;; esac
            ;;
    esac
}

# A shell that only waits for input, or the host reading os-release.
is_prompt() {
    case $program:$parent in
        cat:0) return 0 ;;
        sh:* | ash:* | dash:* | bash:* | zsh:* | ksh:* | fish:*)
            [ "$terminal" != 0 ] && ! tr '\0' '\n' <"/proc/$pid/cmdline" | sed 1d | grep -qv '^-'
            ;;
        *) return 1 ;;
    esac
}

# ---- Services

# Prints each service that has a process, with its state, the reason why it may not come back, and the reason why it would not start.
observe_services() {
    cut -f 1 "$notes.running" | sort -u >"$notes.names" || return 1
    # The programs that a service has started later are judged one by one.
    sed 's/	supervised	/	child	/' "$notes.running" >"$notes.plain" && mv "$notes.plain" "$notes.running" || return 1
    sed 's/^/@boot-starts\t/' "$notes.lasting"
    while read -r service <&4; do
        [ "$service" != systemd ] || continue
        : >"$notes.unit"
        unit_program='' unit_keeps_children='' unit_has_own_world='' unit_state=active examined=$service caution='' defect=''
        if [ -d /run/systemd/system ]; then
            read_unit "$service" || return 1
            find_defect
        elif ! is_job; then
            printf '@boot-starts\t%s\n' "$service"
        fi
        is_job || find_caution
        printf '@service\t%s\t%s\t%s\t%s\n' "$service" "$unit_state" "$caution" "$defect"
    done 4<"$notes.names"
}

find_caution() {
    may_not_come_back "$service" || return 0
    case $spared in
        *password* | *passphrase*) caution=password ;;
        *unlock*) caution=sealed ;;
        *cluster*) caution=cluster ;;
        *) caution=failed-before ;;
    esac
}

find_defect() {
    grep -qx LoadState=loaded "$notes.unit" || { defect=unit; return; }
    case $unit_has_own_world:$unit_program in *Root*:*) ;; *:/*) [ -e "$unit_program" ] || { defect=program; return; } ;; esac
    if { find_check || find_dns_check; } && ! run_check; then defect=configuration; fi
}

# Debian's units of these DNS servers have no test of their own, and every other guest may depend on them.
find_dns_check() {
    [ -z "$unit_has_own_world" ] || return 1
    case ${unit_program##*/} in unbound | named) check=${unit_program##*/}-checkconf ;; *) return 1 ;; esac
    command -v "$check" >/dev/null && ! grep -qE '^ExecStart=.* -[ct] ' "$notes.unit" # the test only knows the usual file
}

# ---- What else a boot starts

observe_boot() {
    if is_enabled docker.service || { [ -d /run/openrc/started ] && [ -e /etc/runlevels/default/docker ]; }; then
        printf '@engine-at-boot\tdocker\n'
    fi
    if [ -d /run/openrc/started ]; then
        find /etc/runlevels/default -type l | while read -r link; do
            [ -e "/run/openrc/started/${link##*/}" ] || printf '@stopped-service\t%s\n' "${link##*/}"
        done
    fi
    ! is_enabled podman-restart.service || printf '@engine-at-boot\tpodman\n'

    # No tool shows which rules a boot would load. So this only tells whether any file that it reads mentions firewall or NAT rules.
    set +f
    set -- /etc/network/interfaces* /etc/network/if-*.d /etc/rc.local /etc/local.d /etc/crontab /etc/cron.d /var/spool/cron \
        /etc/wireguard /etc/openvpn /etc/NetworkManager/dispatcher.d /etc/networkd-dispatcher /etc/systemd/network /etc/runlevels
    set -f
    # shellcheck disable=SC2046 # paths without blanks
    set -- "$@" $(list_boot_commands | grep -aoE '/[A-Za-z0-9._@+/-]+' | grep -vE '/wg-quick$|^/(proc|sys|dev)/' | sort -u | list_files)
    observe_saved_addresses "$@"
    loaders='ip6?tables|nftables|(^|[^a-z])nft([^a-z]|$)|netfilter|ufw|firewall|shorewall|ferm|IPMasquerade'
    { list_boot_commands; read_settings "$@"; } | grep -aqiE "$loaders" || return 0
    printf '@boot-loads\tfirewall\n'
    set +f
    set -- "$@" /etc/nftables* /etc/iptables /etc/ufw /etc/firewalld /etc/shorewall /etc/ferm /etc/sysconfig/*tables*
    set -f
    if { list_boot_commands; read_settings "$@"; } | grep -aqiE 'masq|[sd]nat|forward-port'; then printf '@boot-loads\tnat\n'; fi
}

# observe_saved_addresses BOOT_FILE...: a service that only listens on an address doesn't add it, so only commands count in those files.
observe_saved_addresses() {
    {
        { list_boot_commands; read_settings "$@"; } | grep -aE 'ip +(-[46] +)?a[dres]* |ifconfig|nmcli'
        read_settings /etc/network /etc/netplan /etc/systemd/network /run/systemd/network /etc/NetworkManager/system-connections \
            /etc/sysconfig/network /etc/sysconfig/network-scripts /etc/dhcpcd.conf /etc/conf.d/net /etc/wireguard
    } | grep -aoE '([0-9]+[.]){3}[0-9]+|[0-9A-Fa-f]+:[0-9A-Fa-f]*:[0-9A-Fa-f:]*' | sort -u | head -n 2000 | sed 's/^/@saved-address\t/'
}

is_enabled() { [ "$(timeout 30 systemctl is-enabled "$1")" = enabled ]; }

# Programs are left out, because they are large and mention too much.
list_files() {
    while read -r file; do
        if [ -f "$file" ] && [ "$(head -c 4 "$file" | tr -d '\177\0')" != ELF ]; then echo "$file"; fi
    done
}

list_boot_commands() {
    [ -s "$notes.lasting" ] || return 0
    # shellcheck disable=SC2046 # names without blanks
    [ -e "$notes.commands" ] ||
        timeout 30 systemctl show -p ExecStartPre,ExecStart,ExecStartPost -- $(sed 's/$/.service/' "$notes.lasting") >"$notes.commands"
    cat "$notes.commands"
}

# An encrypted disk only comes back with a key file, a TPM or a key server. A container would see the disks of its host.
observe_disks() {
    set +f
    set -- /sys/block/dm-*/dm
    set -f
    for disk; do
        if ! grep -q '^CRYPT-' "$disk/uuid" || ! read -r name <"$disk/name"; then continue; fi
        awk -v disk="$name" '
            $1 == disk && $4 !~ /noauto/ && ($3 ~ /^\// || $4 ~ /tpm2-device|_netdev/) { found = 1 }
            END { exit !found }' /etc/crypttab || printf '@locked-disk\t%s\n' "$name"
    done
    if [ -e /dev/zfs ] && timeout 30 zfs get -H -t filesystem,volume -o value keylocation | grep -qx prompt; then echo @locked-dataset; fi
}
