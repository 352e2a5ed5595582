# shellcheck shell=sh
# Asks a registry whether the tag of an image has a newer build, without pulling it.
