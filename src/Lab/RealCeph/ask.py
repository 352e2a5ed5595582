"""ask.py COMMAND prints what `ceph COMMAND --format json` prints, for a question without arguments.

`ceph` first compares its words with all commands that the monitors know. That takes four times as long as the question.
"""
import json
import sys

import rados

with rados.Rados(conffile="/etc/ceph/ceph.conf") as cluster:
    code, answer, text = cluster.mon_command(json.dumps({"prefix": sys.argv[1], "format": "json"}), b"")
if code:
    print(text, file=sys.stderr)
    sys.exit(-code)
sys.stdout.buffer.write(b"\n" + answer)
