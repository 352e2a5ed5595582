#!/bin/sh
# Configures a guest of the estate the way its owner would: set-up.sh NAME
# The guest is shut down afterwards and kept as a template, so most services read their configuration only at the next boot.
set -eu
umask 022
until systemctl is-system-running --wait 2>/dev/null | grep -q 'running\|degraded'; do sleep 0.2; done

set_up_dns() {
    rm -f /etc/unbound/unbound.conf.d/root-auto-trust-anchor-file.conf
    cat >/etc/unbound/unbound.conf.d/lan.conf <<'END'
server:
    interface: 0.0.0.0
    access-control: 10.99.0.0/16 allow
    module-config: "iterator"
    local-zone: "lan." static
    local-data: "dns-01.lan. A 10.99.0.101"
    local-data: "proxy-01.lan. A 10.99.0.102"
    local-data: "app-01.lan. A 10.99.0.103"
    local-data: "db-01.lan. A 10.99.0.104"
    local-data: "mail-01.lan. A 10.99.0.105"
    local-data: "files-01.lan. A 10.99.0.106"
    local-data: "gateway-01.lan. A 10.99.0.107"
    local-data: "home-01.lan. A 10.99.0.108"
    local-data: "home.lan. A 10.99.0.102"
    local-data: "notes.lan. A 10.99.0.102"
    local-data: "photos.lan. A 10.99.0.102"
    local-data: "shop.lan. A 10.99.0.102"
    local-data: "wiki.lan. A 10.99.0.102"
forward-zone:
    name: "."
    forward-addr: 10.99.255.254
END
    echo 'nameserver 10.99.255.254' >/etc/resolv.conf
}

add_site() { # NAME LOCATION
    cat >"/etc/nginx/sites-available/$1" <<END
server {
    listen 443 ssl;
    server_name $1.lan;
    ssl_certificate /etc/ssl/certs/lan.pem;
    ssl_certificate_key /etc/ssl/private/lan.key;
    location / { $2 }
}
END
    ln -s "../sites-available/$1" /etc/nginx/sites-enabled/
}

set_up_proxy() {
    openssl req -quiet -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=home.lan -days 3650 \
        -addext subjectAltName=DNS:home.lan,DNS:notes.lan,DNS:photos.lan,DNS:wiki.lan \
        -keyout /etc/ssl/private/lan.key -out /etc/ssl/certs/lan.pem
    mkdir /var/www/home
    echo 'welcome home' >/var/www/home/index.html
    add_site home 'root /var/www/home;'
    add_site notes 'proxy_pass http://app-01.lan:8000;'
    add_site photos 'proxy_pass http://files-01.lan;'
    # shellcheck disable=SC2016 # for nginx
    add_site wiki 'proxy_pass http://app-01.lan; proxy_set_header Host $host;'
    cat >>/etc/haproxy/haproxy.cfg <<'END'

listen shop
    bind :8080
    no log
    server home home-01.lan:8080
END
}

set_up_app() {
    mkdir -p /opt/notes /var/www/wiki
    cat >/opt/notes/notes.py <<'END'
import psycopg2

# Opened at the first request and never renewed, as in many small applications.
connection = None


def application(environ, start_response):
    global connection
    try:
        if connection is None:
            connection = psycopg2.connect(host="db-01.lan", user="notes", connect_timeout=5)
            connection.autocommit = True
        with connection.cursor() as cursor:
            if environ["REQUEST_METHOD"] == "POST":
                cursor.execute("INSERT INTO notes VALUES (%s)", [environ["QUERY_STRING"]])
            cursor.execute("SELECT text FROM notes")
            status, body = "200 OK", " ".join(["notes"] + [row[0] for row in cursor])
    except psycopg2.Error as error:
        status, body = "500 Internal Server Error", str(error)
    start_response(status, [("Content-Type", "text/plain"), ("Content-Length", str(len(body.encode())))])
    return [body.encode()]
END
    cat >/etc/systemd/system/notes.service <<'END'
[Unit]
After=network.target
[Service]
User=www-data
WorkingDirectory=/opt/notes
ExecStart=/usr/bin/gunicorn --bind 0.0.0.0:8000 notes
Restart=on-failure
[Install]
WantedBy=multi-user.target
END
    systemctl --quiet enable notes
    cat >/var/www/wiki/index.php <<'END'
<?php
$database = new mysqli('db-01.lan', 'wiki', '', 'wiki');
if ($_SERVER['REQUEST_METHOD'] == 'POST') $database->execute_query('INSERT INTO pages VALUES (?)', [$_SERVER['QUERY_STRING']]);
echo 'wiki ', implode(' ', array_column($database->query('SELECT text FROM pages')->fetch_all(), 0));
END
    echo '<?php echo "php ", 6 * 7;' >/var/www/wiki/about.php
    cat >/etc/apache2/sites-available/wiki.conf <<'END'
<VirtualHost *:80>
    ServerName wiki.lan
    DocumentRoot /var/www/wiki
</VirtualHost>
END
    echo 'ServerName app-01.lan' >/etc/apache2/conf-enabled/name.conf
    a2enmod -q proxy_fcgi
    a2enconf -q "$(basename /etc/apache2/conf-available/php*-fpm.conf)"
    a2ensite -q wiki
    sed -i '/^-l /d' /etc/memcached.conf
    echo '-l 0.0.0.0' >>/etc/memcached.conf
}

set_up_db() {
    runuser -u postgres -- psql -q -c 'CREATE ROLE notes LOGIN' -c 'CREATE DATABASE notes OWNER notes' -c '\c notes' \
        -c 'SET ROLE notes' -c 'CREATE TABLE notes (text text)'
    for cluster in /etc/postgresql/*/main; do
        printf '%s\n' "listen_addresses = '*'" 'shared_buffers = 16MB' 'fsync = off' 'ssl = off' >"$cluster/conf.d/lan.conf"
        echo 'host notes notes 10.99.0.0/16 trust' >>"$cluster/pg_hba.conf"
    done
    mariadb -e "CREATE DATABASE wiki; CREATE TABLE wiki.pages (text text); CREATE USER wiki; GRANT ALL ON wiki.* TO wiki"

    # Small files keep the lab's snapshots fast, because those copy everything that a guest has written.
    printf '%s\n' '[mariadbd]' 'bind-address = 0.0.0.0' skip-name-resolve skip-ssl 'innodb_log_file_size = 4M' \
        'innodb_buffer_pool_size = 16M' 'innodb_flush_log_at_trx_commit = 2' >/etc/mysql/mariadb.conf.d/90-lan.cnf
    systemctl restart mariadb
    printf '%s\n' 'bind 0.0.0.0' 'protected-mode no' 'appendonly yes' >>/etc/redis/redis.conf
}

set_up_mail() {
    useradd --create-home owner
    postconf -e myhostname=mail-01.lan mydestination=mail-01.lan inet_interfaces=all inet_protocols=ipv4 home_mailbox=Maildir/ \
        mailbox_command= mynetworks=10.99.0.0/16 default_transport=smtp relay_transport=relay smtpd_tls_security_level=none
    cat >/etc/dovecot/local.conf <<'END'
mail_driver = maildir
mail_path = ~/Maildir
mail_inbox_path = ~/Maildir
ssl = no
auth_allow_cleartext = yes
END
    echo 'owner:{PLAIN}letters' >/etc/dovecot/users
    cat >/etc/dovecot/conf.d/auth-system.conf.ext <<'END'
passdb passwd-file {
  passwd_file_path = /etc/dovecot/users
}
userdb passwd {
}
END
}

set_up_files() {
    install -d -m 755 /srv/ftp
    install -d -o ftp /srv/ftp/scans
    install -d -m 777 /srv/share
    cat >/etc/samba/smb.conf <<'END'
[global]
map to guest = bad user
load printers = no
disable netbios = yes
[share]
path = /srv/share
guest ok = yes
read only = no
END
    systemctl --quiet disable nmbd samba-ad-dc
    printf '%s\n' listen=YES anonymous_enable=YES write_enable=YES anon_upload_enable=YES seccomp_sandbox=NO \
        secure_chroot_dir=/var/run/vsftpd/empty pam_service_name=vsftpd >/etc/vsftpd.conf
    printf '%s\n' 'reverse lookup = no' '[photos]' 'path = /var/www/html' >/etc/rsyncd.conf
    systemctl --quiet enable rsync
}

set_up_gateway() {
    cat >/etc/nftables.conf <<'END'
flush ruleset
table ip gateway {
    chain in { type nat hook prerouting priority dstnat; tcp dport 8000 dnat to 10.99.255.254:80; }
    chain out { type nat hook postrouting priority srcnat; ct status dnat masquerade; }
}
END
    echo 'net.ipv4.ip_forward = 1' >/etc/sysctl.d/50-gateway.conf
    systemctl --quiet enable nftables

    # The client reads only the greeting, which sshd would penalise.
    echo 'PerSourcePenalties no' >/etc/ssh/sshd_config.d/lan.conf
    echo 'Allow 10.99.0.0/16' >>/etc/tinyproxy/tinyproxy.conf
}

push_image() { # TAG COMMAND
    root=$(mktemp -d)
    chmod 755 "$root"
    mkdir -p "$root/bin" "$root/www/cgi-bin"
    cp /usr/bin/busybox "$root/bin"
    ln -s busybox "$root/bin/sh"
    printf '%s\n' "$2" >"$root/start"
    cat >"$root/www/cgi-bin/index.cgi" <<END
#!/bin/sh
[ $1 != ReturnsErrors ] || { printf 'Status: 500 Internal Server Error\r\n\r\n'; exit; }
[ $1 != Hangs ] || sleep 30
[ "\$REQUEST_METHOD" != POST ] || echo "\$QUERY_STRING image-$1" >>/data/orders || exit
printf 'Content-Type: text/plain\r\n\r\nshop image-$1\n'
[ "\$REQUEST_METHOD" = POST ] || cat /data/orders
END
    chmod 755 "$root/www/cgi-bin/index.cgi"
    tar -C "$root" -c . | docker import -c 'CMD ["/bin/sh", "/start"]' - "127.0.0.1:5000/shop:$1" >/dev/null
    docker push --quiet "127.0.0.1:5000/shop:$1"
    docker image rm "127.0.0.1:5000/shop:$1" >/dev/null
    rm -rf "$root"
}

set_up_home() {
    printf '%s\n' 'listener 1883' 'allow_anonymous true' 'autosave_interval 1' 'autosave_on_changes true' 'log_type error' \
        'max_queued_messages 0' >/etc/mosquitto/conf.d/lan.conf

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

    # A night publishes an update by pointing "latest" at one of these, which are named after the judge's breakages.
    serve='busybox httpd -f -h /www'
    for tag in latest None ReturnsErrors Hangs; do push_image "$tag" "exec $serve"; done
    push_image WontStart 'echo "missing setting SHOP_SECRET" >&2; exit 1'
    push_image BindsToLoopback "exec $serve -p 127.0.0.1:80"
    push_image MovesSocket "exec $serve -p 8000"
    push_image CrashesLate "[ -e /crashed ] || { $serve & sleep 60; }; : >/crashed; exit 1"
    mkdir /opt/shop
    cat >/opt/shop/compose.yaml <<'END'
services:
  shop:
    image: 127.0.0.1:5000/shop:latest
    volumes: ["data:/data"]
    ports: ["8080:80"]
    restart: always
    stop_signal: SIGKILL
volumes:
  data:
END
    docker compose --progress quiet --project-directory /opt/shop up --detach
    docker inspect --format '{{.Image}}' shop-shop-1 >/opt/shop/first-image
}

# As the server's package does. The program and its unit come from the build under test, in a layer below this guest.
set_up_nannyorleans() {
    useradd --system --user-group --home-dir /var/lib/nannyorleans --shell /usr/sbin/nologin nannyorleans
    install -d -m 700 -o nannyorleans -g nannyorleans /var/lib/nannyorleans /var/backups/nannyorleans
    install -D -m 600 /dev/stdin /etc/nannyorleans/nannyorleans.env <<'END'
NANNY_urls=http://*:8090;https://*:8443
NANNY_ADMIN_PASSWORD="a password for one night"
END

    # The server lives for minutes, so optimising its code would only take processor time from the other nights.
    install -D -m 644 /dev/stdin /etc/systemd/system/nanny-api.service.d/short-lived.conf <<'END'
[Service]
Environment=DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=0x1000 DOTNET_EnableWriteXorExecute=0
Environment=DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
END
    ln -s /usr/lib/systemd/system/nanny-api.service /etc/systemd/system/multi-user.target.wants/
}

rm -f /etc/resolv.conf /etc/apt/sources.list.d/*
printf 'search lan\nnameserver 10.99.0.101\n' >/etc/resolv.conf
printf '127.0.0.1 localhost\n%s %s.lan %s\n' "$(hostname -I | cut -d ' ' -f 1)" "$1" "$1" >/etc/hosts
for suite in trixie trixie-updates trixie-security; do
    echo "deb [signed-by=/etc/apt/keyrings/mirror.gpg] http://mirror.example.net/mirror/$1 $suite main"
done >/etc/apt/sources.list
: >/etc/apt/keyrings/mirror.gpg # each run fills in its own key

# Timers that are overdue would all fire at each night's first boot.
systemctl list-unit-files --type timer --state enabled --no-legend | cut -d ' ' -f 1 | xargs -r systemctl --quiet disable
systemctl --quiet mask sys-kernel-debug.mount systemd-modules-load.service # they fail in the lab's containers

# This only delays a shutdown during an update. needrestart never restarts it, so it would cost the rivals needless reboots.
[ ! -e /usr/bin/unattended-upgrade ] || systemctl --quiet mask unattended-upgrades.service
mkdir -p /etc/systemd/journald.conf.d
printf '[Journal]\nSystemMaxFileSize=1M\nSystemMaxUse=8M\n' >/etc/systemd/journald.conf.d/small.conf
"set_up_${1%-01}"
