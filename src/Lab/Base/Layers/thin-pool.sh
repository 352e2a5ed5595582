#!/bin/sh
# Makes Debian's kernel and an initramfs with LVM, for QEMU, of the Debian it runs in: thin-pool.sh MIRROR RELEASE
# They come out as /own/vmlinuz and /own/initrd. The machine runs each line that it reads from its second serial port as a command.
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
mkdir -p usr/bin usr/sbin usr/lib usr/lib64 dev proc sys run tmp etc/lvm modules
for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$folder"; done
for program in /usr/bin/busybox /usr/sbin/lvm /usr/sbin/dmsetup /usr/sbin/thin_check; do
    for file in "$program" $(ldd "$program" | grep -o '/[^ ]*'); do
        mkdir -p ".$(dirname "$file")"
        cp -L "$file" ".$file"
    done
done
for name in pvcreate vgcreate lvcreate lvremove lvchange lvextend lvs; do ln -s lvm "usr/sbin/$name"; done
ln -s busybox usr/bin/sh
modprobe -d /kernel -S "$release" --show-depends -a virtio_pci virtio_blk dm-thin-pool dm-snapshot |
    awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r module; do
    busybox xzcat "$module" >"modules/$(basename "$module" .xz)"
    basename "$module" .xz >>modules/order
done

# There is neither udev nor dmeventd.
cat >etc/lvm/lvm.conf <<'END'
devices { obtain_device_list_from_udev = 0 }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }
END
cat >init <<'END'
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
/usr/bin/busybox --install -s /usr/bin
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
# One for a processor that is not emulated fails, and is not needed.
for module in $(cat /modules/order); do insmod "/modules/$module"; done
exec </dev/ttyS1 >/dev/ttyS1
stty raw -echo
echo "#exit 0"
while read -r line; do
    sh -c "$line" </dev/null 2>&1
    echo "#exit $?"
done
END
chmod +x init
find . | busybox cpio -o -H newc >/own/initrd

cd /
rm -rf /kernel /small /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*
