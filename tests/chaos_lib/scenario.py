"""One seed from start to end: build a healthy network, take the random steps, end the faults, check the result."""
import itertools
import random
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from . import hangs, invariants, recovery, report, sandbox, system_disk
from .cluster import MB, QUOTAS, ROOMY, Cluster
from .disks import create_volume
from .ledger import Ledger
from .models import SLICE_BYTES
from .node import Node, Reply, Violation
from .steps import Steps

# Distinct from the exit code of an uncaught exception, which is an error of the harness.
FAILED = 3
FIRST_MODELS = 3
# Mostly short, so that faults interrupt the repair of earlier ones; sometimes longer than a release takes.
PAUSES = [0.1, 0.3, 0.5, 1, 1, 1, 2, 2, 5]
POLL_SECONDS = 2
REMEDY_TIMEOUT = 45
RESTORE_TIMEOUT = 30


def run(program: Path, seed: int, steps: int, timeout: int, keep_in: Path | None) -> int:
    scenario = Scenario(sandbox.prepare(program), seed, timeout)
    try:
        return 0 if scenario.play(steps) else FAILED
    finally:
        if keep_in:
            with scenario.cluster.frozen():
                sandbox.shell("cp", "-a", f"{sandbox.ROOT}/.", keep_in)


class Scenario:
    def __init__(self, program: Path, seed: int, timeout: int) -> None:
        self._seed = seed
        self._timeout = timeout
        self._rng = random.Random(seed)
        self._problems: list[str] = []
        self.cluster = Cluster(program, self._rng)
        self._ledger = Ledger(self.cluster)

    def play(self, count: int) -> bool:
        try:
            self._set_up()
            steps = Steps(self.cluster, self._ledger, self._rng)
            for _ in range(count):
                steps.take_one()
                time.sleep(self._rng.choice(PAUSES))
                self._observe()
            steps.check_coverage()
            self._recover()
        except Violation as violation:
            self._problems += violation.args
        if self._problems:
            report.print_failure(self.cluster, self._ledger, self._seed, self._problems)
        return not self._problems

    def _set_up(self) -> None:
        cluster, founder = self.cluster, self.cluster.nodes[0]
        cluster.note(f"seed {self._seed}: {len(cluster.nodes)} nodes, {cluster.copies} copies of each model")
        cluster.set_partition([])
        roomy = self._rng.sample(cluster.nodes, cluster.copies)
        for node in cluster.nodes:
            self._create_disks(node, node in roomy)
            node.start()
        require(founder.run("network", "create", "chaos", "--pace", "drill", "--domains", "node",
                            "--copies", str(cluster.copies), "--slice", str(SLICE_BYTES)))
        invite = (founder.query("invite") or {})["invite"]
        for node in cluster.nodes[1:]:
            require(node.run("network", "join", invite))
        for disk in cluster.disks:
            require(cluster.donate(disk))
            if not disk.holds_state:
                with cluster.frozen():
                    disk.take_snapshot()
        for node in cluster.curators[1:]:
            require(founder.run("network", "curator", "add", node.id))
        for _ in range(FIRST_MODELS):
            require(cluster.add(cluster.create_share(founder, self._rng)))
        if problems := self._wait(self._timeout, lambda: invariants.check_stored_copies(cluster, self._ledger)):
            raise Violation(*(f"before any fault: {problem}" for problem in problems))

    def _create_disks(self, node: Node, roomy: bool) -> None:
        """One or two donations, of which one may be the default donation in the state folder."""
        external, in_state = self._rng.choice([(1, False), (2, False), (1, True), (0, True)])
        quotas = [ROOMY if roomy else self._rng.choice(QUOTAS), self._rng.choice(QUOTAS)]
        for _ in range(external):
            self.cluster.add_disk(node, quotas.pop(0), subfolder=self._rng.choice(["", "weightswarm"]))
        if in_state:
            self.cluster.add_disk(node, quotas.pop(0), node.state, "donation")
        else:
            # A volume of its own, so that it can fill up.
            node.state.mkdir()
            sandbox.shell("mount", "--bind", create_volume(f"{node.name}-state", node.uid), node.state)
        for disk in self.cluster.disks_of(node):
            self.cluster.note(f"{disk.name}: {disk.quota // MB} MB at {disk.folder}")

    def _recover(self) -> None:
        cluster, ledger = self.cluster, self._ledger
        cluster.note("the faults stop")
        recovery.end_faults(cluster)
        self._problems += self._wait(REMEDY_TIMEOUT, recovery.Remedies(cluster).apply)
        cluster.note("the owners have applied their remedies")
        self._problems += self._wait(self._timeout, lambda: invariants.check_all(cluster, ledger))
        if not self._problems:
            hangs.check_isolation(cluster, self._rng)
            system_disk.check_serving(cluster, ledger, self._rng)
            self._problems += self._wait(self._timeout, lambda: invariants.check_all(cluster, ledger))
        survivors = invariants.list_survivors(cluster, ledger)
        cluster.note(f"restoring the {len(survivors)} of {len(cluster.shares)} models whose bytes survive")
        self._problems += self._wait(RESTORE_TIMEOUT, invariants.Restores(cluster, ledger, self._rng).check)
        self._observe()

    def _observe(self) -> None:
        """Checks what must hold at all times."""
        for node in self.cluster.nodes:
            node.check_alive()
        self._ledger.check()

    def _wait(self, timeout: int, check: Callable[[], Iterable[str]]) -> list[str]:
        """Polls until the check finds nothing. Returns all that it still finds at the timeout."""
        deadline = time.monotonic() + timeout
        while True:
            self._observe()
            is_last = time.monotonic() >= deadline
            problems = list(itertools.islice(check(), None if is_last else 1))
            if is_last or not problems:
                return problems
            time.sleep(POLL_SECONDS)


def require(reply: Reply) -> None:
    if reply.code != 0:
        raise RuntimeError(f"could not set up the network: {reply}")
