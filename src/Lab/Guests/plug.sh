#!/bin/sh
# Takes the host's end of a container's new interface to the lab's bridge: plug.sh PID PORT up|down|gone, and what LXC adds, whose last word
# is the interface. PID is a process in the bridge's namespace. One that is down joins no bridge, as with link_down=1 on a real host.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
pid=$1 port=$2 state=$3
for made; do :; done
there() { nsenter -t "$pid" -n ip link "$@"; }

# LXC deletes the pair when the container stops, but can't find it here. After a power cut, the last run's pair may still be there.
there delete dev "$port" 2>/dev/null || true
[ "$state" != gone ] || exit 0
ip link set dev "$made" netns "$pid"
there set dev "$made" name "$port"
[ "$state" = down ] || there set dev "$port" master vmbr0 up
