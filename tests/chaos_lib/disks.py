"""Donated disks. Each is a file system of its own, which the harness can read even while its node cannot."""
import itertools
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from .node import Node
from .sandbox import ROOT, shell

_volume_numbers = itertools.count()


def create_volume(label: str, uid: int) -> Path:
    """Mounts an empty tmpfs: it has sparse files and its own device number, and causes no I/O pressure."""
    path = ROOT / "volumes" / f"{label.replace('/', '-')}-{next(_volume_numbers)}"
    path.mkdir(parents=True)
    shell("mount", "-t", "tmpfs", "-o", f"size=256m,mode=755,uid={uid},gid={uid}", label, path)
    return path


def list_files(folder: Path) -> Iterator[Path]:
    for parent, _, names in os.walk(folder):
        yield from (Path(parent, name) for name in sorted(names))


def erase(folder: Path) -> None:
    """Empties a folder. Files are truncated first, so that a daemon cannot read them through an open descriptor."""
    for path in list_files(folder):
        if path.is_file():
            os.truncate(path, 0)
    for path in folder.iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()


class Disk:
    """A volume, where its node sees it, and what the owner wants donated on it."""

    def __init__(self, name: str, node: Node, mount: Path, subfolder: str, quota: int) -> None:
        self.name = name
        self.node = node
        self.mount = mount
        self.subfolder = subfolder
        self.quota = self.last_size = quota
        self.holds_state = mount == node.state
        self.attached = False
        self.read_only = False
        # The disk was read-only at some time after its owner took it back, so its files could not be deleted.
        self.retired_read_only = False
        self.locked = False
        self.snapshot: Path | None = None
        # The disk is new, has moved or was forgotten, and the owner has yet to try 'donate' on it.
        self.undeclared = False
        # Whether the daemon has yet to accept the current path and quota, and the path that it last accepted.
        # Both depend on timing: never choose steps by them.
        self.pending = True
        self.known_folder: Path | None = None
        # The most that the program may ever use here; None after the harness itself has added data.
        self.ceiling: int | None = quota
        self.volume = create_volume(name, node.uid)
        self.attach()

    @property
    def folder(self) -> Path:
        """The donated folder as the node sees it."""
        return self.mount / self.subfolder

    @property
    def contents(self) -> Path:
        """The donated folder as the harness sees it."""
        return self.volume / self.subfolder

    def set_quota(self, quota: int) -> None:
        self.quota, self.pending = quota, True
        self.last_size = quota or self.last_size
        self.retired_read_only = self.read_only and not quota
        if self.ceiling is not None:
            self.ceiling = max(self.ceiling, quota)

    def measure_usage(self) -> int:
        """Allocated bytes, as du counts them."""
        blocks = {}
        for path in list_files(self.contents):
            try:
                status = path.lstat()
            except FileNotFoundError:
                continue
            blocks[status.st_ino] = status.st_blocks
        return 512 * sum(blocks.values())

    def attach(self) -> None:
        self.mount.mkdir(exist_ok=True)
        shell("mount", "-o", "bind,ro" if self.read_only else "bind", self.volume, self.mount)
        self.attached = True

    def detach(self) -> None:
        shell("umount", "--lazy", self.mount)
        self.attached = False

    @contextmanager
    def as_share(self) -> Iterator[Callable[[], None]]:
        """Mounts the disk through a file server during the block. Yields a function that makes the server hang.

        The block cannot freeze the daemons: a thread that waits for the server does not stop.
        """
        self.detach()
        server = subprocess.Popen(["bindfs", "-f", "-o", "attr_timeout=0,entry_timeout=0", self.volume, self.mount])
        while not os.path.ismount(self.mount):
            if server.poll() is not None:
                raise RuntimeError(f"bindfs could not mount {self.name}")
            time.sleep(0.05)
        try:
            yield lambda: server.send_signal(signal.SIGSTOP)
        finally:
            # It exits by itself, once the daemon has closed its files.
            server.send_signal(signal.SIGCONT)
            self.detach()
            self.attach()

    def move(self, mount: Path) -> None:
        self.detach()
        self.mount.rmdir()
        self.mount = mount
        self.attach()

    def set_read_only(self, read_only: bool) -> None:
        self.read_only = read_only
        self.retired_read_only |= read_only and not self.quota
        if not self.attached:
            return
        remount = ("mount", "-o", f"remount,bind,{'ro' if read_only else 'rw'}", str(self.mount))
        try:
            shell(*remount)
        except RuntimeError:
            # The kernel refuses while a file is open for writing.
            with self.node.stopped():
                shell(*remount)

    def lock(self, files_only: bool) -> None:
        """Gives the donation, or only its model files, to root, as a careless copy does."""
        self.locked = True
        paths = list_files(self.contents / "models") if files_only else [self.volume, *self.volume.rglob("*")]
        for path in paths:
            os.chown(path, 0, 0)
            path.chmod(path.stat().st_mode & 0o700)

    def unlock(self) -> None:
        self.locked = False
        shell("chown", "-R", f"{self.node.uid}:{self.node.uid}", self.volume)

    def copy_to_new_volume(self, sparse: bool) -> None:
        old, self.volume = self.volume, create_volume(self.name, self.node.uid)
        shell("cp", "-a", f"--sparse={'always' if sparse else 'never'}", f"{old}/.", self.volume)
        erase(old)
        self.detach()
        self.attach()

    def take_snapshot(self) -> None:
        self.snapshot = create_volume(f"{self.name}-snapshot", self.node.uid)
        shell("cp", "-a", f"{self.volume}/.", self.snapshot)

    def roll_back(self) -> None:
        erase(self.volume)
        shell("cp", "-a", f"{self.snapshot}/.", self.volume)
