#!/bin/sh
# Makes a VM with systemd and Debian's QEMU guest agent of the base it runs in: guest-agent.sh MIRROR RELEASE
# It comes out as /own/vmlinuz, /own/initrd and /own/disk. The VM runs each line that it reads from its second serial port as a command.
set -eu
umask 022
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list.d/making.list
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
apt-get -q update
DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install \
    busybox-static dbus e2fsprogs kmod qemu-guest-agent systemd systemd-sysv udev

# The guest agent's own package with a higher version. It is an update once /srv/later is among the sources.
mkdir -p /making/agent /srv/later
cd /making
apt-get -q download qemu-guest-agent "$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/^ *Depends: \(linux-image-.*\)/\1/p')"
dpkg-deb -R qemu-guest-agent_*.deb agent
sed -i 's/^Version: .*/&+lab1/' agent/DEBIAN/control
later=/srv/later/qemu-guest-agent.deb
dpkg-deb -Zgzip -b agent "$later"
{
    dpkg-deb -f "$later"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n' "${later##*/}" "$(wc -c <"$later")" "$(sha256sum <"$later" | cut -c1-64)"
} >/srv/later/Packages

# The kernel is only unpacked: installed, it would make an initramfs of its own.
dpkg-deb -x linux-image-*.deb kernel
[ -d kernel/lib ] || ln -s usr/lib kernel/lib
release=$(ls kernel/lib/modules)
depmod -b /making/kernel "$release"
cp "kernel/boot/vmlinuz-$release" /own/vmlinuz
mkdir -p small/bin small/dev small/root small/modules
cd small
cp /usr/bin/busybox bin
modprobe -d /making/kernel -S "$release" --show-depends -a virtio_pci virtio_blk virtio_console ext4 |
    awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r module; do
    busybox xzcat "$module" >"modules/$(basename "$module" .xz)"
    basename "$module" .xz >>modules/order
done
cat >init <<'END'
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t devtmpfs dev /dev
for module in $(cat /modules/order); do insmod "/modules/$module"; done
until mount -t ext4 -o noatime /dev/vda /root; do sleep 1; done
exec switch_root /root /sbin/init
END
chmod +x init
find . | busybox cpio -o -H newc >/own/initrd

cat >/usr/local/sbin/lab-port <<'END'
#!/bin/sh
exec </dev/ttyS1 >/dev/ttyS1
stty raw -echo
echo "#exit 0"
while read -r line; do
    sh -c "$line" </dev/null 2>&1
    echo "#exit $?"
done
END
chmod 755 /usr/local/sbin/lab-port
printf '[Service]\nExecStart=/usr/local/sbin/lab-port\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/lab-port.service
systemctl enable lab-port.service

# Emulation is slow: nothing runs that no test needs, and nothing is given up for being late.
systemctl mask getty.target getty-static.service serial-getty@.service apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer \
    e2scrub_all.timer e2scrub_reap.service fstrim.timer ldconfig.service modprobe@.service systemd-hwdb-update.service \
    systemd-journal-catalog-update.service systemd-logind.service systemd-sysusers.service systemd-tmpfiles-clean.timer
mkdir -p /etc/systemd/system.conf.d
printf '[Manager]\nDefaultTimeoutStartSec=15min\nDefaultDeviceTimeoutSec=15min\n' >/etc/systemd/system.conf.d/slow.conf
mkdir -p /etc/systemd/system/systemd-udev-trigger.service.d
printf '[Service]\nExecStart=\nExecStart=udevadm trigger --action=add --subsystem-match=virtio-ports\n' \
    >/etc/systemd/system/systemd-udev-trigger.service.d/ports.conf
echo vm >/etc/hostname

cd /
rm -rf /making /usr/sbin/policy-rc.d /etc/apt/sources.list.d/making.list /var/lib/apt/lists/* /var/cache/apt/*
apt-get -q update
mkdir /own/tree
cp -a /bin /etc /lib /lib64 /root /sbin /srv /tmp /usr /var /own/tree
cd /own/tree
mkdir boot dev proc run sys
mke2fs -q -t ext4 -E lazy_itable_init=0 -d . /own/disk 2G
cd /
rm -rf /own/tree
