# shellcheck shell=sh disable=SC2016,SC2034,SC2086,SC2154 # commands are words; common.sh and release-update.sh set and ask for variables
# The download of a release upgrade, and its installation in the order of Debian's release notes. Part of release-update.sh.

mariadb_packages='mariadb-server(-[0-9.]+)?'

# Nothing of dpkg's is touched, so its lock is not taken.
download_upgrade() {
    progress "$plan_end" 'Downloading packages'
    if [ -z "$is_resumed" ]; then
        with_progress dlstatus $(((plan_end * 2 + download_end) / 3)) end -y --download-only -o Debug::NoLocking=true upgrade \
            || fail_because repository-unreachable
    fi
    with_progress dlstatus "$download_end" end -y --download-only -o Debug::NoLocking=true $full_upgrade \
        || fail_because repository-unreachable
    {
        cp "$work/goes" "$place/removals" && echo "$download_bytes" >"$place/download-bytes" && sync -f "$place" \
            && echo "$from $to" >"$place/ready"
    } 2>"$errors" || fail_to_write "$place"
    [ "$mode" = apply ] || is_fetched=1
}

install_upgrade() {
    progress "$download_end" 'Changing the sources'
    go_on
    sources_are_as_planned || fail plan-changed "apt's sources or pins have changed since the download. Nothing was done."
    note_cron_files
    stop_mariadb
    begin_upgrade
    switch_sources

    if [ -n "$was_interrupted" ]; then
        progress $((download_end + 1)) 'Repairing the interrupted installation'
        settle_interrupted_dpkg
    else
        progress $((download_end + 1)) 'Installing the packages that need no new ones'
        install_downloaded $((download_end + (100 - download_end) / 3)) upgrade
    fi

    progress "$percent" 'Installing all other packages'
    plan_the_rest
    allow_replaced
    install_downloaded 98 $command
    replacing=

    progress 98 'Checking the result'
    end_upgrade
}

# install_downloaded END COMMAND...: apt is never ended half-way. Only allow_replaced lets it remove anything.
install_downloaded() {
    goal=$1
    shift
    # apt cannot install from a repository in a directory with that option. That all else is downloaded was checked with the plan.
    [ -n "$has_local_packages" ] || set -- --no-download "$@"
    with_progress pmstatus "$goal" wait -y --no-remove "$@" && return
    # dpkg says this of each library that is replaced. It is never why the upgrade has failed.
    sed -i '/^dpkg: .*: dependency problems, but removing anyway/d' "$work/log"
    explain apt-failed
    fail "$cause" "${because:-$silence}"
}

# The stop of a package's own script has a short limit, and goes on when it fails. Sets mariadb_ran.
stop_mariadb() {
    mariadb_ran=
    has_package "$mariadb_packages" || return 0
    { cut -f 1 "$work/packages" && cat "$work/goes"; } | grep -Eqx "$mariadb_packages" || return 0
    mariadb_is_running || return 0
    progress "$percent" 'Stopping MariaDB'
    mariadb_ran=1
    logged wait service mariadb stop
    effect=changed
    ending=success
    [ ! -d /run/systemd/system ] || ending=$(systemctl show -p Result --value mariadb.service)
    if [ "$rc" -eq 0 ] && [ "$ending" = success ] && ! mariadb_is_running; then return 0; fi
    give_up service-failed 'MariaDB did not stop cleanly, and its new version could not read the data. Look at its log.'
}

mariadb_is_running() {
    if [ -d /run/systemd/system ]; then systemctl is-active --quiet mariadb.service; else service mariadb status; fi >/dev/null 2>&1 3>&-
}

start_mariadb() {
    [ -n "$mariadb_ran" ] || return 0
    mariadb_is_running || setsid service mariadb start >"$work/log" 2>&1 3>&- || warn 'MariaDB ran before, and does not start now.'
}

# Whether dpkg has finished with all of its packages, and those of the server have one version.
mariadb_is_whole() {
    dpkg-query -W -f '${Package} ${db:Status-Status} ${Version}\n' 2>/dev/null | awk '
        $1 !~ /^(mariadb|libmariadb|galera)/ || $2 == "not-installed" || $2 == "config-files" { next }
        $2 != "installed" { is_half_done = 1 }
        $1 ~ /^mariadb-server/ && !seen[$3]++ { versions++ }
        END { exit is_half_done || versions != 1 }'
}

# give_up CODE MESSAGE: ends the run before the first source is changed.
give_up() {
    start_mariadb
    [ -z "$mariadb_ran" ] || ! mariadb_is_running || effect=nothing # a rollback would only lose its latest data
    fail "$1" "$2 Nothing was installed."
}

# Notes the upgrade on the disk before anything is changed. From here on this run is like one that resumes it.
begin_upgrade() {
    was_interrupted=$is_resumed
    [ -z "$stopping" ] || give_up stopped 'Told to stop.'
    if [ -z "$is_resumed" ]; then
        rm -rf "$unfinished_upgrade"
        {
            mkdir "$unfinished_upgrade" && cp "$work/before" "$work/packages" "$unfinished_upgrade/" \
                && sync "$unfinished_upgrade/before" "$unfinished_upgrade/packages" \
                && echo "$from $to" >"$unfinished_upgrade/step" && sync "$unfinished_upgrade/step" "$unfinished_upgrade"
        } 2>"$errors" || { explain_write "$unfinished_upgrade"; rm -rf "$unfinished_upgrade"; give_up "$cause" "$because"; }
    fi
    if ! prepare_switch 2>"$work/log"; then
        cancel_switch
        [ -n "$is_resumed" ] || rm -rf "$unfinished_upgrade"
        explain apt-failed
        give_up "$cause" "The new sources cannot be written. $because"
    fi
    is_resumed=1 effect=broken
}

# Sets command. After the first step apt plans again, and may choose otherwise. Then it is told each new package and each removal.
plan_the_rest() {
    installed >"$work/now" || fail_of_database 'cannot be read'
    awk -F '\t' '$4 != "not-installed" && $4 != "config-files" { print $1 }' "$work/now" >"$work/present"
    awk -F '\t' 'FILENAME == ARGV[1] { has[$1, $3] = $4 != "config-files"; next } !has[$1, $3]' "$work/now" "$work/packages" >"$work/rest"
    need_room
    command=$full_upgrade
    ! simulate planned_apt_get || ! is_rest_of_plan || return 0
    command="$full_upgrade --mark-auto --no-install-recommends $(beyond "$work/present" "$work/rest" | cut -f 1)"
    command="$command $(among "$work/present" "$work/goes" | sed 's/$/-/')"
    simulate planned_apt_get || fail_because apt-failed
    is_rest_of_plan || fail plan-changed "After the first step apt does not follow the plan for $(some_of "$work/unplanned")."
}

# Whether the last simulation installs and removes nothing else than the plan, and leaves out none of its upgrades.
is_rest_of_plan() {
    {
        beyond "$work/plan" "$work/removals" | beyond "$work/goes" -
        beyond "$work/packages" "$work/plan"
        among "$work/present" "$work/rest" | beyond "$work/plan" -
    } >"$work/unplanned"
    need_room
    [ ! -s "$work/unplanned" ]
}

# Believes the database and os-release, and not apt's exit code.
end_upgrade() {
    installed >"$work/after" || fail_of_database 'cannot be read after the upgrade'
    ! dpkg_is_unsettled || fail apt-failed "dpkg has not finished with ${unsettled:-its journal}."
    awk -F '\t' 'FILENAME == ARGV[1] { has[$1, $3] = $4 == "installed"; next } $2 != "" && !has[$1, $3]' "$work/after" "$work/packages" \
        >"$work/rest" 2>"$errors" || fail_to_write 'the result'
    # A package whose last file another one takes over is gone without a removal.
    removed_until "$work/after" | beyond - "$work/rest" >"$work/not-upgraded"
    [ ! -s "$work/not-upgraded" ] || fail apt-failed "These packages were not upgraded: $(some_of "$work/not-upgraded")."
    [ "$(system_says VERSION_ID)" = "$to" ] || fail apt-failed "All is installed, but /etc/os-release does not say Debian $to."
    start_mariadb
    sync -f /var/lib/dpkg
    # The document still needs the list of before.
    cp "$unfinished_upgrade/before" "$work/before" 2>"$errors" || fail_to_write 'the result'
    is_resumed='' effect=changed
    sed -i '/^upgrade-unfinished	/d' "$work/obstacles"
    sed -i '/^An earlier update did not end with these packages/d' "$work/warnings"
    [ -z "$was_interrupted" ] || warn "An earlier upgrade to Debian $to had been interrupted. It is finished now."
    rm -f "$unfinished_upgrade/step"
    rm -rf "$unfinished_upgrade"
}

# The new apt is stricter about signatures than the one that has made the plan. The system's own lists are left as they are.
try_refresh() {
    [ -z "$stopping" ] || return 0
    logged wait timeout 120 apt-get -q -c "$work/apt.conf" -o APT::Update::Error-Mode=any update && return
    explain apt-failed
    warn "The upgrade is done, but \"apt-get update\" fails now. Correct that, or later updates fail too. $because"
}
