# shellcheck shell=sh disable=SC2016,SC2154,SC2034 # awk's own text; the parts of a script share their variables
# Finds out whether an image's tag is a version, and a higher one exists. It follows registry.sh, whose connection it uses. The part after
# it calls note_newer_tags, and has find_tag_line. All other names here begin with tag_ or tags_.
#
# Only a check asks, and its plan is made before the answers count: nothing is installed or left out for them.
#
#   tags   reference, state, reason, highest tag, highest tag of its own line, "kept": the answers. A state says that the list was not read

# So many days after its build, an image counts as one that its makers keep. Debian's images and PostgreSQL are rebuilt well within that.
tags_kept_days=180
tags_page_size=1000
tags_limit=50000 # for each image. Registries choose their own page size: Quay sends 100 tags at a time
tags_most_seconds=240 # for all lists of a run. An automatic check may take 600

# parse(tag) is true for a version, and sets its parts. In "amd64-v1.2.3-rc1-alpine3.20-r5":
#   numbers   1.2.3; depth is 3, and major is 1
#   order     the numbers and "rc1", as a text that sorts
#   form      what is equal in tags that can be compared: "amd64-", and "-alpine#-r#". Releases of Debian and Ubuntu are equal too
#   variant   what tells builds of one version apart: "v", and "alpine3.20"
#   builds    what counts the builds of one variant: "r5", as a text that sorts
tags_functions='
    function sortable(text,   part, parts, i, out) {
        parts = split(text, part, ".")
        for (i = 1; i <= parts; i++) out = out sprintf("%20s.", part[i])
        gsub(/ /, "0", out)
        return out
    }
    function is_hash(word) { return length(word) >= 7 && word ~ /^[0-9a-f]+$/ && word ~ /[a-f]/ }
    function parse(tag,   prefix, rest, word, letters, stage) {
        if (tag !~ /^[A-Za-z0-9_][A-Za-z0-9._-]*$/ || length(tag) > 128) return 0
        if (!match("-" tag, /([-_]|[A-Za-z][.])v?[0-9]+([.][0-9]+)*/)) return 0
        rest = substr(tag, RSTART + RLENGTH - 1); prefix = substr(tag, 1, RSTART + RLENGTH - 2)
        match(prefix, /[0-9]+([.][0-9]+)*$/)
        numbers = substr(prefix, RSTART); prefix = substr(prefix, 1, RSTART - 1)
        variant = sub(/v$/, "", prefix) ? "v" : ""
        depth = split(numbers, word, "."); major = word[1]
        letters = rest; sub(/[-._].*/, "", letters)
        if (is_hash(numbers letters) || (prefix != "" && depth == 1 && length(major) < 4)) return 0

        stage = "z"
        if (match(rest "-", /^(a|b|rc|alpha|beta)[0-9]+[-._]/) || match(rest "-", /[-._](rc|RC|alpha|beta)([-.]?[0-9]+)?[-._]/)) {
            stage = letters = tolower(substr(rest, RSTART, RLENGTH - 1))
            rest = substr(rest, 1, RSTART - 1) substr(rest, RSTART + RLENGTH - 1)
            gsub(/[^a-z]/, "", letters); gsub(/[^0-9]/, "", stage)
            stage = substr(letters, 1, 1) sortable(stage)
        }
        is_final = stage == "z"
        order = sortable(numbers) stage

        form = prefix "#"; builds = ""
        while (match(rest, /[A-Za-z0-9]+([.][0-9]+)*/)) {
            form = form substr(rest, 1, RSTART - 1); token = substr(rest, RSTART, RLENGTH); rest = substr(rest, RSTART + RLENGTH)
            if (is_hash(token)) token = "0"
            letters = token; gsub(/[0-9]+([.][0-9]+)*/, "#", letters)
            if (token ~ /^(stretch|buster|bullseye|bookworm|trixie|forky|duke|bionic|focal|jammy|noble|resolute)$/) letters = "*"
            form = form letters
            if (letters !~ /^(ls|r|p|u|build|ce[.]|ee[.]|#T)?#Z?$/) { variant = variant "-" token; continue }
            gsub(/[^0-9]+/, ".", token); builds = builds sortable(token)
        }
        return 1
    }
'

# Called by ask_registry when the tag has answered, while it is signed in. It leaves that answer as it is.
ask_for_tags() {
    case $mode:$image_state in dry-run:current | dry-run:newer) ;; *) return 0 ;; esac
    reference=$reg_reference awk -F '\t' '$1 == ENVIRON["reference"] { exit 1 }' "$reg_work/tags" || return 0
    tags_is_version || return 0

    set -- "$image_state" "$image_reason"
    tags_digest=$reg_newest tags_is_recent=''
    if [ "$image_state" = newer ] || tags_was_built_lately; then tags_is_recent=1; fi
    if tags_ask_place || { [ "$reg_kind" = mirror ] && tags_ask_registry_itself; }; then
        image_state='' image_reason=''
    else
        image_reason="It is the newest build of its tag, but higher versions could not be looked for. $image_reason"
        tags_newest='' tags_in_line='' tags_kept=''
    fi
    printf '%s\t%s\t%s\t%s\t%s\t%s\n' "$reg_reference" "$image_state" "$image_reason" "$tags_newest" "$tags_in_line" "$tags_kept" \
        >>"$reg_work/tags"
    image_state=$1 image_reason=$2
}

tags_is_version() { LC_ALL=C awk -v own="$reg_tag" "$tags_functions"'BEGIN { exit !parse(own) }'; }

# Copies the tags that matter: those of its form, and those that go on with its numbers.
tags_filter() {
    LC_ALL=C awk -v own="$reg_tag" "$tags_functions"'
        BEGIN { parse(own); own_form = form; own_numbers = numbers }
        parse($0) && (form == own_form || index(numbers, own_numbers ".") == 1)'
}

tags_was_built_lately() {
    tags_built=$(timeout 60 "$engine" image inspect --format '{{.Created}}' "sha256:$reg_id" 2>/dev/null 3>&- | cut -c 1-10 | tr -d -)
    case $tags_built in '' | *[!0-9]*) return 1 ;; esac
    [ "$tags_built" -ge "$(date -u -d "@$(($(date +%s) - tags_kept_days * 86400))" +%Y%m%d)" ]
}

# A mirror may list only what it has stored.
tags_ask_registry_itself() {
    tail -n 1 "$reg_work/places" >"$reg_work/place"
    read -r reg_kind reg_base reg_path reg_trust <"$reg_work/place"
    registry_use_place && tags_ask_place
}

# Sets tags_newest, tags_in_line and tags_kept. Fails when nothing higher was seen, and something may not have been seen.
tags_ask_place() {
    tags_read_list
    set -- $? "$image_state" "$image_reason"

    # The makers' own word for their newest release. It keeps out higher numbers that are none, such as 20.04.1 for the base system. Some
    # stop moving that tag, so it counts only for a recent build.
    if [ -n "$tags_is_recent" ] && [ -z "$tags_kept" ] && { [ -n "$tags_newest" ] || [ "$1$tags_has_own" = 1yes ]; }; then
        if registry_manifest HEAD latest && [ "$reg_said_digest" = "sha256:$tags_digest" ]; then tags_kept=kept; fi
    fi
    if [ -n "$tags_kept" ] && [ "$tags_distance" = far ]; then tags_newest='' tags_in_line=''; fi
    [ "$1" = 0 ] || [ -n "$tags_newest$tags_kept" ] || registry_says "$2" "$3"
}

# True when the list was read as far as it matters.
tags_read_list() {
    tags_newest='' tags_in_line='' tags_kept='' tags_distance='' tags_has_own='' tags_count=0
    : >"$reg_work/versions"
    tags_url=$reg_base/v2/$reg_path/tags/list tags_query=n=$tags_page_size tags_sent=$reg_authorization
    while [ -n "$tags_query" ]; do
        tags_read_page || return
        tags_compare >"$reg_work/compared"
        IFS='|' read -r tags_newest tags_in_line tags_distance tags_is_line <"$reg_work/compared"

        # A tag such as 16 follows its line, and gets the fixes of 16.x while it is built.
        if [ -n "$tags_is_line" ] && [ -n "$tags_is_recent" ]; then tags_kept=kept; fi
        [ -z "$tags_kept" ] || [ "$tags_count" -lt $((3 * tags_page_size)) ] || return 0

        # GitHub lists the oldest first, and some images have 200,000 tags there. What was pushed before this tag can be left out.
        if [ -n "$tags_query" ] && [ -z "$tags_has_own" ] && [ "$reg_at" = "${tags_in_order_of_push:-https://ghcr.io}" ]; then
            tags_query="n=$tags_page_size&last=$reg_tag" tags_has_own=yes
        fi
    done
    [ -z "$tags_has_own" ] || [ "$reg_kind" = mirror ] || return 0
    registry_says unknown "$reg_server does not list all tags of $reg_path. Look for a higher version yourself."
}

# Adds to the file versions, and sets tags_query to that of the next page.
tags_read_page() {
    seconds
    tags_began=$now
    if [ "$tags_count" -ge "$tags_limit" ] || [ "${tags_seconds:=0}" -ge "$tags_most_seconds" ] || [ -n "$stopping" ]; then
        registry_says unknown "$reg_server has more tags of $reg_path than a check can read. Look for a higher version yourself."
        return
    fi
    if [ "${tags_limited:-}" = "$reg_server" ]; then reg_status=429; registry_refused "$reg_server"; return; fi
    registry_fetch GET "$tags_url?$tags_query" "$tags_sent"
    set -- $?
    seconds
    tags_seconds=$((tags_seconds + now - tags_began))
    case $reg_status in
        429) tags_limited=$reg_server ;;
        200) [ "$1" != 0 ] || grep -q '"tags"' "$reg_work/body" || reg_status=unreadable ;;
    esac
    case $reg_status in
        400 | 404 | 405 | unreadable)
            registry_says unknown "$reg_server gives no list of the tags of $reg_path. Look for a higher version yourself."
            return
            ;;
    esac
    [ "$1" = 0 ] || return 1

    flatten_json <"$reg_work/body" | awk -F '\t' '$1 == "tags" && NF == 3 { print $3 }' >"$reg_work/page"
    tags_on_page=$(wc -l <"$reg_work/page")
    tags_count=$((tags_count + (tags_on_page > 50 ? tags_on_page : 50))) # so that endless empty pages reach the limit too
    ! grep -qxF -- "$reg_tag" "$reg_work/page" || tags_has_own=yes
    tags_filter <"$reg_work/page" >>"$reg_work/versions"

    # Of the link only the query counts, so no page is asked of another server. An old registry sends no link behind a full page.
    case $reg_url in */tags/list\?*) tags_url=${reg_url%%\?*} tags_sent=$reg_sent ;; esac
    tags_query=
    case $reg_link in
        *\?*) tags_query=${reg_link#*\?} ;;
        '') [ "$tags_on_page" -ne "$tags_page_size" ] || tags_query="n=$tags_page_size&last=$(tail -n 1 "$reg_work/page")" ;;
        *) tags_query=' ' ;;
    esac
    registry_is_address "$tags_url?$tags_query" || registry_says unknown "$reg_server names a page of tags that can't be read."
}

# Prints HIGHEST|HIGHEST-OF-ITS-LINE|near or far|line. A version is far when more than five major numbers are missing before it: most
# often it counts something else, such as years. It is named only where no near one is higher.
tags_compare() {
    LC_ALL=C awk -v own="$reg_tag" "$tags_functions"'
        BEGIN {
            parse(own)
            own_numbers = numbers; own_depth = depth; own_major = major; own_order = order; own_variant = variant; own_builds = builds
            own_form = form; is_own_final = is_final
        }
        !parse($0) || (is_own_final && !is_final) { next }
        index(numbers, own_numbers ".") == 1 { is_line = "line" }
        form != own_form || depth != own_depth || length(major) > length(own_major) + 3 { next }
        order > own_order || (order == own_order && variant == own_variant && builds > own_builds) {
            rank = order (variant == own_variant) builds variant
            line = sortable(major)
            if (rank > best[line]) { best[line] = rank; tag[line] = $0; number[line] = major + 0 }
        }
        END {
            reach = own_major + 0
            do {
                before = reach
                for (line in number) if (number[line] > reach && (number[line] <= reach + 6 || own_major + 0 >= 100)) reach = number[line]
            } while (reach > before)
            for (line in number) {
                if (line > far) far = line
                if (number[line] <= reach && line > near) near = line
            }
            highest = tag[near == "" ? far : near]; in_line = tag[sortable(own_major)]
            print highest "|" (in_line == highest ? "" : in_line) "|" (near == "" ? "far" : "near") "|" is_line
        }' "$reg_work/versions"
}

# Adds the answers to the items, when the plan is made and its downloads are done. find_tag_line sets tag_file and tag_line for the item
# $name, whose image is $reference.
note_newer_tags() {
    [ -s "$work/registry/tags" ] || return 0
    awk -F '\t' 'FNR == NR { if ($4 != "") is_higher[$1] = 1; next } $5 in is_higher && !seen[$1]++ { print $1, $5 }' \
        "$work/registry/tags" "$work/items" >"$work/with-tags"
    while read -r name reference <&4; do
        tag_file='' tag_line=''
        find_tag_line
        printf '%s\t%s\t%s\n' "$name" "$tag_line" "$tag_file"
    done 4<"$work/with-tags" >"$work/tag-lines"
    LC_ALL=C awk -F '\t' -v OFS='\t' "$json_functions"'
        function member(name, text) { return text == "" ? "" : ",\"" name "\":" quote(text) }
        part == "tags" { answer[$1] = $0; next }
        part == "lines" { place[$1] = member("file", $3) ($2 ~ /^[1-9][0-9]*$/ ? ",\"line\":" $2 : ""); next }
        $5 in answer && ($2 == "current" || $2 == "newer") {
            split(answer[$5], said, "\t")
            if (said[2] != "" && $2 == "current") { $2 = said[2]; $7 = said[3] ($7 == "" ? "" : " ") $7 }
            if (said[2] != "" && $2 == "newer") $8 = member("why_no_tags", said[3] "")
            if (said[4] != "") {
                $8 = ",\"newer_tag\":{\"tag\":" quote(said[4] "") member("in_same_line", said[5] "") place[$1] \
                    (said[6] == "" ? "" : ",\"optional\":true") "}"
            }
        }
        { print }' part=tags "$work/registry/tags" part=lines "$work/tag-lines" part=items "$work/items" >"$work/rest" \
        2>"$errors" || fail_to_write 'the list of applications'
    mv "$work/rest" "$work/items"
    need_room
}
