# shellcheck shell=bash
# Tests of what people get beside the programs' behaviour: the native agent, the demo and the manual's examples. A part of ./nanny.

# The agent as it is delivered, which counts as one test: published without a warning, and it starts.
# A failure stops the run, like that of any other build.
test_agent() {
    local log=$results/agent-publish.txt warnings
    if ! can_be_native; then
        printf 'skipped The native agent\n  It needs clang and zlib1g-dev.\n' >"$results/agent-publish.log"
        skipped=$((skipped + 1))
        return
    fi
    rm -rf artifacts/agent
    if ! compile publish src/Agent "${checked[@]}" -p:PublishBuilt=Agent -p:NativeDebugSymbols=false \
        --output artifacts/agent >"$log" 2>&1; then
        stop "$(<"$log")"
    fi
    warnings=$(grep -cE '(^|[ :])warning( [A-Z]+[0-9]+)?:' "$log" || true)
    echo "The native agent: $warnings warnings, $(du -k artifacts/agent/nannyagent | cut -f 1) KiB"
    if [[ $warnings -eq 0 ]] && artifacts/agent/nannyagent --version && artifacts/agent/nannyagent --help >/dev/null; then
        passed=$((passed + 1))
    else
        stop "The published agent has warnings or does not start. See $log"
    fi
}

# Two tests: the demo shows the transcript in the docs, and the examples of the API work while it runs. It reports as a test program does.
test_demo() {
    local log=$PWD/$results/demo shown code=0 good=0
    echo 2 >"$results/Demo.total"
    export NANNY_DEMO_DIR NANNY_DEMO_BUILT=yes # other tests are running the programs now
    NANNY_DEMO_DIR=$(mktemp -d "$TMPDIR/demo-XXXXXX") # not the one a person may have running
    chmod 755 "$NANNY_DEMO_DIR" # where guests are simulated, they run as nobody
    # Published programs take less processor time. A long run tries the built ones, as a person does.
    local programs=''
    if [[ $size == usual ]] && can_be_native; then programs=${NANNY_TEST_PROGRAMS:-}; fi
    CI='' NANNY_DEMO_PROGRAMS=$programs timeout -k 30 "$stall_seconds" ./nanny demo >"$log-shown.txt" 2>&1 || code=$?
    [[ $code -ne 124 ]] || echo "The demo was stopped after $(minutes "$stall_seconds")." >>"$log-shown.txt"

    # The transcript is that of --exit, which only has another ending.
    if [[ $EUID -ne 0 && $code -eq 0 ]]; then
        printf 'skipped The demo shows the transcript\n  The transcript is of real containers, which need root.\n'
    elif [[ $code -eq 0 ]] && shown=$(diff <(block transcript docs/development/lab.md | same_for_all) \
        <(same_for_all <"$log-shown.txt")); then
        echo "passed The demo shows the transcript"
        good=$((good + 1))
    else
        echo "failed The demo shows the transcript in docs/development/lab.md"
        echo "${shown:-$(tail -n 10 "$log-shown.txt")}"
    fi

    # A pipeline that ends in jq fails with what came in; an answer of null or nothing is a failure too.
    local strict='set -eu -o pipefail; curl() { command curl --fail-with-body "$@"; }; jq() { command jq -e "$@"; };'
    if [[ $code -eq 0 ]] &&
        url=$(sed -n 's/^The dashboard is at //p' "$log-shown.txt") password=$(sed -n 's/^Sign in as .* password //p' "$log-shown.txt") \
            timeout -k 30 "$stall_seconds" bash -c "$strict . deploy/examples/api.sh" >"$log-examples.txt" 2>&1 &&
        grep -q '"status": "succeeded"' "$log-examples.txt"; then
        echo "passed The examples in deploy/examples/api.sh work"
        good=$((good + 1))
    else
        echo "failed The examples in deploy/examples/api.sh work"
        tail -n 10 "$log-examples.txt"
    fi

    local skips=$((EUID != 0 && code == 0))
    printf '  succeeded: %d\n  skipped: %d\n  failed: %d\n' "$good" "$skips" "$((2 - good - skips))"
    ./nanny demo --stop && [[ $((good + skips)) -eq 2 ]]
}

# block MARK PAGE: the fenced block of the page that follows this comment.
block() { sed -n "/^<!-- $1 -->\$/,/^\`\`\`\$/p" "$2" | sed '/^<!--/d; /^```/d'; }

# Removes what differs from run to run: ids, times, the number of orders, the failed checks, and lines of progress.
same_for_all() {
    sed -E '
        s/^(shop: Update rolled back:).* (Its clients were kept out)/\1 \2/
        /^(Checking|Installing updates on) 1 machine/,/^╭/{ /^[a-z0-9-]+: /d }
        s/^[0-9]{2}:[0-9]{2}:[0-9]{2}  /TIME/
        s/\b([0-9A-HJKMNP-TV-Z]{26}|c[0-9a-f]{16})\b/ID/g
        s/[0-9]+ (orders|attempts)/N \1/g
        /^== (Everything happened|The demo is still running)/,$d'
}
