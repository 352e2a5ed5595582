#!/bin/sh
# Packs a stand-in for a new kernel of the hosts, and the package that brings it: kernel.sh POOL NUMBER. Number 0 is the one that runs.
set -eu
umask 022
version=6.17.4-$(($2 + 1))
suffix=+year$2
[ "$2" != 0 ] || suffix=
image=proxmox-kernel-$version-pve-signed

pack() { # POOL NAME VERSION FIELD
    mkdir -p "$tree/DEBIAN"
    printf '%s\n' "Package: $2" "Version: $3" "$4" 'Architecture: amd64' 'Installed-Size: 1024' \
        'Maintainer: Proxmox Support Team <support@example.invalid>' 'Description: Proxmox Kernel Image' >"$tree/DEBIAN/control"
    chmod 755 "$tree"
    dpkg-deb --root-owner-group -Znone --build "$tree" "$1/${2}_$version.deb" >/dev/null
    rm -rf "$tree"
}

tree=$(mktemp -d)
mkdir -p "$tree/boot" "$tree/usr/lib/modules/$version-pve"
echo "kernel $version" >"$tree/boot/vmlinuz-$version-pve"
mkdir "$tree/DEBIAN"
for step in postinst postrm; do
    printf '#!/bin/sh\nexec run-parts --exit-on-error --arg=%s /etc/kernel/%s.d\n' "$version-pve" "$step" >"$tree/DEBIAN/$step"
    chmod 755 "$tree/DEBIAN/$step"
done
pack "$1" "$image" "$version" 'Section: admin'
tree=$(mktemp -d)
pack "$1" proxmox-kernel-6.17 "$version$suffix" "Depends: $image"
