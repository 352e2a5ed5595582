# shellcheck shell=sh
# Configures the Pushgateway to save its metrics every second: prometheus-pushgateway.sh PORT
echo "ARGS=--web.listen-address=:$1 --persistence.file=metrics --persistence.interval=1s" >/etc/default/prometheus-pushgateway
