# shellcheck shell=bash
# A release: all that people download for one tag, and the keys that sign it. A part of ./nanny.

# Hosts pin both keys, so a release with another one would be refused by all who have the release before.
fingerprints=deploy/release-keys.txt
releasing=docs/development/releasing.md

keys_command() {
    [[ $# -eq 1 && $1 != -* ]] || refuse "usage: ./nanny keys DIRECTORY"
    local keys found
    keys=$(cd "$caller" && realpath -m -- "$1")
    [[ $keys/ != "$PWD"/* ]] || stop "The keys are secret. Name a directory outside this clone."
    [[ ! -e $fingerprints ]] || stop "$fingerprints names the keys of the releases already. Hosts accept no others. See $releasing"
    begin_signing
    (umask 077 && mkdir -p "$keys")
    [[ -e $keys/release.key ]] || make_release_key "$keys/release.key"
    [[ -e $keys/scripts.key ]] || (umask 077 && openssl ecparam -name prime256v1 -genkey -noout -out "$keys/scripts.key")
    found=$(read_keys)
    echo "$found" | tee "$fingerprints"
    say "Commit $fingerprints. Keep a copy of $keys: without it no host gets an upgrade"
}

release_command() {
    local tag='' keys='' address='' repository='' product
    product=$(product_version)
    read_release_options "$@"
    check_tag
    begin_signing
    changes >"$signing/changes"
    [[ -s $signing/changes ]] ||
        stop "CHANGELOG.md has no section for $product. Write one below the line '## $product ($(date +%F))', commit it, and move the tag."
    check_keys
    grep -qsx "repository=''" deploy/proxmox/setup.sh || stop "deploy/proxmox/setup.sh has no line repository='' for the address."
    [[ ! -e $repository ]] || stop "$repository exists. Remove it, or name another directory with --repository."
    [[ $EUID -eq 0 ]] || stop "A release needs root, for the image."

    # The directory gets its name when it is whole.
    umask 022
    mkdir -p "${repository%/*}"
    unfinished=$(mktemp -d "$repository.unfinished-XXXXXX")
    chmod 755 "$unfinished"
    [[ ! -e $script_signatures ]] || cp -p "$script_signatures" "$signing/signatures.json"
    ./nanny sign "$keys/scripts.key"
    ./nanny package --repository "$unfinished" --sign "$keys/release.key" --arm64 --image

    say "The notes, the list of what is inside, and the checksums"
    sed -i "s|^repository=''\$|repository='$address'|" "$unfinished/setup.sh"
    notes >"$unfinished/NOTES.md"
    write_sbom "$unfinished"
    (cd "$unfinished" && LC_ALL=C && sha256sum -- *) >"$signing/SHA256SUMS"
    mv "$signing/SHA256SUMS" "$unfinished/"
    gpg --batch --quiet --armor --digest-algo SHA512 --detach-sign "$unfinished/SHA256SUMS"
    mv -T "$unfinished" "$repository"
    say "Release $tag is in $repository. Publish all its files at $address"
}

read_release_options() {
    while [[ $# -gt 0 ]]; do
        [[ $# -gt 1 || ! $1 =~ ^--(keys|address|repository)$ ]] || refuse "$1 needs a value. See ./nanny help"
        case $1 in
            --keys) keys=$(cd "$caller" && realpath -m -- "$2"); shift ;;
            --repository) repository=$(cd "$caller" && realpath -m -- "$2"); shift ;;
            --address) address=${2%/}; shift ;;
            --help | -h) usage; exit ;;
            -*) refuse "Unknown option: $1. See ./nanny help" ;;
            *)
                [[ -z $tag ]] || refuse "Give one tag. See ./nanny help"
                tag=$1
                ;;
        esac
        shift
    done
    [[ -n $tag && -n $keys && -n $address ]] || refuse "usage: ./nanny release TAG --keys DIRECTORY --address URL [--repository DIRECTORY]"
    # It goes into a script for root.
    [[ $address =~ ^https?://[][A-Za-z0-9._:/-]+$ ]] || refuse "--address must be where the files will be, such as https://example.com/repo"
    : "${repository:=$PWD/artifacts/$tag}"
}

check_tag() {
    local changed
    [[ $tag == "v$product" ]] ||
        stop "The tag is $tag, but the version is $product. Use the tag v$product, or change <Version> in Directory.Build.props."
    changed=$(git status --porcelain --untracked-files=normal) || stop "A release is made from a git clone."
    [[ -z $changed ]] || stop "$changed"$'\n'"These files differ from the commit. Commit or remove them."
    [[ $(git rev-parse --quiet --verify "refs/tags/$tag^{commit}") == "$(git rev-parse HEAD)" ]] ||
        stop "This commit does not have the tag $tag. Check that tag out, or make it: git tag $tag"
}

check_keys() {
    local found
    [[ -e $fingerprints ]] || stop "There is no $fingerprints. Before the first release, run ./nanny keys DIRECTORY and commit that file."
    found=$(read_keys)
    diff "$fingerprints" - <<<"$found" >&2 || stop "These are not the keys of $fingerprints. Hosts accept no others. See $releasing"
}

# Prints the fingerprints of the keys in $keys. After it, gpg signs with the release key.
read_keys() {
    local name release scripts
    for name in release.key scripts.key; do
        grep -qs . "$keys/$name" || stop "$keys/$name is missing or empty. Put the key of the releases there. See $releasing"
    done
    gpg --batch --quiet --import "$keys/release.key" 2>/dev/null || true
    gpg --batch --quiet --pinentry-mode error --sign <<<'' >/dev/null 2>&1 ||
        stop "$keys/release.key can't sign. It must be a secret OpenPGP key without a passphrase."
    openssl pkey -in "$keys/scripts.key" -passin pass: -noout -text 2>/dev/null | grep prime256v1 >/dev/null ||
        stop "$keys/scripts.key can't sign. It must be an ECDSA P-256 private key without a passphrase."
    release=$(gpg --export | sha256sum)
    scripts=$(openssl pkey -in "$keys/scripts.key" -pubout -outform DER | sha256sum)
    printf 'release.key %s\nscripts.key %s\n' "${release%% *}" "${scripts%% *}"
}

begin_signing() {
    need_packages gpg gpg-agent openssl jq
    signing=$(mktemp -d) unfinished=''
    export GNUPGHOME=$signing/gnupg
    mkdir -m 700 "$GNUPGHOME"
    trap end_signing EXIT
}

end_signing() {
    if [[ -n $unfinished ]]; then
        # A later build must not claim the release's signatures, nor fail on them once a script changes.
        rm -rf "$unfinished" "$script_signatures"
        [[ ! -e $signing/signatures.json ]] || cp "$signing/signatures.json" "$script_signatures"
    fi
    gpgconf --kill all
    rm -rf "$signing"
}

# The changelog's section of this version; nothing while its heading has no date. A release's page breaks each line that is broken here,
# and does not have the files that are linked.
changes() {
    sed -nE "/^## ${product//./[.]} \([0-9]{4}-[0-9]{2}-[0-9]{2}\)\$/,/^## /{/^## /!p}" CHANGELOG.md | sed '/./,$!d' |
        sed -zE 's/\n +([^ -])/ \1/g; s/\[([^]]+)\]\(([^):]+)\)/\1 (\2)/g; s/\n+$/\n/'
}

notes() {
    cat <<END
To install, run this as root on a Proxmox VE host:

\`\`\`sh
$(print_installer_command "$unfinished" "$address" --key "$(sed -n 's/^release[.]key //p' "$fingerprints")")
\`\`\`

END
    cat "$signing/changes"
}
