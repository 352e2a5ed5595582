#!/bin/sh
# The server runs from hard links to the package's files, so that the version before is still whole when the new one does not start.
# Migrations only add, each in a transaction: that version works with whatever the new one got done. Once the new one has started, an
# older release may refuse the data. The way back is then the backup that is made here first.
set -e
[ "$1" = configure ] || exit 0
home=/usr/lib/nannyorleans data=/var/lib/nannyorleans settings=/etc/nannyorleans units=/etc/systemd/system
by_hand=$settings/by-hand taken='' is_new='' saved=''
old_reading=00-before-upgrade.conf mark=read-by-settings-sh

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

# Whether systemd itself has read the settings for the version before, without settings.sh.
was_read_by_systemd() {
    case $taken in
        *nanny-api.service*) ! grep -q '^ExecStartPre=.*/settings.sh' "$by_hand/nanny-api.service" ;;
        *) [ -n "$before" ] && [ ! -e "$before/$mark" ] ;;
    esac
}

# environment_from FILE FILE: the variables that the server gets when systemd reads these files.
environment_from() {
    systemd-run --quiet --pipe --wait --collect --property "$(systemctl show --property Environment nanny-api)" \
        --property "EnvironmentFile=-$1" --property "EnvironmentFile=-$2" /usr/bin/env </dev/null
}

value_in() { printf '%s\n' "$1" | sed -n "s/^$2=//Ip" | tail -n 1; }

# Lines that systemd passed over count from now on. They must not move the server to another database, which is empty.
keep_data_place() {
    rm -f "$settings/kept.env"
    "$home/settings.sh" /run/nannyorleans/api.env "$settings/nannyorleans.env" "$settings/api.env" 2>/dev/null || true
    if ! old=$(environment_from "$settings/nannyorleans.env" "$settings/api.env") ||
        ! new=$(environment_from /run/nannyorleans/api.env /run/nannyorleans/api.env); then
        echo "The settings could not be compared. If the server is empty after this upgrade, check Silo settings in $settings." >&2
        return 0
    fi
    for name in NANNY_Silo__DataDirectory NANNY_Silo__Postgres NANNY_Silo__Embedded; do
        was=$(value_in "$old" "$name") is=$(value_in "$new" "$name")
        [ "$name" != NANNY_Silo__Embedded ] || was=${was:-true} is=${is:-true}
        [ "$was" != "$is" ] || continue
        [ -e "$settings/kept.env" ] || install -m 600 /dev/stdin "$settings/kept.env" <<'END'
# The server ran with these values before an upgrade. The other files have other values, in lines that the old version did not read.
# This file wins, so that the server keeps its data. Correct or remove those lines, and then remove this file.
END
        printf '%s="%s"\n' "$name" "$(printf %s "$was" | sed 's/[\\"$`]/\\&/g')" >>"$settings/kept.env"
        echo "The old version did not read your line for $name as it is written. The old value is kept in $settings/kept.env." >&2
    done
}

# The version before gets its settings as it always did. A line that counts now may be the one that has stopped the new version.
read_as_before() {
    for unit in nanny-api.service nanny-backup.service; do
        mkdir -p "$units/$unit.d"
        printf '%s\n' '[Service]' ExecStartPre= EnvironmentFile= "EnvironmentFile=-$settings/nannyorleans.env" \
            "EnvironmentFile=-$settings/api.env" >"$units/$unit.d/$old_reading"
    done
}

# run_as_before COMMAND...: runs it as the server's user, with the settings as the version before reads them.
run_as_before() {
    files=$(systemctl show --property EnvironmentFiles --value nanny-api | sed 's/ (ignore_errors=.*//')
    if was_read_by_systemd; then
        files="$settings/nannyorleans.env $settings/api.env $(echo "$files" | sed '\,^/run/nannyorleans/,d')"
    fi
    for file in $(echo "$files" | tr ' ' '\n' | tac); do
        set -- --property "EnvironmentFile=-$file" "$@"
    done
    systemd-run --quiet --pipe --wait --collect --uid nannyorleans --working-directory "$data" \
        --property "$(systemctl show --property Environment nanny-api)" "$@" </dev/null
}

# The installer restores a backup next. If an older release has refused that backup, this upgrades a server that has never run.
awaits_restore() { [ "${NANNY_INSTALL_WITHOUT_START:-}" = yes ] && [ ! -e "$data/token-signing.pem" ] && [ ! -e "$data/grains.db" ]; }

# The version before makes the backup, because it restores none of a newer release.
back_up() {
    program=${before:+$before/nanny-api}
    if grep -qs '^ExecStart=/opt/nannyorleans/' "$units/nanny-api.service"; then program=/opt/nannyorleans/api/nanny-api; fi
    if [ -z "$program" ] || [ ! -d /run/systemd/system ] || [ "${NANNY_UPGRADE_WITHOUT_BACKUP:-}" = yes ]; then
        [ -n "$is_new" ] || echo "No backup was made now. The way back to the previous version is a backup that it has made earlier."
        return 0
    fi
    "$home/settings.sh" /run/nannyorleans/api.env "$settings/nannyorleans.env" "$settings/api.env" 2>/dev/null || true
    if value_in "$(run_as_before /usr/bin/env)" NANNY_Silo__Embedded | grep -qixE '(false|no|off|n|0|disabled)([[:space:]]+#.*)?'; then
        echo "No backup was made, because this server has no silo. The way back is the backup from before the upgrade of the silos."
        return 0
    fi
    echo "Making a backup ..."
    saved=/var/backups/nannyorleans/before-upgrade-$(date -u +%Y-%m-%dT%H%M%SZ)
    if ! run_as_before "$program" backup "$saved" >/dev/null; then
        if was_read_by_systemd; then read_as_before && systemctl daemon-reload; fi
        echo "The backup has failed, so the server stays at the previous version." >&2
        echo "Fix the cause above, then run: dpkg --configure nannyorleans" >&2
        echo "If you have a backup of your own, run: NANNY_UPGRADE_WITHOUT_BACKUP=yes dpkg --configure nannyorleans" >&2
        exit 1
    fi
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
    if [ -z "$taken" ] && was_read_by_systemd; then read_as_before; fi
    for unit in $taken; do
        rm "$units/$unit.d/00-by-hand.conf"
        mv "$by_hand/$unit" "$units/"
    done
    systemctl daemon-reload
    deb-systemd-invoke restart nanny-api.service
    echo "The previous version is running again." >&2
    # Each further try makes its own.
    if [ -n "$saved" ] && systemctl --quiet is-active nanny-api.service; then rm -rf "$saved"; fi
}

getent passwd nannyorleans >/dev/null || useradd --system --user-group --home-dir "$data" --shell /usr/sbin/nologin nannyorleans
[ -e "$data" ] || is_new=yes
install -d -m 700 -o nannyorleans -g nannyorleans "$data" /var/backups/nannyorleans
mkdir -p "$settings"
if [ -n "$is_new" ] && [ ! -e "$settings/nannyorleans.env" ]; then
    install -m 600 /dev/stdin "$settings/nannyorleans.env" <<'END'
# After a change: systemctl restart nanny-api
NANNY_urls=http://*:8090;https://*:8443
# More names and addresses for the server's own certificate:
#NANNY_Tls__Names=nanny.example.com
# A certificate of your own. The group nannyorleans must be able to read both files:
#NANNY_Tls__CertificateFile=/etc/nannyorleans/certificate.pem
#NANNY_Tls__KeyFile=/etc/nannyorleans/key.pem
END
    # A restored installation may have agents that use HTTP, so its backup decides.
    awaits_restore || echo 'The HTTP port is closed. To open it: nannyctl server open-http-port' |
        install -m 600 -o nannyorleans -g nannyorleans /dev/stdin "$data/plain-port-closed"
fi

before=$(readlink "$home/good" || true)
awaits_restore || back_up
release=$(mktemp -d "$home/release-XXXXXX")
cp -alT "$home/packaged" "$release"
touch "$release/$mark"
take_over
for unit in nanny-api.service nanny-backup.service; do
    rm -f "$units/$unit.d/$old_reading"
    # Read a second time by systemd itself, these two files would win over what settings.sh makes of them.
    [ ! -e "$units/$unit.d/00-by-hand.conf" ] ||
        sed -i -E "\\,^EnvironmentFile=-?$settings/(nannyorleans|api)[.]env\$,d" "$units/$unit.d/00-by-hand.conf"
done
[ ! -e "$data/appsettings.json" ] || ln -sf "$data/appsettings.json" "$release/"
switch_to "$release"
for unit in nanny-api.service nanny-backup.timer; do
    if deb-systemd-helper --quiet was-enabled "$unit"; then deb-systemd-helper enable "$unit" >/dev/null; fi
done

if [ -d /run/systemd/system ] && awaits_restore; then
    systemctl daemon-reload
elif [ -d /run/systemd/system ]; then
    began=$(date +%s)
    systemctl daemon-reload
    if was_read_by_systemd; then keep_data_place; fi
    echo "Starting the server ..."
    if ! deb-systemd-invoke restart nanny-api.service; then
        go_back
        exit 1
    fi
    deb-systemd-invoke start nanny-backup.timer
    journalctl --sync || true
    journalctl --unit nanny-api --since "@$began" --output cat | grep -oE '(First administrator: |Now listening on: ).*' || true
    if [ -n "$is_new" ] && authority=$(/usr/bin/nanny-api authority --fingerprint 2>/dev/null </dev/null); then
        echo "Fingerprint of its certificate authority: $authority"
    fi
fi
[ -z "$saved" ] || echo "The way back to the previous version is this backup, which stays for 30 days: $saved"
[ -z "$taken" ] || echo "Took over the server that was installed by hand. /opt/nannyorleans/api and $by_hand can be removed."
ln -sfn "$release" "$home/good"
# Where policy-rc.d forbids a restart, an older release still runs.
running=$(readlink "/proc/$(systemctl show --property MainPID --value nanny-api 2>/dev/null)/exe" || true)
find "$home" -maxdepth 1 -name 'release-*' ! -path "$release" ! -path "${running%/*}" -exec rm -rf {} +
