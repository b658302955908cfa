"""The router of a home: many machines behind one IPv4 address, and NAT-PMP (RFC 6886) for those who want to be reached.

Runs in the router's namespace. The first machine that asks for a port gets it, the next ones get others. Nobody within
reaches the outside address, as with many routers.

Usage: home_router.py OUTSIDE_INTERFACE ADDRESS
Prints "ready". For each line that it reads it forgets all ports, as after a power cut, gives others from then on, and
prints "done".
"""
import socket
import struct
import subprocess
import sys
import threading
import time

LIFETIME_S = 8
UNSUPPORTED_VERSION = 1
PROTOCOLS = {1: "udp", 2: "tcp"}


class Router:
    def __init__(self, outside, address):
        self.outside, self.address = outside, socket.inet_aton(address)
        self.ports, self.next, self.began = {}, 7000, time.monotonic()
        self.refused = set()
        self.lock = threading.Lock()
        self.rules()

    def restart(self):
        with self.lock:
            self.refused |= {(protocol, port) for (_, protocol, _), port in self.ports.items()}
            self.ports.clear()
            self.rules()

    def rules(self):
        forward = "\n".join(
            f'iifname "{self.outside}" {protocol} dport {port} dnat to {machine}:{inside}'
            for (machine, protocol, inside), port in self.ports.items())
        rules = f"""
            table ip home
            delete table ip home
            table ip home {{
                chain out {{ type nat hook postrouting priority 100; oifname "{self.outside}" masquerade; }}
                chain in {{ type nat hook prerouting priority -100; {forward}
                }}
            }}"""
        subprocess.run(["nft", "-f", "-"], input=rules.encode(), check=True)

    def port_for(self, machine, protocol, inside, wanted):
        key = machine, protocol, inside
        if key not in self.ports:
            taken = self.refused | {(p, port) for (_, p, _), port in self.ports.items()}
            while (protocol, wanted) in taken:
                wanted, self.next = self.next, self.next + 1
            self.ports[key] = wanted
            self.rules()
        return self.ports[key]

    def answer(self, packet, machine):
        version, operation = packet[:2]
        now = int(time.monotonic() - self.began)
        if version != 0:
            return struct.pack("!BBHI", 0, 128, UNSUPPORTED_VERSION, now)
        if operation == 0:
            return struct.pack("!BBHI4s", 0, 128, 0, now, self.address)
        inside, wanted, lifetime = struct.unpack("!HHI", packet[4:12])
        with self.lock:
            if lifetime == 0:
                if self.ports.pop((machine, PROTOCOLS[operation], inside), None):
                    self.rules()
                return struct.pack("!BBHIHHI", 0, 128 + operation, 0, now, inside, 0, 0)
            port = self.port_for(machine, PROTOCOLS[operation], inside, wanted)
        return struct.pack("!BBHIHHI", 0, 128 + operation, 0, now, inside, port, LIFETIME_S)


def main():
    router = Router(*sys.argv[1:3])
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("0.0.0.0", 5351))

    def serve():
        while True:
            packet, sender = server.recvfrom(1100)
            server.sendto(router.answer(packet, sender[0]), sender)

    threading.Thread(target=serve, daemon=True).start()
    print("ready", flush=True)
    for _ in sys.stdin:
        router.restart()
        print("done", flush=True)


main()
