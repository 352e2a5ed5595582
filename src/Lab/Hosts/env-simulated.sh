#!/bin/sh
# env of this host where guests are simulated: with -i first it runs the command in the host's simulated system, as a host's jobs are
# started; else it is this machine's.
case ${1-} in
    -i | --ignore-environment) ;;
    *) exec /usr/bin/env "$@" ;;
esac
lab=LAB host=HOST
read -r power 2>/dev/null <"$lab/state/$host" || power=
if [ "$power" != "power on" ]; then
    echo "nanny-lab: host $host is switched off, nothing runs on it" >&2
    exit 255
fi
if [ ! -e "$lab/guests/isolated" ]; then
    echo "nanny-lab: a host's jobs cannot be simulated: this machine gives users no name spaces" >&2
    exit 125
fi
"$lab/simulated/attach" "$lab/guests/host-$host" "$host" clear /usr/bin/env "$@"
code=$?
START || exit 125
exit "$code"
