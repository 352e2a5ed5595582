#!/bin/sh
# Gives a machine its job: set-up.sh NAME|host
set -eu
umask 022

if [ "$1" = host ]; then
    dpkg --purge lab-db lab-slow lab-tls lab-web >/dev/null
    exit 0
fi

until systemctl is-system-running --wait 2>/dev/null | grep -q 'running\|degraded'; do sleep 0.2; done

php_site() { # SOCKET
    cat >/etc/nginx/sites-available/default <<END
server {
    listen 80;
    root /var/www/html;
    location / {
        include fastcgi_params;
        fastcgi_param SCRIPT_FILENAME /var/www/html/index.php;
        fastcgi_pass unix:$1;
    }
}
END
    systemctl reload nginx
}

case $1 in
    web-01)
        runuser -u postgres -- psql -q -c 'CREATE ROLE "www-data" LOGIN' -c 'CREATE DATABASE site OWNER "www-data"'
        runuser -u www-data -- psql -q site -c 'CREATE TABLE visits (id serial)'
        cat >/var/www/html/index.php <<'END'
<?php
$database = pg_connect('dbname=site');
if (isset($_GET['add'])) pg_query($database, 'INSERT INTO visits DEFAULT VALUES');
echo 'rows ', pg_fetch_result(pg_query($database, 'SELECT count(*) FROM visits'), 0, 0);
END
        php_site /run/php/php8.4-fpm.sock
        ;;
    wiki-01)
        echo '<?php echo "wiki ", 6 * 7;' >/var/www/html/index.php
        php_site /run/php/php8.2-fpm.sock
        # So that its upgrade brings the year's security fixes, as one from Debian's own archive does.
        mirror=http://10.99.255.254/mirror key=/etc/apt/keyrings/mirror.gpg
        curl -fsS -o "$key" "$mirror/key.gpg"
        echo "deb [signed-by=$key] $mirror/security.example.invalid/debian-security bookworm-security main" >>/etc/apt/sources.list
        ;;
    dns-01)
        cat >/etc/unbound/unbound.conf.d/home.conf <<'END'
server:
    interface: 0.0.0.0
    access-control: 10.99.0.0/16 allow
    local-zone: "home.arpa." static
    local-data: "nas.home.arpa. A 10.99.0.5"
END
        systemctl restart unbound
        ;;
    gateway-01)
        cat >/etc/nftables.conf <<'END'
flush ruleset
table ip gateway {
    chain in { type nat hook prerouting priority dstnat; tcp dport 8000 dnat to 10.99.255.254:80; }
    chain out { type nat hook postrouting priority srcnat; ct status dnat masquerade; }
}
END
        echo 'net.ipv4.ip_forward = 1' >/etc/sysctl.d/50-gateway.conf
        /usr/lib/systemd/systemd-sysctl --prefix net.ipv4
        systemctl --quiet enable --now nftables
        ;;
    vault-01)
        openssl req -quiet -x509 -newkey rsa:2048 -subj /CN=vault -days 999 -passout pass:open-sesame \
            -keyout /etc/ssl/private/vault.key -out /etc/ssl/certs/vault.pem
        cat >/etc/apache2/sites-available/000-default.conf <<'END'
<VirtualHost *:443>
    ServerName vault
    DocumentRoot /var/www/html
    SSLEngine on
    SSLCertificateFile /etc/ssl/certs/vault.pem
    SSLCertificateKeyFile /etc/ssl/private/vault.key
</VirtualHost>
END
        echo secrets >/var/www/html/index.html
        a2enmod -q ssl

        # Debian lets it wait 90 seconds for the passphrase. Those would be real ones, at each start.
        mkdir /etc/systemd/system/apache2.service.d
        printf '[Service]\nTimeoutStartSec=15\nTimeoutStopSec=5\n' >/etc/systemd/system/apache2.service.d/time.conf
        systemctl daemon-reload
        ;;
    batch-01)
        cat >/usr/local/bin/import-rows <<'END'
#!/bin/sh
row=0
until [ -e /run/import-ends ]; do row=$((row + 1)) && echo "$row" >>/var/lib/imported && sleep 1; done
echo complete >>/var/lib/imported
END
        chmod 755 /usr/local/bin/import-rows
        printf '[Service]\nExecStart=/usr/local/bin/import-rows\n' >/etc/systemd/system/import.service
        systemctl daemon-reload
        ;;
    shop-01)
        # The container's own root file system is an overlay, on which Docker can't make another one.
        echo '{"storage-driver": "vfs", "ip6tables": false, "exec-opts": ["native.cgroupdriver=cgroupfs"]}' >/etc/docker/daemon.json
        cat >/etc/docker/registry/config.yml <<'END'
version: 0.1
log: {level: error, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}
http: {addr: "127.0.0.1:5000"}
END
        systemctl reset-failed
        systemctl restart docker-registry docker
        curl -fsS http://10.99.255.254/mirror/nginx.tar |
            docker import -c 'CMD ["/usr/sbin/nginx"]' - 127.0.0.1:5000/proxy:latest >/dev/null
        docker push --quiet 127.0.0.1:5000/proxy:latest
        mkdir /opt/shop
        cat >/opt/shop/nginx.conf <<'END'
daemon off;
user root root;
events {}
http { access_log off; server { listen 80; location / { proxy_connect_timeout 3s; proxy_pass http://app; } } }
END
        cat >/opt/shop/compose.yaml <<'END'
services:
  migrate:
    image: 127.0.0.1:5000/shop:${TAG:-latest}
    command: [busybox, cp, /shop-schema, /db/schema]
    volumes: ["db:/db"]
  app:
    image: 127.0.0.1:5000/shop:${TAG:-latest}
    volumes: ["db:/db"]
    restart: unless-stopped
    stop_signal: SIGKILL
    depends_on: {migrate: {condition: service_completed_successfully}}
  proxy:
    image: 127.0.0.1:5000/proxy:latest
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
    ports: ["8080:80"]
    restart: unless-stopped
    depends_on: [app]
volumes:
  db:
END
        ;;
esac
