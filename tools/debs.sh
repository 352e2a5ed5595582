# shellcheck shell=bash
# Debian packages, their signed repository, and an image for containers. A part of ./nanny.

package_command() {
    local repository=$PWD/artifacts/packages key='' version='' programs='' image='' lintian=yes architectures=(amd64) architecture
    while [[ $# -gt 0 ]]; do
        [[ $# -gt 1 || ! $1 =~ ^--(repository|sign|version|programs)$ ]] || stop "$1 needs a value. See ./nanny help"
        case $1 in
            --repository) repository=$(cd "$caller" && realpath -m -- "$2"); shift ;;
            --sign) key=$(cd "$caller" && realpath -m -- "$2"); shift ;;
            --programs) programs=$(cd "$caller" && realpath -m -- "$2"); shift ;;
            --version) version=$2; shift ;;
            --arm64) architectures=(amd64 arm64) ;;
            --no-lintian) lintian='' ;;
            --image) image=yes ;;
            --help | -h) usage; exit ;;
            *) echo "Unknown option: $1. See ./nanny help" >&2; exit 2 ;;
        esac
        shift
    done

    # Every time in a package is that of the commit, so two builds of one commit are the same bytes.
    SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)} || stop "Packages are made from a git clone."
    export SOURCE_DATE_EPOCH LC_ALL=C TZ=UTC
    : "${version:=$(product_version)-$(date -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)}"
    [[ $version =~ ^[0-9][0-9a-z.~]*-[0-9a-z.~]+$ ]] || stop "--version must be a version with a revision, such as 0.2.0-1."
    [[ -z $image || $EUID -eq 0 ]] || stop "--image needs root, for mmdebstrap."
    umask 022
    need_packages dpkg-dev gpg gpg-agent
    staging=$(mktemp -d)
    export GNUPGHOME=$staging/gnupg
    trap 'gpgconf --kill all; rm -rf --one-file-system "$staging"; [[ -z ${compiled:-} ]] || end_compiler' EXIT
    mkdir -p "$staging/debs" "$repository"
    mkdir -m 700 "$GNUPGHOME"
    [[ -z $key ]] || read_release_key
    for architecture in "${architectures[@]}"; do publish_programs; done
    [[ -z $key || -e $staging/amd64/api/signatures.json ]] || sign_packaged_scripts

    # The server carries the agents that fit it, signed here: it never has the key.
    for architecture in "${architectures[@]}"; do make_deb nannyagent; done
    if [[ -n $key ]]; then
        cp -a "$staging/debs" "$staging/agents"
        sign_repository "$staging/agents"
    fi
    for architecture in "${architectures[@]}"; do make_deb nannyctl; make_deb nannyorleans; done
    if [[ -n $lintian && -z $programs ]]; then
        need_packages lintian
        say "lintian"
        ! command -v lintian >/dev/null || lintian --allow-root --fail-on error "$staging"/debs/*.deb || stop "lintian found errors."
    fi

    cp "$staging"/debs/*.deb "$repository"
    [[ -z $key ]] || sign_repository "$repository"
    [[ -z $key ]] || install deploy/proxmox/setup.sh "$repository/"
    [[ -z $image ]] || make_image
    say "Version $version is in $repository"
    (cd "$repository" && du -h -- *"_${version}_"*)
    if [[ -n $key ]]; then
        echo "Fingerprint of the release key: $(sha256sum <"$repository/key.gpg" | cut -c 1-64)"
        echo "Checksum of the installer: $(sha256sum <"$repository/setup.sh" | cut -c 1-64)"
    else
        echo "Not signed: this server has no agents to give to hosts. For that, add --sign release.key"
    fi
}

product_version() { sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props; }

# Gives $staging/ARCHITECTURE the directories api, agent and ctl.
publish_programs() {
    if [[ $architecture == amd64 && -n $programs ]]; then
        ln -s "$programs" "$staging/amd64"
        return
    fi
    say "Building for $architecture"
    need_sdk
    compiled=yes
    need_packages clang zlib1g-dev
    local runtime=linux-x64 cross=() project
    if [[ $architecture == arm64 ]]; then
        need_packages gcc-aarch64-linux-gnu libc6-dev-arm64-cross
        runtime=linux-arm64 cross=(-p:ObjCopyName=aarch64-linux-gnu-objcopy)
    fi
    # Debug symbols differ from build to build: they hold the logging generator's code, which comes in any order.
    local same=(-p:DebugType=none --artifacts-path "$PWD/artifacts/package-build")
    for project in Agent Ctl Api; do
        publish "$project" "$staging/$architecture/${project,,}" --runtime "$runtime" "${same[@]}" "${cross[@]}"
    done
}

# Every signed package gets them, because nodes that have switched to this key refuse the scripts of a server without it.
sign_packaged_scripts() {
    need_packages openssl
    mkdir "$staging/scripts"
    "$staging/amd64/api/nanny-api" export-scripts "$staging/scripts" || stop "The update scripts could not be exported."
    derive_script_key "$key" >"$staging/scripts.key" || stop "openssl could not make the key for the update scripts."
    print_script_signatures "$staging/scripts.key" "$staging/scripts" >"$staging/signatures.json"
}

# make_deb NAME: of deploy/debian/NAME, and of what files_of_NAME puts below $root.
make_deb() {
    local name=$1 root=$staging/$1-$architecture built=$staging/$architecture own=deploy/debian/$1 script
    local documents=$root/usr/share/doc/$name maintainer='NannyOrleans maintainers <maintainers@nannyorleans.invalid>'
    say "Packing $name for $architecture"
    mkdir -p "$root"/{DEBIAN,usr/bin} "$root/usr/lib/$name" "$documents"
    echo "$version" >"$root/usr/lib/$name/version"
    "files_of_$name"
    { cat LICENSE && echo; } >"$documents/copyright"
    sed -n '/^## In what is delivered/,/^## In tests/{/^|/p}' docs/development/dependencies.md >>"$documents/copyright"
    printf '\nThe Apache License is in /usr/share/common-licenses/Apache-2.0.\n' >>"$documents/copyright"
    gzip -9n <CHANGELOG.md >"$documents/changelog.gz"
    printf '%s (%s) stable; urgency=medium\n\n  * See changelog.gz.\n\n -- %s  %s\n' \
        "$name" "$version" "$maintainer" "$(date -R -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$documents/changelog.Debian.gz"
    install -Dm 644 "$own/lintian-overrides" "$root/usr/share/lintian/overrides/$name"
    {
        printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: %s\n' "$name" "$version" "$architecture" "$maintainer"
        find "$root" -type f -printf '%s\n' | awk '{ size += int(($1 + 1023) / 1024) } END { print "Installed-Size: " size }'
        cat "$own/control"
    } >"$staging/control"
    mv "$staging/control" "$root/DEBIAN/control"
    (cd "$root" && find -- [a-z]* -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
    install deploy/debian/preinst.sh "$root/DEBIAN/preinst"
    for script in postinst prerm postrm; do
        [[ ! -e $own/$script.sh ]] || install "$own/$script.sh" "$root/DEBIAN/$script"
    done
    find "$root" -exec touch --no-dereference --date "@$SOURCE_DATE_EPOCH" {} +
    dpkg-deb --root-owner-group -Z"${NANNY_COMPRESSOR:-xz}" --build "$root" "$staging/debs" >/dev/null
}

files_of_nannyagent() {
    install "$built/agent/nannyagent" "$root/usr/bin/"
    install "$own/upgrade.sh" "$root/usr/lib/nannyagent/upgrade"
    install -m 644 "$own/config.yml" "$root/usr/lib/nannyagent/"
    add_unit nannyagent.service 's|/usr/local/bin/|/usr/bin/|; s|^ExecStart=.*|&\nEnvironmentFile=-/etc/nannyagent/proxy.env|'
    add_manual help_of "$staging/amd64/agent/nannyagent"
}

files_of_nannyctl() {
    local here=$staging/amd64/ctl/nannyctl place
    add_program "$built/ctl" "$root/usr/lib/nannyctl" nannyctl
    ln -s ../lib/nannyctl/nannyctl "$root/usr/bin/nannyctl"
    for place in bash-completion/completions/nannyctl zsh/vendor-completions/_nannyctl fish/vendor_completions.d/nannyctl.fish; do
        "$here" completion "${place%%[-/]*}" | install -Dm 644 /dev/stdin "$root/usr/share/$place"
    done
    add_manual "$here" '[manual]' # one start for each command would take half a minute
}

files_of_nannyorleans() {
    local home=/usr/lib/nannyorleans
    local paths="s|/opt/nannyorleans/api|$home/current|; s|/opt/nannyorleans|$home|; /^# useradd/d; /^# install -d/d"
    add_program "$built/api" "$root$home/packaged" nanny-api
    local -A strip=([amd64]=strip [arm64]=aarch64-linux-gnu-strip)
    "${strip[$architecture]}" --strip-unneeded "$root$home/packaged/libe_sqlite3.so"
    mv "$root$home/version" "$root$home/packaged/"
    sed -i -E "s/[A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} GMT/$(date -d "@$SOURCE_DATE_EPOCH" '+%a, %d %b %Y %T GMT')/g" \
        "$root$home/packaged/nanny-api.staticwebassets.endpoints.json" # the files' Last-Modified
    [[ ! -e $staging/signatures.json ]] || cp "$staging/signatures.json" "$root$home/packaged/"
    [[ -z $key ]] || cp -a "$staging/agents" "$root$home/packaged/packages"
    sed "$paths" deploy/backup.sh | install /dev/stdin "$root$home/backup.sh"
    install deploy/settings.sh "$root$home/"
    install "$own/nanny-api.sh" "$root/usr/bin/nanny-api"
    name=nanny-api add_manual help_of "$root/usr/bin/nanny-api"
    install -Dm 644 -t "$root/usr/share/nannyorleans" deploy/haproxy/haproxy.cfg deploy/nginx/nginx.conf deploy/monitoring/*
    add_unit nanny-api.service "$paths; s|^Type=simple|Type=notify\nTimeoutStartSec=30min|"
    add_unit nanny-backup.service "$paths"
    add_unit nanny-backup.timer "$paths"
}

# add_program FROM TO NAME: a published program, without what only a debugger needs.
add_program() {
    cp -r --no-preserve=mode "$1/." "$2"
    rm -f "$2"/{*.xml,createdump,nanny-silo,libcoreclrtraceptprovider.so,libmscordbi.so,libmscordaccore.so}
    chmod 755 "$2/$3"
}

# add_unit NAME EDIT: a unit of deploy, as a sed program changes it for the package.
add_unit() { sed "$2" "deploy/$1" | install -Dm 644 /dev/stdin "$root/lib/systemd/system/$1"; }

# add_manual COMMAND...: a manual page of what it prints, which is the help of each command below a line "== NAME WORD...".
add_manual() {
    {
        printf '.TH %s 1 %s %s\n.SH NAME\n%s \\- %s\n' \
            "${name^^}" "$(date -d "@$SOURCE_DATE_EPOCH" +%F)" "$version" "$name" "$(sed -n 's/^Description: //p' "$own/control")"
        LC_ALL=C.UTF-8 "$@" </dev/null | sed -E 's/^== (.*)/.SH "\U\1"/; t
            s/\\/\\e/g; s/-/\\-/g; /^ *$/d; s/^([A-Z][a-z]+):$/.SS \1/
            s/^  (([^ ]+ )*[^ ]+)  +/.TP\n\\fB\1\\fR\n\\\&/; s/^ +/\\\&/'
    } | gzip -9n | install -Dm 644 /dev/stdin "$root/usr/share/man/man1/$name.1.gz"
}

# help_of PROGRAM [WORD...]: its help, and that of all commands below it.
help_of() {
    local help below title=("$name" "${@:2}")
    help=$("$@" --help </dev/null)
    printf '== %s\n%s\n' "${title[*]}" "$help"
    while read -r below _; do help_of "$@" "$below"; done < <(sed -n '/^Commands:/,$ s/^  \([a-z-]\+\).*/\1/p' <<<"$help")
}

read_release_key() {
    if [[ -e $key ]]; then
        gpg --batch --quiet --import "$key" || true
        [[ -n $(gpg --quiet --list-secret-keys) ]] || stop "--sign: $key is no secret OpenPGP key. Name a new file to create one."
        return
    fi
    [[ ! -e $repository/key.gpg ]] || stop "--sign: there is no $key. Name the key that $repository was signed with: nodes trust no other."
    make_release_key "$key"
}

# make_release_key FILE
make_release_key() {
    # Older than any commit: a signature has its commit's time, and must not be older than its key.
    gpg --batch --quiet --faked-system-time '20200101T000000!' --passphrase '' \
        --quick-generate-key 'NannyOrleans release' ed25519 sign never 2>/dev/null
    (umask 077 && gpg --batch --armor --export-secret-keys >"$1")
    say "Created the release key $1. Keep it, but not on the server, because upgrades must be signed with it"
}

# print_installer_command DIRECTORY URL OPTION...: the installer checks the packages, so this command has to check the installer.
print_installer_command() {
    echo "curl -fsSL $2/setup.sh -o nanny-setup.sh && echo '$(sha256sum <"$1/setup.sh" | cut -c 1-64)  nanny-setup.sh' | sha256sum -c" \
        "&& bash nanny-setup.sh ${*:3}"
}

# sign_repository DIRECTORY: makes the packages there a flat apt repository.
sign_repository() {
    local signed said
    signed=$({ gpg --quiet --with-colons --list-secret-keys | awk -F : '/^(sec|ssb):/ { print $6 }'; echo "$SOURCE_DATE_EPOCH"; } |
        sort -n | tail -n 1)
    (cd "$1" && dpkg-scanpackages --multiversion . 2>/dev/null | sed 's|^Filename: [.]/|Filename: |' >Packages)
    said=$(printf 'Origin: NannyOrleans\nDate: %s\nSHA256:\n %s %s Packages\n' \
        "$(date -R -d "@$SOURCE_DATE_EPOCH")" "$(sha256sum <"$1/Packages" | cut -c 1-64)" "$(stat -c %s "$1/Packages")" |
        gpg --yes --faked-system-time "$signed!" --digest-algo SHA512 --clearsign --output "$1/InRelease" 2>&1) || stop "$said"
    gpg --export >"$1/key.gpg"
    install deploy/install.sh "$1/"
}

# The server's package on a minimal Debian, as an archive for `docker load` and `podman load`. It takes no engine and no registry.
make_image() {
    local root=$staging/image archive=$staging/archive
    say "The image"
    need_packages mmdebstrap jq
    # Unlike debootstrap, it also installs the security updates since Debian's last point release.
    unshare --mount mmdebstrap --mode=root --format=directory --variant=minbase --include=ca-certificates,tzdata,postgresql-client \
        trixie "$root" </dev/null || stop "mmdebstrap could not make the image's Debian."
    rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/var/lib/apt/lists/* "$root"/etc/{hostname,resolv.conf}
    cp -a "$staging/nannyorleans-amd64/usr/lib/nannyorleans/packaged" "$root/opt/nannyorleans"
    install -D deploy/ready.sh "$root/usr/local/bin/nanny-ready"
    install -d -m 700 -o 1654 -g 1654 "$root/var/lib/nannyorleans"
    mkdir "$archive"
    tar --numeric-owner --sort=name --exclude './dev/*' -C "$root" -cf "$archive/layer.tar" .
    jq -n --arg layer "sha256:$(sha256sum <"$archive/layer.tar" | cut -c 1-64)" '{
        architecture: "amd64", os: "linux", rootfs: { type: "layers", diff_ids: [$layer] },
        config: { User: "1654:1654", Entrypoint: ["/opt/nannyorleans/nanny-api"],
            Env: ["PATH=/usr/local/bin:/usr/bin", "NANNY_Silo__DataDirectory=/var/lib/nannyorleans"],
            ExposedPorts: { "8090/tcp": {} }, Volumes: { "/var/lib/nannyorleans": {} } } }' >"$archive/config.json"
    jq -n --arg tag "nannyorleans:${version//\~/-}" '[{ Config: "config.json", RepoTags: [$tag], Layers: ["layer.tar"] }]' \
        >"$archive/manifest.json"
    # Not compressed: Debian 12's skopeo fails on that.
    tar -C "$archive" -cf "$repository/nannyorleans_${version}_image.tar" manifest.json config.json layer.tar
}
