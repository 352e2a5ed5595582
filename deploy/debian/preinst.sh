#!/bin/sh
set -e
# .NET doesn't start on a CPU without x86-64-v2. Refusing here leaves the installed version running.
[ "$1" = install ] || [ "$1" = upgrade ] || exit 0

# The loader lists each level, followed by "(supported" if this CPU has it. Other architectures have no such loader.
if /lib64/ld-linux-x86-64.so.2 --help 2>/dev/null | grep -qx ' *x86-64-v2'; then
    echo "NannyOrleans needs a CPU with x86-64-v2. In a VM, set the CPU type to x86-64-v2-AES or host, then shut the VM down and start it." >&2
    exit 1
fi
