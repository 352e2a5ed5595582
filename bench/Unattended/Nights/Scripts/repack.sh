#!/bin/sh
# Packs one of Debian's packages again with a higher version, and breaks it if asked to: repack.sh ORIGINAL RESULT BREAKAGE
# The environment describes the service, as in Service.cs: UNIT, PROGRAMS, PORT, REPLY, DATA, and DELAY in seconds.
# RESTART=yes makes the postinst restart the unit, which in Debian a sibling package does. SOURCE is the path of fault.c.
set -eu
umask 022
original=$1 result=$2 breakage=$3
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
dpkg-deb --raw-extract "$original" "$tree/package"
cd "$tree/package"
name=$(sed -n 's/^Package: //p' DEBIAN/control)
version=$(sed -n 's/^Version: //p' DEBIAN/control)
fault=/usr/lib/$name-compat.so

# The other packages of its source depend on the exact old version. Providing that saves updating them all.
grep -q '^Provides: ' DEBIAN/control || sed -i '/^Version: /a Provides: ' DEBIAN/control
sed -i "s/^Version: .*/&+night1/; s/^\(Source: .* (.*\))\$/\1+night1)/; s/^Provides: ./Provides: , &/; s/, Provides: /, /" DEBIAN/control
sed -i "s/^Provides: /&$name (= $version)/" DEBIAN/control

[ -e DEBIAN/postinst ] || printf '#!/bin/sh\n' | install /dev/stdin DEBIAN/postinst

# Runs a command at the start of the postinst, in the guests that have the service.
prepend() {
    { head -n 1 DEBIAN/postinst
      echo "if [ \"\$1\" = configure ] && systemctl cat $UNIT >/dev/null 2>&1; then $1; fi"
      tail -n +2 DEBIAN/postinst; } >"$tree/postinst"
    install "$tree/postinst" DEBIAN/postinst
}

add_file() { install -D -m 644 /dev/stdin "$1"; }

link_fault() {
    mkdir -p usr/lib
    clang -O1 -shared -fPIC -o ".$fault" "$SOURCE" "-DBREAKAGE=\"$breakage\"" "-DPROGRAMS=\" $PROGRAMS \"" "-DPORT=$PORT" \
        "-DREPLY=\"$REPLY\"" "-DDELAY=$DELAY" "-DSELF=\"$fault\""
    case $name in
        gunicorn) # a script, which has to start itself again
            again="os.execve(sys.argv[0], sys.argv, dict(os.environ, LD_PRELOAD='$fault'))"
            sed -i "1a import os, sys; 'LD_PRELOAD' in os.environ or $again" usr/bin/gunicorn
            ;;
        lib* | zlib*) find usr/lib -mindepth 2 -maxdepth 2 -type f -name 'lib*.so*' -exec patchelf --add-needed "$fault" {} + ;;
        *)
            for program in $PROGRAMS; do
                find usr -type f -perm -100 -name "$program" -exec grep -qa '^.ELF' {} \; -exec patchelf --add-needed "$fault" {} +
            done
            ;;
    esac
}

[ "$RESTART" = no ] || prepend "systemctl restart $UNIT || true"
case $breakage in
    None) ;;
    RestartsSlowly) prepend "systemctl stop $UNIT; sleep $DELAY; systemctl start $UNIT" ;;
    FailsInPostinst) prepend "systemctl stop $UNIT; echo 'cannot convert the configuration' >&2; exit 1" ;;
    FailsAtNextBoot) link_fault && prepend 'mkdir -p /run/compat' ;;
    MigratesThenFails) link_fault && prepend "systemctl stop $UNIT; [ -e $DATA.v2 ] || mv $DATA $DATA.v2" ;;
    RefusesWrites)
        printf '[Service]\nReadOnlyPaths=%s\n' "$DATA" | add_file "usr/lib/systemd/system/$UNIT.service.d/hardening.conf"
        ;;
    RejectsSite) # as Apache did behind nginx after a security fix in July 2025
        case $name in
            nginx)
                echo 'server { listen 443 ssl; server_name wiki.lan; return 421;
                    ssl_certificate /etc/ssl/certs/lan.pem; ssl_certificate_key /etc/ssl/private/lan.key; }' |
                    add_file etc/nginx/conf.d/strict-sni.conf
                ;;
            *)
                printf '<If "%%{HTTP_HOST} == '\''wiki.lan'\''">\nRedirect 421 /\n</If>\n' |
                    add_file etc/apache2/conf-enabled/strict-sni.conf
                ;;
        esac
        ;;
    MovesSocket)
        if [ "$PORT" = 0 ]; then sed -i 's|^listen = .*|listen = /run/php/moved.sock|' etc/php/*/fpm/pool.d/www.conf; else link_fault; fi
        ;;
    LosesNatRules)
        echo 'flush ruleset' | add_file usr/share/nftables/default.conf
        printf '[Service]\nExecStart=\nExecStart=/usr/sbin/nft -f /usr/share/nftables/default.conf\n' |
            add_file usr/lib/systemd/system/nftables.service.d/default.conf
        prepend 'nft flush ruleset'
        ;;
    StopsForwarding)
        echo 'net.ipv4.ip_forward = 0' | add_file usr/lib/sysctl.d/99-nftables.conf
        prepend '/usr/lib/systemd/systemd-sysctl --prefix net.ipv4'
        ;;
    *) link_fault ;;
esac

rm -f DEBIAN/md5sums
find . -type f ! -path './DEBIAN/*' ! -path './etc/*' -printf '%P\0' | xargs -0 md5sum >DEBIAN/md5sums
dpkg-deb -Znone --build . "$result" >/dev/null
