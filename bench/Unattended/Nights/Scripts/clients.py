"""The estate's users: clients.py CERTIFICATE TIMELINE

Each client uses its service by name. client_loop.py describes the input and output.
"""

import contextlib
import ftplib
import http.client
import imaplib
import smtplib
import socket
import ssl
import sys
import threading
import time

import client_loop
import protocols
from protocols import TIMEOUT, require

DNS_SERVER = "10.99.0.101"
CACHE_SECONDS = 30
tls = ssl.create_default_context(cafile=sys.argv[1])
addresses = {}


def resolve(name):
    address, expires = addresses.get(name, (None, 0))

    # Writes are read back with the last known address, so that a broken DNS server does not hide what is lost.
    if expires < time.time() and threading.current_thread().name in CLIENTS:
        address = protocols.query_dns(DNS_SERVER, name)
        addresses[name] = address, time.time() + CACHE_SECONDS
    return address


def fetch(name, port, expected, path="/", method="GET", host=None):
    with contextlib.closing(http.client.HTTPConnection(host or name, timeout=TIMEOUT)) as connection:
        connection.sock = socket.create_connection((resolve(name), port), TIMEOUT)
        if port == 443:
            connection.sock = tls.wrap_socket(connection.sock, server_hostname=name)
        connection.request(method, path)
        response = connection.getresponse()
        body = response.read().decode(errors="replace")
    require(response.status == 200 and expected in body, f"HTTP {response.status} {body[:60]}")
    return body


def send_mail(word):
    with smtplib.SMTP(resolve("mail-01.lan"), 25, "client.lan", TIMEOUT) as server:
        server.sendmail("friend@example.net", "owner@mail-01.lan", f"Subject: {word}\r\n\r\nHello\r\n")


def read_mail(with_subjects):
    with imaplib.IMAP4(resolve("mail-01.lan"), timeout=TIMEOUT) as server:
        server.login("owner", "letters")
        status, count = server.select()
        require(status == "OK", f"answered {count}")
        return str(server.fetch("1:*", "(BODY.PEEK[HEADER.FIELDS (SUBJECT)])")) if with_subjects and count != [b"0"] else ""


def use_ftp(action):
    with ftplib.FTP(resolve("files-01.lan"), "anonymous", timeout=TIMEOUT) as server:
        return str(action(server))


def upload_scan(server, word):
    server.transfercmd(f"STOR scans/{word}").close()
    server.voidresp()


def use_smb(action):
    with protocols.connect(resolve("files-01.lan"), 445) as stream:
        return action(protocols.SmbSession(stream))


def exchange(name, port, request, expected):
    protocols.exchange_line(resolve(name), port, request.encode(), expected.encode())


# The names are those in Client.cs. Each function gets a word that is unique in this night, which a writing client stores.
CLIENTS = {
    "dns": lambda word: protocols.query_dns(DNS_SERVER, "dns-01.lan"),
    "dns-upstream": lambda word: protocols.query_dns(DNS_SERVER, f"{word}.example.net"),
    "home.lan": lambda word: fetch("home.lan", 443, "welcome"),
    "notes.lan": lambda word: fetch("notes.lan", 443, word, f"/?{word}", "POST"),
    "wiki.lan": lambda word: fetch("wiki.lan", 443, word, f"/?{word}", "POST"),
    "photos.lan": lambda word: fetch("photos.lan", 443, "photos"),
    "shop.lan": lambda word: fetch("shop.lan", 8080, "shop", f"/?{word}", "POST"),
    "notes": lambda word: fetch("app-01.lan", 8000, "notes"),
    "wiki": lambda word: fetch("app-01.lan", 80, "wiki", host="wiki.lan"),
    "php": lambda word: fetch("app-01.lan", 80, "php 42", "/about.php", host="wiki.lan"),
    "memcached": lambda word: exchange("app-01.lan", 11211, "set key 0 0 1\r\nx\r\n", "STORED"),
    "postgresql": lambda word: protocols.query_postgresql(resolve("db-01.lan")),
    "mariadb": lambda word: protocols.query_mariadb(resolve("db-01.lan")),
    "redis": lambda word: exchange("db-01.lan", 6379, f"SADD jobs {word}\r\n", ":1"),
    "smtp": send_mail,
    "imap": lambda word: read_mail(with_subjects=False),
    "smb": lambda word: use_smb(lambda session: session.create_file(word)),
    "ftp": lambda word: use_ftp(lambda server: upload_scan(server, word)),
    "rsync": lambda word: exchange("files-01.lan", 873, "@RSYNCD: 30.0\n\n", "@RSYNCD"),
    "photos": lambda word: fetch("files-01.lan", 80, "photos"),
    "nat": lambda word: fetch("gateway-01.lan", 8000, "internet", "/mirror/index.html"),
    "ssh": lambda word: exchange("gateway-01.lan", 22, "", "SSH-2"),
    "web-proxy": lambda word: fetch("gateway-01.lan", 8888, "internet", "http://mirror.example.net/mirror/index.html"),
    "mqtt": lambda word: protocols.publish_mqtt(resolve("home-01.lan"), word),
    "shop": lambda word: fetch("home-01.lan", 8080, "shop"),
}

# Their servers start a process for each connection, so they are used less often.
EXPENSIVE = {"postgresql", "smtp", "imap", "smb", "ftp", "rsync", "ssh", "shop", "shop.lan"}

READERS = {
    "notes.lan": lambda: protocols.query_postgresql(resolve("db-01.lan")),
    "wiki.lan": lambda: fetch("app-01.lan", 80, "wiki", host="wiki.lan"),
    "shop.lan": lambda: fetch("home-01.lan", 8080, "shop"),
    "redis": lambda: protocols.list_redis(resolve("db-01.lan")),
    "smtp": lambda: read_mail(with_subjects=True),
    "smb": lambda: use_smb(protocols.SmbSession.list_files),
    "ftp": lambda: use_ftp(lambda server: server.nlst("scans")),
    "mqtt": lambda: protocols.list_mqtt(resolve("home-01.lan")),
}

client_loop.run(CLIENTS, READERS, lambda name: 4 if name in EXPENSIVE else 2, sys.argv[2])
