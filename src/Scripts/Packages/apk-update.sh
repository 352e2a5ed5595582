# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# Alpine, with apk 2.12 and later. All that apk does is one transaction that ends in what /etc/apk/world asks for: with
# every change it takes away what nothing needs any more, asked or not. A dry run names it, so that a plan covers it.

steps='^(fetch |v?[0-9]+[.][0-9.]+.* \[|ok: |[0-9]+ (errors|unavailable)|\( *[0-9]+/[0-9]+\)|executing |upgrading critical|continuing)'
marks='^(error|warning): '
causes="lock-timeout unable to lock database
clock certificate (is )?not yet valid|certificate (has )?expired
signature untrusted|bad signature|signature .*(not trusted|invalid)|key .*not trusted
conflict trying to overwrite|conflicts:
hook-failed (pre|post)-(install|upgrade|deinstall).*: |trigger: |exited with error|script .* error
repository-inconsistent bad archive|checksum|mentioned in index not found|remote server returned error
repository-unreachable unavailable, |^warning: (updating and )?opening |network|dns|connection|timed out|server
database-damaged format error|database .*(error|corrupt)|unable to read database
broken-dependencies unable to select packages|required by:|no such package|breaks:
"

main() {
    begin apk "package database of apk" "$@"
    command -v apk >/dev/null || fail unsupported 'There is no apk on this system.'
    refuse_images
    [ -z "$security_only" ] || fail unsupported-option 'apk does not tell security updates from others: only all updates together.' 2
    begin_downloads
    settle_database
    look_before
    [ -n "${http_proxy:-}${https_proxy:-}" ] || take_proxies /etc/profile.d/proxy.sh # Alpine's setup-proxy writes this
    read_repositories
    warn_of_idle_exclusions
    marks_no_fixes=true
    refresh_lists
    look_for_gaps
    apply_version_holds list_candidates
    make_plan
    [ -z "$only" ] || refuse_beyond "$work/needed" 'apk cannot install the named packages alone.'
    warn_of_idle_names
    find_held
    refuse_pending_release
    refuse_held_versions
    hold_to_plan
    settle_download

    status=0
    if [ "$mode" = apply ] && [ -s "$work/plan" ]; then
        with_lock wait planned_upgrade || { status=100; explain apk-failed; } # apk's own code is the number of errors
        [ "$status" -ne 0 ] || remove_replaced_downloads
    fi
    finish "$status"
}

# apk says whether its database can be read; what state a package is in only the file itself says: f is a package whose
# files or scripts failed, which apk calls broken.
installed() {
    apk info >/dev/null 2>"$work/log" || noting_signal || return 1
    for file in /lib/apk/db/installed /usr/lib/apk/db/installed; do
        [ -r "$file" ] || continue
        LC_ALL=C awk -v OFS='\t' '
            function put() { if (name != "") print name, arch, version, (broken ? "broken" : "installed"), "install"; name = ""; broken = 0 }
            /^P:/ { name = substr($0, 3) }
            /^V:/ { version = substr($0, 3) }
            /^A:/ { arch = substr($0, 3) }
            /^f:.*[fsx]/ { broken = 1 }
            /^$/ { put() }
            END { put() }' "$file"
        return
    done
    return 1
}

# Edge has no release, and so no package of one.
list_packages() {
    : >"$work/policies"
    # shellcheck disable=SC2046 # names without blanks
    [ -z "$release" ] || apk policy $(cut -f 1 "$work/after") >"$work/policies" || return 1
    file=/lib/apk/db/installed
    [ -r "$file" ] || file=/usr/lib/apk/db/installed
    awk -v OFS='\t' -v release="$release" "$apk_list" /etc/apk/world "$work/policies" "$file"
}

# Alpine's own repositories are "main" and "community" of the release, without a tag, at an address whose "main" has the C library: a vendor
# may have the same form. A version that no repository has any more is Alpine's where those have a later one. Where a vendor has that name,
# too, it must name a commit, as all that Alpine builds does.
# shellcheck disable=SC2016 # awk's own text
apk_list='
    function root_of(address) { return sub(/\/(main|community)$/, "", address) ? address : "" }
    function is_own(address, tag,   root) {
        root = root_of(address)
        if (tag != "" || !(root in has_base)) return 0
        return !match(root, /\/(v[0-9]+[.][0-9]+|edge)$/) || substr(root, RSTART + 2) == release ""
    }
    # Without the rest of the address, which may have a password or a token.
    function title_of(address, tag, of_alpine) {
        if (tag != "") return tag
        if (of_alpine) return "v" release substr(address, length(root_of(address)) + 1)
        if (match(address, /\/edge\/[a-z]+$/)) return substr(address, RSTART + 1)
        if (!sub(/^[a-z]+:\/\//, "", address)) return address
        sub(/\/.*/, "", address); sub(/.*@/, "", address)
        return address
    }
    # By their numbers alone, the revision last. That is enough to tell an update from a package of a later release.
    function is_above(a, b,   x, y, i, n) {
        sub(/-r/, ".0.0.0.0.0.0.", a); sub(/-r/, ".0.0.0.0.0.0.", b)
        n = split(a, x, /[^0-9]+/); split(b, y, /[^0-9]+/)
        for (i = 1; i <= n; i++) if (x[i] + 0 != y[i] + 0) return x[i] + 0 > y[i] + 0
        return a > b
    }
    function put(   i, field, origin, repository, has_later, has_vendor, of_alpine) {
        for (i = 1; i <= offers[name]; i++) {
            split(offer[name, i], field, "\t"); of_alpine = is_own(field[2] "", field[3] "")
            if (field[1] "" == version "" && origin != "d") {
                origin = of_alpine ? "d" : "o"; repository = title_of(field[2] "", field[3] "", of_alpine)
            }
            if (of_alpine && is_above(field[1] "", version)) has_later = 1
            if (!of_alpine && field[3] == "" && field[2] !~ /^\/media\//) has_vendor = 1
        }
        if (origin == "o" && repository ~ /^\/media\//) origin = repository = "" # the installation medium
        if (origin == "") origin = has_later && !has_tag && (has_commit || !has_vendor) ? "d" : "o"
        if (name in is_file) origin = "o"
        if (name != "") print "p", name, version, origin, repository, source, "", (has_image ? modules : ""), (name in held)
        name = source = modules = ""; has_tag = has_commit = has_image = 0
    }
    FILENAME ~ /\/world$/ {
        for (i = 1; i <= NF; i++) {
            word = $i; sub(/[=<>~@].*/, "", word)
            if ($i ~ /></) is_file[word] = 1
            if ($i ~ /[<~]|[^>]=/) held[word] = 1
        }
        next
    }
    FILENAME ~ /\/policies$/ {
        if (/ policy:$/) of = $1
        else if (/^  [^ ].*:$/) offered = substr($1, 1, length($1) - 1)
        else if (NF && $NF !~ /(lib\/apk\/db\/installed|apk\/cache)$/) {
            address = $NF; sub(/\/+$/, "", address)
            offer[of, ++offers[of]] = offered "\t" address "\t" (NF > 1 ? $1 : "")
            if (of == "musl" && address ~ /\/main$/) has_base[root_of(address)] = 1
        }
        next
    }
    /^P:/ { name = substr($0, 3) }
    /^V:/ { version = substr($0, 3) }
    /^o:/ { source = substr($0, 3) }
    /^s:./ { has_tag = 1 }
    /^c:[0-9a-f]/ { has_commit = 1 }
    /^R:vmlinuz/ { has_image = 1 }
    /^F:(usr\/)?lib\/modules\/[^\/]+$/ { modules = $0; sub(/.*\//, "", modules) }
    /^$/ { put() }
    END { put() }
'

# What an earlier run left broken is repaired, once. It may be whole only after the upgrade, so this alone fails nothing.
settle_database() {
    installed >"$work/before" || {
        fail_if_killed
        because=$(quote_output "$(head -n 1 "$work/log")")
        fail database-damaged "apk cannot read its database: $because. Restore it from a backup; apk cannot repair it."
    }
    broken=$(awk -F '\t' '$4 == "broken" { print $1 }' "$work/before" | tr '\n' ' ')
    [ -n "$broken" ] || return 0
    if [ "$mode" = dry-run ]; then
        needs_installation=1
        warn "These packages are broken by an earlier interruption or a failed script; installing updates tries to repair them: ${broken% }"
    elif with_lock wait apk fix; then
        warn "These packages were broken by an earlier interruption or a failed script and were repaired first: ${broken% }"
    else
        warn "These packages are broken, and repairing them did not help: ${broken% }"
    fi
}

lock_is_taken() { grep -q 'Unable to lock database' "$work/log"; }

# Writes repositories, and sources: of each repository without a tag, which serves all packages, the release that its address names and
# the address. Sets release, such as 3.22; that is empty on edge, which has none, and on other systems than Alpine.
read_repositories() {
    # Globs are off, but for the pipe's own shell.
    { set +f; grep -hs '^[[:space:]]*[^#[:space:]]' /etc/apk/repositories /etc/apk/repositories.d/*.list /lib/apk/repositories.d/*.list; } \
        | sed 's|://[^/ ]*@|://|' >"$work/repositories"
    awk -v OFS='\t' '!/(^|[ \t])@/ {
        for (i = 1; i <= NF; i++) if (match($i "/", /\/(v[0-9]+[.][0-9]+|latest-stable|edge)\//)) {
            named = substr($i, RSTART + 1, RLENGTH - 2); component = ""
            for (j = i + 1; j <= NF; j++) if ($j == "main" || ($j == "community" && component == "")) component = "/" $j
            address = $i; if (component != "") sub(/\/$/, "", address)
            print named, address component
        }
    }' "$work/repositories" >"$work/sources" 2>"$errors" || fail_to_write 'the repositories'
    release=
    [ ! -r /etc/alpine-release ] || read -r release </etc/alpine-release
    case $release in
        *_alpha* | *[!0-9a-z._]*) release= ;;
        [0-9]*.[0-9]*.*) release=${release%.*} ;;
        *) release= ;;
    esac
    [ -z "$release" ] || judge_edge
    [ -n "$release" ] || return 0
    while read -r named address; do
        # A vendor may have a version of its own in that place.
        case $named:$address in v"${release%.*}".* | v*:*/alpine/*) refuse_later_release "${named#v}" "The repository $address" ;; esac
    done <"$work/sources"
}

# A system follows edge where it has no other "main". Beside a release's, edge would replace its packages; "testing" has none of those.
judge_edge() {
    has_stable='' has_edge='' edge=''
    while read -r named address; do
        case $named:${address%/} in
            *://nginx.org/*) ;; # a vendor's, in Alpine's form
            edge:*/main) has_edge=1 edge=$address ;;
            edge:*/community) edge=${edge:-$address} ;;
            *:*/main) has_stable=1 ;;
        esac
    done <"$work/sources"
    if [ -n "$has_edge" ] && [ -z "$has_stable" ]; then
        release=
    elif [ -n "$edge" ]; then
        fail release-mismatch "The repository $edge is of Alpine's edge, but this system is Alpine $release. Nothing was installed.\
 Write \"@edge\" before the addresses of edge in /etc/apk/repositories, and take single packages with \"apk add NAME@edge\"."
    fi
}

# is_later VERSION VERSION: whether the first is of a later release than the second.
is_later() {
    set -- "${1%%.*}" "${1#*.}" "${2%%.*}" "${2#*.}"
    set -- "$1" "${2%%[!0-9]*}" "$3" "${4%%[!0-9]*}"
    { [ "$1" -gt "$3" ] || { [ "$1" -eq "$3" ] && [ "$2" -gt "$4" ]; }; } 2>/dev/null
}

# refuse_later_release VERSION WHO: with such a repository a plain upgrade is half of the step into the next release.
refuse_later_release() {
    is_later "$1" "$release" || return 0
    fail release-mismatch "$2 is of Alpine $1, but this system is Alpine $release. Nothing was installed. $(release_advice)"
}

release_advice() { echo "Write v$release as the release in each address in /etc/apk/repositories."; }

# An address need not name its release, as "latest-stable" does not. Its index does, in what "apk update" prints: "v3.22.1-9-g3c4d [URL]".
refuse_moved_repositories() {
    described=
    [ -n "$release" ] || return 0
    sed -n 's|://[^/ ]*@|://|; s|^v\([0-9][0-9]*[.][0-9][0-9]*\)[.][^ ]* \[\(.*/latest-stable/.*\)\]$|\1 \2|p' \
        "$work/log" >"$work/described"
    while read -r version address; do
        grep -qF "	${address%%/latest-stable/*}/latest-stable" "$work/sources" || continue # it has a tag
        described=1
        refuse_later_release "$version" "The repository $address"
    done <"$work/described"
}

# Whatever the repositories are called, the package that has the release's number tells.
refuse_pending_release() {
    [ -n "$release" ] || return 0
    while read -r name _ version tag; do
        case $name:$tag in alpine-release: | alpine-base:) refuse_later_release "$version" "The update of $name" ;; esac
    done <"$work/pending"
    if [ -z "$described" ] && grep -q '^latest-stable	' "$work/sources" && ! is_installed alpine-release && ! is_installed alpine-base; then
        fail release-mismatch "It is not known which release \"latest-stable\" is by now. Nothing was installed. $(release_advice)"
    fi
}

# Alpine has its base packages in "main". An installation medium has them, too, but never a fix.
look_for_gaps() {
    older=
    while read -r named address; do
        case $named:$address in
            *://nginx.org/*) ;; # a vendor's, in Alpine's form
            v*/main | v*/main/) if [ -n "$release" ] && is_later "$release" "${named#v}"; then older=$address; else return 0; fi ;;
            */main | */main/) return 0 ;;
        esac
    done <"$work/sources"
    if [ -n "$older" ]; then
        no_fix_arrives no-security-archive \
            "The repository $older is of an earlier release, so the security fixes of Alpine $release cannot arrive. $(release_advice)"
        return
    fi
    is_installed musl || return 0
    logged end apk policy musl || fail_because apk-failed
    awk '/^    / && $1 !~ /^(@|\/media\/)|lib\/apk\/db\/installed$|apk\/cache$/ { found = 1 } END { exit !found }' "$work/log" \
        || lacks_own_repository 'Add the repository "main" to /etc/apk/repositories, for example with setup-apkrepos.'
}

# A list that could not be fetched may hide updates: one failed repository fails the run. apk calls a directory that is
# gone a warning and ends with 0. Without --force-refresh, apk 2.14.9 and 2.14.10 keep any list that is less than four hours old.
refresh_lists() {
    [ -s "$work/repositories" ] || fail no-repositories 'apk has no repository: pending updates are unknown.'
    if [ -n "$is_offline" ]; then
        described=1 # the run that downloaded has looked at their release
        return 0
    fi
    with_lock end apk --force-refresh update || fail_because repository-unreachable
    if grep -q '^WARNING: \|^ERROR: ' "$work/log"; then
        fail_because repository-unreachable
    fi
    refuse_moved_repositories
}

# apk asks a person only where its input is a terminal, and takes the end of it for a yes; ours is neither, so --no-interactive adds nothing.
# Exclusions are arguments of the one call, so nothing of them outlives it. Without --no-self-upgrade apk renews itself
# in a transaction of its own, which no simulation shows. planned_: a function that logged may call in a process of its own.
planned_upgrade() {
    # shellcheck disable=SC2046 # names without blanks
    [ ! -s "$work/ignored" ] || set -- "$@" --ignore $(cat "$work/ignored")
    planned_apk upgrade --no-self-upgrade "$@"
}

planned_apk() {
    [ -z "$is_offline" ] || set -- --no-network --cache-dir "$downloads" "$@"
    exec setsid apk "$@"
}

# apk downloads ahead only into a cache, and then all packages that the system has after the upgrade. Their sizes now, and a half more,
# stand for those. A repository in a directory needs no download.
download_plan() {
    file=/lib/apk/db/installed
    [ -r "$file" ] || file=/usr/lib/apk/db/installed
    need_room_for_download "$downloads" "$(awk 'sub(/^S:/, "") { bytes += $0 } END { printf "%.0f", bytes * 1.5 }' "$file")"
    cut -f 1,3,5 "$work/plan" >"$work/expected" 2>"$errors" || fail_to_write 'the plan'
    with_lock end apk --cache-dir "$downloads" update || fail_of_download repository-unreachable
    with_lock end apk --cache-dir "$downloads" cache --upgrade download || fail_of_download repository-unreachable
    while IFS='	' read -r name version origin; do
        case $origin in /* | file:*) continue ;; esac
        set +f
        set -- "$downloads/$name-$version".*.apk
        set -f
        [ -e "$1" ] || { forget_download; fail apk-failed "apk has not downloaded $name $version."; }
    done <"$work/expected"
}

# simulate COMMAND...: writes planned and autoremovals.
simulate() {
    with_lock end "$@"
    # A package that is broken makes every run end with an error, even where there is nothing to be said against the rest.
    if [ "$rc" -gt 128 ] \
        || { [ "$rc" -ne 0 ] && { grep -q '^ERROR: \|^WARNING: ' "$work/log" || ! grep -q '	broken	' "$work/before"; }; }; then
        fail_with_pending apk-failed
    fi
    # ( 1/14) Upgrading NAME (FROM -> TO), ( 2/14) Installing NAME (TO), ( 3/14) Purging NAME (FROM); a name may have an @tag.
    LC_ALL=C awk -v OFS='\t' -v plan="$work/planned" -v gone="$work/autoremovals" '
        BEGIN { printf "" > plan; printf "" > gone }
        !sub(/^\( *[0-9]+\/[0-9]+\) /, "") { next }
        { name = $2; sub(/@.*$/, "", name); from = $3; to = $5; gsub(/[()]/, "", from); gsub(/[()]/, "", to) }
        $1 == "Upgrading" || $1 == "Downgrading" { print name, from, to > plan }
        $1 == "Installing" { print name, "", from > plan }
        $1 == "Purging" { print name > gone }' "$work/log"
}

# Writes needed, and plans again without all else. One call of apk takes either names to upgrade or names to ignore.
keep_to_named() {
    awk -F '\t' '$2 != "" { print $1 }' "$work/planned" >"$work/offered" 2>"$errors" || fail_to_write 'the plan'
    among "$work/named" "$work/offered" >"$work/needed" 2>"$errors" || fail_to_write 'the plan'
    if [ -s "$work/needed" ]; then
        # shellcheck disable=SC2046 # names without blanks
        simulate planned_apk upgrade --no-self-upgrade --simulate $(cat "$work/needed")
        cut -f 1 "$work/planned" >>"$work/needed" 2>"$errors" || fail_to_write 'the plan'
    fi
    beyond "$work/needed" "$work/offered" >>"$work/ignored" 2>"$errors" || fail_to_write 'the plan'
    simulate planned_upgrade --simulate
}

make_plan() {
    matched "$work/before" | cut -f 1 >"$work/ignored"
    simulate planned_upgrade --simulate
    [ -z "$only" ] || keep_to_named
    [ -z "$(matched "$work/planned")" ] || fail would-change-excluded "apk would change held or skipped packages: $(matched "$work/planned" | cut -f 1 | tr '\n' ' ')"
    [ ! -s "$work/autoremovals" ] || [ -n "$autoremove" ] \
        || warn "With these updates apk removes what nothing needs any more: $(tr '\n' ' ' <"$work/autoremovals" | sed 's/ $//')"
    find_origins
}

# Writes plan: "apk policy" names the repositories of a version below it.
find_origins() {
    : >"$work/log"
    # shellcheck disable=SC2046 # names without blanks
    [ ! -s "$work/planned" ] || logged end apk policy $(cut -f 1 "$work/planned") || fail_because apk-failed
    LC_ALL=C awk -v OFS='\t' '
        FILENAME ~ /\/log$/ && / policy:$/ { name = $1; next }
        FILENAME ~ /\/log$/ && /^  [^ ].*:$/ { version = substr($1, 1, length($1) - 1); next }
        FILENAME ~ /\/log$/ { if (!((name, version) in origin)) origin[name, version] = $NF; next }
        { split($0, field, "\t"); print field[1], field[2], field[3], "?", origin[field[1], field[3]] }' \
        "$work/log" "$work/planned" >"$work/plan"
}

# Writes pending: name, from, to and tag of all that a repository has newer. A line is "NAME-FROM < TO", and may end with a tag.
find_pending() {
    logged end apk version -v -l '<' || fail_because apk-failed
    awk -v OFS='\t' 'sub(/</, " < ") && $2 == "<" && (match($1, /-[^-]*-r[0-9]*$/) || match($1, /-[^-]*$/)) {
        print substr($1, 1, RSTART - 1), substr($1, RSTART + 1), $3, $4
    }' "$work/log" >"$work/pending" 2>"$errors" || fail_to_write 'the plan'
}

# A tagged repository's version isn't installed unless the package has that tag.
list_candidates() {
    find_pending >&2
    awk -F '\t' -v OFS='\t' '$4 == "" { print $1, $3 }' "$work/pending"
}

list_pending() {
    find_pending
    refuse_pending_release
    excluded_of "$work/pending" | beyond - "$work/pending" | awk -F '\t' -v OFS='\t' '{ print $1, $2, $3, "?", "" }' >"$work/plan"
}

# Writes held and kept: what a repository has newer and the plan has not. A person's hold is a version or a tag in world.
find_held() {
    find_pending
    excluded_of "$work/pending" >"$work/excluded"
    cat /etc/apk/world >"$work/world" 2>/dev/null || fail apk-failed '/etc/apk/world cannot be read.'
    tr ' ' '\n' <"$work/world" | sed -n 's/^\([^=<~@]*\)[=<~@].*/\1/p' >"$work/pinned"
    awk -F '\t' -v OFS='\t' -v held="$work/held" -v kept="$work/kept" '
        FILENAME ~ /\/plan$/ { planned[$1] = 1; next }
        FILENAME ~ /\/excluded$/ { excluded[$1] = 1; next }
        FILENAME ~ /\/pinned$/ { pinned[$1] = 1; next }
        $1 in planned { next }
        $1 in pinned { print $1, "held-before", "?", $2, $3 > held; next }
        $1 in excluded { print $1, "excluded", "?", $2, $3 > held; next }
        { print $1 > kept }' "$work/plan" "$work/excluded" "$work/pinned" "$work/pending"
}

# apk keeps downloads only where a person has given it a cache. A system without a disk installs from there at each start: so the new
# versions stay, and those go that they have replaced.
remove_replaced_downloads() {
    [ -d /etc/apk/cache ] || return 0
    ls /etc/apk/cache/ >"$work/cached" && remove_packages /etc/apk/cache "$work/cached" 2 .
}

find_new_configs() { new_configs_in_etc .apk-new; }

# A kernel's package says which one it has; the last part of a kernel's own name is that of its package.
next_kernel() {
    running=$(uname -r)
    cat "/usr/share/kernel/${running##*-}/kernel.release" 2>/dev/null
}

backups() { echo 'Restore it from a backup: /etc/apk/world has only what was asked for.'; }

# In braces, so that this line does nothing either unless all of it has arrived: "main" alone would apply.
# shellcheck disable=SC2317 # reached when main returns, which it does not
{ main "$@" </dev/null; exit; }
