# shellcheck shell=sh disable=SC2034,SC2154 # services.sh and service-kinds.sh stand before this, and share variables with it
# Restarts services that a run has left broken, under the same rules as the restart of services after an update.
#
#   repair_services NEVER SERVICE...    NEVER is as NANNY_NEVER_RESTART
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
        if may_repair; then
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
