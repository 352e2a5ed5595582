#!/bin/sh
# Makes a machine with systemd and some of Debian's packages of the system it runs in: packages.sh MIRROR RELEASE PACKAGE...
# It has no source of packages and none of the lab's own packages. Debian's files of all that is installed stay in /srv/debs.
set -eu
umask 022
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list
shift 2
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
dpkg --purge lab-db lab-slow lab-tls lab-web 2>/dev/null
apt-get -q update
apt-get -q -y dist-upgrade
apt-get -q -y --no-install-recommends install systemd systemd-sysv dbus iproute2 "$@"

mkdir -p /srv/debs
cd /srv/debs
dpkg-query --show --showformat '${Package}\n' | xargs apt-get -q -o APT::Sandbox::User=root -o Acquire::Retries=3 download
rm -rf /usr/sbin/policy-rc.d /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*
echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/lab

# LXC sets the network up, and nothing starts by the guest's own clock.
systemctl mask systemd-networkd.service apt-daily.timer apt-daily-upgrade.timer console-getty.service
