# shellcheck shell=bash
# The packages that the projects use: their licences and known vulnerabilities. A part of ./nanny.

licences_command() {
    need_sdk
    need_packages jq
    trap 'rm -f docs/development/dependencies.md.new; end_compiler' EXIT
    dotnet restore "$solution" --nologo --verbosity quiet
    dependencies >docs/development/dependencies.md.new
    mv docs/development/dependencies.md.new docs/development/dependencies.md
    say "docs/development/dependencies.md has $(grep -c '^| [A-Za-z]' docs/development/dependencies.md) lines"
}

free_licences='MIT|Apache-2[.]0|BSD-2-Clause|BSD-3-Clause|PostgreSQL|OFL-1[.]1|public domain'

# Used and not given away: one that asks something of who passes it on asks nothing of us. axe-core, which looks for barriers, has it.
test_licences="$free_licences|MPL-2[.]0"

# What makes a client of the REST API in the end-to-end tests, and what that needs.
npm_locks=(tests/EndToEnd.Tests/*/package-lock.json)

# docs/development/dependencies.md as it has to be, by what was restored last.
dependencies() {
    echo "# Packages and their licences"
    echo
    echo "Written by \`./nanny licences\` from what the projects ask for; \`./nanny lint\` fails where it is out of date or a licence is not a free one"
    echo "($(words_of "$free_licences"); in tests and benchmarks also $(words_of "${test_licences#"$free_licences|"}")). What chooses them is in docs/decisions/libraries.md. Beside these stands .NET itself (MIT)."
    echo
    echo "## In what is delivered"
    echo
    package_table true
    echo '| Data of endoflife.date (copyright 2020 endoflife.date contributors) | - | MIT | NannyOrleans.Domain |'
    echo '| Inter, a font (copyright 2016 The Inter Project Authors; licence in wwwroot/fonts/OFL.txt) | - | OFL-1.1 | nanny-api |'
    echo
    echo "## In tests and benchmarks alone"
    echo
    package_table false
    # Of the npm packages those that are asked for by name; lint looks at the licences of the rest, too.
    jq -r '.packages as $all | $all[""].dependencies | keys[] | $all["node_modules/" + .] as $one | "| \(.) | \($one.version) | \($one.license) | NannyOrleans.EndToEnd.Tests |"' "${npm_locks[@]}"
}

# package_table DELIVERED: the packages of the projects in src, or those of all others that are not among them.
package_table() {
    local id version needed specification
    echo '| Package | Version | Licence | Needed by |'
    echo '|---|---|---|---|'
    jq -rn --argjson delivered "$1" '
        [inputs
            | (.project.restore.projectPath | test("/src/[^/]*/[^/]*$")) as $src
            | .project.restore.projectName as $project
            | (.project.frameworks["net11.0"].dependencies // {}) as $asked
            | ($asked | keys | map(ascii_downcase)) as $direct
            | ($asked | with_entries(select(.value.autoReferenced)) | keys | map(ascii_downcase)) as $sdk
            | (.targets["net11.0"] | with_entries(select(.value.type == "package" and (.key | ascii_downcase | split("/")[0] | IN($sdk[]) | not)))) as $packages
            | $packages | keys[] | split("/") as [$id, $version]
            | { $id, $version, $src, by: (if ($id | ascii_downcase | IN($direct[])) then [$project]
                else [$packages | to_entries[] | select(.value.dependencies // {} | keys | map(ascii_downcase) | index($id | ascii_downcase)) | .key | split("/")[0]] end) }]
        | group_by(.id + "/" + .version)
        | map(select(any(.src) == $delivered) | { id: .[0].id, version: .[0].version, by: (map(select(.src or ($delivered | not)) | .by[]) | unique) })
        | sort_by(.id | ascii_downcase)[] | [.id, .version, (.by[:3] | join(", ")) + (if .by | length > 3 then " and others" else "" end)] | @tsv' {src,tests,bench}/*/obj/project.assets.json |
        while IFS=$'\t' read -r id version needed; do
            specification=$(packages_folder)/${id,,}/$version/${id,,}.nuspec
            echo "| $id | $version | $(licence_of "$specification") | $needed |"
        done
}

packages_folder() { jq -r '.packageFolders | keys[0]' src/Api/obj/project.assets.json; }

# licence_of NUSPEC: what the package says of itself; of a licence in a file of its own, the MIT licence and SQLite's by their words.
licence_of() {
    local said file
    said=$(sed -n 's/.*<license type="expression">\([^<]*\)<.*/\1/p' "$1" 2>/dev/null)
    if [[ -z $said ]]; then
        file=$(sed -n 's/.*<license type="file">\([^<]*\)<.*/\1/p' "$1" 2>/dev/null)
        if [[ -n $file ]] && tr -s '[:space:]' ' ' <"$(dirname "$1")/$file" 2>/dev/null | grep -q 'Permission is hereby granted, free of charge.*THE SOFTWARE IS PROVIDED "AS IS"'; then said=MIT; fi
        if [[ -n $file ]] && grep -q '^SQLite is Public Domain' "$(dirname "$1")/$file" 2>/dev/null; then said='public domain'; fi
    fi
    echo "${said:-not said}"
}

words_of() { sed 's/\[[.]\]/./g; s/|/, /g' <<<"$1"; }

# What of the list is the same wherever it is restored: of what our projects do not name themselves the version is the package source's choice.
certain() { awk -F ' *[|] *' '/^[|]/ { print $2, ($5 ~ /[Nn]anny/ ? $3 : ""), $4 }' | LC_ALL=C sort -u; }

# Whether an npm package has a licence that is none for tests; prints which.
unfree_generator() {
    jq -r '.packages | del(.[""]) | to_entries[]
        | "\(.key): \(.value.license // "not said")"' "${npm_locks[@]}" |
        grep -vE ": ($test_licences|ISC|Python-2[.]0)$"
}

# unfree LICENCES: whether a package in the tables has none of them; prints which.
unfree() { grep -E '^[|]' | grep -vE "^[|] Package|^[|]---|[|] ($1) [|]"; }

# A package source that knows nothing of vulnerabilities says of every package that it has none. So it is asked first about one that has one.
known_vulnerabilities() {
    local work said known=Newtonsoft.Json version=12.0.1 found='has the following vulnerable packages'
    work=$(mktemp -d)
    printf '<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup><ItemGroup><PackageReference Include="%s" Version="%s" /></ItemGroup></Project>\n' \
        "$known" "$version" >"$work/known.csproj"
    if ! said=$({ timeout 60 dotnet restore "$work/known.csproj" --nologo --verbosity quiet && timeout 60 dotnet list "$work/known.csproj" package --vulnerable; } 2>&1); then
        echo "Not checked: $known $version, of which a vulnerability is known, could not be looked up: $(tail -n 1 <<<"$said")"
    elif ! grep -q "$found" <<<"$said"; then
        echo "Not checked: the package source lists no vulnerabilities, not even for $known $version (GHSA-5crp-9r3c-p9vr)."
    elif ! said=$(timeout 120 dotnet list "$solution" package --vulnerable --include-transitive 2>&1); then
        echo "Not checked: $(tail -n 1 <<<"$said")"
    elif grep -q "$found" <<<"$said"; then
        problem "A package has a known vulnerability." "$said"
    else
        echo "None that the package source knows of."
    fi
    rm -rf "$work"
}
