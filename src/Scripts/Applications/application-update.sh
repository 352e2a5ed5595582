# shellcheck shell=sh disable=SC2154,SC2317 # work, mode and the arguments are common.sh's; each_application calls functions by name
# Applications that a helper script or an administrator's command updates. A check runs no helper script, and only stores advisories.
#
#   NANNY_APPLICATIONS=COUNT     missing where the agent is too old for applications
#   NANNY_APPLICATION_1 ...      NAME,ADDRESS,VERSION-COMMAND,UPDATE-COMMAND,PART=NEWEST/...,WHY-NO-NEWEST[,FACTS]. Commands, reason and
#                                facts are base64. helper-states.sh describes the facts
#   NANNY_APPLICATION_COMMANDS   what may run: "update" (all), "version", or "refused" when only the agent's configuration says no
#
# The lists of one application. Tabs part their fields.
#   versions   file (or "command", or another place), version, the text as it stands in the file
#   parts      name, installed, newest, file: the first one is the application itself

# NAME.unfinished has the versions from before an update until that is known to have ended well. A version file is written before the
# build, so it proves nothing while that file is there.
kept_directory=/var/lib/nanny-applications

main() {
    begin_applications application "$@"
    # shellcheck disable=SC2034 # for finish
    [ "$stage" != tidy ] || { lists_items=''; finish 0; }
    read_orders
    find_helper
    each_application list_application
    if [ -n "$security_only" ]; then
        warn 'Updates of applications are not marked as security updates, so none is chosen. Install all updates instead.'
        finish 0
    fi
    make_plan
    if [ "$mode" = dry-run ] || [ "$stage" = fetch ]; then finish 0; fi

    [ "$allowed" = update ] || fail commands-not-allowed \
        'Update commands may not run here. They need allow_commands, update_commands: true for the agent, and a snapshot or backup.'
    refuse_other_address
    failure='' tried=''
    [ ! -s "$work/plan" ] || note_stopped_services
    each_application install_application
    [ -z "$stopping" ] || finish 143 stopped "${message:-Told to stop before all applications were updated.}"
    [ -z "$failure" ] || finish 100 "$failure" "$message"
    finish 0
}

# Takes the orders out of the environment: one application's command may have a password that another one must not get.
read_orders() {
    allowed=${NANNY_APPLICATION_COMMANDS:-}
    count=${NANNY_APPLICATIONS:-0}
    case $count in *[!0-9]* | ???*) fail invalid-argument 'NANNY_APPLICATIONS is not a small number.' 2 ;; esac
    case ${NANNY_VERSION_TIMEOUT:-} in '' | *[!0-9]*) version_seconds=60 ;; *) version_seconds=$NANNY_VERSION_TIMEOUT ;; esac
    : >"$work/orders"
    while [ "$count" -gt 0 ]; do
        number=$((${number:-0} + 1)) count=$((count - 1))
        eval "order=\${NANNY_APPLICATION_$number:-}"
        unset "NANNY_APPLICATION_$number"
        case $order in
            *[!A-Za-z0-9._~:/@%+*=,-]* | [!A-Za-z0-9]* | '') fail invalid-argument "NANNY_APPLICATION_$number can't be read." 2 ;;
        esac
        case ${order%%,*} in *[!A-Za-z0-9._-]*) fail invalid-argument "NANNY_APPLICATION_$number has no name." 2 ;; esac
        printf '%s\n' "$order" >>"$work/orders"
    done
    need_room
}

decoded() { [ -z "$1" ] || printf %s "$1" | base64 -d; }

# each_application FUNCTION: calls it for the helper script, unless a command of that name replaces it, and for each command. It finds
# name, item, address (of a helper script), is_ordered, version_command, update_command, newest_parts, why_no_newest and facts.
each_application() {
    if [ -n "$helper_name" ] && ! cut -d , -f 1,2 "$work/orders" | grep -qixF -e "$helper_name,"; then
        take_order "$(prefix="$helper_name,$helper_address," awk 'index($0, ENVIRON["prefix"]) == 1 { print; exit }' "$work/orders")"
        name=$helper_name item=application:$helper_name address=$helper_address
        "$1"
    fi
    # shellcheck disable=SC2013 # an order has no blank
    for order in $(cat "$work/orders"); do
        take_order "$order"
        [ -n "$address" ] || "$1"
    done
}

take_order() {
    is_ordered=${1:+1}
    # shellcheck disable=SC2034 # facts is for helper-states.sh
    IFS=, read -r name address version_command update_command newest_parts why_no_newest facts <<END
$1
END
    item=application:$name
    why_no_newest=$(decoded "$why_no_newest")
}

list_application() {
    look
    [ -z "$address" ] || judge_advisories
    note_item "$item" "$state" "$installed" "$newest" "$address" "$left_alone" "$reason"
}

# Sets state, installed, newest, left_alone and reason of the application, and has_version.
look() {
    state=unknown installed='' newest='' left_alone='' reason='' has_version='' pending=''
    unfinished=$kept_directory/$name.unfinished
    : >"$work/versions"
    : >"$work/parts"
    if [ -n "$address" ]; then read_helper_versions; else ask_for_version; fi
    [ -z "$reason" ] || return 0

    LC_ALL=C awk -F '\t' "$version_functions$part_judge" "$work/parts" >"$work/judged"
    need_room
    IFS=, read -r verdict installed newest part missing <"$work/judged"
    has_version=${installed:+1}
    case $verdict in
        newer) state=newer reason=${part:+These are the versions of its part $part.} ;;
        same) state=current reason=${missing:+Its part $missing has no version file, and counts as not installed.} ;;
        higher)
            left_alone=would-downgrade
            reason="Version $installed${part:+ of its part $part} is higher than $newest, which an update would install. That may be a \
release of an older line, so a newer version may exist. If you have just updated it, wait a day. Otherwise look at its releases."
            ;;
        mixed)
            state=newer left_alone=would-downgrade
            reason="Its part $part has a newer version, but the update would take another part back to a lower one. Update it by hand."
            ;;
        unlike) reason="The installed version $installed can't be compared with the newest release, $newest." ;;
        no-newest) reason="Its newest version is not known. $(reason_for_no_newest)" ;;
        *) reason="No version file of it is in /root or /opt, so its version is not known. Its update may write one." ;;
    esac
    if [ "$state" != newer ] && [ -z "${ignores_mark:-}" ] && is_unfinished; then
        state=unknown
        reason="Its last update changed the version and did not end well. Update it again. If it works as it is, delete $unfinished."
    fi
    [ -z "$address" ] || judge_helper
    [ -z "$address" ] || judge_pending
    [ -z "$address" ] || [ -n "${ignores_mark:-}" ] || judge_leftovers
}

reason_for_no_newest() {
    if [ -n "$is_ordered" ]; then
        printf %s "$why_no_newest"
    elif [ -z "${NANNY_APPLICATIONS:-}" ]; then
        printf 'The agent is too old for that. Upgrade it.'
    else
        printf 'This check has found its helper script. The next check looks for the newest version, if asking forges is on.'
    fi
}

# shellcheck disable=SC2016 # awk's own text
version_functions='
    # The version in a file or tag, such as v1.2 or version/1.2; empty for any other text.
    function version_of(text) {
        sub(/^[ \t]+/, "", text); sub(/[ \t\r]+$/, "", text)
        if (text !~ /^[A-Za-z0-9._+~\/@-]+$/) return ""
        sub(/^.*[\/@]/, "", text)
        if (text ~ /^[vV][0-9]/) text = substr(text, 2)
        return text ~ /[0-9]/ && length(text) <= 64 ? text : ""
    }
    function is_ordered(text) { return text ~ /[0-9]/ && !(length(text) >= 7 && text ~ /^[0-9a-f]+$/ && text ~ /[a-f]/) }
    function is_early(suffix) { return suffix ~ /^[-._~]?(alpha|beta|rc|pre|dev|nightly|snapshot|[ab][0-9]+$)/ || suffix ~ /^~/ }
    function by_numbers(one, other,   a, b, m, n, i) {
        m = split(one, a, /[^0-9]+/); n = split(other, b, /[^0-9]+/)
        for (i = 1; i <= m || i <= n; i++) if (a[i] + 0 != b[i] + 0) return a[i] + 0 < b[i] + 0 ? "newer" : "higher"
        return "same"
    }
    # What the second version is to the first: same, newer, higher (the first is), or unlike where they have no order.
    function compare(have, offer,   have_rest, offer_rest, result, have_word, offer_word) {
        have = tolower(have); offer = tolower(offer)
        if (have == offer) return "same"
        if (!is_ordered(have) || !is_ordered(offer)) return "unlike"
        if (match(have, /[0-9]+([.][0-9]+)+/) || match(have, /[0-9]+/)) {
            have_rest = substr(have, RSTART + RLENGTH); have = substr(have, RSTART, RLENGTH)
        }
        if (match(offer, /[0-9]+([.][0-9]+)+/) || match(offer, /[0-9]+/)) {
            offer_rest = substr(offer, RSTART + RLENGTH); offer = substr(offer, RSTART, RLENGTH)
        }
        result = by_numbers(have, offer)
        if (result != "same") return result
        sub(/^[-._](stable|release|final|lts|ga|tag)$/, "", have_rest); sub(/^[-._](stable|release|final|lts|ga|tag)$/, "", offer_rest)
        if (have_rest == offer_rest) return "same"
        if (is_early(have_rest) != is_early(offer_rest)) return is_early(have_rest) ? "newer" : "higher"
        if (offer_rest == "") return "same"
        if (have_rest == "") return offer_rest ~ /^[+]/ ? "unlike" : "newer"
        have_word = have_rest; gsub(/[0-9]+/, "", have_word); offer_word = offer_rest; gsub(/[0-9]+/, "", offer_word)
        if (have_word == offer_word) return by_numbers(have_rest, offer_rest)
        if (is_early(have_rest)) return have_word < offer_word ? "newer" : "higher"
        return "unlike"
    }
'

# Prints verdict, installed, newest, the part that these are of (empty for the first), and a part without a version.
# shellcheck disable=SC2016 # awk's own text
part_judge='
    NR == 1 { installed = $2; newest = $3 }
    NR > 1 && $2 == "" { missing = $1 }
    $2 != "" && $3 == "" { lacks_newest = 1 }
    $2 != "" && $3 != "" {
        result = compare($2, $3)
        if (result == "unlike" && $4 != "") result = "newer" # a helper script installs any release that has another name
        if (!(result in first)) first[result] = $2 "," $3 "," (NR > 1 ? $1 : "")
        if (result == "newer" && newer == "") newer = $2 "," $3 "," $1
    }
    END {
        if (installed == "") print "no-version,," newest
        else if (("newer" in first) && ("higher" in first)) print "mixed," newer
        else if ("newer" in first) print "newer," first["newer"]
        else if ("higher" in first) print "higher," first["higher"]
        else if (lacks_newest) print "no-newest," installed
        else if ("unlike" in first) print "unlike," first["unlike"]
        else print "same," installed "," newest ",," missing
    }
'

# Prints the cure where a check may run no command.
why_no_commands() {
    case $allowed in
        version | update) ;;
        refused) printf 'Set update_commands: true in the config.yml of the agent, and restart the agent.' ;;
        *) printf 'An administrator can allow it in the guest settings: allow_commands.' ;;
    esac
}

run_question() { run_foreign quietly timeout -k 2 "$version_seconds" "$@"; }

# Sets reason where the version command gives no version.
ask_for_version() {
    why=$(why_no_commands)
    if [ -n "$why" ] || [ -z "$version_command" ]; then
        reason="Its version command may not run. ${why:-$(allowed='' why_no_commands)}"
        return
    fi
    write_command "$version_command"
    run_question sh "$work/command"
    [ "$effect" != nothing ] || go_on
    case $rc in
        0) ;;
        124 | 137 | 143) reason="Its version command did not end within $version_seconds seconds." ;;
        *) reason="Its version command ended with exit code $rc. $(show_output)" ;;
    esac
    [ -z "$reason" ] || return 0

    # Some programs print a line for each of their parts, with the newest version on it: "Core version is v6.1.2 (Latest: v6.1.4)".
    # shellcheck disable=SC2016 # awk's own text
    name=$name newest=${newest_parts##*=} LC_ALL=C awk -v OFS='\t' "$version_functions"'
        function dotted(text) {
            if (!match(text, /[0-9]+([.][0-9]+)+[A-Za-z0-9._+~-]*/)) return ""
            text = substr(text, RSTART, RLENGTH); sub(/[._+~-]+$/, "", text)
            return version_of(text)
        }
        {
            gsub(/\033\[[0-9;?]*[A-Za-z]/, ""); gsub(/[a-z]+:\/\/[^ \t]*|[0-9][0-9]:[0-9][0-9]:[0-9][0-9.]*/, ""); low = tolower($0)
            if (low ~ /(^|[^a-z])(warn|deprecat|error|copyright)/ || NF == 0) next
            lines++; own = $0; offered = ""
            if (match(low, /(^|[^a-z])(latest|newest|available)/)) { own = substr($0, 1, RSTART); offered = dotted(substr($0, RSTART)) }
            if (NF == 1 && lines == 1) lone = version_of($1)
            if (numbered == "" && match(low, /(version|build)[ :="]*v?[0-9]+/)) {
                numbered = substr(low, RSTART, RLENGTH); sub(/^[^0-9]*/, "", numbered)
            }
            version = dotted(own); word = $1; gsub(/[^A-Za-z0-9._-]/, "", word)
            if (version == "" && offered != "" && !found) exit # the first line has only the newest version
            if (version == "" || found >= 20) next
            if (!found++) print ENVIRON["name"], version, (ENVIRON["newest"] != "" ? ENVIRON["newest"] : offered)
            else if (offered != "") print substr(word, 1, 64), version, offered
        }
        END {
            version = lines == 1 && lone != "" ? lone : version_of(numbered)
            if (!found && version != "") print ENVIRON["name"], version, ENVIRON["newest"]
        }' "$work/log" >"$work/parts"
    awk -F '\t' -v OFS='\t' '{ print "command " $1, $2, $2 }' "$work/parts" >"$work/versions"
    need_room
    [ -s "$work/parts" ] || reason="Its version command printed no version. $(show_output)"
}

# A command is run from a file: no list of processes shows it then, and systemd-run does not replace its variables.
write_command() { decoded "$1" >"$work/command" || fail application-failed "The command of $name can't be written down. Is base64 here?"; }

# run_foreign quietly|openly COMMAND...: runs it without input or terminal. Sets rc, and keeps the end of its output in the file log.
# A service that it starts keeps its output open and must go on: so a last line ends the copy, and what comes later is read and dropped.
run_foreign() {
    shown=$1
    shift
    runs=$((runs + 1))
    pipe=$work/pipe$runs last_line="nanny-patch: end of ${work##*/}"
    mkfifo "$pipe" 2>"$errors" || fail_to_write 'a pipe'
    : >"$work/earlier"
    copy_output <"$pipe" >"$work/later" 3>&- &
    copier=$!
    exec 4>"$pipe"
    (
        cd /root 2>/dev/null || :
        exec env HOME=/root USER=root LOGNAME=root TERM=dumb DEBIAN_FRONTEND=noninteractive setsid "$@"
    ) >&4 2>&4 3>&- 4>&- &
    child=$!
    [ -n "$stopping" ] || wait "$child"
    rc=$?
    if [ -n "$stopping" ] || { [ "$shown" = quietly ] && [ "$rc" -ge 124 ]; }; then end_group; fi
    (trap '' PIPE; printf '\n%s\n' "$last_line" >&4)
    exec 4>&-
    wait "$copier" || wait "$copier" # a signal ends the first wait
    cat "$work/earlier" "$work/later" >"$work/log"
}

copy_output() {
    trap '' PIPE TERM INT HUP
    lines=0
    while IFS= read -r line && [ "$line" != "$last_line" ]; do
        [ -n "$line" ] || continue
        [ -z "$passwords" ] || case $line in *@*) line=$(printf '%s\n' "$line" | hide_passwords) ;; esac
        lines=$((lines + 1))
        printf '%.2000s\n' "$line"
        if [ "$shown" = openly ] && [ "$lines" -le 20000 ]; then printf '%.2000s\n' "$line" >&2; fi
        if [ $((lines % 1000)) -eq 0 ]; then mv "$work/later" "$work/earlier" && exec >"$work/later"; fi
    done
    exec 5<&0 >/dev/null 2>&1
    # shellcheck disable=SC2086 # words, or nothing
    ${own_scope:-} setsid cat <&5 &
}

# Ends the command with all that it has started. The agent waits ten seconds for our document.
end_group() {
    for signal in TERM 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 KILL; do
        kill -s "$signal" -- "-$child" 2>/dev/null || kill -s "$signal" "-$child" 2>/dev/null || break # BusyBox knows no dashes
        sleep 0.2
    done
    [ -z "$stopping" ] || rc=143
}

# Messages end up in notifications, and a command may print a password. So they only point to the task's output.
point_to_output() {
    if output_has '[[:alnum:]]'; then echo "The task's output shows what it printed."; else echo 'It printed nothing.'; fi
}

# The same for a command that has run quietly.
show_output() {
    tail -n 5 "$work/log" | cut -c 1-400 >&2
    point_to_output
}

output_has() { LC_ALL=C grep -aqiE -e "$1" "$work/log"; }

# has_new_version FILE: true when versions has one that this earlier copy has not. A version that has moved to another file is not new.
has_new_version() {
    awk -F '\t' '
        FILENAME == ARGV[1] { before[$1] = $2; known[$2] = 1; next }
        ($1 in before) ? before[$1] "" != $2 "" : !($2 in known) { found = 1 }
        END { exit !found }' "$1" "$work/versions"
}

is_unfinished() { [ -f "$unfinished" ] && has_new_version "$unfinished"; }

# The address that was shown, approved and audited is the one that runs.
refuse_other_address() {
    awk -F , '$2 != "" { print "application:" $1 "\t" $2 }' "$work/orders" >"$work/expected"
    IFS='	' read -r item address <"$work/expected" || return 0
    if [ "$address" = "$helper_address" ] || [ -n "$(excluded_of "$work/expected")" ]; then return 0; fi
    : >"$work/plan"
    finish 100 application-address-changed "The last check showed the helper script $address. Now $helper_file names \
${helper_address:-none}. Nothing was run. Check for updates again, and read the new address before you install."
}

install_application() {
    [ -z "$stopping" ] && [ "$effect" != broken ] || return 0
    is_due || return 0
    [ -z "$address" ] || take_versions_back
    look
    if [ -z "$address" ] && [ -z "$has_version" ]; then
        note_failure not-updated "$name was not updated, because the result could not be judged. $reason"
        return
    fi
    if [ -n "$address" ] && ! command -v bash >/dev/null; then
        note_failure not-updated "$name was not updated: its helper script needs bash. Install bash in the guest."
        return
    fi
    state_before=$state installed_before=$installed newest_before=$newest was_unfinished=''
    cp "$work/versions" "$work/versions-before"
    cp "$work/parts" "$work/parts-before"
    if is_unfinished; then was_unfinished=1; else remember_versions; fi
    # One without a known newest version is in no plan yet. A failure must name it.
    cut -f 1 "$work/plan" | grep -qxF -e "$item" || printf '%s\t%s\t\t0\t%s\n' "$item" "$installed" "$address" >>"$work/plan"

    was_pending=$pending
    [ -z "$address" ] || remember_places
    run_update
    exit_code=$rc
    output=$(point_to_output)
    find_obstacle
    if [ -n "$stopping" ]; then
        judge_stop
    else
        look_after
        if [ "$exit_code" -eq 0 ]; then judge_exit_0; else judge_failure; fi
    fi
    [ -z "$address" ] || { remember_leftovers; report_advisories; }
    note_tried
    list_application_after
}

# A rollback holds what was tried. A version that could not be downloaded, or that a helper script has declined, is not at fault.
note_tried() {
    is_untouched=$is_download_failed
    if [ -n "$address" ] && [ -n "$has_version" ] && [ "$exit_code" -eq 0 ]; then is_untouched=1; fi
    if [ -z "$is_untouched" ] || [ -n "$is_changed" ]; then tried="$tried${tried:+,}\"$item\""; fi
    # shellcheck disable=SC2034 # for finish
    members=",\"tried\":[$tried]"
}

# True for an application that this run updates: one of the plan, or one whose state is unknown.
is_due() {
    item=$item awk -F '\t' '$1 == ENVIRON["item"] { last = $0 } END { print last }' "$work/items" >"$work/item"
    case $(cut -f 2,6 "$work/item") in 'newer	' | 'unknown	') ;; *) return 1 ;; esac
    if [ -n "$(excluded_of "$work/item")" ]; then
        [ -n "${NANNY_STEP:-}" ] || grep -q '^[^	]*	newer' "$work/item" || warn "$name is held or skipped, so its update was not run."
        return 1
    fi
    if [ -n "$address" ] && [ -z "$is_ordered" ]; then
        warn "The helper script of $name was not run: the check before this update has not shown it as due. Check for updates again."
        return 1
    fi
    if [ -z "$address" ] && [ -z "$update_command" ]; then
        warn "The update command of $name was not run: it is not in the approved plan."
        return 1
    fi
}

remember_versions() {
    { mkdir -p "$kept_directory" && cp "$work/versions" "$unfinished.new" && mv "$unfinished.new" "$unfinished"; } \
        2>"$errors" || stop_before_command "$unfinished"
    sync "$unfinished" "$kept_directory" 2>/dev/null || sync
}

remember_places() {
    places=$kept_directory/$name.places
    { list_places_of_copies >"$places.new" && mv "$places.new" "$places"; } 2>"$errors" || stop_before_command "$places"
    sync "$places" "$kept_directory" 2>/dev/null || sync
}

# The helper script runs before any command, so a failure at this point is its own.
remember_leftovers() {
    rm -f "$kept_directory/$name.leftovers"
    if [ -n "$failure" ] && copies=$(list_new_copies); then
        printf '%s\n' "$copies" >"$kept_directory/$name.leftovers" || return 0
        judge_leftovers
    fi
    rm -f "$places"
}

# stop_before_command PATH: like fail_to_write, but the document still lists what was updated before.
stop_before_command() {
    explain_write "$1"
    finish 100 "$cause" "$name was not updated. $because"
}

# A helper script that finds its own version in the file does nothing, also when the build of that version has failed. So the files get
# their earlier text back, and the next run builds again.
take_versions_back() {
    [ -f "$kept_directory/$name.unfinished" ] || return 0
    look
    is_unfinished || return 0
    cut -f 4 "$work/parts" >"$work/own-files"
    among "$work/own-files" "$work/versions" >"$work/written"
    beyond "$unfinished" "$work/written" | while IFS='	' read -r file _; do rm -f -- "$file"; done
    while IFS='	' read -r file _ text; do
        case $file in /root/.*/* | /opt/*/*) continue ;; /root/.?* | /opt/*_version.txt) ;; *) continue ;; esac
        [ -L "$file" ] || printf '%s\n' "$text" >"$file" || return 0
    done <"$unfinished"
    # The version of a package of Python or Node.js can't be taken back, so the mark stays.
    awk -F '\t' '$1 ~ /:/' "$work/versions" >"$work/of-packages"
    awk 'FILENAME == ARGV[1] { known[$0] = 1; next } !($0 in known) { exit 1 }' "$unfinished" "$work/of-packages" || return 0
    rm -f "$unfinished"
    printf 'nanny-patch: the version files of %s are as before its unfinished update\n' "$name" >&2
}

run_update() {
    # What is started from a service's control group ends with that service, and the agent of a VM runs this script as one.
    own_scope=
    if grep -qs '[.]service$' /proc/self/cgroup && systemd-run --quiet --scope true >/dev/null 2>&1; then
        own_scope='systemd-run --quiet --scope'
    fi
    if [ -z "$address" ]; then
        write_command "$update_command"
        set -- sh "$work/command"
        printf 'nanny-patch: running the update command of %s\n' "$name" >&2
    else
        # Helper scripts call clear, which fails without a terminal. It is not in our temporary directory: a service may keep this PATH.
        { mkdir -p "$kept_directory/bin" && echo '#!/bin/sh' >"$kept_directory/bin/clear" && chmod 755 "$kept_directory/bin/clear"; } \
            2>"$errors" || stop_before_command "$kept_directory/bin/clear"
        set -- bash "$helper_file"
        case $address in */tools/addon/*) set -- type=update "$@" ;; esac # without it, an add-on asks whether to remove itself
        set -- env PHS_SILENT=1 "PATH=$kept_directory/bin:$PATH" "$@"
        ! grep -qv : "$work/patterns" || warn 'A helper script can update packages, too. Holds of packages do not stop it.'
        printf 'nanny-patch: running the helper script %s\n' "$address" >&2
    fi
    effect=changed
    # shellcheck disable=SC2086 # words, or nothing
    run_foreign openly $own_scope "$@"
}

# Sets obstacle: cause and cure, where the output shows why nothing or not all was done. Sets wants_person and is_download_failed.
find_obstacle() {
    obstacle='' wants_person='' is_download_failed=''
    if tail -n 12 "$work/log" | LC_ALL=C grep -aqiE \
        'executing command read |/dev/tty|[[(]y(es)?/no?[])]|press (any key|enter)|not a (tty|terminal)|EOFError|terminal is required'; then
        wants_person=1
        obstacle='It asked a question, and nobody can answer here. Run it once by hand in the guest.'
        [ -n "$address" ] || obstacle='It asked a question, and nobody can answer here. Add its option for yes, such as -y, to the command.'
    fi
    [ -n "$address" ] || return 0

    # The scripts pass on curl's exit codes, and have 250 for a release's files. A known version proves that they hadn't installed it yet.
    case $exit_code:$installed_before in 250:* | [67]:?* | 2[28]:?* | 35:?* | 56:?* | 60:?*) is_download_failed=1 ;; esac
    if ! LC_ALL=C grep -aqvE '^(curl|wget): |(curl|wget): (command )?not found|^Update helper unavailable' "$work/log"; then
        is_download_failed=1
        obstacle="The helper script could not be downloaded. Check that the guest has curl or wget, and reaches $address."
        ! output_has '404' || obstacle="$address no longer exists. If the script was renamed, write its new address into $helper_file."
    elif output_has 'does not match the recommended'; then
        obstacle="The helper script wants another release of the guest's system. Upgrade the guest to that release first."
    elif output_has 'User exited script'; then
        obstacle="The helper script has no silent mode, and nobody can answer here. Name one that has in $helper_file."
    elif [ -z "$wants_person" ]; then
        script_errors=$(list_script_errors)
        [ -z "$script_errors" ] || obstacle="The helper script reported an error: $(quote_output "$script_errors")."
        [ -z "$is_download_failed" ] || obstacle="${obstacle:+$obstacle }Check the guest's DNS and network, or try again in an hour."
    fi
}

# Prints the first errors in one line. Their wording changes often, but they all begin with a cross.
list_script_errors() {
    LC_ALL=C awk '
        { gsub(/\033\[[0-9;?]*[A-Za-z]/, ""); sub(/^.*\r/, "") }
        sub(/^[ \t]*\342\234[\226\230](\357\270\217)?[ \t]*/, "") && !is_seen[$0]++ && count++ < 3 {
            text = text (count == 1 ? "" : text ~ /[.!?]$/ ? " " : ". ") $0
        }
        END { gsub(/[\001-\037]/, " ", text); print substr(text, 1, 400) }' "$work/log"
}

# As look, but this run's own mark of an unfinished update does not count. Sets is_changed.
look_after() {
    if [ -n "$address" ]; then
        look_without_mark
    else
        # A service that was just started may need a moment before it can tell its version.
        for pause in 0 2 5; do
            [ "$pause" -eq 0 ] || sleep "$pause"
            look_without_mark
            if [ -n "$has_version" ] || [ -n "$stopping" ] || [ -n "${NANNY_VERSION_TIMEOUT:-}" ]; then break; fi
        done
    fi
    is_changed=
    if has_new_version "$work/versions-before" || { [ -n "$was_pending" ] && [ ! -e "$was_pending" ]; }; then is_changed=1; fi
}

look_without_mark() {
    ignores_mark=1
    look
    ignores_mark=
}

judge_exit_0() {
    if [ -n "$installed_before" ] && [ -z "$has_version" ]; then
        note_broken application-failed "The update of $name ended with exit code 0, but its version can't be read any more. $reason"
    elif has_gone_down; then
        note_broken application-failed "The update of $name installed a lower version than it had, $installed_before. $output"
    elif is_still_behind; then
        note_not_updated "$name is still at $installed, and ${newest:-$newest_before} is the newest version." \
            "${obstacle:-Its update ended with exit code 0. Run it by hand in the guest to see why it does nothing.}"
    elif [ -z "$is_changed" ] && [ -n "$was_unfinished" ]; then
        note_not_updated "$name is still at $installed, from an update that did not end well." \
            "Repair it by hand, or roll the guest back. If it works as it is, delete $unfinished."
    elif [ -z "$is_changed" ] && [ -n "$obstacle" ] && [ -n "$address" ]; then
        note_not_updated "$name was not updated." "$obstacle"
    else
        note_success
    fi
}

# A version command that asks the network may know the newest version only before the update, or only after it.
is_still_behind() {
    case $state_before:$state in
        newer:newer) [ "$installed" = "$installed_before" ] ;;
        newer:unknown | unknown:newer) [ -z "$is_changed" ] && [ -z "$was_unfinished" ] ;;
        *) return 1 ;;
    esac
}

has_gone_down() {
    # shellcheck disable=SC2016 # awk's own text
    LC_ALL=C awk -F '\t' "$version_functions"'
        FILENAME == ARGV[1] { before[$1] = $2; file[$1] = $4; next }
        before[$1] != "" && $2 != "" && file[$1] == $4 && compare(before[$1] "", $2) == "higher" { found = 1 }
        END { exit !found }' "$work/parts-before" "$work/parts"
}

note_success() {
    rm -f "$unfinished"
    if ! note_done; then
        # It is neither updated nor failed.
        item=$item awk -F '\t' '$1 != ENVIRON["item"]' "$work/plan" >"$work/rest" && mv "$work/rest" "$work/plan"
        same="$name is at $installed before and after its update."
        [ -n "$installed" ] || same="The version of $name is not known before or after its update."
        warn "$same Exit code 0 does not prove that it is current. $output"
    elif [ "$state" = newer ]; then
        printf '%s\n' "$item" >>"$work/kept"
        warn "$name was updated, but $installed is not the newest version, $newest. ${obstacle:-Update it again.}"
    elif [ -n "$obstacle" ] && [ -n "$address" ] && [ -z "$wants_person" ]; then
        warn "$name was updated, but perhaps not all of it. $obstacle"
    fi
}

# Lists the application as updated. False when its version is not known to have changed.
note_done() {
    # Where a later part was the newer one, its versions are those that the check has listed.
    after=$(installed=$installed_before newest=$newest_before awk -F '\t' '
        FILENAME == ARGV[1] { if (part == "" && $2 "" == ENVIRON["installed"] && $3 "" == ENVIRON["newest"]) part = $1; next }
        FNR == 1 || $1 == part { version = $4 == "packages" ? "" : $2 }
        END { print version }' "$work/parts-before" "$work/parts")
    [ -n "$is_changed" ] && [ -n "$after" ] && [ "$after" != "$installed_before" ] || return 1
    printf '%s\t%s\t%s\t0\t%s\n' "$item" "$installed_before" "$after" "$address" >>"$work/done"
}

note_not_updated() {
    [ -n "$was_unfinished" ] || rm -f "$unfinished"
    note_failure not-updated "$1 $2 $output"
}

judge_failure() {
    code=application-failed
    advice=$obstacle
    [ -z "$wants_person" ] || code=application-needs-person
    case ${address:+helper}:$exit_code in
        helper:113)
            code=application-needs-resources
            advice='The guest has fewer cores or less memory than the helper script wants. Give it what the output names.'
            ;;
        helper:114)
            code=application-disk-full
            advice="The guest's disk is more than 80 % full. Free some space, or make the disk larger."
            ;;
        helper:75)
            code=application-needs-person
            advice='This update needs a person. Run it once by hand in the guest: update'
            ;;
        *:137) advice='It was killed. Most often the guest has too little memory: give it more.' ;;
    esac
    said="The update of $name ended with exit code $exit_code"
    if [ -n "$is_changed" ]; then
        note_broken "$code" "$said, after it had changed the version. ${advice:+$advice }$output"
    elif [ -n "$installed_before" ] && [ -z "$has_version" ]; then
        note_broken "$code" "$said, and its version can't be read any more. ${advice:+$advice }$output"
    else
        [ -n "$was_unfinished" ] || rm -f "$unfinished"
        note_failure "$code" "$said. ${advice:+$advice }$output"
    fi
}

# There is no time for a version command now.
judge_stop() {
    is_changed=
    [ -z "$address" ] || look_after
    [ -z "$wants_person" ] || obstacle="It seems to have waited for an answer. ${obstacle#*here. }"
    note_broken stopped "The update of $name was stopped before its end. ${wants_person:+$obstacle }$output"
}

# The agent rolls the guest back for this. Where it does not, the version files or the mark keep the application from being current.
note_broken() {
    effect=broken
    if [ -n "$is_changed" ] && [ -n "$has_version" ]; then note_done; fi
    [ -z "$address" ] || take_versions_back
    failure=$1 message=$2
}

# The first failure is the run's. The next applications are still updated.
note_failure() {
    if [ -n "$failure" ]; then warn "$2"; else failure=$1 message=$2; fi
}

list_application_after() {
    if [ "$effect" = broken ]; then state=unknown reason='Its update did not end well.'; fi
    note_item "$item" "$state" "$installed" "$newest" "$address" "$left_alone" "$reason"
}

{ main "$@" </dev/null; exit; }
