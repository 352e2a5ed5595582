# shellcheck shell=bash
# The steps that the demo shows. Each runs nannyctl, and then checks the result without NannyOrleans. A part of ./nanny.

shop_address=10.99.0.104

demo_story() {
    demo_discovery
    demo_container_update
    demo_bad_update
    demo_rolling_update
}

demo_discovery() {
    local found listed
    chapter "1. The cluster is discovered" "Each node has an agent. Nothing is installed in the containers."
    show check '*' 2>"$demo/step.log" || stop "The check has failed: $(<"$demo/step.log")"
    show clusters

    found=$(ask /api/agents | jq -r '.[] | select(.proxmox_type == "lxc") | "\(.proxmox_vmid) \(.name) \(.proxmox_node_name) \(.status)"')
    listed=$(list_containers)
    [[ $(sort <<<"$found") == "$listed" ]] || stop "The server's containers differ from those that pvesh lists: $found"
    confirm "pvesh lists the same $(wc -l <<<"$listed") containers, on the same nodes."
}

demo_container_update() {
    local offered before changes
    chapter "2. A container is updated" "It gets a snapshot first, and health checks before and after."
    offered=$(in_web_server apt-get -s dist-upgrade | awk '$1 == "Inst" { print $2, substr($4, 2) }' | sort)
    before=$(list_versions)
    show install web-server-01 --yes || stop "The update has failed."

    [[ $(list_versions) == "$offered" && $offered != "$before" ]] ||
        stop "The installed versions differ from those that apt offered: $offered"
    changes=$(join <(echo "$before") <(echo "$offered") | awk '{ printf "%s%s %s → %s", (NR > 1 ? ", " : ""), $1, $2, $3 }')
    confirm "dpkg in the container has $changes."
    has_logged_task pve1 vzsnapshot 100 || stop "The container got no snapshot."
    confirm "Proxmox's task log has the snapshot."
}

demo_bad_update() {
    local client acknowledged missing
    chapter "3. A bad update is rolled back" \
        "A client keeps sending orders to the shop. Version 2.0.0 will destroy its data and crash, so this update is meant to fail."
    if ! has_real_containers; then
        echo "This step needs a real container. To see it, run the demo as root."
        return
    fi
    : >"$demo/acknowledged"
    : >"$demo/unanswered"
    send_orders &
    client=$!
    wait_for 60 "the shop to take orders" has_acknowledged 10
    if show install shop --yes; then stop "The bad update was reported as a success."; fi
    wait_for 60 "the shop to take orders again" has_acknowledged $(($(wc -l <"$demo/acknowledged") + 10))
    touch "$demo/enough"
    wait "$client"

    has_logged_task pve3 vzrollback 104 || stop "The shop was not rolled back."
    [[ $(ask_shop / --include) == *'Server: shop/1.4.0'* ]] || stop "The shop doesn't run version 1.4.0."
    confirm "Proxmox's task log has the rollback, and the shop answers as version 1.4.0 again."
    acknowledged=$(wc -l <"$demo/acknowledged")
    missing=$(comm -23 <(sort "$demo/acknowledged") <(ask_shop / | sort) | wc -l)
    [[ $missing -eq 0 ]] || stop "The shop has lost $missing of $acknowledged acknowledged orders."
    confirm "The shop has all $acknowledged orders that it acknowledged. $(wc -l <"$demo/unanswered") attempts got no answer meanwhile."
}

demo_rolling_update() {
    local places old new host vmid votes
    chapter "4. Three nodes are updated without losing quorum" \
        "Each gets a new kernel, so its guests migrate before it reboots. The output is shortened."
    places=$(list_containers)
    old=$(read_kernel pve1)
    show rolling-update start lab --settle-seconds 1 --yes 2>&1 | tee "$demo/rolling-update.log" |
        grep --line-buffered -E '^$| nannyctl | Updating | Migrating | has rebooted| pass as before|^Rolling update ' ||
        stop "The rolling update did not complete: $(tail -n 5 "$demo/rolling-update.log")"

    new=$(read_kernel pve1)
    [[ $new != "$old" && $(read_kernel pve2) == "$new" && $(read_kernel pve3) == "$new" ]] || stop "Not all nodes run the new kernel."
    confirm "All nodes run kernel $new instead of $old."
    while read -r vmid _ host _; do
        has_logged_task "$host" vzmigrate "$vmid" || stop "Container $vmid has not migrated away from $host."
    done <<<"$places"
    [[ $(list_containers) == "$places" ]] || stop "Not all containers run on their own node again: $(list_containers)"
    confirm "Each container has migrated, and runs on its own node again."
    votes=$(lab_verb referee) || stop "The cluster lost quorum: $votes"
    confirm "Quorum held. The fewest votes online were $(sed -n 's/^minimum online votes: //p' <<<"$votes")."
}

# chapter TITLE INTRODUCTION
chapter() {
    echo
    say "$1"
    echo "$2"
}

# show ARGUMENT...: prints a command of nannyctl, and runs it.
show() {
    local words=("${@/\*/\'*\'}")
    printf '\n%s$ nannyctl %s%s\n' "$bold" "${words[*]}" "$plain"
    demo_ctl "$@"
}

confirm() { echo "${bold}Verified:${plain} $1"; }

# Lines of VMID NAME NODE STATUS.
list_containers() {
    on_host pve1 pvesh get /cluster/resources --type vm --output-format json |
        jq -r '.[] | "\(.vmid) \(.name) \(.node) \(.status)"' | sort
}

in_web_server() { on_host pve1 pct exec 100 -- "$@"; }

# shellcheck disable=SC2016 # dpkg-query's own variables
list_versions() { in_web_server dpkg-query -W -f '${Package} ${Version}\n' 'lab-*' | sort; }

read_kernel() { cat "$demo/lab/hosts/$1/proc/sys/kernel/osrelease"; }

# has_logged_task HOST TYPE VMID
has_logged_task() { grep -q ":$2:$3:.* OK$" "$demo/lab/hosts/$1/var/log/pve/tasks/index"; }

# ask_shop PATH [CURL OPTION...]: one request from the containers' network.
ask_shop() { nsenter --net="$bridge" curl -sf --noproxy '*' --max-time 60 "http://$shop_address$1" "${@:2}"; }

# The shop's client. It notes which of its orders were acknowledged.
send_orders() {
    local order=0 result
    until [[ -e $demo/enough ]]; do
        order=$((order + 1))
        if ask_shop "/$order" -X POST -o /dev/null --connect-timeout 1 --max-time 5; then result=acknowledged; else result=unanswered; fi
        echo "$order" >>"$demo/$result"
        sleep 0.05
    done
}

has_acknowledged() { [[ $(wc -l <"$demo/acknowledged") -ge $1 ]]; }
