"""The lines of a sequence that are not commands: what people and accidents do to machines, disks and the hub."""
import itertools
import os
import random
import shutil
import signal
from pathlib import Path

from lib.git_store import GitStore
from lib.hub import Hub, get_blob

from ..disks import Disk, create_volume, erase, list_files
from ..models import SLICE_BYTES, Model, make_safetensors
from ..sandbox import ROOT, shell
from . import homes
from .backups import Backups
from .commands import Commands
from .commits import Commit, list_small_files
from .journal import note
from .oracle import Oracle
from .world import World, get_own_folder

HEADER_BYTES = 128


def damage(path: Path, rng: random.Random) -> None:
    """Changes a byte that is not zero, and so not in a hole. As with real rot, the size and the time stay."""
    data, status = path.read_bytes(), path.stat()
    offset = rng.randrange(len(data))
    while not data[offset]:
        offset = rng.randrange(len(data))
    with path.open("r+b") as file:
        os.pwrite(file.fileno(), bytes([data[offset] % 255 + 1]), offset)
    os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))


class Events:
    """Each public method carries out the line that starts with its name. Its arguments are the other words."""

    def __init__(self, program: Path, world: World, oracle: Oracle, commands: Commands) -> None:
        self._program = program
        self._world = world
        self._oracle = oracle
        self._commands = commands
        self._backups = Backups(world, oracle, commands)
        homes.create_internet()
        self._git = GitStore(ROOT / "hub.git")
        self._hub = Hub(homes.HARNESS_ADDRESS, git=self._git)
        self._unused_homes = itertools.count(10)
        self._clones: list[homes.Machine] = []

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

    def entrust(self, machine: str) -> None:
        """The founder gives its key to a second machine."""
        self._backups.pass_on_key(self._world.machines[machine])

    def readdress(self, machine: str) -> None:
        """The provider gives the machine's home an address in another subnet."""
        homes.change_address(self._world.machines[machine].location, next(self._unused_homes))

    def vpn(self, machine: str, state: str) -> None:
        """Turns a machine's VPN 'on' or 'off'. The machine stays in its home."""
        with self._world.machines[machine].stopped():
            homes.set_vpn(machine, next(self._unused_homes) if state == "on" else None)

    def clone(self, machine: str) -> None:
        """The owner tries a running machine's backup on a spare in another home, which can see the same disks."""
        number = next(self._unused_homes)
        spare = homes.Machine(number, self._program, number)
        homes.create_home(number, [spare.name], is_open=False)
        self._backups.restore_on_spare(self._world.machines[machine], spare)
        spare.start()
        self._clones.append(spare)

    def unclone(self) -> None:
        self._clones.pop().stop()

    def link(self, source: str, target: str) -> None:
        """The owner links one disk's models into another disk of the same machine."""
        old, new = self._world.disks[source], self._world.disks[target]
        with old.node.stopped():
            for folder in old.folder.glob("models/" + "[0-9a-f]" * 64):
                link = new.contents / "models" / folder.name
                if link.parent.exists() and not link.exists():
                    link.symlink_to(folder)

    def unlink(self, name: str) -> None:
        disk = self._world.disks[name]
        with disk.node.stopped():
            for link in filter(Path.is_symlink, disk.contents.glob("models/*")):
                link.unlink()

    def inflate(self, disk: str) -> None:
        """Each file's block count gets a slice too high, as on ZFS after a hole was punched in it."""
        with self._oracle.injecting_fault():
            for path in self._list_weights(disk):
                shell("fallocate", "--keep-size", f"--offset={4 * SLICE_BYTES}", f"--length={SLICE_BYTES}", path)

    def deflate(self, disk: str) -> None:
        with self._oracle.injecting_fault():
            for path in self._list_weights(disk):
                shell("fallocate", "--punch-hole", f"--offset={4 * SLICE_BYTES}", f"--length={SLICE_BYTES}", path)

    def rot(self, name: str, place: str, number: str) -> None:
        """Changes a byte in a machine's 'content', 'recovery' or 'weights'. The number selects the file and byte."""
        machine, promises, rng = self._world.machines[name], self._oracle.promises, random.Random(number)
        disks = [disk for disk in self._world.list_disks(machine) if disk.attached]
        with self._oracle.injecting_fault():
            before = promises.copies
            paths = {"content": list_small_files(machine, None),
                     "recovery": [path for disk in disks for path in list_small_files(machine, disk)],
                     "weights": [path for disk in disks for path in self._list_weights(disk.name)]}[place]
            if paths := [path for path in paths if any(path.read_bytes())]:
                path = rng.choice(paths)
                note(f"      {self._world.history.identify(path) or path.name} rots in {path.parent}")
                damage(path, rng)
                promises.unverified.add(machine)
        promises.unnoticed |= before - promises.copies

    def _list_weights(self, disk: str) -> list[Path]:
        """Leaves out downloads, whose folders are named MODEL@REVISION."""
        return [path for path in list_files(self._world.disks[disk].contents)
                if path.suffix == ".safetensors" and "@" not in str(path.parent.parent)]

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

    def free(self, name: str) -> None:
        disk = self._world.disks[name]
        with self._oracle.injecting_fault():
            (disk.volume / "filler").unlink(missing_ok=True)

    def model(self, name: str, slices: str, files: str = "1") -> None:
        """Defines a model. Unless its name starts with own/, it is released on the hub."""
        rng, size = random.Random(name), int(slices) // int(files) * SLICE_BYTES - HEADER_BYTES
        names = [f"{name.replace('/', '-')}-{letter}.safetensors" for letter in "ab"[:int(files)]]
        self._world.models[name] = Model(name, {file: make_safetensors(rng, size) for file in names})
        self.commit(name)

    def commit(self, name: str) -> None:
        """The lab changes a model's chat template. The commits are named NAME@c0, NAME@c1 and so on."""
        model, history = self._world.models[name], self._world.history
        commit = Commit(model, len(history.list_commits(model)))
        history.commits[str(commit)] = commit
        if not name.startswith("own/"):
            blobs = {path: get_blob(path, data) for path, data in commit.files.items()}
            commit.id = self._git.commit(blobs, commit.message)
            self._hub.release(name, commit.files, commit.id)
            note(f"      {commit} is {commit.id}")

    def write(self, machine: str, name: str) -> None:
        """Puts a model in the owner's folder ~/NAME."""
        model = self._world.models[name]
        if not (folder := get_own_folder(self._world.machines[machine], model)).exists():
            model.write(folder)

    def delete(self, machine: str, model: str) -> None:
        self._commands.delete_own_folder(self._world.machines[machine], self._world.models[model])
