# shellcheck shell=sh disable=SC2016,SC2030,SC2031,SC2034,SC2154 # awk's own text; the parts of a script share their variables
# Reports what has happened to the data that locate-data.sh has recorded. The agent's PackageData decides what that means for a revert.
#
# A finding is a row with a package, a kind and a value:
#   moved        a file or directory of its data that was moved or replaced
#   written      a file of its data that has changed since the old process exited
#   external     a database that it uses and that can't be searched
#   unsearched   a place whose search has failed
#
# Only moves are searched for a package that needs no data check. A record of 0.1.0 has no file "data", so every write and move counts.

survey_data() (
    export LC_ALL=C
    mkdir "$work/searches" && : >"$work/data" || exit 1
    [ ! -f "$record/data" ] || cp "$record/data" "$work/data" || exit 1
    list_moves >"$work/moves" || exit 1
    while IFS='	' read -r package _ _ package_source is_stable _; do
        [ "$is_stable" != 1 ] || [ -s "$work/moves" ] || continue
        survey_package </dev/null >"$work/found" || exit 1
        awk -v package="$package" '{ print package "\t" $0 }' "$work/found" || exit 1
    done <"$record/changes"
)

survey_package() {
    # Packages of one source share their services, except on Arch, where the whole system counts as one source.
    awk -F '\t' -v package="$package" -v source="$package_source" '$1 == package || ($4 == source && source != "system") { print $1 }' \
        "$record/changes" >"$work/siblings" || return 1
    among "$work/siblings" "$record/users" >"$work/package-users" || return 1
    print_install_scripts "$package" 2>/dev/null | sed '/^[[:space:]]*#/d' >"$work/install-scripts" || return 1
    find_own_move || return 1
    [ "$is_stable" != 1 ] || return 0

    # An agent that doesn't ask for the findings expects that all writes since the start of the installation count.
    if [ ! -s "$work/package-users" ] || [ -z "${NANNY_DATA_FINDINGS:-}" ]; then search_place "$record/release" ''; fi
    read_data "$package" external | sed 's/^/external	/'
    cut -f 2 "$work/package-users" | sort -u | while read -r unit; do survey_unit; done
}

# read_data OWNER KINDS
read_data() { owner=$1 awk -F '\t' -v kinds="^($2)\$" '$1 == ENVIRON["owner"] && $2 ~ kinds { print $3 }' "$work/data"; }

survey_unit() {
    find_old_exit
    read_data "$unit" external | sed 's/^/external	/'
    [ -n "$(read_data "$unit" 'own|database')" ] || search_place "$mark" ''
    { read_data "$unit" 'own|named' && read_data "$package" directory; } | search_places
    read_data "$unit" 'database|possible' | sort -u | while read -r server; do
        if [ -z "$(read_data "$server" own)" ]; then
            printf 'unsearched\tthe database of %s\n' "$server"
        elif ! has_committed_nothing 2>/dev/null; then
            read_data "$server" own | search_places
        fi
    done
}

# Sets mark to a file with the time at which the unit's old process exited or was told to reload, because what it wrote until then is no
# migration. The start of the installation stands in if the journal doesn't say, or if the package's own scripts may have migrated earlier.
find_old_exit() {
    mark=$record/release
    ! grep -qiE 'migrat|schema|dbc_go|psql|sqlite|(mysql|mariadb) +[-<]|(db|database).?upgrade|upgrade.?(db|database)' \
        "$work/install-scripts" || return 0
    invocation=$(read_data "$unit" invocation)
    [ -n "$invocation" ] || return 0
    if [ ! -e "$record/exit-$invocation" ]; then
        # systemd's messages for a unit that has ended, has failed, was stopped and is reloading.
        moment=$(timeout 20 journalctl -q -o short-unix --since "@$(stat -c %Y "$mark")" _PID=1 "INVOCATION_ID=$invocation" \
            MESSAGE_ID=7ad2d189f7e94e70a38c781354912448 MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c \
            MESSAGE_ID=9d1aaa27d60140bd96365438aad20286 MESSAGE_ID=d34d037fff1847e6ae669a370e694725 2>/dev/null | sed -n '1s/ .*//p')
        [ -n "$moment" ] && touch -d "@$moment" "$record/exit" && mv "$record/exit" "$record/exit-$invocation" || return 0
    fi
    mark=$record/exit-$invocation
}

search_places() {
    while IFS= read -r place; do
        timeout -s KILL 10 readlink -f "$place" || printf '%s\n' "$place"
    done | keep_topmost_paths | while IFS= read -r place; do search_place "$mark" "$place"; done
}

# search_place MARK PLACE: an empty place stands for the whole machine. Many packages share a search, so its result is kept.
search_place() {
    search=$work/searches/$(printf '%s\n' "$@" | md5sum | cut -c 1-32)
    if [ -f "$search" ] || { run_search "$@" </dev/null >"$search.new" && mv "$search.new" "$search"; }; then
        cat "$search"
    else
        printf 'unsearched\t%s\n' "${2:-/}"
    fi
}

run_search() (
    [ -z "$2" ] || not_data= # what is only the system's state to a rollback, such as containerd's, is data to its own package
    if [ -n "$2" ] && is_on_share "$2"; then
        printf 'unsearched\t%s\n' "$2"
    elif [ -n "$2" ] && [ ! -e "$2" ]; then
        printf 'written\t%s\n' "$2"
    elif list_written_files "$1" ${2:+"$2"} >"$work/written" || [ -s "$work/written" ]; then
        sed -n '1s/^/written	/p' "$work/written"
    else
        printf 'unsearched\t%s\n' "${2:-/}"
    fi
)

# PostgreSQL keeps writing files for minutes after its last transaction, so its log is read instead. It fails unless all of that was read.
# Autovacuum commits at any time, so a transaction doesn't count if it has only written pg_statistic (four files) and row estimates.
has_committed_nothing() {
    read_data "$server" wal | {
        read -r position major cluster || exit 1
        run_postgres_tool pg_waldump -p "$cluster/pg_wal" -s "$position" 2>&1 | awk -v since="$(date -ur "$mark" '+%F %T.%6N')" '
            /^rmgr: / { has_begun = 1; transaction = $0; sub(/, lsn: .*/, "", transaction); sub(/.*tx: */, "", transaction) }
            / rel [0-9]+\/[0-9]+\/(2619|2696|2840|2841) / { has_statistics[transaction] = 1; next }
            /^rmgr: / && !/^rmgr: (XLOG|Standby|Transaction) |desc: (INPLACE|PRUNE)/ { has_data[transaction] = 1 }
            /desc: COMMIT / && (transaction in has_statistics) && !(transaction in has_data) && !/subxacts:|rels:/ { next }
            /error in WAL record at .*(invalid record length|unexpected pageaddr|invalid magic number 0000)/ { has_ended = 1 }
            /desc: COMMIT/ && (!match($0, /[0-9]+-[0-9]+-[0-9]+ [0-9:.]+/) || substr($0, RSTART, RLENGTH) >= since) { has_commit = 1; exit }
            END { exit has_commit || !has_begun || !has_ended }'
    }
}

# Prints each directory or file that is gone or replaced, with something new beside it, and 1 if it was only renamed. Files are compared
# without their numbers and generated names are skipped, because services rotate those.
list_moves() {
    list_data_layout | awk -F '\t' -v OFS='\t' "$is_disposable"'
        { parent = name = $3; sub(/\/[^\/]*$/, "", parent); sub(/.*\//, "", name); is_listed[$3] = 1 }
        name ~ /[0-9][0-9][0-9][0-9][0-9]|^#|tmp|(^|[._-])(temp|lock|pid|sock|socket|logs?|wal|shm|journal|part)$/ { next }
        is_disposable($3 ($1 == "d" ? "/" : ""), "/") { next }
        length(name) == 26 && name ~ /^0[0-9A-Z]*$/ { next }
        { if ($1 == "f") gsub(/[0-9]+/, "#", name); key = parent "/" name }
        part == "before" { inode[key] = $2; place[key] = parent; path[key] = $3; next }
        !(key in inode) { has_new[parent] = is_new[parent, $2] = 1; next }
        $1 == "f" || inode[key] == $2 { delete place[key] }
        END {
            # The layout lacks the directories of the packages themselves, so a parent that is in neither list has been moved whole.
            for (key in place) {
                if ((place[key] in has_new) || !(place[key] in is_listed)) print path[key], ((place[key], inode[key]) in is_new)
            }
        }' part=before "$record/layout" part=now -
}

# A move is the package's own if it is in the data of a service that it runs, or if its scripts name the place. Where a service's data is
# unknown, so is every renaming.
find_own_move() {
    if [ ! -f "$record/data" ]; then
        awk -F '\t' 'NR == 1 { print "moved\t" $1 }' "$work/moves"
        return
    fi
    list_mentioned_paths <"$work/install-scripts" | awk -F '\t' -v shared="$shared_directories" '
        function is_own(path, is_renamed,   unit, depth) {
            if (is_renamed) for (unit in is_service) if (!(unit in is_known)) return 1
            for (depth = 1; path ~ /\//; depth++) {
                if ((path in is_place) || (depth <= 2 && (path in is_mentioned))) return 1
                sub(/\/[^\/]*$/, "", path)
            }
            return 0
        }
        part == "scripts" { if ($0 !~ shared) is_mentioned[$0] = 1; next }
        part == "siblings" { is_owner[$1] = 1; next }
        part == "users" { if ($3 == "runs") is_owner[$2] = is_service[$2] = 1; next }
        part == "data" {
            if (!($1 in is_owner) || $2 !~ /^(directory|own|named)$/) next
            if ($2 == "own") is_known[$1] = 1
            is_place[$3] = 1
            while (sub(/\/[^\/]*$/, "", $3)) is_above_place[$3] = 1
            next
        }
        ($1 in is_above_place) || is_own($1, $2 + 0) { print "moved\t" $1; exit }' \
        part=scripts - part=siblings "$work/siblings" part=users "$work/package-users" part=data "$work/data" part=moves "$work/moves"
}
