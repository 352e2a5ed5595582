# shellcheck shell=sh disable=SC2034,SC2154 # application-update.sh sets and reads the variables of an application
# The parts of a helper script that come from npm, PyPI, a clone of git, or a repository of packages. Part of application-update.sh.

# version_at npm|python|git|FILE NAME: prints the installed version; nothing when there is none, or more than one.
version_at() (
    set +f
    case $1 in
        npm)
            for file in "/usr/lib/node_modules/$2" "/usr/local/lib/node_modules/$2" /opt/*/"node_modules/$2"; do
                [ ! -f "$file/package.json" ] || head -c 65536 "$file/package.json" | tr ',' '\n' \
                    | sed -n 's/^[ 	{]*"version" *: *"\([^"]*\)".*/\1/p' | head -n 1
            done
            ;;
        python) python_folders "$2" | sed 's/[.]dist-info$//; s/.*-//' ;;
        git)
            # Git itself would run what the clone's configuration names, and that may belong to the application's user.
            branch=$(branch_of "$2")
            { cat "$2/.git/$branch" || awk -v branch="$branch" '$2 == branch' "$2/.git/packed-refs"; } 2>/dev/null | cut -c 1-12
            ;;
        /*) [ ! -f "$1" ] || head -c 65536 "$1" | tr -d "\"' " | awk -F = -v name="$2" '$1 == name { print $2 }' ;;
    esac | sort -u | awk 'NR == 1 { only = $0 } END { if (NR == 1) print only }'
)

branch_of() { sed -n 's|^ref: \(refs/heads/[A-Za-z0-9._/-]*\)$|\1|p' "$1/.git/HEAD" 2>/dev/null; }

# python_folders PACKAGE: each installed package has a folder NAME-VERSION.dist-info.
python_folders() (
    set +f
    # An earlier installation for the whole system may have stayed beside the environment.
    python_folders_in "$1" /opt/*/.venv/lib /opt/*/venv/lib /opt/*/lib /root/.local/share/uv/tools/*/lib \
        || python_folders_in "$1" /usr/local/lib
)

python_folders_in() {
    package=$1
    shift
    for directory; do printf '%s\n' "$directory"/python3*/*-packages/*.dist-info; done | awk -F / -v package="$package" '
        function plain(text) { text = tolower(text); gsub(/[-_.]+/, "_", text); return text }
        { name = $NF; sub(/-[^-]*[.]dist-info$/, "", name) }
        plain(name) == plain(package) { print; found = 1 }
        END { exit !found }'
}

# The guest's own tools know the registry or mirror that the helper script would install from. Like a version command, they run only
# where commands are allowed. Each part is asked for once in a run.
add_newest_of_guest() {
    : >>"$work/asked"
    awk -F '\t' '$1 ~ /^(npm|python|git):/ && $2 != "" { print $1 }' "$work/found" >"$work/to-ask"
    # shellcheck disable=SC2013 # a place has no blank
    for place in $(cat "$work/to-ask"); do
        cut -f 1 "$work/asked" | grep -qxF -e "$place" || ask_for_newest "${place%%:*}" "${place#*:}"
    done
    awk -F , -v OFS=, '
        FILENAME == ARGV[1] { split($0, field, "\t"); newest[field[1]] = field[2]; next }
        $1 == "part" && $4 == "" && ($3 in newest) { $4 = newest[$3] }
        { print }' "$work/asked" "$work/facts" >"$work/all-facts"
    mv "$work/all-facts" "$work/facts"
    why_not_asked=$(cut -f 3 "$work/asked" | grep . | head -n 1)
    why_no_newest=${why_not_asked:-$why_no_newest}
}

# ask_for_newest npm|python|git NAME: adds a line to the list asked: place, newest version, and why that is not known.
ask_for_newest() {
    answer='' why=$(why_no_commands)
    if [ -n "$why" ]; then
        why="The guest's $1 knows it, but may not be asked. $why"
    else
        "ask_$1" "$2"
        [ "$effect" != nothing ] || go_on
        answer=$(sed -nE "s/$pattern/\\1/p" "$work/log" | head -n 1)
        if [ "$rc" -ne 0 ] || [ -z "$answer" ]; then answer='' why="The guest's $1 could not tell it. $(show_output)"; fi
    fi
    printf '%s\t%s\t%s\n' "$1:$2" "$answer" "$why" >>"$work/asked"
}

# These three set pattern, which finds the version in the output.
ask_npm() {
    pattern='^([0-9][A-Za-z0-9._+-]*)$'
    run_question npm view "$1" version --cache "$work/npm" --no-update-notifier
}

# The newest release may need a newer Python than its environment has.
ask_python() {
    python=$(python_folders "$1" | sed -n '1s|/lib/python3[^/]*/[^/]*/[^/]*$|/bin/python|p')
    [ -x "$python" ] || python=python3
    if command -v uv >/dev/null; then
        pattern='^[A-Za-z0-9._-]+==([A-Za-z0-9._+-]+)$'
        printf '%s\n' "$1" >"$work/wanted.in"
        run_question uv pip compile --python "$python" --no-deps --no-build --no-cache --no-header --no-annotate "$work/wanted.in"
    else
        pattern='^[A-Za-z0-9._-]+ [(]([A-Za-z0-9._+-]+)[)]$'
        run_question "$python" -B -m pip index versions --no-cache-dir --disable-pip-version-check "$1"
    fi
}

ask_git() {
    pattern='^([0-9a-f]{12})[0-9a-f]+	refs.heads.*'
    remote=$(git config --file "$1/.git/config" remote.origin.url 2>/dev/null)
    run_question env GIT_TERMINAL_PROMPT=0 GIT_ALLOW_PROTOCOL=https:http git ls-remote -- "$remote" "$(branch_of "$1")"
}

# is_from_repository NAME: true when packages whose names begin with it are installed, and a repository keeps each of them current.
is_from_repository() {
    { dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p'; apk info; } 2>/dev/null \
        | awk -v own="$1" '$0 == own || (index($0, own) == 1 && substr($0, length(own) + 1) ~ /^[-0-9]/)' >"$work/own-packages"
    [ -s "$work/own-packages" ] || return 1
    while read -r package; do
        is_offered "$package" || return 1
    done <"$work/own-packages"
}

# True when the version that an update would choose is a repository's, and not only the installed one.
is_offered() {
    if command -v apt-cache >/dev/null; then
        LC_ALL=C apt-cache policy "$1" 2>/dev/null | awk '
            $1 == "Candidate:" { candidate = $2 }
            { sub(/^ [*]+/, "") }
            NF == 2 && $2 ~ /^-?[0-9]+$/ { version = $1 }
            NF > 2 && $NF == "Packages" && version "" == candidate "" { found = 1 }
            END { exit !found }'
    else
        apk policy "$1" 2>/dev/null | awk '/^  [^ ]/ { found = 0 } /^    .*:\/\// { found = 1 } END { exit !found }'
    fi
}
