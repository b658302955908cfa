"""The machines, disks and models of one sequence, and what is really stored on them."""
import json
import os
import shutil
import sqlite3
import tempfile
from contextlib import closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..disks import Disk, list_files
from ..models import Model
from .commits import Commit, History, SmallCopy
from .homes import Machine

DATABASE = "weightswarm.db"
PAGE_BYTES = 4096
MODEL_AT_RISK = 10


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


def measure_data(disk: Disk) -> int:
    """The bytes in a donation's files, found by their holes, because a sequence can falsify the block counts."""
    sizes: dict[int, int] = {}
    for path in list_files(disk.contents):
        # Seeking fails after the last data.
        with suppress(OSError), path.open("rb") as file:
            inode, end = os.fstat(file.fileno()).st_ino, 0
            sizes[inode] = 0
            while not path.is_symlink():
                start = os.lseek(file.fileno(), end, os.SEEK_DATA)
                end = os.lseek(file.fileno(), start, os.SEEK_HOLE)
                sizes[inode] += -((start - end) // PAGE_BYTES) * PAGE_BYTES
    return sum(sizes.values())


def read_health(machine: Machine) -> dict[str, dict[str, Any]] | None:
    reply = machine.run("--json", "health")
    if reply.code not in (0, MODEL_AT_RISK):
        return None
    return {row["name"]: row for row in json.loads(reply.out)["models"]}


def list_trashed(machine: Machine) -> list[tuple[str, int]]:
    """Each trashed slice with its folder. Only the database tells trash from a copy."""
    with tempfile.TemporaryDirectory() as folder:
        for name in (DATABASE, f"{DATABASE}-wal"):
            with suppress(FileNotFoundError):
                shutil.copy(machine.state / name, folder)
        if not Path(folder, DATABASE).exists():
            return []
        with closing(sqlite3.connect(Path(folder, DATABASE))) as database:
            database.execute("PRAGMA synchronous = OFF")
            return database.execute(
                "SELECT folder, slice FROM local_trash JOIN local_model ON local_model.id = local_model").fetchall()


@dataclass
class World:
    """A disk's quota is the last one that its daemon accepted, or 0 if the disk is not donated."""
    machines: dict[str, Machine] = field(default_factory=dict)
    disks: dict[str, Disk] = field(default_factory=dict)
    models: dict[str, Model] = field(default_factory=dict)
    history: History = field(default_factory=History)
    # The machines that are outside the founder's network now, and the curators that have ever lost rights.
    away: set[Machine] = field(default_factory=set)
    restricted: set[Machine] = field(default_factory=set)
    # The lowest number of copies that the network has had. No model is given fewer.
    target: int = 0
    declined: set[tuple[Machine, Model]] = field(default_factory=set)
    # Pins that are in force for certain, and those that may be, because a backup can bring one back.
    pinned: set[tuple[Machine, Model]] = field(default_factory=set)
    ever_pinned: set[tuple[Machine, Model]] = field(default_factory=set)

    @property
    def founder(self) -> Machine:
        return self.machines["n0"]

    def list_disks(self, machine: Machine) -> list[Disk]:
        return [disk for disk in self.disks.values() if disk.node is machine]

    def ask_commits(self, machine: Machine, model: Model) -> list[Commit]:
        """The commits of a hub's model in a machine's catalogue, oldest first."""
        commits = self.history.list_commits(model)
        answer = machine.query("show", commits[0].reference)
        if not answer or answer["model"]["state"] != "active":
            return []
        listed = {row["revision"] for row in [answer["model"], *answer.get("commits", [])]}
        return [commit for commit in commits if commit.id in listed]

    def ask_main(self, machine: Machine, model: Model) -> Commit | None:
        """The commit that the name of a hub's model leads to on a machine."""
        answer = machine.query("show", model.name)
        revision = answer["model"]["revision"] if answer else None
        return next((commit for commit in self.history.list_commits(model) if commit.id == revision), None)

    def read_small_copies(self) -> set[SmallCopy]:
        return {copy for machine in self.machines.values() for disk in [None, *self.list_disks(machine)]
                for copy in self.history.read_copies(machine, disk)}

    def read_copies(self) -> set[Copy]:
        """Compares the files with the original bytes, also on unplugged disks and stopped machines."""
        models = {name: model for model in self.models.values() for name in model.files}
        copies = set()
        for machine in self.machines.values():
            for disk in [None, *self.list_disks(machine)]:
                for path in list_files(disk.contents if disk else machine.home / "own"):
                    if model := models.get(path.name):
                        copies |= {Copy(Part(model, index), machine, disk) for index, data in enumerate(model.slices)
                                   if data.is_in(path)}
        return copies

    def read_trash(self) -> set[Copy]:
        """Exact only while the daemons are frozen."""
        models = {name: model for model in self.models.values() for name in model.files}
        trash = set()
        for machine in self.machines.values():
            for folder, index in list_trashed(machine):
                for disk in self.list_disks(machine):
                    if Path(folder).is_relative_to(disk.folder):
                        files = list_files(disk.contents / Path(folder).relative_to(disk.folder))
                        trash |= {Copy(Part(models[path.name], index), machine, disk)
                                  for path in files if path.name in models}
        return trash
