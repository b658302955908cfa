#!/usr/bin/python3
"""usage: dht_announce.py NODE KEY ADDRESS:PORT...

Announces each address under a key of 40 hex digits to the DHT node at NODE:6881. The addresses must be local.
"""
import socket
import sys

import libtorrent

TIMEOUT_S = 30
# A node adds whoever announces to its routing table. With one id, all addresses take one place there.
NODE_ID = b"a" * 20


def ask(sender: socket.socket, method: str, arguments: dict[str, object]) -> bytes:
    """Returns the write token of the reply, if it has one."""
    query = {"t": "aa", "y": "q", "q": method, "ro": 1, "a": {"id": NODE_ID, **arguments}}
    sender.send(libtorrent.bencode(query))
    return bytes(libtorrent.bdecode(sender.recv(65536))[b"r"].get(b"token", b""))


def main(node: str, key: bytes, addresses: list[str]) -> None:
    for address in addresses:
        host, port = address.split(":")
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.settimeout(TIMEOUT_S)
            sender.bind((host, 0))
            sender.connect((node, 6881))
            token = ask(sender, "get_peers", {"info_hash": key})
            ask(sender, "announce_peer", {"info_hash": key, "port": int(port), "token": token})


main(sys.argv[1], bytes.fromhex(sys.argv[2]), sys.argv[3:])
