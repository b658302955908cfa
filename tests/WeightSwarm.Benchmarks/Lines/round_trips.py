"""Measures round trips as the line's owner would notice them: round_trips.py ADDRESS

Five times a second, says "rtt MILLISECONDS": the time that ADDRESS takes to refuse a TCP connection. A probe that is
lost, or takes longer than the kernel waits before it sends another, says "lost" instead."""
import socket
import sys
import time

while True:
    with socket.socket() as probe:
        probe.settimeout(0.95)
        started = time.monotonic()
        try:
            probe.connect((sys.argv[1], 9))
        except ConnectionRefusedError:
            print("rtt", round((time.monotonic() - started) * 1000), flush=True)
        except TimeoutError:
            print("lost", flush=True)
    time.sleep(max(0, started + 0.2 - time.monotonic()))
