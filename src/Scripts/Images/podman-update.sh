# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# The images of Podman's containers. An item is podman:UNIT/CONTAINER, or podman:_/CONTAINER outside a unit.
#
# It updates what "podman auto-update" would, and does not call that: it could neither hold one container nor install a listed digest.
#
#   containers   item, unit, auto-update label, reference, image id: those that run. A bar parts the fields, and a field may be empty
#   table        the same with tabs
#   newest       item, digest: what the registry has, where it was asked

tab='	'
health_format='{{if .State.Health}}{{.State.Health.Status}}{{end}}'
steps='^(copying|getting|writing|trying)'
marks='error'
causes='registry-rate-limited toomanyrequests|too many requests|rate limit
registry-unauthorized unauthorized|authentication required|denied
image-gone manifest unknown|no image found in
registry-no-answer dial tcp|no such host|timeout|connection re(fused|set)|x509|tls:'

main() {
    begin_applications podman "$@"
    begin_image_downloads
    : >"$work/containers"
    : >"$work/newest"
    engine=podman
    PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin # "pct exec" lacks /usr/local
    export PODMAN_IGNORE_CGROUPSV1_WARNING=1
    replaced=${NANNY_STATE_DIRECTORY:-/var/lib/nanny-patch}/podman-replaced
    [ -z "$security_only" ] || fail unsupported-option \
        'Images do not say which of their updates are security updates. Install all updates instead.' 2
    if cut -f 2 "$work/wanted" | grep -qvE '^sha256:[0-9a-f]{64}$'; then
        fail invalid-argument 'A version of an image is not a sha256: digest.' 2
    fi

    # The stage "fetch" has compared the plan with the approved one, and has asked the registries.
    case $stage in install | tidy | revert) wanted_plan='' lists_items='' ;; esac
    if [ "$mode" = apply ] && [ "$stage" = revert ]; then
        read_image_record
        tr '|' '\t' <"$work/containers" >"$work/table"
        restart_units
        finish 0
    fi
    if [ "$stage" != tidy ] && command -v podman >/dev/null; then
        list_containers
        while IFS='|' read -r name service policy reference running <&4; do check_container; done 4<"$work/containers"
        note_rootless
        list_replaced_containers >"$work/replaced-containers"
        leave_stored_files_alone
        leave_what_is_bound
        make_plan
    fi
    if [ "$mode" = apply ]; then
        [ ! -s "$work/plan" ] || fetch_images
        if is_stage install && [ -s "$work/plan" ]; then restart_units; fi
        if is_stage install; then drop_downloaded_images; fi
        if is_stage tidy; then tidy; fi
    else
        settle_image_downloads
        note_newer_tags
    fi
    finish_registry
    finish 0
}

podman_says() { timeout 120 podman "$@" 2>"$work/log"; }

fail_of_podman() {
    explain engine-down
    fail engine-down "Podman does not answer. $because"
}

list_containers() {
    ids=$(podman_says ps --quiet) || fail_of_podman
    [ -n "$ids" ] || return 0
    format='{{.Name}}|{{.IsInfra}}|{{printf "%q" (index .Config.Labels "PODMAN_SYSTEMD_UNIT")}}'
    format=$format'|{{printf "%q" (index .Config.Labels "io.containers.autoupdate")}}|{{.ImageName}}|{{.Image}}'
    # shellcheck disable=SC2086 # ids
    podman_says container inspect --format "$format" $ids >"$work/inspected" || fail_of_podman
    awk -F '|' -v OFS='|' '
        { gsub(/"/, "") }
        $2 == "true" || $5 == "" { next }
        NF != 6 || $3 !~ /^[A-Za-z0-9][A-Za-z0-9@._-]*[.]service$/ { $3 = "" }
        { keeper = $3; sub(/[.]service$/, "", keeper) }
        { print "podman:" (keeper == "" ? "_" : keeper) "/" $1, $3, $4, $5, $6 }
    ' "$work/inspected" | sort >"$work/containers"
    tr '|' '\t' <"$work/containers" >"$work/table"
}

check_container() {
    go_on
    wanted=$(wanted_version "$name")
    [ "$stage" != install ] || [ -n "$wanted" ] || return 0
    left_alone='' why=''
    if [ -z "$service" ] || { [ "$policy" != registry ] && [ "$policy" != image ]; }; then
        left_alone=no-label why='Only containers of a systemd unit with AutoUpdate=registry are updated. Add that to its Quadlet file.'
    elif systemctl is-active --quiet podman-auto-update.timer; then
        left_alone=managed why='podman-auto-update.timer updates it. Disable that timer to update it from here.'
    elif ! systemctl is-active --quiet "$service"; then
        # podman-compose labels every container with a unit, also where there is none.
        left_alone=no-unit why="Its unit $service is not active, so nothing can restart it. Start the container with that unit."
    fi

    # An image loses its RepoDigests with its tag: after a pull by hand, or an update that was killed before the restart.
    format='{{.Os}}/{{.Architecture}} {{if .RepoDigests}}{{join .RepoDigests ","}}{{else}}{{.Digest}}{{end}}'
    said=$(podman_says image inspect --format "$format" "$running") || fail_of_podman
    digests=${said#* }
    if [ "$stage" = install ]; then
        image_state=newer image_reason='' image_installed=${digests#*@} image_installed=${image_installed%%,*}
    else
        ask_registry "$reference" "$running" "${said%% *}" "$digests"
        [ -z "$image_newest" ] || printf '%s\t%s\n' "$name" "$image_newest" >>"$work/newest"
    fi

    # The digest that was listed or approved is installed, wherever the tag is now.
    case $image_state:$wanted in
        current:* | pinned:* | built-locally:* | *:) ;;
        *) aim_at_wanted ;;
    esac
    note_item "$name" "$image_state" "$image_installed" "$image_newest" "$reference" "$left_alone" "$image_reason${image_reason:+ }$why"
    case $mode:$image_state in
        apply:unknown | apply:unauthorized | apply:rate-limited | apply:no-answer) warn \
            "$name was not checked, and is not updated. $image_reason" ;;
    esac
}

# A container that runs that digest already keeps the state that the registry gave it: the tag may have a newer one.
aim_at_wanted() {
    case $stage:$digests, in
        install:*) image_newest=$wanted ;;
        *"$wanted,"*) [ -n "$left_alone" ] || left_alone=version-asked why='It runs the image that was asked for.' ;;
        *) image_state=newer image_newest=$wanted image_reason= ;;
    esac
}

note_rootless() {
    for process in $(set +f; grep -lx conmon /proc/[0-9]*/comm 2>/dev/null); do
        awk '$1 == "Uid:" && $2 != 0 { print $2 }' "${process%/comm}/status" 2>/dev/null
    done | sort -u >"$work/users"
    while read -r user; do
        note_item "podman:rootless/$user" unknown '' '' '' rootless \
            "User $user runs containers without root. They are not checked. Run \"podman auto-update\" as that user."
    done <"$work/users"
}

# Prints unit and container. A unit's restart replaces all its containers, and those of the units that require it.
list_replaced_containers() {
    list_due_items >"$work/due-now"
    among "$work/due-now" "$work/table" | cut -f 2 | sort -u | while read -r due; do
        list_restarted_units "$due" | awk -F '\t' -v OFS='\t' -v group="${due%.service}" '
            part == "units" { is_restarted[$0] = 1; next }
            $2 in is_restarted { sub(/.*\//, "", $1); print group, $1 }' part=units - part=all "$work/table"
    done
}

list_restarted_units() {
    known=' '
    while [ $# -gt 0 ]; do
        next=$1
        shift
        case $known in *" $next "*) continue ;; esac
        known="$known$next "
        echo "$next"
        # shellcheck disable=SC2046 # names without blanks
        set -- "$@" $(systemctl show --value --property RequiredBy,BoundBy,ConsistsOf -- "$next" </dev/null)
    done
}

# take_container NAME: reads its line, and sets repository: the reference without its tag. A registry's port is no tag.
take_container() {
    item=$1 awk -F '|' '$1 == ENVIRON["item"]' "$work/containers" >"$work/one"
    IFS='|' read -r name service policy reference running <"$work/one"
    repository=${reference%%@*}
    case ${repository##*/} in *:*) repository=${repository%:*} ;; esac
}

# Sets tag_file and tag_line: where the Quadlet file, or else the unit itself, names the image.
# shellcheck disable=SC2317 # called by note_newer_tags
find_tag_line() {
    take_container "$name"
    [ -n "$service" ] || return 0
    for property in SourcePath FragmentPath; do
        tag_file=$(systemctl show --property "$property" --value "$service" 2>/dev/null)
        [ ! -f "$tag_file" ] || break
        tag_file=
    done
    [ -n "$tag_file" ] || return 0
    tag_line=$(image=${reference##*/} awk '!/^[ \t]*[#;]/ && index($0, ENVIRON["image"]) { print NR; exit }' "$tag_file")
}

# A unit starts its container from the tag. So a tag does not move while a container that is held or left alone has it.
leave_what_is_bound() {
    excluded_of "$work/items" >"$work/excluded"
    awk -F '\t' -v OFS='\t' -v warnings="$work/warnings" -v mode="$mode" '
        part == "excluded" { is_excluded[$1] = 1; next }
        { stays = $6 != "" || ($1 in is_excluded) }
        part == "staying" { if (stays && $2 == "newer") { other[++count] = $1; runs[count] = $3; tag[count] = $5 }; next }
        !stays && $2 == "newer" {
            for (i = 1; i <= count && $6 == ""; i++) if (tag[i] == $5 && runs[i] != $4) {
                $6 = "shared-tag"
                $7 = other[i] " has the same tag, and is held or left alone. It would get the new image at its next start. " \
                    "Update both together, or give them different tags."
                if (mode == "apply") print $1 " is not updated. " $7 >>warnings
            }
        }
        { print }' part=excluded "$work/excluded" part=staying "$work/items" part=all "$work/items" >"$work/rest" \
        2>"$errors" || fail_to_write 'the list of applications'
    mv "$work/rest" "$work/items"
}

image_id() { podman_says image inspect --format '{{.Id}}' "$1"; }

# Pulls the plan by digest. No tag moves, so a unit that restarts does not get what was refused or rolled back.
fetch_images() {
    : >"$work/same"
    while IFS= read -r line <&4; do
        take_container "${line%%"$tab"*}"
        digest=$(printf '%s\n' "$line" | cut -f 3)
        note_image_download "$repository@$digest"
        if ! pulled=$(image_id "$repository@$digest"); then
            [ "$stage" != install ] || fail image-gone "The image that was pulled for $name is gone. Start the update again."
            pull_image
        fi
        [ "$pulled" = "$running" ] || continue

        # The index has changed for another platform.
        remember_same_image "$reference" "$digest" "$pulled"
        note_running
        printf '%s\n' "$name" >>"$work/same"
    done 4<"$work/plan"
    beyond "$work/same" "$work/plan" >"$work/rest" && mv "$work/rest" "$work/plan"
    need_room
}

# The new image is taken to be as large as the old one. Its packed layers take half as much again until they are unpacked.
pull_image() {
    { store=$(podman_says info --format '{{.Store.GraphRoot}}') && size=$(podman_says image inspect --format '{{.Size}}' "$running"); } \
        || fail_of_podman
    has_space "$store" $((size * 3 / 2048 + reserve)) "$(df -Pk "$store" | awk 'NR == 2 { print $4 }')"
    if ! logged end podman pull "$repository@$digest"; then
        explain pull-failed
        fail "$cause" "$reference cannot be pulled for $name. Nothing was installed. $because"
    fi
    pulled=$(image_id "$repository@$digest") || fail_of_podman
    [ -z "$keep_until" ] || return 0
    mkdir -p "${replaced%/*}" && echo "$pulled" >>"$replaced" # for tidy, if it is never used
}

restart_units() {
    go_on
    mkdir -p "${replaced%/*}"
    among "$work/plan" "$work/table" | cut -f 2 | sort -u >"$work/units"
    if [ "$stage" = revert ]; then
        stop_before_revert
    else
        # shellcheck disable=SC2046 # names of containers
        begin_image_record $(awk -F '\t' 'NR == FNR { units[$1] = 1; next } $2 in units { sub(/.*\//, "", $1); print $1 }' \
            "$work/units" "$work/table")
    fi
    while read -r next <&4; do
        [ -z "$stopping" ] || end_early 143 stopped 'Told to stop; the unit that was begun was restarted first.'
        awk -F '\t' -v unit="$next" '$2 == unit { print $1 }' "$work/table" >"$work/members"
        among "$work/members" "$work/plan" >"$work/batch"
        restart_unit
    done 4<"$work/units"
}

# shellcheck disable=SC2317 # called by stop_before_revert
stop_new_containers() { timeout 900 xargs systemctl stop <"$work/units" 3>&-; }

start_stopped_containers() { timeout 900 xargs systemctl start <"$work/units" 3>&- || :; }

# What was not tried has not failed, and is not to be held.
end_early() {
    [ "$stage" != revert ] || start_stopped_containers
    cp "$work/done" "$work/plan"
    finish "$@"
}

restart_unit() {
    : >"$work/expected"
    while IFS= read -r line <&5; do
        take_container "${line%%"$tab"*}"
        digest=$(printf '%s\n' "$line" | cut -f 3)
        if [ "$stage" = revert ]; then health='' pulled=$running; else look_before_restart; fi
        if ! { [ -n "$pulled" ] && echo "$running" >>"$replaced" && podman_says tag "$pulled" "$reference"; }; then
            explain podman-failed
            end_early 100 "$cause" "The tag $reference cannot be set for $name. $because"
        fi
        printf '%s %s %s\n' "${name##*/}" "$pulled" "$health" >>"$work/expected"
        note_running
    done 5<"$work/batch"

    effect=broken
    cat "$work/batch" >>"$work/done"
    printf 'nanny-patch: restarting %s\n' "$next" >&2
    timeout 900 systemctl restart "$next" 3>&- \
        || end_early 100 unhealthy "$next does not start with its new image. \"journalctl -u $next\" may say why."
    note_first_replacement print_creation_of_new_container
    while read -r container image health <&5; do wait_for_container; done 5<"$work/expected"
    effect=changed
}

# Sets health, and pulled to the new image.
look_before_restart() {
    if ! health=$(podman_says container inspect --format "$health_format" "${name##*/}"); then
        explain podman-failed
        end_early 100 "$cause" "$name cannot be looked at, so it was not updated. $because"
    fi
    [ "$health" != unhealthy ] || warn "$name was unhealthy before the update, so its health was not waited for."
    note_changed_image "$name"
    pulled=$(image_id "$repository@$digest")
}

# After a crash, the unit has a later container than the first one.
# shellcheck disable=SC2317 # called by note_first_replacement
print_creation_of_new_container() {
    created=$(podman_says container inspect --format '{{.Created.UnixNano}}' "${name##*/}")
    [ "$(systemctl show --property NRestarts --value "$next")" != 0 ] || [ "$(wc -l <"$work/members")" -ne 1 ] || echo "$created"
}

# One without a health check, or that was unhealthy before, must run for ten seconds on end.
wait_for_container() {
    format='{{.Image}} {{.State.Status}} {{.State.Pid}} '
    [ "$health" = unhealthy ] || format=$format$health_format
    seconds
    began=$now steady_since=$now last=
    problem='does not run well 300 seconds after the update.'
    while [ $((now - began)) -lt 300 ]; do
        look=$(podman_says container inspect --format "$format" "$container")
        [ "$look" = "$last" ] || steady_since=$now last=$look
        case $look in
            "$image running "*' healthy') return ;;
            "$image running "*' unhealthy') problem='is unhealthy after the update.'; break ;;
            "$image running "*' starting') ;;
            *) [ $((now - steady_since)) -lt 10 ] || case $look in
                "$image running "*) return ;;
                *' running '*) problem='runs another image than the planned one. Remove Pull= from its unit.'; break ;;
                *) problem='has stopped after the update.'; break ;;
            esac ;;
        esac
        sleep 0.5
        seconds
    done
    end_early 100 unhealthy "$container $problem \"journalctl -u $next\" may say why."
}

# Removes the noted images that have no tag. Podman refuses one that a container has, which stays noted. Nothing is pruned or forced.
tidy() {
    [ -s "$replaced" ] || return 0
    sort -u "$replaced" | while read -r old; do
        tags=$(podman_says image inspect --format '{{len .RepoTags}}' "$old") || continue
        [ "$tags" != 0 ] || podman_says image rm --no-prune "$old" >&2 || echo "$old"
    done >"$work/still"
    if [ -s "$work/still" ]; then cp "$work/still" "$replaced"; else rm -f "$replaced"; fi
}

# remove_downloaded_image IMAGE: fails when it is to be tried again later. An image that has got a tag is installed, or is a person's.
# shellcheck disable=SC2317 # called by drop_downloaded_images
remove_downloaded_image() {
    if ! tags=$(podman_says image inspect --format '{{len .RepoTags}}' "$1"); then
        grep -qi 'image not known\|no such image' "$work/log"
        return
    fi
    [ "$tags" = 0 ] || return 0
    users=$(podman_says ps --all --quiet --filter "ancestor=$(image_id "$1")") && [ -z "$users" ] || return 1
    podman_says image rm --no-prune "$1" >&2
}

{ main "$@" </dev/null; exit; }
