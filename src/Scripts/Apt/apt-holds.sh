# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and apt-update.sh set and ask for variables
# Shares holds with unattended-upgrades, in both directions. Part of apt-update.sh.
#
#   NANNY_USE_BLACKLIST=1                      holds the packages in its Package-Blacklist
#   NANNY_BLOCKED_VERSIONS=NAME=VERSION[,...]  the versions that unattended-upgrades must not install; without it, none
#   NANNY_KEEP_BLOCKS=1                        leaves those of the previous run in place instead
#
# Ours are pins, because a pin names the version and so never keeps the next one out. So the Package-Blacklist is all the owner's.

# apt uses the first pin that matches a version, so this must sort before the owner's files.
block_file=/etc/apt/preferences.d/00-nannyorleans-holds

# print_negative_pins FILE: for each name and version in FILE, except an installed one.
print_negative_pins() {
    awk -F '\t' '
        FILENAME == ARGV[1] { if ($4 == "installed") is_installed[$1, $3] = 1; next }
        $2 != "" && !(($1, $2) in is_installed) {
            printf "Explanation: Held by NannyOrleans after a bad update.\nPackage: %s\nPin: version %s\nPin-Priority: -1\n\n", $1, $2
        }' "$work/before" "$1"
}

# Half a file would break apt, so it is renamed into place, from a name that apt ignores.
update_block_file() {
    [ -z "${NANNY_KEEP_BLOCKS:-}" ] || return 0
    [ "${NANNY_RESTART_SERVICES:-}" != alone ] || return 0 # such a task isn't told about holds
    if [ -z "${NANNY_BLOCKED_VERSIONS:-}" ] || ! command -v unattended-upgrade >/dev/null; then
        [ ! -e "$block_file" ] || rm -f "$block_file" || warn "$block_file is outdated, but could not be removed."
        return 0
    fi
    split_versions "$NANNY_BLOCKED_VERSIONS" "$work/to-block"
    print_negative_pins "$work/to-block" >"$work/blocks" 2>"$errors" || fail_to_write 'the list of held packages'
    ! cmp -s "$work/blocks" "$block_file" || return 0
    if mkdir -p "${block_file%/*}" && cp "$work/blocks" "$block_file~" && sync "$block_file~" && mv "$block_file~" "$block_file"; then
        hide_block_file
        warn_about_overridden_blocks
    else
        rm -f "$block_file~"
        warn "$block_file could not be written, so unattended-upgrades may install a held version."
    fi
}

warn_about_overridden_blocks() {
    overridden=$(list_candidates_of "$work/to-block" | grep -Fxf "$work/to-block" | cut -f 1 | xargs)
    [ -z "$overridden" ] || warn "Another apt pin overrides $block_file, so unattended-upgrades may install a held version of: $overridden."
}

# Our own runs go by the server's holds, and must still see a held version in order to report it as pending.
hide_block_file() {
    [ -e "$block_file" ] && [ ! -d "$work/preferences.d" ] || return 0
    pin_parts=${block_file%/*}/
    eval "$(apt-config shell pin_parts Dir::Etc::preferencesparts/d)"
    [ "$pin_parts" = "${block_file%/*}/" ] || return 0
    {
        mkdir "$work/preferences.d" \
            && find "$pin_parts" -mindepth 1 -maxdepth 1 ! -name "${block_file##*/}" -exec ln -s -t "$work/preferences.d" {} + \
            && printf 'Dir::Etc::PreferencesParts "%s";\n' "$work/preferences.d" >>"$work/apt.conf"
    } 2>"$errors" || fail_to_write 'the configuration for apt'
}

# For apply_version_holds.
list_candidates() {
    list_candidates_of "$work/asked-versions" -c "$work/apt.conf"
}

# list_candidates_of FILE [OPTION...]: prints the version that apt would install for each package in FILE.
list_candidates_of() {
    candidates_of=$1
    shift
    cut -f 1 "$candidates_of" | xargs apt-cache "$@" policy 3>&- | awk -v OFS='\t' '
        /^[^ ]/ { name = $1; sub(/:$/, "", name) }
        $1 == "Installed:" { installed = $2 "" }
        $1 == "Candidate:" && $2 != installed && $2 != "(none)" { print name, $2 }'
}

pin_superseded_away() {
    [ -s "$work/superseded" ] || return 0
    print_negative_pins "$work/superseded" >"$work/pins" 2>"$errors" || fail_to_write 'the list of held packages'
    put_pins_first
}

# Writes blacklisted, and sets has_blacklist. Nodes are left out, because their owners list packages only to prevent partial upgrades.
hold_blacklisted_packages() {
    : >"$work/blacklisted"
    [ -z "$host" ] || return 0
    sed -n 's/^Unattended-Upgrade::Package-Blacklist::[^ ]* "\(..*\)";$/\1/Ip' "$work/config" >"$work/blacklist"
    [ -s "$work/blacklist" ] || return 0
    # The entries are Python's regular expressions for the start of a name. One that doesn't compile counts as text.
    perl -e '
        open(my $list, "<", shift) or die "$!\n";
        my @patterns = map { chomp; my $entry = $_; eval { qr/^(?:$entry)/ } // qr/^\Q$entry\E/ } <$list>;
        while (<>) {
            my ($name, undef, undef, $state) = split /\t/;
            (my $bare = $name) =~ s/:.*//;
            print "$name\n" if $state eq "installed" && grep { $bare =~ $_ } @patterns;
        }' "$work/blacklist" "$work/before" >"$work/on-blacklist" 2>"$errors" 3>&- || fail_to_write 'the list of held packages'
    [ -s "$work/on-blacklist" ] || return 0
    has_blacklist=1
    [ -n "${NANNY_USE_BLACKLIST:-}" ] || return 0
    list_candidates_of "$work/on-blacklist" -c "$work/apt.conf" | cut -f 1 | tee "$work/blacklisted" >>"$work/patterns" 2>"$errors" \
        || fail_to_write 'the list of held packages'
    [ ! -s "$work/blacklisted" ] || warn "On hold, because Unattended-Upgrade::Package-Blacklist in /etc/apt/apt.conf.d names them: \
$(some_of "$work/blacklisted")."
}
