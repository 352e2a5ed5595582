#!/bin/sh
# Lists the night's updates in this guest: `installed NAME` for those that it has, and `seen NAME` for those that it has ever had.
# It prints `rebooted` if the guest has booted again since the night began, and `outdated` if a process uses a replaced library.
[ -e /run/first-boot ] || echo rebooted
! grep -qs ' /usr/lib/.*\.so.* (deleted)$' /proc/[0-9]*/maps || echo outdated
dpkg-query --show --showformat '${Version} ${Package}\n' | sed -n 's/.*+night1 /installed /p'
sed -n 's/.* upgrade \([^:]*\):.*+night1$/seen \1/p' /var/log/dpkg.log
if [ -e /opt/shop ]; then
    docker inspect --format '{{.Image}}' shop-shop-1 | cmp -s - /opt/shop/first-image || echo 'installed shop-image'
    ! grep -qv image-latest /var/lib/docker/volumes/shop_data/_data/orders || echo 'seen shop-image'
fi
