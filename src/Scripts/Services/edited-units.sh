# shellcheck shell=sh disable=SC2154 # common.sh sets the variables
# Keeps a copy of each systemd unit that its owner has edited in place, because a package overwrites those without asking.

unit_copies=/var/backups/edited-units

# Prints the checksum and path of the files that the planned packages have installed, as md5sum or sha256sum does. Each package manager's
# part has its own.
list_file_sums() { :; }

# Writes edited-units, with the path of each unit and of its copy.
copy_edited_units() {
    list_file_sums 2>/dev/null | grep -E '^[0-9a-f]+  /?(usr/)?lib/systemd/(system|user)/' >"$work/unit-sums" || return 0
    read -r unit_sum _ <"$work/unit-sums"
    sum_program=sha256sum
    [ "${#unit_sum}" -ne 32 ] || sum_program=md5sum
    LC_ALL=C "$sum_program" -c "$work/unit-sums" 2>/dev/null | sed -n 's,^/\{0\,1\}\(.*\): FAILED$,/\1,p' >"$work/changed-units"
    while IFS= read -r unit_file; do
        unit_copy=$unit_copies/$(printf %s "${unit_file#*/lib/systemd/*/}" | tr / _).$(date +%Y%m%d-%H%M%S)
        # A unit can contain passwords.
        { mkdir -p "$unit_copies" && chmod 700 "$unit_copies" && cp -p "$unit_file" "$unit_copy" && sync "$unit_copy"; } 2>"$errors" \
            || fail_to_write "$unit_copy"
        printf '%s\t%s\n' "$unit_file" "$unit_copy" >>"$work/edited-units"
    done <"$work/changed-units"
}

report_overwritten_units() {
    [ -s "$work/edited-units" ] || return 0
    while IFS='	' read -r unit_file unit_copy; do
        if [ "$(sha256sum "$unit_file" 2>/dev/null | cut -c 1-64)" = "$(sha256sum "$unit_copy" | cut -c 1-64)" ]; then
            rm -f "$unit_copy"
            continue
        fi
        unit_name=${unit_file#*/lib/systemd/*/}
        notice unit-overwritten "The update overwrote your changes to $unit_file. Your version is in $unit_copy. \
Add the changes with \"systemctl edit ${unit_name%.d/*}\", which survives updates."
    done <"$work/edited-units"
    rmdir "$unit_copies" 2>/dev/null || :
}
