# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and release-update.sh set and ask for variables
# apt's sources, pins and default release: how they are rewritten for another release, and switched. Part of release-update.sh.
#
# A "view" is a copy of these files below $place/sources/NAME, each under its own path:
#   now   as they are
#   old   with Debian's "stable" and the like as the installed release, to look for pending updates
#   new   as they will be
# Rewriting a file a second time changes nothing. So the next run finishes a switch that was cut off between two files.

# Sets where apt has its files, and default_release.
find_apt_paths() {
    source_list='' source_parts='' pin_file='' pin_parts='' setting_file='' setting_parts='' system_lists='' default_release=''
    eval "$(apt-config shell source_list Dir::Etc::sourcelist/f source_parts Dir::Etc::sourceparts/d pin_file Dir::Etc::preferences/f \
        pin_parts Dir::Etc::preferencesparts/d setting_file Dir::Etc::main/f setting_parts Dir::Etc::parts/d \
        system_lists Dir::State::lists/d default_release APT::Default-Release)"
    case $system_lists in /?*/) ;; *) fail apt-failed 'apt does not say where its lists are.' ;; esac
    cp "$work/apt.conf" "$work/common.conf" 2>"$errors" || fail_to_write 'the configuration for apt'
}

# Prints kind and path of each file that apt reads, and that may name a release.
list_source_files() {
    set +f
    for file in "$source_list" "$source_parts"*.list "$source_parts"*.sources; do
        [ -f "$file" ] || continue
        case $file in *.sources) printf 'stanzas\t%s\n' "$file" ;; *) printf 'lines\t%s\n' "$file" ;; esac
    done
    for file in "$pin_file" "$pin_parts"*; do
        case ${file##*/} in *.pref) ;; *.* | *~) continue ;; esac
        [ ! -f "$file" ] || printf 'pins\t%s\n' "$file"
    done
    for file in "$setting_file" "$setting_parts"*; do
        case ${file##*/} in *.conf) ;; *.* | *~) continue ;; esac
        if [ -f "$file" ] && grep -qi Default-Release "$file"; then printf 'settings\t%s\n' "$file"; fi
    done
    set -f
}

# make_view NAME [CODE-NAME]: without a code name the files are copied. An address may have a password, so only root reads the copies.
make_view() {
    view=$place/sources/$1
    { mkdir -p "$view$source_parts" "$view$pin_parts" && chmod 700 "$place/sources"; } 2>"$errors" || fail_to_write "$view"
    while IFS='	' read -r kind file; do
        mkdir -p "$view${file%/*}" 2>"$errors" || fail_to_write "$view"
        if [ -n "${2:-}" ]; then
            LC_ALL=C awk -v kind="$kind" -v target="$2" -v old="$old_name" -v new="$new_name" "$suite_functions$source_rewriter" \
                "$work/known-sources" "$place/sources/now$file" 2>"$errors" >"$view$file" && continue
            rewritten=$?
            [ "$rewritten" -eq 3 ] || (exit "$rewritten") || fail_to_write "$view$file"
            cat "$place/sources/now$file" 2>"$errors" >"$view$file" || fail_to_write "$view$file"
        else
            cat "$file" 2>"$errors" >"$view$file" || fail_to_write "$view$file"
        fi
    done <"$place/files"
}

# use_view NAME LISTS CODE-NAME: from here on apt reads that view and that directory of lists, and writes nothing of the system's.
# The hooks of a refresh are left out: they would bring the system's own caches up to date with lists that it does not have.
use_view() {
    view=$place/sources/$1 lists=$2
    [ -d "$lists/partial" ] || mkdir -p "$lists/partial" 2>"$errors" || fail_to_write "$lists"
    {
        cat "$work/common.conf"
        printf '%s "%s";\n' Dir::Etc::sourcelist "$view$source_list" Dir::Etc::sourceparts "$view$source_parts" \
            Dir::Etc::preferences "$view$pin_file" Dir::Etc::preferencesparts "$view$pin_parts" Dir::State::lists "$lists/" \
            Dir::Cache::archives "$archives/" Dir::Cache::pkgcache "$scratch/$1.bin" Dir::Cache::srcpkgcache '' \
            APT::Get::Purge false APT::Get::Fix-Missing false APT::Ignore-Hold false APT::Default-Release "$(default_release_as "$3")"
        printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success
    } >"$work/apt.conf" 2>"$errors" || fail_to_write 'the configuration for apt'
}

default_release_as() {
    [ -n "$default_release" ] && [ -n "$1" ] || return 0
    printf '%s\n' "$default_release" | awk -v target="$1" -v old="$old_name" "$suite_functions"'{ print default_release($0) }'
}

# Prints the files that the upgrade changes.
changing_files() {
    while IFS='	' read -r _ file; do
        cmp -s "$file" "$place/sources/new$file" || printf '%s\n' "$file"
    done <"$place/files"
}

# What a person has changed since the download must not be overwritten.
sources_are_as_planned() {
    [ "$(list_source_files)" = "$(cat "$place/files")" ] || return 1
    while IFS='	' read -r _ file; do
        cmp -s "$file" "$place/sources/now$file" || cmp -s "$file" "$place/sources/new$file" || return 1
    done <"$place/files"
}

# Writes each new file beside its old one, with the same owner and mode. apt passes over a name that ends with a tilde, and says nothing.
# A link stays a link: the file that it points to is changed.
prepare_switch() {
    changing_files >"$work/changing" || return 1
    : >"$work/switching"
    while IFS= read -r file; do
        real=$(readlink -f "$file") && printf '%s\n' "$real" >>"$work/switching" || return 1
        cp -p "$real" "$real.nanny~" && cat "$place/sources/new$file" >"$real.nanny~" && sync "$real.nanny~" || return 1
    done <"$work/changing"
}

cancel_switch() { while IFS= read -r real; do rm -f "$real.nanny~"; done <"$work/switching"; }

# One process renames all files, so that there is next to no time between the first and the last.
switch_sources() {
    perl -ne 'chomp; next if $seen{$_}++; rename("$_.nanny~", $_) or die "$_ cannot be replaced: $!\n"' "$work/switching" 2>"$work/log" \
        || { cancel_switch; fail_because apt-failed; }
    [ ! -s "$work/changing" ] || printf 'nanny-patch: these files now name %s: %s\n' "$new_name" "$(some_of "$work/changing")" >&2

    # Without its lists apt would know no package until the next refresh. They are renamed into place, so that none is ever cut off.
    mkdir -p "${system_lists}partial"
    find "$system_lists" -maxdepth 1 ! -type d ! -name lock -delete
    find "$lists/" -maxdepth 1 ! -type d ! -name lock | while IFS= read -r file; do
        cp -a "$file" "${system_lists}partial/" && mv "${system_lists}partial/${file##*/}" "$system_lists" || exit 1
    done || warn 'The package lists could not be copied. Run "apt-get update" after the upgrade.'
}

# For awk, with old and target as code names.
suite_functions='
    # The code name counts as a word: bookworm-pgdg, cloud-sdk-bookworm, bookworm/mongodb-org/7.0.
    function renamed(text, name, other,   out) {
        while (match(text, "(^|[^A-Za-z])" name "([^A-Za-z]|$)")) {
            if (substr(text, RSTART, length(name)) != name) RSTART++
            out = out substr(text, 1, RSTART - 1) other
            text = substr(text, RSTART + length(name))
        }
        return out text
    }
    function default_release(text) { return text ~ /^((old)*stable|[0-9][0-9.*]*)$/ ? target : renamed(text, old, target) }
    function release_of(codename) { sub(/[-\/].*/, "", codename); return codename }
    # 0 for what is no release of Debian.
    function rank_of(name) { return index(" jessie stretch buster bullseye bookworm trixie forky duke sid experimental rc ", " " name " ") }
    # apt names an address without its password, and with other escapes.
    function key_of(address, suite) {
        address = tolower(address); sub(/\/\/[^\/]*@/, "", address); gsub(/%[0-9a-f][0-9a-f]|[^a-z0-9]/, "", address)
        return address " " suite
    }
'

# Reads known-sources (see release-lists.sh), and prints the second file for the release target. Ends with 3 where it changes nothing.
# Only words are replaced: comments, options and disabled entries stay as they are.
source_rewriter='
    function debians_codename(addresses, suite,   address, i) {
        for (i = split(addresses, address, /[ \t\r]+/); i > 0; i--) {
            if (key_of(address[i] "", suite) in codename_of) return codename_of[key_of(address[i] "", suite)]
        }
        return ""
    }
    function moved(addresses, suite,   codename, release) {
        codename = debians_codename(addresses, suite); release = release_of(codename)
        if (rank_of(release) < rank_of(old)) return renamed(suite, old, target)
        if (release == old) is_debians = 1
        if (suite ~ /^((old)*stable|proposed-updates)/ || release == new || release == old) return renamed(codename, release, target)
        return suite
    }
    # Debian 12 has moved firmware out of non-free.
    function with_firmware(text, components) {
        if (target != "bookworm" || old != "bullseye" || !is_debians || components ~ /non-free-firmware/) return text
        if (!match(text, /[ \t:]non-free([ \t\r]|$)/)) return text
        return substr(text, 1, RSTART + 8) " non-free-firmware" substr(text, RSTART + 9)
    }
    function one_line(text,   comment, head, address, suite) {
        if (match(text, /#/)) { comment = substr(text, RSTART); text = substr(text, 1, RSTART - 1) }
        if (!match(text, /^[ \t]*deb(-src)?[ \t]+(\[[^]]*\][ \t]*)?[^ \t[][^ \t]*[ \t]+/)) return text comment
        head = substr(text, 1, RLENGTH); text = substr(text, RLENGTH + 1)
        address = head; sub(/[ \t]+$/, "", address); sub(/^[ \t]*deb(-src)?[ \t]+(\[[^]]*\][ \t]*)?/, "", address)
        suite = text; sub(/[ \t\r].*/, "", suite); text = substr(text, length(suite) + 1)
        is_debians = 0
        suite = moved(address, suite)
        return head suite with_firmware(text, text) comment
    }
    function moved_words(addresses, text,   out, suite) {
        while (match(text, /[^ \t\r]+/)) {
            out = out substr(text, 1, RSTART - 1); suite = substr(text, RSTART, RLENGTH); text = substr(text, RSTART + RLENGTH)
            out = out moved(addresses, suite)
        }
        return out text
    }
    # A field may go on over lines that begin with a blank, and the fields come in any order.
    function end_stanza(   i, name, is_enabled, text) {
        split("", value); split("", field); split("", label)
        for (i = 1; i <= count; i++) {
            if (line[i] ~ /^#/) continue
            if (match(line[i], /^[^ \t:]+[ \t]*:/)) {
                label[i] = substr(line[i], 1, RLENGTH); name = tolower(label[i]); sub(/[ \t]*:$/, "", name)
            }
            field[i] = name; value[name] = value[name] " " substr(line[i], length(label[i]) + 1)
        }
        is_enabled = tolower(value["enabled"]) !~ /^[ \t]*(no|false|off|without|disable|0)[ \t\r]*$/
        is_debians = 0
        for (i = 1; i <= count; i++) {
            result[i] = line[i]
            if (!is_enabled || field[i] != "suites") continue
            result[i] = label[i] moved_words(value["uris"] "", substr(line[i], length(label[i]) + 1))
        }
        for (i = 1; i <= count; i++) {
            put(line[i] "", field[i] == "components" ? with_firmware(line[i] "", value["components"] "") : result[i] "")
        }
        count = 0
    }
    function setting(text,   head, name) {
        if (text ~ /^[ \t]*(#|\/\/)/ || !match(tolower(text), /default-release[ \t]+"/)) return text
        head = substr(text, 1, RSTART + RLENGTH - 1); text = substr(text, RSTART + RLENGTH)
        name = text; sub(/".*/, "", name)
        return head default_release(name) substr(text, length(name) + 1)
    }
    function put(before, after) { print after; if (after != before) is_changed = 1 }

    FILENAME == ARGV[1] { split($0, known, "\t"); if (known[5] == "debian") codename_of[key_of(known[1] "", known[2] "")] = known[6]; next }
    kind == "lines" { put($0, one_line($0)) }
    kind == "stanzas" && /^\r?$/ { end_stanza(); print; next }
    kind == "stanzas" { line[++count] = $0 }
    kind == "pins" { put($0, tolower($0) ~ /^pin:[ \t]*release/ ? renamed($0, old, target) : $0) }
    kind == "settings" { put($0, setting($0)) }
    END { end_stanza(); exit is_changed ? 0 : 3 }
'
