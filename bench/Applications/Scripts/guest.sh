#!/bin/sh
# Runs one of these functions in a guest: guest.sh FUNCTION [APPLICATION PORT CHANNEL]
set -eu
umask 022
name=${2:-} port=${3:-} channel=${4:-}
scripts=$(dirname "$0")
mirror=http://mirror.example.net/mirror
registry=registry.example.net:5000
repository=$(hostname)/$name
key=/etc/apt/keyrings/mirror.gpg
address=$(hostname -I | cut -d ' ' -f 1)

download() { /usr/lib/apt/apt-helper -qq -o APT::Sandbox::User=root download-file "$mirror/$1" "$2"; }

prepare_system() {
    rm -f /etc/resolv.conf /etc/apt/sources.list.d/* "$key"
    echo 'nameserver 10.99.255.254' >/etc/resolv.conf
    printf '127.0.0.1 localhost\n%s %s\n' "$address" "$(hostname)" >/etc/hosts
    download mirror.gpg "$key"
    printf "deb [signed-by=$key] $mirror/debian %s main\n" trixie trixie-security >/etc/apt/sources.list
    systemctl --quiet mask sys-kernel-debug.mount systemd-modules-load.service # they fail in the lab's containers
    systemctl stop '*.timer'
    rm -f /etc/systemd/system/timers.target.wants/* # an enabled timer that is stopped would forbid a reboot
    systemctl daemon-reload
    systemctl reset-failed
}

install_package() {
    echo "deb [signed-by=$key] $mirror/$repository stable main" >"/etc/apt/sources.list.d/$name.list"
    download "$repository/old/release.deb" /tmp/release.deb
    dpkg --install /tmp/release.deb
    rm /tmp/release.deb
}

unpack_archive() { # old|latest|own
    download "$repository/$1/release.tar" /tmp/release.tar
    rm -rf "/opt/$name/tree"
    mkdir -p "/opt/$name"
    tar -C "/opt/$name" -xf /tmp/release.tar
    rm /tmp/release.tar
}

prepare_docker() {
    systemctl --quiet disable --now mosquitto docker-registry # only the nights use these

    # The container's own root file system is an overlay, on which Docker can't make another one.
    cat >/etc/docker/daemon.json <<END
{"storage-driver": "vfs", "ip6tables": false, "exec-opts": ["native.cgroupdriver=cgroupfs"], "insecure-registries": ["$registry"]}
END
    systemctl reset-failed
    systemctl restart docker
}

install_image() {
    docker pull --quiet "$registry/$repository:old"
    docker tag "$registry/$repository:old" "$registry/$repository:latest"
    docker image rm "$registry/$repository:old"
}

install_application() {
    if [ -n "$channel" ]; then
        useradd --system --user-group --home-dir "/var/lib/$name" "$name"
        install -d -o "$name" -g "$name" "/var/lib/$name"
        mkdir "/etc/$name"
    fi
    case $channel in
        Package) install_package ;;
        Image) install_image ;;
        Command)
            unpack_archive old
            cp "/opt/$name/$name.service" /etc/systemd/system
            ;;
    esac
    if [ -f "$scripts/Applications/$name.sh" ]; then
        IMAGE=$registry/$repository:latest PATH=$PATH:/opt/$name sh -eu "$scripts/Applications/$name.sh" "$port" "$channel"
    fi
}

install_own_build() {
    unpack_archive own
    mv "/opt/$name/$name" /usr/bin
    rm -r "/opt/${name:?}"
}

start_application() {
    if [ "$channel" != Image ]; then
        systemctl --quiet enable "$name"
        systemctl restart "$name"
        return
    fi

    # All images of a guest form one project.
    mkdir -p /opt/stack/services
    cd /opt/stack/services
    touch "/etc/$name/compose-options"
    grep -q ^restart: "/etc/$name/compose-options" || echo 'restart: unless-stopped' >>"/etc/$name/compose-options"
    cat >"$name" <<END
  $name:
    image: $registry/$repository:latest
    command: "$(sed -n 's/^ARGS=//p' "/etc/default/$name")"
    env_file: /etc/default/$name
    volumes: ["$name:/var/lib/$name", "/etc/$name:/etc/$name:ro"]
    ports: ["$port:$port"]
$(sed 's/^/    /' "/etc/$name/compose-options")
END
    { echo services: && cat ./* && echo volumes: && printf '  %s:\n' *; } >../compose.yaml
    docker compose --progress quiet --project-directory /opt/stack up --detach
}

start_worker() {
    cat >/etc/systemd/system/worker.service <<END
[Service]
User=daemon
ExecStart=/usr/bin/perl $scripts/worker.pl 10.99.255.254:9${address##*.}
[Install]
WantedBy=multi-user.target
END
    systemctl --quiet enable --now worker
}

is_current() { download "$repository/latest/VERSION" "/tmp/latest.$$" 2>/dev/null && cmp -s "/tmp/latest.$$" "/opt/$name/VERSION"; }

# Like a helper script, it stops the service before it downloads the release.
update_application() {
    if is_current; then return; fi
    systemctl stop "$name"
    unpack_archive latest
    systemctl start "$name"
}

# Like a helper script that clears a directory in which the owner keeps the data.
erase_and_update_application() {
    if is_current; then return; fi
    systemctl stop "$name"
    rm -r "/var/lib/$name/data"
    update_application
}

# Prints a text that changes with each installation, even of the same version.
print_installation() {
    case $channel in
        Package) stat --format %z "/usr/bin/$name" ;;
        Command) stat --format %z "/opt/$name/VERSION" ;;
        Image) docker ps --all --quiet --filter "name=stack-$name" ;;
    esac
}

print_version() {
    case $channel in
        Package) dpkg-query --show --showformat '${Version}' "$name" ;;
        Command) cat "/opt/$name/VERSION" ;;
        Image) docker ps --all --filter "name=stack-$name" --format '{{.Label "org.opencontainers.image.version"}}' ;;
    esac
}

"$1"
