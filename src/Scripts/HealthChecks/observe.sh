# shellcheck shell=sh disable=SC2154 # the agent sets has_no_network and is_first
# Lists facts about the machine that it runs in, and judges nothing. The agent has this script built in, and src/Health reads its output.
#
#   observe_machine [COMMAND...]    the commands are the owner's health checks
#   is_first=1                      also reads the names of sites from the web servers' configuration, and lists the open databases
#   has_no_network=1                resolves no name, because that would only wait for the timeout
#
# The output starts with "guest" and ends with "end"; without that it is incomplete. Each row has fields separated by tabs. A row that
# starts with @ has facts. Any other row is the name of a check and, if that has failed, the reason.

observe_machine() {
    begin_observation
    [ ! -d /run/systemd/system ] || timeout 20 systemctl is-system-running --wait >/dev/null
    run_owners_checks "$@"
    observe_packages
    observe_addresses
    observe_firewall
    observe_name_resolution
    observe_units
    observe_engines
    observe_sockets
    observe_web_servers
    [ -z "$is_first" ] || list_open_databases | cut -f 2 | sed 's/^/@database\t/'
    observe_processes
    echo end
}

# A Proxmox VE node also shows the ports, processes and firewall rules of its guests, so only its units count. The agent adds the rest.
observe_node() {
    exec </dev/null 2>/dev/null
    export LC_ALL=C
    echo guest
    run_owners_checks "$@"
    observe_system_units | awk -F '\t' '$2 !~ /^(pve-container(-debug)?|lxc)@/'
    echo end
}

# list_existing PATH...: the agent's own unit hides the devices from it.
list_existing() {
    for path; do [ ! -e "$path" ] || printf '%s\n' "$path"; done
}

begin_observation() {
    exec </dev/null 2>/dev/null
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin LC_ALL=C
    echo guest
    ! grep -qx -e nanny-api -e nanny-silo /proc/[0-9]*/comm || echo 'NannyOrleans server'
    # A container has its host's boot ID, so the start of its init tells its boots apart.
    printf '@boot\t%.8s/%s\n' "$(cat /proc/sys/kernel/random/boot_id)" "$(sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20)"
}

report_check() { printf '%s\t%.200s\n' "$1" "$(printf %s "$2" | tr '\n\t' '  ')"; }

# An awk function that returns when a process started, in clock ticks since the boot, and sets process_state.
read_start='
    function read_start(pid,  file, line, words) {
        file = "/proc/" pid "/stat"; process_state = ""
        if ((getline line <file) <= 0) return ""
        close(file); sub(/.*\) /, "", line); split(line, words, " ")
        process_state = words[1]
        return words[20]
    }'

# Serial ports and printers. A program that holds one may pass on whatever it is sent.
devices='^/dev/(tty(S|USB|ACM|AMA|XRUSB)|serial/|rfcomm|(usb/)?lp)'

# The commands are named by their position.
run_owners_checks() {
    number=0
    for line; do
        if said=$(timeout -k 1 10 sh -c "$line" 2>&1); then echo "$number"; else report_check "$number" "exit code $? $said"; fi
        number=$((number + 1))
    done
}

observe_packages() {
    command -v dpkg >/dev/null || return 0
    report_check packages "$(dpkg-query -W -f '${Package} ${Status}\n' | awk '$4 ~ /^half|^unpacked/ { print $1 " is " $4 }')"
}

# ---- Network

observe_addresses() {
    origin=own
    if ip -o address | grep -qw dynamic || grep -qx -e dhclient -e dhcpcd -e udhcpc /proc/[0-9]*/comm; then origin=dhcp; fi
    if awk '$2 $8 == "0000000000000000" || ($1 $2 ~ /^0+$/ && $NF != "lo")' /proc/net/*route | grep -q .; then
        printf '@route\t%s\n' "$origin"
    fi
    ! grep -qx '[1-9]' /proc/sys/net/ipv4/ip_forward || echo 'IPv4 forwarding'
    ! grep -qx '[1-9]' /proc/sys/net/ipv6/conf/all/forwarding || echo 'IPv6 forwarding'

    ! grep -qxE 'keepalived|pacemakerd|ucarp|vrrpd|kube-vip|vip-manager|ctdbd|kubelet|k3s.*' /proc/[0-9]*/comm || echo @moves-addresses

    # Engines and VPN clients manage these interfaces.
    managed='^(lo$|docker|br-|veth|podman|cni|flannel|cali|virbr|lxcbr|lxdbr|incusbr|tailscale|zt|tun|tap|ppp)'
    uplink=$(awk '$2 $8 == "0000000000000000" { print $1; exit }' /proc/net/route)
    ip -o address | awk -v managed="$managed" -v uplink="$uplink" -v origin="$origin" '
        $2 ~ managed || !/ scope global/ { next }
        {
            sub(/\/.*/, "", $4)
            is_static = !/ dynamic| temporary/ && !seen[$2, $3]++ && (origin == "own" || $2 != uplink)
            kind = (count[$2, $3]++ && !/ dynamic| temporary/) ? "second" : "dynamic"
            printf "%d\t@address\t%s\t%s\n", ($2 != uplink) + 2 * ($3 != "inet"), $4, is_static ? "static" : kind
        }' | sort -s -k 1,1 | cut -f 2-
    { ip -4 route; ip -6 route; } | head -n 1000 | awk -v managed="$managed" -v uplink="$uplink" -v origin="$origin" '
        { device = protocol = ""; for (i = 2; i < NF; i++) { if ($i == "dev") device = $(i + 1); if ($i == "proto") protocol = $(i + 1) } }
        $1 !~ /^[0-9a-f]+[.:]/ || $1 ~ /^(fe80|ff00|169[.]254[.])/ || device ~ managed || / expires / { next }
        protocol == "static" || (protocol == "" && (origin == "own" || device != uplink)) { print "@static-route\t" $1 }'
}

# Prints each chain with its number of rules. Rules that engines, VPNs and intrusion blockers manage change all the time, so they
# don't count.
observe_firewall() {
    rules='' is_read=''
    if command -v nft >/dev/null; then
        rules=$(timeout 10 nft -t list ruleset || timeout 10 nft list ruleset) && is_read=1
        programs='iptables-legacy-save ip6tables-legacy-save'
    else
        programs='iptables-save ip6tables-save'
    fi
    for program in $programs; do
        command -v "$program" >/dev/null || continue
        family=${program%%tables*}
        case $program in *legacy*) grep -q . "/proc/net/${family}_tables_names" || continue ;; esac # it would load kernel modules
        saved=$(timeout 10 "$program") || continue
        rules=$(printf '%s\n@family %s\n%s' "$rules" "$family" "$saved") is_read=1
    done
    [ -n "$is_read" ] || return 0
    echo @firewall-read
    managed='docker|br-[0-9a-f]|f2b|fail2ban|kube|cni|cali|flannel|netavark|podman|ts-|tailscale|netbird|miniupnp|crowdsec|sshguard'
    managed="$managed|libvirt|lxcbr|lxdbr|incus|inet lx[cd]|pvefw|proxmox-firewall|wg-quick|nannyorleans"
    ! grep -qx dockerd /proc/[0-9]*/comm || managed="$managed|172[.](1[7-9]|2[0-9]|3[01])[.]| raw |(daddr|-d) .*dport.*masq"
    # Through ufw or firewalld, a ban is an ordinary rule for one address.
    ! grep -qx fail2ban-server /proc/[0-9]*/comm || managed="$managed|(saddr|-s) [0-9a-f.:]+(/32|/128)? .*(drop|reject)"
    printf '%s\n' "$rules" | awk -v managed="$managed" '
        function count(name) {
            if (tolower(name " " $0) ~ managed) return
            if (!rules[name]++) names[++chains] = name
            if (tolower($0) ~ /masquerade|[sd]nat/) has_nat[name] = "nat"
        }
        function count_policy(name) { if (tolower(name) !~ /forward$/) count(name) } # Docker sets that one
        $1 == "@family" { family = $2; next }
        family != "" {
            if (/^\*/) table = family " " substr($1, 2)
            if (/^:/ && $2 == "DROP") count_policy(table " " substr($1, 2))
            if ($1 == "-A") count(table " " $2)
            next
        }
        $1 == "table" { table = $2 " " $3; next }
        /^\tchain / { chain = table " " $2; next }
        /^\t}/ { chain = "" }
        chain == "" || !NF || $1 == "comment" || $1 == "}" { next }
        $1 == "type" { if (/policy drop/) count_policy(chain); next }
        { count(chain) }
        END { for (i = 1; i <= chains && i <= 200; i++) print "@firewall\t" names[i] "\t" rules[names[i]] "\t" has_nat[names[i]] }'
}

observe_name_resolution() {
    [ -z "$has_no_network" ] || return 0
    name=$(grep -rhE '^[^#]*https?://' /etc/apt/sources.list* /etc/yum.repos.d /etc/zypp/repos.d /etc/pacman.d/mirrorlist \
        /etc/apk/repositories | sed -n 's|.*://\([^/@]*@\)\{0,1\}\([A-Za-z][A-Za-z0-9.-]*\).*|\2|p' | head -n 1)
    if [ -n "$name" ]; then
        printf '@dns\t%s\t%s\t%s\n' "$(timeout 5 getent hosts "$name" >/dev/null || echo "$name is not resolved")" \
            "$(grep -hE '^(nameserver|hosts:)' /etc/resolv.conf /etc/nsswitch.conf | sort | md5sum | cut -c 1-8)" \
            "$(awk '$1 == "nameserver" { print $2; exit }' /etc/resolv.conf)"
        printf '@lookup\t%s\n' "$name"
    fi

    # One of its own records, and its first forwarder, as Unbound, dnsmasq, Pi-hole and BIND spell them.
    [ -n "$is_first" ] || return 0
    read_settings /etc/unbound /etc/dnsmasq.conf /etc/dnsmasq.d /etc/pihole/dnsmasq.conf /etc/bind/named.conf.options | awk '
        function report(mark, value) { if (value != "" && !reported[mark]++) print mark "\t" value }
        { gsub(/["\047;{}]/, " ") }
        $1 == "local-data:" && / A / { report("@lookup", $2) }
        /^(address=\/[^\/]+\/[1-9]|host-record=)/ { split($1, words, "[=/,]+"); report("@lookup", words[2]) }
        $1 == "forward-addr:" || (is_forwarders && NF) || ($1 == "forwarders" && NF > 1) || sub(/^server=/, "") {
            address = $1 ~ /^forward/ ? $2 : $1
            if (address ~ /^[0-9.]+$/) report("@forwarder", address)
        }
        NF { is_forwarders = $1 == "forwarders" && NF == 1 }'
}

# read_settings PATH...: prints the lines of configuration files without their comments. Disabled sites and backup copies are left out.
read_settings() {
    timeout 5 find -L "$@" -maxdepth 4 -type f -size -500k ! -path '*-available/*' ! -name '*~' ! -name '*.dpkg-*' ! -name '*.bak' \
        ! -name '*.orig' ! -name '*.disabled' ! -name '*.pem' ! -name '*.key' | head -n 2000 | awk '
        {
            while ((getline line <$0) > 0) { sub(/\r$/, "", line); sub(/(^|[ \t])(#|\/\/).*/, "", line); print line }
            close($0)
        }'
}

# ---- Units

# observe_system_units [UNIT...]: all sockets, timers and services by default.
observe_system_units() {
    [ $# -gt 0 ] || set -- '*.socket' '*.timer' '*.service'
    request_ages=
    for request in /run/systemd/ask-password/ask.*; do
        [ -f "$request" ] || continue
        request_ages="$request_ages $(measure_age "$request")"
        sed -n 's|.*/\([^/]*[.]service\).*|@password\t\1|p' "/proc/$(sed -n 's/^PID=//p' "$request")/cgroup"
    done
    fields=Id,Type,ActiveState,SubState,Result,UnitFileState,TriggeredBy,ConditionResult,ConditionTimestampMonotonic
    fields=$fields,NRestarts,InvocationID,MainPID,RemainAfterExit,Accept,Transient,LoadState,Job,WantedBy,RequiredBy,BoundBy,UpheldBy
    fields=$fields,InactiveExitTimestampMonotonic,InactiveEnterTimestampMonotonic,ActiveExitTimestampMonotonic,ReloadResult
    fields=$fields,ExecMainExitTimestampMonotonic
    { timeout 60 systemctl show --all -p "$fields" -- "$@" || printf '\nId=unread\n'; } | print_units ''
}

# "systemctl show" fetches every property of a unit, whatever -p says, and print_units then drops most units as idle. So this leaves out
# the inactive units that have no job and can't be enabled or generated, which takes a link or file in one of these directories.
# "systemctl list-unit-files" would cost more than it saves. Inactive sockets stay, because their connections may still have units.
list_relevant_units() {
    unit_files=$(ls -nR /etc/systemd/system*/ /run/systemd/system*/ /run/systemd/generator*/) || return 1
    unit_states=$(timeout 5 systemctl list-units --all --full --plain --no-legend --type=socket,timer,service) || return 1
    printf '%s\n' "$unit_files" @states "$unit_states" | awk '
        function base_name(path) { sub(/.*\//, "", path); sub(/@.*/, "@", path); return path }
        $0 == "@states" { is_state = 1; next }
        !is_state { for (i = 1; i <= NF; i++) has_file[base_name($i)] = 1; next }
        { sub(/^[*] /, "") } # the mark of a failed or missing unit
        $1 !~ /[.](socket|timer|service)$/ { exit 1 }
        { has_job = $5 ~ /start|stop|reload|verify-active|nop/ }
        $3 != "inactive" || has_job || ($2 != "not-found" && ($1 ~ /[.]socket$/ || (base_name($1) in has_file))) { print $1 }'
}

observe_units() {
    [ -d /run/systemd/system ] || return 0
    relevant_units=$(list_relevant_units) || relevant_units=
    # shellcheck disable=SC2086 # names without blanks
    observe_system_units $relevant_units

    # The enabled units of a user with lingering start at boot, like those of the system.
    for linger in /var/lib/systemd/linger/*; do
        user=${linger##*/}
        if ! uid=$(id -u -- "$user") || [ ! -S "/run/user/$uid/systemd/private" ]; then continue; fi
        listed=$(XDG_RUNTIME_DIR=/run/user/$uid timeout 10 setpriv --reuid "$uid" --regid "$(id -g -- "$user")" --clear-groups \
            systemctl --user show --all -p "$fields" '*.service') || continue
        printf '@user\t%s\t%s\n' "$uid" "$user"
        printf '%s\n' "$listed" | print_units "$user/"
    done
}

measure_age() { changed=$(stat -c %Y "$1") && echo $(($(date +%s) - changed)); }

# print_units PREFIX: reads the output of systemctl show. Units of one connection, login or command come and go, so they are left out.
# When a start that asks for a password times out, its request is either left behind or removed, and the time of that tells whose it was.
# A unit that is told to stop passes through "deactivating", so only one that exits by itself leaves "active" and gets "inactive" at once.
# The process of a stopped unit also exits after the unit has left "active", whereas a crash comes before that.
print_units() {
    awk -F = -v prefix="$1" -v request_ages="$request_ages" -v removal_age="$(measure_age /run/systemd/ask-password)" "$read_start"'
        function has_asked(  start_age, end_age, ages, i) {
            start_age = now / 100 - is["InactiveExitTimestampMonotonic"] / 1e6
            end_age = now / 100 - is["InactiveEnterTimestampMonotonic"] / 1e6
            if (start_age - end_age < 10) return 0
            for (i = split(request_ages, ages, " "); i > 0; i--) if (ages[i] < start_age + 2 && ages[i] > end_age) return 1
            return removal_age != "" && removal_age < end_age + 2 && removal_age > end_age - 2
        }
        function is_paused_by_us(pid,  file, line) { file = "/run/nanny-isolation/suspended-" pid; return (getline line <file) >= 0 }
        function list_flags(  flags, started, ended, left) {
            started = is["InactiveExitTimestampMonotonic"] + 0; ended = is["InactiveEnterTimestampMonotonic"] + 0
            if (is["Job"] + 0) flags = flags " queued"
            if (started) flags = flags " tried"
            if (started && started / 1e6 < booted / 100 + 300) flags = flags " at-boot"
            left = is["ActiveExitTimestampMonotonic"] + 0
            if (ended && ended == left) flags = flags " exited"
            if (started < left && left < is["ExecMainExitTimestampMonotonic"] + 0) flags = flags " exited-after-stop"
            if (is["WantedBy"] is["RequiredBy"] is["BoundBy"] is["UpheldBy"] != "") flags = flags " wanted"
            if (process_state == "T" && !is_paused_by_us(is["MainPID"] + 0)) flags = flags " suspended"
            if (is["ReloadResult"] != "" && is["ReloadResult"] != "success") flags = flags " reload-failed"
            return substr(flags, 2)
        }
        function end_unit(  since, age, is_skipped, is_enabled, is_idle) {
            if (is["Id"] == "unread") print "@unread"
            if (is["Accept"] == "yes") accepts[is["Id"]] = 1
            if (is["ActiveState"] == "failed" && has_asked()) print "@password\t" prefix is["Id"]
            since = read_start(is["MainPID"] + 0)
            if (since != "") age = int((now - since) / 100)
            is_skipped = is["ConditionResult"] == "no" && is["ConditionTimestampMonotonic"] != "0"
            is_enabled = is["UnitFileState"] ~ /^(enabled|generated)/
            is_idle = !is_enabled && (prefix != "" || (is["ActiveState"] == "inactive" && !(is["Job"] + 0)))
            if (is["Id"] ~ /[.]/ && is["Transient"] != "yes" && is["LoadState"] != "not-found" && !is_idle) {
                rows[is["Id"]] = is["Type"] "\t" is["ActiveState"] "\t" is["SubState"] "\t" is["Result"] "\t" is["UnitFileState"] \
                    "\t" is["TriggeredBy"] "\t" is_skipped "\t" is["NRestarts"] "\t" substr(is["InvocationID"], 1, 8) \
                    "\t" is["MainPID"] "\t" age "\t" is["RemainAfterExit"] "\t" list_flags()
            }
            split("", is)
        }
        NR == 1 { now = read_start("self"); booted = read_start(1) }
        NF { is[$1] = $2; next }
        { end_unit() }
        END {
            end_unit()
            for (id in rows) {
                socket = id
                if (sub(/@.*/, ".socket", socket) && (socket in accepts)) continue
                if (id !~ /^(user|user-runtime-dir|[a-z-]*getty)[@.]/) print "@unit\t" prefix id "\t" rows[id]
            }
        }'
}

# ---- Containers

# An engine is only queried while it runs, because a query would start it.
observe_engines() {
    engine=$(grep -lx dockerd /proc/[0-9]*/comm | cut -d / -f 3 | sort -n | head -n 1)
    if [ -n "$engine" ]; then
        silence=
        if [ -S /var/run/docker.sock ] && command -v docker >/dev/null; then
            DOCKER_HOST=unix:///var/run/docker.sock observe_containers docker || silence='it does not answer'
            printf '@engine\t%s\t%s\n' "$silence" "$engine/$(cut -d ' ' -f 22 "/proc/$engine/stat")"
        else
            echo @engine-unread
        fi
    fi
    if grep -qx conmon /proc/[0-9]*/comm && command -v podman >/dev/null; then
        if observe_containers podman; then echo Podman; else report_check Podman 'it does not answer'; fi
    fi
}

# A container of a Compose project or Swarm service is named after its service, which outlives it.
observe_containers() {
    ids=$(timeout 15 "$1" ps -aq) || return
    [ -n "$ids" ] || return 0
    format='{{.Name}}|{{.State.Status}}|{{if .State.Health}}{{.State.Health.Status}}{{end}}|{{.State.ExitCode}}|{{.RestartCount}}'
    format="$format|{{.State.StartedAt}}|{{.State.Pid}}|{{.HostConfig.RestartPolicy.Name}}|{{.HostConfig.AutoRemove}}"
    for label in com.docker.compose.project com.docker.compose.service com.docker.compose.container-number \
        com.docker.compose.oneoff com.docker.swarm.service.name io.kubernetes.pod.name PODMAN_SYSTEMD_UNIT; do
        format="$format|{{printf \"%q\" (index .Config.Labels \"$label\")}}"
    done
    format="$format|{{json .NetworkSettings.Ports}}"
    # shellcheck disable=SC2086 # a list of IDs
    found=$(timeout 15 "$1" container inspect -f "$format" $ids) || [ -n "$found" ] || return
    printf '%s\n' "$found" | awk -F '|' -v OFS='\t' -v engine="$1" -v devices="$devices" "$read_start"'
        function listens(file, port,  line, words, found) {
            while (!found && (getline line <file) > 0 && split(line, words, " ") && words[4] ~ /^(st|0A)$/) {
                found = words[2] ~ sprintf(":%04X$", port)
            }
            close(file)
            return found
        }
        # The addresses of one bridge network differ only in the last byte, which the kernel prints first.
        function has_remote_peer(file,  line, words, found) {
            while (!found && (getline line <file) > 0 && split(line, words, " ")) {
                found = words[4] == "01" && substr(words[2], length(words[2]) - 10, 6) != substr(words[3], length(words[3]) - 10, 6)
            }
            close(file)
            return found
        }
        function find_device(  command, line, found) {
            command = "ls -l /proc/" ($7 + 0) "/fd"
            while ((command | getline line) > 0) if (sub(/.* -> /, "", line) && line ~ devices) found = "device"
            close(command)
            return found
        }
        function print_published(  file, program, parts, count, i, inner, address, is_open, listed, device, client) {
            file = "/proc/" $7 "/comm"; getline program <file; close(file)
            count = split($17, parts, /[{},]/)
            for (i = 1; i <= count && listed < 64; i++) {
                if (parts[i] ~ /^[0-9]+\//) split(parts[i], inner, /[:\/]/)
                if (sub(/^HostIp:/, "", parts[i])) address = parts[i]
                if (!sub(/^HostPort:/, "", parts[i]) || (inner[2] != "tcp" && parts[i] != "53")) continue
                file = "/proc/" $7 "/net/tcp"
                is_open = inner[2] != "tcp" || listens(file, inner[1]) || listens(file "6", inner[1])
                if (!listed++) device = find_device()
                client = !is_open && (has_remote_peer(file) || has_remote_peer(file "6")) ? "client" : ""
                print "@published", $1, inner[2], address, parts[i], inner[1], program, is_open, device, client
            }
        }
        NR == 1 { now = read_start("self") }
        { gsub(/["\t]/, ""); sub(/^\//, "") }
        NF >= 17 { print "@policy", engine, $1, $2, ($14 == "" ? $8 : "swarm"), $16 }
        NF != 17 || $13 == "True" || $15 != "" || ($9 == "true" && $10 $16 == "") || ($14 != "" && $2 != "running") { next }
        $10 != "" { $1 = $10 "-" $11 "-" $12 }
        $14 != "" { $1 = $14 }
        $14 $16 != "" { $8 = "always" }
        $2 == "running" { print_published() }
        { since = read_start($7 + 0); gsub(/[^0-9]/, "", $6) }
        { print "@container", $1, $2, $3, $4, $5, $6, $7, (since == "" ? 0 : int((now - since) / 100)), $8, $16 }'

    # Traefik takes the names of its sites from the labels of running containers.
    if [ -n "$is_first" ] && grep -qx traefik /proc/[0-9]*/comm; then
        # shellcheck disable=SC2086 # a list of IDs
        timeout 15 "$1" container inspect -f '{{if .State.Running}}{{json .Config.Labels}}{{end}}' $ids | print_site_names
    fi
}

# ---- Sockets and processes

# Ports in the usual ephemeral range are left out. A socket's program is any holder other than systemd.
# A busy server's queue is seldom empty for long, so a backlog only counts if it hasn't shrunk after a second.
observe_sockets() {
    printf '@range\t%s\n' "$(cat /proc/sys/net/ipv4/ip_local_port_range)"
    {
        tcp=$(cat /proc/net/tcp /proc/net/tcp6)
        queues=$(printf '%s\n' "$tcp" | awk '$4 == "0A" && $5 !~ /:0+$/ { print "queue", $10, $5 }')
        if [ -n "$queues" ]; then
            printf '%s\n' "$queues" && sleep 1
            tcp=$(cat /proc/net/tcp /proc/net/tcp6)
        fi
        printf '%s\n' "$tcp" | awk '
            { split($2, here, ":"); split($3, there, ":") }
            $4 == "0A" { is_listening[here[2]] = 1; if (here[2] ~ /^[0-7]/) print "tcp", here[1], here[2], $10, $5 }
            $4 == "01" && (here[1] "") != (there[1] "") && there[1] !~ /7F$/ && ++connections <= 5000 { ports[$10] = here[2] }
            END { for (inode in ports) if (!(ports[inode] in is_listening)) print "client", inode }'
        cat /proc/net/udp /proc/net/udp6 | awk '$4 == "07" && sub(/:/, " ", $2) && $2 ~ / 0[01]/ { print "udp", $2, $10 }'
        timeout 10 ls -l /dev/null /proc/[0-9]*/fd
    } | awk -v init="$(cat /proc/1/comm)" -v devices="$devices" '
        function read_name(pid,  file, name) { file = "/proc/" pid "/comm"; getline name <file; close(file); return name }
        function read_group(pid,  file, line, group) {
            file = "/proc/" pid "/cgroup"
            while (pid > 1 && (getline line <file) > 0) if (line ~ /[.](service|scope)/) group = line
            close(file)
            return group
        }
        $1 == "queue" { queues[$2] = $3; next }
        $1 == "client" { is_client["socket:[" $2 "]"] = 1; next }
        $1 == "tcp" || $1 == "udp" {
            socket = "socket:[" $4 "]"; ports[socket] = $1 "\t" $3; bound[socket] = $1 "\t" $2 "\t" $3
            if (($4 in queues) && ($5 "") >= (queues[$4] "")) backlog[socket] = "\tbacklog"
            next
        }
        /^\/proc\// { split($0, path, "/"); pid = path[3]; next }
        $NF ~ devices && $(NF - 2) > 2 { device[pid] = "\tdevice" }
        $NF in is_client { clients[pid] = 1 }
        ($NF in ports) && (!($NF in holders) || pid == 1) { holders[$NF] = pid }
        ($NF in ports) && !($NF in servers) && (pid != 1 || init != "systemd") { servers[$NF] = pid }
        END {
            for (socket in ports) {
                pid = holders[socket]
                print "@port\t" ports[socket] "\t" (pid > 1 ? read_name(pid) : "") "\t" read_group(pid) "\t" pid
                pid = servers[socket]
                print "@socket\t" bound[socket] "\t" (pid != "" ? read_name(pid) : "") backlog[socket] device[pid]
            }
            for (pid in clients) {
                print "@client-process\t" read_name(pid)
                group = read_group(pid)
                if (match(group, /[^\/]*[.]service/) && group !~ /user[.]slice/) print "@client\t" substr(group, RSTART, RLENGTH)
            }
        }' | sort -u
}

# Reads the configuration through the root directory of each web server, so that one in a container is found too.
observe_web_servers() {
    grep -HxE 'nginx|openresty|angie|apache2|httpd|caddy|lighttpd|haproxy|traefik' /proc/[0-9]*/comm | while IFS=: read -r file program; do
        printf '%s %s %s\n' "$program" "$(readlink "${file%comm}ns/mnt")" "${file%comm}root"
    done | awk '!seen[$1, $2]++ && ++count <= 8 { print $1, $NF }' | while read -r program root; do
        case $program in
            nginx | openresty | angie) read_settings "$root/etc/$program" "$root/data/nginx" "$root/config/nginx" ;;
            apache2) read_settings "$root/etc/apache2" ;;
            httpd) read_settings "$root/etc/apache2" "$root/etc/httpd/conf" "$root/etc/httpd/conf.d" "$root/usr/local/apache2/conf" ;;
            caddy) read_settings "$root/etc/caddy" | sed 's/^[^ \t(].*{[ \t]*$/caddy-sites &/' ;;
            *) read_settings "$root/etc/$program" "$root/usr/local/etc/$program" ;;
        esac
    done | print_site_names
}

print_site_names() {
    awk -v lists_names="$is_first" '
        function report(name) {
            sub(/^https?:\/\//, "", name); sub(/:[0-9]+$/, "", name); sub(/^[.]/, "", name)
            if (lists_names && name ~ /^[A-Za-z0-9][A-Za-z0-9.-]*$/ && !seen[name]++ && ++count <= 200) print "@site-name\t" name
        }
        function note_backend(text) {
            if (text == "" || text ~ /localhost|127[.]0|unix[:\/]|::1|(^|[ \t]):[0-9]/) return
            sub(/.*:\/\//, "", text); sub(/[\/: \t].*/, "", text); backends[text] = 1
        }
        function report_words(text,  words, many, i) { many = split(text, words, /[ \t,]+/); for (i = 1; i <= many; i++) report(words[i]) }
        {
            rest = $0
            while (match(rest, /Host\(`[^`]*/)) { report(substr(rest, RSTART + 6, RLENGTH - 6)); rest = substr(rest, RSTART + RLENGTH) }
            gsub(/["\047]/, "")
            if (match($0, /HTTP\[host\][ \t]*==[ \t]*[^ \t{]+/)) {
                name = substr($0, RSTART, RLENGTH); sub(/.*[= \t]/, "", name); report(name)
            }
            many = split($0, statements, /[;{}]/)
            for (at = 1; at <= many; at++) {
                text = statements[at]; sub(/^[ \t]+/, "", text)
                if (sub(/^(server_name|[Ss]erver(Name|Alias|name|alias)|caddy-sites)[ \t]/, "", text)) report_words(text)
                else if (sub(/.*(hdr(_dom)?\([Hh]ost\)|ssl_fc_sni|req[._]ssl_sni)( +-[im]( +(str|dom))?)* /, "", text)) report_words(text)
                else if (sub(/^upstream[ \t]+/, "", text)) { sub(/[ \t].*/, "", text); is_upstream[text] = 1 }
                else if (sub(/^(proxy_pass|ProxyPass|reverse_proxy|server|- url:|url *=)[ \t]+/, "", text)) note_backend(text)
            }
        }
        END { if (count > 200) print "@unlisted-sites\t" (count - 200) }
        END { for (name in backends) if (!(name in is_upstream)) { print "@remote-backend"; break } }'
}

# Of the processes of one name, the 50 newest are listed.
observe_processes() {
    cat /proc/[0-9]*/stat | awk '
        { name = rest = $0; sub(/.*\) /, "", rest); split(rest, words, " ") }
        words[1] != "Z" && sub(/^[0-9]+ \(/, "", name) && sub(/\) [^)]*$/, "", name) {
            printf "%s\t%s\t%s\t%.0f\t%s\n", words[20], $1, name, words[12] + words[13], words[1]
        }' | sort -nr | awk -F '\t' -v OFS='\t' '
        NR == 1 { print "@clock", $1 }
        ++count[$3] <= 50 { print "@process", $3, $2, $1 }
        $4 >= 20 && ++workers <= 1000 { print "@work", $1, $2, $4, $5, $3 }'
}

# Prints a process, the path as that process sees it, and the program for each SQLite database that is open for writing. Temporary files
# and caches are left out.
list_open_databases() {
    timeout 10 ls -l /dev/null /proc/[0-9]*/fd | awk '
        /^\/proc\// { split($0, parts, "/"); pid = parts[3]; group = ""; next }
        !/^lrw/ || !sub(/^[^>]*> \//, "/") || /\t/ || !(sub(/-wal$/, "") || /[.](db3?|s3db|sqlite3?)$/) { next }
        /^\/(dev|run|tmp|var\/tmp|var\/cache)\/|\/[.]cache\/|[Cc]ache[^\/]*$/ { next }
        group == "" { file = "/proc/" pid "/cgroup"; while ((getline line <file) > 0) group = group line; close(file) }
        !seen[group, $0]++ && ++count <= 100 { print pid "\t" $0 }' | while IFS='	' read -r pid path; do
        if is_sqlite "/proc/$pid/root$path"; then
            printf '%s\t%s\t%s\n' "$pid" "$path" "$(cat "/proc/$pid/comm")"
        fi
    done
}

is_sqlite() { [ "$(read_within 2 head -c 15 "$1" | tr -d '\0')" = 'SQLite format 3' ]; }

# read_within SECONDS COMMAND...: reports a timeout on descriptor 4 if that is wanted, because a slow file is not a missing one.
read_within() {
    timeout -s KILL "$@" && return 0
    case $? in 124 | 137) [ -z "${reports_timeouts:-}" ] || printf '@timeout\t%s\n' "$2" >&4 ;; esac
    return 1
}

# list_removed_units UNIT...: prints those that no longer exist. Removing a package may leave its unit masked.
list_removed_units() {
    exec </dev/null 2>/dev/null
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    tries=0 # systemd needs a moment after the boot until it answers
    while [ -z "$(read_load_state basic.target)" ] && [ $((tries += 1)) -lt 60 ]; do sleep 1; done
    for unit; do
        file=$(printf %s "$unit" | sed 's/@.*[.]/@./')
        case $(read_load_state "$unit") in
            not-found) printf '%s\n' "$unit" ;;
            masked) [ -e "/lib/systemd/system/$file" ] || [ -e "/usr/lib/systemd/system/$file" ] || printf '%s\n' "$unit" ;;
        esac
    done
}

read_load_state() { timeout 10 systemctl show -p LoadState --value -- "$1"; }
