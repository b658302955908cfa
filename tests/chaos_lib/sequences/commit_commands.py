"""The commands that add or remove one commit of a catalogued model, and what they promise or permit."""
import json
from collections.abc import Callable

from ..node import Reply, Violation
from .commits import Commit
from .homes import Machine
from .oracle import Oracle
from .world import World, list_parts, read_health


def list_revisions(machine: Machine) -> dict[str, str]:
    """The commit that each model's name means, by the model's info-hash."""
    return {row["info_hash_v2"]: row["revision"] for row in (machine.query("ls") or {}).get("models", [])}


class CommitCommands:
    def __init__(self, world: World, oracle: Oracle) -> None:
        self._world = world
        self._oracle = oracle

    def find_commit(self, words: list[str]) -> Commit | None:
        """Returns None for a command that is about a whole model, or about none."""
        world = self._world
        if words[0] == "add" and words[1] in world.models:
            newest = world.history.list_commits(world.models[words[1]])[-1]
            return newest if newest.number else None
        return world.history.commits.get(words[1]) if words[0] in ("add", "withdraw", "unshare") else None

    def find_obstacle(self, machine: Machine, words: list[str]) -> str | None:
        """Says why a command would rightly add or remove a whole model. The generator cannot know that."""
        if not (commit := self.find_commit(words)):
            return None
        model, listed = commit.model, self._world.ask_commits(machine, commit.model)
        is_catalogued = machine in self._world.away or model in self._oracle.listed[self._world.founder]
        if not listed or not is_catalogued:
            return f"{model.name} is not in the catalogue"
        if words[0] != "add":
            return "the model has no other commit" if listed == [commit] else None
        risk = (read_health(machine) or {}).get(model.name, {}).get("risk", "lost")
        if risk == "lost" or not all(map(self._oracle.find, list_parts(model))):
            return f"{model.name} is lost"
        at_hand = {copy.file.kind for copy in self._oracle.promises.copies
                   if copy.file.commit is listed[0] and copy.machine is machine and copy.online}
        is_served = all(any(copy.online for copy in self._oracle.find(part)) for part in list_parts(model))
        if not {"manifest", "torrent"} <= at_hand and not (is_served and self._oracle.promises.is_online(listed[0])):
            return f"{machine.name} cannot get the file list of {model.name}"
        return None

    def add(self, machine: Machine, commit: Commit, run: Callable[[], Reply]) -> Reply:
        promises = self._oracle.promises
        before = list_revisions(machine)
        reply = run()
        if reply.code != 0:
            return reply
        promises.added.add(commit)
        if any(revision == commit.id and model not in before for model, revision in list_revisions(machine).items()):
            raise Violation(f"second model: {commit} changes one small file, but {machine.name} made it a model")
        promises.removed.discard(commit)
        self._oracle.read()
        if not json.loads(reply.out)["proposed"]:
            promises.record(machine, commit, "has added it")
        return reply

    def remove(self, machine: Machine, commit: Commit, run: Callable[[], Reply]) -> Reply:
        """The command may be refused. It permits nothing about the weights or the other commits."""
        others = set(self._world.ask_commits(machine, commit.model)) - {commit} - self._oracle.promises.removed
        reply = run()
        if reply.code == 0:
            self._oracle.promises.removed.add(commit)
            self._oracle.promises.excuse([commit], "an order named it")
            if gone := others.difference(self._world.ask_commits(machine, commit.model)):
                raise Violation(f"deletion: an order for {commit} also removed {', '.join(sorted(map(str, gone)))}")
        return reply
