# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# The Debian family, with apt-get and dpkg.

main() {
    export DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 APT_LISTCHANGES_FRONTEND=none
    begin apt "package database of dpkg" "$@"
    command -v apt-get >/dev/null || fail unsupported 'There is no apt-get on this system.'
    begin_downloads
    configure
    hide_block_file
    hide_disc_sources
    wait_for_dpkg
    look_before
    refuse_unfinished_upgrade
    forget_release_download
    need_whole_database
    revert_if_asked
    update_block_file
    is_proxmox=$host
    [ ! -e "$work/of-proxmox" ] || is_proxmox=1
    preferences=
    replacing=
    settle_interrupted_dpkg
    refresh_lists
    apply_version_holds list_candidates
    hold_blacklisted_packages
    wished=0
    [ ! -s "$work/patterns" ] || wished=$(wc -l <"$work/patterns")
    [ -z "$is_proxmox" ] || widen_kernels
    [ -z "$is_proxmox" ] || hold_kernel_series
    [ -z "$is_proxmox" ] || hold_headers_with_kernels
    only_kernels=
    if [ -n "$host" ] && [ -z "$autoremove" ] && [ -n "${NANNY_REMOVE_OLD_KERNELS:-}" ]; then autoremove=1 only_kernels=1; fi
    for list in ring unnamed blocked; do : >"$work/$list"; done
    : >>"$work/named"
    [ -z "${NANNY_VERSIONS:-}" ] || pin_versions
    pin_superseded_away
    write_preferences
    if [ -n "${NANNY_DEBIAN_FIXES:-}" ]; then plan_debian_fixes; else make_plan; fi
    need_lists
    report_unsecured
    [ -n "$is_proxmox${has_security_archive:-}" ] || marks_no_fixes=true
    if [ -n "$security_only" ] && [ -z "${NANNY_DEBIAN_FIXES:-}" ]; then
        need_security_archive
        keep_to_security
    fi
    leave_updates_that_need_password
    mark_plan
    [ -z "$only" ] || refuse_beyond "$work/named-and-needed" 'apt cannot install the named packages alone.'
    warn_of_idle_names
    find_held
    report_blocked
    note_cves
    # In one simulation with the upgrade, as that leaves more over. An apply without a plan finds it out afterwards.
    # shellcheck disable=SC2086 # the command is one or two words of our own
    [ -z "$autoremove" ] || [ "$mode$wanted_plan" = apply ] || find_autoremovals $command --auto-remove
    if [ -s "$work/removals" ]; then
        sort -u -o "$work/autoremovals" "$work/autoremovals" "$work/removals" 2>"$errors" || fail_to_write 'the plan'
    fi
    refuse_held_versions
    hold_to_plan
    [ -z "$is_fetching" ] || note_download
    settle_download
    save_previous_versions

    status=0
    if [ "$mode" = apply ] && [ -s "$work/plan" ]; then
        allow_replaced
        guard_stopped_services
        apply_plan
        remove_start_guards
        replacing=
        [ -z "${NANNY_DEBIAN_FIXES:-}" ] || reload_proxmox_daemons
    fi
    if [ "$mode" = apply ] && [ -n "$autoremove" ] && [ "$status" -eq 0 ]; then
        find_autoremovals autoremove
        keep_to_approved_removals
        [ ! -s "$work/autoremovals" ] || remove_unused || { status=$? && explain apt-failed; }
    fi
    if [ "$mode" = apply ] && [ "$status" -eq 0 ] && [ -n "$refused_removals" ]; then
        status=100 cause=would-remove because=$refused_removals
    fi
    finish "$status"
}

# An ordinary update would install the rest of a release upgrade, with no clean stop of a database and no restart by Proxmox VE.
refuse_unfinished_upgrade() {
    [ -s "$unfinished_upgrade/step" ] || return 0
    read -r _ next_release <"$unfinished_upgrade/step"
    is_upgraded_by_hand || fail release-mismatch "The upgrade to Debian $next_release is not finished. Nothing was installed.\
 Run the release upgrade again, or roll the container back. If you have repaired it by hand, remove $unfinished_upgrade."
    [ "$mode" = apply ] || return 0
    rm -f "$unfinished_upgrade/step"
    rm -rf "$unfinished_upgrade"
}

# The snapshot of a release upgrade has its download, so each rollback brings that back. An upgrade or rehearsal is one task, and no other
# runs in its container meanwhile: outside of it, only an unfinished upgrade needs the download.
forget_release_download() {
    [ -d "$release_cache" ] && [ ! -e "$unfinished_upgrade/step" ] || return 0
    rm -f "$release_cache/ready" # first: what a kill leaves must not pass for a download
    rm -rf "$release_cache"
    rmdir "${release_cache%/*}" 2>/dev/null || :
}

# Whether the system has the new release, dpkg has finished, and no package of the upgrade's plan has its old version without a hold.
is_upgraded_by_hand() {
    [ "$(sed -n 's/^VERSION_ID=//p' /etc/os-release | tr -cd 0-9)" -ge "$next_release" ] 2>/dev/null || return 1
    ! dpkg_is_unsettled || return 1
    awk -F '\t' '
        FILENAME == ARGV[1] { was[$1, $2] = 1; next }
        $4 == "installed" && $5 != "hold" && (($1, $3) in was) { exit 1 }' "$unfinished_upgrade/packages" "$work/before"
}

# A new kernel is a new package, brought in by a metapackage, and Proxmox VE 8 renamed them all: whoever excludes one
# naming's kernels means kernels.
widen_kernels() {
    grep -q '^\(pve\|proxmox\)-\(default-\)\{0,1\}kernel' "$work/patterns" || return 0
    printf '%s\n' 'pve-kernel-*' 'proxmox-kernel-*' proxmox-default-kernel >>"$work/patterns"
    warn 'Holding or skipping one kernel does so for all kernels of Proxmox VE, with their metapackages.'
}

# A new series comes with proxmox-default-kernel, while each series has a metapackage of its own for its fixes.
hold_kernel_series() {
    grep -qx kernel-series "$work/patterns" || return 0
    { sed 's/^kernel-series$/proxmox-default-kernel/' "$work/patterns" && echo proxmox-default-headers; } >"$work/both" 2>"$errors" \
        || fail_to_write 'the exclusions'
    mv "$work/both" "$work/patterns"
}

# Headers without their kernel would still have DKMS build its modules.
hold_headers_with_kernels() {
    headers=$(sed -n 's/^[*]-kernel-\([0-9.]*\)$/*-headers-\1/p' "$work/patterns")
    [ -z "$headers" ] || printf '%s\n' "$headers" >>"$work/patterns" 2>"$errors" || fail_to_write 'the exclusions'
}

# Offline, a changelog is only in a package that was downloaded already. Its entries count down to the installed version.
find_cves() {
    while read -r name old new _; do
        deb=$(find /var/cache/apt/archives -maxdepth 1 -size -100M -name "${name%:*}_$(echo "$new" | sed 's/:/%3a/')_*.deb" | head -n 1)
        [ -n "$deb" ] || continue
        dpkg-deb --fsys-tarfile "$deb" | tar -xO "./usr/share/doc/${name%:*}/changelog.Debian.gz" | gzip -d \
            | grep -oE '^[a-z0-9][^ ]* \([^)]*|CVE-[0-9]{4}-[0-9]+' | while read -r found; do
                case $found in
                    CVE-*) printf '%s\t%s\n' "$name" "$found" ;;
                    *) dpkg --compare-versions "${found#*\(}" gt "$old" || break ;;
                esac
            done
    done <"$work/holes"
}

# A priority below 1000 never downgrades, and a version that no repository has any more changes nothing. Exclusions are written afterwards,
# and so stand before these.
pin_versions() {
    read_versions
    awk -v ring="$work/ring" '{ printf "Package: %s\nPin: version %s\nPin-Priority: 999\n\n", $1, $2; print $1 "\t" $2 > ring }' \
        "$work/wanted" >"$work/pins" 2>"$errors" || fail_to_write 'the versions'
    put_pins_first
}

# A ring may hold back a package that a person has pinned by name, but not take it to a version that the pin passes over.
yield_to_own_pins() {
    while [ -s "$work/ring" ]; do
        # shellcheck disable=SC2016 # awk's fields, not the shell's
        with_versions '($1 in pinned) && (($1, $2) in place) {
            tested = place[$1, $2]
            if (($1 in now) && tested >= now[$1]) next
            if (!($1 in offer) || tested < offer[$1] || priority[$1, tested] < priority[$1, offer[$1]]) print
        }' "$work/ring" >"$work/overruled"
        [ -s "$work/overruled" ] || return 0
        warn "A pin of this machine goes before the version that an earlier ring has tested: $(some_of "$work/overruled")."
        {
            awk -F '\t' '
                FILENAME ~ /\/overruled$/ { ours["Package: " $1 "\nPin: version " $2 "\nPin-Priority: 999\n\n"] = 1; next }
                { record = record $0 "\n" }
                $0 == "" { if (record in ours) delete ours[record]; else printf "%s", record; record = "" }
                END { printf "%s", record }' "$work/overruled" "$work/preferences" >"$work/both" && mv "$work/both" "$work/preferences" \
                && beyond "$work/overruled" "$work/ring" >"$work/both" && mv "$work/both" "$work/ring"
        } 2>"$errors" || fail_to_write 'the versions'
        simulate planned_apt_get || fail_because apt-failed
        survey_versions
    done
}

# pin_to FILE: pins each package that FILE names to the version beside it, and its other versions away. A new package has none beside it.
pin_to() {
    awk -F '\t' '
        $2 != "" { printf "Package: %s\nPin: version %s\nPin-Priority: 32767\n\n", $1, $2 }
        { printf "Package: %s\nPin: version *\nPin-Priority: -1\n\n", $1 }' "$1" >"$work/pins" \
            2>"$errors" || fail_to_write 'the plan'
    put_pins_first
}

# leave FILE: plans again without what FILE names (with the version it has now, or none for a new package).
leave() {
    pin_to "$1"
    plan_again
}

plan_again() {
    simulate planned_apt_get || fail_because apt-failed
    settle_removals
}

# dist-upgrade, since plain upgrade keeps back whatever needs a new package and leaves a stack half new.
#
# What apt-get would refuse as a whole, since nobody is there to say yes, is left out, and the rest is installed.
make_plan() {
    command=dist-upgrade
    if ! simulate planned_apt_get; then
        grep -q '^E: Unmet dependencies' "$work/log" || fail_because apt-failed
        [ "$mode" = apply ] || fail_because broken-dependencies
        survey_versions all
        refuse_later_base
        with_lock wait planned_apt_get -y --no-remove -f install || fail_because broken-dependencies
        warn 'Broken dependencies were repaired first.'
        simulate planned_apt_get || fail_because apt-failed
    fi
    survey_versions
    refuse_later_base
    yield_to_own_pins
    settle_removals
    [ -z "$security_only" ] || reach_for_fixes
    [ -z "$only" ] || keep_to_named
    [ ! -s "$work/downgrades" ] || settle_downgrades
    [ ! -s "$work/complaints" ] || [ ! -s "$work/plan" ] || leave_unsigned
}

# Writes named-and-needed, and pins all else that is planned to what it is.
keep_to_named() {
    cp "$work/plan" "$work/offered" 2>"$errors" || fail_to_write 'the plan'
    find_updates_of_replaced
    among "$work/named" "$work/offered" >"$work/named-and-needed" 2>"$errors" || fail_to_write 'the plan'
    [ ! -s "$work/named-and-needed" ] || add_what_is_needed "$work/named-and-needed" "$work/offered" || fail_because apt-failed
    [ ! -s "$work/instead" ] || among "$work/named" "$work/instead" >>"$work/named-and-needed" \
        2>"$errors" || fail_to_write 'the plan'
    cat "$work/offered" "$work/instead" | beyond "$work/named-and-needed" - | cut -f 1,2 >"$work/left" \
        2>"$errors" || fail_to_write 'the plan'
    { cat "$work/left" && beyond "$work/named" "$work/blocked"; } >"$work/unnamed" 2>"$errors" || fail_to_write 'the plan'
    leave "$work/left"
}

# add_what_is_needed FILE OFFERED: adds to FILE what its packages need. Packages of the same source and those that are only recommended are
# not needed. "apt-get install" is only asked: carried out it would override a hold.
add_what_is_needed() {
    upgrade=$command
    while :; do
        command="install --only-upgrade --no-install-recommends -o APT::Get::Upgrade-By-Source-Package=false $(cut -f 1 "$1")"
        simulate planned_apt_get || { command=$upgrade; return 1; }
        command=$upgrade
        cat "$work/plan" >>"$1" 2>"$errors" || fail_to_write 'the plan'
        # It may remove a package that fits the old version alone, although that has an update which fits the new one.
        [ -s "$work/removals" ] && [ -n "$(among "$work/removals" "$2" | beyond "$1" -)" ] || return 0
        among "$work/removals" "$2" >>"$1" 2>"$errors" || fail_to_write 'the plan'
    done
}

# A pin with a priority above 1000 asks for an older version. A person who runs apt-get is asked, too; with -y it refuses all of the upgrade.
# An older version may not read what the newer one has written, so we do as unattended-upgrades does: without the owner's consent in apt's
# configuration, its own setting or that of unattended-upgrades, the package stays and the others are installed.
settle_downgrades() {
    downgrades=$(awk -F '\t' '{ printf "%s%s (%s to %s)", sep, $1, $2, $3; sep = ", " }' "$work/downgrades")
    if grep -qi '^\(APT::Get::Allow-Downgrades\|Unattended-Upgrade::Allow-downgrade\) "\(1\|true\|yes\|on\|with\|enable\)";' "$work/config"; then
        printf 'APT::Get::Allow-Downgrades "true";\n' >>"$work/apt.conf" 2>"$errors" || fail_to_write 'the configuration for apt'
        warn "Downgraded, as preferences of this machine ask for: $downgrades."
        return 0
    fi
    cp "$work/downgrades" "$work/left"
    leave "$work/left"
    warn "Not downgraded, although preferences of this machine ask for it: $downgrades. To allow it, set APT::Get::Allow-Downgrades \"true\"; in /etc/apt/apt.conf.d."
}

# A repository without a signature can be allowed (allow-insecure=yes), and yet apt-get installs nothing from it unless somebody says yes.
leave_unsigned() {
    ! grep -qi '^APT::Get::AllowUnauthenticated "\(1\|true\|yes\|on\|with\|enable\)";' "$work/config" || return 0
    sed "s/^[^']*'//; s/ [^ ]*' .*//" "$work/complaints" >"$work/unsigned"
    cut -f 1 "$work/plan" | xargs apt-cache -c "$work/apt.conf" policy 3>&- >"$work/policy" || fail apt-failed 'apt-cache policy failed.'
    awk -v OFS='\t' '
        FILENAME ~ /\/unsigned$/ { unsigned[$0] = 1; next }
        FILENAME ~ /\/policy$/ && /^[^ ]/ { name = $1; sub(/:$/, "", name); next }
        FILENAME ~ /\/policy$/ && $1 == "Candidate:" { candidate = $2; next }
        FILENAME ~ /\/policy$/ && !/^        / { version = $1 == "***" ? $2 : $1; next }
        FILENAME ~ /\/policy$/ {
            if (version != candidate) next
            source = $2 " " $3; bare = source; sub(/\/[^\/]*$/, "", bare)
            if (!(source in unsigned) && !(bare in unsigned)) signed[name] = 1
            next
        }
        { split($0, field, "\t"); if (!(field[1] in signed)) print field[1], field[2] }' "$work/unsigned" "$work/policy" "$work/plan" >"$work/left" \
            2>"$errors" || fail_to_write 'the plan'
    [ -s "$work/left" ] || return 0
    leave "$work/left"
    warn "Skipped, because their repository is not signed: $(cut -f 1 "$work/left" | tr '\n' ' ' | sed 's/ $//'). To allow it, give that repository the option trusted=yes."
}

# find_autoremovals COMMAND...: packages that were installed for others and that nothing needs after it. Never what makes a host one.
find_autoremovals() {
    logged ask planned_apt_get -s "$@" || fail_because apt-failed
    sed -n 's/^Remv \([^ ]*\).*/\1/p' "$work/log" >"$work/autoremovals"
    if grep -qxE "$proxmox_products|qemu-server|pve-container" "$work/autoremovals"; then
        warn 'Nothing was removed: apt would take packages of Proxmox VE for superfluous.'
        : >"$work/autoremovals"
        autoremove=
    fi
    [ -z "$only_kernels" ] || keep_to_old_kernels
    spares_held "$(among "$work/excluded" "$work/autoremovals")" || : >"$work/autoremovals"
}

# Only the running kernel is known to boot, so it stays together with all newer ones, and with the next older one that apt protects.
keep_to_old_kernels() {
    running=$(uname -r)
    sed -nE 's/^(proxmox|pve)-(kernel|headers)-([0-9].*)-pve(-signed)?$/& \3/p' "$work/autoremovals" | while read -r name version; do
        if dpkg --compare-versions "$version" lt "${running%-pve}"; then echo "$name"; fi
    done | beyond "$work/excluded" - >"$work/both" 2>"$errors" || fail_to_write 'the plan'
    mv "$work/both" "$work/autoremovals"
    [ -s "$work/autoremovals" ] || return 0

    # The last kernel of an old series has a metapackage that would go with it.
    # shellcheck disable=SC2046 # names of packages
    logged ask planned_apt_get -s remove $(cat "$work/autoremovals") || fail_because apt-failed
    sed -n 's/^Remv \([^ ]*\).*/\1/p' "$work/log" >"$work/autoremovals"
    if grep -qvE '^(proxmox|pve)-(kernel|headers)-[0-9]' "$work/autoremovals" || grep -q '^Inst ' "$work/log"; then
        warn 'No old kernel was removed, because apt would change other packages too.'
        : >"$work/autoremovals"
    fi
}

remove_unused() {
    if [ -z "$only_kernels" ]; then
        with_lock wait planned_apt_get -y autoremove
    else
        # shellcheck disable=SC2046 # names of packages
        with_lock wait planned_apt_get -y remove $(cat "$work/autoremovals")
    fi
}

# In braces, so that this line does nothing either unless all of it has arrived: "main" alone would apply.
# shellcheck disable=SC2317 # reached when main returns, which it does not
{ main "$@" </dev/null; exit; }
