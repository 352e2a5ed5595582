# shellcheck shell=sh disable=SC2154 # work, mode and the arguments are common.sh's
# What the scripts of Compose, Podman and applications have in common. It follows common.sh, and the part after it has main.
#
# The lists that such a part writes for the document. Tabs part their fields, and a field may be empty.
#   items   name, state, installed, newest, origin, the code of why it is left alone, reason: all that was found, see note_item
#           An eighth field has more members of the item, as JSON
#   plan    name, from, to, 0, origin: what is to be installed, see make_plan
#   held    name, reason, 0, from, to
#   done    name, from, to, 0, origin: what was installed

# The names of items have slashes, as those of images do.
# shellcheck disable=SC2034 # for add_exclusions
more_name_letters=/

# No service of the system is restarted here.
begin_services() { :; }
prepare_installation() { :; }
report_started_services() { :; }

# begin_applications SOURCE ARGUMENT...: what every run needs.
begin_applications() {
    source=$1
    shift
    begin "$source" 'list of applications' "$@"
    if [ -n "$host" ] || command -v pveversion >/dev/null; then
        fail unsupported-system 'Applications are not checked or updated on a Proxmox VE host.' 2
    fi
    : >"$work/items"
    : >"$work/done"
    : >"$work/wanted"
    effect=nothing # or changed, or broken: what this run has done to the machine. The agent probes and rolls back by it
    lists_items=1  # emptied by a run that has not looked at all items: its document then has no list of them
    members=       # more members of the document, each with a comma before it

    # An agent runs a protected update in stages: "fetch" before the snapshot, "install" after it, and "tidy" when the probes have passed.
    # Only the scripts of images have the stage "revert".
    stage=${NANNY_STAGE:-}
    case $source:$stage in
        *: | *:fetch | *:install | *:tidy | compose:revert | podman:revert) ;;
        *) fail invalid-argument 'NANNY_STAGE is not fetch, install or tidy.' 2 ;;
    esac
    image_record=
    case ${NANNY_VERSIONS:-} in
        '') ;;
        *[!A-Za-z0-9.+:~_@=,/-]*) fail invalid-argument 'NANNY_VERSIONS is not a list of NAME=VERSION.' 2 ;;
        *) printf '%s\n' "$NANNY_VERSIONS" | tr ',=' '\n\t' >"$work/wanted" 2>"$errors" || fail_to_write 'the versions' ;;
    esac
}

# is_stage NAME: true in that stage, and in a run that is not split into stages.
is_stage() { [ -z "$stage" ] || [ "$stage" = "$1" ]; }

# wanted_version NAME: prints the version that was listed or approved for an item; nothing when none was.
wanted_version() { item=$1 awk -F '\t' '$1 == ENVIRON["item"] { print $2; exit }' "$work/wanted"; }

# note_item NAME STATE INSTALLED NEWEST ORIGIN [LEFT-ALONE [REASON]]: an item that was found. A later note of a name replaces the earlier.
# The states are unknown, current, newer, built-locally, pinned, managed, unauthorized, rate-limited and no-answer.
note_item() {
    separator=
    for field in "$1" "$2" "$3" "$4" "$5" "${6:-}" "${7:-}"; do
        case $field in *[[:cntrl:]]*) field=$(printf %s "$field" | tr '[:cntrl:]' ' ') ;; esac
        printf '%s%.1000s' "$separator" "$field"
        separator='	'
    done >>"$work/items"
    echo >>"$work/items" 2>"$errors" || fail_to_write 'the list of applications'
}

# Writes plan, held and kept from the items that have a newer version, and ends the run if that is not the approved plan.
make_plan() {
    awk -F '\t' -v OFS='\t' '$2 == "newer" { print $1, $3, $4, 0, $5, $6 }' "$work/items" >"$work/newer" \
        2>"$errors" || fail_to_write 'the plan'
    excluded_of "$work/newer" | awk -F '\t' -v OFS='\t' '!seen[$1]++ { print $1, "excluded", 0, $2, $3 }' >"$work/held"
    beyond "$work/held" "$work/newer" >"$work/open"
    awk -F '\t' '$6 != "" { print $1 }' "$work/open" >"$work/kept"
    beyond "$work/kept" "$work/open" | cut -f 1-5 >"$work/plan"
    need_room
    hold_to_plan
}

# finish STATUS [CODE MESSAGE]: writes the document and exits. An installation lists what is done, and the rest of its plan as failed.
finish() {
    report_started_services
    listing=$mode
    if [ "$stage" = fetch ] || [ "${2:-}" = plan-changed ]; then listing=dry-run; fi
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    LC_ALL=C awk -F '\t' -v mode="$mode" -v listing="$listing" -v family="$family" -v effect="$effect" -v lists_items="$lists_items" \
        "$json_functions"'
        function add(list, text) { return list (list == "" ? "" : ",") text }
        function member(name, text) { return text == "" ? "" : ",\"" name "\":" quote(text) }
        function change() {
            return "{\"name\":" quote($1) member("from", $2) member("to", $3) ",\"security\":false" member("origin", $5) "}"
        }
        FILENAME ~ /\/done$/ { is_done[$1] = 1; packages = add(packages, change()); next }
        FILENAME ~ /\/plan$/ {
            if (listing == "dry-run") packages = add(packages, change())
            else if (!($1 in is_done)) failed = add(failed, quote($1))
            next
        }
        FILENAME ~ /\/held$/ { held = add(held, "{\"name\":" quote($1) member("reason", $2) member("from", $4) member("to", $5) "}"); next }
        FILENAME ~ /\/kept$/ { kept = add(kept, quote($1)); next }
        FILENAME ~ /\/warnings$/ { warnings = add(warnings, quote($0)); next }
        {
            if (!($1 in item)) names[++count] = $1
            item[$1] = "{\"name\":" quote($1) member("state", $2) member("installed", $3) member("newest", $4) member("origin", $5) \
                member("left_alone", $6) member("reason", $7) $8 "}"
        }
        END {
            for (i = 1; i <= count; i++) items = add(items, item[names[i]] "")
            printf "{\"family\":%s,\"mode\":%s,\"packages\":[%s],\"kept_back\":[%s],\"held\":[%s],\"removed\":[],\"failed\":[%s]", \
                quote(family), quote(mode), packages, kept, held, failed
            printf ",\"reboot_required\":false,\"services_to_restart\":null,\"warnings\":[%s]", warnings
            if (lists_items) printf ",\"applications\":[%s]", items
            printf ",\"effect\":%s", quote(effect)
        }' "$work/done" "$work/plan" "$work/held" "$work/kept" "$work/warnings" "$work/items" >"$work/document" \
        2>"$errors" || fail_to_write 'the result'
    printf '%s' "$members" >>"$work/document"
    print_notices >>"$work/document"
    if [ -n "${2:-}" ]; then
        printf 'nanny-patch: %s: %s\n' "$2" "$3" >&2
        printf ',"error":{"code":"%s","message":%s}' "$2" "$(quoted "$3")" >>"$work/document"
    fi
    printf '}\n' >>"$work/document"
    cat "$work/document" >&3
    exit "$1"
}

# Prints a line for each value of the JSON on standard input: the names and positions that lead to it, and the value, parted by tabs.
flatten_json() {
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    LC_ALL=C awk '
        function put(value,   level, path) {
            for (level = 1; level <= depth; level++) path = path key[level] "\t"
            if (depth) print path value
        }
        function replaced(text, pattern, by,   piece, pieces, i) {
            pieces = split(text, piece, pattern); text = piece[1]
            for (i = 2; i <= pieces; i++) text = text by piece[i]
            return text
        }
        function plain(text) {
            if (text !~ /[\\\001\002\t]/) return text
            gsub(/\\[bfnrt]|\t/, " ", text); gsub(/\\\//, "/", text); gsub(/\002/, "\"", text)
            gsub(/\\u003[cC]/, "<", text); gsub(/\\u003[eE]/, ">", text)
            return replaced(replaced(text, "[\\\\]u0026", "&"), "\001", "\\")
        }
        {
            gsub(/\\\\/, "\001"); gsub(/\\"/, "\002")
            pieces = split($0, piece, "\"")
            for (i = 1; i <= pieces && depth < 32; i++) {
                if (i % 2 == 0) {
                    if (wants_key) { key[depth] = plain(piece[i] ""); wants_key = 0 } else put(plain(piece[i] ""))
                    continue
                }
                size = length(piece[i])
                for (at = 1; at <= size && depth < 32; at++) {
                    c = substr(piece[i], at, 1)
                    if (index(" \t\r:", c)) continue
                    if (!index("{}[],", c)) { word = word c; continue }
                    if (word != "") put(word)
                    word = ""
                    if (c == "{" || c == "[") { is_list[++depth] = c == "["; key[depth] = 0; wants_key = c == "{" }
                    else if (c != ",") { if (depth) depth--; wants_key = 0 }
                    else if (is_list[depth]) key[depth]++
                    else wants_key = 1
                }
            }
        }'
}
