"""The machines, disks and models of one sequence, and what is really stored on them."""
from dataclasses import dataclass, field
from pathlib import Path

from ..disks import Disk, list_files
from ..models import Model
from .homes import Machine


@dataclass(frozen=True)
class Part:
    model: Model
    index: int

    def __str__(self) -> str:
        return f"{self.model.name} slice {self.index}"


@dataclass(frozen=True)
class Copy:
    """An intact slice on a disk, or without a disk in the owner's own folder. It may be in the daemon's trash."""
    part: Part
    machine: Machine
    disk: Disk | None

    @property
    def online(self) -> bool:
        return self.machine.running and (self.disk is None or self.disk.attached)


def list_parts(model: Model) -> list[Part]:
    return [Part(model, index) for index in range(len(model.slices))]


def describe(copies: list[Copy]) -> str:
    places = [(copy.disk.name if copy.disk else f"{copy.machine.name}/own") + ("" if copy.online else " (offline)")
              for copy in copies]
    return ", ".join(sorted(places)) or "no disk"


def get_own_folder(machine: Machine, model: Model) -> Path:
    return machine.home / model.name


@dataclass
class World:
    """A disk's quota is the last one that its daemon accepted, or 0 if the disk is not donated."""
    machines: dict[str, Machine] = field(default_factory=dict)
    disks: dict[str, Disk] = field(default_factory=dict)
    models: dict[str, Model] = field(default_factory=dict)
    # The network's number of copies. No model is given fewer.
    target: int = 0
    declined: set[tuple[Machine, Model]] = field(default_factory=set)

    @property
    def founder(self) -> Machine:
        return self.machines["n0"]

    def list_disks(self, machine: Machine) -> list[Disk]:
        return [disk for disk in self.disks.values() if disk.node is machine]

    def read_copies(self) -> set[Copy]:
        """Compares the files with the original bytes, also on unplugged disks and stopped machines."""
        models = {name: model for model in self.models.values() for name in model.files}
        copies = set()
        for machine in self.machines.values():
            for disk in [None, *self.list_disks(machine)]:
                for path in list_files(disk.contents if disk else machine.home / "own"):
                    if model := models.get(path.name):
                        copies |= {Copy(Part(model, index), machine, disk) for index, data in enumerate(model.slices)
                                   if data.file == path.name and data.is_in(path)}
        return copies
