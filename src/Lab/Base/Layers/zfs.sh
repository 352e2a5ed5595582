#!/bin/sh
# Makes an initramfs with OpenZFS and sanoid for QEMU, on top of what zfs-module.sh has built: zfs.sh MIRROR RELEASE
# It comes out as /own/initrd, beside /own/vmlinuz. The machine runs each line that it reads from its second serial port as a command.
set -eu
echo "deb [trusted=yes lang=none] $1 $2 main contrib" >/etc/apt/sources.list
apt-get -q update
apt-get -q -y --no-install-recommends install busybox libcapture-tiny-perl libconfig-inifiles-perl
release=$(ls /kernel/lib/modules)
cp "/kernel/boot/vmlinuz-$release" /own/vmlinuz

# sanoid is only unpacked: installed, it would bring a scheduler.
mkdir /small
cd /small
apt-get -q download sanoid
dpkg-deb -x sanoid_*.deb .
rm sanoid_*.deb
mkdir -p usr/bin usr/sbin usr/lib usr/lib64 dev proc sys run tmp etc/sanoid var/cache var/run modules
for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$folder"; done
for program in /usr/bin/busybox /usr/bin/perl /usr/sbin/zfs /usr/sbin/zpool /usr/lib/udev/zvol_id /usr/lib/*/libgcc_s.so.1; do
    for file in "$program" $(ldd "$program" | grep -o '/[^ ]*'); do
        mkdir -p ".$(dirname "$file")"
        cp -L "$file" ".$file"
    done
done
cp -a --parents /usr/share/perl /usr/share/perl5 /usr/lib/*/perl /usr/lib/*/perl-base .
rm -rf usr/lib/*/perl/*/CORE usr/lib/*/perl/*/auto/Unicode usr/lib/*/perl/*/auto/Encode/*/ usr/share/perl/*/Unicode
ln -s busybox usr/bin/sh
modprobe -d /kernel -S "$release" --show-depends -a loop zfs | awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r module; do
    name=$(basename "$module" .xz)
    case $module in
        *.xz) busybox xzcat "$module" >"modules/$name" ;;
        *) cp "$module" "modules/$name" ;;
    esac
    echo "$name" >>modules/order
done

cat >init <<'END'
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
/usr/bin/busybox --install -s /usr/bin
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
for module in $(cat /modules/order); do insmod "/modules/$module"; done
exec </dev/ttyS1 >/dev/ttyS1
stty raw -echo
echo "#exit 0"
while read -r line; do
    sh -c "$line" </dev/null 2>&1
    echo "#exit $?"
done
END
chmod +x init
find . | busybox cpio -o -H newc >/own/initrd

cd /
rm -rf /small /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*
