#!/bin/sh
# Packs Debian's packages of one source again with a higher version: repack.sh POOL NUMBER good|bad FILE...
set -eu
umask 022
pool=$1 suffix=+year$2 kind=$3
shift 3
versions=$(for file; do dpkg-deb --field "$file" Version; done | sort -u)

spoil() { # NAME
    case $1 in
        php8.4-fpm) # listens on another socket: nginx answers 502
            sed -i 's|^listen = .*|listen = /run/php/php8.4.sock|' etc/php/8.4/fpm/pool.d/www.conf
            ;;
        unbound) # starts, and then hangs
            mkdir usr/lib/systemd/system/unbound.service.d
            # shellcheck disable=SC2016 # for systemd
            printf '[Service]\nExecStartPost=/bin/sh -c "kill -STOP $MAINPID"\n' >usr/lib/systemd/system/unbound.service.d/new.conf
            ;;
        nftables) # switches forwarding off
            mkdir -p usr/lib/sysctl.d
            echo 'net.ipv4.ip_forward = 0' >usr/lib/sysctl.d/99-nftables.conf
            sed -i '1a /usr/lib/systemd/systemd-sysctl --prefix net.ipv4' DEBIAN/postinst
            ;;
        postgresql-17) # does not start
            sed -i 's/libzstd\.so\.1/libzstd.so.9/' usr/lib/postgresql/17/bin/postgres
            ;;
        lighttpd) # stops its service, and stays half configured
            # shellcheck disable=SC2016 # for the package's script
            sed -i '1a [ "$1" != configure ] || { systemctl stop lighttpd; echo "cannot convert the settings" >&2; exit 1; }' \
                DEBIAN/postinst
            ;;
    esac
}

for file; do
    tree=$(mktemp -d)
    dpkg-deb --raw-extract "$file" "$tree/package"
    cd "$tree/package"
    name=$(sed -n 's/^Package: //p' DEBIAN/control)
    sed -i "s/^Version: .*/&$suffix/; s/^\(Source: .* (.*\))\$/\1$suffix)/" DEBIAN/control
    for version in $versions; do sed -i "s/(= $version)/(= $version$suffix)/g" DEBIAN/control; done
    [ "$kind" = good ] || spoil "$name"
    dpkg-deb -Znone --build . "$pool/${name}_${suffix#+}.deb" >/dev/null
    cd /
    rm -rf "$tree"
done
