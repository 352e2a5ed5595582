#!/bin/sh
# Hands the command to the test's pct, so that no test reaches a real container of this machine. Discovery finds no files.
[ "$4" != cat ] || exit 1
shift
exec pct exec "$@"
