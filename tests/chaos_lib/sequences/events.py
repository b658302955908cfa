"""The lines of a sequence that are not commands: what people and accidents do to machines, disks and the hub."""
import os
import random
import shutil
import signal
import time
from pathlib import Path

from ..disks import Disk, create_volume, erase
from ..models import SLICE_BYTES, Model, make_safetensors
from . import homes
from .backups import Backups
from .commands import Commands
from .hub import Hub
from .oracle import Oracle
from .world import World, get_own_folder

HEADER_BYTES = 128


class Events:
    """Each public method carries out the line that starts with its name. Its arguments are the other words."""

    def __init__(self, program: Path, world: World, oracle: Oracle, commands: Commands) -> None:
        self._program = program
        self._world = world
        self._oracle = oracle
        self._commands = commands
        self._backups = Backups(world, oracle, commands)
        homes.create_internet()
        self._hub = Hub()

    def home(self, ports: str, *names: str) -> None:
        """Builds a home whose ports are 'open' or 'closed', and starts its machines."""
        location = len({machine.location for machine in self._world.machines.values()})
        homes.create_home(location, list(names), ports == "open")
        for name in names:
            self._world.machines[name] = homes.Machine(int(name.removeprefix("n")), self._program, location)
            self.start(name)

    def start(self, machine: str) -> None:
        self._world.machines[machine].start()

    def stop(self, machine: str) -> None:
        self._world.machines[machine].stop()

    def kill(self, machine: str) -> None:
        self._world.machines[machine].stop(signal.SIGKILL)

    def backup(self, machine: str) -> None:
        self._backups.save(self._world.machines[machine])

    def reinstall(self, machine: str) -> None:
        """A stopped machine loses its system disk, and is restored from its last backup."""
        self._backups.restore(self._world.machines[machine])

    def disk(self, name: str) -> None:
        """Mounts a new disk, named as in n0/d1."""
        owner, mount = name.split("/")
        machine = self._world.machines[owner]
        self._world.disks[name] = Disk(name, machine, machine.home / mount, "weightswarm", 0)

    def unplug(self, disk: str) -> None:
        self._world.disks[disk].detach()

    def plug(self, disk: str) -> None:
        self._world.disks[disk].attach()

    def replace(self, name: str) -> None:
        """The disk dies, and an empty one is mounted in its place."""
        disk = self._world.disks[name]
        with self._oracle.injecting_fault():
            disk.detach()
            erase(disk.volume)
            disk.volume, disk.quota = create_volume(name, disk.node.uid), 0
            disk.attach()

    def clutter(self, disk: str, mebibytes: str) -> None:
        """The owner saves a file among the models, where it counts towards the quota."""
        folder = self._world.disks[disk].contents / "models"
        # A disk that is not donated has no such folder, and 'donate' rejects one that the owner has created.
        if not folder.exists():
            folder = self._world.disks[disk].volume
        (folder / "clutter").write_bytes(b"x" * int(mebibytes) * SLICE_BYTES)

    def fill(self, name: str) -> None:
        """The owner's other files use up most of the volume's reserve, which starts the low-space rule."""
        disk = self._world.disks[name]
        with self._oracle.injecting_fault(), (disk.volume / "filler").open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk.volume).free - 3 * SLICE_BYTES)
        self._oracle.full_since[disk] = time.monotonic()

    def free(self, name: str) -> None:
        disk = self._world.disks[name]
        with self._oracle.injecting_fault():
            (disk.volume / "filler").unlink(missing_ok=True)
        self._oracle.full_since.pop(disk, None)

    def model(self, name: str, slices: str) -> None:
        """Defines a model. Unless its name starts with own/, it is released on the hub."""
        weights = make_safetensors(random.Random(name), int(slices) * SLICE_BYTES - HEADER_BYTES)
        self._world.models[name] = Model(name, {f"{name.replace('/', '-')}.safetensors": weights})
        if not name.startswith("own/"):
            self._hub.models[name] = self._world.models[name]

    def write(self, machine: str, name: str) -> None:
        """Puts a model in the owner's folder ~/NAME."""
        model = self._world.models[name]
        if not (folder := get_own_folder(self._world.machines[machine], model)).exists():
            model.write(folder)

    def delete(self, machine: str, model: str) -> None:
        self._commands.delete_own_folder(self._world.machines[machine], self._world.models[model])
