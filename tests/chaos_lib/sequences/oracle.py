"""The first property: the last copy of a catalogued model goes only by a fault, or by an order that needs it.

What is stored comes from the disks, and what was ordered from the commands. Daemons are asked only for the catalogue.
"""
import math
import sqlite3
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import Literal

from ..disks import Disk
from ..models import Model
from ..node import Violation, frozen
from .commits import SmallCopy
from .homes import Machine
from .promises import Promises
from .world import Copy, Part, World, describe, list_parts, measure_data

# For so many seconds after a copy was destroyed, other nodes may still rely on it when they empty their trash.
NOTICE_SECONDS = 15

# What an order is about: a donation, a draining machine, or a model on a machine. A later order about the same
# subject replaces the earlier one. The order of a command that has only just returned is under "new".
Subject = Disk | Machine | tuple[Machine, Model] | Literal["new"]


@dataclass
class Order:
    """Permission to erase certain copies from a monotonic time on, even if they are the last."""
    copies: set[Copy]
    due: float
    # How many more last copies it may cost.
    allowance: float = math.inf
    # The reply to a deadline, which must name each model that it loses.
    preview: str | None = None
    # The copies that could have gone without a loss ever since the order, and the last copies that it has cost.
    expendable: set[Copy] = field(default_factory=set)
    victims: list[Copy] = field(default_factory=list)

    def covers(self, copy: Copy) -> bool:
        return copy in self.copies and self.allowance > 0 and time.monotonic() >= self.due


class Oracle:
    def __init__(self, world: World) -> None:
        self._world = world
        self._destroyed_at: dict[Copy, float] = {}
        self.promises = Promises(world)
        self.copies: set[Copy] = set()
        self.orders: dict[Subject, Order] = {}
        self.trash: set[Copy] = set()
        self.victims_checked = 0
        self._online_since: dict[Copy, float] = {}
        self._withdrawn_at: dict[Model, float] = {}
        # The models that a machine is known to have in its catalogue.
        self.listed: defaultdict[Machine, set[Model]] = defaultdict(set)
        # The copies of catalogued models that were ever seen in a donation.
        self.watched: set[Copy] = set()

    def find(self, part: Part) -> list[Copy]:
        """Leaves out the trash."""
        return [copy for copy in self.copies - self.trash if copy.part == part]

    def find_expendable(self, copies: set[Copy]) -> set[Copy]:
        """Those that their machine must know by now to be withdrawn, or stored on another machine."""
        known = time.monotonic() - NOTICE_SECONDS
        settled = {copy for copy, since in self._online_since.items() if since < known}
        if self._world.away or not all(machine.running for machine in self._world.machines.values()):
            return set()
        return {copy for copy in copies & settled
                if (copy.machine, copy.part.model) not in self._world.ever_pinned and (
                    self._withdrawn_at.get(copy.part.model, math.inf) < known
                    or copy.part.model in self.listed[copy.machine] and any(
                        other.part == copy.part and other.machine is not copy.machine for other in settled))}

    def find_order(self, copy: Copy) -> Order | None:
        return next((order for order in self.orders.values() if order.covers(copy)), None)

    def withdraw(self, model: Model) -> None:
        for models in self.listed.values():
            models.discard(model)
        self._withdrawn_at[model] = time.monotonic()
        self.promises.excuse(self._world.history.list_commits(model), "its model was withdrawn")

    def relist(self, model: Model) -> None:
        self._withdrawn_at.pop(model, None)

    def read(self) -> None:
        """Reads the disks. Raises a Violation if a last copy has gone without a reason since the previous reading."""
        met = [disk for disk in self._world.disks.values() if disk in self.orders and measure_data(disk) <= disk.quota]
        copies, small_copies = self._world.read_copies(), self._world.read_small_copies()
        if met or self.copies - copies or self.promises.copies - small_copies:
            # A slice that moves during a reading can be missed in both places.
            with frozen(self._world.machines.values()):
                copies, self.trash = self._world.read_copies(), self._world.read_trash()
                small_copies = self._world.read_small_copies()
        else:
            # Nothing is judged by this reading, which a checkpoint may tear.
            with suppress(sqlite3.DatabaseError):
                self.trash = self._world.read_trash()
        self._judge(copies)
        self.promises.judge(small_copies, self._find_excuse)
        for disk in met:
            self._check_victims(self.orders.pop(disk))

    def _check_victims(self, order: Order) -> None:
        """A met order must have left nothing that is worth less than a last copy that it took."""
        for victim in order.victims:
            self.victims_checked += 1
            cheaper = set(order.expendable)
            if (victim.machine, victim.part.model) in self._world.pinned:
                cheaper |= {copy for copy in order.copies & self.watched
                            if (copy.machine, copy.part.model) not in self._world.ever_pinned}
            for copy in cheaper - self.trash:
                raise Violation(f"needless victim: the last copy of {victim.part} was erased from "
                                f"{describe([victim])}, which still has {copy.part}")

    def read_catalogues(self) -> None:
        """Asks the machines that store a model which they have not listed yet."""
        founder = self._world.founder
        for machine in self._world.machines.values():
            if machine is founder:
                awaited = {copy.part.model for copy in self.copies}
            else:
                awaited = {copy.part.model for copy in self.copies if copy.machine is machine} & self.listed[founder]
            if machine.running and awaited - self.listed[machine] and (answer := machine.query("ls")):
                active = {row["name"] for row in answer["models"] if row["state"] == "active"}
                self.listed[machine] |= {model for model in awaited if model.name in active}
        self.watched |= {copy for copy in self.copies if copy.disk and copy.part.model in self.listed[copy.machine]}
        self.promises.read_catalogues(self.listed[founder])

    @contextmanager
    def injecting_fault(self) -> Iterator[None]:
        """Whatever vanishes during the block is the doing of the harness. The block cannot talk to a daemon."""
        with frozen(self._world.machines.values()):
            self.trash = self._world.read_trash()
            self._judge(self._world.read_copies())
            self.promises.judge(self._world.read_small_copies(), self._find_excuse)
            yield
            self.promises.judge(self._world.read_small_copies(), lambda _: "the fault")
            before, self.copies = self.copies, self._world.read_copies()
        self._destroyed_at |= dict.fromkeys(before - self.copies, time.monotonic())

    def _judge(self, copies: set[Copy]) -> None:
        gone, self.copies = self.copies - copies, copies
        problems = [f"deletion: {copy.part} was changed in {describe([copy])}" for copy in gone if not copy.disk]
        # An order may have trashed a copy just after another node relied on it.
        kept = {copy.part for copy in copies if copy not in self.trash or self.find_order(copy)}
        for part in {copy.part for copy in gone} - kept:
            last = [copy for copy in gone if copy.part == part]
            if order := next(filter(None, map(self.find_order, last)), None):
                order.allowance -= 1
                if len(last) == 1 and not self._is_excused(last[0]):
                    order.victims += last
                    if order.preview is not None and f"{part.model.name}@" not in order.preview:
                        problems.append(f"deletion: the last copy of {part} was erased, but no preview named it")
            elif not any(map(self._is_excused, last)):
                problems.append(f"deletion: the last copy of {part} was erased from {describe(last)}, "
                                "and no order in force covers it")
        if problems:
            raise Violation(*problems)
        self._destroyed_at |= dict.fromkeys(filter(self.find_order, gone), time.monotonic())
        self._online_since = {copy: self._online_since.get(copy, time.monotonic())
                              for copy in copies - self.trash if copy.online}
        for order in self.orders.values():
            order.copies &= copies
            order.expendable = self.find_expendable(order.expendable)

    def _find_excuse(self, small: SmallCopy) -> str | None:
        """A small file may go with weights that an order erases, or because another copy has rotted unnoticed."""
        model, now = small.file.commit.model, time.monotonic()
        if not all(map(self.find, list_parts(model))):
            return "the loss of the weights"
        if any(copy.part.model is model and copy.machine is small.machine and now - at < NOTICE_SECONDS
               for copy, at in self._destroyed_at.items()):
            return "an order for its model"
        return "unnoticed rot" if any(copy.file == small.file for copy in self.promises.unnoticed) else None

    def _is_excused(self, copy: Copy) -> bool:
        return copy.part.model not in self.listed[copy.machine] or any(
            other.part == copy.part and other.machine is not copy.machine and time.monotonic() - at < NOTICE_SECONDS
            for other, at in self._destroyed_at.items())
