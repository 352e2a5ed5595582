# shellcheck shell=sh
# Configures Redis for clients on the network, with an append-only file: redis-server.sh PORT
echo "ARGS=--bind 0.0.0.0 --port $1 --dir /var/lib/redis-server --appendonly yes" >/etc/default/redis-server
