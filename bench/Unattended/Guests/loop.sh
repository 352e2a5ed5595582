#!/bin/sh
# What cron runs on a host each Sunday: loop.sh HOST. It prints only what has failed. needrestart restarts the guests' services.
update='export DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin
    apt-get -qq update --error-on=any && apt-get -qq -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold dist-upgrade &&
    if [ -d /opt/shop ]; then cd /opt/shop && docker compose up --detach --pull always --quiet-pull; fi'

report() { printf '%s has failed:\n%s\n' "$1" "$(echo "$2" | tail -n 5)"; }

pct list | awk '$2 == "running" { print $1, $NF }' | while read -r id name; do
    output=$(pct exec "$id" -- sh -c "$update" 2>&1 </dev/null) || report "$name" "$output"
done

qm list | awk '$3 == "running" { print $1, $2 }' | while read -r id name; do
    output=$(qm guest exec "$id" --timeout 900 -- sh -c "$update" 2>&1 </dev/null)
    echo "$output" | grep -q '"exitcode" *: *0' || report "$name" "$output"
done

output=$(env -i sh -c "$update" 2>&1) || report "$1" "$output"
