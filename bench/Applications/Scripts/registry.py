"""A read-only image registry on the lab's bridge: registry.py MIRROR

The image REPOSITORY:TAG is the directory MIRROR/REPOSITORY/TAG, as pack.sh builds it.
"""

import hashlib
import http.server
import pathlib
import socket
import sys

TLS_HANDSHAKE = b"\x16"


class Registry(http.server.BaseHTTPRequestHandler):
    def handle(self):
        # Clients try HTTPS first, and its handshake has no line end to wait for.
        if self.connection.recv(1, socket.MSG_PEEK) == TLS_HANDSHAKE:
            self.connection.recv(65536)
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")
        else:
            super().handle()

    def do_GET(self):
        if self.path == "/v2/":
            return self.reply(b"{}", "application/json")
        repository, kind, reference = self.path.removeprefix("/v2/").rsplit("/", 2)
        if kind == "tags":
            return self.reply(b'{"tags": ["latest"]}', "application/json")
        pattern = f"*/{reference}" if reference.startswith("sha256:") else f"{reference}/manifest.json"
        file = next(pathlib.Path(sys.argv[1], repository).glob(pattern), None)
        if file is None:
            return self.send_error(404)
        self.reply(file.read_bytes(), "application/vnd.oci.image.manifest.v1+json" if kind == "manifests" else "application/octet-stream")

    do_HEAD = do_GET

    def reply(self, body, content_type):
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", len(body))
        self.send_header("Docker-Content-Digest", f"sha256:{hashlib.sha256(body).hexdigest()}")
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)


http.server.ThreadingHTTPServer(("10.99.255.254", 5000), Registry).serve_forever()
