# shellcheck shell=sh
# Configures MinIO on a single drive, with one bucket and without update checks: minio.sh PORT
printf '%s\n' "ARGS=server --address :$1 /var/lib/minio/data" MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CI_CD=1 >/etc/default/minio
install -d -o minio /var/lib/minio/data /var/lib/minio/data/words
