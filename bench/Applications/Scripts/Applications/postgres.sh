# shellcheck shell=sh
# Creates a PostgreSQL cluster in the volume of its image: postgres.sh PORT
echo "ARGS=-D /var/lib/postgres -h 0.0.0.0 -p $1 -c unix_socket_directories=" >/etc/default/postgres
echo "user: '$(id -u postgres)'" >/etc/postgres/compose-options
docker volume create stack_postgres
data=$(docker volume inspect --format '{{.Mountpoint}}' stack_postgres)
chown postgres: "$data"

# The image has neither the shell nor the user that initdb needs.
docker run --rm --network none --user "$(id -u postgres)" --env TZ=GMT --volume "$data:/data" --volume /usr/bin/busybox:/bin/sh:ro \
    --volume /etc/passwd:/etc/passwd:ro --entrypoint /usr/lib/postgres/bin/initdb "$IMAGE" --no-sync --auth trust --encoding UTF8 /data
echo 'host all all all trust' >>"$data/pg_hba.conf"
