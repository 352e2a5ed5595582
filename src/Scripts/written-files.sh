# shellcheck shell=sh
# Finds the data that has been written on this machine since some moment. Logs, caches and the files of an update are not data.
# It is part of the update scripts, and the agent has it built in to decide about a rollback.

# What the system and its package managers maintain, and what services recreate when they start. Of a container engine's directory, only
# the volumes are data, because replacing a container discards everything else.
not_data='/proc /sys /dev /run /tmp /var/tmp /var/log /var/cache /var/backups /var/lock /var/run /var/crash /var/adm
/var/lib/nanny-* /var/lib/nannyagent* /var/lib/dpkg /var/lib/apt /var/lib/ucf /var/lib/rpm /var/lib/dnf /var/lib/zypp /var/lib/pacman
/var/lib/PackageKit /var/lib/alternatives /var/lib/command-not-found /var/lib/update-notifier /var/lib/ubuntu-advantage
/var/lib/systemd /var/lib/private/systemd /var/lib/dhcp/dhclient* /var/lib/dhcpcd /var/lib/NetworkManager /var/lib/chrony
/var/lib/logrotate /var/lib/sudo /var/lib/dovecot/instances /root/.profile
/var/lib/pam /var/lib/shells.state /var/lib/python /var/lib/man-db /var/lib/*locate /var/lib/xml-core /var/lib/sgml-base
/var/lib/dictionaries-common /var/lib/initramfs-tools /var/lib/grub /var/lib/dkms /var/lib/apache2 /var/lib/nginx /var/lib/php
/var/lib/unbound/root.* /var/lib/fail2ban /var/lib/postfix /var/spool/postfix/etc /var/spool/postfix/lib /var/spool/postfix/usr
/var/spool/postfix/pid /var/spool/anacron /var/lib/containerd /var/lib/cni /var/lib/docker/volumes/metadata.db /root/.docker
/var/lib/docker/[!v]* /var/lib/docker/vfs /var/lib/containers/storage/[!v]* /var/lib/containers/storage/vfs* /var/lib/containers/cache'

# Prints the mount points that a snapshot doesn't include. A network share may also hang.
list_foreign_mounts() {
    awk '$2 != "/" && $3 ~ /^(nfs|cifs|smb|fuse$|fuse[.]|ceph|glusterfs|9p|virtiofs|autofs|overlay|tmpfs|proc|sysfs|devtmpfs|squashfs)/ {
        gsub(/\\040/, " ", $2); print $2
    }' /proc/self/mounts
}

# find_outside_system SECONDS ROOT DEPTH EXPRESSION...: runs find below ROOT, and skips all that is not data.
find_outside_system() {
    find_seconds=$1 find_root=$2 find_depth=$3
    shift 3
    set -- -name lost+found -o -name .cache -o -name cache -o -name __pycache__ ')' -prune -o "$@"
    for skipped in $not_data; do set -- -path "$skipped" -o "$@"; done
    while IFS= read -r skipped; do
        [ -z "$skipped" ] || set -- -path "$skipped" -o "$@"
    done <<END
$(list_foreign_mounts)
END
    timeout "$find_seconds" find -H "$find_root" -maxdepth "$find_depth" '(' "$@"
}

# list_written_files MARK [ROOT]: prints up to 2000 files that have changed since the file MARK was modified. It fails if the list may be
# incomplete. Numbered "logs" count as data, because that is what databases call their journals. Below a given ROOT, root's files
# in /etc and /usr count too.
list_written_files() {
    scan=$(mktemp -d) || return 1
    system_user=0
    [ -z "${2:-}" ] || system_user=4294967294
    changed=-cnewer # also sees a file that was moved, or uploaded with its old time
    find "$1" -cnewer "$1" >/dev/null 2>&1 || changed=-newer
    {
        find_outside_system 90 "${2:-/}" 1000 -type f "$changed" "$1" ! -name '*.pid' ! -name '*.lock' \
            ! '(' '(' -name '*.log' -o -name '*.log.[0-9]' ')' ! -name '*[0-9][0-9][0-9].log' ')' \
            ! '(' -user "$system_user" '(' -path '/etc/*' -o -path '/boot/*' -o -path '/lib*/*' -o -path '/bin/*' -o -path '/sbin/*' \
            -o -path '/usr/*' ! -path '/usr/local/*' ')' ')' \
            '(' -newer "$1" -print -o -exec printf 'older%s\n' '{}' + ')' 2>"$scan/errors"
        echo $? >"$scan/status"
    } | head -n 20000 >"$scan/found"

    # A package's files keep the time at which they were built, until something writes to them.
    if grep -q '^older/' "$scan/found"; then list_packaged_files; fi | awk '
        FILENAME == ARGV[1] { if (sub(/^older/, "")) older[$0] = 1; else if (++count <= 2000) print; next }
        $0 in older { delete older[$0] }
        END { for (path in older) if (++count <= 2000) print path }' "$scan/found" -

    # Files come and go while find runs.
    case $(cat "$scan/status") in
        0) is_complete=0 ;;
        1) [ -s "$scan/errors" ] && ! grep -qv 'No such file or directory' "$scan/errors"; is_complete=$? ;;
        *) is_complete=1 ;;
    esac
    rm -rf "$scan"
    return "$is_complete"
}

list_packaged_files() {
    (set +f; cat /var/lib/dpkg/info/*.list || rpm -qal || pacman -Qlq) 2>/dev/null
}
