# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# The upgrade of a container from one release of Debian to the next. The document has one item, release:debian.
#
#   --dry-run                      the plan. It changes nothing, and lists what stands in the way
#   --dry-run, NANNY_FETCH=1       the plan, and its download
#   NANNY_STAGE=fetch              the same, and an obstacle that blocks is a failure
#   NANNY_STAGE=install            the upgrade from that download
#   NANNY_OFFLINE=1                the same; with --dry-run the plan of that download
#   NANNY_STAGE=tidy               removes the download, also in a dry run, unless an upgrade is unfinished
#   none of these                  fetch, install and tidy in one run

item=release:debian

main() {
    export DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none
    effect=nothing # or changed, or broken: what this run has done to the machine. The agent probes and rolls back by it
    begin apt 'package database of dpkg' "$@"
    begin_release
    if [ "$stage" = tidy ]; then
        if [ -e "$unfinished_upgrade/step" ]; then
            warn "The download in $release_cache is kept, since the upgrade is not finished."
        else
            remove_download
        fi
        finish 0
    fi
    find_step
    configure
    wait_for_dpkg
    look_before
    [ -n "$is_resumed" ] || need_whole_database
    [ ! -e "$work/of-proxmox" ] || fail no-release-upgrade 'This system has a product of Proxmox. Upgrade it by hand, as its manual says.'
    end_unless_wanted

    divide_progress
    find_apt_paths
    if [ -n "$is_offline" ]; then recall_lists; else make_lists; fi
    plan_upgrade
    find_traps
    end_if_blocked
    hold_to_approved_step
    [ -z "$is_fetching" ] || download_upgrade
    if [ "$mode" = dry-run ] || [ "$stage" = fetch ]; then finish 0; fi

    install_upgrade
    [ "${NANNY_OFFLINE:-}" = 1 ] || try_refresh
    [ -n "$stage" ] || remove_download
    finish 0
}

end_if_blocked() {
    is_blocked || return 0
    [ "$mode" = apply ] || finish 0
    finish 100 upgrade-blocked "Nothing was changed. $(blocking_obstacles)"
}

# No service is restarted here: the agent stops and starts the whole container.
begin_services() { :; }
prepare_installation() { :; }
end_if_services_alone() { :; }

# Sets stage, is_offline and is_fetching.
begin_release() {
    from='' to='' is_resumed='' is_planned='' is_fetched='' scratch='' is_offline='' is_fetching='' preferences='' replacing=''
    download_bytes='' needed_bytes='' free_bytes='' percent=0
    trap clean_up EXIT
    for list in obstacles packages goes stay before after; do : >"$work/$list"; done
    stage=${NANNY_STAGE:-}
    case $mode:$stage in
        *: | *:tidy | apply:fetch | apply:install) ;;
        *) fail invalid-argument 'NANNY_STAGE is not fetch, install or tidy; or it is not tidy in a dry run.' 2 ;;
    esac
    if [ "${NANNY_OFFLINE:-}" = 1 ] || [ "$stage" = install ]; then
        is_offline=1
    elif [ "$mode" = apply ] || [ "${NANNY_FETCH:-}" = 1 ]; then
        is_fetching=1
    fi
}

# A download that is not whole is of no use, except to an upgrade that has begun.
clean_up() {
    cd / || return
    rm -rf "$work" ${scratch:+"$scratch"}
    if [ -n "$is_fetching" ] && [ -z "$is_resumed" ] && [ ! -e "$release_cache/ready" ]; then remove_download; fi
}

remove_download() {
    rm -f "$release_cache/ready" # first: what a kill leaves must not pass for a download
    rm -rf "$release_cache" || warn "The download in $release_cache could not be removed."
    rmdir "${release_cache%/*}" 2>/dev/null || :
}

system_says() { sed -n "s/^$1=//p" /etc/os-release 2>/dev/null | tr -d "\"'\r"; }

# Sets from and to, their code names old_name and new_name, and is_resumed. Ends the run where there is no next release.
find_step() {
    if [ -n "$host" ] || has_program pveversion; then
        fail no-release-upgrade 'The release of a Proxmox VE host is not upgraded from here. Upgrade it by hand, as its manual says.'
    fi
    is_container || fail no-release-upgrade 'Only the release of a container can be upgraded from here, and this system is not one.'
    from=$(system_says VERSION_ID)
    case $(system_says ID):$from in
        debian:1[1-9] | debian:[2-9][0-9]) ;;
        *) fail no-release-upgrade "Only Debian 11 and 12 can be upgraded from here. This is $(system_says PRETTY_NAME | cut -c 1-100)." ;;
    esac
    [ -z "$security_only" ] || fail unsupported-option 'A release upgrade cannot be limited to security updates.' 2
    [ -z "$autoremove" ] || warn 'A release upgrade does not remove unused packages: an old database server may still have the data.'

    case $from:$(cat "$unfinished_upgrade/step" 2>/dev/null) in
        1[12]:'11 12') from=11 is_resumed=1 ;;
        1[23]:'12 13') from=12 is_resumed=1 ;;
    esac
    case $from in
        11) to=12 old_name=bullseye new_name=bookworm ;;
        12) to=13 old_name=bookworm new_name=trixie ;;
        *) finish 0 ;;
    esac
}

# Ends the run where the item is excluded, or where another release than the next one is asked for.
end_unless_wanted() {
    printf '%s\t%s\t%s\n' "$item" "$from" "$to" >"$work/item" 2>"$errors" || fail_to_write 'the plan'
    excluded_of "$work/item" >"$work/held"
    if [ -s "$work/held" ]; then
        hold_to_plan
        finish 0
    fi
    wanted=$(printf '%s\n' "${NANNY_VERSIONS:-}" | tr , '\n' | sed -n "s/^$item=//p")
    case $wanted in
        '' | "$to") ;;
        "$from") finish 0 ;; # a repeated run must not take the step after this one
        *) finish 100 plan-changed "Debian $wanted is asked for, but the next release of this container is $to. Nothing was done." ;;
    esac
}

# The fingerprint has the item and the removals. Those of an interrupted upgrade count, so that its approval also holds for the rest.
hold_to_approved_step() {
    { cp "$work/item" "$work/plan" && all_removals >"$work/autoremovals"; } 2>"$errors" || fail_to_write 'the plan'
    hold_to_plan
    [ -n "$is_offline" ] || return 0
    beyond "$release_cache/removals" "$work/goes" >"$work/unapproved" 2>"$errors" || fail_to_write 'the plan'
    [ ! -s "$work/unapproved" ] \
        || finish 100 plan-changed "Since the download the upgrade would also remove $(some_of "$work/unapproved"). Nothing was done."
}

# In braces, so that this line does nothing either unless all of it has arrived: "main" alone would apply.
# shellcheck disable=SC2317 # reached when main returns, which it does not
{ main "$@" </dev/null; exit; }
