# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh sets and asks for variables
# The list of all installed packages, which "finish" adds to the document. PackageListText has its format and reads it.
#
# A package manager's part has list_packages, which prints these lines in any order. Tabs part their fields.
#   p, NAME, VERSION, ORIGIN, REPOSITORY, SOURCE, SOURCE VERSION, KERNEL, IS HELD    for each package of "after" that has files on disk;
#                                                                                    more of its FLAGS may follow
#   f, NAME, VERSION, SEVERITY, CVE                                                  a version that closes a hole
#   c, SOURCE, VERSION, DAY, UBUNTU'S KERNEL, CVES                                   an entry of a changelog of Proxmox
#   k, SERIES, VERSION                                                               an offer for a kernel that is not the distribution's
#   a                                                                                the repositories' advisories were read
# ORIGIN is d (the distribution's), p (Proxmox's) or o (other). It runs in a shell of its own, and fails rather than prints a part.

# An agent keeps 1 MiB of standard output, and of more only both ends.
document_limit=1040000

# Writes document-end: the member "installed" and the end of the document. That is extra knowledge: its failure fails nothing. The document
# is whole before this begins, so that neither a full disk nor a request to stop changes what it says.
find_list() {
    [ -z "$stopping" ] && [ "$restart_services" != alone ] && command -v sha256sum >/dev/null || return 1
    write_list >"$work/document-end" 3>/dev/null &
    child=$!
    wait "$child"
    case $? in
        0) return 0 ;;
        3) warn_of_long_list ;;
        *) printf 'nanny-patch: the list of installed packages could not be made\n' >&2 ;;
    esac
    [ -z "$stopping" ] || kill -TERM "$child" 2>/dev/null
    return 1
}

warn_of_long_list() {
    too_long='The list of installed packages is too long to be sent, so the vulnerabilities of this machine are not known.'
    too_long="$too_long Install its updates, or remove packages that it does not need."
    printf 'nanny-patch: %s\n' "$too_long" >&2
    sed -e "s/\"warnings\":\[/&\"$too_long\",/" -e 's/\(does not need[.]"\),\]/\1]/' "$work/document" >"$work/warned" \
        && mv "$work/warned" "$work/document"
}

# Ends with 3 where the list does not fit into the document. The line "z" is sorted last: it is missing where anything was cut off.
write_list() {
    export LC_ALL=C
    { list_packages && echo z; } >"$work/listed" && sort -u -o "$work/listed" "$work/listed" || return 1
    : >"$work/probe-list" && printf x >"$work/probe-list" || return 1 # see need_room
    text=$(awk -F '\t' -v family="$family" "$system_functions$list_text" "$work/after" "$work/listed") || return 1
    id=$(printf '%s\n' "$text" | sha256sum) || return 1
    id=${id%% *}
    [ "${#id}" -eq 64 ] || return 1
    if [ "$id" = "${NANNY_PACKAGES_KNOWN:-}" ]; then
        printf ',"installed":{"id":"%s"}}\n' "$id"
        return
    fi
    # Not with gsub, because the awks disagree about a backslash in its replacement: BusyBox 1.38 drops it.
    text=$(printf '%s\n' "$text" | awk -F '\t' 'BEGIN { OFS = "\\t" } { $1 = $1; printf "%s\\n", $0 } END { exit !/^end/ }') || return 1
    size=$(wc -c <"$work/document") || return 1
    [ $((size + ${#text})) -le "$document_limit" ] || return 3
    printf ',"installed":{"id":"%s","text":"%s"}}\n' "$id" "$text"
}

# For awk. read_system() sets os, by the keys of os-release. has_files(state) is true of a package that is not removed.
system_functions='
    function read_system(   file, line, key) {
        file = "/etc/os-release"
        if ((getline line <file) < 0) file = "/usr/lib/os-release"
        close(file)
        while ((getline line <file) > 0) {
            key = line; sub(/=.*/, "", key); sub(/^[^=]*=/, "", line); gsub(/["\047\r]/, "", line); sub(/[ \t]+$/, "", line)
            os[key] = line
        }
    }
    function has_files(state) { return state != "not-installed" && state != "config-files" }
'

# Makes the text of the sorted lines. What JSON would have to escape, or is not ASCII, becomes "?": no package manager has it in a name.
list_text='
    function plain(text) { gsub(/[^ -~]|["\\]/, "?", text); return substr(text, 1, 200) }
    function put(line) { sub(/\t+$/, "", line); print line; lines++ }
    function put_fix() { if (fix != "") put(fix "\t" cves); fix = "" }
    FILENAME ~ /\/after$/ { if (has_files($4)) missing[$1, $3] = 1; next }
    !begun++ {
        read_system()
        put("packages-1\t" family "\t" ($0 == "a") "\t" (os["ID"] == "" ? "linux" : plain(os["ID"] "")) "\t" \
            plain(os["VERSION_ID"] "") "\t" plain(os["VERSION_CODENAME"] ""))
    }
    $1 == "f" && $2 != "" && $3 != "" && $5 ~ /^CVE-[0-9][0-9][0-9][0-9]-[0-9][0-9][0-9][0-9]+$/ {
        key = "f\t" plain($2) "\t" plain($3) "\t" plain($4)
        if (key == fix) { cves = cves " " $5; next }
        put_fix(); fix = key; cves = $5
    }
    $1 == "c" && $2 != "" && $3 != "" { put("c\t" plain($2) "\t" plain($3) "\t" plain($4) "\t" plain($5) "\t" $6) }
    $1 == "k" && $2 != "" { put_fix(); put("k\t" plain($2) "\t" plain($3)) }
    $1 == "p" && $2 != "" && $3 != "" && $4 ~ /^[dpo]$/ {
        put_fix()
        delete missing[$2, $3]
        put("p\t" plain($2) "\t" plain($3) "\t" $4 ($9 ? "h" : "") $10 "\t" plain($5) "\t" ($6 "" == $2 "" ? "" : plain($6)) "\t" \
            ($7 "" == $3 "" ? "" : plain($7)) "\t" plain($8))
    }
    { last = $0 }
    END {
        for (key in missing) exit 1
        if (last != "z") exit 1
        print "end\t" (lines - 1)
    }
'
