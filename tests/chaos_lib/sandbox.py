"""The closed namespaces in which one seed runs, and the system tools that it uses there."""
import glob
import os
import shutil
import socket
import subprocess
from pathlib import Path

# The kernel ends every process and mount of a seed with its first process, which in turn ends with tests/chaos.
LAUNCHER = ["setpriv", "--pdeathsig", "KILL",
            "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]

# On a private tmpfs over /run, which also hides the sockets of this machine's services from the daemons.
ROOT = Path("/run/chaos")


def shell(*command: str | Path, stdin: str = "") -> None:
    """Runs a system tool. Its failure is an error of the harness, not of the program."""
    result = subprocess.run(command, input=stdin, text=True, capture_output=True)
    if result.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, command))}: {result.stderr.strip()}")


def find_faketime() -> str | None:
    return next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None)


def list_missing_tools() -> list[str]:
    tools = ("setpriv", "unshare", "nsenter", "mount", "ip", "nft", "bindfs", "git")
    missing = [tool for tool in tools if not shutil.which(tool)]
    return missing if find_faketime() else [*missing, "libfaketime"]


def find_missing_requirement(hangs_disks: bool) -> str | None:
    """Installs the missing tools, and returns what is still lacking."""
    if os.geteuid() != 0:
        return "needs root, to create namespaces and mount disks: run it with sudo"
    if list_missing_tools():
        subprocess.run([Path(__file__).resolve().parents[2] / "deploy/packages", "--tests"])
    if missing := list_missing_tools():
        return f"needs {', '.join(missing)}, which deploy/packages --tests could not install"
    if hangs_disks and not os.path.exists("/dev/fuse"):
        return "needs /dev/fuse, to make disks hang"
    try:
        shell(*LAUNCHER, "true")
    except RuntimeError as error:
        return f"cannot create namespaces here: {error}"
    return None


def prepare(program: Path) -> Path:
    """Sets up the new namespaces. Returns a path of the program that unprivileged users can reach."""
    if os.getpid() != 1 or [name for _, name in socket.if_nameindex()] != ["lo"]:
        raise RuntimeError("refusing to run outside a closed namespace")
    os.umask(0o022)
    shell("ip", "link", "set", "lo", "up")
    shell("mount", "-t", "tmpfs", "-o", "mode=755", "chaos", ROOT.parent)
    folder = ROOT.parent / "program"
    folder.mkdir()
    ROOT.mkdir()
    shell("mount", "-o", "bind,ro", program.parent, folder)
    return folder / program.name
