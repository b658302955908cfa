"""Tracks which bytes exist on which disk by reading the disks, never by asking a daemon."""
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .cluster import Cluster
from .disks import list_files
from .models import Model, get_file_name
from .node import Node, Violation


@dataclass(frozen=True)
class Copy:
    """An intact slice in a file. The place is the name of a disk, or NODE/own for an owner's folder."""
    node: Node
    place: str
    path: Path


Census = dict[tuple[Model, int], list[Copy]]


def describe(copies: list[Copy]) -> str:
    return ", ".join(copy.place for copy in copies) or "no disk"


class Ledger:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._ordered: set[tuple[Node, Model]] = set()
        self.census: Census = {}

    def survives(self, model: Model) -> bool:
        return all(self.census[model, index] for index in range(len(model.slices)))

    def permit_deletion(self, node: Node, model: Model) -> None:
        """Records an explicit order, after which the node may delete even the last copy of a model."""
        self._ordered.add((node, model))

    def check(self) -> None:
        """Reads the disks, and blames the program for whatever has vanished since the last reading."""
        # A slice that moves between disks during the reading could otherwise be missed on both.
        with self._cluster.frozen():
            self._check_frozen()

    @contextmanager
    def harness_at_work(self) -> Iterator[None]:
        """Whatever vanishes during the block is the doing of the harness. The block cannot talk to a daemon."""
        with self._cluster.frozen():
            self._check_frozen()
            yield
            before, self.census = self.census, self._read_disks()
        for (model, index), copies in before.items():
            if copies and not self.census[model, index]:
                self._cluster.note(f"      this destroyed the last copy of {model.name} slice {index}")

    def _check_frozen(self) -> None:
        before, self.census = self.census, self._read_disks()
        problems = []
        for (model, index), copies in before.items():
            left = self.census[model, index]
            if any(copy.place.endswith("/own") and copy not in left for copy in copies):
                problems.append(f"deletion: {model.name} slice {index} was changed in its owner's folder")
            if copies and not left and not any((copy.node, model) in self._ordered for copy in copies):
                problems.append(f"deletion: the program deleted the last copy of {model.name} slice {index}, "
                                f"on {describe(copies)}")
        for disk in self._cluster.disks:
            if disk.ceiling is not None and (used := disk.measure_usage()) > disk.ceiling:
                problems.append(f"quota: {disk.name} uses {used} bytes, and was never given more than {disk.ceiling}")
        if problems:
            raise Violation(*problems)

    def _read_disks(self) -> Census:
        shares = self._cluster.shares
        places = [(disk.node, disk.name, disk.contents) for disk in self._cluster.disks]
        places += [(share.node, f"{share.node.name}/own", share.folder) for share in shares]
        models = {name: share.model for share in shares for name in share.model.files}
        census: Census = {(share.model, index): [] for share in shares for index in range(len(share.model.slices))}
        for node, place, folder in places:
            for path in list_files(folder):
                if model := models.get(get_file_name(path)):
                    for index, part in enumerate(model.slices):
                        if part.is_in(path):
                            census[model, index].append(Copy(node, place, path))
        return census
