"""Small models with known contents, and the comparison of stored files with them."""
import json
import os
import random
import struct
from dataclasses import dataclass
from pathlib import Path

# The smallest piece length. With one piece per slice, and every file starting on a piece boundary, the slices of a
# model follow from its file sizes alone.
SLICE_BYTES = 1 << 20


def is_slice_file(path: Path) -> bool:
    """A disk that cannot punch holes, such as one behind bindfs, stores FILE as FILE/slice-NNNNN."""
    return path.name.startswith("slice-")


def get_file_name(path: Path) -> str:
    """Returns the name of the model's file that a stored file belongs to."""
    return path.parent.name if is_slice_file(path) else path.name


@dataclass(frozen=True)
class Slice:
    file: str
    offset: int
    data: bytes

    def get_offset_in(self, path: Path) -> int:
        return 0 if is_slice_file(path) else self.offset

    def is_in(self, path: Path) -> bool:
        if get_file_name(path) != self.file:
            return False
        try:
            with path.open("rb", buffering=0) as file:
                return os.pread(file.fileno(), len(self.data), self.get_offset_in(path)) == self.data
        except FileNotFoundError:
            return False


class Model:
    """File names are unique across models, so that a file is recognised wherever the program puts it."""

    def __init__(self, name: str, files: dict[str, bytes]) -> None:
        self.name = name
        self.files = files
        self.slices = [Slice(name, offset, data[offset:offset + SLICE_BYTES])
                       for name, data in sorted(self.files.items()) for offset in range(0, len(data), SLICE_BYTES)]

    def write(self, folder: Path) -> None:
        folder.mkdir(parents=True)
        for name, data in self.files.items():
            (folder / name).write_bytes(data)
            # 'add' refuses files that seem to be still being written, and the node's clock may be behind.
            os.utime(folder / name, (1_700_000_000, 1_700_000_000))

    def matches(self, folder: Path) -> bool:
        return all((folder / name).is_file() and (folder / name).read_bytes() == data
                   for name, data in self.files.items())


def make_model(number: int, rng: random.Random) -> Model:
    """A configuration file and one or two weight files: three to five slices, 3.2 MB at most."""
    files = {f"m{number}-config.json": json.dumps({"id": rng.getrandbits(64)}).encode()}
    sizes = rng.choice([[(1_200_000, 3_100_000)], [(1_100_000, 1_600_000)] * 2])
    for letter, (least, most) in zip("ab", sizes):
        files[f"m{number}-weights-{letter}.safetensors"] = make_safetensors(rng, rng.randint(least, most))
    return Model(f"chaos/m{number}", files)


def make_safetensors(rng: random.Random, size: int) -> bytes:
    header = json.dumps({"w": {"dtype": "U8", "shape": [size], "data_offsets": [0, size]}}).encode()
    header += b" " * (-len(header) % 8)
    return struct.pack("<Q", len(header)) + header + rng.randbytes(size)
