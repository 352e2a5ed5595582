#!/usr/bin/env bash
# A client of the REST API in TypeScript, made from the OpenAPI document by a generator that others use, too.
#   client.sh install             brings the generator, once for each version of it
#   client.sh make DOCUMENT DIR   makes the client in DIR and compiles patch.ts with it; prints what speaks against the document, else nothing
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
version=$(cat "$here"/{package-lock.json,openapi-ts.config.cjs} | sha256sum)
tools=${XDG_CACHE_HOME:-${HOME:?}/.cache}/nanny/client-${version:0:16}

install() {
    [[ ! -d $tools ]] || return 0
    mkdir -p "${tools%/*}"
    local new
    new=$(mktemp -d "$tools.XXXXXX")
    cp "$here"/package{,-lock}.json "$here/openapi-ts.config.cjs" "$new"
    npm ci --prefix "$new" --ignore-scripts --no-audit --no-fund --loglevel=error >&2
    mv -T "$new" "$tools" 2>/dev/null || rm -rf "$new" # another was faster
}

case ${1:-} in
    install) install ;;
    make)
        install
        document=$(readlink -f "$2")
        mkdir -p "$3"
        output=$(readlink -f "$3")
        cp "$here"/{patch.ts,tsconfig.json} "$output"
        cd "$tools"
        said=$(DOCUMENT=$document OUTPUT=$output/client node_modules/.bin/openapi-ts -f openapi-ts.config.cjs 2>&1) || { echo "$said"; exit 1; }
        # It has no way to say nothing but what is wrong.
        printf '%s\n' "$said" | sed 's/\x1b\[[0-9;]*m//g' | grep -vE "^$|^@hey-api/openapi-ts v|Generating from 1 input:|^\[Job 1\] (  \[1\] |~ Generating\.\.\.$|✓ )" || true
        node_modules/.bin/tsc --project "$output"
        ;;
    *) sed -n '2,4s/^# //p' "$0" >&2; exit 2 ;;
esac
