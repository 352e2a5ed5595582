#!/usr/bin/env bash
# Makes an unprivileged container with the NannyOrleans server in it, on the Proxmox VE host that runs this, and connects the cluster.
# With a package file it only makes the server: create.sh is a link to this file, since each of the two is copied to a host alone.
# Only the last line acts: a script cut off in transit does nothing.
set -euo pipefail

# A release fills this in.
repository=''

tag=nannyorleans-setup
kept_copy=${NANNY_SETUP_COPY:-/var/lib/nannyorleans-setup}

usage() {
    [[ $program == create.sh ]] || cat <<'END'
Usage, as root on a Proxmox VE node: bash setup.sh --key FINGERPRINT [OPTION...]

Creates a container for the server, turns on snapshots before updates, and connects all nodes of this cluster over HTTPS.
Run it again after a failure, or on a new node of the cluster: it only does what is missing.

  --key FINGERPRINT  refuse the repository unless its release key has this fingerprint
  --repository URL   the apt repository, which the server keeps using for upgrades (a release's script knows its own)
  --copy-from URL    install or upgrade from a temporary repository, such as that of ./nanny serve. This node keeps a copy,
                     which needs neither a URL nor --key: bash /var/lib/nannyorleans-setup/setup.sh [OPTION...]
  --watch-only       the agents report available updates, but refuse to change anything
  --update-commands  the agents allow helper scripts and other update commands in guests
  --restore BACKUP   rebuild a lost server from this backup directory, at its old address unless --ip names another
  --new-server       replace a lost server without a backup; the agents keep their snapshots and their memory of rollbacks
END
    [[ $program != create.sh ]] || echo 'Usage, as root on a Proxmox VE node: create.sh [OPTION...] nannyorleans_VERSION_ARCH.deb'
    cat <<END

  --id N             the container's ID (the next free one)
  --hostname NAME    (nannyorleans)
  --cores N          (1)
  --memory MIB       (1024)
  --disk GIB         (8: with backups, enough for about 15 nodes and 150 guests)
  --storage NAME     for the disk (a local storage with snapshots, if one has room)
  --bridge NAME      (vmbr0)
  --vlan TAG         the VLAN on that bridge, 1 to 4094; the nodes must be able to reach it (none)
  --ip ADDRESS       dhcp, or such as 192.0.2.10/24,gw=192.0.2.1 (dhcp)
  --dns ADDRESS      the DNS server, or several with commas (those of this node)
  --template VOLUME  a Debian 12 or 13 template (the newest Debian $(debian_release) is downloaded)
  --yes              ask nothing; without a terminal nothing is asked either

Exit codes: 0 done, 1 failed, 2 wrong usage.
END
}

say() { printf '== %s\n' "$1"; }
fail() { printf '%s: %s\n' "$program" "$1" >&2; exit "${2:-1}"; }

read_options() {
    while [[ $# -gt 0 ]]; do
        case $1 in
            --id | --hostname | --cores | --memory | --disk | --storage | --bridge | --vlan | --ip | --dns | --template | \
                --key | --repository | --copy-from | --restore)
                [[ $# -gt 1 ]] || fail "$1 needs a value. See --help" 2
                set[${1#--}]=$2
                shift
                ;;
            --watch-only | --update-commands) for_hosts+=("$1") ;;
            --new-server) set[new-server]=yes ;;
            --yes | -y) yes=yes ;;
            --help | -h) usage; exit ;;
            -*) fail "Unknown option: $1. See --help" 2 ;;
            *) package=$1 program=create.sh ;;
        esac
        shift
    done
}

# choose NAME USUAL PATTERN WHAT: as given, asked, or usual. Only the names in $questions are asked.
choose() {
    local answer=${set[$1]:-}
    if [[ -z $answer && -z $yes && " $questions " == *" $1 "* ]]; then read -rp "$1, $4 [$2]: " answer </dev/tty; fi
    set[$1]=${answer:-$2}
    [[ ${set[$1]} =~ ^($3)$ ]] || fail "--$1 must be $4, not '${set[$1]}'. Nothing was created." 2
}

storages() { pvesm status --content "$1" | awk '$3 == "active" { print $1 }' | paste -sd '|'; }

# Prefers a storage with room for the disk, then one with snapshots, then a local one.
suggest_storage() {
    pvesm status --content rootdir | awk -v needed="${set[disk]}" '
        $3 == "active" {
            score = 1
            if ($6 >= needed * 1024 * 1024) score += 4
            if ($2 ~ /^(zfspool|lvmthin|btrfs|rbd)$/) score += 2
            if ($2 ~ /^(zfspool|lvmthin|btrfs|dir|lvm)$/) score += 1
            if (score > best) { best = score; name = $1 }
        }
        END { print name }'
}

choose_container() {
    local number='[1-9][0-9]*' name='[A-Za-z0-9][A-Za-z0-9._-]*' disks
    local server='([0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:]+)'
    disks=$(storages rootdir)
    [[ -n $disks ]] || fail "No active storage allows containers. See: pvesm status"
    choose id "$(pvesh get /cluster/nextid)" '[1-9][0-9]{2,8}' 'a free number from 100'
    choose hostname nannyorleans "$name" 'a host name'
    choose cores 1 "$number" 'a number'
    choose memory 1024 "$number" 'a number of MiB'
    [[ ${set[memory]} -ge 256 ]] || fail "--memory must be 256 MiB or more. Nothing was created." 2
    choose disk 8 "$number" 'a number of GiB'
    choose storage "$(suggest_storage)" "$disks" "one of ${disks//|/, }"
    choose bridge vmbr0 "$name" "a bridge's name"
    choose ip "${old_network:-dhcp}" 'dhcp|[0-9.]+/[0-9]+(,gw=[0-9.]+)?' 'dhcp or ADDRESS/BITS,gw=GATEWAY'
    choose vlan '' '([1-9][0-9]{0,3})?' 'a number from 1 to 4094'
    [[ ${set[vlan]:-1} -le 4094 ]] || fail "--vlan must be a number from 1 to 4094. Nothing was created." 2
    choose dns '' "($server(,$server)*)?" 'IP addresses with commas between them'
    id=${set[id]}
}

# An older pve-container refuses to start Debian 13.1 and later.
debian_release() {
    local version
    version=$(dpkg-query --show --showformat '${Version}' pve-container 2>/dev/null) || version=0
    if [[ $program != create.sh ]] && dpkg --compare-versions "$version" ge 6.0.10; then echo 13; else echo 12; fi
}

# make_container [OPTION...]: with further options of pct create.
make_container() {
    local template place architecture
    if [[ -z ${set[template]:-} ]]; then
        say "Downloading Debian's template"
        pveam update
        architecture=$(dpkg --print-architecture)
        template=$(pveam available --section system |
            awk -v name="^debian-$(debian_release)-standard_.*_$architecture" '$2 ~ name { print $2 }' | sort -V | tail -n 1)
        place=$(storages vztmpl)
        [[ -n $template && -n $place ]] ||
            fail "There is no Debian template for $architecture, or no storage for one. Choose one with --template."
        pveam download "${place%%|*}" "$template"
        set[template]=${place%%|*}:vztmpl/$template
    fi

    say "Creating container $id"
    [[ -z ${set[dns]} ]] || set -- --nameserver "${set[dns]//,/ }" "$@"
    # nesting: systemd confines the server by namespaces of its own.
    pct create "$id" "${set[template]}" --hostname "${set[hostname]}" --unprivileged 1 --features nesting=1 --onboot 1 --timezone host \
        --cores "${set[cores]}" --memory "${set[memory]}" --rootfs "${set[storage]}:${set[disk]}" \
        --net0 "name=eth0,bridge=${set[bridge]},ip=${set[ip]}${set[vlan]:+,tag=${set[vlan]}}" "$@"
}

# its_pct ARGUMENT...: pct of the host that has the container. Another host is reached over the cluster's own ssh.
its_pct() {
    if [[ -z $other_node ]]; then
        pct "$@"
        return
    fi
    ssh -o BatchMode=yes -o ConnectTimeout=10 -o "HostKeyAlias=$other_node" \
        -o "UserKnownHostsFile=/etc/pve/nodes/$other_node/ssh_known_hosts" "root@$other_ip" pct "${@@Q}"
}

# inside SCRIPT [ARGUMENT...]: runs it in the container.
inside() { its_pct exec "$id" -- env LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive sh -ec "$1" sh "${@:2}"; }

wait_for_address() {
    say "Waiting for its network"
    for _ in {1..60}; do
        address=$(its_pct exec "$id" -- hostname -I | awk '$1 ~ /^[0-9.]+$/ { print $1 }') || true
        [[ -z $address ]] || return 0
        sleep 1
    done
    fail "Container $id got no address. Set one in its Network tab in Proxmox VE, or remove it and use --ip."
}

# pct create disables systemd-networkd, but the first boot enables the unit that waits for it, which then fails after two minutes.
mask_networkd_wait() {
    inside '
        timeout 30 sh -c "until [ -S /run/systemd/private ]; do sleep 1; done" # a static address is there before systemd is
        if systemctl --quiet is-enabled systemd-networkd.service 2>/dev/null; then exit 0; fi
        systemctl --quiet mask --now systemd-networkd-wait-online.service
        systemctl reset-failed systemd-networkd-wait-online.service 2>/dev/null || true' ||
        echo "Warning: systemd-networkd-wait-online could not be masked, so container $id may boot slowly."
}

create_from_package() {
    [[ $(dpkg-deb --field "$package" Package 2>/dev/null) == nannyorleans ]] || fail "Name the server's package file. See --help" 2
    [[ -z ${set[key]:-}${set[repository]:-}${set[copy-from]:-}${set[restore]:-}${set[new-server]:-}${for_hosts[*]} ]] ||
        fail "With a package file, no node is connected and no backup is restored. See --help" 2
    command -v pct >/dev/null || fail "Run this as root on a Proxmox VE node."
    questions='id hostname cores memory disk storage bridge ip'
    choose_container
    make_container
    trap 'echo "Container $id is unfinished. Inspect it with: pct enter $id. Remove it with: pct destroy $id --force" >&2' EXIT
    pct start "$id"
    wait_for_address
    mask_networkd_wait

    say "Installing the server"
    pct push "$id" "$package" /var/tmp/nannyorleans.deb
    inside 'apt-get -qq update; apt-get -qq -y install /var/tmp/nannyorleans.deb; rm /var/tmp/nannyorleans.deb'
    trap - EXIT
    cat <<END

The server is at https://$address:8443; the first password is above. Keep this address fixed: agents connect to it.

Warning: a rolling update that restarts this node takes the server down with it. This node goes last, and the update goes on
when the container is back. Leave "Start at boot" on for container $id.
END
}

# rows PATH [OPTION...]: a list of Proxmox VE's API, with each object on a line.
rows() { pvesh get "$@" --output-format json | tr '}' '\n'; }
field() { sed -nE "s/.*\"$1\":\"?([^\",]*).*/\1/p"; }

# Sets id to the container that an earlier run has made. pct create writes the tag with the container's first settings.
find_container() {
    local guests own node
    guests=$(rows /cluster/resources --type vm)
    own=$(grep '"type":"lxc"' <<<"$guests" | grep -E "\"tags\":\"([^\"]*;)?${tag}[;\"]") || return 0
    if [[ -n ${set[id]:-} ]]; then
        own=$(grep -F "\"id\":\"lxc/${set[id]}\"" <<<"$own") ||
            fail "This cluster has a server already: the container with the tag $tag. Leave out --id." 2
    fi
    id=$(field vmid <<<"$own" | paste -sd ' ')
    [[ $id != *' '* ]] || fail "Several containers have the tag $tag: $id. Name the server with --id." 2
    node=$(field node <<<"$own")
    say "Container $id on $node is from an earlier run. Its settings stay as they are"
    own=$(rows /cluster/status | grep -F "\"id\":\"node/$node\"")
    [[ $(field local <<<"$own") == 1 ]] || other_node=$node other_ip=$(field ip <<<"$own")
}

# Sets repository and key, and copy if the packages reach the container through this host.
choose_repository() {
    local option=repository script=${BASH_SOURCE[0]:-}
    [[ -z ${set[repository]:-} || -z ${set[copy-from]:-} ]] || fail "Use either --repository or --copy-from." 2
    [[ -z ${set[copy-from]:-} ]] || option=copy-from copy=yes
    key=$(tr -d ' :' <<<"${set[key]:-}" | tr A-F a-f)
    repository=${set[$option]:-$repository}
    repository=${repository%/}
    if [[ -z $repository && $script == *.sh && -f $(dirname "$script")/key.gpg ]]; then
        # The key beside this script is as trustworthy as the script itself.
        repository=$(realpath "$(dirname "$script")") copy=yes
        : "${key:=$(sha256sum <"$repository/key.gpg" | cut -c 1-64)}"
    elif [[ ! $repository =~ ^https?://[][A-Za-z0-9._~%+:/-]+$ ]]; then
        fail "--$option must be the address of the apt repository. In a clone, ./nanny serve prints the complete command." 2
    fi
    [[ $key =~ ^[0-9a-f]{64}$ ]] || fail "--key must be the fingerprint of the release key, which has 64 digits. See --help" 2
}

# fetch FILE: from the repository into $work/repository.
fetch() {
    if [[ $repository == /* ]]; then
        cp "$repository/$1" "$work/repository/$1"
    else
        curl -fsSL --connect-timeout 60 --speed-time 60 -o "$work/repository/$1" "$repository/$1"
    fi || fail "$repository/$1 could not be fetched."
}

# fetch_package NAME: its newest version for this architecture, which is left in version. apt verifies the index's signature later.
fetch_package() {
    local file='' sum row
    version=''
    while read -ra row; do
        if dpkg --compare-versions "${row[0]}" gt "$version"; then version=${row[0]} file=${row[1]} sum=${row[2]}; fi
    done < <(awk -v name="$1" -v architecture="$(dpkg --print-architecture)" '
        { field[$1] = $2 }
        $1 == "SHA256:" && field["Package:"] == name && field["Architecture:"] == architecture {
            print field["Version:"], field["Filename:"], $2
        }' "$work/repository/Packages")
    [[ $file =~ ^[a-z0-9._~+-]+[.]deb$ ]] || fail "$repository has no $1 package for $(dpkg --print-architecture)."
    fetch "$file"
    [[ $(sha256sum <"$work/repository/$file") == "$sum "* ]] || fail "$repository/$file has the wrong checksum. Nothing was installed."
}

# Checks the release key and, for a copy, downloads everything that the container needs.
read_repository() {
    local found file
    [[ ! -d $work/repository ]] || return 0
    mkdir "$work/repository"
    fetch key.gpg
    found=$(sha256sum <"$work/repository/key.gpg" | cut -c 1-64)
    [[ $found == "$key" ]] || fail "The release key's fingerprint is $found, not $key. Nothing was installed."
    [[ -n $copy ]] || return 0
    say "Copying the packages from $repository"
    for file in setup.sh InRelease Packages; do fetch "$file"; done
    fetch_package nannyctl
    fetch_package nannyorleans
}

# With this copy, a lost server can be rebuilt after the repository is gone.
keep_copy() {
    sed -i "s|^repository='.*'\$|repository=''|" "$work/repository/setup.sh"
    rm -rf "$kept_copy.new"
    cp -r "$work/repository" "$kept_copy.new"
    rm -rf "$kept_copy"
    mv "$kept_copy.new" "$kept_copy"
    echo "The installer and its packages are saved in $kept_copy, so $repository is no longer needed."
}

server_of_this_host() { { nannyagent status 2>/dev/null || true; } | sed -n 's/^config: .*, api_url //p'; }

ip_in() { sed -nE 's|^https?://([0-9.]+)[:/].*|\1|p' <<<"$1"; }

# find_old_network URL: the lost server's address as --ip takes it, if that is on this host's own network and nothing else has it now.
find_old_network() {
    local old device bits gateway
    old=$(ip_in "$1")
    [[ -n $old && -z ${set[vlan]:-} ]] && ! ping -c 1 -W 2 "$old" >/dev/null 2>&1 || return 0
    device=$(ip -4 route get "$old" 2>/dev/null | sed -nE '/ via /d; s/.* dev ([^ ]+) .*/\1/p') || true
    [[ $device == "${set[bridge]:-vmbr0}" ]] || return 0
    bits=$(ip -4 route show match "$old" dev "$device" | sed -nE 's|^[0-9.]+/([0-9]+) .*|\1|p' | sort -n | tail -n 1)
    gateway=$(ip -4 route show default dev "$device" | sed -nE 's/.*via ([0-9.]+).*/\1/p' | head -n 1)
    [[ -z $bits ]] || old_network=$old/$bits${gateway:+,gw=$gateway}
}

check_backup() {
    local backup=${set[restore]}
    [[ -z ${set[new-server]:-} ]] || fail "Use either --restore or --new-server." 2
    [[ -f $backup/backup.json ]] || fail "--restore must name one backup: a directory with the file backup.json. Nothing was created." 2
    [[ -f $backup/grains.db ]] || fail "$backup is not a backup of a server on SQLite. For PostgreSQL, see Large fleets in the manual." 2
}

plan_container() {
    local known answer
    known=$(server_of_this_host)
    if [[ -n $known ]]; then
        [[ -n ${set[restore]:-}${set[new-server]:-} ]] || fail "This node is connected to $known already.
If that server is lost, add --restore with its backup, or --new-server if you have none."
        # Two servers with the same data would both send work.
        if [[ -n ${set[restore]:-} ]] && curl -fsk --max-time 10 --noproxy '*' -o /dev/null "${known%%,*}healthz"; then
            fail "The server at $known still answers. Stop it first. Nothing was created."
        fi
        find_old_network "$known"
    fi
    read_repository
    questions=ip
    [[ $(storages rootdir) != *'|'* ]] || questions='storage ip'
    [[ -n $yes || -n ${set[ip]:-} ]] || echo "The nodes connect to the server's address, so it must not change. A static address is best."
    choose_container
    cat <<END
Container $id (${set[hostname]}) gets ${set[cores]} core(s), ${set[memory]} MiB of memory, ${set[disk]} GiB on ${set[storage]}, \
and the address ${set[ip]} on ${set[bridge]}${set[vlan]:+ in VLAN ${set[vlan]}}.${set[dns]:+ It uses ${set[dns]} for DNS.}
END
    if [[ -n ${set[restore]:-} ]]; then
        echo "It gets the data of ${set[restore]}. Updates and reboots then wait until you run: nannyctl schedule resume"
    else
        echo "Each node of this cluster gets an agent, which runs as root. No update is installed until you say so."
    fi
    [[ -z $yes ]] || return 0
    read -rp "Continue? [Y/n]: " answer </dev/tty
    [[ ${answer,,} =~ ^(y|yes|)$ ]] || fail "Nothing was created. --help lists what you can choose."
}

# Agents refuse upgrades that are signed with another key, and an older server can't restore a newer one's backups.
check_upgrade() {
    local keyring=/etc/apt/keyrings/nannyorleans.gpg trusted installed
    trusted=$(inside "[ ! -e $keyring ] || sha256sum <$keyring")
    installed=$(inside 'cat /usr/lib/nannyorleans/current/version 2>/dev/null || true')
    if [[ -n $installed && -n $trusted && $trusted != "$key "* ]]; then
        is_begun=''
        fail "The server was installed with another release key, so nothing was changed. Build with the original release.key.
If that is lost, see Install in the manual."
    fi
    if dpkg --compare-versions "$installed" gt "$version"; then
        is_begun=''
        fail "The server runs $installed, which is newer than $version, so nothing was changed."
    fi
}

# shellcheck disable=SC2016 # for the container's shell to expand
install_server() {
    local state source=$repository needed="Debian's servers" awaits_restore='' failure
    state=$(inside 'dpkg-query --show --showformat "\${db:Status-Status}" nannyorleans 2>/dev/null || true')
    [[ $state != installed || -n ${set[copy-from]:-} ]] || return 0
    read_repository
    if [[ -n $copy ]]; then
        check_upgrade
        source=file:/var/cache/nannyorleans-setup
        tar -C "$work/repository" -c . | inside 'mkdir -p "$1"; tar -C "$1" -x --no-same-owner; chmod -R a+rX "$1"' "${source#file:}"
    else
        needed+=" and $repository"
    fi
    failure="apt could not install the server; see above. If a download has failed, check that the container can reach $needed."
    [[ $state != installed ]] || failure="The server could not be upgraded. Fix the cause that is shown above."
    [[ -z ${set[restore]:-} || $(marks) == *setup-restored* ]] || awaits_restore=yes
    say "Installing the server from $repository"
    mask_networkd_wait
    # A copy is an apt source only during the installation, so later updates of the container don't depend on it.
    inside '
        umask 022
        list=/etc/apt/sources.list.d/nannyorleans.list
        apt_get() { apt-get -qq -y -o DPkg::Lock::Timeout=300 -o DPkg::Use-Pty=0 "$@"; }
        case $1 in file:*) trap "rm -rf $list ${1#file:}" EXIT ;; esac
        rm -f "$list"
        export NANNY_INSTALL_WITHOUT_START="$3"
        dpkg --configure --pending || true # a newer version may replace the one that fails
        if [ ! -e /usr/sbin/update-ca-certificates ]; then apt_get update; apt_get install ca-certificates; fi
        mkdir -p /etc/apt/keyrings
        echo "$2" | base64 -d >/etc/apt/keyrings/nannyorleans.gpg
        echo "deb [signed-by=/etc/apt/keyrings/nannyorleans.gpg] $1 ./" >"$list"
        apt_get update --error-on=any
        apt_get install nannyctl nannyorleans' "$source" "$(base64 -w 0 "$work/repository/key.gpg")" "$awaits_restore" || fail "$failure"
    [[ -z ${set[copy-from]:-} ]] || keep_copy
}

# ask_server PATH [OPTION...]: trusts only the authority that was read in the container.
ask_server() { curl -fsS --max-time 60 --noproxy '*' --cacert "$work/authority.pem" "${@:2}" "$url$1"; }

wait_for_server() {
    url=https://$address:8443
    say "Waiting for $url"
    SECONDS=0
    until inside 'nanny-api authority' >"$work/authority.pem" 2>"$work/why" && ask_server /healthz >/dev/null 2>"$work/why"; do
        [[ $SECONDS -lt 120 ]] || fail "$(<"$work/why")
This node can't reach $url. Check the firewall, and the server's log: pct exec $id -- journalctl -u nanny-api"
        sleep 2
    done
    authority=$(fingerprint_of "$work/authority.pem")
}

fingerprint_of() { openssl x509 -in "$1" -outform der | sha256sum | cut -c 1-64; }

# Fails when the first password is no longer valid. Neither the password nor the token is ever in a list of processes.
sign_in() {
    [[ -n $password ]] || return 1
    printf %s "$password" | ask_server /connect/token --data-urlencode password@- \
        --data 'grant_type=password&client_id=nanny-cli&scope=api&username=admin' 2>/dev/null |
        sed -nE 's/.*"access_token": *"([^"]*)".*/Authorization: Bearer \1/p' >"$work/token" && [[ -s $work/token ]]
}

read_password() {
    password=$(inside 'journalctl --quiet --unit nanny-api --output cat' |
        sed -n "s/^First administrator: .* password '\([^']*\)'.*/\1/p" | tail -n 1)
    sign_in || password=''
}

# Steps that must not be repeated leave a file beside the server's settings.
marks() { inside 'cd /etc/nannyorleans; echo setup-*'; }
mark() { inside ": >/etc/nannyorleans/setup-$1"; }
restored_mark() { echo "restored-$(sha256sum <"${set[restore]}/backup.json" | cut -c 1-16)"; }

# An existing server's data is never replaced: only a container that this script has made for the restore gets the backup.
begin_restore() {
    inside 'mkdir -p /etc/nannyorleans'
    local steps
    steps=$(marks)
    if [[ $steps == *setup-restored* && $steps != *"setup-$(restored_mark)"* ]]; then
        is_begun=''
        fail "Container $id already has the data of an earlier restore. Nothing was changed.
Copy this backup into it, and run there: nanny-api restore DIRECTORY --replace" 2
    fi
    [[ $steps != *setup-restoring* ]] || return 0
    if [[ $(inside 'ls /var/lib/nannyorleans 2>/dev/null || true') == *.pem* ]]; then
        is_begun=''
        fail "Container $id has a server already. Copy the backup into it, and run there: nanny-api restore DIRECTORY --replace" 2
    fi
    mark restoring
}

# shellcheck disable=SC2016 # for the container's shell to expand
restore_backup() {
    [[ $(marks) != *setup-restored* ]] || return 0
    say "Restoring ${set[restore]}"
    tar -C "${set[restore]}" -c . | inside '
        copy=/var/backups/nannyorleans/given-to-setup
        rm -rf "$copy"
        mkdir -m 700 "$copy"
        tar -C "$copy" -x --no-same-owner
        nanny-api restore "$copy" --replace </dev/null
        rm -r "$copy"' || fail "The backup could not be restored; see above.
If it is from a newer release, run that release's installer command with --copy-from and --restore."
    mark protected
    mark connected
    mark "$(restored_mark)"
}

# It is done once: a protection that a person has set, changed or removed since stays so.
turn_protection_on() {
    local state
    [[ $done_before != *setup-protected* ]] || return 0
    if [[ -z $password ]]; then
        echo "Snapshots before updates are left as they are. See Settings, Guest settings."
        return
    fi
    state=$(ask_server /api/protections --header "@$work/token")
    if [[ $state != *'"scope":"default"'* ]]; then
        say "Turning on snapshots before updates"
        ask_server /api/presets/recommended --header "@$work/token" --header 'Content-Type: application/json' \
            --data '{"schedules":false}' >/dev/null
    fi
    mark protected
}

# Passes on what install.sh prints, and approves the code of this host alone. The others prove that they are members of its cluster.
approve_this_host() {
    local line code='' is_own=yes is_invitation=''
    while IFS= read -r line; do
        case $line in
            '== Checking this host' | '== On '*) is_own='' ;;
            'Open this address in a browser'*) is_invitation=yes ;;
            '  code: '*) code=${line##* } ;;
        esac
        if [[ -z $is_invitation ]]; then
            printf '%s\n' "$line"
        elif [[ $line == 'Waiting until '* ]]; then
            is_invitation=''
            if [[ -n $is_own ]] && sign_in; then
                ask_server /device --header "@$work/token" --data decision=approve --data-urlencode "user_code=$code" >/dev/null && continue
            fi
            echo "If nothing happens within a minute, approve the code $code at $url/device"
        fi
    done
}

is_pinned() { [[ $(fingerprint_of /etc/nannyagent/authority.pem 2>/dev/null) == "$authority" ]]; }

# Once all hosts were connected, a run is only for its own host. What a person has allowed or removed on a host since stays so.
connect_hosts() {
    local known options=("${for_hosts[@]}")
    known=$(server_of_this_host)
    if [[ -n ${set[restore]:-} && $known == *"//$address:"* ]]; then
        echo "The agents reconnect by themselves within a few minutes."
        return
    fi
    if [[ -n $known && $known != *"$url"* ]]; then
        if [[ -n ${set[new-server]:-} ]]; then
            options+=(--move)
        elif [[ -z $(ip_in "$known") ]] || ! is_pinned; then
            if [[ -n ${set[copy-from]:-} && -z ${set[restore]:-} && $done_before == *setup-connected* ]]; then
                echo "The server runs $version. This node's agent was not changed, because it uses $known instead of $url."
                echo "To upgrade the agents, press Upgrade all under Settings, Agents."
                return
            fi
            echo "This node's agent uses $known, but the server is at $url. No node was changed."
            echo "If that is your own name for the server, point it at $address. To connect nodes, use the command under Settings, Agents."
            [[ -n ${set[restore]:-} ]] || exit 1
            return
        fi
        echo "The server has a new address. On one node of each other cluster, run the command under Settings, Agents with --all-nodes."
        done_before=''
    fi
    say "Connecting the nodes"
    if [[ $done_before != *setup-connected* ]]; then
        options+=(--all-nodes)
    elif [[ ${#options[@]} -gt 0 ]] && nannyagent status >/dev/null 2>&1; then
        echo "This node is already connected, and its agent keeps its settings. To change them, see: nannyagent set --help"
        options=()
    fi
    ask_server /install.sh --output "$work/install.sh"
    # A proxy is for the way to the repository. The agents would keep it for their way to the server.
    (
        unset {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY
        sh "$work/install.sh" --server "$url" --key "$key" --authority "$authority" "${options[@]}"
    ) | approve_this_host || fail "Not all nodes are connected; see above."
    mark connected
}

sum_up() {
    local network
    network=$(its_pct config "$id" | grep '^net0:') || true
    echo
    if [[ $network == *ip=dhcp* && $network =~ hwaddr=([0-9A-Fa-f:]+) ]]; then
        echo "The address is from DHCP, and the nodes lose the server if it changes."
        echo "Reserve $address for ${BASH_REMATCH[1]} in your router or DHCP server."
    fi
    cat <<END
Leave "Start at boot" on for container $id. A rolling update reboots its node last, and continues when the server is back.
Your browser will show a certificate warning, because the server uses a self-signed CA.

  Address:    $url
  Authority:  $authority (SHA-256)
  User name:  admin
  Password:   ${password:-"the one that you have set. For a new one: pct exec $id -- nanny-api reset-password admin"}
END
}

at_exit() {
    local code=$?
    [[ -z $authority ]] || sum_up
    [[ $code -eq 0 || -z $is_begun ]] || echo "The setup is not finished. Run the same command again to continue where it stopped." >&2
    rm -rf "$work"
}

set_up() {
    choose_repository
    command -v pct >/dev/null || fail "Run this as root on a Proxmox VE node."
    [[ -z ${set[restore]:-} ]] || check_backup
    work=$(mktemp -d)
    trap at_exit EXIT
    trap 'exit 1' INT TERM HUP

    find_container
    if [[ -z $id ]]; then
        plan_container
        make_container --tags "$tag" --description "The NannyOrleans server. Its setup.sh finds it by the tag $tag."
    fi
    is_begun=yes
    local state
    state=$(its_pct status "$id")
    [[ $state == *running* ]] || its_pct start "$id"
    wait_for_address
    [[ -z ${set[restore]:-} ]] || begin_restore
    install_server
    [[ -z ${set[restore]:-} ]] || restore_backup
    wait_for_server
    read_password
    done_before=$(marks)
    turn_protection_on
    connect_hosts
}

main() {
    declare -gA set=()
    program=setup.sh package='' yes='' for_hosts=() id='' other_node='' authority='' password='' is_begun='' old_network='' copy=''
    [[ $0 != *create.sh ]] || program=create.sh
    read_options "$@"
    if [[ $program == create.sh ]]; then
        [[ -t 0 ]] || yes=yes
        create_from_package
        return
    fi

    # Standard input may be this script, so questions go to the terminal.
    { : </dev/tty; } 2>/dev/null || yes=yes
    set_up </dev/null
}

{ main "$@"; }
