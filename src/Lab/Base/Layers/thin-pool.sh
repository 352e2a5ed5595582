#!/bin/sh
# Makes Debian's kernel and an initramfs with LVM, for QEMU, of the Debian it runs in: thin-pool.sh MIRROR RELEASE
# They come out as /own/vmlinuz and /own/initrd. It uses the functions of initramfs.sh.
set -eu
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install lvm2 thin-provisioning-tools busybox kmod

# The kernel is only unpacked: installed, it would make an initramfs of its own.
mkdir /kernel /small
cd /kernel
apt-get -q download "$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/^ *Depends: \(linux-image-.*\)/\1/p')"
dpkg-deb -x linux-image-*.deb .
[ -d lib ] || ln -s usr/lib lib
release=$(ls lib/modules)
depmod -b /kernel "$release"
cp "boot/vmlinuz-$release" /own/vmlinuz

cd /small
add_programs /usr/sbin/lvm /usr/sbin/dmsetup /usr/sbin/thin_check
for name in pvcreate vgcreate lvcreate lvremove lvchange lvextend lvs; do ln -s lvm "usr/sbin/$name"; done
add_modules virtio_pci virtio_blk dm-thin-pool dm-snapshot

# There is neither udev nor dmeventd.
mkdir -p etc/lvm
cat >etc/lvm/lvm.conf <<'END'
devices { obtain_device_list_from_udev = 0 }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }
END
pack_initramfs

cd /
rm -rf /kernel /small /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*
