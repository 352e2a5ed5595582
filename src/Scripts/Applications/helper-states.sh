# shellcheck shell=sh disable=SC2034,SC2154 # application-update.sh sets and reads the variables of an application
# The versions and the state of a helper script's application. Part of application-update.sh. It changes nothing.
#
# The facts are what the server has read in the script. Commas part their fields.
#   way,WAY                             releases, packages, perhaps-packages, containers, no-update, asks-question or not-followed
#   note,SENTENCES
#   part,NAME,PLACE,NEWEST,DIRECTORY    PLACE is a version file, npm:PACKAGE, python:PACKAGE, git:DIRECTORY or FILE:VARIABLE
#   extra,PATH,[updated]                where PATH exists, the guest has something whose version nobody compares

# Writes versions and parts. Sets way and note.
read_helper_versions() {
    case $address in */tteck/Proxmox/*) facts='' ;; esac # whatever such a script does, its owner must hear that nobody keeps it
    if [ -n "$facts" ]; then
        decoded "$facts"
    else
        printf '%s\n' "$newest_parts" | tr / '\n' | awk -F = '$1 != "" { print "part," $1 ",/root/." $1 "," $2 "," }'
    fi >"$work/facts"
    way=$(sed -n 's/^way,//p' "$work/facts") note=$(sed -n 's/^note,//p' "$work/facts")

    # The scripts of bare systems are known without the server's help.
    case $name in
        almalinux | alpine | archlinux | centos | centosstream | debian | devuan | fedora | gentoo | openeuler | opensuse) way=packages ;;
        rockylinux | ubuntu) way=packages ;;
    esac

    while IFS=, read -r kind _ place _; do
        case $kind,$place in part,*:*) printf '%s\t%s\n' "$place" "$(version_at "${place%%:*}" "${place#*:}")" ;; esac
    done <"$work/facts" >"$work/found"
    add_newest_of_guest
    read_version_files
}

# The helper script's version files: /root/.PART, or /opt/PART_version.txt in older guests. Other small files in /root may have passwords,
# so one that nobody has named counts only by the application's name, or when its text is plainly a version.
read_version_files() {
    {
        find /root/ -maxdepth 1 -type f -name '.*' ! -name '*.pending' -size -2
        find /opt/ -maxdepth 1 -type f -name '*_version.txt' -size -2
    } 2>/dev/null | head -n 500 | LC_ALL=C sort -r >"$work/files"
    # shellcheck disable=SC2016 # awk's own text
    name=$name way=$way facts=$work/facts found=$work/found parts=$work/parts LC_ALL=C awk -v OFS='\t' "$version_functions"'
        function plain(text) { text = tolower(text); sub(/^alpine-/, "", text); gsub(/[^a-z0-9]/, "", text); return text }
        function is_similar(stem,   word, words, i) {
            words = split(stem, word, /[-_. ]/)
            for (i = 1; i <= words; i++) if (plain(word[i] "") == own) return 1
            stem = plain(stem)
            return index(stem, own) == 1 || index(own, stem) == 1 || substr(own, length(own) - length(stem) + 1) == stem
        }
        BEGIN {
            own = plain(ENVIRON["name"] "")
            # The packages stand in for an application that is one of them.
            if (ENVIRON["way"] == "packages") { count = 1; part[1] = place[1] = newest[1] = of_file["packages"] = "packages" }
            while ((getline line <ENVIRON["facts"]) > 0) {
                if (split(line, field, ",") < 4 || field[1] != "part") continue
                part[++count] = field[2]; place[count] = field[3]; newest[count] = field[4]; is_named[field[3]] = 1
            }
            while ((getline line <ENVIRON["found"]) > 0) {
                split(line, field, "\t"); version = version_of(field[2] "")
                if (version != "") { print field[1], version, version; of_file[field[1]] = version }
            }
        }
        { sub(/\/\//, "/") }
        !/^\/root\/[.][A-Za-z0-9][A-Za-z0-9._-]*$/ && !/^\/opt\/[A-Za-z0-9][A-Za-z0-9._ -]*_version[.]txt$/ { next }
        {
            file = $0; stem = file; sub(/^\/root\/[.]|^\/opt\//, "", stem); is_old = sub(/_version[.]txt$/, "", stem)
            text = more = ""; getline text <file; getline more <file; close(file)
            sub(/[ \t\r]+$/, "", text); sub(/^[ \t]+/, "", text); version = more == "" ? version_of(text) : ""
            if (version == "") next
            if (!is_old && !(file in is_named)) {
                if (tolower(stem) ~ /pass|secret|token|key|cred|history|-version$|nvmrc/ && plain(stem) != own) next
                if (version !~ (plain(stem) == own ? "[0-9][.][0-9]|^[0-9][0-9-]*$" : "^[0-9]+[.][0-9]+")) next
            }
            print file, version, text
            of_file[file] = version
            if (is_old) { old_files++; old = file }
            if (is_old && !(plain(stem) in old_of)) old_of[plain(stem)] = file
            if (plain(stem) == own && exact == "") exact = file
            if (is_similar(stem)) { similar_files++; similar = file }
        }
        END {
            if (count) main = place[1]
            else if (exact != "") main = exact
            else if (similar_files == 1) main = similar
            else main = "/root/." tolower(ENVIRON["name"])
            installed = of_file[main]
            if (installed == "" && main !~ /:/ && (plain(part[1] "") in old_of)) installed = of_file[old_of[plain(part[1] "")]]
            if (installed == "" && main !~ /:/ && old_files == 1) installed = of_file[old]
            print (count ? part[1] : ENVIRON["name"]), installed, newest[1], main >ENVIRON["parts"]
            for (i = 2; i <= count; i++) print part[i], of_file[place[i]], newest[i], place[i] >ENVIRON["parts"]
        }' "$work/files" >"$work/versions"
}

# Corrects the state that the versions have given by what the script does.
judge_helper() {
    successor=https://raw.githubusercontent.com/community-scripts/ProxmoxVE/main/ct/$name.sh
    [ "$installed" != packages ] || installed='' newest=''
    case $verdict,$(sed -n 1p "$work/parts" | cut -f 4) in
        no-version,*:*) reason='Its version was not found where its helper script installs it, or there are several.' ;;
    esac
    if [ -n "$helper_others" ]; then
        leave_unknown several-scripts \
            "$helper_file names a second script, $helper_others, so it is not known which one runs. Keep one of them."
        return
    fi
    case $way,$address in
        packages,*) judge_packages ;;
        perhaps-packages,*) judge_perhaps_packages ;;
        */tteck/Proxmox/*) leave_unknown script-retired "Its helper script is no longer kept, and can't run without a person. \
The project community-scripts continues it. If $successor exists, write that address into $helper_file." ;;
        *://git.community-scripts.org/*) leave_unknown script-retired \
            "The server of its helper script was shut down. Write the address $successor into $helper_file." ;;
        releases,*)
            [ "$state" != current ] || judge_extras || reason="$reason${reason:+${note:+ }}$note"
            ;;
        containers,*) judge_containers ;;
        no-update,*) judge_without_update ;;
        asks-question,*)
            left_alone=asks-question
            [ "$state" = current ] || reason='Its helper script asks a question, and nobody can answer here. Run "update" in the guest.'
            ;;
        not-followed,*) reason="Its helper script does not say which version it installs, so no forge can tell the newest one. \
To have it checked, add it to the guest settings with a version command." ;;
        ?*,*) state=unknown reason='What its helper script does is not known here.' ;;
    esac
}

# The scripts write a version file before they build, and keep the earlier version in FILE.pending until a run has ended well. While that
# exists, they repeat the update.
judge_pending() {
    [ "$state" = current ] && [ -z "$left_alone" ] || return 0
    pending=$(cut -f 4 "$work/parts" | while read -r file; do [ ! -f "$file.pending" ] || echo "$file.pending"; done | head -n 1)
    [ -n "$pending" ] || return 0
    state=unknown reason='The last run of its helper script did not finish, so the update has to be repeated.'
    [ "$pending" = "$(sed -n 1p "$work/parts" | cut -f 4).pending" ] || return 0
    earlier=$(LC_ALL=C awk "$version_functions"'NR == 1 { print version_of($0) }' "$pending")
    if [ -n "$earlier" ] && [ "$earlier" != "$installed" ]; then state=newer installed=$earlier; fi
}

# Many scripts copy the application's data aside and put it back at the end, and a copy that a failed run has left is put back by the next
# one, however old it is by then. It may also be the only copy, so a person has to decide about it.
judge_leftovers() {
    [ -z "$left_alone" ] && [ "$state" != current ] || return 0
    leftover=$(list_leftovers | while IFS= read -r path; do [ ! -e "$path" ] || printf '%s\n' "$path"; done | head -n 1)
    [ -n "$leftover" ] || return 0
    left_alone=failed-run-leftovers
    reason="A failed run of its helper script has left $leftover, and another run could restore old data from it. If the application has \
all its data, move that out of the way."
}

# The first path is where the scripts' own library keeps its copy, also in a run that was not ours.
list_leftovers() {
    printf '/opt/%s.backup\n' "$name"
    cat "$kept_directory/$name.leftovers" 2>/dev/null
    list_new_copies
}

# NAME.places exists during a run, and after one that was killed.
list_new_copies() { [ ! -f "$kept_directory/$name.places" ] || list_places_of_copies | grep -vxFf "$kept_directory/$name.places"; }

list_places_of_copies() {
    find -H /opt -maxdepth 1 ! -name '*_version.txt' 2>/dev/null
    find -H /root /tmp /var/tmp /var/lib -maxdepth 1 '(' -iname '*backup*' -o -iname '*bak' ')' 2>/dev/null || :
}

# leave_unknown CODE REASON
leave_unknown() { state=unknown left_alone=$1 reason=$2; }

# True when the guest has something of the script whose version nobody compares. The state is unknown then, and extra_is says if an
# update is of any use for it.
judge_extras() {
    extra='' extra_is=''
    while IFS=, read -r kind path is_updated; do
        if [ "$kind" = extra ] && [ -e "$path" ] && [ -z "$extra_is" ]; then extra=$path extra_is=$is_updated; fi
    done <"$work/facts"
    [ -n "$extra" ] || return 1
    state=unknown reason='Its helper script also installs something whose version is not compared.'
    [ "$extra" = / ] || reason="$reason This guest has it, because $extra exists."
}

# The script would install all packages, past their holds. So it runs only for the sake of something else that it updates.
judge_packages() {
    [ "$state" != newer ] || return 0
    if [ "$state" != current ]; then
        is_unfinished || left_alone=${left_alone:-packages-only}
        return
    fi
    if judge_extras; then
        [ -n "$extra_is" ] || left_alone=packages-only reason="$reason Update that by hand, and the rest as packages."
        return
    fi

    cut -f 4 "$work/parts" >"$work/own-files"
    beyond "$work/own-files" "$work/versions" | cut -f 1 >"$work/other-files"
    other=$(grep -Ev '^/root/[.](intel-|libigdgmm)' "$work/other-files" | head -n 1)
    if [ -n "$other" ]; then
        leave_unknown packages-only \
            "Its helper script only updates the system's packages, but the guest has the version file $other. Set an update command for it."
        return
    fi
    state=managed left_alone=packages-only
    reason="Its helper script only updates the system's packages. Install them as packages, where holds count."
    [ -z "$(sed 1d "$work/parts")" ] || reason="It is one of the system's packages, and no other part of it has a newer version."
    [ ! -s "$work/other-files" ] || reason="$reason The graphics drivers that its installation has downloaded are not compared."
}

# Its installation has also downloaded something. That is not the application if a repository has a package of the application's name.
judge_perhaps_packages() {
    installed='' newest=''
    if is_from_repository "${name#alpine-}"; then
        state=managed left_alone=packages-only
        reason="It is one of the system's packages. What else its installation has downloaded is not compared."
    else
        leave_unknown no-update "Its helper script only updates the system's packages, and no repository of the guest has the application. \
To have it checked, add it to the guest settings with a version command."
    fi
}

# The script would make all containers of the guest again, past the holds of their images.
judge_containers() {
    if command -v docker >/dev/null || command -v podman >/dev/null; then
        state=managed left_alone=containers-only installed='' newest=''
        reason='It runs in containers. Their images are checked by themselves, where holds count.'
    else
        leave_unknown containers-only 'Its helper script updates containers, but the guest has neither Docker nor Podman.'
    fi
}

# Only the installation has written the version file. A program that has updated itself is younger than that file.
judge_without_update() {
    left_alone=no-update
    [ "$state" != current ] || return 0
    said="Its helper script does not update it.${note:+ $note}"
    file=$(sed -n 1p "$work/parts" | cut -f 4)
    directory=$(awk -F , '$1 == "part" { print $5; exit }' "$work/facts")
    if [ "$state" != newer ]; then
        grep -q '^part,' "$work/facts" && [ "$verdict" != no-version ] || reason='Nobody can tell from here if it is current.'
        reason="$said $reason"
    elif [ ! -f "$file" ]; then
        reason=$said
    elif [ -d "$directory" ] && [ -n "$(find "$directory/" -maxdepth 1 -type f -perm -100 -newer "$file" | head -n 1)" ]; then
        state=unknown reason="$said It was installed as $installed, and has changed since. Write its version into $file." installed=''
    else
        reason="$said It was installed as $installed. After an update by hand, write the new version into $file."
    fi
}
