#!/bin/sh
# Packs a downloaded release the way a vendor would: pack.sh TARGET CHANNEL NAME RELEASE HAS_UNIT UNIT_LINE
set -eu
umask 022
channel=$2 name=$3 release=$4 has_unit=$5 unit_line=$6
version=$(cat "$release/VERSION")
cd "$1"
mkdir root

print_unit() { # PROGRAM
    cat <<END
[Unit]
After=network.target postgresql.service
[Service]
User=$name
WorkingDirectory=/var/lib/$name
EnvironmentFile=/etc/default/$name
ExecStart=$1 \$ARGS
Restart=on-failure
$unit_line
[Install]
WantedBy=multi-user.target
END
}

copy_program() {
    mkdir -p root/usr/bin root/usr/lib
    if [ -d "$release/tree" ]; then
        cp -a "$release/tree" "root/usr/lib/$name"
        ln -s "$(readlink "$release/$name" | sed "s,^tree,../lib/$name,")" "root/usr/bin/$name"
    else
        install "$release/$name" root/usr/bin
    fi
}

pack_package() {
    copy_program
    mkdir -p root/usr/lib/systemd/system root/DEBIAN
    if [ "$has_unit" = True ]; then print_unit "/usr/bin/$name" >"root/usr/lib/systemd/system/$name.service"; fi
    cat >root/DEBIAN/control <<END
Package: $name
Version: $version
Architecture: amd64
Maintainer: Vendor <vendor@example.invalid>
Installed-Size: $(du -sk root | cut -f 1)
Description: $name from its vendor
END
    cat >root/DEBIAN/postinst <<END
#!/bin/sh
[ -n "\$2" ] || exit 0
systemctl daemon-reload
systemctl restart $name || true
END
    chmod 755 root/DEBIAN/postinst
    dpkg-deb -Zzstd -z1 --build root release.deb
}

pack_archive() {
    cp "$release/VERSION" .
    print_unit "/opt/$name/$name" >"root/$name.service"
    tar -cf release.tar -C root "$name.service" -C "$release" .
}

# Links a file under its digest, and prints the digest.
add_blob() {
    digest=sha256:$(sha256sum "$1" | cut -d ' ' -f 1)
    ln "$1" "$digest"
    echo "$digest"
}

pack_image() {
    copy_program
    find "$release" -type f -executable -exec ldd {} + | grep -o '/[^ ]*' | grep -v "^$release" | sort -u |
        xargs -r cp --parents --dereference --target-directory root
    tar -C root -cf layer.tar .
    layer=$(add_blob layer.tar)
    cat >config.json <<END
{"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": ["$layer"]},
 "config": {"Entrypoint": ["/usr/bin/$name"], "WorkingDir": "/var/lib/$name", "Labels": {"org.opencontainers.image.version": "$version"}}}
END
    type=application/vnd.oci.image
    cat >manifest.json <<END
{"schemaVersion": 2, "mediaType": "$type.manifest.v1+json",
 "config": {"mediaType": "$type.config.v1+json", "digest": "$(add_blob config.json)", "size": $(stat -c %s config.json)},
 "layers": [{"mediaType": "$type.layer.v1.tar", "digest": "$layer", "size": $(stat -c %s layer.tar)}]}
END
    add_blob manifest.json
}

case $channel in
    Package) pack_package ;;
    Command) pack_archive ;;
    Image) pack_image ;;
esac
rm -r root
