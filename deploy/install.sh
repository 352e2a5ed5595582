#!/bin/sh
# Installs the NannyOrleans agent on this host and registers it. Only the last line acts: a script cut off in transit does nothing.
set -eu

# A server fills these in.
server=''
version=''

usage() {
    cat <<'END'
Usage, as root: curl -fsSL SERVER/install.sh | sh -s -- [OPTION...]

  --key FINGERPRINT   refuse packages unless the release key has this fingerprint
  --all-nodes         then do the same on the cluster's other nodes, over the cluster's own ssh
  --watch-only        the agent reports and checks, and refuses all that changes a machine; --no-watch-only ends that
  --update-commands   allow helper scripts and update commands in guests; --no-update-commands ends that
  --server URL        the server as this host reaches it
  --move              switch from the server in the agent's settings to this one; not needed if both have the same authority
  --from DIRECTORY    take the packages from a copy of the repository, not from the server
  --authority FINGERPRINT
                      trust the server's own certificate authority if it has this fingerprint; only for this server
  --uninstall         remove the agent with its settings and its registration; its snapshots and backups are removed or named

http_proxy, https_proxy and no_proxy are used, and kept for the agent. apt's own proxy is not used for the server.
Running this again is harmless. It keeps what the host allows, unless an option changes that.
Exit codes: 0 done, 1 failed, 2 wrong usage.
END
}

say() { printf '== %s\n' "$1"; }
fail() { printf 'install.sh: %s\n' "$1" >&2; exit "${2:-1}"; }

read_options() {
    key='' from='' all_nodes='' uninstall='' watch_only='' update_commands='' switches='' move=''
    while [ $# -gt 0 ]; do
        case $1,$# in --key,1 | --authority,1 | --server,1 | --from,1) fail "$1 needs a value. See --help" 2 ;; esac
        case $1 in
            --key) key=$(printf %s "${2:-none}" | tr -d ' :' | tr A-F a-f); shift ;;
            --authority) authority=$(printf %s "${2:-none}" | tr -d ' :' | tr A-F a-f); shift ;;
            --server) server=${2%/}; shift ;;
            --from) from=$(realpath -e -- "$2") || fail "--from must be the directory that ./nanny package made." 2; shift ;;
            --all-nodes) all_nodes=yes ;;
            --watch-only) watch_only=true switches="$switches $1" ;;
            --no-watch-only) watch_only=false switches="$switches $1" ;;
            --update-commands) update_commands=true switches="$switches $1" ;;
            --no-update-commands) update_commands=false switches="$switches $1" ;;
            --move) move=--move switches="$switches $1" ;;
            --uninstall) uninstall=yes ;;
            --help | -h) usage; exit ;;
            *) fail "Unknown option: $1. See --help" 2 ;;
        esac
        shift
    done
}

# download PATH FILE [CURL_OPTION WGET_OPTION]
download() {
    if command -v curl >/dev/null; then
        curl -fsSL --max-time 60 -o "$2" ${3:+"$3"} "$server/$1"
    else
        wget -q -T 60 -t 1 -O "$2" ${4:+"$4"} "$server/$1"
    fi
}

# fetch PATH FILE
fetch() {
    cure="Is that the server's address as this host reaches it? --server names another."
    if [ -e "$work/trusted.pem" ]; then
        CURL_CA_BUNDLE=$work/trusted.pem download "$1" "$2" '' "--ca-certificate=$work/trusted.pem" ||
            fail "$server/$1 could not be fetched. $cure The server's certificate must have that name: see NANNY_Tls__Names."
    else
        download "$1" "$2" || fail "$server/$1 could not be fetched. $cure If it has its own certificate authority, add --authority."
    fi
}

# take_authority FILE: trusts it if it has the fingerprint. The PEM is written again from the bytes that were checked, so nothing else
# in the file is trusted with it.
take_authority() {
    sed '/^-----/d' "$1" | tr -d '\r' | base64 -d >"$work/authority.der" 2>/dev/null || true
    found=$(sha256sum <"$work/authority.der" | cut -c 1-64)
    [ "${authority:-$found}" = "$found" ] || return 1
    authority=$found
    { echo '-----BEGIN CERTIFICATE-----'; base64 -w 64 "$work/authority.der"; echo '-----END CERTIFICATE-----'; } >"$work/authority.pem"
    trust "$work/authority.pem"
}

# A host keeps its authority unless another is named.
check_authority() {
    case $server in
        https:*) ;;
        *) [ -z "$authority" ] || fail "--authority needs a server address that begins with https://." 2; return 0 ;;
    esac
    if [ ! -s "$etc/authority.pem" ] || ! take_authority "$etc/authority.pem"; then
        [ -n "$authority" ] || return 0
        download authority.pem "$work/offered.pem" --insecure --no-check-certificate ||
            fail "$server/authority.pem could not be fetched. Is that the server's address, and has it its own authority?"
        take_authority "$work/offered.pem" ||
            fail "The server's authority has the fingerprint $found, not $authority. Nothing was installed. Copy the line again."
    fi
    say "Server's authority: $authority"
}

check_key() {
    if [ -n "$from" ]; then install -m 644 "$from/key.gpg" "$work/key.gpg"; else fetch packages/key.gpg "$work/key.gpg"; fi
    fingerprint=$(sha256sum <"$work/key.gpg" | cut -c 1-64)
    if [ -z "$key" ] && [ -e "$etc/key.gpg" ]; then key=$(sha256sum <"$etc/key.gpg" | cut -c 1-64); fi
    [ "${key:-$fingerprint}" = "$fingerprint" ] ||
        fail "The release key's fingerprint is $fingerprint, not $key. Nothing was installed. If the key has changed, name it with --key."
    say "Release key: $fingerprint"
    [ -n "$key" ] || echo "Compare it with the fingerprint of your release before you approve this host."
}

# agent_proxy URL: prints the proxy through which the agent reaches that address, or DIRECT. apt reads these variables by other rules.
agent_proxy() {
    case $1 in https:*) proxy=${https_proxy:-${HTTPS_PROXY:-}} ;; *) proxy=${http_proxy:-${HTTP_PROXY:-}} ;; esac
    name=$(printf %s "${1#*://}" | sed 's|/.*||; s/:[0-9]*$//' | tr '[:upper:]' '[:lower:]')
    while read -r direct; do
        case $direct in .*) case .$name in *"$direct") proxy='' ;; esac ;; "$name") proxy='' ;; esac
    done <<END
$(printf %s "${no_proxy:-${NO_PROXY:-}}" | tr ',[:upper:]' '\n[:lower:]')
END
    case $proxy in '') echo DIRECT ;; *://*) printf '%s\n' "$proxy" ;; *) printf 'http://%s\n' "$proxy" ;; esac
}

# write_apt_conf URL: for our own calls of apt alone. Its proxy is for the distribution's repositories, and may refuse the server.
write_apt_conf() {
    proxy=$(agent_proxy "$1" | sed 's/"/%22/g')
    for scheme in http https; do
        printf '#clear Acquire::%s::%s;\n' "$scheme" Proxy "$scheme" Proxy-Auto-Detect "$scheme" ProxyAutoDetect
        printf 'Acquire::%s::Proxy "%s";\n' "$scheme" "$proxy"
    done | install -m 600 /dev/stdin "$work/apt.conf"
    [ ! -e "$work/trusted.pem" ] || printf 'Acquire::https::CaInfo "%s";\n' "$work/trusted.pem" >>"$work/apt.conf"
}

# trust FILE: our own downloads then accept this authority beside the system's. The system's list itself is not changed.
trust() {
    cat "$1" >"$work/trusted.pem"
    [ ! -e /etc/ssl/certs/ca-certificates.crt ] || { echo && cat /etc/ssl/certs/ca-certificates.crt; } >>"$work/trusted.pem"
}

# The source is kept out of apt's own: a server that is down must not fail the host's updates, and those must not replace the agent.
apt_get() {
    no_proxy='' apt-get -qq -y -c "$work/apt.conf" -o APT::Get::Remove=false -o "Dir::Etc::SourceList=$work/sources.list" \
        -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o DPkg::Lock::Timeout=300 "$@"
}

install_agent() {
    say "Installing nannyagent $version"
    mkdir -p "$work/lists/partial" "$work/archives/partial"
    address=$server/packages
    if [ -n "$from" ]; then
        mkdir "$work/from" # apt reads as a user of its own
        install -m 644 "$from/InRelease" "$from/Packages" "$from"/nannyagent_*.deb "$work/from/"
        address=file:$work/from
    fi
    echo "deb [signed-by=$work/key.gpg] $address ./" >"$work/sources.list"
    write_apt_conf "$server"
    apt_get update --error-on=any || fail "The repository can't be read, or the release key has not signed it. Nothing was installed."
    [ -e /usr/sbin/update-ca-certificates ] || apt-get -qq -y install ca-certificates
    # Only our own source is used below, so apt can't follow the package's recommendation there.
    [ ! -d /etc/pve ] || [ -e /usr/sbin/nft ] || apt-get -qq -y -o APT::Get::Remove=false install nftables ||
        say "nftables could not be installed. Until it is, applications are updated without isolation."
    apt_get install "nannyagent${version:+=$version}" || fail "apt could not install the agent; see above."
    install -m 644 "$work/key.gpg" "$etc/"
    echo "deb [signed-by=$etc/key.gpg] $server/packages ./" >"$etc/packages.list"
}

proxies() { env | grep -iE "^(https?|no)_proxy=[^']+$" | sed "s/=\(.*\)/='\1'/"; }

# The agent reads its file in any encoding and letter case.
config_has() { [ -e "$etc/config.yml" ] && tr -d '\000' <"$etc/config.yml" | tr '\r' '\n' | LC_ALL=C grep -aiq "$@"; }
names_a_server() { config_has -E '^[^#;/A-Za-z]*api[-_. ]?url'; }

# Whether the agent calls the same machine without encryption, by the line that this script has written. It keeps its registration then.
moves_to_https() {
    plain=$(sed -nE 's|^api_url: http://([^ ,/]+)/?$|\1|p' "$etc/config.yml" | sed 's/:[0-9]*$//')
    [ -n "$plain" ] && [ "https://$plain" = "$(printf %s "$server" | sed 's/:[0-9]*$//')" ]
}

# The pinned authority identifies the server at any address. The agent checks that itself before it shows its token there.
is_pinned_server() { [ -n "$authority" ] && [ -s "$etc/authority.pem" ] && take_authority "$etc/authority.pem"; }

register() {
    if [ -n "$authority" ]; then
        install -m 644 "$work/authority.pem" "$etc/authority.pem.new" && sync "$etc/authority.pem.new"
        mv "$etc/authority.pem.new" "$etc/authority.pem"
    fi
    if [ -n "$is_new_address" ]; then
        cp -p "$etc/config.yml" "$work/config.before"
        nannyagent set api_url "$server"
    fi
    names_a_server || printf '\napi_url: %s\n' "$server" >>"$etc/config.yml"
    [ -z "$watch_only" ] || nannyagent set watch_only "$watch_only"
    [ -z "$update_commands" ] || nannyagent set update_commands "$update_commands"
    [ -z "$given_proxies" ] || printf '%s\n' "$given_proxies" | install -m 600 /dev/stdin "$etc/proxy.env"
    say "Registering this host"
    nannyagent register --if-needed --as-member --qr ${move:+"$move"}
    rm -f "$work/config.before"
    systemctl enable --quiet nannyagent
    systemctl restart nannyagent
    say "Checking this host"
    nannyagent doctor || echo "The agent is installed. Updates may fail until the problems above are fixed."
}

# An agent that has a proxy keeps it unless another is given, so that is its way to the server.
take_kept_proxies() {
    given_proxies=$(proxies)
    [ -z "$given_proxies" ] && [ -e "$etc/proxy.env" ] || return 0
    set -a
    # shellcheck source=/dev/null
    . "$etc/proxy.env"
    set +a
}

# The package of an agent without "prepare-removal" looks at nothing when it is removed.
prepare_older_agent() {
    for steps in /var/lib/nannyagent/jobs/*/steps; do
        [ ! -d "$steps" ] || [ -e "${steps%/*}/end.json" ] || [ -n "${NANNY_FORCE_REMOVAL:-}" ] ||
            fail "A rollback or a protected update is under way. The agent is not removed. Run this again when that has ended."
    done
    [ -d /etc/pve ] || return 0
    grep -sH '^\[nanny-[0-9A-Za-z]*\]$' /etc/pve/local/lxc/*.conf /etc/pve/local/qemu-server/*.conf |
        sed -E 's|.*/lxc/|pct |; s|.*/qemu-server/|qm |; s|^([a-z]+) ([0-9]+)[.]conf:\[(.*)\]$|  \1 delsnapshot \2 \3|' >"$work/snapshots"
    if [ -s "$work/snapshots" ]; then
        echo "Nothing removes these snapshots any more. Check that the guest works, then remove them:"
        cat "$work/snapshots"
    fi
    echo 'Backups whose notes begin with "NannyOrleans" stay on their storages.'
}

uninstall_agent() {
    [ ! -e /usr/local/bin/nannyagent ] || fail "This agent was installed by hand. Run the line without --uninstall first."
    if dpkg-query --status nannyagent >/dev/null 2>&1; then
        dpkg-query --control-show nannyagent prerm 2>/dev/null | grep -q prepare-removal || prepare_older_agent
        apt-get -qq -y -o DPkg::Lock::Timeout=300 purge nannyagent || fail "The agent is not removed; see above."
    fi
    say "The agent is removed. To drop this host from the server's lists: nannyctl forget $(uname -n)"
}

# on_other_nodes OPTIONS: the same on each other member of the cluster.
on_other_nodes() {
    [ -r /etc/pve/.members ] || fail "--all-nodes: this is no Proxmox VE host, or pve-cluster does not run."
    # A script that was not piped in is the administrator's own copy, which may be trusted where the server is not.
    case $0 in *.sh) cp "$0" "$work/install.sh" ;; *) fetch install.sh "$work/install.sh" ;; esac
    sed -nE 's/^ *"([A-Za-z0-9-]+)": *\{ *"id".*"ip": *"([0-9a-fA-F.:]+)".*/\1 \2/p; s/^ *"([A-Za-z0-9-]+)": *\{ *"id".*/\1/p' \
        /etc/pve/.members >"$work/members"
    own=$(sed -nE 's/^ *"nodename": *"([^"]*)".*/\1/p' /etc/pve/.members) failed=''
    while read -r node ip; do
        [ "$node" != "$own" ] || continue
        say "On $node"
        { printf '%s\n' "$given_proxies" | sed 's/^./export &/'; cat "$work/install.sh"; } |
            ssh -o BatchMode=yes -o ConnectTimeout=10 -o "HostKeyAlias=$node" \
            -o "UserKnownHostsFile=/etc/pve/nodes/$node/ssh_known_hosts" "root@${ip:-$node}" sh -s -- "$1" || failed="$failed $node"
    done <"$work/members"
    [ -z "$failed" ] || fail "Not done on:$failed. Run the same line there."
}

main() {
    authority=''
    read_options "$@"
    [ "$(id -u)" = 0 ] || fail "Run this as root."
    { command -v apt-get >/dev/null && [ -d /run/systemd/system ]; } ||
        fail "This needs Proxmox VE 8 or 9, or Debian 12 or 13 with systemd."
    export DEBIAN_FRONTEND=noninteractive
    umask 022
    etc=/etc/nannyagent work=$(mktemp -d)
    # An agent that was not accepted at its new address keeps the old one.
    trap '[ ! -e "$work/config.before" ] || cp -p "$work/config.before" "$etc/config.yml"; rm -rf "$work"' EXIT
    trap 'exit 1' INT TERM HUP
    chmod 755 "$work"
    take_kept_proxies
    if [ -n "$uninstall" ]; then
        uninstall_agent
        [ -z "$all_nodes" ] || on_other_nodes --uninstall
        return
    fi

    printf %s "$server" | grep -zqxE 'https?://[][A-Za-z0-9._:/-]+' ||
        fail "--server must be the server's address, such as https://nanny.example.com" 2
    is_new_address=''
    if names_a_server && ! config_has -F "$server"; then
        [ -n "$move" ] || moves_to_https || is_pinned_server ||
            fail "$etc/config.yml names another server than $server. Use that address with --server, or add --move to switch."
        is_new_address=yes
    fi
    check_authority
    check_key
    install_agent
    register
    [ -z "$all_nodes" ] || on_other_nodes "--key $fingerprint${authority:+ --authority $authority} --server '$server'$switches"
}

{ main "$@" </dev/null; }
