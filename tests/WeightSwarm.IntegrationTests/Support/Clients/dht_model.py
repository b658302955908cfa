#!/usr/bin/python3
"""usage: dht_model.py

Simulates a mainline DHT of two million nodes in each IP version until it is killed. Run it as root in a closed network
namespace, route these prefixes to that namespace, and make them local there (`ip route add local PREFIX dev lo`):

    64.0.0.0/3  128.0.0.0/3  2a0e::/16

Clients bootstrap from 64.0.0.1:6881 or [2a0e::1]:6881. Prints "ready" when it listens, and then
"announced KEY ADDRESS PORT" for each announcement, except for repetitions within a minute. Prints "late" once
in each second in which it cannot keep up with the queries.

The id space is divided into equal slots, each occupied by one node at a time. A node's id, address and routing table
are computed from its slot and generation, so only announcements take memory. Unlike real nodes, these never send
queries, never add a client to their routing tables, and have ids that do not follow BEP 42.
"""
import contextlib
import functools
import hashlib
import heapq
import itertools
import os
import select
import socket
import struct
import time
from typing import Any, NamedTuple

import libtorrent

PORT = 6881
SLOT_BITS, ID_BITS = 21, 160
SLOTS = 1 << SLOT_BITS
BOOTSTRAP_SLOT = 0
BUCKET_SIZE = 8
MAX_VALUES = 50

SILENT_SHARE = 0.4
MIN_DELAY_S, MAX_DELAY_S = 0.030, 0.285
# Equally likely. With these, 24 % of the nodes are replaced within 30 minutes.
LIFETIMES_S = [60 * minutes for minutes in (45, 90, 240, 720, 1440)]
# A routing table is up to this old, so it lists some nodes that have left and lacks their successors.
MAX_TABLE_AGE_S = 15 * 60
UNKNOWN_NEIGHBOUR_SHARE = 0.15
TOKEN_LIFETIME_S, ANNOUNCEMENT_LIFETIME_S = 10 * 60, 30 * 60
REPORT_INTERVAL_S, PRUNE_INTERVAL_S = 60, 5 * 60

# A generation is stored in one byte of the address. An even count keeps the two IPv4 blocks alternating.
GENERATIONS = 254
IPV4_BLOCKS = (64 << 24, 128 << 24)
IPV6_PREFIX = 0x2A0E
# Any odd factor permutes the slots, so that neighbours in the id space have unrelated subnets.
SCATTER = 0x13C6EF
GATHER = pow(SCATTER, -1, SLOTS)

# Linux's values, which the socket module lacks.
IP_PKTINFO, IPV6_FREEBIND, SO_TIMESTAMP, SO_RCVBUFFORCE = 8, 78, 29, 33
RECEIVE_BUFFER_BYTES = 16 << 20
# With an ordinary share of a busy machine, it falls seconds behind and lookups time out.
NICENESS = -15
MAX_WAIT_S = 0.25

Message = dict[bytes, Any]
Endpoint = tuple[Any, ...]


class Node(NamedTuple):
    is_ipv6: bool
    slot: int
    generation: int
    id: bytes
    address: bytes
    # The entry that other nodes' replies have for it.
    contact: bytes
    is_silent: bool
    delay_s: float
    table_age_s: float


class Announcement(NamedTuple):
    expires: float
    is_seed: bool


class ProtocolError(Exception):
    """A query that is answered with a KRPC error: its code and text."""


def encode_address(is_ipv6: bool, slot: int, generation: int) -> bytes:
    """Gives a node its own /24 or /64, which differs from its predecessor's: a lookup asks one node of each subnet."""
    subnet = slot * SCATTER % SLOTS
    if is_ipv6:
        return struct.pack(">HIH7xB", IPV6_PREFIX, subnet, generation, 1)
    return struct.pack(">I", IPV4_BLOCKS[generation % 2] | subnet << 8 | generation + 1)


def decode_slot(address: bytes) -> int:
    subnet = address[2:6] if len(address) == 16 else address[:3]
    return int.from_bytes(subnet, "big") * GATHER % SLOTS


@functools.lru_cache(maxsize=1 << 16)
def create_node(is_ipv6: bool, slot: int, generation: int) -> Node:
    traits = hashlib.blake2s(b"%d %d %d" % (is_ipv6, slot, generation)).digest()
    suffix = int.from_bytes(traits[:20], "big") >> SLOT_BITS
    node_id = (slot << ID_BITS - SLOT_BITS | suffix).to_bytes(20, "big")
    address = encode_address(is_ipv6, slot, generation)
    return Node(
        is_ipv6, slot, generation, node_id, address, contact=node_id + address + PORT.to_bytes(2, "big"),
        is_silent=slot != BOOTSTRAP_SLOT and traits[20] / 256 < SILENT_SHARE,
        delay_s=MIN_DELAY_S + (MAX_DELAY_S - MIN_DELAY_S) * traits[21] / 255,
        table_age_s=MAX_TABLE_AGE_S * traits[22] / 255)


def get_occupant(is_ipv6: bool, slot: int, now: float) -> Node:
    if slot == BOOTSTRAP_SLOT:
        return create_node(is_ipv6, slot, 0)
    traits = hashlib.blake2s(b"%d %d" % (is_ipv6, slot)).digest()
    lifetime_s, phase = LIFETIMES_S[traits[0] % len(LIFETIMES_S)], (traits[1] << 8 | traits[2]) / 65536
    return create_node(is_ipv6, slot, int((now / lifetime_s + phase) % GENERATIONS))


def list_known_slots(node: Node, target: bytes) -> list[int]:
    """Returns the slots in a node's routing table that are closest to the target."""
    target_slot = int.from_bytes(target, "big") >> ID_BITS - SLOT_BITS
    # The bucket for the target covers 2 ** level slots.
    level = (node.slot ^ target_slot).bit_length() - 1
    if level >= BUCKET_SIZE.bit_length():
        # A full bucket holds an arbitrary but lasting sample of its range, so a step gains only a few bits.
        draws = struct.unpack("16I", hashlib.blake2b(b"%b %d" % (node.id, level)).digest())
        first, mask = target_slot >> level << level, (1 << level) - 1
        return list({first | draw & mask: None for draw in draws})[:BUCKET_SIZE]
    # There is room for all its neighbours, but it has not met them all.
    draws = tuple(hashlib.blake2b(node.id).digest())
    nearest = (target_slot ^ distance for distance in range(len(draws)))
    known = (slot for slot in nearest if slot != node.slot and draws[slot ^ node.slot] / 256 >= UNKNOWN_NEIGHBOUR_SHARE)
    return list(itertools.islice(known, BUCKET_SIZE))


def list_contacts(node: Node, target: bytes, wanted: list[bytes], now: float) -> Message:
    """Returns the fields of a reply that list other nodes, in the IP versions that the query wants (BEP 32)."""
    slots, fields = list_known_slots(node, target), {}
    for name, field, is_ipv6 in (b"n4", b"nodes", False), (b"n6", b"nodes6", True):
        if name in wanted or (not wanted and is_ipv6 == node.is_ipv6):
            fields[field] = b"".join([get_occupant(is_ipv6, slot, now - node.table_age_s).contact for slot in slots])
    return fields


def create_token(node: Node, caller: bytes, issued_s: int) -> bytes:
    stamp = issued_s.to_bytes(4, "big")
    return stamp + hashlib.blake2s(node.id + caller + stamp, digest_size=4).digest()


def is_valid_token(token: bytes, node: Node, caller: bytes, now: float) -> bool:
    issued_s = int.from_bytes(token[:4], "big")
    return token == create_token(node, caller, issued_s) and 0 <= now - issued_s < TOKEN_LIFETIME_S


class Dht:
    """Answers the queries to all nodes, and keeps their announcements."""

    def __init__(self) -> None:
        # By node id and key, and then by peer. A successor has another id, so it starts with nothing.
        self.stored: dict[tuple[bytes, bytes], dict[bytes, Announcement]] = {}
        self.reported: dict[str, float] = {}

    def answer(self, node: Node, query: Message, sender: Endpoint, now: float) -> Message:
        address = socket.inet_pton(socket.AF_INET6 if node.is_ipv6 else socket.AF_INET, sender[0])
        # With "ip", "v" and "p", a reply has about the size of libtorrent's.
        reply = {b"t": query[b"t"], b"ip": address + sender[1].to_bytes(2, "big"), b"v": b"DM\0\1"}
        try:
            result = self.execute(node, query[b"q"], query[b"a"], sender, address, now)
        except ProtocolError as error:
            return {**reply, b"y": b"e", b"e": list(error.args)}
        return {**reply, b"y": b"r", b"r": {b"id": node.id, b"p": sender[1], **result}}

    def execute(
        self, node: Node, method: bytes, arguments: Message, sender: Endpoint, address: bytes, now: float,
    ) -> Message:
        if method == b"ping":
            return {}
        # Like real nodes, these treat an unknown method as find_node if it has a target.
        key = arguments.get(b"info_hash", arguments.get(b"target", b""))
        if len(key) != ID_BITS // 8:
            raise ProtocolError(203, b"invalid key")
        if method == b"announce_peer":
            if not is_valid_token(arguments[b"token"], node, address, now):
                raise ProtocolError(203, b"invalid token")
            port = sender[1] if arguments.get(b"implied_port") else arguments[b"port"]
            announcement = Announcement(now + ANNOUNCEMENT_LIFETIME_S, is_seed=bool(arguments.get(b"seed")))
            self.stored.setdefault((node.id, key), {})[address + port.to_bytes(2, "big")] = announcement
            self.report(f"announced {key.hex()} {sender[0]} {port}", now)
            return {}
        result = list_contacts(node, key, arguments.get(b"want", []), now)
        if method == b"get_peers":
            result[b"token"] = create_token(node, address, int(now))
            if values := self.list_peers(node, key, bool(arguments.get(b"noseed")), now):
                result[b"values"] = values
        return result

    def list_peers(self, node: Node, key: bytes, omits_seeds: bool, now: float) -> list[bytes]:
        peers = self.stored.get((node.id, key), {}).items()
        return [peer for peer, one in peers if one.expires > now and not (omits_seeds and one.is_seed)][:MAX_VALUES]

    def report(self, line: str, now: float) -> None:
        # One announcement reaches about eight nodes.
        if line not in self.reported or now - self.reported[line] >= REPORT_INTERVAL_S:
            self.reported[line] = now
            print(line, flush=True)

    def prune(self, now: float) -> None:
        self.stored = {
            place: peers for place, peers in self.stored.items() if any(one.expires > now for one in peers.values())
        }
        self.reported = {line: at for line, at in self.reported.items() if now - at < REPORT_INTERVAL_S}


class Listener:
    """One socket that receives and sends for all addresses of an IP version."""

    def __init__(self, is_ipv6: bool) -> None:
        self.is_ipv6 = is_ipv6
        self.socket = socket.socket(socket.AF_INET6 if is_ipv6 else socket.AF_INET, socket.SOCK_DGRAM)
        if is_ipv6:
            # A local route is not enough to send from an IPv6 address.
            for option in socket.IPV6_V6ONLY, socket.IPV6_RECVPKTINFO, IPV6_FREEBIND:
                self.socket.setsockopt(socket.IPPROTO_IPV6, option, 1)
        else:
            self.socket.setsockopt(socket.IPPROTO_IP, IP_PKTINFO, 1)
        # On a busy machine, dropped queries would look like more silent nodes.
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, RECEIVE_BUFFER_BYTES)
        self.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        self.late_second = 0
        self.socket.bind(("", PORT))

    def fileno(self) -> int:
        return self.socket.fileno()

    def receive(self) -> tuple[bytes, bytes, Endpoint]:
        """Returns a packet, the address that it was sent to, and its sender."""
        packet, [(_, _, stamp), (_, _, info)], _, sender = self.socket.recvmsg(2048, 2 * socket.CMSG_SPACE(20))
        (seconds, microseconds), now = struct.unpack("ll", stamp), time.time()
        if now - seconds - microseconds / 1e6 > MAX_WAIT_S and int(now) != self.late_second:
            self.late_second = int(now)
            print("late", flush=True)
        return packet, info[:16] if self.is_ipv6 else info[8:12], sender

    def send(self, packet: bytes, source: bytes, recipient: Endpoint) -> None:
        if self.is_ipv6:
            info = (socket.IPPROTO_IPV6, socket.IPV6_PKTINFO, struct.pack("16sI", source, 0))
        else:
            info = (socket.IPPROTO_IP, IP_PKTINFO, struct.pack("I4s4x", 0, source))
        try:
            self.socket.sendmsg([packet], [info], 0, recipient)
        except OSError:
            # A test may have cut the recipient off.
            pass


class Reply(NamedTuple):
    due: float
    is_ipv6: bool
    packet: bytes
    source: bytes
    recipient: Endpoint


def receive_query(listener: Listener, dht: Dht, now: float) -> Reply | None:
    packet, address, sender = listener.receive()
    node = get_occupant(listener.is_ipv6, decode_slot(address), now)
    # Any other address of the slot belongs to a node that has left.
    if node.address != address or node.is_silent:
        return None
    try:
        reply = dht.answer(node, libtorrent.bdecode(packet), sender, now)
    except (AttributeError, KeyError, OverflowError, RuntimeError, TypeError):
        # It is not a well-formed query.
        return None
    return Reply(now + node.delay_s, node.is_ipv6, libtorrent.bencode(reply), address, sender)


def main() -> None:
    with contextlib.suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, NICENESS)
    listeners, dht = [Listener(is_ipv6=False), Listener(is_ipv6=True)], Dht()
    replies: list[Reply] = []
    # Every run starts with the same nodes.
    started, pruned = time.monotonic() - MAX_TABLE_AGE_S, 0.0
    print("ready", flush=True)
    while True:
        timeout_s = max(0.0, started + replies[0].due - time.monotonic()) if replies else None
        readable = select.select(listeners, [], [], timeout_s)[0]
        now = time.monotonic() - started
        for listener in readable:
            if reply := receive_query(listener, dht, now):
                heapq.heappush(replies, reply)
        while replies and replies[0].due <= now:
            due = heapq.heappop(replies)
            listeners[due.is_ipv6].send(due.packet, due.source, due.recipient)
        if now - pruned >= PRUNE_INTERVAL_S:
            dht.prune(now)
            pruned = now


if __name__ == "__main__":
    main()
