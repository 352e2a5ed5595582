# shellcheck shell=bash
# Signs the update scripts with a key that no server has. A part of ./nanny.

# derive_script_key RELEASE_KEY: prints a P-256 key. Nodes pin it, and deriving it leaves their owner only one file to keep.
derive_script_key() {
    local header length secret

    # Only the first packet is used, which has the secret. A new export or expiry date changes the others.
    read -r header length < <(gpg --batch --list-packets "$1" | sed -n '1s/.* tag=5 hlen=\([0-9]*\) plen=\([0-9]*\).*/\1 \2/p') || return 1
    secret=$({ echo 'nannyorleans script key'; gpg --batch --dearmor <"$1" | dd bs=1 skip="$header" count="$length" status=none; } |
        sha256sum | cut -c 1-64)

    # The structure is that of RFC 5915, without the optional public key.
    basenc --base16 --decode <<<"30310201010420${secret^^}A00A06082A8648CE3D030107" | openssl ec -inform DER 2>/dev/null
}

# print_script_signatures KEY DIRECTORY: signs the scripts that "nanny-api export-scripts" has written there.
print_script_signatures() {
    local comma='' script sha signature
    printf '{\n  "key": "%s",\n  "signatures": {' "$(openssl pkey -in "$1" -pubout -outform DER | base64 -w0)"
    for script in "$2"/*; do
        sha=$(sha256sum <"$script")
        signature=$(printf 'nannyorleans script\n%s\n%s\n' "${script##*/}" "${sha%% *}" | openssl dgst -sha256 -sign "$1" | base64 -w0)
        printf '%s\n    "%s": "%s"' "$comma" "${script##*/}" "$signature"
        comma=,
    done
    printf '\n  }\n}\n'
}
