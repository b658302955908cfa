"""What must hold while one disk of a node hangs."""
import random
import shutil
import time
from collections.abc import Callable

from .cluster import ROOMY, Cluster, Share
from .disks import Disk, list_files
from .models import Model, get_file_name
from .node import Node, Violation

TIMEOUT = 90


def wait_until(condition: Callable[[], object], breach: str, label: str = "hang") -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise Violation(f"{label}: {breach} within {TIMEOUT} s")
        time.sleep(0.2)


def check_reported(disk: Disk) -> bool:
    """Commands keep answering, and name the hung disk. Holds whatever other faults there are.

    Returns False if there was nothing to check, because the node has no donation on the disk.
    """
    node = disk.node

    def is_named() -> bool:
        if (status := node.run("status")).code < 0:
            raise Violation(f"hang: {node.name}: status: {status}")
        return f"{disk.folder} is not responding" in node.run("--json", "doctor").out

    listed = (node.query("donations") or {}).get("donations")
    if listed is None:
        raise Violation(f"hang: {node.name} does not list its donations while {disk.name} hangs")
    if all(donation["path"] != str(disk.folder) for donation in listed):
        return False
    wait_until(is_named, f"{node.name} did not report that {disk.name} hangs")
    return True


def check_isolation(cluster: Cluster, rng: random.Random) -> None:
    """Hangs a disk in the middle of a download. Its node must go on uploading and downloading on its other disks.

    Needs a network without other faults.
    """
    source, node, reader = cluster.nodes[:3]
    # A node downloads to the disk with the most room.
    disk, healthy = cluster.add_disk(node, 2 * ROOMY), cluster.add_disk(node, ROOMY)
    with disk.as_share() as hang:
        for each in (disk, healthy):
            wait_until(lambda: cluster.donate(each).code == 0, f"{node.name} did not accept {each.name}")
        run(node, "limits", "set", "--down", "200KB")
        first = add_and_pin(cluster, cluster.create_share(source, rng), node)
        wait_until(lambda: any(get_file_name(path) in first.files and path.stat().st_blocks > 100
                               for path in list_files(disk.contents)), f"nothing was downloaded to {disk.name}")
        cluster.note(f"{disk.name} hangs during a download")
        hang()
        run(node, "limits", "set", "--down", "unlimited")
        if not check_reported(disk):
            raise Violation(f"hang: {node.name} no longer lists {disk.name}")

        own = add_and_pin(cluster, cluster.create_share(node, rng), node)
        restored = reader.home / "restored"
        wait_until(lambda: reader.run("restore", own.name, restored).code == 0 and own.matches(restored),
                   f"{own.name} could not be restored from the healthy disk of {node.name}")
        shutil.rmtree(restored)

        second = add_and_pin(cluster, cluster.create_share(source, rng), node)
        others = [other for other in cluster.disks_of(node) if other is not disk]
        wait_until(lambda: is_stored(second, others), f"{node.name} did not download {second.name} to a healthy disk")
        cluster.note(f"{disk.name} responds again")
    wait_until(lambda: is_stored(first, cluster.disks_of(node)), f"{node.name} did not finish {first.name}")


def add_and_pin(cluster: Cluster, share: Share, node: Node) -> Model:
    wait_until(lambda: cluster.add(share).code == 0, f"{share.node.name} did not add {share.model.name}")
    run(node, "pin", share.model.name)
    return share.model


def run(node: Node, *arguments: str) -> None:
    wait_until(lambda: node.run(*arguments).code == 0, f"{node.name} did not accept '{' '.join(arguments)}'")


def is_stored(model: Model, disks: list[Disk]) -> bool:
    paths = [path for disk in disks for path in list_files(disk.contents)]
    return all(any(part.is_in(path) for path in paths) for part in model.slices)
