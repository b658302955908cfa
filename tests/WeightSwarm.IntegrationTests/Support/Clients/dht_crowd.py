#!/usr/bin/python3
"""usage: dht_crowd.py ADDRESS...

Runs a stock DHT node on each address until it is killed. Prints "ready" when the nodes know each other, and then
"announced INFO_HASH ADDRESS" for each announcement. The nodes share one store, so any of them then returns that peer.
"""

import os
import socket
import sys
import time

import libtorrent

PORT = 6881
FULL_REPLY_BYTES = 8 * 26


def has_neighbours(address: str) -> bool:
    """Returns whether the node answers a look-up with a full list of other nodes."""
    query = {"t": "aa", "y": "q", "q": "find_node", "ro": 1, "a": {"id": os.urandom(20), "target": os.urandom(20)}}
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.settimeout(2)
        probe.sendto(libtorrent.bencode(query), (address, PORT))
        try:
            return len(libtorrent.bdecode(probe.recv(1500))[b"r"].get(b"nodes", b"")) >= FULL_REPLY_BYTES
        except TimeoutError:
            return False


def main(addresses: list[str]) -> None:
    session = libtorrent.session({
        "listen_interfaces": ",".join(f"{address}:{PORT}" for address in addresses),
        "dht_bootstrap_nodes": "", "alert_mask": libtorrent.alert_category.dht,
        "enable_lsd": False, "enable_upnp": False, "enable_natpmp": False,
        # The nodes share one subnet, and one session's rate limits. With the defaults they would drop queries.
        "dht_restrict_routing_ips": False, "dht_restrict_search_ips": False, "dht_ignore_dark_internet": False,
        "dht_prefer_verified_node_ids": False, "dht_block_ratelimit": 1_000_000, "dht_upload_rate_limit": 10_000_000,
        # They share one store too, which takes no announcement once it is full.
        "dht_max_torrents": 100_000,
    })
    while not all(map(has_neighbours, addresses)):
        for address in addresses:
            # Every node then pings this one. Waiting for its reply keeps a busy machine from building up a backlog.
            session.add_dht_node((address, PORT))
            has_neighbours(address)
        time.sleep(0.2)
    print("ready", flush=True)
    while True:
        time.sleep(0.2)
        for alert in session.pop_alerts():
            if isinstance(alert, libtorrent.dht_announce_alert):
                print("announced", alert.info_hash, alert.ip, flush=True)


main(sys.argv[1:])
