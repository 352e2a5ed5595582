# shellcheck shell=sh disable=SC2015,SC2154,SC2034 # the parts of a script share their variables
# Lets an update of images go back to the previous ones, as long as the new ones have written no data. It follows written-files.sh.
#
#   NANNY_UPDATE=ID      makes the stage "install" keep a record, which only the stage "revert" of the same update uses
#
# The files of the record:
#   update       that ID
#   containers   the engine's containers before the update
#   changed      the lines of the plan that were begun, with the new and the old version swapped
#   mounts       the writable volumes and bind mounts of their projects or units
#   since        its time is when the first new container may have started
#   obstacle     why the update can't be reverted, whatever its data looks like

find_image_record() { image_record=${NANNY_STATE_DIRECTORY:-/var/lib/nanny-patch}/previous-$source; }

# begin_image_record CONTAINER...: an update goes on without its record, because its snapshot may still protect it.
begin_image_record() {
    image_record=
    [ "$stage" = install ] && [ -n "${NANNY_UPDATE:-}" ] || return 0
    find_image_record
    rm -rf "$image_record"
    is_first_replacement=1
    mkdir -p "$image_record" && cp "$work/containers" "$image_record/containers" && : >"$image_record/since" \
        && timeout 120 "$engine" container inspect --format '{{range .Mounts}}{{if .RW}}{{println .Source}}{{end}}{{end}}' "$@" \
            >"$image_record/mounts" 3>&- \
        && echo "$NANNY_UPDATE" >"$image_record/update" || image_record=
    if ! external=$(find_external_database "$@" 3>&-); then
        note_image_obstacle 'The containers could not be checked for databases that the new image may have migrated.'
    elif [ -n "$external" ]; then
        note_image_obstacle "The new image may have migrated its database at $external, which is outside its project."
    fi
}

# find_external_database CONTAINER...: prints a database host that they use and that is none of them, so its files aren't searched.
# shellcheck disable=SC2016 # awk's own text
find_external_database() {
    format='{{.State.Pid}} net={{.HostConfig.NetworkMode}} {{.Name}} {{.Config.Hostname}}'
    format=$format'{{range .NetworkSettings.Networks}} {{.IPAddress}}{{range .Aliases}} {{.}}{{end}}{{end}}'
    members=$(timeout 120 "$engine" container inspect --format "$format" "$@") || return 1
    settings=$(timeout 120 "$engine" container inspect \
        --format '{{range .Config.Env}}{{println .}}{{end}}{{range .Args}}{{println .}}{{end}}' "$@") || return 1
    {
        printf '%s\n' "$settings" | list_database_hosts | sed 's/^/uses /'
        printf '%s\n' "$members" | while read -r pid network aliases; do
            echo "names $aliases"
            sed 's/ .*//; s/..../:&/g; s/^:/names /' "/proc/$pid/net/if_inet6" 2>/dev/null
            case $network in net=host | net=container:*) echo shares-localhost ;; esac
            list_socket_inodes "$pid" | sed 's/^/owns /'
            list_tcp_sockets "$pid"
        done
    } | awk -v ports="^($storage_ports)\$" '
        $1 == "names" { gsub(/\//, ""); for (i = 2; i <= NF; i++) is_member[tolower($i)] = 1 }
        $1 == "uses" { is_used[$2] = 1 }
        $1 == "owns" { is_owned[$2] = 1 }
        $1 == "shares-localhost" { is_shared = 1 }
        $2 == "connects" && $4 ~ ports { is_used[$3] = 1 }
        $2 == "listens" && $4 ~ ports { listeners[$1] = 1 }
        END {
            is_member["localhost"] = 1
            if (is_shared) for (inode in listeners) if (!(inode in is_owned)) delete is_member["localhost"]
            for (host in is_used) if (!(host in is_member)) { print host; exit }
        }'
}

# note_changed_image NAME: stands before its container is replaced.
note_changed_image() {
    [ "$stage" = install ] && [ -n "$image_record" ] || return 0
    item=$1 awk -F '\t' -v OFS='\t' '$1 == ENVIRON["item"] { print $1, $3, $2, $4, $5 }' "$work/plan" >>"$image_record/changed"
}

note_image_obstacle() { [ "$stage" != install ] || [ -z "$image_record" ] || echo "$1" >"$image_record/obstacle"; }

# note_first_replacement COMMAND...: the command prints a time between the old container's end and the new one's start, in nanoseconds.
# What the old container wrote when it shut down is no migration.
note_first_replacement() {
    [ "$stage" = install ] && [ -n "$image_record" ] && [ -n "$is_first_replacement" ] || return 0
    is_first_replacement=
    moment=$("$@" | sed -n '$s/^\([0-9]\{10\}\)\([0-9]\{9\}\)$/\1.\2/p')
    [ -z "$moment" ] || touch -d "@$moment" "$image_record/since" 2>/dev/null || :
}

# Writes containers and plan as the revert needs them, or ends the run. An old image must not start on data that a new one has migrated.
read_image_record() {
    find_image_record
    [ "$(cat "$image_record/update" 2>/dev/null)" = "${NANNY_UPDATE:-none}" ] && [ -s "$image_record/changed" ] \
        || fail not-revertible 'The previous images were not recorded.'
    [ ! -f "$image_record/obstacle" ] || fail not-revertible "$(cat "$image_record/obstacle")"
    find_image_obstacle || fail not-revertible "$obstacle"
    cp "$image_record/containers" "$work/containers" && cp "$image_record/changed" "$work/plan" 2>"$errors" || fail_to_write 'the plan'
}

# A new container may migrate its data at any time, so the last search is made after it has stopped. The source has the functions
# stop_new_containers and start_stopped_containers.
stop_before_revert() {
    obstacle='The new containers could not be stopped.'
    if stop_new_containers && find_image_obstacle; then return; fi
    start_stopped_containers
    fail not-revertible "$obstacle"
}

# Sets obstacle and fails, unless all volumes have been searched and are unchanged.
find_image_obstacle() {
    sort -u "$image_record/mounts" | grep . >"$work/mounted"
    while IFS= read -r mounted; do
        obstacle="The new image may have migrated the data on the network share at $mounted."
        ! is_on_share "$mounted" || return 1
        [ -e "$mounted" ] || continue
        obstacle="$mounted could not be searched for migrated data."
        list_written_files "$image_record/since" "$mounted" >"$work/written" 3>&- || return 1
        obstacle="The new image may have migrated data, such as $(head -n 1 "$work/written")."
        [ ! -s "$work/written" ] || return 1
    done <"$work/mounted"
}
