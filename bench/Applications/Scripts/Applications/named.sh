# shellcheck shell=sh
# Configures Debian's BIND with a dynamic zone in its default directory.
echo 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; notify no; };' >/etc/bind/named.conf.options
echo 'zone "home.lan" { type primary; file "home.lan"; allow-update { localnets; }; allow-transfer { localnets; }; };' \
    >/etc/bind/named.conf.local
printf '%s\n' '@ 60 SOA ns owner 1 3600 600 86400 60' '@ 60 NS ns' 'ns 60 A 10.99.0.1' >/var/cache/bind/home.lan
chown bind: /var/cache/bind/home.lan
