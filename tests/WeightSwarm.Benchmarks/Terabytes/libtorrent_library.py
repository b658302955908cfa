"""A plain libtorrent session with many torrents, on loopback.

Prints "port N", then reads one JSON command per line and replies "done JSON". Exits at the end of its input.
Settings are libtorrent's defaults, except that nothing leaves the machine, uTP (which stalls over loopback) is off,
and every interested peer is served, as the daemon does.

With a DHT node as its argument, it bootstraps from that node and keeps all other network defaults, so it must then run
in a closed network."""
import json
import sys
import time

import libtorrent as lt

ERRORS = (lt.fastresume_rejected_alert, lt.file_error_alert, lt.torrent_error_alert, lt.hash_failed_alert)
# An unfinished torrent keeps trying after this time, but no longer holds up the next one.
STALL_SECONDS = 15
LOOPBACK_SETTINGS = {
    "listen_interfaces": "127.0.0.1:0",
    "enable_dht": False, "enable_lsd": False, "enable_upnp": False, "enable_natpmp": False,
    "enable_outgoing_utp": False, "enable_incoming_utp": False,
    "unchoke_slots_limit": -1,
}

categories = lt.alert.category_t
session = lt.session({
    **({"dht_bootstrap_nodes": sys.argv[1]} if sys.argv[1:] else LOOPBACK_SETTINGS),
    "alert_queue_size": 100_000,
    "alert_mask": categories.status_notification | categories.error_notification | categories.connect_notification,
})


def add(torrent, folder, have, wanted=0):
    """Adds a torrent with resume data: it has either all pieces, or none and wants the first `wanted`."""
    info = lt.torrent_info(torrent)
    resume = {
        "file-format": "libtorrent resume file", "info-hash": info.info_hashes().v1.to_bytes(), "save_path": folder,
        "paused": 0, "auto_managed": 0, "pieces": bytes([have]) * info.num_pieces(),
    }
    if not have:
        resume["piece_priority"] = (b"\4" * wanted).ljust(info.num_pieces(), b"\0")
    parameters = lt.read_resume_data(lt.bencode(resume))
    parameters.ti = info
    return session.add_torrent(parameters)


def read_alerts():
    session.wait_for_alert(100)
    alerts = session.pop_alerts()
    for alert in alerts:
        if isinstance(alert, ERRORS):
            sys.exit("error " + alert.message())
    return alerts


def seed(models):
    """Seeds (torrent, folder) pairs without hashing them. Returns the number of complete torrents."""
    handles = [add(torrent, folder, have=True) for torrent, folder in models]
    checked = 0
    while checked < len(handles):
        checked += sum(isinstance(alert, lt.torrent_checked_alert) for alert in read_alerts())
    return sum(handle.status(0).is_seeding for handle in handles)


def fetch(torrents, folder, port, pieces, parallel, keep, timeout):
    """Fetches the first pieces of each torrent from one peer, `parallel` torrents at a time, for at most `timeout`
    seconds in total. Returns the seconds from the first connection to the last piece, for each finished torrent."""
    waiting, added_at, connected_at, seconds = list(reversed(torrents)), {}, {}, []
    deadline = time.monotonic() + timeout
    while (waiting or added_at) and (now := time.monotonic()) < deadline:
        if waiting and sum(now - at < STALL_SECONDS for at in added_at.values()) < parallel:
            added_at[add(waiting.pop(), folder, have=False, wanted=pieces)] = now
        for alert in read_alerts():
            if isinstance(alert, lt.torrent_checked_alert) and alert.handle in added_at:
                alert.handle.connect_peer(("127.0.0.1", port))
            elif isinstance(alert, lt.peer_connect_alert) and alert.handle in added_at:
                # libtorrent connects up to a second after it is given a peer, which is not the peer's delay.
                connected_at.setdefault(alert.handle, time.monotonic())
            elif isinstance(alert, lt.torrent_finished_alert) and alert.handle in connected_at:
                seconds.append(time.monotonic() - connected_at.pop(alert.handle))
                del added_at[alert.handle]
                if not keep:
                    session.remove_torrent(alert.handle, lt.session.delete_files)
    for handle in added_at:
        session.remove_torrent(handle, lt.session.delete_files)
    return seconds


while session.listen_port() == 0:
    time.sleep(0.01)
print("port", session.listen_port(), flush=True)
for line in sys.stdin:
    arguments = json.loads(line)
    command = {"seed": seed, "fetch": fetch}[arguments.pop("command")]
    print("done", json.dumps(command(**arguments)), flush=True)
