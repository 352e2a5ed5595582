#!/bin/sh
# The owner's long job: job.sh begin|end. Its end prints what is wrong with its rows, or nothing.
set -eu
if [ "$1" = begin ]; then
    rm -f /run/import-ends /var/lib/imported
    exec systemctl start import
fi

touch /run/import-ends
while systemctl --quiet is-active import; do sleep 0.2; done
awk '$0 == "complete" { complete = 1; next } $0 != NR { twice = 1 }
    END { if (twice) print "it has begun again"; else if (!complete) print "it was stopped" }' /var/lib/imported
