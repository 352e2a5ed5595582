"""Stores a word in each application over an open connection, and reads all words back as text.

write_NAME raises an exception unless the application acknowledges the write.
"""

import base64
import hashlib
import hmac
import http.client
import json
import re
import struct
import time
import weakref

import protocols
from protocols import require

GITEA_USER = {"X-WEBAUTH-USER": "owner"}
MINIFLUX_USER = {"X-Auth-Token": "owner"}
SYNCTHING_USER = {"X-API-Key": "owner"}
ZONE = b"\4home\3lan\0"

greeted = weakref.WeakSet()


def request(connection, method, path, body=None, headers=None):
    client = http.client.HTTPConnection("application.lan")
    client.sock = connection
    if isinstance(body, (dict, list)):
        body = json.dumps(body)
    client.request(method, path, body, {"Content-Type": "application/json"} | (headers or {}))
    response = client.getresponse()
    text = response.read().decode(errors="replace")
    require(200 <= response.status < 300, f"HTTP {response.status} {text[:80]}")
    return text


def write_etcd(connection, word):
    request(connection, "POST", "/v3/kv/put", {"key": base64.b64encode(word.encode()).decode()})


def read_etcd(connection):
    everything = json.loads(request(connection, "POST", "/v3/kv/range", {"key": "AA==", "range_end": "AA=="}))
    return " ".join(base64.b64decode(pair["key"]).decode() for pair in everything.get("kvs", []))


def write_gitea(connection, word):
    request(connection, "POST", "/api/v1/user/emails", {"emails": [f"{word}@example.net"]}, GITEA_USER)


def read_gitea(connection):
    return request(connection, "GET", "/api/v1/user/emails", headers=GITEA_USER)


def write_meilisearch(connection, word):
    request(connection, "POST", "/indexes/words/documents", [{"id": word}])


def read_meilisearch(connection):
    return request(connection, "GET", "/indexes/words/documents?limit=100000")


def write_miniflux(connection, word):
    request(connection, "POST", "/v1/categories", {"title": word}, MINIFLUX_USER)


def read_miniflux(connection):
    return request(connection, "GET", "/v1/categories", headers=MINIFLUX_USER)


def exchange_dns(connection, message):
    """Yields each message of the response."""
    with connection.makefile("rwb") as stream:
        protocols.send(stream, struct.pack(">H", len(message)) + message)
        while True:
            answer = protocols.read(stream, int.from_bytes(protocols.read(stream, 2), "big"))
            require(answer[3] & 15 == 0, f"DNS response code {answer[3] & 15}")
            yield answer


def write_named(connection, word):
    """Adds an A record with a dynamic update."""
    record = bytes([len(word)]) + word.encode() + ZONE + struct.pack(">HHIH4B", 1, 1, 60, 4, 10, 99, 0, 1)
    next(exchange_dns(connection, struct.pack(">6H", 1, 0x2800, 1, 0, 1, 0) + ZONE + struct.pack(">HH", 6, 1) + record))


def read_named(connection):
    """Transfers the zone, which ends with its SOA record and so with the timers in named.sh."""
    text = ""
    for answer in exchange_dns(connection, struct.pack(">6H", 1, 0, 1, 0, 0, 0) + ZONE + struct.pack(">HH", 252, 1)):
        text += answer.decode("latin-1")
        if answer.endswith(struct.pack(">4I", 3600, 600, 86400, 60)):
            return text


def encode_field(number, content):
    """Encodes a Protobuf field of up to 127 bytes."""
    return bytes([number << 3 | 2, len(content)]) + content


def write_prometheus(connection, word):
    """Sends a new series by remote write, as a Snappy block with a single literal."""
    labels = {b"__name__": b"words", b"word": word.encode()}
    series = b"".join(encode_field(1, encode_field(1, name) + encode_field(2, value)) for name, value in labels.items())
    milliseconds = int(time.time() * 1000)
    varint = bytes(milliseconds >> shift & 127 | 128 for shift in range(0, 35, 7)) + bytes([milliseconds >> 35])
    message = encode_field(1, series + encode_field(2, b"\x10" + varint))
    headers = {"Content-Type": "application/x-protobuf", "Content-Encoding": "snappy"}
    request(connection, "POST", "/api/v1/write", bytes([len(message), 60 << 2, len(message) - 1]) + message, headers)


def read_prometheus(connection):
    return request(connection, "GET", "/api/v1/query?query=last_over_time(words[1d])")


def write_alertmanager(connection, word):
    times = {"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2200-01-01T00:00:00Z"}
    request(connection, "POST", "/api/v1/silences", {"matchers": [{"name": "word", "value": word}], "createdBy": "owner"} | times)


def read_alertmanager(connection):
    return request(connection, "GET", "/api/v2/silences")


def write_etcd_v2(connection, word):
    request(connection, "PUT", f"/v2/keys/words/{word}?value=1")


def read_etcd_v2(connection):
    return request(connection, "GET", "/v2/keys/words")


def write_nginx(connection, word):
    request(connection, "PUT", f"/{word}", word)


def read_nginx(connection):
    return request(connection, "GET", "/")


def write_node_red(connection, word):
    request(connection, "POST", "/words", [word])


def read_node_red(connection):
    return request(connection, "GET", "/words")


def write_pushgateway(connection, word):
    request(connection, "PUT", f"/metrics/job/{word}", "words 1\n", {"Content-Type": "text/plain"})


def read_pushgateway(connection):
    return request(connection, "GET", "/metrics")


def write_verdaccio(connection, word):
    request(connection, "PUT", f"/-/package/{word.rpartition('-')[0]}/dist-tags/{word}", '"1.0.0"')


def read_verdaccio(connection):
    return " ".join(request(connection, "GET", f"/-/package/{package}/dist-tags") for package in ("new", "kept-alive", "queue"))


def write_json_server(connection, word):
    request(connection, "POST", "/words", {"word": word})


def read_json_server(connection):
    return request(connection, "GET", "/words")


def write_syncthing(connection, word):
    request(connection, "POST", "/rest/config/folders", {"id": word, "path": f"~/{word}", "paused": True}, SYNCTHING_USER)


def read_syncthing(connection):
    return request(connection, "GET", "/rest/config/folders", headers=SYNCTHING_USER)


def call_minio(connection, method, path, body=None):
    """Signs a request with MinIO's default account, by version 2 of the S3 signature."""
    date = time.strftime("%a, %d %b %Y %H:%M:%S GMT", time.gmtime())
    signature = hmac.digest(b"minioadmin", f"{method}\n\napplication/json\n{date}\n{path.partition('?')[0]}".encode(), hashlib.sha1)
    headers = {"Date": date, "Authorization": f"AWS minioadmin:{base64.b64encode(signature).decode()}"}
    return request(connection, method, path, body, headers)


def write_minio(connection, word):
    call_minio(connection, "PUT", f"/words/{word}", word)


def read_minio(connection):
    """S3 lists at most 1,000 keys at a time."""
    pages = [call_minio(connection, "GET", "/words/")]
    while "<IsTruncated>true" in pages[-1]:
        last_key = re.findall("<Key>(.*?)</Key>", pages[-1])[-1]
        pages.append(call_minio(connection, "GET", f"/words/?marker={last_key}"))
    return "".join(pages)


def call_redis(connection, command):
    with connection.makefile("rwb") as stream:
        protocols.send(stream, f"{command}\r\n".encode())
        line = stream.readline()
        require(line.startswith((b":", b"$")), f"answered {line[:60]}")
        return stream.readline().decode() if line.startswith(b"$") and int(line[1:]) >= 0 else ""


def write_redis(connection, word):
    call_redis(connection, f"APPEND words {word},")


def read_redis(connection):
    return call_redis(connection, "GET words")


def call_postgres(connection, query):
    login = [] if connection in greeted else [(b"", b"\0\3\0\0user\0postgres\0\0")]
    greeted.add(connection)
    rows = []
    with connection.makefile("rwb") as stream:
        for kind, body in [*login, (b"Q", f"{query}\0".encode())]:
            protocols.send(stream, kind + struct.pack(">I", len(body) + 4) + body)
            while kind != b"Z":  # ready for the next query
                kind, length = struct.unpack(">cI", protocols.read(stream, 5))
                rows.append(protocols.read(stream, length - 4).decode("latin-1"))
                require(kind != b"E", f"answered {rows[-1]!r}")
    return " ".join(rows)


def write_postgres(connection, word):
    call_postgres(connection, f"CREATE TABLE IF NOT EXISTS words (word text); INSERT INTO words VALUES ('{word}')")


def read_postgres(connection):
    return call_postgres(connection, "TABLE words")


def encode_bson(document):
    """Encodes a document whose values are strings, documents or lists."""
    body = b""
    for key, value in document.items():
        if isinstance(value, str):
            kind, content = 2, struct.pack("<I", len(value) + 1) + f"{value}\0".encode()
        elif isinstance(value, dict):
            kind, content = 3, encode_bson(value)
        else:
            kind, content = 4, encode_bson(dict(enumerate(value)))
        body += bytes([kind]) + f"{key}\0".encode() + content
    return struct.pack("<I", len(body) + 5) + body + b"\0"


def call_mongod(connection, command):
    body = encode_bson(command | {"$db": "words"})
    with connection.makefile("rwb") as stream:
        protocols.send(stream, struct.pack("<5IB", len(body) + 21, 1, 0, 2013, 0, 0) + body)  # OP_MSG
        answer = protocols.read(stream, int.from_bytes(protocols.read(stream, 4), "little") - 4)
    require(b"ok\0" + struct.pack("<d", 1) in answer and b"errmsg" not in answer, f"answered {answer[21:120]}")
    return answer.decode("latin-1")


def write_mongod(connection, word):
    call_mongod(connection, {"insert": "words", "documents": [{"_id": word}], "writeConcern": {"w": "majority"}})


def read_mongod(connection):
    return call_mongod(connection, {"distinct": "words", "key": "_id"})


def call_mysqld(connection, query):
    with connection.makefile("rwb") as stream:

        def read_packet():
            body = protocols.read(stream, int.from_bytes(protocols.read(stream, 4)[:3], "little"))
            require(body[0] != 255, f"answered {body[3:90]}")
            return body

        def exchange(sequence, body):
            protocols.send(stream, struct.pack("<I", len(body) | sequence << 24) + body)
            return read_packet()

        if connection not in greeted:
            read_packet()
            login = struct.pack("<IIB23x", 0x88209, 1 << 24, 33) + b"owner\0\0words\0caching_sha2_password\0"
            if exchange(1, login)[0] == 254:  # it switches to another plugin, which gets the empty password
                exchange(3, b"")
            greeted.add(connection)
        packets = [exchange(0, b"\3" + query.encode())]
        while packets[0][0] != 0 and sum(packet[0] == 254 for packet in packets) < 2:  # the ends of the columns and of the rows
            packets.append(read_packet())
    return b" ".join(packets).decode("latin-1")


def write_mysqld(connection, word):
    call_mysqld(connection, f"INSERT INTO words VALUES ('{word}')")


def read_mysqld(connection):
    return call_mysqld(connection, "SELECT word FROM words")


def call_nats(connection, subject, body):
    with connection.makefile("rwb") as stream:
        if connection not in greeted:
            protocols.send(stream, b'CONNECT {"verbose": false}\r\n')
            greeted.add(connection)
        inbox = f"reply.{time.time_ns()}"
        protocols.send(stream, f"SUB {inbox} 1\r\nUNSUB 1 1\r\nPUB {subject} {inbox} {len(body)}\r\n{body}\r\nPONG\r\n".encode())
        while not (line := stream.readline()).startswith(b"MSG"):
            require(line and not line.startswith(b"-ERR"), f"answered {line[:60]}")
        answer = stream.readline().decode()
    require("error" not in json.loads(answer), f"answered {answer[:120]}")
    return answer


def create_stream(connection):
    call_nats(connection, "$JS.API.STREAM.CREATE.words", json.dumps({"name": "words", "subjects": ["words.*"]}))


def write_nats(connection, word):
    create_stream(connection)
    call_nats(connection, f"words.{word}", word)


def read_nats(connection):
    create_stream(connection)
    return call_nats(connection, "$JS.API.STREAM.INFO.words", json.dumps({"subjects_filter": "words.*"}))


def write_tiddlywiki(connection, word):
    request(connection, "PUT", f"/recipes/default/tiddlers/{word}", {"text": word}, {"X-Requested-With": "TiddlyWiki"})


def read_tiddlywiki(connection):
    return request(connection, "GET", "/recipes/default/tiddlers.json")


def write_victoria(connection, word):
    request(connection, "POST", "/api/v1/import/prometheus", f'words{{word="{word}"}} 1\n', {"Content-Type": "text/plain"})


def read_victoria(connection):
    request(connection, "GET", "/internal/force_flush")
    return request(connection, "GET", "/api/v1/label/word/values")


def write_weed(connection, word):
    request(connection, "PUT", f"/words/{word}", word)


def read_weed(connection):
    return request(connection, "GET", "/words/?limit=100000", headers={"Accept": "application/json"})
