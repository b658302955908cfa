"""Adds the steps about commits to those of generator.py, and puts a seed's sequence together."""
import random
from collections.abc import Callable

from ..models import SLICE_BYTES
from .generator import FOUNDER, Generator

# One step about commits follows so many others, so that even a short sequence has several.
COMMIT_INTERVAL = 3


def generate(seed: int, steps: int) -> list[str]:
    generator = CommitGenerator(random.Random(seed))
    # Recoveries are drawn apart, so that a seed's other lines can also be played on a release without them.
    recoveries = random.Random(f"recovery {seed}")
    lines = [f"# seed {seed}", *generator.lines, *(f"backup {machine}" for machine in generator.machines)]
    for step in range(steps):
        length = len(generator.lines)
        if step % COMMIT_INTERVAL == 0:
            generator.add_commit_step()
        generator.add_step()
        lines += generator.lines[length:] + generator.choose_recovery(recoveries)
    return lines


class CommitGenerator(Generator):
    def __init__(self, rng: random.Random) -> None:
        super().__init__(rng)
        # The number of each model's newest commit.
        self._newest: dict[str, int] = {}
        self._members = [machine for machine in self.machines if machine not in self._curators]
        self._heir = rng.choice(self.machines[1:])
        optional: dict[Callable[[], None], int] = {
            self._propose_commit: 3, self._propose_model: 1, self._commit_during_pause: 1, self._commit_apart: 2,
            self._withdraw_commit: 2, self._unshare_commit: 1, self._switch_networks: 2}
        self._commit_weights = {step: weight * rng.choice([0, 1, 1, 3]) for step, weight in optional.items()}
        self._commit_weights.update({self._commit_as_curator: 3, self._rot: 5})
        self._commit(FOUNDER, self._models[0])

    def add_commit_step(self) -> None:
        if any(map(self._runs, self.machines)):
            self._add_one_of(self._commit_weights)

    # Commits

    def _commit(self, machine: str, model: str) -> None:
        self._newest[model] = self._newest.get(model, 0) + 1
        self.lines += [f"commit {model}", f"{machine}: add {model} --hub HUB --yes"]

    def _commit_as_curator(self) -> None:
        self._commit(self._pick_running(self._curators), self._pick_repository())

    def _commit_during_pause(self) -> None:
        curator, model = self._pick_running(self._curators), self._pick_repository()
        paused = [machine for machine in self.machines if machine != curator and self._runs(machine)]
        self.lines += [f"{machine}: pause" for machine in paused]
        self._commit(curator, model)
        self.lines += ["check", *(f"{machine}: resume" for machine in paused)]

    def _commit_apart(self) -> None:
        """Two holders of the founder's key each add a commit that the other has not seen."""
        founder, heir, model = self._pick_running([FOUNDER]), self._pick_running([self._heir]), self._pick_repository()
        others = [machine for machine in self.machines if machine not in (founder, heir) and self._runs(machine)]
        # This fetches the file list, which neither could get while it is alone.
        self.lines += [f"{machine}: show {model}" for machine in (founder, heir)]
        self.lines += [f"entrust {heir}", *(f"stop {machine}" for machine in [*others, founder])]
        self._commit(heir, model)
        self.lines += [f"stop {heir}", f"start {founder}"]
        self._commit(founder, model)
        self.lines += [f"start {machine}" for machine in [heir, *others]]

    def _withdraw_commit(self) -> None:
        founder, commit = self._pick_running([FOUNDER]), self._pick_commit()
        if commit.endswith("@c0"):
            self.lines.append(f"{founder}: withdraw {commit}")
        else:
            self._begin(f"{founder}: withdraw {commit}", f"{founder}: add {commit} --hub HUB --yes")

    def _unshare_commit(self) -> None:
        self.lines.append(f"{self._pick_running(self.machines)}: unshare {self._pick_commit()} --now --yes")

    def _list_again(self, founder: str, model: str) -> None:
        """Adding the hub's newest commit would make another model."""
        if model in self._newest:
            self.lines.append(f"{founder}: network offer {model}")
        else:
            super()._list_again(founder, model)

    # Proposals

    def _propose_commit(self) -> None:
        member, model = self._pick_running(self._members), self._pick_repository()
        self._commit(member, model)
        self._decide(model)

    def _propose_model(self) -> None:
        self._decide(self._download(self._pick_running(self._members)))

    def _switch_networks(self) -> None:
        """An owner runs a network alone for a while, and brings a new model or a new commit back."""
        self._pick_running([FOUNDER])
        machine, model = self._pick_running(self.machines[1:]), self._pick_repository()
        brings_model = self._can_create_model() and self._rng.random() < 0.7
        if not brings_model:
            # Only a holder can offer the model in its own network.
            self._donate(f"{machine}/d0", self._quotas[f"{machine}/d0"] + 2)
            self._begin(f"{machine}: pin {model}", f"{machine}: unpin {model}")
            self.lines.append("wait 4")
        self.lines += [f"{machine}: network leave --yes",
                       f"{machine}: network create alone --pace drill --copies 1 --slice {SLICE_BYTES}"]
        if brings_model:
            model = self._download(machine)
        else:
            self.lines.append(f"{machine}: network offer {model}")
        self._commit(machine, model)
        self.lines.append(f"{self._format_join(machine)} --offer-all --yes")
        self._decide(model)

    def _download(self, machine: str) -> str:
        model = self._create_model("hub")
        self._donate(f"{machine}/d0", self._quotas[f"{machine}/d0"] + 2)
        self.lines.append(f"{machine}: add {model} --hub HUB --yes")
        return model

    def _decide(self, model: str) -> None:
        curator = self._rng.choice([FOUNDER, *self._curators])
        decision = self._rng.choices([f"accept {model}", f"refuse {model} --reason unwanted"], [5, 1])[0]
        if self._runs(curator) and self._rng.random() < 0.8:
            self.lines += ["wait 2", f"{curator}: proposals {decision}"]
        else:
            self._begin("wait 1", f"{curator}: proposals {decision}")

    # Faults

    def _rot(self) -> None:
        """Rotten weights are always verified, because until then the daemons are right to count them."""
        machine = self._pick_running(self.machines)
        places = self._rng.choices(["content", "recovery", "weights"], [3, 3, 1], k=self._rng.randint(1, 3))
        self.lines += [f"rot {machine} {place} {self._rng.randrange(1000)}" for place in places]
        if "weights" in places or self._rng.random() < 0.5:
            self.lines.append(f"{machine}: verify")

    # Choices

    def _pick_repository(self) -> str:
        return self._pick(model for model in self._models if model.startswith("hub/") and model not in self._withdrawn)

    def _pick_commit(self) -> str:
        model = self._pick(model for model in self._newest if model not in self._withdrawn)
        return f"{model}@c{self._rng.randint(0, self._newest[model])}"
