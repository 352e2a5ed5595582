# shellcheck shell=sh disable=SC2016 # The server makes this from its list of sources. A test compares the two.
find_sources() {
    if has_program dockerd || [ -L /snap/bin/docker ] || [ -L /var/lib/snapd/snap/bin/docker ]; then printf ',"compose"'; fi
    if has_program podman; then printf ',"podman"'; fi
    if [ -f /usr/bin/update ] && head -c 8192 /usr/bin/update 2>/dev/null | LC_ALL=C grep -Eq '/(ct|tools/addon)/[A-Za-z0-9._${}-]+[.]sh'; then printf ',"application"'; fi
}
