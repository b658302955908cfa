"""The commits of the models, and the small files that a restore needs besides the weights.

A stored file is recognised by its contents, so no format of the program is parsed.
"""
import hashlib
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Literal

from ..disks import Disk
from ..models import Model
from .homes import Machine

# The file that every commit but a model's first has, each with other contents.
TEMPLATE = "chat_template.jinja"

Kind = Literal["template", "manifest", "torrent", "proof"]


@dataclass(eq=False)
class Commit:
    model: Model
    number: int
    # Empty for an owner's folder, which has only one revision.
    id: str = ""

    def __str__(self) -> str:
        return f"{self.model.name}@c{self.number}"

    @property
    def reference(self) -> str:
        return f"{self.model.name}@{self.id}" if self.id else self.model.name

    @property
    def message(self) -> str:
        return f"Release {self}."

    @cached_property
    def files(self) -> dict[str, bytes]:
        return self.model.files | ({TEMPLATE: f"The template of {self}\n".encode()} if self.number else {})

    @cached_property
    def _hashes(self) -> list[bytes]:
        return [hashlib.sha256(data).digest() for data in self.files.values()]

    def recognise(self, data: bytes) -> Kind | None:
        if data == self.files.get(TEMPLATE):
            return "template"
        if self.message.encode() in data:
            return "proof"
        if (TEMPLATE.encode() in data) != (TEMPLATE in self.files):
            return None
        if b"12:meta version" in data:
            return "torrent" if self.number == 0 and all(name.encode() in data for name in self.files) else None
        return "manifest" if all(digest in data for digest in self._hashes) else None


@dataclass(frozen=True)
class SmallFile:
    commit: Commit
    kind: Kind

    def __str__(self) -> str:
        return f"the {self.kind} of {self.commit}"


@dataclass(frozen=True)
class SmallCopy:
    """An intact small file on a disk, or without a disk in the state folder."""
    file: SmallFile
    machine: Machine
    disk: Disk | None

    @property
    def online(self) -> bool:
        return self.machine.running and (self.disk is None or self.disk.attached)

    def __str__(self) -> str:
        return (self.disk.name if self.disk else f"{self.machine.name}/state") + ("" if self.online else " (offline)")


def list_small_files(machine: Machine, disk: Disk | None) -> list[Path]:
    """Leaves out the hidden files that are still being written."""
    paths: list[Path] = []
    with suppress(FileNotFoundError):
        paths += disk.contents.glob("models/*/recovery/[!.]*") if disk else machine.state.glob("content/*/[!.]*")
    return sorted(paths)


class History:
    """Every commit that a sequence has made, and the small files that daemons have stored for them."""

    def __init__(self) -> None:
        self.commits: dict[str, Commit] = {}
        self._files: dict[bytes, SmallFile] = {}

    def list_commits(self, model: Model) -> list[Commit]:
        return [commit for commit in self.commits.values() if commit.model is model]

    def list_needed(self, commit: Commit) -> set[SmallFile]:
        """Every commit also needs the torrent and the manifest of its model's first."""
        first = self.list_commits(commit.model)[0]
        own = {file for file in self._files.values() if file.commit is commit}
        return own | {SmallFile(commit, "manifest"), SmallFile(first, "manifest"), SmallFile(first, "torrent")}

    def identify(self, path: Path) -> SmallFile | None:
        """Learns a file from a copy that is named after its SHA-256, because that one is certainly intact."""
        data = path.read_bytes()
        if data not in self._files and hashlib.sha256(data).hexdigest() in path.name:
            for commit in self.commits.values():
                if kind := commit.recognise(data):
                    self._files[data] = SmallFile(commit, kind)
        return self._files.get(data)

    def read_copies(self, machine: Machine, disk: Disk | None) -> Iterator[SmallCopy]:
        for path in list_small_files(machine, disk):
            with suppress(FileNotFoundError):
                if file := self.identify(path):
                    yield SmallCopy(file, machine, disk)
