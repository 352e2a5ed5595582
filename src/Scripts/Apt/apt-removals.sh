# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and apt-update.sh set and ask for variables
# What apt would remove for an update. Part of apt-update.sh.
#
# dist-upgrade may remove packages to get its way, and nobody is there to say no. A package that the same plan replaces may go, as in a
# library's transition. Any other removal is a "loss": the updates that need it are kept back, and the rest is installed.

# What makes a machine one of Proxmox, and what else must never go: nobody could reach the machine or start its guests any more.
proxmox_products='proxmox-ve|pve-manager|proxmox-backup(-server)?|proxmox-mailgateway|pmg-api|proxmox-datacenter-manager(-meta)?'
vital_packages="$proxmox_products|qemu-server|pve-container|pve-cluster|pve-qemu-kvm|lxc-pve|proxmox-default-kernel|nannyagent"

# Each update in doubt takes a simulation. With more than these they are kept back together.
most_doubtful=20

# Leaves a plan without losses. Adds to blocked: an update, its installed version, and the losses that it needs.
settle_removals() {
    [ -s "$work/removals" ] || return 0
    find_replacements
    find_losses
    [ -s "$work/losses" ] || return 0

    { cp "$work/plan" "$work/whole-plan" && cp "$work/losses" "$work/whole-losses"; } 2>"$errors" || fail_to_write 'the plan'
    if [ ! -e "$work/unpinned-removals" ]; then
        [ -z "$preferences" ] || simulate apt-get -c "$work/apt.conf" || fail_because apt-failed
        cp "$work/removals" "$work/unpinned-removals" 2>"$errors" || fail_to_write 'the plan'
    fi
    plan_without_removals
    blame_one_by_one
    if [ -s "$work/blamed" ]; then
        cat "$work/blamed" >>"$work/blocked" 2>"$errors" || fail_to_write 'the plan'
        pin_to "$work/blamed"
        command=dist-upgrade
        simulate planned_apt_get || fail_because apt-failed
        find_losses
        [ -s "$work/losses" ] || return 0
        { cp "$work/plan" "$work/whole-plan" && cp "$work/losses" "$work/whole-losses"; } 2>"$errors" || fail_to_write 'the plan'
    fi
    plan_without_removals
    awk -F '\t' -v OFS='\t' 'FILENAME ~ /\/whole-losses$/ { losses = losses sep $1; sep = " "; next } { print $1, $2, losses }' \
        "$work/whole-losses" "$work/doubtful" >>"$work/blocked" 2>"$errors" || fail_to_write 'the plan'
}

# "upgrade --with-new-pkgs" never removes. Writes doubtful: the updates of whole-plan that it keeps back.
plan_without_removals() {
    command='upgrade --with-new-pkgs'
    simulate planned_apt_get || fail_because apt-failed
    [ ! -s "$work/removals" ] || fail would-remove "The update would remove: $(some_of "$work/removals")."
    beyond "$work/plan" "$work/whole-plan" | awk -F '\t' '$2 != ""' >"$work/doubtful" 2>"$errors" || fail_to_write 'the plan'
}

# Writes blamed, as blocked: the doubtful updates that need a loss when they are installed alone, with what they need.
blame_one_by_one() {
    : >"$work/blamed"
    [ "$(wc -l <"$work/doubtful")" -le "$most_doubtful" ] || return 0
    while IFS='	' read -r suspect suspect_version _; do
        printf '%s\n' "$suspect" >"$work/trial" 2>"$errors" || fail_to_write 'the plan'
        add_what_is_needed "$work/trial" "$work/whole-plan" </dev/null || continue
        find_losses
        lost=$(among "$work/whole-losses" "$work/losses" | tr '\n' ' ')
        [ -z "$lost" ] || printf '%s\t%s\t%s\n' "$suspect" "$suspect_version" "${lost% }" >>"$work/blamed" \
            2>"$errors" || fail_to_write 'the plan'
    done <"$work/doubtful"
}

# Writes replacements: "Replaces" or "Breaks" (which stands for Conflicts, too), a package that would go, and the planned one that says so.
# The same two fields also move a file from one package to another. Then they spare the package's next version, and it is not replaced.
# A package that a person has pinned to its version is not replaced either.
find_replacements() {
    : >"$work/replacements"
    [ -s "$work/plan" ] || return 0
    awk -F '\t' '{ print $1 "=" $3 }' "$work/plan" | xargs apt-cache -c "$work/apt.conf" show 3>&- >"$work/records" 2>"$work/log" \
        || fail_because apt-failed
    with_versions '
        function relations(field, text,   total, i, relation, name, limit) {
            total = split(text, relation, ",")
            for (i = 1; i <= total; i++) {
                limit = relation[i]; gsub(/ /, "", limit)
                name = limit; sub(/[:(].*/, "", name); name = name suffix
                if (!(name in goes) || !(name in now) || ((name, now[name]) in has_pin && priority[name, now[name]] > 0)) continue
                if (sub(/^[^(]*\(/, "", limit)) { sub(/\).*/, "", limit); sub(/^[<=>]+/, "& ", limit) } else limit = ""
                print field, name, package suffix, version[name, now[name]], version[name, (name in offer) ? offer[name] : now[name]], limit
            }
        }
        FILENAME ~ /\/removals$/ { goes[$1] = 1; next }
        FILENAME ~ /\/plan$/ { planned[$1] = 1; next }
        /^Package: / { package = substr($0, 10) }
        /^Architecture: / { architecture = substr($0, 15) }
        /^Replaces: / { replaces = substr($0, 11) }
        /^(Breaks|Conflicts): / { breaks = breaks "," substr($0, index($0, " ")) }
        $0 == "" {
            suffix = ((package ":" architecture) in planned) ? ":" architecture : ""
            relations("Replaces", replaces); relations("Breaks", breaks)
            replaces = breaks = ""
        }' "$work/removals" "$work/plan" "$work/records" >"$work/relations"
    while read -r relation outgoing incoming its_version its_candidate operator limit; do
        if [ -n "$operator" ]; then
            dpkg --compare-versions "$its_version" "$operator" "$limit" || continue
            dpkg --compare-versions "$its_candidate" "$operator" "$limit" || continue
        fi
        printf '%s\t%s\t%s\n' "$relation" "$outgoing" "$incoming" >>"$work/replacements" 2>"$errors" || fail_to_write 'the plan'
    done <"$work/relations"
}

# Writes instead, as a plan: the updates that replaced packages would get if their successors were left out.
find_updates_of_replaced() {
    : >"$work/instead"
    [ -s "$work/removals" ] || return 0
    with_versions '($1 in offer) && offer[$1] != now[$1] { print $1, version[$1, now[$1]], version[$1, offer[$1]] }' "$work/removals" \
        >"$work/instead"
}

# Writes losses: the removals of the last simulation that are not acceptable.
find_losses() {
    awk -F '\t' -v vital="^($vital_packages)(:|\$)" '
        FILENAME ~ /\/plan$/ { planned[$1] = 1; next }
        FILENAME ~ /\/replacements$/ {
            says[$1, $2, $3] = 1
            if (($3 in planned) && (("Replaces", $2, $3) in says) && (("Breaks", $2, $3) in says)) replaced[$2] = 1
            next
        }
        FILENAME !~ /\/removals$/ { stays[$1] = 1; next }
        !($1 in replaced) || ($1 in stays) || $1 ~ vital' \
        "$work/plan" "$work/replacements" "$work/essential" "$work/holds" "$work/excluded" "$work/removals" >"$work/losses" \
        2>"$errors" || fail_to_write 'the plan'
}

# Says what is kept back for a loss, and sets refused_removals to that text where an update that was asked for is not done. It is no failure
# where a person wants the package to stay, or where only a pin of ours led to the loss: apt protects a held package, but not a pinned one.
# A fix that is left open is a failure of its own.
report_blocked() {
    refused_removals=
    [ -s "$work/blocked" ] || return 0
    awk -F '\t' -v work="$work" '
        FILENAME ~ /\/kept$/ { kept[$1] = 1; next }
        FILENAME ~ /\/unpinned-removals$/ { is_apts_own[$1] = 1; next }
        FILENAME ~ /\/left-open$/ { open[$1] = 1; next }
        FILENAME ~ /\/unnamed$/ { delete kept[$1]; next }
        FILENAME !~ /\/blocked$/ { stays[$1] = 1; next }
        ($1 in kept) && !seen[$1]++ {
            total = split($3, loss, " "); own = 0; wished = 0; text = ""
            for (i = 1; i <= total; i++) {
                if (loss[i] in stays) wished = 1
                if (loss[i] in is_apts_own) own = 1
                if (i <= 10) text = text (i > 1 ? ", " : "") loss[i]
            }
            if (wished || !own) { by_wish = 1; next }
            if (total > 10) text = text " and " (total - 10) " more"
            if (!(text in updates)) order[++texts] = text
            if (++updates[text] <= 10) names[text] = names[text] (updates[text] > 1 ? ", " : "") $1
            if (!($1 in open)) printf "" > (work "/refused")
        }
        END {
            if (by_wish) printf "" > (work "/by-wish")
            for (i = 1; i <= texts; i++) {
                text = order[i]
                more = updates[text] > 10 ? " and " (updates[text] - 10) " more" : ""
                printf "The update of %s%s would remove %s. ", names[text], more, text
            }
        }' "$work/kept" "$work/unpinned-removals" "$work/left-open" "$work/unnamed" "$work/holds" "$work/excluded" "$work/blocked" \
        >"$work/blame" 2>"$errors" || fail_to_write 'the plan'
    [ ! -e "$work/by-wish" ] || warn 'Packages that would break one that stays as it is are kept back.'
    [ -s "$work/blame" ] || return 0
    blame="$(cat "$work/blame")Such an update is kept back. If you want the removal, do that update by hand. If not, exclude the update."
    warn "$blame"
    [ ! -e "$work/refused" ] || refused_removals=$blame
}

# Lets the next apt-get remove what the plan replaces, although it is called with --no-remove. It makes its plan anew, perhaps after it has
# waited for another one. So it shows that plan to a hook before dpkg starts, and the hook refuses any other removal. apt knows a hook by
# its first word.
allow_replaced() {
    [ -s "$work/removals" ] || return 0
    {
        cp "$work/removals" "$work/replaced" && printf '%s\n' '
            FILENAME ~ /\/replaced$/ { sub(/:.*/, ""); replaced[$0] = 1; next }
            $NF == "**REMOVE**" && !($1 in replaced) { print "E: The plan has changed: it would now remove " $1 "."; refused = 1 }
            END { exit refused }' >"$work/guard.awk" && printf '%s\n' 'APT::Get::Remove "true";' \
            "DPkg::Pre-Install-Pkgs:: \"NANNY_GUARD= awk -f '$work/guard.awk' '$work/replaced' -\";" \
            'DPkg::Tools::Options::NANNY_GUARD=::Version "2";' >"$work/replacing.conf"
    } 2>"$errors" || fail_to_write 'the plan'
    replacing=1
}

