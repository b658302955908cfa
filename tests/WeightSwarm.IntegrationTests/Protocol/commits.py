"""A commit as git makes it, and the proof that leads from it to a model's files: section 11 of
docs/spec/protocol-content.md."""
import hashlib

import wire


def object_id(kind, data):
    return hashlib.sha1(b"%s %d\0" % (kind, len(data)) + data).digest()


def tree(*entries):
    """What git stores of a folder; the entries in git's order."""
    return b"".join(b"%s %s\0" % (mode, name) + id_ for mode, name, id_ in entries)


def vectors():
    config, script, link = b"{}\n", b"#!/bin/sh\n", b"notes/run.sh"
    size, digest = 8_000_000_000, bytes.fromhex("683adcc31938cfea071a313d7ecf9d19a74583dd0640f3c6d664079d52feb15f")
    pointer = (f"version https://git-lfs.github.com/spec/v1\noid sha256:{digest.hex()}\nsize {size}\n").encode()
    ids = {"config.json": object_id(b"blob", config), "notes/run.sh": object_id(b"blob", script),
           "start.sh": object_id(b"blob", script), "weights/model.safetensors": object_id(b"blob", pointer)}
    notes = tree((b"100755", b"run.sh", ids["notes/run.sh"]))
    weights = tree((b"100644", b"model.safetensors", ids["weights/model.safetensors"]))
    # A folder without files of the model: its content is not in the proof.
    left = object_id(b"tree", tree((b"100644", b"out.txt", object_id(b"blob", b"left out\n"))))
    root = tree((b"100644", b"config.json", ids["config.json"]), (b"40000", b"left", left),
                (b"40000", b"notes", object_id(b"tree", notes)), (b"120000", b"start.sh", object_id(b"blob", link)),
                (b"40000", b"weights", object_id(b"tree", weights)))
    commit = (f"tree {object_id(b'tree', root).hex()}\nauthor Ann <ann@example.org> 1700000000 +0100\n"
              "committer Hub <hub@example.org> 1700000060 +0000\n\nUpload the model\n").encode()
    proof = b"".join(wire.field(number, "b", data)
                     for number, data in [(1, commit), (2, root), (2, notes), (2, weights), (3, link)])
    kept = [("config.json", len(config), wire.sha256(config)), ("notes/run.sh", len(script), wire.sha256(script)),
            ("start.sh", len(script), wire.sha256(script)), ("weights/model.safetensors", size, digest)]
    manifest = b"".join(
        wire.field(1, "b", wire.field(1, "s", path) + wire.field(2, "v", length) + wire.field(3, "b", sha256)
                   + wire.field(4, "b", sha256)) for path, length, sha256 in kept)
    return {
        "note": "A commit as git made it. The pieces roots of the manifest are no matter here.",
        "revision": object_id(b"commit", commit), "manifest": manifest, "proof": proof,
        "proof_hash": wire.sha256(proof),
        "files": [{"path": path, "id": id_, "by_sha256": path.startswith("weights/")} for path, id_ in ids.items()],
    }
