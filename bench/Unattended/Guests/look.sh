#!/bin/sh
# Prints the truth about this machine: "package SOURCE VERSION STATE" and "old FILE".
set -eu

# Debian 12 gets no updates in this year, so its packages are none of the year's sources.
if grep -q trixie /etc/os-release; then
    dpkg-query --show --showformat 'package ${source:Package} ${Version} ${db:Status-Status}\n' |
        grep -v ' \(config-files\|not-installed\)$'
fi

if [ -d /etc/pve ]; then
    # A host of the lab has no services of its own.
    newest=$(printf '%s\n' /boot/vmlinuz-* | sort -V | tail -n 1)
    [ "$newest" = "/boot/vmlinuz-$(uname -r)" ] || echo "old kernel-$(uname -r)"
    exit 0
fi

cat /proc/[0-9]*/maps 2>/dev/null | awk '$2 ~ /x/ && $6 ~ /^\/(usr|lib|bin|sbin)/ && $7 == "(deleted)" && !seen[$6]++ { print "old", $6 }'

if [ -d /opt/shop ]; then
    # The container's first process has the image's files below its root.
    for version in /proc/[0-9]*/root/shop-version; do
        [ ! -r "$version" ] || echo "package shop-image 1+year$(cat "$version") installed"
    done
fi
