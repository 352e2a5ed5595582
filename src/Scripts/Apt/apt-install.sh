# shellcheck shell=sh disable=SC2034,SC2154 # common.sh and apt-update.sh set and ask for variables
# The installation with apt and dpkg: what an earlier one has left, this one, and what it leaves. Part of apt-update.sh.

# What dpkg says while another one is at work is half of a change: it reads as an interruption, or as broken dependencies.
wait_for_dpkg() {
    lock_deadline
    while dpkg_is_at_work; do
        cat "$work/log" >&2
        wait_for_lock
    done
}

# Asks for the locks and takes none, so that it is in nobody's way. Every dpkg comes with perl-base. The log says who has the lock.
dpkg_is_at_work() {
    # shellcheck disable=SC2016 # perl's variables, not the shell's
    perl -MFcntl -e 'for my $path (@ARGV) {
        my $lock = "\0" x 64;
        open(my $file, "<", $path) or next;
        fcntl($file, F_GETLK, $lock) or next;
        my ($type, $pid) = unpack("s x2 x![q] x16 i", $lock);
        next if $type != F_WRLCK;
        my $name;
        print "$path is held by process $pid", (open($name, "<", "/proc/$pid/comm") && <$name> =~ /(.+)/ ? " ($1)" : ""), "\n";
        exit 0;
    } exit 1' /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock >"$work/log" 2>/dev/null 3>&-
}

# Sets unsettled to the packages that are half done.
dpkg_is_unsettled() {
    unsettled=
    [ ! -s "$work/unfinished" ] || unsettled=$(cat "$work/unfinished")
    set +f
    set -- /var/lib/dpkg/updates/[0-9]*
    set -f
    [ -n "$unsettled" ] || [ -e "$1" ]
}

# An earlier run that was cut off, or that failed. A dry run changes nothing, so it can only say so.
settle_interrupted_dpkg() {
    dpkg_is_unsettled || return 0
    # Another one may have begun since we waited, and may have ended, too.
    wait_for_dpkg
    look_before
    dpkg_is_unsettled || return 0
    if [ "$mode" != apply ]; then
        ! has_failed_before || fail "$cause" "The last update failed and left $unsettled half done. $because"
        fail dpkg-interrupted "dpkg was interrupted: ${unsettled:-its journal is not empty}. Installing updates tries to repair it."
    fi

    # dpkg does not wait for its lock by itself.
    lock_deadline
    while ! logged wait dpkg --force-confdef --force-confold --configure -a; do
        if ! grep -q '^dpkg: error: .* lock was locked by \|^dpkg: error: unable to lock' "$work/log"; then
            explain apt-failed # for the end, if nothing else repairs it either
            warn "An earlier update did not end with these packages, and they could not be repaired at once: ${unsettled:-unknown}."
            return 0 # A newer version may well install where this one does not.
        fi
        wait_for_lock
        look_before
        dpkg_is_unsettled || return 0
    done
    warn "dpkg had been interrupted and was repaired first: ${unsettled:-its journal was not empty}."
}

# Whether the last upgrade ended with an error of its own and was not cut off. apt keeps what dpkg wrote.
has_failed_before() {
    awk '
        /^Log started: / { text = ""; failed = 0 }
        { text = text $0 "\n" }
        /^dpkg: error processing / { failed = 1 }
        END { if (failed) printf "%s", text; exit !failed }' /var/log/apt/term.log >"$work/log" 2>/dev/null || return 1
    explain dpkg-interrupted
}

# apt fetches everything before it changes anything, so that a dead repository or a full disk leaves the system whole. Before its first dpkg
# it asks whether it may begin: until then a request to stop is followed at once.
apply_plan() {
    note_cron_files
    if [ -n "${has_kept:-}" ]; then
        find_archives
        lend_kept "$archives"
    fi
    [ -z "${is_offline:-}" ] || need_whole_download
    # shellcheck disable=SC2086 # the command is one or two words of our own
    with_lock begin planned_apt_get -y --no-remove -o "DPkg::Pre-Invoke::=$(may_begin)" $command
    status=$?
    [ "$status" -eq 0 ] || { explain apt-failed && has_begun; } || fail "$cause" "$because"
    remove_downloads
    [ "$cause" != no-space ] || because=$because$(what_takes_room)
}

# Prints the member "package_traits", so that the hold after a failure knows the versions that could not be installed.
# shellcheck disable=SC2016 # awk's fields, not the shell's
print_planned_versions() {
    LC_ALL=C awk -F '\t' "$json_functions"'
        { all = all (NR > 1 ? "," : "") "{\"name\":" quote($1) ",\"version\":" quote($3) ",\"source\":" quote($1) "}" }
        END { if (length(all) <= 100000) printf ",\"package_traits\":[%s]", all }' "$work/plan"
}

list_file_sums() {
    awk -F '\t' -v native="$native" '{
        for (i = 0; i < 2; i++) {
            file = "/var/lib/dpkg/info/" $1 (i ? ":" native : "") ".md5sums"
            while ((getline line <file) > 0) print line
            close(file)
        }
    }' "$work/plan"
}

find_archives() {
    archives=/var/cache/apt/archives
    eval "$(apt-config shell archives Dir::Cache::archives/d 2>/dev/null)"
}

file_start='function file_start(name, version) { sub(/:.*/, "", name); gsub(/:/, "%3a", version); return name "_" version "_" }'

# Not into apt's own cache: images made for Docker empty it after each refresh, and apt's daily job can be set to. Old versions of apt do
# not make the directory "partial".
download_plan() {
    set -- -o "Dir::Cache::archives=$kept_files/"
    mkdir -p "$kept_files/partial" 2>"$errors" || fail_to_store_download
    [ -n "$keep_until" ] || borrow_from_cache
    find_missing_downloads "$@"
    if [ -s "$work/missing" ]; then
        need_room_for_download "$kept_files" "$(awk '{ bytes += $3 } END { printf "%.0f", bytes }' "$work/missing")" "$(read_growth)"
        # shellcheck disable=SC2086 # the command is one or two words of our own
        with_lock end planned_apt_get -y "$@" --download-only $command || fail_of_download repository-unreachable
        need_whole_download "$@"
    fi
    rm -rf "$kept_files/partial" "$kept_files/lock"
    # apt replaces the link to a damaged file with a good download.
    [ -n "$keep_until" ] || while IFS= read -r file; do
        [ ! -L "$kept_files/$file" ] || rm -f -- "$kept_files/$file"
    done <"$work/borrowed"
}

# For an installation that follows at once, what apt's own cache has need not be downloaded. Symbolic links stand for it meanwhile.
borrow_from_cache() {
    find_archives
    files_below "$archives" | awk -F '\t' "$start_functions"'
        part == "plan" { starts[$3] = 1; next }
        !/^[.]\/.*\// && start_in(starts, $0) != ""' part=plan "$work/plan-index" part=files - | while IFS= read -r file; do
        [ -e "$kept_files/$file" ] || ! ln -s "$archives/$file" "$kept_files/$file" || printf '%s\n' "$file"
    done >"$work/borrowed"
}

# Prints the bytes that the installation adds, from "After this operation, 1,234 kB of additional disk space will be used" in the log.
read_growth() {
    awk '/^After this operation, / {
        gsub(/,/, "", $4)
        printf "%.0f", /will be freed/ ? 0 : $4 * 1000 ^ index("kMGT", substr($5, 1, 1))
    }' "$work/log"
}

# For recall_download. Also an empty plan must be the same on the copy.
note_download() {
    cat /etc/machine-id >"$downloads/machine-id" 2>/dev/null
    cp "$work/complaints" "$work/needs-password" "$downloads/" 2>"$errors" || fail_to_store_download
}

# find_missing_downloads OPTION...: writes missing, with address, file and size of each package that apt would have to download.
# A repository in a directory needs no download.
find_missing_downloads() {
    # shellcheck disable=SC2086 # as above
    with_lock end planned_apt_get -y "$@" --print-uris $command || fail_because apt-failed
    awk '/^\047/ && !/^\047file:/' "$work/log" >"$work/missing" 2>"$errors" || fail_to_write 'the plan'
}

need_whole_download() {
    find_missing_downloads "$@"
    [ ! -s "$work/missing" ] \
        || fail apt-failed "These packages are not in apt's cache: $(awk 'NR <= 10 { print $2 }' "$work/missing" | xargs)"
}

# In place of a refresh. The plan depends on the unsigned repositories that the refresh has named, and Ubuntu's phased updates depend on
# the machine's id, which a copy does not inherit.
recall_download() {
    : >"$work/log"
    cat "$downloads/complaints" >"$work/complaints" 2>/dev/null
    machine_id=$(tr -cd 0-9a-f 2>/dev/null <"$downloads/machine-id")
    [ -z "$machine_id" ] || printf 'APT::Machine-ID "%s";\n' "$machine_id" >>"$work/apt.conf"
}

# "apt" removes what it has downloaded and installed, apt-get keeps it. Only the files of this plan go, and after a failure only those of
# packages that were installed: the next try needs the others. A machine that is set to keep them, for either program, keeps them.
remove_downloads() {
    : >"$work/now"
    [ "$status" -eq 0 ] || installed >"$work/now" || return 0
    LC_ALL=C awk -F '\t' -v native="$native" -v status="$status" '
        function below(parent, path) { return path ~ /^\// ? path : parent "/" path }
        FILENAME ~ /\/config$/ { split($0, part, "\""); setting[tolower(part[1])] = part[2]; next }
        FILENAME ~ /\/now$/ { if ($4 == "installed") now[$1] = $3; next }
        FNR == 1 {
            for (key in setting) {
                if (key !~ /^(binary::apt(-get)?::)?apt::keep-downloaded-packages $/) continue
                if (tolower(setting[key]) ~ /^(1|true|yes|on|with|enable)$/) exit
            }
            archives = below(below(setting["dir "] "", setting["dir::cache "] ""), setting["dir::cache::archives "] "")
        }
        status == 0 || now[$1] "" == $3 "" {
            version = $3; gsub(/:/, "%3a", version)
            if (split($1, name, ":") < 2) { name[2] = native; print archives "/" name[1] "_" version "_all.deb" }
            print archives "/" name[1] "_" version "_" name[2] ".deb"
        }' "$work/config" "$work/now" "$work/plan" | xargs -r -d '\n' rm -f --
}

# For the message of a full disk, with a blank before it.
what_takes_room() {
    find_archives
    kibibytes=$(du -sk "$archives" 2>/dev/null | cut -f 1)
    [ "${kibibytes:-0}" -ge 10240 ] || return 0
    printf ' Downloaded packages take %s MiB in %s: "apt-get clean" removes them.' "$((kibibytes / 1024))" "${archives%/}"
}

# dpkg and ucf know their configuration files, so no directory is searched. A file that a person has removed, or has made the same as the
# new version, needs nobody.
find_new_configs() {
    list_new_configs | while IFS= read -r new_config; do
        has_only_other_minutes "${new_config%.dpkg-dist}" || printf '%s\n' "$new_config"
    done
}

# "pct create" gives random minutes to root's lines in these files, so dpkg takes them for changed. Such a file is known by its sum: with
# the minutes of the new version it is that version, or one that a package had before.
has_only_other_minutes() {
    case $1 in /etc/crontab | /etc/cron.d/*) ;; *) return 1 ;; esac
    { [ -f "$1.dpkg-dist" ] && is_container; } || return 1
    cron_sum=$(LC_ALL=C awk '
        { is_of_root = /^[0-9]+[ \t]/ && $6 == "root" && NF > 6 }
        FILENAME == ARGV[1] { if (is_of_root) minutes[++known] = $1; next }
        is_of_root && ++met <= known { sub(/^[0-9]+/, minutes[met]) }
        { print }' "$1.dpkg-dist" "$1" | md5sum)
    [ "$cron_sum" = "$(md5sum <"$1.dpkg-dist")" ] || grep -qxF "${cron_sum%% *} $1" "$cron_sums"
}

# Keeps dpkg's sums of the cron files that differ from their packages'. dpkg forgets each when it installs a new version.
note_cron_files() {
    is_container 2>/dev/null || return 0
    awk '/^ \/etc\/(crontab|cron[.]d\/[^ ]+) [0-9a-f]+$/ { print $2, $1 }' /var/lib/dpkg/status | while read -r cron_sum cron_file; do
        [ -f "$cron_file" ] && [ "$(md5sum <"$cron_file")" != "$cron_sum  -" ] || continue
        grep -qxF "$cron_sum $cron_file" "$cron_sums" || { mkdir -p "${cron_sums%/*}" && echo "$cron_sum $cron_file" >>"$cron_sums"; }
    done 2>/dev/null || :
}

cron_sums=/var/lib/nanny-patch/cron-sums

list_new_configs() {
    LC_ALL=C awk '
        function text_of(file,   line, text, result) {
            while ((result = (getline line <file)) > 0) text = text line "\n"
            close(file)
            return result < 0 ? "" : "+" text
        }
        function look_beside(file, ending,   new, own) {
            new = text_of(file ending)
            if (new == "" || seen[file ending]++) return
            own = text_of(file)
            if (own != "" && own != new) print file ending
        }
        FILENAME ~ /\/after$/ { if ($4 != "config-files" && $4 != "not-installed") { sub(/:.*/, "", $1); is_there[$1] = 1 }; next }
        /^ / { if (listing) { sub(/ [^ ]+( obsolete| remove-on-upgrade)*$/, ""); look_beside(substr($0, 2), ".dpkg-dist") }; next }
        /^Package: / { package = $2 }
        { listing = $0 == "Conffiles:" && (package in is_there) }
        END { while ((getline line <"/var/lib/ucf/hashfile") > 0) if (sub(/^[0-9a-f]+ +/, "", line)) look_beside(line, ".ucf-dist") }
    ' FS='\t' "$work/after" FS=' ' /var/lib/dpkg/status
}

# Sets next to the kernel that proxmox-boot-tool has pinned, or to nothing. A pin for the next start alone goes before a lasting one.
find_pinned_kernel() {
    next=
    for pin in /etc/kernel/next-boot-pin /etc/kernel/proxmox-boot-pin; do
        [ -n "$next" ] || [ ! -r "$pin" ] || read -r next _ <"$pin"
    done
    # After a fallback, boot-once.sh keeps a pin of its own. That only keeps the kernels that have failed from booting.
    if [ ! -e /etc/kernel/next-boot-pin ] && [ "$(stat -c %y /etc/nannyagent/boot-once/pin 2>&1)" = "$(stat -c %y "$pin" 2>&1)" ]; then
        next=$(set +f; printf '%s\n' /boot/vmlinuz-*-pve | sed 's,^/boot/vmlinuz-,,' \
            | grep -vxF -e "$(cat /etc/nannyagent/boot-once/failed 2>&1)" | sort -V | tail -n 1)
    fi
}

# The pinned one, else the first one of GRUB's menu, if that is what GRUB starts by itself. Without GRUB the newest one in /boot
# for the same kind of machine, such as "cloud-amd64"; the kind is no part of what is compared.
# A new build under the old name counts as another kernel: only its version differs.
next_kernel() {
    running=$(uname -r)
    find_pinned_kernel
    if [ -n "$next" ]; then
        [ -e "/boot/vmlinuz-$next" ] || next=
    elif [ -r /boot/grub/grub.cfg ]; then
        next=$(awk '
            $1 == "set" && $2 == "default=\"0\"" { is_first = 1 }
            is_first && $1 ~ /^linux/ && sub(/.*\/vmlinuz-/, "", $2) { print $2; exit }' /boot/grub/grub.cfg)
    else
        kind=$(echo "$running" | sed 's/^[^-]*-\([0-9][^-]*-\)\{0,1\}//')
        next=$(set +f; printf '%s\n' /boot/vmlinuz-* \
            | sed -n "s|^/boot/vmlinuz-\([0-9][^-]*\(-[0-9][^-]*\)\{0,1\}\)-$kind\$|\1|p" | sort -V | tail -n 1)
        # A restart that brings an older one is not wanted.
        [ -z "$next" ] || next=$(printf '%s\n' "$next" "${running%-"$kind"}" | sort -V | tail -n 1)-$kind
    fi
    [ "$next" != "$running" ] || case $(uname -v) in
        *' Debian '*) next=$(awk -F '\t' -v name="linux-image-$running" -v kernel="$running" -v build="$(uname -v) " '
            $1 == name && !index(build, " Debian " $3 " ") { kernel = kernel " " $3 }
            END { print kernel }' "$work/after") ;;
    esac
    echo "$next"
}

# Whether a host runs another kernel than the next start would: the pinned one, else the newest installed (a Proxmox VE
# kernel writes no reboot-required). Packages of the daemons it stays with a restart are named as services.
host_restart_wanted() {
    find_pinned_kernel
    if [ -n "$next" ]; then
        [ -e "/boot/vmlinuz-$next" ] || next=
    else
        for kernel in $(set +f; cd /boot && ls -d vmlinuz-*-pve 2>/dev/null); do
            kernel=${kernel#vmlinuz-}
            if [ -z "$next" ] || dpkg --compare-versions "${kernel%-pve}" gt "${next%-pve}"; then next=$kernel; fi
        done
    fi
    if [ -z "$next" ]; then echo null; elif [ "$(uname -r)" = "$next" ]; then echo false; else echo true; fi
}

