"""usage: dht_search.py LISTEN BOOTSTRAP HOLDER TIMEOUT

A stock libtorrent that looks up each key that it reads, as a line of hex. Prints "found KEY SECONDS" when a reply lists
the address HOLDER, or "missed KEY" after TIMEOUT seconds. A key must not be repeated within that time. Exits at the end
of its input."""
import select
import sys
import time

import libtorrent

POLL_S = 0.02


def main(listen: str, bootstrap: str, holder: str, timeout_s: float) -> None:
    session = libtorrent.session({
        "listen_interfaces": listen, "dht_bootstrap_nodes": bootstrap,
        "alert_mask": libtorrent.alert_category.dht_operation,
    })
    started: dict[str, float] = {}
    # A buffer would hide lines from select.
    keys = open(sys.stdin.fileno(), "rb", buffering=0)
    while True:
        if select.select([keys], [], [], POLL_S if started else None)[0]:
            if not (key := keys.readline().decode().strip()):
                return
            # Late replies to an earlier search for this key must not count.
            if not started:
                session.pop_alerts()
            started[key] = time.monotonic()
            session.dht_get_peers(libtorrent.sha1_hash(bytes.fromhex(key)))
        now = time.monotonic()
        for alert in session.pop_alerts():
            if isinstance(alert, libtorrent.dht_get_peers_reply_alert) and (key := str(alert.info_hash)) in started:
                if any(address == holder for address, _ in alert.peers()):
                    print(f"found {key} {now - started.pop(key):.3f}", flush=True)
        for key in [key for key, at in started.items() if now - at >= timeout_s]:
            del started[key]
            print("missed", key, flush=True)


main(sys.argv[1], sys.argv[2], sys.argv[3], float(sys.argv[4]))
