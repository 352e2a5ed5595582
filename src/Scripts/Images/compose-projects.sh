# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# A project is the unit of an update. One that cannot be pulled or fails stops no other, and the document says which one has failed.
#
#   unpulled         project, code, message: the projects that are left out, since one of their images cannot be pulled
#   failed-projects  the projects whose installation has failed
#   outside          project, share: the projects of the plan that write to a network share

# No snapshot of this machine has what is on these.
share_types='nfs4?|cifs|smb3|ceph|virtiofs|9p|fuse[.](glusterfs|sshfs|rclone|ceph-fuse)'

# Functions for awk.
project_functions='function project_of(item) { sub(/^compose:/, "", item); sub(/\/.*/, "", item); return item }'

# has_failed PROJECT
has_failed() { grep -qxF -- "$1" "$work/failed-projects"; }

# note_failure CODE MESSAGE [PROJECT]: the first one of each project is named. The code of the first project is the run's.
note_failure() {
    has_failed "${3:-$project}" && return
    printf '%s\n' "${3:-$project}" >>"$work/failed-projects"
    note_run_failure "$1" "$2"
}

# note_run_failure CODE MESSAGE: the first one is the run's. The others are warnings.
note_run_failure() {
    if [ -z "$failure" ]; then failure=$1 failure_message=$2; else warn "$2"; fi
}

is_left_out() { cut -f 1 "$work/unpulled" | grep -qxF -- "$project"; }

# leave_out CODE MESSAGE: the project of the service that was read last is not updated in this run.
leave_out() {
    go_on
    printf '%s\t%s\t%s\n' "$project" "$1" "$(printf %s "$2" | tr '[:cntrl:]' ' ')" >>"$work/unpulled"
    need_room
}

drop_unpulled_projects() {
    awk -F '\t' "$project_functions"'
        FILENAME ~ /\/unpulled$/ { is_left_out[$1] = 1; next }
        !(project_of($1) in is_left_out)' "$work/unpulled" "$work/plan" >"$work/rest" && mv "$work/rest" "$work/plan"
}

fail_for_unpulled() {
    while IFS=$tab read -r _ its_code its_message; do note_run_failure "$its_code" "$its_message"; done <"$work/unpulled"
}

# Prints the ids of all containers of the projects in the plan.
list_planned_containers() {
    awk -F '\t' "$container_fields$project_functions"'
        FILENAME ~ /\/plan$/ { is_planned[project_of($1)] = 1; next }
        container() && in_project && project in is_planned { print id }' "$work/plan" "$work/containers"
}

# Prints project and container for those that are due, or bound to one that is. The latter also count for the project that they follow.
# The containers of an update that was cut off have been searched, and may be gone.
list_replaced_containers() {
    list_due_items >"$work/plan"
    order_services
    awk -F '\t' -v OFS='\t' "$container_fields$project_functions"'
        part == "order" { if ($2 != "restart") goes[$1] = 1; next }
        part == "unfinished" { delete goes[$1]; next }
        part == "shares" { if ($NF in goes) follows[$1] = project_of($NF); next }
        !container() || !runs || !(item in goes) { next }
        { print project, id }
        (item in follows) && follows[item] != project { print follows[item], id }' \
        part=order "$work/order" part=unfinished "$work/unfinished" part=shares "$work/shares" part=containers "$work/containers"
}

# Writes outside. A container's own table of mounts has volumes of the type nfs, and what lies behind a link or below a mount. One that does
# not run has none, so the machine's table is asked too. No share is touched: one whose server is down would never answer.
find_shares() {
    : >"$work/outside"
    ids=$(list_planned_containers)
    [ -n "$ids" ] || return 0
    # shellcheck disable=SC2016 # Go's variables
    format='{{$project := index .Config.Labels "com.docker.compose.project"}}{{println "process" $project .State.Pid}}'
    # shellcheck disable=SC2016 # Go's variables
    format=$format'{{range .Mounts}}{{if .RW}}{{println "source" $project .Source}}{{end}}{{end}}'
    # shellcheck disable=SC2086 # ids. One may have been removed since
    engine_says container inspect --format "$format" $ids >"$work/mounts" || [ -s "$work/mounts" ] || fail_of_engine
    proc=${NANNY_PROC:-/proc} awk -v OFS='\t' -v types="^($share_types)\$" "$mount_functions"'
        function found(share) { if (share != "" && !said[$2]++) print $2, share }
        $1 == "process" && $3 > 0 {
            while (next_mount(ENVIRON["proc"] "/" $3 "/mountinfo")) found(share)
        }
        $1 == "source" {
            path = $0; sub(/^source [^ ]* /, "", path); longest = -1; its_share = ""
            while (next_mount(ENVIRON["proc"] "/self/mountinfo")) {
                if (index(path "/", point) == 1 && length(point) >= longest) { longest = length(point); its_share = share }
            }
            found(its_share)
        }' "$work/mounts" >"$work/outside"
    need_room
}

# next_mount(file) reads a line of mountinfo. It sets point, with a slash at its end, and share: empty unless it is a writable one.
# shellcheck disable=SC2016 # awk's own text
mount_functions='
    function next_mount(file,   line, field, at, count) {
        if ((getline line < file) <= 0) { close(file); return 0 }
        count = split(line, field, " ")
        for (at = 7; at < count && field[at] != "-"; at++) continue
        point = field[5]; gsub(/\\040/, " ", point); sub(/\/?$/, "/", point)
        share = ""
        if (field[at + 1] ~ types && field[6] ~ /^rw/ && field[at + 3] ~ /^rw/) share = substr(field[at + 2], 1, 200)
        gsub(/\\040/, " ", share)
        return 1
    }
'

# Says in the list what a person must know before the update. Rewrites items.
tell_of_shares() {
    [ -s "$work/outside" ] || return 0
    awk -F '\t' -v OFS='\t' -v warnings="$work/warnings" "$project_functions"'
        FILENAME ~ /\/outside$/ {
            words[$1] = "The project " $1 " writes to the network share " $2 ". No snapshot has that data. " \
                "So a bad update of it is not rolled back automatically, unless the protection says with-data."
            print words[$1] >> warnings
            next
        }
        $2 == "newer" && project_of($1) in words { $7 = $7 ($7 == "" ? "" : " ") words[project_of($1)] }
        { print }' "$work/outside" "$work/items" >"$work/rest" && mv "$work/rest" "$work/items"
    need_room
}

# Adds the member "projects" to the document of the stage "fetch". The agent installs, probes and rolls back each by itself.
list_projects() {
    members=$members$(LC_ALL=C awk -F '\t' "$json_functions$project_functions"'
        FILENAME ~ /\/outside$/ { share[$1] = ",\"share\":" quote($2); next }
        { name = project_of($1) }
        name in items { items[name] = items[name] "," quote($1); next }
        { names[++count] = name; items[name] = quote($1) }
        END {
            printf ",\"projects\":["
            for (i = 1; i <= count; i++) {
                printf "%s{\"name\":%s,\"items\":[%s]%s}", (i > 1 ? "," : ""), quote(names[i] ""), items[names[i]], share[names[i]]
            }
            printf "]"
        }' "$work/outside" "$work/plan")
}

# Adds the member "package_traits" to the document of an installation: the project of each update, the probes of that project's containers,
# and whether it has failed. The server holds one project by that, where several have shared a snapshot.
list_traits() {
    members=$members$(LC_ALL=C awk -F '\t' "$json_functions$container_fields$project_functions"'
        FILENAME ~ /\/failed-projects$/ { has_failed[$0] = 1; next }
        FILENAME ~ /\/containers$/ {
            if (!container() || !in_project || !runs) next
            probes[project] = probes[project] (probes[project] == "" ? "" : ",") quote("container " project "-" service "-" number)
            next
        }
        {
            name = project_of($1)
            traits = traits (traits == "" ? "" : ",") "{\"name\":" quote($1) ",\"version\":" quote($3) ",\"source\":" quote(name) \
                ",\"runs\":[" probes[name] "],\"half_installed\":" (name in has_failed ? "true" : "false") "}"
            probes[name] = ""
        }
        END { printf ",\"package_traits\":[%s]", traits }' "$work/failed-projects" "$work/containers" "$work/plan")
}
