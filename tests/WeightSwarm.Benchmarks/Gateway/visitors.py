#!/usr/bin/python3
"""A crowd of visitors. Prints "ready" once each has received data, and then "bytes TOTAL" every second.

http COUNT URL BYTES RATE         each reads the file from its own offset, at RATE bytes per second (0: no limit)
torrent COUNT HOST HASH PIECES    each requests blocks of 1 MiB pieces from port 6891, as fast as they come
"""

import itertools
import os
import socket
import struct
import sys
import threading
import time
import urllib.request

BLOCK = 1 << 14
count = int(sys.argv[2])
received = [0] * count


def http(visitor, url, size, rate):
    # The gateway sees what a reverse proxy would send for separate visitors.
    headers = {"Range": f"bytes={int(size) * visitor // (count + 1)}-", "X-Forwarded-For": f"45.99.0.{visitor + 1}"}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(url, headers=headers)) as body:
        while data := body.read(BLOCK):
            received[visitor] += len(data)
            if int(rate):
                time.sleep(len(data) / int(rate))


def torrent(visitor, host, info_hash, pieces):
    first = int(pieces) * visitor // count
    requests = (struct.pack(">IBIII", 13, 6, (first + block // 64) % int(pieces), block % 64 * BLOCK, BLOCK)
                for block in itertools.count())
    with socket.create_connection((host, 6891)) as peer:
        messages = peer.makefile("rb")
        peer.sendall(b"\x13BitTorrent protocol" + bytes(8) + bytes.fromhex(info_hash) + os.urandom(20))
        messages.read(68)
        peer.sendall(b"\0\0\0\1\2")
        while True:
            kind = messages.read(struct.unpack(">I", messages.read(4))[0])[:1]
            received[visitor] += BLOCK * (kind == b"\7")
            for _ in range({b"\1": 16, b"\7": 1}.get(kind, 0)):
                peer.sendall(next(requests))


def visit(visitor):
    while True:
        try:
            {"http": http, "torrent": torrent}[sys.argv[1]](visitor, *sys.argv[3:])
        except Exception:
            time.sleep(1)


for number in range(count):
    threading.Thread(target=visit, args=(number,), daemon=True).start()
while not all(received):
    time.sleep(0.1)
print("ready", flush=True)
while True:
    print("bytes", sum(received), flush=True)
    time.sleep(1)
