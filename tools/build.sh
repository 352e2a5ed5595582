# shellcheck shell=bash
# Programs and systems that tests, demo and benchmarks start. A part of ./nanny.

# One compiler process for all projects: a clean build takes a quarter of the time. It is ended with the script.
build_options=(--configuration Release --nologo -p:UseSharedCompilation=true)

# compile WORD...: dotnet, for a build. Compilers make much garbage and end soon, so it is collected seldom and by one thread.
# Only code that is called very often is worth compiling a second time. Programs that are tested do not get these settings.
compile() {
    DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x10000000 \
        DOTNET_TieredPGO=0 DOTNET_TC_CallCounting=1 DOTNET_TC_CallCountThreshold=0x400 dotnet "$@" "${build_options[@]}"
}

# build_projects PROJECT_FILE...: builds them and what they need in one go. Analyzers are for lint.
build_projects() {
    local list
    list=$(printf '"%s", ' "$@")
    mkdir -p artifacts
    echo "{ \"solution\": { \"path\": \"../$solution\", \"projects\": [ ${list%, } ] } }" >artifacts/chosen.slnf
    quiet_build build artifacts/chosen.slnf "${checked[@]}"
}

# publish PROJECT DIRECTORY [OPTION...]: a program as the packages have it, with all of .NET that it needs.
publish() { quiet_build publish "src/$1" "${checked[@]}" --self-contained --output "${@:2}"; }

# publish_built PROJECT: the same for this machine, in artifacts, without compiling again what is built.
# No test reads the symbols of a native program. The SDK leaves them out only when the command line says so.
publish_built() {
    quiet_build publish "src/$1" "${checked[@]}" -p:PublishBuilt="$1" -p:NativeDebugSymbols=false --output "artifacts/${1,,}"
}

build_server() { publish_built Api; }

# Gives the server our libraries that were just compiled beforehand for nannyctl. They would come out the same, byte for byte.
share_compiled_libraries() {
    local compiled=obj/Release/net11.0/R2R
    mkdir -p "src/Api/$compiled"
    cp -pu "src/Ctl/$compiled"/NannyOrleans.*.dll "src/Api/$compiled"
}

# A silo as it is built, with what of it is the same in the server from there, where it was compiled beforehand.
build_silo() {
    local library name
    rm -rf artifacts/silo
    cp -a src/Silo/bin/Release/net11.0 artifacts/silo
    for library in artifacts/silo/*.dll; do
        name=${library##*/}
        if [[ -e artifacts/api/$name ]]; then cp -p "artifacts/api/$name" "$library"; fi
    done
}

# The lab as a native binary, which starts in a tenth of the time; where it cannot be made, the tests take the one that was built.
build_lab() {
    rm -rf artifacts/lab
    can_be_native || return 0
    publish_built Lab
    touch artifacts/lab/nanny-lab
}

# The native agent, if it is older than its sources; its command is in the array agent.
build_agent() {
    agent=(artifacts/agent/nannyagent)
    if ! can_be_native; then
        echo "Without clang and zlib1g-dev the agent is not built as a native binary; it runs on the .NET runtime here."
        quiet_build build src/Agent
        agent=(dotnet src/Agent/bin/Release/net11.0/nannyagent.dll)
    elif [[ ! -x ${agent[0]} || -n $(find src/{Agent,Health,Scripts,Protocol,Readers} Directory.* -newer "${agent[0]}" -not -path '*/bin/*' -not -path '*/obj/*' -type f -print -quit) ]]; then
        publish_built Agent
        touch "${agent[0]}"
    fi
    agent[-1]=$PWD/${agent[-1]}
}

# Says nothing but what went wrong.
quiet_build() {
    local output
    output=$(compile "$@" --verbosity quiet 2>&1) || stop "$output"
}

# `./nanny lint` runs the analyzers. It compiles again what was built without them.
checked=(-p:RunAnalyzers=false)

# Whether there is one that is not older than its sources.
lab_is_native() {
    [[ -x artifacts/lab/nanny-lab && -z $(find src/Lab Directory.* -newer artifacts/lab/nanny-lab -not -path '*/bin/*' -not -path '*/obj/*' -type f -print -quit) ]]
}

can_be_native() { [[ -e /usr/include/zlib.h ]] && command -v clang >/dev/null; }

# make_bases NAME...: makes the systems that containers and tests stand on, where they are missing, while the caller goes on compiling.
make_bases() {
    find_lab
    lab_bases "$@" &
    bases=$!
}

# Sets lab_program, and builds it where there is no native one.
find_lab() {
    lab_program=artifacts/lab/nanny-lab
    if ! lab_is_native; then
        lab_program=src/Lab/bin/Release/net11.0/nanny-lab
        build_projects src/Lab/Lab.csproj
    fi
}

# Without root containers are simulated, and tests with real ones are skipped. The limit ends a download that hangs.
lab_bases() {
    if [[ $EUID -eq 0 ]] && command -v mmdebstrap >/dev/null; then timeout -k 30 2h "$lab_program" bases "$@" >/dev/null; fi
}

need_node() {
    [[ $(node --version 2>/dev/null || true) =~ ^v([0-9]+) && ${BASH_REMATCH[1]} -ge 26 ]] ||
        stop "The end-to-end tests need Node.js 26 or later, which Debian doesn't have. See https://nodejs.org/en/download"
}

# What makes a client of the REST API. Where it can't be brought, the test tries once more and says why.
bring_generator() {
    tests/EndToEnd.Tests/GeneratedClient/client.sh install >/dev/null 2>&1 || true
}

# What could not be made is tried once more by the one that needs it, who then says why it cannot be.
await_bases() { [[ -z ${bases:-} ]] || wait "$bases" || true; }

end_compiler() { dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1 || true; }
