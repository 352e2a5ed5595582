# shellcheck shell=bash
# The demo: a lab, a server, agents, a patch, a campaign and an application's update. A part of ./nanny.

demo_projects=(src/{Agent/Agent,Api/Api,Ctl/Ctl,Lab/Lab}.csproj)

demo_command() {
    demo_mode=${1:-}
    [[ $# -le 1 && $demo_mode =~ ^(|--exit|--stop)$ ]] || { usage >&2; exit 2; }
    # Short, because LXC's socket names have to fit a path below it; not in the clone, because another user may own that.
    if [[ $EUID -eq 0 ]]; then demo=/var/lib/nanny-demo; else demo=${HOME:?}/.local/share/nanny-demo; fi
    demo=${NANNY_DEMO_DIR:-$demo}
    if lab_is_native; then lab=(artifacts/lab/nanny-lab); else lab=(src/Lab/bin/Release/net11.0/nanny-lab); fi
    agent=("$PWD/src/Agent/bin/Release/net11.0/nannyagent")
    ctl=(src/Ctl/bin/Release/net11.0/nannyctl)
    api=src/Api/bin/Release/net11.0/nanny-api
    if [[ -n ${NANNY_DEMO_PROGRAMS:-} ]]; then
        agent=("$NANNY_DEMO_PROGRAMS/agent/nannyagent")
        ctl=("$NANNY_DEMO_PROGRAMS/ctl/nannyctl")
        api=$NANNY_DEMO_PROGRAMS/api/nanny-api
    fi
    local began=$SECONDS

    need_sdk
    if [[ $demo_mode == --stop ]]; then
        demo_stop
        return
    fi
    # An earlier demo ends first: what is removed after an interruption is this one alone.
    if [[ -z ${NANNY_GUARDED:-} ]]; then
        demo_stop
        NANNY_GUARDED=yes exec .ci/guard.sh --keep "$demo" ./nanny demo "$@"
    fi
    demo_announce
    if [[ $EUID -eq 0 ]]; then need_packages lxc nftables mmdebstrap dpkg-dev gpg gpg-agent curl jq; fi
    local tool
    for tool in curl jq; do command -v "$tool" >/dev/null || stop "$tool is needed. On Debian: apt-get install $tool"; done
    trap end_compiler EXIT
    # These programs start often and do not run for long: compiling them a second time would not pay.
    export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
    demo_build
    trap demo_end EXIT

    say "The stand-in for Proxmox VE: three hosts, six containers with updates pending"
    "${lab[@]}" up --dir "$demo/lab" 2>&1
    # The lab's Backup Server never answers, which would raise an alert after five minutes.
    sed '/^pbs: /,/^$/d' "$demo/lab/hosts/pve1/etc/pve/storage.cfg" | "${lab[@]}" write storage.cfg --dir "$demo/lab" >/dev/null
    demo_server
    demo_agents
    say "Topology, as the server sees it"
    ask '/api/topology?format=text'
    demo_setup
    demo_patch
    demo_campaign
    demo_application
    demo_status

    if [[ $demo_mode == --exit ]]; then
        say "Everything happened as shown ($((SECONDS - began)) s). Stopping and removing it"
        return
    fi
    trap - EXIT
    cat <<END

${bold}Running. The server is at $url${plain}
  user name  admin
  password   $password

Ask it something:
  TOKEN=\$(curl -s $url/connect/token -d grant_type=password -d client_id=nanny-cli -d scope=api \\
      -d username=admin -d password=$password | jq -r .access_token)
  curl -s -H "Authorization: Bearer \$TOKEN" '$url/api/topology?format=text'
  curl -s -H "Authorization: Bearer \$TOKEN" $url/api/patches -d '{"agent_id": "lxc-101", "mode": "dry-run"}'
  NANNY_URL=$url NANNY_TOKEN=\$TOKEN ${ctl[*]} campaign --help

Logs are in $demo. Stop and remove it with: ./nanny demo --stop
END
}

# The end of `demo --exit`, however it comes, and of a demo that failed. What went wrong is in the logs, so they are kept then.
demo_end() {
    local code=$?
    if [[ $code -ne 0 ]]; then
        mkdir -p artifacts/demo
        cp "$demo"/*.log artifacts/demo/ 2>/dev/null || true
        echo "The logs are in artifacts/demo."
    fi
    demo_stop
    end_compiler
}

demo_announce() {
    local guests='real containers' time='about 5 minutes the first time, and about a minute when it is built'
    if [[ $EUID -ne 0 ]]; then guests='simulated containers (real ones need root)'; fi
    cat <<END
This demo builds NannyOrleans and starts a server on this machine.
Its cluster is a stand-in for Proxmox VE: three hosts, with $guests.
It updates one container, then the whole cluster host by host, then one application.
It takes $time.
END
}

demo_build() {
    say "Building"
    if [[ -z ${NANNY_DEMO_BUILT:-} ]]; then
        if [[ $EUID -eq 0 ]]; then make_bases lab host-9.2; fi
        build_projects "${demo_projects[@]}"
        end_compiler
        await_bases
    fi
    export DOTNET_TC_CallCounting=0
}

demo_server() {
    say "The server"
    mkdir -p "$demo/server"
    local port=8090
    while (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do port=$((port + 1)); done
    url=http://127.0.0.1:$port
    demo_start server env NANNY_urls="$url" NANNY_Silo__Port=0 NANNY_Silo__DataDirectory="$demo/server/data" "$api"
    wait_for 60 "the server to answer at $url (see $demo/server.log)" demo_answers
    password=$(sed -n "s/^First administrator: .*password '\([^']*\)'.*/\1/p" "$demo/server.log")
    token=$(curl -sf "$url/connect/token" -d grant_type=password -d client_id=nanny-cli -d scope=api \
        -d username=admin --data-urlencode "password=$password" | jq -er .access_token) || stop "The first administrator could not sign in."
    echo "$url answers, the first administrator has signed in"
}

demo_answers() {
    local pid start
    read -r pid start <"$demo/server.pid"
    if process_gone "$pid" "$start"; then stop "The server has ended: $(tail -n 5 "$demo/server.log")"; fi
    curl -sf -o /dev/null "$url/healthz"
}

demo_agents() {
    say "Three agents, registered by device flow"
    local host code pids=()
    for host in pve1 pve2 pve3; do
        mkdir -p "$demo/lab/hosts/$host/etc/nannyagent"
        cat >"$demo/lab/hosts/$host/etc/nannyagent/config.yml" <<END
api_url: $url
proxmox_mode: true
guest_discovery_interval: 300  # Discover guests every 5 minutes
metrics_interval: 30           # Report metrics every 30 seconds
update_commands: true          # Update commands may run in guests for which an administrator allows them
END
        on_host "$host" "${agent[@]}" --root "$demo/lab/hosts/$host" register --api-url "$url" >"$demo/register-$host.log" 2>&1 &
        pids+=($!)
    done
    for host in pve1 pve2 pve3; do
        wait_for 30 "$host to show its code (see $demo/register-$host.log)" grep -q '^  code:' "$demo/register-$host.log"
        code=$(sed -n 's/^  code: *//p' "$demo/register-$host.log")
        echo "$host shows the code $code; approving it"
        ask /device -o /dev/null -d user_code="$code" -d decision=approve
    done
    for host in "${pids[@]}"; do wait "$host" || stop "An agent could not register: $(cat "$demo"/register-*.log)"; done
    for host in pve1 pve2 pve3; do
        demo_start "agent-$host" on_host "$host" "${agent[@]}" --root "$demo/lab/hosts/$host" run
    done
    wait_for 60 "three hosts and eight guests with known systems (see $demo/agent-*.log)" demo_complete
}

demo_complete() {
    ask /api/agents | jq -e '[.[] | select(.proxmox_role == "host" and .status == "online")] | length == 3' >/dev/null &&
        ask /api/agents | jq -e '[.[] | select(.proxmox_type == "lxc" and .status == "running" and .os != null and .problem == null)] | length == 6' >/dev/null
}

demo_setup() {
    say "The recommended setup"
    # Three and a half days from now, so that no schedule starts while the demo runs its own updates.
    demo_ctl setup --time-zone UTC --when "$(LC_ALL=C date -u -d '+84 hours' '+%A %H:00')" --yes >"$demo/setup.log"
    echo "Schedules: $(ask /api/schedules | jq -er 'map(.name) | join(", ")')"
    echo "Protection: $(ask /api/protections/default | jq -ec '.spec | {method, revert}')"
    # Otherwise each node would wait two minutes for the second health check of the one before.
    demo_ctl protection set default --look-again 1 >/dev/null
}

demo_ctl() { NANNY_URL=$url NANNY_TOKEN=$token "${ctl[@]}" "$@"; }

demo_patch() {
    local excluded=lab-web planned before after reader=lxc-attach
    [[ -d $demo/lab/lxc/100 ]] || reader="pct exec, since the guests are simulated,"
    say "Dry run on lxc-100-web-server-01"
    before=$(versions)
    operation '{"agent_id": "lxc-100-web-server-01", "mode": "dry-run"}'
    jq '{operation_id, status, exit_code, packages_to_upgrade, total_count}' <<<"$result"
    planned=$(jq -r '.packages[] | "\(.name) \(.from) \(.to)"' <<<"$result" | sort)
    [[ $(awk '{print $1, $2}' <<<"$planned") == "$before" ]] || stop "The dry run did not see what is installed: $before"
    [[ $(versions) == "$before" ]] || stop "The dry run changed the container: $(versions)"

    say "Apply, with $excluded excluded"
    operation "{\"agent_id\": \"lxc-100-web-server-01\", \"mode\": \"apply\", \"exclusions\": [\"$excluded\"]}"
    jq '{operation_id, status, exit_code, packages_upgraded, packages_held}' <<<"$result"
    after=$(versions)

    say "Versions in the container, read by $reader beside the agent"
    paste -d ' ' <(echo "$before") <(awk '{print $2}' <<<"$after") | awk 'BEGIN { printf "%-10s %-10s %s\n", "PACKAGE", "BEFORE", "AFTER" } { printf "%-10s %-10s %s\n", $1, $2, $3 }'
    [[ $after == "$(awk -v excluded="$excluded" '{print $1, $1 == excluded ? $2 : $3}' <<<"$planned")" ]] ||
        stop "The container has other versions than were announced."
}

demo_campaign() {
    say "A rolling campaign over the three hosts: containers, host, drain, reboot, guests home; then the next"
    local cluster
    cluster=$(ask /api/clusters | jq -er '.[0].id')
    demo_ctl campaign start "$cluster" --mode apply --guests all --settle-seconds 1 ||
        stop "The campaign did not complete. What happened: $(ask "/api/clusters/$cluster/campaigns" | jq -c '.[0]')"
    say "The lab's referee, who counted the votes all the while and knows nothing of the campaign"
    "${lab[@]}" referee --dir "$demo/lab" || stop "The cluster lost quorum."
}

# A program that no package manager knows. It says which version is the newest, so nobody asks a forge.
demo_application() {
    say "An application in lxc-102-cache-server, updated by its own command after a snapshot"
    if [[ ! -d $demo/lab/lxc/102 ]]; then
        echo "Left out: it needs a real container."
        return
    fi
    local inside=(lxc-attach -P "$demo/lab/lxc" -n 102 --) guest=lxc-102-cache-server before after
    "${lab[@]}" conf 102 rootfs local-lvm:vm-102-disk-0,size=4G --dir "$demo/lab" >/dev/null # a storage that has snapshots
    "${inside[@]}" sh -c 'echo 1.4.0 >/etc/shop.version; cat >/usr/local/bin/shop; chmod 755 /usr/local/bin/shop' <<'END'
#!/bin/sh
if [ "$1" = upgrade ]; then echo 1.5.0 >/etc/shop.version; else echo "shop version $(cat /etc/shop.version) (latest: 1.5.0)"; fi
END
    ask "/api/guest-settings/$guest" -X PUT -o /dev/null -H 'Content-Type: application/json' -d '{"allow_commands": true,
        "applications": [{"name": "shop", "version_command": "shop --version", "update_command": "shop upgrade"}]}'
    before=$("${inside[@]}" cat /etc/shop.version)
    operation "{\"agent_id\": \"$guest\", \"mode\": \"dry-run\", \"source\": \"application\"}"
    jq -c '{packages_to_upgrade}' <<<"$result"
    operation "{\"agent_id\": \"$guest\", \"mode\": \"apply\", \"source\": \"application\", \"protection\": {\"settle_seconds\": 0}}"
    jq '{status, updated: [.packages[] | "\(.name) (\(.from) → \(.to))"], snapshot_made: (.evidence.snapshot != null)}' <<<"$result"
    after=$("${inside[@]}" cat /etc/shop.version)
    echo "Read by lxc-attach beside the agent: $before before, $after after"
    [[ $after == "$(jq -r '.packages[0].to' <<<"$result")" && $after != "$before" ]] || stop "The application was not updated."
}

demo_status() {
    say "What the first page says now"
    wait_for 120 "all machines to be checked" demo_checked
    demo_ctl status
}

demo_checked() { ask /api/summary | jq -e '.patches.unknown == 0 and .tally.applications.unknown == 0' >/dev/null; }

# The versions of the demo's packages in container 100, without the agent: lines of NAME VERSION.
versions() {
    # shellcheck disable=SC2016 # dpkg-query's own variables
    local show=(dpkg-query -W -f '${Package} ${Version}\n' 'lab-*')
    if [[ -d $demo/lab/lxc/100 ]]; then
        lxc-attach -P "$demo/lab/lxc" -n 100 -- "${show[@]}"
    else
        on_host pve1 pct exec 100 -- "${show[@]}"
    fi | sort
}

# operation JSON: starts a patch and waits for its end; the whole answer is in $result.
operation() {
    local id
    id=$(ask /api/patches -d "$1" | jq -er .operation_id)
    wait_for 120 "operation $id to end" demo_ended "$id"
    [[ $(jq -r .status <<<"$result") == succeeded ]] || stop "The operation did not succeed: $(jq -c '{status, failure, stderr}' <<<"$result")"
}

demo_ended() {
    result=$(ask "/api/patches/$1")
    [[ $(jq -r .status <<<"$result") != @(pending|running) ]]
}

# ask PATH [CURL OPTION...]: one request with the administrator's token; an error's text goes to standard error.
ask() {
    local path=$1
    shift
    curl -sS --fail-with-body -H "Authorization: Bearer $token" "$url$path" "$@"
}

# on_host HOST COMMAND...: runs a command with the lab host's own commands first on the PATH.
on_host() {
    local PATH=$demo/lab/hosts/$1/usr/sbin:$demo/lab/hosts/$1/usr/bin:$PATH
    shift
    "$@"
}

# demo_start NAME COMMAND...: runs it in the background beyond this script's life and remembers which process it is.
demo_start() {
    local name=$1 pid
    shift
    (trap '' HUP; exec 0</dev/null >"$demo/$name.log" 2>&1; "$@") &
    pid=$!
    disown "$pid"
    echo "$pid $(start_of "$pid")" >"$demo/$name.pid"
}

# Ends what demo_start started, by pid and only if the pid is still that process, then removes the lab and the data.
demo_stop() {
    local file pid start
    [[ -d $demo ]] || { [[ $demo_mode != --stop ]] || echo "No demo is running."; return 0; }
    for file in "$demo"/*.pid; do
        [[ -e $file ]] || continue
        read -r pid start <"$file"
        if [[ $(start_of "$pid") == "$start" ]]; then
            pkill -TERM -P "$pid" || true
            kill -TERM "$pid" 2>/dev/null || true
            wait_for 20 "process $pid to end" process_gone "$pid" "$start"
        fi
    done
    # Nothing is deleted while a container may still have it mounted.
    if [[ -d $demo/lab ]]; then
        [[ -x ${lab[0]} ]] || quiet_build build src/Lab
        file=$("${lab[@]}" down --dir "$demo/lab" 2>&1) || stop "The lab could not be removed: $file"
    fi
    rm -rf "$demo"
    [[ $demo_mode != --stop ]] || echo "Stopped and removed."
}

# The start time of a process in clock ticks since boot; with the pid it names one process for ever. Empty when there is none.
start_of() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d ' ' -f 20 || true; }

process_gone() { [[ $(start_of "$1") != "$2" ]]; }

# wait_for SECONDS WHAT COMMAND...: asks until the command succeeds.
wait_for() {
    local end=$((SECONDS + $1)) what=$2
    shift 2
    until "$@"; do
        [[ $SECONDS -lt $end ]] || stop "Waited too long for $what."
        sleep 0.2
    done
}
