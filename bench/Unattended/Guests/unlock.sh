#!/bin/sh
# Starts Apache again, and answers its question for the passphrase.
set -eu
until systemctl is-system-running 2>/dev/null | grep -q 'starting\|running\|degraded'; do sleep 0.2; done
systemctl kill --signal=KILL apache2 2>/dev/null || true
systemctl stop apache2
rm -f /run/systemd/ask-password/ask.*
systemctl start --no-block apache2
for _ in $(seq 300); do
    for question in /run/systemd/ask-password/ask.*; do
        socket=$(sed -n 's/^Socket=//p' "$question" 2>/dev/null) || continue
        echo open-sesame | /usr/lib/systemd/systemd-reply-password 1 "$socket" 2>/dev/null || true
    done
    if systemctl --quiet is-active apache2; then exit 0; fi
    sleep 0.2
done
exit 1
