#!/bin/sh
# Lists or installs the pending updates of this system.
#
#   NAME-update.sh [--dry-run] [--exclude NAME[,NAME...]] [--security-only] [--autoremove] [--plan SHA256] [--host]
#
# An exclusion "only::NAME" excludes everything but the packages that are named so, and what they need. It is no option of its own, since
# agents of every release pass exclusions on.
#
# Standard output carries exactly one JSON document, standard error everything a person may want to read.
# Exit code: 0 everything planned is installed (or, in a dry run, known), 2 invalid argument, 100 failed,
# 143 told to stop. POSIX sh; arrives on the standard input of "sh -s", so all of it is functions and
# only the last line acts: a script cut off in transit does nothing.
#
# This part is the same for every package manager, the part after it knows one. That one has the functions main,
# installed (prints name, architecture, version, state, what is wanted), list_packages (see package-list.sh), lock_is_taken and, where it
# can tell, next_kernel and backups.
#
# Why a command failed is in its log, but seldom on the line that says that it did. "fail_because CODE" ends the run with it, "explain CODE"
# remembers it for a run that goes on to "finish". The code names the cause and not the step that noticed it: CODE is only for a cause that
# nobody knows. Each package manager's part says how to read what that one writes, in patterns of awk that meet its lines in lower case:
#   steps    lines that say what goes on, never why it failed: what stands between two of them belongs together
#   marks    lines that say that something failed
#   causes   lines of a code, a blank and a pattern; the first pattern that fits any line names the cause. common_causes come before them
# What a person can do about a cause is in "cure".
#
# In awk, pass a copy of an array element to a function, as in f(list[key] ""): gawk 5.3.2 corrupts an unset element and later crashes.

# Sets up what every run needs: argument 1 is the family, 2 the words for its database, the rest the script's own.
begin() {
    printf 'nanny-patch: started\n' >&2
    family=$1
    database=$2
    shift 2
    exec 3>&1 1>&2 # Descriptor 3 is for the document: whatever else writes to standard output ends up in the log.
    set -fu        # No file name ever meets a glob of ours.
    umask 022      # Packages' scripts inherit it.
    export LC_ALL=C.UTF-8 NEEDRESTART_MODE=l
    cd / || exit 100

    mode=apply
    work=
    runs=0
    copied=
    stopping=
    may_have_changed= # set once a command has run that may change the machine
    asks_for_restart= # set by a package manager that says so itself
    cause=            # why a command failed, set by explain
    services=null     # these two are set by settle_services
    services_members=
    trap 'stopping=1; woken=1' TERM INT HUP
    trap 'cd /; [ -z "$work" ] || rm -rf "$work"' EXIT

    read_arguments "$@"
    begin_services
    # A test makes this short; nobody else has a reason to.
    case ${NANNY_LOCK_TIMEOUT:-} in '' | *[!0-9]*) lock_timeout=300 ;; *) lock_timeout=$NANNY_LOCK_TIMEOUT ;; esac
    free_full_disk
    make_work_directory
    require_space
    for list in errors warnings plan held kept removals autoremovals begun cves gaps open left-open new-configs; do : >"$work/$list"; done
    : >"$work/patterns"
    [ -z "$exclusions" ] || printf '%s\n' "$exclusions" | tr , '\n' >"$work/patterns"
    [ -z "$only" ] || printf '%s\n' "$only" | tr , '\n' >"$work/named" 2>"$errors" || fail_to_write 'the names'
    passwords= # of proxies, each with a line end after it
    take_proxies /etc/environment
}

# take_proxies FILE: exports the proxy variables that the file sets, as a login does. The file is read and never run. Most programs know
# only the names in lower case, so one in upper case stands in for a missing one.
take_proxies() {
    [ -f "$1" ] && [ -r "$1" ] || return 0
    while read -r entry || [ -n "$entry" ]; do
        case $entry in export[[:blank:]]*) entry=${entry#export}; entry=${entry#"${entry%%[![:blank:]]*}"} ;; esac
        case ${entry%%=*} in
            "$entry") continue ;;
            http_proxy | https_proxy | ftp_proxy | all_proxy | no_proxy | HTTP_PROXY | HTTPS_PROXY | FTP_PROXY | ALL_PROXY | NO_PROXY) ;;
            *) continue ;;
        esac
        address=${entry#*=}
        case $address in
            \"*) address=${address#?}; address=${address%%\"*} ;;
            \'*) address=${address#?}; address=${address%%\'*} ;;
            *) address=${address%%[[:blank:]]#*}; address=${address%"${address##*[![:space:];]}"} ;;
        esac
        case $address in '$'* | '`'*) continue ;; esac # only a shell that runs the file knows what this stands for
        export "${entry%%=*}=$address"
        address=${address#*://}
        case $address in *:?*@*) address=${address%@*}; passwords=$passwords${address#*:}$line_end ;; esac
    done <"$1"
    [ -z "${HTTP_PROXY:-}" ] || export http_proxy="${http_proxy-$HTTP_PROXY}"
    [ -z "${HTTPS_PROXY:-}" ] || export https_proxy="${https_proxy-$HTTPS_PROXY}"
    [ -z "${FTP_PROXY:-}" ] || export ftp_proxy="${ftp_proxy-$FTP_PROXY}"
    [ -z "${ALL_PROXY:-}" ] || export all_proxy="${all_proxy-$ALL_PROXY}"
    [ -z "${NO_PROXY:-}" ] || export no_proxy="${no_proxy-$NO_PROXY}"
}

line_end='
'

# Copies its input without the passwords of proxies: curl prints an address that it does not understand. Line by line, which awk and sed
# do not promise in a pipe.
hide_passwords() {
    while IFS= read -r text || [ -n "$text" ]; do
        others=$passwords
        while [ -n "$others" ]; do
            secret=:${others%%"$line_end"*}@
            others=${others#*"$line_end"}
            hidden=
            while :; do
                case $text in *"$secret"*) ;; *) break ;; esac
                hidden=$hidden${text%%"$secret"*}':***@'
                text=${text#*"$secret"}
            done
            text=$hidden$text
        done
        printf '%s\n' "$text"
    done
}

# Sets work. What is written there decides what is installed: a file that could not be written whole must not pass for a short one.
make_work_directory() {
    if ! made=$(mktemp -d 2>&1); then
        explain_error no-temporary-directory 'Could not create a temporary directory' "$made"
        fail "$cause" "$because"
    fi
    work=$made
    errors=$work/errors
}

# COMMAND 2>"$errors" || fail_to_write WHAT: ends the run after a helper such as awk or cp has failed, and quotes its error.
# WHAT is a description of a temporary file, or the path of any other file or directory.
fail_to_write() {
    explain_write "$1"
    fail "$cause" "$because"
}

# explain_write WHAT: sets cause and because for fail_to_write. It reads the exit code of the command before it.
explain_write() {
    set -- "$1" $?
    # shellcheck disable=SC2034 # for release-document.sh
    write_has_failed=1
    check_work_directory || return 0 # the error message could not be saved either
    cat "$errors" >&2
    error_lines=$(tail -n 3 "$errors" | cut -c 1-300 | tr '\n' ' ')
    cause=$family-failed
    case $2 in 137 | 143) cause=killed ;; esac
    # dash's echo and printf report a full disk only as an "I/O error".
    case $1 in /*) if df -Pk "$1" "${1%/*}" 2>/dev/null | grep -qE ' 0 +[0-9]+% '; then cause=no-space; fi ;; esac
    explain_error "$cause" "Could not write $1" "$error_lines(exit code $2)"
}

# explain_error CODE CONTEXT ERROR: like explain, but needs neither a file nor awk, since those may be what has failed.
explain_error() {
    case $3 in
        *'o space left'* | *'uota exceeded'*) cause=no-space ;;
        *'ead-only file system'*) cause=read-only ;;
        *'annot allocate memory'* | *'ut of memory'* | *'emory exhausted'*) cause=no-memory ;;
        *) cause=$1 ;;
    esac
    cure
    because="$2: $(quote_output "$3").${cure:+ $cure}"
}

# quote_output TEXT: prints what a command has said in curly quotes. It may contain a password, so notifications omit what is in those.
quote_output() {
    set -- "${1%.}" '' "$(printf '\342\200\235')"
    while [ "${1#*"$3"}" != "$1" ]; do set -- "${1#*"$3"}" "$2${1%%"$3"*}\"" "$3"; done
    printf '\342\200\234%s%s' "$2$1" "$3"
}

# Reads the database before anything is done to it. One without any package is lost, and no system without updates.
look_before() {
    : >"$work/log"
    installed >"$work/before" || fail_of_database 'cannot be read'
    [ -s "$work/before" ] || fail_of_database 'is lost: it has no package at all'
    end_if_services_alone
}

fail_of_database() {
    need_room
    explain database-damaged
    case $cause in killed | no-memory) fail "$cause" "$because" ;; esac # a database that is whole needs no backup
    advice=$(backups)
    fail "$cause" "The $database $1.${because:+ $because}${advice:+ $advice}"
}

# Ends the run where the temporary directory has become full: what was written there may be a part of the truth, and reads as all of it.
need_room() {
    check_work_directory && return
    # shellcheck disable=SC2034 # for release-document.sh
    write_has_failed=1
    fail "$cause" "$because"
}

# Fails, and sets cause and because, if the temporary directory can no longer be written.
check_work_directory() {
    probes=$((${probes:-0} + 1)) # a new file each time: one that is there has its room
    { printf x >"$work/probe$probes"; } 2>/dev/null && return
    # Try again with cat, which names the reason where the shell's printf may not.
    error_lines=$({ echo x | cat >"$work/probe$probes"; } 2>&1)
    explain_error no-temporary-directory "Could not write to the temporary directory ${work%/*}" "${error_lines:-it may have been full}"
    return 1
}

# Says which copies of the database there are.
backups() { :; }

# Adds the reason to the log of a failed command, where the package manager may have lost it.
complete_log() { :; }

# Removes what earlier runs have kept, where the disk has become too full for this one.
free_full_disk() { :; }

# Says what takes room and can go, with a blank before it.
what_takes_room() { :; }

# Prints the new versions that lie beside changed configuration files, one path a line.
find_new_configs() { :; }

# new_configs_in_etc SUFFIX: for find_new_configs.
new_configs_in_etc() {
    find /etc -xdev -name "*$1" ! -type d | while IFS= read -r file; do
        case $file in /etc/*"$1") [ ! -e "${file%"$1"}" ] || printf '%s\n' "$file" ;; esac
    done
}

# remove_packages DIRECTORY NAMES FIELD MARK: removes those of the files in the list NAMES that are a package of the plan. The name of
# such a file begins with the package's, a hyphen, the version in the plan's field FIELD, and MARK.
remove_packages() {
    # shellcheck disable=SC2046 # names without blanks
    set -- "$1" $(awk -F '\t' -v field="$3" -v mark="$4" '
        FILENAME ~ /\/plan$/ { if ($field != "") starts[$1 "-" $field mark] = 1; next }
        !/[ \t]/ { for (i = length($0); i > 0; i--) if (substr($0, 1, i) in starts) { print; next } }' "$work/plan" "$2")
    [ $# -eq 1 ] || (cd "$1" && shift && rm -f -- "$@") || warn "Downloaded packages could not be removed from $1."
}

# Sets mode, exclusions and only. The control plane and the agent have checked the same grammar; so does this, since a
# script must not rely on who calls it.
read_arguments() {
    exclusions=
    only=
    security_only=
    autoremove=
    wanted_plan=
    host=
    for argument in "$@"; do
        [ "$argument" != --dry-run ] || mode=dry-run # first, so that every error names the right mode
    done
    # shellcheck disable=SC2034 # the part that knows a package manager asks for some of these
    while [ $# -gt 0 ]; do
        case $1 in
            --dry-run) ;;
            --security-only) security_only=1 ;;
            --autoremove) autoremove=1 ;;
            --host) host=1 ;;
            --plan)
                [ $# -ge 2 ] || fail invalid-argument '--plan needs a SHA-256.' 2
                shift
                wanted_plan=$1
                ;;
            --exclude)
                [ $# -ge 2 ] || fail invalid-argument '--exclude needs package names.' 2
                shift
                add_exclusions "$1"
                ;;
            --exclude=*) add_exclusions "${1#--exclude=}" ;;
            *) fail invalid-argument "Unknown argument: $1" 2 ;;
        esac
        shift
    done
    case $wanted_plan in
        '') ;;
        *[!0-9a-f]*) fail invalid-argument "Not a SHA-256: $wanted_plan" 2 ;;
        *)
            [ "${#wanted_plan}" -eq 64 ] || fail invalid-argument "Not a SHA-256: $wanted_plan" 2
            [ "$mode" = apply ] || fail invalid-argument 'A check for updates makes a plan, it cannot follow one.' 2
            ;;
    esac
}

add_exclusions() {
    left=$1,
    while [ -n "$left" ]; do
        pattern=${left%%,*}
        left=${left#*,}
        case $pattern in
            [!A-Za-z0-9*]* | *[!A-Za-z0-9+._@:*${more_name_letters:-}-]* | '')
                fail invalid-argument "Not a package name or glob: $pattern" 2
                ;;
        esac
        [ "${#pattern}" -le 128 ] || fail invalid-argument "Longer than 128 characters: $pattern" 2
        case $pattern in
            only:: | only::[!A-Za-z0-9]* | only::*'*'*) fail invalid-argument "Not a package name: ${pattern#only::}" 2 ;;
            only::*) only=$only${only:+,}${pattern#only::} ;;
            *) exclusions=$exclusions${exclusions:+,}$pattern ;;
        esac
    done
}

# 50 MiB: the package lists alone take that much. A full disk in the middle of dpkg costs more than a refusal. Our own lists take less.
require_space() {
    # Seven words of a header, and then lines of six: file system, blocks, used, free, share, where.
    # shellcheck disable=SC2046 # words
    set -- $(df -Pk / /var "$work")
    has_space / 51200 "${11:-}"
    has_space /var 51200 "${17:-}"
    has_space "${work%/*}" 16384 "${23:-}"
}

has_space() {
    case $3 in '' | *[!0-9]*) fail "$family-failed" "df cannot say how much space is free in $1." ;; esac
    [ "$3" -ge "$2" ] || fail no-space "$1 has $3 KiB free; $2 are needed."
}

# Ends the run on a system that is replaced or changed as a whole: package by package its changes would be refused, or be gone after a
# restart. Such systems are seldom sent here, as their names are known.
refuse_images() {
    updater=
    case $(sed -n 's/^ID=//p' /etc/os-release 2>/dev/null | tr -d "\"'") in
        *-micro | *microos | *aeon | *kalpa) updater=transactional-update ;;
        steamos) updater=steamos-update ;;
    esac
    if is_read_only / && command -v transactional-update >/dev/null; then updater=transactional-update; fi
    if [ -e /run/ostree-booted ] || { is_read_only /usr && command -v bootc >/dev/null; }; then
        updater='rpm-ostree upgrade'
        ! command -v bootc >/dev/null || updater='bootc upgrade'
    fi
    [ -z "$updater" ] || fail image-based "This system is updated as a whole and not by its packages, with \"$updater\" and a restart."
    need_writable
}

# Ends the run where nothing can be installed: lists and downloads may well have a place of their own. Not for apt, which can be set up to
# change this.
need_writable() {
    for place in / /usr /var; do
        is_read_only "$place" || continue
        cause=read-only
        cure
        fail read-only "$place is mounted read-only: nothing can be installed. $cure"
    done
}

# is_read_only DIRECTORY: as the last mount on it has it. A shell's own test lets root write everywhere.
is_read_only() {
    options=
    while read -r _ mounted _ those _; do [ "$mounted" != "$1" ] || options=$those; done </proc/self/mounts
    case ,$options, in *,ro,*) return 0 ;; *) return 1 ;; esac
}

# Has the family's find_cves name a package and one of its CVE numbers on each line. That is extra knowledge: its failure fails nothing.
note_cves() {
    [ "$mode" = dry-run ] || return 0
    awk -F '\t' '$4 == 1' "$work/plan" >"$work/holes"
    [ ! -s "$work/holes" ] || find_cves >"$work/cves" 2>/dev/null || :
}

# NANNY_VERSIONS is NAME=VERSION[,...]: what an earlier ring has tested. Writes wanted, with a name and its version on each line.
read_versions() {
    case $NANNY_VERSIONS in *[!A-Za-z0-9.+:~_@=,-]*) fail "$family-failed" 'NANNY_VERSIONS is not a list of NAME=VERSION.' ;; esac
    printf '%s\n' "$NANNY_VERSIONS" | tr ',=' '\n ' >"$work/wanted" 2>"$errors" || fail_to_write 'the versions'
}

# What was approved is what is done, or nothing is. The text hashed is the one of PlanFingerprint: what goes has the version "-".
hold_to_plan() {
    [ "$mode" != apply ] || [ ! -s "$work/plan" ] || prepare_installation # every family comes here just before it installs
    [ -n "$wanted_plan" ] || return 0
    plan_hash=$(awk -F '\t' -v OFS='\t' 'FILENAME ~ /\/plan$/ { print $1, $3; next } { print $1, "-" }' "$work/plan" "$work/autoremovals" | LC_ALL=C sort -u | sha256sum) \
        || fail "$family-failed" 'There is no sha256sum here to compare plans with.'
    [ "${plan_hash%% *}" = "$wanted_plan" ] || finish 100 plan-changed 'What would be installed or removed has changed since the plan was approved; nothing was done.'
    cp "$work/autoremovals" "$work/approved" 2>"$errors" || fail_to_write 'the plan'
}

# The upgrade may leave more over than anybody could tell before it. What was not approved is for the next plan.
keep_to_approved_removals() {
    [ -n "$wanted_plan" ] || return 0
    awk 'FILENAME ~ /\/approved$/ { approved[$1] = 1; next } !($1 in approved)' "$work/approved" "$work/autoremovals" >"$work/unapproved"
    [ -s "$work/unapproved" ] || return 0
    warn "Nothing was removed: since the upgrade this would go, too, and the approved plan does not have it: $(tr '\n' ' ' <"$work/unapproved" | sed 's/ $//')"
    : >"$work/autoremovals"
}

# spares_held NAMES: true when autoremove would take no held or skipped package, so that NAMES is empty. Otherwise it ends autoremove for
# this run: a package manager cannot tell that somebody wants such a package, and would remove what it needs, too.
spares_held() {
    [ -n "$1" ] || return 0
    held_names=$(printf '%s\n' "$1" | cut -f 1 | head -n 20 | tr '\n' ' ')
    warn "No unused package was removed, since held or skipped ones would go too: ${held_names% }. Mark them as installed by hand."
    # shellcheck disable=SC2034 # for the package manager's part
    autoremove=
    return 1
}

# Sets keep_until: the Unix time until which a download for a window is kept. It is empty in any other run.
read_keep_until() {
    keep_until=
    [ "$mode:${NANNY_FETCH:-}" = dry-run:1 ] || return 0
    keep_until=${NANNY_KEEP_UNTIL:-}
    case $keep_until in *[!0-9]* | ?????????????*) fail invalid-argument 'NANNY_KEEP_UNTIL is not a time in seconds since 1970.' 2 ;; esac
}

# Seconds of a clock that nobody sets; read without a process.
seconds() { read -r now _ </proc/uptime || fail "$family-failed" 'There is no /proc/uptime here to measure time with.'; now=${now%.*}; }

lock_deadline() { seconds; deadline=$((now + lock_timeout)); }

wait_for_lock() {
    seconds
    if [ "$now" -ge "$deadline" ]; then
        explain lock-timeout
        fail lock-timeout "Another package manager held the lock for $lock_timeout seconds: $because"
    fi
    printf 'nanny-patch: waiting for the lock of another package manager\n' >&2
    sleep 1
    go_on
}

# A package manager that asks before it changes anything: it and who wants it to stop both make the same link, and the first one's says
# what it is: there is a file "begun", and none "stopped". may_begin prints the question, a shell command; no character of it is special
# but the quotes' own.
may_begin() { printf "ln -s begun '%s' 2>/dev/null || [ -e '%s' ]" "$work/decision" "$work/decision"; }
has_begun() { [ -e "$work/decision" ]; }
may_end() { ln -s stopped "$work/decision" 2>/dev/null || ! has_begun; }

# logged end|wait|begin|ask COMMAND...: runs it with its output on standard error and in the file log; its exit code is also in rc.
# When we are told to stop, "end" ends the command, "wait" lets it finish: dpkg ended half-way is the worst state to
# leave a system in, and one package manager run is bounded. "begin" ends one that was not told yet that it may begin. "ask" is "end" for
# what takes a moment and changes nothing: it is shown in one piece, which needs no process to copy it.
# The command has a session of its own, since timeout(1) signals the whole process group, and the copier does not hear it. Both lose
# descriptor 3, so that a service started by a package does not keep our standard output open.
logged() {
    go_on
    on_stop=$1
    shift
    output=$work/log
    if [ "$on_stop" != ask ]; then
        runs=$((runs + 1))
        # Another one if a process left behind still holds the last one open.
        if [ ! -e "$copied" ]; then
            pipe=$work/pipe$runs
            mkfifo "$pipe" 2>"$errors" || fail_to_write 'a pipe'
        fi
        output=$pipe copied=$work/copied$runs
        (
            trap '' PIPE TERM INT HUP
            if [ -z "$passwords" ]; then tee "$work/log"; else hide_passwords | tee "$work/log"; fi >&2
            exec </dev/null # nobody reads the pipe any more: the next one to be opened is the next run's
            : >"$copied"
        ) <"$pipe" 3>&- &
    fi
    case $1 in
        planned_*) "$@" >"$output" 2>&1 3>&- & ;;
        *) setsid "$@" >"$output" 2>&1 3>&- & ;;
    esac
    child=$!
    rc=127
    while :; do
        woken=
        wait "$child"
        waited=$?
        [ "$waited" -eq 127 ] || rc=$waited
        if [ -z "$woken" ] || [ "$waited" -eq 127 ]; then break; fi # 127: it had ended when the signal came
        if [ "$on_stop" = end ] || [ "$on_stop" = ask ] || { [ "$on_stop" = begin ] && may_end; }; then
            kill -TERM "$child" 2>/dev/null
        else
            printf 'nanny-patch: told to stop; waiting for the package manager to end what it has begun\n' >&2
        fi
    done
    # A process left behind by a package may hold the pipe open for ever: the copier gets five seconds. It needs one or two hundredths.
    tries=0
    while [ "$on_stop" != ask ] && [ ! -e "$copied" ] && [ "$tries" -lt 58 ]; do
        if [ "$tries" -lt 10 ]; then sleep 0.02; else sleep 0.1; fi
        tries=$((tries + 1))
    done
    note_signal "$rc"
    case $on_stop in
        ask) cat "$work/log" >&2; go_on; need_room ;;
        end) go_on; need_room ;;
        begin) if has_begun; then may_have_changed=1; else go_on; fi ;;
        wait) may_have_changed=1 ;;
    esac
    return "$rc"
}

# note_signal EXIT-CODE: a command that a signal has ended says nothing of it itself, so this adds a line to its log.
note_signal() {
    [ -z "$stopping" ] || return 0
    case $1 in
        137 | 143) echo "The package manager was killed (exit code $1)." >>"$work/log" ;;
        129 | 13[0-9] | 14[0-9] | 15[0-9]) echo "The package manager crashed (exit code $1)." >>"$work/log" ;;
    esac
}

# Stands after a command that is not logged and has failed, and fails as that did.
noting_signal() {
    set -- $?
    note_signal "$1"
    return "$1"
}

# For a command whose failure is borne: ends the run if it had no chance to answer.
fail_if_killed() {
    explain "$family-failed"
    case $cause in killed | no-memory) fail "$cause" "$because" ;; esac
    cause=
}

# logged, again and again for as long as another package manager has the lock, up to a limit.
with_lock() {
    lock_deadline
    while ! logged "$@"; do
        if ! lock_is_taken; then
            complete_log
            return "$rc"
        fi
        wait_for_lock
    done
    return 0
}

go_on() { [ -z "$stopping" ] || fail stopped 'Told to stop before anything was installed.' 143; }

# explain CODE: sets cause to what the log of the last command says was wrong, or else to CODE, and because to the words for it.
explain() {
    because=$(steps=${steps:-} marks=${marks:-} causes="$common_causes$family-failed ^the package manager crashed$line_end${causes:-}" \
        LC_ALL=C awk "$explain_functions" "$work/log")
    cause=${because%% *}
    because=${because#* }
    [ -z "$because" ] || because=$(quote_output "$because").
    [ "$cause" != - ] || cause=$1
    cure
    because=$because${cure:+ $cure}
}

# It sees the exit code of the command before it, which need not have been a logged one.
fail_because() {
    note_signal $?
    explain "$1"
    fail "$cause" "${because:-$silence}"
}

# fail_with_pending CODE: as fail_because. Where only the dependencies do not fit, the document lists what is pending all the same: the
# family's list_pending writes that as the plan. A check has then found out what it was asked.
fail_with_pending() {
    note_signal $?
    explain "$1"
    [ "$cause" = broken-dependencies ] || fail "$cause" "${because:-$silence}"
    set -- "$cause" "$because"
    { list_pending && [ -s "$work/plan" ]; } || fail "$1" "$2"
    [ "$mode" = dry-run ] || finish 100 "$1" "$2"
    warn "These updates cannot be installed as they are. $2"
    finish 0
}

silence='The package manager failed and printed nothing.'

common_causes='no-space no space left on device|disk quota exceeded|not enough free (disk )?space|have enough free space
read-only read-only file system
no-memory cannot allocate memory|out of memory|^memoryerror|std::bad_alloc|memory exhausted
killed ^the package manager was killed|^killed$|: [0-9]+ killed|signal [(]killed[)]|signal 9([^0-9]|$)
killed (status|code|error|with) [(]?137([^0-9]|$)|sub-process .* exited unexpectedly
'

# Sets cure, for a cause whose own words do not say what to do.
cure() {
    case $cause in
        no-space) cure='Free some space: "df -h" and "df -i" show what is full.' ;;
        no-memory) cure='Give this machine more memory.' ;;
        killed) cure='Most often the machine has too little memory: give it more. "dmesg" names what Linux has killed.' ;;
        read-only) cure='Linux makes a damaged file system read-only: "dmesg" says so.' ;;
        clock) cure="This machine's clock says $(date -u '+%Y-%m-%d %H:%M') UTC: if that is wrong, set it; if it is right, the repository is at fault." ;;
        signature) cure='If you trust the repository, give this machine its current key.' ;;
        repository-changed) cure='This must be accepted explicitly, once: apt-get update --allow-releaseinfo-change' ;;
        repository-inconsistent) cure='The mirror may be in the middle of a change: try again later.' ;;
        conflict) cure='Hold one of the two packages, or remove the one that is not needed.' ;;
        hook-failed) cure='Fix the error that the script reports; the next update runs it again.' ;;
        *) cure= ;;
    esac
}

# Prints the cause's code, or "-", and on the same line what says so: the line that fits the cause with its neighbours, then those of every mark,
# each once, as many as a person reads. What a maintainer's script printed last is all that there is from it, so what stands before counts, too,
# and further up what sounds like trouble: a service that does not start has its reason above some lines of systemd's.
# shellcheck disable=SC2016 # awk's own text
explain_functions='
    function take(i) {
        if ((line[i] in said) || taken >= 8 || letters > 600) return
        said[line[i]] = 1; is_taken[i] = 1; taken++; letters += length(line[i])
    }
    function take_around(i,   j) {
        take(i)
        for (j = i + 1; j <= count && j <= i + 3 && !is_step[j]; j++) take(j)
        for (j = i - 1; j > 0 && !is_step[j]; j--) if (j >= i - 3 || low[j] ~ telling) take(j)
    }
    function is_repeated(i,   j) {
        for (j = 1; j <= count; j++) if (j != i && is_taken[j] && index(line[j], line[i])) return 1
        return 0
    }
    BEGIN {
        steps = ENVIRON["steps"]; marks = ENVIRON["marks"]; rules = split(ENVIRON["causes"], rule, "\n"); code = "-"
        telling = "error|emerg|fail|cannot|can.t |could not|unable|denied|refused|in use|no such|not found|invalid|missing"
    }
    {
        sub(/\r+$/, ""); sub(/^.*\r/, "") # of a progress bar what it ends as
        gsub(/\033\[[0-9;]*[A-Za-z]/, ""); gsub(/[\001-\037\177]+/, " "); gsub(/  +/, " "); sub(/ $/, "")
        continues = sub(/^ /, "")
        if ($0 == "") next
        sub(/ (No binding signature|because:) .* because:/, " because:") # of the chain of sqv, the last link is the cause
        if (length($0) > 400) {
            # A cause often stands at the end.
            ending = substr($0, length($0) - 94); sub(/^[\200-\277]+/, "", ending)
            $0 = substr($0, 1, 300); sub(/[\200-\377]+$/, ""); $0 = $0 " ... " ending
        }
        line[++count] = $0; low[count] = tolower($0); is_indented[count] = continues; is_step[count] = steps != "" && low[count] ~ steps
    }
    END {
        for (r = 1; r <= rules && code == "-"; r++) {
            pattern = rule[r]
            if (!sub(/^[^ ]+ /, "", pattern)) continue
            for (i = 1; i <= count && code == "-"; i++) if (low[i] ~ pattern) { code = rule[r]; sub(/ .*/, "", code); take_around(i) }
        }
        for (i = 1; i <= count; i++) if (marks != "" && low[i] ~ marks && !is_step[i]) take_around(i)
        if (!taken) for (i = count; i > 0 && i > count - 3; i--) take(i)
        for (i = 1; i <= count; i++) {
            if (!is_taken[i] || is_repeated(i)) continue
            text = text (text == "" ? "" : is_indented[i] || text ~ /[.:;,!?]$/ ? " " : "; ") line[i]
        }
        print code " " text
    }
'

warn() { printf '%s\n' "$1" >>"$work/warnings"; printf 'nanny-patch: %s\n' "$1" >&2; }

# notice CODE MESSAGE: a warning that the report of a run repeats, because the update has touched something of the owner's.
notice() { printf '%s\t%s\n' "$1" "$2" >>"$work/notices"; warn "$2"; }

# Prints the member "notices", with a comma before it.
# shellcheck disable=SC2016 # awk's fields, not the shell's
print_notices() {
    [ -s "$work/notices" ] || return 0
    LC_ALL=C awk -F '\t' "$json_functions"'
        { all = all (NR > 1 ? "," : "") "{\"code\":" quote($1) ",\"message\":" quote($2) "}" }
        END { printf ",\"notices\":[%s]", all }' "$work/notices"
}

# no_fix_arrives CODE MESSAGE: the run goes on, but its list is not all that the machine lacks. The message has cause and cure.
no_fix_arrives() { printf '%s\t%s\n' "$1" "$2" >>"$work/gaps"; warn "$2"; }

# lacks_own_repository CURE: for a system whose C library no repository has. Names and addresses of repositories would not tell a mirror.
lacks_own_repository() {
    no_fix_arrives no-security-archive "No enabled repository has the distribution's base packages, so its security fixes cannot arrive. $1"
}

# is_installed NAME: as the first look had it, for any architecture.
is_installed() { awk -F '\t' -v name="$1" '$1 == name || $1 == name "." $2 { found = 1; exit } END { exit !found }' "$work/before"; }

# Whether the system itself wants to be restarted: true, false, or null where that cannot be told. A container has no kernel of its own.
# Anything else has one, and a message bus that is not restarted by itself.
restart_wanted() {
    if [ -n "$host" ]; then host_restart_wanted; return; fi
    if [ -n "$asks_for_restart" ] || [ -e /var/run/reboot-required ] || init_needs_restart; then
        echo true
    elif is_container; then
        echo false
    elif grep -qsE '	dbus(-broker|-daemon)?$' "$work/stale"; then
        echo true
    else
        next=$(next_kernel)
        if [ -z "$next" ]; then echo null; elif [ "$(uname -r)" = "$next" ]; then echo false; else echo true; fi
    fi
}

# Only a restart renews what an init runs. But systemd can run itself anew, and so counts as a service.
init_needs_restart() { [ -s "$work/stale" ] && [ ! -d /run/systemd/system ] && grep -q '^1	' "$work/stale"; }

# The release of the kernel that the next start brings, as uname has it; nothing where that cannot be told. For the part that knows a family.
next_kernel() { :; }

# Users are mapped in an unprivileged container. Of a privileged one systemd, podman and docker leave a sign, and LXC tells its init.
is_container() {
    outside=0
    { read -r _ outside _ </proc/self/uid_map; } 2>/dev/null
    [ "$outside" != 0 ] || [ -e /run/systemd/container ] || [ -e /run/.containerenv ] || [ -e /.dockerenv ] \
        || case " $(tr '\000' ' ' </proc/1/environ)" in *' container='*) true ;; *) false ;; esac
}

# Prints ,"NAME" for each source of updates that is there. The server's catalogue adds this function from its list of sources.
find_sources() { :; }

# Prints the sources of updates beside packages that this system has, as members of a JSON list. Files are looked at; none is run.
sources_seen() {
    [ -z "$host" ] && ! has_program pveversion || return 0
    seen=$(find_sources)
    printf '%s' "${seen#,}"
}

# has_program NAME: also in /usr/local, which the PATH of "pct exec" lacks.
has_program() { (PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin && command -v "$1" >/dev/null); }

# matched FILE: prints the lines of FILE whose first field is one of the excluded names.
matched() {
    LC_ALL=C awk -F '\t' '
        function regex(glob) { gsub(/[.]/, "[.]", glob); gsub(/[+]/, "[+]", glob); gsub(/[*]/, ".*", glob); return "^" glob "$" }
        FILENAME == ARGV[1] { patterns[++count] = regex($0); next }
        { for (i = 1; i <= count; i++) if ($1 ~ patterns[i]) { print; next } }' "$work/patterns" "$1"
}

# among NAMES FILE, beyond NAMES FILE: print the lines of FILE whose first field is a line of the file NAMES, or is none.
among() { awk -F '\t' 'FILENAME == ARGV[1] { names[$1] = 1; next } $1 in names' "$1" "$2"; }
beyond() { awk -F '\t' 'FILENAME == ARGV[1] { names[$1] = 1; next } !($1 in names)' "$1" "$2"; }

# excluded_of FILE: as matched, and where packages are named also the lines of all others.
excluded_of() {
    matched "$1"
    [ -z "$only" ] || beyond "$work/named" "$1"
}

# refuse_beyond NAMES WHY: ends the run if the plan updates a package that is not in the file NAMES.
refuse_beyond() {
    beyond "$1" "$work/plan" | awk -F '\t' '$2 != "" { print $1 }' >"$work/unwanted" 2>"$errors" || fail_to_write 'the plan'
    [ -s "$work/unwanted" ] || return 0
    more=$(head -n 20 "$work/unwanted" | tr '\n' ' ')
    fail unsupported-option "$2 Nothing was installed. These have updates too: ${more% }. Install all updates instead." 2
}

warn_of_idle_names() {
    [ -n "$only" ] && [ -z "$(among "$work/named" "$work/plan")" ] || return 0
    warn 'None of the named packages has an update that can be installed now. A new package only comes with an update that needs it.'
}

# Says which exclusions were of no use: a mistyped one holds nothing.
warn_of_idle_exclusions() {
    LC_ALL=C awk -F '\t' '
        function regex(glob) { gsub(/[.]/, "[.]", glob); gsub(/[+]/, "[+]", glob); gsub(/[*]/, ".*", glob); return "^" glob "$" }
        FILENAME == ARGV[1] { text[++count] = $0; next }
        { for (i = 1; i <= count; i++) if ($1 ~ regex(text[i] "")) used[i] = 1 }
        END { for (i = 1; i <= count; i++) if (!used[i]) print text[i] " is held or skipped, but matches no installed package." }' "$work/patterns" "$work/before" >>"$work/warnings"
}

# The lists that a package manager's part writes for the document. Tabs part their fields.
#   plan         name, from, to, security (1, 0, or ? where its repository marks nothing), origin
#   held         name, reason; where they are known also security, from, to
#   open         security updates that cannot be installed, in a run for all updates
#   left-open    security updates that --security-only could not install, and that no person holds
#   new-configs  changed configuration files that have a new version beside them: the path of that version
#
# finish STATUS [CODE MESSAGE]: writes the document of a run that came to its end, from what the database says now, and
# exits. With a code nothing was installed, and the document lists what would have been. Any STATUS but 0 is a failure, which explain has seen.
finish() {
    if ! installed >"$work/after" || [ ! -s "$work/after" ]; then fail_of_database 'cannot be read after the update'; fi
    [ -z "${has_kept:-}" ] || [ "$mode" != apply ] || drop_what_is_installed "$1"
    report_started_services
    report_overwritten_units
    settle_services "$@"
    find_new_configs >"$work/new-configs" 2>/dev/null
    listing=$mode
    [ -z "${2:-}" ] || listing=dry-run
    os_release=/etc/os-release
    { [ -f "$os_release" ] && [ -r "$os_release" ]; } || os_release=/dev/null
    # shellcheck disable=SC2016 # awk's fields, not the shell's
    LC_ALL=C awk -F '\t' -v mode="$mode" -v listing="$listing" -v family="$family" -v status="$1" -v result="$work/result" \
        -v reboot="$(restart_wanted)" -v services="$services" "$json_functions"'
        function present(state) { return state != "" && state != "not-installed" && state != "config-files" }
        function marked(security) { return (security == 1 ? "true" : "false") (security == "?" ? ",\"security_unknown\":true" : "") }
        function package(name, from, to, security, origin) {
            packages = packages (packages == "" ? "" : ",") "{\"name\":" quote(name) ",\"from\":" (from == "" ? "null" : quote(from)) \
                ",\"to\":" quote(to) ",\"security\":" marked(security) ",\"origin\":" quote(origin) \
                (name in cves ? ",\"cves\":[" cves[name] "]" : "") "}"
        }
        function add(list, name) { return list (list == "" ? "" : ",") quote(name) }
        FILENAME ~ /\/cves$/ { if (!named[$0]++ && ++holes[$1] <= 50 && ++all <= 5000) cves[$1] = add(cves[$1] "", $2); next }
        FILENAME ~ /\/plan$/ {
            planned[++plans] = $1; from[$1] = $2; to[$1] = $3; security[$1] = $4; origin[$1] = $5
            if (listing == "dry-run") package($1, $2, $3, $4, $5)
            next
        }
        FILENAME ~ /\/held$/ {
            held = held (held == "" ? "" : ",") "{\"name\":" quote($1) ",\"reason\":" quote($2) \
                ($5 == "" ? "" : ",\"security\":" marked($3) ",\"from\":" quote($4) ",\"to\":" quote($5)) "}"
            stays[$1] = 1
            next
        }
        FILENAME ~ /\/kept$/ { if (!($1 in stays)) kept = add(kept, $1); next }
        FILENAME ~ /\/autoremovals$/ { leaves[$0] = 1; if (listing == "dry-run") removed = add(removed, $0); next }
        FILENAME ~ /\/warnings$/ { warnings = add(warnings, $0); next }
        FILENAME ~ /\/gaps$/ { gaps = gaps (gaps == "" ? "" : ",") "{\"code\":" quote($1) ",\"message\":" quote($2) "}"; next }
        FILENAME ~ /\/open$/ { kept_fixes = add(kept_fixes, $1); next }
        FILENAME ~ /os-release$/ {
            key = value = $0; sub(/=.*/, "", key); sub(/^[^=]*=["\047]?/, "", value); sub(/["\047]?[ \r]*$/, "", value)
            if (key ~ /^(ID|VERSION_ID|PRETTY_NAME|SUPPORT_END)$/) said[tolower(key)] = substr(value, 1, 200)
            next
        }
        FILENAME ~ /\/after$/ && $1 == "proxmox-backup-server" && present($4) { said["backup_server"] = $3 }
        FILENAME ~ /\/left-open$/ { left_open = add(left_open, $1); next }
        FILENAME ~ /\/new-configs$/ { if (++configs <= 200) new_configs = add(new_configs, $0); next }
        listing == "dry-run" { next }
        FILENAME ~ /\/before$/ { before[$1] = present($4) ? $3 : ""; if (present($4)) had[$1, $3] = 1; next }
        {
            state[$1] = $4; now[$1] = $3
            if ($4 == "installed" && !(($1, $3) in had)) package($1, before[$1] "", $3, security[$1] "", origin[$1] "")
            if ($4 != "installed" && present($4) && !($1 in to)) { failed = add(failed, $1); failures++ }
        }
        END {
            for (i = 1; i <= plans && listing == "apply"; i++) {
                name = planned[i]
                if (name in leaves && !present(state[name] "")) continue # upgraded, and then of no use to anybody
                if (state[name] != "installed" || now[name] == from[name]) { failed = add(failed, name); failures++ }
            }
            for (name in before) if (before[name] != "" && !present(state[name] "")) removed = add(removed, name)
            printf "{\"family\":%s,\"mode\":%s,\"packages\":[%s],\"kept_back\":[%s],\"held\":[%s],\"removed\":[%s],\"failed\":[%s]", \
                quote(family), quote(mode), packages, kept, held, removed, failed
            printf ",\"reboot_required\":%s,\"services_to_restart\":%s,\"warnings\":[%s]", reboot, services, warnings
            if (gaps != "") printf ",\"gaps\":[%s]", gaps
            for (key in said) facts = facts (facts == "" ? "" : ",") quote(key) ":" quote(said[key] "")
            if (facts != "") printf ",\"system\":{%s}", facts
            if (kept_fixes != "") printf ",\"kept_back_security\":[%s]", kept_fixes
            if (left_open != "") printf ",\"security_left_open\":[%s]", left_open
            if (new_configs != "") printf ",\"new_config_files\":[%s]", new_configs
            if (status == 0 && failures) status = 100
            print status > result
        }' "$work/cves" "$work/plan" "$work/held" "$work/kept" "$work/warnings" "$work/autoremovals" "$work/gaps" "$work/left-open" \
        "$work/open" "$work/new-configs" "$os_release" "$work/before" "$work/after" >"$work/document" \
        2>"$errors" || fail_to_write 'the result'
    {
        printf '%s,"sources_seen":[%s]%s' "$services_members" "$(sources_seen)" "${saved_member:-}"
        print_notices
        printf ',"marks_no_fixes":%s' "${marks_no_fixes:-false}"
        [ -z "${has_blacklist:-}" ] || printf ',"has_package_blacklist":true'
    } >>"$work/document"
    [ "$family:$listing" != apt:apply ] || [ "$1" -eq 0 ] || print_planned_versions >>"$work/document"
    [ -z "${is_fetched:-}" ] || printf ',"fetched":true' >>"$work/document"
    [ -z "${kept_bytes:-}" ] || printf ',"download_bytes":%s' "$kept_bytes" >>"$work/document"
    read -r status <"$work/result" 2>"$errors" || fail_to_write 'the result'
    [ "$status" -eq 0 ] || status=100 # a package manager's own codes are its own
    [ -z "$service_failure" ] || status=100 cause=service-failed because=$service_failure
    # An installation would repair or refuse something, whatever its plan is. The agent then does not take an empty plan for its result.
    if [ -n "${is_fetching:-}" ] && [ -n "${needs_installation:-}${refused_removals:-}" ]; then
        printf ',"needs_installation":true' >>"$work/document"
    fi
    if [ -n "$stopping" ]; then
        status=143
        printf ',"error":{"code":"stopped","message":"Told to stop; what had begun was ended first."}' >>"$work/document"
    elif [ -n "${2:-}" ]; then
        printf ',"error":{"code":"%s","message":%s}' "$2" "$(quoted "$3")" >>"$work/document"
    elif [ "$status" -ne 0 ]; then
        if [ -z "$cause" ] && command -v error_text >/dev/null; then cause=$(error_code "$family-failed") because=$(error_text); fi
        [ -n "$cause" ] || cause=$family-failed because='Not all that was planned is installed, although no command said that it failed.'
        printf ',"error":{"code":"%s","message":%s}' "$cause" "$(quoted "${because:-$silence}")" >>"$work/document"
    fi
    if find_list; then
        cat "$work/document" "$work/document-end" >&3
    else
        cat "$work/document" >&3 && printf '}\n' >&3
    fi
    exit "$status"
}

# fail CODE MESSAGE [EXIT-CODE]: the document of a run that could not find out or do what was asked.
fail() {
    # Unless it reads this, the agent takes a stopped run for one that has changed the guest, and keeps its snapshot.
    effect_member=
    if [ "$1" = stopped ] && [ -z "$may_have_changed" ] && [ "${effect:-nothing}" = nothing ]; then effect_member='"effect":"nothing",'; fi
    [ -z "${is_half_done:-}" ] || effect_member='"effect":"broken",'
    # What broke because we were told to stop is not what went wrong.
    if [ -n "$stopping" ] && [ -n "$may_have_changed" ]; then
        set -- stopped 'Told to stop. Something may have been installed before that. Check for updates to see what is left.' 143
    elif [ -n "$stopping" ]; then
        set -- stopped 'Told to stop before anything was installed.' 143
    fi
    [ -z "${is_downloading:-}" ] || undo_download
    [ "$1" != no-space ] || set -- "$1" "$2$(what_takes_room)"
    printf 'nanny-patch: %s: %s\n' "$1" "$2" >&2
    printf '{"family":"%s","mode":"%s",%s"error":{"code":"%s","message":%s}}\n' "$family" "$mode" "$effect_member" "$1" "$(quoted "$2")" >&3
    exit "${3:-100}"
}

quoted() { printf '%s\n' "$1" | LC_ALL=C awk "$json_functions"'{ text = text (NR > 1 ? "\n" : "") $0 } END { printf "%s", quote(text) }'; }

# quote(text) for awk: a JSON string in ASCII. Names and labels come from whoever runs the repository, so every byte
# counts: control characters and what is not ASCII are escaped, what is not UTF-8 becomes U+FFFD. Needs LC_ALL=C.
# shellcheck disable=SC2016 # awk's own text
json_functions='
    function quote(text,   i, n, c, b, need, low, code, out) {
        if (!ready) { for (i = 1; i < 256; i++) byte[sprintf("%c", i)] = i; ready = 1 }
        out = "\""; need = 0; n = length(text)
        for (i = 1; i <= n; i++) {
            c = substr(text, i, 1); b = byte[c]
            if (need > 0 && b >= 128 && b < 192) {
                code = code * 64 + b - 128
                if (--need == 0) out = out unicode(code, low)
                continue
            }
            if (need > 0) { out = out "\\ufffd"; need = 0 }
            if (c == "\"" || c == "\\") out = out "\\" c
            else if (b < 32 || b == 127) out = out sprintf("\\u%04x", b)
            else if (b < 128) out = out c
            else if (b >= 194 && b < 224) { need = 1; code = b - 192; low = 128 }
            else if (b >= 224 && b < 240) { need = 2; code = b - 224; low = 2048 }
            else if (b >= 240 && b < 245) { need = 3; code = b - 240; low = 65536 }
            else out = out "\\ufffd"
        }
        return out (need > 0 ? "\\ufffd" : "") "\""
    }
    function unicode(code, low) {
        if (code < low || code > 1114111 || (code >= 55296 && code < 57344)) return "\\ufffd"
        if (code < 65536) return sprintf("\\u%04x", code)
        code -= 65536
        return sprintf("\\u%04x\\u%04x", 55296 + int(code / 1024), 56320 + code % 1024)
    }
'

