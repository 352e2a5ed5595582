#!/bin/sh
# Follows debian12-archive.sh. Debian 13 is made up here: base-files says 13, liblab1t64 replaces liblab1, and lab-web has a new
# configuration file, whose old one is changed.
# shellcheck disable=SC2154 # the first part sets $pool

pack() { # NAME VERSION INTO FIELD...: packs what is in /tmp/pack
    name=$1 version=$2 into=$3
    shift 3
    mkdir -p /tmp/pack/DEBIAN "/tmp/pack/usr/share/$name" "$into"
    echo "$version" >"/tmp/pack/usr/share/$name/version"
    printf '%s\n' "Package: $name" "Version: $version" "Architecture: $(dpkg --print-architecture)" 'Installed-Size: 64' "$@" \
        'Maintainer: NannyOrleans lab <lab@example.invalid>' 'Description: stand-in of the lab' >/tmp/pack/DEBIAN/control
    dpkg-deb --root-owner-group -Zgzip --build /tmp/pack "$into/${name}_$version.deb" >/dev/null
    rm -rf /tmp/pack
}

web() { # VERSION WORKERS INTO LIBRARY
    mkdir -p /tmp/pack/DEBIAN /tmp/pack/etc
    printf '# lab-web %s\nworkers %s\n' "$1" "$2" >/tmp/pack/etc/lab-web.conf
    echo /etc/lab-web.conf >/tmp/pack/DEBIAN/conffiles
    # shellcheck disable=SC2016 # for the package's script
    printf '#!/bin/sh\nset -e\n[ ! -r /etc/lab-web.hook ] || . /etc/lab-web.hook\n' >/tmp/pack/DEBIAN/postinst
    chmod 755 /tmp/pack/DEBIAN/postinst
    pack lab-web "$1" "$3" 'Section: httpd' "Depends: $4"
}

pack liblab1 1.0 /tmp/old 'Section: libs'
web 1.18.0 2 /tmp/old liblab1
dpkg --install /tmp/old/*.deb >/dev/null
apt-mark auto liblab1
echo 'listen 8080' >>/etc/lab-web.conf

pack liblab1t64 1.1 "$pool" 'Section: libs' 'Breaks: liblab1' 'Replaces: liblab1'
web 1.24.0 4 "$pool" liblab1t64

# The new base-files has all files of the old one, so that dpkg removes none.
mkdir -p /tmp/pack/DEBIAN
dpkg --listfiles base-files | while read -r path; do
    if [ -d "$path" ]; then mkdir -p "/tmp/pack$path"; elif [ -e "$path" ]; then cp -a "$path" "/tmp/pack$path"; fi
done
cp /var/lib/dpkg/info/base-files.conffiles /tmp/pack/DEBIAN/conffiles
echo 13.1 >/tmp/pack/etc/debian_version
sed -i 's/12/13/; s/bookworm/trixie/' /tmp/pack/usr/lib/os-release /tmp/pack/etc/issue /tmp/pack/etc/issue.net
pack base-files 13.8 "$pool" 'Section: admin' 'Priority: required' 'Essential: yes'

{
    pooled
    installed base-files lab-web liblab1
} | publish
