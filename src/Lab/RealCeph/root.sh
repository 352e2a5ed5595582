#!/bin/sh
# Makes the namespaces that it is started in the system of a lab's Ceph, and keeps them: root.sh DIRECTORY LAYERS ADDRESS...
set -eu
directory=$1 layers=$2
shift 2
mount -t overlay overlay -o "lowerdir=$layers,upperdir=$directory/upper,workdir=$directory/work" "$directory/root"
cd "$directory/root"
mkdir -p lab old run/ceph etc/ceph
mount --bind "$directory/shared" lab
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys

# None of this machine's disks.
mount -t tmpfs -o mode=755,size=64m tmpfs dev
mkdir dev/shm
for device in null zero random urandom; do
    : >"dev/$device"
    mount --bind "/dev/$device" "dev/$device"
done

# Not chroot: /proc/PID/maps must show paths as on a host, and the mounts of other labs must not be kept alive here.
pivot_root . old
hash -r
umount -l /old
ln -sf /lab/ceph.conf /etc/ceph/ceph.conf
ip link set lo up
for address; do ip address add "$address/32" dev lo; done
exec sleep infinity
