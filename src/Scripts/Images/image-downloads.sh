# shellcheck shell=sh disable=SC2016,SC2154,SC2034 # awk's own text; the parts of a script share their variables
# Images that are pulled before a window, by a dry run with NANNY_FETCH=1 and NANNY_KEEP_UNTIL. They are pulled by digest, so no tag moves,
# and the installation finds them there. The part after it has fetch_images, image_id and remove_downloaded_image.
#
# The file $downloaded lists what we have pulled, and nothing else. A rollback takes it back together with the images. Tabs part its fields:
#   item, REPOSITORY@DIGEST, whether that digest was asked for, until when it is kept

begin_image_downloads() {
    downloaded=${NANNY_STATE_DIRECTORY:-/var/lib/nanny-patch}/$source-downloaded
    read_keep_until
    reserve=51200 # KiB that stay free after a pull. The machine works for hours after a download
    [ -z "$keep_until" ] || reserve=102400
}

# Ends a dry run's work. What is not wanted any more goes first, and makes room.
settle_image_downloads() {
    drop_downloaded_images
    [ -n "$keep_until" ] || return 0
    fetch_images
    members=$members',"fetched":true'
}

# note_image_download IMAGE: for the item $name, before the pull: a run that is killed leaves no image that the list has not. An image that
# somebody else has pulled is not listed.
note_image_download() {
    [ -n "$keep_until" ] || return 0
    [ -z "$(image_id "$1")" ] || grep -qsF "	$1	" "$downloaded" || return 0
    is_asked_for=0
    [ -z "$(wanted_version "$name")" ] || is_asked_for=1
    { [ ! -f "$downloaded" ] || cat "$downloaded"; printf '%s\t%s\t%s\t%s\n' "$name" "$1" "$is_asked_for" "$keep_until"; } \
        | awk -F '\t' -v OFS='\t' '
            { key = $1 "\t" $2 }
            key in line { if (until[key] + 0 > $4 + 0) $4 = until[key]; if (is_asked_for[key]) $3 = 1 }
            { line[key] = $0; is_asked_for[key] = $3; until[key] = $4 }
            END { for (key in line) print line[key] }' >"$work/downloaded"
    need_room
    put_downloaded 2>"$errors" || fail_to_write "$downloaded"
}

put_downloaded() { mkdir -p "${downloaded%/*}" && cp "$work/downloaded" "$downloaded.new" && mv -f "$downloaded.new" "$downloaded"; }

# Removes the images that have expired, and those whose item runs them, is up to date, or has a newer image by now. A digest that was asked
# for may be an older one on purpose. An image that cannot be removed yet stays in the list.
drop_downloaded_images() {
    [ -s "$downloaded" ] || return 0
    awk -F '\t' -v now="$(date +%s)" -v unwanted="$work/unwanted" '
        BEGIN { printf "" > unwanted }
        part == "wanted" { is_asked_for[$1] = 1; next }
        part == "items" { state[$1] = $2; installed[$1] = $3; newest[$1] = $4; next }
        {
            digest = $2; sub(/.*@/, "", digest)
            is_superseded = state[$1] == "newer" && newest[$1] != digest && !$3 && !($1 in is_asked_for)
            if ($4 + 0 <= now + 0 || installed[$1] == digest || state[$1] == "current" || is_superseded) { gone[$2] = $0; next }
            stays[$2] = 1
            print
        }
        END { for (image in gone) if (!(image in stays)) print gone[image] > unwanted }' \
        part=wanted "$work/wanted" part=items "$work/items" part=list "$downloaded" >"$work/downloaded" || return 0
    while IFS='	' read -r its_item its_image _ <&4; do
        [ -z "$stopping" ] && remove_downloaded_image "$its_image" && continue
        printf '%s\t%s\t0\t0\n' "$its_item" "$its_image" >>"$work/downloaded"
    done 4<"$work/unwanted"
    if [ -s "$work/downloaded" ]; then put_downloaded || :; else rm -f "$downloaded"; fi
}
