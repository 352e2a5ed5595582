#!/bin/sh
# Precedes a host's lxc-attach, and converts each argument that is a time of the jumping clock to the containers' real one. Otherwise no
# file would ever be newer than a snapshot, and a search for written data would always allow the rollback.
# Each line of the file of jumps has the time after a jump, how far the clock is ahead from then on, and the real time of that jump.
jumps=JUMPS
for word; do
    shift
    case $word in
        [1-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9])
            word=$(awk -v time="$word" '
                $1 <= time { real = time - $2; next }
                real > $3 { real = $3 } # a jump has skipped this time
                END { printf "%.0f", real ? real : time }' "$jumps") || exit 1
            ;;
    esac
    set -- "$@" "$word"
done
exec "${0%/sbin/*}/bin/lxc-attach" "$@"
