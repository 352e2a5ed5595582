#!/bin/sh
# Makes a container that boots with systemd and has real services of the base it runs in: services.sh MIRROR RELEASE
# Debian's own files of some packages stay in /srv/debs, so that a test can install them once more as a newer version.
# /srv/more and /srv/mariadb have packages that only a few tests install.
set -eu
umask 022
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list.d/making.list
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
apt-get -q update
DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install \
    systemd systemd-sysv dbus cron iproute2 logrotate needrestart nginx openssh-server postgresql-17 tzdata
mkdir -p /srv/debs /srv/more/partial /srv/mariadb/partial
apt-get -q -y --no-install-recommends -o Dir::Cache::archives=/srv/more --download-only install apache2 openssl supervisor
apt-get -q -y --no-install-recommends -o Dir::Cache::archives=/srv/mariadb --download-only install mariadb-server
cd /srv/debs
apt-get -q download systemd systemd-sysv dbus cron logrotate nginx openssh-server postgresql-17 tzdata libc6 libssl3t64
rm -rf /usr/sbin/policy-rc.d /etc/apt/sources.list.d/making.list /var/lib/apt/lists/* /var/cache/apt/*

# LXC sets the network up, and the container's apt is the tests' alone. Each test starts the services that it is about.
systemctl mask systemd-networkd.service apt-daily.timer apt-daily-upgrade.timer console-getty.service
systemctl disable nginx.service postgresql.service
