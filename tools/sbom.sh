# shellcheck shell=bash
# The list of what is inside a release's files (SBOM), in CycloneDX 1.6. A part of ./nanny.

# write_sbom DIRECTORY: of the packages and the image there, which were built last.
write_sbom() {
    local file downloads=("$1"/*.deb "$1"/*_image.tar) version lists=$signing/lists
    version=$(dpkg-deb --field "${downloads[0]}" Version)
    mkdir "$lists"
    for file in "${downloads[@]}"; do
        list_contents "$file" "$lists/${file##*/}"
        jq -Rn --arg file "${file##*/}" --arg sum "$(sha256sum <"$file" | cut -c 1-64)" '{ $file, $sum, inside: [inputs | split("\t")] }' \
            <"$lists/${file##*/}" >>"$lists/all.json"
    done
    jq -s --arg version "$version" --arg time "$(date -u -d "@$(git log -1 --format=%ct)" +%FT%TZ)" '
        def reference: if .[4] == "" then .[1] else .[4] end;
        def component: { "bom-ref": reference, type: .[0], name: .[1], version: .[2], licenses: [{ expression: .[3] }], purl: .[4] }
            | del(.[] | select(. == "" or . == [{ expression: "" }]));
        def download: { "bom-ref": .file, type: (if .file | endswith(".deb") then "application" else "container" end),
            name: .file, $version, hashes: [{ alg: "SHA-256", content: .sum }] };
        {
            bomFormat: "CycloneDX", specVersion: "1.6", version: 1,
            metadata: { timestamp: $time, component: { "bom-ref": "NannyOrleans", type: "application", name: "NannyOrleans", $version } },
            components: (map(download) + (map(.inside[]) | unique | map(component))),
            dependencies: ([{ ref: "NannyOrleans", dependsOn: map(.file) }]
                + map({ ref: .file, dependsOn: (.inside | map(reference) | unique) }))
        }' "$lists/all.json" >"$1/nannyorleans_${version}_sbom.cdx.json"
}

# list_contents FILE LIST: writes a line for each part: type, name, version, licence and package URL, with tabs between them.
list_contents() {
    local name=${1##*/} runtime=linux-x64 built=artifacts/package-build
    [[ $name != *_arm64.deb ]] || runtime=linux-arm64
    case $name in
        nannyagent_*)
            # A native program has no list of its libraries. That of its build names the usual runtime in the place of the native one.
            sed 's/App[.]Runtime[.]linux/App.Runtime.NativeAOT.linux/g' "$built/bin/Agent/release_$runtime/nannyagent.deps.json" |
                libraries_of
            ;;
        nannyctl_*) dpkg-deb --fsys-tarfile "$1" | tar -xO ./usr/lib/nannyctl/nannyctl.deps.json | libraries_of ;;
        nannyorleans_*.deb)
            dpkg-deb --fsys-tarfile "$1" | tar -xO ./usr/lib/nannyorleans/packaged/nanny-api.deps.json | libraries_of
            server_parts
            ;;
        *)
            tar -xOf "$1" layer.tar | tar -xO ./opt/nannyorleans/nanny-api.deps.json | libraries_of
            server_parts
            tar -xOf "$1" layer.tar | tar -xO ./var/lib/dpkg/status | debian_parts
            ;;
    esac >"$2"
}

# Reads a deps.json. A package without files of its own is not inside.
libraries_of() {
    local libraries type id version
    libraries=$(jq -r '.libraries as $all | .targets[.runtimeTarget.name] | to_entries[] | select(.value.runtime or .value.native)
        | "\($all[.key].type) \(.key | ltrimstr("runtimepack.") | sub("/"; " "))"')
    [[ -n $libraries ]] || stop "$name has no list of its libraries."
    while read -r type id version; do
        case $type in
            package) nuget_part library "$id" "$version" ;;
            runtimepack) nuget_part framework "$id" "$version" ;;
            project) copied_parts "$id" ;;
        esac
    done <<<"$libraries"
}

# nuget_part TYPE ID VERSION
nuget_part() {
    local licence
    : "${nuget_folder:=$(packages_folder)}"
    licence=$(licence_of "$nuget_folder/${2,,}/$3/${2,,}.nuspec")
    [[ $licence =~ ^($free_licences)$ ]] || stop "The licence of $2 $3 in $name is not known, or is none of $(words_of "$free_licences")."
    printf '%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$3" "$licence" "pkg:nuget/$2@$3"
}

# copied_parts PROJECT: the works of others that this repository has a copy of. They are the licence table's rows without a version.
copied_parts() {
    awk -F ' *[|] *' -v project="$1" '$3 == "-" && $5 == project { sub(/ [(].*/, "", $2); print "data\t" $2 "\t\t" $4 "\t" }' \
        docs/development/dependencies.md
}

# Blazor's scripts, which are no library, and the agents that the server gives to hosts.
server_parts() {
    local id=Microsoft.AspNetCore.App.Internal.Assets version
    version=$(jq -r --arg id "$id/" '.libraries | keys[] | select(startswith($id)) | ltrimstr($id)' "$built/obj/Api/project.assets.json")
    nuget_part library "$id" "$version"
    cat "$lists"/nannyagent_*
}

# Reads dpkg's status file. Debian names no licences there; each package has them in /usr/share/doc.
debian_parts() {
    jq -Rrs 'split("\n\n")[] | [splits("\n") | capture("^(?<key>[A-Za-z]+): (?<value>.*)")] | from_entries | select(.Package)
        | ["library", .Package, .Version, "", "pkg:deb/debian/\(.Package | @uri)@\(.Version | @uri)?arch=\(.Architecture)&distro=debian-13"]
        | @tsv'
}
