# shellcheck shell=sh disable=SC2016,SC2154 # awk's own text; observe.sh, external-data.sh and stored-files.sh stand before this
# Lists the facts that decide whether a guest can be isolated during an update, which IsolationSafety in src/Health judges. The output has
# the format of observe.sh.

memory_stores='(redis|valkey|keydb)-server|mosquitto'

observe_isolation() {
    begin_observation
    sed -n 's/^0::/@own-group\t/p' /proc/self/cgroup
    sed -n 's/^0::/@init-group\t/p' /proc/1/cgroup
    namespaces=$(list_network_namespaces) && [ -n "$namespaces" ] || exit 1
    observe_links
    observe_shares || exit 1
    observe_descriptors
    observe_memory_stores
    observe_unsupervised || exit 1
    observe_database_hosts
    observe_running_containers docker dockerd || exit 1
    observe_running_containers podman conmon || exit 1
    echo end
}

# Prints the lowest pid of each network namespace, because a later process, such as a database's worker, may soon be gone.
list_network_namespaces() {
    # shellcheck disable=SC2012 # one process for all links
    ls -l /proc/[0-9]*/ns/net | awk '
        /net:/ { split($(NF - 2), path, "/"); if (!($NF in lowest) || path[3] + 0 < lowest[$NF]) lowest[$NF] = path[3] + 0 }
        END { for (network in lowest) print lowest[network] }'
}

observe_links() {
    for link in /sys/class/net/*; do
        set -- "$link"/upper_*
        [ -e "$1" ] || [ -e "$link/master" ] || printf '@plain-interface\t%s\n' "${link##*/}"
    done
    for pid in $namespaces; do
        sed -nE 's/^ *((tun|tap|ppp|tailscale|nebula|wt)[0-9]+|(wg|zt)[^:]*):.*/@tunnel\t\1/p' "/proc/$pid/net/dev"
    done
    grep -hxE 'cloudflared|newt|frpc|rathole|ngrok' /proc/[0-9]*/comm | sed 's/^/@tunnel\t/'
    observe_forwarding_setting /etc/sysctl.conf /etc/sysctl.d/*.conf /etc/ufw/sysctl.conf /etc/rc.local \
        /etc/network/interfaces /etc/network/interfaces.d/* /etc/systemd/network/*.network
}

observe_forwarding_setting() {
    setting='net[./](ipv4[./]ip_forward|ipv[46][./]conf[./]all[./]forwarding)'
    turns_on="$setting *= *1|echo 1 *> */proc/sys/$setting|IP(v[46])?Forward(ing)? *= *(yes|true|on|1|ipv)"
    ! grep -qsE "^[^#;]*($turns_on)" "$@" || echo @forwarding-configured
}

# A share that is mounted on demand counts too. The mounts of a container engine's volumes are in the same list.
observe_shares() {
    awk '$2 != "/" && $2 !~ /^\/(proc|sys|dev|run)(\/|$)/ && $3 !~ /^fuse[.](lxcfs|fuse-overlayfs|snapfuse)$/ &&
        $3 ~ /^(nfs4?$|cifs|smb|fuse$|fuse[.]|ceph|glusterfs|9p|virtiofs|autofs)/ { print "@share\t" $2 }' /proc/self/mounts || return 1

    # A container's network disks are connected by its host.
    [ ! -e /run/systemd/container ] || return 0
    for disk in /sys/class/iscsi_session/* /sys/block/nbd*/pid /sys/block/rbd* /sys/class/nvme-fabrics/ctl/nvme*; do
        [ ! -e "$disk" ] || printf '@device\t%s\n' "$disk"
    done
}

observe_descriptors() {
    { sed 1d /proc/net/packet; timeout 10 ls -l /dev/null /proc/[0-9]*/fd; } | awk -v devices="$devices" '
        /^[0-9a-f]+ +[0-9]/ { is_raw["socket:[" $NF "]"] = 1; next }
        /^\/proc\// { split($0, path, "/"); next }
        $NF in is_raw { file = "/proc/" path[3] "/comm"; getline program <file; close(file); print "@raw-socket\t" program }
        ($NF ~ devices || $NF ~ /^\/dev\/(bus\/usb|hidraw)/) && $(NF - 2) > 2 && path[3] > 1 { print "@device\t" $NF }'
}

# Redis works in the directory of its data. An old dump there may be from before saving was turned off. Mosquitto saves nothing by default.
observe_memory_stores() {
    grep -HxE "$memory_stores" /proc/[0-9]*/comm | while IFS=: read -r file program; do
        timeout 10 find "${file%comm}cwd/" "${file%comm}fd/" -maxdepth 1 \( -name '*.rdb' -mmin -1500 -o -lname '*.aof' \) | grep -q . ||
            printf '@unsaved\t%s\n' "$program"
    done
}

# Prints the services that have a process although they don't need one to be active, as rc.local has after it has started a daemon.
observe_unsupervised() {
    units=$(grep -ho '[.]slice/[^/]*[^@/][.]service' /proc/[0-9]*/cgroup | cut -d / -f 2 | sort -u)
    [ -n "$units" ] || return 0
    # shellcheck disable=SC2086 # names without blanks
    units=$(timeout 30 systemctl show -p Id,RemainAfterExit -- $units) || return 1
    printf '%s\n' "$units" | awk -v RS= '/RemainAfterExit=yes/' | sed -n 's/^Id=\(.*\)[.]service$/@unsupervised\t\1/p'
}

# Prints the hosts that programs are connected to on a database's port, or name as their database, and the guest's own names.
observe_database_hosts() {
    for pid in $namespaces; do
        awk '/32 host LOCAL/ { print "@own-name\t" address } { address = $2 }' "/proc/$pid/net/fib_trie"
        list_tcp_sockets "$pid" | awk -F '\t' -v ports="^($storage_ports)\$" '
            $2 == "connects" && $4 ~ ports { print "@database-host\t" $3 "\tconnection" }'
    done | sort -u
    { uname -n; hostname -I | tr ' ' '\n'; } | tr '[:upper:]' '[:lower:]' | sed -n 's/^./@own-name\t&/p'
    own_network=$(readlink /proc/1/ns/net)
    for process in /proc/[0-9]*; do
        read -r _ _ _ _ _ session _ <"$process/stat" || continue
        [ "$session" = "${process#/proc/}" ] || continue
        place=guest
        [ "$(readlink "$process/ns/net")" = "$own_network" ] || place=container
        { cat "$process/cmdline" "$process/environ" | tr '\0' '\n'; timeout 5 grep -v '^[[:space:]]*#' "$process/cwd/.env"; } \
            | list_database_hosts | sed "s/.*/@database-host\\t&\\t$place/"
    done | sort -u
}

# observe_running_containers ENGINE PROCESS: an engine is only queried while it runs, because a query would start it.
observe_running_containers() {
    grep -qx "$2" /proc/[0-9]*/comm || return 0
    printf '@engine\t%s\n' "$1"
    networks=$(timeout 15 "$1" network ls --format '{{.Driver}} {{.Name}}') && ids=$(timeout 15 "$1" ps -q) || return 1
    printf '%s\n' "$networks" | sed -nE 's/^(macvlan|ipvlan) /@direct-network\t/p; s/^overlay .*/@swarm/p'
    [ -n "$ids" ] || return 0
    format='{{.Id}}|{{.HostConfig.AutoRemove}}|{{.HostConfig.NetworkMode}}|{{printf "%q" (index .Config.Labels "PODMAN_SYSTEMD_UNIT")}}'
    # shellcheck disable=SC2086 # a list of IDs
    found=$(timeout 15 "$1" container inspect -f "$format" $ids) || return 1
    printf '%s\n' "$found" | tr -d '"' | while IFS='|' read -r id is_removed network unit; do
        printf '@running\t%s\t%s\t%s\t%s\t%s\n' "$1" "$id" "$is_removed" "$network" "$unit"
        [ -z "$unit" ] || ! has_stored_files "$1" "$id" || printf '@stored\t%s\n' "$unit"
    done
}

# has_stored_files ENGINE ID: a Podman unit removes its container when it stops. One that can't be searched counts.
# shellcheck disable=SC2034 # for list_stored_files
has_stored_files() (
    engine=$1 container=$2 mode=dry-run
    work=$(mktemp -d) || exit 0
    trap 'rm -rf "$work"' EXIT
    ! list_stored_files </dev/null || [ -s "$work/stored" ]
)
