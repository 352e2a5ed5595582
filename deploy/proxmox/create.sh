#!/usr/bin/env bash
# Makes an unprivileged container with the NannyOrleans server in it, on the Proxmox VE host that runs this.
set -euo pipefail

usage() {
    cat <<'END'
Usage, as root on a Proxmox VE host: create.sh [OPTION...] nannyorleans_VERSION_amd64.deb

  --id N             the container's number (the next free one)
  --hostname NAME    (nannyorleans)
  --cores N          (1)
  --memory MIB       (1024)
  --disk GIB         (8: with backups, enough for about 15 hosts and 150 guests)
  --storage NAME     for the disk (the first that takes containers)
  --bridge NAME      (vmbr0)
  --ip ADDRESS       dhcp, or such as 192.0.2.10/24,gw=192.0.2.1 (dhcp)
  --template VOLUME  a Debian 12 or 13 template (the newest Debian 12 is downloaded)
  --yes              ask nothing; without a terminal nothing is asked either
END
}

say() { printf '== %s\n' "$1"; }
fail() { printf 'create.sh: %s\n' "$1" >&2; exit "${2:-1}"; }

# choose NAME USUAL PATTERN WHAT: as given, asked, or usual.
choose() {
    local answer=${set[$1]:-}
    if [[ -z $answer && -z $yes && -t 0 ]]; then read -rp "$1, $4 [$2]: " answer; fi
    set[$1]=${answer:-$2}
    [[ ${set[$1]} =~ ^($3)$ ]] || fail "--$1 must be $4, not '${set[$1]}'. Nothing was made." 2
}

storages() { pvesm status --content "$1" | awk '$3 == "active" { print $1 }' | paste -sd '|'; }

declare -A set=()
package='' yes=''
while [[ $# -gt 0 ]]; do
    case $1 in
        --id | --hostname | --cores | --memory | --disk | --storage | --bridge | --ip | --template)
            [[ $# -gt 1 ]] || fail "$1 needs a value. See --help" 2
            set[${1#--}]=$2
            shift
            ;;
        --yes | -y) yes=yes ;;
        --help | -h) usage; exit ;;
        -*) fail "Unknown option: $1. See --help" 2 ;;
        *) package=$1 ;;
    esac
    shift
done
[[ $(dpkg-deb --field "$package" Package 2>/dev/null) == nannyorleans ]] || fail "Name the server's package file. See --help" 2
command -v pct >/dev/null || fail "Run this as root on a Proxmox VE host."

number='[1-9][0-9]*' name='[A-Za-z0-9][A-Za-z0-9._-]*' disks=$(storages rootdir)
[[ -n $disks ]] || fail "No active storage takes containers. See: pvesm status"
choose id "$(pvesh get /cluster/nextid)" '[1-9][0-9]{2,8}' 'a free number from 100'
choose hostname nannyorleans "$name" 'a host name'
choose cores 1 "$number" 'a number'
choose memory 1024 "$number" 'a number of MiB'
[[ ${set[memory]} -ge 256 ]] || fail "--memory must be 256 MiB or more. Nothing was made." 2
choose disk 8 "$number" 'a number of GiB'
choose storage "${disks%%|*}" "$disks" "one of ${disks//|/, }"
choose bridge vmbr0 "$name" "a bridge's name"
choose ip dhcp 'dhcp|[0-9.]+/[0-9]+(,gw=[0-9.]+)?' 'dhcp or ADDRESS/BITS,gw=GATEWAY'
id=${set[id]}

if [[ -z ${set[template]:-} ]]; then
    say "Downloading Debian's template"
    pveam update
    template=$(pveam available --section system | awk '$2 ~ /^debian-12-standard_.*_amd64/ { print $2 }' | sort -V | tail -n 1)
    place=$(storages vztmpl)
    [[ -n $template && -n $place ]] || fail "There is no Debian template, or no storage for one. Name yours with --template."
    pveam download "${place%%|*}" "$template"
    set[template]=${place%%|*}:vztmpl/$template
fi

say "Making container $id"
# nesting: systemd confines the server by namespaces of its own.
pct create "$id" "${set[template]}" --hostname "${set[hostname]}" --unprivileged 1 --features nesting=1 --onboot 1 --timezone host \
    --cores "${set[cores]}" --memory "${set[memory]}" --rootfs "${set[storage]}:${set[disk]}" \
    --net0 "name=eth0,bridge=${set[bridge]},ip=${set[ip]}"
trap 'echo "Container $id is unfinished. Look into it with: pct enter $id. Remove it with: pct destroy $id --force" >&2' EXIT
pct start "$id"

say "Waiting for its network"
for _ in {1..60}; do
    address=$(pct exec "$id" -- hostname -I | awk '$1 !~ /:/ { print $1 }') || true
    [[ -z $address ]] || break
    sleep 1
done
[[ -n $address ]] || fail "The container got no address on ${set[bridge]}. Give it one with --ip."

say "Installing the server"
pct push "$id" "$package" /var/tmp/nannyorleans.deb
pct exec "$id" -- env LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive sh -ec \
    'apt-get -qq update; apt-get -qq -y install /var/tmp/nannyorleans.deb; rm /var/tmp/nannyorleans.deb'
trap - EXIT
cat <<END

The server is at http://$address:8090; the first password is above. Keep this address fixed: agents connect to it.

Warning: a rolling update that restarts this node takes the server down with it. This node goes last, and the update goes on
when the container is back. Leave "Start at boot" on for container $id.
END
