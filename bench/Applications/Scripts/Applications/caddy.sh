# shellcheck shell=sh
# Configures Caddy with an option that only the owner's build knows: caddy.sh PORT
echo 'ARGS=run --config /etc/caddy/Caddyfile' >/etc/default/caddy
cat >/etc/caddy/Caddyfile <<END
{
    admin off
    auto_https off
    servers {
        protocol {
            strict_sni_host
        }
    }
}
:$1 {
    respond Welcome
}
END
