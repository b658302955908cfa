"""The first property: the last copy of a catalogued model goes only by an order, the low-space rule or a fault.

What is stored comes from the disks, and what was ordered from the commands. Daemons are asked only for the catalogue.
"""
import math
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Literal

from ..disks import Disk
from ..models import Model
from ..node import Violation, frozen
from .homes import Machine
from .world import Copy, Part, World, describe

# For so many seconds after a copy was destroyed, other nodes may still rely on it when they empty their trash.
NOTICE_SECONDS = 15
# The week of the low-space rule, at the pace 'drill'.
LOW_SPACE_SECONDS = 60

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

    def covers(self, copy: Copy) -> bool:
        return copy in self.copies and self.allowance > 0 and time.monotonic() >= self.due


class Oracle:
    def __init__(self, world: World) -> None:
        self._world = world
        self._destroyed_at: dict[Copy, float] = {}
        self.copies: set[Copy] = set()
        self.orders: dict[Subject, Order] = {}
        self.full_since: dict[Disk, float] = {}
        # The models that a machine is known to have in its catalogue.
        self.listed: defaultdict[Machine, set[Model]] = defaultdict(set)
        # The copies of catalogued models that were ever seen in a donation.
        self.watched: set[Copy] = set()

    def find(self, part: Part) -> list[Copy]:
        return [copy for copy in self.copies if copy.part == part]

    def find_order(self, copy: Copy) -> Order | None:
        low_space = [Order({copy}, since + LOW_SPACE_SECONDS)
                     for disk, since in self.full_since.items() if disk is copy.disk]
        return next((order for order in [*low_space, *self.orders.values()] if order.covers(copy)), None)

    def withdraw(self, model: Model) -> None:
        for models in self.listed.values():
            models.discard(model)

    def read(self) -> None:
        """Reads the disks. Raises a Violation if a last copy has gone without a reason since the previous reading."""
        met = [disk for disk in self._world.disks.values()
               if disk in self.orders and disk.measure_usage() <= disk.quota]
        copies = self._world.read_copies()
        if self.copies - copies:
            # A slice that moves during a reading can be missed in both places.
            with frozen(self._world.machines.values()):
                copies = self._world.read_copies()
        self._judge(copies)
        for disk in met:
            del self.orders[disk]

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

    @contextmanager
    def injecting_fault(self) -> Iterator[None]:
        """Whatever vanishes during the block is the doing of the harness. The block cannot talk to a daemon."""
        with frozen(self._world.machines.values()):
            self._judge(self._world.read_copies())
            yield
            before, self.copies = self.copies, self._world.read_copies()
        self._destroyed_at |= dict.fromkeys(before - self.copies, time.monotonic())

    def _judge(self, copies: set[Copy]) -> None:
        gone, self.copies = self.copies - copies, copies
        problems = [f"deletion: {copy.part} was changed in {describe([copy])}" for copy in gone if not copy.disk]
        for part in {copy.part for copy in gone} - {copy.part for copy in copies}:
            last = [copy for copy in gone if copy.part == part]
            if order := next(filter(None, map(self.find_order, last)), None):
                order.allowance -= 1
            elif not any(map(self._is_excused, last)):
                problems.append(f"deletion: the last copy of {part} was erased from {describe(last)}, "
                                "and no order in force covers it")
        if problems:
            raise Violation(*problems)
        self._destroyed_at |= dict.fromkeys(filter(self.find_order, gone), time.monotonic())
        for order in self.orders.values():
            order.copies &= copies

    def _is_excused(self, copy: Copy) -> bool:
        return copy.part.model not in self.listed[copy.machine] or any(
            other.part == copy.part and other.machine is not copy.machine and time.monotonic() - at < NOTICE_SECONDS
            for other, at in self._destroyed_at.items())
