# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and the package manager's part set and ask for variables
# Packages that are downloaded in one run and installed in a later one.
#
#   NANNY_FETCH=1        a dry run also downloads its plan, with the family's download_plan, and then says "fetched"
#   NANNY_KEEP_UNTIL=N   with it: the download is for a window. It needs room for the installation too, and is kept until that Unix time
#   NANNY_OFFLINE=1      nothing is refreshed or downloaded, and only the plan of that dry run is installed: for a rehearsal
#   NANNY_STEP=1         the run belongs to one step of an update. It keeps the download, and an offline one may install a part of the plan

# The plan of the last download, and what else an offline installation needs. Any other run removes it.
downloads=/var/cache/nannyorleans/packages

# The packages wait outside the package manager's cache: hooks, daily jobs and other installations empty that one, and what is in it may be
# a person's. Just before an installation lend_kept links them into it.
#   files   the packages, with the paths that they have in that cache
#   sums    the SHA-256 of each, taken when the package manager had checked it. apt trusts a file in its cache that has the right size
#   index   name, version, how its files' names start, what was installed of it, whether the version was asked for, until when it is kept
#   begun   is there while a download runs: see undo_download
# Only a whole download writes sums and index. A rollback brings back all four together with the packages' database.
kept_downloads=/var/cache/nannyorleans/kept
kept_files=$kept_downloads/files

# A family that can keep packages defines file_start(name, version) for awk here: how the names of that package's files start.
file_start=

begin_downloads() {
    is_fetching='' is_offline='' has_kept=''
    read_keep_until
    if [ "$mode:${NANNY_FETCH:-}" = dry-run:1 ]; then
        [ -n "$keep_until" ] && [ -z "$file_start" ] || is_fetching=1
    elif [ "${NANNY_OFFLINE:-}" = 1 ]; then
        is_offline=1
        [ -f "$downloads/plan" ] || fail "$family-failed" 'The updates were not downloaded before, so they cannot be installed offline.'
    fi
    recall_kept
    [ -z "$is_offline${NANNY_STEP:-}" ] || return 0
    forget_download
    [ -z "$is_fetching" ] || mkdir -p "$downloads" 2>"$errors" || fail_to_write "$downloads"
}

forget_download() {
    [ -d "$downloads" ] || return 0
    rm -rf "$downloads"
    rmdir "${downloads%/*}" 2>/dev/null || :
}

# require_space would end every run before it comes to remove what has expired.
free_full_disk() {
    [ -d "$kept_downloads" ] || return 0
    df -Pk "$kept_downloads" | awk 'NR == 2 && $4 ~ /^[0-9]+$/ && $4 < 51200 { is_full = 1 } END { exit !is_full }' || return 0
    rm -rf "$kept_downloads"
    printf 'nanny-patch: the disk is nearly full, so the downloaded updates were removed\n' >&2
}

# Sets has_kept, and removes what has expired: also a run that fails later does that much. It starts no process when nothing is kept.
recall_kept() {
    [ -d "$kept_downloads" ] || return 0
    lock_deadline
    while another_download_runs; do
        [ -n "$is_fetching" ] || return 0
        echo "Process $owner is downloading updates." >"$work/log"
        wait_for_lock
    done
    [ ! -d "$kept_downloads/begun" ] || undo_download
    drop_kept /dev/null none
}

# A process is named by its id and the time of its start: an id alone is used again.
another_download_runs() {
    { read -r owner owner_start <"$kept_downloads/begun/owner"; } 2>/dev/null || return 1
    [ "$(start_of_process "$owner")" = "$owner_start" ]
}

start_of_process() { awk '{ sub(/.*[)] /, "") } $1 != "Z" { print $20 }' "/proc/$1/stat" 2>/dev/null; }

# Stands after hold_to_plan.
settle_download() {
    [ -n "$has_kept" ] || recall_kept # another download may have ended by now
    [ -z "$has_kept" ] || drop_what_is_not_pending
    [ -n "$is_fetching$is_offline" ] || return 0
    cut -f 1,3 "$work/plan" | LC_ALL=C sort -u >"$work/to-download" 2>"$errors" || fail_to_write 'the plan'
    if [ -n "$is_offline" ]; then
        is_downloaded_plan || finish 100 plan-changed 'What would be installed is not what was downloaded; nothing was done.'
        return 0
    fi
    is_fetched=1 # emptied by a download_plan that leaves the download to the installation
    if [ -s "$work/plan" ]; then
        if [ -n "$file_start" ]; then download_and_keep; else download_plan; fi
    fi
    if [ -n "$is_fetched" ] && [ -z "$keep_until" ]; then
        cp "$work/to-download" "$downloads/plan" 2>"$errors" || fail_to_store_download
        return 0
    fi
    forget_download
    [ -z "$is_fetched" ] || count_kept_bytes
}

is_downloaded_plan() {
    if [ -n "${NANNY_STEP:-}" ]; then
        [ -z "$(LC_ALL=C comm -23 "$work/to-download" "$downloads/plan" 2>&1)" ]
    else
        [ "$(cat "$work/to-download")" = "$(cat "$downloads/plan")" ]
    fi
}

# A run that is limited to some packages says nothing about the others. One that asks for versions says nothing about other versions.
drop_what_is_not_pending() {
    if [ -n "$security_only${NANNY_VERSIONS:-}" ]; then
        drop_kept "$work/before" none
    elif [ -n "$only$exclusions" ]; then
        drop_kept "$work/before" some
    else
        drop_kept "$work/before" all
    fi
}

# For finish, after an installation that has ended with that status.
drop_what_is_installed() {
    if [ "$1" -eq 0 ]; then drop_kept "$work/after" installed; else drop_kept "$work/after" none; fi
}

# drop_kept INSTALLED PLAN: removes what has expired, and the packages that have changed since their download by the list INSTALLED. PLAN
# says what the plan has: "all" pending updates, "some" of them, those that are "installed" now, or "none" that counts. Sets has_kept.
# A failure here fails no run, and leaves the files for the next one.
drop_kept() {
    has_kept=
    if [ -s "$kept_downloads/index" ] && [ -f "$kept_downloads/sums" ]; then
        has_kept=1
        awk -F '\t' -v now="$(date +%s)" -v plan="$2" '
            part == "installed" { versions[$1] = versions[$1] " " $3; knows_versions = 1; next }
            part == "plan" { planned[$1] = is_planned[$1, $3] = 1; next }
            $6 + 0 <= now + 0 || (knows_versions && versions[$1] "" != $4 "") { next }
            ($1, $2) in is_planned { if (plan != "installed") print; next }
            !$5 && (plan == "all" || (plan == "some" && ($1 in planned))) { next }
            { print }' part=installed "$1" part=plan "$work/plan" part=index "$kept_downloads/index" >"$work/index" || return 0
        if [ -s "$work/index" ]; then
            sums_of "$work/index" >"$work/sums" && put_kept sums && put_kept index && remove_unlisted
            return 0
        fi
    fi
    has_kept=
    rm -rf "$kept_downloads"
    rmdir "${kept_downloads%/*}" 2>/dev/null || :
}

# For awk. start_in(starts, path) is the longest of the starts that the file's name has; empty when it has none.
start_functions='
    function start_in(starts, path,   i) {
        sub(/.*\//, "", path)
        for (i = length(path); i > 0; i--) if (substr(path, 1, i) in starts) return substr(path, 1, i)
        return ""
    }
'

# sums_of LINES: prints the sums, without those of the packages that the index has and the file LINES has not. A file that a repository has
# named in its own way may be any package's, and stays as long as any does.
sums_of() {
    awk -F '\t' "$start_functions"'
        part == "lines" { is_wanted[$3] = starts[$3] = 1; next }
        part == "index" { starts[$3] = 1; next }
        { start = start_in(starts, $0) }
        start == "" || (start in is_wanted)' part=lines "$1" part=index "$kept_downloads/index" part=sums "$kept_downloads/sums"
}

# put_kept NAME: replaces that list with the one in the work directory, whole or not at all.
put_kept() { cp "$work/$1" "$kept_downloads/$1.new" && mv -f "$kept_downloads/$1.new" "$kept_downloads/$1"; }

# It writes nothing, so it also works on a full disk.
remove_unlisted() {
    files_below "$kept_files" \
        | awk 'part == "sums" { listed[substr($0, 67)] = 1; next } !($0 in listed)' part=sums "$kept_downloads/sums" part=files - \
        | in_directory "$kept_files" rm -f --
}

# files_below DIRECTORY: prints their paths, which begin with "./". Minimal systems have no "find".
files_below() (
    cd "$1" 2>/dev/null || exit 0
    set +f
    print_files .
)

print_files() {
    for entry in "$1"/* "$1"/.[!.]*; do
        if [ -L "$entry" ] || [ -f "$entry" ]; then
            printf '%s\n' "$entry"
        elif [ -d "$entry" ]; then
            print_files "$entry"
        fi
    done
}

# in_directory DIRECTORY COMMAND...: runs it there with the lines of standard input as more arguments, if there are any. Minimal systems
# have no "xargs" either.
in_directory() (
    directory=$1
    shift
    words=$#
    while IFS= read -r entry; do set -- "$@" "$entry"; done
    [ $# -eq "$words" ] || { cd "$directory" && "$@"; }
)

# The family's download_plan puts the plan's packages into kept_files. Without a time they are for a rehearsal, or for an installation that
# follows its snapshot, and are kept for a day.
download_and_keep() {
    describe_plan "${keep_until:-$(($(date +%s) + 86400))}" 2>"$errors" || fail_to_write 'the plan'
    verified_files=
    if [ -n "$has_kept" ]; then
        remove_damaged
        verified_files=$(stat_kept_files) || verified_files=
    fi
    is_downloading=1
    {
        mkdir -p "$kept_files" "$kept_downloads/begun" && touch "$kept_downloads/sums" "$kept_downloads/index" \
            && echo "$$ $(start_of_process $$)" >"$kept_downloads/begun/owner"
    } 2>"$errors" || fail_to_store_download
    download_plan
    if [ -z "$is_fetched" ]; then
        undo_download
        return 0
    fi
    {
        renew_sums >"$work/sums" && add_to_index >"$work/index" && put_kept index && put_kept sums && rm -r "$kept_downloads/begun"
    } 2>"$errors" || fail_to_store_download
    is_downloading='' has_kept=1
}

# describe_plan UNTIL: writes plan-index, the lines of the index for the plan.
describe_plan() {
    is_asked_for=0
    [ -z "$security_only${NANNY_VERSIONS:-}" ] || is_asked_for=1
    awk -F '\t' -v OFS='\t' -v is_asked_for="$is_asked_for" -v until="$1" "$file_start"'
        part == "installed" { versions[$1] = versions[$1] " " $3; next }
        { print $1, $3, file_start($1, $3), versions[$1], is_asked_for, until }' \
        part=installed "$work/before" part=plan "$work/plan" >"$work/plan-index"
}

# A package that two downloads want stays for as long as either does.
add_to_index() {
    awk -F '\t' -v OFS='\t' '
        { key = $1 "\t" $2 }
        key in line { if (until[key] + 0 > $6 + 0) $6 = until[key]; if (is_asked_for[key]) $5 = 1 }
        { line[key] = $0; is_asked_for[key] = $5; until[key] = $6 }
        END { for (key in line) print line[key] }' "$kept_downloads/index" "$work/plan-index"
}

take_sums() { files_below "$kept_files" | in_directory "$kept_files" sha256sum --; }

stat_kept_files() { files_below "$kept_files" | in_directory "$kept_files" stat -c '%i %s %z %n' --; }

# Prints the sums after a download. If that has changed no file, remove_damaged has just computed them all.
renew_sums() {
    if [ -n "$verified_files" ] && [ "$(stat_kept_files)" = "$verified_files" ]; then
        cat "$kept_downloads/sums"
    else
        take_sums
    fi
}

# What cannot be shown to be whole goes, and the package manager downloads it again.
remove_damaged() {
    take_sums >"$work/present"
    if ! { among "$kept_downloads/sums" "$work/present" >"$work/sums" && put_kept sums && remove_unlisted; }; then
        rm -rf "$kept_downloads"
        has_kept=
    fi
}

# Removes what a download has added that has failed, was stopped or was killed. What earlier ones have kept stays.
undo_download() {
    if [ -n "${is_downloading:-}" ] && [ -z "$keep_until" ] && [ "${cause:-}" != no-space ]; then leave_for_next_try; fi
    is_downloading=
    if { IFS= read -r used_cache <"$kept_downloads/begun/cache"; } 2>/dev/null && ! another_uses_cache; then
        new_in_cache "$used_cache" | in_directory "$used_cache" rm -f --
    fi
    [ ! -f "$kept_downloads/sums" ] || remove_unlisted
    rm -rf "$kept_downloads/begun"
    [ -s "$kept_downloads/index" ] || drop_kept /dev/null none
}

# A failed installation leaves what it has downloaded in the package manager's cache. So does the download before its snapshot: on a bad
# line each try would otherwise begin again. apt keeps unfinished files in a directory of their own.
leave_for_next_try() {
    rm -f "$kept_downloads/begun/cache"
    [ "$family" = apt ] || return 0
    find_archives
    (set +f; cp -lnP "$kept_files"/*.deb "$archives/") 2>/dev/null || :
}

# It may have downloaded the same packages, and be installing them.
another_uses_cache() (
    set +f
    grep -qsE '^(dnf.*|yum.*|zypper|packagekitd)$' /proc/[0-9]*/comm
)

# Sets kept_bytes: the size of the plan's files.
count_kept_bytes() {
    kept_bytes=0
    [ -s "$work/plan" ] || return 0
    kept_bytes=$(sums_of "$work/plan-index" | cut -c 67- | in_directory "$kept_files" stat -c %s -- \
        | awk '{ bytes += $1 } END { printf "%.0f", bytes }')
}

# lend_kept CACHE: for an installation. Where this fails, the package manager downloads as it does without it.
lend_kept() {
    [ -n "$has_kept" ] && [ -n "$1" ] || return 0
    remove_damaged
    [ -n "$has_kept" ] && describe_plan 0 || return 0
    link_kept "$1"
}

link_kept() {
    sums_of "$work/plan-index" | cut -c 67- | while IFS= read -r file; do
        [ -e "$1/$file" ] || printf '%s\n' "$file"
    done >"$work/lent"
    link_files "$kept_files" "$1" "$work/lent" || :
}

# link_files FROM TO LIST: hard links take no room. Between two file systems it copies, all or nothing.
link_files() {
    [ -s "$3" ] || return 0
    mkdir -p "$2" || return 1
    ! in_directory "$1" cp -l --parents -t "$2" -- <"$3" 2>/dev/null || return 0
    in_directory "$2" rm -f -- <"$3"
    ! in_directory "$1" cp --parents -t "$2" -- <"$3" || return 0
    in_directory "$2" rm -f -- <"$3"
    return 1
}

# begin_in_cache CACHE and take_from_cache CACHE stand around the download of a package manager that only downloads into its own cache.
begin_in_cache() {
    {
        files_below "$1" >"$kept_downloads/begun/before" && cp "$work/plan-index" "$kept_downloads/begun/index" \
            && printf '%s\n' "$1" >"$kept_downloads/begun/cache"
    } 2>"$errors" || fail_to_store_download
    link_kept "$1"
}

take_from_cache() {
    {
        new_in_cache "$1" >"$work/taken" && in_directory "$kept_files" rm -f -- <"$work/taken" \
            && link_files "$1" "$kept_files" "$work/taken" && in_directory "$1" rm -f -- <"$work/taken"
    } 2>"$errors" || fail_to_store_download
}

# new_in_cache CACHE: prints the files of the download's packages that were not there before it.
new_in_cache() {
    files_below "$1" | awk -F '\t' "$start_functions"'
        part == "before" { was_there[$0] = 1; next }
        part == "index" { starts[$3] = 1; next }
        !($0 in was_there) && start_in(starts, $0) != ""' \
        part=before "$kept_downloads/begun/before" part=index "$kept_downloads/begun/index" part=files -
}

# need_room_for_download DIRECTORY BYTES [GROWTH]: the machine goes on working, so 100 MiB stay free. A download for a window also leaves
# room for its installation, which adds GROWTH bytes. Where the package manager does not say, that is taken to be twice the download.
need_room_for_download() {
    case $2 in '' | *[!0-9]*) fail "$family-failed" 'The size of the download is not known.' ;; esac
    case ${3:-} in -[0-9]*) growth=0 ;; '' | *[!0-9]*) growth=$(($2 * 2)) ;; *) growth=$3 ;; esac
    [ -n "$keep_until" ] || growth=0
    [ "$2" -gt 0 ] || [ -n "$keep_until" ] || return 0
    make_room $((($2 + growth) / 1024 + 104448))
    system_device=$(df -Pk /usr | awk 'NR == 2 { print $1 }')
    [ ! -d "$1" ] || need_room_in "$1" "$2"
    [ "$1" = "$kept_files" ] || need_room_in "$downloads" "$2"
    [ "$growth" -eq 0 ] || need_room_in /usr 0
}

# make_room KIB: save-packages.sh replaces this, so that old copies never block an update.
make_room() { :; }

# need_room_in DIRECTORY BYTES
need_room_in() {
    # shellcheck disable=SC2046 # words
    set -- "$1" $((($2 + 1048575) / 1048576)) $(df -Pk "$1" | awk 'NR == 2 { print $4, $1 }')
    case ${3:-} in '' | *[!0-9]*) fail "$family-failed" "df cannot say how much space is free in $1." ;; esac
    to_install=0
    [ "${4:-}" != "$system_device" ] || to_install=$(((growth + 1048575) / 1048576))
    [ $(($3 / 1024)) -lt $(($2 + to_install + 100)) ] || return 0
    shares="$2 for the download"
    [ "$to_install" -eq 0 ] || shares="$shares, $to_install for the installation"
    cause=no-space
    cure
    fail no-space "The updates were not downloaded. $1 has $(($3 / 1024)) MiB free, and $(($2 + to_install + 100)) are needed:\
 $shares and 100 as a reserve. $cure"
}

fail_to_store_download() {
    explain_write "$downloads"
    forget_download
    fail "$cause" "$because"
}

fail_of_download() {
    forget_download
    fail_because "$1"
}
