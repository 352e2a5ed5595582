#!/bin/sh
# The server runs from hard links to the package's files, so that the version before is still whole when the new one does not start.
# Migrations only add, each in a transaction: that version works with whatever the new one got done.
set -e
[ "$1" = configure ] || exit 0
home=/usr/lib/nannyorleans data=/var/lib/nannyorleans settings=/etc/nannyorleans units=/etc/systemd/system
by_hand=$settings/by-hand taken='' is_new=''

# Units that were installed by hand would hide the package's. The settings in them, and beside the old program, stay.
take_over() {
    for unit in nanny-api.service nanny-backup.service; do
        grep -qs '^ExecStart=/opt/nannyorleans/' "$units/$unit" || continue
        mkdir -p "$by_hand" "$units/$unit.d"
        cp -p "$units/$unit" "$units/$unit.d/00-by-hand.conf" # for its mode: there may be a password in it
        { echo '[Service]'; sed -nE '/^(Environment|EnvironmentFile|ReadWritePaths|SupplementaryGroups)=/p
            s|^ExecStart=/opt/nannyorleans/backup|ExecStart=\nExecStart=/usr/lib/nannyorleans/backup|p' "$units/$unit"; } \
            >"$units/$unit.d/00-by-hand.conf"
        if [ -e /opt/nannyorleans/api/appsettings.json ]; then
            install -m 600 -o nannyorleans /opt/nannyorleans/api/appsettings.json "$data/"
        fi
        mv "$units/$unit" "$by_hand/"
        taken="$taken $unit"
    done
    [ -z "$taken" ] || rm -f "$units/multi-user.target.wants/nanny-api.service"
}

switch_to() {
    ln -sfn "$1" "$home/next"
    mv -T "$home/next" "$home/current"
}

go_back() {
    journalctl --sync || true
    journalctl --unit nanny-api --since "@$began" --lines 15 --output cat --no-pager >&2 || true
    echo "The new server did not start. Fix the cause above, then run: dpkg --configure nannyorleans" >&2
    [ -n "$before$taken" ] || return 0
    [ -z "$before" ] || switch_to "$before"
    for unit in $taken; do
        rm "$units/$unit.d/00-by-hand.conf"
        mv "$by_hand/$unit" "$units/"
    done
    systemctl daemon-reload
    deb-systemd-invoke restart nanny-api.service
    echo "The previous version is running again." >&2
}

getent passwd nannyorleans >/dev/null || useradd --system --user-group --home-dir "$data" --shell /usr/sbin/nologin nannyorleans
[ -e "$data" ] || is_new=yes
install -d -m 700 -o nannyorleans -g nannyorleans "$data" /var/backups/nannyorleans
mkdir -p "$settings"
if [ -n "$is_new" ] && [ ! -e "$settings/nannyorleans.env" ]; then
    install -m 600 /dev/stdin "$settings/nannyorleans.env" <<'END'
# After a change: systemctl restart nanny-api
NANNY_urls=http://*:8090
# With a certificate, and NANNY_urls=https://*:8443:
#NANNY_Tls__CertificateFile=/etc/nannyorleans/certificate.pem
#NANNY_Tls__KeyFile=/etc/nannyorleans/key.pem
END
fi

before=$(readlink "$home/good" || true)
release=$(mktemp -d "$home/release-XXXXXX")
cp -alT "$home/packaged" "$release"
take_over
[ ! -e "$data/appsettings.json" ] || ln -sf "$data/appsettings.json" "$release/"
switch_to "$release"
for unit in nanny-api.service nanny-backup.timer; do
    if deb-systemd-helper --quiet was-enabled "$unit"; then deb-systemd-helper enable "$unit" >/dev/null; fi
done

if [ -d /run/systemd/system ]; then
    began=$(date +%s)
    systemctl daemon-reload
    echo "Starting the server ..."
    if ! deb-systemd-invoke restart nanny-api.service; then
        go_back
        exit 1
    fi
    deb-systemd-invoke start nanny-backup.timer
    journalctl --sync || true
    journalctl --unit nanny-api --since "@$began" --output cat | grep -oE '(First administrator: |Now listening on: ).*' || true
fi
[ -z "$taken" ] || echo "Took over the server that was installed by hand. /opt/nannyorleans/api and $by_hand can be removed."
ln -sfn "$release" "$home/good"
# Where policy-rc.d forbids a restart, an older release still runs.
running=$(readlink "/proc/$(systemctl show --property MainPID --value nanny-api 2>/dev/null)/exe" || true)
find "$home" -maxdepth 1 -name 'release-*' ! -path "$release" ! -path "${running%/*}" -exec rm -rf {} +
