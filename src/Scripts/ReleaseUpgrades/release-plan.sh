# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and release-update.sh set and ask for variables
# What a release upgrade installs, removes and leaves, and the room that it takes. Part of release-update.sh.

# Servers with data in a format of their own, and their extensions. So is any package with files in /var/lib/NAME.
data_packages='postgresql-[0-9.]+(-.*)?|postgresql-(plperl|plpython3|pltcl)-[0-9]+|timescaledb.*postgresql-[0-9]+'
data_packages="$data_packages|(mariadb|mysql|mysql-community|percona-server|percona-xtradb-cluster)-server(-[0-9.]+)?|mariadb-plugin-.*"
data_packages="$data_packages|mongodb(-org)?-server|(redis|valkey|keydb|rabbitmq|etcd|clickhouse)-server|firebird[0-9.]*-server"
data_packages="$data_packages|influxdb2?|couchdb|cassandra|elasticsearch|opensearch|neo4j|slapd|389-ds-base|samba|samba-ad-dc|krb5-kdc"
data_packages="$data_packages|dovecot-core|cyrus-imapd|postfix|bacula-(director|sd)|bareos-(director|storage)|docker(-ce|[.]io)"

# Without these the container does not start, or nobody reaches it.
needed_packages='apt|systemd|systemd-sysv|sysvinit-core|ifupdown2?|openssh-server|nannyagent'

# With an old one of these the system is not the new release.
core_packages='base-files|libc6|dpkg|apt|perl-base|systemd'

# For the copy of the lists, apt's caches, and the files that dpkg has twice for a moment.
reserve_bytes=268435456

# Writes packages, goes and stay. Sets full_upgrade to the command of apt-get that does it.
plan_upgrade() {
    progress $((plan_end * 70 / 100)) 'Planning the upgrade'
    is_planned=1
    full_upgrade=dist-upgrade
    [ -z "$is_resumed" ] || full_upgrade='dist-upgrade --fix-broken'
    [ -z "$is_resumed" ] || warns upgrade-unfinished "An earlier upgrade to Debian $to was not finished." \
        'Run the upgrade again to finish it, or roll the container back.'
    pin_exclusions
    sort -u "$work/excluded" "$work/holds" >"$work/on-hold" 2>"$errors" || fail_to_write 'the plan'
    simulate_without_holds
    command=$full_upgrade
    if ! simulate planned_apt_get; then
        note_unsolved
        return
    fi
    keep_what_must_stay
    cut -f 1-3 "$work/plan" >"$work/packages" 2>"$errors" || fail_to_write 'the plan'
    beyond "$work/plan" "$work/removals" >"$work/goes" 2>"$errors" || fail_to_write 'the plan'
    judge_holds
    judge_removals
    need_next_release
    measure_room
}

# Writes free-plan and free-removals: what the upgrade would be if nothing were held. Sets is_free_solved.
simulate_without_holds() {
    is_free_solved=
    : >"$work/free-plan"
    : >"$work/free-removals"
    [ -s "$work/on-hold" ] || return 0
    command=$full_upgrade
    simulate apt-get -q -c "$work/apt.conf" --ignore-hold || return 0
    is_free_solved=1
    awk -F '\t' '$2 != ""' "$work/plan" >"$work/free-plan" 2>"$errors" || fail_to_write 'the plan'
    cp "$work/removals" "$work/free-removals" 2>"$errors" || fail_to_write 'the plan'
}

note_unsolved() {
    explain apt-failed
    [ "$cause" = broken-dependencies ] || grep -q '^E: .*\(pkgProblemResolver\|Unable to correct\)' "$work/log" || fail "$cause" "$because"
    if [ -n "$is_free_solved" ]; then
        blocks holds-prevent "apt finds no way to upgrade while these are held: $(some_of "$work/on-hold")." "$release_holds"
    else
        blocks no-solution "apt finds no way to upgrade: $because" 'Repair or remove the packages that it names.'
    fi
}

release_holds='Release these holds. For a hold inside the container, run "apt-mark unhold NAME".'

# Writes losses: name and kind ("data" or "needed") of each removal of the last simulation that is not acceptable. MariaDB's packages had
# their version in the name until Debian 12. The successor takes over the data.
find_release_losses() {
    beyond "$work/plan" "$work/removals" | while read -r name; do
        case $name in mariadb-server-[0-9]*) ! grep -q '^mariadb-server	' "$work/plan" || continue ;; esac
        if printf '%s\n' "${name%:*}" | grep -Eqx "$data_packages" || [ -n "$(ls -A "/var/lib/${name%:*}/" 2>/dev/null)" ]; then
            printf '%s\tdata\n' "$name"
        elif printf '%s\n' "$name" | grep -Eqx "$needed_packages" || grep -qxF "$name" "$work/essential"; then
            printf '%s\tneeded\n' "$name"
        fi
    done >"$work/losses"
    need_room
}

# apt keeps a package that is named in its command. That is taken only where the rest of the upgrade is as whole as before.
keep_what_must_stay() {
    find_release_losses
    beyond "$work/on-hold" "$work/losses" >"$work/to-keep"
    [ -s "$work/to-keep" ] || return 0
    cp "$work/kept" "$work/kept-before" 2>"$errors" || fail_to_write 'the plan'
    command="$full_upgrade $(cut -f 1 "$work/to-keep" | sed 's/^mariadb-server-[0-9].*/mariadb-server/' | tr '\n' ' ')"
    if simulate planned_apt_get && [ -z "$(beyond "$work/kept-before" "$work/kept")" ]; then
        find_release_losses
        if [ ! -s "$work/losses" ]; then
            full_upgrade=$command
            return
        fi
    fi
    command=$full_upgrade
    simulate planned_apt_get || fail_because apt-failed
    find_release_losses
}

# A held package stays, and so does what needs its new version. That blocks where it is the core of the system, or costs another package.
judge_holds() {
    cat "$work/packages" "$work/goes" >"$work/touched"
    { cut -f 1 "$work/free-plan" && cat "$work/free-removals" "$work/kept"; } | sort -u | beyond "$work/touched" - >"$work/left-behind"
    cp "$work/on-hold" "$work/stay" 2>"$errors" || fail_to_write 'the plan'
    grep -Ex "$core_packages" "$work/left-behind" >"$work/old-core"
    beyond "$work/on-hold" "$work/left-behind" >"$work/kept-back"
    among "$work/on-hold" "$work/left-behind" >"$work/in-the-way"
    [ -s "$work/in-the-way" ] || cp "$work/on-hold" "$work/in-the-way"
    among "$work/on-hold" "$work/touched" >"$work/cost"
    [ -z "$is_free_solved" ] || beyond "$work/free-removals" "$work/goes" >>"$work/cost"
    need_room

    if [ -s "$work/cost" ]; then
        sort -u -o "$work/cost" "$work/cost"
        blocks holds-prevent "With the hold of $(some_of "$work/in-the-way"), the upgrade would remove $(some_of "$work/cost")." \
            "$release_holds"
    elif [ -s "$work/old-core" ] && [ -s "$work/on-hold" ]; then
        blocks holds-prevent "With the hold of $(some_of "$work/in-the-way"), these stay at Debian $from: $(some_of "$work/old-core")." \
            "$release_holds"
    elif [ -s "$work/old-core" ]; then
        blocks no-solution "apt would leave these at Debian $from: $(some_of "$work/old-core")." \
            'Look for pins in /etc/apt/preferences.d, and for packages that need the old versions.'
    elif [ -s "$work/kept-back" ]; then
        warns packages-kept-back "These keep their old version, because of a hold or a dependency: $(some_of "$work/kept-back")." \
            'Check for updates after the upgrade. That says what keeps them back.'
    fi
}

judge_removals() {
    grep '	data$' "$work/losses" >"$work/lost"
    [ ! -s "$work/lost" ] || blocks removes-data "The upgrade would remove packages that hold data: $(some_of "$work/lost")." \
        "Export their data. Then remove them yourself, or install versions that also run on Debian $to."
    grep '	needed$' "$work/losses" >"$work/lost"
    [ ! -s "$work/lost" ] || blocks removes-needed "The upgrade would remove packages that the system needs: $(some_of "$work/lost")." \
        'Look for holds, pins and packages of other vendors that conflict with their new versions.'

    # Templates mark their libraries as installed by hand.
    [ -s "$work/goes" ] || return 0
    apt-mark -c "$work/apt.conf" showmanual 2>/dev/null 3>&- | grep -v '^lib' | among "$work/goes" - | beyond "$work/losses" - >"$work/lost"
    [ ! -s "$work/lost" ] || warns removes-packages "The upgrade removes packages that were installed by hand: $(some_of "$work/lost")." \
        "If you use them, look for their successors in Debian $to. Their configuration files stay."
}

# Whatever a mirror calls itself, the first number of base-files tells its release.
need_next_release() {
    ! is_blocked || return 0
    base_version=$(awk -F '\t' '$1 == "base-files" { version = $3 } END { print version }' "$work/before" "$work/packages")
    if [ "${base_version%%[!0-9]*}" != "$to" ]; then
        blocks release-not-reached "With the new sources apt chooses base-files $base_version, which is not of Debian $to." \
            "Add Debian's own repository to apt's sources. Remove pins that prefer another release."
    elif [ -s "$work/downgrades" ]; then
        blocks no-solution "Pins ask for older versions of $(some_of "$work/downgrades")." 'Remove those pins from /etc/apt/preferences.d.'
    fi
}

# ask_for_addresses COMMAND...: adds to addresses what apt would download, and how much more room the packages take. It is not logged, as an
# address may have a password. A repository in a directory needs no download.
ask_for_addresses() {
    (planned_apt_get -y --print-uris --allow-downgrades --allow-remove-essential --allow-change-held-packages "$@") \
        >"$work/answer" 2>"$work/log" 3>&- &
    wait $! || fail_because apt-failed
    ! grep -q "^'file:" "$work/answer" || has_local_packages=1
    grep -v "^'file:" "$work/answer" >>"$work/addresses" 2>"$errors" || fail_to_write 'the plan'
}

# Sets download_bytes, needed_bytes, free_bytes and has_local_packages. The first step may upgrade a package that the second one removes.
measure_room() {
    has_local_packages=
    : >"$work/addresses"
    [ -n "$is_resumed" ] || ask_for_addresses upgrade
    # shellcheck disable=SC2086 # words of our own, and names of packages
    ask_for_addresses $full_upgrade
    awk '
        /^\047/ && !seen[$2]++ { download += $3 }
        /^After this operation, / {
            gsub(/,/, "", $4)
            growth = / freed/ ? 0 : $4 * ($5 == "kB" ? 1e3 : $5 == "MB" ? 1e6 : $5 == "GB" ? 1e9 : 1)
        }
        END { printf "%.0f %.0f\n", download, growth }' "$work/addresses" >"$work/sizes" 2>"$errors" || fail_to_write 'the plan'
    read -r download_bytes growth_bytes <"$work/sizes"
    if [ -n "$is_offline" ] && [ "$download_bytes" -gt 0 ] && ! is_blocked; then
        finish 100 plan-changed 'The upgrade now needs packages that were not downloaded. Nothing was done.'
    fi
    needed_bytes=$((download_bytes + growth_bytes + reserve_bytes))
    [ -z "$is_offline" ] || read -r download_bytes <"$place/download-bytes"

    free_bytes=$(df -Pk /usr /var/lib /var/cache | awk 'NR > 1 && (NR == 2 || $4 < free) { free = $4 } END { if (NR == 4) print free }')
    case $free_bytes in '' | *[!0-9]*) fail apt-failed 'df cannot say how much space is free.' ;; esac
    free_bytes=$((free_bytes * 1024))
    [ "$free_bytes" -lt "$needed_bytes" ] || return 0
    blocks no-room "The upgrade needs $((needed_bytes / 1048576)) MiB, and $((free_bytes / 1048576)) MiB are free." \
        "Make the container's disk larger, or free some space.$(what_takes_room)"
}
