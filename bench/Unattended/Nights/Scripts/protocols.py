"""Minimal clients for the protocols that Python's library lacks. Each raises an exception unless the service really answers."""

import contextlib
import os
import socket
import struct

TIMEOUT = 8


def require(condition, problem):
    if not condition:
        raise OSError(problem)


@contextlib.contextmanager
def connect(address, port):
    with socket.create_connection((address, port), TIMEOUT) as connection, connection.makefile("rwb") as stream:
        yield stream


def send(stream, data):
    stream.write(data)
    stream.flush()


def read(stream, length):
    data = stream.read(length)
    require(len(data) == length, "the connection was closed")
    return data


def query_dns(server, name):
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\1\0\1"
    with socket.socket(type=socket.SOCK_DGRAM) as connection:
        connection.settimeout(TIMEOUT / 2)
        connection.connect((server, 53))
        connection.send(os.urandom(2) + struct.pack(">5H", 0x100, 1, 0, 0, 0) + question)
        answer = connection.recv(512)
    require(answer[3] & 15 == 0 and answer[7] > 0, f"DNS response code {answer[3] & 15}")
    return socket.inet_ntoa(answer[-4:])


def exchange_line(address, port, request, expected):
    with connect(address, port) as stream:
        send(stream, request)
        line = stream.readline()
        require(line.startswith(expected), f"answered {line[:60]}")


def query_postgresql(address):
    rows = []
    with connect(address, 5432) as stream:
        for kind, body in ((b"", b"\0\3\0\0user\0notes\0\0"), (b"Q", b"SELECT text FROM notes\0")):
            send(stream, kind + struct.pack(">I", len(body) + 4) + body)
            while kind != b"Z":  # ready for the next query
                kind, length = struct.unpack(">cI", read(stream, 5))
                rows.append(read(stream, length - 4).decode("latin-1"))
                require(kind != b"E", f"answered {rows[-1]!r}")
        send(stream, b"X\0\0\0\4")
    return " ".join(rows)


def query_mariadb(address):
    def read_packet():
        body = read(stream, int.from_bytes(read(stream, 4)[:3], "little"))
        require(body[0] != 255, f"answered {body[3:90]}")

    with connect(address, 3306) as stream:
        read_packet()
        login = struct.pack("<IIB23x", 0x8209, 1 << 24, 33) + b"wiki\0\0wiki\0"
        for sequence, body in ((1, login), (0, b"\3DO (SELECT count(*) FROM pages)")):
            send(stream, struct.pack("<I", len(body) | sequence << 24) + body)
            read_packet()
        send(stream, b"\1\0\0\0\1")


def list_redis(address):
    with connect(address, 6379) as stream:
        send(stream, b"SMEMBERS jobs\r\n")
        return b"".join(stream.readline() for _ in range(2 * int(stream.readline()[1:]))).decode()


def encode_mqtt(kind, text, rest, identifier=b""):
    body = identifier + struct.pack(">H", len(text)) + text.encode() + rest
    return bytes([kind, len(body)]) + body


@contextlib.contextmanager
def connect_mqtt(address):
    with connect(address, 1883) as stream:
        send(stream, encode_mqtt(0x10, "MQTT", b"\4\2\0\x3c\0\0"))
        require(read(stream, 4) == b"\x20\2\0\0", "the broker refused the connection")
        yield stream
        send(stream, b"\xe0\0")


def publish_mqtt(address, word):
    with connect_mqtt(address) as stream:
        send(stream, encode_mqtt(0x33, f"sensors/{word}", b"\0\1on"))  # retained, with QoS 1
        require(read(stream, 4) == b"\x40\2\0\1", "the message was not acknowledged")


def list_mqtt(address):
    with connect_mqtt(address) as stream:
        # Retained messages arrive before the answer to the ping.
        send(stream, encode_mqtt(0x82, "sensors/#", b"\0", identifier=b"\0\1") + b"\xc0\0")
        messages = []
        while (header := read(stream, 2))[0] != 0xD0:
            messages.append(read(stream, header[1])[2:-2].decode("latin-1"))
        return " ".join(messages)


class SmbSession:
    """An anonymous SMB 2.0.2 session with the share."""

    def __init__(self, stream):
        self.stream, self.message, self.tree, self.session = stream, 0, 0, 0
        self.call(0, struct.pack("<HHHHI24xH", 36, 1, 1, 0, 0, 0x202))
        negotiate = struct.pack("<II16x", 1, 0x201)
        authenticate = struct.pack("<I", 3) + struct.pack("<HHI", 0, 0, 64) * 6 + struct.pack("<I", 0xA01)
        for token in (b"NTLMSSP\0" + negotiate, b"NTLMSSP\0" + authenticate):
            self.call(1, struct.pack("<HBBIIHHQ", 25, 0, 1, 0, 0, 88, len(token), 0) + token)
        path = r"\\files-01\share".encode("utf-16-le")
        self.call(3, struct.pack("<4H", 9, 0, 72, len(path)) + path)

    def call(self, command, body):
        header = struct.pack("<4sHHIHHIIQIIQ16x", b"\xfeSMB", 64, 0, 0, command, 1, 0, 0, self.message, 0, self.tree, self.session)
        self.message += 1
        send(self.stream, struct.pack(">I", 64 + len(body)) + header + body)
        status = 0x103
        while status == 0x103:  # pending
            answer = read(self.stream, struct.unpack(">I", read(self.stream, 4))[0])
            (status,) = struct.unpack_from("<I", answer, 8)
        require(status in (0, 0xC0000016), f"SMB status {status:x}")  # the second asks for the next step of the login
        self.tree, self.session = struct.unpack_from("<IQ", answer, 36)
        return answer[64:]

    def open(self, name, access, disposition):
        encoded = name.encode("utf-16-le")
        request = struct.pack("<HBBI16xIIIIIHHII", 57, 0, 0, 2, access, 0, 7, disposition, 0, 120, len(encoded), 0, 0)
        return self.call(5, request + (encoded or b"\0"))[64:80]

    def create_file(self, name):
        self.call(6, struct.pack("<HHI", 24, 0, 0) + self.open(name, access=0x40000000, disposition=2))

    def list_files(self):
        request = struct.pack("<HBBI16sHHI", 33, 12, 0, 0, self.open("", access=1, disposition=1), 96, 2, 65536) + b"*\0"
        return self.call(14, request).replace(b"\0", b"").decode("latin-1")
