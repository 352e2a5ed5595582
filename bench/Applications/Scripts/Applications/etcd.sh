# shellcheck shell=sh
# Configures etcd as a single member: etcd.sh PORT
echo "ARGS=--data-dir /var/lib/etcd/data --listen-client-urls http://0.0.0.0:$1 --advertise-client-urls http://127.0.0.1:$1" \
    >/etc/default/etcd
