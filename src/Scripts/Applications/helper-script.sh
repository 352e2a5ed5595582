# shellcheck shell=sh disable=SC2034,SC2154 # common.sh sets work, and the part with main asks for the rest
# Finds the helper script that has made this guest. Part of application-update.sh and release-update.sh.

helper_file=/usr/bin/update

# Sets helper_name and helper_address, or leaves them empty. The file is read and never run.
find_helper() {
    helper_name='' helper_address='' helper_others=''
    [ -f "$helper_file" ] || return 0
    head -c 16384 "$helper_file" | tr -d '\000\r' | LC_ALL=C awk "$helper_reader" >"$work/helper"
    need_room
    read -r helper_name helper_address helper_others <"$work/helper" || :
}

# Prints name and address of the script that the file downloads for a shell, and any other such address. Newer files put the address
# together from variables. A password in the address is hidden.
# shellcheck disable=SC2016 # awk's own text
helper_reader='
    function expand(text,   out, name, spare) {
        while (match(text, /[$][{][A-Za-z_][A-Za-z0-9_]*(:-[^{}]*)?[}]|[$][A-Za-z_][A-Za-z0-9_]*/) && length(out) < 4096) {
            out = out substr(text, 1, RSTART - 1); name = substr(text, RSTART + 1, RLENGTH - 1); text = substr(text, RSTART + RLENGTH)
            gsub(/[{}]/, "", name); spare = "?"
            if (index(name, ":-")) { spare = substr(name, index(name, ":-") + 2); name = substr(name, 1, index(name, ":-") - 1) }
            out = out (value[name] != "" ? value[name] : expand(spare))
        }
        return substr(out text, 1, 4096)
    }
    { sub(/^[ \t]+/, ""); sub(/(^|[ \t])#.*/, "") }
    /(^|[ \t;|(\/])(ba|a)?sh([ \t]|$)/ { has_shell = 1 }
    /(^|[^A-Za-z])(curl|wget)[ \t]/ { has_download = 1 }
    /^(echo|printf)[ \t]/ { next }
    {
        text = $0; sub(/^export[ \t]+/, "", text); gsub(/["\047]/, "", text); text = expand(text)
        if (text ~ /^[A-Za-z_][A-Za-z0-9_]*=[^ \t;]*[ \t]*$/) {
            key = text; sub(/=.*/, "", key); sub(/^[^=]*=/, "", text); sub(/[ \t]+$/, "", text); value[key] = text
            next
        }
        words = split(text, word, /[ \t()`;|<>&]+/)
        for (i = 1; i <= words; i++) {
            address = word[i]; sub(/[.]sh[?].*/, ".sh", address); sub(/:\/\/[^\/]*@/, "://***@", address)
            if (address !~ /^https?:\/\/[A-Za-z0-9._~:\/@%+*-]+\/(ct|tools\/addon)\/[A-Za-z0-9][A-Za-z0-9._-]*[.]sh$/) continue
            name = address; sub(/.*\//, "", name); sub(/[.]sh$/, "", name)
            if (length(address) > 300 || length(name) > 64) continue
            if (first == "") { first = address; first_name = name } else if (address != first) other = address
        }
    }
    END { if (first != "" && has_shell && has_download) print first_name, first, other }
'
