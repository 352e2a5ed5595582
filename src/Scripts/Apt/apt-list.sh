# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and apt-update.sh set and ask for variables
# All packages of dpkg, whose they are, and what Proxmox's changelogs say of them and of newer ones. Part of apt-update.sh.

# A run that has asked for all versions already does not ask again: after an installation, apt would first make a new cache.
list_packages() {
    [ -s "$work/archive-list" ] || return 1
    tables=$work/version-tables
    if ! has_all_versions; then
        tables=$work/installed-tables
        awk -F '\t' '$4 != "not-installed" && $4 != "config-files" { print $1 }' "$work/after" \
            | xargs apt-cache -c "$work/apt.conf" policy >"$tables" || return 1
    fi
    running=
    [ -z "$is_proxmox" ] || running=$(uname -r)
    export work # for awk's own call of apt-cache
    awk -F '\t' -v OFS='\t' -v native="$native" -v running="$running" -v tables="$tables" \
        "$system_functions$origin_functions$apt_list" "$work/archive-list" "$work/query" "$tables" "$work/held" \
        >"$work/dpkg-list" || return 1
    : >"$work/in-service"
    if grep -q '	l$' "$work/dpkg-list"; then find_leftovers_in_service >"$work/in-service" || return 1; fi
    awk -F '\t' 'FILENAME == ARGV[1] { runs[$0] = 1; next } { mark = $10 == "l" && ($2 in runs) ? "r" : ""; print $0 mark }' \
        "$work/in-service" "$work/dpkg-list" || return 1
    [ ! -s "$work/own-changelogs" ] || read_own_changelogs || return 1
    [ ! -s "$work/changelogs" ] || read_changelogs
}

# Somebody else may have installed a package meanwhile.
has_all_versions() {
    [ -s "$work/version-list" ] && awk -F '\t' '
        FILENAME == ARGV[1] { known[$1, $2] = 1; next }
        $4 != "not-installed" && $4 != "config-files" && !(($1, $3) in known) { exit 1 }' "$work/version-list" "$work/after"
}

# Prints the leftovers whose code a service runs. Where its program is one, the libraries go with that and are not named.
# The program is the first file of a process that has code.
find_leftovers_in_service() {
    set +f
    set -- /proc/[0-9]*/maps
    set -f
    grep -sHE '^[^ ]+ ..x. [^ ]+ [^ ]+ [1-9][0-9]* +/' "$@" >"$work/mapped"
    [ $? -le 2 ] || return 1 # 2: a process has ended meanwhile
    awk -F '\t' -v native="$native" '
        function merged(path) { sub(/^\/usr\//, "/", path); return path }
        function read_files(name, file,   path) {
            while ((getline path <file) > 0) owner[merged(path)] = name
            close(file)
        }
        FILENAME == ARGV[1] {
            if ($10 != "l") next
            read_files($2, "/var/lib/dpkg/info/" $2 ".list"); read_files($2, "/var/lib/dpkg/info/" $2 ":" native ".list")
            next
        }
        {
            split($0, part, "/"); pid = part[3]; is_program = !files[pid]++
            path = $0; sub(/^[^ ]+ [^\/]*/, "", path); sub(/ \(deleted\)$/, "", path); path = merged(path)
            if (!(path in owner) || (pid in is_old_program)) next
            if (is_program) is_old_program[pid] = 1
            if (!seen[pid, owner[path]]++) print pid, owner[path]
        }' "$work/dpkg-list" "$work/mapped" >"$work/leftovers-loaded" || return 1
    prepare_naming
    while read -r pid leftover; do
        if name_process "$pid" && [ -n "$is_service" ]; then printf '%s\n' "$leftover"; fi
    done <"$work/leftovers-loaded"
}

# Whose an archive is, and whose a version that no archive has any more. The Release file tells the first: its address may be any mirror's.
origin_functions='
    function release_field(fields, key,   text) {
        if (!match(fields, "," key "=")) return ""
        text = substr(fields, RSTART + 3); sub(/,[voanlcb]=.*/, "", text); gsub(/\t/, " ", text)
        return text
    }
    # Sets whose[list] and title[list]. aptly writes its prefix and the release as the origin: "nameless" is a mirror or a vendor.
    function judge_archive(list, fields,   origin, label, suite, name, release, maker) {
        origin = release_field(fields, "o"); label = release_field(fields, "l"); suite = release_field(fields, "a")
        name = release_field(fields, "n")
        if (name == "" || index(suite, name "-") == 1) name = suite # Ubuntu has its pocket there
        release = name; sub(/[-\/].*/, "", release)
        maker = tolower(origin)
        if (sub(/^ubuntuesm(apps)?$/, "ubuntu", maker)) paid[list] = origin
        title[list] = origin != "" ? origin : label
        if (title[list] != "" && name != "") title[list] = title[list] " " name
        whose[list] = "o"
        if (origin ~ /^Proxmox/ || label ~ /^Proxmox/) whose[list] = "p"
        else if (!(release in own_release) || (name " " suite) ~ /-backports/) return
        else if (maker in own_maker) whose[list] = "d"
        else if (origin == "" || substr(origin, length(origin) - length(name)) == " " name) {
            if (name ~ /-security$/) whose[list] = "d"; else nameless[list] = 1
        }
    }
    function address_of(list) { sub(/ .*/, "", list); return list }

    # The number of the release that a version names as its own, as "+deb12u1" and "0ubuntu0.24.04.1" do.
    function release_in(version,   found) {
        if (base != "ubuntu") {
            for (; match(version, /[+~]deb[0-9]+u[0-9]/); version = substr(version, RSTART + RLENGTH)) {
                found = substr(version, RSTART + 4, RLENGTH - 6)
            }
            return found
        }
        sub(/.*-/, "", version)
        return match(version, /[.~][1-9][02468][.]04/) ? substr(version, RSTART + 1, 5) : ""
    }
    function names_other_release(version) { return release_in(version) != "" && own_number != "" && release_in(version) != own_number }
    function has_foreign_mark(version) { return names_other_release(version) || has_foreign_word(version) }
    # A vendor writes a word of its own into the revision: "1~bookworm", "1.pgdg120+1", "0ubuntu1~ppa2", "1~bpo12+1".
    function has_foreign_word(version,   revision) {
        revision = version
        if (!sub(/.*-/, "", revision)) return version ~ /[~+.](bpo|ppa|local)/
        gsub(/deb[0-9]+u|[+]b[0-9]|nmu|dfsg|ds|really|exp/, "", revision)
        if (base == "ubuntu") gsub(/ubuntu|build|esm|fakesync|willsync/, "", revision)
        if (os["ID"] != "debian") gsub(/devuan|rpi/, "", revision)
        return revision ~ /[A-Za-z]/
    }
    function words_of(version) { sub(/.*-/, "", version); gsub(/[^A-Za-z]+/, " ", version); return version }
    # A word that the distribution has in its next version too is its own.
    function has_own_words(name, version) {
        return (name in newer_own) && words_of(version) == words_of(newer_own[name] "") \
            && release_in(version) == release_in(newer_own[name] "")
    }
    function series_of(version) { return match(version, /^[0-9]+[.][0-9]+/) ? substr(version, 1, RLENGTH) : version }
    function upstream_series(version) { sub(/^[0-9]+:/, "", version); return series_of(version) }
    # Debian has builds with a wrong number, such as "+deb131u3", and "+deb11u1" in Debian 12. Its next version continues their series.
    function is_misnumbered(name, version) {
        if (base == "ubuntu" || !(name in newer_own) || has_foreign_word(version)) return 0
        return upstream_series(version) == upstream_series(newer_own[name] "")
    }
    # A build of the distribution that no archive has in any version, and that does not name this release. While the archive of the
    # release itself is missing, that is true of all packages and says nothing.
    function is_left_over(i) {
        if (origin[i] != "o" || kernel[i] != "" || (names[i] in newest_offer) || has_foreign_word(version[i] "")) return 0
        if (own_number == "" || !(("base-files" in own_version) || ("dpkg" in own_version))) return 0
        if (release_in(version[i] "") == "") return maintainer[i] ~ of_distribution
        return names_other_release(version[i] "") && (base != "ubuntu" || maintainer[i] ~ of_distribution)
    }

    # The version that has a hole is the one that the archive has dropped. "?" leaves it to the maintainer of the next version.
    function judge_dropped(i,   name) {
        name = names[i]
        if (tolower(maintainer[i]) ~ /^proxmox|@proxmox[.]com/ || version[i] ~ /[-+~.](pve|pmx|pmg|pbs)[0-9]/) return "p"
        if (has_foreign_mark(version[i] "") && !has_own_words(name, version[i] "") && !is_misnumbered(name, version[i] "")) return "o"
        if (own_number != "" && release_in(version[i] "") == own_number && (base != "ubuntu" || maintainer[i] ~ of_distribution)) return "d"
        if (name in newer_own) return maintainer[i] ~ of_distribution ? "d" : "?"
        if (name in offered_by_proxmox) return "p"
        # Each build of a kernel has a name of its own, which goes with it. Mainline builds of Ubuntu have the revision 060800.
        if (maintainer[i] !~ /debian-kernel@|kernel-team@lists[.]ubuntu/ || (name in own_version) || version[i] ~ /-0[0-9]/) return "o"
        return (source[i] in own_series) && !((source[i], series_of(version[i] "")) in own_series) ? "o" : "d"
    }
    function ask_for_maintainers(   i, file, command, line, name, said) {
        file = work "/doubts"
        for (i = 1; i <= count; i++) if (origin[i] == "?") print names[i] "=" newer_own[names[i]] > file
        close(file)
        command = "xargs apt-cache -c \"$work/apt.conf\" show <\"$work/doubts\" && echo End:"
        while ((command | getline line) > 0) {
            if (line ~ /^Package: /) name = substr(line, 10)
            if (line ~ /^Maintainer: /) said[name, substr(line, 13)] = 1
            if (line == "End:") is_answered = 1
        }
        close(command)
        for (i = 1; i <= count; i++) {
            name = names[i]; sub(/:.*/, "", name)
            if (origin[i] == "?") origin[i] = (name, maintainer[i]) in said ? "d" : "o"
        }
        return is_answered
    }
'

# Prints the packages, and writes changelogs, with a line for each source of Proxmox that has a newer version:
#   rank, the package to ask for, its version, "installed" or "pending", the version in use, the packages that get its numbers
# It writes own-changelogs too, with a line for each package of Proxmox: its source, the version of that, its name
apt_list='
    function kernel_of(name) {
        if (name ~ /^(proxmox|pve)-kernel-[0-9].*-pve(-signed)?$/) { gsub(/^[a-z]*-kernel-|-signed$/, "", name); return name }
        if (name ~ /-(dbg|dbgsym|signed-template)$/ || !sub(/^linux-(image|binary)-(unsigned-)?/, "", name)) return ""
        sub(/-unsigned$/, "", name)
        return name ~ /^[0-9]+[.][0-9]+[.-][0-9r]/ ? name : ""
    }
    # Signed kernels and metapackages have sources of their own. Advisories name the one that the kernel is built from.
    function name_kernel_source(i,   real) {
        real = version[i]; sub(/[+]b[0-9]+$/, "", real)
        if (source[i] ~ /^linux-(signed|meta)(-|$)/) {
            if (source[i] ~ /^linux-meta/ && real !~ /-/ && match(real, /^[0-9]+[.][0-9]+[.][0-9]+[.]/)) {
                real = substr(real, 1, RLENGTH - 1) "-" substr(real, RLENGTH + 1)
            }
            if (base == "ubuntu") sub(/[+][0-9]+$/, "", real)
            sub(/-(signed|meta)/, "", source[i]); sub(/-(amd64|arm64|i386)$/, "", source[i])
        } else if (!sub(/^proxmox-kernel-signed-/, "proxmox-kernel-", source[i])) {
            return
        }
        source_version[i] = real
    }
    function kernel_series(name) { return sub(/^(proxmox|pve)-kernel-/, "", name) && name ~ /^[0-9]/ ? series_of(name) : "" }

    # Only the series that runs counts. Its metapackage has the version of its newest kernel.
    function want_kernel_changelogs(   i, in_use, owner) {
        for (i = 1; i <= count && running != ""; i++) {
            if (origin[i] == "p" && kernel[i] == running) { in_use = version[i]; owner = names[i] }
        }
        for (i = 1; i <= count && owner != ""; i++) {
            if (origin[i] != "p" || kernel_series(names[i] "") != series_of(running)) continue
            if (kernel[i] != "" && version[i] != in_use) print 0, names[i], version[i], "installed", in_use, owner > changelogs
            if (kernel[i] != "" || !(names[i] in pending) || series_of(version[i] "") != series_of(running)) continue
            print 1, names[i], pending[names[i]], "pending", in_use, owner > changelogs
        }
    }
    # Each series of the kernel was built from the source pve-kernel once, so that name does not tell whose entries they are.
    function want_own_changelogs(   i) {
        for (i = 1; i <= count; i++) {
            if (origin[i] != "p" || source[i] == "pve-kernel" || (kernel_series(source[i] "") != "" && kernel[i] == "")) continue
            print source[i], source_version[i], names[i] > (work "/own-changelogs")
        }
    }
    # True of a package that is a kernel of the same series as the kernel i, or brings one. Makers name their metapackages as they like.
    function brings_kernel(j, i,   offer) {
        offer = newest_offer[names[j]]; sub(/^[0-9]+:/, "", offer)
        if (series_of(offer) != series_of(kernel[i] "")) return 0
        if (origin[i] == "p") return kernel_series(names[j] "") != ""
        return names[j] ~ /^linux-image/ || (names[j] ~ /^linux-/ && origin[j] != "d" && maintainer[j] == maintainer[i])
    }
    # No advisory speaks for these kernels, so it matters whether updates still come for them.
    function print_kernel_offers(   i, j, found) {
        for (i = 1; i <= count; i++) {
            if (kernel[i] == "" || origin[i] == "d") continue
            found = 0
            for (j = 1; j <= count; j++) {
                if (!(names[j] in newest_offer) || (j != i && !brings_kernel(j, i))) continue
                print "k", series_of(kernel[i] ""), newest_offer[names[j]]; found = 1
            }
            if (!found) print "k", series_of(kernel[i] ""), ""
        }
    }
    # Those that guests and the network can reach come first.
    function want_other_changelogs(   i, key, first, members, rank) {
        for (i = 1; i <= count; i++) {
            if (origin[i] != "p" || !(names[i] in pending) || version[i] != source_version[i]) continue
            if (kernel_series(names[i] "") != "" || kernel_series(source[i] "") != "") continue
            key = source[i] " " version[i]
            if (!(key in first)) first[key] = i
            members[key] = members[key] " " names[i]
        }
        for (key in first) {
            i = first[key]
            rank = source[i] ~ /qemu|lxc|edk2|firmware|microcode|swtpm|tpms|access|http|corosync|ceph|zfs|grub|shim|systemd|frr/ ? 2 : 3
            print rank, names[i], pending[names[i]], "pending", version[i], substr(members[key], 2) > changelogs
        }
    }

    BEGIN {
        work = ENVIRON["work"]; changelogs = work "/changelogs"
        of_distribution = "[@.](debian[.](org|net)|ubuntu[.]com|canonical[.]com)>"
        read_system()
        base = os["ID"] == "ubuntu" || os["UBUNTU_CODENAME"] != "" ? "ubuntu" : "debian"
        own_maker[os["ID"]] = own_maker[base] = 1
        split("VERSION UBUNTU DEBIAN", keys, " ")
        for (i in keys) own_release[os[keys[i] "_CODENAME"]] = 1
        delete own_release[""]; delete own_maker[""]
        if (os["ID"] ~ /^(debian|ubuntu|raspbian)$/) own_number = os["VERSION_ID"]
    }
    FILENAME ~ /\/archive-list$/ {
        if (match($0, /^ *-?[0-9]+ /)) { list = substr($0, RLENGTH + 1); priority[list] = $0 + 0; whose[list] = "o" }
        else if (sub(/^ *release /, ",")) judge_archive(list, $0)
        else if (sub(/^ *origin /, "") && title[list] == "") title[list] = $0
        next
    }
    FILENAME == tables {
        if (/^[^ ]/) { name = $0; sub(/:$/, "", name); is_newer = 1; next }
        split($0, word, " ")
        if (word[1] == "Candidate:") candidate[name] = word[2] ""
        else if (/^( \*\*\*|    ) [^ ]/) {
            # The stars may be from before the installation.
            offer = (word[1] == "***" ? word[2] : word[1]) ""
            if ((name in place) && offer == version[place[name]]) { is_newer = 0; is_shown[name] = 1 }
        } else if (sub(/^ +-?[0-9]+ /, "") && / Packages$/) {
            offers[++rows] = name "\t" offer "\t" is_newer "\t" $0
            if (name ~ /^(base-files|dpkg|libc6)$/) has_base[address_of($0)] = 1
        }
        next
    }
    FILENAME ~ /\/held$/ { if ($2 == "preference") is_pinned[$1] = 1; next }
    has_files($4) {
        names[++count] = $2 == native || $2 == "all" ? $1 : $1 ":" $2
        place[names[count]] = count
        version[count] = $3 ""; is_held[count] = $5 == "hold"; source[count] = $6; source_version[count] = $7 ""; maintainer[count] = $8
        kernel[count] = kernel_of($1)
        name_kernel_source(count)
    }
    END {
        for (list in nameless) if (address_of(list) in has_base) whose[list] = "d"
        # Without a subscription, Ubuntu may list the archives of Pro with a negative priority. That for applications comes only with all.
        for (list in paid) if (paid[list] == "UbuntuESMApps" && whose[list] == "d" && priority[list] > 0) has_all_of_pro = 1
        order["d"] = 3; order["p"] = 2; order["o"] = 1
        for (row = 1; row <= rows; row++) {
            split(offers[row], word, "\t"); name = word[1]; offer = word[2] ""; list = word[4]
            if (!(name in place)) continue
            i = place[name]; kind = list in whose ? whose[list] : "o"
            if (!(name in newest_offer)) newest_offer[name] = offer
            if (kind == "d" && priority[list] > 0 && ((list in paid) || offer ~ /[+~]esm[0-9]/)) gets_pro[name] = 1
            if (kind == "d") {
                own_version[name] = offer; own_series[source[i]] = own_series[source[i], series_of(offer)] = 1
                if (word[3]) newer_own[name] = offer
            }
            if (kind != "p") is_elsewhere[name, offer] = 1
            else offered_by_proxmox[name] = 1
            if (kind == "p" && word[3] && !(name in pending) && (priority[list] >= 500 || offer == candidate[name])) pending[name] = offer
            if (offer != version[i] || order[kind] < order[origin[i]]) continue
            if (kind != origin[i] || title[list] < repository[i]) repository[i] = title[list]
            origin[i] = kind
        }
        for (i = 1; i <= count; i++) {
            if (!(names[i] in is_shown)) is_unseen++
            if ((names[i] in pending) && ((names[i], pending[names[i]]) in is_elsewhere)) delete pending[names[i]]
            if (origin[i] != "") continue
            origin[i] = judge_dropped(i); is_dropped[i] = 1
            if (origin[i] == "?") doubts++
        }
        if (is_unseen * 2 > count || (doubts && !ask_for_maintainers())) exit 1

        # A package that its source no longer builds goes with the others of the same build.
        # When those have moved on, as after a new number in the name of a library, no update comes for it.
        for (i = 1; i <= count; i++) if (origin[i] == "d" && (names[i] in own_version)) offered_build[source[i], source_version[i]] = 1
        for (i = 1; i <= count; i++) if (origin[i] == "d" && (names[i] in own_version)) offered_source[source[i]] = 1
        for (i = 1; i <= count; i++) {
            if (origin[i] != "d" || kernel[i] != "" || (names[i] in own_version) || !(source[i] in offered_source)) continue
            if (!((source[i], source_version[i]) in offered_build)) origin[i] = "o"
        }
        for (i = 1; i <= count; i++) if (origin[i] == "d") is_own_build[source[i], source_version[i]] = 1
        for (i = 1; i <= count; i++) {
            name = names[i]
            if (origin[i] == "o" && (i in is_dropped) && !(name in own_version) && !has_foreign_mark(version[i] "") \
                && ((source[i], source_version[i]) in is_own_build)) origin[i] = "d"
            if (name in is_pinned) is_held[i] = 1
            flags = is_left_over(i) ? "l" : ""
            if (origin[i] == "d" && (has_all_of_pro || (name in gets_pro))) flags = "s"
            print "p", name, version[i], origin[i], repository[i], source[i], source_version[i], kernel[i], is_held[i], flags
        }
        print_kernel_offers()
        want_own_changelogs()
        want_kernel_changelogs()
        want_other_changelogs()
    }
'

# Prints the entries of the changelogs that are on the disk: of one package for each version of a source.
read_own_changelogs() {
    sort -o "$work/own-changelogs" "$work/own-changelogs" || return 1
    last_read=
    while IFS='	' read -r source version name; do
        [ "$last_read" != "$source $version" ] || continue
        file=/usr/share/doc/${name%:*}/changelog.Debian.gz
        [ -f "$file" ] || file=/usr/share/doc/${name%:*}/changelog.gz
        [ -f "$file" ] || continue
        gzip -dc "$file" 2>/dev/null | print_entries "$source"
        last_read="$source $version"
    done <"$work/own-changelogs"
    return 0
}

# Prints the entries of the changelog on standard input that name numbers or the kernel of Ubuntu that they update to, and the first entry
# of a kernel for its day. Some entries only pick commits from a tag of Ubuntu, so the words before the tag count. A tag such as 28.28i3
# comes after 28.28.
print_entries() {
    head -c 1048576 | awk -v source="$1" '
        function end_item(   tag, is_update) {
            if (built_on == "" && is_kernel && match(item, /Ubuntu[- ](hwe-[0-9.]+-)?[0-9]+[.][0-9]+[.]0-[0-9]+[.][0-9]+/)) {
                tag = substr(item, RSTART, RLENGTH); item = tolower(substr(item, 1, RSTART - 1))
                sub(/^Ubuntu.(hwe-[0-9.]+-)?/, "", tag)
                is_update = item ~ /^ *[*] +(update|rebase)/ && item !~ /pick|backport|from|since|revert/
                if (is_update && index(tag, series ".") == 1) built_on = tag
            }
            item = ""
        }
        function end_entry() {
            end_item()
            if (version != "" && (cves != "" || built_on != "" || (is_kernel && entries == 1))) {
                print "c\t" source "\t" version "\t" day "\t" built_on "\t" substr(cves, 2)
            }
            cves = built_on = day = ""
        }
        BEGIN { is_kernel = source ~ /^proxmox-kernel-[0-9]/; series = substr(source, 16) }
        /^[a-z0-9][^ ]* \([0-9][0-9A-Za-z.+:~-]*\) / {
            end_entry()
            entries++; version = substr($2, 2, length($2) - 2)
            if ($1 ~ /-signed/ && version !~ /-/) sub(/[+]/, "-", version)
            next
        }
        /^ -- / {
            month = NF > 5 ? index("JanFebMarAprMayJunJulAugSepOctNovDec", $(NF - 3)) : 0
            if (month % 3 == 1) day = sprintf("%04d-%02d-%02d", $(NF - 2), (month + 2) / 3, $(NF - 4))
            next
        }
        /^ *[*-] / { end_item() }
        {
            item = item $0
            for (line = toupper($0); match(line, /CVE-[0-9][0-9][0-9][0-9]-[0-9][0-9][0-9][0-9]+/); line = substr(line, RSTART + RLENGTH)) {
                cve = substr(line, RSTART, RLENGTH)
                if (!index(cves " ", " " cve " ") && ++found <= 2000) cves = cves " " cve
            }
        }
        END { end_entry() }'
}

# Prints the fixes that the wanted changelogs name. apt fetches a changelog from where the Release file says, and asks nobody where that
# says nothing. A server that is silent or has none costs a check little: 12 changelogs, 10 seconds each, 30 in all, and 2 failures.
read_changelogs() {
    sort -o "$work/changelogs" "$work/changelogs" || return 1
    seconds
    deadline=$((now + 30)) asked=0 failures=0
    while IFS='	' read -r _ name version state in_use members; do
        if [ "$state" = installed ]; then
            dpkg --compare-versions "$version" gt "$in_use" || continue
            gzip -dc "/usr/share/doc/${name%:*}/changelog.Debian.gz" 2>/dev/null | name_fixes
            continue
        fi
        seconds
        asked=$((asked + 1))
        if [ "$asked" -gt 12 ] || [ "$failures" -ge 2 ] || [ "$now" -ge "$deadline" ]; then break; fi
        timeout 10 apt-get -qq -c "$work/apt.conf" -o Acquire::Retries=0 changelog -- "$name=$version" </dev/null 2>/dev/null \
            | head -c 1048576 >"$work/changelog"
        if [ -s "$work/changelog" ]; then
            name_fixes <"$work/changelog"
            case $name in proxmox-kernel-[0-9]*) print_entries "$name" <"$work/changelog" ;; esac
            continue
        fi
        printf 'nanny-patch: the changelog of %s %s could not be fetched\n' "$name" "$version" >&2
        failures=$((failures + 1))
    done <"$work/changelogs"
    return 0
}

# Prints the numbers in the entries above in_use of the changelog on standard input, for each of members. The first entry of a signed kernel
# has "+" in place of the "-" of its version.
name_fixes() {
    head -c 1048576 | awk -v in_use="$in_use" '
        function flush() { if (cves != "" && ++entries <= 100) print version cves; cves = "" }
        /^[a-z0-9][^ ]* \([0-9][0-9A-Za-z.+:~-]*\) / {
            flush()
            version = substr($2, 2, length($2) - 2)
            if ($1 ~ /-signed/ && version !~ /-/) sub(/[+]/, "-", version)
            if (version == in_use "") exit
            next
        }
        version != "" {
            for (line = toupper($0); match(line, /CVE-[0-9]+-[0-9]+/); line = substr(line, RSTART + RLENGTH)) {
                if (++found <= 2000) cves = cves " " substr(line, RSTART, RLENGTH)
            }
        }
        END { flush() }' | while read -r fixed cves; do
        dpkg --compare-versions "$fixed" gt "$in_use" || break
        dpkg --compare-versions "$fixed" le "$version" || continue
        for member in $members; do
            for cve in $cves; do printf 'f\t%s\t%s\t\t%s\n' "$member" "$fixed" "$cve"; done
        done
    done
}
