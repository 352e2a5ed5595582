# shellcheck shell=sh disable=SC2034,SC2154 # services.sh and service-kinds.sh stand before this, and share variables with it
# Restarts services that a run has left broken, under the same rules as the restart of services after an update.
#
#   repair_services NEVER SERVICE...    NEVER is as NANNY_NEVER_RESTART. "container NAME" in place of a service starts that container
#
# It prints a row for each service: "restarted" and its name, or "left", its name and the reason, separated by tabs.
# With is_dry_run set, it only prints them.

repair_services() {
    exec </dev/null 2>/dev/null
    set -f
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
    never_restarted=$1 restart_timeout=100 wish=asked carrier=''
    shift
    work=$(mktemp -d) || exit 1
    trap 'rm -rf "$work"' EXIT
    notes=$work/services
    note_service_kinds
    for service; do
        if [ "$service" != "${service#container }" ]; then
            start_container "${service#container }"
        elif may_repair; then
            if [ -z "${is_dry_run:-}" ]; then
                limited systemctl reset-failed -- "$service.service"
                limited systemctl restart -- "$service.service"
            fi
            printf 'restarted\t%s\n' "$service"
        else
            printf 'left\t%s\t%s\n' "$service" "$spared"
        fi
    done
}

start_container() {
    if id=$(find_container "$1"); then
        [ -n "${is_dry_run:-}" ] || run_docker start "$id" >/dev/null
        printf 'restarted\t%s\n' "$service"
    else
        printf 'left\t%s\tit no longer exists\n' "$service"
    fi
}

# Prints the ID of a Docker container. The health checks name that of a Compose project after its service.
find_container() {
    compose_name='{{.Label "com.docker.compose.project"}}-{{.Label "com.docker.compose.service"}}'
    run_docker ps -a --format "{{.ID}} {{.Names}} $compose_name"'-{{.Label "com.docker.compose.container-number"}}' \
        | name=$1 awk '($3 == "--" ? $2 : $3) == ENVIRON["name"] { print $1; found = 1; exit } END { exit !found }'
}

# A query would start an engine that is stopped.
run_docker() { (set +f; grep -qx dockerd /proc/[0-9]*/comm) && DOCKER_HOST=unix:///var/run/docker.sock timeout 30 docker "$@"; }

# Sets spared to the reason if not.
may_repair() {
    ! is_spared "$service" || return 1
    spared='systemd does not answer'
    read_unit "$service" || return 1
    if has_obstacle "$service" || may_not_come_back "$service"; then return 1; fi
    spared='its configuration fails its own test'
    if find_check && ! run_check; then return 1; fi
    dependent=$(spared_dependent)
    spared="that would also restart $dependent"
    [ -z "$dependent" ]
}
