# shellcheck shell=sh
# Reports what a rollback would discard. It follows written-files.sh, and src/Health reads its output.
#
#   observe_writes TIME    the Unix time of the snapshot
#
# Each row is "written" and a path, or "unknown" and the reason. The last row is "end".

container_layers='/var/lib/docker/overlay2/*/diff /var/lib/docker/fuse-overlayfs/*/diff /var/lib/docker/vfs/dir/*
/var/lib/containers/storage/overlay/*/diff /var/lib/containers/storage/vfs/dir/*
/var/lib/containerd/*/snapshots/* /var/lib/docker/containerd/daemon/*/snapshots/*'

observe_writes() {
    exec </dev/null 2>/dev/null
    set -f
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
    mark=$(mktemp) && touch -d "@$1" "$mark" || exit 1
    if ! { list_changed_paths "$mark" / && list_changes_in_layers "$mark" "$1"; } >"$mark.files"; then
        printf 'unknown\tnot all of its files could be searched\n'
    fi
    report_changes "$1" "$mark.files" || printf 'unknown\tits changed files could not be listed\n'
    rm -f "$mark" "$mark.files" "$mark.errors"
    echo end
}

# report_changes TIME CHANGES: prints up to 2000 rows. A directory ends with a slash.
report_changes() {
    { list_own_logs; list_files_from_boot "$1"; } | awk -F '\t' '
        part == "ignored" { is_ignored[$0] = 1; next }
        { path = top = substr($0, length($1) + 2) }
        path !~ /^\/var\/log\/journal\/remote/ && match(path, /^\/var\/log\/[^\/]+/) { top = substr(path, 1, RLENGTH) }
        top in is_ignored { next }
        # The log of an application that lives in one directory. Numbered ones may be the journal of a database.
        $1 == "file" && path ~ /^\/(opt|var\/lib)\/[^\/]+\/logs?\/[^\/]*[^\/0-9][.]log$/ { next }
        # Our own scripts and the container engines create and remove temporary entries directly in these.
        $1 == "entries" && path ~ /^\/var\/(cache|lib|lib\/docker|lib\/containers\/storage)$/ { next }
        $1 == "entries" || $1 == "moved" { sub(/\/?$/, "/", path) }
        ++count <= 2000 { print "written\t" substr(path, 1, 200) }' part=ignored - part=changes "$2"
}

# Prints the files in /var/log, and its directories that are named after installed software. A syslog server (ports 514 and 6514) may
# keep the logs of other machines in any of them.
list_own_logs() (
    set +f
    printf '%s\n' /var/log /var/log/journal /var/log/apt /var/log/dpkg.log /var/log/alternatives.log
    if grep -qE '^ *[0-9]+: [0-9A-F]+:(0202|1972) 0+:0000 ' /proc/net/udp /proc/net/udp6 /proc/net/tcp /proc/net/tcp6; then return; fi
    for log in /var/log/*; do
        name=${log##*/}
        [ -d "$log" ] || printf '%s\n' "$log"
        for software in "/etc/$name" "/usr/share/$name" "/usr/share/doc/$name" "/etc/systemd/system/$name.service" \
            "/lib/systemd/system/$name.service"; do
            [ ! -e "$software" ] || printf '%s\n' "$log"
        done
    done
)

# list_files_from_boot TIME: prints the files that Proxmox VE has rewritten, if it has started this container since then.
list_files_from_boot() (
    set +f
    stat -c '%Z %n' /proc/1 /etc/hostname /etc/hosts /etc/network/interfaces /etc/systemd/network/eth*.network \
        /etc/systemd/system-preset/00-pve.preset /etc/inittab \
        | awk -v since="$1" 'NR == 1 { boot = $1; next } boot >= since && $1 <= boot && $1 > boot - 60 { print $2 }'
)

# list_changes_in_layers MARK TIME: a container without a volume keeps its data in its writable layer. In a layer that the update may have
# unpacked, every entry is new, but the image's files keep the time at which it was built.
list_changes_in_layers() {
    # shellcheck disable=SC2086 # patterns
    layers=$(set +f; stat -c '%W %n' $container_layers | awk -v since="$2" '{ print ($1 + 0 > since - 600 ? "new" : "old"), $2 }')
    changed=-cnewer
    find "$1" -cnewer "$1" >/dev/null || changed=-newer
    find_in_layers new -type f -size +0 -newer "$1" && find_in_layers old '(' -newer "$1" -o -type f "$changed" "$1" ')'
}

# find_in_layers AGE EXPRESSION...
find_in_layers() {
    roots=$(printf '%s\n' "$layers" | sed -n "s/^$1 //p")
    [ -n "$roots" ] || return 0
    shift
    # shellcheck disable=SC2086 # the engines name layers by number
    found=$(timeout 25 find $roots "$@" 2>"$mark.errors")
    is_search_complete $? "$mark.errors" || return 1
    printf '%s\n' "$found" | awk '
        !match($0, /\/(diff|dir\/[^\/]+|snapshots\/[0-9]+(\/fs|\/work\/work)?)(\/|$)/) { next }
        { inside = substr($0, RSTART + RLENGTH) }
        inside != "" && inside !~ /^((var\/)?(run|tmp)|var\/log|dev)(\/|$)|^work$|\/__pycache__(\/|$)/ { print "file\t" $0 }'
}
