#!/bin/sh
# Runs one of the server's commands as the server's user, with the server's settings.
set -eu
case ${1:-} in
    backup | restore | migrate | audit | rotate-script-keys | reset-password | authority) ;;
    *)
        echo 'Usage, as root: nanny-api backup DIRECTORY | restore DIRECTORY | migrate | audit verify | rotate-script-keys'
        echo '                nanny-api reset-password NAME [--remove-second-factor] | authority [--fingerprint]'
        [ "${1:-}" = --help ] || exit 2
        exit
        ;;
esac
/usr/lib/nannyorleans/settings.sh /run/nannyorleans/api.env /etc/nannyorleans/nannyorleans.env /etc/nannyorleans/api.env
set -- /usr/lib/nannyorleans/current/nanny-api "$@"
for file in $(systemctl show --property EnvironmentFiles --value nanny-api | sed 's/ (ignore_errors=.*//' | tac); do
    set -- --property "EnvironmentFile=-$file" "$@"
done
exec systemd-run --quiet --pipe --wait --collect --uid nannyorleans --working-directory /var/backups/nannyorleans \
    --property "$(systemctl show --property Environment nanny-api)" "$@"
