#!/bin/sh
# Makes a machine that boots and has containers of its own of the Debian it runs in: systemd.sh MIRROR RELEASE
set -eu
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install systemd dbus lxc ca-certificates curl wget tinyproxy-bin
rm -rf /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*
