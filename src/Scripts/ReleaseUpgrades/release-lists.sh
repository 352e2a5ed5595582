# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and release-update.sh set and ask for variables
# The package lists of both releases, and what they say about the sources. Part of release-update.sh.

lists_mebibytes=300

# Sets scratch, and archives. apt downloads as a user of its own, who may not enter the work directory.
make_scratch() {
    { scratch=$(mktemp -d) && chmod 755 "$scratch"; } 2>"$errors" || fail_to_write 'a temporary directory'
    archives=$release_cache/archives
    [ -n "$is_fetching" ] || [ -d "$archives/partial" ] || archives=$scratch/archives
    mkdir -p "$archives/partial" 2>"$errors" || fail_to_write "$archives"
}

# The lists of both releases and apt's caches must not fill the disk of a running container.
need_room_for_lists() {
    for directory in "${work%/*}" /var/cache; do
        free=$(df -Pk "$directory/" | awk 'NR == 2 { print $4 }')
        case $free in '' | *[!0-9]*) fail apt-failed 'df cannot say how much space is free.' ;; esac
        [ "$free" -lt $((lists_mebibytes * 1024)) ] || continue
        is_planned=1 free_bytes=$((free * 1024))
        blocks no-room "The plan needs $lists_mebibytes MiB in $directory for package lists, and $((free / 1024)) MiB are free." \
            "Make the container's disk larger, or free some space. The upgrade needs more than the plan.$(what_takes_room)"
        end_if_blocked
    done
}

# Sets place, where sources and lists are kept: beside the download, or for a mere plan in a temporary directory.
make_lists() {
    need_room_for_lists
    if [ -n "$is_fetching" ]; then
        rm -f "$release_cache/ready"
        rm -rf "$release_cache/sources" "$release_cache/lists"
    fi
    make_scratch
    place=$scratch
    [ -z "$is_fetching" ] || place=$release_cache
    list_source_files >"$place/files" 2>"$errors" || fail_to_write 'the list of sources'

    progress 0 "Reading the package lists of Debian $from"
    make_view now
    use_view now "$scratch/old-lists" ''
    refresh_old_view
    cp "$work/sources" "$work/known-sources" 2>"$errors" || fail_to_write 'the list of sources'
    if [ -z "$is_resumed" ]; then
        make_view old "$old_name"
        use_view old "$scratch/old-lists" "$old_name"
        diff -r "$place/sources/now" "$place/sources/old" >/dev/null || refresh_old_view
        find_pending_updates
    fi
    rm -rf "$scratch/old-lists" "$scratch/now.bin" "$scratch/old.bin"

    progress $((plan_end * 35 / 100)) "Reading the package lists of Debian $to"
    make_view new "$new_name"
    use_view new "$place/lists" "$new_name"
    refresh_new_view
    judge_keys
    judge_new_sources
    cp "$work/obstacles" "$place/obstacles" 2>"$errors" || fail_to_write 'the plan'
}

# In place of make_lists: what the download has left.
recall_lists() {
    place=$release_cache
    [ "$(cat "$place/ready" 2>/dev/null)" = "$from $to" ] \
        || fail apt-failed "Debian $to was not downloaded before, so it cannot be installed without the network."
    sources_are_as_planned || fail plan-changed "apt's sources or pins have changed since the download. Nothing was done."
    make_scratch
    use_view new "$place/lists" "$new_name"
    cp "$place/obstacles" "$work/obstacles" 2>"$errors" || fail_to_write 'the plan'
}

# The lists of a release that has ended expire, and nothing is installed from these.
refresh_old_view() { refresh_view old -o Acquire::Check-Valid-Until=false -o Acquire::Languages=none; }

# refresh_view old|new OPTION...: fetches the lists of the view in use, and writes sources and refused-keys. A repository that says "no such
# suite" is an answer. So is one of the new view whose key is missing or weak. One that does not answer, or whose signature is bad, ends the
# run.
refresh_view() {
    age=$1
    shift
    logged end apt-get -q -c "$work/apt.conf" -o APT::Update::Error-Mode=any "$@" update
    refreshed=$?
    describe_sources
    { [ "$age" = old ] || refused_keys; } >"$work/refused-keys" 2>"$errors" || fail_to_write 'the list of sources'
    [ "$refreshed" -ne 0 ] || return 0
    cut -f 4 "$work/sources" | grep -qx missing || fail_because apt-failed
    awk '
        function is_of_key(text,   name) { for (name in refused) if (index(text, name)) return 1; return 0 }
        FILENAME == ARGV[1] { split($0, field, "\t"); refused[field[3] " " field[4] " "] = 1; next }
        is_reason && !/^ +(40[134]|410) |^ +File not found|No such file or directory/ { exit 1 }
        { is_reason = /^Err:/ && !is_of_key($0) }
        /^E: / && !/have a Release file|^E: (Failed to fetch|Some index files failed)/ && !is_of_key($0) { exit 1 }
    ' "$work/refused-keys" "$work/log" || fail_because apt-failed
}

# Writes sources, with a line for each address and suite. Tabs part its fields:
#   address, suite, file, "there" or "missing", "debian" or "other", the code name in its Release file, its number in the file,
#   the path of its Release file
describe_sources() {
    apt-get -c "$work/apt.conf" indextargets --no-release-info -o "Dir::State::lists=$work/no-lists/" -o Dir::State::status=/dev/null \
        -o Dir::Cache::pkgcache= --format '$(FILENAME)	$(METAKEY)	$(SITE)	$(RELEASE)	$(SOURCESENTRY)	$(CREATED_BY)' \
        >"$work/targets" 2>"$work/targets-log" 3>&- \
        || fail apt-failed "apt cannot read its sources: $(quote_output "$(head -n 3 "$work/targets-log" | sed "s|$view||")")."
    LC_ALL=C awk -F '\t' -v OFS='\t' -v lists="$lists" -v view="$view" "$suite_functions$source_describer" "$work/targets" \
        >"$work/sources" 2>"$errors" || fail_to_write 'the list of sources'
}

# Whose a source is, its Release file says: so a mirror or a proxy counts at any address, and a vendor's "stable" does not. aptly writes
# its prefix and the name of the release as the origin. A suite that has none of the wanted components is missing, too.
source_describer='
    function exists(file,   line, result) { result = (getline line <file); close(file); return result >= 0 }
    function has_list(   i) { for (i in endings) if (exists($1 endings[i])) return 1; return exists($1) }
    BEGIN { split(".lz4 .gz .xz .zst .bz2 .lzma", endings, " ") }
    $6 != "Packages" && $6 != "Sources" { next }
    {
        sub(/^.*\/no-lists\//, "", $1); $1 = lists "/" $1
        source = $3 "\t" $4
        if (!(source in file_of)) {
            order[++count] = source
            file_of[source] = substr($5, length(view) + 1); sub(/:[0-9]+$/, "", file_of[source])
            number_of[source] = $5; sub(/.*:/, "", number_of[source])
        }
        if (source in is_there) next
        if (has_list()) is_there[source] = 1
        release = substr($1, 1, length($1) - length($2)) "InRelease"
        if (!exists(release)) sub(/InRelease$/, "Release", release)
        release_file[source] = release
        while ((getline line <release) > 0) {
            sub(/[ \t\r]+$/, "", line)
            if (sub(/^Origin: */, "", line)) origin[source] = tolower(line)
            else if (sub(/^Codename: */, "", line) && line ~ /^[a-z\/-]+$/) codename[source] = line
            else if (index(line, " " $2)) is_there[source] = 1
        }
        close(release)
    }
    END {
        for (i = 1; i <= count; i++) {
            source = order[i]; maker = origin[source]; name = codename[source]
            is_debians = rank_of(release_of(name)) && (maker ~ /^(debian( backports)?)?$/ || maker ~ (" " name "$"))
            print source, file_of[source], (source in is_there ? "there" : "missing"), (is_debians ? "debian" : "other"), name, \
                number_of[source], release_file[source]
        }
    }
'

# Debian's upgrade is only tested from the newest state of a release. What an ordinary update cannot install does not count.
find_pending_updates() {
    if dpkg_is_unsettled; then
        blocks dpkg-interrupted "An earlier update was not finished: ${unsettled:-the journal of dpkg is not empty}." \
            'Install the updates of this container. That repairs it.'
        return
    fi
    if ! awk -F '\t' -v name="$old_name" '$4 == "there" && $6 == name { found = 1 } END { exit !found }' "$work/sources"; then
        warns updates-unknown "No source has the packages of Debian $from, so it is not known whether updates are pending." \
            "If you can, install the last updates of Debian $from from a mirror that still has them."
        return
    fi
    pin_exclusions
    command='upgrade --with-new-pkgs'
    if ! simulate planned_apt_get; then
        grep -q '^E: Unmet dependencies' "$work/log" || fail_because apt-failed
        return # the plan of the upgrade names them
    fi
    [ ! -s "$work/plan" ] || blocks updates-pending "Updates for Debian $from are pending: $(some_of "$work/plan")." \
        'Install the updates of this container first.'
}

# Holds from the server become pins before those of the view in use.
pin_exclusions() {
    preferences=$view$pin_file wished=0
    : >"$work/preferences"
    [ ! -f "$preferences" ] || cat "$preferences" >"$work/preferences" 2>"$errors" || fail_to_write 'the list of held packages'
    write_preferences
}

judge_new_sources() {
    LC_ALL=C awk -F '\t' -v OFS='\t' -v old="$old_name" -v new="$new_name" -v from="$from" "$suite_functions"'
        FILENAME == ARGV[1] { if ($5 == "debian") is_debians[$1] = 1; next }
        FILENAME == ARGV[2] { has_refused_key[key_of($3, $4)] = 1; next }
        $4 == "missing" && (key_of($1, $2) in has_refused_key) { next }
        { finding = "" }
        $4 == "missing" && renamed($2, new, "") == $2 { finding = "gone" }
        $4 == "missing" && finding == "" { finding = !($1 in is_debians) ? "third-party" : $2 ~ /-backports/ ? "backports" : "mirror" }
        $4 == "there" && $5 == "debian" && rank_of(release_of($6)) > rank_of(new) { finding = "later" }
        $4 == "there" && $5 == "other" && tolower($1) ~ (old "|debian[-_\/]?" from "([^0-9]|$)") { finding = "stays" }
        finding != "" && ++count[finding] <= 8 { print finding, $1, $2, $3 }
    ' "$work/known-sources" "$work/refused-keys" "$work/sources" >"$work/findings" \
        2>"$errors" || fail_to_write 'the list of sources'
    while IFS='	' read -r finding address suite file; do
        case $finding in
            third-party)
                blocks repository-lacks-release "The repository $address has no suite \"$suite\". It is in $file." \
                    "Ask its vendor for the entry for Debian $to. Disable the old entry, and add the new one after the upgrade." ;;
            backports)
                blocks repository-lacks-release "The mirror $address has no suite \"$suite\". It is in $file." \
                    'Remove the entry for backports from that file.' ;;
            mirror)
                blocks repository-lacks-release "The mirror $address has no suite \"$suite\". It is in $file." \
                    "Write a mirror there that has both Debian $from and Debian $to." ;;
            gone)
                blocks repository-gone "The repository $address has no suite \"$suite\". It is in $file." \
                    'Correct that entry, or disable it.' ;;
            later)
                blocks later-release "The source $address \"$suite\" is later than Debian $to. It is in $file." \
                    'Disable that entry. No release may be skipped.' ;;
            stays)
                warns repository-stays "The address $address names Debian $from, and is not changed. It is in $file." \
                    "After the upgrade, write its vendor's address for Debian $to there." ;;
        esac
    done <"$work/findings"

    while IFS='	' read -r kind file; do
        [ "$kind" = pins ] || continue
        grep -Eiq "^Pin:[[:space:]]*release.*([^a-z](old)*stable|[ ,]v=$from|release +$from)" "$file" || continue
        warns pin-stays "A pin in $file names a release by its role or number, and is not changed. It may then mean other packages." \
            "Write the code name there, such as \"Pin: release n=$old_name\". The upgrade changes that to $new_name."
    done <"$place/files"
    changing_files >"$work/changing"
    while IFS= read -r file; do
        [ -w "$file" ] || blocks sources-read-only "$file must be changed, but it cannot be written." \
            'Make it writable. "lsattr" and "findmnt -T" show why it is not.'
    done <"$work/changing"
}
