#!/bin/sh
# Follows debian12-archive.sh. Installs real services, and fetches all packages that their upgrade to Debian 13 can ask for.
# Further arguments name the packages to install instead of the usual services.
# shellcheck disable=SC2154 # the first part sets $pool
mirror=$2
shift 2
usual=
[ $# -gt 0 ] || { usual=yes && set -- nginx postgresql mariadb-server dovecot-imapd; }
echo "deb $mirror bookworm main" >/etc/apt/sources.list
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
apt-get -q update
apt-get -q -y dist-upgrade
apt-get -q -y --no-install-recommends install systemd systemd-sysv dbus iproute2 "$@"
rm /usr/sbin/policy-rc.d

# LXC sets the network up, and the container's apt is the tests' alone. Each test enables the services that it is about.
systemctl mask systemd-networkd.service apt-daily.timer apt-daily-upgrade.timer console-getty.service
[ -z "$usual" ] || systemctl disable nginx.service postgresql.service mariadb.service dovecot.service

echo "deb $mirror trixie main" >/etc/apt/sources.list
apt-get -q update
apt-cache dumpavail | sed -n 's/^Package: //p' | sort -u >/tmp/available
apt-get -s dist-upgrade >/tmp/simulated
apt-get -s --no-install-recommends dist-upgrade >>/tmp/simulated
{
    awk '$1 == "Inst" { print $2 }' /tmp/simulated
    dpkg-query --show --showformat '${Package}\n'
} | sort -u | comm -12 - /tmp/available | sed 's|$|/trixie|' >/tmp/wanted
cd "$pool" || exit
xargs apt-get -q -o APT::Sandbox::User=root -o Acquire::Retries=3 download </tmp/wanted

# apt writes an epoch as %3a, which would have to be escaped in the index.
for deb in *%3a*; do mv "$deb" "$(echo "$deb" | sed 's/_[0-9]*%3a/_/')"; done
pooled | publish
