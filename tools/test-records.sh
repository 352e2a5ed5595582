# shellcheck shell=bash
# What --failed and --resume know about earlier runs. A part of ./nanny.
#
# Each selection of tests has a directory with a file for each project, to which tests/Sizes/ClassRecorder.cs appends lines of
# "waiting|started|passed|failed|skipped CLASS TESTS SOURCES". The last line of a class counts, and the class * stands for a whole project.
# An empty file means that the project never started, so one that ends without any class gets "ended *".
# --resume turns earlier failures into "retry CLASS", so that --failed still finds them after an interruption.

all_records=artifacts/test-records

# Sets records and sources. With --failed, it also drops the projects that have passed.
open_records() {
    local project with_failures=()
    records=$PWD/$all_records/$(sha256sum <<<"$size $release_tier ${projects[*]} $filter" | cut -c 1-16)
    sources=$(describe_sources | sha256sum | cut -c 1-16)
    if [[ -z $rerun ]]; then
        rm -rf "$records"
        mkdir -p "$records"
    else
        [[ -d $records ]] || refuse "These tests have not run here yet. Leave out --$rerun."
        say "Continuing: ./nanny test ${selection[*]}"
    fi
    remember_selection
    for project in "${projects[@]}"; do
        touch "$records/$project"
        [[ -z $(failed_classes "$project") ]] || with_failures+=("$project")
    done
    [[ $rerun == failed ]] || return 0
    [[ ${#with_failures[@]} -gt 0 ]] || stop "No test class has failed, so nothing was run. To finish an interrupted run, use --resume."
    projects=("${with_failures[@]}")
}

# Makes this the last run, unless a broader one has yet to pass. The file "unfinished" has the breadth of that run.
remember_selection() {
    local -A ranks=([check]=0 [quick]=0 [usual]=1 [long]=2)
    local breadth=$((${#projects[@]} * 3 + ${ranks[$size]}))
    [[ -n $filter ]] || breadth=$((breadth + 1000)) # broader than any run with a filter
    if ! is_last_run && [[ -e $all_records/unfinished && $breadth -lt $(<"$all_records/unfinished") ]]; then
        echo "Without other arguments, --failed and --resume will continue an earlier, broader run that has not passed yet:"
        echo "  ./nanny test $(paste -sd ' ' "$all_records/last")"
        return
    fi
    print_selection >"$all_records/last"
    echo "$breadth" >"$all_records/unfinished"
}

print_selection() { printf '%s\n' "${selection[@]}" | sed '/^$/d'; }
is_last_run() { [[ -e $all_records/last && $(print_selection) == "$(<"$all_records/last")" ]]; }
record_success() { if [[ $rerun != failed ]] && is_last_run; then rm -f "$all_records/unfinished"; fi; }

# Everything that can invalidate a result. If git can't tell, the description matches no other.
describe_sources() {
    env | grep '^NANNY_' | grep -v '^NANNY_TEST_STALL_SECONDS=' | sort || true
    {
        git rev-parse HEAD && git diff --no-ext-diff --binary HEAD && git ls-files -z --others --exclude-standard | xargs -0r sha256sum --
    } 2>/dev/null || cat /proc/sys/kernel/random/uuid
}

latest_records() { awk '{ last[$2] = $0 } END { for (class in last) print last[class] }' "$records/$1"; }

# This includes the classes that never ended or never started, because nothing shows that they pass.
failed_classes() {
    [[ -s $records/$1 ]] || echo '*'
    latest_records "$1" | awk '$1 ~ /^(failed|started|waiting|retry)$/ { print $2 }'
}

# list_classes PROJECT STATE
list_classes() { latest_records "$1" | awk -v state="$2" '$1 == state { print $2 }' | sort; }

# choose_classes PROJECT: sets class_filter to the options for its test program. NAME.earlier counts the tests that --resume leaves out.
choose_classes() {
    local classes=()
    class_filter=()
    if [[ $rerun == failed ]]; then
        mapfile -t classes < <(failed_classes "$1")
        [[ " ${classes[*]} " == *' * '* ]] || class_filter=(--filter-class "${classes[@]}")
    elif [[ $rerun == resume ]]; then
        latest_records "$1" | sed -n "/^passed .* $sources\$/p" >"$records/$1.new"
        mapfile -t classes < <(cut -d ' ' -f 2 "$records/$1.new")
        failed_classes "$1" | sed 's/^/retry /' >>"$records/$1.new"
        mv "$records/$1.new" "$records/$1"
        [[ ${#classes[@]} -gt 0 ]] || return 0
        class_filter=(--filter-not-class "${classes[@]}")
        awk '{ tests += $3 } END { print tests }' "$records/$1" >"$results/$1.earlier"
    fi
}

# record_exit PROJECT CODE: a failure that no class accounts for invalidates the whole project. 2 means failed tests, 8 that none ran.
record_exit() {
    sed -i -E '/^(failed|retry) [*]$/d' "$records/$1"
    # A class that a complete run has not reached no longer exists.
    if [[ $rerun == resume && $2 == [028] ]]; then sed -i '/^retry /d' "$records/$1"; fi
    if [[ $2 -ne 0 && $2 -ne 8 && -z $(latest_records "$1" | awk '/^(failed|started) /') ]]; then echo 'failed *' >"$records/$1"; fi
    [[ -s $records/$1 ]] || echo 'ended *' >"$records/$1"
}
