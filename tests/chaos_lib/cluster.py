"""The nodes, disks and models of one seed, and the commands with which their owners manage them."""
import itertools
import random
import time
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path

from . import firewall
from .disks import Disk
from .models import Model, make_model
from .node import Node, Reply, frozen

MB = 1_000_000
MAX_MODELS = 5
# Enough for every model at once, including the three of hangs.py.
ROOMY = 32 * MB
QUOTAS = [3 * MB, 5 * MB, 8 * MB, 12 * MB, ROOMY]
NOT_FOUND = 3


@dataclass
class Share:
    """A model, and the folder from which its owner shares it."""
    model: Model
    node: Node
    folder: Path
    exists: bool = True
    # The daemon has accepted 'add'. It depends on timing: never choose steps by it.
    added: bool = False


class Cluster:
    def __init__(self, program: Path, rng: random.Random) -> None:
        self.copies = rng.choice([2, 2, 3])
        self.nodes = [Node(number, program) for number in range(rng.choice([5, 5, 6]))]
        self.curators = self.nodes[:2]
        self.disks: list[Disk] = []
        self.shares: list[Share] = []
        self.minority: list[Node] = []
        # Donated paths whose disks are gone, until the daemon has accepted 'donate 0'.
        self.dead_paths: list[tuple[Node, Path]] = []
        self.rotted: list[Node] = []
        self.unshared: list[tuple[Node, Model]] = []
        self._began = time.time()
        self._disk_numbers = itertools.count()

    def note(self, text: str) -> None:
        """Prints a line of the journal, with the time of day in UTC as in the daemons' logs."""
        now = time.time()
        print(f"{time.strftime('%H:%M:%S', time.gmtime(now))} {now - self._began:5.1f}  {text}", flush=True)

    def add_disk(self, node: Node, quota: int, mount: Path | None = None, subfolder: str = "weightswarm") -> Disk:
        name = f"d{next(self._disk_numbers)}"
        disk = Disk(f"{node.name}/{name}", node, mount or node.home / name, subfolder, quota)
        self.disks.append(disk)
        return disk

    def disks_of(self, node: Node) -> list[Disk]:
        return [disk for disk in self.disks if disk.node is node]

    def create_share(self, node: Node, rng: random.Random) -> Share:
        number = len(self.shares)
        share = Share(make_model(number, rng), node, node.home / "own" / f"m{number}")
        share.model.write(share.folder)
        self.shares.append(share)
        return share

    def set_partition(self, minority: list[Node]) -> None:
        self.minority = minority
        firewall.partition(self.nodes, minority)

    def frozen(self) -> AbstractContextManager[None]:
        return frozen(self.nodes)

    def add(self, share: Share) -> Reply:
        reply = share.node.run("add", share.folder, "--name", share.model.name, "--licence", "MIT", "--yes")
        share.added = reply.code == 0
        return reply

    def donate(self, disk: Disk) -> Reply:
        """Tells the daemon a disk's path and quota, after taking back the node's dead disks."""
        disk.undeclared = False
        for node, path in [dead for dead in self.dead_paths if dead[0] is disk.node]:
            reply = node.run("donate", "0", path)
            if reply.code not in (0, NOT_FOUND):
                return reply
            self.dead_paths.remove((node, path))
        if disk.quota == 0 and disk.known_folder != disk.folder:
            # The daemon cannot empty a folder that it has not been told about.
            if (reply := disk.node.run("donate", str(disk.last_size), disk.folder)).code != 0:
                return reply
            disk.known_folder = disk.folder
        reply = disk.node.run("donate", str(disk.quota), disk.folder)
        disk.pending = not (reply.code == 0 or reply.code == NOT_FOUND and disk.quota == 0)
        if not disk.pending:
            disk.known_folder = disk.folder
        return reply
