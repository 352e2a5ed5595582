#!/usr/bin/env bash
# release-clone.sh DIRECTORY: makes a clone there that is ready for release 1.2.3, with its keys and with stand-ins for what takes minutes:
# the compiler, lintian and mmdebstrap. Under their names this script is the stand-in. git, dpkg, gpg, openssl and jq are the real ones.
set -euo pipefail

# deps_json PROJECT [KEY=TYPE...]: each has a file of its own. Only.A.Name has none.
deps_json() {
    printf '%s\n' "$1/1.2.3=project" "${@:2}" | jq -Rn '[inputs | split("=")] | {
        runtimeTarget: { name: "net" },
        targets: { net: (map({ (.[0]): { runtime: { "a.dll": {} } } }) | add + { "Only.A.Name/1.0.0": {} }) },
        libraries: (map({ (.[0]): { type: .[1] } }) | add + { "Only.A.Name/1.0.0": { type: "package" } }) }'
}

publish() {
    local project=${2#src/} output runtime built=artifacts/package-build
    output=$(printf '%s\n' "$@" | sed -n '/^--output$/{n;p}')
    runtime=$(printf '%s\n' "$@" | sed -n '/^--runtime$/{n;p}')
    local framework=runtimepack.Microsoft.NETCore.App.Runtime.$runtime/10.0.1=runtimepack
    mkdir -p "$output" "$built/obj/$project" "$built/bin/$project/release_$runtime"
    echo '{ "libraries": { "Microsoft.AspNetCore.App.Internal.Assets/10.0.1": {} } }' >"$built/obj/$project/project.assets.json"
    case $project in
        Agent)
            install /bin/true "$output/nannyagent"
            deps_json nannyagent For.Agent/1.0.0=package "$framework" >"$built/bin/Agent/release_$runtime/nannyagent.deps.json"
            ;;
        Ctl)
            install /bin/true "$output/nannyctl"
            deps_json nannyctl For.Ctl/1.0.0=package "$framework" >"$output/nannyctl.deps.json"
            ;;
        Api)
            touch "$output"/nanny-api{,.staticwebassets.endpoints.json}
            cp src/Scripts/signatures.json "$output/"
            deps_json nanny-api For.Server/1.0.0=package NannyOrleans.Domain/1.2.3=project "$framework" >"$output/nanny-api.deps.json"
            ;;
    esac
}

make_clone() {
    local self source name
    self=$(realpath "$0") source=$(realpath "$(dirname "$0")/../..")
    mkdir -p "$1"/{bin,clone/{docs,src/{Scripts,Api/obj}}}
    for name in dotnet dpkg-query mmdebstrap unshare lintian strip aarch64-linux-gnu-strip; do ln -s "$self" "$1/bin/$name"; done
    for name in For.{Agent,Ctl,Server}/1.0.0 Microsoft.NETCore.App.Runtime{,.NativeAOT}.linux-{x64,arm64}/10.0.1 \
        Microsoft.AspNetCore.App.Internal.Assets/10.0.1; do
        name=${name,,}
        install -D /dev/stdin "$1/nuget/$name/${name%/*}.nuspec" <<<'<license type="expression">MIT</license>'
    done

    cd "$1/clone"
    cp -r "$source"/{nanny,tools,deploy,LICENSE,.gitignore} .
    mkdir docs/development
    cp "$source/docs/development/dependencies.md" docs/development/
    jq -n --arg folder "$1/nuget" '{ packageFolders: { ($folder): {} } }' >src/Api/obj/project.assets.json
    echo '<Version>1.2.3</Version>' >Directory.Build.props
    printf '%s\n\n' '# Changelog' '## 1.3.0 (unreleased)' '- Later.' '## 1.2.3 (2026-01-31)' '### Updates' \
        $'- One line\n  in [two](docs/two.md).\n- Another.' '## 1.2.2 (2026-01-01)' '- Earlier.' >CHANGELOG.md
    rm -f deploy/release-keys.txt
    PATH=$1/bin:$PATH ./nanny keys "$1/keys"
    git init --quiet
    git config user.name Test
    git config user.email test@example.invalid
    git add .
    git commit --quiet --message Release
    git tag v1.2.3
}

case ${0##*/},${1:-} in
    release-clone.sh,*) make_clone "$1" ;;
    dotnet,--list-sdks) echo 11.0.100 ;;
    dotnet,run) echo 'echo updated' >"${*: -1}/update.sh" ;;
    dotnet,publish) publish "$@" ;;
    dpkg-query,*) printf installed ;;
    unshare,*) exec "${@:2}" ;;
    mmdebstrap,*)
        mkdir -p "${*: -1}"/{opt,var/lib/dpkg}
        printf 'Package: %s\nVersion: %s\nArchitecture: amd64\nDescription: a\n Version: 0\n\n' \
            libstdc++6 12.2.0-14+deb12u1 zlib1g 1:1.2.13 >"${*: -1}/var/lib/dpkg/status"
        ;;
esac
