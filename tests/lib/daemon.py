"""Real daemons in a closed network namespace, for scripts that inject no faults."""
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from chaos_lib.node import Reply
from chaos_lib.sandbox import LAUNCHER, shell

ROOT = Path(__file__).resolve().parents[2]
DEFAULT_PROGRAM = ROOT / "out/weightswarm/weightswarm"
TIMEOUT = 180


@contextmanager
def closed_network(name: str) -> Iterator[Path]:
    """Restarts this script with only loopback, and yields a temporary folder. Keeps the logs that are written there."""
    if os.getpid() != 1 or [link for _, link in socket.if_nameindex()] != ["lo"]:
        if os.geteuid() != 0:
            sys.exit(f"tests/{name} needs root, to create namespaces: run it with sudo")
        os.execvp(LAUNCHER[0], [*LAUNCHER, sys.executable, "-u", *sys.argv])
    shell("ip", "link", "set", "lo", "up")
    logs = ROOT / "out/test-results/logs" / name
    with tempfile.TemporaryDirectory(prefix=f"weightswarm-{name}-", ignore_cleanup_errors=True) as folder:
        try:
            yield Path(folder)
        finally:
            logs.mkdir(parents=True, exist_ok=True)
            for log in Path(folder).glob("*.log"):
                shutil.copy(log, logs)
            print(f"The logs are in {logs}")


def wait_until(subject: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"waited {TIMEOUT} s for {subject}")
        time.sleep(0.3)


def make_environment(home: Path) -> dict[str, str]:
    """Inherits no token, proxy or setting of a Hugging Face client."""
    home.mkdir(exist_ok=True)
    return {"HOME": str(home)} | {name: os.environ[name] for name in ("PATH", "DOTNET_ROOT") if name in os.environ}


class Daemon:
    def __init__(self, program: Path, home: Path, **variables: str) -> None:
        self.disk = home / "disk"
        self._environment = make_environment(home) | variables
        self._command = [str(program.resolve()), "--state", str(home / "state")]
        self.disk.mkdir()
        options = "--listen 127.0.0.1 --gossip-port 0 --torrent-port 0 --http-port 0 --local-origins".split()
        with home.with_suffix(".log").open("wb") as log:
            self._process = subprocess.Popen([*self._command, "daemon", *options], env=self._environment,
                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(f"{home.name} to start", lambda: self.query("status"))

    def run(self, *arguments: str | Path, home: Path | None = None) -> Reply:
        result = subprocess.run([*self._command, *arguments], env=make_environment(home) if home else self._environment,
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT)
        reply = Reply(result.returncode, result.stdout, result.stderr)
        reply.check_understood()
        return reply

    def require(self, *arguments: str | Path, home: Path | None = None) -> str:
        """Returns the output of a command that must succeed."""
        reply = self.run(*arguments, home=home)
        if reply.code != 0:
            sys.exit(f"weightswarm {' '.join(map(str, arguments))}: {reply}")
        return reply.out

    def query(self, *arguments: str) -> dict[str, Any]:
        """Returns the JSON output of a command, which is empty if it fails."""
        reply = self.run("--json", *arguments)
        return dict(json.loads(reply.out)) if reply.code == 0 else {}

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait(TIMEOUT)
