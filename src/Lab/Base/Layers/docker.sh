#!/bin/sh
# Makes a container with Debian's Docker engine, Compose and registry of the base it runs in: docker.sh MIRROR RELEASE
set -eu
umask 022
echo "deb [trusted=yes lang=none] $1 $2 main" >/etc/apt/sources.list.d/making.list
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
apt-get -q update
DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install \
    busybox-static curl docker-cli docker-compose docker-registry docker.io
rm -rf /usr/sbin/policy-rc.d /etc/apt/sources.list.d/making.list /var/lib/apt/lists/* /var/cache/apt/*

# The container's own root file system is an overlay, on which Docker can't make another one.
mkdir -p /etc/docker
echo '{"iptables": false, "ip6tables": false, "bridge": "none", "storage-driver": "vfs", "shutdown-timeout": 2}' >/etc/docker/daemon.json
cat >/etc/docker/registry/config.yml <<'END'
version: 0.1
log: {level: error}
storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}
http: {addr: "127.0.0.1:5000"}
END

# The registry's log has a line for each request.
cat >/usr/local/sbin/lab-docker-init <<'END'
#!/bin/sh
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
mount -t tmpfs -o size=256m tmpfs /run
docker-registry serve /etc/docker/registry/config.yml >>/var/log/registry.log 2>&1 &
dockerd >>/var/log/dockerd.log 2>&1 &
engine=$!
trap 'kill $engine; wait $engine; exit' TERM INT PWR
[ ! -f /lab-init ] || sh /lab-init &
while :; do sleep 86400 & wait $!; done
END

cat >/usr/bin/lab-image <<'END'
#!/bin/sh
# lab-image NAME:TAG VERSION [COMMAND]: pushes an image to 127.0.0.1:5000, leaves no copy of it in the engine, and prints its digest.
# It is a static busybox with the file /version. Its container runs COMMAND, and then waits.
set -eu
until docker info >/dev/null 2>&1 && curl -fs http://127.0.0.1:5000/v2/ >/dev/null; do sleep 0.2; done
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir "$root/bin"
cp /usr/bin/busybox "$root/bin"
ln -s busybox "$root/bin/sh"
echo "$2" >"$root/version"
printf 'trap exit TERM\n%s\nwhile :; do sleep 3600 & wait; done\n' "${3:-}" >"$root/start"
image=127.0.0.1:5000/$1
before=$(docker image inspect -f '{{.Id}}' "$image" 2>/dev/null) || before=
[ -z "$before" ] || docker tag "$before" lab-before # containerd's store drops an image whose last name is taken
made=$(tar -C "$root" -c . | docker import -c 'CMD ["/bin/sh", "/start"]' - "$image")
docker push "$image" | sed -n 's/.*digest: \(sha256:[0-9a-f]*\).*/\1/p'
[ -z "$before" ] || { docker tag "$before" "$image" && docker image rm lab-before >/dev/null; }
docker image rm "$made" >/dev/null
END
chmod 755 /usr/local/sbin/lab-docker-init /usr/bin/lab-image
