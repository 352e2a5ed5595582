#!/bin/sh
set -e
# In an upgrade the server runs on, from its own links to the old files, until postinst restarts it.
[ "$1" = remove ] || exit 0
if [ -d /run/systemd/system ]; then deb-systemd-invoke stop nanny-backup.timer nanny-backup.service nanny-api.service; fi
rm -rf /usr/lib/nannyorleans/current /usr/lib/nannyorleans/good /usr/lib/nannyorleans/release-*
