# Images for separate silos and API processes. Compose and Kubernetes use the release image instead, which also has the agent's packages.
# From the repository's root:
#   docker build -f deploy/Dockerfile --target api  -t nannyorleans/api  .
#   docker build -f deploy/Dockerfile --target silo -t nannyorleans/silo .
# Neither writes anything but in /var/lib/nannyorleans and /tmp: the rest can be read-only.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY .editorconfig Directory.Build.props Directory.Packages.props global.json ./
COPY src src
# The api has the manual in it.
COPY docs docs
COPY UPGRADING.md ./
RUN dotnet publish src/Api --configuration Release --use-current-runtime --output /out/api \
    && dotnet publish src/Silo --configuration Release --use-current-runtime --output /out/silo

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS server
# Keys lie here, and without PostgreSQL the databases.
RUN mkdir /var/lib/nannyorleans && chown "$APP_UID:$APP_UID" /var/lib/nannyorleans && chmod 0700 /var/lib/nannyorleans
# Asks, as a balancer does, whether the server can work. There is no curl in the image, and none is needed.
COPY --chmod=0755 deploy/ready.sh /usr/local/bin/nanny-ready
WORKDIR /var/lib/nannyorleans
ENV NANNY_Silo__DataDirectory=/var/lib/nannyorleans DOTNET_EnableDiagnostics=0
USER $APP_UID

FROM server AS silo
COPY --from=build /out/silo /opt/nannyorleans/silo
ENV ASPNETCORE_URLS=http://*:8091
EXPOSE 8091 11111 30000
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["nanny-ready", "8091"]
ENTRYPOINT ["/opt/nannyorleans/silo/nanny-silo"]

# The api, and pg_dump and pg_restore for its verbs backup and restore. They must not be older than the server they speak to.
FROM server AS backup
USER root
RUN apt-get update && apt-get install -y --no-install-recommends postgresql-client && rm -rf /var/lib/apt/lists/*
USER $APP_UID
COPY --from=build /out/api /opt/nannyorleans/api
ENTRYPOINT ["/opt/nannyorleans/api/nanny-api"]

FROM server AS api
COPY --from=build /out/api /opt/nannyorleans/api
ENV ASPNETCORE_URLS=http://*:8090
EXPOSE 8090
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["nanny-ready", "8090"]
ENTRYPOINT ["/opt/nannyorleans/api/nanny-api"]
