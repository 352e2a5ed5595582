#!/bin/sh
# Puts the PostgreSQL client of Debian 14 into /own, for the backup tests: postgres-client.sh MIRROR CHECK-VALID-UNTIL
# The programs have their own libraries and loader, so they also run on older systems.
set -eu
umask 022
echo "deb [trusted=yes lang=none check-valid-until=$2] $1 forky main" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install postgresql-client
mkdir -p /own/lib
for name in pg_dump pg_restore psql; do
    cp /usr/lib/postgresql/*/bin/"$name" /own/lib/
    ldd "/own/lib/$name" | grep -o '/[^ ]*' | xargs cp -t /own/lib
    mv /own/lib/ld-linux* /own/lib/loader
    cat >"/own/$name" <<'END'
#!/bin/sh
exec "${0%/*}/lib/loader" --library-path "${0%/*}/lib" "${0%/*}/lib/${0##*/}" "$@"
END
    chmod 755 "/own/$name"
    "/own/$name" --version
done
rm -rf /var/lib/apt/lists/* /var/cache/apt/*
