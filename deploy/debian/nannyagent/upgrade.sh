#!/bin/sh
# upgrade VERSION: installs that version of the agent, and the present one again unless the new one reports within a minute.
# The agent runs this as a job, in a unit of its own that outlives the agent.
set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive
umask 022
new=${1:?usage: upgrade VERSION}
old=$(dpkg-query -W -f '${Version}' nannyagent)
sources=/etc/nannyagent/packages.list reported=/var/lib/nannyagent/reported

fail() { echo "$1" >&2; exit 1; }

# The next three functions are those of install.sh, which has to stand alone.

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

apt_get() {
    no_proxy='' apt-get -q -y -c "$work/apt.conf" -o APT::Get::Remove=false -o "Dir::Etc::SourceList=$sources" -o Dir::Etc::SourceParts=- \
        -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o DPkg::Lock::Timeout=300 "$@"
}

# The server has its own version alone, so the way back is packed from the installed files.
pack_installed() {
    mkdir -p "$work/old/DEBIAN"
    dpkg-query --listfiles nannyagent | while read -r file; do
        [ ! -f "$file" ] || install -D -m "$(stat -c %a "$file")" "$file" "$work/old$file"
    done
    dpkg-query --status nannyagent | sed '/^Status:/d; /^Config-Version:/d' >"$work/old/DEBIAN/control"
    for script in postinst prerm postrm; do
        dpkg-query --control-show nannyagent "$script" | install /dev/stdin "$work/old/DEBIAN/$script"
    done
    dpkg-deb -Znone --build "$work/old" "$work/old.deb" >/dev/null
}

has_reported() {
    for _ in $(seq 60); do
        [ "$(cat "$reported" 2>/dev/null)" != "$new" ] || return 0
        sleep 1
    done
    return 1
}

# A server that was taken over must not bring back an old version with a known hole.
dpkg --compare-versions "$new" gt "$old" || fail "Version $new is not newer than the installed $old."
[ -e "$sources" ] || fail "This host has no release key to check packages with. Run the server's install line here once."
set -a
# shellcheck source=/dev/null
[ ! -e /etc/nannyagent/proxy.env ] || . /etc/nannyagent/proxy.env
set +a
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
mkdir -p "$work/lists/partial" "$work/archives/partial"
pack_installed
[ ! -e /etc/nannyagent/authority.pem ] || trust /etc/nannyagent/authority.pem
write_apt_conf "$(sed -nE 's|^deb .* (https?://[^ ]+) .*|\1|p' "$sources" | head -n 1)"
apt_get update --error-on=any
apt_get install --download-only "nannyagent=$new"
rm -f "$reported"
if apt_get install "nannyagent=$new" && has_reported; then exit 0; fi
apt_get install --allow-downgrades "$work/old.deb"
fail "Version $new did not report to the server within a minute. Version $old is installed again."
