# shellcheck shell=sh
# Configures Syncthing without discovery or reports, and with the single dashes that version 2 no longer accepts: syncthing.sh PORT
printf '%s\n' "ARGS=-no-browser -no-restart -home=/var/lib/syncthing -gui-address=0.0.0.0:$1 -gui-apikey=owner" STNOUPGRADE=1 \
    >/etc/default/syncthing
runuser -u syncthing -- syncthing generate --home /var/lib/syncthing --no-default-folder
sed -Ei 's,<(globalAnnounce|localAnnounce|relays|nat|crashReporting)Enabled>true,<\1Enabled>false,' /var/lib/syncthing/config.xml
