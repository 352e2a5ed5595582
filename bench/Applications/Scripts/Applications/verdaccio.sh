# shellcheck shell=sh
# Configures Verdaccio without an upstream registry, and with packages for the clients to tag: verdaccio.sh PORT
echo "ARGS=--config /etc/verdaccio/config.yaml --listen 0.0.0.0:$1" >/etc/default/verdaccio
cat >/etc/verdaccio/config.yaml <<'END'
storage: /var/lib/verdaccio
auth: {htpasswd: {file: /var/lib/verdaccio/htpasswd}}
packages: {"**": {access: $all, publish: $all}}
log: {type: stdout, format: json, level: warn}
END

# Each client has its own package, so that they don't compete for its lock.
for package in new kept-alive queue; do
    mkdir "/var/lib/verdaccio/$package"
    cat >"/var/lib/verdaccio/$package/package.json" <<END
{"name": "$package", "versions": {"1.0.0": {"name": "$package", "version": "1.0.0", "dist": {}}}, "dist-tags": {"latest": "1.0.0"}}
END
done
chown -R verdaccio: /var/lib/verdaccio
