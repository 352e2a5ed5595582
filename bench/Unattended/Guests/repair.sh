#!/bin/sh
# What the owner does by hand: repair.sh package SOURCE NUMBER FILE... | project [TAG] | php-socket
set -eu
case $1 in
    package)
        # Back to the files of the version before, and never the bad version again.
        printf 'Package: src:%s\nPin: version *+year%s\nPin-Priority: -1\n' "$2" "$3" >"/etc/apt/preferences.d/bad-${2%.*}"
        shift 3
        cd "$(mktemp -d)"
        for file; do
            name=${file##*/}
            if dpkg-query --show "${name%%_*}" 2>/dev/null | grep -q year; then curl -fsSO "http://10.99.255.254/mirror/$file"; fi
        done
        dpkg --force-confnew --install ./*.deb >/dev/null 2>&1
        dpkg --configure --pending >/dev/null
        ;;
    project)
        cd /opt/shop
        echo "TAG=${2:-latest}" >.env
        docker compose --progress quiet up --detach --pull always
        docker compose --progress quiet restart proxy
        ;;
    php-socket)
        # Debian keeps this link at the socket of its newest PHP.
        sed -i 's/php8.2-fpm.sock/php-fpm.sock/' /etc/nginx/sites-available/default
        systemctl reload nginx
        ;;
esac
