# shellcheck shell=sh
# Configures SeaweedFS with its master, a volume server and a filer in one process: weed.sh PORT
echo "ARGS=server -dir=/var/lib/weed -ip=127.0.0.1 -ip.bind=0.0.0.0 -master.volumeSizeLimitMB=16 -master.telemetry=false" \
    "-filer -filer.port=$1" >/etc/default/weed
