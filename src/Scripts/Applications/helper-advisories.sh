# shellcheck shell=sh disable=SC2034,SC2154 # application-update.sh sets and reads the variables of an application
# The advisories in which the maintainers of community-scripts warn of a breaking change. Part of application-update.sh.
#
# Without a terminal, their script prints an advisory, records it as seen and carries on, so we have to read it first.
#   advisories   block, steps or note; the number of its pull request; its text; 1 if it has steps

seen_advisories=/usr/local/community-scripts/breaking-changes.seen

# Holds a due update for an advisory that the owner hasn't confirmed in a manual update yet.
judge_advisories() {
    case $state:$left_alone:$(why_no_commands) in newer:: | unknown::) ;; *) return 0 ;; esac
    slug=$(head -c 16384 "$helper_file" | sed -n 's/^export SCRIPT_SLUG="\([A-Za-z0-9._-]*\)"$/\1/p' | head -n 1)
    case $slug:$address in :*/community-scripts/*/ct/*) slug=$name ;; :*) return 0 ;; esac
    { command -v bash && command -v curl; } >/dev/null || return 0 # their scripts can't start without these

    if ! read_advisories; then
        left_alone=advisories-unknown
        reason="Its update waits, because the guest could not read its maintainers' advisories from community-scripts.org. \
Check that the guest reaches that site, or run \"update\" in the guest."
    else
        add_expired_advisories
        if text=$(describe_advisories block); then
            left_alone=advisory reason="Its maintainers have blocked this update. $text Run \"update\" in the guest to see how to go on."
        elif text=$(describe_advisories steps); then
            left_alone=advisory reason="Its maintainers ask for steps before this update. $text Then run \"update\" in the guest."
            [ "$state" = newer ] || reason="$reason If you have already done so, delete $kept_directory/$name.advisories."
        fi
    fi
    [ -z "$left_alone" ] || notice update-held "$name: $reason"
}

# Writes the list advisories, and fails without a readable answer. A 404 means that the site no longer has such a list.
read_advisories() {
    : >"$work/status"
    # A login shell gets the guest's proxy settings, as their script does.
    # shellcheck disable=SC2016 # for that shell
    run_question bash -lc 'curl -sSL --retry 2 --max-time 15 --max-filesize 1000000 -w "%{http_code}" -o "$1/answer" "$2" >"$1/status"' \
        bash "$work" "https://community-scripts.org/api/breaking-changes?slug=$(printf %s "$slug" | tr '[:upper:]' '[:lower:]')"
    go_on
    : >"$work/advisories"
    case $rc:$(cat "$work/status") in 0:404) return 0 ;; 0:200) ;; *) return 1 ;; esac
    case $(tr -d '[:space:]' <"$work/answer") in '['*']') ;; *) return 1 ;; esac

    # Curly quotes would mark the text as a command's output, which notifications omit.
    flatten_json <"$work/answer" | LC_ALL=C awk -F '\t' -v OFS='\t' '
        function sentence(text) { gsub(/\342\200[\234\235]/, "\"", text); return text (text ~ /[.!?]$/ ? "" : ".") }
        function shorten(text, most) {
            if (length(text) <= most) return text
            text = substr(text, 1, most); sub(/ [^ ]*$/, "", text)
            return text " ..."
        }
        !($1 in is_listed) { is_listed[$1] = 1; entry[++count] = $1 }
        $2 == "pre_update_steps" && $NF != "null" && $NF != "" { steps[$1] = steps[$1] " " sentence($NF) }
        NF == 3 && $3 != "null" { field[$1, $2] = $3 }
        END {
            for (i = 1; i <= count; i++) {
                at = entry[i]; text = field[at, "summary"] != "" ? field[at, "summary"] : field[at, "pr_title"]
                if (text == "") exit 1
                has_steps = steps[at] != ""
                text = shorten(sentence(text), has_steps ? 200 : 600) (has_steps ? " Before updating:" shorten(steps[at] "", 400) : "")
                if (field[at, "pr_url"] != "") text = text " (" substr(field[at, "pr_url"], 1, 100) ")"
                print (field[at, "action"] == "block" ? "block" : has_steps ? "steps" : "note"), field[at, "pr_number"], text, has_steps
            }
        }' >"$work/advisories"
}

# The site drops an advisory after 30 days, but its steps stay necessary until the guest has left the version that it had then.
add_expired_advisories() {
    kept=$kept_directory/$name.advisories
    {
        cat "$work/advisories"
        [ ! -f "$kept" ] || version=$installed awk 'NR == 1 && $0 != ENVIRON["version"] { exit } NR > 1' "$kept"
    } | seen=$seen_advisories awk -F '\t' '
        BEGIN { while ((getline line <ENVIRON["seen"]) > 0) if (line != "") is_seen[line] = 1 }
        !($2 in is_seen) && !is_repeated[$2 == "" ? $3 : $2]++' >"$work/unseen"
    mv "$work/unseen" "$work/advisories"
    if grep -q '1$' "$work/advisories"; then
        { printf '%s\n' "$installed"; sed -n '/1$/s/^[a-z]*/steps/p' "$work/advisories"; } >"$work/steps"
        { mkdir -p "$kept_directory" && cp "$work/steps" "$kept.new" && mv "$kept.new" "$kept"; } 2>"$errors" || fail_to_write "$kept"
    fi
}

# describe_advisories KIND: prints the text of the first one, and fails if there is none.
describe_advisories() {
    [ -f "$work/advisories" ] && awk -F '\t' -v kind="$1" '
        $1 == kind && !count++ { text = $3 }
        END { print text (count > 1 ? " See community-scripts.org for " (count - 1) " more." : ""); exit !count }' "$work/advisories"
}

# The script has just recorded its advisories as seen, even if it has failed. So the warning waits in a file for an update that succeeds.
report_advisories() {
    warning=$kept_directory/$name.warning
    if text=$(describe_advisories note); then
        printf '%s\n' "The maintainers of $name warn of a breaking change. $text" >"$warning"
    elif output_has 'breaking change advisory'; then
        printf '%s\n' "The maintainers of $name warn of a breaking change, which community-scripts.org describes." >"$warning"
    fi
    if [ -z "$failure" ] && [ -s "$warning" ]; then
        notice advisory "$(head -n 1 "$warning")"
        rm -f "$warning"
    fi
}
