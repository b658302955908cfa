"""Ends every fault, and does what the manual asks of the owners. The rest is up to the daemons."""
from collections.abc import Iterator

from .cluster import ROOMY, Cluster
from .node import Node

CORRUPTION_FOUND = 6


def end_faults(cluster: Cluster) -> None:
    for node in cluster.nodes:
        node.set_asleep(False)
    cluster.set_partition([])
    for disk in cluster.disks:
        if disk.locked:
            with cluster.frozen():
                disk.unlock()
        if disk.read_only:
            disk.set_read_only(False)
        if not disk.attached:
            disk.attach()
    for node in cluster.nodes:
        node.set_clock("+0")
        if not node.running:
            node.start()
    provide_space(cluster)


def provide_space(cluster: Cluster) -> None:
    """Gives one node more than the target room for everything, on new disks so that small quotas stay in force."""
    cramped = [node for node in cluster.nodes if all(disk.quota < ROOMY for disk in cluster.disks_of(node))]
    roomy = len(cluster.nodes) - len(cramped)
    for node in cramped[::-1][:max(0, cluster.copies + 1 - roomy)]:
        cluster.note(f"{node.name} gets the new disk {cluster.add_disk(node, ROOMY).name}")


class Remedies:
    """The owners' commands. Each is repeated only until the daemon accepts it."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._unchecked = list(cluster.nodes)
        # Only bit rot earns a 'verify': the scrub would take minutes to find it. All else must be noticed unasked.
        self._unverified = [node for node in cluster.nodes if node in cluster.rotted]

    def apply(self) -> list[str]:
        """Runs the outstanding commands, and returns those that failed."""
        problems = []
        for node in list(self._unchecked):
            failures = list(self._lift_restrictions(node))
            problems += failures
            if not failures:
                self._unchecked.remove(node)
        for disk in self._cluster.disks:
            if disk.pending:
                reply = self._cluster.donate(disk)
                if disk.pending:
                    problems.append(f"remedy: {disk.node.name}: donate {disk.quota} {disk.folder}: {reply}")
        for share in self._cluster.shares:
            if share.exists and not share.added and (reply := self._cluster.add(share)).code != 0:
                problems.append(f"remedy: {share.node.name}: add {share.folder}: {reply}")
        for node in list(self._unverified):
            if waiting := list(find_unusable_donations(self._cluster, node)):
                problems += waiting
            elif (reply := node.run("verify")).code in (0, CORRUPTION_FOUND):
                self._unverified.remove(node)
            else:
                problems.append(f"remedy: {node.name}: verify: {reply}")
        return problems

    def _lift_restrictions(self, node: Node) -> Iterator[str]:
        commands = []
        if (node.query("status") or {}).get("paused"):
            commands.append(["resume"])
        if (node.query("drain", "show") or {}).get("draining"):
            commands.append(["drain", "cancel"])
        if any(unsharer is node for unsharer, _ in self._cluster.unshared):
            numbers = [rule["number"] for rule in (node.query("declined") or {}).get("rules", [])]
            commands += [["accept", str(number)] for number in sorted(numbers, reverse=True)]
        for command in commands:
            if (reply := node.run(*command)).code != 0:
                yield f"remedy: {node.name}: {' '.join(command)}: {reply}"


def find_unusable_donations(cluster: Cluster, node: Node) -> Iterator[str]:
    """Every donated disk must be in use at its current path, and no other path may be left as a donation."""
    answer = node.query("donations")
    if answer is None:
        yield f"remedy: {node.name} does not list its donations"
        return
    listed = {donation["path"]: donation for donation in answer["donations"]}
    for disk in cluster.disks_of(node):
        donation = listed.pop(str(disk.folder), None)
        if disk.quota and donation is None:
            yield f"remedy: {disk.name} at {disk.folder} is not among the donations"
        elif disk.quota and donation and donation["state"] != "present":
            yield f"remedy: {disk.name} is in order, but reported as {donation['state']}: {donation['reason']}"
    for path, donation in listed.items():
        yield f"remedy: {node.name} still has a donation at {path} ({donation['state']}), where there is no disk"
