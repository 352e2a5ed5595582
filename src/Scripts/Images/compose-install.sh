# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# Pulls images, makes services again with them, and removes what they have replaced.
#
# What one stage leaves for the next, or for the run after a kill, is in the directory $state. A rollback takes it back with all else.
#   unused   ids of images that were replaced, or that were pulled for an update: see tidy
#   refused  the lines of "refused" that the stage "fetch" has found
#   unpulled the lines of "unpulled" that the stage "fetch" has found
#   begun    the lines of "containers" of the services that are being made again: see recall_unfinished
#   lent     a tag, the image that it names for a moment, and the image that it gets back
#   unsettled  names of updated services whose old address another service may still have: see remember_addresses

steps='^[0-9a-f]+: (pulling|waiting|download|verifying|extracting|pull complete|already exists)|(creat|recreat|start|stopp)(e|ed|ing) *$'
marks='error|failed|denied'
causes='registry-rate-limited toomanyrequests|too many requests|rate limit
registry-unauthorized unauthorized|authentication required|access denied|denied:|forbidden|no basic auth credentials
image-gone manifest unknown|manifest for .* not found|no matching manifest|: not found
engine-down cannot connect to the docker daemon|failed to connect to the docker api
registry-no-answer dial tcp|no such host|timeout|deadline exceeded|connection re(fused|set)|x509|tls:|unexpected eof|status: 50[0-9]'

# keep NAME: stores standard input as that file of the state, whole or not at all.
keep() {
    mkdir -p "$state" && cat >"$state/$1.new" && mv -f "$state/$1.new" "$state/$1" || return
    sync "$state/$1" "$state" 2>/dev/null || :
}

# may_go ID...: notes images for tidy.
may_go() { { cat "$state/unused" 2>/dev/null; printf '%s\n' "$@"; } | sort -u | keep unused; }

# Sets repository: the reference without its tag. A registry's port is no tag.
find_repository() {
    repository=${reference%%@*}
    case ${repository##*/} in *:*) repository=${repository%:*} ;; esac
}

# Pulls the plan by digest. No tag moves, so a person's next "up" does not install what was refused or rolled back.
fetch_images() {
    : >"$work/same"
    while IFS=$tab read -r planned _ digest _ <&4; do
        take_service "$planned"
        ! is_left_out || continue
        find_repository
        note_image_download "$repository@$digest"
        if [ -z "$(image_id "$repository@$digest")" ]; then
            if [ "$stage" = install ]; then
                leave_out image-gone "The image $repository@$digest was pulled for this update, and is gone. Start the update again."
                continue
            fi
            pull_image || continue
        fi
        pulled=$(image_id "$repository@$digest") || fail_of_engine
        if [ "$pulled" != "$images" ] || grep -qxF "$name" "$work/unfinished"; then continue; fi

        # The index has changed for another platform.
        remember_same_image "$reference" "$digest" "$pulled"
        note_running
        printf '%s\n' "$name" >>"$work/same"
    done 4<"$work/plan"
    beyond "$work/same" "$work/plan" >"$work/rest" && mv "$work/rest" "$work/plan"
    drop_unpulled_projects
    need_room

    # A download before a window has no later stage that could say it.
    if [ -n "$keep_until" ] && IFS=$tab read -r _ its_code its_message <"$work/unpulled"; then fail "$its_code" "$its_message"; fi
}

pull_image() {
    describe_image "${images%% *}"
    has_room_for_image || return
    printf 'nanny-patch: pulling %s for %s\n' "$repository@$digest" "$name" >&2
    if logged end docker pull ${platform:+--platform "$platform"} -- "$repository@$digest"; then
        [ -n "$keep_until" ] || may_go "$(image_id "$repository@$digest")" 2>"$errors" || fail_to_write "$state"
        return
    fi
    explain pull-failed
    case $cause in
        registry-rate-limited) cure='Try again later, or sign in with "docker login" as root for a higher limit.' ;;
        registry-unauthorized) cure='Sign in to the registry with "docker login" as root.' ;;
        registry-no-answer) cure="Check this machine's network, and the proxy of the Docker engine." ;;
        image-gone) cure='The registry no longer has this image. Check for updates again.' ;;
        *) cure= ;;
    esac
    leave_out "$cause" "$reference cannot be pulled for $name, so the project $project is not updated. $because${cure:+ $cure}"
    return 1
}

# The new image is taken to be as large as the old one. Its packed layers take half as much again until they are unpacked.
has_room_for_image() {
    store=$(engine_says info --format '{{.Driver}} {{.DockerRootDir}}') || fail_of_engine
    case $store in overlayfs\ *) [ ! -d /var/lib/containerd ] || store='containerd /var/lib/containerd' ;; esac
    store=${store#* }
    free=$(df -Pk "$store" | awk 'NR == 2 { print $4 }')
    case $free in '' | *[!0-9]*) fail compose-failed "df cannot say how much space is free in $store." ;; esac
    needed=$((size * 3 / 2048 + reserve))
    [ "$free" -lt "$needed" ] || return 0
    leave_out no-space "$store has $((free / 1024)) MiB free; about $((needed / 1024)) are needed for $reference. \
\"docker system df\" shows what takes the space."
    return 1
}

# A run that was killed may have left a service between two containers, which looks as if a person had stopped it. The services of that run
# then count as they were before it, so that they are listed and installed again. Writes unfinished with their names.
recall_unfinished() {
    : >"$work/unfinished"
    [ -s "$state/begun" ] || return 0
    cat "$state/unsettled" >"$work/unsettled" 2>/dev/null
    awk -F '\t' -v OFS='\t' -v names="$work/unfinished" "$container_fields"'
        part == "unsettled" { is_unsettled[$1] = 1; next }
        { is_service = container() }
        part == "begun" { before[item] = before[item] $0 "\n"; old_image[item, reference] = image; next }
        part == "ids" { exists[id] = 1; next }
        !is_service || !(item in before) { print; next }
        runs && item in is_unsettled && (item, reference) in old_image { $6 = old_image[item, reference]; is_owed[item] = 1 }
        {
            now[item] = now[item] $0 "\n"
            if (status == "created") is_cut = 1
            for (i = split(namespaces " " volumes_from, word, "[ :]"); i > 0; i--) {
                if (length(word[i]) == 64 && !(word[i] in exists)) is_cut = 1
            }
        }
        END { for (item in now) { printf "%s", is_cut ? before[item] : now[item]; if (is_cut || item in is_owed) print item > names } }' \
        part=unsettled "$work/unsettled" part=begun "$state/begun" part=ids "$work/containers" part=now "$work/containers" \
        >"$work/recalled"
    mv "$work/recalled" "$work/containers"
    [ ! -s "$work/unfinished" ] || warn "An update was cut off at: $(names_in "$work/unfinished"). The next installation completes it."
}

names_in() { cut -f 1 "$1" | sort -u | head -n 20 | tr '\n' ' ' | sed 's/ $//; s/ /, /g'; }

# Writes order: name and "update", "rerun", "follow" or "restart", each service after those that it needs. One that follows is bound to a
# container that goes, and is made again with the image that it has. So is a job without a new image, which is rerun for an update.
order_services() {
    awk -F '\t' -v OFS='\t' '
        function visit(name,   i) {
            if (visited[name]++) return
            for (i = 1; i <= edges; i++) if (from[i] == name) visit(to[i] "")
            if (name in role) print name, role[name]
        }
        function edge(how) { from[++edges] = $1; to[edges] = $NF; kind[edges] = how }
        FILENAME ~ /\/plan$/ { role[$1] = "update"; next }
        FILENAME ~ /\/jobs$/ { is_job[$2] = 1; if ($1 in role && !($2 in role)) role[$2] = "rerun"; next }
        FILENAME ~ /\/shares$/ { edge("shares"); next }
        FILENAME ~ /\/facts$/ { if ($2 == "needs" || $2 == "restarts-with") edge($2); next }
        FILENAME ~ /\/alone$/ { is_alone[$1] = 1; next }
        { sub(/\037.*/, ""); names[++count] = $0; if (!($0 in is_job)) runs[$0] = 1 }
        END {
            for (round = 1; round <= count; round++) for (i = 1; i <= edges; i++) {
                if (kind[i] == "shares" && to[i] in role && !(from[i] in role)) role[from[i]] = "follow"
            }
            for (i = 1; i <= edges; i++) {
                if (kind[i] != "restarts-with" || !(to[i] in role) || role[to[i]] ~ /^(restart|rerun)$/) continue
                if (from[i] in runs && !(from[i] in role) && !(from[i] in is_alone)) role[from[i]] = "restart"
            }
            for (i = 1; i <= count; i++) visit(names[i] "")
        }' "$work/plan" "$work/jobs" "$work/shares" "$work/facts" "$work/alone" "$work/services" >"$work/order"
}

# is_related LIST WHAT NAMES: true when the list has a line of this service, with WHAT, that ends with one of the names in the file NAMES.
is_related() {
    awk -F '\t' -v name="$name" -v what="$2" 'FILENAME == ARGV[1] { names[$1] = 1; next }
        $1 == name && (what == "" || $2 == what) && $NF in names { found = 1 } END { exit !found }' "$3" "$work/$1"
}

# One service at a time: two may have the same tag and get different images. In a project that has failed, and when told to stop, only those
# go on that are bound to a container which is gone.
install_services() {
    order_services
    for list in made watched tried misled; do : >"$work/$list"; done
    need_room
    go_on
    awk -F '\t' "$container_fields"'FILENAME ~ /\/order$/ { if ($2 != "restart") goes[$1] = 1; next } container() && item in goes' \
        "$work/order" "$work/containers" | keep begun 2>"$errors" || fail_to_write "$state"
    if [ "$stage" = revert ]; then
        stop_before_revert
    else
        # shellcheck disable=SC2046 # ids
        begin_image_record $(list_planned_containers)
    fi
    is_installing=1
    last_project=
    migrated_project=
    is_half_done= # from the start of a job until the services of its project have their new containers
    while IFS=$tab read -r next next_role <&4; do
        take_service "$next"
        if is_related shares '' "$work/made"; then
            may_begin_service || next_role=follow
        else
            [ "$next_role" != follow ] || continue
            if [ "$project" != "$last_project" ]; then
                settle_project
                take_service "$next"
            elif is_job || is_related facts awaits "$work/watched"; then
                wait_for_services
            fi
            may_begin_service || continue
        fi
        last_project=$project
        role=$next_role
        if [ "$role" != restart ]; then
            make_service
        elif is_related facts restarts-with "$work/made"; then
            printf 'nanny-patch: the file of %s asks for its restart\n' "$name" >&2
            restart_service
        fi
    done 4<"$work/order"
    [ "$stage" != revert ] || start_stopped_containers
    settle_project
    rm -f "$state/begun"
    list_traits

    # What was not tried has not failed, and is not to be held.
    among "$work/tried" "$work/plan" >"$work/rest" && mv "$work/rest" "$work/plan"
}

# shellcheck disable=SC2317 # called by stop_before_revert
stop_new_containers() {
    cut -f 1 "$work/plan" | while IFS= read -r next; do
        take_service "$next"
        containers_now
    done | awk '$3 == "running" || $3 == "restarting" { print $2 }' >"$work/stopped-for-revert"
    [ ! -s "$work/stopped-for-revert" ] || timeout 900 xargs docker stop <"$work/stopped-for-revert" >/dev/null 2>&1 3>&-
}

# Those that have been replaced are gone.
start_stopped_containers() {
    while read -r stopped; do engine_says start "$stopped" >/dev/null || :; done <"$work/stopped-for-revert"
}

# After a job, the old services may not fit their data any more. So a cancel does not stop that project.
is_cancelled() { [ -n "$stopping" ] && [ "$project" != "$migrated_project" ]; }

# Projects that come together to the stage "install" share a snapshot. Once one is broken, the rollback would take all further ones back.
may_begin_service() { ! has_failed "$project" && ! is_cancelled && [ "$stage $effect" != 'install broken' ]; }

# containers_now: prints number, id and status of the containers that the service has now.
containers_now() {
    engine_says ps --all --no-trunc --filter "label=com.docker.compose.project=$project" \
        --filter "label=com.docker.compose.service=$service" --filter label=com.docker.compose.oneoff=False \
        --format '{{.Label "com.docker.compose.container-number"}} {{.ID}} {{.State}}'
}

make_service() {
    loan=$role # until a job has completed, its tag is only lent
    if is_job; then
        let_job_end || return 0
        loan=job
        note_image_obstacle "The job $name has run, and may have migrated data."
    else
        remember_addresses
    fi
    find_repository
    tagged=$(image_id "$reference")
    if [ "$role" = update ]; then
        printf '%s\n' "$name" >>"$work/tried"
        digest=$(awk -F '\t' -v name="$name" '$1 == name { print $3 }' "$work/plan")
        note_changed_image "$name"
    fi
    target=${images%% *}
    [ "$role" != update ] || [ "$stage" = revert ] || target=$(image_id "$repository@$digest")
    printf 'nanny-patch: making %s again with %s\n' "$name" "$target" >&2
    if ! point_tag; then
        explain compose-failed
        [ "$loan" != follow ] || effect=broken
        note_failure "$cause" "The tag $reference cannot be set for $name. $because"
        return
    fi

    # Compose makes the new container before it removes the old one. Where a kill has left both, the new one's name is in the way.
    containers_now >"$work/old"
    awk '{ count[$1]++ } $3 == "created" { spare[$1] = $2 } END { for (number in spare) if (count[number] > 1) print spare[number] }' \
        "$work/old" >"$work/spare"
    while read -r spare; do engine_says rm "$spare" >/dev/null; done <"$work/spare"

    user=$(awk -F '\t' -v name="$name" '$1 == name { print $2 }' "$work/homes")
    home=$(awk -F '\t' -v name="$name" '$1 == name { print $3 }' "$work/homes")
    compose 'do' "$files" up --detach --no-deps --no-build --pull never --force-recreate --scale "$service=$scale" -- "$service"
    made=$?
    note_first_replacement print_end_of_old_container
    if [ "$made" -ne 0 ]; then
        explain compose-failed
        case $cause in registry-* | image-gone) cause=compose-failed ;; esac # no registry was asked
        note_failure "$cause" "Compose cannot start $name with its new container. $because"
        [ "$loan" != job ] || blame_waiters
        if containers_now >"$work/new" && cmp -s "$work/old" "$work/new" && [ "$loan" != follow ]; then
            return_tag "$loan"
            return
        fi
        effect=broken
    fi
    [ "$effect" = broken ] || effect=changed
    printf '%s\n' "$name" >>"$work/made"
    if [ "$loan" = job ]; then
        migrated_project=$project
        is_half_done=1
        if [ "$made" -ne 0 ] || ! complete_job; then
            return_tag job
            return
        fi
    fi
    if [ "$role" = update ]; then
        # Another service may keep the new image under this tag, and its next "up" must not downgrade it.
        [ "$stage" != revert ] || [ -z "$(engine_says ps --all --quiet --filter "ancestor=$tagged")" ] || return_tag update
        rm -f "$state/lent"
        awk -F '\t' -v name="$name" '$1 == name' "$work/plan" >>"$work/done"
        note_running
    else
        return_tag "$loan"
    fi
    [ "$made" -eq 0 ] && [ "$loan" != job ] || return 0
    watch_service
    note_new_addresses
}

print_end_of_old_container() {
    read -r _ old_container _ <"$work/old" || return 0
    engine_says events --since "$(date -r "$image_record/since" +%s)" --until "$(date +%s.%N)" --filter "container=$old_container" \
        --filter event=die --format '{{.TimeNano}}'
}

# Lets the service's tag name the image that it is to get. Only the images that it ran may go: the tag may have named a person's own build.
point_tag() {
    [ -n "$target" ] || return 1
    # shellcheck disable=SC2086 # ids
    [ "$role" != update ] || may_go $images 2>"$work/log" || return 1
    [ "$tagged" != "$target" ] || return 0
    if [ -n "$tagged" ]; then printf '%s %s %s %s\n' "$reference" "$target" "$tagged" "$loan" | keep lent 2>"$work/log" || return 1; fi
    engine_says tag -- "$target" "$reference"
}

# return_tag LOAN...: gives the tag that was moved for such a service its image back, unless somebody has moved it since.
return_tag() {
    [ -f "$state/lent" ] && read -r lent_tag lent_to lent_from lent_for <"$state/lent" || return 0
    if printf '%s\n' "$@" | grep -qxF -- "$lent_for" && [ "$(image_id "$lent_tag")" = "$lent_to" ]; then
        engine_says tag -- "$lent_from" "$lent_tag" || warn \
            "The tag $lent_tag could not be set back. Run \"docker tag $lent_from $lent_tag\"."
    fi
    rm -f "$state/lent"
}

# A container that has the network or the processes of this service loses them, so it is restarted after it.
restart_service() {
    list_containers "$work/now"
    awk -F '\t' -v name="$name" "$container_fields"'
        !container() || (status != "running" && status != "restarting") { next }
        part == "own" { if (item == name) { print id, item; is_own["container:" id] = is_own["container:" own_name] = 1 }; next }
        { for (i = split(namespaces, word, " "); i > 0; i--) if (word[i] in is_own) { print id, item; next } }' \
        part=own "$work/now" part=bound "$work/now" >"$work/restarting"
    need_room
    restarting=
    while read -r restarted_id restarted_item; do
        if is_never_restarted "$restarted_item"; then
            warn "$name needs a restart after this update. Your settings forbid a restart of $restarted_item. Restart it yourself."
            return 1
        fi
        restarting="$restarting $restarted_id"
    done <"$work/restarting"
    [ -n "$restarting" ] || return 1 # somebody has stopped it
    printf 'nanny-patch: restarting %s\n' "$name" >&2
    remember_addresses
    # shellcheck disable=SC2086 # ids
    if logged wait timeout 900 docker restart $restarting; then
        watch_service
        note_new_addresses
        return
    fi
    explain compose-failed
    effect=broken
    note_failure compose-failed "$name cannot be restarted after the update of a service that it uses. $because"
    return 1
}

# Adds the service's containers to watched: name, id, the image that it must have. Replicas that were stopped are stopped again.
watch_service() {
    containers_now >"$work/new" || fail_of_engine
    if [ ! -s "$work/new" ]; then
        effect=broken
        note_failure compose-failed "$name has no container after the update. Run \"docker compose up -d\" in $directory."
    fi
    expected=
    [ "$role" = restart ] || expected=$target
    while read -r number container _; do
        case "$idle " in
            *" $number "*) engine_says stop "$container" >/dev/null || warn \
                "Replica $number of $name was stopped before the update, and runs now." ;;
            *) [ "$condition" = unwell ] || printf '%s\t%s\t%s\n' "$name" "$container" "$expected" >>"$work/watched" ;;
        esac
    done <"$work/new"
    [ "$condition" != unwell ] || warn "$name was unhealthy or kept restarting before the update, so its health was not waited for."
}

# Waits until each watched container is healthy. One without a health check, or that has restarted, must run for some seconds on end.
wait_for_services() {
    awk -F '\t' "$project_functions"'
        FILENAME ~ /\/failed-projects$/ { has_failed[$0] = 1; next }
        !(project_of($1) in has_failed)' "$work/failed-projects" "$work/watched" >"$work/rest" && mv "$work/rest" "$work/watched"
    [ -s "$work/watched" ] || return 0
    printf 'nanny-patch: waiting for %s\n' "$(names_in "$work/watched")" >&2
    seconds
    began=$now
    : >"$work/looks"
    while :; do
        list_containers "$work/now"
        seconds
        judge_containers >"$work/judged"
        IFS=$tab read -r judgement culprit words <"$work/judged" || judgement=bad culprit='A container' words='cannot be looked at.'
        case $judgement in
            good) break ;;
            bad)
                effect=broken
                its_project=${culprit#compose:}
                note_failure unhealthy "$culprit $words" "${its_project%%/*}"
                break
                ;;
        esac
        ! is_cancelled || break
        sleep 0.5
    done
    : >"$work/watched"
}

# Prints "good", "wait", or "bad" with a name and what is wrong. "looks" has when each container was first seen with each count of restarts.
judge_containers() {
    awk -F '\t' -v OFS='\t' -v now="$now" -v waited="$((now - began))" -v limit="$health_timeout" -v steady="$steady_seconds" \
        -v looks="$work/looks" "$container_fields"'
        function bad(words) { if (verdict == "") verdict = "bad" OFS watched[id] OFS words " \"docker logs " own_name "\" may say why." }
        FILENAME ~ /\/looks$/ { since[$1, $2] = $3; next }
        FILENAME ~ /\/watched$/ { watched[$2] = $1; expected[$2] = $3; next }
        !container() || !(id in watched) { next }
        {
            found[id] = 1
            if (!((id, restarts) in since)) { since[id, restarts] = now; print id, restarts, now >> looks }
            split(health_seconds, time, " ")
            its_limit = limit + (time[1] + time[2] > 1500 ? 1500 : int(time[1] + time[2]))
            is_steady = now - since[id, restarts] >= steady || health == "healthy" && restarts == 0
            if (expected[id] != "" && image != expected[id]) bad("runs another image than the one that was planned.")
            else if (!runs) bad("has stopped after the update.")
            else if (restarts >= 3) bad("keeps restarting after the update.")
            else if (health == "unhealthy" && status == "running") bad("is unhealthy after the update.")
            else if (status == "running" && health != "starting" && is_steady) next
            else if (waited >= its_limit) bad("is not healthy " its_limit " seconds after the update.")
            waits = 1
        }
        END {
            for (id in watched) if (!(id in found) && verdict == "") {
                verdict = "bad" OFS watched[id] OFS "has lost its container after the update."
            }
            print verdict != "" ? verdict : waits ? "wait" : "good"
        }' "$work/looks" "$work/watched" "$work/now"
}

# Removes the noted images that have no tag and no container. One that a container still has stays noted. Nothing is pruned or forced.
tidy() {
    [ -s "$state/unused" ] || return 0
    list_containers "$work/now"
    cut -f 6 "$work/now" >"$work/in-use"
    : >"$work/still"
    while read -r unused <&4; do
        case $unused in sha256:?*) ;; *) continue ;; esac
        if ! tags=$(engine_says image inspect --format '{{range .RepoTags}}{{println .}}{{end}}' -- "$unused"); then
            grep -qi 'no such image' "$work/log" || echo "$unused" >>"$work/still"
        elif printf '%s\n' "$tags" | grep -v @ | grep -q .; then
            continue
        elif [ -n "$stopping" ] || grep -qxF "$unused" "$work/in-use"; then
            echo "$unused" >>"$work/still"
        elif ! engine_says image rm --no-prune -- "$unused"; then
            explain compose-failed
            warn "The replaced image $unused could not be removed. $because"
        fi
    done 4<"$state/unused"
    if [ -s "$work/still" ]; then keep unused <"$work/still"; else rm -f "$state/unused"; fi
}

# remove_downloaded_image IMAGE: fails when it is to be tried again later. An image that has got a tag is installed, or is a person's. It is
# removed by its digest: an image that also has another name keeps that.
remove_downloaded_image() {
    if ! tags=$(engine_says image inspect --format '{{range .RepoTags}}{{println .}}{{end}}' -- "$1"); then
        grep -qi 'no such image' "$work/log"
        return
    fi
    ! printf '%s\n' "$tags" | grep -v @ | grep -q . || return 0
    users=$(engine_says ps --all --quiet --filter "ancestor=$(image_id "$1")") && [ -z "$users" ] || return 1
    engine_says image rm --no-prune -- "$1" >&2
}
