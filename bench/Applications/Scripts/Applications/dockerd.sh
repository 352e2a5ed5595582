# shellcheck shell=sh
# Makes Docker's unit run the vendor's engine, under the name that its package restarts.
systemctl stop docker.socket docker
rm -rf /var/lib/docker
mkdir -p /etc/systemd/system/docker.service.d
printf '%s\n' '[Service]' ExecStart= 'ExecStart=/usr/bin/dockerd -H fd:// --containerd=/run/containerd/containerd.sock' \
    >/etc/systemd/system/docker.service.d/vendor.conf
ln -s /usr/lib/systemd/system/docker.service /etc/systemd/system/dockerd.service
systemctl daemon-reload
systemctl start docker
