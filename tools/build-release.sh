#!/usr/bin/env bash
# build-release.sh COMMIT: builds the server, the agent and nannyctl of an earlier release, once, and prints the folder that has them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. tools/build.sh
commit=${1:?usage: build-release.sh COMMIT}

# All clones share root's builds, like the base systems. The name changes with this script, which is their recipe.
cache=$PWD/artifacts/releases
if [[ $EUID -eq 0 ]]; then cache=/var/cache/nanny-releases; fi
built=$cache/$commit-$(sha256sum <tools/build-release.sh | cut -c 1-8)

# Several tests may ask at once.
mkdir -p "${built%/*}"
exec 9>"$built.lock"
flock 9

if [[ ! -d $built/Ctl ]]; then
    if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
        echo "This clone does not have commit $commit. Run: git fetch --unshallow" >&2
        exit 1
    fi

    # Outside this repository, whose settings would otherwise apply to that build.
    work=$(mktemp -d)
    trap 'rm -rf "$work"; end_compiler' EXIT
    git archive "$commit" | tar -x -C "$work"

    # Build with the current SDK, self-contained, so that the release runs on the runtime that it was written for.
    cp global.json "$work"
    for project in Api Agent Ctl; do
        # The compiler outlives a build, so it must not get the lock.
        (cd "$work" && compile build "src/$project" "${checked[@]}" --use-current-runtime --self-contained --output "built/$project" \
            -p:PublishAot=false -nodeReuse:false >&2 9>&-)
    done

    rm "$work"/built/Api/*.staticwebassets.runtime.json # it names the sources, which are about to go; no test needs these styles
    rm -rf "$built" "$built.new"
    mv "$work/built" "$built.new"
    mv "$built.new" "$built"
fi

echo "$built"
