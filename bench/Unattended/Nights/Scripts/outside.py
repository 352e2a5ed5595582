"""The world outside the guests: outside.py NAMESPACE RELAY_PORT NOTIFICATIONS

It is the upstream DNS server and the owner's webhook at the bridge's address, and appends each notification to a file.
It also relays a loopback port to the NannyOrleans server, because the agent needs LXC's abstract sockets and so can't join the
bridge's network namespace.
"""

import asyncio
import ctypes
import os
import socket
import struct
import sys

BRIDGE = "10.99.255.254"
SERVER = ("10.99.0.100", 8090)
namespace, relay_port, notifications = sys.argv[1:]


class Upstream(asyncio.DatagramProtocol):
    """Resolves every name to the bridge, for five seconds."""

    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, query, client):
        end = query.index(0, 12) + 5
        is_address = query[end - 4:end - 2] == b"\0\1"
        answer = b"\xc0\x0c" + struct.pack(">HHIH", 1, 1, 5, 4) + socket.inet_aton(BRIDGE) if is_address else b""
        self.transport.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, is_address, 0, 0) + query[12:end] + answer, client)


async def receive_notification(reader, writer):
    headers = (await reader.readuntil(b"\r\n\r\n")).lower()
    if b"content-length:" in headers:
        body = await reader.readexactly(int(headers.split(b"content-length:")[1].split()[0]))
    else:
        body = b""
        while size := int(await reader.readline(), 16):
            body += (await reader.readexactly(size + 2))[:-2]
        await reader.readline()
    with open(notifications, "ab") as file:
        file.write(body.replace(b"\n", b" ") + b"\n")
    writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
    writer.close()


async def copy(reader, writer):
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    finally:
        writer.close()


async def relay(reader, writer):
    try:
        server_reader, server_writer = await asyncio.wait_for(asyncio.open_connection(*SERVER), 5)
    except (OSError, asyncio.TimeoutError):
        writer.close()
        return
    await asyncio.gather(copy(reader, server_writer), copy(server_reader, writer), return_exceptions=True)


async def main():
    # A socket stays in the namespace in which it was created.
    listener = await asyncio.start_server(relay, "127.0.0.1", int(relay_port))
    if ctypes.CDLL(None).setns(os.open(namespace, os.O_RDONLY), 0) != 0:
        sys.exit(f"cannot join {namespace}")
    await asyncio.get_running_loop().create_datagram_endpoint(Upstream, (BRIDGE, 53))
    async with await asyncio.start_server(receive_notification, BRIDGE, 8025):
        await listener.serve_forever()


asyncio.run(main())
