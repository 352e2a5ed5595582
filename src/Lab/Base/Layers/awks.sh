#!/bin/sh
# Puts gawk, mawk and BusyBox awk of Debian 14 into /own/NAME, for the script tests: awks.sh MIRROR CHECK-VALID-UNTIL
# Each directory has a command "awk" with its own libraries and loader, so it also runs on older systems.
set -eu
umask 022
echo "deb [trusted=yes lang=none check-valid-until=$2] $1 forky main" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install gawk mawk busybox
for name in gawk mawk busybox; do
    mkdir -p "/own/$name/lib"
    cp "/usr/bin/$name" "/own/$name/lib/awk"
    ldd "/usr/bin/$name" | grep -o '/[^ ]*' | xargs cp -t "/own/$name/lib"
    mv "/own/$name"/lib/ld-linux* "/own/$name/lib/loader"
    cat >"/own/$name/awk" <<'END'
#!/bin/sh
exec "${0%/*}/lib/loader" --library-path "${0%/*}/lib" "${0%/*}/lib/awk" "$@"
END
    chmod 755 "/own/$name/awk"
    [ "$("/own/$name/awk" 'BEGIN { print 1 + 1 }')" = 2 ]
done
rm -rf /var/lib/apt/lists/* /var/cache/apt/*
