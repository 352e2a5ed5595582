#!/bin/sh
# Stands before the script of a machine that is only a kernel and an initramfs. Its functions work in the folder of that initramfs.

# add_programs PROGRAM...: with their libraries, beside busybox.
add_programs() {
    mkdir -p usr/bin usr/sbin usr/lib usr/lib64 dev proc sys run tmp modules
    for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$folder"; done
    for program in /usr/bin/busybox "$@"; do
        for file in "$program" $(ldd "$program" | grep -o '/[^ ]*'); do
            mkdir -p ".$(dirname "$file")"
            cp -L "$file" ".$file"
        done
    done
    ln -s busybox usr/bin/sh
}

# add_modules MODULE...: those of the kernel in /kernel, each after those that it needs.
add_modules() {
    modprobe -d /kernel -S "$(ls /kernel/lib/modules)" --show-depends -a "$@" |
        awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r module; do
        name=$(basename "$module" .xz)
        case $module in
            *.xz) busybox xzcat "$module" >"modules/$name" ;;
            *) cp "$module" "modules/$name" ;;
        esac
        echo "$name" >>modules/order
    done
}

# Writes /own/initrd. The machine runs each line that it reads from its second serial port as a command.
pack_initramfs() {
    cat >init <<'END'
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
/usr/bin/busybox --install -s /usr/bin
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
# One for a processor that is not emulated fails, and is not needed.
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
}
