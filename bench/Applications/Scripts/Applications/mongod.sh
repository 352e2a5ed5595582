# shellcheck shell=sh
# Configures MongoDB with small journal files, because each snapshot copies them: mongod.sh PORT
echo "ARGS=--dbpath /var/lib/mongod --bind_ip 0.0.0.0 --port $1 --quiet --wiredTigerCacheSizeGB 0.25" \
    '--wiredTigerEngineConfigString log=(file_max=2MB)' >/etc/default/mongod
