# Three identical servers on one machine, with PostgreSQL and HAProxy. Before the first start, beside this file:
#   docker load --input nannyorleans_VERSION_image.tar
#   (umask 077; printf '%s\n' COMPOSE_PROJECT_NAME=nannyorleans NANNY_VERSION=VERSION "POSTGRES_PASSWORD=$(openssl rand -hex 24)" >.env)
#   tls.pem: certificate chain and private key, readable for user 99, which HAProxy's image runs as
# Then: docker compose up --detach

x-program: &program
  image: "nannyorleans:${NANNY_VERSION:?Write the version of the loaded image into .env as NANNY_VERSION}"
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # As long as a server takes to hand over what it does.
  stop_grace_period: 60s
  # Each agent is a connection.
  ulimits: { nofile: { soft: 65536, hard: 65536 } }
  # On one machine all share the keys that the first of them made.
  volumes: ["keys:/var/lib/nannyorleans"]

x-settings: &settings
  NANNY_Silo__Postgres: "Host=db;Database=nanny;Username=nanny;Password=${POSTGRES_PASSWORD:?Write POSTGRES_PASSWORD into .env first}"
  # Of the user admin, at the first start. Without it, one is generated and logged once (docker compose logs).
  NANNY_ADMIN_PASSWORD: "${NANNY_ADMIN_PASSWORD:-}"
  NANNY_Api__TrustedProxies: 172.30.117.0/24, fd2c:9d5e:7a41:117::/64
  # A stopping server keeps answering until HAProxy has noticed.
  NANNY_Health__StopDelaySeconds: "5"

x-server: &server
  <<: *program
  # Notifications and downloads leave through front.
  networks: [inside, front]
  depends_on: { migrate: { condition: service_completed_successfully } }
  healthcheck:
    test: ["CMD", "nanny-ready", "8090"]
    interval: 5s
    timeout: 5s
    start_period: 60s

services:
  db:
    image: postgres:16 # no newer than pg_dump in our image
    restart: unless-stopped
    environment:
      POSTGRES_DB: nanny
      POSTGRES_USER: nanny
      POSTGRES_PASSWORD: "${POSTGRES_PASSWORD:?Write POSTGRES_PASSWORD into .env first}"
    volumes: ["database:/var/lib/postgresql/data"]
    networks: [inside]
    shm_size: 256m
    # Longer than a checkpoint takes.
    stop_grace_period: 60s
    healthcheck:
      test: ["CMD", "pg_isready", "--username=nanny", "--dbname=nanny", "--host=127.0.0.1"]
      interval: 5s
      timeout: 5s
      retries: 12

  # Brings the tables up to date, makes the keys at the first start, and ends.
  migrate:
    <<: *program
    restart: "no"
    command: ["migrate"]
    networks: [inside]
    environment: *settings
    depends_on: { db: { condition: service_healthy } }

  server1:
    <<: *server
    hostname: server1
    environment: { <<: *settings, NANNY_Silo__Address: server1 }
  server2:
    <<: *server
    hostname: server2
    environment: { <<: *settings, NANNY_Silo__Address: server2 }
  server3:
    <<: *server
    hostname: server3
    environment: { <<: *settings, NANNY_Silo__Address: server3 }

  balancer:
    image: haproxy:3.0
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_signal: SIGUSR1 # takes no new connection; those that are there go on until the grace period's end
    stop_grace_period: 30s
    ulimits: { nofile: { soft: 200000, hard: 200000 } }
    environment: { NANNY_TLS: /etc/nannyorleans/tls.pem }
    ports: ["443:8443"]
    volumes:
      - ./haproxy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro
      - ./tls.pem:/etc/nannyorleans/tls.pem:ro
    networks: [front]
    depends_on: [server1, server2, server3]

  # docker compose run --rm backup backup /backups/NAME, and with the servers stopped: restore /backups/NAME
  backup:
    <<: *program
    profiles: [backup]
    restart: "no"
    environment: *settings
    networks: [inside]
    volumes: ["keys:/var/lib/nannyorleans", "./backups:/backups"]

networks:
  # Only the servers reach the database.
  inside: { internal: true }
  # With IPv6 of its own: Docker would hand over who comes by IPv6 as itself, and all of them would share one address. From Docker 27 on that works
  # as it comes; before, its daemon needs "ip6tables": true.
  front: { enable_ipv6: true, ipam: { config: [{ subnet: 172.30.117.0/24 }, { subnet: "fd2c:9d5e:7a41:117::/64" }] } }

volumes:
  database: {}
  keys: {}
