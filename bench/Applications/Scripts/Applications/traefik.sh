# shellcheck shell=sh
# Configures Traefik without telemetry or update checks. Only version 2 accepts the rule of the wiki: traefik.sh PORT
echo 'ARGS=--configFile=/etc/traefik/traefik.yml' >/etc/default/traefik
cat >/etc/traefik/traefik.yml <<END
global: {checkNewVersion: false, sendAnonymousUsage: false}
entryPoints: {web: {address: ":$1"}}
ping: {manualRouting: true}
providers: {file: {filename: /etc/traefik/sites.yml}}
END
cat >/etc/traefik/sites.yml <<'END'
http:
  routers:
    home:
      rule: Host(`home.lan`)
      service: ping@internal
    wiki:
      rule: Host(`wiki.lan`, `docs.lan`)
      service: ping@internal
END
