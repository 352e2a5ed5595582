#!/bin/sh
# Downloads one release of a program into a directory: fetch.sh TARGET SOURCE PACKAGE PROGRAM VERSION SCRATCH
# SOURCE is Debian, CondaForge or Npm. Downloads that share SCRATCH also share apt's indexes.
# TARGET gets the files VERSION and PROGRAM. A program that needs more files is a link into the directory "tree" beside it.
set -eu
umask 022
target=$1 source=$2 package=$3 program=$4 wanted=$5 scratch=$6
version=${wanted%+}
work=$scratch/$program-$version
mkdir -p "$work"
trap 'rm -rf "$work"' EXIT
cd "$work"

run_apt() {
    apt-get -qq -o Dir::Etc::SourceList="$scratch/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$scratch/lists" \
        -o Dir::Cache="$scratch" -o Dir::Cache::pkgcache=pkgcache.bin -o Dir::State::status=/dev/null -o APT::Sandbox::User=root "$@"
}

fetch_from_debian() {
    if [ ! -d "$scratch/lists" ]; then
        # shellcheck disable=SC2016 # apt's variable
        mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
        for suite in bookworm trixie forky; do
            echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $suite main"
        done >"$scratch/sources.list"
        mkdir -p "$scratch/lists/partial"
        run_apt update --error-on=any
    fi

    # Any revision will do, because Debian rebuilds Go programs and then drops the earlier build.
    if ! run_apt download "$package=$version-*" && ! run_apt download "$package=$version+*"; then
        # A version that ends in "+" accepts a later one.
        [ "$wanted" != "$version" ] || exit 1
        run_apt download "$package"
        version=$(dpkg-deb --field ./*.deb Version | sed 's/^.*://; s/[-+].*//')
        dpkg --compare-versions "$version" gt "${wanted%+}"
    fi
    dpkg-deb --extract ./*.deb .
    install usr/*bin/"$program" "$target"
}

fetch_from_conda_forge() {
    micromamba create --yes --quiet --prefix "$work/tree" --relocate-prefix "/usr/lib/$program" \
        --override-channels --channel conda-forge "$package==$version"
    set -- "tree/bin/$program"
    if [ "$package" = postgresql ]; then
        set -- "$@" tree/bin/initdb tree/bin/psql tree/lib/plpgsql.so tree/lib/dict_snowball.so tree/lib/hstore.so
        cp -rL --parents tree/share/*.* tree/share/extension tree/share/timezonesets tree/share/tsearch_data "$target"
    fi
    libraries=$(ldd "$@" | sed -n "s,.*=> $work/.*/\([^/ ]*\) .*,tree/lib/\1,p" | sort -u)
    if [ -z "$libraries" ]; then
        install "$1" "$target"
        return
    fi
    # shellcheck disable=SC2086 # a list
    cp -L --parents "$@" $libraries "$target"
    ln -s "$1" "$target/$program"
}

fetch_from_npm() {
    # The dependencies are those of the day after the release, so that they are pinned too.
    released=$(npm view "$package" time --json | python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]][:10])' "$version")
    npm install --prefix "$target/tree" --ignore-scripts --omit optional --no-audit --no-fund --no-update-notifier --loglevel error \
        --before "$(date --date "$released + 2 days" +%F)" "$package@$version"
    # Nothing reads these, and each snapshot would copy them.
    find "$target/tree" -type f \( -name '*.map' -o -name '*.d.ts' \) -delete
    ln -s "tree/node_modules/.bin/$program" "$target/$program"
}

case $source in
    Debian) fetch_from_debian ;;
    CondaForge) fetch_from_conda_forge ;;
    Npm) fetch_from_npm ;;
esac
echo "$version" >"$target/VERSION"
