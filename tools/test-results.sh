# shellcheck shell=bash
# The end of a test run: the result of each project, every cause of a failure, and the totals. A part of ./nanny.

# Adds up what the tests of one project came to.
add_up() {
    local log=$results/$1.log code=127 took=0 earlier=0 now missing reason=''
    if [[ -e $results/$1.code ]]; then read -r code took <"$results/$1.code"; else touch "$log"; fi # without it never came that far
    if [[ -e $results/$1.earlier ]]; then earlier=$(<"$results/$1.earlier"); fi
    missing=$(failed_classes "$1" | sort | sed 's/^/  /')
    if [[ $code -eq 8 && -z $missing && (-n $filter || $earlier -gt 0) ]]; then # no test ran
        [[ $earlier -gt 0 || $(counted skipped "$log") -gt 0 ]] || return 0 # the filter matches none of its tests
        code=0
    fi
    now="$(counted succeeded "$log") passed, $(counted failed "$log") failed, $(counted skipped "$log") skipped"
    if [[ $earlier -gt 0 ]]; then now="$now; $earlier passed earlier"; fi
    passed=$((passed + earlier + $(counted succeeded "$log")))
    failed=$((failed + $(counted failed "$log")))
    skipped=$((skipped + $(counted skipped "$log")))
    if [[ -e $results/$1.stalled ]]; then
        reason="was stopped after $(minutes "$stall_seconds") without a finished test (see $log; NANNY_TEST_STALL_SECONDS sets the limit)."
        reason+=" $(<"$results/$1.stalled")"
    elif [[ $code -ne 0 && $(counted failed "$log") -eq 0 ]]; then
        reason="exited with $code (see $log). $(describe_running_classes "$1")"
    elif [[ $code -eq 0 && -n $missing ]]; then
        reason="has not passed, because these classes did not run:"$'\n'"$missing"
    fi
    if [[ -n $reason ]]; then
        failed=$((failed + 1))
        now="did not finish, which counts as one failure"
        echo "$1 $reason" >>"$results/unfinished.txt"
    fi
    echo "$1: $now ($(minutes "$took"))"
}

describe_running_classes() {
    if [[ -n $(list_classes "$1" started) ]]; then
        echo "These classes were running:"
        list_classes "$1" started | sed 's/^/  /'
    elif [[ -n $(list_classes "$1" waiting) ]]; then
        echo "No class was running, so look at the shared fixtures of those that were waiting, such as:"
        list_classes "$1" waiting | sed -n '1,10s/^/  /p'
    else
        echo "No class was running."
    fi
}

# People only see the end of a long log, so the details come first and the names of all causes last.
name_failures() {
    print_section "The first failures of each project (their whole output is in $results)" \
        "$(grep -ah -m 10 -A 12 '^failed ' "$results"/*.log | grep -av '^passed ' || true)"
    print_section "Skipped tests" "$(list_skipped_tests)"
    print_section "Failed tests" "$(sed -n 's/^failed //p' "$results"/*.log)"
    print_section "Projects that did not finish" "$(cat "$results/unfinished.txt" 2>/dev/null || true)"
}

# print_section TITLE TEXT: prints nothing without a text.
print_section() {
    [[ -n $2 ]] || return 0
    say "$1"
    cut -c 1-1000 <<<"$2"
}

# Lists skipped tests below their reasons. Without root there are hundreds, so only CI, which fails for them, names more than five for a reason.
list_skipped_tests() {
    awk -v most="$([[ -n ${CI:-} ]] && echo 1000 || echo 5)" '
        name != "" { sub(/^ */, ""); if (++count[$0] <= most) names[$0] = names[$0] "\n  " name; name = ""; next }
        sub(/^skipped /, "") { name = $0 }
        END {
            for (reason in count) {
                print reason names[reason]
                if (count[reason] > most) print "  and " count[reason] - most " more"
            }
        }' "$results"/*.log
}

# With --after-lint, a failure of lint also fails this run. Its findings are repeated once, before the totals or after a failed build.
repeat_lint_findings() {
    [[ -n $after_lint && -e $lint_findings ]] || return 0
    after_lint=''
    say "Lint has failed"
    cat "$lint_findings"
    return 1
}

# counted WORD LOG: a number of the summary that the test platform writes at the end; 0 when it did not come that far.
counted() {
    local number
    number=$(sed -n "s/^ *$1: *\([0-9][0-9]*\)$/\1/p" "$2" | tail -n 1)
    echo "${number:-0}"
}

# The last line of a test run, and its exit code. In CI everything a test needs is there: one that skips hides something.
count_up() {
    local code=0
    [[ $failed -eq 0 && $passed -gt 0 ]] || code=1
    if [[ $((passed + failed + skipped)) -eq 0 && -n $filter ]]; then
        echo "No test has '$filter' in the name of its class or method. Large tests run only with --long."
    fi
    if [[ -n ${CI:-} && $skipped -gt 0 ]]; then
        echo "In CI a skipped test is a failure."
        code=1
    fi
    [[ $code -ne 0 ]] || record_success
    repeat_lint_findings || code=1
    if [[ $rerun == failed ]]; then
        echo "Only the classes that had failed or had not run were run. --resume repeats those that passed before your last change."
    fi
    echo "It took $(minutes $((SECONDS - began)))."
    echo "$passed passed, $failed failed, $skipped skipped"
    exit "$code"
}

minutes() { printf '%d:%02d min' $(($1 / 60)) $(($1 % 60)); }
