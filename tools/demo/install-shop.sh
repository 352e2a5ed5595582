#!/bin/sh
# Installs shop 1.4.0 in a container, and publishes 2.0.0 in its vendor's repository. The only argument is the text of shop.pl.
set -eu
umask 022
export PATH=/usr/sbin:/usr/bin
program=$1

# The boot mounts a new /tmp.
if ! timeout 300 sh -c 'until systemctl is-system-running --wait 2>/dev/null | grep -qE "running|degraded"; do sleep 0.2; done'; then
    echo "The shop's container has not booted within five minutes." >&2
    exit 1
fi

package=$(mktemp -d)
chmod 755 "$package"
mkdir -p /srv/vendor "$package/DEBIAN" "$package/usr/bin" "$package/usr/lib/systemd/system"
cd /srv/vendor

cat >"$package/usr/lib/systemd/system/shop.service" <<END
[Service]
ExecStart=/usr/bin/shop
StateDirectory=shop
[Install]
WantedBy=multi-user.target
END
printf '%s\n' '#!/bin/sh' 'systemctl daemon-reload' 'systemctl --quiet enable shop' 'systemctl restart shop' >"$package/DEBIAN/postinst"

for version in 1.4.0 2.0.0; do
    printf '%s\n' "$program" | sed "s/@VERSION@/$version/" >"$package/usr/bin/shop"
    chmod 755 "$package/usr/bin/shop" "$package/DEBIAN/postinst"
    printf '%s\n' 'Package: shop' "Version: $version" 'Architecture: all' 'Maintainer: Demo <demo@example.invalid>' \
        'Description: takes orders' >"$package/DEBIAN/control"
    file=shop_$version.deb
    dpkg-deb -Zgzip --build "$package" "$file" >/dev/null
    cat "$package/DEBIAN/control"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$file" "$(stat -c %s "$file")" "$(sha256sum "$file")"
done >Packages
printf 'Label: Shop vendor\nSuite: stable\nDate: %s\nSHA256:\n %.64s %s Packages\n' \
    "$(date -Ru)" "$(sha256sum Packages)" "$(stat -c %s Packages)" >Release
printf 'deb [trusted=yes] copy:%s ./\n' /srv/vendor /srv/security >/etc/apt/sources.list
rm -r "$package"

# A timer's job would make the update wait for it. The two units can't work in a container.
# shellcheck disable=SC2046 # names of units
systemctl --quiet mask --now sys-kernel-debug.mount systemd-modules-load.service $(cd /usr/lib/systemd/system && echo *.timer)
systemctl reset-failed
dpkg --install shop_1.4.0.deb >/dev/null
