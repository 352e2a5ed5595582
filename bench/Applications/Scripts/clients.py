"""The applications' users: clients.py GUESTS TIMELINE

GUESTS is a JSON list from CaseGuest.cs. Each guest has a client for its page, and each of its stores has three that write.
The nights' client_loop.py describes the input and output.
"""

import functools
import json
import re
import socket
import struct
import sys

import client_loop
import stores
from protocols import TIMEOUT

clients, readers, kept_connections = {}, {}, {}


def connect(address):
    """Gives up after a second. Otherwise a repeated SYN would get through when an isolation ends, and hide that part of the outage."""
    connection = socket.create_connection(address, 1)
    connection.settimeout(TIMEOUT)
    return connection


def fetch_page(address, protocol, page, word):
    host, _, path = page.partition("/")
    with connect(address) as connection:
        if page:
            stores.request(connection, "GET", f"/{path}", headers={"Host": host or address[0]})
        else:
            getattr(stores, f"read_{protocol}")(connection)


def write_over_new_connection(address, write, word):
    with connect(address) as connection:
        write(connection, f"new-{word}")


def write_over_kept_connection(address, write, word):
    connection = kept_connections.pop(address, None) or connect(address)
    try:
        write(connection, f"kept-alive-{word}")
    except Exception:
        connection.close()
        raise
    kept_connections[address] = connection


def write_through_queue(queue, address, write, word):
    """Waits until the guest's worker.pl asks for a job."""
    with queue.accept()[0] as connection:
        connection.settimeout(TIMEOUT)
        connection.sendall(struct.pack(">H", address[1]))
        write(connection, f"queue-{word}")


def read_words(address, read, kind):
    with connect(address) as connection:
        return " ".join(re.findall(rf"{kind}-(w\d+w)", read(connection)))


def add_guest(name, vmid, port, protocol, page, store_ports):
    host = f"10.99.0.{vmid}"
    clients[f"{name}/page"] = functools.partial(fetch_page, (host, port), protocol, page)
    queue = socket.create_server(("10.99.255.254", 9000 + vmid))
    queue.settimeout(TIMEOUT)
    writers = {
        "new": write_over_new_connection,
        "kept-alive": write_over_kept_connection,
        "queue": functools.partial(write_through_queue, queue),
    }
    for store, store_port in store_ports.items():
        write, read = getattr(stores, f"write_{store}"), getattr(stores, f"read_{store}")
        for kind, writer in writers.items():
            clients[f"{name}/{store}/{kind}"] = functools.partial(writer, (host, store_port), write)
            readers[f"{name}/{store}/{kind}"] = functools.partial(read_words, (host, store_port), read, kind)


for guest in json.loads(sys.argv[1]):
    add_guest(**guest)
client_loop.run(clients, readers, lambda name: 1 if name.endswith("/page") else 4, sys.argv[2])
