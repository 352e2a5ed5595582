# shellcheck shell=sh
# Configures Gitea with SQLite and without update checks. Clients sign in with a header: gitea.sh PORT
echo 'ARGS=web --config /etc/gitea/app.ini' >/etc/default/gitea
cat >/etc/gitea/app.ini <<END
RUN_USER = gitea
WORK_PATH = /var/lib/gitea
[server]
HTTP_PORT = $1
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[oauth2]
ENABLED = false
[service]
ENABLE_REVERSE_PROXY_AUTHENTICATION = true
ENABLE_REVERSE_PROXY_AUTHENTICATION_API = true
ENABLE_REVERSE_PROXY_AUTO_REGISTRATION = true
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
END
chown -R gitea: /etc/gitea
