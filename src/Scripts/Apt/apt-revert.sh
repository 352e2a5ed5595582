# shellcheck shell=sh disable=SC2015,SC2016,SC2034,SC2154 # awk's and dpkg's own text; the other parts set and ask for variables
# Saving and reverting packages with apt and dpkg. Part of apt-update.sh.
#
# Further files of a record:
#   conffiles   package, path and dpkg's checksum of each configuration file before the update
#   dist        the .dpkg-dist files that were beside them
#   automatic   the packages that were marked as automatically installed
#   aside       configuration files that the update has added, while their package is being reverted; aside.list has package and path

package_suffix=.deb
is_stable_update='function is_stable_update(old, new, origin) {
    if (origin ~ /(^|, )Proxmox/) return origin !~ /Ceph|Backup|Mail/ # Proxmox VE keeps its formats within a release
    return origin ~ /(^|, )(Debian|Debian-Security|Ubuntu|UbuntuESM(Apps)?):/ &&
        origin !~ /testing|unstable|experimental|backports|proposed/
}'

# For awk: a package's name as apt prints it, from the name and the architecture in the first two fields.
apt_name='{ name = $2 == native || $2 == "all" ? $1 : $1 ":" $2 }'

describe_installed() {
    dpkg-query -W -f '${Package}\t${Architecture}\t${source:Package}\t${Installed-Size}\n' \
        | awk -F '\t' -v OFS='\t' -v native="$native" "$apt_name"'{ print name, $3, $4 }'
}

# Debian's version can overtake a vendor's by several releases, which is no stable update. dpkg doesn't record where a package came from,
# so the maintainer has to tell. A new revision is safe in any case, and a version that apt can't describe counts as taken over.
list_taken_over() {
    awk -F '\t' -v OFS='\t' '
        { old = $2; new = $3; sub(/-[^-]*$/, "", old); sub(/-[^-]*$/, "", new) }
        $2 != "" && old "" != new "" { print $1, $2, $3 }' "$work/plan" >"$work/new-upstreams" || return 1
    awk -F '\t' '{ print $1 "=" $2, $1 "=" $3 }' "$work/new-upstreams" | xargs -r apt-cache -c "$work/apt.conf" show 2>/dev/null | awk '
        part == "records" {
            if (/^Package:/) { name = $2; maintainer = "" }
            if (/^Version:/) version = $2
            if (/^Maintainer:/) maintainer = $0
            if ($0 == "") maintainers[name, version] = maintainer
            next
        }
        { name = $1; sub(/:.*/, "", name) }
        maintainers[name, $2] == "" || maintainers[name, $2] != maintainers[name, $3] { print $1 }' \
        part=records - part=upgrades "$work/new-upstreams"
}

# find_info NAME: sets info to the start of the paths of dpkg's files about a package.
find_info() {
    info=/var/lib/dpkg/info/$1
    [ -f "$info.list" ] || info=$info:$native
    [ -f "$info.list" ] || info=/var/lib/dpkg/info/${1%:*}
}

list_owned_files() {
    cut -f 1 "$record/changes" | while read -r name; do
        find_info "$name"
        printf '%s\t%s\n' "$name" "$info.list"
    done | awk -F '\t' '{ while ((getline path <$2) > 0) print $1 "\t" path; close($2) }'
}

print_install_scripts() { find_info "$1" && cat "$info.preinst" "$info.postinst"; }

# Prints package, path and checksum of all configuration files.
list_conffiles() {
    dpkg-query -W -f '${Package}\t${Architecture}\n${Conffiles}\n' | awk -F '\t' -v OFS='\t' -v native="$native" '
        /^ \// { if (match($0, / [0-9a-f]+$/)) print name, substr($0, 2, RSTART - 2), substr($0, RSTART + 1); next }
        NF == 2'"$apt_name"
}

note_package_state() {
    list_conffiles >"$record/conffiles" || return 1
    among "$record/changes" "$record/conffiles" | cut -f 2 | while IFS= read -r path; do
        [ ! -f "$path.dpkg-dist" ] || { mkdir -p "$record/dist" && cp -p --parents "$path.dpkg-dist" "$record/dist"; }
    done
    awk '$1 == "Package:" { name = $2 } $0 == "Auto-Installed: 1" { print name }' /var/lib/apt/extended_states \
        >"$record/automatic" 2>/dev/null || :
}

# ---- Saving

measure_installation() {
    # shellcheck disable=SC2086 # the command is one or two words of our own
    (planned_apt_get -y --print-uris $command) >"$work/log" 2>&1 || { echo "$total" && return; }
    files_below "$kept_files" | awk -v bytes="$(read_growth)" '
        part == "kept" { is_kept[substr($0, 3)] = 1; next }
        /^\047/ && !/^\047file:/ && !($2 in is_kept) { bytes += $3 }
        END { printf "%.0f", bytes / 1024 }' part=kept - part=log "$work/log"
}

# The original from apt's cache or a mirror is preferred. What neither has any more is rebuilt from the installed files.
fetch_originals() {
    find_archives
    take_originals "$archives"
    list_to_save | cut -f 1,2 >"$work/unsaved"
    # shellcheck disable=SC2046 # names without blanks
    offered=$([ ! -s "$work/unsaved" ] || apt-cache madison $(cut -f 1 "$work/unsaved") 2>/dev/null | awk '
        FILENAME == ARGV[1] { wanted[$1, $2] = 1; next }
        $NF == "Packages" && (($1, $3) in wanted) && !seen[$1]++ { print $1 "=" $3 }' "$work/unsaved" -)
    if [ -n "$offered" ]; then
        # apt downloads as a user of its own, who can't enter the record.
        originals=$saved_updates/download
        rm -rf "$originals"
        mkdir -m 755 "$originals" && { chown _apt "$originals" 2>/dev/null || :; }
        # shellcheck disable=SC2086 # names without blanks
        (umask 022 && cd "$originals" && timeout 900 apt-get -qq download $offered)
        take_originals "$originals"
        rm -rf "$originals"
    fi
    list_to_save | while IFS='	' read -r name _ _ _ _ file _; do
        rebuild_package "$name" && mv "$record/rebuilt" "$record/packages/$file"
        rm -rf "$record/build" "$record/rebuilt"
    done
}

# take_originals DIRECTORY: a file of the same name may be another build than the installed one, so their checksums are compared.
take_originals() {
    list_to_save | while IFS='	' read -r name old _ _ _ file _; do
        case $old in *:*) old=${old%%:*}%3a${old#*:} ;; esac
        case $name in *:*) architecture=${name#*:} ;; *) architecture=$native ;; esac
        find_info "$name"
        for original in "$1/${name%:*}_${old}_$architecture.deb" "$1/${name%:*}_${old}_all.deb"; do
            [ -f "$original" ] && dpkg-deb --fsys-tarfile "$original" >/dev/null || continue
            if dpkg-deb --info "$original" md5sums >"$work/md5sums" 2>/dev/null; then cmp -s "$work/md5sums" "$info.md5sums" || continue; fi
            keep_package "$original" "$file"
        done
    done
}

# rebuild_package NAME: writes the file "rebuilt" in the record. Most files are packed from where they are, so no second copy takes space.
rebuild_package() {
    build=$record/build
    find_info "$1"
    rm -rf "$build"
    mkdir -p "$build/control" "$build/files" || return 1
    case $1 in *:*) qualified=$1 ;; *) qualified=${info##*/} ;; esac
    dpkg-query -s "$qualified" | awk '/^[^ ]/ { is_kept = $1 !~ /^(Status|Conffiles|Config-Version|Triggers-[A-Za-z]*):$/ } is_kept && NF' \
        >"$build/control/control" || return 1
    for member in $(set +f; echo "$info".*); do
        case ${member#"$info".} in list | list-new | *.*) ;; *) cp -p "$member" "$build/control/${member#"$info".}" || return 1 ;; esac
    done
    sort_installed_files "$qualified" && stage_special_files <"$build/special" || return 1
    tar -czf "$build/control.tar.gz" -C "$build/control" . || return 1
    GZIP='' tar -c -I 'gzip -1' -f "$build/data.tar.gz" --format=gnu --no-recursion --null --transform='s,/[.]$,,S' \
        -C / -T "$build/plain" -C "$build/files" -T "$build/staged" || return 1
    echo 2.0 >"$build/debian-binary"
    {
        echo '!<arch>'
        for member in debian-binary control.tar.gz data.tar.gz; do
            size=$(wc -c <"$build/$member")
            printf '%-16s%-12s%-6s%-6s%-8s%-10s`\n' "$member" 0 0 0 100644 "$size" && cat "$build/$member" || return 1
            [ $((size % 2)) -eq 0 ] || echo
        done
    } >"$record/rebuilt"
}

# sort_installed_files NAME: writes the lists plain and staged for tar, and special with checksum or -, path and actual place of each
# configuration file and diverted file. A directory may be a link by now, as /lib is. Files that were never unpacked are left out.
sort_installed_files() {
    dpkg-query -W -f '${Conffiles}\n' "$1" | perl -e '
        my ($package, $list, $build) = @ARGV;
        sub lines { open(my $file, "<", shift) or return (); chomp(my @lines = <$file>); @lines }
        my (%sum, %is_obsolete, %place);
        while (<STDIN>) { /^ (.*) (\S+) (obsolete|remove-on-upgrade)/ ? $is_obsolete{$1} = 1 : /^ (.*) (\S+)$/ && ($sum{$1} = $2) }
        my @diversions = lines("/var/lib/dpkg/diversions");
        while (my ($from, $to, $by) = splice(@diversions, 0, 3)) { $place{$from} = $to if $by ne $package }
        my @paths = lines($list) or exit 1;
        my %is_parent = map { m{^(.*)/} ? ($1, 1) : () } @paths;
        my ($plain, $staged, $special) = map { open(my $file, ">", "$build/$_") or exit 1; $file } qw(plain staged special);
        for my $path (grep { !$is_obsolete{$_} } @paths) {
            my $place = $is_parent{$path} ? $path : $place{$path} // $path;
            if ($sum{$path} || ($place ne $path && lstat $place)) {
                print $special $sum{$path} // "-", "\t$path\t$place\n";
                print $staged ".$path\0";
            } elsif ($place eq $path && lstat $path) {
                print $plain $is_parent{$path} && -l $path ? ".$path/.\0" : ".$path\0";
            }
        }
        close($_) or exit 1 for $plain, $staged, $special' "${1%:*}" "$info.list" "$build"
}

# dpkg takes the configuration files in a package for pristine, and a later upgrade overwrites a file that still matches. So one that the
# owner has edited or deleted goes in as something that differs from it, until restore_checksums has put dpkg's old checksum back.
stage_special_files() {
    while IFS='	' read -r checksum path place; do
        staged=$build/files$path
        mkdir -p "${staged%/*}" || return 1
        if [ "$checksum" = - ]; then
            cp -a "$place" "$staged" || return 1
        elif [ -f "$place" ]; then
            cp -pL "$place" "$staged" || return 1
            [ "$(md5sum <"$staged")" = "$checksum  -" ] || echo >>"$staged"
        else
            : >"$staged"
        fi
    done
}

# ---- Reverting

# apt gets no repositories, because the mirror or the DNS server may be what is down, and a copy of its marks, which it would change.
install_saved_packages() {
    preferences='' replacing=''
    cp /var/lib/apt/extended_states "$work/extended_states" 2>/dev/null
    cp "$work/apt.conf" "$work/online.conf"
    mkdir "$work/nothing"
    printf '%s "%s";\n' Dir::Etc::SourceList /dev/null Dir::Etc::SourceParts "$work/nothing" Dir::Etc::Preferences /dev/null \
        Dir::Etc::PreferencesParts "$work/nothing" Dir::Cache::pkgcache '' Dir::Cache::srcpkgcache '' APT::Default-Release '' \
        Dir::State::extended_states "$work/extended_states" APT::Sandbox::User root >>"$work/apt.conf"
    [ -z "$(ls /var/lib/dpkg/updates)" ] || finish_interrupted_dpkg
    result=0
    if [ -s "$work/chosen" ]; then
        unpack_begun_packages
        choose_matching_packages
        while choose_packages_that_traded_files; do choose_matching_packages; done
        refuse_one_way_changes
        set_new_conffiles_aside
        if ! install_chosen_packages; then
            result=100
            cat "$work/begun" >>"$work/chosen"
            undo_failed_revert 'Run "apt-get -f install".'
        fi
    elif dpkg_is_unsettled; then
        finish_interrupted_dpkg || result=100
    fi
    cp "$work/log" "$work/revert-log"
    rm -f /var/cache/apt/pkgcache.bin # apt does this itself when it uses that cache
    restore_package_state || { result=100; echo 'E: The checksums of configuration files could not be restored.' >>"$work/revert-log"; }
    cp "$work/revert-log" "$work/log"
    [ -z "$host" ] || [ "$result" -ne 0 ] || reload_proxmox_daemons
    return "$result"
}

# dpkg skips a file that a newer package has taken over, and then deletes it with that package. A second run puts it back.
install_chosen_packages() {
    # shellcheck disable=SC2086 # one option or none
    with_chosen_files with_lock wait planned_apt_get -y $no_removal --allow-downgrades --reinstall --no-install-recommends install
    first_result=$?
    grep -q '^Replaced by files in installed package' "$work/log" || return "$first_result"
    with_chosen_files with_lock wait dpkg --force-confdef --force-confold --install
}

# A file that the update has moved to another package would be lost unless both go back. It fails if that adds no package.
choose_packages_that_traded_files() {
    [ -f "$record/owned" ] || return 1
    list_owned_files | awk -F '\t' -v OFS='\t' '
        part == "chosen" { is_chosen[$1] = 1; next }
        part == "before" { owner[$2] = $1; had[$1, $2] = 1; next }
        ($1 in is_chosen) && ($2 in owner) && !(($1, $2) in had) { print owner[$2], $2 }' \
        part=chosen "$work/chosen" part=before "$record/owned" part=now - | while IFS='	' read -r name path; do
        [ -d "$path" ] || printf '%s\n' "$name"
    done >"$work/traded"
    [ -s "$work/traded" ] && choose_mentioned_packages "$work/traded"
}

# dpkg-maintscript-helper only works forwards, so the old version would miss a configuration file or directory that it has moved.
refuse_one_way_changes() {
    while IFS='	' read -r name _ _ _ _ file _; do
        find_info "$name"
        grep -qs dpkg-maintscript-helper "$info.preinst" || continue
        path=$(dpkg-deb --info "$record/packages/$file" preinst 2>/dev/null | awk '
            part == "conffiles" { is_conffile[$2] = 1; next }
            sub(/\\$/, "") { start = start $0; next }
            { $0 = start $0; start = ""; gsub(/["\047\\]/, "") }
            !sub(/^[^#]*dpkg-maintscript-helper[ \t]+/, "") || $1 == "supports" || $2 ~ /^\/usr\/share\/doc\// { next }
            part == "old" { is_old[$1, $2] = 1; next }
            $1 ~ /conffile/ && $2 !~ /[$]/ && !($2 in is_conffile) { next }
            !(($1, $2) in is_old) { print $2; exit }' part=conffiles "$record/conffiles" part=old - part=new "$info.preinst")
        [ -z "$path" ] || fail not-revertible "The update of $name has moved or removed $path, which dpkg can't undo."
    done <"$work/chosen"
}

install_new_versions() {
    : >"$work/reverted"
    put_conffiles_back
    cp "$work/online.conf" "$work/apt.conf"
    no_removal=--no-remove
    ! cut -f 3 "$work/chosen" | grep -qx -- - || no_removal=
    # shellcheck disable=SC2046,SC2086 # names without blanks; one option or none
    with_lock wait planned_apt_get -y $no_removal -o "Dir::State::extended_states=$work/extended_states" --no-install-recommends install \
        $(awk -F '\t' '{ print $1 ($3 == "-" ? "" : "=") $3 }' "$work/chosen") $(cat "$work/removals")
}

# apt can't reinstall a package from a file while that same version is half installed, as it is after a revert that was cut off.
unpack_begun_packages() {
    awk -F '\t' 'FILENAME == ARGV[1] { if ($4 != "config-files") has[$1, $3] = 1; next } ($1, $2) in has' "$work/before" "$work/chosen" \
        >"$work/begun"
    [ -s "$work/begun" ] || return 0
    cp "$work/begun" "$work/chosen"
    with_chosen_files with_lock wait dpkg --unpack || fail_because apt-failed
    beyond "$work/begun" "$work/states" >"$work/rest" && mv "$work/rest" "$work/states"
    choose_named_packages
}

finish_interrupted_dpkg() { logged wait dpkg --force-confdef --force-confold --configure -a; }

# apt would rather remove a package that needs a new version than revert it too. Only what the update has added may be removed.
choose_matching_packages() {
    while :; do
        held=$(among "$work/holds" "$work/chosen" | cut -f 1 | head -n 1)
        [ -z "$held" ] || fail not-revertible "$held is on hold. Run \"apt-mark unhold $held\" first."
        if with_chosen_files logged ask planned_apt_get -s --allow-downgrades --reinstall --no-install-recommends install; then
            sed -n 's/^Remv \([^ ]*\).*/\1/p' "$work/log" >"$work/removals"
            beyond "$record/added" "$work/removals" >"$work/lost"
            [ -s "$work/lost" ] || break
            choose_mentioned_packages "$work/lost" || fail not-revertible "The revert would remove $(some_of "$work/lost")."
        else
            choose_mentioned_packages "$work/log" || fail_because not-revertible
        fi
    done
    no_removal=
    [ -s "$work/removals" ] || no_removal=--no-remove
}

# dpkg leaves a configuration file behind when the older version doesn't have it, and that file may be the fault. An edited one stays.
set_new_conffiles_aside() {
    list_conffiles | among "$work/chosen" - | awk -F '\t' 'FILENAME == ARGV[1] { known[$2] = 1; next } !($2 in known)' \
        "$record/conffiles" - | while IFS='	' read -r name path checksum; do
        [ -f "$path" ] && [ ! -L "$path" ] && [ "$(md5sum <"$path")" = "$checksum  -" ] || continue
        mkdir -p "$record/aside${path%/*}" && printf '%s\t%s\n' "$name" "$path" >>"$record/aside.list" && mv "$path" "$record/aside$path"
    done
}

put_conffiles_back() {
    [ -f "$record/aside.list" ] || return 0
    beyond "$work/reverted" "$record/aside.list" | while IFS='	' read -r _ path; do
        [ -e "$path" ] || [ ! -f "$record/aside$path" ] || mv "$record/aside$path" "$path"
    done
    rm -rf "$record/aside.list" "$record/aside"
}

# It goes by the packages' states, so it also completes a revert that was cut off.
restore_package_state() {
    installed >"$work/after" || return 1
    list_states "$work/after" | awk -F '\t' '$8 == "reverted"' >"$work/reverted"
    put_conffiles_back
    among "$work/reverted" "$record/conffiles" >"$work/conffiles"
    cut -f 2 "$work/conffiles" | while IFS= read -r path; do
        [ ! -f "$path.dpkg-dist" ] || rm -f "$path.dpkg-dist"
        [ ! -f "$record/dist$path.dpkg-dist" ] || cp -p "$record/dist$path.dpkg-dist" "$path.dpkg-dist"
    done
    reinstalled=$(awk -F '\t' '$3 == "-" { print $1 }' "$work/reverted" | among "$record/automatic" -)
    # shellcheck disable=SC2086 # names without blanks
    [ -z "$reinstalled" ] || apt-mark auto $reinstalled 3>&-
    [ ! -s "$work/conffiles" ] || restore_checksums
}

# dpkg has no command for this, so its status file is replaced under its locks, and only if a checksum differs.
restore_checksums() {
    timeout "$lock_timeout" perl -MFcntl -MIO::Handle -e '
        my %wanted = map { chomp; my ($name, $path, $sum) = split /\t/; $name =~ s/:.*//; ("$name $path", $sum) } <STDIN>;
        chdir "/var/lib/dpkg" or exit 1;
        my @locks = map {
            open(my $lock, ">>", $_) or exit 1;
            fcntl($lock, F_SETLKW, my $range = pack("s x62", F_WRLCK)) or exit 1;
            $lock
        } "lock-frontend", "lock";
        opendir(my $journal, "updates") or exit 1;
        exit 1 if grep { /^[0-9]+$/ } readdir $journal;
        open(my $old, "<", "status") or exit 1;
        my ($text, $package, $is_listing, $changes);
        while (<$old>) {
            $package = $1 if /^Package: (\S+)/;
            $is_listing = /^Conffiles:/ if /^\S/;
            if ($is_listing && /^ (.*) ([0-9a-f]{32})$/ && ($wanted{"$package $1"} // $2) ne $2) {
                $_ = " $1 $wanted{qq($package $1)}\n";
                $changes++;
            }
            $text .= $_;
        }
        exit 0 if !$changes;
        open(my $new, ">", "status-new") or exit 1;
        print $new $text and $new->flush and $new->sync and close $new and rename("status-new", "status") or exit 1' <"$work/conffiles" 3>&-
}
