"""Homes with a router and a LAN each. The sandbox's own namespace is the internet between them, and has no way out."""
import subprocess
from pathlib import Path
from typing import BinaryIO

from ..node import Node
from ..sandbox import shell

# The harness's address. It is private, so daemons do not repair from the hub, which would hide a lost copy.
HARNESS_ADDRESS = "10.200.0.1"
GOSSIP_PORT = 6890
TORRENT_PORT = 6891
ENABLE_FORWARDING = ("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")


def get_public_address(home: int, host: int = 2) -> str:
    """It only looks public: daemons treat the ranges that are reserved for documentation differently."""
    return f"45.{10 + home}.1.{host}"


def get_lan_address(position: int) -> str:
    """Every home uses the same private subnet, as real ones do."""
    return f"192.168.1.{2 + position}"


class Machine(Node):
    """A daemon in a network namespace of its own, with the default addresses and ports."""

    def __init__(self, number: int, program: Path, location: int) -> None:
        super().__init__(number, program)
        self.location = location

    def _spawn(self, log: BinaryIO) -> subprocess.Popen[bytes]:
        enter = ["nsenter", f"--net=/run/netns/{self.name}", f"--setuid={self.uid}", f"--setgid={self.uid}"]
        daemon = self._command("daemon", "--dht-node", f"{HARNESS_ADDRESS}:6881", "--work-on-battery")
        # Only root can enter the namespace, so nsenter changes the user.
        options = self._as_user({"WEIGHTSWARM_TEST_LONG_TIMEOUTS": "1"})
        del options["user"], options["group"]
        return subprocess.Popen([*enter, *daemon], stdout=log, stderr=log, **options)


def create_internet() -> None:
    shell(*ENABLE_FORWARDING)
    shell("ip", "address", "add", f"{HARNESS_ADDRESS}/32", "dev", "lo")


def create_home(home: int, machines: list[str], is_open: bool) -> None:
    """An open home forwards the ports to its first machine. Two closed homes can meet only through a relay."""
    router, gateway = f"router{home}", get_public_address(home, host=1)
    configure(None, *(f"netns add {name}" for name in [router, *machines]),
              f"link add {router} up type veth peer name wan netns {router}", f"address add {gateway}/24 dev {router}")
    configure(router, "link set wan up", f"address add {get_public_address(home)}/24 dev wan",
              f"route add default via {gateway}", "link add name lan up type bridge",
              "address add 192.168.1.1/24 dev lan")
    for position, name in enumerate(machines):
        configure(router, f"link add {name} up master lan type veth peer name eth0 netns {name}")
        configure(name, "link set lo up", "link set eth0 up", f"address add {get_lan_address(position)}/24 dev eth0",
                  "route add default via 192.168.1.1")
    forwards = [f"iifname wan {protocol} dport {GOSSIP_PORT}-{TORRENT_PORT} dnat to {get_lan_address(0)}"
                for protocol in ("tcp", "udp") if is_open]
    shell("ip", "netns", "exec", router, *ENABLE_FORWARDING)
    shell("ip", "netns", "exec", router, "nft", "-f", "-", stdin="\n".join([
        "table ip router {",
        "chain incoming {", "type nat hook prerouting priority dstnat", *forwards, "}",
        "chain outgoing {", "type nat hook postrouting priority srcnat",
        "oifname wan masquerade" if is_open else "oifname wan masquerade fully-random", "}", "}", ""]))


def change_address(home: int, subnet: int) -> None:
    """Gives a home's router an address in the subnet of a home that does not exist."""
    router, gateway = f"router{home}", get_public_address(subnet, host=1)
    configure(None, f"address add {gateway}/24 dev {router}")
    configure(router, "address flush dev wan", f"address add {get_public_address(subnet)}/24 dev wan",
              f"route replace default via {gateway}")


def set_vpn(machine: str, subnet: int | None) -> None:
    """Sends a machine's traffic to the internet from an address in another subnet; with None, from its home again."""
    link = f"vpn-{machine}"
    if subnet is None:
        configure(None, f"link delete {link}")
        return
    gateway = get_public_address(subnet, host=1)
    configure(None, f"link add {link} up type veth peer name wg0 netns {machine}",
              f"address add {gateway}/24 dev {link}")
    configure(machine, "link set wg0 up", f"address add {get_public_address(subnet)}/24 dev wg0",
              f"route add 0.0.0.0/1 via {gateway}")


def configure(namespace: str | None, *commands: str) -> None:
    shell("ip", *(["-netns", namespace] if namespace else []), "-batch", "-", stdin="\n".join(commands) + "\n")
