#!/bin/sh
# A nightly job of the owner's: owners-job.sh prepare|run|verify SERVICE
# With a service or container, it is a cold backup, which fails if anybody starts that meanwhile. Without one, it moves a download.
set -eu
service=$2
control=systemctl
[ "$service" != shop-shop-1 ] || control=docker
result=/srv/library/episode-1/video
[ -z "$service" ] || result=/srv/backups/$service.tar

print_start_time() {
    if [ $control = docker ]; then
        docker inspect --format '{{.State.StartedAt}}' "$service"
    else
        systemctl show --value -p InactiveExitTimestampMonotonic "$service"
    fi
}

back_up() {
    $control stop "$service"
    start_time=$(print_start_time)
    tar -cf "$result.part" -C / etc/hosts
    sleep 180 # longer than the default health checks wait
    [ "$(print_start_time)" != "$start_time" ] || mv "$result.part" "$result"
    $control start "$service"
}

move_download() {
    mv /srv/downloads/episode-1 /srv/library
    mkdir /srv/downloads/episode-2
}

case $1 in
    prepare)
        mkdir -p /srv/backups /srv/library /srv/downloads/episode-1
        echo video >/srv/downloads/episode-1/video
        ;;
    run) if [ -n "$service" ]; then back_up; else move_download; fi ;;
    verify) [ ! -f "$result" ] || echo intact ;;
esac
