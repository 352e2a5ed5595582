#!/bin/sh
# Makes a container that boots with systemd and has Debian's Podman and a registry of the base it runs in: podman.sh MIRROR RELEASE
set -eu
umask 022
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list.d/making.list
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
apt-get -q update
DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install \
    busybox-static curl dbus docker-registry podman runc systemd systemd-sysv
rm -rf /usr/sbin/policy-rc.d /etc/apt/sources.list.d/making.list /var/lib/apt/lists/* /var/cache/apt/*
systemctl mask systemd-networkd.service apt-daily.timer apt-daily-upgrade.timer console-getty.service podman-auto-update.timer

# The container's own root file system is an overlay, on which Podman can't make another one.
printf '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n' \
    >/etc/containers/storage.conf
printf '[containers]\nnetns = "host"\nkeyring = false\ndefault_ulimits = []\n[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\n' \
    >/etc/containers/containers.conf
printf '[[registry]]\nlocation = "127.0.0.1:5000"\ninsecure = true\n' >/etc/containers/registries.conf
cat >/etc/docker/registry/config.yml <<'END'
version: 0.1
log: {level: error}
storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}
http: {addr: "127.0.0.1:5000"}
END

cat >/usr/bin/lab-image <<'END'
#!/bin/sh
# lab-image NAME:TAG VERSION [COMMAND]: as in a container with Docker.
set -eu
until curl -fs http://127.0.0.1:5000/v2/ >/dev/null; do sleep 0.2; done
root=$(mktemp -d)
trap 'rm -rf "$root" "$root.digest"' EXIT
mkdir "$root/bin"
cp /usr/bin/busybox "$root/bin"
ln -s busybox "$root/bin/sh"
echo "$2" >"$root/version"
printf 'trap exit TERM\n%s\nwhile :; do sleep 3600 & wait; done\n' "${3:-}" >"$root/start"
tar -C "$root" -c . | podman import -q -c 'CMD ["/bin/sh", "/start"]' - localhost/made >/dev/null
podman push -q --digestfile "$root.digest" localhost/made "127.0.0.1:5000/$1"
podman image rm localhost/made >/dev/null
cat "$root.digest"
echo
END
chmod 755 /usr/bin/lab-image
