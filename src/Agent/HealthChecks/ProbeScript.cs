using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>The probes that run inside a guest.</summary>
internal static class ProbeScript
{
    /// <summary>The probe that a guest has when this product's server runs in it.</summary>
    public const string Server = ProbeResult.Server;

    /// <summary>The probe that no package is half installed.</summary>
    public const string Packages = "packages";

    /// <summary>The probe that a repository's name resolves.</summary>
    public const string Dns = "DNS";

    /// <summary>The probe that the guest has a default route.</summary>
    public const string Route = "default route";

    /// <summary>The probe that Docker's engine runs and answers.</summary>
    public const string Docker = "Docker engine";

    /// <summary>The probe that Podman lists its containers. It has no daemon, so the probe is there only while a container runs.</summary>
    public const string Podman = "Podman";

    /// <summary>The probes that a guest routes. Each is there only while its forwarding is on.</summary>
    public const string Forwarding = "IPv4 forwarding", Forwarding6 = "IPv6 forwarding";

    /// <summary>The script for a guest whose links are down. A question to its name server would only wait for the timeout.</summary>
    public const string WithoutNetwork = "has_no_network=1\n" + Text;

    // It prints a line for each probe: its name and, after a tab, its problem. A line that begins with @ has facts, which GuestLook reads.
    // Left out is what comes and goes by itself: units of one connection, of a login or of one command, and ports of the usual ephemeral
    // range, of DHCP clients and of forwarded displays. The arguments are the configured commands.
    // An engine is asked only while it runs: a question would start it. A container has the name of its service, which outlives it.
    // Of the processes of one name, the 50 newest are listed.
    // A socket's program is a holder other than systemd. The kernel lists the sockets that listen first.
    // When a start that asks for a password times out, its request is left behind or is removed. The time of either tells whose it was.
    // The boot makes the requests' directory, but not at the end of a long start.
    public const string Text = """
        exec </dev/null 2>/dev/null
        export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
        say() { printf '%s\t%.200s\n' "$1" "$(printf %s "$2" | tr '\n\t' '  ')"; }
        echo guest
        ! grep -qx -e nanny-api -e nanny-silo /proc/[0-9]*/comm || echo 'NannyOrleans server'
        [ ! -d /run/systemd/system ] || timeout 20 systemctl is-system-running --wait >/dev/null
        number=0
        for line; do
            if said=$(timeout -k 1 10 sh -c "$line" 2>&1); then echo "$number"; else say "$number" "exit code $? $said"; fi
            number=$((number + 1))
        done
        ! command -v dpkg >/dev/null || say packages "$(dpkg-query -W -f '${Package} ${Status}\n' |
            awk '$4 ~ /^half|^unpacked/ { print $1 " is " $4 }')"
        if awk '$2 $8 == "0000000000000000" || ($1 $2 ~ /^0+$/ && $NF != "lo")' /proc/net/*route | grep -q .; then
            from=own
            if ip -o address | grep -qw dynamic || grep -qx -e dhclient -e dhcpcd -e udhcpc /proc/[0-9]*/comm; then from=dhcp; fi
            printf '@route\t%s\n' "$from"
        fi
        ! grep -qx '[1-9]' /proc/sys/net/ipv4/ip_forward || echo 'IPv4 forwarding'
        ! grep -qx '[1-9]' /proc/sys/net/ipv6/conf/all/forwarding || echo 'IPv6 forwarding'
        name=$(grep -rhE '^[^#]*https?://' /etc/apt/sources.list* /etc/yum.repos.d /etc/zypp/repos.d /etc/pacman.d/mirrorlist \
            /etc/apk/repositories | sed -n 's|.*://\([^/@]*@\)\{0,1\}\([A-Za-z][A-Za-z0-9.-]*\).*|\2|p' | head -n 1)
        [ -z "$has_no_network" ] || name=
        [ -z "$name" ] || printf '@dns\t%s\t%s\t%s\n' "$(timeout 5 getent hosts "$name" >/dev/null || echo "$name is not resolved")" \
            "$(grep -hE '^(nameserver|hosts:)' /etc/resolv.conf /etc/nsswitch.conf | sort | md5sum | cut -c 1-8)" \
            "$(awk '$1 == "nameserver" { print $2; exit }' /etc/resolv.conf)"
        fields=Id,Type,ActiveState,SubState,Result,UnitFileState,TriggeredBy,ConditionResult,ConditionTimestampMonotonic
        fields=$fields,NRestarts,InvocationID,MainPID,RemainAfterExit,Accept,Transient,LoadState
        fields=$fields,InactiveExitTimestampMonotonic,InactiveEnterTimestampMonotonic
        age() { changed=$(stat -c %Y "$1") && echo $(($(date +%s) - changed)); }
        request_ages=
        for request in /run/systemd/ask-password/ask.*; do
            [ -f "$request" ] || continue
            request_ages="$request_ages $(age "$request")"
            sed -n 's|.*/\([^/]*[.]service\).*|@password\t\1|p' "/proc/$(sed -n 's/^PID=//p' "$request")/cgroup"
        done
        started='
            function started(pid,  file, line, words) {
                file = "/proc/" pid "/stat"
                if ((getline line <file) <= 0) return ""
                close(file); sub(/.*\) /, "", line); split(line, words, " ")
                return words[20]
            }'
        [ ! -d /run/systemd/system ] ||
        { systemctl show --all -p "$fields" '*.service' '*.socket' '*.timer' || echo Id=unread; } |
        awk -F = -v request_ages="$request_ages" -v removal_age="$(age /run/systemd/ask-password)" "$started"'
            function has_asked(  start_age, end_age, ages, i) {
                start_age = now / 100 - is["InactiveExitTimestampMonotonic"] / 1e6
                end_age = now / 100 - is["InactiveEnterTimestampMonotonic"] / 1e6
                if (start_age - end_age < 10) return 0
                for (i = split(request_ages, ages, " "); i > 0; i--) if (ages[i] < start_age + 2 && ages[i] > end_age) return 1
                return removal_age != "" && removal_age < end_age + 2 && removal_age > end_age - 2
            }
            function unit(  since, age, skipped) {
                if (is["Id"] == "unread") print "@unread"
                if (is["Accept"] == "yes") accepts[is["Id"]] = 1
                if (is["ActiveState"] == "failed" && has_asked()) print "@password\t" is["Id"]
                since = started(is["MainPID"] + 0)
                if (since != "") age = int((now - since) / 100)
                skipped = is["ConditionResult"] == "no" && is["ConditionTimestampMonotonic"] != "0"
                idle = is["ActiveState"] == "inactive" && is["UnitFileState"] !~ /^(enabled|generated)/
                if (is["Id"] ~ /[.]/ && is["Transient"] != "yes" && is["LoadState"] != "not-found" && !idle) {
                    lines[is["Id"]] = is["Type"] "\t" is["ActiveState"] "\t" is["SubState"] "\t" is["Result"] "\t" is["UnitFileState"] \
                        "\t" is["TriggeredBy"] "\t" skipped "\t" is["NRestarts"] "\t" substr(is["InvocationID"], 1, 8) \
                        "\t" is["MainPID"] "\t" age "\t" is["RemainAfterExit"]
                }
                split("", is)
            }
            NR == 1 { now = started("self") }
            NF { is[$1] = $2; next }
            { unit() }
            END {
                unit()
                for (id in lines) {
                    socket = id
                    if (sub(/@.*/, ".socket", socket) && (socket in accepts)) continue
                    if (id !~ /^(user|user-runtime-dir|[a-z-]*getty)[@.]/) print "@unit\t" id "\t" lines[id]
                }
            }'
        containers() {
            ids=$(timeout 15 "$1" ps -aq) || return
            [ -n "$ids" ] || return 0
            format='{{.Name}}|{{.State.Status}}|{{if .State.Health}}{{.State.Health.Status}}{{end}}|{{.State.ExitCode}}|{{.RestartCount}}'
            format="$format|{{.State.StartedAt}}|{{.State.Pid}}|{{.HostConfig.RestartPolicy.Name}}|{{.HostConfig.AutoRemove}}"
            for label in com.docker.compose.project com.docker.compose.service com.docker.compose.container-number \
                com.docker.compose.oneoff com.docker.swarm.service.name io.kubernetes.pod.name PODMAN_SYSTEMD_UNIT; do
                format="$format|{{printf \"%q\" (index .Config.Labels \"$label\")}}"
            done
            format="$format|{{json .NetworkSettings.Ports}}"
            found=$(timeout 15 "$1" container inspect -f "$format" $ids) || [ -n "$found" ] || return
            printf '%s\n' "$found" | awk -F '|' -v OFS='\t' "$started"'
                function listens(file, port,  line, words, found) {
                    while (!found && (getline line <file) > 0 && split(line, words, " ") && words[4] ~ /^(st|0A)$/) {
                        found = words[2] ~ sprintf(":%04X$", port)
                    }
                    close(file)
                    return found
                }
                function published(  file, program, parts, count, i, inner, address, is_open, listed) {
                    file = "/proc/" $7 "/comm"; getline program <file; close(file)
                    count = split($17, parts, /[{},]/)
                    for (i = 1; i <= count && listed < 64; i++) {
                        if (parts[i] ~ /^[0-9]+\//) split(parts[i], inner, /[:\/]/)
                        if (sub(/^HostIp:/, "", parts[i])) address = parts[i]
                        if (!sub(/^HostPort:/, "", parts[i]) || (inner[2] != "tcp" && parts[i] != "53")) continue
                        file = "/proc/" $7 "/net/tcp"
                        is_open = inner[2] != "tcp" || listens(file, inner[1]) || listens(file "6", inner[1])
                        print "@published", $1, inner[2], address, parts[i], inner[1], program, is_open
                        listed++
                    }
                }
                NR == 1 { now = started("self") }
                { gsub(/["\t]/, ""); sub(/^\//, "") }
                NF != 17 || $13 == "True" || $15 != "" || ($9 == "true" && $10 $16 == "") || ($14 != "" && $2 != "running") { next }
                $10 != "" { $1 = $10 "-" $11 "-" $12 }
                $14 != "" { $1 = $14 }
                $14 $16 != "" { $8 = "always" }
                $2 == "running" { published() }
                { since = started($7 + 0); gsub(/[^0-9]/, "", $6) }
                { print "@container", $1, $2, $3, $4, $5, $6, $7, (since == "" ? 0 : int((now - since) / 100)), $8, $16 }'
        }
        PATH=$PATH:/snap/bin
        engine=$(grep -lx dockerd /proc/[0-9]*/comm | cut -d / -f 3 | sort -n | head -n 1)
        if [ -n "$engine" ] && [ -S /var/run/docker.sock ] && command -v docker >/dev/null; then
            silence=
            DOCKER_HOST=unix:///var/run/docker.sock containers docker || silence='it does not answer'
            printf '@engine\t%s\t%s\n' "$silence" "$engine/$(cut -d ' ' -f 22 "/proc/$engine/stat")"
        fi
        if grep -qx conmon /proc/[0-9]*/comm && command -v podman >/dev/null; then
            if containers podman; then echo Podman; else say Podman 'it does not answer'; fi
        fi
        printf '@range\t%s\n' "$(cat /proc/sys/net/ipv4/ip_local_port_range)"
        {
            cat /proc/net/tcp /proc/net/tcp6 | awk '$4 == "0A" && sub(/:/, " ", $2) && $2 ~ / [0-7]/ { print "tcp", $2, $10 }'
            cat /proc/net/udp /proc/net/udp6 | awk '$4 == "07" && sub(/:/, " ", $2) && $2 ~ / 0[01]/ { print "udp", $2, $10 }'
            timeout 10 ls -l /dev/null /proc/[0-9]*/fd
        } | awk -v init="$(cat /proc/1/comm)" '
            $1 == "tcp" || $1 == "udp" { socket = "socket:[" $4 "]"; ports[socket] = $1 "\t" $3; bound[socket] = $1 "\t" $2 "\t" $3; next }
            /^\/proc\// { split($0, path, "/"); pid = path[3]; next }
            ($NF in ports) && (!($NF in holders) || pid == 1) { holders[$NF] = pid }
            ($NF in ports) && !($NF in servers) && (pid != 1 || init != "systemd") { servers[$NF] = pid }
            END {
                for (socket in ports) {
                    pid = holders[socket]; name = ""; group = ""
                    file = "/proc/" pid "/comm"; if (pid > 1) getline name <file; close(file)
                    file = "/proc/" pid "/cgroup"
                    while (pid > 1 && (getline line <file) > 0) if (line ~ /[.](service|scope)/) group = line
                    close(file)
                    print "@port\t" ports[socket] "\t" name "\t" group "\t" pid
                    name = ""; file = "/proc/" servers[socket] "/comm"; if (servers[socket] != "") getline name <file; close(file)
                    print "@socket\t" bound[socket] "\t" name
                }
            }' | sort -u
        cat /proc/[0-9]*/stat | awk '
            { name = rest = $0; sub(/.*\) /, "", rest); split(rest, words, " ") }
            words[1] != "Z" && sub(/^[0-9]+ \(/, "", name) && sub(/\) [^)]*$/, "", name) {
                printf "%s\t%s\t%s\t%.0f\t%s\n", words[20], $1, name, words[12] + words[13], words[1]
            }' | sort -nr | awk -F '\t' -v OFS='\t' '
            NR == 1 { print "@clock", $1 }
            ++count[$3] <= 50 { print "@process", $3, $2, $1 }
            $4 >= 20 && ++workers <= 1000 { print "@work", $1, $2, $4, $5, $3 }'
        echo end
        """;
}
