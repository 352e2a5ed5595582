# shellcheck shell=bash
# The tests: which of them run, and in which order. A part of ./nanny.

# The projects in the order in which they start, two at a time. The longest is first. Those with several silos come when it has ended:
# under its load, silos that are starting could vote each other dead. Short ones are last, so that both rows end together.
# Demo is no folder of tests: see test_demo.
queue=(EndToEnd Architecture Protocol Health Domain Scenarios Grains Dashboard Scripts Api Silo Demo Agent Deploy Chaos Lab)
# Those that start none of our programs. They begin while the programs are still being published.
# Grains waits much, so it runs while the compilers keep both cores busy.
early_projects=(Architecture Protocol Health Grains Domain Scenarios)
# Those that have quick tests, in the order of --quick, and the one that has long tests alone.
quick_projects=(Scenarios Grains Agent Silo Domain Api Protocol Health Architecture Lab)
long_project=Chaos
# Those of ./nanny check, which runs all of Architecture and the tests marked [Golden] of the others.
check_projects=(Api Silo Architecture Deploy Protocol)
# The release tier repeats the script tests with each awk: see run_tests.
awk_runs=(Scripts-gawk Scripts-mawk Scripts-busybox)
# The hosted CI's parallel jobs. Every other project is in the job "rest".
declare -A job_of=([EndToEnd]=end-to-end [Api]=server [Silo]=server [Dashboard]=server)
results=artifacts/tests

test_command() {
    read_test_options "$@"
    if [[ -n $rerun && ${#selection[@]} -eq 0 && -e $all_records/last ]]; then
        mapfile -t selection <"$all_records/last"
        read_test_options "$@" "${selection[@]}"
    fi
    if [[ $size == long ]]; then keep_files_on_disk; fi
    guarded "$@"
    passed=0 failed=0 skipped=0 began=$SECONDS
    need_sdk
    trap 'end_compiler; repeat_lint_findings || true' EXIT
    # The tests start programs by the hundred, and none runs for so long that it would pay to watch how. Nor need what they compile be kept
    # from being written: that takes a tenth of a start.
    export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
    # A thread without work sleeps at once: while it spins, another test could use the core.
    export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
    export NANNY_TEST_SIZE=$size
    if [[ -n $release_tier ]] && has Scripts; then projects+=("${awk_runs[@]}") queue+=("${awk_runs[@]}"); fi
    choose_stall_limit
    open_records
    clear_results
    if [[ $size == quick ]]; then queue=("${quick_projects[@]}") early_projects=(); fi
    if [[ $size == check ]]; then queue=("${check_projects[@]}") early_projects=(); fi
    if [[ $size != long ]]; then keep_files_in_memory; fi

    build_tests
    run_row "${early_projects[@]}" &
    local early=$! first second project
    prepare_programs
    say "Testing: ${projects[*]}"
    run_row "${queue[@]}" &
    first=$!
    { await "$early" && run_row "${queue[@]}"; } &
    second=$!
    show_progress "$first" "$second"
    say "Results"
    for project in "${projects[@]}"; do add_up "$project"; done
    name_failures
    count_up
}

# Sets size (check, quick, usual or long), release_tier, filter, projects, rerun (failed or resume), after_lint, and selection (all other
# arguments).
read_test_options() {
    size=usual release_tier='' filter='' projects=() rerun='' after_lint='' selection=()
    local project word only='' job='' words=()
    for word in "$@"; do [[ $word == --@(failed|resume|after-lint) ]] || selection+=("$word"); done
    while [[ $# -gt 0 ]]; do
        case $1 in
            --check | --quick | --long | --release)
                [[ $size == usual ]] || refuse "Choose one of --check, --quick, --long and --release."
                size=${1#--}
                if [[ $size == release ]]; then size=long release_tier=yes; fi
                ;;
            --failed | --resume)
                [[ -z $rerun ]] || refuse "Choose one of --failed and --resume."
                rerun=${1#--}
                ;;
            --after-lint) after_lint=yes ;;
            --job)
                [[ " ${job_of[*]} rest " == *" ${2:-} "* ]] || refuse "--job must be end-to-end, server or rest."
                job=$2
                shift
                ;;
            --filter)
                [[ $# -gt 1 ]] || refuse "--filter needs a part of a test's name, such as: --filter Freeze"
                filter=$2
                shift
                ;;
            --filter=*) filter=${1#*=} ;;
            --help | -h) usage; exit ;;
            -*) refuse "Unknown option: $1. See ./nanny help" ;;
            *) words+=("$1") ;;
        esac
        shift
    done
    [[ ${#words[@]} -le 1 || (${#words[@]} -eq 2 && -z $filter) ]] || refuse "Give one project and one filter at most. See ./nanny help"
    filter=${words[1]:-$filter}
    filter=${filter#\*}
    filter=${filter%\*}
    [[ $filter != *\** ]] || refuse "A filter is a part of a test's name, without * in it."
    [[ -z $job || ${#words[@]} -eq 0 ]] || refuse "Give either a project or --job."
    if [[ $size == long && -n $filter ]]; then release_tier=yes; fi

    for project in tests/*.Tests; do
        [[ " ${queue[*]} " == *" $(basename "$project" .Tests) "* ]] || stop "$project is not in the queue of tools/test.sh."
    done
    if [[ ${#words[@]} -gt 0 ]]; then only=$(basename "${words[0]}" .Tests); fi
    for project in "${queue[@]}"; do
        [[ -z $only || ${only,,} == "${project,,}" ]] || continue
        [[ -z $job || $job == "${job_of[$project]:-rest}" ]] || continue
        if [[ $size == quick && " ${quick_projects[*]} " != *" $project "* ]]; then
            [[ -z $only ]] || refuse "$project has no quick tests. Leave out --quick."
        elif [[ $size == check && " ${check_projects[*]} " != *" $project "* ]]; then
            [[ -z $only ]] || refuse "$project is not part of ./nanny check. Leave out --check."
        elif [[ $size != long && $project == "$long_project" ]]; then
            [[ -z $only ]] || refuse "$project has only long tests. Run: ./nanny test --long $project"
        elif [[ $project == Demo && -n $filter ]]; then
            [[ -z $only ]] || refuse "Demo takes no filter."
        else
            projects+=("$project")
        fi
    done
    [[ ${#projects[@]} -gt 0 ]] || refuse "There is no project $only. There are: ${queue[*]}"
}

# A rerun moves the logs of the run before it to run-1, run-2 and so on.
clear_results() {
    local earlier=1
    if [[ -n $rerun && -d $results ]]; then
        while [[ -e $results/run-$earlier ]]; do earlier=$((earlier + 1)); done
        mkdir "$results/run-$earlier"
        find "$results" -mindepth 1 -maxdepth 1 -not -name 'run-*' -exec mv -t "$results/run-$earlier" {} +
        echo "The logs of the run before this one are in $results/run-$earlier."
    else
        rm -rf "$results"
        mkdir -p "$results"
    fi
}

# Sets stall_seconds: how long a project may go without finishing a test. A single long test can build a system and play for an hour.
choose_stall_limit() {
    stall_seconds=900
    if [[ $size == long ]]; then stall_seconds=7200; fi
    stall_seconds=${NANNY_TEST_STALL_SECONDS:-$stall_seconds}
    [[ $stall_seconds =~ ^[1-9][0-9]{0,8}$ ]] || refuse "NANNY_TEST_STALL_SECONDS must be a number of seconds, such as 1800."
}

# Labs and databases make and remove many thousands of files, which is less work without a disk. They take about 2 GiB.
# The guard unmounts it.
keep_files_in_memory() {
    local free_gib
    free_gib=$(awk '/^MemAvailable:/ { print int($2 / 1048576) }' /proc/meminfo)
    [[ $EUID -eq 0 && $free_gib -ge 8 ]] || return 0
    TMPDIR=$TMPDIR/m # short, because LXC's socket names have to fit a path below it
    mkdir -m 755 "$TMPDIR"
    mount -t tmpfs -o mode=755,size=6g tmpfs "$TMPDIR" 2>/dev/null || true
}

# Long tests of the agent boot Debian's kernel for amd64 under QEMU.
needs_thin_pool() { [[ $size == long && $(uname -m) == x86_64 ]] && has Agent; }

# Long tests of the API send to Postfix and ntfy of Debian 13. They make that system themselves.
needs_receivers() { [[ $size == long ]] && has Api; }

# has PROJECT...: whether one of them is to be tested.
has() {
    local project
    for project in "$@"; do [[ " ${projects[*]} " != *" $project "* ]] || return 0; done
    return 1
}

# Builds the chosen tests. What else they need is installed and made meanwhile, in the background.
build_tests() {
    local project paths=() systems=() installing
    local chosen=("${projects[@]%-*}") projects # a run with another awk needs the same as Scripts
    mapfile -t projects < <(printf '%s\n' "${chosen[@]}" | awk '!seen[$0]++')
    for project in "${projects[@]}"; do
        if [[ $project == Demo ]]; then paths+=("${demo_projects[@]}"); else paths+=("tests/$project.Tests/$project.Tests.csproj"); fi
    done
    say "Building"
    if [[ $size == check ]] && has Api Silo; then # they restore the releases' backups, at the time when those were made
        need_postgres
        need_packages libfaketime
    fi
    # A build without analyzers would make the next lint compile these projects again, even if it compiles nothing itself.
    if [[ $size == check && -n $after_lint && ! -e $lint_findings ]]; then checked=(); fi
    if [[ $size == @(check|quick) ]]; then
        build_projects "${paths[@]}"
        return
    fi

    if has EndToEnd; then need_node; fi
    install_test_packages &
    installing=$!
    if has Agent Chaos Dashboard Demo EndToEnd Lab Scripts; then systems+=(lab); fi
    if has Chaos Dashboard Demo EndToEnd Lab; then systems+=(host-9.3); fi
    if has Demo; then systems+=(template); fi
    if has EndToEnd Lab Scripts; then systems+=(dnf zypper pacman); fi
    if has EndToEnd; then systems+=(systemd docker); fi
    if has EndToEnd Lab; then systems+=(debian12-small); fi
    if has EndToEnd || { has Lab && [[ $size == long ]]; }; then systems+=(ceph); fi
    if has EndToEnd && [[ $size == long ]]; then systems+=(services debian12-services template); fi
    if has Scripts; then systems+=(bookworm); fi
    if has Scripts && [[ $size == long ]]; then systems+=(dnf5); fi
    if needs_thin_pool; then systems+=(thin-pool zfs guest-agent); fi
    if [[ -n $release_tier && -z $filter ]]; then # with a filter, a test that needs one of these builds it
        if has Scripts; then systems+=(awks); fi
        if needs_thin_pool; then systems+=(boot-loaders); fi
    fi
    if [[ ${#systems[@]} -gt 0 ]]; then
        find_lab
        {
            await "$installing"
            if has EndToEnd; then bring_generator; fi
            lab_bases "${systems[@]}"
        } &
        bases=$!
    fi
    build_projects "${paths[@]}"
    wait "$installing"
}

# As they are delivered, programs start in a fraction of the time. That pays where a run starts many; the packages' tests need them.
prepare_programs() {
    if has EndToEnd || { [[ $size == @(usual|long) && -z $filter ]] && has Api Chaos Dashboard Deploy Lab Silo; }; then
        publish_test_programs
    fi
    end_compiler # it goes on making itself faster, and keeps a gigabyte
    await_bases
}

# await PID: for a process that need not be this shell's child.
await() { while kill -0 "$1" 2>/dev/null; do sleep 0.5; done; }

install_test_packages() {
    local packages=()
    # mmdebstrap and busybox: the patch scripts' tests. clang and zlib1g-dev: native programs. The others are for the lab.
    if has Agent Chaos Dashboard Demo EndToEnd Lab Scripts; then packages+=(mmdebstrap busybox lxc nftables dpkg-dev gpg gpg-agent); fi
    if has Agent; then packages+=(dosfstools mtools); fi # they make and fill boot partitions
    if has EndToEnd && [[ $size == long ]]; then packages+=(patchelf python3); fi # the bad updates and the clients of the nights
    if has Demo; then packages+=(curl jq); fi
    if has Deploy; then packages+=(dpkg-dev gpg gpg-agent gpgv openssl python3); fi # they make, check and serve a release
    if has Domain; then packages+=(distro-info-data systemd); fi # they judge the table of releases, and calendar events
    if has Silo; then packages+=(xz-utils mmdebstrap); fi # they pack advisories, and fetch the newest PostgreSQL client
    if needs_receivers; then packages+=(mmdebstrap); fi
    if needs_thin_pool; then packages+=(qemu-system-x86 qemu-utils ovmf); fi
    if has Api Chaos Dashboard Deploy EndToEnd Lab Silo; then
        # prometheus for promtool, a mail server, a clock that is set, and Compose for its opinion of compose.yaml.
        packages+=(clang zlib1g-dev curl iproute2 jq python3-aiosmtpd libfaketime docker-compose)
        if has Dashboard Deploy || { has EndToEnd && [[ $size == long ]]; }; then packages+=(chromium-headless-shell); fi
        need_postgres
        need_servers haproxy nginx prometheus
    elif has Scenarios; then
        need_postgres
    fi
    need_packages "${packages[@]}"
}

publish_test_programs() {
    say "Compiling the programs as they are delivered (some minutes at first, then what has changed)"
    build_lab & # it shares no project with the others, and none of these compilers keeps two cores busy
    local lab_build=$!
    # Much of these two takes one core, so they come while other work is left for the second.
    publish_built Ctl
    # Without a record, the earlier run has ended before EndToEnd, possibly in test_agent.
    if has EndToEnd && [[ -z $filter && ($rerun != failed || ! -s $records/EndToEnd) ]]; then test_agent; else build_agent; fi
    share_compiled_libraries
    build_server
    build_silo
    wait "$lab_build"
    export NANNY_TEST_PROGRAMS=$PWD/artifacts
}

# run_row PROJECT...: runs those that are chosen and that no other row has taken, one after the other.
run_row() {
    local project
    for project in "$@"; do
        has "$project" || continue
        (set -o noclobber && : >"$results/$project.log") 2>/dev/null || continue
        local code=0 began=$SECONDS
        if [[ $project == Demo ]]; then test_demo >"$results/Demo.log" 2>&1 || code=$?; else (run_tests "$project") || code=$?; fi
        record_exit "$project" "$code"
        echo "$code $((SECONDS - began))" >"$results/$project.code"
    done
}

# Runs the tests of one project, built already. NAME.log says what came of each, and in a long run NAME.total how many there are.
run_tests() {
    local program=tests/${1%-*}.Tests/bin/Release/net11.0/NannyOrleans.${1%-*}.Tests files=$results/$1 chosen=()
    case $size in
        check)
            chosen=(--filter-not-trait Size=Long)
            [[ $1 == Architecture ]] || chosen+=(--filter-trait Kind=Golden)
            ;;
        quick) chosen=(--filter-not-trait Size=Long Size=NotQuick) ;;
        usual) chosen=(--filter-not-trait Size=Long) ;;
        long) [[ -n $release_tier ]] || chosen=(--filter-not-trait Size=Release) ;;
    esac
    # gawk and dnf 5 are Fedora's tools. The plain run already has the long tests of apt with mawk, and those of apk with BusyBox.
    case $1 in
        Scripts-gawk) export NANNY_TEST_AWK=gawk NANNY_TEST_DNF=5 ;;
        Scripts-*) export NANNY_TEST_AWK=${1#*-}; chosen=(--filter-not-trait Size=Long) ;;
    esac
    # The long tests of EndToEnd boot dozens of containers. With four labs at a time, waits reach their limits on two cores.
    if [[ $size == long && $1 == EndToEnd ]]; then chosen+=(--max-threads 2); fi
    if [[ -n $filter ]]; then chosen+=(--filter-method "*$filter*"); fi
    choose_classes "$1"
    chosen+=("${class_filter[@]}")
    export NANNY_TEST_RECORD=$records/$1 NANNY_TEST_SOURCES=$sources
    tune_runtime "$1"
    if [[ $size == long ]]; then # counting takes a start of its own
        { "$program" --list-tests "${chosen[@]}" || true; } | sed -n 's/.*found \([0-9]*\) test.*/\1/p' >"$files.total"
    fi
    # The program itself: what `dotnet test` does around it costs as much as a small project's tests.
    # In a session of its own, which is what Linux gives a share of the processor to.
    env --default-signal=HUP,INT,QUIT setsid "$program" "${chosen[@]}" --progress off --ansi off --show-test-results all \
        --show-stdout Failed --show-stderr Failed --show-slowest-tests 10 >"$files.log" 2>&1 &
    local running=$!
    stop_when_stalled "$1" "$running" &
    wait "$running" 2>/dev/null # without bash's own "Killed" line
}

# stop_when_stalled PROJECT PID: it counts its own sleeps instead of reading the clock, so a machine that was suspended loses no time.
stop_when_stalled() {
    local idle=0 before=0 finished
    while sleep 1 && kill -0 "$2" 2>/dev/null; do
        idle=$((idle + 1))
        ((idle % 10 == 0 || idle >= stall_seconds)) || continue
        finished=$(count_finished_tests "$1")
        [[ $finished -eq $before ]] || idle=0 before=$finished
        ((idle >= stall_seconds)) || continue
        describe_running_classes "$1" >"$results/$1.stalled"
        kill -KILL -- "-$2" 2>/dev/null || true
        return
    done
}

count_finished_tests() { grep -acE '^(passed|failed|skipped) ' "$results/$1.log" || true; }

# tune_runtime PROJECT: says how much .NET optimizes for its tests, and for the programs that they start.
tune_runtime() {
    if [[ $1 == Domain ]]; then
        # The explorations gain by optimized code, and by collecting garbage less often.
        export DOTNET_GCgen0size=0x4000000
    elif [[ $size == long && $1 == @(Scenarios|Dashboard) ]]; then
        # Months of a fleet's clock, and ten thousand machines: code that is called very often is compiled again.
        export DOTNET_TC_CallCountThreshold=0x2000
    else
        # A server that lives for a minute would spend half of its processor time on compiling again.
        export DOTNET_TC_CallCounting=0
    fi

    # A server makes over a thousand small methods at its start. In a short run, optimizing them takes more time than it saves.
    if [[ $size == usual && " ${early_projects[*]} " != *" $1 "* ]]; then export DOTNET_JITMinOpts=1; fi
}

# show_progress PID...: until the rows have ended, says how far each running project is, and names a test as soon as it fails.
show_progress() {
    local every=30 shown=$SECONDS project
    local -A named=()
    if [[ -t 1 ]]; then every=10; fi
    while kill -0 "$1" 2>/dev/null || kill -0 "$2" 2>/dev/null; do
        sleep 1
        ((SECONDS - shown >= every)) || continue
        shown=$SECONDS
        for project in "${projects[@]}"; do
            [[ -e $results/$project.log ]] || continue
            { grep -a '^failed ' "$results/$project.log" || true; } | tail -n "+$((${named[$project]:-0} + 1))" | cut -c 1-200
            named[$project]=$(grep -ac '^failed ' "$results/$project.log" || true)
        done
        progress_line
    done
}

progress_line() {
    local project ended=0 running='' tests total
    for project in "${projects[@]}"; do
        if [[ -e $results/$project.code ]]; then
            ended=$((ended + 1))
        elif [[ -e $results/$project.log ]]; then
            tests=$(count_finished_tests "$project")
            total=$(cat "$results/$project.total" 2>/dev/null || true)
            # Some tables are counted as one test until they run.
            if [[ $tests -lt ${total:-0} ]]; then running+="; $project $tests of $total tests"; else running+="; $project $tests tests"; fi
        fi
    done
    echo "$(minutes $((SECONDS - began)))  $ended of ${#projects[@]} projects done$running"
}
