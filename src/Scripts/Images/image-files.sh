# shellcheck shell=sh disable=SC2016,SC2154,SC2034 # awk's own text; the parts of a script share their variables
# Keeps an update from deleting what an application has stored in its container instead of in a volume. It follows stored-files.sh.
#
#   replaced-containers   project or unit, container: those that the update of that project or unit would replace
#   with-files            project or unit, reason: those that are left alone

archive_list=/etc/nanny-archive-files
file_archives=/var/backups/nannyorleans-files

# Prints the rows of a plan for the items that would be installed if no container had such files.
list_due_items() {
    awk -F '\t' '$2 == "newer" && $6 == ""' "$work/items" >"$work/due"
    excluded_of "$work/due" >"$work/due-held"
    beyond "$work/due-held" "$work/due"
}

# Rewrites items. If the owner has listed a project or unit, an installation archives its files instead.
leave_stored_files_alone() {
    : >"$work/with-files"
    while IFS=$tab read -r group container <&4; do
        go_on
        is_searched=1
        list_stored_files 3>&- || is_searched=
        [ -z "$is_searched" ] || [ -s "$work/stored" ] || continue
        if ! sed 's/#.*//' "$archive_list" 2>/dev/null | tr -cs 'A-Za-z0-9@._-' '\n' | grep -qxF -- "$group"; then
            objection="$(describe_stored_files) To update it anyway and keep them in an archive, add $group to $archive_list in the guest."
        elif [ "$mode" != apply ] || ! is_stage install || archive_files 3>&-; then
            continue
        else
            objection="The files of the container $label could not be archived in $file_archives. The task's output may say why."
        fi
        printf '%s\t%s\n' "$group" "$objection" >>"$work/with-files"
    done 4<"$work/replaced-containers"
    [ -s "$work/with-files" ] || return 0
    awk -F '\t' -v OFS='\t' -v warnings="$work/warnings" -v mode="$mode" -v left_alone=files-outside-volumes '
        part == "reasons" { if (!($1 in reason)) reason[$1] = $2; next }
        { group = $1; sub(/^[a-z]*:/, "", group); sub(/\/.*/, "", group) }
        $2 == "newer" && $6 == "" && (group in reason) {
            $6 = left_alone; $7 = reason[group]
            if (mode == "apply" && !said[group]++) print group " is not updated. " $7 >>warnings
        }
        { print }' part=reasons "$work/with-files" part=items "$work/items" >"$work/rest" \
        2>"$errors" || fail_to_write 'the list of applications'
    mv "$work/rest" "$work/items"
}

# The file that is nearest to the root shows best where the volume belongs.
describe_stored_files() {
    if [ -z "$is_searched" ]; then
        echo "The container $label could not be searched for files outside its volumes, which an update would delete."
        return
    fi
    path=$(awk -F / 'NR == 1 || NF < depth { depth = NF; path = $0 } END { print path }' "$work/stored" | tr -d '[:cntrl:]' | cut -c 1-200)
    place=${path%/*}
    echo "An update would delete $path, which the container $label keeps outside its volumes." \
        "Copy its files out with \"$engine cp\", and mount them as a named volume or directory at ${place:-$path}."
}

# tar fails for a file that is being written, so its result is counted instead. A container that couldn't be searched is saved whole.
archive_files() (
    umask 077
    archive=$file_archives/$label-$(date +%Y%m%d-%H%M%S).tar.gz
    trap 'rm -f "$archive.new"' EXIT
    mkdir -p "$file_archives" || exit 1
    if [ -n "$is_searched" ]; then
        tar -czf "$archive.new" -C "/proc/$pid/root" -T "$work/changed-files"
        tar -tzf "$archive.new" >"$work/archived" && [ "$(wc -l <"$work/archived")" -eq "$(wc -l <"$work/changed-files")" ] || exit 1
    else
        [ ! -s "$work/anonymous" ] && archive=${archive%.gz} && "$engine" container export -o "$archive.new" "$container" || exit 1
    fi
    sync "$archive.new" && mv "$archive.new" "$archive" || exit 1
    warn "The files that $label kept outside its volumes are saved in $archive. Delete it when you no longer need them."
)
