# shellcheck shell=sh disable=SC2154,SC2034 # the parts of a script share their variables
# Docker's containers: which there are, which service each is, and who else takes care of it.
#
#   containers  one line for each container, running or not, with tabs between the fields of container_fields
#   services    one line for each item that runs, see read_service

# Functions for awk. container() names the fields of a line of "containers"; labels that tell of other updaters are in label.
# shellcheck disable=SC2016 # awk's own text
container_fields='
    function container(   i, at) {
        id = $1; own_name = $2; status = $3; health = $4; restarts = $5; image = $6; reference = $7; project = $8; service = $9
        number = $10; hash = $11; is_one_off = tolower($12) == "true"; version = $13; directory = $14; files = $15; env_files = $16
        namespaces = $17; volumes_from = $18; uses = $19; health_seconds = $20
        sub(/^\//, "", own_name)
        split("", label)
        for (i = 21; i <= NF; i++) { at = index($i, "="); label[substr($i, 1, at - 1)] = substr($i, at + 1) }

        # An image that Compose has built has the labels of project and service, and so has whatever is started from it.
        in_project = project != "" && service != "" && hash != ""
        item = in_project ? project "/" service : "_/" own_name
        if ("com.docker.swarm.service.name" in label) item = "_/" label["com.docker.swarm.service.name"]
        if ("io.kubernetes.pod.name" in label) item = "_/" label["io.kubernetes.pod.name"]
        item = "compose:" item
        has_odd_name = length(item) > 128 || item ~ /[^A-Za-z0-9._:\/-]/
        if (has_odd_name) { gsub(/[^A-Za-z0-9._:\/-]/, "_", item); item = substr(item, 1, 115) "-" substr(id, 1, 12) }
        runs = status == "running" || status == "restarting" || status == "paused"
        return !is_one_off
    }
'

# Texts are printed with %q, so that none has a tab or a line end.
# shellcheck disable=SC2016 # Go's variables
container_format() {
    printf '%s\t' '{{.ID}}' '{{printf "%q" .Name}}' '{{.State.Status}}' '{{with .State.Health}}{{.Status}}{{end}}' '{{.RestartCount}}' \
        '{{.Image}}' '{{printf "%q" .Config.Image}}'
    for key in project service container-number config-hash oneoff version project.working_dir project.config_files \
        project.environment_file; do
        printf '%s%s")}}\t' '{{printf "%q" (index .Config.Labels "com.docker.compose.' "$key"
    done
    printf '%s\t' '{{.HostConfig.NetworkMode}} {{.HostConfig.PidMode}} {{.HostConfig.IpcMode}}' \
        '{{range .HostConfig.VolumesFrom}}{{.}} {{end}}'
    printf '%s%s\t' '{{range .Mounts}}volume={{urlquery .Name}} {{end}}' \
        '{{range $name, $_ := .NetworkSettings.Networks}}network={{urlquery $name}} {{end}}'
    printf '%s' '{{with .Config.Healthcheck}}{{.StartPeriod.Seconds}} {{.Interval.Seconds}}{{end}}' \
        '{{range $key, $value := .Config.Labels}}{{if eq $key'
    printf ' "%s"' com.docker.swarm.service.name io.kubernetes.pod.name coolify.managed supervisor_managed wud.watch \
        com.centurylinklabs.watchtower com.centurylinklabs.watchtower.enable com.centurylinklabs.watchtower.monitor-only \
        com.centurylinklabs.watchtower.scope
    printf '}}\t%s' '{{printf "%q" (print $key "=" $value)}}{{end}}{{end}}'
}

# engine_says ARGUMENT...: Docker's answer to a question. An engine that hangs does not hold the run for ever.
engine_says() { timeout 60 docker "$@" 2>"$work/log" 3>&-; }

# image_id NAME: prints the id of an image; nothing where the engine does not have it.
image_id() { engine_says image inspect --format '{{.ID}}' -- "$1"; }

# True when this machine has an engine of root. It ends the run where one is installed and does not answer.
find_engine() {
    # Root's context may name the engine of another machine, which no snapshot of this one protects.
    unset DOCKER_HOST DOCKER_TLS_VERIFY
    export DOCKER_CONTEXT=default HOME="${HOME:-/root}" PATH="$PATH:/snap/bin"
    export DOCKER_CONFIG="${DOCKER_CONFIG:-$HOME/.docker}"
    find /run/user -maxdepth 2 -name docker.sock 2>/dev/null | sed -n 's|^/run/user/\([0-9]*\)/docker.sock$|\1|p' >"$work/rootless"
    while read -r user; do
        note_item "compose:_/rootless-$user" unknown '' '' '' rootless \
            "User $user runs a rootless Docker engine. Its containers are not seen from here. Update them as that user."
    done <"$work/rootless"

    if ! command -v docker >/dev/null; then
        command -v dockerd >/dev/null || return 1
        fail engine-down \
            'The Docker engine is installed, but the command "docker" is not. Install it: its package is docker-cli or docker-ce-cli.'
    fi
    case $(engine_says --version) in [Pp]odman*) return 1 ;; esac
    engine_says ps --quiet >/dev/null && return
    if ! command -v dockerd >/dev/null && [ ! -e /var/run/docker.sock ] && [ ! -e /snap/bin/docker ]; then return 1; fi # a client alone
    if [ -s "$work/rootless" ] && [ -z "$(ls /var/lib/docker/containers 2>/dev/null)" ]; then return 1; fi
    fail_of_engine
}

fail_of_engine() {
    explain engine-down
    set -- "The Docker engine does not answer.${because:+ $because} Start it. \"journalctl -u docker\" says why it does not run."
    [ "$effect" = nothing ] || { effect=broken; finish 100 engine-down "$1"; }
    fail engine-down "$1"
}

# list_containers FILE: writes all containers. One may be removed between the two questions, so they are asked up to three times.
list_containers() {
    for attempt in 1 2 3; do
        ids=$(engine_says ps --all --quiet --no-trunc) || fail_of_engine
        : >"$work/inspected"
        # shellcheck disable=SC2086 # ids
        if [ -z "$ids" ] || engine_says container inspect --format "$(container_format)" $ids >"$work/inspected"; then break; fi
        [ "$attempt" -lt 3 ] || fail_of_engine
    done
    LC_ALL=C awk -F '\t' -v OFS='\t' '
        function unquoted(text,   out, at) {
            text = substr(text, 2, length(text) - 2)
            while (match(text, /\\["\\]/)) {
                out = out substr(text, 1, RSTART - 1) substr(text, RSTART + 1, 1)
                text = substr(text, RSTART + 2)
            }
            return out text
        }
        NF == 0 { next }
        NF < 20 { exit 1 }
        { for (i = 1; i <= NF; i++) if ($i ~ /^".*"$/) $i = unquoted($i); print }' "$work/inspected" >"$work/unsorted" \
        || fail compose-failed 'What Docker says of its containers cannot be read. Update Docker to version 20.10 or later.'
    LC_ALL=C sort -t "$tab" -k 8,9 -k 10,10n -k 2,2 "$work/unsorted" >"$1"
    need_room
}

# Writes updaters: a line for each running Watchtower or WUD that installs by itself, with the containers that it covers. Its fields are
# the kind, 1 if containers need a label, the scope, the names that it is limited to, and the names that it skips.
list_updaters() {
    awk -F '\t' "$container_fields"'
        !container() || status != "running" { next }
        label["com.centurylinklabs.watchtower"] == "true" || reference ~ /(^|\/)watchtower([:@]|$)/ { print id, "Watchtower" }
        reference ~ /(getwud\/wud|whats-up-docker)([:@]|$)/ { print id, "WUD" }' "$work/containers" >"$work/updater-ids"
    while read -r updater kind; do
        # The arguments come last, because they override the variables.
        said=$(engine_says container inspect --format \
            '{{range .Config.Env}}{{printf "variable %q\n" .}}{{end}}{{range .Args}}{{printf "argument %q\n" .}}{{end}}' "$updater") \
            || fail_of_engine
        if [ "$kind" = WUD ]; then reader=$wud_reader; else reader=$watchtower_reader; fi
        printf '%s\n' "$said" | awk -v OFS='\t' "$switch_function$setting_reader$reader" \
            2>"$errors" || fail_to_write 'the list of other updaters'
    done <"$work/updater-ids" >"$work/updaters"
}

switch_function='function is_on(value) { return tolower(value) ~ /^(1|t|true)$/ }'

# Sets word to a variable or an argument of an updater, and key and value to its two sides.
# shellcheck disable=SC2016 # awk's own text
setting_reader='
    {
        key = value = word = substr($0, 11, length($0) - 11)
        sub(/=.*/, "", key)
        has_value = sub(/^[^=]*=/, "", value)
    }
'

# In doubt a container is left to Watchtower, because two updaters would get in each other's way. So a pattern among the names covers all
# containers, and the word after an unknown option may extend a list of names but never starts one.
watchtower_reader='
    function set_option(name, text) {
        if (name ~ /^(-e|--label-enable)$/) needs_label = is_on(text)
        if (name ~ /^(-m|--monitor-only)$/) only_monitors = is_on(text)
        if (name == "--scope") scope = text
        if (name ~ /^(-x|--disable-containers)$/) { gsub(/,/, " ", text); skipped[source] = skipped[source] " " text " " }
    }
    { source = /^variable/ ? "variable" : "argument" }
    source == "variable" {
        if (sub(/^WATCHTOWER_/, "--", key)) { gsub(/_/, "-", key); set_option(tolower(key), value) }
        next
    }
    word ~ /^-/ {
        is_switch = key ~ /^(-[cdemvRS]+|--(cleanup|debug|trace|label-.*|monitor-only|no-.*|include-.*|re(move|vive)-.*|rolling-restart))$/
        option = has_value || is_switch ? "" : key
        if (option == "") set_option(key, has_value ? value : "true")
        next
    }
    option != "" { set_option(option, word); option = ""; names = names " " word " "; next }
    word ~ /[^A-Za-z0-9_.-]/ { has_pattern = 1 }
    word != "" { names = names " " word " "; has_names = 1 }
    END {
        if (!has_names || has_pattern) names = ""
        if (!only_monitors) print "Watchtower", needs_label + 0, scope, names, skipped[("argument" in skipped) ? "argument" : "variable"]
    }
'

# WUD installs only through a Docker trigger that is neither manual nor a dry run.
wud_reader='
    { key = toupper(key); split(key, piece, "_") }
    key ~ /^WUD_TRIGGER_DOCKER(COMPOSE)?_/ {
        is_idle[piece[3], piece[4]] += (key ~ /_AUTO$/ && !is_on(value)) || (key ~ /_DRYRUN$/ && is_on(value))
    }
    key ~ /^WUD_WATCHER_/ { is_by_label[piece[3]] += key ~ /_WATCHBYDEFAULT$/ && !is_on(value); needs_label = 1 }
    END {
        for (watcher in is_by_label) if (!is_by_label[watcher]) needs_label = 0
        for (trigger in is_idle) if (!is_idle[trigger]) installs = 1
        if (installs) print "WUD", needs_label + 0
    }
'

# Functions for awk. owner() says who else updates the container that was read last, if anybody may.
owner_functions=$switch_function'
    function is_enabled(key, needs_label) { return label[key] == "" ? needs_label != 1 : is_on(label[key] "") }
    function watchtower_updates(setting,   prefix, scope) {
        prefix = "com.centurylinklabs.watchtower."
        scope = label[prefix "scope"] == "" ? "none" : label[prefix "scope"] ""
        if (!is_enabled(prefix "enable", setting[2] + 0) || is_on(label[prefix "monitor-only"] "")) return 0
        if (setting[3] != "" && setting[3] != scope) return 0
        if (setting[4] != "" && !index(setting[4], " " own_name " ")) return 0
        return !index(setting[5], " " own_name " ")
    }
    function owner(   i, setting) {
        if ("com.docker.swarm.service.name" in label) return "Swarm"
        if ("io.kubernetes.pod.name" in label) return "Kubernetes"
        if ("coolify.managed" in label) return "Coolify"
        if ("supervisor_managed" in label || own_name == "hassio_supervisor") return "Home Assistant"
        if (reference ~ /(^|\/)nextcloud(-releases)?\/(all-in-one|aio-)/ && (!in_project || reference ~ /all-in-one/)) {
            return "Nextcloud AIO"
        }
        for (i = 1; i in updaters; i++) {
            split(updaters[i], setting, "\t")
            if (setting[1] == "Watchtower" && watchtower_updates(setting)) return "Watchtower"
            if (setting[1] == "WUD" && is_enabled("wud.watch", setting[2] + 0)) return "WUD"
        }
        return ""
    }
'

# Writes services. What a person has stopped is not among them.
list_services() {
    list_updaters
    awk -F '\t' -v OFS="$unit" "$container_fields$owner_functions"'
        part == "updaters" { updaters[FNR] = $0; next }
        !container() { next }
        { scale[item]++ }
        !runs { idle[item] = idle[item] " " number; next }
        !(item in line) {
            items[++count] = item
            line[item] = (in_project ? project : "") OFS service OFS reference OFS version OFS directory OFS files OFS env_files
        }
        !seen[item, image]++ { images[item] = images[item] (images[item] == "" ? "" : " ") image }
        owners[item] == "" { owners[item] = owner() }
        status == "restarting" || health == "unhealthy" { condition[item] = condition[item] == "" ? "unwell" : condition[item] }
        status == "paused" { condition[item] = "paused" }
        has_odd_name { condition[item] = "odd-name" }
        END {
            for (i = 1; i <= count; i++) {
                item = items[i]
                print item, line[item], images[item], scale[item], idle[item], condition[item], owners[item]
            }
        }' part=updaters "$work/updaters" part=containers "$work/containers" >"$work/services" \
            2>"$errors" || fail_to_write 'the list of services'
    need_room
}

# Reads a line of "services". A container outside a project has no project; idle has the numbers of the replicas that are stopped.
read_service() {
    IFS=$unit read -r name project service reference made_by directory files env_files images scale idle condition owner
}

# take_service NAME: reads that line.
take_service() {
    awk -F "$unit" -v name="$1" '$1 == name' "$work/services" >"$work/service"
    read_service <"$work/service"
}
