"""One daemon: its process, its clock and its command line."""
import hashlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, BinaryIO

from .sandbox import ROOT, find_faketime

PROCESS_TIMEOUT = 60
BAD_USAGE = 2
# BackgroundFailureHandler.LogMarker
BACKGROUND_ERROR = "failed in the background"


class Violation(Exception):
    """The program broke an invariant. Each argument describes one breach."""


@dataclass(frozen=True)
class Reply:
    code: int
    out: str
    error: str

    def __str__(self) -> str:
        return f"exit {self.code}: {' '.join((self.error or self.out).split())[:400]}"

    def check_understood(self) -> None:
        """A misspelt command must not pass for one that the daemon refused."""
        if self.code == BAD_USAGE and "--help" in self.error:
            raise RuntimeError(f"the program does not understand a command: {self}")


class Node:
    def __init__(self, number: int, program: Path) -> None:
        self.name = f"n{number}"
        # Unprivileged, so that permissions apply; distinct, so that the firewall can tell whose connection it sees.
        self.uid = 61000 + number
        self.address = f"127.0.0.{10 + number}"
        self.home = ROOT / self.name
        self.state = self.home / "state"
        self.log = ROOT / f"{self.name}.log"
        self.id = ""
        self.clock = "+0"
        self.asleep = False
        self.paused = False
        self.draining = False
        self._program = program
        self._starts = 0
        self._process: subprocess.Popen[bytes] | None = None
        self.home.mkdir()
        os.chown(self.home, self.uid, self.uid)
        self.set_clock("+0")

    @property
    def running(self) -> bool:
        """Whether the harness has left the daemon running, even if it has since crashed."""
        return self._process is not None

    @property
    def awake(self) -> bool:
        """Whether the daemon can be given a command."""
        return self.running and not self.asleep

    def start(self) -> None:
        self._starts += 1
        with self.log.open("ab") as log:
            self._process = self._spawn(log)
        deadline = time.monotonic() + PROCESS_TIMEOUT
        while True:
            time.sleep(0.3)
            self.check_alive()
            if status := self.query("status"):
                self.id = status["node_id"]
                return
            if time.monotonic() > deadline:
                raise Violation(f"crash: {self.name} does not respond {PROCESS_TIMEOUT} s after its start")

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        self.check_alive()
        assert self._process
        self._process.send_signal(how)
        self.set_asleep(False)
        try:
            code = self._process.wait(PROCESS_TIMEOUT)
        except subprocess.TimeoutExpired:
            raise Violation(f"crash: {self.name} is still running {PROCESS_TIMEOUT} s after {how.name}") from None
        self._process = None
        if how == signal.SIGTERM and code != 0:
            raise Violation(f"crash: {self.name} exited with {code} on SIGTERM")

    @contextmanager
    def stopped(self) -> Iterator[None]:
        """Stops the daemon for the duration of the block, if it is running."""
        was_running = self.running
        if was_running:
            self.stop()
        yield
        if was_running:
            self.start()

    def check_alive(self) -> None:
        if self._process and (code := self._process.poll()) is not None:
            raise Violation(f"crash: {self.name} exited by itself with {code}")
        # The daemon survives these, but no fault of the harness should get past the code that expects it.
        for line in self.log.read_text(errors="replace").splitlines() if self.log.exists() else []:
            if BACKGROUND_ERROR in line:
                raise Violation(f"background error: {self.name}: {line}")

    def freeze(self) -> None:
        """Returns once every thread has stopped, so that no write is still in progress."""
        if self._process and self._process.poll() is None:
            self._process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, self._process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def thaw(self) -> None:
        if self._process and not self.asleep:
            self._process.send_signal(signal.SIGCONT)

    def set_asleep(self, asleep: bool) -> None:
        self.asleep = asleep
        if asleep:
            self.freeze()
        else:
            self.thaw()

    def set_clock(self, offset: str) -> None:
        self.clock = offset
        draft = self.home / "clock.new"
        draft.write_text(offset + "\n")
        draft.replace(self.home / "clock")

    def run(self, *arguments: str | Path, timeout: int = PROCESS_TIMEOUT) -> Reply:
        try:
            result = subprocess.run(self._command(*arguments), capture_output=True, text=True,
                                    timeout=timeout, **self._as_user({}))
        except subprocess.TimeoutExpired:
            return Reply(-1, "", f"no reply within {timeout} s")
        return Reply(result.returncode, result.stdout, result.stderr)

    def query(self, *arguments: str) -> dict[str, Any] | None:
        """Returns the JSON output of a command, or None if it fails."""
        reply = self.run("--json", *arguments)
        return json.loads(reply.out) if reply.code == 0 else None

    def _spawn(self, log: BinaryIO) -> subprocess.Popen[bytes]:
        faketime = {
            "LD_PRELOAD": find_faketime() or "", "FAKETIME_TIMESTAMP_FILE": str(self.home / "clock"),
            "FAKETIME_CACHE_DURATION": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0",
            "FAKETIME_DISABLE_SHM": "1", "NO_FAKE_STAT": "1"}
        command = self._command("daemon", "--listen", self.address, "--http-port", "0")
        return subprocess.Popen(command, stdout=log, stderr=log, **self._as_user(faketime))

    def _command(self, *arguments: str | Path) -> list[str | Path]:
        return [self._program, "--state", self.state, *arguments]

    def _as_user(self, variables: dict[str, str]) -> dict[str, Any]:
        inherited = {name: os.environ[name] for name in ("PATH", "DOTNET_ROOT") if name in os.environ}
        # Each start has its own, so that a node that has lost its key gets another.
        seed = hashlib.sha256(f"{os.environ['WEIGHTSWARM_SEED']} {self.name} {self._starts}".encode()).hexdigest()
        return {"user": self.uid, "group": self.uid, "extra_groups": [], "cwd": ROOT, "stdin": subprocess.DEVNULL,
                "env": {**inherited, "HOME": str(self.home), "WEIGHTSWARM_TEST_SEED": seed, **variables}}


@contextmanager
def frozen(nodes: Collection[Node]) -> Iterator[None]:
    """Suspends the daemons, so that only the harness changes the disks during the block."""
    for node in nodes:
        node.freeze()
    try:
        yield
    finally:
        for node in nodes:
            node.thaw()
