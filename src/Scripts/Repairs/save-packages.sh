# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and the package manager's part set and ask for variables
# Saves the installed versions of packages before their update, because mirrors drop old versions. revert-packages.sh uses them.
#
#   NANNY_SAVE_DAYS=N    a download or installation saves them, and they are removed after N days
#   NANNY_BOOT_DAYS=N    those of an installation stay until the next healthy boot, but for N days at most
#   NANNY_HEALTHY_BOOT=T the Unix time of the last healthy boot
#   NANNY_UPDATE=ID      the installation's task, which names its record
#   NANNY_STEP=1         the installation is one step of that task, and adds to its record
#
# A family that can revert sets package_suffix and is_stable_update, and has the functions describe_installed, list_owned_files,
# print_install_scripts, fetch_originals and install_saved_packages.

# There is a record for each update, and one named "next" for a download. The copies never leave this machine.
#   until      when it is removed, as a Unix time
#   boot       when it is removed if the machine has not booted healthy since. Without this file, a boot makes no difference
#   packages   the saved packages
#   changes    name, old version, new version or -, source, 1 if it needs no data check, file of the old version, its KiB
#   added      the packages that the update installs for the first time
#   users      package, unit, "runs" or "maps": the services that were using each package
#   owned      package and path of each of their files
#   data       where the packages and their services keep data; see locate-data.sh
#   layout     the directories and files in which services keep their data
#   release    the distribution's release. It is written last, so its time is when the installation began
saved_updates=/var/cache/nannyorleans/previous
package_suffix=

# Removes expired records. A full disk is worse than losing the way back, unless this run may be part of a repair.
expire_saved_packages() {
    [ -d "$saved_updates" ] || return 0
    today=$(date +%s)
    [ "$mode" = apply ] || remove_overdue_records 102400
    if [ "$mode" != apply ] && [ "$(measure_free_space "$saved_updates")" -lt 102400 ]; then today=999999999999; fi
    for record in $(set +f; echo "$saved_updates"/*); do
        is_in_future "$record/until" || is_waiting_for_boot || rm -rf "$record"
    done
    rmdir "$saved_updates" "${saved_updates%/*}" 2>/dev/null || :
}

is_in_future() { { read -r expiry <"$1" && [ "$expiry" -gt "$today" ]; } 2>/dev/null; }

is_waiting_for_boot() {
    is_in_future "$record/boot" && [ -f "$record/release" ] && [ "$(stat -c %Y "$record/release")" -ge "${NANNY_HEALTHY_BOOT:-0}" ]
}

# remove_overdue_records KIB: removes the records that only wait for a boot, oldest first, until that much is free.
remove_overdue_records() (
    [ -d "$saved_updates" ] || exit 0
    today=$(date +%s)
    for overdue in $(set +f; echo "$saved_updates"/*); do
        [ "$(measure_free_space "$saved_updates")" -lt "$1" ] || break
        is_in_future "$overdue/until" || rm -rf "$overdue"
    done
)

# The installations within a repair save nothing, and still need their record.
make_room() { [ -z "${NANNY_SAVE_DAYS:-}" ] || remove_overdue_records "$1"; }

measure_free_space() { df -Pk "$1" | awk 'NR == 2 { free = $4 } END { printf "%.0f", free }'; }

# A point release is the same release, and a rolling distribution has a date as its version.
describe_release() {
    awk -F '[=".]+' '$1 ~ /^(ID|VERSION_CODENAME)$/ || ($1 == "VERSION_ID" && length($2) < 5) { print $2 }' /etc/os-release
}

# keep_record_for DAYS [SINCE]
keep_record_for() { echo $((${2:-$(date +%s)} + $1 * 86400)) >"$record/until.new" && mv -f "$record/until.new" "$record/until"; }

# Stands after settle_download. An update goes on without its copies, because its snapshot or backup may still protect it.
save_previous_versions() {
    case ${NANNY_SAVE_DAYS:-} in '' | *[!0-9]*) return 0 ;; esac
    [ -n "$package_suffix" ] && [ -s "$work/plan" ] || return 0
    [ -z "$is_offline" ] || [ -n "${NANNY_STEP:-}" ] || return 0
    case $mode:${is_fetched:-}:${NANNY_UPDATE:-} in
        dry-run:1:*) record=$saved_updates/next ;;
        apply:*: | apply:*:*[!0-9A-Za-z]*) return 0 ;;
        apply:*) record=$saved_updates/$NANNY_UPDATE ;;
        *) return 0 ;;
    esac
    case ${NANNY_BOOT_DAYS:-} in '' | *[!0-9]*) boot_days= ;; *) boot_days=$NANNY_BOOT_DAYS ;; esac
    whole_record=$record
    if [ "$mode" = apply ] && [ -n "${NANNY_STEP:-}" ] && [ -f "$record/release" ]; then
        record=$saved_updates/step
        rm -rf "$record"
    fi
    if (umask 077 && write_record && join_records) 3>&-; then
        record=$whole_record
        [ "$mode" != apply ] || saved_member=$(print_saved_member)
    else
        rm -rf "$record"
        warn 'The installed versions could not be saved, so this update cannot be reverted.'
    fi
    go_on
}

write_record() {
    (umask 022 && mkdir -p "$saved_updates") && mkdir -p "$record/packages" || return 1
    keep_record_for "$NANNY_SAVE_DAYS" "$keep_until" && describe_changes >"$record/changes" || return 1
    if [ "$mode" = apply ]; then
        take_from_download
        [ -n "${NANNY_STEP:-}" ] || rm -rf "$saved_updates/next"
    fi
    save_what_fits
    [ "$mode" = apply ] || return 0
    [ -z "$boot_days" ] || echo $(($(date +%s) + boot_days * 86400)) >"$record/boot" || return 1
    awk -F '\t' '$2 == "" { print $1 }' "$work/plan" >"$record/added"
    list_owned_files >"$record/owned" 2>/dev/null
    list_users >"$record/users" 2>/dev/null
    doubt_new_service_versions >"$work/doubted" && mv "$work/doubted" "$record/changes" || return 1
    locate_data >"$record/data" 2>/dev/null || rm -f "$record/data"
    list_data_layout | awk -F '\t' 'FILENAME == ARGV[1] { owned[$2] = 1; next } !($3 in owned)' "$record/owned" - >"$record/layout"
    note_package_state && describe_release >"$record/release" || return 1
    sync -f "$record" 2>/dev/null || :
}

# Adds a step's record to that of the earlier steps. Their times stay, so that a revert counts every write since the first of them.
join_records() {
    [ "$record" != "$whole_record" ] || return 0
    if [ -f "$record/data" ] && [ -f "$whole_record/data" ]; then
        awk -F '\t' '!seen[$1, ($2 ~ /^(invocation|wal)$/ ? $2 : $0)]++' "$whole_record/data" "$record/data" >"$record/joined" \
            && mv "$record/joined" "$whole_record/data" || return 1
    else
        rm -f "$whole_record/data"
    fi
    awk -F '\t' 'FILENAME == ARGV[1] { owned[$2] = 1; next } !($3 in owned)' "$record/owned" "$whole_record/layout" >"$record/joined" \
        && mv "$record/joined" "$whole_record/layout" || return 1
    files_below "$record/packages" | in_directory "$record/packages" mv -t "$whole_record/packages" -- || return 1
    [ ! -d "$record/dist" ] || cp -pR "$record/dist" "$whole_record/" || return 1
    for list in added owned users changes; do cat "$record/$list" >>"$whole_record/$list" || return 1; done
    rm -rf "$record"
    sync -f "$whole_record" 2>/dev/null || :
}

# Saves the smallest sources first, and leaves the space that the update and its revert need. Sizes are in KiB.
save_what_fits() {
    list_unsaved | awk -F '\t' '
        { row[NR] = $0; source[NR] = $4; size[$4] += $7 }
        END { for (i = 1; i <= NR; i++) printf "%s\t%.0f\n", row[i], size[source[i]] }' | sort -t '	' -k 8,8n -k 4,4 >"$work/save-queue"
    [ -s "$work/save-queue" ] || return 0
    printf 'nanny-patch: saving the installed versions\n' >&2
    find_reserve
    make_room "$(awk -F '\t' -v size="$reserve" '{ size += $7 } END { printf "%.0f", size }' "$work/save-queue")"
    : >"$work/too-large"
    while [ -s "$work/save-queue" ]; do
        spare=$(($(measure_free_space "$record") - reserve))
        awk -F '\t' -v spare="$spare" '(size += $7) > spare + 0 { exit } { print }' "$work/save-queue" >"$work/to-save"
        if [ -s "$work/to-save" ]; then fetch_originals; else save_if_compressible; fi
        beyond "$work/to-save" "$work/save-queue" >"$work/save-rest"
        mv "$work/save-rest" "$work/save-queue" || break
        [ -s "$work/to-save" ] || break # the disk is full
    done
    rm -f "$work/active-services" # the download may have taken minutes
    [ -s "$work/too-large" ] || return 0
    needed=$(awk -F '\t' -v size="$reserve" '{ size += $7 } END { printf "%.0f", size / 1024 + 1 }' "$work/too-large")
    names=$(awk 'NR <= 5 { printf "%s%s", (NR > 1 ? ", " : ""), $1 } END { if (NR > 5) printf " and %d more", NR - 5 }' "$work/too-large")
    warn "The update of $names cannot be reverted, because saving the installed versions needs up to $needed MiB of free space."
}

# An archive is usually a fraction of the installed size, so the next package is tried with a limit on the size of its file.
save_if_compressible() {
    head -n 1 "$work/save-queue" >"$work/to-save"
    if [ "$spare" -gt $(($(cut -f 7 "$work/to-save") / 10)) ]; then
        (trap '' XFSZ && ulimit -f $((spare * 2)) && fetch_originals)
    fi
    list_to_save >>"$work/too-large"
}

list_to_save() { list_unsaved | among "$work/to-save" -; }

# A package is unpacked beside its other version, one at a time. With less than 100 MiB left afterwards, the copies would expire early.
find_reserve() {
    total=$(awk -F '\t' '{ size += $7 } END { printf "%.0f", size }' "$record/changes")
    reserve=$(awk -F '\t' '$7 > size + 0 { size = $7 } END { printf "%.0f", (size > 81920 ? size : 81920) + 32768 }' "$record/changes")
    [ "$(measure_free_space "$record")" -ge $((3 * total + 2097152)) ] || reserve=$((reserve + $(measure_installation)))
}

# Prints the space for the update's remaining download and its growth. A family that knows better replaces this estimate.
measure_installation() { echo $((total / 2)); }

# For what else a family needs for its revert.
note_package_state() { :; }

describe_changes() {
    describe_installed >"$work/described" && list_taken_over >"$work/taken-over" || return 1
    awk -F '\t' -v OFS='\t' -v suffix="$package_suffix" "$is_stable_update"'
        function describe(name, new, is_stable,   file) {
            file = name "_" old[name] suffix; gsub(/[:\/]/, "_", file)
            print name, old[name], new, (source[name] == "" ? name : source[name]), is_stable, file, size[name] + 0
        }
        part == "described" { source[$1] = $2; size[$1] = $3; next }
        part == "taken-over" { is_taken_over[$1] = 1; next }
        part == "before" { if ($4 == "installed") old[$1] = $3; next }
        part == "plan" && !($1 in old) && !is_stable_update("", $3, $5) { has_unstable_successor = 1 }
        !($1 in old) || seen[$1]++ { next }
        part == "plan" { describe($1, $3, is_stable_update(old[$1] "", $3, $5) && !($1 in is_taken_over) ? 1 : 0); next }
        { describe($1, "-", !has_unstable_successor) }' part=described "$work/described" part=taken-over "$work/taken-over" \
        part=before "$work/before" part=plan "$work/plan" part=removals "$work/removals"
}

# Their updates within a stable release keep all data formats: interpreters, whose programs belong to other packages, PostgreSQL, whose
# series is in its name, and the system itself.
format_keeping_sources='^((python|ruby|php|lua|tcl|dotnet|openjdk-|postgresql-)[0-9.]*|pypy3|perl|nodejs|erlang|mono|luajit|bash|dash'
format_keeping_sources=$format_keeping_sources'|busybox|coreutils|postgresql-common|systemd|pve-.*|qemu-server)$'

# Prints "changes" again. Even a stable release brings new upstream versions, and that of a service may migrate its data. A source is a
# service if a unit runs one of its packages, or if it has a directory for data and either a unit or, as a web application does, PHP files.
doubt_new_service_versions() {
    awk -F '\t' -v OFS='\t' -v keepers="$format_keeping_sources" '
        function upstream(version) { sub(/-[0-9][^-]*$|[+~]deb[0-9]+u[0-9]+$|ubuntu[0-9.]+$/, "", version); return version }
        function series(version) { return match(version, /^([0-9]+:)?[0-9]+[.][0-9]+/) ? substr(version, 1, RLENGTH) : version }
        part == "sources" { source[$1] = $4; next }
        part == "users" { if ($3 == "runs") is_service[source[$1]] = 1; next }
        part == "owned" {
            if ($2 ~ /^\/(srv|var\/(lib|www))\/./) has_data[source[$1]] = 1
            if ($2 ~ /[.](service|php)$/) has_code[source[$1]] = 1
            next
        }
        ($4 in has_data) && ($4 in has_code) { is_service[$4] = 1 }
        { keeps_formats = $4 ~ keepers || ($4 ~ /^mariadb(-[0-9.]+)?$/ && series($2) "" == series($3)) }
        ($4 in is_service) && !keeps_formats && upstream($2) "" != upstream($3) { $5 = 0 }
        { print }' part=sources "$record/changes" part=users "$record/users" part=owned "$record/owned" part=changes "$record/changes"
}

# Prints the packages whose new version comes from other packagers than the installed one.
list_taken_over() { :; }

# For a family whose repositories don't say whether they are stable: a fix that keeps the upstream version migrates no data.
is_stable_update='function is_stable_update(old, new, origin) { sub(/-[^-]*$/, "", old); sub(/-[^-]*$/, "", new); return old == new }'

take_from_download() {
    [ -d "$saved_updates/next/packages" ] || return 0
    cut -f 6 "$record/changes" | while read -r file; do
        [ ! -f "$saved_updates/next/packages/$file" ] || printf '%s\n' "$file"
    done | in_directory "$saved_updates/next/packages" mv -t "$record/packages" --
}

# Prints the lines of "changes" that have no saved package.
list_unsaved() {
    files_below "$record/packages" | awk -F '\t' 'part == "files" { saved[substr($0, 3)] = 1; next } !($6 in saved)' \
        part=files - part=changes "$record/changes"
}

# keep_package FROM FILE: a file only gets its name in the record when it is whole.
keep_package() {
    ln -- "$1" "$record/packages/$2" 2>/dev/null || { cp -- "$1" "$record/copy" && mv "$record/copy" "$record/packages/$2"; }
}

print_saved_member() {
    list_unsaved | cut -f 1 | head -n 200 >"$work/unsaved"
    printf ',"saved":{"days":%s%s,"missing":%s}' "$NANNY_SAVE_DAYS" "${boot_days:+,\"boot_days\":$boot_days}" "$(names_of "$work/unsaved")"
}

# This has to happen before the update, because a service that it breaks has no processes to look at. A service runs the packages of its
# unit file, its command line and its programs, and maps those of its libraries.
list_users() {
    {
        [ ! -d /run/systemd/system ] || describe_active_services
        echo
        (set +f; printf '%s\n' /proc/[0-9]*)
    } | LC_ALL=C awk -F '\t' -v OFS='\t' '
        function add(path, unit, role) {
            sub(/^\/usr/, "", path)
            if ((path in owner) && !seen[owner[path], unit, role]++) print owner[path], unit, role
        }
        function read_last(file, pattern,   line, found) {
            while ((getline line <file) > 0) if (line ~ pattern) found = line
            close(file)
            return found
        }
        FILENAME == ARGV[1] { sub(/^\/usr/, "", $2); owner[$2] = $1; next }
        /^Id=/ { id = substr($0, 4); next }
        /^(FragmentPath|ExecStart)=/ { words = words " " $0; next }
        $0 == "" { for (i = split(words, word, /[ =]/); i > 0; i--) if (word[i] ~ /^\/.*\/./) add(word[i] "", id, "runs"); words = "" }
        /^\/proc\// {
            group = read_last($0 "/cgroup", "[.]service")
            if (group ~ /user[.]slice/ || !match(group, /[^\/]*[.]service/)) next
            unit = substr(group, RSTART, RLENGTH)
            file = $0 "/maps"; role = "runs"; last = ""
            while ((getline line <file) > 0) {
                if (!sub(/^[^\/]*\//, "/", line) || line == last) continue
                last = line; sub(/ \(deleted\)$/, "", line)
                add(line, unit, role); role = "maps"
            }
            close(file)
        }' "$record/owned" -
}
