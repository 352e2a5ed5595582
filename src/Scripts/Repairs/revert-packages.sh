# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and the package manager's part set and ask for variables
# Reverts packages of an update to the versions that save-packages.sh has kept. It leaves all data alone, and only needs the
# network to install the new versions again after a failure.
#
#   NANNY_UPDATE=ID        the update
#   NANNY_STAGE=survey     only reports. With NANNY_SAVE_DAYS, the copies are kept for that long from now
#   NANNY_DATA_FINDINGS=1  the agent decides from each package's member "data". Agents of 0.1.0 go by "changed_data" and "migrated"
#   NANNY_STAGE=revert     reverts NANNY_REVERT=NAME[,NAME...] and whatever must match their versions, but no excluded package. Then it
#                          starts or restarts NANNY_FAILED_SERVICES=NAME[,NAME...]
#
# Both print a document with the member "changes", which has the state of each package of the update. That is "updated", "broken",
# "reverted", or "other" if something else has changed the package since.

# Stands after look_before, and ends the run in these stages.
revert_if_asked() {
    expire_saved_packages
    case ${NANNY_STAGE:-} in survey | revert) ;; *) return 0 ;; esac
    case ${NANNY_UPDATE:-} in '' | *[!0-9A-Za-z]*) fail invalid-argument 'NANNY_UPDATE is not the ID of a task.' 2 ;; esac
    case ${NANNY_REVERT:-}${NANNY_FAILED_SERVICES:-} in *[!A-Za-z0-9+._@:,-]*) fail invalid-argument 'A name is not valid.' 2 ;; esac
    record=$saved_updates/$NANNY_UPDATE
    notes=$work/services
    [ -f "$record/release" ] || fail not-revertible 'The previous versions were not saved, or have expired.'
    [ "$(cat "$record/release")" = "$(describe_release)" ] || fail not-revertible 'The release has been upgraded since that update.'
    : >"$work/changed-data"
    status=0 findings=
    if [ "$NANNY_STAGE" = revert ]; then
        revert_packages
    else
        case ${NANNY_SAVE_DAYS:-} in '' | *[!0-9]*) ;; *) keep_record_for "$NANNY_SAVE_DAYS" ;; esac
        survey_data >"$work/changed-data" 3>&- || fail not-revertible 'The search for migrated data has failed.'
        migrated=$(head -n 1 "$work/moves" | cut -f 1)
        [ -z "$migrated" ] || findings=",\"migrated\":$(quoted "$migrated")"
    fi
    finish_revert
}

# list_states INSTALLED: prints the lines of "changes", each with its state as an eighth field. A kernel can be there in both versions.
list_states() {
    awk -F '\t' -v OFS='\t' '
        FILENAME == ARGV[1] { if ($4 != "not-installed" && $4 != "config-files") { status[$1, $3] = $4; is_there[$1] = 1 }; next }
        { old = status[$1, $2] ""; new = status[$1, $3] ""; state = "other" }
        old == "" && (new != "" || ($3 == "-" && !($1 in is_there))) { state = new ~ /^half/ ? "broken" : "updated" }
        old != "" && new == "" { state = old ~ /^(installed|triggers)/ ? "reverted" : "broken" }
        { print $0, state }' "$1" "$record/changes"
}

revert_packages() {
    list_states "$work/before" >"$work/states"
    printf '%s\n' "${NANNY_REVERT:-}" | tr , '\n' >"$work/named"
    awk -F '\t' '$8 == "broken" { print $1 }' "$work/states" >>"$work/named"
    choose_named_packages
    cp "$work/chosen" "$work/plan" && look_at_services_before
    list_invocations >"$work/invocations"
    aftermath=
    install_saved_packages || { status=100; explain "$family-failed"; because=$aftermath$because; }
    installed >"$work/after" || fail_of_database 'cannot be read after the revert'
    [ "$status" -ne 0 ] || restart_failed_services
    settle_services "$status"
}

# Writes chosen: the lines of "states" to revert for the named packages. The packages of one source go together.
choose_named_packages() {
    awk -F '\t' '
        FILENAME == ARGV[1] { is_named[$1] = 1; next }
        FNR == 1 { pass++ }
        pass == 1 { if ($1 in is_named) is_wanted[$4] = 1; next }
        ($4 in is_wanted) && ($8 == "updated" || $8 == "broken")' "$work/named" "$work/states" "$work/states" >"$work/chosen"
    obstacle=$(list_unsaved | among "$work/chosen" - | cut -f 1 | head -n 1)
    [ -z "$obstacle" ] || fail not-revertible "The previous version of $obstacle could not be saved."
    obstacle=$(matched "$work/chosen" | cut -f 1 | head -n 1)
    [ -z "$obstacle" ] || fail not-revertible "$obstacle would have to be reverted too, and may have migrated its data."
}

# choose_mentioned_packages FILE: also chooses the packages that a package manager has named in FILE. It fails if that adds none.
choose_mentioned_packages() {
    tr -s ' \t,()[]' '[\n*]' <"$1" | awk -F '\t' '
        part == "words" { words[$0] = 1; sub(/:[a-z].*/, ""); words[$0] = 1; sub(/-[^-]*-[^-]*$/, ""); words[$0] = 1; next }
        $1 in words { print $1 }' part=words - part=states "$work/states" >>"$work/named"
    chosen_before=$(cat "$work/chosen")
    choose_named_packages
    [ "$chosen_before" != "$(cat "$work/chosen")" ]
}

# with_chosen_files COMMAND...: runs it with the saved files of the chosen packages as further arguments.
with_chosen_files() {
    # shellcheck disable=SC2046 # paths without blanks
    "$@" $(awk -F '\t' -v directory="$record/packages" '{ print directory "/" $6 }' "$work/chosen")
}

# undo_failed_revert [ADVICE]: installs the update's versions again with the family's install_new_versions, because a mixture runs neither
# version and can block all later updates. ADVICE is for the owner if that fails too. It keeps the revert's log.
undo_failed_revert() {
    cp "$work/log" "$work/revert-log"
    if installed >"$work/after" && is_half_reverted; then
        aftermath='The revert failed, so the new versions were installed again. '
        if ! install_new_versions || ! installed >"$work/after" || is_half_reverted; then
            aftermath="The revert failed, and so did installing the new versions again. ${1:-Install the pending updates.} "
        fi
    fi
    cp "$work/revert-log" "$work/log"
}

# False if nothing has changed. Also false if all have their old versions and the new ones had failed to install, which is no better.
is_half_reverted() {
    awk -F '\t' '
        FILENAME == ARGV[1] { if ($4 != "config-files") status[$1, $3] = $4; next }
        { if (($1, $2) in status) has_old = 1; else if ($3 == "-" || (($1, $3) in status)) has_new = 1; else is_missing = 1 }
        $8 == "broken" { was_broken = 1 }
        END { exit !(is_missing || (has_old && (has_new || !was_broken))) }' "$work/after" "$work/chosen"
}

# Prints "NAME ARCHITECTURE NEW-VERSION" for each chosen package that has its old version or none by now, unless the update had removed it.
list_new_versions() {
    awk -F '\t' '
        part == "before" { architecture[$1] = $2; next }
        part == "after" { has[$1, $3] = 1; next }
        $3 != "-" && ((($1, $2) in has) || !(($1, $3) in has)) { print $1, architecture[$1], $3 }' \
        part=before "$work/before" part=after "$work/after" part=chosen "$work/chosen"
}

list_failed_services() { printf '%s\n' "${NANNY_FAILED_SERVICES:-}" | tr , '\n' | grep .; }

list_invocations() {
    list_failed_services | while read -r service; do
        printf '%s %s\n' "$service" "$(readlink "/run/systemd/units/invocation:$service.service")"
    done
}

# A package's scripts seldom start a service that is down, and those of a library restart none. Starting one that is down interrupts
# nothing, so only a running service is subject to the restart rules.
restart_failed_services() {
    [ -d /run/systemd/system ] && [ -s "$work/invocations" ] || return 0
    list_invocations | grep -vxFf "$work/invocations" | cut -d ' ' -f 1 >"$work/started-anew"
    find_old_processes
    note_service_kinds
    wish=asked carrier=
    for service in $(list_failed_services); do
        read_unit "$service" || continue
        if is_unit_down; then
            start_unit_again
        elif has_failed_reload; then
            limited systemctl reload -- "$service.service"
        elif grep -qxF "$service" "$work/started-anew" && ! cut -f 2 "$notes.old" | grep -qxF "$service"; then
            continue
        elif may_repair; then
            start_unit_again
        else
            warn "$service was not restarted, because $spared."
        fi
    done
}

finish_revert() {
    [ -f "$work/after" ] || cp "$work/before" "$work/after"
    list_unsaved >"$work/unsaved"
    changes=$(list_states "$work/after" | LC_ALL=C awk -F '\t' "$json_functions"'
        function add(list, item) { return list (list == "" ? "" : ",") item }
        part == "unsaved" { is_unsaved[$1] = 1; next }
        part == "changed" { if (!seen[$1, $2]++) data[$1] = data[$1] "," quote($2) ":" quote($3); is_changed[$1] = 1; next }
        part == "users" { if (!seen[$1, $2, $3]++ && ++many[$1, $3] <= 100) units[$1, $3] = add(units[$1, $3] "", quote($2)); next }
        {
            printf "%s{\"name\":%s,\"old\":%s,\"new\":%s,\"source\":%s,\"state\":\"%s\"", (FNR > 1 ? "," : ""), quote($1), quote($2),
                quote($3 == "-" ? "" : $3), quote($4), $8
            printf ",\"data\":{\"stable\":%d%s}", $5, data[$1]
            printf ",\"unsaved\":%d,\"changed_data\":%d,\"run_by\":[%s],\"mapped_by\":[%s]}", ($1 in is_unsaved), ($1 in is_changed),
                units[$1, "runs"], units[$1, "maps"]
        }' part=unsaved "$work/unsaved" part=changed "$work/changed-data" part=users "$record/users" part=states -) \
        || fail "$family-failed" 'The state of the packages cannot be read.'
    if [ "$status" -ne 0 ]; then
        findings=$findings",\"error\":{\"code\":\"$cause\",\"message\":$(quoted "${because:-$silence}")}"
    elif [ -n "$service_failure" ]; then
        findings=$findings",\"error\":{\"code\":\"service-failed\",\"message\":$(quoted "$service_failure")}"
    fi
    printf '{"family":"%s","mode":"%s","changes":[%s]%s%s}\n' "$family" "$mode" "$changes" "$services_members" "$findings" >&3
    exit "$status"
}
