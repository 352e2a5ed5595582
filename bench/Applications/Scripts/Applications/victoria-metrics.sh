# shellcheck shell=sh
# Configures VictoriaMetrics with a flag that later versions no longer have: victoria-metrics.sh PORT
echo "ARGS=-httpListenAddr=:$1 -storageDataPath=/var/lib/victoria-metrics -relabelDebug=false" >/etc/default/victoria-metrics
