"""The properties that must hold after a while. Each check yields its breaches, and is repeated until there are none."""
import itertools
from collections.abc import Iterator

from ..disks import Disk
from ..models import SLICE_BYTES, Model
from .commits import Commit
from .homes import Machine
from .oracle import Oracle
from .restores import Restores
from .world import Copy, Part, World, describe, list_parts, read_health

# A slice, and the recovery files of its model.
SPACE_FOR_A_COPY = SLICE_BYTES + 200_000


class Properties:
    def __init__(self, world: World, oracle: Oracle, restores: Restores) -> None:
        self._world = world
        self._oracle = oracle
        self._restores = restores
        self.verdicts_checked = 0

    def check_verdicts(self) -> Iterator[str]:
        """The second property: "safe" is true of the real homes. Nor is a model "lost" while all of it is at hand."""
        running = [machine for machine in self._world.machines.values() if machine.running]
        # A stopped machine may be the only link between the others.
        is_connected = len(running) == len(self._world.machines)
        changed = {commit.model for commit in self._oracle.promises.added}
        called_safe: set[Commit] = set()
        for machine in running:
            mains = {model: self._world.ask_main(machine, model) for model in changed}
            if (health := read_health(machine)) is None:
                yield f"verdict: {machine.name} does not answer 'health'"
                continue
            for name, row in health.items():
                self.verdicts_checked += 1
                model, target = self._world.models[name], max(self._world.target, row["target_copies"])
                if row["risk"] == "lost" and is_connected and self._is_whole(model):
                    yield f"verdict: {machine.name} calls {name} lost, but every slice is intact and online"
                for part in list_parts(model):
                    if row["risk"] == "safe" and len(homes := self._find_homes(part)) < target:
                        yield (f"verdict: {machine.name} calls {name} safe, but {part} is in {len(homes)} of {target} "
                               f"homes, on {describe(self._oracle.find(part))}")
                if row["risk"] == "safe" and (main := mains.get(model)):
                    called_safe.add(main)
                    yield from self._check_safe_commit(machine, main, target)
        for commit in called_safe:
            disks = self._find_disks(commit.model)
            if disks and all(map(self._can_be_complete, disks)):
                yield from self._restores.check_disks(disks, commit, commit.reference)

    def _check_safe_commit(self, machine: Machine, commit: Commit, target: int) -> Iterator[str]:
        promises = self._oracle.promises
        if commit.model in self._oracle.listed[self._world.founder] and commit not in promises.debtors:
            promises.record(machine, commit, "calls it safe")
        for file in self._world.history.list_needed(commit):
            homes = {copy.machine.location for copy in promises.copies | promises.unnoticed
                     if copy.file == file and copy.online}
            if file.kind != "proof" and len(homes) < target:
                yield (f"verdict: {machine.name} calls {commit.model.name} safe, and the name leads to {commit}, but "
                       f"{file} is in {len(homes)} of {target} homes\n  {promises.describe(commit)}")

    def check_copies(self) -> Iterator[str]:
        """The third property: no model is below its target while willing machines have room for its whole next copy."""
        health = read_health(self._world.founder) or {}
        for model in filter(self._can_be_copied, self._oracle.listed[self._world.founder]):
            if model.name not in health:
                yield f"copies: the founder does not rate {model.name}"
                continue
            target = max(self._world.target, health[model.name]["target_copies"])
            homes = {part: self._find_homes(part) for part in list_parts(model)}
            copies = min(map(len, homes.values()))
            lacking = {part: found for part, found in homes.items() if len(found) == copies}
            if copies < target:
                for part, taker in self._place(model, lacking).items():
                    yield (f"copies: {part} is in {copies} of {target} homes, on "
                           f"{describe(self._oracle.find(part))}, although there is room on {taker.name}")

    def _place(self, model: Model, homes: dict[Part, set[int]]) -> dict[Part, Machine]:
        """Finds room in another home for each of the parts. The result is empty unless all of them fit."""
        room = {machine: self._count_free_slices(machine) for machine in self._list_takers(model)}
        placed: dict[Part, Machine] = {}
        for part, found in homes.items():
            takers = [machine for machine, slices in room.items() if slices and machine.location not in found]
            if not takers:
                return {}
            placed[part] = takers[0]
            room[takers[0]] -= 1
        return placed

    def _count_free_slices(self, machine: Machine) -> int:
        return sum(max(0, disk.quota - disk.measure_usage()) // SPACE_FOR_A_COPY
                   for disk in self._world.list_disks(machine))

    def check_counts(self) -> Iterator[str]:
        """With room everywhere, the copies must not only exist, but also be counted."""
        founder = self._world.founder
        for name, row in (read_health(founder) or {}).items():
            model = self._world.models[name]
            # A machine on the founder's LAN may be known only by its private address, which proves no location.
            homes = {machine.location for machine in self._list_takers(model)
                     if machine is founder or machine.location != founder.location}
            possible = min(row["target_copies"], len(homes))
            if self._is_whole(model) and row["copies"]["counted"] < possible:
                yield f"copies: n0 counts {row['copies']['counted']} copies of {name}, although {possible} can be made"

    def check_restores(self) -> Iterator[str]:
        """The fourth property: every promised commit restores. The first property has judged the loss of weights."""
        world = self._world
        owed = {commit: debtor for commit, debtor in self._oracle.promises.debtors.items()
                if self._has_weights(debtor, commit.model)}
        yield from self._check_listed([commit for commit in owed if commit.number and owed[commit] is world.founder])
        # Every machine lists the network's commits, so they can share the downloads.
        turns = itertools.cycle(world.machines.values())
        tasks: list[tuple[Machine, Commit, str]] = []
        for commit, debtor in owed.items():
            is_shared = debtor is world.founder
            tasks.append((next(turns) if is_shared else debtor, commit, commit.reference))
            if is_shared and commit.number and commit is world.history.list_commits(commit.model)[-1]:
                tasks.append((next(turns), commit, commit.model.name))
        yield from self._restores.check_nodes(tasks)
        for _, commit, reference in tasks:
            if disks := self._find_disks(commit.model):
                yield from self._restores.check_disks(disks, commit, reference)

    def _check_listed(self, commits: list[Commit]) -> Iterator[str]:
        models = {commit.model for commit in commits}
        for machine in self._world.machines.values():
            listed = {commit for model in models for commit in self._world.ask_commits(machine, model)}
            yield from (f"restore: {machine.name} does not list {commit}" for commit in commits if commit not in listed)

    def _has_weights(self, debtor: Machine, model: Model) -> bool:
        """A commit that the network has not accepted lasts only as long as its machine's copy."""
        if not self._can_be_copied(model):
            return False
        if debtor is self._world.founder:
            return model in self._oracle.listed[debtor]
        held = {copy.part for copy in self._oracle.copies - self._oracle.trash if copy.machine is debtor}
        return held.issuperset(list_parts(model))

    def _find_disks(self, model: Model) -> set[Disk]:
        """The disks with the model's weights, or none if they lack a slice."""
        places = [{copy.disk for copy in self._oracle.find(part) if copy.disk} for part in list_parts(model)]
        return {disk for disks in places for disk in disks} if all(places) else set()

    def _can_be_complete(self, disk: Disk) -> bool:
        """Whether a daemon can write small files to the disk, and knows which ones it lacks."""
        is_overfull = disk.measure_usage() > disk.quota or (disk.volume / "filler").exists()
        return not is_overfull and disk.node not in self._oracle.promises.unverified

    def _is_whole(self, model: Model) -> bool:
        promises = self._oracle.promises
        later = [commit for commit in promises.added - promises.removed if commit.model is model]
        return self._can_be_copied(model) and all(map(promises.is_online, later))

    def _find_homes(self, part: Part) -> set[int]:
        return {copy.machine.location for copy in self._oracle.find(part) if copy.online}

    def _list_takers(self, model: Model) -> list[Machine]:
        return [machine for machine in self._world.machines.values()
                if (machine, model) not in self._world.declined and self._count_free_slices(machine)]

    def _can_be_copied(self, model: Model) -> bool:
        """Trash is a source too: a last copy in it must come back."""
        if not self._oracle.promises.is_online(self._world.history.list_commits(model)[0]):
            return False
        return {copy.part for copy in self._oracle.copies if self._is_source(copy)}.issuperset(list_parts(model))

    def _is_source(self, copy: Copy) -> bool:
        return copy.online and (copy.disk is None or copy.disk.quota > 0) and not self._oracle.find_order(copy)
