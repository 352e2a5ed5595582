#!/bin/sh
# The administrator's cron job on the node: loop.sh guests REBOOTS | node NAME
# It prints only failures, and logs everything else to $LOG. needrestart restarts the guests' services.
unset TMPDIR # cron sets none, and pct exec would pass the benchmark's on to guests that don't have that directory
upgrade='export DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin
    apt-get -qq update --error-on=any && apt-get -qq -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold dist-upgrade'
pull='if [ -d /opt/shop ]; then docker compose --project-directory /opt/shop up --detach --pull always --quiet-pull --wait; fi'
check='until systemctl is-system-running --wait | grep -q "running\|degraded"; do sleep 1; done
    ! systemctl --state=failed,auto-restart --no-legend | grep .'

update_guest() { # ID REBOOTS
    echo "== $1"
    pct exec "$1" -- sh -c "$upgrade && $pull" || return
    if [ "$2" = true ] && pct exec "$1" -- test -e /run/reboot-required; then
        pct reboot "$1" || return
    fi
    pct exec "$1" -- timeout 180 sh -c "$check"
}

case $1 in
    guests)
        pct list | awk '$2 == "running" { print $1, $NF }' | while read -r id name; do
            update_guest "$id" "$2" >>"$LOG" 2>&1 </dev/null || echo "$name has failed: $(tail -n 1 "$LOG")"
        done
        ;;
    node)
        { env -i sh -c "$upgrade" && systemctl is-active pvestatd; } >>"$LOG" 2>&1 || echo "$2 has failed: $(tail -n 1 "$LOG")"
        ;;
esac
