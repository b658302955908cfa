"""The evidence printed after a failure."""
import re
import textwrap

from .cluster import Cluster
from .ledger import Ledger, describe
from .node import Node

LOG_LINES = 8
ROUTINE = re.compile(r" info: |^weightswarm \d|^listening on ")


def print_failure(cluster: Cluster, ledger: Ledger, seed: int, problems: list[str]) -> None:
    print("\n== Intact slices, as read from the disks")
    for (model, index), copies in ledger.census.items():
        print(f"{model.name} slice {index}: {describe(copies)}")
    print("\n== Disks")
    for disk in cluster.disks:
        print(f"{disk.name} at {disk.folder}: {disk.measure_usage()} of {disk.quota} bytes")
    named = [node for node in cluster.nodes if any(re.search(rf"\b{node.name}\b", text) for text in problems)]
    for node in named or cluster.nodes:
        print_node(node, ("status", "donations", "doctor"))
    print(f"\n== Broken invariants of seed {seed}")
    print("\n".join(dict.fromkeys(problems)), flush=True)


def print_node(node: Node, commands: tuple[str, ...]) -> None:
    print(f"\n== {node.name} ({node.id[:8]})")
    for command in commands:
        reply = node.run(*command.split())
        print(f"$ weightswarm {command}\n{textwrap.indent((reply.out + reply.error).rstrip(), '  ')}")
    lines = node.log.read_text(errors="replace").splitlines() if node.log.exists() else []
    print("Last warnings and errors in its log:")
    for line in [line for line in lines if not ROUTINE.search(line)][-LOG_LINES:]:
        print(f"  {line[:300]}")
