"""Turns a seed into a sequence for runner.py. It sees no daemon, so a seed always gives the same lines.

Each seed weights the steps differently and leaves some out, so that the rest meet more often (swarm testing).
"""
import random
from collections.abc import Callable, Iterable
from contextlib import suppress

from ..models import SLICE_BYTES
from ..steps import NotApplicable
from .homes import GOSSIP_PORT, get_lan_address, get_public_address

FOUNDER = "n0"
# The number of machines in each home. The founder's is first.
LAYOUTS = [(1, 1, 1), (2, 1), (1, 2), (2, 1, 1), (1, 2, 1), (1, 1, 1, 1)]
MAX_MODELS = 9
PAUSES = ["", "", "", "", "wait 1", "wait 1", "wait 2", "wait 4", "check"]


def format_quota(slices: int) -> str:
    """Half a slice is added for the recovery files, so that it is never in doubt how many slices fit."""
    return f"{(2 * slices + 1) * SLICE_BYTES // 2048}KiB" if slices else "0"


def get_owner(disk: str) -> str:
    return disk.partition("/")[0]


class Generator:
    def __init__(self, rng: random.Random) -> None:
        self.lines: list[str] = []
        self._rng = rng
        self._copies = rng.choice([1, 1, 2, 2, 3])
        self.machines: list[str] = []
        self._remote: list[str] = []
        self._curators = [FOUNDER]
        self._quotas: dict[str, int] = {}
        self._models: list[str] = []
        self._withdrawn: list[str] = []
        self._folders: list[str] = []
        # The lines that end the conditions which earlier steps began, such as 'start n1'.
        self._endings: list[str] = []
        optional: dict[Callable[[], None], int] = {
            self._grow: 2, self._shrink: 4, self._drain: 3, self._add_folder: 2, self._follow: 2, self._pin: 2,
            self._remove: 4, self._withdraw: 2, self._block: 1, self._approve: 1, self._require_approval: 1,
            self._cap: 1, self._restart: 2, self._stop: 1, self._unplug: 2, self._replace_disk: 2, self._clutter: 2,
            self._fill: 1, self._delete_folder: 2, self._readdress: 2, self._use_vpn: 2, self._clone: 1,
            self._alias: 2, self._inflate: 2, self._change_curator: 2, self._change_target: 2, self._squeeze: 3}
        self._weights = {step: weight * rng.choice([0, 1, 1, 3]) for step, weight in optional.items()}
        self._weights.update({self._add_from_hub: 5, self._release: 4, self._relist: 8, self._end_condition: 8})
        self._set_up()

    def add_step(self) -> None:
        self._add_one_of(self._weights)
        if pause := self._rng.choice(PAUSES):
            self.lines.append(pause)

    def _add_one_of(self, weights: dict[Callable[[], None], int]) -> None:
        length = len(self.lines)
        while len(self.lines) == length:
            with suppress(NotApplicable):
                self._rng.choices(list(weights), list(weights.values()))[0]()

    def choose_recovery(self, rng: random.Random) -> list[str]:
        """Mostly returns no lines; otherwise a new backup, or the loss of a system disk and the manual's remedy."""
        machine, chance = rng.choice(self.machines), rng.random()
        if chance < 0.05:
            return [f"backup {machine}"]
        # The manual says to mount all disks first.
        is_ready = self._runs(machine) and not any(line.startswith(f"plug {machine}/") for line in self._endings)
        if chance < 0.15 and is_ready:
            return [f"{rng.choice(['stop', 'kill'])} {machine}", f"reinstall {machine}", f"start {machine}"]
        return []

    def _set_up(self) -> None:
        layout = self._rng.choice(LAYOUTS)
        for home, size in enumerate(layout):
            names = [f"n{len(self.machines) + position}" for position in range(size)]
            self.machines += names
            self._remote += names if home else []
            self.lines.append(f"home {self._rng.choice(['open', 'closed']) if home else 'open'} {' '.join(names)}")
        self.lines.append(f"{FOUNDER}: network create chaos --pace drill --copies {self._copies} --slice {SLICE_BYTES}")
        self.lines += map(self._format_join, self.machines[1:])
        for machine in self.machines:
            for number in range(self._rng.choice([1, 1, 2])):
                self.lines.append(f"disk {machine}/d{number}")
                slices = self._rng.randint(1, 2 + self._copies)
                self._donate(f"{machine}/d{number}", slices + 2 * (machine == FOUNDER and number == 0))
            if self._rng.random() < 0.5:
                self.lines.append(f"{machine}: config set catalogue.delete-withdrawn true")
        self._add_from_hub()
        self.lines.append(f"stored {self._models[0]}")
        self._curators.append(self._rng.choice(self.machines[1:]))
        self.lines.append(f"{FOUNDER}: network curator add {self._curators[1]}")
        self._add_folder()
        self.lines.append("check")

    def _format_join(self, machine: str) -> str:
        address = get_public_address(0) if machine in self._remote else get_lan_address(0)
        return f"{machine}: network join INVITE --at {address}:{GOSSIP_PORT}"

    # Space

    def _grow(self) -> None:
        disk = self._pick_disk()
        self._donate(disk, self._quotas[disk] + self._rng.randint(1, 2))

    def _shrink(self) -> None:
        disk = self._pick(disk for disk, slices in self._quotas.items() if slices and self._runs(get_owner(disk)))
        self._donate(disk, max(0, self._quotas[disk] - self._rng.choice([1, 1, 2, 4])), self._choose_deadline())

    def _squeeze(self) -> None:
        """A deadline for a part of a disk that has just received a model, so that the daemon must choose a victim."""
        machine = self._pick_running(self._curators)
        disk, model = f"{machine}/d0", self._create_model("hub")
        before = self._quotas[disk]
        self._donate(disk, before + 2)
        self._add(machine, model)
        self._donate(disk, max(1, before - self._rng.randint(0, 2)), " --deadline 1s")
        self.lines.append("wait 4")

    def _drain(self) -> None:
        machine = self._pick_running(self.machines)
        self._begin(f"{machine}: drain --yes{self._choose_deadline()}", f"{machine}: drain cancel")

    def _donate(self, disk: str, slices: int, options: str = "") -> None:
        self._quotas[disk] = slices
        self.lines.append(f"{get_owner(disk)}: donate {format_quota(slices)} {disk}{options}")

    def _choose_deadline(self) -> str:
        return self._rng.choice(["", "", " --deadline 1s", " --deadline 1s", " --deadline 5s", " --deadline 3600s"])

    # Models

    def _add_from_hub(self) -> None:
        machine = self._pick_running(self._curators)
        model = self._create_model("hub")
        # The donations are nearly full, so most downloads would be refused.
        if self._rng.random() < 0.6:
            self._donate(f"{machine}/d0", self._quotas[f"{machine}/d0"] + 2)
        self._add(machine, model)

    def _add_folder(self) -> None:
        self._add(self._pick_running(self._curators), self._create_model("own"))

    def _add(self, machine: str, model: str) -> None:
        options = self._rng.choice(["--yes", "--yes", f"--yes --copies {self._copies + 1}"])
        if model.startswith("own/"):
            self._folders.append(f"{machine} {model}")
            self.lines.append(f"write {machine} {model}")
            self.lines.append(f"{machine}: add ~/{model} --name {model} --licence MIT {options}")
        else:
            self.lines.append(f"{machine}: add {model} --hub HUB {options}")

    def _follow(self) -> None:
        machine = self._pick_running(self._curators)
        self._create_model("lab")
        self._begin(f"{machine}: follow lab --hub HUB --yes", f"{machine}: unfollow lab")

    def _release(self) -> None:
        if any("unfollow" in line for line in self._endings):
            self._create_model("lab")

    def _can_create_model(self) -> bool:
        return len(self._models) < MAX_MODELS

    def _create_model(self, organisation: str) -> str:
        if not self._can_create_model():
            raise NotApplicable
        self._models.append(f"{organisation}/m{len(self._models)}")
        slices = self._rng.randint(1, 2)
        self.lines.append(f"model {self._models[-1]} {slices} {self._rng.randint(1, slices)}")
        return self._models[-1]

    def _pin(self) -> None:
        machine, model = self._pick_running(self.machines), self._pick(self._models)
        self._begin(f"{machine}: pin {model}", f"{machine}: unpin {model}")

    def _remove(self) -> None:
        machine, model = self._pick_running(self.machines), self._pick(self._models)
        self.lines.append(f"{machine}: rm {model} --yes{self._rng.choice(['', '', ' --now'])}")

    def _withdraw(self) -> None:
        founder = self._pick_running([FOUNDER])
        self._withdrawn.append(self._pick(model for model in self._models if model not in self._withdrawn))
        self.lines.append(f"{founder}: withdraw {self._withdrawn[-1]}")

    def _relist(self) -> None:
        model = self._pick(self._withdrawn)
        self._list_again(self._pick_running([FOUNDER]), model)
        self._withdrawn.remove(model)

    def _list_again(self, founder: str, model: str) -> None:
        self._add(founder, model)

    # Members

    def _block(self) -> None:
        machine = self._pick_running(self.machines)
        member = self._pick(other for other in self.machines if other not in [machine, *self._curators])
        scope = "network" if machine == FOUNDER else "peers"
        self._begin(f"{machine}: {scope} block {member}", f"{machine}: {scope} unblock {member}")

    def _approve(self) -> None:
        machine = self._pick_running(self._curators)
        member = self._pick(other for other in self.machines if other not in self._curators)
        self._begin(f"{machine}: network approve {member}", f"{machine}: network unapprove {member}")

    def _require_approval(self) -> None:
        founder = self._pick_running([FOUNDER])
        self._begin(f"{founder}: network set --approval on", f"{founder}: network set --approval off")

    def _change_curator(self) -> None:
        command, curator = f"{self._pick_running([FOUNDER])}: network curator", self._curators[1]
        change = self._rng.choice([f"add {curator} --scope lab/", f"remove {curator}"])
        self._begin(f"{command} {change}", f"{command} add {curator}")

    def _change_target(self) -> None:
        self.lines.append(f"{self._pick_running([FOUNDER])}: network set --copies {self._rng.randint(1, 3)}")

    def _readdress(self) -> None:
        """There is no DHT in which the others could find a new address of the founder."""
        self.lines.append(f"readdress {self._pick(self._remote)}")

    def _use_vpn(self) -> None:
        machine = self._pick_running(self.machines[1:])
        if f"vpn {machine} off" not in self._endings:
            self._begin(f"vpn {machine} on", f"vpn {machine} off")

    def _clone(self) -> None:
        self.lines += [f"clone {self._pick_running(self.machines)}", "wait 4", "unclone"]

    def _cap(self) -> None:
        machine = self._pick_running(self.machines)
        limit = self._rng.choice(["--monthly 1MB", "--up 200KB", "--down 200KB"])
        self._begin(f"{machine}: limits set {limit}", f"{machine}: limits clear")

    # Faults

    def _restart(self) -> None:
        self._stop()
        self.lines.append(self._endings.pop())

    def _stop(self) -> None:
        machine = self._pick_running(self.machines)
        self._begin(f"{self._rng.choice(['stop', 'kill'])} {machine}", f"start {machine}")

    def _unplug(self) -> None:
        disk = self._pick_disk()
        self._begin(f"unplug {disk}", f"plug {disk}")

    def _replace_disk(self) -> None:
        disk = self._pick_disk()
        self.lines.append(f"replace {disk}")
        self._donate(disk, 0)
        if self._rng.random() < 0.5:
            self._donate(disk, self._rng.randint(1, 3))

    def _clutter(self) -> None:
        disk = self._pick_disk()
        # A daemon measures its donations when it starts.
        self.lines += [f"stop {get_owner(disk)}", f"clutter {disk} {self._rng.randint(1, 3)}",
                       f"start {get_owner(disk)}"]

    def _alias(self) -> None:
        machine = self._pick_running(self.machines)
        source, target = self._rng.sample([f"{machine}/d0", f"{machine}/d1"], 2)
        if not all(self._quotas.get(disk) and f"plug {disk}" not in self._endings for disk in (source, target)):
            raise NotApplicable
        before = self._quotas[source]
        self.lines.append(f"link {source} {target}")
        self._donate(target, self._quotas[target] + before)
        self._donate(source, 0)
        self.lines += ["wait 4", f"unlink {target}"]
        self._donate(source, before)

    def _inflate(self) -> None:
        disk = self._pick_disk()
        if f"free {disk}" not in self._endings:
            self.lines.append(f"inflate {disk}")
            self._donate(disk, max(1, self._quotas[disk] - 1), " --deadline 1s")
            self.lines += ["wait 4", f"deflate {disk}"]

    def _fill(self) -> None:
        disk = self._pick_disk()
        if f"free {disk}" not in self._endings:
            self._begin(f"fill {disk}", f"free {disk}")

    def _delete_folder(self) -> None:
        folder = self._pick(self._folders)
        self._folders.remove(folder)
        self.lines.append(f"delete {folder}")

    # Choices

    def _begin(self, line: str, ending: str) -> None:
        self.lines.append(line)
        if ending not in self._endings:
            self._endings.append(ending)

    def _end_condition(self) -> None:
        line = self._pick(line for line in self._endings if ":" not in line or self._runs(line.partition(":")[0]))
        self._endings.remove(line)
        self.lines.append(line)

    def _runs(self, machine: str) -> bool:
        return f"start {machine}" not in self._endings

    def _pick_running(self, machines: list[str]) -> str:
        return self._pick(filter(self._runs, machines))

    def _pick_disk(self) -> str:
        return self._pick(
            disk for disk in self._quotas if self._runs(get_owner(disk)) and f"plug {disk}" not in self._endings)

    def _pick(self, candidates: Iterable[str]) -> str:
        """Prefers what the last lines named: features interfere when they meet on one machine, disk or model."""
        choices = list(candidates)
        if not choices:
            raise NotApplicable
        recent = " ".join(self.lines[-5:])
        return self._rng.choices(choices, [3 if choice in recent else 1 for choice in choices])[0]
