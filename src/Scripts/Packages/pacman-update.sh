# shellcheck shell=sh disable=SC2034,SC2154,SC2317 # common.sh, which stands before this, sets and asks for variables
# The Arch family, with pacman. A plan is made over a copy of the repositories' lists: refreshed in place without an
# upgrade they would make the next installation of anything a partial upgrade.

steps='^(::|resolving dependencies|looking for|packages? \(|total (installed|download)|net upgrade|checking|loading package|downloading|warning: .* is newer than|\([0-9]+/[0-9]+\))|downloading\.\.\.$'
marks='^(error|errors occurred|==> error):?|^warning: .*(failed|could not)|exists in filesystem|^partition '
causes="lock-timeout unable to lock database|db.lck exists
no-space partition .* (is )?too full
clock certificate is not yet valid|certificate has expired
sandbox landlock is not supported|sandbox user
signature pgp signature|unknown trust|marginal trust|never be trusted|signature from .* (is )?(invalid|expired)
signature could not be looked up remotely|missing required signature|keyring (is )?not |from keyring|key .* could not be imported
signature [.]sig' from .*(404|open file)
repository-inconsistent \\(checksum\\)|expected download size exceeded
conflict exists in filesystem|exists in both|conflicting files|are in conflict|conflicting dependencies
hook-failed transaction hooks|command failed to execute|command terminated by signal|scriptlet
repository-unreachable failed to synchronize|failed retrieving|failed to retrieve|could not resolve host|failed to sync|download payload
database-damaged could not parse package description|corrupted database entry|could not fully load metadata|could not open file /.*/local/
broken-dependencies could not satisfy dependencies|cannot resolve|breaks dependency|unable to satisfy
"

main() {
    begin pacman "package database of pacman" "$@"
    command -v pacman >/dev/null || fail unsupported 'There is no pacman on this system.'
    refuse_images
    [ -z "$security_only" ] || fail unsupported-option 'pacman does not tell security updates from others: only all updates together.' 2
    real=$(pacman-conf DBPath 2>/dev/null) || real=/var/lib/pacman/
    begin_downloads
    look_before
    warn_of_idle_exclusions
    settle_lock
    revert_if_asked
    marks_no_fixes=true
    refresh_lists
    look_for_gaps
    apply_version_holds list_candidates
    make_plan
    [ -z "$only" ] || refuse_beyond "$work/named" 'pacman does not support a partial upgrade.'
    warn_of_idle_names
    find_held
    [ -z "$autoremove" ] || [ "$mode$wanted_plan" = apply ] || find_orphans
    refuse_held_versions
    hold_to_plan
    settle_download
    save_previous_versions

    status=0
    if [ "$mode" = apply ] && [ -s "$work/plan" ]; then
        apply_plan
    fi
    if [ "$mode" = apply ] && [ -n "$autoremove" ] && [ "$status" -eq 0 ]; then
        find_orphans # anew: an upgrade leaves more over
        keep_to_approved_removals
        # shellcheck disable=SC2046 # names without blanks
        [ ! -s "$work/autoremovals" ] || with_lock wait pacman --noconfirm -Rs $(cat "$work/orphans") \
            || { status=100; explain pacman-failed; }
    fi
    finish "$status"
}

# Where it knows no package pacman says nothing and ends with 1. It has no configuration here: with one it also complains of repositories.
installed() {
    pacman --config /dev/null --dbpath "$real" -Q >"$work/query" 2>"$work/log" || noting_signal || [ $? -eq 1 ] || return 1
    ! grep -q '^error:' "$work/log" || return 1
    awk -v OFS='\t' 'NF != 2 { exit 1 } { print $1, "any", $2, "installed", "install" }' "$work/query"
}

# A package is the distribution's where the first repository that has its name is one of Arch's own. A kernel names its package base beside
# its modules.
list_packages() {
    pacman --dbpath "$copy" -Sl >"$work/offers" || return 1
    for file in $(set +f; echo /usr/lib/modules/*/pkgbase); do
        [ -r "$file" ] || continue
        read -r name <"$file"
        file=${file%/*}
        printf '%s\t%s\n' "$name" "${file##*/}"
    done >"$work/kernels"
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    database=${real%/}/local awk -v OFS='\t' '
        FILENAME ~ /\/offers$/ { if (!($2 in repository)) repository[$2] = $1; next }
        FILENAME ~ /\/kernels$/ { if (!($1 in kernel) || $2 > kernel[$1]) kernel[$1] = $2; next }
        FILENAME ~ /\/held$/ { if ($2 == "held-before") held[$1] = 1; next }
        {
            file = ENVIRON["database"] "/" $1 "-" $3 "/desc"; base = ""
            while (base == "" && (getline line <file) > 0) if (line == "%BASE%") getline base <file
            close(file)
            origin = repository[$1] ~ /^(core|extra|community|multilib)$/ ? "d" : "o"
            print "p", $1, $3, origin, repository[$1], base, "", kernel[$1], ($1 in held)
        }' "$work/offers" "$work/kernels" "$work/held" "$work/after"
}

find_new_configs() { new_configs_in_etc .pacnew; }

backups() { echo "Restore ${real%/}/local from a backup; /var/log/pacman.log has the names and versions that were in it."; }

# pacman never waits for its lock, and a killed one leaves it behind. It is a dead one's if no pacman runs in here, and no other
# program has it open, as all that use pacman's library do.
settle_lock() {
    [ "$mode" = apply ] || return 0
    lock_deadline
    while [ -e "${real%/}/db.lck" ]; do
        # shellcheck disable=SC2046 # numbers
        if grep -qsE '^(pacman|pamac|yay|paru|packagekitd)$' $(set +f; echo /proc/[0-9]*/comm) || lock_is_open; then
            echo "${real%/}/db.lck exists" >"$work/log"
            wait_for_lock
            continue
        fi
        rm -f "${real%/}/db.lck"
        warn "pacman had been interrupted and had left its lock behind; it was removed first."
    done
}

lock_is_open() (
    set +f
    # shellcheck disable=SC2010 # it reads the links without following them: one may lead to a share that hangs
    ls -l /proc/[0-9]*/fd 2>/dev/null | grep -q '/db[.]lck$'
)

lock_is_taken() { grep -q 'unable to lock database' "$work/log"; }

# Since version 7 pacman fetches as a user of its own, who may not enter the directory of our other files: the copy has one that lets others through.
refresh_lists() {
    copy=$(mktemp -d 2>"$errors") || fail_to_write 'the package lists'
    trap 'cd /; rm -rf "$work" "$copy"' EXIT
    { chmod 711 "$copy" && mkdir "$copy/sync" && ln -s "${real%/}/local" "$copy/local"; } 2>"$errors" || fail_to_write 'the package lists'
    repositories=$(pacman-conf --repo-list 2>"$work/log") || fail_because pacman-failed
    [ -n "$repositories" ] || fail no-repositories 'pacman has no repository: pending updates are unknown.'
    if [ -n "$is_offline" ]; then
        cp -pR "$downloads/sync" "$copy/" 2>"$work/log" || fail_because pacman-failed
    else
        logged end pacman --dbpath "$copy" --logfile /dev/null --noconfirm -Sy || fail_because repository-unreachable
    fi
    # Never into the real place: that would prepare a partial upgrade.
    [ -z "$is_fetching" ] || [ -n "$keep_until" ] || cp -pR "$copy/sync" "$downloads/" 2>"$errors" || fail_to_store_download
    for repository in $repositories; do
        [ -s "$copy/sync/$repository.db" ] || fail_because repository-unreachable
    done
}

# Arch and most of its kin have their base packages in "core". Its archive keeps each day's state of that for ever.
look_for_gaps() {
    is_installed glibc || return 0
    case $line_end$repositories$line_end in
        *"${line_end}core$line_end"*)
            servers=$(pacman-conf --repo core Server 2>/dev/null)
            case ${servers%%"$line_end"*} in */repos/20[0-9][0-9]/[0-9][0-9]/[0-9][0-9]/*)
                no_fix_arrives security-fix-hidden \
                    'The repository "core" is the archive of one day, which gets no fixes. Put a mirror first in /etc/pacman.d/mirrorlist.'
            esac
            ;;
        *)
            ask_pacman "$work/offered" -Slq --dbpath "$copy"
            grep -qx glibc "$work/offered" || lacks_own_repository 'Enable its repositories in /etc/pacman.conf.'
            ;;
    esac
}

# --print says what would be done; what else it says on the way is not in three columns. --ask 1 answers no to the
# question whether an excluded package is to be upgraded all the same, which --noconfirm answers yes.
make_plan() {
    logged end planned_upgrade --dbpath "$copy" --logfile /dev/null --print-format '%n %v %r' --print \
        || fail_with_pending pacman-failed
    awk -v OFS='\t' '
        FILENAME ~ /\/before$/ { split($0, field, "\t"); version[field[1]] = field[3]; next }
        NF == 3 && $1 !~ /^(::|warning:|error:)/ { print $1, version[$1], $2, "?", $3 }' "$work/before" "$work/log" >"$work/plan"
}

# A line of -Qu is "NAME FROM -> TO".
list_pending() {
    ask_pacman "$work/pending" -Qu --dbpath "$copy"
    awk -v OFS='\t' 'NF == 4 { print $1, $2, $4, "?", "" }' "$work/pending" >"$work/offered" || return 1
    matched "$work/offered" | beyond - "$work/offered" >"$work/plan"
    find_held
}

list_file_sums() {
    while IFS='	' read -r name version _; do gzip -dc "/var/lib/pacman/local/$name-$version/mtree"; done <"$work/plan" \
        | sed -n 's,^[.]/\([^ ]*\) .*sha256digest=\([0-9a-f]*\).*,\2  \1,p'
}

list_candidates() {
    ask_pacman "$work/pending" -Qu --dbpath "$copy"
    awk -v OFS='\t' 'NF == 4 { print $1, $4 }' "$work/pending"
}

planned_upgrade() {
    [ -z "$exclusions" ] || set -- "$@" --ignore "$exclusions"
    exec setsid pacman --noconfirm --ask 1 -Su "$@"
}

# Writes held: -Qu marks what --ignore or pacman.conf keeps as it is.
find_held() {
    ask_pacman "$work/pending" -Qu --dbpath "$copy"
    awk '{ print $1 }' "$work/pending" >"$work/names"
    matched "$work/names" >"$work/excluded"
    awk -v OFS='\t' -v held="$work/held" -v kept="$work/kept" '
        FILENAME ~ /\/plan$/ { split($0, field, "\t"); planned[field[1]] = 1; next }
        FILENAME ~ /\/excluded$/ { excluded[$1] = 1; next }
        $1 in planned { next }
        / \[ignored\]$/ { print $1, "held-before", "?", $2, $4 > held; next }
        $1 in excluded { print $1, "excluded", "?", $2, $4 > held; next }
        { print $1 > kept }' "$work/plan" "$work/excluded" "$work/pending"
}

# Installed for others, and needed by nothing any more; what goes is that and what it alone needs.
find_orphans() {
    : >"$work/autoremovals"
    ask_pacman "$work/orphans" -Qdtq
    # shellcheck disable=SC2046 # names without blanks
    [ ! -s "$work/orphans" ] || ask_pacman "$work/autoremovals" --noconfirm -Rs --print --print-format %n $(cat "$work/orphans")
    spares_held "$(matched "$work/autoremovals")" || : >"$work/autoremovals"
}

# ask_pacman FILE QUERY...: pacman ends with 1 where it finds nothing and where it cannot look; only then has it an error to say. Any
# other code, such as a killed one's, is no answer.
ask_pacman() {
    answer=$1
    shift
    pacman "$@" 3>&- >"$answer" 2>"$work/log" || noting_signal || { [ $? -eq 1 ] && ! grep -q '^error:' "$work/log"; } \
        || fail_because pacman-failed
}

# Everything is fetched before anything is changed. Then the lists that the plan was made from take the place of the
# real ones, and the upgrade is of exactly those. A keyring too old for today's signatures is renewed first, once.
apply_plan() {
    note_cache
    [ -z "$has_kept" ] || lend_kept "$(package_cache)"
    if ! logged end planned_upgrade --dbpath "$copy" --logfile /dev/null --downloadonly; then
        needs_new_keyring || fail_because repository-unreachable
        take_lists
        with_lock wait pacman --noconfirm -S archlinux-keyring || fail_because pacman-failed
        warn 'The keyring was too old for the signatures of the updates and was renewed first.'
        logged end planned_upgrade --downloadonly || fail_because repository-unreachable
    fi
    take_lists
    with_lock wait planned_upgrade || { status=100; explain pacman-failed; return; }
    remove_downloads
}

needs_new_keyring() {
    grep -q 'unknown trust\|invalid or corrupted package (PGP signature)\|could not be looked up remotely' "$work/log" \
        && grep -q '^archlinux-keyring	' "$work/plan"
}

file_start='function file_start(name, version) { return name "-" version "-" }'

# Not into pacman's own cache, where it would stay for ever. Only an installation may renew the keyring.
download_plan() {
    set -- --dbpath "$copy" --logfile /dev/null --cachedir "$kept_files"
    own_cache=$(package_cache)
    [ -n "$keep_until" ] || [ ! -d "$own_cache" ] || set -- "$@" --cachedir "$own_cache" # its installation follows, and reads there
    logged end planned_upgrade "$@" --print-format 'size %s' --print || fail_because pacman-failed
    need_room_for_download "$kept_files" "$(awk '$1 == "size" { bytes += $2 } END { printf "%.0f", bytes }' "$work/log")"
    ! logged end planned_upgrade "$@" --downloadonly || return 0
    needs_new_keyring || fail_of_download repository-unreachable
    warn 'The updates were not downloaded: the keyring is too old for their signatures. The installation renews it first.'
    is_fetched=
}

# pacman downloads into the first one that can be written. One that is missing it makes.
package_cache() {
    pacman-conf CacheDir 2>/dev/null | while IFS= read -r place; do
        if [ -w "$place" ] || [ ! -e "$place" ]; then printf '%s\n' "$place"; break; fi
    done
}

# pacman never empties its cache, and people go back to an older version from there. So what is in it stays, and only what this run adds
# goes again. Where paccache looks after the cache, a person has said how many versions are to stay: then nothing goes.
note_cache() {
    cache=
    [ ! -L /etc/systemd/system/timers.target.wants/paccache.timer ] || return 0
    ! grep -rqs '^Exec.*paccache' /etc/pacman.d/hooks /usr/share/libalpm/hooks || return 0
    cache=$(package_cache)
    : >"$work/cached"
    [ ! -e "$cache" ] || ls "$cache" >"$work/cached" || cache=
}

# While updates are saved, a download stays until its own update, because no mirror will have it then.
remove_downloads() {
    [ -d "$cache" ] || return 0
    # shellcheck disable=SC2012 # only names that begin with a package's are used
    ls "$cache" | beyond "$work/cached" - >"$work/downloads" || return
    [ ! -f "$left_in_cache" ] || remove_packages "$cache" "$left_in_cache" 2 -
    if [ -z "${NANNY_SAVE_DAYS:-}" ]; then
        remove_packages "$cache" "$work/downloads" 3 -
        return
    fi
    cat "$left_in_cache" "$work/downloads" 2>/dev/null | while read -r file; do [ ! -f "$cache/$file" ] || echo "$file"; done >"$work/left"
    mkdir -p "${left_in_cache%/*}" && cp "$work/left" "$left_in_cache"
}

left_in_cache=/var/lib/nanny-patch/left-in-cache
package_suffix=.pkg.tar

# Arch doesn't support partial upgrades, so all packages count as one source and are reverted together.
describe_installed() { awk -F '\t' -v OFS='\t' '{ print $1, "system", 0 }' "$work/before"; }

# shellcheck disable=SC2046 # names without blanks
list_owned_files() { pacman -Ql $(cut -f 1 "$record/changes") | sed 's/ /	/'; }

print_install_scripts() { cat "/var/lib/pacman/local/$(pacman -Q "$1" | tr ' ' -)/install"; }

fetch_originals() {
    pacman-conf CacheDir | while IFS= read -r place; do
        list_unsaved | while IFS='	' read -r name old _ _ _ file _; do
            for original in $(set +f; echo "${place%/}/$name-$old"-*.pkg.tar*); do
                case $original in *.sig | *.part) ;; *) [ ! -f "$original" ] || keep_package "$original" "$file" ;; esac
            done
        done
    done
}

install_saved_packages() {
    [ -s "$work/chosen" ] || return 0
    with_chosen_files with_lock wait pacman --noconfirm -U && return 0
    undo_failed_revert
    return 1
}

# For undo_failed_revert. The package lists are still those of the update, unless the owner has refreshed them.
install_new_versions() {
    new_versions=$(list_new_versions | awk '{ print $1 "=" $3 }')
    settle_lock
    # shellcheck disable=SC2086 # names without blanks
    [ -n "$new_versions" ] && with_lock wait pacman --noconfirm -S $new_versions
}

take_lists() {
    # shellcheck disable=SC2034 # for fail
    may_have_changed=1
    # In a shell of its own: globs are off here. With their times, by which pacman sees whether a server has newer ones.
    # shellcheck disable=SC2016 # expanded by the inner shell
    sh -c 'mkdir -p "$2" && cp -p "$1"/sync/*.db* "$2/"' sh "$copy" "${real%/}/sync" 2>"$work/log" || fail_because pacman-failed
}

# A kernel's package has its modules and a copy of it in a directory of its release, and takes that away when a newer one comes.
next_kernel() {
    running=$(uname -r)
    if [ -e "/usr/lib/modules/$running/vmlinuz" ]; then echo "$running"; return; fi
    { set +f; ls -d /usr/lib/modules/*/vmlinuz; } 2>/dev/null | sed 's|/vmlinuz$||; s|.*/||' | tail -n 1
}

# In braces, so that this line does nothing either unless all of it has arrived: "main" alone would apply.
# shellcheck disable=SC2317 # reached when main returns, which it does not
{ main "$@" </dev/null; exit; }
