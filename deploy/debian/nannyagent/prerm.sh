#!/bin/sh
set -e
if [ "$1" = remove ] && [ -d /run/systemd/system ]; then
    # The slice has the jobs: a package manager at work gets its time to finish.
    deb-systemd-invoke stop nannyagent.service nannyagent.slice
fi
