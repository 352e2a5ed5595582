# shellcheck shell=sh
# Configures NATS with JetStream, which stores its messages in files: nats-server.sh PORT
echo "ARGS=--port $1 --jetstream --store_dir /var/lib/nats-server" >/etc/default/nats-server
