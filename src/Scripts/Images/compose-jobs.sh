# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# Jobs: what a service waits for with "service_completed_successfully", such as a migration. A job is an item although it has exited.
#
#   jobs   name of a service or job, name of a job that runs before it, "required" or "optional". Also through other jobs

is_job() { awk -F '\t' -v name="$name" '$2 == name { found = 1 } END { exit !found }' "$work/jobs"; }

# Adds the jobs of the chosen services to jobs, services and chosen. They run with the files of those services.
add_jobs() {
    project=$project awk -F '\t' -v OFS='\t' '
        function visit(waiter, name, need,   i, its_need) {
            for (i = 1; i <= edges; i++) {
                if (from[i] != name || !(to[i] in is_defined)) continue
                its_need = (name, to[i]) in is_optional ? "optional" : need
                if (seen[waiter, to[i], its_need]++) continue
                print waiter, to[i], its_need
                visit(waiter, to[i] "", its_need)
                visit(to[i] "", to[i] "", "required")
            }
        }
        FILENAME ~ /\/chosen$/ { chosen["compose:" ENVIRON["project"] "/" $0] = 1; next }
        $2 == "waits-for" { from[++edges] = $1; to[edges] = $3 }
        $2 == "can-lack" { is_optional[$1, $3] = 1 }
        $2 == "image" { is_defined[$1] = 1 }
        END { for (name in chosen) visit(name, name, "required") }' "$work/chosen" "$work/new-facts" >"$work/new-jobs"
    [ -s "$work/new-jobs" ] || return 0
    cat "$work/new-jobs" >>"$work/jobs"
    cut -f 2 "$work/new-jobs" | sort -u >"$work/job-names"
    while read -r name <&5; do add_job; done 5<"$work/job-names"
    need_room
}

# A job counts with the image with which it has completed. If it has not, or its container was pruned, the image of its tag counts.
add_job() {
    service=${name#*/}
    grep -qxF -- "$service" "$work/chosen" || printf '%s\n' "$service" >>"$work/chosen"
    look_at_job || fail_of_engine
    reference=$(awk -F '\t' -v name="$name" '$1 == name && $2 == "image" { print $3; exit }' "$work/new-facts")
    reference=${reference:-$project-$service}
    images=
    [ "$job_state" = completed ] || images=$(image_id "$reference")
    if [ -f "$state/lent" ] && read -r lent_tag _ lent_from lent_for <"$state/lent" && [ "$lent_tag $lent_for" = "$reference job" ]; then
        images=$lent_from # a run was killed before it knew the job's result
    fi
    images=${images:-$job_image}

    condition=
    if [ "${#name}" -gt 128 ]; then
        condition=odd-name
    elif [ -z "$images" ]; then
        leave_alone "$name" job "Its container and its image were removed. Run \"docker compose up -d\" in $directory."
    elif [ "$job_state" = running ] && ! is_begun; then
        leave_alone "$name" job 'It is a job, and it runs now. Update again when it has ended.'
    fi
    awk -F "$unit" -v name="$name" '$1 != name' "$work/services" >"$work/rest" && mv "$work/rest" "$work/services"
    printf "%s$unit" "$name" "$project" "$service" "$reference" "$made_by" "$directory" "$files" "$env_files" "$images" "$job_scale" '' \
        "$condition" >>"$work/services"
    echo >>"$work/services"
}

# A job would fail without the service whose health it awaits, and a good update would be held for that.
leave_unready_jobs_alone() {
    awk -F '\t' -v OFS='\t' -v unit="$unit" '
        FILENAME ~ /\/services$/ { split($0, field, unit); runs[field[1]] = 1; next }
        FILENAME ~ /\/jobs$/ { is_job[$2] = 1; next }
        $2 == "awaits" && $1 in is_job && !($3 in runs) { lacks[$1, $3] = 1 }
        $2 == "can-lack" { is_optional[$1, $3] = 1 }
        END {
            for (pair in lacks) if (!(pair in is_optional)) {
                split(pair, part, SUBSEP)
                print part[1], "job", "It needs " part[2] ", which is stopped. Start that service."
            }
        }' "$work/services" "$work/jobs" "$work/facts" >>"$work/alone"
}

is_begun() {
    [ -s "$state/begun" ] || return 1
    awk -F '\t' -v name="$name" "$container_fields"'container() && item == name { found = 1 } END { exit !found }' "$state/begun"
}

# Sets job_state to missing, running, completed or failed; job_scale; and job_container, job_code and job_image of the replica that tells.
look_at_job() {
    containers_now >"$work/job-containers" || return
    : >"$work/job-states"
    if [ -s "$work/job-containers" ]; then
        # shellcheck disable=SC2046 # ids
        engine_says container inspect --format '{{.State.Status}} {{.State.ExitCode}} {{.RestartCount}} {{.ID}} {{.Image}}' \
            $(cut -d ' ' -f 2 "$work/job-containers") >"$work/job-states" || return
    fi
    job_scale=$(awk '!seen[$1]++ { count++ } END { print count ? count : 1 }' "$work/job-containers")
    awk 'BEGIN { rank["completed"] = 1; rank["failed"] = 2; rank["running"] = 3; worst = "missing" }
        {
            state = "failed"
            if ($1 == "exited" && $2 == 0) state = "completed"
            if ($1 == "running" || $1 == "paused" || ($1 == "restarting" && $3 < 3)) state = "running"
            if (rank[state] > rank[worst]) { worst = state; facts = $4 " " $2 " " $5 }
        }
        END { print worst, facts }' "$work/job-states" >"$work/job-state"
    read -r job_state job_container job_code job_image <"$work/job-state"
}

# A job with the tag of a service that waits for it is the same program. What is asked for that service is asked for the job, too.
extend_order_to_jobs() {
    [ -s "$work/jobs" ] || return 0
    for list in wanted ${only:+named}; do
        awk -F '\t' -v OFS='\t' -v unit="$unit" '
            FILENAME ~ /\/services$/ { split($0, field, unit); tag[field[1]] = field[4]; next }
            FILENAME !~ /\/jobs$/ { line[$1] = $0; next }
            $1 in line && !($2 in line) && tag[$1] == tag[$2] { line[$2] = $2 substr(line[$1], length($1) + 1); print line[$2] }' \
            "$work/services" "$work/$list" "$work/jobs" >"$work/rest"
        cat "$work/rest" >>"$work/$list"
    done
    need_room
}

# New code must not meet the old schema, nor old code the new one. So a job and those that wait for it get their new images together, or
# none of them does. Rewrites items.
keep_jobs_with_services() {
    [ -s "$work/jobs" ] || return 0
    excluded_of "$work/items" >"$work/excluded"
    awk -F '\t' -v OFS='\t' -v parted="$work/parted" '
        function leave(name, reason) {
            delete goes[name]
            stays[name] = "is not updated either."
            left[name] = reason
            has_changed = 1
        }
        BEGIN { printf "" > parted }
        FILENAME ~ /\/jobs$/ { waiter[++edges] = $1; job[edges] = $2; is_job[$2] = 1; next }
        FILENAME ~ /\/alone$/ { if ($1 in is_job && !($1 in stays)) stays[$1] = "cannot be run. " $3; next }
        FILENAME ~ /\/excluded$/ { is_excluded[$1] = 1; next }
        { line[++count] = $0 }
        $1 in stays { next }
        $2 ~ /^(unknown|unauthorized|rate-limited|no-answer)$/ { stays[$1] = "could not be checked. " $7 }
        $2 != "newer" || $6 == "version-asked" { next }
        $1 in is_excluded { stays[$1] = "is held or skipped. Update them together."; next }
        $6 != "" { stays[$1] = "is not updated. " $7; next }
        { goes[$1] = 1 }
        END {
            do {
                has_changed = 0
                for (i = 1; i <= edges; i++) {
                    if (waiter[i] in goes && job[i] in stays) leave(waiter[i] "", "It waits for the job " job[i] ", which " stays[job[i]])
                    if (job[i] in goes && waiter[i] in stays) leave(job[i] "", "It is a job for " waiter[i] ", which " stays[waiter[i]])
                }
            } while (has_changed)
            for (i = 1; i <= count; i++) {
                $0 = line[i]
                if ($1 in left) { $6 = "job"; $7 = left[$1]; print $1, $7 > parted }
                print
            }
        }' "$work/jobs" "$work/alone" "$work/excluded" "$work/items" >"$work/rest" && mv "$work/rest" "$work/items"
    need_room
    [ "$mode" = apply ] || return 0
    while IFS=$tab read -r parted reason; do warn "$parted is not updated. $reason"; done <"$work/parted"
}

# Waits until the job does not run. False when the time is over first. A cancel does not end a migration half-way.
wait_for_job() {
    seconds
    job_deadline=$((now + job_timeout))
    while :; do
        look_at_job || fail_of_engine
        [ "$job_state" = running ] || return 0
        seconds
        [ "$now" -lt "$job_deadline" ] || return 1
        sleep 0.5
    done
}

# What a killed run has started may still be at work.
let_job_end() {
    wait_for_job && return
    note_failure compose-failed "The job $name still runs from an earlier update. Update again when it has ended."
    return 1
}

# Waits for the job that was just started. True when those that wait for it may go on.
complete_job() {
    printf 'nanny-patch: waiting for the job %s\n' "$name" >&2
    if ! wait_for_job; then
        ending="has not ended after $job_timeout seconds, and still runs."
    elif [ "$job_state" = completed ]; then
        return 0
    elif [ "$job_state" = missing ]; then
        ending='has lost its container, so its result is not known.'
    else
        ending="has failed with exit code $job_code."
    fi
    if [ -n "$job_container" ]; then
        # The message goes into notifications, so it doesn't quote the log, which can contain secrets.
        timeout 60 docker logs --tail 40 "$job_container" >&2 3>&-
        ending="$ending The task's output has its log."
    fi
    if [ "$job_state" = failed ] && ! is_required_job; then
        warn "The optional job $name $ending"
        return 0
    fi
    effect=broken
    note_failure unhealthy "The job $name $ending"
    blame_waiters
    return 1
}

# Between two jobs a need counts only where a service needs the later one, and that service then has a line of its own.
is_required_job() {
    awk -F '\t' -v name="$name" 'FNR == NR { is_job[$2] = 1; next }
        $2 == name && $3 == "required" && !($1 in is_job) { found = 1 } END { exit !found }' "$work/jobs" "$work/jobs"
}

# Lets the updates fail with the job that have its image. A job without a new image has nothing that a hold could keep back, so all updates
# that it was run for fail in its place.
blame_waiters() {
    awk -F '\t' -v name="$name" -v role="$role" -v unit="$unit" '
        FILENAME ~ /\/services$/ { split($0, field, unit); tag[field[1]] = field[4]; next }
        $2 == name && (role != "update" || tag[$1] == tag[name]) { print $1 }' "$work/services" "$work/jobs" >>"$work/tried"
}
