# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and apt-update.sh set and ask for variables
# Plans only Debian's security fixes on a Proxmox VE node. Part of apt-update.sh.
#
#   NANNY_DEBIAN_FIXES=ID       this task, together with --security-only
#   NANNY_FIXES_SEEN_BEFORE=ID  on a node that follows another, it only installs the fixes that it had seen before that task
#
# The IDs of tasks sort by the server's time, so the node's own clock doesn't matter.

# Name and version of each fix that is waiting, and the task that saw it first.
waiting_fixes=/var/lib/nanny-patch/waiting-fixes

# These take effect by touching boot files, networking or storage, so they wait for a full upgrade. So do all sources of DKMS modules,
# and those of list_initrd_packages.
risky_sources='systemd.*|udev|dbus.*|.*-microcode|firmware-.*|grub.*|shim.*|initramfs-tools|dracut|linux(-.*)?|dkms|nvidia-.*|zfs-linux'
risky_sources="$risky_sources|lvm2|multipath-tools|open-iscsi|open-isns|libiscsi|ceph|openvswitch|ifupdown2?|frr|corosync|kronosnet"

# A plain "upgrade" never adds or removes a package, and all other updates are pinned away. So apt keeps a fix back if it needs more.
plan_debian_fixes() {
    command=upgrade
    survey_versions all
    list_debian_fixes >"$work/fixes"
    if [ -n "${NANNY_FIXES_SEEN_BEFORE:-}" ]; then keep_to_fixes_of_leader; fi
    with_versions '
        FILENAME ~ /\/fixes$/ { is_chosen[$1] = 1; print }
        END {
            for (name in offer) if (!(name in is_chosen) && (name in now) && offer[name] != now[name]) print name, version[name, now[name]]
        }' "$work/fixes" >"$work/left"
    pin_to "$work/left"
    simulate planned_apt_get || fail_because apt-failed
    beyond "$work/plan" "$work/left" >"$work/unnamed" 2>"$errors" || fail_to_write 'the plan'
    beyond "$work/fixes" "$work/plan" >"$work/others" 2>"$errors" || fail_to_write 'the plan'
    if [ -s "$work/others" ] || [ -s "$work/removals" ]; then
        fail would-change-excluded "apt would change more than Debian's fixes: $(some_of "$work/others")$(some_of "$work/removals")."
    fi
    : >"$work/kept"
}

# Prints name and version of each fix. The installed version must be Debian's, and no repository of Proxmox may have the package.
list_debian_fixes() {
    : >>"$work/superseded"
    list_initrd_packages >"$work/in-initrd" 2>"$errors"
    [ ! -s "$errors" ] || fail apt-failed "dpkg's lists of files can't be read."
    with_versions '
        function is_of_debian(name,   i) {
            for (i = 1; i <= count[name]; i++) if (of_proxmox[name, i]) return 0
            return maintainer[name] !~ /[Pp]roxmox/ && kind[name, now[name]] != "unknown" && version[name, now[name]] !~ /pve|pmx|bpo/
        }
        FILENAME ~ /\/in-initrd$/ { is_in_initrd[$1] = 1; next }
        FILENAME ~ /\/query$/ {
            if ($1 in is_in_initrd) is_risky[$6] = 1
            if ($2 != "'"$native"'" && $2 != "all") $1 = $1 ":" $2
            source[$1] = $6; maintainer[$1] = $8
            if ($6 ~ /^('"$risky_sources"')$/ || $1 ~ /-dkms$/) is_risky[$6] = 1
            next
        }
        FILENAME ~ /\/superseded$/ { is_bad[$1, $2] = 1; next }
        { stays[$1] = 1 }
        END {
            for (p = 1; p <= packages; p++) {
                name = names[p]
                if (!(name in now) || !(name in offer) || (name in stays) || (source[name] in is_risky) || !is_of_debian(name)) continue
                for (i = offer[name]; i < now[name]; i++) {
                    if (kind[name, i] != "security" || repository[name, i] != "Debian-Security") continue
                    if (priority[name, i] > 0 && !((name, version[name, i]) in is_bad)) print name, version[name, i]
                    break
                }
            }
        }' "$work/in-initrd" "$work/query" "$work/superseded" "$work/holds" "$work/excluded"
}

# Prints the installed packages that add to the initrd, or rebuild it by a trigger or a command. No trial boot would follow at night.
list_initrd_packages() {
    {
        find /var/lib/dpkg/info -name '*.list' -exec grep -lE '^(/usr/share|/etc)/initramfs-tools/.|^/usr/lib/dracut/.' {} +
        find /var/lib/dpkg/info -regex '.*[.]\(triggers\|preinst\|postinst\|postrm\)' -exec grep -lE '^[^#]*(update-initramfs|dracut)' {} +
    } | sed 's|.*/||; s/[.][a-z]*$//; s/:.*//'
}

keep_to_fixes_of_leader() {
    {
        { [ ! -f "$waiting_fixes" ] || cat "$waiting_fixes"; } >"$work/seen" && awk -F '\t' -v OFS='\t' -v task="$NANNY_DEBIAN_FIXES" '
            FILENAME == ARGV[1] { first[$1, $2] = $3; next }
            { print $1, $2, (($1, $2) in first ? first[$1, $2] : task) }' "$work/seen" "$work/fixes" >"$work/dated" \
            && LC_ALL=C awk -F '\t' -v OFS='\t' -v limit="$NANNY_FIXES_SEEN_BEFORE" '$3 "" < limit "" { print $1, $2 }' "$work/dated" \
                >"$work/fixes"
    } 2>"$errors" || fail_to_write 'the plan'
    [ "$mode" = apply ] || return 0
    { mkdir -p "${waiting_fixes%/*}" && cp "$work/dated" "$waiting_fixes.new" && mv "$waiting_fixes.new" "$waiting_fixes"; } \
        2>"$errors" || fail_to_write 'the list of waiting fixes'
    beyond "$work/fixes" "$work/dated" >"$work/others"
    [ ! -s "$work/others" ] || warn "These fixes wait until the leading node has had them for a day: $(some_of "$work/others")."
}

# Proxmox's own packages reload these five as a matter of routine. Restarting any other of its services could reset the node.
reload_proxmox_daemons() {
    [ -d /run/systemd/system ] && cut -f 1 "$work/plan" | grep -qE '^(lib|perl)' || return 0
    notes=$work/services
    for daemon in pvedaemon pveproxy spiceproxy pvestatd pvescheduler; do
        ! systemctl is-active --quiet "$daemon.service" || limited systemctl reload "$daemon.service" \
            || warn "$daemon could not be reloaded. To see why, run: journalctl -u $daemon"
    done
}
