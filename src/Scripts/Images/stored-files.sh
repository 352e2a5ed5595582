# shellcheck shell=sh disable=SC2016,SC2154,SC2034 # awk's own text; the parts of a script share their variables
# Finds what an application has stored in its container instead of in a volume. It follows written-files.sh, and needs the variables
# engine, container, mode and work.
#
# The file "container-starts" of the state directory has the earlier starts of containers, because an isolation restarts them.

# An awk function for what programs write by themselves, and nobody misses.
is_scratch='
    function is_scratch(path) {
        if (is_disposable(path, "") || path ~ /^\/var\/lib\/(apache2|logrotate|nginx|php)[^\/]*(\/|$)/) return 1
        if (path ~ /[.](pid|lock|pyc|sock|tmp|log[.][0-9]+[.]gz)$|-shm$|\/celerybeat-schedule/) return 1
        if (path ~ /\/[.]([^\/]*(_history|-hsts)|viminfo)$/) return 1
        return tolower(path) ~ /\/([.]?te?mp|caches|sessions?|__pycache__|[.]npm|[.]mongodb|framework\/views)\//
    }'

# Writes changed-files with the files that a new container would lack, and stored with those that count as data. Fails if it can't tell.
list_stored_files() {
    : >"$work/stored"
    label=$container
    timeout 300 "$engine" container diff "$container" >"$work/diff" 2>"$work/log" || return 1
    [ -s "$work/diff" ] || [ "$engine" = podman ] || return 0
    describe_container >"$work/container" && read -r _ label container_id pid created started <"$work/container" || return 1
    label=${label#/}
    list_changed_paths_in_container >"$work/changed" || return 1
    awk "$is_disposable$is_scratch"'!is_scratch(substr($0, 3)) && !is_scratch(substr($0, 3) "/")' "$work/changed" | grep -q . || return 0

    # A container that is between two starts can't be entered.
    created=$(to_unix_time "$created") && started=$(to_unix_time "$started") && [ "$pid" != 0 ] || return 1
    read_file_times >"$work/times" || return 1
    { list_starts; date_changed_files; } | LC_ALL=C sort -n | awk -v created="$created" "$is_disposable$is_scratch"'
        $2 == "start" { until = $1 + 30; limit = $1 + 300; next }
        { path = substr($0, length($1) + 2) }

        # A start lasts for as long as the writes follow each other. A database that is opened at each start may still hold older data.
        $1 <= until && $1 <= limit && ($1 <= created + 300 || path !~ /[.](db|sqlite3?)(-wal)?$/ || path ~ /^\/etc\//) {
            if (until < $1 + 10) until = $1 + 10
            next
        }
        !is_scratch(path) && !seen[path]++ { print path }' >"$work/stored"
}

describe_container() {
    times='{{.Created}} {{.State.StartedAt}}'
    [ "$engine" != podman ] || times='{{.Created.Unix}} {{.State.StartedAt.Unix}}'
    format='{{range .Mounts}}{{printf "\nmount %s=%s %s" .Type .Name .Destination}}{{end}}'
    timeout 60 "$engine" container inspect --format "container {{.Name}} {{.ID}} {{.State.Pid}} $times$format" "$container" 2>"$work/log" \
        && echo
}

to_unix_time() {
    case $1 in *T*) date -ud "$(printf %.19s "$1" | tr T ' ')" +%s ;; *) echo "$1" ;; esac
}

# Prints "A PATH" for a new entry and "C PATH" for one of the image, unless it is a parent of another, mounted or the system's. Podman
# removes a unit's container with its anonymous volumes, while Compose hands them to the next container.
list_changed_paths_in_container() {
    : >"$work/anonymous"
    [ "$engine" != podman ] || sed -nE 's/^mount volume=[0-9a-f]{64} //p' "$work/container" >"$work/anonymous"
    while IFS= read -r volume; do
        (cd "/proc/$pid/root" && timeout 300 find ".$volume" -xdev -type f) || return 1
    done <"$work/anonymous" >"$work/in-volumes"

    # shellcheck disable=SC2002 # a container that is between two starts has no such file
    cat "/proc/$pid/mountinfo" 2>/dev/null | awk '
        function find_mount(path) { do { if (path in is_point) return path } while (sub(/\/[^\/]*$/, "", path)); return "" }
        part == "mounts" { point = $5; gsub(/\\040/, " ", point); is_point[point] = 1; next }
        part == "container" { if (sub(/^mount [^ ]* /, "")) is_point[$0] = 1; next }
        part == "anonymous" { is_anonymous[$0] = 1; next }
        part == "volumes" { $0 = "A " substr($0, 2) }
        !/^[ACD] \// { exit 1 } # a name with a line break
        { path = parent = substr($0, 3); while (sub(/\/[^\/]*$/, "", parent)) is_parent[parent] = 1; point = find_mount(path) }
        /^D/ || (part == "layer" ? point != "" : !(point in is_anonymous)) { next }
        path !~ /^\/(dev|proc|run|sys|tmp|var\/(cache|lock|log|run|tmp|lib\/(apt|dpkg))|lib\/apk)(\/|$)|^\/etc$/ { line[++count] = $0 }
        END { for (i = 1; i <= count; i++) if (!(substr(line[i], 3) in is_parent)) print line[i] }' \
        part=mounts - part=container "$work/container" part=anonymous "$work/anonymous" part=layer "$work/diff" \
        part=volumes "$work/in-volumes"
}

# Files come and go, but the container must still be there afterwards.
read_file_times() (
    cd "/proc/$pid/root" || exit 1
    sed 's/^. /./' "$work/changed" | tr '\n' '\0' | xargs -0 stat -c '%A %s %W %Y %Z %n' 2>"$work/log"
    [ -e "/proc/$pid/root/" ] && ! grep -qv 'No such file\|Not a directory' "$work/log"
)

# Prints when each file with content was created and last written, a row for each. One of the image that only got another owner keeps its
# old time, but so may an upload.
date_changed_files() {
    : >"$work/changed-files"
    awk -v created="$created" -v list="$work/changed-files" '
        function report(time) { if (time >= created) printf "%.1f %s\n", time + 0.5, path }
        part == "kinds" { kind[substr($0, 3)] = $1; next }
        $1 !~ /^-/ || $2 == 0 { next }
        { path = $0; sub(/^[^ ]+ [^ ]+ [^ ]+ [^ ]+ [^ ]+ [.]/, "", path); born = $3 + 0 }
        $4 < created && kind[path] == "C" { next }
        { print "." path >list; report(born); report($4 >= created || born >= created ? $4 + 0 : $5 + 0) }' \
        part=kinds "$work/changed" part=times "$work/times"
}

list_starts() {
    starts=${NANNY_STATE_DIRECTORY:-/var/lib/nanny-patch}/container-starts
    { tail -n 500 "$starts" 2>/dev/null; echo "$container_id $started"; } | awk '!seen[$0]++' >"$work/starts"
    if [ "$mode" = apply ]; then mkdir -p "${starts%/*}" && cp "$work/starts" "$starts"; fi
    echo "$created start"
    awk -v id="$container_id" '$1 == id { print $2, "start" }' "$work/starts"
}
