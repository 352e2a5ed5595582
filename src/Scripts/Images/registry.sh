# shellcheck shell=sh disable=SC2154 # work, mode and effect are those of the parts before it, engine is of the part after it
# Asks a registry whether the tag of an image has a newer build, without pulling it. The last part sets engine to docker or podman,
# and calls ask_registry, remember_same_image, note_running and finish_registry. All other names here begin with reg_ or registry_.
#
# A HEAD request gives the digest of the tag, and Docker Hub does not count it. Only where that digest is not the image's own are manifests
# read, which it does count: an index changes also when only another platform was rebuilt. What a manifest says is kept as facts, lines of
#   INDEX OS/ARCHITECTURE[/VARIANT] MANIFEST     the manifest is "-" where the index has none for that architecture
#   MANIFEST config CONFIGURATION                the digest of the configuration is the id of the image
# with digests in bare hex digits. The server sends the facts that other machines have read in NANNY_MANIFESTS, and gets the manifests
# that were read here in the document.
#
# Passwords and tokens are never an argument of a program, and no text of a registry, of curl or of wget reaches the log or the document.

# ask_registry REFERENCE IMAGE-ID PLATFORM REPO-DIGESTS: sets image_state, image_installed, image_newest and image_reason.
ask_registry() {
    registry_begin
    reg_id=${2#sha256:}
    reg_question=$1,$reg_id,$3
    while IFS='|' read -r reg_asked image_state image_installed image_newest image_reason; do
        [ "$reg_asked" != "$reg_question" ] || return 0
    done <"$reg_work/answers"

    image_state=unknown image_installed='' image_newest='' image_reason=''
    registry_judge "$1" "$3" "${4:-}" </dev/null
    ask_for_tags </dev/null
    reg_authorization='' reg_login='' reg_refresh=''
    [ "$effect" != nothing ] || go_on
    case $reg_question in *[\|[:cntrl:]]*) return 0 ;; esac
    printf '%s|%s|%s|%s|%s\n' "$reg_question" "$image_state" "$image_installed" "$image_newest" "$image_reason" >>"$reg_work/answers"
}

# remember_same_image REFERENCE DIGEST IMAGE-ID: a pull of that digest gave the image that was there. Later checks call it current.
remember_same_image() {
    registry_begin
    registry_is_hex "${2#sha256:}" && registry_is_hex "${3#sha256:}" || return 0
    : >"$reg_work/answers"
    if ! {
        mkdir -p "${reg_same%/*}" \
            && { [ ! -f "$reg_same" ] || tail -n 499 "$reg_same"; echo "${2#sha256:} ${3#sha256:}"; } >"$reg_same.new" \
            && mv -f "$reg_same.new" "$reg_same"
    } 2>/dev/null; then
        warn "$reg_same can't be written, so $1 may be listed again although it has not changed. Free some space there."
    fi
}

# Notes that the item $name runs $digest of $reference. A digest that was asked for need not be the newest one: the list "newest" has
# name and digest of what the registry has, where it was asked.
note_running() {
    reg_known=$(item=$name awk -F '\t' '$1 == ENVIRON["item"] { print $2 }' "$work/newest")
    if [ "$reg_known" = "$digest" ]; then
        note_item "$name" current "$digest" "$digest" "$reference"
    elif [ -n "$reg_known" ]; then
        note_item "$name" newer "$digest" "$reg_known" "$reference"
    else
        note_item "$name" unknown "$digest" '' "$reference" '' 'The newest image is not known. Check for updates.'
    fi
}

# Adds the manifests that were read to the document.
finish_registry() {
    [ -s "$work/registry/read" ] || return 0
    members=$members',"manifests":['$(paste -s -d , "$work/registry/read")']'
    : >"$work/registry/read"
}

# A test sets registry_root, below which the machine's files then are, and registry_seconds.
registry_begin() {
    reg_work=$work/registry
    reg_root=${registry_root:-}
    reg_seconds=${registry_seconds:-20}
    reg_same=$reg_root/var/lib/nanny-patch/same-images
    [ ! -d "$reg_work" ] || return 0
    mkdir -m 700 "$reg_work" 2>"$errors" || fail_to_write 'a temporary directory'
    for reg_list in answers facts read silent tags; do : >"$reg_work/$reg_list"; done
    case ${NANNY_MANIFESTS:-} in
        '' | *[!a-z0-9:,/._-]*) ;;
        *) printf '%s\n' "$NANNY_MANIFESTS" | tr ',:' '\n ' >"$reg_work/facts" ;;
    esac
}

registry_is_hex() {
    case $1 in *[!0-9a-f]*) return 1 ;; esac
    [ "${#1}" -eq 64 ]
}

# registry_says STATE REASON: the answer, where it is not current or newer. It fails, so that its caller can end with it.
registry_says() {
    image_state=$1
    image_reason=$2
    return 1
}

# registry_judge REFERENCE PLATFORM REPO-DIGESTS
registry_judge() {
    registry_read_reference "$1" || return
    registry_read_digests "$3"
    reg_platform=$2
    if [ "$engine" = podman ] && [ "$reg_host" = localhost ]; then
        registry_built_locally
        return
    fi

    # With the containerd image store an image loses its RepoDigests when a pull moves its tag to a newer one.
    if [ -z "$reg_digests" ]; then
        [ "$(registry_origin_in_containerd)" = pulled ] || registry_built_locally || return
        reg_digests=" $reg_id" reg_is_named=1 image_installed=sha256:$reg_id
    fi

    if ! registry_find_tag; then
        registry_explain_local_image
        return
    fi

    image_newest=sha256:$reg_newest
    if registry_is_own "$reg_newest"; then
        image_state=current image_installed=$image_newest
    elif grep -qsxF "$reg_newest $reg_id" "$reg_same"; then
        image_state=current
    elif [ -z "$reg_is_named" ]; then
        registry_named_locally
    else
        registry_compare
    fi
}

registry_built_locally() { registry_says built-locally 'The image was built or loaded on this machine. Build it again to update it.'; }
registry_named_locally() { registry_says built-locally 'The image got this name on this machine. Pull and tag it again to update it.'; }

# Sets reg_reference, reg_host, reg_name and reg_tag.
registry_read_reference() {
    reg_reference=$1
    case $1 in
        *@sha256:* | *@sha512:*)
            registry_is_hex "${1##*:}" && image_installed=sha256:${1##*:}
            registry_says pinned 'The image is named by its digest. Name it by a tag alone to get updates.'
            return
            ;;
        '' | [!A-Za-z0-9[]* | *[!]A-Za-z0-9._:/[-]* | *//* | *..* | */ | *:)
            registry_says unknown "The name of the image can't be read. Write it as REGISTRY/NAME:TAG."
            return
            ;;
    esac
    reg_short=${1#sha256:}
    if [ "${#reg_short}" -ge 12 ] && [ "${reg_id#"$reg_short"}" != "$reg_id" ]; then
        registry_says pinned 'The image is named by its id. Name it by a tag to get updates.'
        return
    fi

    registry_split_name "$1"
    reg_host=$reg_its_host reg_name=$reg_its_name reg_tag=$reg_its_tag
}

# Sets reg_its_host, reg_its_name and reg_its_tag as the engines read a name.
registry_split_name() {
    reg_its_host=docker.io reg_its_name=$1 reg_its_tag=latest
    case ${1##*/} in *:*) reg_its_name=${1%:*} reg_its_tag=${1##*:} ;; esac
    case $reg_its_name in
        */*)
            case ${reg_its_name%%/*} in
                *[.:A-Z]* | localhost) reg_its_host=${reg_its_name%%/*} reg_its_name=${reg_its_name#*/} ;;
            esac
            ;;
    esac
    case $reg_its_host in index.docker.io | registry-1.docker.io | registry.hub.docker.com) reg_its_host=docker.io ;; esac
    case $reg_its_host/$reg_its_name in docker.io/*/*) ;; docker.io/*) reg_its_name=library/$reg_its_name ;; esac
}

# Sets reg_digests, and reg_is_named if one of them came from the repository that the reference names.
registry_read_digests() {
    reg_digests='' reg_is_named='' reg_left=$1,
    while [ -n "$reg_left" ]; do
        reg_entry=${reg_left%%,*}
        reg_left=${reg_left#*,}
        registry_is_hex "${reg_entry##*:}" || continue
        reg_digests="$reg_digests ${reg_entry##*:}"
        [ -z "$reg_is_named" ] || continue
        image_installed=sha256:${reg_entry##*:}
        case $reg_entry in
            *@*)
                registry_split_name "${reg_entry%@*}"
                [ "$reg_its_host/$reg_its_name" != "$reg_host/$reg_name" ] || reg_is_named=1
                ;;
            *) reg_is_named=1 ;;
        esac
    done
}

registry_is_own() { case "$reg_digests " in *" $1 "*) true ;; *) false ;; esac; }

# With the containerd image store the id of an image is the digest of its index, and a local build has RepoDigests too.
registry_is_in_containerd() { [ "$engine" = docker ] && registry_is_own "$reg_id"; }

# Prints "pulled" or "built"; nothing where containerd does not have the image, or can't be asked.
registry_origin_in_containerd() {
    [ "$engine" = docker ] || return 0
    registry_ctr content ls | awk -v id="sha256:$reg_id" '
        $1 == id { print (index($0, "containerd.io/distribution.source") ? "pulled" : "built"); exit }'
}

registry_ctr() {
    command -v ctr >/dev/null || return 1
    reg_socket=$reg_root/var/run/docker/containerd/containerd.sock # that of a containerd which Docker has started itself
    [ -S "$reg_socket" ] || reg_socket=$reg_root/run/containerd/containerd.sock
    timeout "$reg_seconds" ctr --address "$reg_socket" --namespace moby "$@" 2>/dev/null 3>&-
}

# The registry has not given the tag. That is no fault where the image never came from it.
registry_explain_local_image() {
    if [ -z "$reg_is_named" ]; then
        case $reg_status in 401 | 403 | 404) registry_named_locally ;; esac
        return
    fi

    registry_is_in_containerd || return 0
    case $(registry_origin_in_containerd),$reg_status,$reg_host/$reg_name in
        built,*) registry_built_locally ;;
        ,401,docker.io/library/*) [ -n "$reg_was_token_refused" ] || registry_built_locally ;; # all that is there is public
        ,40[134],*) image_reason="$image_reason If the image was built on this machine, build it again to update it." ;;
    esac
}

# The tag has another digest than the image. Finds out whether its image for this platform is another one, too.
registry_compare() {
    case $reg_platform in
        *[!a-z0-9/._-]* | */*/*/* | /* | */) reg_platform= ;;
        */*/*) reg_architecture=${reg_platform%/*} ;;
        */*) reg_architecture=$reg_platform ;;
        *) reg_platform= ;;
    esac
    [ -n "$reg_platform" ] || registry_says unknown 'The image does not say which platform it is for. Pull it by hand once.' || return

    reg_old_parts=
    if registry_is_in_containerd; then registry_find_old_parts || return; fi
    registry_find_parts "$reg_newest" || return
    if [ "$reg_parts" = ' -' ]; then
        registry_says unknown "The newest build of this tag has no image for $reg_platform. Choose another tag or image."
        return
    fi

    reg_new_parts=$reg_parts
    for reg_part in $reg_new_parts; do
        case "$reg_digests$reg_old_parts " in *" $reg_part "*) image_state=current; return ;; esac
    done
    if ! registry_is_in_containerd; then
        for reg_part in $reg_new_parts; do
            registry_find_parts "$reg_part" || return
            [ "$reg_config" != "$reg_id" ] || { image_state=current; return; }
        done
    fi
    image_state=newer
}

# Sets reg_old_parts from the index that runs. A local build with the name of a public image must not be replaced by that.
registry_find_old_parts() {
    reg_origin=$(registry_origin_in_containerd)
    [ "$reg_origin" != built ] || registry_built_locally || return
    if [ "$reg_origin" = pulled ]; then
        registry_ctr content get "sha256:$reg_id" >"$reg_work/body" && registry_take_manifest "$reg_id"
    elif ! registry_manifest HEAD "sha256:$reg_id"; then
        [ "$reg_status" = 404 ] || return 1
        registry_says unknown "$reg_server has this tag, but not the build that runs here. It was built on this machine, or the registry \
has deleted it. If it came from the registry, pull it by hand once."
        return
    fi

    if registry_find_parts "$reg_id"; then
        reg_old_parts=$reg_parts
    else
        [ "$reg_status" = 404 ] && image_reason=
    fi
}

# registry_find_parts DIGEST: sets reg_parts to the manifests that it has for this platform. Of an image's own manifest that is itself, and
# reg_config is set too. Reads the manifest unless the facts have it.
registry_find_parts() {
    registry_look_up "$1" && return
    registry_get "sha256:$1" || return
    registry_take_manifest "$1" && registry_look_up "$1" && registry_report_manifest && return
    registry_unreadable
}

registry_unreadable() {
    registry_says unknown "$reg_server has sent a manifest that can't be read or has a wrong digest. Try to pull the image by hand."
}

# An image that names no variant may be of any. One that names a variant which the index lacks may be of any, too.
registry_look_up() {
    reg_parts='' reg_exact='' reg_config=''
    while read -r reg_of reg_for reg_is; do
        [ "$reg_of" = "$1" ] || continue
        case $reg_for in
            config) reg_config=$reg_is reg_parts=" $1" ;;
            "$reg_architecture" | "$reg_architecture"/*)
                case "$reg_parts " in *" $reg_is "*) ;; *) reg_parts="$reg_parts $reg_is" ;; esac
                [ "$reg_for" != "$reg_platform" ] || [ "$reg_for" = "$reg_architecture" ] || reg_exact=${reg_exact:-" $reg_is"}
                ;;
        esac
    done <"$reg_work/facts"
    reg_parts=${reg_exact:-$reg_parts}
    [ -n "$reg_parts" ]
}

# registry_take_manifest DIGEST: adds what the file body says to the facts, if it has that digest. Attestations are for "unknown/unknown".
registry_take_manifest() {
    reg_sum=$(sha256sum <"$reg_work/body")
    [ "${reg_sum%% *}" = "$1" ] || return 1
    flatten_json <"$reg_work/body" | awk -F '\t' -v of="$1" -v wanted="$reg_architecture" '
        function hex(digest) { return digest ~ /^sha256:[0-9a-f]+$/ && length(digest) == 71 ? substr(digest, 8) : "" }
        $1 == "config" && $2 == "digest" && NF == 3 { config = hex($3) }
        $1 == "manifests" && $3 == "digest" && NF == 4 { part[$2] = hex($4); count = $2 + 1 }
        $1 == "manifests" && $3 == "platform" && NF == 5 { said[$2, $4] = $5; has_platform[$2] = 1 }
        END {
            if (!count && config != "") print of, "config", config
            for (i = 0; i < count && found < 8; i++) {
                if (part[i] == "" || (i in has_platform && said[i, "os"] "/" said[i, "architecture"] != wanted)) continue
                print of, wanted (said[i, "variant"] ~ /^[a-z0-9._-]+$/ ? "/" said[i, "variant"] : ""), part[i]
                found++
            }
            if (count && !found) print of, wanted, "-"
        }' >>"$reg_work/facts"
}

# The document must stay far below what an agent keeps of it. What does not fit is reported by a later check.
registry_report_manifest() {
    [ $(($(wc -c <"$reg_work/read") + $(wc -c <"$reg_work/body") * 4 / 3)) -le 262144 ] || return 0
    reg_content=$(base64 <"$reg_work/body" | tr -d '\n')
    printf '{"image":"%s","platform":"%s","content":"%s"}\n' "$reg_reference" "$reg_architecture" "$reg_content" >>"$reg_work/read"
}

# Asks the places that the engine would pull from, in its order. Sets reg_newest, and leaves reg_base and reg_path at the one that answered.
registry_find_tag() {
    reg_status='' reg_was_token_refused='' reg_of_mirror=''
    registry_read_engine || return
    registry_places >"$reg_work/places"
    while read -r reg_kind reg_base reg_path reg_trust; do
        if [ "$reg_kind" = blocked ]; then
            registry_says unknown "Podman's registries.conf blocks $reg_host. Allow it there, or choose another image."
            return
        fi
        if registry_use_place </dev/null; then
            image_state=unknown image_reason=
            return 0
        fi
        [ "$reg_kind" != mirror ] || reg_of_mirror=" Its mirror has failed too: $image_reason"
    done <"$reg_work/places"
    image_reason=$image_reason$reg_of_mirror
    return 1
}

registry_use_place() {
    reg_server=${reg_base#*://}
    reg_server=${reg_server%%/*}
    reg_authorization='' reg_remaining='' reg_limit='' reg_was_token_refused=''
    if [ "$reg_trust" != insecure ] && registry_is_insecure "$reg_server"; then reg_trust=insecure; fi
    registry_ask_place
}

registry_ask_place() {
    if ! registry_manifest HEAD "$reg_tag"; then
        case $reg_status,$reg_trust,$reg_base in
            405,* | 501,*) ;; # it does not know HEAD
            ,insecure,https://*)
                case $reg_server,$reg_trouble in *:*[0-9],slow) return 1 ;; esac # the same port would be silent again
                reg_base=http://${reg_base#https://}
                registry_ask_place
                return
                ;;
            *) return 1 ;;
        esac
    fi

    reg_newest=${reg_said_digest#sha256:}
    ! registry_is_hex "$reg_newest" || return 0

    # An old registry, or a proxy that drops the header.
    registry_get "$reg_tag" || return
    reg_newest=$(sha256sum <"$reg_work/body")
    reg_newest=${reg_newest%% *}
    case $reg_platform in */*/*) reg_architecture=${reg_platform%/*} ;; *) reg_architecture=$reg_platform ;; esac
    registry_take_manifest "$reg_newest" && registry_look_up "$reg_newest" && return
    registry_unreadable
}

# A check leaves half of the limit to people's pulls. An installation is such a pull.
registry_get() {
    if [ "$mode" = dry-run ] && [ -n "$reg_remaining" ] && [ $((reg_remaining * 2)) -le "${reg_limit:-100}" ]; then
        registry_says rate-limited "The tag may have a newer build. $reg_server allows only $reg_remaining more of ${reg_limit:-100} \
pulls for now, and a check leaves the last half to you. Check again later, or sign in with \"$engine login\" for a higher limit."
        return
    fi
    registry_manifest GET "$1"
}

# registry_manifest METHOD TAG-OR-DIGEST
registry_manifest() { registry_fetch "$1" "$reg_base/v2/$reg_path/manifests/$2" "$reg_authorization"; }

# registry_fetch METHOD ADDRESS AUTHORIZATION: asks, signs in when it is told to, and follows redirects. Fails unless it gets an answer.
registry_fetch() {
    reg_url=$2
    reg_home=$(registry_origin_of "$reg_base")
    reg_at=$(registry_origin_of "$reg_url")
    reg_sent=$3 reg_has_signed_in=''
    for reg_hop in 1 2 3 4 5 6 7 8; do
        registry_request "$1" "$reg_url" "$reg_sent" || return
        case $reg_status in
            301 | 302 | 303 | 307 | 308)
                registry_follow "$reg_url" || return
                reg_url=$reg_location
                reg_next=$(registry_origin_of "$reg_url")
                [ "$reg_next" = "$reg_at" ] || reg_at=$reg_next reg_sent='' reg_has_signed_in=''
                ;;
            401)
                [ -z "$reg_has_signed_in" ] || break
                reg_has_signed_in=1
                registry_sign_in || return
                [ "$reg_at" != "$reg_home" ] || reg_authorization=$reg_sent
                ;;
            *) break ;;
        esac
    done
    case $reg_status,$reg_type in
        200,text/html*) registry_web_page ;;
        200,*) return 0 ;;
        404,*) registry_says unknown "$reg_server does not have $reg_path:$reg_tag (404). Check the name and the tag of the image." ;;
        30[12378],*) registry_says no-answer "$reg_server has redirected $reg_hop times without an answer. Check its reverse proxy." ;;
        *) registry_refused "$reg_server" ;;
    esac
}

registry_web_page() {
    registry_says no-answer "A web page has answered instead of the registry $reg_server. Check the proxy, the DNS and the image's name."
}

# registry_refused SERVER: says what reg_status means.
registry_refused() {
    reg_login_command="$engine login $reg_server"
    [ "$reg_server" != registry-1.docker.io ] || reg_login_command="$engine login docker.io"
    case $reg_status in
        401 | 403)
            registry_says unauthorized "$1 refuses access to $reg_path ($reg_status). Check the name of the image, and run \
\"$reg_login_command\" as root on this machine.${reg_login_trouble:-}"
            ;;
        429) registry_says rate-limited "$1 has had too many requests (429). Check again later, or run \"$reg_login_command\"." ;;
        407) registry_says no-answer "The proxy wants a password for $1 (407). Check the proxy settings of $engine." ;;
        5??) registry_says no-answer "$1 has answered with an error ($reg_status). Check again later." ;;
        *) registry_says unknown "$1 has answered with status $reg_status. Try to pull the image by hand." ;;
    esac
}

registry_origin_of() {
    set -- "${1%%://*}" "${1#*://}"
    printf '%s://%s' "$1" "${2%%[/?#]*}"
}

# True for an address that is safe in a configuration of curl or wget, and whose host can be shown.
registry_is_address() {
    case $1 in *[![:graph:]]* | *[\"\\]*) return 1 ;; http://?* | https://?*) ;; *) return 1 ;; esac
    set -- "${1#*://}"
    case ${1%%[/?#]*} in '' | *[!]A-Za-z0-9._:[-]*) return 1 ;; esac
}

# registry_follow FROM: makes reg_location a whole address. It never leads from https to http.
registry_follow() {
    case $reg_location in
        //*) reg_location=${1%%//*}$reg_location ;;
        /*) reg_location=$(registry_origin_of "$1")$reg_location ;;
    esac
    case $1,$reg_location in https://*,http://*) ;; *) ! registry_is_address "$reg_location" || return 0 ;; esac
    registry_says no-answer "$reg_server redirects to plain http, or to an address that can't be read. Check its reverse proxy."
}

# Answers a 401: sets reg_sent. A host that a redirect has led to gets no credentials, and neither does the realm that it names.
registry_sign_in() {
    reg_login='' reg_refresh='' reg_login_trouble=''
    [ "$reg_at" != "$reg_home" ] || registry_find_login
    case $reg_challenge in
        [Bb][Ee][Aa][Rr][Ee][Rr]' '*) registry_get_token; return ;;
        [Bb][Aa][Ss][Ii][Cc]*) ;;
        *) reg_login= ;;
    esac
    reg_place=${reg_at#*://}
    case $reg_at in http://*) registry_is_loopback "$reg_place" || registry_keep_login_back ;; esac
    [ -n "$reg_login" ] || registry_refused "$reg_server" || return
    reg_sent="Basic $reg_login"
}

registry_keep_login_back() {
    [ -z "$reg_login$reg_refresh" ] || reg_login_trouble=' The saved password is not sent over plain http: give the registry https.'
    reg_login='' reg_refresh=''
}

# registry_parameter NAME: prints that of the challenge.
registry_parameter() {
    case $reg_challenge in
        *[\ ,]"$1"=\"*) set -- "${reg_challenge#*[ ,]"$1"=\"}"; printf %s "${1%%\"*}" ;;
        *[\ ,]"$1"=*) set -- "${reg_challenge#*[ ,]"$1"=}"; printf %s "${1%%[ ,]*}" ;;
    esac
}

# Copies a line as the value of a query.
registry_encoded() {
    LC_ALL=C awk 'BEGIN { for (i = 1; i < 256; i++) byte[sprintf("%c", i)] = i }
        { for (i = 1; i <= length($0); i++) { c = substr($0, i, 1); printf (c ~ /[A-Za-z0-9._~-]/ ? "%c" : "%%%02X"), byte[c] } }'
}

registry_query_value() {
    case $1 in *[!A-Za-z0-9._~:/,-]*) printf '%s\n' "$1" | registry_encoded ;; *) printf %s "$1" ;; esac
}

registry_get_token() {
    reg_realm=$(registry_parameter realm)
    reg_service=$(registry_parameter service)
    reg_scope=$(registry_parameter scope)
    case $reg_scope in repository:*:pull) ;; *) reg_scope=repository:$reg_path:pull ;; esac # never more than reading
    registry_is_address "$reg_realm" \
        || registry_says unknown "$reg_server names no usable address for its tokens. Try to pull the image by hand." || return
    case $reg_realm in http://*) registry_keep_login_back ;; esac
    reg_query=scope=$(registry_query_value "$reg_scope")
    [ -z "$reg_service" ] || reg_query=service=$(registry_query_value "$reg_service")\&$reg_query

    if [ -n "$reg_refresh" ]; then
        reg_form="grant_type=refresh_token&client_id=nannyorleans&$reg_query&refresh_token=$(registry_query_value "$reg_refresh")"
        registry_request POST "$reg_realm" '' "$reg_form" || return
    else
        case $reg_realm in *\?*) reg_realm=$reg_realm\&$reg_query ;; *) reg_realm=$reg_realm\?$reg_query ;; esac
        reg_basic=${reg_login:+Basic $reg_login}
        for _ in 1 2 3; do
            registry_request GET "$reg_realm" "$reg_basic" || return
            case $reg_status in 301 | 302 | 303 | 307 | 308) registry_follow "$reg_realm" || return ;; *) break ;; esac
            [ "$(registry_origin_of "$reg_location")" = "$(registry_origin_of "$reg_realm")" ] || reg_basic=
            reg_realm=$reg_location
        done
    fi
    reg_token=$(flatten_json <"$reg_work/body" | awk -F '\t' 'NF == 2 && $1 ~ /^(access_)?token$/ && $2 != "" { print $2; exit }')
    : >"$reg_work/body"
    case $reg_status,$reg_type,$reg_token in
        200,text/html*,) registry_web_page ;;
        200,*, | 200,*,*[![:graph:]]* | 200,*,*[\"\\]*)
            registry_says unknown "$reg_server has given no usable token. Try to pull the image by hand."
            ;;
        200,*) reg_sent="Bearer $reg_token" ;;
        *) reg_was_token_refused=1; registry_refused "$reg_server" ;;
    esac
}

# Sets reg_login to USER:PASSWORD in base64, or reg_refresh to an identity token, from the first of the engine's files that has one.
registry_find_login() {
    reg_login_host=$reg_server
    [ "$reg_server" != registry-1.docker.io ] || reg_login_host=docker.io
    reg_user_home=${HOME:-/root}
    set -- "${DOCKER_CONFIG:-$reg_user_home/.docker}/config.json"
    if [ "$engine" = podman ]; then
        reg_user=$(id -u)
        set -- "${REGISTRY_AUTH_FILE:-}" "${XDG_RUNTIME_DIR:-$reg_root/run/user/$reg_user}/containers/auth.json" \
            "$reg_root/run/containers/$reg_user/auth.json" "${XDG_CONFIG_HOME:-$reg_user_home/.config}/containers/auth.json" "$1"
    fi
    for reg_file in "$@"; do
        [ -f "$reg_file" ] || continue
        reg_saved=$(flatten_json <"$reg_file" | place=$reg_login_host/$reg_path/ awk -F '\t' "$registry_login_functions")
        case $reg_saved in helper' '*) reg_saved=$(registry_ask_helper "${reg_saved#* }") ;; esac
        case $reg_saved in
            auth' '*) reg_login=${reg_saved#* } ;;
            plain' '*) reg_login=$(printf %s "${reg_saved#* }" | base64 | tr -d '\n') ;;
            refresh' '*) reg_refresh=${reg_saved#* } ;;
            failed' '*) reg_login_trouble=" The credential helper ${reg_saved#* } is missing or has not answered." ;;
        esac
        case $reg_login in *[!A-Za-z0-9+/=]*) reg_login= ;; esac
        [ -z "$reg_login$reg_refresh" ] || break
    done
    reg_saved=
}

# Prints "helper NAME", "refresh TOKEN", "auth BASE64" or "plain USER:PASSWORD". Podman's keys may have a namespace: the longest counts.
# shellcheck disable=SC2016 # awk's own text
registry_login_functions='
    function fit(key) {
        if (sub(/^https?:\/\//, "", key)) sub(/\/.*/, "", key)
        sub(/\/+$/, "", key)
        sub(/^(index|registry-1)\.docker\.io/, "docker.io", key)
        return index(ENVIRON["place"], key "/") == 1 ? length(key) : 0
    }
    $1 == "credsStore" && NF == 2 { store = $2 }
    $1 == "credHelpers" && NF == 3 && fit($2) { helper = $3 }
    $1 == "auths" && NF == 4 && $4 != "" && fit($2) { said[$2, $3] = $4; if (fit($2) > longest) { longest = fit($2); best = $2 } }
    END {
        if (helper != "") print "helper " helper
        else if (store != "") print "helper " store
        else if (said[best, "identitytoken"] != "") print "refresh " said[best, "identitytoken"]
        else if (said[best, "auth"] != "") print "auth " said[best, "auth"]
        else if (said[best, "username"] != "") print "plain " said[best, "username"] ":" said[best, "password"]
    }
'

# registry_ask_helper NAME: prints as the functions above do, or "failed PROGRAM". A helper that has no login for the host says so with 1.
registry_ask_helper() {
    case $1 in *[!A-Za-z0-9._-]*) return ;; esac
    set -- "docker-credential-$1" "$reg_login_host"
    [ "$2" != docker.io ] || [ "$engine" != docker ] || set -- "$1" https://index.docker.io/v1/
    if [ -e "$reg_work/$1" ]; then echo "failed $1"; return; fi
    reg_saved=$(printf %s "$2" | timeout "$reg_seconds" "$1" get 2>/dev/null 3>&-)
    case $? in
        0)
            printf '%s\n' "$reg_saved" | flatten_json | awk -F '\t' '
                NF == 2 { said[$1] = $2 }
                END {
                    if (said["Username"] == "<token>") print "refresh " said["Secret"]
                    else if (said["Secret"] != "") print "plain " said["Username"] ":" said["Secret"]
                }'
            ;;
        1) ;;
        *) : >"$reg_work/$1"; echo "failed $1" ;;
    esac
}

# Writes the files engine, which has its settings, client and proxies, once in a run.
registry_read_engine() {
    if [ ! -e "$reg_work/client" ]; then
        if command -v curl >/dev/null; then
            echo curl
        elif wget --version 2>/dev/null | grep -q '^GNU Wget 1'; then
            echo wget
        else
            echo none
        fi >"$reg_work/client"
        timeout 60 "$engine" info --format '{{json .}}' 2>/dev/null 3>&- | flatten_json >"$reg_work/engine"
        registry_proxies >"$reg_work/proxies"
    fi
    read -r reg_client <"$reg_work/client"
    [ "$reg_client" != none ] || registry_says unknown 'Asking the registry needs curl or GNU wget. Install curl on this machine.' || return

    # Without its mirrors the answer could be another than a pull gets.
    [ -s "$reg_work/engine" ] || registry_says unknown "\"$engine info\" has failed, so its mirrors are not known. Check that $engine runs."
}

# Prints NAME=VALUE for Docker's daemon, which does the pulls. "docker info" hides a proxy's password: that is in its settings or its
# environment. Podman pulls with the variables of this run.
registry_proxies() {
    [ "$engine" = docker ] || return 0
    {
        cat "$reg_work/engine"
        if grep -q 'Proxy	.*xxxxx' "$reg_work/engine"; then
            { read -r reg_pid <"$reg_root/var/run/docker.pid"; tr '\000' '\n' <"$reg_root/proc/${reg_pid:-0}/environ"; } \
                | sed -n 's/^\([A-Za-z]*\)_[Pp][Rr][Oo][Xx][Yy]=/\1proxy	/p'
            flatten_json <"$reg_root/etc/docker/daemon.json" | sed -n 's/^proxies	\([a-z]*\)-proxy	/\1proxy	/p'
        fi
    } 2>/dev/null | awk -F '\t' '
        NF == 2 && $2 != "" { said[tolower($1)] = $2 }
        END { print "http_proxy=" said["httpproxy"]; print "https_proxy=" said["httpsproxy"]; print "no_proxy=" said["noproxy"] }'
}

# Prints a line "KIND BASE NAME TRUST" for each mirror, and then for the registry itself.
registry_places() {
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    host=$reg_host name=$reg_name awk -F '\t' '
        function place(kind, image, insecure,   server) {
            server = image; sub(/\/.*/, "", server); image = substr(image, length(server) + 2)
            if (server == "docker.io") { server = "registry-1.docker.io"; if (image !~ /\//) image = "library/" image }
            if ((server image) !~ /[ "\\]/) print kind, "https://" server, image, (insecure == "true" ? "insecure" : "verified")
        }
        function matched(prefix) {
            if (prefix !~ /^\*\./) return index(whole "/", prefix "/") == 1 ? length(prefix) : 0
            return substr(host, length(host) - length(prefix) + 2) == substr(prefix, 2) ? length(host) : 0
        }
        BEGIN { host = ENVIRON["host"]; whole = host "/" ENVIRON["name"] }
        $1 == "RegistryConfig" && $2 == "Mirrors" && NF == 4 && host == "docker.io" && $4 ~ /^https?:\/\/[^ "\\@]+$/ {
            sub(/\/+(v2\/*)?$/, "", $4)
            print "mirror", $4, ENVIRON["name"], "verified"
        }
        $1 == "registries" && matched($2) {
            if (length($2) > length(best)) best = $2
            if ($3 == "Mirrors" && NF == 6) { said[$2, $4, $5] = $6; mirrors[$2] = $4 + 1 } else said[$2, $3] = $4
        }
        END {
            if (said[best, "Blocked"] == "true") { print "blocked"; exit }
            rest = best == "" ? "" : substr(whole, matched(best) + 1)
            for (i = 0; i < mirrors[best] && said[best, "MirrorByDigestOnly"] != "true"; i++) {
                if (said[best, i, "PullFromMirror"] == "digest-only") continue
                place("mirror", said[best, i, "Location"] rest, said[best, i, "Insecure"] "")
            }
            place("registry", said[best, "Location"] == "" ? whole : said[best, "Location"] rest, said[best, "Insecure"] "")
        }' "$reg_work/engine"
}

registry_is_loopback() {
    case $1 in localhost | localhost:* | '[::1]'*) true ;; 127.*[!0-9.:]*) false ;; 127.*) true ;; *) false ;; esac
}

# registry_is_insecure HOST[:PORT]: whether Docker takes any certificate of it, and plain http. It has names and networks.
registry_is_insecure() {
    [ "$engine" = docker ] || return 1
    ! registry_is_loopback "$1" || return 0
    ! grep -qxF "RegistryConfig	IndexConfigs	$1	Secure	false" "$reg_work/engine" || return 0
    [ "$1" != registry-1.docker.io ] || return 1
    reg_networks=$(awk -F '\t' '$2 == "InsecureRegistryCIDRs" && $4 ~ /^[0-9.\/]+$/ && $4 !~ /^127\./ { print $4 }' "$reg_work/engine")
    [ -n "$reg_networks" ] || return 1
    case ${1%:*} in *[!0-9.]*) timeout "$reg_seconds" getent ahostsv4 "${1%:*}" 2>/dev/null ;; *) echo "${1%:*}" ;; esac \
        | networks=$reg_networks awk '
            function number(address,   part) {
                split(address, part, /[.\/]/)
                return ((part[1] * 256 + part[2]) * 256 + part[3]) * 256 + part[4]
            }
            BEGIN { count = split(ENVIRON["networks"], network, "\n") }
            {
                for (i = 1; i <= count; i++) {
                    size = 1
                    for (bits = substr(network[i], index(network[i], "/") + 1) + 0; bits < 32; bits++) size *= 2
                    if (int(number($1) / size) == int(number(network[i] "") / size)) found = 1
                }
            }
            END { exit !found }'
}

# Sets reg_authorities, reg_certificate and reg_key from the engine's certs.d.
registry_find_certificates() {
    reg_authorities='' reg_certificate='' reg_key=''
    set -- "$reg_root/etc/docker/certs.d"
    [ "$engine" != podman ] || set -- "${HOME:-/root}/.config/containers/certs.d" "$reg_root/etc/containers/certs.d" "$1"
    for reg_directory in "$@"; do
        reg_directory=$reg_directory/$reg_server
        [ -d "$reg_directory" ] || continue
        set +f
        set -- "$reg_directory"/*.crt "$reg_directory"/*.cert
        set -f
        reg_authorities=$reg_work/authorities
        for reg_file in "$@" /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem; do
            [ -f "$reg_file" ] || continue
            case $reg_file in
                *.cert) [ ! -f "${reg_file%.cert}.key" ] || reg_certificate=$reg_file reg_key=${reg_file%.cert}.key ;;
                *) cat "$reg_file"; echo ;;
            esac
        done >"$reg_authorities"
        return 0
    done
}

# registry_request METHOD ADDRESS AUTHORIZATION [FORM]: one request. Sets reg_status and the headers' variables, and writes the file body.
# Fails when there is no answer. A server that gave none is not asked again in this run.
registry_request() {
    reg_status='' reg_trouble=''
    reg_peer=${2#*://}
    reg_peer=${reg_peer%%[/?#]*}
    while read -r reg_silent reg_why; do
        [ "$reg_silent" != "${2%%://*}://$reg_peer" ] || reg_trouble=$reg_why
    done <"$reg_work/silent"

    if [ -z "$reg_trouble" ]; then
        registry_find_certificates
        reg_is_unverified=
        [ "$reg_trust" != insecure ] || [ "${reg_peer%:*}" != "${reg_server%:*}" ] || reg_is_unverified=1
        : >"$reg_work/headers"
        : >"$reg_work/body"
        (
            # shellcheck disable=SC3045 # dash, BusyBox and bash have it
            ulimit -f 8192 # a manifest has 4 MiB at most
            trap '' XFSZ
            while IFS= read -r reg_proxy; do export "${reg_proxy?}"; done <"$reg_work/proxies"
            unset all_proxy ALL_PROXY HTTP_PROXY HTTPS_PROXY NO_PROXY SSLKEYLOGFILE
            if registry_is_loopback "$reg_peer"; then unset http_proxy https_proxy; fi
            "registry_$reg_client" "$@"
        ) >/dev/null 2>&1 3>&-
        case $reg_client,$? in
            *,0 | wget,[68]) registry_read_headers ;;
            curl,28 | wget,124 | wget,143) reg_trouble=slow ;;
            curl,60 | curl,51 | curl,77 | wget,5) reg_trouble=certificate ;;
            curl,6) reg_trouble=name ;;
            curl,5 | curl,97) reg_trouble=proxy ;;
            curl,18 | curl,23 | curl,63 | wget,3) reg_trouble=part ;;
        esac
        [ -z "$reg_status" ] || return 0
        [ "$reg_trouble" = part ] || echo "${2%%://*}://$reg_peer ${reg_trouble:=connection}" >>"$reg_work/silent"
    fi

    case $reg_trouble in
        slow) reg_why="has not answered in $reg_seconds seconds. Check the firewall and the proxy settings of $engine." ;;
        certificate) reg_why="has a certificate that is not trusted. Check the clock, or put its authority into certs.d/$reg_server." ;;
        name) reg_why="is not known to the DNS. Check the name of the image and /etc/resolv.conf." ;;
        proxy) reg_why="can't be reached through the proxy. Check the proxy settings of $engine." ;;
        part) reg_why='has sent an answer that is cut off or too long. Check again later.' ;;
        *) reg_why="can't be reached. Check that it runs, the firewall, and the proxy settings of $engine." ;;
    esac
    registry_says no-answer "$reg_peer $reg_why"
}

registry_types='application/vnd.oci.image.index.v1+json, application/vnd.docker.distribution.manifest.list.v2+json'
registry_types=$registry_types', application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json'

registry_accepted() {
    case $1 in
        */manifests/*) printf %s "$registry_types" ;;
        */tags/list\?*) printf application/json ;;
        *) printf %s "$registry_types, */*" ;;
    esac
}

registry_curl() {
    {
        printf 'url = "%s"\nheader = "Accept: ' "$2"
        registry_accepted "$2"
        printf '"\n'
        [ "$1" != HEAD ] || echo head
        [ -z "$3" ] || printf 'header = "Authorization: %s"\n' "$3"
        [ -z "${4:-}" ] || printf 'data = "%s"\n' "$4"
        [ -z "$reg_is_unverified" ] || echo insecure
    } | curl -q --config - --silent --globoff --proto =http,https --user-agent nannyorleans --max-time "$reg_seconds" \
        --max-filesize 4194304 --dump-header "$reg_work/headers" --output "$reg_work/body" \
        ${reg_authorities:+--cacert "$reg_authorities"} ${reg_certificate:+--cert "$(printf %s "$reg_certificate" | sed 's/:/\\:/g')"} \
        ${reg_key:+--key "$reg_key"}
}

# wget reads its configuration from no pipe. Its own time limit is for each read, and ends with the code of a refused connection.
registry_wget() {
    {
        printf 'netrc = off\nheader = Accept: '
        registry_accepted "$2"
        printf '\nmethod = %s\n' "$1"
        [ -z "$3" ] || printf 'header = Authorization: %s\n' "$3"
        [ -z "${4:-}" ] || printf 'body_data = %s\n' "$4"
        [ -z "$reg_is_unverified" ] || echo 'check_certificate = off'
    } >"$reg_work/wgetrc"
    printf '%s\n' "$2" | timeout "$reg_seconds" wget --config="$reg_work/wgetrc" --input-file=- --quiet --server-response --tries=1 \
        --max-redirect=0 --no-hsts --user-agent=nannyorleans --output-document="$reg_work/body" \
        ${reg_authorities:+"--ca-certificate=$reg_authorities"} ${reg_certificate:+"--certificate=$reg_certificate"} \
        ${reg_key:+"--private-key=$reg_key"} 2>"$reg_work/headers"
    set -- $?
    rm -f "$reg_work/wgetrc"
    return "$1"
}

# The last answer in the file counts: that of a proxy comes before it.
registry_read_headers() {
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    LC_ALL=C awk '
        function count(text) { return match(text, /^[0-9]+/) && RLENGTH < 10 ? substr(text, 1, RLENGTH) + 0 : "" }
        { sub(/\r$/, ""); sub(/^ +/, "") }
        /^HTTP\/[0-9.]+ [0-9][0-9][0-9]/ { split("", said); next_page = ""; status = substr($2, 1, 3); next }
        {
            name = tolower($0); sub(/:.*/, "", name); sub(/^[^:]*:[ \t]*/, ""); sub(/[ \t]+$/, "")
            if (name == "link" && match($0, /<[^>]*>[^<]*rel="?next/)) { $0 = substr($0, RSTART + 1); sub(/>.*/, ""); next_page = $0 }
            if (name != "www-authenticate" || tolower(said[name]) !~ /^bearer /) said[name] = substr($0, 1, 4096)
        }
        END {
            type = tolower(said["content-type"]); sub(/[,; ].*/, "", type)
            print status; print type; print said["docker-content-digest"]; print said["location"]; print said["www-authenticate"]
            print count(said["ratelimit-limit"] ""); print count(said["ratelimit-remaining"] ""); print substr(next_page, 1, 4096)
        }' "$reg_work/headers" >"$reg_work/said"
    # shellcheck disable=SC2034 # image-tags.sh reads reg_link
    {
        read -r reg_status; read -r reg_type; read -r reg_said_digest; read -r reg_location; read -r reg_challenge
        read -r reg_said_limit; read -r reg_said_remaining; read -r reg_link
    } <"$reg_work/said"
    [ -z "$reg_said_remaining" ] || reg_limit=$reg_said_limit reg_remaining=$reg_said_remaining
}
