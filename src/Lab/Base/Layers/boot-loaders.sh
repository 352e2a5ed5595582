#!/bin/sh
# Makes a UEFI disk with two kernels and a root on LVM, of the Debian that it runs in: boot-loaders.sh MIRROR RELEASE
# It comes out as /own/disk, and runs each line that it reads from its second serial port as a command. Its first boot, through
# systemd-boot, creates the volume group around the root file system. /own/no-headers and /own/failed-build have what DKMS leaves in those
# two cases.
set -eu
umask 022
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list.d/making.list
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
apt-get -q update
install_packages() { DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install "$@"; }
install_packages bridge-utils busybox dosfstools e2fsprogs fdisk grub-efi-amd64-bin grub2-common ifupdown initramfs-tools iproute2 kmod \
    lvm2 mtools systemd systemd-boot-efi systemd-boot-tools systemd-sysv udev zstd dbus grub-efi-amd64-signed shim-signed

releases=$(apt-cache pkgnames linux-image- | sed -n 's/^linux-image-\([0-9]*[.][0-9]*[.].*-cloud-amd64\)$/\1/p' | sort -V | tail -n 2)
old=$(echo "$releases" | head -n 1) new=$(echo "$releases" | tail -n 1)
[ "$old" != "$new" ] || { echo "The mirror has only one cloud kernel." >&2 && exit 1; }
mkdir /lab
echo "$old" >/lab/old
echo "$new" >/lab/new

# A small initramfs boots much sooner under emulation.
printf 'MODULES=list\nCOMPRESS=zstd\nRESUME=none\nFSTYPE=ext4\n' >/etc/initramfs-tools/conf.d/lab
printf 'virtio_pci\nvirtio_blk\next4\ncrc32c\n' >/etc/initramfs-tools/modules
cat >/etc/initramfs-tools/scripts/local-top/lab-format <<'END'
#!/bin/sh
[ "$1" != prereqs ] && grep -q lab-format /proc/cmdline || exit 0
until [ -e /dev/vda2 ]; do sleep 1; done
lvm vgcreate -s 1M --dataalignment 1M -Zn pve /dev/vda2 && lvm lvcreate -Zn -Wn -l 100%FREE -n root pve
END
chmod 755 /etc/initramfs-tools/scripts/local-top/lab-format

# The module is built for the old kernel. The new one comes without its headers, as Proxmox's kernels do.
install_packages "linux-image-$old" "linux-headers-$old" dkms acpi-call-dkms
install_packages "linux-image-$new"
keep_outcome() {
    mkdir -p "/own/$1/boot"
    for file in /boot/vmlinuz-* /boot/initrd.img-*; do head -c 100 "$file" >"/own/$1$file"; done
    cp --parents /var/lib/dpkg/status /lib/modules/*/modules.dep "/own/$1"
}
keep_outcome no-headers

cp -a /etc/initramfs-tools /tmp/faulty
printf 'ext4\n' >/tmp/faulty/modules
mkinitramfs -d /tmp/faulty -o /lab/initrd-no-root "$new"
# shellcheck disable=SC2016 # the text of a script
printf '#!/bin/sh\n[ "$1" = prereqs ] || { echo lab-hangs; sleep 100000; }\n' >/tmp/faulty/scripts/init-top/hang
chmod 755 /tmp/faulty/scripts/init-top/hang
mkinitramfs -d /tmp/faulty -o /lab/initrd-hang "$new"

# Proxmox's tool is not in Debian. This does what that does to the boot loaders, as far as pins go.
cat >/usr/local/sbin/proxmox-boot-tool <<'END'
#!/bin/sh
set -e
cd /etc/kernel
find_default() { cat next-boot-pin 2>/dev/null || cat proxmox-boot-pin 2>/dev/null || :; }
fill_esp() {
    mkdir -p /run/lab-esp
    mount "/dev/disk/by-uuid/$1" /run/lab-esp
    for image in /boot/vmlinuz-*; do
        kernel=${image#*-}
        [ -e "/boot/initrd.img-$kernel" ] || continue
        mkdir -p "/run/lab-esp/EFI/proxmox/$kernel"
        cp --preserve=timestamps "$image" "/boot/initrd.img-$kernel" "/run/lab-esp/EFI/proxmox/$kernel"
        printf 'title    Lab\nversion  %s\noptions  %s\nlinux    /EFI/proxmox/%s/vmlinuz-%s\ninitrd   /EFI/proxmox/%s/initrd.img-%s\n' \
            "$kernel" "$(cat cmdline)" "$kernel" "$kernel" "$kernel" "$kernel" >"/run/lab-esp/loader/entries/proxmox-$kernel.conf"
    done
    default=$(find_default)
    sed -i "s/^default .*/default proxmox-${default:-*}${default:+.conf}/" /run/lab-esp/loader/loader.conf
    umount /run/lab-esp
}
case "$1 ${2:-} ${4:-}" in
    'refresh  ') [ ! -e proxmox-boot-uuids ] || fill_esp "$(cat proxmox-boot-uuids)"; exit ;;
    'kernel pin ') echo "$3" >proxmox-boot-pin ;;
    'kernel pin --next-boot') echo "$3" >next-boot-pin ;;
    'kernel unpin ') rm -f proxmox-boot-pin next-boot-pin ;;
    *) exit 1 ;;
esac
[ ! -e proxmox-boot-uuids ] || exit 0
default=$(find_default)
rm -f /etc/default/grub.d/proxmox-kernel-pin.cfg
if [ -n "$default" ]; then
    id=$(sed -n "s/.*'gnulinux-advanced-\(.*\)' {\$/\1/p" /boot/grub/grub.cfg)
    echo "GRUB_DEFAULT='gnulinux-advanced-$id>gnulinux-$default-advanced-$id'" >/etc/default/grub.d/proxmox-kernel-pin.cfg
fi
update-grub
END

# Resets the machine without writing anything more, in place of the sync -f whose number is in /run/cut. Each step of a script has two.
# It waits while /lab/hold exists, so that a test can set that number after a boot.
cat >/usr/local/sbin/sync <<'END'
#!/bin/sh
while [ -e /lab/hold ]; do sleep 1; done
if [ "${1:-}" = -f ] && [ -e /run/cut ]; then
    left=$(($(cat /run/cut) - 1))
    echo "$left" >/run/cut
    [ "$left" -ne 0 ] || { echo b >/proc/sysrq-trigger && sleep 100; }
fi
exec /usr/bin/sync "$@"
END
cat >/usr/local/sbin/lab-port <<'END'
#!/bin/sh
exec </dev/ttyS1 >/dev/ttyS1
stty raw -echo
printf '\n#exit 0\n'
while read -r line; do
    sh -c "$line" </dev/null 2>&1
    echo "#exit $?"
done
END
chmod 755 /usr/local/sbin/*
cat >/etc/systemd/system/lab-port.service <<'END'
[Unit]
After=networking.service
[Service]
ExecStart=/usr/local/sbin/lab-port
[Install]
WantedBy=multi-user.target
END
systemctl enable lab-port.service

# Emulation is slow: nothing runs that no test needs, and nothing is given up for being late.
systemctl mask getty.target getty-static.service serial-getty@.service apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer \
    e2scrub_all.timer e2scrub_reap.service fstrim.timer ldconfig.service modprobe@.service systemd-hwdb-update.service \
    systemd-journal-catalog-update.service systemd-logind.service systemd-sysusers.service systemd-tmpfiles-clean.timer \
    lvm2-monitor.service grub-common.service dkms.service dev-hugepages.mount dev-mqueue.mount sys-fs-fuse-connections.mount \
    sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount systemd-modules-load.service systemd-pstore.service \
    systemd-udev-load-credentials.service systemd-journal-flush.service systemd-boot-random-seed.service systemd-boot-update.service
mkdir -p /etc/systemd/system.conf.d /etc/default/grub.d /boot/efi
printf '[Manager]\nDefaultTimeoutStartSec=15min\nDefaultDeviceTimeoutSec=15min\n' >/etc/systemd/system.conf.d/slow.conf
printf 'auto vmbr0\niface vmbr0 inet static\n address 192.0.2.2/24\n bridge-ports eth0\n bridge-fd 0\n bridge-maxwait 0\n' \
    >/etc/network/interfaces
options='console=ttyS0 quiet net.ifnames=0 fsck.mode=skip mitigations=off modprobe.blacklist=ata_generic,ata_piix,kvm_amd'
echo "root=/dev/mapper/pve-root rw $options" >/etc/kernel/cmdline
printf 'GRUB_TIMEOUT=0\nGRUB_TERMINAL=console\nGRUB_DISABLE_RECOVERY=true\nGRUB_CMDLINE_LINUX="%s"\n' "$options" >/etc/default/grub
rm -f /etc/grub.d/05_debian_theme /etc/grub.d/20_linux_xen /etc/grub.d/30_*
echo '/dev/pve/root / ext4 noatime 0 0' >/etc/fstab
echo pve >/etc/hostname

mkdir /own/tree
tar -C / -c --exclude=usr/src --exclude=usr/lib/gcc --exclude=usr/libexec/gcc --exclude=usr/include --exclude=usr/share/doc \
    --exclude=usr/share/locale --exclude=var/cache/apt --exclude=var/lib/apt bin boot etc lab lib lib64 root sbin tmp usr var |
    tar -C /own/tree -x
cd /own
mkdir tree/dev tree/proc tree/run tree/sys
truncate -s 1400M disk
printf 'label: gpt\nstart=1MiB, size=128MiB, type=uefi\ntype=lvm\n' | sfdisk -q disk
mke2fs -q -t ext4 -E "lazy_itable_init=0,nodiscard,offset=$((130 << 20))" -d tree disk 1200M
mkfs.vfat -F 32 -s 1 -i 1AB01AB0 --offset 2048 disk $((128 << 10))
mkdir -p esp/EFI/BOOT esp/loader/entries
cp /usr/lib/systemd/boot/efi/systemd-bootx64.efi esp/EFI/BOOT/BOOTX64.EFI
cp "/boot/vmlinuz-$old" esp/first-kernel
cp "/boot/initrd.img-$old" esp/first-initrd
printf 'timeout 0\ndefault first.conf\n' >esp/loader/loader.conf
printf 'linux /first-kernel\ninitrd /first-initrd\noptions %s lab-format\n' "$(cat /etc/kernel/cmdline)" >esp/loader/entries/first.conf
mcopy -s -i disk@@1M esp/* ::
rm -rf tree esp

# The new kernel once more, now with its headers and a module that doesn't compile.
dpkg --purge "linux-image-$new"
echo '#error too old for this kernel' >>"$(echo /usr/src/acpi-call-*)/acpi_call.c"
! install_packages "linux-headers-$new" "linux-image-$new" || exit 1
keep_outcome failed-build
cp /lab/old /lab/new /own
rm -rf /usr/src /usr/lib/modules /boot/vmlinuz-* /boot/initrd.img-* /var/lib/apt/lists/* /var/cache/apt/*
