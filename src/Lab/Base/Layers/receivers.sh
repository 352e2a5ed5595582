#!/bin/sh
# Adds Postfix and ntfy, which receive notifications in tests, to the Debian it runs in: receivers.sh MIRROR RELEASE
set -eu
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list

# Nothing is started here. Each test configures and starts its own.
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
echo 'postfix postfix/main_mailer_type select No configuration' | debconf-set-selections
apt-get -q update
apt-get -q -y --no-install-recommends install postfix ntfy openssl
rm -rf /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*
