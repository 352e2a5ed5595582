# shellcheck shell=sh disable=SC2016,SC2034 # awk's own text; observe.sh reads reports_timeouts
# Takes fingerprints of SQLite databases, which LostDatabases in src/Health compares. It follows observe.sh. The files are read directly,
# because few machines have an SQLite client, and because a client would take locks.
#
#   observe_databases PATH...    the open databases, and those at these paths of the machine or of its containers
#       @file      number, path, the program that has it open, inode with creation time
#       @changes   number, SQLite's change counter
#       @table     number, checksum of its name, first row ID, and for each of its oldest rows the checksums of the two longest values
#       @native    the number of a file that the machine itself has at this path, and not only a container
#       @timeout   a command that took too long, so files may be missing from the list
#       @running   the name of a program

observe_databases() {
    begin_observation
    cat /proc/[0-9]*/comm | sort -u | sed 's/^/@running\t/'
    exec 4>&1
    number=0 reports_timeouts=1 seen=
    { list_open_databases; list_closed_databases "$@"; } | while IFS='	' read -r pid path program; do
        export database="/proc/$pid/root$path"
        inode=$(read_within 5 stat -Lc %d:%i "$database") || continue
        case "$seen " in *" $inode "*) continue ;; esac
        seen="$seen $inode" number=$((number + 1))
        # Inode numbers are reused, but not while the same process has the file open.
        created=$(stat -Lc %w "$database" | tr -cd 0-9)
        printf '@file\t%s\t%s\t%s\t%s\n' "$number" "$path" "$program" "${inode#*:}/${created:-$pid}"
        [ "$(read_within 5 stat -Lc %d:%i "/proc/1/root$path")" != "$inode" ] || printf '@native\t%s\n' "$number"
        print_tables "$number" </dev/null || exit 1
    done && echo end
}

# A program may only open its database on demand. If the file is gone, it may have been renamed within its directory.
list_closed_databases() {
    read_within 10 stat -Lc '%d:%i %n' /proc/1/root /proc/[0-9]*/root | awk '!seen[$1]++ { print $2 }' | while read -r root; do
        pid=${root#/proc/}
        for path; do
            if read_within 5 test -e "$root$path"; then
                printf '%s\n' "$root$path"
            else
                read_within 5 find "$root${path%/*}/" -maxdepth 2 -type f -size +7 | head -n 200
            fi
        done | while IFS= read -r file; do
            if is_sqlite "$file"; then printf '%s\t%s\n' "${pid%/root}" "${file#"$root"}"; fi
        done
    done
}

# Follows each table's B-tree, so that deleted rows in free pages don't count. Byte N of a page is page[N + 1].
print_tables() {
    timeout -s KILL 60 awk -v number="$1" '
        function read_bytes(suffix, offset, count, bytes,  command, line, text) {
            command = sprintf("od -An -v -tu1 -w%d -j %.0f -N %d \"$database%s\"", count, offset, count, suffix)
            while ((command | getline line) > 0) text = text " " line
            close(command)
            return split(text, bytes, " ") == count
        }
        function read_page(id, page) {
            if (id < 1 || ++pages_read > 5000) return 0
            return (id in logged) ? read_bytes("-wal", logged[id], page_size, page) : read_bytes("", (id - 1) * page_size, page_size, page)
        }
        function read_integer(page, at, count,  value) { while (count-- > 0) value = value * 256 + page[++at]; return value + 0 }
        function read_varint(page,  value, i) {
            for (i = 0; i < 8; i++) { value = value * 128 + page[++cursor] % 128; if (page[cursor] < 128) return value }
            return value * 256 + page[++cursor]
        }
        function swap_bytes(word,  value, i) {
            for (i = 0; i < 4; i++) { value = value * 256 + word % 256; word = int(word / 256) }
            return value
        }
        # The write-ahead log has newer versions of pages. Frames with another salt are left over from before its last reset.
        function index_log(  header, command, line, words, offset) {
            if (!read_bytes("-wal", 0, 32, header)) return
            command = "od -An -v -tu4 -j 32 -w" (page_size + 24) " \"$database-wal\" | cut -c 1-50"
            for (offset = 56; (command | getline line) > 0; offset += page_size + 24) {
                if (split(line, words, " ") < 4 || swap_bytes(words[3]) != read_integer(header, 16, 4)) break
                logged[swap_bytes(words[1])] = offset
            }
            close(command)
        }
        # Sets row_id, and the start and size of each column that begins in this page. Returns their number.
        function read_record(page,  total, stored, least, end, header_end, at, type, columns) {
            stored = total = read_varint(page); row_id = read_varint(page)
            if (total > usable - 35) {
                least = int((usable - 12) * 32 / 255) - 23; stored = least + (total - least) % (usable - 4)
                if (stored > usable - 35) stored = least
            }
            end = cursor + stored; header_end = cursor; header_end += read_varint(page)
            for (at = header_end; cursor < header_end && at < end; at += size[columns]) {
                type = read_varint(page); start[++columns] = at
                size[columns] = type >= 12 ? int((type - 12) / 2) : substr("012346880000", type + 1, 1) + 0
                if (at + size[columns] > end && at + 64 > end) return columns - 1
            }
            return columns
        }
        function checksum(page, column,  sum, i) {
            sum = size[column] + 0
            for (i = 1; i <= size[column] && i <= 64; i++) sum = (sum * 263 + page[start[column] + i]) % 999983
            return sum
        }
        function note_table(page, columns,  kind, name, i) {
            for (i = 1; i <= size[1] && i <= 10; i++) if (page[start[1] + i] > 0) kind = kind sprintf("%c", page[start[1] + i] + 0)
            for (i = 1; i <= 7; i++) name = name sprintf("%c", page[start[2] + i] + 0)
            if (columns < 4 || size[4] > 4 || kind != "table" || name == "sqlite_") return
            roots[++tables] = read_integer(page, start[4], size[4]); names[tables] = checksum(page, 2)
        }
        function note_row(page, columns,  longest, second, i) {
            for (i = 1; i <= columns; i++) {
                if (size[i] > size[longest] + 0) { second = longest; longest = i } else if (size[i] > size[second] + 0) second = i
            }
            if (rows == "") rows = sprintf("%.0f", row_id)
            rows = rows "\t" checksum(page, longest) " " checksum(page, second)
        }
        function walk(id, depth, is_schema,  page, top, cells, i) {
            if (wanted <= 0 || depth > 8 || !read_page(id, page)) return
            top = id == 1 ? 100 : 0; cells = read_integer(page, top + 3, 2)
            if (id == 1) printf "@changes\t%d\t%.0f\n", number, read_integer(page, 24, 4)
            if (page[top + 1] == 5) {
                for (i = 0; i < cells; i++) walk(read_integer(page, read_integer(page, top + 12 + 2 * i, 2), 4), depth + 1, is_schema)
                walk(read_integer(page, top + 8, 4), depth + 1, is_schema)
            }
            for (i = 0; page[top + 1] == 13 && i < cells && wanted-- > 0; i++) {
                cursor = read_integer(page, top + 8 + 2 * i, 2)
                if (is_schema) note_table(page, read_record(page)); else note_row(page, read_record(page))
            }
        }
        BEGIN {
            if (!read_bytes("", 0, 32, file_header)) exit 1
            page_size = read_integer(file_header, 16, 2)
            if (page_size == 1) page_size = 65536
            usable = page_size - file_header[21]
            index_log()
            wanted = 5000; walk(1, 0, 1)
            for (table = 1; table <= tables && table <= 400; table++) {
                wanted = 10; rows = ""; walk(roots[table], 0, 0)
                if (rows != "") print "@table\t" number "\t" names[table] "\t" rows
            }
        }'
}
