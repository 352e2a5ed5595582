"""Checks a guest after a rollback: recovered.py TIMELINE GUEST ADDRESS PORT STORE SNAPSHOT_TIME

Succeeds if the store has all writes that were acknowledged before the snapshot began, and prints their number.
"""

import socket
import sys
import time

import stores
from protocols import TIMEOUT

timeline_file, guest, address, port, store, snapshot_time = sys.argv[1:]


def list_words(kind):
    with open(timeline_file) as timeline:
        attempts = [line.split() for line in timeline if f" {guest}/{store}/{kind} " in line]

    # A write had ended when its client began the next one.
    begun = [attempt for attempt in attempts if float(attempt[0]) < float(snapshot_time)]
    return [f"{kind}-w{number:05}w" for number, attempt in enumerate(begun[:-1]) if attempt[2] == "ok"]


def read_store():
    for _ in range(30):
        try:
            with socket.create_connection((address, int(port)), TIMEOUT) as connection:
                return getattr(stores, f"read_{store}")(connection)
        except OSError:
            time.sleep(2)
    return ""


words = [word for kind in ("new", "kept-alive", "queue") for word in list_words(kind)]
text = read_store()
found = sum(word in text for word in words)
print(f"{found} of the {len(words)} writes from before the snapshot are back")
sys.exit(0 if words and found == len(words) else 1)
