# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# How apt and dpkg are asked, and how their answers are read. Part of apt-update.sh and release-update.sh.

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

# Of a release upgrade. Has lists, archives, sources (see release-sources.sh) and, once all is downloaded, the file ready.
release_cache=/var/cache/nannyorleans/release

# Is there from before a release upgrade changes the first source until it has ended well. It has step, with both releases; before, with the
# packages of the old one; and packages, with its plan. os-release changes early in an upgrade, so it proves nothing while this is there.
unfinished_upgrade=/var/lib/nanny-release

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
        }' "$work/config" 2>"$errors") || fail_to_write 'the configuration for apt'
    [ -n "$native" ] || fail apt-failed 'apt does not say what architecture this is.'
    printf '%s\n' "$await_log" >"$work/await-log" 2>"$errors" || fail_to_write 'the configuration for apt'
}

# apt copies dpkg's output from a terminal, and stops when dpkg has ended. What it has not read by then is lost, and that is where the
# errors are. So dpkg runs this last: it prints a line of blanks, and waits until that is in the log or this script has ended. Without
# the terminal, apt's own term.log would be empty.
# shellcheck disable=SC2016 # the script's own variables
await_log='
[ -t 1 ] || exit
mark=$(printf "\t \t")
marks=$(grep -caF "$mark" "$1")
echo "$mark"
for pause in 0.01 0.01 0.02 0.05 0.1 0.1 0.2 0.5 1 1 1 1 1 1 1 1 1 1; do
    [ "$(grep -caF "$mark" "$1")" = "$marks" ] && kill -0 "$2" || exit
    sleep "$pause"
done'

# dpkg skips await_log when it aborts, so apt can still lose that error. A damaged database reports it again when its file lists are read.
complete_log() {
    grep -q 'E: Sub-process .*dpkg returned an error code (2)' "$work/log" || return 0
    query_errors=$(dpkg-query --search /. 2>&1 >/dev/null 3>&-)
    [ $? -ne 2 ] || printf '%s\n' "$query_errors" | tee -a "$work/log" >&2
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
                if (bare ~ regex(patterns[i] "") || (bare ":" $2) ~ regex(patterns[i] "")) { hit = 1; used[i] = 1 }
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
        }' "$work/patterns" "$work/before" >"$work/pins" 2>"$errors" || fail_to_write 'the list of held packages'
    put_pins_first
}

# Puts the records in pins before those that hold until now.
put_pins_first() {
    if [ -z "$preferences" ]; then
        preferences=/etc/apt/preferences
        eval "$(apt-config shell preferences Dir::Etc::preferences/f)"
        : >"$work/preferences"
        [ ! -f "$preferences" ] || cat "$preferences" >"$work/preferences" 2>"$errors" || fail_to_write 'the list of held packages'
    fi
    { cat "$work/pins" "$work/preferences" >"$work/both" && mv "$work/both" "$work/preferences"; } \
        2>"$errors" || fail_to_write 'the list of held packages'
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
        : >"$work/$list" 2>"$errors" || fail_to_write 'the plan'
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
        END { exit bad || !counted || found < 0 }' "$work/log" \
        || fail apt-failed "The plan of apt-get cannot be read: $(quote_output "$(grep '^Inst ' "$work/log" | head -n 1)")."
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
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold \
        -o "Dpkg::Options::=--post-invoke=sh '$work/await-log' '$work/log' $$ 2>/dev/null || :" "$@"
}

# Of a lock that apt-get does not wait for.
lock_is_taken() { grep -q '^E: \(Could not get lock\|Unable to acquire the dpkg frontend lock\|Unable to lock\)' "$work/log"; }

# some_of FILE: its first fields, as many as a person reads.
some_of() { awk -F '\t' 'NR <= 20 { printf "%s%s", sep, $1; sep = ", " } END { if (NR > 20) printf " and %d more", NR - 20 }' "$1"; }
