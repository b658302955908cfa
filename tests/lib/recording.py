"""Rebuilds the recorded history of a real repository on the mock hub. See tests/history --help for the format."""
import json
import random
import re
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from chaos_lib.models import make_safetensors

from .history_hub import Commit, File, HistoryHub

# Weights are defined by size alone, so that the goal does not depend on the program's own rules.
MIN_WEIGHT_BYTES = 20_000_000
SHRUNK_BYTES = 2000


@dataclass(frozen=True)
class RecordedCommit:
    real_id: str
    # The real blob id of each path.
    tree: dict[str, str]
    served: Commit

    @property
    def licence(self) -> str | None:
        return self.served.card.get("license")

    @property
    def lacks_shards(self) -> bool:
        matches = [re.fullmatch(r"(.*?)\d+-of-(\d+)(\.\w+)", path) for path in self.tree]
        sets = Counter(match.groups() for match in matches if match)
        return any(count < int(total) for (_, total, _), count in sets.items())


class Recording:
    def __init__(self, file: Path, hub: HistoryHub) -> None:
        recorded = json.loads(file.read_text())
        self.name: str = recorded["id"]
        self.is_gated = bool(recorded["gated"])
        self._blobs = recorded["blobs"]
        history = hub.create(self.name, self.is_gated)
        tree: dict[str, str] = {}
        files: dict[str, File] = {}
        commits = []
        for commit in recorded["commits"]:
            tree = {path: blob for path, blob in (tree | commit["changes"]).items() if blob}
            files |= {blob: self._make_file(path, blob) for path, blob in tree.items() if blob not in files}
            card = self._blobs.get(tree.get("README.md"), {}).get("card", {})
            served = history.commit({path: files[blob] for path, blob in tree.items()}, card, commit["time"])
            commits.append(RecordedCommit(commit["sha"], tree, served))
        self.earlier, self.head = commits[:-1], commits[-1]
        self.with_weights = [commit for commit in self.earlier if self._list_weights(commit)]
        self.eligible = [commit for commit in self.with_weights
                         if self._list_weights(commit) <= self._list_weights(self.head)]

    def count_head_bytes(self) -> int:
        return sum(self._blobs[blob]["size"] for blob in self.head.tree.values())

    def count_extra_bytes(self, commits: list[RecordedCommit]) -> int:
        """Returns the real size of the distinct files of these commits that the head lacks."""
        blobs = {blob for commit in commits for blob in commit.tree.values()} - set(self.head.tree.values())
        return sum(self._blobs[blob]["size"] for blob in blobs)

    def _list_weights(self, commit: RecordedCommit) -> set[tuple[str, str]]:
        return {(path, blob) for path, blob in commit.tree.items() if self._blobs[blob]["size"] > MIN_WEIGHT_BYTES}

    def _make_file(self, path: str, blob_id: str) -> File:
        blob = self._blobs[blob_id]
        is_lfs = "sha256" in blob
        if is_lfs and not path.endswith(".json"):
            return File(make_safetensors(random.Random(blob_id), SHRUNK_BYTES), is_lfs)
        if "card" in blob:
            fields = "".join(f"{key}: {json.dumps(value)}\n" for key, value in blob["card"].items())
            return File(f"---\n{fields}---\n{blob_id}\n".encode())
        return File((blob.get("text") or json.dumps({"blob": blob_id})).encode(), is_lfs)
