# shellcheck shell=sh
# Configures Valkey for clients on the network, with its default of occasional dumps: valkey-server.sh PORT
echo "ARGS=--bind 0.0.0.0 --port $1 --dir /var/lib/valkey-server --protected-mode no" >/etc/default/valkey-server
