# shellcheck shell=sh
# Configures rclone as a WebDAV server: rclone.sh PORT
echo "ARGS=serve webdav --addr :$1 /var/lib/rclone/files" >/etc/default/rclone
install -d -o rclone /var/lib/rclone/files
