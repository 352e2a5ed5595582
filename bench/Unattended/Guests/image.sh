#!/bin/sh
# Publishes a version of the shop as its "latest": image.sh NUMBER good|bad
# A good one has a new schema, and works only when the migration has run. A bad one has the schema of the one before, and never works.
set -eu
umask 022
root=$(mktemp -d)
chmod 755 "$root"
mkdir -p "$root/bin" "$root/www/cgi-bin"
cp /usr/bin/busybox "$root/bin"
ln -s busybox "$root/bin/sh"
echo "$1" >"$root/shop-version"
if [ "$2" = good ]; then echo "$1"; else echo $(($1 - 1)); fi >"$root/shop-schema"
cat >"$root/www/cgi-bin/index.cgi" <<END
#!/bin/sh
if [ $2 = good ] && busybox cmp -s /shop-schema /db/schema; then
    printf 'Content-Type: text/plain\r\n\r\nshop open\n'
else
    printf 'Status: 500 Internal Server Error\r\n\r\n'
fi
END
chmod 755 "$root/www/cgi-bin/index.cgi"

# The engine keeps no copy, and its own tag "latest" does not move.
image=127.0.0.1:5000/shop:$1
tar -C "$root" -c . | docker import -c 'CMD ["busybox", "httpd", "-f", "-h", "/www"]' - "$image" >/dev/null
docker push --quiet "$image"
docker image rm "$image" >/dev/null
manifests=http://127.0.0.1:5000/v2/shop/manifests
type=application/vnd.docker.distribution.manifest.v2+json
curl -fsS -H "Accept: $type" "$manifests/$1" | curl -fsS -X PUT -H "Content-Type: $type" --data-binary @- "$manifests/latest"
rm -rf "$root"
