# shellcheck shell=sh
# Configures Meilisearch without telemetry: meilisearch.sh PORT
echo "ARGS=--http-addr 0.0.0.0:$1 --no-analytics --log-level WARN --max-indexing-memory 64MiB" >/etc/default/meilisearch
