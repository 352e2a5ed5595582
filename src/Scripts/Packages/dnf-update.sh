# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# The families of dnf (4 and 5) and yum.

steps='^(last metadata expiration|dependencies resolved|resolving dependencies|updating and loading|repositories loaded|package +arch'
steps="$steps|transaction summary|total|downloading|running transaction|transaction (check|test) succeeded|preparing|running scriptlet"
steps="$steps|upgrading|installing|cleanup|verifying|complete|is this ok|loaded plugins|error summary|[=-]+$"
steps="$steps|warning: .* (created|saved) as |.* [kmg]?b/s [|])"
marks='^(error|problem( [0-9]+)?:|failed|curl error|warning: )|^(cannot|could not)'
causes="lock-timeout is locked by|currently holding the|another copy is running|failed to obtain .*lock|lock .*held by
no-space needs .* (more space|on the .* filesystem)|more space needed|at least .* (more )?space
no-repositories no enabled repos|no matching repositories for [*]
clock certificate is not yet valid|certificate has expired|created .* seconds? in the future
${rpm_causes}repository-inconsistent checksum (doesn't|does not|mismatch)|incorrect checksum|metadata file does not match
repository-unreachable failed to download|cannot download|cannot retrieve|errors during downloading|curl error|no more mirrors|repomd
repository-unreachable all mirrors were|ignoring repositories|error loading
broken-dependencies problem [0-9]*:|nothing provides|requires .*, but|conflicting requests|depsolve error
"
where_fixes_hide='Look for "priority" in /etc/yum.repos.d, and at "dnf versionlock list".'

main() {
    begin dnf "package database of rpm" "$@"
    refuse_images
    begin_downloads
    find_manager
    settle_rpm
    look_before
    revert_if_asked
    warn_of_idle_exclusions
    refresh_lists
    find_advising
    [ "$(wc -l <"$work/silent")" -lt "$(wc -l <"$work/repositories")" ] || marks_no_fixes=true
    [ -z "$security_only" ] || need_advisories
    find_pending
    look_for_gaps
    find_fixes
    security_filter=--security
    unwanted=
    chosen=
    lenient=
    [ -z "${NANNY_VERSIONS:-}" ] || [ "$kind" = yum ] || pin_versions
    apply_version_holds cat "$work/allowed"
    [ ! -s "$work/superseded" ] || unwanted="$unwanted $(awk '{ print "--exclude=" $1 "-" $2 }' "$work/superseded")"
    [ -z "$only" ] || choose_named
    if [ -z "$only" ] || [ -n "$chosen" ]; then make_plan; else : >"$work/replaced"; fi
    warn_of_idle_names
    excluded_of "$work/all" >"$work/excluded"
    judge_updates
    refuse_removals
    note_cves
    mv "$work/replaced" "$work/autoremovals"
    [ -z "$autoremove" ] || [ "$mode$wanted_plan" = apply ] || find_autoremovals
    refuse_held_versions
    hold_to_plan
    settle_download
    save_previous_versions

    status=0
    if [ "$mode" = apply ] && [ -s "$work/plan" ]; then
        apply_plan
    fi
    if [ "$mode" = apply ] && [ -n "$autoremove" ] && [ "$status" -eq 0 ]; then
        : >"$work/autoremovals"
        find_autoremovals # anew: an upgrade leaves more over
        keep_to_approved_removals
        [ ! -s "$work/autoremovals" ] || with_lock wait planned_manager -y autoremove || { status=100; explain dnf-failed; }
    fi
    finish "$status"
}

installed() { rpm_installed; }

list_packages() { rpm_list; }

find_manager() {
    for manager in dnf5 dnf yum; do
        ! command -v "$manager" >/dev/null || break
    done
    command -v "$manager" >/dev/null || fail unsupported 'There is neither dnf nor yum on this system.'
    # Which one it is decides what it understands. Since release 8 yum is another name of dnf.
    kind=$manager
    [ "$manager" != yum ] || case $(yum --version 2>/dev/null 3>&-) in 3.*) ;; dnf5*) kind=dnf5 ;; *) kind=dnf ;; esac
    everything=--disableexcludes=all
    [ "$kind" != dnf5 ] || everything='--setopt=disable_excludes=*'
}

# The manager with what every call has: no waiting for a lock that is not ours to bound, no repository left out in
# silence (only dnf knows a default for that), no colours (dnf 5 has --color only since 5.2.13).
# planned_: a function that logged may call in a process of its own.
planned_manager() {
    [ "$kind" != dnf5 ] || need_lock
    [ "$kind" = yum ] || set -- --setopt=skip_if_unavailable=0 "$@"
    [ -z "$is_offline" ] || set -- --cacheonly '--setopt=*.metadata_expire=-1' "$@"
    exec setsid "$manager" --setopt=exit_on_lock=1 --setopt=*.skip_if_unavailable=0 --setopt=color=never "$@"
}

# dnf 5 waits for its lock for as long as that takes, whatever it is asked: so it is not begun while another one has it.
need_lock() {
    for lock in /usr/lib/sysimage/libdnf5/system-repo.lock /var/lib/dnf/system-repo.lock; do
        ! is_locked "$lock" || { echo "$lock is locked by another dnf."; exit 1; }
    done
}

# The same, with what is excluded and with what is asked for.
planned_upgrade() {
    [ -z "$exclusions" ] || set -- "--exclude=$exclusions" "$@"
    [ -z "$security_only" ] || set -- "$@" "$security_filter"
    # Otherwise dnf 5 fails if a named package has no security update.
    [ -z "$only" ] || [ "$kind" != dnf5 ] || set -- --setopt=skip_unavailable=1 "$@"
    [ -z "$only" ] || [ "$kind" = yum ] || set -- --setopt=install_weak_deps=0 "$@"
    # shellcheck disable=SC2086 # options and names without blanks
    planned_manager $lenient $unwanted "$@" $chosen
}

# Sets chosen: the named packages that have an update and are not held. The manager takes any other name for an error. A name may have its
# architecture with it.
choose_named() {
    matched "$work/allowed" >"$work/excluded"
    chosen=$(beyond "$work/excluded" "$work/allowed" | awk -F '\t' '
        FILENAME == ARGV[1] { allowed[$1] = 1; next }
        FILENAME ~ /\/before$/ { bare[$1] = $1; sub("[.]" $2 "$", "", bare[$1]); next }
        ($1 in allowed) || (bare[$1] in allowed)' - "$work/before" "$work/named")
}

# Excludes the other updates of each package whose wanted version a repository still has. yum 3 has no repoquery.
pin_versions() {
    read_versions
    with_lock end planned_manager -q repoquery --upgrades --queryformat '%{name} %{evr}\n' || fail_because dnf-failed
    unwanted=$(awk '
        FNR == 1 { pass++ }
        pass == 1 { wanted[$1] = $2 ""; next }
        !($1 in wanted) { next }
        pass == 2 { if ($2 == wanted[$1]) offered[$1] = 1; next }
        $1 in offered && $2 != wanted[$1] { print "--exclude=" $1 "-" $2 }' "$work/wanted" "$work/log" "$work/log")
    if [ "$kind" = dnf5 ] && [ -n "$security_only" ] && [ -n "$unwanted" ]; then choose_tested_advisories; fi
}

# With --security, dnf 5 considers only a package's newest advisory, and skips the package if that version is excluded. So this names the
# advisories that the wanted versions can satisfy. The log still has the offered versions.
choose_tested_advisories() {
    advisory_ids=$(awk "$version_functions"'
        FILENAME ~ /\/wanted$/ { wanted[$1] = $2 ""; next }
        FILENAME ~ /\/log$/ { if (($1 in wanted) && $2 == wanted[$1]) is_pinned[$1] = 1; next }
        ($1 in is_pinned) && compare($2, wanted[$1] "") > 0 { next }
        !seen[$3]++ { printf "%s,", $3 }' "$work/wanted" "$work/log" "$work/fixes" 2>"$errors") || fail_to_write 'the plan'
    [ -z "$advisory_ids" ] || security_filter=--advisories=${advisory_ids%,}
}

lock_is_taken() { grep -qi 'is locked by\|Another app is currently holding\|another copy is running\|Failed to obtain .*lock\|lock .*held by' "$work/log"; }

# A list that could not be fetched may hide updates: one failed repository fails the run, even where others answered.
refresh_lists() {
    with_lock end planned_manager -q repolist || fail_because dnf-failed
    grep -q '[^[:space:]]' "$work/log" || fail no-repositories 'dnf has no repository: pending updates are unknown.'
    awk '$1 == "repo" { listed = 1; next } /^repolist:/ { exit } listed { sub(/^[!*]*/, "", $1); sub(/\/.*/, "", $1); print $1 }' "$work/log" >"$work/repositories"
    [ -z "$is_offline" ] || return 0
    if [ "$kind" = yum ]; then
        with_lock end planned_manager -q clean expire-cache
        set -- makecache
    else
        set -- --refresh makecache
    fi
    [ "$kind" = dnf5 ] || set -- -q "$@" # a quiet dnf 5 does not say why a download has failed
    with_lock end planned_manager "$@" || fail_because repository-unreachable
    if grep -qi 'Ignoring repositories\|Failed to download metadata\|Cannot download repomd\|skipping\.$' "$work/log"; then
        fail_because repository-unreachable
    fi
}

# Writes advising, and silent: the other repositories.
# Which updates are security updates only advisories say. The manager itself takes a repository without any for one without
# security updates; its index of what it has, which was fetched a moment ago, tells the two apart. Each address that a repository ever had
# keeps its directory: the present one is that whose time stamp the manager has just touched.
find_advising() {
    case $kind in
        dnf5) cache=/var/cache/libdnf5 option=system_cachedir file=/etc/dnf/dnf.conf stamp='repodata/*primary*' ;;
        dnf) cache=/var/cache/dnf option=cachedir file=/etc/dnf/dnf.conf stamp='repodata/*primary*' ;;
        yum) cache=/var/cache/yum option=cachedir file=/etc/yum.conf stamp=cachecookie ;;
    esac
    own=$(sed -n "s/^$option *= *\([^\$]*\).*/\1/p" "$file" 2>/dev/null | tail -n 1)
    cache=${own:-$cache}
    # The id is a directory's name, followed in all but yum by a hash. It may be below an architecture and a release.
    # shellcheck disable=SC2012,SC2086 # sorted by time; globs are off, but for the pipe's own shell
    { set +f; ls -dtc "$cache"/*/$stamp "$cache"/*/*/$stamp "$cache"/*/*/*/$stamp; } 2>/dev/null | awk -v kind="$kind" '{
        sub(/[^\/]*$/, "repomd.xml"); count = split($0, part, "/")
        id = part[kind == "yum" ? count - 1 : count - 2]
        if (kind != "yum") sub(/-[0-9a-f]+$/, "", id)
        if (seen[id]++) next
        while ((getline line <$0) > 0) if (index(line, "<data type=\"updateinfo")) { print id; break }
        close($0)
    }' >"$work/advising"
    awk 'FILENAME ~ /\/advising$/ { advising[$1] = 1; next } !($1 in advising)' "$work/advising" "$work/repositories" >"$work/silent"
}

need_advisories() {
    [ -z "${marks_no_fixes:-}" ] \
        || fail no-advisories 'No repository has advisories, so it is not known which updates are security updates.'
    [ ! -s "$work/silent" ] || warn "Without advisories, so that security updates from there are not known: $(tr '\n' ' ' <"$work/silent" | sed 's/ $//')"
}

# What the manager itself would do, by asking it and saying no. Its table has a package a line, of name, architecture,
# version, repository and size; a long name stands alone on the line before.
make_plan() {
    if ! ask_for_plan; then
        explain dnf-failed
        [ "$cause" = broken-dependencies ] || fail_because dnf-failed
        # With "best", which most distributions set, one update that cannot be installed stops all others.
        problem=$because
        cause=
        lenient=--setopt=best=0
        [ "$kind" != yum ] || lenient=--skip-broken
        ask_for_plan || fail_with_pending dnf-failed
        warn "Not all updates can be installed. $problem"
    fi
    read_table
}

ask_for_plan() { with_lock end planned_upgrade --assumeno upgrade || grep -qi 'Operation aborted\|Exiting on user command' "$work/log"; }

list_pending() {
    plan_what_is_allowed
    judge_updates
}

# Writes plan, removals and what is replaced by a package of another name, from the table in the log. dnf 5 says "replacing" of every
# older version, too.
read_table() {
    LC_ALL=C awk -v OFS='\t' '
        function take(name, arch, version, repository) {
            sub(/^0:/, "", version) # dnf 5 writes every epoch
            print section, name, arch, version, repository
        }
        /^(Upgrading|Updating|Installing|Reinstalling|Downgrading)( (for )?(group[^:]*|(weak )?dependencies))?:/ { section = "install"; next }
        /^Removing( (dependent packages|unused dependencies|for dependencies|unneeded packages))?:/ { section = "remove"; next }
        /^(Transaction Summary|Nothing to do|Is this ok|=+$)/ || /^[^ ].*:$/ { section = ""; next } # such as what is skipped
        section == "" { next }
        $1 == "replacing" { held = ""; name = $2; if (NF == 3) sub(/[.][^.]*$/, "", name); print "replace", name; next }
        NF == 1 { held = $1; next }
        held != "" && NF >= 5 { take(held, $1, $2, $3); held = ""; next }
        NF >= 5 { take($1, $2, $3, $4) }' "$work/log" >"$work/table" 2>"$errors" || fail_to_write 'the plan'
    # Names as the database has them, with the version it has now. Of what may be there in several versions, such as kernels, the oldest
    # goes when there are too many: the same table has a newer one, and so this is no removal.
    for list in plan removals replaced outgoing; do : >"$work/$list"; done
    awk -F '\t' -v OFS='\t' -v work="$work" '
        function known(name, arch) { return !(name in version) && (name "." arch) in version ? name "." arch : name }
        FILENAME ~ /\/before$/ { version[$1] = $3; next }
        FNR == 1 { pass++ }
        pass == 1 && $1 != "install" { next }
        pass == 1 { planned[$2] = coming[$2, $3] = 1; name = known($2, $3); print name, version[name], $4, 0, $5 > (work "/plan"); next }
        $1 == "remove" && ($2, $3) in coming { print $4 > (work "/outgoing"); next }
        $1 == "remove" { plain = $4; sub(/^[0-9]+:/, "", plain); print known($2, $3), $2 "-" plain "." $3 > (work "/removals") }
        $1 == "replace" && !($2 in planned) && !seen[$2]++ { print $2 > (work "/replaced") }' "$work/before" "$work/table" "$work/table" \
            2>"$errors" || fail_to_write 'the plan'
    if [ -s "$work/outgoing" ] && [ -s "$work/removals" ]; then let_modules_go; fi
}

# What needs the very version that goes, as a module built for a kernel does, goes with it: like what is replaced it is named, and no
# reason to refuse.
let_modules_go() {
    # shellcheck disable=SC2046 # names without blanks
    rpm -q --qf '[%{=NAME}\t%{=ARCH}\t%{REQUIREVERSION}\n]' $(cut -f 2 "$work/removals") >"$work/needs" 2>/dev/null
    awk -F '\t' -v replaced="$work/replaced" '
        FILENAME ~ /\/outgoing$/ { outgoing[$1] = 1; next }
        FILENAME ~ /\/needs$/ { for (version in outgoing) if (index($3, version) == 1) { bound[$1] = 1; bound[$1 "." $2] = 1 }; next }
        $1 in bound { print $1 > replaced; next }
        { print }' "$work/outgoing" "$work/needs" "$work/removals" >"$work/staying" && mv "$work/staying" "$work/removals"
}

# Writes fixes: every version in a security advisory that is above an installed one, whether anybody holds that or not. A line has
# NAME-VERSION-RELEASE.ARCHITECTURE as its third word, in dnf 5 as its fourth. Its first word, the advisory, becomes a third field.
find_fixes() {
    : >"$work/fixes"
    [ -s "$work/advising" ] || return 0
    case $kind in
        dnf5) set -- advisory list --security --updates ;;
        dnf) set -- updateinfo list --updates security ;;
        yum) set -- updateinfo list security ;;
    esac
    # shellcheck disable=SC2086 # options without blanks
    with_lock end planned_manager -q $everything "$@" || { forget_advisories; return; }
    awk -v OFS='\t' '{
        for (i = 3; i <= NF; i++) {
            word = $i
            if (!sub(/[.][a-z][a-z0-9_]*$/, "", word) || !match(word, /-[^-]+-[^-]+$/)) continue
            print substr(word, 1, RSTART - 1), substr(word, RSTART + 1), $1
        }
    }' "$work/log" >"$work/fixes" 2>"$errors" || fail_to_write 'the plan'
}

find_cves() { ask_for_advisories logged end && awk -F '\t' '{ print $1 "\t" $4 }' "$work/advisories"; }

# For rpm_list. A check may have asked already, and where nothing is pending and the newest kernel runs no advisory applies.
find_advisories() {
    [ ! -e "$work/advised" ] || return 0
    if [ -z "$1" ] && is_up_to_date; then : >"$work/advisories"; else ask_for_advisories aside; fi
}

# For rpm_list. yum 3 has no repoquery, and fails.
offered_versions() { (planned_manager -q --cacheonly "$everything" repoquery --queryformat '%{evr}\n' "$1") 2>/dev/null; }

is_up_to_date() {
    awk -F '\t' "$version_functions"'
        FILENAME ~ /\/sorted$/ {
            if (!(($1, $2) in highest) || compare($3, highest[$1, $2] "") > 0) highest[$1, $2] = $3
            kinds[$2] = 1
            next
        }
        { for (kind in kinds) if ((($1, kind) in highest) && compare($2, highest[$1, kind] "") > 0) exit 1 }' \
        "$work/sorted" "$work/all" "$work/fixes"
}

aside() { ("$@") >"$work/log" 2>&1; }

# ask_for_advisories RUNNER...: the manager names what is above the installed versions, and above the kernel that runs. A line has the
# number, the severity and NAME-VERSION-RELEASE.ARCHITECTURE; dnf 5 has the type before the severity, the others write "Important/Sec.".
ask_for_advisories() {
    case $kind in
        dnf5) question='advisory list --with-cve' ;;
        dnf) question='updateinfo list --with-cve' ;;
        yum) question='updateinfo list cves' ;;
    esac
    # shellcheck disable=SC2086 # options without blanks
    "$@" planned_manager -q --cacheonly $everything $question || return 1
    awk -v OFS='\t' '$1 ~ /^CVE-/ {
        severity = ""
        for (i = 2; i <= NF; i++) {
            word = $i
            if (tolower(word) ~ /^(critical|important|moderate|medium|low)(\/|$)/) { severity = tolower(word); sub(/\/.*/, "", severity) }
            if (!sub(/[.][a-z][a-z0-9_]*$/, "", word) || !match(word, /-[^-]+-[^-]+$/)) continue
            version = substr(word, RSTART + 1); sub(/^0:/, "", version)
            print substr(word, 1, RSTART - 1), version, severity, $1
        }
    }' "$work/log" >"$work/advisories" && : >"$work/advised"
}

# Writes all and allowed: what is pending without the machine's own exclusions, which are a person's holds, and with them.
find_pending() {
    if pending "$everything" --disableplugin=versionlock >"$work/all"; then
        everything="$everything --disableplugin=versionlock"
    else
        fail_if_killed
        pending "$everything" >"$work/all" || fail_because dnf-failed
    fi
    : >"$work/allowed"
    [ ! -s "$work/all" ] || pending >"$work/allowed" || fail_because dnf-failed
    grep -qx rawhide "$work/repositories" || refuse_next_release 'as the release in /etc/yum.repos.d and /etc/dnf/vars.'
}

# The distributions' own names for their repository save the question. yum 3 has no repoquery.
look_for_gaps() {
    is_installed glibc || return 0
    if grep -qx fedora "$work/repositories" && ! grep -q updates "$work/repositories"; then
        no_fix_arrives no-security-archive \
            "Fedora's repository \"updates\" is not enabled, so its security fixes cannot arrive. Enable it in /etc/yum.repos.d."
        return
    fi
    [ "$kind" != yum ] || return 0
    ! grep -qix 'baseos\|.*-baseos-rpms\|ol[0-9]*_baseos_latest\|fedora\|rawhide\|amazonlinux' "$work/repositories" || return 0
    # shellcheck disable=SC2086 # options without blanks
    with_lock end planned_manager -q $everything repoquery --queryformat '%{name}\n' glibc || fail_because dnf-failed
    grep -qx glibc "$work/log" || lacks_own_repository 'Enable its repositories in /etc/yum.repos.d.'
}

# pending OPTION...: name, version and repository of all that a repository has newer.
pending() {
    # check-update says 100 when there are some, and a quiet one of yum nothing else.
    if [ "$kind" = yum ]; then set -- "$@" list updates; else set -- "$@" check-update; fi
    with_lock end planned_manager -q "$@"
    case $rc in 0 | 100) ;; *) return 1 ;; esac
    # A long name, or a long version, ends its line.
    LC_ALL=C awk -v OFS='\t' '
        /^Obsoleting [Pp]ackages/ { exit }
        /^ / { $0 = held " " $0 }
        { held = NF < 3 ? $0 : "" }
        NF == 3 && $2 ~ /-/ && sub(/[.][^.]*$/, "", $1) { sub(/^0:/, "", $2); print $1, $2, $3 }' "$work/log"
}

find_autoremovals() {
    with_lock end planned_manager --assumeno autoremove || grep -qi 'aborted\|Exiting on user command' "$work/log" \
        || fail_because dnf-failed
    cp "$work/plan" "$work/plan.kept"
    read_table
    if spares_held "$(matched "$work/removals")"; then cut -f 1 "$work/removals" >>"$work/autoremovals"; fi
    mv "$work/plan.kept" "$work/plan"
    : >"$work/removals"
}

# Everything is fetched before anything is changed: a request to stop can be followed at once for the longer part.
apply_plan() {
    lend_kept "$cache"
    [ -n "$is_offline" ] || with_lock end planned_upgrade -y upgrade --downloadonly || fail_because repository-unreachable
    with_lock wait planned_upgrade -y upgrade || has_only_noncritical_errors || { status=100; explain dnf-failed; return; }
    ! grep -qi 'scriptlet failed\|error in .*scriptlet' "$work/log" || warn_of_scripts
}

# With rpm 6, dnf 5 also exits with 1 if a script fails after its package is installed, which earlier versions treat as a warning.
# finish still checks that the whole plan is installed.
has_only_noncritical_errors() {
    [ "$rc" -eq 1 ] && grep -q '^>>> Non-critical error in ' "$work/log" \
        && ! grep -qiE '^>>> ((critical )?error in |(unpack|cpio) error)|(install|erase) (failed|skipped)' "$work/log"
}

# The packages do not stay in the manager's own cache: without keepcache, the next installation of anything removes them.
# The size is in "Total download size: 12 M", and in dnf 5 in "Need to download 12 MiB."; there is none when all is here.
# Only dnf 5 says what an upgrade adds.
download_plan() {
    begin_in_cache "$cache"
    ask_for_plan || fail_because dnf-failed
    to_download=$(size_after '^Total download size: |^.*Need to download ')
    added=$(size_after '^After this operation, ')
    ! grep -q '^After this operation, .* will be freed' "$work/log" || added=0
    need_room_for_download "$cache" "${to_download:-0}" "$added"
    with_lock end planned_upgrade -y upgrade --downloadonly || fail_of_download repository-unreachable
    take_from_cache "$cache"
}

# For undo_failed_revert, which judges the result by the versions. Unlike "install", "upgrade" never marks a package as wanted by the user.
# The architecture, which only some of our names include, belongs after the version.
install_new_versions() {
    new_versions=$(list_new_versions | awk '{ sub("[.]" $2 "$", "", $1); print $1 "-" $3 "." $2 }')
    [ -n "$new_versions" ] || return 1
    [ "$kind" = yum ] || set -- --setopt=install_weak_deps=0
    # shellcheck disable=SC2086 # names without blanks
    with_lock wait planned_manager -y "$@" upgrade $new_versions || :
}

# download_originals DIRECTORY: for rpm-revert.sh. dnf 4 needs a plugin to download, but not to prepare a reinstallation.
download_originals() {
    # shellcheck disable=SC2046 # names without blanks
    if [ "$kind" = dnf5 ]; then
        (planned_manager -q download --skip-unavailable "--destdir=$1" $(awk -F '\t' '{ print $1 "-" $2 }' "$work/to-save"))
    else
        (planned_manager -q -y --setopt=strict=0 reinstall --downloadonly "--downloaddir=$1" $(cut -f 1 "$work/to-save"))
    fi
}

# size_after PATTERN: prints the size that follows it in the log, in bytes; nothing where no line has it.
size_after() {
    LC_ALL=C awk -v pattern="$1" '
        sub(pattern, "") { bytes = sprintf("%.0f", $1 * 1024 ^ index("KMGT", toupper(substr($2 "B", 1, 1)))) }
        END { printf "%s", bytes }' "$work/log"
}

# In braces, so that this line does nothing either unless all of it has arrived: "main" alone would apply.
# shellcheck disable=SC2317 # reached when main returns, which it does not
{ main "$@" </dev/null; exit; }
