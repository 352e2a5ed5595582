# shellcheck shell=sh
# Configures JSON Server with one collection, and with an option that version 1 no longer has: json-server.sh PORT
echo "ARGS=--host 0.0.0.0 --port $1 --quiet db.json" >/etc/default/json-server
echo '{"words": []}' >/var/lib/json-server/db.json
chown json-server: /var/lib/json-server/db.json
