# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# The images of Docker Compose's projects. An item is compose:PROJECT/SERVICE, or compose:_/NAME for a container outside a project.
#
#   newest   name, digest: what the registry has, where it was asked
#   refused  name, reason: services with an update whose files differ from what runs

tab='	'
unit=$(printf '\037') # parts fields that "read" must not run together when they are empty

main() {
    begin_applications compose "$@"
    begin_image_downloads
    engine=docker
    failure=
    is_installing=
    # Tests set these; nobody else has a reason to.
    state=${NANNY_STATE_DIRECTORY:-/var/lib/nanny-patch}/compose
    case ${NANNY_HEALTH_TIMEOUT:-} in '' | *[!0-9]*) health_timeout=300 ;; *) health_timeout=$NANNY_HEALTH_TIMEOUT ;; esac
    case ${NANNY_STEADY_SECONDS:-} in '' | *[!0-9]*) steady_seconds=10 ;; *) steady_seconds=$NANNY_STEADY_SECONDS ;; esac
    job_timeout=$((health_timeout * 6))
    [ -z "$security_only" ] || fail unsupported-option \
        'Images do not say which of their updates are security updates. Install all updates instead.' 2
    if cut -f 2 "$work/wanted" | grep -qvE '^sha256:[0-9a-f]{64}$'; then
        fail invalid-argument 'A version of an image is not a sha256: digest.' 2
    fi
    for list in newest refused services unpulled failed-projects; do : >"$work/$list"; done

    # The stage "fetch" has compared the plan with the approved one, and has asked the registries.
    case $stage in install | tidy | revert) wanted_plan='' lists_items='' ;; esac
    if ! find_engine; then
        make_plan
        [ -z "$keep_until" ] || members=$members',"fetched":true'
        end_run
    fi
    if [ "$mode" = apply ] && [ "$stage" = tidy ]; then
        tidy
        end_run
    fi
    if [ "$mode" = apply ] && [ "$stage" = revert ]; then
        read_image_record
        list_services
        look_at_projects
        install_services
        end_run
    fi

    list_containers "$work/containers"
    recall_unfinished
    list_services
    look_at_projects
    extend_order_to_jobs
    while read_service <&4; do
        go_on
        check_service
    done 4<"$work/services"
    keep_jobs_with_services
    list_replaced_containers >"$work/replaced-containers"
    leave_stored_files_alone
    [ "$mode" = apply ] || note_stopped
    make_plan
    if [ "$mode" != apply ]; then
        find_shares
        tell_of_shares
        settle_image_downloads
        note_newer_tags
        end_run
    fi

    find_refused
    [ "$stage" != install ] || [ ! -f "$state/unpulled" ] || cat "$state/unpulled" >"$work/unpulled"
    fetch_images
    if [ "$stage" = fetch ] && [ -s "$work/plan" ]; then
        keep refused <"$work/refused" 2>"$errors" || fail_to_write "$state"
        keep unpulled <"$work/unpulled" 2>"$errors" || fail_to_write "$state"
        find_shares
        list_projects
        end_run
    fi
    if [ "$stage" != fetch ]; then
        return_tag follow job
        [ ! -s "$work/plan" ] || install_services
        rm -f "$state/refused" "$state/unpulled"
        drop_downloaded_images
    fi
    if [ -z "$stage$failure$stopping" ]; then tidy; fi
    fail_for_unpulled
    if [ -s "$work/refused" ]; then
        note_run_failure files-differ \
            "Not updated: $(names_in "$work/refused"). $(cut -f 2 "$work/refused" | uniq | head -n 3 | tr '\n' ' ' | sed 's/ $//')"
    fi
    end_run
}

# Once a service is being made again, a run that is told to stop goes on to a state that it can name.
go_on() { [ -z "$stopping" ] || [ -n "${is_installing:-}" ] || fail stopped 'Told to stop before anything was installed.' 143; }

end_run() {
    go_on
    finish_registry
    [ -z "$stopping" ] || [ "$effect" = broken ] || finish 143 stopped 'Told to stop; the services that were begun were made again first.'
    [ -z "$failure" ] || finish 100 "$failure" "$failure_message"
    finish 0
}

# describe_image ID: sets platform, size in bytes and repo_digests. The store of containerd may have forgotten an image whose tag has
# moved on.
describe_image() {
    format='{{.Os}}/{{.Architecture}}{{with .Variant}}/{{.}}{{end}} {{.Size}} {{join .RepoDigests ","}}'
    if ! said=$(engine_says image inspect --format "$format" -- "$1"); then
        grep -qi 'no such image' "$work/log" || fail_of_engine
        said=$(engine_says image inspect --format "$format" -- "$reference")
        said=${said% *}
    fi
    # shellcheck disable=SC2086 # words
    set -- $said
    platform=${1:-} size=${2:-0} repo_digests=${3:-}
    case $size in *[!0-9]*) size=0 ;; esac
}

# Notes the service that was read last as an item.
check_service() {
    alone=$(awk -F '\t' -v name="$name" '$1 == name { print $2 " " $3; exit }' "$work/alone")
    left_alone=${alone%% *} why=${alone#* }

    # A job that no registry has would be "not checked" for good, although nothing of it runs.
    [ -n "$images" ] || return 0
    if grep -qxF "$name${tab}built$tab" "$work/facts"; then
        is_job || note_item "$name" built-locally '' '' "$reference" '' \
            'Its Compose file builds its image, or never pulls it. Build it again to update it.'
        return
    fi
    wanted=$(wanted_version "$name")
    [ "$stage" != install ] || [ -n "$wanted" ] || return 0

    # Of replicas with different images, the first one that is behind counts.
    for running in $images; do
        describe_image "$running"
        if [ "$stage" = install ]; then look_without_registry; else ask_registry "$reference" "$running" "$platform" "$repo_digests"; fi
        [ "$image_state" = current ] || break
    done
    if [ "$image_state" = built-locally ] && is_job; then return; fi
    [ -z "$image_newest" ] || printf '%s\t%s\n' "$name" "$image_newest" >>"$work/newest"
    [ -z "$wanted" ] || [ "$stage" = install ] || aim_at_wanted
    [ "$stage" != install ] || image_newest=$wanted
    note_item "$name" "$image_state" "$image_installed" "$image_newest" "$reference" "$left_alone" \
        "$image_reason${image_reason:+${why:+ }}$why"
    case $mode:$image_state in
        apply:unknown | apply:unauthorized | apply:rate-limited | apply:no-answer) warn \
            "$name was not checked, and is not updated. $image_reason" ;;
    esac
}

# Names what is stopped, so that the server does not take its pending update for done. A document has at most 1000 items.
note_stopped() {
    cut -d "$unit" -f 1 "$work/services" >"$work/running"
    free_items=$((1000 - $(wc -l <"$work/items")))
    awk -F '\t' -v OFS='\t' -v room="$free_items" "$container_fields"'
        part == "running" { seen[$1] = 1; next }
        container() && in_project == (part == "projects") && !seen[item]++ && room-- > 0 {
            print item, "unknown", "", "", "", "container-stopped", ""
        }' part=running "$work/running" part=projects "$work/containers" part=others "$work/containers" >>"$work/items"
    need_room
}

# Sets tag_file and tag_line: where the service's image is named, or the variable that has its tag. Of several files the last one counts.
# Files that these include or extend are searched after them. No text of a file is printed: they have passwords.
# shellcheck disable=SC2317 # called by note_newer_tags
find_tag_line() {
    take_service "$name"
    [ -n "$project" ] && [ -z "$(missing_file)" ] || return 0
    variable_files=$env_files
    [ -n "$env_files" ] || [ ! -f "$directory/.env" ] || variable_files=$directory/.env
    # shellcheck disable=SC2016 # awk's own text
    service=$service reference=$reference files=$files variable_files=$variable_files awk '
        function offer(rank, path, number, text) {
            if (rank >= best) { best = rank; found = number "\t" path; image = text }
        }
        function search(path, is_given,   text, number, section, indent, entry, entry_indent, key_indent, other) {
            while ((getline text < path) > 0) {
                number++
                sub(/(^|[ \t])#.*/, "", text); gsub(/["\047\r]/, "", text)
                if (!match(text, /[^ ]/)) continue
                indent = RSTART - 1; text = substr(text, RSTART)
                if (indent == 0 && text !~ /^-/) { section = text; entry = ""; entry_indent = 0 }
                else if (!entry_indent || indent <= entry_indent) {
                    entry = text; sub(/:.*/, "", entry); entry_indent = indent; key_indent = 0
                }
                else if (!key_indent) key_indent = indent

                if ((section ~ /^include:/ || text ~ /^file:/) && match(text, /[^][ ,]+[.]ya?ml/) && count < 50) {
                    other = substr(text, RSTART, RLENGTH); sub(/^[.]\//, "", other)
                    if (other !~ /^\//) { match(path, /.*\//); other = substr(path, 1, RLENGTH) other }
                    if (!seen[other]++) queue[++count] = other
                }
                if (text !~ /^image:/) continue
                if (section ~ /^services:/ && entry == ENVIRON["service"] && indent == key_indent) {
                    if (is_given || index(text, tag) || index(text, "$")) offer(2 + is_given, path, number, text)
                }
                else if (index(text, repository ":" tag) || (index(text, repository) && index(text, "$"))) offer(1, path, number, text)
            }
            close(path)
        }
        BEGIN {
            repository = tag = ENVIRON["reference"]; sub(/:[^:]*$/, "", repository); sub(/.*:/, "", tag)
            given = count = split(ENVIRON["files"], queue, ",")
            found = "\t" queue[1]
            for (i = 1; i <= count; i++) search(queue[i] "", i <= given)
            count = split(ENVIRON["variable_files"], queue, ",")
            for (i = 1; i <= count; i++) for (number = 1; (getline text < queue[i]) > 0; number++) {
                sub(/^[ \t]*(export +)?/, "", text); gsub(/["\047\r]/, "", text); sub(/[ \t]+(#.*)?$/, "", text)
                if (!match(text, /^[A-Za-z_][A-Za-z0-9_]*=/)) continue
                variable = substr(text, 1, RLENGTH - 1); value = substr(text, RLENGTH + 1); sub(/.*:/, "", value)
                is_used = (image " ") ~ ("[$][{]?" variable "[^A-Za-z0-9_]")
                if (is_used && value ~ /[0-9]/ && index(tag, value)) found = number "\t" queue[i]
            }
            print found
        }' >"$work/tag-line" 2>/dev/null </dev/null || return 0
    tag_line=$(cut -f 1 "$work/tag-line") tag_file=$(cut -f 2 "$work/tag-line")
}

look_without_registry() {
    image_state=newer image_newest='' image_reason='' image_installed=
    find_repository
    case ,$repo_digests in
        *",$repository@"*) image_installed=,$repo_digests image_installed=${image_installed#*",$repository@"} ;;
        *@*) image_installed=${repo_digests#*@} ;;
    esac
    image_installed=${image_installed%%,*}
    case $repo_digests, in *"@$wanted,"*) image_state=current ;; esac
    case $reference in *@*) image_state=pinned ;; esac
}

# The digest that was listed or approved is installed, wherever the tag is now. A service that runs the newest one does not go back to it.
aim_at_wanted() {
    case $image_state in current | pinned | built-locally) return ;; esac
    case $repo_digests, in
        *"@$wanted,"*) [ -n "$left_alone" ] || left_alone=version-asked why='It runs the image that was asked for.' ;;
        *) image_state=newer image_newest=$wanted image_reason= ;;
    esac
}

# Writes refused. What a person holds or skips is not refused.
find_refused() {
    awk -F '\t' -v OFS='\t' '$2 == "files-differ" && !seen[$1]++ { print $1, $3 }' "$work/alone" >"$work/differing"
    among "$work/kept" "$work/differing" >"$work/refused"
    [ "$stage" = install ] || return 0
    [ ! -f "$state/refused" ] || among "$state/refused" "$work/differing" >>"$work/refused"
    cut -d "$unit" -f 1 "$work/services" >"$work/running"
    awk -F '\t' '$6 == "files-outside-volumes"' "$work/items" | cat - "$work/differing" >"$work/explained"
    { beyond "$work/running" "$work/wanted"; beyond "$work/explained" "$work/kept"; } >"$work/missed"
    [ ! -s "$work/missed" ] || warn \
        "Not updated, since they were stopped or changed after their images were pulled: $(names_in "$work/missed")."
}

{ main "$@" </dev/null; exit; }
