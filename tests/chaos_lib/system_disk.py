"""What must hold while the disk with a node's state folder is full."""
import errno
import random
import shutil
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from .cluster import Cluster
from .hangs import add_and_pin, is_stored, wait_until
from .ledger import Ledger
from .node import Node, Violation

NO_SPACE = 8
LABEL = "full system disk"


@contextmanager
def filled(node: Node) -> Iterator[Callable[[], None]]:
    """Fills the disk during the block. Yields a function that takes whatever has become free since."""
    filler = node.state / "other-program.log"

    def fill() -> None:
        with filler.open("ab", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(1 << 20))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    fill()
    yield fill
    filler.unlink()
    wait_until(lambda: not is_reported(node), f"{node.name} did not resume", LABEL)


def is_reported(node: Node) -> bool:
    node.check_alive()
    if (status := node.query("status")) is None:
        raise Violation(f"{LABEL}: {node.name}: status: {node.run('status')}")
    return any(problem["name"] == "disk-full" and "state folder" in str(problem) for problem in status["troubles"])


def check_refuses_changes(node: Node) -> None:
    """The node reports the disk, and refuses a command. Holds whatever other faults there are."""
    wait_until(lambda: is_reported(node), f"{node.name} did not report it", LABEL)
    if (reply := node.run("labels", "set", "--name", "refused")).code != NO_SPACE:
        raise Violation(f"{LABEL}: {node.name}: labels set: {reply}")


def restart(node: Node, how: signal.Signals, fill: Callable[[], None]) -> None:
    node.stop(how)
    fill()
    node.start()
    check_refuses_changes(node)


def check_serving(cluster: Cluster, ledger: Ledger, rng: random.Random) -> None:
    """A node restarts on a full disk. It must serve its copies, gain and lose none, and fetch again afterwards.

    Needs a network without other faults, in which the second node has room.
    """
    source, node, reader = cluster.nodes[:3]

    def list_copies() -> set[tuple[str, int, str]]:
        ledger.check()
        return {(model.name, index, copy.place) for (model, index), copies in ledger.census.items()
                for copy in copies if copy.node is node}

    own = add_and_pin(cluster, cluster.create_share(node, rng), node)
    cluster.note(f"the system disk of {node.name} fills up")
    with filled(node) as fill:
        restart(node, rng.choice([signal.SIGTERM, signal.SIGKILL]), fill)
        before = list_copies()
        share = cluster.create_share(source, rng)
        wait_until(lambda: cluster.add(share).code == 0, f"{source.name} did not add {share.model.name}", LABEL)
        wait_until(lambda: node.query("why", share.model.name), f"{node.name} did not hear of a new model", LABEL)
        restored = reader.home / "restored"
        wait_until(lambda: reader.run("restore", own.name, restored).code == 0 and own.matches(restored),
                   f"{own.name} could not be restored", LABEL)
        shutil.rmtree(restored)
        if changed := before ^ list_copies():
            raise Violation(f"{LABEL}: {node.name} fetched or erased {sorted(changed)}")
    wait_until(lambda: node.run("pin", share.model.name).code == 0, f"{node.name} did not accept 'pin'", LABEL)
    wait_until(lambda: is_stored(share.model, cluster.disks_of(node)), f"{node.name} did not fetch again", LABEL)
