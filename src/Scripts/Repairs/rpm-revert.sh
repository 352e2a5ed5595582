# shellcheck shell=sh disable=SC2034,SC2154 # the other parts set and ask for variables
# Saving and reverting packages with rpm, for dnf and zypper. An rpm can't be rebuilt, so the repository must still have the old version.
# The family has install_new_versions, and download_originals DIRECTORY, which downloads the packages in the file to-save.

package_suffix=.rpm

# The source package's name, without its version.
describe_installed() {
    rpm -qa --qf '%{NAME}\t%{ARCH}\t%{SOURCERPM}\t%{SIZE}\n' | awk -F '\t' -v OFS='\t' '
        { sub(/-[^-]*-[^-]*$/, "", $3); size = int($4 / 1024); print $1, $3, size; print $1 "." $2, $3, size }'
}

list_owned_files() {
    # shellcheck disable=SC2046 # names without blanks
    rpm -q --qf '[%{=NAME}\t%{FILENAMES}\n]' $(cut -f 1 "$record/changes")
}

print_install_scripts() { rpm -q --scripts "$1"; }

# A download is only kept if its header is that of the installed package, so it is as trustworthy as that was.
fetch_originals() {
    originals=$record/download
    mkdir -p "$originals" && download_originals "$originals" >&2
    rpm -qa --qf '%{SHA256HEADER}\n' >"$work/headers"
    files_below "$originals" | grep '[.]rpm$' | while IFS= read -r original; do
        original=$originals/$original
        rpm -K --nosignature "$original" >/dev/null || continue
        rpm -qp --nosignature --qf '%{SHA256HEADER}\t%{NAME}\t%{ARCH}\t'"$rpm_version"'\n' "$original" | among "$work/headers" - \
            | awk -F '\t' 'FILENAME == ARGV[1] { files[$1, $2] = $6; next } { print files[$2, $4] files[$2 "." $3, $4] }' \
                "$work/to-save" - \
            | while read -r file; do [ -z "$file" ] || keep_package "$original" "$file"; done
    done
    rm -rf "$originals"
}

# rpm itself keeps edited configuration files, and leaves the managers' marks alone.
install_saved_packages() {
    [ -s "$work/chosen" ] || return 0
    until with_chosen_files logged ask rpm -U --oldpackage --replacepkgs --test; do
        choose_mentioned_packages "$work/log" || fail_because not-revertible
    done
    with_chosen_files logged wait rpm -Uv --oldpackage --replacepkgs && return 0
    cp "$work/log" "$work/revert-log"
    if installed >"$work/after" && are_all_reverted; then
        warn 'The previous versions are installed, but rpm has reported an error, probably from one of their scripts.'
        return 0
    fi
    cp "$work/revert-log" "$work/log"
    undo_failed_revert
    return 1
}

are_all_reverted() { ! list_states "$work/after" | among "$work/chosen" - | cut -f 8 | grep -qvx reverted; }
