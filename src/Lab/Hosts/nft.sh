#!/bin/sh
# nft of a lab host. It runs in a guest's network or else at the bridge, so that this machine's firewall is never touched.
lab=LAB
PATH=/usr/sbin:/usr/bin:/sbin:/bin
own=$(readlink -v /proc/self/ns/net) && callers=$(readlink -v "/proc/$PPID/ns/net") || exit 1
[ "$own" = "$callers" ] || exec nft "$@"
read -r bridge _ <"$lab/state/bridge/process" || exit 1
exec nsenter --net="/proc/$bridge/ns/net" nft "$@"
