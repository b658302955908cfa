"""Delays and drops the packets that this network namespace forwards: long_link.py ONE_WAY_MS LOSS_PERCENT

Stands in for netem, which not every kernel has. Routes forwarded packets through a TUN device, so run it only in a
namespace made for the purpose. Says "ready", and runs until it is killed."""
import collections
import fcntl
import os
import random
import select
import struct
import subprocess
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000

delay, loss = float(sys.argv[1]) / 1000, float(sys.argv[2]) / 100
tun = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", b"long", IFF_TUN | IFF_NO_PI))
subprocess.run(["sh", "-ec", """
    for filter in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$filter; done
    ip link set long txqueuelen 10000 up
    ip route add default dev long table 100
    ip rule add priority 10 iif long lookup main
    ip rule add priority 11 iif long blackhole
    ip rule add priority 12 iif lo lookup main
    ip rule add priority 13 lookup 100"""], check=True)
# Time spent waiting for a processor would be measured as the line's delay.
os.nice(-20 - os.nice(0))
print("ready", flush=True)

in_flight = collections.deque()
while True:
    select.select([tun], [], [], max(0, in_flight[0][0] - time.monotonic()) if in_flight else None)
    try:
        while True:
            packet = os.read(tun, 2048)
            if random.random() >= loss:
                in_flight.append((time.monotonic() + delay, packet))
    except BlockingIOError:
        pass
    while in_flight and in_flight[0][0] <= time.monotonic():
        os.write(tun, in_flight.popleft()[1])
