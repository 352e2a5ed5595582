# shellcheck shell=sh
# Configures nginx as a WebDAV server: nginx.sh PORT
echo 'ARGS=-e stderr -c /etc/nginx/nginx.conf' >/etc/default/nginx
install -d -o nginx /var/lib/nginx/files
cat >/etc/nginx/nginx.conf <<END
daemon off;
pid /tmp/nginx.pid;
events {}
http {
    access_log off;
    server {
        listen $1;
        root /var/lib/nginx/files;
        autoindex on;
        dav_methods PUT;
    }
}
END
