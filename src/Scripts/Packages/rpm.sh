# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# What dnf-update.sh and zypper-update.sh share: rpm's database. Stands between common.sh and them.

# What rpm itself says, through whichever of its users. A script that fails has said why before: that stands on the lines above.
rpm_causes='signature bad (gpg )?signature|signature verification (failed|error)|gpg check failed|openpgp check .* failed
signature key.*(not installed|expired|revoked)|not have any gpg public keys|signature is not available|nokey|is not signed|digest.*: bad
hook-failed error in .*scriptlet|scriptlet failed|(pre|post)(in|un|trans)? script.* failed
conflict conflicts (with file|between attempted)
database-damaged rpmdb|rpm database|packages database|database disk image is malformed|db5? error
'

rpm_version='%|EPOCH?{%{EPOCH}:}:{}|%{VERSION}-%{RELEASE}'
release_packages='^(fedora|redhat|rocky|almalinux|oraclelinux|centos(-stream|-linux)?|openSUSE|Leap|sles)-release(-common)?$'

# A file's name has no epoch. See rpm_installed for the architecture in a package's name.
file_start='function file_start(name, version) {
    sub(/[.](noarch|x86_64(_v[0-9])?|aarch64|i[3-6]86|ppc64le|s390x|armv7hl|riscv64)$/, "", name); sub(/^[0-9]+:/, "", version)
    return name "-" version "."
}'

# installed for the families of rpm. A name that is there for two architectures has its architecture with it, from the first look to the
# last. Of what is there in several versions, as kernels are, the one that came last stands last: it is the one that an update is compared
# with.
rpm_installed() {
    rpm -qa --qf '%{NAME}\t%{ARCH}\t'"$rpm_version"'\tinstalled\tinstall\t%{INSTALLTIME}\t%{SOURCERPM}\t%{VENDOR}\n' \
        >"$work/query" 2>"$work/log" || { echo "\"rpm -qa\" ended with $?." >>"$work/log"; return 1; }
    ! grep -q '^error:' "$work/log" || return 1
    LC_ALL=C sort -t '	' -k 1,2 -k 6,6n "$work/query" >"$work/sorted" || return 1
    [ -e "$work/architectures" ] \
        || awk -F '\t' '!(($1, $2) in seen) { seen[$1, $2] = 1; if (count[$1]++ == 1) print $1 }' "$work/sorted" >"$work/architectures"
    awk -F '\t' -v OFS='\t' '
        FILENAME ~ /\/architectures$/ { several[$1] = 1; next }
        $1 != "gpg-pubkey" { print ($1 in several ? $1 "." $2 : $1), $2, $3, $4, $5 }' "$work/architectures" "$work/sorted"
}

# A database that rpm cannot read is rebuilt, if anything may be changed at all. Rebuilding leaves out what it cannot read, and half a
# database would pass for a smaller system: then it is put back as it was.
settle_rpm() {
    if rpm_installed >"$work/before"; then settle_halves; return; fi
    explain "$family-failed"
    # Rebuilding helps against no other cause, such as a full disk.
    [ "$cause" = database-damaged ] || fail "$cause" "rpm cannot read its database: $because"
    [ "$mode" = apply ] || fail "$cause" "rpm cannot read its database: $because Installing updates tries to rebuild it."
    place=$(readlink -f "$(rpm --eval '%{_dbpath}')")
    ! is_locked "$place/.rpm.lock" || fail lock-timeout "rpm's database cannot be read while another rpm changes it: $because"
    # What is rebuilt is the copy: where one file system lies over another, rpm could not put a new directory in the place of the old one.
    damaged=$place.damaged-$(date +%Y%m%d-%H%M%S)
    rm -rf "$place.copy"
    cp -a "$place" "$place.copy" 2>"$errors" || { explain_write "$place.copy"; rm -rf "$place.copy"; fail "$cause" "$because"; }
    if ! mv "$place" "$damaged" 2>"$work/log" || ! mv "$place.copy" "$place" 2>"$work/log"; then fail_because database-damaged; fi
    if logged wait rpm --rebuilddb && ! grep -qi skipping "$work/log" && rpm_installed >"$work/before" && [ -s "$work/before" ]; then
        warn "rpm's database could not be read and was rebuilt first. As it was, it is in $damaged."
        settle_halves
        return
    fi
    explain database-damaged
    rm -rf "$place"
    mv "$damaged" "$place"
    fail "$cause" "rpm's database cannot be read, and rebuilding it did not help: $because $(backups)"
}

# is_locked FILE: whether any process has a lock on it.
is_locked() { [ -e "$1" ] && grep -q ":$(stat -c %i "$1") " /proc/locks; }

# SUSE keeps copies of the last days.
backups() {
    for copy in $(set +f; echo /var/adm/backup/rpmdb/*); do [ -e "$copy" ] || copy=; done
    echo "Restore $(rpm --eval '%{_dbpath}') from a backup${copy:+, such as $copy}."
}

# An upgrade of rpm is the new version in, then the old one out: killed in between it leaves both, and no later upgrade takes the old one away.
# What is meant to be there twice (kernels) was installed with no file in common, or in one go.
settle_halves() {
    rpm -qa --qf '%{NAME}.%{ARCH}\t%{INSTALLTIME}\t%{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}\n' | LC_ALL=C sort -t '	' -k 1,1 -k 2,2n | awk -F '\t' -v OFS='\t' '
        $1 == name && $2 > time && name !~ /^(kernel|gpg-pubkey)/ { print package, $3 }
        { name = $1; time = $2; package = $3 }' >"$work/twice"
    while IFS='	' read -r old new; do
        if rpm -q --provides "$old" | grep -q '^\(installonlypkg\|multiversion\)('; then continue; fi
        for package in "$old" "$new"; do
            rpm -q --qf '[%{FILEMODES:perms} %{FILENAMES}\n]' "$package" | sed '/^d/d; s/^[^ ]* //' | LC_ALL=C sort -u
        done | LC_ALL=C sort | uniq -d | grep -q . || continue
        if [ "$mode" != apply ]; then
            needs_installation=1
            warn "rpm was interrupted, or is at work right now: $old is there beside $new. Installing updates tries to repair it."
        elif logged wait rpm -e --nodeps "$old"; then
            warn "rpm had been interrupted and was repaired first: $old was there beside $new, whose own script may not have run to its end."
        else
            warn "rpm had been interrupted and could not be repaired: $old is there beside $new."
        fi
    done <"$work/twice"
}

# The kernel that came last is the one that the next start brings: its package has the list of what is built into it. A restart is wanted
# for a few other packages, too, that came since the last one: those that "dnf needs-restarting" and zypper's needreboot count, and what a
# person added there.
next_kernel() {
    if [ -e /run/reboot-needed ]; then echo reboot-needed; return; fi
    more=$({ set +f; cat /etc/dnf/plugins/needs-restarting.d/*.conf /etc/zypp/needreboot.d/*; } 2>/dev/null \
        | sed '/^[A-Za-z0-9]/!d; s/[^A-Za-z0-9+._-].*//')
    {
        for list in $(set +f; echo /lib/modules/*/modules.builtin); do
            release=${list%/*}
            rpm -qf --qf "%{INSTALLTIME}\tkernel\t${release##*/}\n" "$list"
        done
        rpm -q --whatprovides kernel --qf '%{INSTALLTIME}\tunknown kernel\n'
        # shellcheck disable=SC2086 # names without blanks
        rpm -q --qf '%{INSTALLTIME}\tpackage\n' glibc linux-firmware kernel-firmware systemd dbus dbus-1 dbus-broker dbus-daemon \
            microcode_ctl ucode-intel ucode-amd $more
    } 2>/dev/null | awk -F '\t' '
        FILENAME == "/proc/stat" { if (sub(/^btime /, "")) boot = $0 + 0; next }
        $2 == "package" && $1 + 0 > boot { other = 1 }
        $2 == "kernel" && $1 + 0 >= last { last = $1 + 0; release = $3 }
        $2 == "unknown kernel" && $1 + 0 > boot { newer = "another" }
        END { print other ? "another" : release != "" ? release : newer }' /proc/stat -
}

# Minimal systems have no "find".
find_new_configs() {
    if command -v find >/dev/null; then new_configs_in_etc .rpmnew; return; fi
    rpm -qac | while IFS= read -r file; do [ ! -e "$file.rpmnew" ] || printf '%s\n' "$file.rpmnew"; done
}

# refuse_next_release ADVICE: ends the run if the distribution's release package would become that of another release. The first number
# is the release; for SUSE, whose service packs have repositories of their own, the first two are. A lock on that package does not
# keep the others back. Only "includepkgs" does, with which a person takes single packages from a repository.
refuse_next_release() {
    set +f
    set -- "$1" /etc/yum.repos.d/*.repo
    set -f
    step=$(files=$(shift; printf '%s\n' "$@") awk -F '\t' -v release_packages="$release_packages" '
        function is_limited(repository,   total, file, i, line, section, found) {
            total = split(ENVIRON["files"], file, "\n")
            for (i = 1; i <= total; i++) {
                while ((getline line <file[i]) > 0) {
                    if (line ~ /^\[/) section = line
                    if (index(section, "[" repository "]") == 1 && line ~ /^includepkgs[ \t]*=[ \t]*[^ \t]/) found = 1
                }
                close(file[i])
            }
            return found
        }
        function release(version, name,   part) {
            sub(/^[0-9]+:/, "", version); split(version, part, /[.-]/)
            return name ~ /^(openSUSE|Leap|sles)/ ? part[1] "." part[2] : part[1]
        }
        $1 !~ release_packages { next }
        FILENAME ~ /\/before$/ { now[$1] = release($3, $1); next }
        ($1 in now) && release($2, $1) != now[$1] && (FILENAME ~ /\/allowed$/ || !is_limited($3)) {
            print "The repository " $3 " is of release " release($2, $1) ", but this system is of release " now[$1] "."
            print "Nothing was installed. Write " now[$1]
            exit
        }' "$work/before" "$work/allowed" "$work/all")
    [ -z "$step" ] || fail release-mismatch "${step%"$line_end"*} ${step#*"$line_end"} $1"
}

# For list_pending: writes what is allowed and not excluded as the plan.
plan_what_is_allowed() {
    excluded_of "$work/all" >"$work/excluded"
    beyond "$work/excluded" "$work/allowed" | awk -F '\t' -v OFS='\t' '
        FILENAME ~ /\/before$/ { version[$1] = $3; next }
        !seen[$1]++ { print $1, version[$1], $2, "?", $3 }' "$work/before" - >"$work/plan"
    : >"$work/replaced"
}

# Marks the plan, writes held, kept and left-open, and says what cannot come. Both families write these lists for it:
#   all       name, version, repository: the updates if nobody held anything
#   allowed   the same, with the holds of the machine
#   excluded  the names that this run leaves out
#   fixes     name, version: what security advisories have for installed packages
#   wanted    (see read_versions) where there is one: a fix that an earlier ring has not tested is excluded
#   advising  the repositories that have advisories; none where those could not be read
# The family's where_fixes_hide says how a person finds out why the package manager does not offer a fix.
judge_updates() {
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    LC_ALL=C awk -F '\t' -v OFS='\t' -v work="$work" -v security_only="$security_only" "$version_functions"'
        function bare(name) { return name in plain ? plain[name] : name }
        function security(name, repository) { return name in fix ? 1 : repository in advising ? 0 : "?" }
        function hold(name, reason) {
            if (name in installed) print name, reason, security(name, origin[name] ""), installed[name], offered[name] > (work "/held")
            else print name, reason > (work "/held")
        }
        function is_untested(name) { return (name in tested) && (name in fix) && compare(fix[name] "", tested[name] "") > 0 }
        function leave_open(name) { print name > (work (security_only ? "/left-open" : "/open")) }
        BEGIN {
            printf "" > (work "/marked")
            while ((getline line <(work "/wanted")) > 0) if (split(line, pair, " ") == 2) tested[pair[1]] = pair[2]
        }
        FILENAME ~ /\/before$/ {
            name = $1
            if (substr(name, length(name) - length($2)) == "." $2) name = plain[$1] = substr(name, 1, length(name) - length($2) - 1)
            if (!(name in installed) || compare($3, installed[name] "") > 0) installed[name] = $3
            next
        }
        FILENAME ~ /\/advising$/ { advising[$1] = 1; next }
        FILENAME ~ /\/fixes$/ {
            if (($1 in installed) && compare($2, $1 in fix ? fix[$1] "" : installed[$1] "") > 0) fix[$1] = $2
            next
        }
        FILENAME ~ /\/allowed$/ { allowed[$1] = 1; next }
        FILENAME ~ /\/excluded$/ { excluded[$1] = 1; next }
        FILENAME ~ /\/replaced$/ { settled[$1] = 1; next }
        FILENAME ~ /\/plan$/ {
            name = bare($1)
            print $1, $2, $3, security(name, $5), $5 > (work "/marked")
            if (!settled[name]++ && (name in fix) && compare(fix[name] "", $3) > 0 && !is_untested(name)) leave_open(name)
            next
        }
        settled[$1]++ { next }
        { offered[$1] = $2; origin[$1] = $3 }
        !($1 in allowed) { hold($1, "held-before"); next }
        ($1 in excluded) || is_untested($1) { hold($1, "excluded"); next }
        !($1 in installed) { next }
        $1 in fix { leave_open($1) }
        !security_only { print $1 > (work "/kept"); next }
        $1 in fix { next }
        $3 in advising { others++; next }
        { print $1 > (work "/unmarked") }
        END {
            for (name in fix) if (!(name in settled)) {
                print name > (work "/hidden")
                if (security_only) leave_open(name)
            }
            print others + 0
        }' "$work/before" "$work/advising" "$work/fixes" "$work/allowed" "$work/excluded" "$work/replaced" "$work/plan" "$work/all" \
        >"$work/counts" 2>"$errors" || fail_to_write 'the plan'
    mv "$work/marked" "$work/plan"
    read -r others <"$work/counts" 2>"$errors" || fail_to_write 'the plan'
    [ "$others" -eq 0 ] || warn "Skipped, because only security updates were requested: $others other updates."
    [ ! -s "$work/unmarked" ] \
        || warn "Skipped, although they may be security updates: $(some_of "$work/unmarked"). To get them, install all updates."
    for list in open left-open; do
        [ ! -s "$work/$list" ] || warn "These security updates cannot be installed: $(some_of "$work/$list")."
    done
    [ ! -s "$work/hidden" ] || no_fix_arrives security-fix-hidden \
        "$family knows security fixes that it does not offer as updates: $(some_of "$work/hidden"). $where_fixes_hide"
}

# What goes although nothing replaces it is for a person to decide. A check only says so.
refuse_removals() {
    [ -s "$work/removals" ] || return 0
    cut -f 1 "$work/removals" >"$work/going"
    [ "$mode" = dry-run ] || finish 100 would-remove "The update would remove: $(some_of "$work/going")"
    needs_installation=1
    warn "These updates are only installed by hand, since they would remove: $(some_of "$work/going")"
}

# shellcheck disable=SC2046 # names without blanks
list_file_sums() { rpm -q --qf '[%{FILEDIGESTS}  %{FILENAMES}\n]' $(cut -f 1 "$work/plan") 3>&-; }

some_of() {
    LC_ALL=C sort "$1" | awk 'NR <= 20 { printf "%s%s", (NR > 1 ? " " : ""), $0 } END { if (NR > 20) printf " and %d more", NR - 20 }'
}

# A look that failed must not read as "none is".
forget_advisories() {
    [ -z "$security_only" ] || fail_because "$family-failed"
    fail_if_killed
    warn "Which of these are security updates could not be found out. $because"
    : >"$work/fixes"
    : >"$work/advising"
}

# list_packages for the families of rpm. A package is the distribution's where its vendor is that of glibc or of the release package.
# The family's find_advisories writes advisories (name, version, severity, CVE), which may have more than is open, and fails where they are
# not known. It is told "old-kernel" where a newer kernel is installed than runs.
rpm_list() {
    running=
    : >"$work/kernels"
    for modules in $(set +f; echo /lib/modules/*); do
        [ -d "$modules" ] || continue
        for image in "$modules/vmlinuz" "/boot/vmlinuz-${modules##*/}" "/boot/Image-${modules##*/}"; do
            [ -e "$image" ] || continue
            rpm -qf --qf "%{NAME}\t$rpm_version\t\n" "$image" 2>/dev/null | while IFS='	' read -r name version; do
                [ -z "$version" ] || printf '%s\t%s\t%s\n' "$name" "$version" "${modules##*/}"
            done >>"$work/kernels"
            break
        done
    done
    old_kernel=
    if [ -s "$work/kernels" ] && ! is_container; then
        running=$(uname -r)
        old_kernel=$(awk -F '\t' -v running="$running" "$version_functions"'
            { name[NR] = $1; version[NR] = $2; if ($3 == running) runs = NR }
            END { for (i in name) if (runs && name[i] == name[runs] && compare(version[i] "", version[runs] "") > 0) is_old = 1 }
            END { if (is_old) print "old-kernel" }' "$work/kernels")
    fi
    advised=
    if [ -s "$work/advising" ] && find_advisories "$old_kernel" >&2; then advised=1; else : >"$work/advisories"; fi
    ! grep -qsi baseos "$work/silent" || advised= # those of EPEL say nothing of the system itself
    : >>"$work/fixes"
    awk -F '\t' -v OFS='\t' -v running="$running" -v advised="$advised" -v release_packages="$release_packages" \
        -v others="$work/other-kernels" "$version_functions$rpm_list" \
        "$work/kernels" "$work/architectures" "$work/held" "$work/sorted" "$work/advisories" "$work/fixes" || return 1
    [ ! -s "$work/other-kernels" ] || print_kernel_offers
}

# Prints what the repositories offer for the kernels of other makers: for all, or for none where the family's offered_versions fails.
print_kernel_offers() {
    : >"$work/kernel-offers"
    while IFS='	' read -r name series; do
        offered_versions "$name" </dev/null >"$work/offered" || return 0
        awk -v series="$series" '$0 != "" { print "k\t" series "\t" $0; found = 1 } END { if (!found) print "k\t" series }' \
            "$work/offered" >>"$work/kernel-offers" || return 0
    done <"$work/other-kernels"
    cat "$work/kernel-offers"
}

# The vulnerabilities are unknown while security advisories are pending and none of them names a CVE. On Fedora they are always unknown,
# because its advisories only refer to Bugzilla, where a title may name some of the CVEs or none.
# shellcheck disable=SC2016 # awk's own text
rpm_list='
    function maker_of(vendor) { vendor = tolower(vendor); sub(/[ ,].*/, "", vendor); return vendor == "opensuse" ? "suse" : vendor }
    function is_open(name, version) { return (name in known_as) && compare(version, name in runs ? runs[name] "" : highest[name] "") > 0 }
    FILENAME ~ /\/kernels$/ { kernel[$1, $2] = $3; if ($3 == running) running_version = $2; next }
    FILENAME ~ /\/architectures$/ { several[$1] = 1; next }
    FILENAME ~ /\/held$/ { if ($2 == "held-before") held[$1] = 1; next }
    FILENAME ~ /\/sorted$/ {
        if ($1 == "gpg-pubkey") next
        name = $1 in several ? $1 "." $2 : $1
        if (!listed[name]++) known_as[$1] = known_as[$1] " " name
        if (!($1 in highest) || compare($3, highest[$1] "") > 0) highest[$1] = $3
        if ($1 ~ /^kernel/ && $3 == running_version) runs[$1] = $3
        if ($1 == "glibc" || $1 ~ release_packages) own[maker_of($8)] = 1
        if ($1 ~ /^fedora-release/) advised = ""
        source = $7; source_version = ""
        if (sub(/[.](no)?src[.]rpm$/, "", source) && match(source, /-[^-]+-[^-]+$/)) {
            source_version = substr($3, 1, index($3, ":")) substr(source, RSTART + 1); source = substr(source, 1, RSTART - 1)
        } else {
            source = $1
        }
        front[++count] = "p" OFS name OFS $3; maker[count] = maker_of($8)
        if ((($1, $3) in kernel) && match(kernel[$1, $3], /^[0-9]+[.][0-9]+/)) image[count] = $1 OFS substr(kernel[$1, $3], 1, RLENGTH)
        back[count] = OFS source OFS source_version OFS (($1, $3) in kernel ? kernel[$1, $3] : "") OFS ($1 in held)
        next
    }
    FILENAME ~ /\/advisories$/ {
        if (!(($1, $2) in open)) open[$1, $2] = is_open($1, $2)
        if (!open[$1, $2]) next
        named = 1
        for (i = split(known_as[$1], names, " "); i > 0; i--) print "f", names[i], $2, $3, $4
        next
    }
    !named && is_open($1, $2) && compare($2, highest[$1] "") > 0 { advised = "" }
    END {
        if (advised) print "a"
        for (i = 1; i <= count; i++) print front[i], (maker[i] in own ? "d" : "o"), back[i]
        for (i in image) if (!(maker[i] in own)) print image[i] > others
    }
'

# compare(a, b) for awk: the order of two [EPOCH:]VERSION-RELEASE, as rpm-version(7) has it. Below, at or above 0.
# shellcheck disable=SC2016 # awk's own text
version_functions='
    function compare(a, b,   first, second, i, order) {
        take_apart(a, first); take_apart(b, second)
        for (i = 1; i <= 3 && !order; i++) if (first[i] != "" && second[i] != "") order = compare_part(first[i] "", second[i] "")
        return order + 0
    }
    function take_apart(text, part) {
        part[1] = "0"; part[3] = ""
        if (match(text, /^[0-9]+:/)) { part[1] = substr(text, 1, RLENGTH - 1); text = substr(text, RLENGTH + 1) }
        if (match(text, /-[^-]*$/)) { part[3] = substr(text, RSTART + 1); text = substr(text, 1, RSTART - 1) }
        part[2] = text
    }
    function rank(run) { return run == "~" ? 0 : run == "" ? 1 : run == "^" ? 2 : run ~ /^[0-9]/ ? 4 : 3 }
    function first_run(text) { return match(text, /^([0-9]+|[A-Za-z]+|[~^])/) ? substr(text, 1, RLENGTH) : "" }
    function compare_part(a, b,   x, y) {
        while (a != "" || b != "") {
            sub(/^[^0-9A-Za-z~^]+/, "", a); sub(/^[^0-9A-Za-z~^]+/, "", b)
            x = first_run(a); y = first_run(b)
            if (rank(x) != rank(y)) return rank(x) - rank(y)
            a = substr(a, length(x) + 1); b = substr(b, length(y) + 1)
            if (rank(x) == 4) { sub(/^0+/, "", x); sub(/^0+/, "", y); if (length(x) != length(y)) return length(x) - length(y) }
            if (x "" != y "") return x "" < y "" ? -1 : 1
        }
        return 0
    }
'

# A script that runs after its package is installed fails nothing but itself.
warn_of_scripts() {
    explain hook-failed
    warn "A script of a package failed; the package is installed. $because"
    cause=
}
