#!/usr/bin/python3
"""A stock libtorrent client on loopback, with one peer given by its port, or with nothing but what it fetches.

fetch SOURCE FOLDER PORT   downloads a .torrent, or a magnet link, from 127.0.0.1:PORT, then ends
alone SOURCE FOLDER [loopback]   downloads with nothing but what the .torrent or the link says, then ends
make TORRENT FOLDER v1|v2|hybrid [TRACKER]   makes a .torrent of a folder, and prints its magnet link
serve TORRENT FOLDER PORT   seeds the files in FOLDER to whoever comes to PORT (0: any), until stdin closes
seed TORRENT FOLDER PORT   seeds the files in FOLDER to 127.0.0.1:PORT until stdin closes
"""

import os
import select
import sys
import time

import libtorrent


def make_session(listen, dht, port=0):
    return libtorrent.session({
        "listen_interfaces": f"{listen}:{port}",
        "enable_dht": dht, "dht_bootstrap_nodes": "", "enable_lsd": False, "enable_upnp": False, "enable_natpmp": False,
        "allow_multiple_connections_per_ip": True,
        # Between two ends of one machine uTP stalls.
        "enable_outgoing_utp": False, "enable_incoming_utp": False,
        # With more, libtorrent 2.0 may hash a piece before it is written. If the file's hashes come from another peer
        # just then, as they may after a magnet link, it calls a sound hybrid inconsistent and stops.
        "aio_threads": 1, "hashing_threads": 0,
    })


def make_params(source, folder):
    if source.startswith("magnet:"):
        params = libtorrent.parse_magnet_uri(source)
    else:
        params = libtorrent.add_torrent_params()
        params.ti = libtorrent.torrent_info(source)
    params.save_path = folder
    return params


def is_whole(torrent):
    """Ends the program where libtorrent has stopped the torrent."""
    status = torrent.status()
    if status.errc.value():
        sys.exit(f"stopped after {status.total_done} bytes: {status.errc.message()}")
    return status.is_seeding


def fetch(torrent, peer):
    while not is_whole(torrent):
        torrent.connect_peer(peer)
        time.sleep(0.2)
    hashes = torrent.torrent_file().info_hashes()
    print("v1" if hashes.has_v1() else "", "v2" if hashes.has_v2() else "")


def seed(torrent, peer):
    while not is_whole(torrent):
        time.sleep(0.1)
    print("seeding", flush=True)
    while not select.select([sys.stdin], [], [], 0.3)[0]:
        torrent.connect_peer(peer)


def alone(torrent):
    while not is_whole(torrent):
        time.sleep(0.1)


def make(target, folder, version, *trackers):
    files = libtorrent.file_storage()
    libtorrent.add_files(files, folder)
    flags = {"v1": libtorrent.create_torrent.v1_only, "v2": libtorrent.create_torrent.v2_only, "hybrid": 0}[version]
    torrent = libtorrent.create_torrent(files, 16384, flags)
    libtorrent.set_piece_hashes(torrent, os.path.dirname(folder))
    for tracker in trackers:
        torrent.add_tracker(tracker)
    with open(target, "wb") as file:
        file.write(libtorrent.bencode(torrent.generate()))
    print(libtorrent.make_magnet_uri(libtorrent.torrent_info(target)))


def serve(session, torrent):
    while not is_whole(torrent):
        time.sleep(0.1)
    print("seeding", session.listen_port(), flush=True)
    sys.stdin.read()


def main():
    verb, source, folder, *where = sys.argv[1:]
    if verb == "make":
        make(source, folder, *where)
        return
    port = int(where[0]) if verb == "serve" else 0
    session = make_session("127.0.0.1", dht=False, port=port) if where else make_session("0.0.0.0", dht=True)
    torrent = session.add_torrent(make_params(source, folder))
    if verb == "alone":
        alone(torrent)
    elif verb == "serve":
        serve(session, torrent)
    else:
        {"fetch": fetch, "seed": seed}[verb](torrent, ("127.0.0.1", int(where[0])))


if __name__ == "__main__":
    main()
