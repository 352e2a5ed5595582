# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and release-update.sh set and ask for variables
# What is known to break in a release upgrade although apt succeeds. Most of it is in chapter 5 of Debian's release notes. Files are read,
# and nothing is run. Part of release-update.sh.

# The helper scripts of community-scripts that asked for Debian 12 in January 2027. The others for Debian asked for 13. A guest does not
# have that number: only the script has it, which is downloaded for each update.
helpers_for_12='babybuddy bitfocus-companion casaos dolibarr freepbx frigate jellyseerr mysql omv yunohost'

find_traps() {
    judge_helper_script
    trap_of_postgresql
    trap_of_mariadb
    trap_of_php
    trap_of_php_in_web_server
    trap_of_python
    [ "$to" = 13 ] || return 0
    traps_of_servers_in_13
    traps_of_system_in_13
}

# installed_like PATTERN: prints the packages of the old release whose whole name fits.
installed_like() { first_look | awk -F '\t' -v pattern="^($1)\$" '$4 == "installed" && $1 ~ pattern { print $1 }'; }

has_package() { [ -n "$(installed_like "$1")" ]; }

# is_upgraded PATTERN: whether the plan changes an installed package whose whole name fits.
is_upgraded() { awk -F '\t' -v pattern="^($1)\$" '$2 != "" && $1 ~ pattern { found = 1 } END { exit !found }' "$work/packages"; }

# A helper script refuses to update its application on another release than its own.
judge_helper_script() {
    find_helper
    case $helper_name in '' | debian) return 0 ;; esac
    wants_12=
    case $helper_address in
        */community-scripts/*/ct/*) for name in $helpers_for_12; do [ "$name" != "$helper_name" ] || wants_12=1; done ;;
    esac
    if [ -z "$wants_12" ]; then
        warns helper-script-unknown "The helper script \"$helper_name\" only updates its application on the release that it asks for.\
 That release cannot be read in the container. Most helper scripts ask for Debian 13." "Look at var_version in $helper_address."
    elif [ "$to" != 12 ] && [ -z "$is_resumed" ]; then
        blocks helper-script-release "The helper script \"$helper_name\" asks for Debian 12. On Debian $to its application may not run,\
 and gets no updates." "Stay on Debian 12. If var_version in $helper_address is $to now, rename $helper_file until the upgrade is done."
    fi
}

trap_of_postgresql() {
    installed_like 'postgresql-[0-9]+' >"$work/found"
    [ -s "$work/found" ] || return 0
    warns postgresql "The data of PostgreSQL stay with the old server, which is kept: $(some_of "$work/found"). A new server may be\
 installed beside it. Debian $to has no security fixes for the old one. The new C library may also sort text in another order (collation),\
 so indexes on text can give wrong results." \
        'Right after the upgrade, run "REINDEX DATABASE name" in each database. From PostgreSQL 15 on, then run'\
' "ALTER DATABASE name REFRESH COLLATION VERSION". Move the data with "pg_upgradecluster". Do not remove the old server before that.'
}

trap_of_mariadb() {
    has_package "$mariadb_packages" || return 0
    warns mariadb 'A new version of MariaDB cannot recover the data of an old one that has crashed. The upgrade stops MariaDB cleanly.' \
        'If MariaDB does not run now, start it once before the upgrade. Keep a dump of its databases.'
}

trap_of_php() {
    installed_like 'php[0-9.]+-common' | sed 's/^php//; s/-common$//' >"$work/found"
    new_php=$(awk -F '\t' '$2 == "" && $1 ~ /^php[0-9.]+-common$/ { gsub(/^php|-common$/, "", $1); print $1; exit }' "$work/packages")
    [ -s "$work/found" ] || return 0
    [ -n "$new_php" ] || ! is_upgraded 'php[0-9.]+-common' || return 0 # a vendor has the same version for the new release
    warns php "PHP $(some_of "$work/found") is not part of Debian $to${new_php:+, which has $new_php}. The version is in the names of\
 sockets, services and modules, and in the path of the settings." \
        'After the upgrade, correct the socket or module in the web server. Copy your settings to the new directory in /etc/php.'
}

# web_lines PATTERN: prints FILE:LINE for each line of a web server's configuration that fits and is no comment.
web_lines() {
    timeout 20 grep -RIsnE --exclude-dir='*-available' --exclude='*~' --exclude='*.bak' --exclude='*.dpkg-*' "^[^#]*($1)" \
        /etc/nginx /etc/apache2 /etc/caddy /etc/lighttpd | cut -d : -f 1,2 | LC_ALL=C sort
}

trap_of_php_in_web_server() {
    all_removals >"$work/gone"
    sed -n 's/^php\([0-9.]*[0-9]\)-fpm$/\1/p' "$work/gone" >"$work/versions"
    while read -r version; do
        web_lines "php${version}[^ /]*[.]sock" >"$work/found"
        block_usual_socket "/run/php/php$version-fpm.sock"
        [ ! -s "$work/found" ] || warns php-in-web-server "The upgrade removes PHP $version. Its sockets are named in\
 $(some_of "$work/found"). Those sites will not work." \
            'After the upgrade, copy your pools to the new directory in /etc/php. Write the new sockets there, and reload the web server.'
    done <"$work/versions"

    sed -n 's/^libapache2-mod-php\([0-9.]*[0-9]\)$/\1/p' "$work/gone" >"$work/versions"
    while read -r version; do
        web_lines "libphp${version}[.]so" >"$work/found"
        [ ! -s "$work/found" ] || warns php-in-web-server "The upgrade removes the module of PHP $version. It is loaded in\
 $(some_of "$work/found"). Apache does not start with such a line, and runs no PHP without a new one." \
            "After the upgrade, run \"a2dismod php$version\", and \"a2enmod\" for the new version. Then restart Apache."
    done <"$work/versions"
}

# block_usual_socket SOCKET: takes the lines out of found that are surely in use, and can be corrected now. Debian's link without a version
# exists while PHP runs, and leads to the newest one.
block_usual_socket() {
    [ -z "$is_resumed" ] && [ "$(readlink -f /run/php/php-fpm.sock)" = "$1" ] && has_package 'nginx.*|apache2|caddy' || return 0
    in_use='nginx/(nginx[.]conf|conf[.]d/[^/]*[.]conf|sites-enabled/.*)|apache2/sites-enabled/.*[.]conf|caddy/Caddyfile'
    if ! web_lines "$1" | grep -E "^/etc/($in_use):" >"$work/sure"; then
        ! has_fpm_afterwards && web_lines '/run/php/php-fpm[.]sock' | grep -E "^/etc/($in_use):" >"$work/sure" || return 0
        blocks php-socket "The upgrade removes PHP-FPM, and installs no new one. Its socket /run/php/php-fpm.sock is named in\
 $(some_of "$work/sure"). Those sites would answer 502." 'Install php-fpm. That package brings the new version with the upgrade.'
        return 0
    fi
    blocks php-socket "The upgrade removes the socket $1. It is named in $(some_of "$work/sure"). Those sites would answer 502." \
        'Write /run/php/php-fpm.sock there, and reload the web server. That link follows the version. Install php-fpm if it is missing.'
    beyond "$work/sure" "$work/found" >"$work/unsure"
    mv "$work/unsure" "$work/found"
}

has_fpm_afterwards() {
    { installed_like 'php[0-9.]+-fpm' && cut -f 1 "$work/packages"; } | beyond "$work/gone" - | grep -Eqx 'php[0-9.]+-fpm'
}

# An environment with a Python of its own, as uv installs one, goes on working.
trap_of_python() {
    is_upgraded python3 || return 0
    {
        timeout 20 find /opt /srv /root /home /var/www /var/lib /usr/local -xdev -maxdepth 6 \
            \( -name node_modules -o -name docker -o -name containers \) -prune -o -name pyvenv.cfg -type f \
            -exec grep -lE '^home *= */(usr/)?bin/?$' {} + | sed 's|/pyvenv.cfg$||'
        find /usr/local/lib -maxdepth 2 -path '*/python3*/dist-packages' ! -empty
    } >"$work/found" 2>/dev/null
    [ -s "$work/found" ] || return 0
    warns python "Python gets a new version, which does not find the modules in $(some_of "$work/found")." \
        'Save the output of "pip freeze" for each. After the upgrade, create them again and install those modules.'
}

traps_of_servers_in_13() {
    ! is_upgraded dovecot-core || warns dovecot 'Dovecot 2.4 does not start with a configuration of Dovecot 2.3.' \
        'Write the new configuration before the upgrade, as the upgrade guide of Dovecot 2.4 says. Try it in a rehearsal.'
    ! is_upgraded rabbitmq-server || warns rabbitmq 'The RabbitMQ of Debian 13 cannot take over the data of the old version.' \
        'Export the definitions and empty the queues. After the upgrade, start with an empty /var/lib/rabbitmq/mnesia and import them.'
    ! is_upgraded bacula-director || warns bacula "The change of Bacula's database can take hours, and needs twice its space." \
        'Free that space, and give the upgrade a longer timeout.'
    ! is_upgraded slapd || warns openldap 'OpenLDAP uses OpenSSL in place of GnuTLS, so some of its TLS options change.' \
        'Check the TLS options of slapd, above all the cipher suite and the CA certificates.'
    if is_upgraded samba && ! has_package samba-ad-dc \
        && grep -Eiqs '^[[:space:]]*server role[[:space:]]*=[[:space:]]*(active directory|domain controller|dc)' /etc/samba/smb.conf; then
        warns samba 'A Samba domain controller needs the package samba-ad-dc in Debian 13.' 'Install samba-ad-dc before the upgrade.'
    fi
}

traps_of_system_in_13() {
    [ "$native" != i386 ] || warns i386 'Debian 13 supports i386 only for single programs on a 64-bit system.' \
        'Stay on Debian 12, or move the application to a new container with amd64.'
    trap_of_sysctl

    (set +f; grep -lsE '^([^#]*[[:space:]])?ssh-dss ' /root/.ssh/authorized_keys /home/*/.ssh/authorized_keys) >"$work/found"
    [ ! -s "$work/found" ] || warns dsa-keys "SSH in Debian 13 accepts no DSA keys. There are some in $(some_of "$work/found")." \
        'Add keys of another type, such as Ed25519.'

    zone=$(readlink /etc/localtime)
    zone=${zone##*/zoneinfo/}
    case $zone in
        US/* | Canada/* | Brazil/* | Chile/* | Mexico/* | posix/* | right/* | Asia/Calcutta | Asia/Saigon | Europe/Kiev | [A-Z]*[0-9]?DT)
            warns time-zone "In Debian 13 the time zone $zone is only in the package tzdata-legacy." \
                'Use a name such as America/New_York, also in databases and applications. Or install tzdata-legacy after the upgrade.' ;;
    esac

    if is_upgraded systemd && [ ! -L /etc/systemd/system/tmp.mount ] && ! grep -qs '^[^ ]* /tmp ' /proc/self/mounts; then
        warns tmp-in-memory 'Debian 13 keeps /tmp in memory. Large files there then count against the memory of the container.' \
            'If programs write large files to /tmp, run "systemctl mask tmp.mount".'
    fi
}

# The upgrade renames the file, and removes the link to it from /etc/sysctl.d. A setting that another file has, too, stays in force.
trap_of_sysctl() {
    [ -f /etc/sysctl.conf ] || return 0
    find -L /etc/sysctl.d -maxdepth 1 -type f -name '*.conf' ! -samefile /etc/sysctl.conf -exec awk 1 {} + >"$work/kept" 2>/dev/null
    awk '
        { gsub(/[ \t\r]/, ""); sub(/^-/, "") }
        !/^[A-Za-z].*=/ { next }
        FILENAME == ARGV[1] { is_kept[$0] = 1; next }
        !($0 in is_kept) { print substr($0, 1, 80) " (line " FNR ")" }' "$work/kept" /etc/sysctl.conf >"$work/found"
    [ -s "$work/found" ] || return 0
    move='Before the upgrade, move the settings to /etc/sysctl.d/local.conf.'
    if [ -z "$is_resumed" ] && grep -E '^net[./]ipv[46][./](ip_forward|conf[./].*[./]forwarding)=1 ' "$work/found" >"$work/sure"; then
        blocks sysctl-forwarding "Debian 13 does not read /etc/sysctl.conf, which turns on forwarding: $(some_of "$work/sure").\
 The container would stop routing." "$move"
        return
    fi
    warns sysctl "Debian 13 does not read /etc/sysctl.conf. These settings are only there: $(some_of "$work/found")." \
        "$move Afterwards you find them in /etc/sysctl.conf.dpkg-bak."
}
