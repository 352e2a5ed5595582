# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and apt-update.sh set and ask for variables
# Which of apt's updates are for security, which of them stay open, and why. Part of apt-update.sh.
#
# A "fix" is a version in a security archive. On a machine of Proxmox each kernel is one, too: Proxmox marks nothing, and most of its
# kernels close holes.

# Writes version-list: all versions of the installed and the planned packages, as the machine's own preferences see them. The highest comes
# first.
#   name, version, is installed, is the candidate, kind of its archive, is Proxmox's, priority, has a pin of its own, repository
# Where nothing is pending and no priority can hide anything, nobody needs it, unless an argument is given. On the way it writes base-files:
# that package's version, its candidate, and where that is.
survey_versions() {
    survey_archives
    : >"$work/version-list"
    needs_versions=$has_priorities$preferences$has_unsecured${1:-}
    for list in plan kept removals holds; do [ ! -s "$work/$list" ] || needs_versions=1; done
    [ -n "$needs_versions" ] || return 0

    awk -F '\t' '
        FILENAME ~ /\/plan$/ { if ($2 == "") print $1; next }
        $4 != "not-installed" && $4 != "config-files" { print $1 }' "$work/before" "$work/plan" \
        | xargs apt-cache -c "$work/apt.conf" policy 3>&- >"$work/version-tables" 2>"$work/log" || fail_because apt-failed
    LC_ALL=C awk -v OFS='\t' -v base_files="$work/base-files" '
        function flush() {
            has_pin = (name, version) in pinned
            if (version != "") print name, version, is_installed, (version == candidate), kind, is_proxmox, priority, has_pin, repository
            version = ""
        }
        BEGIN { rank["unknown"] = 1; rank["ordinary"] = 2; rank["foreign"] = 3; rank["security"] = 4 }
        FILENAME ~ /\/archive-kinds$/ {
            split($0, field, "\t")
            if (field[1] == "pin") pinned[field[2], field[3]] = 1
            else { kinds[field[2]] = field[1]; proxmox[field[2]] = field[3]; names[field[2]] = field[4] }
            next
        }
        /^[^ ]/ { flush(); name = $1; sub(/:$/, "", name); next }
        /^  Installed: / { installed = $2; next }
        /^  Candidate: / { candidate = $2 ""; next }
        /^( \*\*\*|    ) [^ ]/ {
            flush()
            is_installed = $1 == "***"; version = $(1 + is_installed) ""; priority = $(2 + is_installed)
            kind = "none"; is_proxmox = 0; repository = ""
            next
        }
        version != "" && sub(/^ +-?[0-9]+ /, "") && ($0 in kinds) {
            if (rank[kinds[$0]] > rank[kind]) { kind = kinds[$0]; repository = names[$0] }
            if (proxmox[$0]) is_proxmox = 1
            if (name == "base-files" && version == candidate) print installed, candidate, $1 " " $2 > base_files
        }
        END { flush() }' "$work/archive-kinds" "$work/version-tables" >"$work/version-list" \
        2>"$errors" || fail_to_write 'the versions'
    [ ! -s "$work/plan" ] || [ -s "$work/version-list" ] || fail apt-failed 'The answer of "apt-cache policy" cannot be read.'
}

# Writes archive-kinds (kind, apt's name of the list, is Proxmox's, a name for people; or "pin", package, version), and sets
# has_security_archive and has_priorities. The Release file says what an archive is: its address may be any mirror's or proxy's.
#   security  Debian-Security, noble-security, noble-infra-security of Ubuntu Pro, daedalus-security
#   foreign   the same of another release, from which the machine takes single packages only: it has no fix that this machine misses
#   ordinary  of the same origin and release as a security archive, which would have the version if it were a fix
#   unknown   all others. Fixes reach unstable, testing and backports like any other version
#
# apt has no list of an archive that is still empty, and so does not name it. Its Release file is there all the same.
survey_archives() {
    apt-cache -c "$work/apt.conf" policy 3>&- >"$work/archive-list" 2>"$work/log" || fail_because apt-failed
    set +f
    set -- /var/lib/apt/lists/*Release
    set -f
    printf '%s\n' "$@" >"$work/release-files" 2>"$errors" || fail_to_write 'the list of archives'
    set -- "$work/archive-list" "$work/release-files"
    [ ! -r /etc/os-release ] || set -- /etc/os-release "$@"
    archives_seen=$(LC_ALL=C awk -v OFS='\t' -v kinds="$work/archive-kinds" '
        function field(key,   text) {
            if (!match(fields, "," key "=")) return ""
            text = substr(fields, RSTART + 3); sub(/,[voanlcb]=.*/, "", text); gsub(/\t/, " ", text)
            return text
        }
        # Without the rest of its release, a security archive has only its own priority to go by.
        function is_foreign(i) {
            if (release[i] in own) return 0
            if (release[i] in top) return top[release[i]] < best
            return has_own && origin[i] ~ /^(Debian|Ubuntu|Devuan)$/ && (priority[i] < best || priority[i] < 100)
        }
        BEGIN { printf "" > kinds }
        FILENAME ~ /os-release$/ {
            if (sub(/^(VERSION|UBUNTU|DEBIAN)_CODENAME=/, "")) { gsub(/[^a-z0-9]/, ""); own[$0] = has_own = 1 }
            next
        }
        FILENAME ~ /\/release-files$/ {
            is_file[++count] = 1
            while ((getline line <$0) > 0 && line !~ /^ /) {
                value = line; sub(/^[^:]*: */, "", value)
                if (line ~ /^Origin:/) origin[count] = value
                if (line ~ /^Suite:/) suite[count] = value
                if (line ~ /^Codename:/) codename[count] = value
                if (line ~ /^Label:/) label[count] = value
            }
            close($0)
            next
        }
        $2 == "->" && $4 == "with" { print "pin", $1, $3 > kinds; priorities = "priorities"; next }
        /^ *-?[0-9]+ [^ ]/ {
            priority[++count] = $1 + 0; address[count] = $2
            sub(/^ *-?[0-9]+ /, ""); list[count] = $0
            next
        }
        $1 == "release" {
            fields = $0; sub(/^ *release /, ",", fields)
            origin[count] = field("o"); suite[count] = field("a"); codename[count] = field("n"); label[count] = field("l")
        }
        END {
            for (i = 1; i <= count; i++) {
                release[i] = codename[i] != "" ? codename[i] : suite[i]; sub(/[-\/].*/, "", release[i])
                is_security[i] = tolower(label[i]) ~ /-security$/ || suite[i] ~ /-security$/ || codename[i] ~ /-security$/
                if (is_security[i] && suite[i] !~ /^testing/) { secured[origin[i], release[i]] = 1; advised = "security" }
            }
            while (count in is_file) count--
            for (i = 1; i <= count; i++) {
                is_backports = (suite[i] " " codename[i]) ~ /-backports/
                is_ordinary[i] = !is_security[i] && !is_backports && origin[i] != "" && (origin[i], release[i]) in secured
                if (is_security[i] || (!is_ordinary[i] && origin[i] !~ /^(Debian|Ubuntu|Devuan)$/)) continue
                if (!(release[i] in top) || priority[i] > top[release[i]]) top[release[i]] = priority[i]
                if (priority[i] > best) best = priority[i]
            }
            for (i = 1; i <= count; i++) {
                if (suite[i] == "now") continue # what is installed
                kind = "unknown"
                if (is_ordinary[i]) kind = "ordinary"
                if (is_security[i]) kind = "security"
                if (is_security[i] && is_foreign(i)) kind = "foreign"
                if (priority[i] > 500 || (is_security[i] && priority[i] < 500)) priorities = "priorities"
                name = label[i] != "" ? label[i] : origin[i]
                if (name == "") name = address[i]
                else if (name ~ /^(Debian|Ubuntu|Devuan)$/) name = name " " suite[i]
                is_proxmox = origin[i] ~ /^(Proxmox|ceph[.]com)/ || label[i] ~ /^Proxmox/
                print kind, list[i], is_proxmox, substr(name, 1, 80) > kinds
            }
            print advised, priorities
        }' "$@" 2>"$errors") || fail_to_write 'the list of archives'
    case $archives_seen in *security*) has_security_archive=1 ;; *) has_security_archive= ;; esac
    case $archives_seen in *priorities*) has_priorities=1 ;; *) has_priorities= ;; esac
}

# with_versions PROGRAM FILE...: runs awk with version-list read. A version's place counts from 1, the highest.
#   now[NAME], offer[NAME]  the places of the installed version and of the candidate
#   fix_from(NAME, PLACE)   the place of the highest fix that an update to PLACE brings; 0 for none
#   marking(NAME, PLACE)    1, 0 or ? for that update
with_versions() {
    program=$1
    shift
    LC_ALL=C awk -F '\t' -v OFS='\t' -v work="$work" -v is_proxmox="$is_proxmox" -v security_only="$security_only" -v only="$only" '
        function is_kernel(name) { return is_proxmox && name ~ /^((proxmox|pve)-kernel-[0-9]|proxmox-default-kernel|linux-image-)/ }
        function fix_from(name, from,   i, last) {
            last = (name in now) ? now[name] - 1 : from
            for (i = from; i <= last; i++) if (is_kernel(name) || kind[name, i] == "security" || kind[name, i] == "foreign") return i
            return 0
        }
        function marking(name, at) {
            if (fix_from(name, at)) return 1
            return kind[name, at] == "unknown" ? "?" : 0
        }
        function is_asked_for(name, at) { return fix_from(name, at) || (is_proxmox && of_proxmox[name, at]) }
        FILENAME ~ /\/version-list$/ {
            if (($1, $2) in place) next
            if (!($1 in count)) names[++packages] = $1
            n = ++count[$1]; place[$1, $2] = n; version[$1, n] = $2
            kind[$1, n] = $5; of_proxmox[$1, n] = $6; priority[$1, n] = $7; repository[$1, n] = $9
            if ($3) now[$1] = n
            if ($4) offer[$1] = n
            if ($8) { pinned[$1] = 1; has_pin[$1, n] = 1 }
            next
        }'"$program" "$work/version-list" "$@" 2>"$errors" || fail_to_write 'the plan'
}

# Gives the plan its fourth field. The version that is planned need not be the fix: a later one has the fix, too. So has a package that
# replaces one with a fix.
mark_plan() {
    [ -s "$work/plan" ] || return 0
    : >>"$work/replacements"
    with_versions '
        function has_fix(name,   i) {
            for (i = 1; i < now[name]; i++) if (kind[name, i] == "security") return 1
            return (name in offer) && fix_from(name, offer[name] + 0)
        }
        FILENAME ~ /\/removals$/ { goes[$1] = 1; next }
        FILENAME ~ /\/replacements$/ { if ($1 == "Replaces" && ($2 in goes) && has_fix($2)) is_heir[$3] = 1; next }
        ($1, $3) in place { $4 = marking($1, place[$1, $3] + 0) }
        $1 in is_heir { $4 = 1 }
        { print }' "$work/removals" "$work/replacements" "$work/plan" >"$work/marked"
    mv "$work/marked" "$work/plan" 2>"$errors" || fail_to_write 'the plan'
}

# Proxmox's packages are installed in any case, so its machines always have something to go by.
need_security_archive() {
    [ -z "$has_security_archive$is_proxmox" ] || return 0
    fail no-advisories 'No repository is a security archive, so it is not known which updates are security updates.'
}

# A fix that apt keeps back may wait for what is not its own fault: for an ordinary update that Ubuntu gives to some machines only
# (phasing), or for a later version of itself that cannot be installed. In the second case the security archive's own version is taken.
reach_for_fixes() {
    find_waiting_fixes
    if [ -s "$work/waiting" ] && grep -q ' (phased [0-9]*%)$' "$work/version-tables"; then
        printf 'APT::Get::Always-Include-Phased-Updates "true";\n' >>"$work/apt.conf" \
            2>"$errors" || fail_to_write 'the configuration for apt'
        plan_again
        find_waiting_fixes
    fi
    awk -F '\t' '$2 != ""' "$work/waiting" >"$work/left" 2>"$errors" || fail_to_write 'the plan'
    [ ! -s "$work/left" ] || leave "$work/left"
}

# Writes waiting: each package that has a fix and is not planned, with the fix's version if that is not the candidate.
find_waiting_fixes() {
    with_versions '
        FILENAME ~ /\/superseded$/ { if (($1, $2) in place) priority[$1, place[$1, $2]] = -1; next }
        { settled[$1] = 1 }
        END {
            for (p = 1; p <= packages; p++) {
                name = names[p]
                if ((name in settled) || !(name in now) || !(name in offer) || !(fix = fix_from(name, offer[name] + 0))) continue
                print name, (fix != offer[name] && priority[name, fix] > 0 ? version[name, fix] : "")
            }
        }' "$work/plan" "$work/holds" "$work/excluded" "$work/ring" "$work/superseded" >"$work/waiting"
}

# Only fixes and what they need: every other update is pinned to what it is, and the plan is made again. Proxmox supports only whole
# upgrades, so on its machines all of its packages are taken, too. What is left out is said, so that nobody takes the list for all there is.
keep_to_security() {
    cp "$work/plan" "$work/offered" 2>"$errors" || fail_to_write 'the plan'
    find_updates_of_replaced
    asked_for='$2 != "" && (($1, $3) in place) && is_asked_for($1, place[$1, $3] + 0)'
    with_versions "$asked_for" "$work/offered" >"$work/needed"
    find_others
    [ -s "$work/others" ] || return 0
    if ! fixes_need_nothing; then
        # Without an answer the fixes are planned alone, and those that need more are left open.
        [ ! -s "$work/needed" ] || add_what_is_needed "$work/needed" "$work/offered" || :
        [ ! -s "$work/instead" ] || with_versions "$asked_for" "$work/instead" >>"$work/needed"
        find_others
        leave "$work/others"
    fi
    [ -s "$work/others" ] || return 0

    with_versions '
        FILENAME ~ /\/removals$/ { goes[$1] = 1; next }
        $1 in goes { next }
        (($1, $3) in place) && marking($1, place[$1, $3] + 0) == 0 { others++; next }
        {
            print $1 > (work "/unmarked")
            source = (($1, $3) in place) ? repository[$1, place[$1, $3]] : $5
            if (!seen[source]++) print source > (work "/unmarking")
        }
        END { print others + 0 }' "$work/removals" "$work/others" >"$work/count"
    read -r others <"$work/count"
    [ "$others" -eq 0 ] || warn "Skipped, because only security updates were requested: $others other updates."
    [ -s "$work/unmarked" ] || return 0
    warn "Skipped, although they may be security updates: $(some_of "$work/unmarked"). Their repositories do not mark security updates:\
 $(some_of "$work/unmarking"). To get them, install all updates."
}

# Most fixes need no other update, and then one simulation is enough. Otherwise its pins are taken back.
fixes_need_nothing() {
    [ ! -s "$work/removals" ] || return 1
    pin_to "$work/others"
    simulate planned_apt_get && [ ! -s "$work/removals" ] && [ -z "$(beyond "$work/plan" "$work/needed")" ] && return 0
    tail -n "+$(($(wc -l <"$work/pins") + 1))" "$work/preferences" >"$work/both" 2>"$errors" || fail_to_write 'the plan'
    mv "$work/both" "$work/preferences" 2>"$errors" || fail_to_write 'the plan'
    return 1
}

find_others() {
    awk -F '\t' 'FILENAME ~ /\/needed$/ { needed[$1] = 1; next } $2 != "" && !($1 in needed)' "$work/needed" "$work/offered" \
        "$work/instead" >"$work/others" 2>"$errors" || fail_to_write 'the plan'
}

# Accounts for each update that the plan does not have.
# - held has what stays because a person said so, before or now. A hold is named first: it would still stand without the exclusion. A fix
#   that an earlier ring has not tested is excluded by the request. One above the candidate is hidden by the machine's preferences.
# - Any other fix is open. With --security-only it is in left-open, and kept has only what was asked for. So is a hidden one, unless a pin
#   names its package: only then has somebody decided against it.
find_held() {
    [ -s "$work/version-list" ] || return 0
    with_versions '
        function hidden_fix(name,   i) {
            for (i = 1; i < candidate && i < reached; i++) {
                if (kind[name, i] == "security" || (is_kernel(name) && (name in pinned) && of_proxmox[name, i])) return i
            }
            return 0
        }
        function hold(name, why, at) { print name, why, marking(name, at), version[name, now[name]], version[name, at] > (work "/held") }
        FILENAME ~ /\/plan$/ { if (($1, $3) in place) planned[$1] = place[$1, $3]; next }
        FILENAME ~ /\/(holds|blacklisted)$/ { reason[$1] = "held-before"; next }
        FILENAME ~ /\/excluded$/ { if (!($1 in reason)) reason[$1] = "excluded"; next }
        FILENAME ~ /\/ring$/ { if (($1, $2) in place) ring[$1] = place[$1, $2]; next }
        FILENAME ~ /\/named$/ { named[$1] = 1; next }
        FILENAME ~ /\/unnamed$/ { unnamed[$1] = 1; next }
        FILENAME ~ /\/removals$/ { goes[$1] = 1; next }
        { if (!security_only && !($1 in planned) && !($1 in goes) && !waits[$1]++) print $1 }
        END {
            for (p = 1; p <= packages; p++) {
                name = names[p]
                if (!(name in now) || (name in goes)) continue
                candidate = (name in offer) ? offer[name] : now[name]
                reached = (name in planned) ? planned[name] : now[name]
                hidden = hidden_fix(name)
                if (name in reason) {
                    if (hidden || candidate != now[name]) hold(name, reason[name] "", hidden ? hidden : candidate)
                    continue
                }
                if (hidden) {
                    is_by_pin = (name in pinned) || priority[name, hidden] < 500
                    print name, is_by_pin > (work "/hidden")
                    hold(name, "preference", hidden)
                }
                if (name in unnamed) {
                    if (!hidden && candidate != now[name]) hold(name, "excluded", candidate)
                    continue
                }
                goal = ((name in ring) && ring[name] <= now[name]) ? ring[name] : candidate
                if ((fix = fix_from(name, candidate)) && fix < goal) {
                    print name > (work "/untested")
                    if (!hidden) hold(name, "excluded", candidate)
                }
                if (only != "" && !(name in named)) continue
                is_open = ((fix = fix_from(name, goal)) && fix < reached) || (security_only && hidden && !(name in pinned))
                if (is_open) print name > (work (security_only ? "/left-open" : "/open"))
                if (security_only && !(name in planned) && goal < now[name] && is_asked_for(name, goal)) print name
            }
        }' "$work/plan" "$work/holds" "$work/blacklisted" "$work/excluded" "$work/ring" "$work/named" "$work/unnamed" "$work/removals" \
        "$work/kept" "$work/blocked" >"$work/waiting"
    mv "$work/waiting" "$work/kept" 2>"$errors" || fail_to_write 'the plan'

    [ ! -s "$work/hidden" ] || report_hidden_fixes
    [ ! -s "$work/untested" ] || warn "These security updates wait, as an earlier ring has not tested them: $(some_of "$work/untested")."
    for list in open left-open; do
        beyond "$work/left-to-person" "$work/$list" >"$work/unexplained"
        [ -s "$work/unexplained" ] || continue
        warn "These security updates cannot be installed: $(some_of "$work/unexplained").\
 \"apt-get -s install NAME\" on the machine shows what is in the way."
    done
}

# APT::Default-Release "trixie" gives that archive the priority 990, and leaves trixie-security at 500.
report_hidden_fixes() {
    default_release=$(sed -n 's/^APT::Default-Release "\(..*\)";$/\1/Ip' "$work/config")
    awk -F '\t' -v default_release="${default_release:+1}" -v work="$work" '
        { print $1 > (work ($2 || !default_release ? "/hidden-by-pin" : "/hidden-by-default")) }' "$work/hidden" \
        2>"$errors" || fail_to_write 'the plan'
    hiding=
    if [ -s "$work/hidden-by-default" ]; then
        hiding="APT::Default-Release \"$default_release\" hides security updates from apt: $(some_of "$work/hidden-by-default")."
        hiding="$hiding Remove that setting from /etc/apt/apt.conf or /etc/apt/apt.conf.d."
    fi
    if [ -s "$work/hidden-by-pin" ]; then
        hiding="$hiding${hiding:+ }A pin hides security updates from apt: $(some_of "$work/hidden-by-pin")."
        hiding="$hiding Remove the pin from /etc/apt/preferences or /etc/apt/preferences.d, or give the security archive the same priority."
    fi
    no_fix_arrives security-fix-hidden "$hiding \"apt-cache policy NAME\" shows the priorities."
}

