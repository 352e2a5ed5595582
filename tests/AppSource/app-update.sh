#!/bin/sh
# Updates a made-up application to the version in /app-offered. The version "bad" stops the web service.
printf 'nanny-patch: started\n' >&2
set -eu
mode=apply
packages=
held=
case " $* " in *" --dry-run "*) mode=dry-run ;; esac
installed=$(cat /app-installed)
offered=$(cat /app-offered)

if [ "$installed" != "$offered" ]; then
    case $* in
    *app:shop/web*) held='{"name":"app:shop/web","reason":"excluded"}' ;;
    *) packages="{\"name\":\"app:shop/web\",\"from\":\"$installed\",\"to\":\"$offered\",\"security\":true,\"origin\":null}" ;;
    esac
fi

if [ $mode = apply ] && [ -n "$packages" ]; then
    cp /app-offered /app-installed
    [ "$offered" != bad ] || kill "$(cat /run/web.pid)"
fi

installed=$(cat /app-installed)
state=newer
[ "$installed" != "$offered" ] || state=current

printf '{"family":"app","mode":"%s","packages":[%s],"kept_back":[],"held":[%s],"removed":[],"failed":[],' "$mode" "$packages" "$held"
printf '"applications":[{"name":"app:shop/web","state":"%s","installed":"%s","newest":"%s"}],' "$state" "$installed" "$offered"
printf '"reboot_required":false,"services_to_restart":null,"warnings":[]}\n'
