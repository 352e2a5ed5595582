# shellcheck shell=sh disable=SC2034,SC2154 # common.sh and apt-update.sh set and ask for variables
# apt's sources: their lists are fetched, and it is made sure that fixes can come from them. Part of apt-update.sh.

# Unknown is not zero: a list that could not be fetched may hide updates, so one failed repository fails the run even
# where others answered. Error-Mode (apt 2.1) makes apt-get say so; older ones only warn, hence the look at the log.
refresh_lists() {
    lock_deadline
    fetched=1
    while ! all_lists_are_fetched; do
        if ! lock_is_taken; then
            fetched=
            break
        fi
        wait_for_lock
    done
    # First, whatever else has failed: the cure for another repository that has changed would accept a later release, too.
    judge_sources || [ -z "$fetched" ] \
        || fail apt-failed "apt-get cannot list its sources: $(quote_output "$(head -n 3 "$work/targets-log")")."
    refuse_later_releases
    [ -n "$fetched" ] || subscription_alone_is_missing || fail_because apt-failed
    while IFS='	' read -r finding code message; do
        case $finding in
            failure) fail "$code" "$message" ;;
            gap) no_fix_arrives "$code" "$message" ;;
        esac
    done <"$work/sources"
    [ -n "$fetched" ] || warn "The enterprise repository refuses this host (401): it has no valid subscription.\
 Updates come from the other repositories alone."
}

# Debian's installer leaves its DVD among the sources. It never has updates, but fails each refresh, and apt may ask for it to be inserted.
hide_disc_sources() {
    source_list=/etc/apt/sources.list
    disc='^[[:space:]]*deb(-src)?[[:space:]]+(\[[^]]*\][[:space:]]*)?cdrom:'
    grep -qsE "$disc" "$source_list" || return 0
    {
        sed -E "s/$disc/# &/" "$source_list" >"$work/sources.list" \
            && printf 'Dir::Etc::SourceList "%s";\nAPT::Get::List-Cleanup "false";\n' "$work/sources.list" >>"$work/apt.conf"
    } 2>"$errors" || fail_to_write 'the configuration for apt'
    warn "The installation disc in $source_list was ignored, because it never has updates. Remove the line with \"cdrom:\" there."
}

# "stable" becomes "oldstable" and stays the same release. apt accepts that by itself since 2.1.10.
all_lists_are_fetched() {
    if [ -n "${is_offline:-}" ]; then
        recall_download
        return 0
    fi
    logged end apt-get -q -c "$work/apt.conf" -o APT::Update::Error-Mode=any -o Acquire::AllowReleaseInfoChange::Suite=true \
        -o "DPkg::Lock::Timeout=$lock_timeout" -o pkgCacheFile::Generate=false update
    refreshed=$?
    forget_old_cache
    [ "$refreshed" -eq 0 ] || return "$refreshed"
    grep '^W: \(Failed to fetch\|Some index files failed\|The repository .*\( signed\|have a Release file\)\)' "$work/log" >"$work/complaints" || return 0
    ! grep -qv '^W: The repository ' "$work/complaints"
}

# "apt-get update" would make its cache again each time: half of a check. That is left to the next command, which does it when a
# file has another size or time. That may miss a new list, so the cache is removed when one has come.
forget_old_cache() {
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    awk -F '"' '
        function below(parent, path) { return path ~ /^\// ? path : parent "/" path }
        FILENAME == ARGV[1] { setting[tolower($1)] = $2; next }
        /^Get:/ && !/ (InRelease|Release|Release[.]gpg)( \[[^]]*\])?$/ { has_new_list = 1 }
        END {
            for (i = split("pkgcache srcpkgcache", names, " "); i > 0 && has_new_list; i--) {
                file = setting["dir::cache::" names[i] " "]
                if (file != "") print below(below(setting["dir "] "", setting["dir::cache "] ""), file)
            }
        }' "$work/config" "$work/log" >"$work/caches"
    while IFS= read -r cache; do [ ! -f "$cache" ] || rm -f -- "$cache"; done <"$work/caches"
}

# Nothing pending is only known where there is a list that could say otherwise. What is pending is of the installed release.
need_lists() {
    if [ -s "$work/plan" ]; then
        [ -z "$has_later" ] || refuse_later_packages
    elif [ -z "$has_lists" ]; then
        fail no-repositories 'apt has no package list (no repository, or none with a usable index): pending updates are unknown.'
    fi
}

# Whether all that failed is the enterprise repository, which answers 401 without a subscription. The other lists were fetched.
subscription_alone_is_missing() {
    grep -q '^Err:.* https\{0,1\}://enterprise\.proxmox\.com/' "$work/log" && grep -q '401  *Unauthorized' "$work/log" || return 1
    ! grep '^Err:\|^E: \|^W: Failed to fetch' "$work/log" | grep -vq '://enterprise\.proxmox\.com/\|^E: Some index files failed'
}

# Sets has_lists, has_later, has_unsecured and codename, and writes sources, from the Release files and the log of "apt-get update".
# Tabs part its fields:
#   own, GROUP, LIST                    a list of the installed release; GROUP is "distribution" or "proxmox"
#   later, GROUP, LIST, SOURCE, NAME    one of a later release
#   moved, GROUP, LIST, SOURCE          the same, where apt has refused the change and still has the old list
#   unsecured, COMPONENT, LIST, SOURCE  a list of a component that the security archive SOURCE has, and is not asked for
#   gap or failure, CODE, MESSAGE       why no fix can arrive
# LIST is as "apt-cache policy" names it, SOURCE is for a person.
#
# apt-get is shown no lists: it would read them all first, which takes most of a second where it keeps no cache.
judge_sources() {
    has_lists='' has_later='' has_unsecured='' codename=''
    : >"$work/sources"
    # shellcheck disable=SC2016 # apt-get's placeholders, not the shell's
    apt-get -c "$work/apt.conf" indextargets --no-release-info -o "Dir::State::lists=$work/no-lists/" -o Dir::State::status=/dev/null \
        -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= \
        --format '$(FILENAME)	$(METAKEY)	$(SITE)	$(RELEASE)	$(COMPONENT)	$(ARCHITECTURE)	$(SOURCESENTRY)	$(DESCRIPTION)' \
        'Created-By: Packages' >"$work/targets" 2>"$work/targets-log" 3>&- || return 1
    LC_ALL=C awk -F '\t' -v OFS='\t' -v host="$host" -v native="$native" -v own_list="$work/sources.list" "$source_functions" \
        "$work/config" "$work/before" "$work/log" "$work/targets" >"$work/sources" 2>"$errors" || fail_to_write 'the list of sources'
    while IFS='	' read -r finding value _; do
        case $finding in
            lists) has_lists=1 ;;
            later | moved) has_later=1 ;;
            unsecured) has_unsecured=1 ;;
            codename) codename=$value ;;
        esac
    done <"$work/sources"
}

# A later release may be among the sources, to take single packages from, where the installed one goes before it.
refuse_later_releases() {
    is_unstable=
    [ -n "$has_later" ] || return 0
    apt-cache -c "$work/apt.conf" policy >"$work/priorities" 2>/dev/null 3>&-
    apt-cache -c "$work/apt.conf" policy base-files >"$work/policy" 2>/dev/null 3>&-
    later=$(LC_ALL=C awk -F '\t' '
        function list_of(line) { sub(/^ *-?[0-9]+ /, "", line); return line }
        FILENAME ~ /\/priorities$/ { if (/^ *-?[0-9]+ /) priority[list_of($0)] = $0 + 0; next }
        FILENAME ~ /\/policy$/ { if (!/^       /) is_installed = /^ \*\*\* /; else if (is_installed) has_base[list_of($0)] = 1; next }
        $1 == "own" { has_own[$2] = 1; if (($3 in priority) && priority[$3] > own[$2]) own[$2] = priority[$3] }
        $1 == "later" || $1 == "moved" { kind[++count] = $1; group[count] = $2; list[count] = $3; source[count] = $4; release[count] = $5 }
        END {
            # For some months before a release, unstable calls itself by the number of that release.
            for (i = 1; i <= count; i++) if (source[i] ~ / (sid|unstable|ceres) / && (list[i] in has_base) && !has_own[group[i]]) exit
            for (i = 1; i <= count; i++) {
                if (kind[i] != "later" || !(list[i] in priority)) continue
                if (priority[list[i]] < 100 || priority[list[i]] < own[group[i]]) is_low[i] = has_low[release[i]] = 1
            }
            for (i = 1; i <= count; i++) {
                # apt names no priority of an empty list: it goes with the others of its release.
                if ((i in is_low) || (kind[i] == "later" && !(list[i] in priority) && (release[i] in has_low))) continue
                if (!said[source[i]]++ && ++named <= 4) printf "%s%s", (named > 1 ? "; " : ""), source[i]
            }
            if (!named) printf "-"
        }' "$work/priorities" "$work/policy" "$work/sources") || fail apt-failed 'The priorities of the sources cannot be read.'
    case $later in
        -) ;;
        '') follow_unstable ;;
        *) fail_of_later_release "$later" '' ;;
    esac
}

# The machine has unstable itself, which has no security archive.
follow_unstable() {
    has_later='' is_unstable=1
    grep -v '^gap	no-security-archive	' "$work/sources" >"$work/rest"
    mv "$work/rest" "$work/sources"
}

# A low priority does not keep a later release from a package that the installed release has in no such version. A pin for it is a decision,
# and covers the new packages that come with it.
refuse_later_packages() {
    cut -f 1 "$work/plan" | xargs apt-cache -c "$work/apt.conf" policy 3>&- >"$work/policy" || fail apt-failed 'apt-cache policy failed.'
    later=$(LC_ALL=C awk -F '\t' '
        FILENAME ~ /\/sources$/ { if ($1 == "later") { source[$3] = $4; release[$3] = $5 }; next }
        FILENAME ~ /\/plan$/ { planned[++count] = $1; to[$1] = $3; is_new[$1] = $2 == ""; next }
        /^[^ ]/ { name = $0; sub(/:$/, "", name); next }
        !/^       / { split($0, word, " "); version = word[1]; priority = word[2] + 0; next }
        (name in to) && version "" == to[name] "" {
            list = $0; sub(/^ *-?[0-9]+ /, "", list)
            if (!(list in source)) { is_elsewhere[name] = 1; next }
            is_in[name, release[list]] = 1
            if (priority == $0 + 0) from[name] = list
        }
        END {
            for (key in is_in) {
                split(key, word, SUBSEP)
                if (!(word[1] in from) && !(word[1] in is_elsewhere)) is_chosen[word[2]] = 1
            }
            for (i = 1; i <= count; i++) {
                name = planned[i]
                if (!(name in from) || (name in is_elsewhere) || (is_new[name] && (release[from[name]] in is_chosen))) continue
                if (++named <= 10) { names = names " " name; last = source[from[name]] }
            }
            if (named) print last "\t" names
        }' "$work/sources" "$work/plan" "$work/policy") || fail apt-failed 'The priorities of the sources cannot be read.'
    [ -n "$later" ] || return 0
    fail_of_later_release "${later%%	*}" \
        " In spite of its low priority these would come from it:${later#*	}. If you want that, pin them by name in /etc/apt/preferences.d."
}

# Whatever a mirror calls itself, the first number of base-files tells its release. The candidate counts, so that no hold or exclusion hides
# it. A derivative that counts in its own way, as Armbian does, has a hyphen or an epoch there.
refuse_later_base() {
    [ -n "$codename" ] && [ -z "$is_unstable" ] && [ -s "$work/base-files" ] || return 0
    read -r base_now base_offered base_source <"$work/base-files"
    case $base_now$base_offered in *[:-]*) return 0 ;; esac
    [ "${base_offered%%[!0-9]*}" -gt "${base_now%%[!0-9]*}" ] 2>/dev/null || return 0
    fail_of_later_release "$base_source has base-files $base_offered" ''
}

# A component without its part of the security archive matters where the machine has packages of it. One that another repository serves,
# as Proxmox does ZFS, is not of it.
report_unsecured() {
    [ -n "$has_unsecured" ] || return 0
    LC_ALL=C awk -F '\t' -v OFS='\t' '
        function flush() {
            if (of_candidate != "") print name, of_candidate; else if (of_any != "" && !is_served) print name, of_any
            of_candidate = of_any = is_served = ""
        }
        FILENAME ~ /\/sources$/ { if ($1 == "unsecured") component[$3] = $2 "\t" $4; next }
        /^[^ ]/ { flush(); name = $0; sub(/:$/, "", name); next }
        /^  Candidate: / { candidate = substr($0, 14); next }
        !/^       / { sub(/^ \*\*\*/, ""); split($0, word, " "); is_candidate = word[1] "" == candidate; next }
        sub(/^ *-?[0-9]+ /, "") && / Packages$/ {
            if ($0 in component) { of_any = component[$0]; if (is_candidate) of_candidate = of_any } else if (is_candidate) is_served = 1
        }
        END { flush() }' "$work/sources" "$work/version-tables" >"$work/unsecured" 2>"$errors" || fail_to_write 'the list of sources'
    [ -s "$work/unsecured" ] || return 0
    read -r _ _ security_source <"$work/unsecured"
    components=$(awk -F '\t' '!seen[$2]++ { printf "%s%s", sep, $2; sep = " " }' "$work/unsecured")
    no_fix_arrives no-security-archive "The security archive is used without \"$components\", so security fixes of these packages do not\
 arrive: $(some_of "$work/unsecured"). Add \"$components\" to the components of $security_source."
}

fail_of_later_release() {
    fail release-mismatch "This machine has the release $codename, but a source has a later one: $1. Nothing was installed.\
 Write \"$codename\" there in place of that release's name; keep endings such as \"-security\".$2"
}

# Whose a source is, and of which release, its Release file says: so a mirror counts at any address, and a vendor's "stable" does not.
# shellcheck disable=SC2016 # awk's own text
source_functions='
    function read_system(file,   line, key) {
        while ((getline line <file) > 0) {
            key = line; sub(/=.*/, "", key); sub(/^[^=]*=/, "", line); gsub(/["\047\r]/, "", line)
            os[key] = line
        }
    }
    # Of the present target: sets field, and is_listed when the repository has such a list, be it empty.
    function read_release(   file, line, key) {
        split("", field)
        is_listed = 0
        file = substr($1, 1, length($1) - length($2)) "InRelease"
        if (!exists(file)) sub(/InRelease$/, "Release", file)
        while ((getline line <file) > 0) {
            if (line ~ /^(Origin|Label|Suite|Codename|Version|Components):/) {
                key = line; sub(/:.*/, "", key); sub(/^[^:]*: */, "", line); gsub(/[\t\r]/, "", line)
                field[key] = line
            } else if (index(line, " " $2)) {
                is_listed = 1
                if ("Origin" in field && "Codename" in field) break
            }
        }
        close(file)
    }
    function exists(file,   line, result) { result = (getline line <file); close(file); return result >= 0 }
    function below(parent, path) { return path ~ /^\// ? path : parent "/" path }
    function has_list(   i) { for (i in endings) if (exists($1 endings[i])) return 1; return exists($1) }
    function release_of(name) { sub(/[-\/].*/, "", name); return tolower(name) }
    function number(version) {
        if (!match(version, base == "ubuntu" ? "^[0-9]+[.][0-9]+" : "^[0-9]+")) return 0
        return substr(version, 1, RLENGTH) + 0
    }
    function is_later(name, version, suite) {
        if (name == codename) return 0
        if ((name in rank) && (codename in rank)) return rank[name] > rank[codename]
        if (number(version) && installed_number) return number(version) > installed_number
        return suite ~ /^(testing|unstable|experimental)/
    }
    function is_installed_release(name) {
        if (name != "") return name == codename
        return installed_number && number(field["Version"] "") == installed_number
    }

    function source_in_file(   entry) {
        entry = $7; sub(/:[0-9]+$/, "", entry)
        return source " in " (entry == own_list ? "/etc/apt/sources.list" : entry)
    }

    # Backports and mirrors are told apart from the distribution itself, which alone says what components the machine uses.
    function judge_origin(   origin, name) {
        origin = tolower(field["Origin"])
        name = release_of(field["Codename"] "")
        if (origin == base || origin == os["ID"]) judge_release("distribution", "itself")
        else if (origin == base " backports") judge_release("distribution", "backports")
        else if (base == "debian" && origin == "proxmox") judge_release("proxmox")
        else if (is_nameless(origin, tolower(field["Codename"])) && is_numbered(name)) judge_release("distribution", "mirror")
    }
    # aptly writes its prefix and the name of the release as the origin.
    function is_nameless(origin, name) { return origin == "" || substr(origin, length(origin) - length(name)) == " " name }
    # A vendor may call any channel "sid".
    function is_numbered(name) { return name == codename || ((name in rank) && rank[name] < rank["sid"]) }

    function judge_release(group, kind,   name, moved) {
        name = release_of(field["Codename"] "")
        moved = release_of(changed[source] "")
        if (kind == "mirror" && !is_numbered(moved)) moved = ""
        if (is_later(name, field["Version"] "", field["Suite"] "")) {
            print "later", group, $8, source_in_file() " is " (name == "" ? field["Version"] : name), name
        } else if (moved != "" && (is_later(moved, "", "") || (moved != codename && !(moved in rank) && name == codename))) {
            print "moved", group, $8, source_in_file() " is " moved " now"
        } else if (is_installed_release(name) && kind != "backports") {
            print "own", group, $8
            if (kind == "mirror") return
            if (kind == "itself" && $5 != "" && $5 != "main") { component_of[$8] = $5; is_used[$5] = 1 }
            if (field["Suite"] == "testing") is_testing = 1
        }
    }

    # A mirror made with aptly has no origin of the distribution, and is known by its name. Freexian goes on where Debian has ended.
    function judge_security(   origin, name, wanted, is_pocket, is_main, i, offered) {
        is_main = is_listed && ($5 == "main" || $5 == "")
        origin = tolower(field["Origin"])
        name = release_of(field["Codename"] == "" && field["Suite"] !~ /stable/ ? field["Suite"] "" : field["Codename"] "")
        wanted = codename "-security"
        is_pocket = origin == base && (field["Suite"] " " $4) ~ /-security( |$)/
        if (is_pocket || field["Label"] ~ /^(Debian|Devuan)-Security$/ || origin == "freexian") {
            if (!is_installed_release(name)) { if (is_main) other_security = source; return }
        } else if ($4 != wanted || !is_nameless(origin, wanted)) {
            return
        }
        if (is_main) has_security = 1
        is_secured[last_part($5)] = 1
        for (i = split(field["Components"], offered, " "); i > 0 && $5 != ""; i--) secures[last_part(offered[i] "")] = source_in_file()
    }
    # Debian writes "updates/main" there.
    function last_part(path) { sub(/.*\//, "", path); return path }

    # The number of the Ceph release that the address names; 0 where it names none.
    function ceph_number(   name) {
        for (name in ceph_numbers) if (tolower($3) ~ ("(ceph|debian)[-_]" name)) return ceph_numbers[name]
        return 0
    }
    function is_of_ceph(   path) {
        if (tolower(field["Origin"]) == base) return 0
        path = $3; sub(/^[^\/]*\/\/[^\/]*/, "", path)
        return tolower(path " " field["Origin"] " " field["Label"]) ~ /ceph/ || ceph_number() || $5 ~ /^(no-subscription|enterprise)$/
    }

    function judge_product(   product, name) {
        if ($5 ~ /^(pve|pbs|pmg|pdm)(-enterprise|-no-subscription|-?test)$/) product = substr($5, 1, 3)
        else if ($3 !~ /\.proxmox\.com\// && match($3, /\/debian\/(pve|pbs|pmg|pdm)\/?$/)) product = substr($3, RSTART + 8, 3)
        else if (("ceph" in runs) && ("pve" in runs) && is_of_ceph()) product = "ceph"
        else return
        name = release_of(field["Codename"] == "" ? $4 : field["Codename"] "")
        if (source in refused) is_refused[product] = 1
        else if (!is_listed && !has_list()) return
        else if (codename != "" && name != codename && ((name in rank) || field["Origin"] == "Proxmox")) other_release[product] = source
        else if (product == "ceph" && ceph_number() && ceph_number() < runs["ceph"]) earlier_ceph = source
        else has_repository[product] = 1
    }

    function security_archive() {
        if (base == "devuan") return "http://deb.devuan.org/merged " codename "-security"
        if (base == "debian" && installed_number < 11) return "http://archive.debian.org/debian-security " codename "/updates"
        if (base == "debian") return "http://security.debian.org/debian-security " codename "-security"
        if (native ~ /^(amd64|i386)$/) return "http://security.ubuntu.com/ubuntu " codename "-security"
        return "http://ports.ubuntu.com/ubuntu-ports " codename "-security"
    }
    function security_line(   line, total, i, known) {
        line = "deb " security_archive() " main"
        total = split("contrib non-free non-free-firmware restricted universe multiverse", known, " ")
        for (i = 1; i <= total; i++) if (known[i] in is_used) line = line " " known[i]
        return line
    }

    function say_refused(title) {
        print "failure", "subscription-required", "The enterprise repository refuses this host (401): it has no valid subscription, " \
            "and there is no other repository of " title ". Its updates are unknown."
    }

    function say_product(product, title,   cure) {
        if (product in has_repository) return
        cure = "Under Updates, Repositories, add " product "-no-subscription, or " product "-enterprise with a subscription."
        if (product == "ceph") {
            cure = "Under Updates, Repositories, add that of the installed Ceph: No-Subscription, or Enterprise with a subscription."
        }
        if ((product in is_refused) && (product == "pve" || !("pve" in runs))) {
            say_refused(title)
        } else if (!(product in runs)) {
            return
        } else if (product == "ceph" && earlier_ceph != "") {
            print "gap", "wrong-proxmox-release", "The repository of Ceph (" earlier_ceph ") is older than the installed Ceph " \
                runs["ceph"] ", so no fix of Ceph arrives. " cure
        } else if (product in other_release) {
            print "gap", "wrong-proxmox-release", "The repository of " title " is of another release (" other_release[product] "), " \
                "so no fix of " title " arrives. Write \"" codename "\" there."
        } else {
            print "gap", "no-proxmox-repository", "No usable repository of " title " is enabled, so no fix of " title " arrives. " cure
        }
    }

    BEGIN {
        split(".lz4 .gz .xz .zst .bz2 .lzma", endings, " ")
        read_system(exists("/etc/os-release") ? "/etc/os-release" : "/usr/lib/os-release")
        # Testing and unstable have no number. A derivative is judged where it says what it is made of.
        if (os["ID"] ~ /^(debian|ubuntu|devuan|raspbian)$/) {
            base = os["ID"] == "raspbian" ? "debian" : os["ID"]
            installed_number = number(os["VERSION_ID"] "")
            if (installed_number) codename = os["VERSION_CODENAME"]
        } else if (os["UBUNTU_CODENAME"] != "") {
            base = "ubuntu"; codename = os["UBUNTU_CODENAME"]
        } else if (os["DEBIAN_CODENAME"] != "") {
            base = "debian"; codename = os["DEBIAN_CODENAME"]
        }
        if (codename !~ /^[a-z]+$/) codename = ""
        # Those that are not here are told apart by their numbers.
        order["debian"] = "jessie stretch buster bullseye bookworm trixie forky duke"
        order["devuan"] = "jessie ascii beowulf chimaera daedalus excalibur freia"
        order["ubuntu"] = "xenial bionic focal jammy kinetic lunar mantic noble oracular plucky questing resolute"
        for (i = split(order[base], names, " "); i > 0; i--) rank[names[i]] = i
        rank["sid"] = rank["ceres"] = 1000
        for (i = split("nautilus octopus pacific quincy reef squid tentacle", names, " "); i > 0; i--) ceph_numbers[names[i]] = 13 + i
        if (host != "") runs["pve"] = 1
        print "codename", codename
    }
    FILENAME ~ /\/config$/ { if (/^Dir(::State(::lists)?)? "/) { split($0, word, "\""); directory[word[1]] = word[2] }; next }
    FILENAME ~ /\/before$/ {
        if ($4 == "not-installed" || $4 == "config-files") next
        if ($1 == "proxmox-ve") has_metapackage = 1
        if ($1 == "pve-manager") runs["pve"] = 1
        if ($1 == "proxmox-backup-server") runs["pbs"] = 1
        if ($1 == "pmg-api") runs["pmg"] = 1
        if ($1 == "proxmox-datacenter-manager") runs["pdm"] = 1
        if ($1 ~ /^ceph-(osd|mon|mds)$/) runs["ceph"] = int($3) # not ceph-common, which every host has
        next
    }
    FILENAME ~ /\/log$/ {
        if (/^Err:[0-9]+ https?:\/\/enterprise\.proxmox\.com\//) { split($0, word, " "); refused[word[2] " " word[3]] = 1 }
        if (/^E: Repository .* changed its .Codename. value from /) {
            split($0, word, "\047"); sub(/ [^ ]*$/, "", word[2])
            changed[word[2]] = word[8]
        }
        next
    }
    {
        lists_directory = below(below(directory["Dir "] "", directory["Dir::State "] ""), directory["Dir::State::lists "] "")
        if (sub(/^.*\/no-lists\//, "", $1)) $1 = lists_directory "/" $1
        if ($5 ~ /^\$/) $5 = "" # a flat repository has neither component nor architecture
        if (!lists && has_list()) { lists = 1; print "lists" }
        source = $3 " " $4
        read_release()
        if (codename != "") judge_origin()
        if ($6 != native && $6 !~ /^(\$|$)/) next
        judge_security()
        judge_product()
    }
    END {
        say_product("pve", "Proxmox VE")
        say_product("pbs", "Proxmox Backup Server")
        say_product("pmg", "Proxmox Mail Gateway")
        say_product("pdm", "Proxmox Datacenter Manager")
        if ("pve" in runs) say_product("ceph", "Ceph")
        for (product in has_repository) has_any = 1
        for (source in refused) if (!has_any && !("pve" in runs)) say_refused("Proxmox")
        if (host != "" && !has_metapackage) {
            print "gap", "proxmox-ve-missing", "The package proxmox-ve is not installed, " \
                "so new kernels and new parts of Proxmox VE may not arrive. Install it: apt-get install proxmox-ve"
        }
        if (codename != "" && base == os["ID"] && !has_security && !is_testing) {
            print "gap", "no-security-archive", "No security archive of " codename " is among the sources of apt, " \
                "so security fixes do not arrive. " (other_security == "" ? "" : "This one is of another release: " other_security ". ") \
                "Add this line to /etc/apt/sources.list: " security_line()
        }
        if (has_security && !is_testing) for (list in component_of) {
            component = component_of[list]
            if ((component in secures) && !(component in is_secured)) print "unsecured", component, list, secures[component]
        }
    }
'

