# shellcheck shell=bash
# Starts and stops the demo's lab, server and agents. demo-story.sh has what happens there. A part of ./nanny.

demo_projects=(src/{Agent/Agent,Api/Api,Ctl/Ctl,Lab/Lab}.csproj)

demo_command() {
    demo_mode=${1:-}
    [[ $# -le 1 && $demo_mode =~ ^(|--exit|--stop)$ ]] || { usage >&2; exit 2; }
    # Short, because LXC's socket names have to fit a path below it; not in the clone, because another user may own that.
    if [[ $EUID -eq 0 ]]; then demo=/var/lib/nanny-demo; else demo=${HOME:?}/.local/share/nanny-demo; fi
    demo=${NANNY_DEMO_DIR:-$demo}
    if lab_is_native; then lab=(artifacts/lab/nanny-lab); else lab=(src/Lab/bin/Release/net11.0/nanny-lab); fi
    agent=("$PWD/src/Agent/bin/Release/net11.0/nannyagent")
    ctl=("$PWD/src/Ctl/bin/Release/net11.0/nannyctl")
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

    say "Starting a cluster, the server and three agents"
    demo_start_server
    demo_lab
    demo_sign_in
    demo_agents
    demo_story

    if [[ $demo_mode == --exit ]]; then
        echo
        say "Everything happened as shown ($((SECONDS - began)) s). Stopping and removing the demo"
        return
    fi
    trap - EXIT
    local ctl_folder=${ctl[0]%/*}
    chapter "The demo is still running" "The other containers have updates for you to install, and History shows what has happened."
    cat <<END

To use nannyctl yourself, run this and confirm its code in the browser:
  PATH=${ctl_folder@Q}:\$PATH
  nannyctl login --server $url
To remove the demo: ./nanny demo --stop

Sign in as admin, with the password $password
${bold}The dashboard is at $url${plain}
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
    local guests='real containers'
    if [[ $EUID -ne 0 ]]; then guests='simulated containers (real ones need root)'; fi
    cat <<END
This demo runs NannyOrleans on this machine, against a simulated Proxmox VE cluster with $guests.
It takes about 5 minutes the first time, and under 2 once it is built.
END
}

demo_build() {
    say "Building"
    if [[ -z ${NANNY_DEMO_BUILT:-} ]]; then
        if [[ $EUID -eq 0 ]]; then make_bases lab host-9.3 template; fi
        build_projects "${demo_projects[@]}"
        end_compiler
        await_bases
    fi
    export DOTNET_TC_CallCounting=0
}

demo_lab() {
    local vmid shop=''
    if has_real_containers; then shop='packages=ca-certificates,postgresql-client'; fi # the base system "template", which has systemd
    cat >"$demo/plan" <<END
host 1 pve1 10.99.0.11
host 2 pve2 10.99.0.12
host 3 pve3 10.99.0.13
guest 100 lxc pve1 on web-server-01
guest 101 lxc pve1 on db-server-01
guest 102 lxc pve2 on cache-server
guest 103 lxc pve2 on monitoring
guest 104 lxc pve3 on shop${shop:+ $shop}
END
    quietly lab_verb up --plan "$demo/plan"
    quietly lab_verb write storage.cfg <<END
dir: local
	path /var/lib/vz
	content iso,vztmpl,backup

zfspool: local-zfs
	pool rpool/data
	content images,rootdir
END
    for vmid in {100..104}; do quietly lab_verb conf "$vmid" rootfs "local-zfs:subvol-$vmid-disk-0,size=4G"; done
    has_real_containers || return 0

    # With the lab's own label, these updates would count as a vendor's applications.
    for vmid in {100..103}; do
        in_container "$vmid" sh -ec 'sed -i "s/^Label: .*/Label: Debian/" /srv/repo/Release; rm /var/lib/apt/lists/*Release'
    done
    quietly in_container 104 sh -c "$(<tools/demo/install-shop.sh)" sh "$(<tools/demo/shop.pl)"
    bridge=$(lab_verb serve nothing /nonexistent) # prints the network namespace of the shop's bridge
}

demo_start_server() {
    mkdir -p "$demo/server"
    local port=8090
    while (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do port=$((port + 1)); done
    url=http://127.0.0.1:$port
    demo_start server env NANNY_urls="$url" NANNY_Silo__Port=0 NANNY_Silo__DataDirectory="$demo/server/data" "$api"
}

demo_sign_in() {
    wait_for 60 "the server to answer at $url (see $demo/server.log)" demo_answers
    password=$(sed -n "s/^First administrator: .*password '\([^']*\)'.*/\1/p" "$demo/server.log")
    token=$(curl -sf "$url/connect/token" -d grant_type=password -d client_id=nanny-cli -d scope=api \
        -d username=admin --data-urlencode "password=$password" | jq -er .access_token) || stop "The first administrator could not sign in."
}

demo_answers() {
    local pid start
    read -r pid start <"$demo/server.pid"
    if process_gone "$pid" "$start"; then stop "The server has ended: $(tail -n 5 "$demo/server.log")"; fi
    curl -sf -o /dev/null "$url/healthz"
}

demo_agents() {
    local host code pids=()
    for host in pve1 pve2 pve3; do
        mkdir -p "$demo/lab/hosts/$host/etc/nannyagent"
        cat >"$demo/lab/hosts/$host/etc/nannyagent/config.yml" <<END
api_url: $url
proxmox_mode: true
END
        on_host "$host" "${agent[@]}" --root "$demo/lab/hosts/$host" register --api-url "$url" >"$demo/register-$host.log" 2>&1 &
        pids+=($!)
    done
    for host in pve1 pve2 pve3; do
        wait_for 30 "$host to show its code (see $demo/register-$host.log)" grep -q '^  code:' "$demo/register-$host.log"
        code=$(sed -n 's/^  code: *//p' "$demo/register-$host.log")
        ask /device -o /dev/null -d user_code="$code" -d decision=approve
    done
    demo_setup # while the agents wait for their next poll
    for host in "${pids[@]}"; do wait "$host" || stop "An agent could not register: $(cat "$demo"/register-*.log)"; done
    for host in pve1 pve2 pve3; do
        demo_start "agent-$host" on_host "$host" "${agent[@]}" --root "$demo/lab/hosts/$host" run
    done
    wait_for 60 "three nodes and five containers with known systems (see $demo/agent-*.log)" demo_complete
}

demo_complete() {
    ask /api/agents | jq -e '
        (map(select(.proxmox_role == "host" and .status == "online")) | length == 3)
        and (map(select(.proxmox_type == "lxc" and .status == "running" and .os != null and .problem == null)) | length == 5)' >/dev/null
}

demo_setup() {
    # Three and a half days from now, so that no weekly schedule starts while the demo runs its own updates.
    quietly demo_ctl setup --time-zone UTC --when "$(LC_ALL=C date -u -d '+84 hours' '+%A %H:00')" --yes
    quietly demo_ctl protection set default --look-again 0
    echo "The server has the recommended setup, except that it doesn't repeat health checks after two minutes."
    echo 'Lines that begin with "Verified" check each result independently of NannyOrleans.'
}

demo_ctl() { NANNY_URL=$url NANNY_TOKEN=$token "${ctl[@]}" "$@"; }

lab_verb() { "${lab[@]}" "$@" --dir "$demo/lab"; }

has_real_containers() { [[ $EUID -eq 0 ]] && command -v lxc-start >/dev/null; }

# in_container VMID COMMAND...: runs a command in a real container, without the agent. It lacks this machine's TMPDIR.
in_container() { lxc-attach --clear-env -P "$demo/lab/lxc" -n "$1" -- "${@:2}"; }

# quietly COMMAND...: only shows the output of a command if it fails, which ends the demo.
quietly() { "$@" >"$demo/step.log" 2>&1 || stop "$(<"$demo/step.log")"; }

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
