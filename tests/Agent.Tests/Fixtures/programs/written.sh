#!/bin/sh
# Runs the script that a test has written beside the link to this file.
# shellcheck source=/dev/null
. "$0.script"
