"""Which commits must restore: those that a daemon has catalogued or called safe, less what faults and orders took."""
from collections import defaultdict
from collections.abc import Callable, Iterable

from ..models import Model
from ..node import Violation
from .commits import Commit, SmallCopy, SmallFile
from .homes import Machine
from .journal import note
from .world import World


class Promises:
    def __init__(self, world: World) -> None:
        self._world = world
        # Who owes each commit: the founder for the whole network, or a machine that added it in a network of its own.
        self.debtors: dict[Commit, Machine] = {}
        self.copies: set[SmallCopy] = set()
        # The copies that have rotted since their machine's last 'verify', and every machine with such damage.
        self.unnoticed: set[SmallCopy] = set()
        self.unverified: set[Machine] = set()
        # The later commits that a machine has added or proposed, and those that an order has named since.
        self.added: set[Commit] = set()
        self.removed: set[Commit] = set()
        self._listed: defaultdict[Machine, set[Commit]] = defaultdict(set)

    def find(self, file: SmallFile) -> list[SmallCopy]:
        return [copy for copy in self.copies if copy.file == file]

    def is_online(self, commit: Commit) -> bool:
        return self._world.history.list_needed(commit) <= {copy.file for copy in self.copies if copy.online}

    def describe(self, commit: Commit) -> str:
        return "; ".join(f"{file} is on {', '.join(sorted(map(str, self.find(file)))) or 'no disk'}"
                         for file in sorted(self._world.history.list_needed(commit), key=str))

    def record(self, machine: Machine, commit: Commit, reason: str) -> None:
        """Takes a machine at its word that a commit is preserved."""
        world = self._world
        self._listed[machine].add(commit)
        debtor = machine if machine in world.away else world.founder
        # A curator may not know yet that its signature has stopped counting.
        is_doubtful = machine in world.restricted and machine not in world.away
        if is_doubtful or commit in self.removed or self.debtors.get(commit) in (debtor, world.founder):
            return
        if all(map(self.find, world.history.list_needed(commit))):
            self.debtors[commit] = debtor
            note(f"      {commit} must restore from now on: {machine.name} {reason}")

    def read_catalogues(self, models: set[Model]) -> None:
        """Asks about those commits of the founder's models that it has not listed yet."""
        world = self._world
        for model in models:
            first, *later = world.history.list_commits(model)
            offerer = self.debtors.get(first, world.founder)
            self.record(world.founder, first, "lists it")
            for commit in later:
                if self.debtors.get(commit) is offerer and offerer is not world.founder:
                    self.record(world.founder, commit, f"has accepted its model from {offerer.name}")
            awaited = self.added.intersection(later) - self.removed
            if world.founder.running and awaited - self._listed[world.founder]:
                for commit in awaited.intersection(world.ask_commits(world.founder, model)):
                    self.record(world.founder, commit, "lists it")

    def excuse(self, commits: Iterable[Commit], reason: str) -> None:
        """The promise returns if the founder lists the commit while all of its files exist."""
        for commit in list(commits):
            self._listed[self._world.founder].discard(commit)
            if self.debtors.pop(commit, None):
                note(f"      {commit} need not restore: {reason}")

    def restrict(self, curator: Machine) -> None:
        self._world.restricted.add(curator)
        unseen = self._listed[curator] - self._listed[self._world.founder]
        self.excuse(unseen, f"{curator.name} lost its rights before the founder saw it")

    def verify(self, machine: Machine) -> None:
        if all(disk.attached for disk in self._world.list_disks(machine)):
            self.unverified.discard(machine)
            self.unnoticed = {copy for copy in self.unnoticed if copy.machine is not machine}

    def judge(self, copies: set[SmallCopy], find_excuse: Callable[[SmallCopy], str | None]) -> None:
        """Takes a new reading. Raises a Violation if a promised commit has lost a file without an excuse."""
        gone, self.copies = self.copies - copies, copies
        for file in {copy.file for copy in gone} - {copy.file for copy in copies}:
            last = [copy for copy in gone if copy.file == file]
            broken = [commit for commit in self.debtors if file in self._world.history.list_needed(commit)]
            if excuse := next(filter(None, map(find_excuse, last)), None):
                self.excuse(broken, f"{excuse} took the last copy of {file}")
            elif broken:
                raise Violation(f"deletion: the last copy of {file} was erased from {', '.join(map(str, last))}, "
                                "and no order named that commit")
