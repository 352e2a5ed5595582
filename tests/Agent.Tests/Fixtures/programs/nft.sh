#!/bin/sh
# Fake containers share the network of the machine that runs the tests, so they must never reach the real nft.
echo "stub of nft in $(readlink /proc/self/ns/net)" >&2
exit 1
