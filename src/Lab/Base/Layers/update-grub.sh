#!/bin/sh
# Writes grub.cfg below the root that it is given, as update-grub does: the newest image comes first, whether or not it has an initrd. A pin
# of proxmox-boot-tool chooses another default.
set -eu
cd "${1:-/}"
pinned=$(cat etc/kernel/next-boot-pin etc/kernel/proxmox-boot-pin 2>/dev/null | head -n 1)
default=${pinned:+gnulinux-advanced-lab>gnulinux-$pinned-advanced-lab}
kernels=$(printf '%s\n' boot/vmlinuz-* | sed 's,^boot/vmlinuz-,,' | sort -rV)
print_entry() {
    printf "menuentry 'Proxmox VE GNU/Linux, with Linux %s' \$menuentry_id_option '%s' {\n" "$1" "$2"
    printf '\tlinux\t/boot/vmlinuz-%s root=/dev/mapper/pve-root ro quiet\n' "$1"
    [ ! -e "boot/initrd.img-$1" ] || printf '\tinitrd\t/boot/initrd.img-%s\n' "$1"
    echo '}'
}
mkdir -p boot/grub
{
    echo "set default=\"${default:-0}\""
    print_entry "$(echo "$kernels" | head -n 1)" gnulinux-simple-lab
    echo "submenu 'Advanced options for Proxmox VE GNU/Linux' \$menuentry_id_option 'gnulinux-advanced-lab' {"
    for kernel in $kernels; do print_entry "$kernel" "gnulinux-$kernel-advanced-lab"; done
    echo '}'
} >"boot/grub/grub.cfg.$$"
mv "boot/grub/grub.cfg.$$" boot/grub/grub.cfg
