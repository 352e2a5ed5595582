# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# The files of Compose's projects: whether they are here, and whether they say what runs. "up" applies all that they say, not only an image.
#
#   alone   name, code, reason: the services that are not updated from here. The first line of a name counts
#   facts   name, what, value: "built"; its "image"; "uses" a volume or network; "needs" another service, and how: it "awaits" its health,
#           "waits-for" its end, "restarts-with" it, or "can-lack" it
#   homes   name, user, home directory: the services whose files say what runs only with the variables of that user
#   shares  name, name: the first has the network, the processes or the volumes of the second, and is bound to its container
#
# The file "same-files" in $state has project, service, a hash of Compose, and the sum of what the files said then: see recall_hashes.

leave_alone() { printf '%s\t%s\t%s\n' "$1" "$2" "$3" >>"$work/alone"; }

# leave_all_alone CODE REASON: all services of the project.
leave_all_alone() {
    code=$1 reason=$2 project=$project awk -F "$unit" -v OFS='\t' \
        '$2 == ENVIRON["project"] { print $1, ENVIRON["code"], ENVIRON["reason"] }' "$work/services" >>"$work/alone"
}

# Sets compose_program and compose_version; both are empty without Compose 2 or later.
find_compose() {
    for compose_program in 'docker compose' docker-compose; do
        # shellcheck disable=SC2086 # one word or two
        compose_version=$(timeout 60 $compose_program version --short 2>/dev/null 3>&-)
        compose_version=${compose_version#v}
        case $compose_version in [01].*) ;; [0-9]*) return ;; esac
    done
    compose_program='' compose_version=''
}

# compose HOW FILES ARGUMENT...: runs Compose for the service that was read last, as it was run when that was made.
# HOW is "ask" for an answer on standard output, or "do".
compose() {
    how=$1 rest=$2,
    shift 2
    while [ -n "$rest" ]; do
        rest=${rest%,}
        set -- --file "${rest##*,}" "$@"
        case $rest in *,*) rest=${rest%,*}, ;; *) rest= ;; esac
    done
    rest=$env_files
    while [ -n "$rest" ]; do
        set -- --env-file "${rest##*,}" "$@"
        case $rest in *,*) rest=${rest%,*} ;; *) rest= ;; esac
    done
    # shellcheck disable=SC2086 # one word or two
    set -- $compose_program --ansi never --project-name "$project" --project-directory "$directory" "$@"
    [ -z "$home" ] || set -- "HOME=$home" "USER=$user" "$@"
    set -- env -u LC_ALL "PWD=$directory" "$@" # files may use any variable
    cd "$directory" || return
    if [ "$how" = ask ]; then timeout 120 "$@" 2>>"$work/log" 3>&-; else logged wait timeout 900 "$@"; fi
    set -- $?
    cd / || exit 100
    return "$1"
}

# Prints the first file of the service that is not here.
missing_file() {
    case $directory in /*) ;; *) echo 'its directory'; return ;; esac
    rest=$files,${env_files:+$env_files,}
    while [ -n "$rest" ]; do
        file=${rest%%,*}
        rest=${rest#*,}
        case $file in /*) [ ! -f "$file" ] || continue ;; esac
        printf '%s\n' "${file:-its Compose file}"
        return
    done
    [ -d "$directory" ] || printf '%s\n' "$directory"
}

# Writes alone, facts, homes and shares. Services of one project may have been started with different files.
look_at_projects() {
    for list in alone facts homes jobs; do : >"$work/$list"; done
    awk -F "$unit" '$2 != "" && $13 == "" && !seen[$2, $6, $7, $8]++' "$work/services" >"$work/setups"
    [ ! -s "$work/setups" ] || find_compose
    while read_service <&4; do
        go_on
        look_at_files
    done 4<"$work/setups"
    while read_service; do
        case $condition in
            paused) leave_alone "$name" paused 'It is paused. Let it go on with "docker unpause", or stop it.' ;;
            odd-name) leave_alone "$name" odd-name \
                'Its name is too long, or has unusual characters. Give project and service shorter, plain names.' ;;
        esac
        if [ -n "$owner" ]; then
            leave_for_owner
        elif [ -z "$project" ]; then
            leave_alone "$name" no-project \
                'It is in no Compose project, so nothing says how to make it again. Describe it in a Compose file.'
        fi
    done <"$work/services"
    list_shares
    leave_unready_jobs_alone
    leave_shared_alone
    need_room
}

leave_for_owner() {
    case $owner in
        Swarm) leave_alone "$name" swarm 'Docker Swarm manages it. Update it with "docker service update" or "docker stack deploy".' ;;
        Kubernetes) leave_alone "$name" kubernetes 'Kubernetes manages it. Update it there.' ;;
        Watchtower)
            leave_alone "$name" other-updater \
                'It is left to Watchtower. To update it from here, stop that, or set the label com.centurylinklabs.watchtower.enable=false.'
            ;;
        WUD) leave_alone "$name" other-updater \
            'It is left to WUD. To update it from here, stop that, or set the label wud.watch=false.' ;;
        *) leave_alone "$name" other-updater "$owner manages it. Update it there." ;;
    esac
}

look_at_files() {
    missing=$(missing_file)
    case $made_by in
        1.*)
            leave_all_alone compose-v1 \
                "The old docker-compose $made_by has started it. Install Docker's Compose plugin, and run \"docker compose up -d\" once."
            return
            ;;
    esac
    if [ -n "$missing" ]; then
        case $directory in
            /data/compose/*) leave_all_alone files-missing 'Its files are inside Portainer. Update it there.' ;;
            *)
                leave_all_alone files-missing \
                    "Not found on this machine: $missing. If a tool keeps the files, update it there. \
If they have moved, run \"docker compose up -d --force-recreate\" at the new place."
                ;;
        esac
        return
    fi
    if [ -z "$compose_program" ]; then
        leave_all_alone no-compose \
            'Root has no Docker Compose 2 or later. Install the package docker-compose-plugin, or docker-compose on Debian 13.'
        return
    fi

    project=$project directory=$directory files=$files env_files=$env_files awk -F "$unit" '
        $2 == ENVIRON["project"] && $6 == ENVIRON["directory"] && $7 == ENVIRON["files"] && $8 == ENVIRON["env_files"] &&
            $13 == "" { print $3 }' "$work/services" >"$work/chosen"
    home='' user=''
    compare_files && return

    # "~" and $HOME in the files are those of the user who has started the project.
    first_difference=$difference mounted=''
    list_possible_starters >"$work/starters"
    while IFS='	' read -r user home mount <&5; do
        if compare_files; then
            while read -r chosen; do printf 'compose:%s/%s\t%s\t%s\n' "$project" "$chosen" "$user" "$home"; done \
                <"$work/chosen" >>"$work/homes"
            return
        fi
        [ -n "$mounted" ] || mounted=${mount:+It mounts $mount, so run Compose as $user, because \"~\" is another directory for root. }
    done 5<"$work/starters"
    leave_all_alone files-differ "$mounted$first_difference"
}

# Prints name and home directory of its directory's owner, and of each user whose home has a mount that root's view of the files lacks,
# with that mount.
list_possible_starters() {
    project=$project awk -F '\t' "$container_fields"'container() && project == ENVIRON["project"] { print id }' "$work/containers" \
        | xargs timeout 60 docker container inspect --format '{{range .Mounts}}{{println .Source}}{{end}}' >"$work/mounted" 2>/dev/null 3>&-
    owner_name=$(stat -c %U "$directory" 2>/dev/null) awk -F : -v OFS='\t' '
        FILENAME == ARGV[1] { if (sub(/^ *source: ["\047]?/, "")) { sub(/["\047]$/, ""); is_rendered[$0] = 1 }; next }
        FILENAME == ARGV[2] { if (!($0 in is_rendered)) mount[++count] = $0; next }
        $3 == 0 || $6 !~ /^\/./ { next }
        {
            for (i = 1; i <= count && index(mount[i] "/", $6 "/") != 1; i++) continue
            if ((i <= count && $3 >= 1000) || $1 == ENVIRON["owner_name"]) print $1, $6, ($3 >= 1000 ? mount[i] : "")
        }' "$work/rendered" "$work/mounted" /etc/passwd | head -n 5
}

# True when the files say what runs; else it sets difference. What Compose renders has passwords in it: it stays in the run's directory.
compare_files() {
    : >"$work/log"
    # shellcheck disable=SC2046 # names without blanks. A service that is named needs no profile
    if ! compose ask "$files" config -- $(cat "$work/chosen") >"$work/rendered" </dev/null; then
        go_on
        explain files-differ
        difference="Compose cannot read the current files of $project. $because"
        difference="$difference Correct them, and run \"docker compose up -d\" in $directory."
        return 1
    fi
    read_rendered
    add_jobs
    hash_input <"$work/resolved" >"$work/hashes"
    different=$(different_services)
    if [ -n "$different" ]; then
        # Older versions hash depends_on too, which "up --no-deps" leaves out.
        awk '/^[^ ]|^  [^ ]|^    [^ ]/ { skips = /^    depends_on:/ } !skips' "$work/resolved" >"$work/without-dependencies"
        hash_input <"$work/without-dependencies" >>"$work/hashes"
        different=$(different_services)
    fi
    if [ -n "$different" ]; then
        compose ask "$files" --profile '*' config --hash '*' </dev/null >>"$work/hashes"
        different=$(different_services)
    fi
    sum_services
    if [ -n "$different" ]; then
        recall_hashes >>"$work/hashes"
        different=$(different_services)
    fi
    if [ -z "$different" ]; then
        remember_hashes
        cat "$work/new-facts" >>"$work/facts"
        return
    fi
    go_on
    difference="The files of $project differ from what runs, for: $different. An update would apply that change too."
    read -r its_version <"$work/differing-versions"
    case $compose_version in
        "$its_version"*) ;;
        *) difference="$difference The cause may be that Compose was $its_version then, and is $compose_version now." ;;
    esac
    difference="$difference Run \"docker compose up -d\" in $directory, or undo the change."
    difference="$difference Variables from a shell belong into the file .env."
    return 1
}

# Writes sums: each service with a sum of what its files and variables say. What versions of Compose print differently is left out.
sum_services() {
    awk '
        /^[^ ]/ { in_services = /^services:/; next }
        !in_services || /^        (bind|volume):( [{][}])?$/ || /^          create_host_path: true$/ { next }
        { gsub(/\047/, "\"") }
        /^  [^ ]/ { close("sha256sum"); service = $1; gsub(/[":]/, "", service); printf "%s ", service; fflush() }
        service != "" { print | "sha256sum" }
        END { close("sha256sum") }' "$work/resolved" | grep -E '^[^ ]+ [0-9a-f]{64} ' >"$work/sums"
    need_room
}

# Compose's hash of the same files changes between its versions. Prints the hashes that were right when the files last said the same as now.
recall_hashes() {
    [ -f "$state/same-files" ] || return 0
    project=$project awk 'FILENAME ~ /\/sums$/ { sum[$1] = $2; next }
        $1 == ENVIRON["project"] && $2 in sum && $4 == sum[$2] { print $2, $3 }' "$work/sums" "$state/same-files"
}

# The hashes that the files have had before stay, as long as those say the same: the next container may get any of them.
remember_hashes() {
    recall_hashes >>"$work/hashes"
    cat "$state/same-files" >"$work/known-files" 2>/dev/null
    project=$project awk '
        FILENAME ~ /\/chosen$/ { is_chosen[$1] = 1; next }
        FILENAME ~ /\/sums$/ { if ($1 in is_chosen) sum[$1] = $2; next }
        FILENAME ~ /\/hashes$/ { if ($1 in sum && NF == 2) print ENVIRON["project"], $1, $2, sum[$1]; next }
        $1 != ENVIRON["project"] || !($2 in sum)' "$work/chosen" "$work/sums" "$work/hashes" "$work/known-files" \
        | LC_ALL=C sort -u >"$work/same-files"
    cmp -s "$work/same-files" "$work/known-files" && return
    (mkdir -p "$state" && umask 077 && keep same-files <"$work/same-files") 2>/dev/null || : # a sum would confirm a guessed password
}

hash_input() { compose ask - --profile '*' config --no-consistency --no-normalize --hash '*'; }

# Writes new-facts and resolved. "up" hashes a service after it has read its env_file and has put containers in the place of services.
# "config --hash" does neither, so it gets a file in which both are done.
read_rendered() {
    project=$project awk -F '\t' -v OFS='\t' -v facts="$work/new-facts" "$container_fields"'
        function plain(text) { sub(/^ *(- )?/, "", text); gsub(/["\047]/, "", text); return text }
        function key_of(text) { text = plain(text); sub(/:( .*)?$/, "", text); return text }
        function value_of(text) { text = plain(text); sub(/^[^ ]*: */, "", text); return text }
        function named(service) { return "compose:" ENVIRON["project"] "/" service }
        function fact(service, what, value) { print named(service), what, value > facts }
        BEGIN { printf "" > facts }
        FILENAME ~ /\/containers$/ { if (container() && !(item in first)) first[item] = id; next }
        /^[^ ]/ { section = key_of($0) }
        /^  [^ ]/ { entry = key_of($0); if (section == "services") entries[entry] = 1 }
        /^    [^ ]/ { key = key_of($0) }
        (section == "volumes" || section == "networks") && /^    name: / {
            real[substr(section, 1, length(section) - 1) "=" entry] = value_of($0)
        }
        section != "services" || !/^    / { print; next }
        /^    (build|image):/ { has[entry, key] = 1 }
        /^    image: / { image_of[entry] = value_of($0) }
        /^    pull_policy: (build|never)$/ { fact(entry, "built", "") }
        /^    (network_mode|pid|ipc): .?service:/ { $0 = "    " key ": container:" first[named(substr(value_of($0), 9))] }
        key == "volumes_from" && /^      - / {
            split(plain($0), part, ":")
            $0 = "      - \"" (part[1] == "container" ? part[2] : first[named(part[1] "")]) "\""
        }
        key == "depends_on" && /^      [^ ]/ { other = key_of($0); fact(entry, "needs", named(other)) }
        key == "depends_on" && /^        condition: service_healthy/ { fact(entry, "awaits", named(other)) }
        key == "depends_on" && /^        condition: service_completed/ { fact(entry, "waits-for", named(other)) }
        key == "depends_on" && /^        required: false/ { fact(entry, "can-lack", named(other)) }
        key == "depends_on" && /^        restart: true/ { fact(entry, "restarts-with", named(other)) }
        key == "networks" && /^      [^ ]/ { used[entry, "network=" key_of($0)] = 1 }
        key == "volumes" && /^      - type: / { type = value_of($0) }
        key == "volumes" && /^        source: / && type == "volume" { used[entry, "volume=" value_of($0)] = 1 }
        { print }
        END {
            for (entry in entries) if ((entry, "build") in has && !((entry, "image") in has)) fact(entry, "built", "")
            for (entry in entries) fact(entry, "image", image_of[entry] "")
            for (pair in used) {
                split(pair, part, SUBSEP)
                if (real[part[2]] ~ /^[A-Za-z0-9._-]+$/) fact(part[1] "", "uses", substr(part[2], 1, index(part[2], "=")) real[part[2]])
            }
        }' "$work/containers" "$work/rendered" >"$work/resolved"
    need_room
}

# Prints those of the chosen services that have a container which is not what the files say. No hash covers the name of a volume: with
# another one, the service would start without its data. The hash of a job that was bound to a container has the id which that had then.
different_services() {
    project=$project awk -F '\t' -v versions="$work/differing-versions" "$container_fields"'
        FILENAME ~ /\/chosen$/ { chosen[$0] = 1; next }
        FILENAME ~ /\/hashes$/ { is_hash[$0] = 1; next }
        FILENAME ~ /\/new-facts$/ { if ($2 == "uses") wants[$1] = wants[$1] " " $3; next }
        FILENAME ~ /\/new-jobs$/ { is_job[$2] = 1; next }
        !container() || !in_project || project != ENVIRON["project"] || !(service in chosen) { next }
        !runs && (!(item in is_job) || namespaces ~ /container:/ || volumes_from != "") { next }
        {
            differs = !((service " " hash) in is_hash)
            for (i = split(wants[item], wanted, " "); i > 0; i--) if (!index(" " uses, " " wanted[i] " ")) differs = 1
            if (differs) print version > versions
            if (differs && !said[service]++) printf "%s%s", count++ ? ", " : "", service
        }' "$work/chosen" "$work/hashes" "$work/new-facts" "$work/new-jobs" "$work/containers"
}

# Volumes outlast the container that they came from. Only Compose minds: its hash has the id of that container.
list_shares() {
    awk -F '\t' -v OFS='\t' "$container_fields"'
        !container() { next }
        part == "names" { item_of[id] = item_of[own_name] = item; project_of[id] = project; next }
        !runs { next }
        {
            for (i = split(namespaces, word, " "); i > 0; i--) {
                if (sub(/^container:/, "", word[i]) && word[i] in item_of && !seen[item, item_of[word[i]]]++) print item, item_of[word[i]]
            }
            for (i = split(volumes_from, word, " "); i > 0; i--) {
                if (in_project && project_of[word[i]] == project && !seen[item, item_of[word[i]]]++) print item, item_of[word[i]]
            }
        }' part=names "$work/containers" part=shares "$work/containers" >"$work/shares"
}

# A service stays as it is when a container that is bound to it cannot be made again: that one would be left without a network.
leave_shared_alone() {
    awk -F '\t' -v OFS='\t' '
        FILENAME ~ /\/alone$/ { is_alone[$1] = 1; next }
        { bound[++count] = $1; to[count] = $2 }
        END {
            for (round = 1; round <= count; round++) for (i = 1; i <= count; i++) {
                if (!(bound[i] in is_alone) || to[i] in is_alone) continue
                is_alone[to[i]] = 1
                print to[i], "shared",
                    bound[i] " uses its network or its processes, and cannot be made again from here. Update both yourself."
            }
        }' "$work/alone" "$work/shares" >"$work/shared"
    cat "$work/shared" >>"$work/alone"
}
