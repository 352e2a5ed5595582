# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and the package manager's part set and ask for variables
# Saves the installed versions of packages before their update, because mirrors drop old versions. revert-packages.sh uses them.
#
#   NANNY_SAVE_DAYS=N    a download or installation saves them, and they are removed after N days
#   NANNY_UPDATE=ID      the installation's task, which names its record
#
# A family that can revert sets package_suffix and is_stable_update, and has the functions describe_installed, list_owned_files,
# fetch_originals and install_saved_packages.

# There is a record for each update, and one named "next" for a download. The copies never leave this machine.
#   until      when it is removed, as a Unix time
#   packages   the saved packages
#   changes    name, old version, new version or -, source, 1 for an update within a stable release, file of the old version, its KiB
#   added      the packages that the update installs for the first time
#   users      package, unit, "runs" or "maps", user ID: the services that were using each package
#   layout     the directories and files in which services keep their data
#   release    the distribution's release. It is written last, so its time is when the installation began
saved_updates=/var/cache/nannyorleans/previous
package_suffix=

# Removes expired records. A full disk is worse than losing the way back, unless this run may be part of a repair.
expire_saved_packages() {
    [ -d "$saved_updates" ] || return 0
    today=$(date +%s)
    if [ "$mode" != apply ] && [ "$(measure_free_space "$saved_updates")" -lt 102400 ]; then today=999999999999; fi
    for record in $(set +f; echo "$saved_updates"/*); do
        { read -r expiry <"$record/until" && [ "$expiry" -gt "$today" ]; } 2>/dev/null || rm -rf "$record"
    done
    rmdir "$saved_updates" "${saved_updates%/*}" 2>/dev/null || :
}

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
    [ -n "$package_suffix" ] && [ -s "$work/plan" ] && [ -z "$is_offline" ] || return 0
    case $mode:${is_fetched:-}:${NANNY_UPDATE:-} in
        dry-run:1:*) record=$saved_updates/next ;;
        apply:*: | apply:*:*[!0-9A-Za-z]*) return 0 ;;
        apply:*) record=$saved_updates/$NANNY_UPDATE ;;
        *) return 0 ;;
    esac
    if (umask 077 && write_record) 3>&-; then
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
        rm -rf "$saved_updates/next"
    fi
    list_unsaved >"$work/to-save"
    if [ -s "$work/to-save" ]; then
        # The new versions are about as large as the old ones, and dpkg unpacks them beside those.
        needed=$(awk -F '\t' '{ size += $7 } END { printf "%.0f", 2 * size + 262144 }' "$work/to-save")
        if [ "$(measure_free_space "$record")" -ge "$needed" ]; then
            printf 'nanny-patch: saving the installed versions\n' >&2
            fetch_originals
            rm -f "$work/active-services" # the download may have taken minutes
        else
            warn "This update cannot be reverted, because saving the installed versions needs $((needed / 1024)) MiB of free space."
        fi
    fi
    [ "$mode" = apply ] || return 0
    awk -F '\t' '$2 == "" { print $1 }' "$work/plan" >"$record/added"
    list_owned_files >"$work/owned" 2>/dev/null
    list_users >"$record/users" 2>/dev/null
    list_data_layout | awk -F '\t' 'FILENAME == ARGV[1] { owned[$2] = 1; next } !($3 in owned)' "$work/owned" - >"$record/layout"
    note_package_state && describe_release >"$record/release" || return 1
    sync -f "$record" 2>/dev/null || :
}

# For what else a family needs for its revert.
note_package_state() { :; }

describe_changes() {
    describe_installed >"$work/described" || return 1
    awk -F '\t' -v OFS='\t' -v suffix="$package_suffix" "$is_stable_update"'
        function describe(name, new, is_stable,   file) {
            file = name "_" old[name] suffix; gsub(/[:\/]/, "_", file)
            print name, old[name], new, (source[name] == "" ? name : source[name]), is_stable, file, size[name] + 0
        }
        part == "described" { source[$1] = $2; size[$1] = $3; next }
        part == "before" { if ($4 == "installed") old[$1] = $3; next }
        !($1 in old) || seen[$1]++ { next }
        part == "plan" { describe($1, $3, is_stable_update(old[$1] "", $3, $5) ? 1 : 0); next }
        { describe($1, "-", 1) }' part=described "$work/described" part=before "$work/before" part=plan "$work/plan" \
        part=removals "$work/removals"
}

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
    printf ',"saved":{"days":%s,"missing":%s}' "$NANNY_SAVE_DAYS" "$(names_of "$work/unsaved")"
}

# This has to happen before the update, because a service that it breaks has no processes to look at. A service runs the packages of its
# unit file, its command line and its programs, and maps those of its libraries.
list_users() {
    {
        [ ! -d /run/systemd/system ] || describe_active_services
        echo
        (set +f; printf '%s\n' /proc/[0-9]*)
    } | LC_ALL=C awk -F '\t' -v OFS='\t' '
        function add(path, unit, role, user) {
            sub(/^\/usr/, "", path)
            if ((path in owner) && !seen[owner[path], unit, role, user]++) print owner[path], unit, role, user
        }
        function read_last(file, pattern,   line, found) {
            while ((getline line <file) > 0) if (line ~ pattern) found = line
            close(file)
            return found
        }
        FILENAME == ARGV[1] { sub(/^\/usr/, "", $2); owner[$2] = $1; next }
        /^Id=/ { id = substr($0, 4); next }
        /^(FragmentPath|ExecStart)=/ { words = words " " $0; next }
        $0 == "" { for (i = split(words, word, /[ =]/); i > 0; i--) if (word[i] ~ /^\/.*\/./) add(word[i] "", id, "runs", ""); words = "" }
        /^\/proc\// {
            group = read_last($0 "/cgroup", "[.]service")
            if (group ~ /user[.]slice/ || !match(group, /[^\/]*[.]service/)) next
            unit = substr(group, RSTART, RLENGTH); split(read_last($0 "/status", "^Uid:"), ids, "\t")
            file = $0 "/maps"; role = "runs"; last = ""
            while ((getline line <file) > 0) {
                if (!sub(/^[^\/]*\//, "/", line) || line == last) continue
                last = line; sub(/ \(deleted\)$/, "", line)
                add(line, unit, role, ids[2] ""); role = "maps"
            }
            close(file)
        }' "$work/owned" -
}

# Prints type, inode and path of the directories near the top of each place for data, and of the files in which a service may keep all
# of it. A migration that moves or converts these leaves a trace that ordinary writes don't.
list_data_layout() {
    for place in /var/lib /opt /var/mail /var/vmail /var/www /var/opt /srv /home /data; do
        [ -d "$place" ] || continue
        case $place in
            /var/lib | /opt)
                find_outside_system 10 "$place" 4 '(' -type d -o -type f ! -path '/*/*/*/*/*/*' ')' -printf '%y\t%i\t%p\n' ;;
            *) find_outside_system 10 "$place" 3 -type d -printf '%y\t%i\t%p\n' ;;
        esac
    done 2>/dev/null | head -n 100000
}
