# shellcheck shell=sh
# Configures Prometheus to accept remote writes: prometheus.sh PORT
echo 'scrape_configs: []' >/etc/prometheus/prometheus.yml
echo "ARGS=--config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/var/lib/prometheus/data --web.listen-address=:$1" \
    --web.enable-remote-write-receiver >/etc/default/prometheus
