#!/bin/sh
# Opens the way to a lab that lies below a directory closed to other users: way LAB CLOSED, and what LXC adds. Root of an unprivileged container is
# such a user, and LXC wants it to get to the container's directory. The monitor, which runs this, has mounts of its own: nobody else sees it.
set -e
PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd "$1"
mount -t tmpfs -o mode=755,size=1m tmpfs "$2"
mkdir -p "$1"
mount --no-canonicalize --rbind . "$1"
