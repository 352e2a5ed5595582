#!/usr/bin/env bash
# guard.sh [--keep] DIRECTORY COMMAND...: runs a command that has its files below a directory of its own. Once it has ended or
# is interrupted (Ctrl-C, TERM, a closed terminal), all that it started is ended, and the directory removed with the labs,
# containers and mounts in it. --keep: both stay if the command succeeded.
set -uo pipefail

# What the command leaves behind becomes a child of this process, whatever session and environment it has. That is how it is found.
if [[ ${GUARD:-} != "$$" ]]; then
    # shellcheck disable=SC2016 # Perl's variables
    GUARD=$$ exec perl -MPOSIX=uname -e '
        my $prctl = { x86_64 => 157, aarch64 => 167 }->{(uname())[4]} or die "guard.sh: unknown kind of machine\n";
        syscall($prctl, 36, 1, 0, 0, 0) == 0 or die "guard.sh: $!\n"; # PR_SET_CHILD_SUBREAPER
        $SIG{INT} = "DEFAULT"; # a shell that starts it in the background has it ignore Ctrl-C, and no trap changes that
        exec { $ARGV[0] } @ARGV' "${BASH_SOURCE[0]}" "$@"
fi
unset GUARD

keep=''
if [[ $1 == --keep ]]; then
    keep=yes
    shift
fi
directory=$1
shift

# All processes below this one, but for those that look.
started() {
    local looking=$BASHPID # each part of the pipeline has one of its own
    cat /proc/[0-9]*/stat 2>/dev/null | sed -n 's/^\([0-9]*\) (.*) [^ZX] \([0-9]*\) .*/\1 \2/p' | awk -v top=$$ -v looking="$looking" '
        { parent[$1] = $2 }
        END {
            for (one in parent) {
                for (up = one; up in parent && up != top && up != looking; up = parent[up]);
                if (up == top && one != top) print one
            }
        }'
}

remove() {
    local processes lab=artifacts/lab/nanny-lab path name
    [[ -x $lab ]] || lab=src/Lab/bin/Release/net11.0/nanny-lab
    # First what could start something else, then containers, whose control groups LXC removes.
    kill -KILL -- "-$command" 2>/dev/null
    sed -n "s|^.* @\($directory/.*\)/\([^/]*\)/command\$|\1 \2|p" /proc/net/unix | sort -u | while read -r path name; do
        timeout 20 lxc-stop -P "$path" -n "$name" --kill
    done
    for _ in {1..100}; do
        processes=$(started)
        [[ -n $processes ]] || break
        # shellcheck disable=SC2086 # a list
        kill -KILL $processes 2>/dev/null
        sleep 0.1
    done
    [[ -d $directory ]] || return 0
    find "$directory" -maxdepth 5 -name lab.conf -print0 | while IFS= read -r -d '' name; do "$lab" down --dir "${name%/*}"; done
    awk -v below="$directory/" 'index($5, below) == 1 { print $5 }' /proc/self/mountinfo | sort -r |
        while read -r path; do umount -l "$path"; done
    rm -rf --one-file-system "$directory"
} >/dev/null 2>&1

# shellcheck disable=SC2317 # the traps call it
interrupted() {
    trap '' INT TERM HUP
    echo "Interrupted: removing what was started" >&2
    remove
    exit $((128 + $1))
}

# A session of its own: Ctrl-C reaches this process alone, which then sees to the rest.
env --default-signal=INT,QUIT setsid "$@" </dev/null &
command=$!
trap 'interrupted 2' INT
trap 'interrupted 15' TERM
trap 'interrupted 1' HUP
code=0
wait "$command" || code=$?
trap '' INT TERM HUP
[[ -n $keep && $code -eq 0 ]] || remove
exit "$code"
