# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and the package manager's part set and ask for variables
# Holds single versions of a package, and lets the next one past.
#
#   NANNY_HELD_VERSIONS=NAME=VERSION[,...]    the exclusions of these names are only meant for these versions
#   NANNY_RECENT_VERSIONS=NAME=VERSION[,...]  what recent updates have installed. If one is pending again, the owner has undone it
#
# The held names are also excluded in the usual way, so they stay held with an agent or a script that doesn't know the variable.

# split_versions LIST FILE: writes the name and version of each NAME=VERSION.
split_versions() {
    case $1 in *[!A-Za-z0-9.+:~_@=,-]*) fail invalid-argument 'The held versions are not a list of NAME=VERSION.' 2 ;; esac
    printf '%s\n' "$1" | tr ',=' '\n\t' >"$2" 2>"$errors" || fail_to_write 'the list of held packages'
}

# apply_version_holds COMMAND...: drops the exclusion of each package that is offered in another version than a bad one, and excludes
# those that the owner has undone. COMMAND prints the name and version of the pending updates, at least of those in asked-versions.
# Writes superseded, with the bad versions that the package manager must not fall back to.
apply_version_holds() {
    for list in superseded bad-versions missing-versions; do : >"$work/$list"; done
    [ -z "${NANNY_HELD_VERSIONS:-}" ] || split_versions "$NANNY_HELD_VERSIONS" "$work/bad-versions"
    [ -z "${NANNY_RECENT_VERSIONS:-}" ] || find_missing_versions
    [ -s "$work/bad-versions" ] || [ -s "$work/missing-versions" ] || return 0
    cat "$work/bad-versions" "$work/missing-versions" >"$work/asked-versions" 2>"$errors" || fail_to_write 'the list of held packages'
    "$@" >"$work/candidates" || return 0
    awk -F '\t' 'FILENAME == ARGV[1] { is_offered[$1, $2] = 1; next } ($1, $2) in is_offered { print $1 }' \
        "$work/candidates" "$work/missing-versions" >"$work/undone" 2>"$errors" || fail_to_write 'the list of held packages'
    [ ! -s "$work/undone" ] || notice update-undone "Not installed again, because their recent update was undone outside NannyOrleans: \
$(head -n 20 "$work/undone" | tr '\n' ' ' | sed 's/ $//')."
    {
        awk -F '\t' '
            part == "bad" { is_bad[$1, $2] = 1; next }
            part == "offers" { if (($1, $2) in is_bad) stays[$1] = 1; else if ($2 != "") has_next[$1] = 1; next }
            ($1 in has_next) && !($1 in stays)' \
            part=bad "$work/bad-versions" part=offers "$work/candidates" part=all "$work/bad-versions" >"$work/superseded" \
            && beyond "$work/superseded" "$work/patterns" | cat - "$work/undone" >"$work/both" && mv "$work/both" "$work/patterns" \
            && exclusions=$(tr '\n' , <"$work/patterns")
    } 2>"$errors" || fail_to_write 'the list of held packages'
    exclusions=${exclusions%,}
}

# Writes missing-versions. It is almost always empty, so the package manager need not be asked.
find_missing_versions() {
    split_versions "$NANNY_RECENT_VERSIONS" "$work/recent-versions"
    awk -F '\t' '
        FILENAME == ARGV[1] { if ($4 == "installed") is_installed[$1] = has[$1, $3] = 1; next }
        ($1 in is_installed) && !(($1, $2) in has)' "$work/before" "$work/recent-versions" >"$work/missing-versions" 2>"$errors" \
        || fail_to_write 'the list of held packages'
}

# The last guard, in case a package manager has fallen back to a bad version after all.
refuse_held_versions() {
    [ -s "$work/superseded" ] || return 0
    fallback=$(awk -F '\t' 'FILENAME == ARGV[1] { is_bad[$1, $2] = 1; next } ($1, $3) in is_bad { print $1, $3; exit }' \
        "$work/superseded" "$work/plan" 2>"$errors") || fail_to_write 'the plan'
    [ -z "$fallback" ] || fail would-change-excluded "$family would install $fallback, which is held. Nothing was installed."
}
