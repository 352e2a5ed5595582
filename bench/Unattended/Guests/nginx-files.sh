#!/bin/sh
# Writes a tar of nginx with all that it needs to run.
set -eu
root=$(mktemp -d)
chmod 755 "$root"
mkdir -p "$root/etc/nginx" "$root/var/lib/nginx" "$root/var/log/nginx" "$root/run"
ldd /usr/sbin/nginx | grep -o '/[^ ]*' | xargs cp --parents --dereference -t "$root" /usr/sbin/nginx /etc/passwd /etc/group
tar -C "$root" -c .
rm -rf "$root"
