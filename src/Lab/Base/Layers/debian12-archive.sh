#!/bin/sh
# The first part of each script that makes a Debian 12 with an archive of its own: SCRIPT ARCHIVE-URL MIRROR
# The second part puts the packages of Debian 13 into $pool, and calls `publish`.
set -eu
umask 022
url=$1
archive=/own/archive
pool=$archive/debian/pool
mkdir -p "$pool"

# The index of what is installed, but for the packages that are named. Their files are in no pool: nobody fetches what they have.
installed() {
    awk -v left_out=" $* " 'BEGIN { RS = "" } $4 == "install" && !index(left_out, " " $2 " ") {
        printf "%s\nFilename: pool/%s.deb\nSize: 1\nSHA256: %064d\n\n", $0, $2, 0 }' /var/lib/dpkg/status |
        awk '/^[^ ]/ || /^$/ { skipped = /^(Status|Conffiles|Config-Version):/ } !skipped'
}

pooled() {
    for deb in "$pool"/*.deb; do
        dpkg-deb --field "$deb"
        printf 'Filename: pool/%s\nSize: %s\nSHA256: %s\n\n' "${deb##*/}" "$(stat -c %s "$deb")" "$(sha256sum "$deb" | cut -d ' ' -f 1)"
    done
}

# suite DIRECTORY LABEL CODENAME SUITE VERSION, with the index as input. It has no Valid-Until: a base is kept for months.
suite() {
    at=$archive/$1/dists/$3
    list=main/binary-$(dpkg --print-architecture)/Packages
    mkdir -p "$at/${list%/*}"
    cat >"$at/$list"
    {
        printf 'Origin: Debian\nLabel: %s\nSuite: %s\nVersion: %s\nCodename: %s\nDate: %s\n' "$2" "$4" "$5" "$3" "$(date -Ru)"
        printf 'Architectures: %s\nComponents: main\nSHA256:\n' "$(dpkg --print-architecture)"
        printf ' %s %s %s\n' "$(sha256sum "$at/$list" | cut -d ' ' -f 1)" "$(stat -c %s "$at/$list")" "$list"
    } >"$at/Release"
    ln -s "$3" "$archive/$1/dists/$4"
}

# Writes both releases, and makes the archive the only source. The index of Debian 13 is the input.
publish() {
    suite debian Debian trixie stable 13.1
    installed '' | suite debian Debian bookworm oldstable 12.12
    suite debian Debian trixie-updates stable-updates 13-updates </dev/null
    suite debian Debian bookworm-updates oldstable-updates 12-updates </dev/null
    suite debian-security Debian-Security trixie-security stable-security 13 </dev/null
    suite debian-security Debian-Security bookworm-security oldstable-security 12 </dev/null
    printf 'deb %s %s main\n' "$url/debian" bookworm "$url/debian" bookworm-updates "$url/debian-security" bookworm-security \
        >/etc/apt/sources.list
    echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/lab
    rm -rf /var/lib/apt/lists/* /var/cache/apt/* /tmp/*
    mkdir -p /var/lib/apt/lists/partial /var/cache/apt/archives/partial
}
