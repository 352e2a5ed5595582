#!/bin/sh
# Prints a tar archive for the root of the emulated machine. /lab/repository has three states of a repository with packages that are named
# and related like Proxmox's kernels, and /usr/src has a DKMS module that builds for every series but 7.0.
set -eu
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p root/lab/repository root/usr/src/accelerator-1.0 root/usr/sbin tree

# build NAME VERSION [DEPENDS]: packs what is in tree.
build() {
    mkdir -p tree/DEBIAN
    printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: Lab <lab@example.org>\nDescription: test package\n' "$1" "$2" \
        >tree/DEBIAN/control
    [ -z "${3:-}" ] || echo "Depends: $3" >>tree/DEBIAN/control
    file=root/lab/repository/$1_$2_all.deb
    dpkg-deb -Znone -b tree "$file" >/dev/null
    printf '%s\nFilename: ./%s\nSize: %s\nSHA256: %s\n\n' \
        "$(cat tree/DEBIAN/control)" "${file##*/}" "$(stat -c %s "$file")" "$(sha256sum <"$file" | cut -d ' ' -f 1)" >>index
    rm -r tree
}

# add_hooks SCRIPT ACTION RELEASE: the first hook that fails keeps the others from running, as in Proxmox's packages.
add_hooks() {
    cat >"tree/DEBIAN/$1" <<END
#!/bin/sh
[ "\$1" != $2 ] || exec run-parts --exit-on-error --arg=$3 --arg=/boot/vmlinuz-$3 /etc/kernel/$1.d
END
    chmod 755 "tree/DEBIAN/$1"
}

# build_kernel SERIES VERSION: every image is the same real kernel.
build_kernel() {
    mkdir -p tree/DEBIAN tree/boot
    ln -s ../lab/vmlinuz "tree/boot/vmlinuz-$2-pve"
    add_hooks postinst configure "$2-pve"
    add_hooks prerm remove "$2-pve"
    add_hooks postrm remove "$2-pve"
    build "proxmox-kernel-$2-pve-signed" "$2"
    build "proxmox-kernel-$1" "$2" "proxmox-kernel-$2-pve-signed | proxmox-kernel-$2-pve"
    mkdir -p "tree/usr/lib/modules/$2-pve/build/include"
    build "proxmox-headers-$2-pve" "$2"
    build "proxmox-headers-$1" "$2" "proxmox-headers-$2-pve"
}

# build_defaults SERIES VERSION
build_defaults() {
    build proxmox-default-kernel "$2" "proxmox-kernel-$1"
    build proxmox-default-headers "$2" "proxmox-headers-$1"
}

build proxmox-ve 9.0.0 proxmox-default-kernel
build_kernel 6.17 6.17.13-2
build_defaults 6.17 2.0.0
cp index root/lab/repository/first
build_kernel 6.17 6.17.13-5
build_kernel 7.0 7.0.14-1
build_defaults 7.0 2.1.0
cp index root/lab/repository/second
build_kernel 6.17 6.17.13-6
cp index root/lab/repository/third

# The machine has no compiler, so the build delivers one of the running kernel's modules.
cat >root/usr/src/accelerator-1.0/dkms.conf <<'END'
PACKAGE_NAME=accelerator
PACKAGE_VERSION=1.0
BUILT_MODULE_NAME[0]=accelerator
DEST_MODULE_LOCATION[0]=/updates/dkms
STRIP[0]=no
MAKE[0]="sh build $kernelver"
AUTOINSTALL=yes
END
cat >root/usr/src/accelerator-1.0/build <<'END'
case $1 in 7.*) echo 'error: too old for this kernel' >&2 && exit 1 ;; esac
xz -dc "$(modinfo -n dummy)" >accelerator.ko
END

# A real one would take minutes, and lack the modules of the kernel behind these names.
cat >root/usr/sbin/update-initramfs <<'END'
#!/bin/sh
case $1 in
    --version) echo initramfs-tools ;;
    -c) ln -f /lab/initrd "/boot/initrd.img-$3" ;;
    -d) rm -f "/boot/initrd.img-$3" ;;
esac
END
chmod 755 root/usr/sbin/update-initramfs
tar -C root -c lab/repository usr/src usr/sbin/update-initramfs
