# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# The Debian family, with apt-get and dpkg.

# What apt and dpkg write (see the head of all this). Under a line of dpkg's or apt's own that begins with a blank stands the reason.
steps='^([0-9]+ upgraded|get|hit|ign|err|fetched|need to get|after this operation|reading|building|calculating|preparing to unpack|unpacking|setting up|selecting|\(reading'
steps="$steps|processing triggers|errors were encountered|extracting templates)|^e: (sub-process /usr/bin/dpkg returned|some index files failed)"
steps="$steps|^(  )?(hashes of|- (filesize|sha|md5)|last modification|release file created)"
marks='^e: |^w: (failed to fetch|gpg error|.*signature)|^dpkg[a-z-]*: (error|unrecoverable|regarding|dependency problems)'
causes='plan-changed ^e: the plan has changed
lock-timeout ^e: (could not get lock|unable to acquire the dpkg frontend lock|unable to lock)
dpkg-interrupted ^e: dpkg was interrupted
clock ^e: release file for .* (is not valid yet|is expired)|not yet (activated|valid)
repository-changed ^e: repository .* changed its
signature expkeysig|keyexpired|revkeysig|no_pubkey|badsig|errsig|signature verification|verify signature|verifying signature|could not be authenticated|unauthenticated packages|certificate verif
repository-inconsistent hash sum mismatch|has unexpected size|mirror sync in progress
conflict trying to overwrite|conflicting packages
hook-failed problem executing scripts|failure running script|script subprocess|subprocess .* script (returned|was killed)
repository-unreachable ^[ew]: failed to fetch|have a release file
signature is not signed|no longer signed
database-damaged files list file|/var/lib/dpkg/(status|available|updates|info)
broken-dependencies unmet dependencies|dependency problems|held broken packages
'

main() {
    export DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 APT_LISTCHANGES_FRONTEND=none
    begin apt "package database of dpkg" "$@"
    command -v apt-get >/dev/null || fail unsupported 'There is no apt-get on this system.'
    begin_downloads
    configure
    wait_for_dpkg
    look_before
    need_whole_database
    wished=0
    [ ! -s "$work/patterns" ] || wished=$(wc -l <"$work/patterns")
    is_proxmox=$host
    [ ! -e "$work/of-proxmox" ] || is_proxmox=1
    [ -z "$is_proxmox" ] || widen_kernels
    preferences=
    replacing=
    for list in ring unnamed blocked; do : >"$work/$list"; done
    : >>"$work/named"
    [ -z "${NANNY_VERSIONS:-}" ] || pin_versions
    write_preferences
    settle_interrupted_dpkg
    refresh_lists
    make_plan
    need_lists
    report_unsecured
    if [ -n "$security_only" ]; then
        need_security_archive
        keep_to_security
    fi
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
        sort -u -o "$work/autoremovals" "$work/autoremovals" "$work/removals" || fail no-space 'The plan cannot be written.'
    fi
    hold_to_plan
    [ -z "$is_fetching" ] || note_download
    settle_download

    status=0
    if [ "$mode" = apply ] && [ -s "$work/plan" ]; then
        allow_replaced
        apply_plan
        replacing=
    fi
    if [ "$mode" = apply ] && [ -n "$autoremove" ] && [ "$status" -eq 0 ]; then
        find_autoremovals autoremove
        keep_to_approved_removals
        [ ! -s "$work/autoremovals" ] || with_lock wait planned_apt_get -y autoremove || { status=$? && explain apt-failed; }
    fi
    if [ "$mode" = apply ] && [ "$status" -eq 0 ] && [ -n "$refused_removals" ]; then
        status=100 cause=would-remove because=$refused_removals
    fi
    finish "$status"
}

# Every package dpkg knows: name as apt prints it (an architecture only when it is a foreign one), architecture,
# version, state, what is wanted of it. On the way it writes unfinished (what dpkg has started on and not ended with), holds, and how many
# there are; and of-proxmox where one of Proxmox's products or kernels is installed, as on a Backup Server.
installed() {
    # shellcheck disable=SC2016 # dpkg-query's placeholders, not the shell's
    set -- '${Package}\t${Architecture}\t${Version}\t${db:Status-Status}\t${db:Status-Want}' \
        '${source:Package}\t${source:Version}\t${Maintainer}' # for list_packages
    dpkg-query -W -f "$1\\t$2\\n" >"$work/query" 2>"$work/log" || return 1
    awk -F '\t' -v OFS='\t' -v native="$native" -v unfinished="$work/unfinished" -v holds="$work/holds" -v known="$work/known" \
        -v proxmox="^(($proxmox_products)\$|(proxmox|pve)-kernel-[0-9])" -v of_proxmox="$work/of-proxmox" '
        BEGIN { printf "" > unfinished; printf "" > holds }
        { if ($2 != native && $2 != "all") $1 = $1 ":" $2; if ($2 == "all") $2 = native; print $1, $2, $3, $4, $5 }
        $4 ~ /^(half-installed|unpacked|half-configured|triggers-awaited|triggers-pending)$/ { printf "%s%s", sep, $1 > unfinished; sep = " " }
        $5 == "hold" { print $1 > holds }
        $4 != "not-installed" { count++ }
        $4 != "not-installed" && $4 != "config-files" && $1 ~ proxmox { printf "" > of_proxmox }
        END { print count + 0 > known }' "$work/query"
}

# A status file that was cut off between two packages reads as a smaller system. dpkg keeps a list of files for each package that it knows.
need_whole_database() {
    read -r known <"$work/known"
    set +f
    set -- /var/lib/dpkg/info/*.list
    set -f
    [ $(($# * 10)) -gt $((known * 11)) ] || [ $(($# * 11)) -lt $((known * 10)) ] || return 0
    fail_of_database "is not whole: it knows $known packages, and has the lists of files of $#"
}

# dpkg keeps the status file before the last change, and a job of each day those of a week.
backups() {
    copies=
    for copy in $(set +f; echo /var/lib/dpkg/status-old /var/backups/dpkg.status.*); do
        [ -s "$copy" ] || continue
        copies="$copies${copies:+, }$copy ($({ gzip -dc "$copy" 2>/dev/null || cat "$copy"; } | grep -c '^Package: ') packages)"
    done
    [ -z "$copies" ] || echo "There are copies of /var/lib/dpkg/status: $copies."
}

# Sets native and writes apt.conf, which every apt-get of this run reads after the system's own configuration:
# - The architectures, which apt-get would ask dpkg for two or three times each time it is started.
# - No log of its planner: it is for apt's developers, and to write it takes as long as the rest of a simulation.
# - No removal of what nothing needs as part of an upgrade: that is for --autoremove to ask for.
# - No asking ahead for the answers that packages want: nobody is there to give them, and a package asks again in its turn. Where another
#   program wants to see the packages first, too, all stays as it is: one hook alone cannot be taken out of the list.
configure() {
    apt-config dump >"$work/config" 2>"$work/log" || fail_because apt-failed
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    native=$(LC_ALL=C awk -v configuration="$work/apt.conf" '
        { value = substr($0, length($1) + 3, length($0) - length($1) - 4) }
        $1 == "APT::Architecture" { print value }
        $1 == "APT::Architectures::" { architectures = architectures " \"" value "\";" }
        tolower($1) ~ /^dpkg::pre-install-pkgs::/ { hooks++; hook = value } # with a name of its own or without
        END {
            printf "Dir::Log::Planner \"\";\n" >configuration
            printf "APT::Get::AutomaticRemove \"false\";\nAPT::Get::AutoRemove \"false\";\n" >configuration
            if (architectures != "") printf "#clear APT::Architectures;\nAPT::Architectures {%s };\n", architectures >configuration
            if (hooks == 1 && hook == "/usr/sbin/dpkg-preconfigure --apt || true") printf "#clear DPkg::Pre-Install-Pkgs;\n" >configuration
        }' "$work/config") || fail no-space 'The configuration for apt cannot be written.'
    [ -n "$native" ] || fail apt-failed 'apt does not say what architecture this is.'
}

# A new kernel is a new package, brought in by a metapackage, and Proxmox VE 8 renamed them all: whoever excludes one
# naming's kernels means kernels.
widen_kernels() {
    grep -q '^\(pve\|proxmox\)-\(default-\)\{0,1\}kernel' "$work/patterns" || return 0
    printf '%s\n' 'pve-kernel-*' 'proxmox-kernel-*' proxmox-default-kernel >>"$work/patterns"
    warn 'Holding or skipping one kernel does so for all kernels of Proxmox VE, with their metapackages.'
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
        "$work/wanted" >"$work/pins" || fail no-space 'The versions cannot be written.'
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
        } || fail no-space 'The versions cannot be written.'
        simulate planned_apt_get || fail_because apt-failed
        survey_versions
    done
}

# Exclusions are pins in a preferences file of this run alone, never holds: nothing is written to dpkg's selections, so
# there is nothing to take back after a crash and a person's own hold cannot be lost. Each excluded package is pinned to
# the version it has, with the highest priority there is; every other version of an excluded name, installed or not,
# is pinned away. The first record that fits a version wins, hence ours stand before the machine's own preferences.
#
# Without any, apt goes by the machine's own.
write_preferences() {
    : >"$work/excluded"
    [ -s "$work/patterns" ] || return 0
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    LC_ALL=C awk -F '\t' -v excluded="$work/excluded" -v warnings="$work/warnings" -v wished="$wished" '
        function regex(glob) { gsub(/[.]/, "[.]", glob); gsub(/[+]/, "[+]", glob); gsub(/[*]/, ".*", glob); return "^" glob "$" }
        FILENAME == ARGV[1] { patterns[++count] = $0; next }
        $4 == "not-installed" || $4 == "config-files" || $3 !~ /^[A-Za-z0-9.+:~-]+$/ { next }
        {
            bare = $1; sub(/:.*/, "", bare)
            hit = 0
            for (i = 1; i <= count; i++) {
                if (bare ~ regex(patterns[i]) || (bare ":" $2) ~ regex(patterns[i])) { hit = 1; used[i] = 1 }
            }
            if (!hit) next
            print $1 > excluded
            printf "Package: %s:%s\nPin: version %s\nPin-Priority: 32767\n\n", bare, $2, $3
        }
        END {
            for (i = 1; i <= count; i++) {
                if (!used[i] && i <= wished) print patterns[i] " is held or skipped, but matches no installed package." >> warnings
                printf "Package: %s\nPin: version *\nPin-Priority: -1\n\n", patterns[i]
            }
        }' "$work/patterns" "$work/before" >"$work/pins" || fail no-space 'The list of held packages cannot be written.'
    put_pins_first
}

# Puts the records in pins before those that hold until now.
put_pins_first() {
    if [ -z "$preferences" ]; then
        preferences=/etc/apt/preferences
        eval "$(apt-config shell preferences Dir::Etc::preferences/f)"
        : >"$work/preferences"
        [ ! -f "$preferences" ] || cat "$preferences" >"$work/preferences" || fail no-space 'The list of held packages cannot be written.'
    fi
    { cat "$work/pins" "$work/preferences" >"$work/both" && mv "$work/both" "$work/preferences"; } || fail no-space 'The list of held packages cannot be written.'
}

# pin_to FILE: pins each package that FILE names to the version beside it, and its other versions away. A new package has none beside it.
pin_to() {
    awk -F '\t' '
        $2 != "" { printf "Package: %s\nPin: version %s\nPin-Priority: 32767\n\n", $1, $2 }
        { printf "Package: %s\nPin: version *\nPin-Priority: -1\n\n", $1 }' "$1" >"$work/pins" \
            || fail no-space 'The plan cannot be written.'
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
    cp "$work/plan" "$work/offered" || fail no-space 'The plan cannot be written.'
    find_updates_of_replaced
    among "$work/named" "$work/offered" >"$work/named-and-needed" || fail no-space 'The plan cannot be written.'
    [ ! -s "$work/named-and-needed" ] || add_what_is_needed "$work/named-and-needed" "$work/offered" || fail_because apt-failed
    [ ! -s "$work/instead" ] || among "$work/named" "$work/instead" >>"$work/named-and-needed" \
        || fail no-space 'The plan cannot be written.'
    cat "$work/offered" "$work/instead" | beyond "$work/named-and-needed" - | cut -f 1,2 >"$work/left" \
        || fail no-space 'The plan cannot be written.'
    { cat "$work/left" && beyond "$work/named" "$work/blocked"; } >"$work/unnamed" || fail no-space 'The plan cannot be written.'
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
        cat "$work/plan" >>"$1" || fail no-space 'The plan cannot be written.'
        # It may remove a package that fits the old version alone, although that has an update which fits the new one.
        [ -s "$work/removals" ] && [ -n "$(among "$work/removals" "$2" | beyond "$1" -)" ] || return 0
        among "$work/removals" "$2" >>"$1" || fail no-space 'The plan cannot be written.'
    done
}

# A pin with a priority above 1000 asks for an older version. A person who runs apt-get is asked, too; with -y it refuses all of the upgrade.
# An older version may not read what the newer one has written, so we do as unattended-upgrades does: without the owner's consent in apt's
# configuration, its own setting or that of unattended-upgrades, the package stays and the others are installed.
settle_downgrades() {
    downgrades=$(awk -F '\t' '{ printf "%s%s (%s to %s)", sep, $1, $2, $3; sep = ", " }' "$work/downgrades")
    if grep -qi '^\(APT::Get::Allow-Downgrades\|Unattended-Upgrade::Allow-downgrade\) "\(1\|true\|yes\|on\|with\|enable\)";' "$work/config"; then
        printf 'APT::Get::Allow-Downgrades "true";\n' >>"$work/apt.conf" || fail no-space 'The configuration for apt cannot be written.'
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
    cut -f 1 "$work/plan" | xargs apt-cache policy 3>&- >"$work/policy" || fail apt-failed 'apt-cache policy failed.'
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
        { split($0, field, "\t"); if (!(field[1] in signed)) print field[1], field[2] }' "$work/unsigned" "$work/policy" "$work/plan" >"$work/left" || fail no-space 'The plan cannot be written.'
    [ -s "$work/left" ] || return 0
    leave "$work/left"
    warn "Skipped, because their repository is not signed: $(cut -f 1 "$work/left" | tr '\n' ' ' | sed 's/ $//'). To allow it, give that repository the option trusted=yes."
}

# Writes plan (name, from, to, security, origin), removals, essential (those of them that the system needs), downgrades and kept.
# The fourth field is what the line alone tells: mark_plan knows better. A line is
#   Inst NAME[:ARCH] [OLD] (NEW LABEL:VERSION/ARCHIVE, LABEL:VERSION/ARCHIVE [ARCH]) [NAME:ARCH ]
# where labels are anybody's text and contain blanks; OLD is absent for a new package, the tail lists what is broken
# in between. apt says before how many there are: a log that could not be written whole is no smaller plan.
simulate() {
    # shellcheck disable=SC2086 # the command is one or two words of our own
    logged ask "$@" -s $command || return
    for list in plan removals essential downgrades kept; do
        : >"$work/$list" || fail no-space 'The plan cannot be written.'
    done
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    LC_ALL=C awk -v OFS='\t' -v plan="$work/plan" -v removals="$work/removals" -v kept="$work/kept" -v downgrades="$work/downgrades" \
        -v essential="$work/essential" '
        /^Inst / {
            listing = ""; found++
            name = $2; from = ""; to = ""; origin = ""
            rest = substr($0, length("Inst ") + length(name) + 2)
            if (match(rest, /^\[[^] ]*\] /)) { from = substr(rest, 2, RLENGTH - 3); rest = substr(rest, RLENGTH + 1) }
            if (match(rest, /^\([^ ]+ .* \[[^] ]+\]\)/)) {
                inside = substr(rest, 2, RLENGTH - 2)
                to = inside; sub(/ .*/, "", to)
                origin = substr(inside, length(to) + 2)
                sub(/ ?\[[^] ]+\]$/, "", origin)
            } else if (match(rest, /^\([^ ]+ \[[^] ]+\]\)/)) {
                to = substr(rest, 2); sub(/ .*/, "", to)
            } else {
                bad = 1
            }
            gsub(/\t/, " ", origin)
            security = origin ~ /-Security:|-security(, |$)/ ? 1 : "?"
            print name, from, to, security, origin > plan
            if (name in older) print name, from, to > downgrades
            next
        }
        /^(Remv|Purg) / { print $2 > removals; next }
        /^The following packages have been kept back:/ || /^The following upgrades have been deferred due to phasing:/ { listing = "kept"; next }
        /^The following packages will be DOWNGRADED:/ { listing = "older"; next }
        /^WARNING: The following essential packages will be removed/ { listing = "essential"; next }
        listing == "essential" && /^This should NOT/ { next }
        listing == "essential" && /^  / { gsub(/\([^)]*\)/, ""); for (i = 1; i <= NF; i++) print $i > essential; next }
        listing != "" && /^  / { for (i = 1; i <= NF; i++) if (listing == "kept") print $i > kept; else older[$i] = 1; next }
        { listing = "" }
        /^[0-9]+ upgraded, / {
            counted = 1
            for (i = 2; i <= NF; i++) if ($i ~ /^(upgraded|newly|reinstalled|downgraded),?$/) found -= $(i - 1)
        }
        END { exit bad || !counted || found < 0 }' "$work/log" || fail apt-failed "The plan of apt-get cannot be read: $(grep '^Inst ' "$work/log" | head -n 1)"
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
}

# apt-get with the exclusions, and with answers to everything dpkg may ask: a changed configuration file stays.
# Only for logged, which runs it in a process of its own: after exec its process id is apt-get's.
planned_apt_get() {
    # shellcheck disable=SC2317 # called as an argument of logged
    [ -z "$preferences" ] || set -- -o "Dir::Etc::Preferences=$work/preferences" "$@"
    # shellcheck disable=SC2317 # as above
    [ -z "$replacing" ] || set -- "$@" -c "$work/replacing.conf" # last, so that it overrides --no-remove
    # shellcheck disable=SC2317 # as above
    exec setsid apt-get -q -c "$work/apt.conf" -o "DPkg::Lock::Timeout=$lock_timeout" \
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}

# Of a lock that apt-get does not wait for.
lock_is_taken() { grep -q '^E: \(Could not get lock\|Unable to acquire the dpkg frontend lock\|Unable to lock\)' "$work/log"; }

# In braces, so that this line does nothing either unless all of it has arrived: "main" alone would apply.
# shellcheck disable=SC2317 # reached when main returns, which it does not
{ main "$@" </dev/null; exit; }
