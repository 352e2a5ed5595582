# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# The SUSE family, with zypper.

steps='^(loading repository data|reading installed packages|resolving (package )?dependencies|retrieving|checking for file conflicts'
steps="$steps|continue\?|the following|overall download|nothing to do|in cache|detected|after the operation|package (download|install) size|[|0-9]"
steps="$steps|note: |backend: |one of the installed patches|\\([0-9]+/[0-9]+\\) installing|computing distribution upgrade|building repository"
steps="$steps|forcing|abort, retry|choose from|warning: .* needs? .*root"
steps="$steps|error\\]|problem occurred during|installation has been aborted|please see the above|warning: .* (created|saved) as )"
marks='^(error|problem|warning: )|failed|^(cannot|could not|can.t)'
causes="lock-timeout system management is locked
no-space not enough space|needs .* on the .* filesystem|disk space
no-repositories no repositories defined
clock certificate is not yet valid|certificate has expired
${rpm_causes}signature signature verification failed|file .* is (unsigned|not signed)|signed with an unknown key|failed to verify|gpg key
repository-inconsistent digest verification failed|wrong digest|does not match the expected checksum|has an invalid checksum
repository-unreachable valid metadata not found|download .*error|curl error|not refresh|not been refreshed|failed to retrieve
repository-unreachable no provider|not found on medium|can.t provide|connection failed|timeout exceeded|location .* is temporarily
broken-dependencies problem: |nothing provides|requires .*, but|solution [0-9]+:
"
where_fixes_hide='The cause is a priority of a repository, another vendor or a missing dependency: see "zypper patch --dry-run".'

main() {
    begin zypper "package database of rpm" "$@"
    refuse_images
    command -v zypper >/dev/null || fail unsupported 'There is no zypper on this system.'
    # Measured: where zypper has no history of its own (an image, a container template) it takes every package for one
    # that was installed for others, and so the ones a person wants for superfluous.
    [ -z "$autoremove" ] || fail unsupported-option 'zypper does not know reliably which packages nobody asked for: remove them by hand.' 2
    begin_downloads
    settle_rpm
    look_before
    revert_if_asked
    warn_of_idle_exclusions
    choose_command
    write_locks
    refresh_lists
    find_advising
    [ -s "$work/advising" ] && [ "$command" != dup ] || marks_no_fixes=true
    [ -z "$security_only" ] || need_advisories
    look_for_gaps
    find_fixes
    find_pending
    [ -z "${NANNY_VERSIONS:-}" ] || pin_versions
    make_plan
    [ -z "$only" ] || refuse_beyond "$work/needed" 'zypper cannot install the named packages alone.'
    warn_of_idle_names
    judge_updates
    refuse_removals
    note_cves
    cp "$work/replaced" "$work/autoremovals"
    refuse_held_versions
    hold_to_plan
    settle_download
    save_previous_versions

    status=0
    if [ "$mode" = apply ] && [ -s "$work/plan" ]; then
        apply_plan
    fi
    finish "$status"
}

installed() { rpm_installed; }

list_packages() { rpm_list; }

# For undo_failed_revert, which judges the result by the versions. zypper would mark these packages as wanted by the user.
install_new_versions() {
    new_versions=$(list_new_versions | awk '{ print $1 "=" $3 }')
    [ -n "$new_versions" ] && write_locks || return 1
    cp /var/lib/zypp/AutoInstalled "$work/automatic" 2>/dev/null
    # shellcheck disable=SC2086 # names without blanks
    with_lock wait planned_zypper "$work/theirs" install --no-recommends --no-force-resolution --auto-agree-with-licenses $new_versions
    [ ! -s "$work/automatic" ] || cp "$work/automatic" /var/lib/zypp/AutoInstalled
}

# download_originals DIRECTORY: for rpm-revert.sh.
download_originals() {
    # shellcheck disable=SC2046 # names without blanks
    (planned_zypper "$work/nolocks" --no-refresh -q --pkg-cache-dir "$1" download $(awk -F '\t' '{ print $1 "=" $2 }' "$work/to-save"))
}

# A rolling release is only whole after a "dup": "update" may keep back what was split or renamed. Its version is a date.
choose_command() {
    command=update
    case $(sed -n 's/^VERSION_ID=//p; s/^ID=//p' /etc/os-release 2>/dev/null | tr -d "\"'" | tr '\n' ' ') in
        *opensuse-tumbleweed* | *opensuse-slowroll* | *20[0-9][0-9][0-9][0-9][0-9][0-9]*) command=dup ;;
    esac
    [ -n "$security_only" ] || return 0
    [ "$command" = update ] || fail unsupported-option 'A rolling release has no security patches to choose from: only all updates together.' 2
    command=$security_patches
}

# An unattended zypper leaves out what it would ask a person about, and that a patch wants a restart is such a thing: kernel, glibc,
# systemd.
security_patches='patch --with-interactive --category security'

# Exclusions are locks in a file of this run alone, which ZYPP_CONF points to: a lock in the system's own file would
# outlive a crash. A person's locks stand in ours, too.
write_locks() {
    merge_configuration >"$work/zypp.conf" 2>"$errors" || fail_to_write 'the configuration for zypper'
    theirs=$(sed -n 's/^[[:space:]]*locksfile\.path[[:space:]]*=[[:space:]]*//p' "$work/zypp.conf" | tail -n 1)
    : >"$work/nolocks"
    cat "${theirs:-/etc/zypp/locks}" >"$work/theirs" 2>/dev/null || : >"$work/theirs"
    { cat "$work/theirs" && echo; } >"$work/locks"
    while read -r pattern; do
        printf '\ntype: package\nmatch_type: glob\ncase_sensitive: on\nsolvable_name: %s\n' "$pattern"
    done <"$work/patterns" >>"$work/locks" 2>"$errors" || fail_to_write 'the list of held packages'
    for list in nolocks theirs locks later; do
        { cat "$work/zypp.conf" && printf '\n[main]\nlocksfile.path = %s\nlocksfile.apply = true\n' "$work/$list"; } >"$work/$list.conf" \
            2>"$errors" || fail_to_write 'the list of held packages'
    done
}

lock_superseded() {
    write_locks
    awk '{ printf "\ntype: package\nmatch_type: exact\ncase_sensitive: on\nsolvable_name: %s\nversion: == %s\n", $1, $2 }' \
        "$work/superseded" >>"$work/locks" 2>"$errors" || fail_to_write 'the list of held packages'
}

pin_versions() {
    read_versions
    awk '{ printf "\ntype: package\nmatch_type: exact\ncase_sensitive: on\nsolvable_name: %s\nversion: > %s\n", $1, $2 }' \
        "$work/wanted" >>"$work/locks" 2>"$errors" || fail_to_write 'the versions'
}

# All settings as zypper itself puts them together where ZYPP_CONF names no file: the first zypp.conf of /etc, /run and /usr/etc, and
# after it every drop-in in order of name, of two of one name the one that stands first here. The last of two equal settings holds.
merge_configuration() {
    for place in /etc /run /usr/etc; do
        [ -f "$place/zypp/zypp.conf" ] || [ -c "$place/zypp/zypp.conf" ] || continue
        cat "$place/zypp/zypp.conf" || return 1
        break
    done
    # Globs are off, but for this pipe's own shell.
    { set +f; ls -d /etc/zypp/zypp.conf.d/*.conf /run/zypp/zypp.conf.d/*.conf /usr/etc/zypp/zypp.conf.d/*.conf; } 2>/dev/null \
        | awk -F / '!seen[$NF]++ { print $NF "\t" $0 }' | LC_ALL=C sort | cut -f 2- >"$work/drop-ins"
    while read -r file; do
        echo
        cat "$file" || return 1
    done <"$work/drop-ins"
}

# planned_zypper LOCKS ARGUMENT...: for logged, which runs it in a process of its own.
planned_zypper() {
    export ZYPP_CONF="$1.conf" ZYPP_LOCK_TIMEOUT=0
    shift
    [ -z "$is_offline" ] || [ "$1" = --no-refresh ] || set -- --no-refresh "$@"
    exec setsid zypper --non-interactive --no-color "$@"
}

lock_is_taken() { grep -q 'System management is locked by the application' "$work/log"; }

# A list that could not be fetched may hide updates: one failed repository fails the run, even where others answered.
refresh_lists() {
    [ -z "$is_offline" ] || return 0
    with_lock end planned_zypper "$work/locks" refresh
    case $rc in
        0) ;;
        6) fail no-repositories 'zypper has no repository: pending updates are unknown.' ;;
        *) fail_of_zypper repository-unreachable ;;
    esac
    if grep -q 'Some of the repositories have not been refreshed\|Could not refresh\|Skipping repository' "$work/log"; then
        fail_of_zypper repository-unreachable
    fi
}

# Writes repositories (alias, name), advising, and silent: the names of the others. Which updates are security updates only patches say.
# zypper itself takes a repository without any for one without security updates; its index of each one's contents tells the two apart.
# Sets has_base to whether one has the C library: 1, 0, or nothing where an index is missing.
find_advising() {
    with_lock end planned_zypper "$work/locks" --xmlout repos || fail_of_zypper zypper-failed
    LC_ALL=C awk -v RS='<' -v OFS='\t' "$xml_functions"'
        /^repo / && attribute("enabled") == 1 { print attribute("alias"), attribute("name") }' "$work/log" >"$work/repositories"
    : >"$work/advising"
    : >"$work/silent"
    has_base=$(LC_ALL=C awk -F '\t' -v work="$work" '
        BEGIN { setting["cachedir"] = "/var/cache/zypp" }
        FILENAME ~ /\/zypp[.]conf$/ { gsub(/[ \t]/, ""); if (split($0, pair, "=") == 2) setting[pair[1]] = pair[2]; next }
        {
            file = $1; gsub(/\//, "_", file)
            file = ("solvfilesdir" in setting ? setting["solvfilesdir"] : setting["cachedir"] "/solv") "/" file "/solv.idx"
            has_patches = 0
            while ((got = (getline line <file)) > 0) {
                if (line ~ /^patch:/) has_patches = 1
                if (line ~ /^glibc\t/) base = 1
            }
            close(file)
            if (got < 0) is_unknown = 1
            if (has_patches) print $1 > (work "/advising"); else print $2 > (work "/silent")
        }
        END { if (base || !is_unknown) print base + 0 }' "$work/zypp.conf" "$work/repositories")
}

need_advisories() {
    [ -s "$work/advising" ] || fail no-advisories 'No repository has patches, so it is not known which updates are security updates.'
    [ ! -s "$work/silent" ] || warn "Without patches, so that security updates from there are not known: $(tr '\n' ' ' <"$work/silent" | sed 's/ $//')"
}

# The fixes of Leap and SLES all come as patches, and mostly in repositories of their own.
look_for_gaps() {
    [ -n "$has_base" ] && is_installed glibc || return 0
    if [ "$has_base" = 0 ]; then
        lacks_own_repository 'Enable its repositories: "zypper repos" lists them.'
    elif [ "$command" != dup ] && [ ! -s "$work/advising" ] && grep -qsE '^ID="?(opensuse-leap|sles)"?$' /etc/os-release; then
        no_fix_arrives no-security-archive \
            'No enabled repository has patches, so security fixes cannot arrive. Enable the update repositories: "zypper repos" lists them.'
    fi
}

# Writes fixes and advisories. A security patch that is needed conflicts with the versions below its fixes, whether anybody has locked those
# or not.
find_fixes() {
    : >"$work/fixes"
    : >"$work/advisories"
    [ "$command" != dup ] || : >"$work/advising" # a rolling release has a patch now and then, but most of its fixes have none
    [ -s "$work/advising" ] || return 0
    with_lock end planned_zypper "$work/nolocks" --xmlout list-patches || { plain_log; forget_advisories; return; }
    read_patches '' 2>"$errors" || fail_to_write 'the plan'
    [ -s "$work/patches" ] || return 0
    # shellcheck disable=SC2046 # names without blanks
    with_lock end planned_zypper "$work/nolocks" --no-refresh info --type patch $(cut -f 1 "$work/patches") \
        || { forget_advisories; return; }
    read_conflicts >"$work/fixes" 2>"$errors" || fail_to_write 'the plan'
}

# read_patches PATTERN: writes patches (name, severity, CVE numbers) of the security patches in the log whose summary has the pattern.
read_patches() {
    LC_ALL=C awk -v RS='<' -v OFS='\t' -v pattern="$1" "$xml_functions"'
        function flush() { if (name != "" && is_wanted) print name, severity, cves; name = "" }
        /^update / {
            flush()
            if (attribute("category") == "security") name = attribute("name")
            severity = attribute("severity"); sub(/^unspecified$/, "", severity); cves = ""; is_wanted = pattern == ""
        }
        /^summary>/ && pattern != "" && tolower($0) ~ pattern { is_wanted = 1 }
        /^issue / && attribute("type") == "cve" { cves = cves " " attribute("id") }
        END { flush() }' "$work/log" >"$work/patches"
}

# Prints name and version of the fixes of the patches that the log describes, and adds their numbers to advisories.
read_conflicts() {
    awk -v OFS='\t' -v advisories="$work/advisories" '
        FILENAME ~ /\/patches$/ { split($0, field, "\t"); severity[field[1]] = tolower(field[2]); cves[field[1]] = field[3]; next }
        /^[^ ]/ { is_conflict = $1 == "Conflicts" }
        /^Name +:/ { patch = $3; count = split(cves[patch], cve, " ") }
        is_conflict && NF > 2 && $(NF - 1) == "<" {
            name = $(NF - 2); sub(/[.](noarch|x86_64|aarch64|i[56]86|ppc64le|s390x|armv7hl|riscv64)$/, "", name)
            print name, $NF
            if (!seen[patch, name]++) for (i = 1; i <= count; i++) print name, $NF, severity[patch], cve[i] >> advisories
        }' "$work/patches" "$work/log"
}

# For rpm_list. A patch whose kernel is installed is not needed any more, although the old kernel runs: it is among all patches.
find_advisories() {
    [ -e "$work/advisories" ] || return 1
    [ -n "$1" ] || return 0
    (planned_zypper "$work/nolocks" --no-refresh --xmlout list-patches --all --category security) >"$work/log" 2>&1 || return 1
    read_patches 'linux kernel' || return 1
    [ -s "$work/patches" ] || return 0
    # shellcheck disable=SC2046 # names without blanks
    (planned_zypper "$work/nolocks" --no-refresh info --type patch $(cut -f 1 "$work/patches")) >"$work/log" 2>&1 || return 1
    read_conflicts >/dev/null
}

# For rpm_list. An installed version that no repository has is in one of its own.
offered_versions() {
    (planned_zypper "$work/nolocks" --no-refresh --xmlout search --details --match-exact --type package "$1") >"$work/log" 2>&1 || return 1
    LC_ALL=C awk -v RS='<' "$xml_functions"'/^solvable / && attribute("repository") !~ /^[(@]System/ { print attribute("edition") }' \
        "$work/log"
}

# attributes ELEMENT NAME=VALUE ATTRIBUTE: the attribute of each element that has this value, out of XML on standard input.
attributes() {
    LC_ALL=C awk -v RS='<' -v element="$1" -v name="${2%%=*}" -v value="${2#*=}" -v wanted="$3" "$xml_functions"'
        $0 ~ element && attribute(name) == value { print attribute(wanted) }'
}

# shellcheck disable=SC2016 # awk's own text
xml_functions='
    function attribute(name,   text) {
        if (!match($0, "[ \n]" name "=\"[^\"]*\"")) return ""
        text = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4)
        gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text); gsub(/&quot;/, "\"", text); gsub(/&apos;/, "\047", text); gsub(/&amp;/, "\\&", text); gsub(/[\t\n]/, " ", text)
        return text
    }
'

# summary LOCKS COMMAND...: what zypper would do, a line each: kind (upgrade, install, remove), name, from, to, repository.
summary() {
    locks=$1 verb=$2
    shift 2
    wanted_restart=
    [ ! -e /run/reboot-needed ] || wanted_restart=1
    # --xmlout is an option of zypper's own, before the command.
    with_lock end planned_zypper "$locks" --xmlout "$verb" --dry-run --auto-agree-with-licenses "$@"
    [ -n "$wanted_restart" ] || rm -f /run/reboot-needed # measured: a dry run leaves this, too
    case $rc in 0 | 102 | 103) ;; *) return 1 ;; esac
    LC_ALL=C awk -v OFS='\t' -v RS='<' "$xml_functions"'
        /^to-upgrade/ || /^to-downgrade/ || /^to-change-/ || /^to-reinstall/ { kind = "upgrade" }
        /^to-install/ { kind = "install" }
        /^to-remove/ { kind = "remove" }
        /^\/to-/ { kind = "" }
        /^solvable / && kind != "" && attribute("type") == "package" {
            print kind, attribute("name"), attribute("edition-old"), attribute("edition"), attribute("repository")
        }' "$work/log"
}

# What all security patches bring. While one of zypper itself is pending zypper sees no other: what comes after it is asked for with that
# one locked.
# shellcheck disable=SC2086 # the command is one or more words of our own
summary_of_security() {
    summary "$work/locks" $security_patches >"$work/first" || return 1
    with_lock end planned_zypper "$work/locks" --xmlout list-patches || return 1
    attributes '^update ' pkgmanager=true name <"$work/log" >"$work/stack"
    : >"$work/rest"
    if [ -s "$work/stack" ]; then
        cp "$work/locks" "$work/later" || return 1
        sed 's/.*/\ntype: patch\nmatch_type: exact\ncase_sensitive: on\nsolvable_name: &/' "$work/stack" >>"$work/later" || return 1
        summary "$work/later" $security_patches >"$work/rest" || return 1
    fi
    awk -F '\t' '!seen[$1, $2, $4]++' "$work/first" "$work/rest"
}

# Writes needed, locks all else that an update would install, and writes summary again. A patch takes all its packages or fails, so
# security updates are installed as packages here.
keep_to_wanted() {
    awk -F '\t' '$1 == "upgrade" { print $2 }' "$work/summary" >"$work/needed" 2>"$errors" || fail_to_write 'the plan'
    [ -z "$only" ] || keep_needed_to "$work/named"
    if [ -n "$security_only" ]; then
        LC_ALL=C awk -F '\t' "$version_functions"'
            FILENAME ~ /\/summary$/ { from[$2] = $3; next }
            from[$1] != "" && compare($2, from[$1] "") > 0' "$work/summary" "$work/fixes" >"$work/fixable"
        keep_needed_to "$work/fixable"
    fi
    if [ -s "$work/needed" ]; then
        # shellcheck disable=SC2046 # names without blanks
        summary "$work/locks" update --no-recommends $(cat "$work/needed") >"$work/asked" || fail_of_zypper zypper-failed
        cut -f 2 "$work/asked" >>"$work/needed" 2>"$errors" || fail_to_write 'the plan'
    fi
    awk -F '\t' '$1 != "remove" { print $2 }' "$work/summary" | beyond "$work/needed" - \
        | sed 's/.*/\ntype: package\nmatch_type: exact\ncase_sensitive: on\nsolvable_name: &/' >>"$work/locks" \
        2>"$errors" || fail_to_write 'the list of held packages'
    summary "$work/locks" "$command" >"$work/summary" || fail_of_zypper zypper-failed
}

keep_needed_to() {
    { among "$1" "$work/needed" >"$work/fewer" && mv "$work/fewer" "$work/needed"; } 2>"$errors" || fail_to_write 'the plan'
}

# One patch that is held, or cannot be installed, makes zypper refuse them all: then the fixes that can come do so as packages.
make_plan() {
    if [ -n "$security_only" ] && { [ -n "$only" ] || ! summary_of_security >"$work/summary"; }; then
        [ -n "$only" ] || fail_if_killed
        command=update
        : >"$work/stack"
    fi
    if [ "$command" != "$security_patches" ]; then
        summary "$work/locks" "$command" >"$work/summary" || { plain_log; fail_with_pending zypper-failed; }
        [ -z "$only$security_only" ] || keep_to_wanted
    fi
    awk -F '\t' -v OFS='\t' '
        FILENAME ~ /\/before$/ { version[$1] = $3; next }
        $1 != "remove" { print $2, ($3 != "" ? $3 : version[$2]), $4, "?", $5 }' "$work/before" "$work/summary" >"$work/plan"
    find_replaced
}

# Writes replaced, and removals: what goes although no package of the plan takes its place.
find_replaced() {
    awk -F '\t' '$1 == "remove" { print $2 }' "$work/summary" >"$work/going"
    : >"$work/replaced"
    [ -s "$work/going" ] || return 0
    : >"$work/log"
    # shellcheck disable=SC2046 # names without blanks
    [ ! -s "$work/plan" ] || with_lock end planned_zypper "$work/locks" --no-refresh info --obsoletes $(cut -f 1 "$work/plan") \
        || fail_of_zypper zypper-failed
    awk '/^[^ ]/ { is_obsolete = sub(/^Obsoletes *:/, "") } is_obsolete { print $1 }' "$work/log" >"$work/obsolete"
    among "$work/obsolete" "$work/going" >"$work/replaced"
    beyond "$work/obsolete" "$work/going" >"$work/removals"
}

# Writes all, allowed and excluded: what would be upgraded without any lock, and with those of a person. Where zypper cannot put an
# update together it still lists the newer versions.
find_pending() {
    pending "$work/nolocks" >"$work/all"
    if grep -qs '^[^#]' "$work/theirs"; then pending "$work/theirs"; else cat "$work/all"; fi >"$work/allowed"
    [ "$command" = dup ] || refuse_next_release 'as the release in the addresses in /etc/zypp/repos.d.'
    apply_version_holds cat "$work/allowed"
    [ ! -s "$work/superseded" ] || lock_superseded
    matched "$work/all" >"$work/excluded"
    [ -z "$only" ] || among "$work/before" "$work/all" | beyond "$work/named" - >>"$work/excluded"
}

pending() {
    base=$command
    [ -z "$security_only" ] || base=update
    if summary "$1" "$base" >"$work/summary"; then
        awk -F '\t' -v OFS='\t' '$1 != "remove" { print $2, $4, $5 }' "$work/summary"
        return
    fi
    [ "$rc" -eq 4 ] || fail_of_zypper zypper-failed # 4: the solver's problems are among these
    with_lock end planned_zypper "$1" --xmlout list-updates || fail_of_zypper zypper-failed
    LC_ALL=C awk -v OFS='\t' -v RS='<' "$xml_functions"'
        /^update / { name = attribute("name"); version = attribute("edition") }
        /^source / { print name, version, attribute("alias") }' "$work/log"
}

list_pending() {
    plan_what_is_allowed
    judge_updates
}

find_cves() { awk -F '\t' '{ print $1 "\t" $4 }' "$work/advisories"; }

# Everything is fetched before anything is changed: a request to stop can be followed at once for the longer part.
# 102: a patch wants a restart. 103: the package manager itself was updated, and the rest comes in a second run; 102 hides this.
# shellcheck disable=SC2086 # the command is one or more words of our own
apply_plan() {
    [ -z "$has_kept" ] || lend_kept "$(package_cache)"
    with_lock end planned_zypper "$work/locks" $command --auto-agree-with-licenses --download-only
    case $rc in 0 | 102 | 103) ;; *) fail_of_zypper repository-unreachable ;; esac
    with_lock wait planned_zypper "$work/locks" $command --auto-agree-with-licenses
    [ "$rc" -ne 102 ] || asks_for_restart=1
    if [ "$rc" -eq 103 ] || { [ "$rc" -eq 102 ] && [ -n "$security_only" ] && [ -s "$work/stack" ]; }; then
        rest_is_planned || return 0
        with_lock wait planned_zypper "$work/locks" $command --auto-agree-with-licenses
        [ "$rc" -ne 102 ] || asks_for_restart=1
        warn 'zypper itself was updated first, and then the rest.'
    fi
    case $rc in
        0 | 102 | 103) ;;
        107) warn_of_scripts ;;
        *) status=100; explain zypper-failed ;;
    esac
}

package_cache() {
    LC_ALL=C awk '
        BEGIN { setting["cachedir"] = "/var/cache/zypp" }
        { gsub(/[ \t]/, ""); if (split($0, pair, "=") == 2) setting[pair[1]] = pair[2] }
        END { print ("packagesdir" in setting) ? setting["packagesdir"] : setting["cachedir"] "/packages" }' "$work/zypp.conf"
}

# The packages do not stay in zypper's own cache, which "zypper clean" empties. Patches that wait for one of zypper itself are a second
# download.
download_plan() {
    cache=$(package_cache)
    begin_in_cache "$cache"
    download_with "$work/locks"
    [ "$command" != "$security_patches" ] || [ ! -s "$work/stack" ] || download_with "$work/later"
    take_from_cache "$cache"
}

summary_says() { LC_ALL=C awk -v RS='<' -v key="$1" "$xml_functions"'/^install-summary / { print attribute(key); exit }' "$work/log"; }

# shellcheck disable=SC2086 # the command is one or more words of our own
download_with() {
    summary "$1" $command >/dev/null || fail_of_zypper zypper-failed
    need_room_for_download "$cache" "$(summary_says download-size)" "$(summary_says space-usage-diff)"
    with_lock end planned_zypper "$1" --no-refresh $command --auto-agree-with-licenses --download-only
    [ -n "$wanted_restart" ] || rm -f /run/reboot-needed # as after a dry run
    case $rc in 0 | 102 | 103) ;; *) fail_of_download repository-unreachable ;; esac
}

# The renewed zypper may see the rest otherwise than the old one did: what nobody approved, and any removal, is for the next plan.
# shellcheck disable=SC2086 # as above
rest_is_planned() {
    if ! summary "$work/locks" $command >"$work/rest"; then
        plain_log
        explain zypper-failed
    else
        more=$(awk -F '\t' -v pinned="$wanted_plan" '
            FILENAME ~ /\/plan$/ { planned[$1, $3] = 1; next }
            FILENAME ~ /\/replaced$/ { replaced[$1] = 1; next }
            $1 == "remove" { if (!($2 in replaced)) print $2; next }
            pinned != "" && !(($2, $4) in planned) { print $2 }' "$work/plan" "$work/replaced" "$work/rest" | tr '\n' ' ')
        [ -n "$more" ] || return 0
        cause=plan-changed
        because="zypper itself was updated first. The new one would change what is not in the plan, so it was stopped: ${more% }"
    fi
    status=100
    return 1
}

fail_of_zypper() { plain_log; fail_because "$1"; }

# Takes the tags of XML out of the log, which many of its answers have.
plain_log() {
    sed -e 's/<[^>]*>//g' -e 's/&lt;/</g; s/&gt;/>/g; s/&quot;/"/g; s/&amp;/\&/g' -e "s/&apos;/'/g" "$work/log" >"$work/plain"
    mv "$work/plain" "$work/log"
}

# In braces, so that this line does nothing either unless all of it has arrived: "main" alone would apply.
# shellcheck disable=SC2317 # reached when main returns, which it does not
{ main "$@" </dev/null; exit; }
