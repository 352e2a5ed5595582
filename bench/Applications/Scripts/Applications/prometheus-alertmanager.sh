# shellcheck shell=sh
# Configures Alertmanager without peers or receivers: prometheus-alertmanager.sh PORT
config=/etc/prometheus-alertmanager/config.yml
echo '{route: {receiver: nobody}, receivers: [{name: nobody}]}' >"$config"
echo "ARGS=--config.file=$config --storage.path=/var/lib/prometheus-alertmanager --web.listen-address=:$1 --cluster.listen-address=" \
    >/etc/default/prometheus-alertmanager

# Debian's build doesn't embed its templates.
mkdir -p /usr/share/prometheus/alertmanager
touch /usr/share/prometheus/alertmanager/default.tmpl /usr/share/prometheus/alertmanager/email.tmpl
