# shellcheck shell=sh
# Configures Miniflux with PostgreSQL in the same guest, a user and an API key: miniflux.sh PORT CHANNEL
if [ "$2" = Image ]; then
    export DATABASE_URL='host=postgres user=postgres sslmode=disable'
    run_sql() { docker exec stack-postgres-1 /usr/lib/postgres/bin/psql -h 127.0.0.1 -U postgres -qc "$1"; }
    sh "$(dirname "$0")/../guest.sh" start_application postgres 5432 Image
    for _ in $(seq 30); do
        if run_sql SELECT; then break; fi
        sleep 2
    done
    docker run --rm --network stack_default --env DATABASE_URL "$IMAGE" -migrate
else
    export DATABASE_URL='host=/run/postgresql user=miniflux dbname=miniflux sslmode=disable'
    run_sql() { runuser -u miniflux -- psql -qc "$1"; }
    runuser -u postgres -- psql -q -c 'CREATE ROLE miniflux LOGIN' -c 'CREATE DATABASE miniflux OWNER miniflux'
    runuser -u miniflux -- miniflux -migrate
fi
printf '%s\n' "DATABASE_URL=$DATABASE_URL" "LISTEN_ADDR=0.0.0.0:$1" RUN_MIGRATIONS=1 ARGS= >/etc/default/miniflux
run_sql "
    INSERT INTO users (username, password) VALUES ('owner', '');
    INSERT INTO integrations (user_id) SELECT id FROM users;
    INSERT INTO api_keys (user_id, token, description) SELECT id, 'owner', 'clients' FROM users"
