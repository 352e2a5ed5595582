# shellcheck shell=bash
# Installing from a clone: builds the packages, and serves them until a node has copied them. A part of ./nanny.

serve_command() {
    local address='' port=8000 repository=$PWD/repo key='' package_options=() url
    read_serve_options "$@"
    [[ -n $key ]] || choose_key
    [[ $key != "${repository%/}"/* ]] || refuse "The signing key must be outside $repository, because that whole directory is served."
    need_packages python3
    command -v python3 >/dev/null || stop "python3 is needed to serve the packages. On Debian: apt-get install python3"

    # The web server starts first, so that a busy port is reported before the long build.
    mkdir -p "$repository"
    start_web_server
    : "${NANNY_COMPRESSOR:=gzip}" # on a local network, xz takes longer than it saves
    (package_command --no-lintian --repository "$repository" --sign "$key" "${package_options[@]}")
    cat <<END

To install or upgrade NannyOrleans, run this as root on a Proxmox VE node:

$(print_installer_command "$repository" "$url" --copy-from "$url" --key "$(sha256sum <"$repository/key.gpg" | cut -c 1-64)")

Press Ctrl-C when the installer has finished. Keep $key, because upgrades must be signed with it.
END
    trap 'exit 0' INT TERM
    wait "$web_server"
}

read_serve_options() {
    while [[ $# -gt 0 ]]; do
        [[ $# -gt 1 || ! $1 =~ ^--(address|port|repository|sign)$ ]] || refuse "$1 needs a value. See ./nanny help"
        case $1 in
            --address) address=$2; shift ;;
            --port) port=$2; shift ;;
            --repository) repository=$(cd "$caller" && realpath -m -- "$2"); shift ;;
            --sign) key=$(cd "$caller" && realpath -m -- "$2"); shift ;;
            --help | -h) usage; exit ;;
            *) package_options+=("$1") ;;
        esac
        shift
    done
    [[ $port =~ ^(0|[1-9][0-9]{0,4})$ && $port -le 65535 ]] || refuse "--port must be a TCP port, or 0 for any free one."
    [[ -n $address ]] || address=$(hostname -I | tr ' ' '\n' | awk '/^[0-9.]+$/ && !found++')
    [[ $address =~ ^[A-Za-z1-9][A-Za-z0-9.-]*$ ]] || refuse "--address must be this machine's IPv4 address or name, as the node reaches it."
}

# Sets key. It is kept outside the clone, where git clean can't delete it. A key from an earlier build stays in use, and gets a copy there.
choose_key() {
    local directory=${XDG_DATA_HOME:-${HOME:?}/.local/share}/nannyorleans
    key=$directory/release.key
    (umask 077 && mkdir -p "$directory")
    [[ -e release.key ]] || return 0
    [[ -e $key ]] || cp -p release.key "$key"
    if ! cmp -s release.key "$key"; then
        key=$directory/release-$(sha256sum <release.key | cut -c 1-8).key
        cp -p release.key "$key"
        echo "This clone has its own release.key, which is now also in $key. Without the clone's file, add: --sign $key"
    fi
}

# Sets url. The server prints its first line once it is listening, and is stopped when this script exits.
start_web_server() {
    local output line
    exec {output}< <(exec python3 -u -m http.server --bind "$address" --directory "$repository" "$port" 2>/dev/null)
    web_server=$!
    trap 'kill "$web_server" 2>/dev/null || true' EXIT
    read -r -u "$output" line || true
    [[ $line =~ \ port\ ([0-9]+) ]] ||
        stop "Can't listen on $address:$port. Choose a free port with --port, or one of this machine's addresses with --address."
    url=http://$address:${BASH_REMATCH[1]}
}
