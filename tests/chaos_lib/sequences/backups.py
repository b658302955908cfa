"""Backs up and restores machines, and returns the harness's own records to the time of the backup."""
import json
import os
import shutil
import time
from dataclasses import dataclass
from pathlib import Path

from ..models import Model
from ..node import Violation
from .commands import Commands
from .homes import Machine
from .oracle import Oracle
from .world import World, get_own_folder

FILE_NAME = "backup.key"
CATCH_UP_SECONDS = 10


@dataclass(frozen=True)
class Settings:
    """The settings of one machine that the harness tracks."""
    declined: set[tuple[Machine, Model]]
    unblocks: list[tuple[Machine, str]]
    own_models: set[Model]


class Backups:
    def __init__(self, world: World, oracle: Oracle, commands: Commands) -> None:
        self._world = world
        self._oracle = oracle
        self._commands = commands
        self._saved: dict[Machine, Settings] = {}

    def save(self, machine: Machine) -> None:
        require(machine, "keys", "backup", machine.home / FILE_NAME)
        self._saved[machine] = self._read_settings(machine)

    def restore(self, machine: Machine) -> None:
        """No order to delete survives, so the oracle rejects any deletion that an old deadline would cause."""
        world, orders = self._world, self._oracle.orders
        self._oracle.read()
        with self._oracle.injecting_fault():
            shutil.rmtree(machine.state)
        shutil.rmtree(machine.home / ".config", ignore_errors=True)
        in_use = json.loads(require(machine, "--json", "keys", "restore", machine.home / FILE_NAME))["donations"]
        for disk in world.list_disks(machine):
            orders.pop(disk, None)
            if disk.quota > 0 and str(disk.folder) not in in_use:
                raise Violation(f"recovery: {machine.name} does not use the surviving disk {disk.name}")
        orders.pop(machine, None)
        for model in world.models.values():
            orders.pop((machine, model), None)

        world.pinned = {each for each in world.pinned if each[0] is not machine}
        saved, lost = self._saved[machine], self._read_settings(machine)
        world.declined = (world.declined - lost.declined) | saved.declined
        self._commands.undoing = [each for each in self._commands.undoing if each not in lost.unblocks] + saved.unblocks
        for model in lost.own_models - saved.own_models:
            self._commands.delete_own_folder(machine, model)

    def restore_on_spare(self, machine: Machine, spare: Machine) -> None:
        spare.uid = machine.uid
        os.chown(spare.home, spare.uid, spare.uid)
        require(spare, "keys", "restore", machine.home / FILE_NAME)

    def pass_on_key(self, heir: Machine) -> None:
        """Gives the heir some time to start using the key, which it does once it has caught up with a peer."""
        if is_founder(heir):
            return
        original, copy = self._world.founder.home / "founder.key", heir.home / "founder.key"
        require(self._world.founder, "keys", "backup", original, "--founder")
        original.replace(copy)
        os.chown(copy, heir.uid, heir.uid)
        require(heir, "keys", "restore", copy)
        deadline = time.monotonic() + CATCH_UP_SECONDS
        while not is_founder(heir) and time.monotonic() < deadline:
            time.sleep(0.5)

    def _read_settings(self, machine: Machine) -> Settings:
        return Settings(
            {each for each in self._world.declined if each[0] is machine},
            [each for each in self._commands.undoing if each[0] is machine and each[1].startswith("peers ")],
            {model for model in self._world.models.values() if get_own_folder(machine, model).exists()})


def is_founder(machine: Machine) -> bool:
    return bool(json.loads(require(machine, "--json", "network", "show"))["network"]["founder"])


def require(machine: Machine, *command: str | Path) -> str:
    """Returns the output of a command that must succeed."""
    reply = machine.run(*command)
    if reply.code != 0:
        raise Violation(f"recovery: {machine.name}: {' '.join(map(str, command))}: {reply}")
    return reply.out
