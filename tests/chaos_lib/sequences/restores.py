"""Restores a commit, through a node or from bare disks, and compares the result with the original bytes."""
import json
import shutil
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ..disks import Disk, list_files
from ..node import PROCESS_TIMEOUT, Reply
from ..sandbox import ROOT
from .commits import Commit, SmallFile
from .homes import Machine
from .oracle import Oracle
from .world import World, describe, list_parts

# A restore that finds no source waits for one. The runner then tries it again.
RESTORE_SECONDS = 30


class Restores:
    """The checks yield their breaches."""

    def __init__(self, program: Path, world: World, oracle: Oracle) -> None:
        self._program = program
        self._world = world
        self._oracle = oracle
        self._passed: set[tuple[Machine, str]] = set()
        self.from_disks: set[Commit] = set()
        self.from_nodes: set[Commit] = set()

    def check_nodes(self, tasks: list[tuple[Machine, Commit, str]]) -> Iterator[str]:
        """Each task has the reference that must give its commit. The machines work at the same time."""
        def check(machine: Machine) -> list[str]:
            return [problem for task in tasks if task[0] is machine for problem in self._check_node(*task)]

        with ThreadPoolExecutor() as pool:
            results = list(pool.map(check, self._world.machines.values()))
        for problems in results:
            yield from problems

    def _check_node(self, machine: Machine, commit: Commit, reference: str) -> Iterator[str]:
        """Does not repeat a restore that has passed, because it may need a download."""
        if (machine, reference) in self._passed:
            return
        folder = machine.home / "restored"
        reply = machine.run("--json", "restore", reference, folder, timeout=RESTORE_SECONDS)
        if problem := self._compare(commit, reply, folder):
            yield self._explain(commit, f"'restore {reference}' on {machine.name} {problem}")
        else:
            self._passed.add((machine, reference))
            self.from_nodes.add(commit)

    def check_disks(self, disks: set[Disk], commit: Commit, reference: str) -> Iterator[str]:
        """Runs as root, who can read every owner's disk, and without a state folder."""
        folder = ROOT / "restored"
        sources = sorted(str(disk.contents) for disk in disks)
        result = subprocess.run(
            [self._program, "--state", ROOT / "no-state", "--json", "restore", reference, folder, "--from", *sources],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PROCESS_TIMEOUT)
        if problem := self._compare(commit, Reply(result.returncode, result.stdout, result.stderr), folder):
            names = " ".join(sorted(disk.name for disk in disks))
            yield self._explain(commit, f"'restore {reference} --from {names}' {problem}")
        else:
            self.from_disks.add(commit)

    def _compare(self, commit: Commit, reply: Reply, folder: Path) -> str | None:
        """Deletes the folder."""
        reply.check_understood()
        files = {path.name: path.read_bytes() for path in list_files(folder)} if reply.code == 0 else {}
        shutil.rmtree(folder, ignore_errors=True)
        if reply.code != 0:
            return f"fails with {reply}"
        if files != commit.files:
            others = [str(other) for other in self._world.history.commits.values() if other.files == files]
            wrong = [name for name in files | commit.files if files.get(name) != commit.files.get(name)]
            return f"gives {others[0]}" if others else f"gives wrong bytes for {', '.join(wrong)}"
        if self._oracle.promises.find(SmallFile(commit, "proof")) and not json.loads(reply.out)["proof"]:
            return "gives no proof"
        return None

    def _explain(self, commit: Commit, problem: str) -> str:
        weights = " | ".join(describe(self._oracle.find(part)) for part in list_parts(commit.model))
        return f"restore: {commit}: {problem}\n  the weights are on {weights}; {self._oracle.promises.describe(commit)}"
