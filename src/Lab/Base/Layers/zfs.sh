#!/bin/sh
# Makes an initramfs with OpenZFS and sanoid for QEMU, on top of what zfs-module.sh has built: zfs.sh MIRROR RELEASE
# It comes out as /own/initrd, beside /own/vmlinuz. It uses the functions of initramfs.sh.
set -eu
echo "deb [trusted=yes lang=none] $1 $2 main contrib" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install busybox libcapture-tiny-perl libconfig-inifiles-perl
release=$(ls /kernel/lib/modules)
cp "/kernel/boot/vmlinuz-$release" /own/vmlinuz

# sanoid is only unpacked: installed, it would bring a scheduler.
mkdir /small
cd /small
apt-get -q download sanoid
dpkg-deb -x sanoid_*.deb .
rm sanoid_*.deb
mkdir -p etc/sanoid var/cache var/run
add_programs /usr/bin/perl /usr/sbin/zfs /usr/sbin/zpool /usr/lib/udev/zvol_id /usr/lib/*/libgcc_s.so.1
cp -a --parents /usr/share/perl /usr/share/perl5 /usr/lib/*/perl /usr/lib/*/perl-base .
rm -rf usr/lib/*/perl/*/CORE usr/lib/*/perl/*/auto/Unicode usr/lib/*/perl/*/auto/Encode/*/ usr/share/perl/*/Unicode
add_modules loop zfs
pack_initramfs

cd /
rm -rf /small /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*
