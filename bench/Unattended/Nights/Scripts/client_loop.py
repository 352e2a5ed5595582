"""Runs clients until standard input ends.

Each client uses its service again and again, and appends `TIME CLIENT ok` or `TIME CLIENT failed REASON` to the timeline.
Each line of standard input names a file, and has the acknowledged writes read back. For each store, that file gets
`CLIENT ACKNOWLEDGED LOST`, with `unreadable` in place of the last number if the service is down.
"""

import concurrent.futures
import itertools
import os
import random
import re
import sys
import threading
import time


def run_client(name, use, interval, acknowledged, timeline):
    time.sleep(random.uniform(0, interval))
    for number in itertools.count():
        began, word = time.time(), f"w{number:05}w"
        try:
            use(word)
            acknowledged.add(word)
            result = "ok"
        except Exception as error:
            result = "failed " + " ".join((str(error) or repr(error)).split())[:120]
        timeline.write(f"{began:.1f} {name} {result}\n".encode())
        time.sleep(max(0.1, began + interval - time.time()))


def read_back(name, read, words):
    # The last write may still be in the service's own queue.
    for pause in (0, 3, 10):
        time.sleep(pause)
        try:
            lost = len(words - set(re.findall(r"w\d{5}w", read())))
        except Exception:
            lost = "unreadable"
        if lost == 0:
            break
    return f"{name} {len(words)} {lost}\n"


def run(clients, readers, get_interval, timeline_file):
    """A client is a function that gets a new word each time. If it stores the words, the reader of the same name returns them as text."""
    timeline = open(timeline_file, "ab", buffering=0)
    acknowledged = {name: set() for name in clients}
    for name, use in clients.items():
        arguments = [name, use, get_interval(name), acknowledged[name], timeline]
        threading.Thread(target=run_client, name=name, args=arguments, daemon=True).start()
    for path in map(str.strip, sys.stdin):
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool, open(f"{path}.new", "w") as report:
            report.writelines(pool.map(lambda name: read_back(name, readers[name], acknowledged[name].copy()), readers))
        os.rename(f"{path}.new", path)
