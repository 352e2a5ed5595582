# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and release-update.sh set and ask for variables
# What a release upgrade tells: its obstacles, its progress and its document. Part of release-update.sh.
#
# The lists for the document. Tabs part their fields.
#   obstacles   code, blocks (true or false), message, cure
#   packages    name, from, to: what is to be installed
#   goes        what is to be removed
#   stay        what stays as it is because of a hold

# blocks CODE MESSAGE CURE, warns CODE MESSAGE CURE: note an obstacle. docs/reference/codes.md has all codes.
blocks() { note_obstacle "$1" true "$2" "$3"; }
warns() { note_obstacle "$1" false "$2" "$3"; }

note_obstacle() {
    printf '%s\t%s\t%.900s\t%.900s\n' "$1" "$2" "$(printf %s "$3" | tr '[:cntrl:]' ' ')" "$(printf %s "$4" | tr '[:cntrl:]' ' ')" \
        >>"$work/obstacles" 2>"$errors" || fail_to_write 'the plan'
}

is_blocked() { grep -q '^[a-z0-9-]*	true	' "$work/obstacles"; }

blocking_obstacles() { awk -F '\t' '$2 == "true" && ++count <= 3 { printf "%s%s %s", sep, $3, $4; sep = " " }' "$work/obstacles"; }

# Sets the percentages of this run at which its plan and its download end. The installation has the rest.
divide_progress() {
    if [ "$mode" = apply ] && [ -n "$is_offline" ]; then
        plan_end=5 download_end=5
    elif [ "$mode" = apply ] && [ -z "$stage" ]; then
        plan_end=12 download_end=30
    elif [ -n "$is_fetching" ]; then
        plan_end=40 download_end=100
    else
        plan_end=100 download_end=100
    fi
}

# progress PERCENT TEXT: a phase begins.
progress() {
    [ "$1" -le "$percent" ] || percent=$1
    phase=$2
    printf 'nanny-progress: %s %s\n' "$percent" "$phase" >&2
}

# with_progress KIND END HOW ARGUMENT...: runs apt-get as "with_lock HOW" does. Its status lines of KIND move the phase towards END percent.
with_progress() {
    status_kind=$1 phase_end=$2 how=$3
    shift 3
    status_pipe=$work/status$runs
    mkfifo "$status_pipe" 2>"$errors" || fail_to_write 'a pipe'
    follow_status <"$status_pipe" 3>&- &
    follower=$!
    exec 5>"$status_pipe"
    with_lock "$how" planned_apt_get -o APT::Status-Fd=5 "$@"
    set -- $?
    (trap '' PIPE; printf '\nend\n' >&5) # a service that a package has started may hold the pipe open
    exec 5>&-
    wait "$follower" || wait "$follower" # a signal ends the first wait
    percent=$phase_end
    return "$1"
}

# A line is KIND:PACKAGE:PERCENT:TEXT, where the package may have an architecture after a colon. No program is started: dpkg may be in the
# middle of replacing it. apt may have written half a line, so ours begins with a line end.
follow_status() {
    trap '' PIPE TERM INT HUP
    start=$percent
    while IFS=: read -r kind _ share other _ && [ "$kind" != end ]; do
        [ "$kind" = "$status_kind" ] || continue
        case $share in [a-z]*) share=$other ;; esac
        share=${share%%.*}
        case $share in [0-9] | [1-9][0-9]) ;; *) continue ;; esac
        reached=$((start + (phase_end - start) * share / 100))
        [ "$reached" -gt "$percent" ] || continue
        percent=$reached
        printf '\nnanny-progress: %s %s\n' "$percent" "$phase" >&2
    done
}

# The packages before the upgrade, which an earlier run may have begun.
first_look() { if [ -n "$is_resumed" ]; then cat "$unfinished_upgrade/before"; else cat "$work/before"; fi; }

# removed_until FILE: prints the packages that were installed before the upgrade, and are not in that list of the database.
removed_until() {
    first_look | awk -F '\t' '
        $4 == "not-installed" || $4 == "config-files" { next }
        FILENAME == ARGV[1] { is_there[$1] = 1; next }
        !($1 in is_there) { print $1 }' "$1" -
}

# Prints what the upgrade has removed and will remove. A package that dpkg takes away for a moment comes back.
all_removals() { { removed_until "$work/before" | beyond "$work/packages" - && cat "$work/goes"; } | LC_ALL=C sort -u; }

# Puts what was done in the place of what was planned.
list_what_was_done() {
    installed >"$work/after" || return 0
    first_look | awk -F '\t' -v OFS='\t' '
        FILENAME != ARGV[2] { if ($4 != "not-installed" && $4 != "config-files") had[$1] = $3 ""; next }
        $4 == "installed" && had[$1] != $3 "" { print $1, had[$1], $3 }' - "$work/after" >"$work/packages"
    removed_until "$work/after" >"$work/removed"
    find_new_configs >"$work/new-configs" 2>/dev/null
}

# finish STATUS [CODE MESSAGE]: writes the document and exits. It lists the plan until something is installed, and then what was done.
finish() {
    outcome=planned
    if [ "$effect" != nothing ]; then
        outcome=failed
        [ "$1" -ne 0 ] || outcome=planned
        : >"$work/removed"
        list_what_was_done
    elif [ -n "$is_planned" ]; then
        all_removals >"$work/removed"
    else
        outcome=none
        : >"$work/removed"
    fi
    [ "$1" -ne 0 ] || progress 100 Done
    os_release=/etc/os-release
    [ -r "$os_release" ] || os_release=/dev/null
    LC_ALL=C awk -F '\t' -v mode="$mode" -v outcome="$outcome" -v effect="$effect" -v item="$item" -v from="$from" -v to="$to" \
        -v download="${download_bytes:-null}" -v needed="${needed_bytes:-null}" -v free="${free_bytes:-null}" -v fetched="$is_fetched" \
        "$json_functions$release_document" "$work/held" "$work/removed" "$work/warnings" "$work/new-configs" "$work/packages" \
        "$work/stay" "$work/obstacles" "$os_release" >"$work/document" \
        2>"$errors" || { explain_write 'the result'; fail_briefly "$cause" "$because"; }
    if [ -n "${2:-}" ]; then
        printf 'nanny-patch: %s: %s\n' "$2" "$3" >&2
        printf ',"error":{"code":"%s","message":%s}' "$2" "$(quoted "$3")" >>"$work/document"
    fi
    printf '}\n' >>"$work/document" 2>"$errors" || { explain_write 'the result'; fail_briefly "$cause" "$because"; }
    cat "$work/document" >&3
    exit "$1"
}

# fail CODE MESSAGE [EXIT-CODE]: as that of common.sh, which takes it that nothing was installed.
fail() {
    if [ "$effect" = broken ]; then
        [ -z "$stopping" ] || set -- stopped 'Told to stop in the middle of the upgrade.' 143
        set -- "$1" "$2 The upgrade to Debian $to is not finished. Roll the container back, or run the upgrade again." "${3:-100}"
        if [ "$1" != no-space ] && [ -z "${write_has_failed:-}" ]; then # finish needs to write files
            [ -z "$mariadb_ran" ] || ! mariadb_is_whole || start_mariadb
            finish "$3" "$1" "$2"
        fi
    elif [ -n "$stopping" ]; then
        set -- stopped 'Told to stop before anything was installed.' 143
    fi
    fail_briefly "$@"
}

# Needs no file.
fail_briefly() {
    printf 'nanny-patch: %s: %s\n' "$1" "$2" >&2
    printf '{"family":"release","mode":"%s","effect":"%s","error":{"code":"%s","message":%s}}\n' \
        "$mode" "$effect" "$1" "$(quoted "$2")" >&3
    exit "${3:-100}"
}

# Obstacles that block come first, since only 50 are taken.
release_document='
    function add(list, text) { return list (list == "" ? "" : ",") text }
    function change(name, old, new, more) {
        return "{\"name\":" quote(name) ",\"from\":" (old == "" ? "null" : quote(old)) ",\"to\":" quote(new) more "}"
    }
    FILENAME ~ /\/held$/ { held = change($1, $2, $3, ",\"reason\":\"excluded\""); next }
    FILENAME ~ /\/removed$/ { removed = add(removed, quote($1)); next }
    FILENAME ~ /\/warnings$/ { warnings = add(warnings, quote($0)); next }
    FILENAME ~ /\/new-configs$/ { if (++configs <= 200) new_configs = add(new_configs, quote($0)); next }
    FILENAME ~ /\/packages$/ { if (++changes <= 5000) packages = add(packages, change($1, $2, $3, "")); next }
    FILENAME ~ /\/stay$/ { stay = add(stay, quote($1)); next }
    FILENAME ~ /\/obstacles$/ {
        if (seen[$0]++) next
        obstacle[$2, ++count[$2]] = "{\"code\":" quote($1) ",\"message\":" quote($3) ",\"cure\":" quote($4) ",\"blocks\":" $2 "}"
        next
    }
    {
        key = value = $0; sub(/=.*/, "", key); sub(/^[^=]*=["\047]?/, "", value); sub(/["\047]?[ \r]*$/, "", value)
        if (key ~ /^(ID|VERSION_ID|PRETTY_NAME|SUPPORT_END)$/) said[tolower(key)] = substr(value, 1, 200)
    }
    END {
        for (i = 1; i <= count["true"] && ++listed <= 50; i++) obstacles = add(obstacles, obstacle["true", i] "")
        for (i = 1; i <= count["false"] && ++listed <= 50; i++) obstacles = add(obstacles, obstacle["false", i] "")
        for (key in said) facts = add(facts, quote(key) ":" quote(said[key] ""))
        printf "{\"family\":\"release\",\"mode\":%s,\"packages\":[%s],\"kept_back\":[],\"held\":[%s],\"removed\":[%s],\"failed\":[%s]", \
            quote(mode), (outcome == "planned" ? change(item, from, to, ",\"security\":false") : ""), held, removed, \
            (outcome == "failed" ? quote(item) : "")
        printf ",\"reboot_required\":false,\"services_to_restart\":null,\"warnings\":[%s],\"effect\":%s", warnings, quote(effect)
        if (facts != "") printf ",\"system\":{%s}", facts
        if (new_configs != "") printf ",\"new_config_files\":[%s]", new_configs
        if (fetched != "") printf ",\"fetched\":true"
        if (outcome == "none") exit
        printf ",\"release\":{\"from\":%s,\"to\":%s,\"packages\":[%s],\"held\":[%s]", quote(from), quote(to), packages, stay
        printf ",\"download_bytes\":%s,\"needed_bytes\":%s,\"free_bytes\":%s,\"obstacles\":[%s]}", download, needed, free, obstacles
    }
'
