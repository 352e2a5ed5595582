#!/bin/sh
set -e
case $1 in remove | purge) ;; *) exit 0 ;; esac
if [ "$1" = purge ]; then
    deb-systemd-helper purge nannyagent.service >/dev/null
    rm -rf /etc/nannyagent /var/lib/nannyagent /etc/systemd/system/nannyagent.service.d
fi
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    systemctl reset-failed 'nannyagent*'
fi
