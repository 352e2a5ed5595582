#!/bin/sh
# Builds OpenZFS for Debian's cloud kernel, in the Debian it runs in: zfs-module.sh MIRROR RELEASE
# Debian offers only the module's source. The build takes many minutes, so zfs.sh does all that may change more often.
# The kernel with all its modules stays in /kernel.
set -eu
echo "deb [trusted=yes lang=none] $1 $2 main contrib" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install linux-headers-cloud-amd64 kmod
apt-get -q -y --no-install-recommends install zfs-dkms zfsutils-linux

# The kernel is only unpacked: installed, it would make an initramfs of its own.
release=$(ls /lib/modules)
mkdir /kernel
cd /kernel
apt-get -q download "linux-image-$release"
dpkg-deb -x linux-image-*.deb .
rm linux-image-*.deb
[ -d lib ] || ln -s usr/lib lib
cp -R "/lib/modules/$release/updates" "lib/modules/$release"
depmod -b /kernel "$release"
modprobe -d /kernel -S "$release" --show-depends zfs
rm -rf /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/* /var/lib/dkms/zfs/*/build
