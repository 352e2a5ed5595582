#!/bin/sh
# df of a lab host. Its files count as being on this machine's root disk, which pvesh reports too. They may really be in a small tmpfs
# that other labs fill. A disk that a test has mounted on the host keeps its own figures.
PATH=/usr/bin:/bin
root=ROOT
for word; do
    shift
    case $word in "$root"/*) [ "$(stat -L -c %d "$word" 2>/dev/null)" != "$(stat -c %d "$root")" ] || word=/ ;; esac
    set -- "$@" "$word"
done
exec df "$@"
