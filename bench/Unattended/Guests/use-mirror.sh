#!/bin/sh
# Makes the year's mirror the source of this machine, and installs what that has newer: use-mirror.sh host|guest
set -eu
key=/usr/share/keyrings/debian-archive-keyring.gpg
if [ "$1" = host ]; then
    # A host of the lab finds each server of its sources below /srv/mirror.
    rm -rf /srv/mirror
    ln -s /var/lib/mirror /srv/mirror
    cp --remove-destination /srv/mirror/key.gpg "$key"
    cp --remove-destination /srv/mirror/key.gpg /usr/share/keyrings/proxmox-archive-keyring.gpg
else
    mirror=http://10.99.255.254/mirror
    key=/etc/apt/keyrings/mirror.gpg
    curl -fsS -o "$key" "$mirror/key.gpg"
    rm -f /etc/apt/sources.list.d/*
    printf "deb [signed-by=$key] $mirror/%s main\n" 'debian.example.invalid/debian trixie' \
        'debian.example.invalid/debian trixie-updates' 'security.example.invalid/debian-security trixie-security' >/etc/apt/sources.list
fi

apt-get -qq update --error-on=any
apt-get -qq -o Dpkg::Options::=--force-confold dist-upgrade >/dev/null
