"""Network partitions, made by dropping packets."""
from .node import Node
from .sandbox import shell


def partition(nodes: list[Node], minority: list[Node]) -> None:
    """Cuts the minority off from the other nodes, replacing any earlier partition. An empty minority heals it.

    A sleeping node is cut off from all others, or the kernel would go on answering for it.
    """
    # On loopback the source address need not be that of the caller, so each connection is marked with its user.
    marks = [f"ct state new meta skuid {node.uid} ct mark set {node.uid}" for node in nodes]
    drops = [f"ct mark {caller.uid} ct original ip daddr {callee.address} drop"
             for caller in nodes for callee in nodes if (caller in minority) != (callee in minority)
             or caller is not callee and (caller.asleep or callee.asleep)]
    shell("nft", "-f", "-", stdin="\n".join([
        "table ip chaos", "delete table ip chaos", "table ip chaos {",
        "chain outgoing {", "type filter hook output priority 0", *marks, "}",
        # Dropped on arrival: a drop on the way out would be reported to the sender.
        "chain incoming {", "type filter hook input priority 0", *drops, "}", "}", ""]))
