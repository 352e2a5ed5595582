#!/bin/sh
# getent hosts of the lab: it knows the servers of the lab's own package sources, and never asks this machine's resolver.
root=ROOT
[ "${1-}" = hosts ] || exit 2
[ ! -e "$root/var/lib/nanny-lab/unreachable" ] || exit 2
case ${2-} in
    localhost) echo '127.0.0.1       localhost' ;;
    download.proxmox.com | enterprise.proxmox.com | debian.example.invalid | security.example.invalid) echo "192.0.2.34      $2" ;;
    *) exit 2 ;;
esac
