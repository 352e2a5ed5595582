"""A client of the lab's Ceph, as a guest is one.

client.py run    writes to the pool vms and to CephFS twice a second, reads each write back, and notes what it sees of the cluster
client.py judge  reads all that was written through new connections, and prints the verdict; exit code 0 when no client was harmed
"""
import datetime
import itertools
import json
import os
import sys
import threading
import time

import cephfs
import rados

PAUSE = 0.5
PATIENCE = 120  # seconds after which Linux calls a task hung
SEEN = "/lab/seen.log"


def connect():
    cluster = rados.Rados(conffile="/etc/ceph/ceph.conf")
    cluster.connect()
    return cluster


class Pool:
    name = "rados"

    def __init__(self):
        self.cluster = connect()
        self.pool = self.cluster.open_ioctx("vms")

    def write(self, key):
        self.pool.write_full(key, content(key))

    def read(self, key):
        return self.pool.read(key)


class FileSystem:
    name = "cephfs"

    def __init__(self):
        self.files = cephfs.LibCephFS(conffile="/etc/ceph/ceph.conf")
        self.files.mount()

    def write(self, key):
        file = self.files.open(f"/{key}", "w", 0o644)
        self.files.write(file, content(key), 0)
        self.files.fsync(file, 0)
        self.files.close(file)

    def read(self, key):
        file = self.files.open(f"/{key}", "r")
        data = self.files.read(file, 0, 8192)
        self.files.close(file)
        return data


def content(key):
    return f"{key}\n".encode() * 100


def add(path, line):
    with open(path, "a") as file:
        file.write(line + "\n")


def lines(path):
    """Only whole ones."""
    if not os.path.exists(path):
        return []
    with open(path) as file:
        return file.read().split("\n")[:-1]


def note(text):
    now = datetime.datetime.now(datetime.timezone.utc)
    add(SEEN, f"{now.isoformat(timespec='milliseconds').replace('+00:00', 'Z')} {text}")


def keep_writing(kind):
    """A line `KEY begun TIME` before each write, and `KEY done TIME` or `KEY failed TIME` after it."""
    store, log = kind(), f"/lab/{kind.name}.log"
    for number in itertools.count(len(lines(log))):
        key = f"write-{number}"
        add(log, f"{key} begun {time.monotonic()}")
        try:
            store.write(key)
            problem = None if store.read(key) == content(key) else "something else was read back"
        except (rados.Error, cephfs.Error) as error:
            problem = error
        add(log, f"{key} {'failed' if problem else 'done'} {time.monotonic()}")
        if problem:
            note(f"failed {kind.name} {key}: {problem}")
        time.sleep(PAUSE)


def ask(cluster, prefix, **arguments):
    code, answer, text = cluster.mon_command(json.dumps({"prefix": prefix, "format": "json", **arguments}), b"")
    if code:
        raise rados.Error(text)
    return json.loads(answer)


def describe_map(dump):
    def osds(which):
        return ",".join(str(osd["osd"]) for osd in dump["osds"] if which(osd))

    flags = ",".join(flag for flag in dump["flags_set"] if flag.startswith(("no", "pause")))
    down, out = osds(lambda osd: not osd["up"]), osds(lambda osd: not osd["in"])
    return f"osdmap flags={flags} noout={osds(lambda osd: 'noout' in osd['state'])} down={down} out={out}"


def describe_status(status):
    checks = status["health"]["checks"]
    states = {state for groups in status["pgmap"].get("pgs_by_state", []) for state in groups["state_name"].split("+")}
    # Ceph raises this check also for the moment in which a standby takes over.
    is_offline = "MDS_ALL_DOWN" in checks and not status["fsmap"]["up:standby"]
    return {
        "health": " ".join(["health", status["health"]["status"], *sorted(checks)]),
        "filesystem": f"filesystem {'offline' if is_offline else 'online'}",
        "data": f"data {'offline' if states & {'peered', 'down', 'incomplete'} else 'online'}",
    }


def share(status, asked):
    """For pvesh. The file's time is that of the question."""
    with open("/lab/status.new", "w") as file:
        json.dump(status, file)
    os.utime("/lab/status.new", (asked, asked))
    os.replace("/lab/status.new", "/lab/status.json")


def keep_watching():
    """Notes each change. The monitors keep the old maps of the OSDs, so none of those is missed."""
    cluster, last = connect(), {}

    def changed(subject, text):
        if last.get(subject) != text:
            last[subject] = text
            note(text)

    epoch = ask(cluster, "osd dump")["epoch"]
    while True:
        try:
            asked = time.time()
            status = ask(cluster, "status")
            share(status, asked)
            while epoch <= status["osdmap"]["epoch"]:
                changed("osdmap", describe_map(ask(cluster, "osd dump", epoch=epoch)))
                epoch += 1
            for subject, text in describe_status(status).items():
                changed(subject, text)
        except rados.Error as error:
            note(f"no answer: {error}")
        time.sleep(PAUSE)


def run():
    def crash(failure):
        note(f"client ended: {failure.exc_value!r}")
        os._exit(1)

    threading.excepthook = crash
    threading.Thread(target=keep_watching).start()
    for kind in Pool, FileSystem:
        threading.Thread(target=keep_writing, args=(kind,)).start()


def count_lost(kind, keys):
    """What has not been read in time counts as lost."""
    found = []

    def look():
        store = kind()
        for key in keys:
            try:
                if store.read(key) == content(key):
                    found.append(key)
            except (rados.Error, cephfs.Error):
                pass

    reader = threading.Thread(target=look, daemon=True)
    reader.start()
    reader.join(PATIENCE)
    return len(keys) - len(found)


def judge_writes(kind):
    times = {"begun": {}, "done": {}, "failed": {}}
    for key, event, at in map(str.split, lines(f"/lab/{kind.name}.log")):
        times[event][key] = float(at)
    ended = times["done"] | times["failed"]
    took = {key: ended.get(key, time.monotonic()) - begun for key, begun in times["begun"].items()}
    failed = len(times["failed"].keys() | {key for key in took if took[key] > PATIENCE})
    lost = count_lost(kind, list(times["done"]))
    print(f"{kind.name}: {len(times['done'])} writes, {failed} failed, {lost} lost, longest stall {max(took.values(), default=0):.1f} s")
    return bool(times["done"]) and not failed and not lost


def judge():
    is_well = all([judge_writes(Pool), judge_writes(FileSystem)])
    seen = [line.split(" ", 1)[1] for line in lines(SEEN)]
    for subject, words in ("filesystem", "file system"), ("data", "data"):
        was_offline = f"{subject} offline" in seen
        print(f"{words}: {'was' if was_offline else 'never'} offline")
        is_well &= not was_offline
    print("no client was harmed" if is_well else "clients were HARMED", flush=True)
    os._exit(0 if is_well else 1)  # a connection that hangs must not hold the verdict back


{"run": run, "judge": judge}[sys.argv[1]]()
