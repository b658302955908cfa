"""Plays a sequence under the eyes of the oracle, ends the faults, and checks that the network recovers.

A line is a command ('n1: drain --yes'), an event of events.py, 'wait SECONDS', 'stored MODEL', which waits until the
model is catalogued and in a donation, or 'check', which lets the disks settle and checks every machine's verdicts.
"""
import itertools
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

from .. import report, sandbox
from ..node import Reply, Violation, frozen
from .commands import Commands
from .events import Events
from .homes import Machine
from .journal import note
from .oracle import Oracle
from .properties import Properties
from .restores import Restores
from .world import World, describe, list_parts

POLL_SECONDS = 1
# Longer than a release or a copy through a relay takes to start.
QUIET_SECONDS = 6
MAX_SETTLE_SECONDS = 15
ROOMY = "65536KiB"


def run(program: Path, lines: list[str], timeout: int, keep_in: Path | None) -> bool:
    runner = Runner(sandbox.prepare(program), timeout)
    try:
        runner.play(lines)
        runner.recover()
        return True
    except Violation as violation:
        runner.print_failure(violation.args)
        return False
    finally:
        if keep_in:
            runner.save(keep_in)


class Runner:
    def __init__(self, program: Path, timeout: int) -> None:
        self._timeout = timeout
        self._world = World()
        self._oracle = Oracle(self._world)
        self._commands = Commands(self._world, self._oracle)
        self._events = Events(program, self._world, self._oracle, self._commands)
        self._restores = Restores(program, self._world, self._oracle)
        self._properties = Properties(self._world, self._oracle, self._restores)
        self._played: list[str] = []
        self._accepted = self._refused = 0
        self._places: dict[str, str] = {}

    def play(self, lines: list[str]) -> None:
        for line in lines:
            self._played.append(line)
            if words := line.partition("#")[0].split():
                self._play_line(words)
        self._play_line(["check"])
        summary = (f"{self._accepted} commands accepted and {self._refused} refused while a model was stored, "
                   f"{len(self._oracle.watched)} copies watched, {self._properties.verdicts_checked} verdicts and "
                   f"{self._oracle.victims_checked} victims checked")
        note(summary)
        if 3 * self._accepted <= self._refused or not self._properties.verdicts_checked:
            raise Violation(f"coverage: the sequence exercised too little: {summary}")

    def recover(self) -> None:
        world, properties = self._world, self._properties
        note("the faults stop")
        for name, disk in world.disks.items():
            self._events.free(name)
            if not disk.attached:
                disk.attach()
        for machine in world.machines.values():
            if not machine.running:
                machine.start()
            self._wait_for(lambda: self._insist(machine, list_remedies(machine)))
        for machine, command in list(self._commands.undoing):
            self._wait_for(lambda: self._insist(machine, [command]))
        for machine in sorted(self._oracle.promises.unverified, key=lambda each: each.name):
            self._run_command(machine, ["verify"])
        self._wait_for(properties.check_copies)

        note("every donation gets room for everything")
        for name, disk in world.disks.items():
            self._wait_for(lambda: self._insist(world.machines[disk.node.name], [f"donate {ROOMY} {name}"]))
        self._wait_for(
            lambda: itertools.chain(properties.check_copies(), properties.check_counts(), properties.check_verdicts()))

        note("every promised commit is restored")
        self._wait_for(properties.check_restores)
        for source, commits in (("nodes", self._restores.from_nodes), ("disks", self._restores.from_disks)):
            note(f"      from {source}: {', '.join(sorted(map(str, commits))) or 'none'}")

    def print_failure(self, problems: Iterable[str]) -> None:
        for machine in self._world.machines.values():
            report.print_node(machine, ("health", "donations", "plan", "network members", "proposals"))
        print("\n== The commits that must restore, as read from the disks")
        for commit in self._oracle.promises.debtors:
            print(f"{commit} ({commit.id[:12] or 'a folder'}): {self._oracle.promises.describe(commit)}")
        print("\n== The sequence: save it in a file, and run tests/chaos --replay FILE", *self._played, sep="\n")
        print("\n== Broken properties", *problems, sep="\n", flush=True)

    def save(self, folder: Path) -> None:
        (folder / "sequence.txt").write_text("\n".join(self._played) + "\n")
        with frozen(self._world.machines.values()):
            sandbox.shell("cp", "-a", f"{sandbox.ROOT}/.", folder)

    def _play_line(self, words: list[str]) -> None:
        verb, *arguments = words
        if verb.endswith(":"):
            machine = self._world.machines[verb.removesuffix(":")]
            if obstacle := self._commands.commits.find_obstacle(machine, arguments):
                note(f"skipped '{' '.join(words)}': {obstacle}")
            else:
                self._run_command(machine, arguments)
        else:
            note(" ".join(words))
            if verb == "wait":
                self._pause(int(arguments[0]))
            elif verb == "stored":
                self._wait_for(lambda: self._check_stored(arguments[0]))
            elif verb == "check":
                self._settle()
                self._wait_for(self._properties.check_verdicts)
            else:
                getattr(self._events, verb)(*arguments)
        self._observe()

    def _run_command(self, machine: Machine, words: list[str]) -> Reply:
        note(f"{machine.name}: {' '.join(words)}")
        reply = self._commands.run(machine, words)
        if reply.code != 0:
            note(f"      {reply}")
        reply.check_understood()
        if self._oracle.watched:
            self._accepted += reply.code == 0
            self._refused += reply.code != 0
        return reply

    def _insist(self, machine: Machine, commands: Iterable[str]) -> Iterator[str]:
        for command in commands:
            if (reply := self._run_command(machine, command.split())).code != 0:
                yield f"remedy: {machine.name}: {command}: {reply}"

    def _check_stored(self, name: str) -> Iterator[str]:
        if not {copy.part for copy in self._oracle.watched}.issuperset(list_parts(self._world.models[name])):
            yield f"coverage: {name} was never catalogued and stored in a donation"

    def _observe(self) -> None:
        for machine in self._world.machines.values():
            machine.check_alive()
        self._oracle.read()
        self._oracle.read_catalogues()
        for name, model in self._world.models.items():
            places = " | ".join(describe(self._oracle.find(part)) for part in list_parts(model))
            if self._places.setdefault(name, places) != places:
                self._places[name] = places
                note(f"      {name} is on {places}")

    def _pause(self, seconds: int) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(POLL_SECONDS)
            self._observe()

    def _settle(self) -> None:
        began = changed = time.monotonic()
        while time.monotonic() < min(changed + QUIET_SECONDS, began + MAX_SETTLE_SECONDS):
            before = self._oracle.copies
            self._pause(POLL_SECONDS)
            if self._oracle.copies != before:
                changed = time.monotonic()

    def _wait_for(self, check: Callable[[], Iterable[str]]) -> None:
        deadline = time.monotonic() + self._timeout
        while time.monotonic() < deadline:
            if not any(check()):
                return
            self._pause(POLL_SECONDS)
        if problems := list(check()):
            raise Violation(*problems)


def list_remedies(machine: Machine) -> Iterator[str]:
    """The commands that end a machine's caps, drain and downloads."""
    def ask(*command: str) -> dict[str, Any]:
        if (answer := machine.query(*command)) is None:
            raise Violation(f"crash: {machine.name} does not answer '{' '.join(command)}'")
        return answer

    status = ask("status")
    yield "limits clear"
    if ask("drain", "show")["draining"]:
        yield "drain cancel"
    # Rules and downloads reserve space.
    yield from (f"unfollow {rule['source']}" for rule in status.get("following", []))
    yield from (f"jobs cancel {job['number']}" for job in ask("jobs")["jobs"] if job["state"] in ("running", "waiting"))
