"""Runs an owner's command, and tells the oracle what it permits."""
import math
import shutil
import time

from lib import hub

from ..disks import erase
from ..models import SLICE_BYTES, Model
from ..node import PROCESS_TIMEOUT, Reply, Violation
from .commit_commands import CommitCommands
from .homes import HARNESS_ADDRESS, Machine
from .oracle import Oracle, Order, Subject
from .world import World, get_own_folder, measure_data

# Any download but the first may wait for space or for the end of a cap. Its owner then leaves it to the daemon.
DOWNLOAD_SECONDS = 6


def get_option(words: list[str], name: str) -> str | None:
    return words[words.index(name) + 1] if name in words else None


class Commands:
    def __init__(self, world: World, oracle: Oracle) -> None:
        self._world = world
        self._oracle = oracle
        self.commits = CommitCommands(world, oracle)
        # The commands that would lift the blocks and the need for approval.
        self.undoing: list[tuple[Machine, str]] = []

    def run(self, machine: Machine, words: list[str]) -> Reply:
        """Sizes are in KiB and deadlines in seconds. HUB, INVITE, machines, disks, NAME@cN and ~/ are expanded."""
        world, oracle = self._world, self._oracle
        oracle.read()
        if commit := self.commits.find_commit(words):
            handle = self.commits.add if words[0] == "add" else self.commits.remove
            return handle(machine, commit, lambda: self._execute(machine, ["--json", *words], may_wait=False))
        subject, order = self._find_order(machine, words)
        if words[0] == "add":
            oracle.relist(world.models[words[1].removeprefix("~/")])
        elif words[:2] == ["network", "offer"] and machine is world.founder:
            oracle.relist(world.models[words[2]])
        is_download = words[0] == "add" and "HUB" in words
        reply = self._execute(machine, words, may_wait=is_download and bool(oracle.watched))
        if words[0] == "verify":
            oracle.promises.verify(machine)
        if reply.code != 0:
            if words[:2] == ["network", "join"]:
                raise Violation(f"recovery: {machine.name} cannot join the network: {reply}")
            if words[0] == "add" and not is_download:
                self.delete_own_folder(machine, world.models[words[1].removeprefix("~/")])
            return reply

        self._track_standing(machine, " ".join(words))
        self._track_membership(machine, words)
        if words[0] == "withdraw":
            oracle.withdraw(world.models[words[1]])
        elif words[:2] == ["network", "create"] and machine is world.founder:
            world.target = int(words[words.index("--copies") + 1])
        elif words[:3] == ["network", "set", "--copies"]:
            world.target = min(world.target, int(words[3]))
        elif words[0] == "pin":
            world.ever_pinned.add((machine, world.models[words[1]]))
            # A pin comes too late for what a deadline has already released.
            if not any(copy.machine is machine for each in oracle.orders.values() for copy in each.copies):
                world.pinned.add((machine, world.models[words[1]]))
        elif words[0] in ("unpin", "rm"):
            world.pinned.discard((machine, world.models[words[1]]))
        if order and "--deadline" in words:
            self._record_preview(machine, order, reply)
        if subject:
            self._replace_order(machine, words, subject, order)
        if words[0] == "donate":
            world.disks[words[2]].quota = parse_size(words[1])
        elif words[0] == "rm":
            world.declined.add((machine, world.models[words[1]]))
            self.delete_own_folder(machine, world.models[words[1]])
        return reply

    def delete_own_folder(self, machine: Machine, model: Model) -> None:
        """Also used for a folder that is not shared, which would hide the erasure of the network's last copy."""
        if (folder := get_own_folder(machine, model)).exists():
            with self._oracle.injecting_fault():
                erase(folder)
                shutil.rmtree(folder)

    def _execute(self, machine: Machine, words: list[str], may_wait: bool) -> Reply:
        reply = machine.run(*(self._expand(machine, word) for word in words),
                            timeout=DOWNLOAD_SECONDS if may_wait else PROCESS_TIMEOUT)
        if reply.code < 0 and not may_wait:
            raise Violation(f"crash: {machine.name}: {' '.join(words)}: {reply}")
        return reply

    def _track_membership(self, machine: Machine, words: list[str]) -> None:
        world = self._world
        if words[:2] == ["network", "leave"]:
            world.away.add(machine)
        elif words[:2] == ["network", "join"]:
            world.away.discard(machine)
        elif words[:2] == ["network", "curator"] and (words[2] == "remove" or "--scope" in words):
            self._oracle.promises.restrict(world.machines[words[3]])
        elif words[0] == "add" and machine in world.away:
            self._oracle.read()
            self._oracle.promises.record(machine, world.history.commits[f"{words[1]}@c0"], "has added it")

    def _record_preview(self, machine: Machine, order: Order, reply: Reply) -> None:
        """A reply previews all of a machine's deadlines. Blocks hide copies from a machine."""
        order.preview = reply.out
        order.expendable = set() if self.undoing else self._oracle.find_expendable(order.copies)
        for earlier in self._oracle.orders.values():
            if earlier.preview is not None and any(copy.machine is machine for copy in earlier.copies):
                earlier.preview += reply.out

    def _track_standing(self, machine: Machine, command: str) -> None:
        opposite = command.replace(" block ", " unblock ").replace("--approval on", "--approval off")
        self.undoing = [each for each in self.undoing if each != (machine, opposite)]
        if opposite != command:
            self.undoing.append((machine, opposite))

    def _replace_order(self, machine: Machine, words: list[str], subject: Subject, order: Order | None) -> None:
        # While the command ran, both orders applied, and more slices may have arrived.
        orders = self._oracle.orders
        if order:
            orders["new"] = order
        self._oracle.read()
        orders.pop("new", None)
        orders.pop(subject, None)
        if order and (later := self._find_order(machine, words)[1]):
            order.copies |= later.copies
            order.allowance = max(order.allowance, later.allowance)
            orders[subject] = order

    def _find_order(self, machine: Machine, words: list[str]) -> tuple[Subject | None, Order | None]:
        """Returns whose earlier order a command replaces, and what the command permits if it is given now."""
        here = {copy for copy in self._oracle.copies if copy.machine is machine and copy.disk}
        deadline = get_option(words, "--deadline")
        due = time.monotonic() + (int(deadline.removesuffix("s")) if deadline else 0)
        if words[0] == "drain":
            return machine, Order(here, due) if deadline else None
        if words[0] == "donate":
            disk = self._world.disks[words[2]]
            excess = math.ceil((measure_data(disk) - parse_size(words[1])) / SLICE_BYTES)
            return disk, Order({copy for copy in here if copy.disk is disk}, due, excess) if deadline else None
        if words[0] == "rm":
            model = self._world.models[words[1]]
            # Removing a withdrawn model needs no --now.
            if "--now" in words or model not in self._oracle.listed[machine]:
                return (machine, model), Order({copy for copy in here if copy.part.model is model}, due)
        return None, None

    def _expand(self, machine: Machine, word: str) -> str:
        if word in self._world.machines:
            return self._world.machines[word].id
        if word in self._world.disks:
            return str(self._world.disks[word].folder)
        if word in self._world.history.commits:
            return self._world.history.commits[word].reference
        if word.startswith("~/"):
            return str(machine.home / word.removeprefix("~/"))
        if word == "INVITE":
            return str((self._world.founder.query("invite") or {})["invite"])
        return f"http://{HARNESS_ADDRESS}:{hub.PORT}" if word == "HUB" else word


def parse_size(text: str) -> int:
    return 1024 * int(text.removesuffix("KiB"))
