# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and the package manager's part set and ask for variables
# Lets the next version of a package past the hold on its bad one.
#
#   NANNY_HELD_VERSIONS=NAME=VERSION[,...]  the exclusions of these names are only meant for these versions
#
# The names are also excluded in the usual way, so they stay held with an agent or a script that doesn't know the variable.

# split_versions LIST FILE: writes the name and version of each NAME=VERSION.
split_versions() {
    case $1 in *[!A-Za-z0-9.+:~_@=,-]*) fail invalid-argument 'The held versions are not a list of NAME=VERSION.' 2 ;; esac
    printf '%s\n' "$1" | tr ',=' '\n\t' >"$2" 2>"$errors" || fail_to_write 'the list of held packages'
}

# lift_version_holds COMMAND...: drops the exclusion of each package that is offered in another version than a bad one. COMMAND prints the
# name and version of the pending updates. Writes superseded, with the bad versions that the package manager must not fall back to.
lift_version_holds() {
    : >"$work/superseded"
    [ -n "${NANNY_HELD_VERSIONS:-}" ] || return 0
    split_versions "$NANNY_HELD_VERSIONS" "$work/bad-versions"
    "$@" >"$work/candidates" || return 0
    {
        awk -F '\t' '
            part == "bad" { is_bad[$1, $2] = 1; next }
            part == "offers" { if (($1, $2) in is_bad) stays[$1] = 1; else if ($2 != "") has_next[$1] = 1; next }
            ($1 in has_next) && !($1 in stays)' \
            part=bad "$work/bad-versions" part=offers "$work/candidates" part=all "$work/bad-versions" >"$work/superseded" \
            && beyond "$work/superseded" "$work/patterns" >"$work/both" && mv "$work/both" "$work/patterns" \
            && exclusions=$(tr '\n' , <"$work/patterns")
    } 2>"$errors" || fail_to_write 'the list of held packages'
    exclusions=${exclusions%,}
}

# The last guard, in case a package manager has fallen back to a bad version after all.
refuse_held_versions() {
    [ -s "$work/superseded" ] || return 0
    fallback=$(awk -F '\t' 'FILENAME == ARGV[1] { is_bad[$1, $2] = 1; next } ($1, $3) in is_bad { print $1, $3; exit }' \
        "$work/superseded" "$work/plan" 2>"$errors") || fail_to_write 'the plan'
    [ -z "$fallback" ] || fail would-change-excluded "$family would install $fallback, which is held. Nothing was installed."
}
