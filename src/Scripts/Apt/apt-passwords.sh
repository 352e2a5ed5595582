# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and apt-update.sh set and ask for variables
# Updates that only a person can install. Part of apt-update.sh.
#
# A package script that restarts a service with a passphrase waits on apt's terminal until the time limit, and leaves the service down.
#
#   needs-password  package and service, for each planned package whose script would restart such a service
#   left-to-person  the updates that are left out for that, with those that must match their version

# Plans again without these updates. They count as kept back, so that the machine is not up to date. A check does the same, because its
# plan is the one that gets approved and downloaded.
leave_updates_that_need_password() {
    : >"$work/needs-password"
    : >"$work/left-to-person"
    [ -s "$work/plan" ] || return 0
    if [ -n "${is_offline:-}" ]; then
        # Nobody has given the password on the copy of a rehearsal, so the service does not run there.
        cat "$downloads/needs-password" >"$work/needs-password" 2>/dev/null
    else
        (list_updates_that_need_password) >"$work/needs-password" # its variables stay its own
    fi
    among "$work/needs-password" "$work/plan" >"$work/left" 2>"$errors" || fail_to_write 'the plan'
    [ -s "$work/left" ] || return 0

    typed_names=$(cut -f 1 "$work/left" | sort | xargs)
    cp "$work/plan" "$work/plan-with-password" 2>"$errors" || fail_to_write 'the plan'
    leave "$work/left"
    beyond "$work/plan" "$work/plan-with-password" | awk -F '\t' '$2 != "" { print $1 }' >"$work/left-to-person" \
        2>"$errors" || fail_to_write 'the plan'
    cat "$work/left-to-person" >>"$work/kept" 2>"$errors" || fail_to_write 'the plan' # apt does not name what is pinned
    cut -f 2 "$work/needs-password" | sort -u >"$work/password-services"
    warn "These updates are kept back, because they would restart a service that needs a password or passphrase\
 ($(some_of "$work/password-services")): $(some_of "$work/left-to-person").\
 Run \"apt-get install --only-upgrade $typed_names\" in a terminal of the machine.\
 If the service starts without a person, add its name to $restart_anyway there."
}

list_updates_that_need_password() {
    notes=$work/services
    list_restarts_by_packages | sort -u >"$notes.by-packages"
    [ -s "$notes.by-packages" ] || return 0
    list_running_services | sort -u >"$notes.names"
    cut -f 2 "$notes.by-packages" | sort -u >"$notes.restarted-by-packages"
    while read -r restarted <&4; do
        while read -r examined <&5; do
            if is_named "$examined" "$restarted" && needs_password_to_start; then
                awk -F '\t' -v restarted="$restarted" '$2 == restarted' "$notes.by-packages"
                break
            fi
        done 5<"$notes.names"
    done 4<"$notes.restarted-by-packages"
}

# Prints each planned package with the words of its scripts that may name a service which they restart. The new scripts are not downloaded
# yet, so the installed ones stand for them. A reload keeps the unlocked key, and "start" does nothing to a service that runs.
list_restarts_by_packages() {
    LC_ALL=C awk -F '\t' -v OFS='\t' -v native="$native" '
        function print_services(line,   words, many, i) {
            many = split(line, words, "[^A-Za-z0-9@._-]+")
            for (i = 1; i <= many; i++) {
                sub(/[.]service$/, "", words[i])
                if (words[i] ~ /^[A-Za-z0-9]/) print $1, words[i]
            }
        }
        # Reading ends at the first line that fits last_line.
        function read_script(file, verbs, last_line,   line) {
            while ((getline line <file) > 0) {
                if (line ~ /^[ \t]*#/) continue
                if (last_line != "" && line ~ last_line) break
                # The modules of Apache restart it through its helper.
                if (file ~ /postinst$/ && line ~ /apache2_invoke +enmod|apache2_reload +restart/) print $1, "apache2"
                if (line ~ /^[ \t]*(echo|printf)[ \t]/ || line !~ verbs) continue
                if (line ~ /invoke-rc[.]d|deb-systemd-invoke|systemctl|(^|[ \t])service |\/etc\/init[.]d\//) print_services(line)
            }
            close(file)
        }
        function read_scripts(stem) {
            read_script(stem ".postinst", "restart|[$][{]?(_dh_)?action", "")
            read_script(stem ".preinst", " stop", "")
            read_script(stem ".prerm", " stop", "remove") # what follows that word is for a removal alone
        }
        $2 != "" {
            read_scripts("/var/lib/dpkg/info/" $1)
            read_scripts("/var/lib/dpkg/info/" $1 ":" native)
        }' "$work/plan"
}

# Without systemd, a program stands for the service of the same name.
list_running_services() {
    prepare_naming
    set +f
    set -- /proc/[0-9]*
    set -f
    for process; do
        name_process "${process#/proc/}" || continue
        if [ -n "$is_service" ] || [ ! -d /run/systemd/system ]; then printf '%s\n' "$name"; fi
    done
}

# Of the service in examined.
needs_password_to_start() {
    ! is_named_by_owner || return 1
    : >"$notes.unit"
    unit_program=
    [ ! -d /run/systemd/system ] || read_unit "$examined"
    asks_for_password || find_locked_key
}
