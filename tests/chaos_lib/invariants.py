"""What must hold once the faults have stopped. Each check yields its breaches; ledger.py has those that always hold."""
import random
import shutil
from collections.abc import Iterator

from .cluster import Cluster
from .disks import Disk
from .ledger import Ledger, describe
from .models import Model
from .node import Node
from .recovery import find_unusable_donations


def list_survivors(cluster: Cluster, ledger: Ledger) -> list[Model]:
    return [share.model for share in cluster.shares if share.added and ledger.survives(share.model)]


def check_all(cluster: Cluster, ledger: Ledger) -> Iterator[str]:
    """The cheap checks come first, for callers that stop at the first breach."""
    yield from check_stored_copies(cluster, ledger)
    yield from check_quotas(cluster, ledger)
    for node in cluster.nodes:
        yield from find_unusable_donations(cluster, node)
    for node in cluster.nodes:
        yield from check_view(cluster, ledger, node)


def check_stored_copies(cluster: Cluster, ledger: Ledger) -> Iterator[str]:
    for model in list_survivors(cluster, ledger):
        for index in range(len(model.slices)):
            copies = ledger.census[model, index]
            if len({copy.node for copy in copies}) < cluster.copies:
                yield f"target: {model.name} slice {index} needs {cluster.copies} nodes, and is on {describe(copies)}"


def check_quotas(cluster: Cluster, ledger: Ledger) -> Iterator[str]:
    for disk in cluster.disks:
        held = [model for (model, _), copies in ledger.census.items() if any(c.place == disk.name for c in copies)]
        if disk.retired_read_only and has_ended(disk):
            continue
        # A folder that was taken back may keep its marker, but no model data.
        if (used := disk.measure_usage()) > disk.quota and (disk.quota or held):
            yield f"quota: {disk.name} uses {used} bytes of {disk.quota}"


def has_ended(disk: Disk) -> bool:
    """Whether the node no longer lists the donation. One that ends while read-only leaves its files on the disk."""
    answer = disk.node.query("donations")
    return answer is not None and all(donation["path"] != str(disk.folder) for donation in answer["donations"])


def check_view(cluster: Cluster, ledger: Ledger, observer: Node) -> Iterator[str]:
    """Compares the copies that a node announces or counts with the disks."""
    nodes = {node.id: node for node in cluster.nodes}
    for model in (share.model for share in cluster.shares if share.added):
        answer = observer.query("why", model.name)
        if answer is None:
            if ledger.survives(model):
                yield f"target: {observer.name} does not know {model.name}"
            continue
        if len(answer["slices"]) != len(model.slices):
            raise RuntimeError(f"{model.name} has {len(answer['slices'])} slices, expected {len(model.slices)}")
        for row in answer["slices"]:
            subject = f"{model.name} slice {row['slice']}"
            stored = ledger.census[model, row["slice"]]
            counted = 0
            for copy in (copy for copy in row["copies"] if not copy["claim"]):
                holder = nodes[copy["node_id"]]
                if any(real.node is holder for real in stored):
                    counted += copy["counted"]
                elif holder is observer or copy["counted"]:
                    yield f"vouching: {holder.name} vouches for {subject}, which is on {describe(stored)}"
            if counted < cluster.copies and ledger.survives(model):
                yield (f"target: {subject} has {counted} of {cluster.copies} intact copies that count; "
                       f"it is on {describe(stored)}")


class Restores:
    """Restores each surviving model once, on a random node, and compares it with the original."""

    def __init__(self, cluster: Cluster, ledger: Ledger, rng: random.Random) -> None:
        self._cluster = cluster
        self._ledger = ledger
        self._pending = {share.model: rng.choice(cluster.nodes) for share in cluster.shares}
        self._corrupt: list[str] = []

    def check(self) -> list[str]:
        failed = []
        for model in list_survivors(self._cluster, self._ledger):
            if node := self._pending.get(model):
                folder = node.home / "restored"
                reply = node.run("restore", model.name, folder)
                if reply.code != 0:
                    failed.append(f"restore: {model.name} on {node.name}: {reply}")
                else:
                    del self._pending[model]
                    # No retry can make up for this.
                    if not model.matches(folder):
                        self._corrupt.append(f"restore: {model.name} on {node.name} differs from the original")
                shutil.rmtree(folder, ignore_errors=True)
        return self._corrupt + failed
