# shellcheck shell=bash
# Benchmarks. A part of ./nanny.

bench_command() {
    local projects=() project output figures=0 missed=0
    for project in bench/*/*.csproj; do
        [[ -e $project && (-z ${1:-} || ${project,,} == "bench/${1,,}/"*) ]] && projects+=("$project")
    done
    [[ ${#projects[@]} -gt 0 ]] || stop "There is no benchmark $1."

    local hours=${NANNY_BENCH_HOURS:-6} code
    [[ $hours =~ ^[0-9]*[.]?[0-9]+$ && $hours =~ [1-9] ]] || refuse "NANNY_BENCH_HOURS must be a number of hours above 0, such as 12."

    keep_files_on_disk
    guarded "$@"
    need_sdk
    need_packages lxc nftables mmdebstrap dpkg-dev clang zlib1g-dev
    need_postgres
    need_servers haproxy
    if [[ " ${projects[*],,} " == *" bench/patch/"* ]]; then need_packages ansible-core linux-perf; fi
    if [[ " ${projects[*],,} " == *" bench/"@(dashboard|homelab)/* ]]; then need_packages chromium-headless-shell; fi
    if [[ " ${projects[*],,} " == *" bench/schedules/"* ]]; then need_packages libfaketime; fi
    if [[ " ${projects[*],,} " == *" bench/unattended/"* ]]; then need_packages libfaketime curl gpg gpg-agent iproute2 patchelf python3; fi
    if [[ " ${projects[*],,} " == *" bench/applications/"* ]]; then
        need_packages debian-archive-keyring gpg gpg-agent iproute2 python3
        command -v npm >/dev/null || need_packages npm
        command -v micromamba >/dev/null || stop "Install micromamba first: the applications benchmark downloads releases from conda-forge."
    fi
    trap end_compiler EXIT
    # The benchmarks start these as programs; the exploration starts none, and failover those that it builds itself.
    if [[ ${projects[*],,} != bench/@(explore/explore|failover/failover).csproj ]]; then
        local systems=(lab host-9.3)
        if [[ " ${projects[*],,} " == *" bench/patch/"* ]]; then systems+=(services); fi
        make_bases "${systems[@]}"
        build_server
        build_lab
        build_agent
        await_bases
    fi
    if [[ " ${projects[*],,} " == *" bench/"@(applications|unattended)/* ]]; then publish_built Ctl; fi
    if [[ " ${projects[*],,} " == *" bench/scale/"* ]]; then quiet_build build src/Silo; fi
    if [[ " ${projects[*],,} " == *" bench/chaos/"* ]]; then
        quiet_build build src/Silo
        build_silo # else one that tests have left in artifacts would run
    fi
    if [[ " ${projects[*],,} " == *" bench/agent/"* ]]; then get_node_exporter; fi
    output=$(mktemp)
    for project in "${projects[@]}"; do
        say "Benchmark $(basename "$(dirname "$project")")"
        code=0
        timeout -k 60 "${hours}h" dotnet run --project "$project" --configuration Release -p:UseSharedCompilation=true -- "${@:2}" |
            tee "$output" || code=$?
        [[ $code -ne 124 ]] || stop "$project was stopped after $hours hours. Set NANNY_BENCH_HOURS to allow more."
        [[ $code -eq 0 ]] || stop "$project failed."
        # figure NAME VALUE UNIT target|ceiling OPERATOR NUMBER met|missed, at the end: what was measured and what was hoped for.
        grep -v '^ *$' "$output" | tail -n 1 | grep -qE "$figure_line" || stop "$project does not end with its figures."
        if grep '^figure ' "$output" | grep -vE "$figure_line"; then stop "$project writes figures that cannot be read."; fi
        figures=$((figures + $(grep -c '^figure ' "$output")))
        missed=$((missed + $(grep -c '^figure .* missed$' "$output" || true)))
    done
    rm -f "$output"
    say "$figures figures, $missed missed their target or ceiling"
}

# Debian's package, unpacked and not installed: installed it would run as a service from then on.
get_node_exporter() {
    local place=artifacts/node-exporter
    [[ ! -x $place/usr/bin/prometheus-node-exporter ]] || return 0
    mkdir -p "$place"
    (cd "$place" && { apt-get -q download prometheus-node-exporter || { apt-get -q update && apt-get -q download prometheus-node-exporter; }; } >/dev/null 2>&1 &&
        dpkg -x prometheus-node-exporter_*.deb .) || stop "The Debian package prometheus-node-exporter could not be fetched."
}

figure_line='^figure [^ ]+ -?[0-9.]+ [^ ]+ (target|ceiling) (<|<=|>|>=|=) [0-9.]+ (met|missed)$'
