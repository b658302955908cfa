"""The properties that must hold after a while. Each check yields its breaches, and is repeated until there are none."""
import json
from collections.abc import Iterator
from typing import Any

from ..models import SLICE_BYTES, Model
from .homes import Machine
from .oracle import Oracle
from .world import Copy, Part, World, describe, list_parts

MODEL_AT_RISK = 10
# A slice, and the recovery files of its model.
SPACE_FOR_A_COPY = SLICE_BYTES + 200_000


def read_health(machine: Machine) -> dict[str, dict[str, Any]] | None:
    reply = machine.run("--json", "health")
    if reply.code not in (0, MODEL_AT_RISK):
        return None
    return {row["name"]: row for row in json.loads(reply.out)["models"]}


class Properties:
    def __init__(self, world: World, oracle: Oracle) -> None:
        self._world = world
        self._oracle = oracle
        self.verdicts_checked = 0

    def check_verdicts(self) -> Iterator[str]:
        """The second property: "safe" is true of the real homes. Nor is a model "lost" while all of it is at hand."""
        running = [machine for machine in self._world.machines.values() if machine.running]
        # A stopped machine may be the only link between the others.
        is_connected = len(running) == len(self._world.machines)
        for machine in running:
            if (health := read_health(machine)) is None:
                yield f"verdict: {machine.name} does not answer 'health'"
                continue
            for name, row in health.items():
                self.verdicts_checked += 1
                model, target = self._world.models[name], max(self._world.target, row["target_copies"])
                if row["risk"] == "lost" and is_connected and self._can_be_copied(model):
                    yield f"verdict: {machine.name} calls {name} lost, but every slice is intact and online"
                for part in list_parts(model):
                    if row["risk"] == "safe" and len(homes := self._find_homes(part)) < target:
                        yield (f"verdict: {machine.name} calls {name} safe, but {part} is in {len(homes)} of {target} "
                               f"homes, on {describe(self._oracle.find(part))}")

    def check_copies(self) -> Iterator[str]:
        """The third property: no slice is below its target while a willing machine in another home has room for it."""
        health = read_health(self._world.founder) or {}
        for model in filter(self._can_be_copied, self._oracle.listed[self._world.founder]):
            if model.name not in health:
                yield f"copies: the founder does not rate {model.name}"
                continue
            target = max(self._world.target, health[model.name]["target_copies"])
            for part in list_parts(model):
                homes = self._find_homes(part)
                takers = [machine.name for machine in self._list_takers(model) if machine.location not in homes]
                if len(homes) < target and takers:
                    yield (f"copies: {part} is in {len(homes)} of {target} homes, on "
                           f"{describe(self._oracle.find(part))}, although there is room on {', '.join(takers)}")

    def check_counts(self) -> Iterator[str]:
        """With room everywhere, the copies must not only exist, but also be counted."""
        founder = self._world.founder
        for name, row in (read_health(founder) or {}).items():
            model = self._world.models[name]
            # A machine on the founder's LAN may be known only by its private address, which proves no location.
            homes = {machine.location for machine in self._list_takers(model)
                     if machine is founder or machine.location != founder.location}
            possible = min(row["target_copies"], len(homes))
            if self._can_be_copied(model) and row["copies"]["counted"] < possible:
                yield f"copies: n0 counts {row['copies']['counted']} copies of {name}, although {possible} can be made"

    def _find_homes(self, part: Part) -> set[int]:
        return {copy.machine.location for copy in self._oracle.find(part) if copy.online}

    def _list_takers(self, model: Model) -> list[Machine]:
        return [machine for machine in self._world.machines.values()
                if (machine, model) not in self._world.declined and any(
                    disk.quota - disk.measure_usage() >= SPACE_FOR_A_COPY for disk in self._world.list_disks(machine))]

    def _can_be_copied(self, model: Model) -> bool:
        """Trash is a source too: a last copy in it must come back."""
        return {copy.part for copy in self._oracle.copies if self._is_source(copy)}.issuperset(list_parts(model))

    def _is_source(self, copy: Copy) -> bool:
        return copy.online and (copy.disk is None or copy.disk.quota > 0) and not self._oracle.find_order(copy)
