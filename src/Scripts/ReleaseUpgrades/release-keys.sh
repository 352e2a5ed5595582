# shellcheck shell=sh disable=SC2016,SC2034,SC2154 # awk's own text; common.sh and release-update.sh set and ask for variables
# The keys of repositories that the next release needs and lacks, or refuses. Part of release-update.sh.
#
# The apt of Debian 13 verifies with sqv, by /usr/share/apt/default-sequoia.config. That refuses SHA-1 and SHA-224 also in a key's
# signatures of itself, DSA, RSA below 2048 bits, and signatures of version 3. Debian 12 has no sqv, and a container often has no gpg.
# But its apt needs gpgv.

# With this file the owner has chosen what sqv accepts. An upgrade that has begun must be able to end.
gets_stricter() { [ "$to" = 13 ] && [ -z "$is_resumed" ] && [ ! -e /etc/crypto-policies/back-ends/apt-sequoia.config ]; }

# apt itself chooses the keys of each repository, and gpgv refuses the digests that sqv will refuse.
refresh_new_view() {
    set --
    if gets_stricter; then
        set -- -o Acquire::gpgv::Options::=--weak-digest=SHA1 -o Acquire::gpgv::Options::=--weak-digest=SHA224
    fi
    refresh_view new "$@"
}

# Prints for each repository whose key the last refresh has lacked or refused: "missing" or "weak", the key's id, address and suite.
# A signature that is wrong, expired or revoked is neither.
refused_keys() {
    awk -v OFS='\t' '
        !sub(/^W: GPG error: /, "") || /BADSIG|EXPKEYSIG|EXPSIG|REVKEYSIG/ { next }
        !match($0, /ERRSIG [0-9A-F]+/) && !match($0, /NO_PUBKEY [0-9A-F]+/) { next }
        {
            split(substr($0, RSTART, RLENGTH), word, " ")
            sub(/ (In)?Release: .*/, "")
            print (word[1] == "ERRSIG" ? "weak" : "missing"), word[2], $1, $2
        }' "$work/log"
}

# entry_option NAME FILE NUMBER: prints an option of a source. apt numbers the lines of a .list, and the stanzas of a .sources.
entry_option() {
    awk -v name="$1" -v wanted="$3" '
        FILENAME !~ /\.sources$/ {
            if (FNR != wanted || !match(tolower($0), "[[ \t]" name "=[^] \t]+")) next
            print substr($0, RSTART + length(name) + 2, RLENGTH - length(name) - 2)
            next
        }
        /^#/ { next }
        /^\r?$/ { is_inside = 0; next }
        !is_inside { is_inside = 1; stanza++ }
        stanza == wanted && tolower($0) ~ "^" name "[ \t]*:" { sub(/^[^:]*:[ \t]*/, ""); sub(/[ \t\r]+$/, ""); print }' "$view$2"
}

# place_of_key FILE NUMBER: sets keyring to where the keys of a source are.
place_of_key() {
    keyring=$(entry_option signed-by "$1" "$2")
    case $keyring in
        /*) ;;
        *) if [ -n "$keyring" ] || grep -q 'BEGIN PGP' "$view$1"; then keyring=$1; else keyring=/etc/apt/trusted.gpg.d; fi ;;
    esac
}

# The apt of Debian 12 warns of such a key in the log of a refresh. That of Debian 13 does not read the file.
find_legacy_keys() {
    [ "$to" = 13 ] || return 0
    sed -n 's|//[^/]*@|//|; s|^W: \(.*\): Key is stored in legacy trusted.gpg keyring.*|\1|p' "$work/log" >"$work/found"
    [ -s "$work/found" ] || return 0
    blocks legacy-key "Debian 13 does not trust the keys in /etc/apt/trusted.gpg, so each later update would fail. These need them:\
 $(some_of "$work/found")." 'Run in the container: mv -i /etc/apt/trusted.gpg /etc/apt/trusted.gpg.d/legacy.gpg'
}

judge_keys() {
    find_legacy_keys
    LC_ALL=C awk -F '\t' -v OFS='\t' "$suite_functions"'
        FILENAME == ARGV[1] { kind[key_of($3, $4)] = $1; id[key_of($3, $4)] = $2; next }
        { source = key_of($1, $2) }
        $4 == "missing" && (source in kind) { print kind[source], $1 " " $2, $3, $7, id[source] }
        $4 == "there" && $5 == "other" { print "accepted", $1 " " $2, $3, $7, $8 }' "$work/refused-keys" "$work/sources" >"$work/keys" \
        2>"$errors" || fail_to_write 'the list of sources'
    while IFS='	' read -r kind repository file number detail; do
        place_of_key "$file" "$number"
        case $kind in
            missing)
                blocks release-key-missing "The repository $repository is signed with the key $detail, which is not in $keyring.\
 The entry is in $file." "Get the repository's key for Debian $to, and add it to $keyring. Keep the old key there:\
 Debian $from needs it until the upgrade is done." ;;
            weak) note_weak_key "its key $detail is signed with SHA-1 or another weak digest" ;;
            accepted) ! gets_stricter || judge_accepted_key "$detail" ;;
        esac
    done <"$work/keys"
}

note_weak_key() {
    blocks weak-key "Debian 13 refuses the repository $repository: $1. Each later update would fail, also those of Debian.\
 The entry is in $file." "Get the vendor's current key, and put it into $keyring. If the vendor has no better one, disable the entry."
}

# judge_accepted_key RELEASE-FILE: what gpgv cannot be told to refuse.
judge_accepted_key() {
    [ "$(entry_option trusted "$file" "$number")" != yes ] || return 0
    if [ -f "$keyring" ] && [ "$(head -c 12 "$keyring" | tail -c 4 | tr -d '\0')" = KBXf ]; then
        blocks key-format "Debian 13 cannot read $keyring, which is a keybox of GnuPG. Each later update would fail at $repository." \
            "Run in the container: gpg --no-default-keyring --keyring $keyring --export >$keyring.new && mv $keyring.new $keyring"
    fi
    case $1 in */*InRelease) ;; *) set -- "$1.gpg" "$1" ;; esac
    [ -f "$1" ] || return 0
    weakness=$(gpgv -vv --homedir "$scratch" --keyring /dev/null "$@" 2>&1 3>&- | awk "$signature_judge")
    [ -z "$weakness" ] || note_weak_key "$weakness"
}

# Reads gpgv's list of packets. One signature that sqv accepts is enough. An RSA signature is a few bits shorter than its key at most.
signature_judge='
    /^:/ { algorithm = "" }
    /^:signature packet: algo / { algorithm = $4 + 0; count++ }
    algorithm == "" { next }
    algorithm == 17 { weak[count] = "it is signed with a DSA key" }
    $1 == "version" && $2 + 0 < 4 { weak[count] = "its signature has the old format of version 3" }
    algorithm <= 3 && $1 == "data:" && $3 == "bits]" && substr($2, 2) + 0 < 2000 {
        weak[count] = "it is signed with an RSA key of less than 2048 bits"
    }
    END {
        for (i = 1; i <= count; i++) if (!(i in weak)) exit
        if (count) print weak[1]
    }
'
