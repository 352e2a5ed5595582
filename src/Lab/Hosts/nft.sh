#!/bin/sh
# nft of a lab host. A lab's agent runs in this machine's network, so only a call that has entered another namespace is passed on.
PATH=/usr/sbin:/usr/bin:/sbin:/bin
own=$(readlink -v /proc/self/ns/net) && callers=$(readlink -v "/proc/$PPID/ns/net") || exit 1
[ "$own" = "$callers" ] || exec nft "$@"
echo "The lab only runs nft in a guest's network." >&2
exit 1
