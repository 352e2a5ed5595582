# shellcheck shell=sh
# Creates a TiddlyWiki that saves each tiddler in a file: tiddlywiki.sh PORT
echo "ARGS=wiki --listen host=0.0.0.0 port=$1" >/etc/default/tiddlywiki
runuser -u tiddlywiki -- tiddlywiki /var/lib/tiddlywiki/wiki --init server
